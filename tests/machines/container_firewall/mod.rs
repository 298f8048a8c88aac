//! `container-firewall` on machines. No namespace here has a route out, and nothing sends a packet to a metadata address.

mod generated;

use crate::support::cli::assert_says;
use crate::support::cluster::System;
use crate::support::edit::Edit as _;
use crate::support::site::Site;
use crate::support::wait::eventually;

const STRANGER: &str = "10.50.1.99";

/// `web` is a site, and `tool` only a client. `store` has one container for both nodes.
fn file(site: &Site, version: &str, mode: &str, traffic_to: &str) -> String {
    let key = if mode.is_empty() { String::new() } else { format!("container-firewall: {mode}\n") };
    let more = format!(
        "    after: migrate
    traffic-to: store
  store: {{image: 'lab/web:1', stop-signal: SIGKILL, placement: n-1, listen: 80, health: /, publish: '8080:80'}}
  tool: {{image: 'lab/web:1', stop-signal: SIGKILL, placement: n-1, traffic-to: [{traffic_to}]}}
  migrate:
    image: lab/web:{version}
    placement: n-1
    job: true
    traffic-to: store
    command: [/busybox, nc, -w3, store, '80', -e, /busybox, 'true']
"
    );
    format!("{key}{}{more}", site.file(version))
}

/// Returns whether a container of n-1 can open a connection.
fn connects(site: &Site, client: &str, host: &str, port: u16) -> bool {
    let attempt = format!("docker exec {client} /busybox nc -w2 {host} {port} -e /busybox true");
    site.cluster.machines["n-1"].command(&attempt).output().unwrap().status.success()
}

fn containers(site: &Site) -> String {
    site.cluster.run("n-1", "docker inspect -f '{{.Id}} {{.State.StartedAt}}' web store tool")
}

fn with_stranger(system: System) -> Site {
    let site = Site::new(system, 2, "1 2");
    site.cluster.stranger.serve_tcp(&format!("{STRANGER}:25"), "mail");
    site
}

#[test]
fn a_running_cluster_reports_and_then_enforces() {
    adoption(&mut with_stranger(System::Debian12));
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_newest_docker_reports_and_then_enforces() {
    let mut site = with_stranger(System::DebianUnstable);
    adoption(&mut site);
    rules_outlast_accidents(&mut site);
}

fn adoption(site: &mut Site) {
    site.cluster.deploy(&file(site, "1", "", ""), "");
    let printed = site.cluster.deploy(&file(site, "2", "report", ""), "");
    assert_says(&printed, "each container is replaced once");
    assert!(!site.cluster.ends_with(0, "status --audit").contains("traffic-to"));

    // A site has no fixed address, and its name has to follow each release.
    site.cluster.deploy(&file(site, "1", "report", ""), "");
    for (host, port) in [("store", 80), ("web", 80), ("10.50.1.11", 22), (STRANGER, 25)] {
        assert!(connects(site, "tool", host, port), "{host}:{port}");
    }
    site.cluster
        .run("n-1", "bash /var/lib/rancher-gen/folder/probe.sh && systemctl start rancher-gen-guard@node");
    site.cluster.off("n-1");
    site.cluster.on("n-1");
    eventually("the name of the site", || connects(site, "tool", "web", 80));
    eventually("the health", || site.cluster.rancher_gen("status").output().unwrap().status.success());
    let status = site.cluster.ends_with(0, "status").split_whitespace().collect::<Vec<_>>().join(" ");
    for entry in
        ["tool: \"store:80\"", "tool: \"web:80\"", "tool: \"n:22\"", "tool has tried to reach 10.50.1.99:25"]
    {
        assert_says(&status, entry);
    }
    assert_eq!(status.matches("has tried to reach").count(), 4, "{status}");

    let before = containers(site);
    let enforcing = file(site, "1", "enforce", "store");
    let refusal = site.cluster.deploy_fails(&enforcing, "", "--accept undeclared-traffic");
    assert!(refusal.contains("\"web:80\"") && !refusal.contains("\"store:80\""), "{refusal}");
    let visitors = site.visitors("POST", 20, &site.addresses);
    site.cluster.deploy(&enforcing, "--accept undeclared-traffic");
    assert_eq!(containers(site), before);
    assert_enforces(site);
    assert_says(&site.cluster.ends_with(1, "status"), "tool was blocked from 10.50.1.11:22");

    // A new neighbour and a new connection arrive together with a release.
    let grown = file(site, "2", "enforce", "store, cache")
        + "  cache: {image: 'lab/web:1', stop-signal: SIGKILL, placement: n-1, listen: 80}\n";
    let tool = site.cluster.run("n-1", "docker inspect -f {{.Id}} tool");
    assert!(!site.cluster.deploy(&grown, "").contains("web st"), "the site starts once");
    assert_eq!(visitors.finish().answers, ["1", "2"]);
    assert!(connects(site, "tool", "cache", 80));
    assert_eq!(site.cluster.run("n-1", "docker inspect -f {{.Id}} tool"), tool);
    for node in ["n-1", "n-2"] {
        site.cluster.run(node, "bash /var/lib/rancher-gen/folder/probe.sh");
    }
}

#[track_caller]
fn assert_enforces(site: &Site) {
    eventually("the declared connection", || connects(site, "tool", "store", 80));
    for (host, port) in [("web", 80), ("10.50.1.11", 22), ("10.50.1.12", 80), (STRANGER, 25)] {
        assert!(!connects(site, "tool", host, port), "{host}:{port}");
    }
}

#[test]
fn long_accidents_leave_no_gap_and_failures_name_the_missing_line() {
    let mut site = with_stranger(System::Debian12);
    site.cluster.deploy(&file(&site, "1", "enforce", "store"), "");
    rules_outlast_accidents(&mut site);

    site.cluster.ends_with(0, "run tool -- /busybox nc -w2 store 80 -e /busybox true");
    site.cluster.ends_with(1, "run tool -- /busybox nc -w2 10.50.1.11 22 -e /busybox true");
    let without_line =
        file(&site, "2", "enforce", "store").edited("job: true\n    traffic-to: store", "job: true");
    let job_calls_site = without_line.edited("-w3, store", "-w3, 10.50.1.12");
    site.cluster.deploy_fails(&job_calls_site, "", "migrate was blocked from 10.50.1.12:80");

    // The way back leaves nothing behind.
    site.cluster.deploy(&file(&site, "1", "", ""), "");
    assert!(connects(&site, "tool", "store", 80));
    let leftovers =
        "{ iptables-save; ipset list -n; docker network ls; } | grep -E 'br-rg|rancher-gen[-_][a-z]' || true";
    assert_eq!(site.cluster.run("n-1", leftovers), "");
}

fn rules_outlast_accidents(site: &mut Site) {
    site.cluster.run("n-1", "systemctl restart docker");
    assert_enforces(site);
    site.cluster
        .run("n-1", "iptables -F DOCKER-USER && iptables -t raw -D PREROUTING 1 && iptables -t mangle -F");
    site.cluster.run("n-1", "systemctl start rancher-gen-guard@node");
    assert_enforces(site);

    // A real boot also empties the kernel's tables and sets.
    site.cluster.off("n-1");
    let empty = "nft flush ruleset && sleep 1 && ipset destroy";
    crate::support::tools::run(site.cluster.machines["n-1"].network.command("sh").args(["-c", empty]));
    site.cluster.on("n-1");
    assert_enforces(site);

    // With IPv6 switched on in its namespace, a container would reach sshd at the link address of its bridge.
    let over_ipv6 = "inside=\"nsenter -n -t $(docker inspect -f {{.State.Pid}} tool)\"
        $inside sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0 && sleep 3
        bridge=$(ip -o route get $(docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' tool) | cut -d' ' -f3)
        address=$(ip -6 -br address show $bridge | awk '{ print $3 }')
        try() { $inside timeout 3 bash -c \": </dev/tcp/${address%/*}%eth0/22\" 2>/dev/null && echo open || echo closed; }
        try && ip6tables -t mangle -F RANCHER-GEN && sleep 1 && try";
    site.cluster.run("n-1", "systemctl stop rancher-gen-guard@node.timer");
    assert_eq!(site.cluster.run("n-1", over_ipv6), "closed\nopen");
    site.cluster.run("n-1", "systemctl start rancher-gen-guard@node.timer rancher-gen-guard@node");
}

#[test]
fn long_moves_renames_and_removals_leave_no_blocked_connection() {
    let site = Site::new(System::Debian12, 2, "1");
    // The client ignores SIGTERM, so it goes on trying under the new rules.
    let with_server = |name: &str, node: &str, traffic_to: &str| {
        format!(
            "container-firewall: enforce\n{}
  {name}: {{image: 'lab/web:1', stop-signal: SIGKILL, placement: {node}, listen: 80, health: /, publish: '8080:80'}}
  client:
    image: lab/web:1
    placement: n-1
    traffic-to: [{traffic_to}]
    command: [/busybox, sh, -c, 'while :; do for host in {traffic_to}; do /busybox nc -w1 $host {port} -e /busybox true; done; /busybox sleep 0.2; done']
",
            site.file("1").trim_end(),
            port = if node == "n-1" { 80 } else { 8080 }
        )
    };
    site.cluster.deploy(&with_server("store", "n-1", "store"), "");
    for file in [
        with_server("cache", "n-1", "cache"),
        with_server("cache", "n-2", "cache"),
        with_server("cache", "n-2", ""),
    ] {
        site.cluster.deploy(&file, "--interrupt store --interrupt cache --interrupt client");
        let status = site.cluster.ends_with(0, "status");
        assert!(!status.contains("blocked"), "{status}");
    }
}

#[test]
fn long_watch_sends_a_blocked_connection_with_its_missing_line() {
    let site = Site::new(System::Debian12, 1, "1");
    let hook = site.cluster.webhook("10.50.1.70:8065");
    std::fs::write(site.cluster.desk().join("secrets"), hook.secrets()).unwrap();
    let with_alerts = |traffic_to| {
        file(&site, "1", "enforce", traffic_to)
            + "alerts: {webhook: {secret: HOOK}, traffic-to: 'operator:8065'}\n"
    };
    site.cluster.deploy(&with_alerts(""), "--secrets secrets");
    site.cluster.watch(&["n-1"], 3);
    assert_eq!(hook.texts(), [""; 0]);

    let store = site
        .cluster
        .run("n-1", "docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' store");
    assert!(!connects(&site, "tool", &store, 80));
    site.cluster.watch(&["n-1"], 4);
    let alert = hook.texts().concat();
    assert_says(&alert, &format!("PROBLEM: n-1: tool was blocked from {store}:80"));
    assert_says(&alert, "add to traffic-to of tool: store:80");

    site.cluster.deploy(&with_alerts("'store:80'"), "");
    assert!(connects(&site, "tool", "store", 80));
    site.cluster.watch(&["n-1"], 7);
    assert_says(hook.texts().last().unwrap(), "RESOLVED");
}

#[test]
fn a_site_is_only_for_the_container_in_its_clients() {
    let site = Site::new(System::Debian12, 1, "1");
    let more = "    clients: vpn
  vpn: {image: 'lab/web:1', stop-signal: SIGKILL}
  tool: {image: 'lab/web:1', stop-signal: SIGKILL, traffic-to: sites}
";
    site.cluster.deploy(&format!("container-firewall: enforce\n{}{more}", site.file("1")), "");
    let answer_for = |container: &str| {
        let request = r"printf 'GET / HTTP/1.0\r\nHost: shop.test\r\n\r\n'; sleep 2";
        site.cluster
            .run("n-1", &format!("({request}) | docker exec -i {container} /busybox nc -w5 10.50.1.11 80"))
    };
    assert_says(&answer_for("vpn"), "200 OK");
    assert_says(&answer_for("tool"), "403");
    assert_says(&site.answers(&site.addresses).concat(), "403");
}
