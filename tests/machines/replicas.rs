//! Several containers of one service on one node.

use crate::shop::{MACHINES, PEOPLE};
use crate::support::cluster::Cluster;
use crate::support::edit::Edit as _;

const FILE: &str = "
name: site
nodes: {n: {os: debian-12, engine: docker-20.10.24, hosts: {n-1: 10.50.1.11}}}
endpoints: {operator: {addresses: 10.50.1.70, traffic-to: 'n:22'}}
x-server: &server {image: 'lab/servers:1', listen: 6379, health: {probe: {tcp: 6379}}}
services:
  web: {<<: *server, scale: 2, naming: numbered, command: [redis-server, --hz, '11']}
  front: {<<: *server, after: web, command: [redis-server]}
";

#[test]
fn they_are_replaced_one_after_another_and_a_crash_stops_at_the_first() {
    let cluster = Cluster::new(&PEOPLE, &MACHINES[..1]);
    cluster.deploy(FILE, "");
    let since = cluster.run("n-1", "date +%s.%N");
    cluster.deploy(&FILE.edited("'11'", "'12'"), "");
    let events = format!(
        "docker events --since {since} --until $(date +%s.%N) -f event=start -f event=die --format '{{{{.Action}}}} {{{{.Actor.Attributes.name}}}}' | xargs"
    );
    assert_eq!(cluster.run("n-1", &events), "die web_1 start web_1 die web_2 start web_2");

    let second = || cluster.run("n-1", "docker inspect -f '{{.State.Pid}} {{.State.StartedAt}}' web_2");
    let before = second();
    cluster.deploy_fails(&FILE.edited("'11'", "wrong"), "--rollback-on-failure", "web_1");
    assert_eq!(second(), before);
    cluster.run("n-1", "docker exec web_1 redis-cli config get hz | grep -x 12");
}
