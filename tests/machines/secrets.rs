//! Secrets within text and the settings of a node, from the playbook to real systemd and Docker.

use std::fs;

use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, People};
use crate::support::examples::{onto, rendered_with_firewall_off};
use crate::support::fixtures::processes::topology;
use crate::support::fixtures::secrets::{AWKWARD, encodings};

/// Each service stores what it gets in a file `got`, and its health check compares its own text with that.
const SERVICES: &str = r#"  box:
    image: lab/servers:1
    placement: n-1
    user: "5:6"
    stop-signal: KILL
    volumes: ["/srv/box:/out"]
    command: [bash, -c, 'printf %s "$0|$V|" | cat - /etc/conf >/out/got; exec sleep infinity', &text "TEXT"]
    environment: {V: *text}
    files: {/etc/conf: *text}
    health: {probe: {command: [bash, -c, 'test "$0" = "$V"', *text]}}
  host:
    placement: n-1
    user: nobody
    run: [bash, -c, 'printf %s "$0|$V|" | cat - /etc/conf >/tmp/got; exec sleep infinity', *text]
    environment: {V: *text}
    files: {/etc/conf: *text}
    health: {probe: {command: [bash, -c, 'printf %s "$0" | cmp - /etc/conf', *text]}}
    ulimits: {nofile: {soft: 900, hard: 950}}
  other: {placement: n-1, run: sleep infinity, environment: {V: "${{ secret B }}"}}"#;

#[test]
fn secrets_reach_containers_and_processes_and_a_new_value_restarts_only_their_users() {
    let people = People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" };
    let mut cluster = Cluster::new(&people, &[("n-1", "10.50.1.11/24")]);
    let forms = "$<${{ secret A }}|${{ secret A url }}|${{ secret A json }}|${{ secret A shell }}>%n";
    let text =
        topology("docker-20.10.24, sysctls: {net.core.somaxconn: 777}", &SERVICES.replace("TEXT", forms));
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("out");
    onto(&rendered_with_firewall_off(&text).tree, &out);
    let assert_has = |cluster: &Cluster, value: &str| {
        let one = format!("$<{value}|{}>%n", encodings(value).join("|"));
        for path in
            ["/srv/box/got", "/proc/$(systemctl show --value -p MainPID rancher-gen-run@host)/root/tmp/got"]
        {
            assert_eq!(cluster.run("n-1", &format!("cat {path}")), format!("{one}|{one}|{one}"), "{path}");
        }
        let settings = "cat /proc/sys/net/core/somaxconn; stat -c '%a %u:%g' /etc/conf /srv/box
                        docker exec box stat -c '%a %u:%g' /etc/conf
                        grep 'open files' /proc/$(systemctl show --value -p MainPID rancher-gen-run@host)/limits";
        assert_says(&cluster.run("n-1", settings), "777 600 65534:0 755 5:6 600 5:6 Max open files 900 950");
    };

    let value = AWKWARD.concat() + "\n";
    let secrets = folder.path().join("secrets.yaml");
    fs::write(&secrets, format!("secrets: {{A: !unsafe {}, B: b}}", serde_json::json!(value))).unwrap();
    let printed =
        cluster.update(&out, &["--limit", "n-1", "--diff", "-e", &format!("@{}", secrets.display())]);
    assert!(!printed.contains("BEGIN"), "{printed}");
    assert_has(&cluster, &value);

    let install = "/var/lib/rancher-gen/folder/install.sh";
    assert_eq!(cluster.run("n-1", install), "n-1: nothing to do");
    // The installer and systemd must agree about a line that a shell would expand.
    let printed = cluster.run("n-1", &format!("echo 'A = a $b' >>/etc/rancher-gen/secrets.env && {install}"));
    assert!(printed.contains("rancher-gen-run@host") && !printed.contains("@other"), "{printed}");
    assert_has(&cluster, "a $b");

    cluster.run("n-1", "rm /srv/box/got");
    cluster.off("n-1");
    cluster.on("n-1");
    cluster.wait_for("n-1", &format!("{install} --health"));
    assert_has(&cluster, "a $b");
    cluster.run("n-1", &format!("{install} --uninstall"));
    let left = "grep -rlF 'a $b' /etc /var/lib/rancher-gen /run/rancher-gen* 2>/dev/null; ls /etc/sysctl.d | grep rancher; true";
    assert_eq!(cluster.run("n-1", left), "");
}
