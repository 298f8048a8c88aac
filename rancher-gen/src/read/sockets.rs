//! Reads the listeners in the output of `ss -tulnp` or `netstat -tulnp`.

use std::collections::BTreeMap;
use std::net::IpAddr;

use rancher_topology::netfilter::open::Listener;
use rancher_topology::packet::Family;
use rancher_topology::scalar::Protocol;

use super::{Note, service_names};

/// Returns true if a line is a socket or the heading of a list of sockets.
pub(super) fn is_line(words: &[&str]) -> bool {
    words.contains(&"Recv-Q")
        || matches!(words, ["tcp" | "udp", "LISTEN" | "UNCONN", ..])
        || protocol(words).is_some() && words.iter().skip(3).any(|word| word.contains(':'))
}

/// Returns true if the `ss` or `netstat` command in a line may leave out listeners, or `None` if the line has no such command.
pub(super) fn is_partial_command(line: &str) -> Option<bool> {
    let line = line.trim_end().trim_end_matches("| grep LISTEN");
    let mut words = line.split_whitespace().filter(|word| !word.starts_with("2>"));
    words.find(|word| matches!(word.rsplit('/').next(), Some("ss" | "netstat")))?;
    let options: Option<String> = words.map(|word| word.strip_prefix('-')).collect();
    Some(options.is_none_or(|letters| {
        // With `-w`, the heading looks like the heading of a list of both protocols.
        let harmless =
            if letters.contains('t') && letters.contains('u') { "tulanpeoHOWw" } else { "tulanpeoHOW" };
        !letters.contains(['l', 'a']) || letters.chars().any(|letter| !harmless.contains(letter))
    }))
}

/// Returns the listeners that clients of a family can connect to, for each protocol that the text lists.
pub(super) fn read(text: &str, family: Family, notes: &mut Vec<Note>) -> BTreeMap<Protocol, Vec<Listener>> {
    let mut listeners: BTreeMap<Protocol, Vec<Listener>> = BTreeMap::new();
    // netstat and old versions of ss print `:::22` for IPv6, and the latter `*:22` for IPv4 alone.
    let is_old = text.contains(" :::");
    let mut has_sockets = false;
    for (line, whole, _) in super::lines(text) {
        let words: Vec<&str> = whole.split_whitespace().collect();
        // ss prints this column if it lists several protocols.
        if words.first() == Some(&"Netid") {
            listeners.entry(Protocol::Tcp).or_default();
            listeners.entry(Protocol::Udp).or_default();
        }
        let Some(protocol) = protocol(&words) else { continue };
        has_sockets = true;
        let mut ends = words.iter().filter_map(|word| word.rsplit_once(':'));
        let (local, port) = match (ends.next(), ends.next()) {
            (Some(local), Some((_, "*"))) => local,
            (_, Some((_, peer))) if peer.starts_with(char::is_alphanumeric) => continue,
            _ => {
                let text = "all listeners are ignored, because this line is cut off: run `ss -tulnp`";
                notes.push(Note { line, text: text.to_owned() });
                return BTreeMap::new();
            }
        };
        let Some(port) = port.parse().ok().or_else(|| service_names::port(port)) else {
            notes.push(Note {
                line,
                text: format!("all listeners are ignored, because `{port}` is not a port: run `ss -tulnp`"),
            });
            return BTreeMap::new();
        };
        let local = local.replace(['[', ']'], "");
        let (host, interface) =
            local.split_once('%').map_or((&*local, None), |(host, name)| (host, Some(name)));
        let address = if host == "localhost" { Some(family.own()) } else { host.parse::<IpAddr>().ok() };
        let address = address.map(|address| address.to_canonical());
        let serves_family = match (host, address) {
            ("*", _) => !is_old || family == Family::V4,
            ("::", _) => is_old || family == Family::V6,
            (_, Some(address)) => Family::of(address) == family,
            (_, None) => {
                notes.push(Note {
                    line,
                    text: format!("`{host}` is not an address: the listener counts for all addresses"),
                });
                host.contains(':') == (family == Family::V6)
            }
        };
        listeners.entry(protocol).or_default().extend(serves_family.then(|| Listener {
            address: address.filter(|address| !address.is_unspecified()),
            interface: interface.map(str::to_owned),
            port,
            process: process(whole),
        }));
    }
    // Without `-l`, ss prints the same heading, and connections only.
    if has_sockets && !text.contains(":*") {
        listeners.clear();
    }
    // The kernel prefers the most specific socket.
    for all in listeners.values_mut() {
        all.sort_by_key(|one| (one.address.is_none(), one.interface.is_none()));
    }
    listeners
}

fn protocol(words: &[&str]) -> Option<Protocol> {
    match words {
        // Old versions of ss print `tcp` for UDP sockets too.
        ["udp" | "udp6" | "UNCONN", ..] | ["tcp", "UNCONN", ..] => Some(Protocol::Udp),
        ["tcp" | "tcp6" | "mptcp" | "LISTEN", ..] => Some(Protocol::Tcp),
        _ => None,
    }
}

/// Returns the name in `users:(("sshd",pid=1,fd=3))` or `1/sshd`.
fn process(line: &str) -> Option<String> {
    let of_netstat = || line.split_once('/')?.1.split([' ', ':']).next();
    line.split('"').nth(1).or_else(of_netstat).map(str::to_owned)
}
