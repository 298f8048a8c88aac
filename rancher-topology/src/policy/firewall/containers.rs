//! The chains of `container-firewall`, which filter the packets that containers send.
//!
//! ```text
//! RANCHER-GEN ─▶ -OUT ─▶ a chain for each service ─▶ declared: return
//!                                                 ├▶ -INTERNET ─▶ -OUTSIDE ─▶ no address of the cluster: return
//!                                                 └▶ -UNDECLARED, which drops the packet in the mode `enforce`
//! ```
//!
//! The chains lead on with a goto, so a return ends them all. Each drop is the last rule of its chain, because the installer
//! replaces it with a jump to the next version's rules during an update.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use ipnet::Ipv4Net;

use super::{
    Action, AddressType, Chain, Condition, Family, Firewall, Rule, TCP, UDP, from_network, traffic_conditions,
};
use crate::document::{ContainerFirewall, Provider};
use crate::flow::FlowGraph;
use crate::policy::containers::{AddressClasses, ContainerDestination, ContainerRule, container_rules};
use crate::scalar::{InterfacePattern, PortNumber, Protocol};
use crate::topology::{NodeId, OwnNetwork, ServiceId, Topology};

const OUT: &str = "RANCHER-GEN-OUT";
const INTERNET: &str = "RANCHER-GEN-INTERNET";
const OUTSIDE: &str = "RANCHER-GEN-OUTSIDE";
const DENY: &str = "RANCHER-GEN-DENY";

/// The gateway is the node, so it is no part of a service.
const NOT_GATEWAY: Condition = Condition::DestinationType(&[AddressType::Unicast]);

pub(super) fn add_chains(
    topology: &Topology,
    flows: &FlowGraph,
    classes: &AddressClasses,
    node: NodeId,
    firewall: &mut Firewall,
) {
    let interfaces = Condition::Interface(InterfacePattern::Prefix(OwnNetwork::INTERFACE_PREFIX.to_owned()));
    firewall.ipv4[0].rules.insert(0, Rule::new([interfaces.clone()], Action::Jump(OUT.to_owned())));
    let no_ipv6 = Rule::new([interfaces], Action::Drop).because("the networks of the services have no IPv6");
    firewall.ipv6[0].rules.insert(0, no_ipv6);

    let networks = topology.own_networks_on(node);
    firewall.ipv4.push(Chain::new(OUT, rules_by_sender(topology, &networks)));
    let mut strangers = BTreeMap::new();
    for &(id, subnet) in &networks {
        // Services in the same networks are kept apart from the same others.
        let isolation = strangers
            .entry((topology.is_in_service_network(id), topology.bridges_of(id)))
            .or_insert_with(|| isolation_rules(topology, id, &networks));
        let declared = container_rules(topology, flows, id, node);
        firewall.ipv4.push(Chain {
            name: chain_of(subnet),
            comment: Some(format!("The connections that {} may open", topology[id].name)),
            rules: service_rules(topology, id, subnet, &declared, isolation),
        });
    }

    // Each of these leads only to later ones.
    let shared = [
        Chain::new(INTERNET, internet_rules(classes)),
        Chain {
            comment: Some(
                "Leaves out the nodes, their containers, and the providers' metadata services".to_owned(),
            ),
            ..Chain::new(OUTSIDE, outside_rules(classes))
        },
        Chain::new(Chain::UNDECLARED, undeclared_rules(topology, node)),
        Chain::new(DENY, vec![Rule::new([], Action::Drop)]),
    ];
    for chain in shared {
        let leads_there = goto(&chain.name);
        if firewall.ipv4.iter().flat_map(|earlier| &earlier.rules).any(|rule| rule.action == leads_there) {
            firewall.ipv4.push(chain);
        }
    }
}

fn rules_by_sender(topology: &Topology, networks: &[(ServiceId, Ipv4Net)]) -> Vec<Rule> {
    let mut rules = vec![
        Rule::new([Condition::Reply], Action::Return).because("replies to clients"),
        Rule::new([Condition::Related], Action::Return),
    ];
    for &(id, subnet) in networks {
        let interface = Condition::Interface(InterfacePattern::Name(OwnNetwork::interface_of(subnet)));
        let rule = Rule::new([interface, from_network(subnet)], goto(&chain_of(subnet)));
        rules.push(rule.because(topology[id].name.as_str()));
    }
    rules.push(Rule::new([], Action::Drop).because("a forged source, or a removed service"));
    rules
}

/// Docker keeps these networks apart without `container-firewall` too, so the mode makes no difference.
fn isolation_rules(topology: &Topology, id: ServiceId, networks: &[(ServiceId, Ipv4Net)]) -> Vec<Rule> {
    let mut rules = Vec::new();
    for &(other, subnet) in networks.iter().filter(|(other, _)| !topology.share_names(id, *other)) {
        let rule = Rule::new([to(subnet), NOT_GATEWAY], goto(DENY));
        rules.push(rule.because(format!("{} is in another bridge", topology[other].name)));
    }
    if topology.is_isolated(id) {
        let beyond_node = [
            Condition::NotDestination((*topology.network.service_network).into()),
            Condition::NotDestinationType(AddressType::Local),
        ];
        rules.push(Rule::new(beyond_node, goto(DENY)).because("its bridges are internal"));
    }
    rules
}

fn service_rules(
    topology: &Topology,
    id: ServiceId,
    subnet: Ipv4Net,
    declared: &[ContainerRule],
    isolation: &[Rule],
) -> Vec<Rule> {
    let service = &topology[id];
    let (near, far) = declared.split_at(declared.partition_point(|rule| rule.destination.is_on_own_node()));
    let mut rules =
        vec![Rule::new([to(subnet), NOT_GATEWAY], Action::Return).because("its other containers")];
    rules.extend(near.iter().flat_map(|rule| allowing(&service.name, rule)));
    rules.extend_from_slice(isolation);

    // A wide range under `endpoints` does not mean the neighbours.
    let range = *topology.network.service_network;
    let has_neighbours = |rule: &ContainerRule| match &rule.destination {
        ContainerDestination::Networks(networks) => networks.iter().any(|network| network.contains(&range)),
        _ => false,
    };
    if far.iter().any(has_neighbours) {
        rules.push(Rule::new([to(range)], goto(Chain::UNDECLARED)).because("other services"));
    }
    rules.extend(far.iter().flat_map(|rule| allowing(&service.name, rule)));

    // A server can still send when the kernel has forgotten a connection. A record would take the client's port for a destination.
    let late_action = if enforces(topology) { goto(DENY) } else { Action::Return };
    for ports in service.listen.iter().filter(|ports| ports.protocol == Protocol::Tcp) {
        let late = [Condition::Protocol(TCP), Condition::SourcePorts(ports.range), Condition::NotSyn];
        rules.push(Rule::new(late, late_action.clone()).because("late replies"));
    }
    rules.push(Rule::new([], goto(Chain::UNDECLARED)));
    rules
}

fn allowing(client: &str, declared: &ContainerRule) -> Vec<Rule> {
    let traffic = traffic_conditions(declared.ports.into(), Family::Ipv4);
    let rule = |before: &[Condition], after: &[Condition], action| {
        Rule::new([before, &traffic, after].concat(), action)
            .because(format!("{client} to {}", declared.purpose))
    };
    match &declared.destination {
        ContainerDestination::Containers(subnet) => {
            vec![rule(&[to(*subnet)], &[NOT_GATEWAY], Action::Return)]
        }
        ContainerDestination::OwnNode => {
            vec![rule(&[], &[Condition::DestinationType(&[AddressType::Local])], Action::Return)]
        }
        ContainerDestination::Networks(networks) => {
            networks.iter().map(|network| rule(&[to(*network)], &[], Action::Return)).collect()
        }
        ContainerDestination::Outside => vec![rule(&[], &[], goto(OUTSIDE))],
        ContainerDestination::Internet => vec![rule(&[], &[], goto(INTERNET))],
    }
}

fn internet_rules(classes: &AddressClasses) -> Vec<Rule> {
    let mut rules = undeclared_to(&classes.private);
    rules.push(Rule::new([], goto(OUTSIDE)));
    rules
}

fn outside_rules(classes: &AddressClasses) -> Vec<Rule> {
    let mut rules = undeclared_to(&classes.inside);
    rules.push(Rule::new([Condition::NotDestinationType(AddressType::Unicast)], goto(Chain::UNDECLARED)));
    rules
}

fn undeclared_to(networks: &[Ipv4Net]) -> Vec<Rule> {
    networks.iter().map(|network| Rule::new([to(*network)], goto(Chain::UNDECLARED))).collect()
}

fn undeclared_rules(topology: &Topology, node: NodeId) -> Vec<Rule> {
    let mut rules = Vec::new();
    // Source: Amazon VPC User Guide, "Amazon DNS server".
    if *topology.network.provider == Provider::Aws && topology.pool_of(node).resolves_from_containers() {
        let resolver = Ipv4Addr::from_bits(topology.network.cidr.network().to_bits() + 2);
        let port = Condition::DestinationPorts(PortNumber::saturating(53).range());
        for protocol in [UDP, TCP] {
            let query = [to(resolver.into()), Condition::Protocol(protocol), port.clone()];
            rules.push(Rule::new(query, Action::Return).because("the resolver of the VPC"));
        }
    }
    if enforces(topology) {
        rules.push(Rule::new([], Action::Drop).because("no traffic-to declares it"));
    }
    rules
}

fn enforces(topology: &Topology) -> bool {
    *topology.container_firewall == ContainerFirewall::Enforce
}

fn chain_of(subnet: Ipv4Net) -> String {
    format!("RANCHER-GEN-{:08x}", subnet.network().to_bits())
}

fn goto(chain: &str) -> Action {
    Action::Goto(chain.to_owned())
}

fn to(network: Ipv4Net) -> Condition {
    Condition::Destination(network.into())
}
