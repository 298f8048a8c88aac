//! Releases of a site, which switch between its two ports. Clients without retries judge, whose requests take half a second.

use std::fs;

use serde_json::Value;

use crate::released::{released_command, run_released};
use crate::support::cli::assert_says;
use crate::support::cluster::System;
use crate::support::site::Site;
use crate::support::tools::{feed, run};
use crate::support::wait::eventually;

const CLIENTS: usize = 100;

/// Puts the only container on n-1, and a proxy on each node.
const ON_FIRST_NODE: &str = "    placement: n-1\nload-balancers: {sites: {placement: n}}\n";

/// Returns how many containers start on each node during some work.
fn starts(site: &Site, work: impl FnOnce()) -> Vec<usize> {
    let since = site.cluster.run("n-1", "date +%s.%N");
    work();
    let events = format!("docker events --since {since} --until $(date +%s.%N) -f event=start");
    site.cluster.machines.keys().map(|node| site.cluster.run(node, &events).lines().count()).collect()
}

#[track_caller]
fn assert_no_leftovers(site: &Site) {
    let leftovers =
        "{ docker ps -a; iptables-save; ls /var/lib/rancher-gen; } | grep -E 'stand-in|draft' || true";
    for node in site.cluster.machines.keys() {
        assert_eq!(site.cluster.run(node, leftovers), "", "{node}");
    }
}

fn releases_and_rollbacks_fail_no_request(site: &Site, rounds: usize) {
    let (cluster, once) = (&site.cluster, vec![1; site.addresses.len()]);
    cluster.deploy(&site.file("1"), "");
    let visitors = site.visitors("POST", CLIENTS, &site.addresses);
    for _ in 0..rounds {
        assert_eq!(starts(site, || drop(cluster.deploy(&site.file("2"), ""))), once);
        assert_eq!(site.answers(&site.addresses), ["2"]);
        assert_eq!(starts(site, || drop(cluster.ends_with(0, "rollback --yes"))), once);
        assert_eq!(site.answers(&site.addresses), ["1"]);
    }
    cluster.deploy_fails(&site.file("crash"), "", "exit code 7");
    assert_no_leftovers(site);

    // The container is at its second port now, and is an ordinary one for Compose, the proxy and the audit.
    cluster.deploy(&site.file("2"), "");
    let by_hand = "docker compose -f /etc/rancher-gen/compose.yaml up -d && docker logs web";
    assert_eq!(starts(site, || drop(cluster.run("n-1", by_hand)))[0], 0);
    assert_says(&cluster.run("n-1", "docker port web"), ":11521");
    cluster.run(
        "n-1",
        "docker exec web /busybox wget -q -O- http://web/ && bash /var/lib/rancher-gen/folder/probe.sh",
    );
    cluster.ends_with(0, "status --audit");
    assert_says(&cluster.deploy(&site.file("2"), ""), "nothing to do");
    // A reload forgets which servers are down, and the first one of the configuration is closed now.
    cluster.run("n-1", "for _ in 1 2 3 4 5; do systemctl reload haproxy && sleep 0.5; done");
    assert_eq!(visitors.finish().answers, ["1", "2"]);
}

#[test]
fn a_release_starts_once_on_each_node_and_fails_no_request() {
    releases_and_rollbacks_fail_no_request(&Site::new(System::Debian12, 2, "1 2 crash"), 1);
}

#[test]
fn long_series_of_releases_fail_no_request() {
    for nodes in [1, 3] {
        releases_and_rollbacks_fail_no_request(&Site::new(System::Debian12, nodes, "1 2 crash"), 10);
    }
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_newest_docker_fails_no_request_in_series_of_releases() {
    for nodes in [1, 3] {
        let site = Site::new(System::DebianUnstable, nodes, "1 2 crash");
        site.cluster.use_newest_client("n-1");
        releases_and_rollbacks_fail_no_request(&site, 10);
    }
}

#[test]
fn long_ways_with_two_starts_fail_no_request() {
    let site = Site::new(System::Debian12, 2, "1 2");
    let cluster = &site.cluster;
    for (keys, first_starts) in [("    files: {/note: TEXT}\n", 1), ("    publish: '8080:80'\n", 2)] {
        let file =
            |version: &str, text: &str| site.file(version) + &keys.replace("TEXT", text) + ON_FIRST_NODE;
        cluster.deploy(&file("1", "a"), "");
        eventually("the proxies", || site.answers(&site.addresses) == ["1"]);
        let visitors = site.visitors("POST", CLIENTS, &site.addresses);
        assert_eq!(starts(&site, || drop(cluster.deploy(&file("2", "a"), ""))), [first_starts, 0]);
        assert_eq!(starts(&site, || drop(cluster.deploy(&file("1", "b"), ""))), [2, 0]);
        cluster.ends_with(0, "restart web --yes");
        cluster.run("n-1", "cd /var/lib/rancher-gen/folder && ./install.sh --stand-in web && docker stop web && ./install.sh");
        assert_eq!(visitors.finish().answers, ["1", "2"], "{keys}");
        assert_no_leftovers(&site);
    }
}

/// Returns the starts and ends of containers on n-2 during some work, in their order.
fn events(site: &Site, work: impl FnOnce()) -> String {
    let since = site.cluster.run("n-2", "date +%s.%N");
    work();
    let options = "-f event=start -f event=die --format '{{.Action}}'";
    site.cluster
        .run("n-2", &format!("docker events --since {since} --until $(date +%s.%N) {options} | xargs"))
        .trim()
        .to_owned()
}

/// Fails the copy of a container's definition.
const DOCKER_WITHOUT_COPIES: &str = r#"#!/bin/bash
if [ "$*" = 'system dial-stdio' ]; then echo 'no such command' >&2 && exit 1; fi
exec /usr/bin/docker "$@"
"#;

#[test]
fn long_list_of_ways_is_what_the_nodes_do_under_load() {
    let site = Site::new(System::Debian12, 2, "1 2");
    let cluster = &site.cluster;
    let twice = "start die start die";
    for (keys, planned, reported, expected) in [
        ("    labels: {team: shop}\n", "alternate", "alternate", "start die"),
        ("    aliases: shop\n", "start-twice", "start-twice", twice),
        ("    sticky: true\n", "stop-first", "stop-first", "die start"),
        ("", "alternate", "start-twice", twice),
    ] {
        cluster.deploy(&(site.file("1") + keys), "");
        eventually("the proxies", || site.answers(&site.addresses) == ["1"]);
        if planned != reported {
            feed(
                &mut cluster.machines["n-2"].command("install /dev/stdin /usr/local/bin/docker"),
                DOCKER_WITHOUT_COPIES,
            );
        }
        cluster.write(&(site.file("2") + keys));
        let way_on_second_node = |option: &str| {
            let json = run(&mut cluster.rancher_gen(&format!("deploy {option} --format json")));
            let report: Value = serde_json::from_str(&json).unwrap();
            assert_eq!(report["stays-available"], true, "{json}");
            let mut tasks = report["tasks"].as_array().unwrap().iter();
            let task = tasks.rfind(|task| task["node"] == "n-2" && task["action"] == "install").unwrap();
            task["services"][0]["replacement"]["way"].clone()
        };
        let visitors = site.visitors("POST", CLIENTS, &site.addresses);
        assert_eq!(way_on_second_node("--dry-run"), planned);
        assert_eq!(events(&site, || assert_eq!(way_on_second_node("--yes"), reported)), expected, "{keys}");
        assert_eq!(visitors.finish().answers, ["1", "2"], "{keys}");
        assert_no_leftovers(&site);
    }
}

#[test]
fn long_lost_second_port_is_replaced_by_another() {
    let site = Site::new(System::Debian12, 1, "1 2");
    let cluster = &site.cluster;
    let other = "  other: {image: 'lab/web:1', stop-signal: SIGKILL, publish: '11521:80'}\n";
    for version in ["1", "2"] {
        cluster.deploy(&site.file(version), "");
    }
    assert_says(&cluster.run("n-1", "docker port web"), ":11521");
    assert_says(&cluster.deploy(&(site.file("2") + other), ""), "web loses its second port 11521");
    let visitors = site.visitors("POST", CLIENTS, &site.addresses);
    let release =
        || assert_says(&cluster.deploy(&(site.file("1") + other), ""), "all services stay available");
    assert_eq!(starts(&site, release), [1]);
    assert_says(&cluster.run("n-1", "docker port web"), ":12518");
    assert_eq!(visitors.finish().answers, ["1", "2"]);
}

#[test]
fn long_lead_of_the_first_node_keeps_a_fragile_version_from_the_others() {
    let site = Site::new(System::Debian12, 2, "1 fragile");
    // With the only proxy on the second node, the first node has no clients of its own.
    for proxies in ["", "load-balancers: {sites: {placement: n-2}}\n"] {
        let addresses = &site.addresses[usize::from(!proxies.is_empty())..];
        site.cluster.deploy(&(site.file("1") + proxies), "--interrupt haproxy");
        let visitors = site.visitors("POST", CLIENTS, addresses);
        let printed =
            site.cluster.deploy_fails(&(site.file("fragile") + proxies), "", "n-1: the new version of web");
        assert!(!printed.contains("[3/3]"), "{printed}");
        visitors.finish();
        assert_no_leftovers(&site);
        eventually("the proxies", || site.answers(addresses) == ["1"]);
    }
}

#[test]
fn long_absent_or_blocked_proxies_keep_a_version() {
    let mut site = Site::new(System::Debian12, 2, "1 2");
    let [first, second] = ["1", "2"].map(|version| site.file(version) + ON_FIRST_NODE);
    site.cluster.deploy(&first, "");

    // This stands for the firewall of a provider, which knows only the first port.
    let rule = "OUTPUT -p tcp --dport 11521 -j DROP";
    site.cluster.run("n-2", &format!("iptables -A {rule}"));
    let visitors = site.visitors("POST", CLIENTS, &site.addresses);
    site.cluster.deploy_fails(&second, "", "the proxy on n-2 cannot reach the new version");
    assert_eq!(site.answers(&site.addresses), ["1"]);
    assert_no_leftovers(&site);
    site.cluster.run("n-2", &format!("iptables -D {rule}"));

    site.cluster.deploy(&second, "--skip n-2");
    assert_eq!(visitors.finish().answers, ["1", "2"]);

    site.cluster.off("n-2");
    site.cluster.deploy(&first, "--skip n-2");
    site.cluster.on("n-2");
    assert_eq!(site.answers(&site.addresses), ["1"]);
}

/// Kills the installer after its first call of Docker with some words.
const FATAL_DOCKER: &str = r#"#!/bin/bash
/usr/bin/docker "$@"
code=$?
if [[ -n ${SSH_CONNECTION-} && $* == 'WORDS'* && -e $0 ]]; then rm "$0" && kill -KILL 0; fi
exit "$code"
"#;

#[test]
fn long_list_of_interruptions_leaves_a_version_that_serves() {
    let mut site = Site::new(System::Debian12, 1, "1 2");
    let mut versions = ["1", "2"];
    site.cluster.deploy(&site.file("1"), "");
    // Before the switch, `deploy` itself removes the stand-in.
    let table = [
        ("system dial-stdio", false, "all services are healthy"),
        ("start", false, "all services are healthy"),
        ("stop web", true, "the new version serves"),
        ("update", true, "the new version serves"),
        ("rm web", true, "the new version serves"),
        ("rename", true, "no stand-in runs"),
    ];
    for (words, has_switched, status) in table {
        for loses_power in [false, true] {
            let [old, new] = versions;
            let shim = FATAL_DOCKER.replace("WORDS", words);
            feed(
                &mut site.cluster.machines["n-1"].command("install /dev/stdin /usr/local/bin/docker"),
                &shim,
            );
            let mut visitors = site.visitors("POST", 10, &site.addresses);
            site.cluster.deploy_fails(&site.file(new), "", "n-1");
            site.cluster.run("n-1", "[ ! -e /usr/local/bin/docker ]");
            assert_says(&site.cluster.ends_with(i32::from(has_switched), "status"), status);
            if loses_power {
                visitors.finish();
                site.cluster.off("n-1");
                site.cluster.on("n-1");
                let expected = if has_switched { new } else { old };
                eventually(&format!("version {expected} after {words}"), || {
                    site.answers(&site.addresses) == [expected]
                });
                visitors = site.visitors("POST", 10, &site.addresses);
            }
            site.cluster.deploy(&site.file(new), "--take-lock");
            let answers = visitors.finish().answers;
            assert!(answers.iter().all(|answer| versions.contains(&answer.as_str())), "{words}: {answers:?}");
            assert_eq!(site.answers(&site.addresses), [new], "{words}");
            assert_no_leftovers(&site);
            versions.reverse();
        }
    }
}

#[test]
fn long_running_sites_of_0_1_4_get_their_second_port_without_a_failed_request() {
    let site = Site::new(System::Debian12, 2, "1 2");
    let other =
        "  other: {image: 'lab/web:1', domain: other.test, https: false, listen: 80, health: /}\n  web:";
    let keys = "    environment: {KEY: '${{ secret KEY url }}'}\n    secrets: [KEY]\n";
    let file = |version: &str| site.file(version).replace("  web:", other) + keys + ON_FIRST_NODE;
    fs::write(site.cluster.desk().join("secrets.env"), "KEY='a \"long\" & secret/key'\n").unwrap();
    site.cluster.write(&file("1"));
    run_released(&site.cluster, "0.1.4", "deploy --yes --secrets secrets.env");
    let visitors = site.visitors("POST", CLIENTS, &site.addresses);
    let upgrade = || assert_says(&site.cluster.deploy(&file("2"), ""), "all services stay available");
    assert_eq!(starts(&site, upgrade), [1, 0]);
    assert_eq!(visitors.finish().answers, ["1", "2"]);
}

#[test]
fn long_running_sites_of_0_1_6_get_a_release_and_fail_no_request() {
    let site = Site::new(System::Debian12, 2, "1 2");
    site.cluster.write(&site.file("1"));
    run_released(&site.cluster, "0.1.6", "deploy --yes");
    let visitors = site.visitors("POST", CLIENTS, &site.addresses);
    let upgrade = || assert_says(&site.cluster.deploy(&site.file("2"), ""), "all services stay available");
    assert_eq!(starts(&site, upgrade), [1, 1]);
    assert_eq!(visitors.finish().answers, ["1", "2"]);
}

#[test]
fn long_running_sites_of_0_1_6_finish_an_interrupted_release_and_keep_other_containers() {
    let site = Site::new(System::Debian12, 2, "1 2");
    let cluster = &site.cluster;
    let other = "  other: {image: 'lab/web:1', domain: other.test, https: false, listen: 80, health: /, labels: {team: a}}\n";
    let other_containers = || {
        ["n-1", "n-2"].map(|node| cluster.run(node, "docker inspect -f '{{.Id}} {{.State.StartedAt}}' other"))
    };
    cluster.write(&(site.file("1") + other));
    run_released(cluster, "0.1.6", "deploy --yes");
    let before = other_containers();

    // n-1 has the new version then, and on n-2 only the stand-in runs.
    feed(
        &mut cluster.machines["n-2"].command("install /dev/stdin /usr/local/bin/docker"),
        &FATAL_DOCKER.replace("WORDS", "stop web"),
    );
    let visitors = site.visitors("POST", CLIENTS, &site.addresses);
    cluster.write(&(site.file("2") + other));
    assert!(!released_command(cluster, "0.1.6", "deploy --yes").output().unwrap().status.success());
    assert_says(&cluster.run("n-2", "docker ps"), "stand-in.web");

    cluster.deploy(&(site.file("2") + other), "--take-lock");
    assert_eq!(visitors.finish().answers, ["1", "2"]);
    assert_eq!(site.answers(&site.addresses), ["2"]);
    assert_eq!(other_containers(), before);
    assert_no_leftovers(&site);
}
