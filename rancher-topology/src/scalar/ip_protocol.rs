//! IP protocols that rules match as a whole: `vrrp`, or by number `112/ip`.

use std::fmt;

use super::port::{InvalidPort, PortNumber, Ports, Protocol, Traffic};

const ICMP: u8 = 1;

/// Source: IANA, "Assigned Internet Protocol Numbers". `ipip` is RFC 2003, as in `ip tunnel` and Calico. It is not
/// number 94, which has that name in /etc/protocols, so rendered files use numbers.
const NAMES: [(&str, u8); 8] = [
    ("icmp", ICMP),
    ("ipip", 4),
    ("gre", 47),
    ("esp", 50),
    ("ah", 51),
    ("ospf", 89),
    ("vrrp", 112),
    ("sctp", 132),
];

/// Returns the protocol that `word` names, or `None` if it has the form of ports.
fn parse(word: &str) -> Result<Option<u8>, InvalidPort> {
    let word = word.trim().to_ascii_lowercase();
    if word.starts_with(|c: char| c.is_ascii_alphabetic()) {
        let named = NAMES.iter().find(|(name, _)| *name == word);
        return named.map(|(_, number)| Some(*number)).ok_or(InvalidPort::Name(word));
    }
    let Some((number, "ip")) = word.split_once('/').map(|(one, two)| (one.trim(), two.trim())) else {
        return Ok(None);
    };
    match number.parse() {
        Ok(1 | 58) => Err(InvalidPort::OwnForm(word, "icmp")),
        Ok(6) => Err(InvalidPort::OwnForm(word, "1-65535/tcp")),
        Ok(17) => Err(InvalidPort::OwnForm(word, "1-65535/udp")),
        // iptables reads 0 as every protocol.
        Ok(own @ 2..) if !number.starts_with('+') => Ok(Some(own)),
        _ => Err(InvalidPort::ProtocolNumber(word)),
    }
}

pub(super) fn print(number: u8, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    match NAMES.iter().find(|(_, own)| *own == number) {
        Some((name, _)) => f.write_str(name),
        None => write!(f, "{number}/ip"),
    }
}

impl Ports {
    /// Parses ports, or a whole IP protocol. Listeners have real ports, so `parse` accepts only those.
    ///
    /// # Errors
    /// When the text is neither.
    pub fn or_protocol(word: &str) -> Result<Self, InvalidPort> {
        parse(word)?.map_or_else(|| word.parse(), |number| Ok(Self::of_protocol(number)))
    }

    pub(crate) fn of_protocol(number: u8) -> Self {
        Self { protocol: Protocol::Ip, range: PortNumber::saturating(number.into()).range() }
    }

    pub(crate) fn icmp() -> Self {
        Self::of_protocol(ICMP)
    }

    /// Returns whether this is ICMP, which `ping` uses.
    pub(crate) fn is_icmp(self) -> bool {
        self.whole_protocol() == Some(ICMP)
    }

    /// Returns the number of a whole IP protocol, or `None` for TCP and UDP ports.
    #[must_use]
    pub fn whole_protocol(self) -> Option<u8> {
        u8::try_from(self.range.first()).ok().filter(|_| self.protocol == Protocol::Ip)
    }
}

/// Flows store a whole IP protocol, such as VRRP, as `Ports` with the protocol's number, but rules store it as `Traffic::Protocol`.
/// So always convert with `Traffic::from(ports)`, never with `Traffic::Ports(ports)`.
impl From<Ports> for Traffic {
    fn from(ports: Ports) -> Self {
        match ports.whole_protocol() {
            Some(ICMP) => Self::Icmp,
            Some(number) => Self::Protocol(number),
            None => Self::Ports(ports),
        }
    }
}
