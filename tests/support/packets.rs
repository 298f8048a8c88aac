//! Packets to send through a rule set, in the kernel and in our own evaluation.

use std::net::IpAddr;

use rancher_topology::netfilter;
use serde::Serialize;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Family {
    V4,
    V6,
}

impl Serialize for Family {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u8(match self {
            Self::V4 => 4,
            Self::V6 => 6,
        })
    }
}

/// A packet that arrives on an interface, with valid checksums.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Packet {
    /// `lo`: the node sends it to itself.
    pub iif: String,
    /// `src` and `dst` must have the case's address family.
    pub src: IpAddr,
    pub dst: IpAddr,
    pub proto: Protocol,
    /// TCP and UDP only.
    pub sport: u16,
    pub dport: u16,
    /// TCP flags: FIN, SYN, RST, PSH, ACK, URG, ECE, CWR. Sequence numbers are valid for the first two packets of a
    /// connection.
    pub flags: Vec<String>,
    /// ICMP and ICMPv6 only.
    #[serde(rename = "type")]
    pub icmp_type: u8,
    pub code: u8,
    /// The length in bytes, including the IP header. `None` is the minimum: the headers plus an 8-byte packet id.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub length: Option<u16>,
    /// The TTL or hop limit; `None` is 64.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ttl: Option<u8>,
}

/// Converts a packet to the engine's type.
pub fn known(packet: &Packet) -> netfilter::Packet {
    let transport = matches!(packet.proto, Protocol::Tcp | Protocol::Udp);
    let icmp = matches!(packet.proto, Protocol::Icmp | Protocol::Icmp6);
    let flag = |name: &String| match name.as_str() {
        "FIN" => 1,
        "SYN" => 2,
        "RST" => 4,
        "PSH" => 8,
        "ACK" => 16,
        "URG" => 32,
        _ => 0,
    };
    netfilter::Packet {
        inbound: Some(packet.iif.clone()),
        outbound: None,
        source: packet.src,
        destination: packet.dst,
        protocol: match packet.proto {
            Protocol::Tcp => 6,
            Protocol::Udp => 17,
            Protocol::Icmp => 1,
            Protocol::Icmp6 => 58,
            Protocol::Number(number) => number,
        },
        source_port: transport.then_some(packet.sport),
        destination_port: transport.then_some(packet.dport),
        icmp_type: icmp.then_some(packet.icmp_type),
        icmp_code: icmp.then_some(packet.code),
        tcp_flags: matches!(packet.proto, Protocol::Tcp).then(|| packet.flags.iter().map(flag).sum()),
    }
}

impl Packet {
    /// Creates the first packet of a connection: port 40000 to 80, as a SYN or an echo request.
    pub fn new(iif: &str, src: IpAddr, dst: IpAddr, proto: Protocol) -> Self {
        Self {
            iif: iif.to_owned(),
            src,
            dst,
            proto,
            sport: 40000,
            dport: 80,
            flags: vec!["SYN".to_owned()],
            icmp_type: if src.is_ipv4() { 8 } else { 128 },
            code: 0,
            length: None,
            ttl: None,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Protocol {
    Tcp,
    Udp,
    Icmp,
    Icmp6,
    /// A protocol number from 1 to 254, except IPv6 extension headers. Only the protocols above get a real header.
    #[serde(untagged)]
    Number(u8),
}
