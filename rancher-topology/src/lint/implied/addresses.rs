//! Finds the hosts and ports that a variable, a command or a configuration file connects to.

use std::net::Ipv4Addr;

use crate::scalar::Protocol;
use crate::scalar::interpolation::{NodeValue, Part, parts};

/// A host in a text. It can be a word that only looks like one, so the caller has to find its server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Address {
    pub(super) host: String,
    pub(super) port: Option<u16>,
    /// The protocol, if a URL's scheme decides it. It is `Ip` for the argument of `ping`.
    pub(super) protocol: Option<Protocol>,
    /// The protocol in the name of the setting, as in `GELF_UDP_ADDR`.
    pub(super) named_protocol: Option<Protocol>,
    /// The default port of a URL's scheme.
    pub(super) scheme_port: Option<u16>,
    /// True if the word has no port, so that any port comes from another word or variable.
    pub(super) is_bare: bool,
    /// True if a URL or the name of the setting shows that this is a host.
    pub(super) is_host: bool,
    /// The line in the text, counted from 1.
    pub(super) line: usize,
}

/// Follows a service's name in the host that stands for a `members` reference. RFC 2606 reserves `invalid`.
const MEMBERS: &str = ".members.invalid";

/// URL schemes with their default ports. Source: IANA's port registry, and the URL formats of the clients.
const SCHEMES: &[(&str, u16)] = &[
    ("http ws", 80),
    ("https wss", 443),
    ("ftp", 21),
    ("ssh sftp", 22),
    ("smtp", 25),
    ("smtps", 465),
    ("submission", 587),
    ("tftp", 69),
    ("imap", 143),
    ("imaps", 993),
    ("ldap", 389),
    ("ldaps", 636),
    ("sqlserver mssql", 1433),
    ("mqtt", 1883),
    ("mqtts", 8883),
    ("mysql mysql2 mariadb", 3306),
    ("nats", 4222),
    ("postgres postgresql pgsql", 5432),
    ("amqps", 5671),
    ("amqp", 5672),
    ("redis rediss valkey valkeys", 6379),
    ("bolt neo4j", 7687),
    ("memcache memcached", 11211),
    ("mongodb", 27017),
];

/// The ports of one protocol without and with TLS.
const PLAIN_AND_TLS: [(u16, u16); 5] = [(80, 443), (143, 993), (389, 636), (1883, 8883), (5672, 5671)];

/// The ports at which a client uses UDP by default: Wake-on-LAN, DNS, TFTP, NTP, SNMP, RADIUS, NetFlow, STUN, SIP,
/// Jaeger's agent, StatsD and WireGuard.
const UDP_PORTS: [u16; 15] =
    [9, 53, 69, 123, 161, 162, 1812, 1813, 2055, 3478, 5060, 6831, 6832, 8125, 51820];

/// The ports at which TCP is common too: syslog, OpenVPN and GELF.
const MOSTLY_UDP_PORTS: [u16; 3] = [514, 1194, 12201];

/// Parts of the names of settings that have a server as their value.
const SERVER_SETTINGS: &str = "host addr server endpoint url uri dsn join seed peer broker node member master primary \
    leader upstream backend target contact connect _pass multicast mcast";

/// Parts of the names of settings that have clients, or the service's own address, as their value.
const OTHER_SETTINGS: &str = "allow trust whitelist deny origin cors real_ip no_proxy advertis announce listen bind \
    public redirect callback server_name virtual_host external_url root_url site_url frontend_url app_url";

impl Address {
    /// Creates the address of a host whose port is known.
    pub(super) fn of(host: &str, port: u16) -> Self {
        let (port, protocol) = (Some(port), Some(Protocol::Tcp));
        Self {
            host: host.to_owned(),
            port,
            protocol,
            named_protocol: None,
            scheme_port: None,
            is_bare: false,
            is_host: true,
            line: 1,
        }
    }

    /// Returns the service or role, if the host comes from a `members` reference.
    pub(super) fn members(&self) -> Option<&str> {
        self.host.split_once(MEMBERS).map(|(name, _)| name)
    }

    /// Returns whether a URL has the scheme with TLS and the port without, or the other way round.
    pub(super) fn mixes_up_tls(&self) -> bool {
        let Some((usual, port)) = self.scheme_port.zip(self.port) else { return false };
        PLAIN_AND_TLS.contains(&(usual, port)) || PLAIN_AND_TLS.contains(&(port, usual))
    }

    /// Returns the protocols that the client can use, the likely one first.
    pub(super) fn protocols(&self) -> Vec<Protocol> {
        if let Some(protocol) = self.protocol {
            return vec![protocol];
        }
        let is_udp_likely = match self.named_protocol.or(self.protocol_of_port()) {
            Some(protocol) => protocol == Protocol::Udp,
            None => self.port.is_some_and(|port| MOSTLY_UDP_PORTS.contains(&port)),
        };
        if is_udp_likely { vec![Protocol::Udp, Protocol::Tcp] } else { vec![Protocol::Tcp, Protocol::Udp] }
    }

    /// Returns whether nothing shows the protocol, or the setting's name and the port's number disagree.
    pub(super) fn is_protocol_guessed(&self) -> bool {
        match (self.protocol, self.named_protocol, self.protocol_of_port()) {
            (None, None, None) => true,
            (None, Some(named), Some(usual)) => named != usual,
            _ => false,
        }
    }

    fn protocol_of_port(&self) -> Option<Protocol> {
        let port = self.port?;
        if UDP_PORTS.contains(&port) {
            return Some(Protocol::Udp);
        }
        SCHEMES.iter().any(|(_, own)| *own == port).then_some(Protocol::Tcp)
    }

    pub(super) fn is_multicast(&self) -> bool {
        self.host.parse::<Ipv4Addr>().is_ok_and(|address| address.is_multicast())
    }

    pub(super) fn is_loopback(&self) -> bool {
        crate::scalar::is_loopback(&self.host)
    }

    /// Returns whether the host is an IPv4 address, written or from a reference.
    pub(super) fn is_numeric(&self) -> bool {
        self.members().is_some() || self.host.parse::<Ipv4Addr>().is_ok()
    }
}

/// Returns the addresses in a text. `name` is the name of its variable or option, or empty.
pub(super) fn in_text(name: &str, text: &str) -> Vec<Address> {
    if has_part(name, OTHER_SETTINGS) {
        return Vec::new();
    }
    let text = without_references(text);
    let words = words(&text);
    let (mut all, mut setting) = (pinged(&text), name);
    for (at, (line, word)) in words.iter().enumerate() {
        let mut is_setting = true;
        for mut address in in_word(word) {
            let is_certain = address.is_host || address.port.is_some() || address.is_numeric();
            is_setting &= !is_certain;
            // A plain word can be anything: `NODE_ROLE: data`.
            let is_plain = !is_certain && !address.host.contains('.');
            address.is_host |= setting == "-h"
                || before_host(setting).is_some()
                || !is_plain && has_part(setting, SERVER_SETTINGS);
            if address.port.is_none() {
                address.port = port_after(*line, &words[at + 1..], address.is_numeric());
            }
            let is_server = address.is_host || is_certain && address.port.is_some();
            if is_server && !has_part(setting, OTHER_SETTINGS) {
                all.push(Address { line: *line, named_protocol: protocol_in_name(setting), ..address });
            }
        }
        if is_setting && word.contains(char::is_alphabetic) {
            setting = word;
        }
    }
    all
}

/// Returns the hosts that `ping` commands name.
fn pinged(text: &str) -> Vec<Address> {
    let mut all = Vec::new();
    for (line, code) in lines_of_code(text).filter(|(_, code)| code.contains("ping ")) {
        for host in code.split([';', '|', '&', '(', ')', '`']).filter_map(target_of_ping) {
            all.push(Address { protocol: Some(Protocol::Ip), is_host: true, line, ..host });
        }
    }
    all
}

/// After another program, as in `redis-cli ping`, the word is an argument. Before `=`, it is a setting.
fn target_of_ping(command: &str) -> Option<Address> {
    const BEFORE_PROGRAM: [&str; 10] =
        ["sh", "bash", "-c", "exec", "!", "if", "then", "until", "while", "do"];
    let words =
        command.split(['>', '=']).next()?.split_whitespace().map(|word| word.trim_matches(['"', '\'']));
    let mut words = words.map(|word| word.rsplit_once("/bin/").map_or(word, |(_, program)| program));
    if words.find(|word| !BEFORE_PROGRAM.contains(word))? != "ping" {
        return None;
    }
    // The values of options are numbers, or come before the host.
    let is_host = |address: &Address| address.is_numeric() || address.host.contains(char::is_alphabetic);
    words.flat_map(in_word).rfind(is_host).filter(|host| host.is_bare)
}

/// Replaces each reference with one host, so that the work does not grow with the number of nodes.
fn without_references(text: &str) -> String {
    let mut plain = String::new();
    for (written, part) in parts(text) {
        match part {
            Part::Literal => plain += written,
            Part::Members(list) => {
                for (before, value) in &list.pattern {
                    plain += &before.replace('\n', " ");
                    if matches!(value, NodeValue::Address | NodeValue::Name) {
                        plain.extend([list.service, MEMBERS]);
                    } else {
                        plain.push('_');
                    }
                }
                plain += &list.suffix.replace('\n', " ");
            }
            // A node always reaches itself, and other values are unknown.
            _ => plain.push('_'),
        }
    }
    plain
}

/// Returns the lines of a text with their numbers, and leaves out comments.
fn lines_of_code(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let lines = (1..).zip(text.lines().map(str::trim_start));
    let lines = lines.filter(|(_, line)| !["#", "//", ";", "<!--"].iter().any(|mark| line.starts_with(mark)));
    lines.map(|(number, line)| (number, line.split_once(" #").map_or(line, |(code, _)| code)))
}

/// Splits a text into words with their line numbers.
fn words(text: &str) -> Vec<(usize, &str)> {
    let words = lines_of_code(text).flat_map(|(number, code)| {
        code.split(|c: char| c.is_whitespace() || "\"'`,;=()[]{}<>|".contains(c))
            .map(move |word| (number, word))
    });
    words.filter(|(_, word)| !["", ":", "-"].contains(word)).collect()
}

/// Reads a URL, `HOST:PORT`, `HOST:PORT:PORT` or a host alone.
fn in_word(word: &str) -> Vec<Address> {
    let (scheme, rest) = word.split_once("://").map_or((None, word), |(scheme, rest)| (Some(scheme), rest));
    let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    let authority = authority.rsplit('@').next().unwrap_or_default().trim_end_matches(':');
    let mut pieces: Vec<&str> = authority.split(':').collect();
    let ports: Vec<u16> = pieces.iter().rev().map_while(|piece| port(piece)).collect();
    pieces.truncate(pieces.len() - ports.len());
    let Some(host) = pieces.last().map(|host| host.trim_end_matches('.')) else { return Vec::new() };
    let is_name = host.starts_with(|c: char| c.is_ascii_alphanumeric())
        && host.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b));
    let is_range = scheme.is_none() && ports.is_empty() && path.starts_with('/');
    // A URL whose port is a variable does not have the default port.
    if !is_name || is_range || scheme.is_some() && pieces.len() > 1 {
        return Vec::new();
    }
    // `jdbc:postgresql`, `postgresql+psycopg`, `tcp+tls`
    let schemes = || scheme.into_iter().flat_map(|all| all.split([':', '+'])).map(str::to_ascii_lowercase);
    let default = schemes().find_map(|own| {
        SCHEMES.iter().find(|(names, _)| names.split(' ').any(|name| name == own)).map(|(_, port)| *port)
    });
    let protocol = if schemes().any(|own| own == "udp" || own == "tftp") {
        Some(Protocol::Udp)
    } else {
        (default.is_some() || schemes().any(|own| own == "tcp")).then_some(Protocol::Tcp)
    };
    let address = |port: Option<u16>| Address {
        is_bare: port.is_none(),
        scheme_port: default,
        host: host.to_owned(),
        port,
        protocol,
        named_protocol: None,
        is_host: scheme.is_some(),
        line: 0,
    };
    if ports.is_empty() {
        return vec![address(default)];
    }
    ports.into_iter().rev().map(|port| address(Some(port))).collect()
}

/// Returns the port in the words after a host in `line`: `-p 5432`, `port: 5432`, or a number directly after an address.
fn port_after(line: usize, words: &[(usize, &str)], is_numeric: bool) -> Option<u16> {
    let (next, name) = words.first()?;
    port(name).filter(|_| is_numeric && *next == line).or_else(|| {
        let name = name.trim_end_matches(':').to_ascii_lowercase();
        let is_port = name == "port" || *next == line && (name == "-p" || name.ends_with("port"));
        port(words.get(1)?.1.trim_start_matches(':')).filter(|_| is_port)
    })
}

/// Returns the name of a setting without its end, if the setting has a host as its value: `DB_` for `DB_HOST`.
pub(super) fn before_host(name: &str) -> Option<&str> {
    let name = name.trim_end_matches(':');
    ["host", "hosts", "hostname", "addr", "address", "server"].iter().find_map(|end| {
        let (start, own) = name.split_at_checked(name.len().checked_sub(end.len())?)?;
        own.eq_ignore_ascii_case(end).then_some(start)
    })
}

pub(super) fn port(word: &str) -> Option<u16> {
    word.parse().ok().filter(|port| *port > 0 && !word.starts_with('+'))
}

fn protocol_in_name(setting: &str) -> Option<Protocol> {
    // `--no-udp` is a switch, and the address after it belongs to something else.
    if !has_part(setting, SERVER_SETTINGS) {
        return None;
    }
    let has_word =
        |name| setting.split(['_', '-', '.', ':']).take(20).any(|word| word.eq_ignore_ascii_case(name));
    [("udp", Protocol::Udp), ("tcp", Protocol::Tcp)]
        .into_iter()
        .find(|(name, _)| has_word(name))
        .map(|(_, own)| own)
}

fn has_part(name: &str, parts: &str) -> bool {
    // A longer word is no name, and would be searched again for each address behind it.
    let name =
        name.get(..name.len().min(100)).unwrap_or_default().to_ascii_lowercase().replace(['-', '.'], "_");
    parts.split_whitespace().any(|part| name.contains(part))
}
