//! The chains of `container-firewall`, which filter the packets that containers send.
//!
//! ```text
//! RANCHER-GEN ─▶ -OUT ─▶ a chain for each service ─▶ declared: RETURN
//!                                                 ├▶ -INTERNET ─▶ -OUTSIDE ─▶ no address of the cluster: RETURN
//!                                                 └▶ -UNDECLARED, which records the packet, and drops it in the mode `enforce`
//! ```
//!
//! The chains lead on with `-g`, so a RETURN ends them all. Each DROP is the last rule of its chain, because `firewall.sh open`
//! replaces it with a jump to the next version's rules.

use ipnet::Ipv4Net;
use rancher_topology::document::ContainerFirewall;
use rancher_topology::policy::containers::{
    AddressClasses, ContainerDestination, ContainerRule, container_rules,
};
use rancher_topology::scalar::Protocol;
use rancher_topology::topology::{NodeId, OwnNetwork, ServiceId, Topology};
use serde::Serialize;

use super::rules::{packets, port_range};
use crate::output::{Context, RenderError};
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

/// The gateway is the node, so it is no part of a service.
const IN_SUBNET: &str = "-m addrtype --dst-type UNICAST";

#[derive(Serialize)]
pub(super) struct Chains {
    enforces: bool,
    interfaces: Raw,
    services: Vec<ServiceChain>,
    inside: Vec<Raw>,
    private: Vec<Raw>,
}

#[derive(Serialize)]
struct ServiceChain {
    service: String,
    chain: Raw,
    interface: Raw,
    subnet: Raw,
    /// Each one is the text after `-A CHAIN`.
    rules: Vec<Raw>,
}

/// Returns the services that have their own network on a node, with its addresses.
pub(super) fn networks_on(topology: &Topology, node: NodeId) -> Vec<(ServiceId, Ipv4Net)> {
    let mut networks = Vec::new();
    for instance in topology.instances_on(node) {
        let id = topology[*instance].service;
        if let Some(network) = topology.own_network(id)
            && topology.namespace_service(id) == id
        {
            networks.push((id, network.subnet));
        }
    }
    networks.dedup();
    networks
}

impl Chains {
    /// Returns `None` if no service on the node has its own network.
    pub(super) fn of(cx: &Context<'_>, node: NodeId) -> Result<Option<Self>, RenderError> {
        let topology = cx.topology;
        if !topology.has_own_networks(node) {
            return Ok(None);
        }
        let networks = networks_on(topology, node);
        let mut services = Vec::new();
        for &(id, subnet) in &networks {
            let declared = container_rules(topology, cx.flows, id, node);
            services.push(ServiceChain {
                service: topology[id].name.to_string(),
                chain: checked(&format!("RANCHER-GEN-{:08x}", subnet.network().to_bits()))?,
                interface: checked(&OwnNetwork::interface_of(subnet))?,
                subnet: Raw::number(subnet),
                rules: service_rules(topology, id, &declared, &networks)?,
            });
        }
        let classes = cx.once(|| Ok(AddressClasses::of(topology)))?;
        Ok(Some(Self {
            enforces: *topology.container_firewall == ContainerFirewall::Enforce,
            interfaces: checked(&format!("{}+", OwnNetwork::INTERFACE_PREFIX))?,
            services,
            inside: classes.inside.iter().copied().map(Raw::number).collect(),
            private: classes.private.iter().copied().map(Raw::number).collect(),
        }))
    }
}

fn service_rules(
    topology: &Topology,
    id: ServiceId,
    declared: &[ContainerRule],
    networks: &[(ServiceId, Ipv4Net)],
) -> Result<Vec<Raw>, Unquotable> {
    let (near, far) = declared.split_at(declared.partition_point(|rule| rule.destination.is_on_own_node()));
    let mut rules = Vec::new();
    for rule in near {
        rules.extend(allowing(rule)?);
    }

    // Docker kept these apart without the key too, so the mode makes no difference and nothing is recorded.
    for (other, subnet) in networks.iter().filter(|(other, _)| !topology.share_names(id, *other)) {
        let comment = format!("{} is in another bridge", topology[*other].name);
        rules.push(line(&format!("-d {subnet} {IN_SUBNET}"), &comment, "-g RANCHER-GEN-DENY")?);
    }
    let range = *topology.network.service_network;
    if topology.is_isolated(id) {
        let beyond_node = format!("! -d {range} -m addrtype ! --dst-type LOCAL");
        rules.push(line(&beyond_node, "its bridges are internal", "-g RANCHER-GEN-DENY")?);
    }

    // A wide range under `endpoints` does not mean the neighbours.
    let has_neighbours = |rule: &ContainerRule| match &rule.destination {
        ContainerDestination::Networks(networks) => networks.iter().any(|network| network.contains(&range)),
        _ => false,
    };
    if far.iter().any(has_neighbours) {
        rules.push(line(&format!("-d {range}"), "other services", "-g RANCHER-GEN-UNDECLARED")?);
    }
    for rule in far {
        rules.extend(allowing(rule)?);
    }

    // A server can still send when the kernel has forgotten a connection. The record would take the client's port for a destination.
    let late_target = if *topology.container_firewall == ContainerFirewall::Enforce {
        "-g RANCHER-GEN-DENY"
    } else {
        "-j RETURN"
    };
    for ports in topology[id].listen.iter().filter(|ports| ports.protocol == Protocol::Tcp) {
        let late_replies = format!("-p tcp --sport {} ! --syn", port_range(ports.range));
        rules.push(line(&late_replies, "late replies", late_target)?);
    }
    Ok(rules)
}

fn allowing(rule: &ContainerRule) -> Result<Vec<Raw>, Unquotable> {
    let packets = packets(rule.ports.into(), true);
    let packets = packets.trim_start();
    let (matches, target) = match &rule.destination {
        ContainerDestination::Containers(subnet) => {
            (vec![format!("-d {subnet} {packets} {IN_SUBNET}")], "-j RETURN")
        }
        ContainerDestination::OwnNode => {
            (vec![format!("{packets} -m addrtype --dst-type LOCAL")], "-j RETURN")
        }
        ContainerDestination::Networks(networks) => {
            (networks.iter().map(|network| format!("-d {network} {packets}")).collect(), "-j RETURN")
        }
        ContainerDestination::Outside => (vec![packets.to_owned()], "-g RANCHER-GEN-OUTSIDE"),
        ContainerDestination::Internet => (vec![packets.to_owned()], "-g RANCHER-GEN-INTERNET"),
    };
    matches.iter().map(|matches| line(matches, &rule.purpose, target)).collect()
}

fn line(matches: &str, comment: &str, target: &str) -> Result<Raw, Unquotable> {
    let pieces = [
        Piece::Checked(matches),
        Piece::Word(" -m comment --comment "),
        Piece::Value(comment),
        Piece::Word(" "),
        Piece::Checked(target),
    ];
    Raw::quoted(Format::Iptables, &pieces)
}

fn checked(word: &str) -> Result<Raw, Unquotable> {
    Raw::quoted(Format::Iptables, &[Piece::Checked(word)])
}
