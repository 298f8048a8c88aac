//! The cost of the most frequent deployment. docs/reference/performance.md has the present counts.

use crate::pair::{PAIR, Pair};
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, System};
use crate::support::cost::Cost;
use crate::support::examples::{onto, rendered_with_firewall_off};
use crate::support::site::Site;

#[test]
fn a_new_tag_on_three_nodes_starts_no_more_processes_than_it_did() {
    let cluster = Pair::new(3).cluster;
    let head = PAIR.split_once("services:").unwrap().0.replace("count: 2", "count: 3");
    let service = "{placement: n, image: 'lab/web:TAG', stop-signal: SIGKILL, health: {probe: {command: [sh, -c, exit]}}}";
    let file = |tag: &str| format!("{head}services:\n  web: {}\n", service.replace("TAG", tag));
    for node in cluster.machines.keys() {
        cluster.run(node, "docker tag lab/idle:1 lab/web:1 && docker tag lab/idle:1 lab/web:2");
    }
    cluster.deploy(&file("1"), "");

    let cost = Cost::of(&cluster, || assert_says(&cluster.deploy(&file("2"), ""), "replaces web"));
    // A slow machine adds renewals of the lock, and so the limits leave some room. The lower ones show that the counting works.
    assert!((300..900).contains(&cost.processes), "{cost:?}");
    assert!((20..45).contains(&cost.docker_calls), "{cost:?}");
    assert!((100..250).contains(&cost.sent_kilobytes), "{cost:?}");

    a_later_request_notices_a_stopped_container(&cluster, &file("2"));
}

#[test]
fn a_release_of_a_site_on_three_nodes_starts_no_more_processes_than_it_did() {
    let site = Site::new(System::Debian12, 3, "1 2");
    site.cluster.deploy(&site.file("1"), "");
    let cost = Cost::of(&site.cluster, || {
        assert_says(&site.cluster.deploy(&site.file("2"), ""), "switches to the new web");
    });
    assert!((600..1350).contains(&cost.processes), "{cost:?}");
    assert!((40..70).contains(&cost.docker_calls), "{cost:?}");
    assert!((100..300).contains(&cost.sent_kilobytes), "{cost:?}");
}

/// The requests of one deployment share what Docker has said.
fn a_later_request_notices_a_stopped_container(cluster: &Cluster, file: &str) {
    onto(&rendered_with_firewall_off(file).tree, &cluster.desk().join("rendered"));
    let installer =
        format!("{} --holder me --lease 600", cluster.copy("n-1", &cluster.desk().join("rendered")));
    assert_says(
        &cluster.run("n-1", &format!("{installer} --inspect && {installer} --health")),
        "are healthy",
    );
    let printed = cluster.run("n-1", &format!("docker stop web && ! {installer} --health"));
    assert_says(&printed, "not healthy: web: it ended with exit code 137");
}
