//! Formats packets, networks, ports and protocols as text and JSON.

use std::fmt::Write as _;
use std::net::IpAddr;

use ipnet::{Ipv4Subnets, Ipv6Subnets};
use rancher_topology::netfilter::{Known, Packet, TranslatedTo, Translation};
use rancher_topology::packet::{Family, Field, State};
use rancher_topology::scalar::Intervals;
use schemars::JsonSchema;
use serde::Serialize;

/// The maximum number of items in one line.
const MOST_IN_A_LINE: usize = 8;

/// Returns the shortest list of networks that covers exactly `set`.
pub(super) fn networks(family: Family, set: &Intervals) -> Vec<String> {
    set.iter().flat_map(|(first, last)| of_range(family, first, last)).collect()
}

fn of_range(family: Family, first: u128, last: u128) -> Vec<String> {
    match (family.address(first), family.address(last)) {
        (IpAddr::V4(first), IpAddr::V4(last)) => {
            Ipv4Subnets::new(first, last, 0).map(|net| net.to_string()).collect()
        }
        (IpAddr::V6(first), IpAddr::V6(last)) => {
            Ipv6Subnets::new(first, last, 0).map(|net| net.to_string()).collect()
        }
        _ => Vec::new(),
    }
}

/// Formats `set` as one line of addresses, networks and ranges.
pub(super) fn addresses(family: Family, set: &Intervals) -> String {
    let words = set.iter().map(|(first, last)| {
        let nets = of_range(family, first, last);
        match nets.as_slice() {
            _ if first == last => family.address(first).to_string(),
            [only] => only.clone(),
            _ => format!("{}-{}", family.address(first), family.address(last)),
        }
    });
    in_a_line(&words.collect::<Vec<_>>())
}

fn in_a_line(words: &[String]) -> String {
    if words.len() <= MOST_IN_A_LINE {
        return words.join(", ");
    }
    format!("{} and {} more", words[..MOST_IN_A_LINE].join(", "), words.len() - MOST_IN_A_LINE)
}

/// Formats numbers and ranges: `22`, `5000-5001`.
pub(super) fn ranges(set: &Intervals) -> Vec<String> {
    set.iter().map(|ends| range(&ends)).collect()
}

/// One value, or a range: `22`, `5000-5001`.
pub(super) fn range<T: std::fmt::Display + PartialEq>((first, last): &(T, T)) -> String {
    if first == last { first.to_string() } else { format!("{first}-{last}") }
}

/// A new destination: `10.0.0.5:80`, `port 80`, `the host`.
pub(super) fn translation(to: &Translation) -> String {
    let ports = to.ports.as_ref().map(range);
    let address = to.address.as_ref().map(|address| match address {
        TranslatedTo::Addresses(first, last) if first.is_ipv6() && ports.is_some() => {
            format!("[{}]", range(&(first, last)))
        }
        TranslatedTo::Addresses(first, last) => range(&(first, last)),
        TranslatedTo::Host => "the host".to_owned(),
        TranslatedTo::Network(net) => net.to_string(),
    });
    let place = match (address, ports) {
        (Some(address), Some(ports)) => format!("{address}:{ports}"),
        (Some(address), None) => address,
        (None, Some(ports)) => format!("port {ports}"),
        (None, None) => "not translated".to_owned(),
    };
    if to.choice.is_empty() { place } else { format!("{place} ({})", to.choice) }
}

/// Returns the name of a well-known protocol, or else its number.
pub(super) fn protocol(number: u8) -> String {
    match number {
        1 => "icmp".to_owned(),
        6 => "tcp".to_owned(),
        17 => "udp".to_owned(),
        58 => "icmpv6".to_owned(),
        132 => "sctp".to_owned(),
        number => format!("protocol {number}"),
    }
}

/// Returns the protocols of `packets`. An empty list means any protocol.
pub(super) fn protocols(packets: &Known) -> Vec<String> {
    let Some(set) = packets.get(&Field::Protocol) else { return Vec::new() };
    let others = Intervals::from_to(0, 255).difference(set);
    if others.count() < 8 {
        let others = others.iter().flat_map(|(first, last)| first..=last);
        let others: Vec<String> =
            others.filter_map(|number| Some(protocol(u8::try_from(number).ok()?))).collect();
        return vec![format!("every protocol but {}", others.join(" and "))];
    }
    set.iter()
        .map(|(first, last)| match (u8::try_from(first), u8::try_from(last)) {
            (Ok(first), Ok(last)) if first == last => protocol(first),
            _ => format!("protocols {first}-{last}"),
        })
        .collect()
}

/// `5000-5001/tcp from 198.51.100.0/24 to 172.22.1.210`.
pub(super) fn line(family: Family, packets: &Known) -> String {
    let protocols = protocols(packets);
    let mut text = match packets.get(&Field::DestinationPort) {
        Some(ports) => {
            let slash =
                if protocols.is_empty() { String::new() } else { format!("/{}", protocols.join(" or ")) };
            format!("{}{slash}", in_a_line(&ranges(ports)))
        }
        None if protocols.is_empty() => "everything".to_owned(),
        None => in_a_line(&protocols),
    };
    let mut and = |words: String| {
        text.push(' ');
        text.push_str(&words);
    };
    match packets.get(&Field::Source) {
        Some(set) => and(format!("from {}", addresses(family, set))),
        None => and("from anywhere".to_owned()),
    }
    if let Some(set) = packets.get(&Field::Destination) {
        and(format!("to {}", addresses(family, set)));
    }
    if let Some(set) = packets.get(&Field::State) {
        and(format!("state {}", states(set).join(" or ")));
    }
    for (field, word) in
        [(Field::SourcePort, "source port"), (Field::IcmpType, "type"), (Field::IcmpCode, "code")]
    {
        if let Some(set) = packets.get(&field) {
            and(format!("{word} {}", in_a_line(&ranges(set))));
        }
    }
    if let Some(set) = packets.get(&Field::TcpFlags) {
        and(format!("flags {}", flags(set)));
    }
    for (field, word) in [(Field::Mark, "mark"), (Field::ConnectionMark, "connection mark")] {
        if let Some(set) = packets.get(&field) {
            and(format!("{word} {}", in_a_line(&marks(set))));
        }
    }
    text
}

/// Formats marks and mark ranges as `iptables` does: `0x1`.
fn marks(set: &Intervals) -> Vec<String> {
    let word =
        |(first, last)| if first == last { format!("{first:#x}") } else { format!("{first:#x}-{last:#x}") };
    set.iter().map(word).collect()
}

/// Formats TCP flags as `SYN without FIN, RST, ACK` if one mask describes them. Otherwise lists each combination.
fn flags(set: &Intervals) -> String {
    let all: Vec<u8> = (0..64).filter(|flags| set.contains((*flags).into())).collect();
    let (on, some) = all.iter().fold((63, 0), |(on, some), flags| (on & flags, some | flags));
    let off = 63 & !some;
    if all.len() == 1 << (6 - (on | off).count_ones()) {
        return match (flag_names(on).join(", "), flag_names(off).join(", ")) {
            (on, off) if on.is_empty() => format!("without {off}"),
            (on, off) if off.is_empty() => on,
            (on, off) => format!("{on} without {off}"),
        };
    }
    let one = |flags: &u8| if *flags == 0 { "none".to_owned() } else { flag_names(*flags).join("+") };
    in_a_line(&all.iter().map(one).collect::<Vec<_>>())
}

fn flag_names(flags: u8) -> Vec<&'static str> {
    const NAMES: [&str; 6] = ["FIN", "SYN", "RST", "PSH", "ACK", "URG"];
    NAMES.into_iter().enumerate().filter(|(at, _)| flags >> at & 1 == 1).map(|(_, name)| name).collect()
}

/// The flags of one packet, as iptables writes them.
fn flag_list(flags: u8) -> String {
    if flags == 0 { "NONE".to_owned() } else { flag_names(flags).join(",") }
}

/// Returns the names of conntrack states.
fn states(set: &Intervals) -> Vec<&'static str> {
    let word = |state| match state {
        State::New => "NEW",
        State::Established => "ESTABLISHED",
        State::Related => "RELATED",
        State::Invalid => "INVALID",
        State::Untracked => "UNTRACKED",
    };
    State::ALL.into_iter().filter(|state| set.contains(state.number())).map(word).collect()
}

/// A set of packets: every combination of these values. Null means any value.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) struct Packets {
    /// Source networks.
    sources: Option<Vec<String>>,
    /// Destination networks.
    destinations: Option<Vec<String>>,
    protocols: Option<Vec<String>>,
    /// Destination ports, as numbers and ranges. Source ports, ICMP fields and TCP flags have the same format.
    ports: Option<Vec<String>>,
    source_ports: Option<Vec<String>>,
    icmp_types: Option<Vec<String>>,
    icmp_codes: Option<Vec<String>>,
    tcp_flags: Option<Vec<String>>,
    /// Conntrack states: `NEW`, `ESTABLISHED`, `RELATED`, `INVALID`, `UNTRACKED`.
    states: Option<Vec<&'static str>>,
    /// Packet marks, as hexadecimal numbers and ranges.
    marks: Option<Vec<String>>,
    /// Connection marks, in the same format.
    connection_marks: Option<Vec<String>>,
}

impl Packets {
    pub(super) fn of(family: Family, packets: &Known) -> Self {
        let addresses = |field| packets.get(&field).map(|set| networks(family, set));
        let numbers = |field| packets.get(&field).map(ranges);
        Self {
            sources: addresses(Field::Source),
            destinations: addresses(Field::Destination),
            protocols: Some(protocols(packets)).filter(|all| !all.is_empty()),
            ports: numbers(Field::DestinationPort),
            source_ports: numbers(Field::SourcePort),
            icmp_types: numbers(Field::IcmpType),
            icmp_codes: numbers(Field::IcmpCode),
            tcp_flags: numbers(Field::TcpFlags),
            states: packets.get(&Field::State).map(states),
            marks: packets.get(&Field::Mark).map(marks),
            connection_marks: packets.get(&Field::ConnectionMark).map(marks),
        }
    }
}

/// One packet. Fields that do not apply are null.
#[derive(Serialize, JsonSchema)]
pub(super) struct OnePacket {
    /// The incoming interface.
    iif: Option<String>,
    /// The outgoing interface.
    oif: Option<String>,
    src: IpAddr,
    dst: IpAddr,
    proto: String,
    sport: Option<u16>,
    dport: Option<u16>,
    /// The ICMP type.
    r#type: Option<u8>,
    /// The ICMP code.
    code: Option<u8>,
    /// The TCP flags, such as `SYN` or `FIN,ACK`.
    flags: Option<String>,
}

impl OnePacket {
    pub(super) fn of(packet: &Packet) -> Self {
        Self {
            iif: packet.inbound.clone(),
            oif: packet.outbound.clone(),
            src: packet.source,
            dst: packet.destination,
            proto: protocol(packet.protocol),
            sport: packet.source_port,
            dport: packet.destination_port,
            r#type: packet.icmp_type,
            code: packet.icmp_code,
            flags: packet.tcp_flags.map(flag_list),
        }
    }
}

/// `tcp 198.51.100.1:40000 → 172.22.1.210:5000 on eth0`.
pub(super) fn packet(packet: &Packet) -> String {
    let side = |address: IpAddr, port: Option<u16>| match (address, port) {
        (address, None) => address.to_string(),
        (IpAddr::V4(address), Some(port)) => format!("{address}:{port}"),
        (IpAddr::V6(address), Some(port)) => format!("[{address}]:{port}"),
    };
    let mut text = format!(
        "{} {} → {}",
        protocol(packet.protocol),
        side(packet.source, packet.source_port),
        side(packet.destination, packet.destination_port)
    );
    if let Some(kind) = packet.icmp_type {
        let _ = write!(text, " type {kind} code {}", packet.icmp_code.unwrap_or_default());
    }
    if let Some(flags) = packet.tcp_flags.filter(|flags| *flags != 0b10) {
        let _ = write!(text, " {}", flag_list(flags));
    }
    if let Some(interface) = &packet.inbound {
        let _ = write!(text, " on {interface}");
    }
    text
}
