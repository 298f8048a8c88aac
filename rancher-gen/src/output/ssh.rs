//! The way to a node over SSH.
//!
//! The inventory, Terraform, the docs and `plan` take the login user and the jump host from here.

use rancher_topology::Topology;
use rancher_topology::document::{Deploy, Provider};
use rancher_topology::topology::{NodeId, Pool};

/// Returns the start of a command that runs its arguments as root on a node.
pub(crate) fn as_root(topology: &Topology, node: NodeId) -> String {
    login(topology, node)
        + if user(topology, topology.pool_of(node)) == Some("root") && !has_own_login(topology, node) {
            ""
        } else {
            " sudo"
        }
}

/// Returns whether the destination decides the user.
fn has_own_login(topology: &Topology, node: NodeId) -> bool {
    topology.ssh_destination(node).parse::<std::net::IpAddr>().is_err()
}

/// Returns the command that opens a shell on a node.
pub(super) fn login(topology: &Topology, node: NodeId) -> String {
    let (pool, address) = (topology.pool_of(node), topology.ssh_destination(node));
    let jump = jump_host(topology, node).map_or_default(|host| format!("-J {host} "));
    let user = user(topology, pool)
        .filter(|_| !has_own_login(topology, node))
        .map_or_default(|user| format!("{user}@"));
    format!("ssh {jump}{user}{address}")
}

/// Returns the value of `ProxyJump` for a node.
///
/// On AWS, only Terraform knows the bastion's public address. Its output `ssh_config` defines this host name, and the
/// bastion's private address is reached through it too.
pub(crate) fn jump_host(topology: &Topology, node: NodeId) -> Option<String> {
    let bastion = topology.bastion()?;
    let is_bastion = topology[node].pool == bastion;
    let host = if is_bastion { node } else { *topology[bastion].nodes.first()? };
    match *topology.network.provider {
        Provider::Aws => Some(format!("{}.{}", topology[host].name, topology.name).to_ascii_lowercase()),
        Provider::Plain => (!is_bastion).then(|| topology.ssh_destination(host)),
    }
}

/// Returns true if the playbook reaches a pool through Session Manager.
pub(super) fn uses_sessions(topology: &Topology, pool: &Pool) -> bool {
    pool.access.as_ref().is_some_and(|access| *access.session_manager)
        && *topology.deploy == Deploy::Ssh
        && topology.bastion().is_none()
}

/// The images on AWS refuse logins as root. The user of a custom image is unknown.
#[must_use]
pub(crate) fn user(topology: &Topology, pool: &Pool) -> Option<&'static str> {
    match *topology.network.provider {
        Provider::Aws => pool.platform().image.as_ref().map(|image| image.user),
        Provider::Plain => Some("root"),
    }
}

#[test]
fn printed_commands_go_through_the_bastion() {
    let on_aws = include_str!("../../../tests/data/terraform/private.yaml");
    let plain = "name: lab
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes:
  gate: {first-address: {a: 10.0.1.5}, os: debian-13, engine: none, bastion: true}
  web: {count: 1, first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29}";
    for (text, expected) in
        [(on_aws, "ssh -J gate.shop admin@10.20.11.10 sudo"), (plain, "ssh -J 10.0.1.5 root@10.0.1.10")]
    {
        let topology = rancher_topology::load(text).unwrap();
        assert_eq!(as_root(&topology, topology.node_named("web-1").unwrap()), expected);
    }
}
