//! Translates the chains of a [`Firewall`] into the syntax of nft(8).

use rancher_topology::Topology;
use rancher_topology::flow::FlowGraph;
use rancher_topology::policy::firewall::{Action, AddressType, Chain, Condition, Firewall, Rule};
use rancher_topology::policy::{SecurityPolicy, host_policies};
use rancher_topology::scalar::InterfacePattern;
use rancher_topology::topology::NodeId;

/// Returns a script for `nft -f`, which replaces its own two tables at once.
pub(crate) fn inbound(topology: &Topology, node: NodeId) -> String {
    let policy = SecurityPolicy::of(topology, &FlowGraph::of(topology));
    let hosts = host_policies(topology, &policy);
    let firewall = Firewall::inbound(topology, &hosts[topology[node].pool.position()], node);
    table("ip", &firewall.ipv4) + &table("ip6", &firewall.ipv6)
}

fn table(family: &str, chains: &[Chain]) -> String {
    let table = format!("table {family} rancher-gen");
    // Only a table that exists can be deleted.
    let mut lines = vec![table.clone(), format!("delete {table}"), format!("{table} {{")];
    for (position, chain) in chains.iter().enumerate() {
        lines.push(format!("    chain {} {{", chain.name));
        if position == 0 {
            lines.push("        type filter hook prerouting priority mangle;".to_owned());
        }
        lines.extend(chain.rules.iter().map(|rule| format!("        {}", statement(family, rule))));
        lines.push("    }".to_owned());
    }
    lines.join("\n") + "\n}\n"
}

fn statement(family: &str, rule: &Rule) -> String {
    let mut words: Vec<String> =
        rule.conditions.iter().map(|condition| expression(family, condition)).collect();
    words.push(match &rule.action {
        Action::Return => "return".to_owned(),
        Action::Drop => "drop".to_owned(),
        Action::Jump(chain) => format!("jump {chain}"),
        Action::Goto(chain) => format!("goto {chain}"),
    });
    words.extend(rule.comment.iter().map(|comment| format!("# {comment}")));
    words.join(" ").trim_start().to_owned()
}

fn expression(family: &str, condition: &Condition) -> String {
    match condition {
        Condition::Interface(InterfacePattern::Name(name)) => format!("iifname \"{name}\""),
        Condition::Interface(InterfacePattern::Prefix(prefix)) if prefix.is_empty() => String::new(),
        Condition::Interface(InterfacePattern::Prefix(prefix)) => format!("iifname \"{prefix}*\""),
        Condition::Source(peers) => {
            format!("{family} saddr {}", set(peers.networks.iter().map(ToString::to_string)))
        }
        Condition::Destination(network) => format!("{family} daddr {network}"),
        Condition::NotDestination(network) => format!("{family} daddr != {network}"),
        Condition::DestinationType(types) => {
            format!("fib daddr type {}", set(types.iter().copied().map(type_name)))
        }
        Condition::NotDestinationType(kind) => format!("fib daddr type != {}", type_name(*kind)),
        Condition::DestinationOnInterface => "fib daddr . iif type local".to_owned(),
        Condition::Protocol(number) => format!("meta l4proto {number}"),
        Condition::SourcePorts(range) => format!("th sport {range}"),
        Condition::DestinationPorts(range) => format!("th dport {range}"),
        Condition::NotSyn => "tcp flags & (fin | syn | rst | ack) != syn".to_owned(),
        Condition::IcmpType(kind) => {
            format!("{} type {kind}", if family == "ip" { "icmp" } else { "icmpv6" })
        }
        Condition::HopLimit(limit) => format!("ip6 hoplimit {limit}"),
        Condition::EstablishedOrRelated => "ct state established,related".to_owned(),
        Condition::Reply => "ct state established ct direction reply".to_owned(),
        Condition::Related => "ct state related".to_owned(),
        Condition::SourceRateAbove { per_second, burst } => {
            format!(
                "meter rate-of-source {{ {family} saddr timeout 10s limit rate over {per_second}/second burst {burst} packets }}"
            )
        }
    }
}

fn set(elements: impl Iterator<Item = String>) -> String {
    format!("{{ {} }}", elements.collect::<Vec<_>>().join(", "))
}

fn type_name(kind: AddressType) -> String {
    let name = match kind {
        AddressType::Local => "local",
        AddressType::Unicast => "unicast",
        AddressType::Broadcast => "broadcast",
        AddressType::Multicast => "multicast",
    };
    name.to_owned()
}
