//! The structs that users can build and destructure, with all their fields. A new field would break their programs.
//!
//! `cargo semver-checks` allows new fields, because the structs in `document` get one for each new key. This list has all others.
//! If one of them gets a field, the compiler reports "pattern requires `..`" here. Remove the field; do not edit the list.

use rancher_gen::{output, quote, read, report, text, tree};
use rancher_topology::{audit, diagnostic, fix, lint, netfilter, policy, scalar, topology};

macro_rules! has_only {
    ($($name:path { $($field:ident),* })*) => {
        $(const _: () = {
            let _ = |value: $name| {
                let $name { $($field: _),* } = value;
            };
        };)*
    };
}

has_only! {
    audit::LiveContainer { name, image, running, published, network, options }
    audit::LiveGroup { name, rules, elsewhere }
    audit::LiveResource { kind, name, id, place, facts, unclear, elsewhere }
    audit::LiveRule { direction, protocol, ports, peer, place }
    audit::LiveUnit { name, properties }
    audit::Published { host, protocol, address, container }
    audit::Route { to, way }
    diagnostic::Diagnostic { id, severity, message, labels, why, help, fix }
    diagnostic::Fix { edits, applicability }
    diagnostic::Label { span, text }
    diagnostic::Span { start, end }
    fix::Replacement { span, text }
    lint::Family { name, lints }
    lint::Set { name, about, applies, families }
    netfilter::Chain { policy, rules }
    netfilter::Decision { table, chain, rule, admits }
    netfilter::Difference { kind, packets, example }
    netfilter::Entry { dimensions, not }
    netfilter::HostFacts { interfaces, routes, sets }
    netfilter::HostInterface { name, addresses, peers, broadcasts, dynamic, loopback }
    netfilter::HostRoute { to, interface }
    netfilter::Packet { inbound, outbound, source, destination, protocol, source_port, destination_port, icmp_type, icmp_code, tcp_flags }
    netfilter::Rule { conditions, target, loads, line, text }
    netfilter::RuleSet { family, tables }
    netfilter::Table { chains }
    netfilter::Trace { verdict, decisions, unclear }
    netfilter::Translation { address, ports, choice }
    netfilter::open::Doubt { cause, line, text }
    netfilter::open::Listener { address, interface, port, process }
    netfilter::open::OtherTable { doubt, blocks_input, blocks_forward, translates }
    output::Selection { only, node }
    policy::Given { stays, admits, quota }
    policy::PacketBox { source, destination, services }
    policy::Quota { rules, counted }
    policy::RulePlace { rule, peer }
    policy::RuleRef { group, direction, position }
    quote::Unquotable { format, value, reason }
    read::docker::Read { containers, notes }
    read::ip_address::Read { interfaces, has_more, notes }
    read::ipset::Read { sets, notes }
    read::iptables::Note { line, text }
    read::iptables::Read { rules, notes, remarks, has_left_out, has_more }
    read::terraform::Read { groups, resources, notes, aside }
    report::Source { name, text }
    report::place::Position { line, column, byte }
    scalar::Assertion { subject, can, object, ports }
    scalar::Connection { kind, to, ports }
    scalar::Cpus { thousandths }
    scalar::DatabaseEngine { product, version }
    scalar::Duration { milliseconds }
    scalar::Engine { version, product }
    scalar::HealthTarget { protocol, port, path }
    scalar::ListenerPort { port, protocol }
    scalar::Memory { bytes }
    scalar::Ports { protocol, range }
    scalar::Publish { address, host, container, protocol }
    scalar::Ulimit { soft, hard }
    text::Decoded { text, encoding, invalid }
    topology::Known<u8> { value, origin }
    topology::NodeName { pool, node }
    topology::TunnelEnd { mode, listen, target }
    tree::Conflict { path, kind }
    tree::Difference { path, kind }
    tree::Entry { sha256, output }
    tree::File { contents, mode, output }
    tree::Options { force, scope }
}
