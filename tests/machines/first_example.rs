//! The first example in static mode, with real ZooKeeper, redis and spiped: the members find each other through the tunnels.

use crate::support::cluster::{Cluster, People};
use crate::support::edit::Edit as _;
use crate::support::examples::HARDENED;
use crate::support::wait::eventually;

#[test]
fn the_first_example_forms_its_cluster() {
    let people = People { operator: "172.22.9.2/16", stranger: "172.22.1.99/16" };
    let nodes = ["mgmt-host-1", "mgmt-host-2", "mgmt-host-3"];
    let addresses = ["172.22.1.210/16", "172.22.2.210/16", "172.22.3.210/16"];
    let machines: Vec<(&str, &str)> = nodes.into_iter().zip(addresses).collect();
    let mut cluster = Cluster::new(&people, &machines);
    let key = "0123456789abcdef0123456789abcdef0123456789a=";
    for node in nodes {
        cluster.build(node, "rancher/server:v1.1.4", include_str!("../data/cluster/rancher-server"));
        let etc = "/var/lib/rancher/etc";
        cluster.run(
            node,
            &format!(
                "mkdir -p {etc}/server && echo {key} >{etc}/server/encryption.key && touch {etc}/secrets.conf"
            ),
        );
    }
    let document = HARDENED
        .edited("os: centos-7", "os: debian-12\n    interfaces: eth0")
        .edited("docker-1.10.3", "docker-20.10.24")
        .edited("203.0.113.0/24", "172.22.9.0/24")
        // The machines lack some capabilities, so Docker starts no privileged container there.
        .replace("privileged: true", "privileged: false")
        .replace("provider: aws", "provider: plain");
    std::fs::write(cluster.desk().join("secrets.env"), "CATTLE_DB_CATTLE_PASSWORD=a-long-password").unwrap();
    cluster.deploy(&document, "--mode static --secrets secrets.env");

    let modes = |cluster: &Cluster, up: &[&str]| {
        let ask = "docker exec rancher-ha-zk bash -c 'exec 3<>/dev/tcp/127.0.0.1/$((2180 + INDEX)); echo srvr >&3; grep Mode <&3' || true";
        let mut modes: Vec<String> = up.iter().map(|node| cluster.run(node, ask)).collect();
        modes.sort();
        modes
    };
    eventually("a leader", || {
        modes(&cluster, &nodes) == ["Mode: follower", "Mode: follower", "Mode: leader"]
    });
    cluster.wait_for(
        nodes[0],
        "docker exec rancher-ha-redis redis-cli info replication | grep connected_slaves:2",
    );

    cluster.off(nodes[2]);
    eventually("a leader of two members", || {
        modes(&cluster, &nodes[..2]) == ["Mode: follower", "Mode: leader"]
    });
    // The quorum cannot lose a second member.
    let newer = document.edited("rancher/server:v1.1.4", "rancher/server:v1.1.3");
    cluster.deploy_fails(
        &newer,
        "--skip mgmt-host-3",
        "rancher-ha-zk could lose its last instance or its quorum",
    );

    // The starter needs the names of the containers.
    cluster.run(nodes[0], "/var/lib/rancher-gen/folder/install.sh --mode managed");
    assert_eq!(cluster.run(nodes[0], "docker ps -a --format '{{.Names}}'"), "rancher-ha");
}
