//! Compact lists. Long lists are shortened or become ranges, so that pages stay readable for any cluster size.

use std::net::Ipv4Addr;

use ipnet::Ipv4Net;
use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::scalar::InterfacePattern;
use rancher_topology::topology::NodeId;

/// The longest list that is always printed in full.
pub(crate) const HANDFUL: usize = 8;

/// Lists up to `HANDFUL` addresses in the given order. More become ascending ranges.
pub(super) fn addresses(all: &[Ipv4Addr]) -> String {
    if all.len() <= HANDFUL {
        return listed(all);
    }
    let mut sorted: Vec<u32> = all.iter().copied().map(u32::from).collect();
    sorted.sort_unstable();
    sorted.dedup();
    let mut runs: Vec<(u32, u32)> = Vec::new();
    for address in sorted {
        match runs.last_mut() {
            Some((_, last)) if *last + 1 == address => *last = address,
            _ => runs.push((address, address)),
        }
    }
    let words = runs.into_iter().map(|(first, last)| {
        let (first, last) = (Ipv4Addr::from(first), Ipv4Addr::from(last));
        if first == last { first.to_string() } else { format!("{first}–{last}") }
    });
    format!("{} ({} addresses)", some(words), count(all.len()))
}

/// The addresses of nodes.
pub(crate) fn addresses_of(topology: &Topology, nodes: &[NodeId]) -> String {
    let all: Vec<Ipv4Addr> = nodes.iter().map(|node| topology[*node].address).collect();
    addresses(&all)
}

/// Joins all items with commas.
pub(crate) fn listed(all: impl IntoIterator<Item = impl std::fmt::Display>) -> String {
    all.into_iter().join(", ")
}

/// The interfaces that a firewall covers.
pub(super) fn interfaces(named: &[InterfacePattern]) -> String {
    if named.is_empty() { "every external interface".to_owned() } else { listed(named) }
}

/// Joins the result of [`few`] with commas.
pub(crate) fn some<T: ToString>(all: impl IntoIterator<Item = T>) -> String {
    listed(few(all))
}

/// Returns the first few items, followed by "and N more".
pub(super) fn few<T: ToString>(all: impl IntoIterator<Item = T>) -> Vec<String> {
    let mut all = all.into_iter().map(|one| one.to_string());
    let mut words: Vec<String> = all.by_ref().take(HANDFUL).collect();
    match (all.next(), all.count()) {
        (None, _) => {}
        (Some(last), 0) => words.push(last),
        (Some(_), more) => words.push(format!("and {} more", count(more + 1))),
    }
    words
}

/// Formats a number with thousands separators.
pub(crate) fn count(number: usize) -> String {
    let digits = number.to_string();
    let mut out = String::new();
    for (position, digit) in digits.chars().enumerate() {
        if position > 0 && (digits.len() - position).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    out
}

/// Formats `1..=last` as a shell brace expansion: `{1,2,3}`, `{1..5000}`, or just `1`.
pub(super) fn braces(last: usize) -> String {
    match last {
        1 => "1".to_owned(),
        2..=HANDFUL => {
            format!("{{{}}}", (1..=last).map(|number| number.to_string()).join(","))
        }
        _ => format!("{{1..{last}}}"),
    }
}

/// Formats a network in the style of the Rancher wiki page: `172.22.1.x`.
pub(super) fn any_of(network: Ipv4Net) -> String {
    let fixed = usize::from(network.prefix_len() / 8);
    let octets = network.network().octets();
    let words: Vec<String> =
        (0..4).map(|at| if at < fixed { octets[at].to_string() } else { "x".to_owned() }).collect();
    words.join(".")
}

#[cfg(test)]
mod tests {
    use super::{addresses, any_of, braces, count, few};
    use std::net::Ipv4Addr;

    fn from(first: [u8; 4], count: u32) -> Vec<Ipv4Addr> {
        (0..count).map(|step| Ipv4Addr::from(u32::from(Ipv4Addr::from(first)) + step)).collect()
    }

    #[test]
    fn long_address_lists_become_ranges() {
        assert_eq!(addresses(&from([10, 0, 0, 1], 3)), "10.0.0.1, 10.0.0.2, 10.0.0.3");
        let mut dealt = from([10, 0, 0, 254], 4);
        dealt.extend(from([10, 1, 0, 1], 5));
        dealt.reverse();
        assert_eq!(addresses(&dealt), "10.0.0.254–10.0.1.1, 10.1.0.1–10.1.0.5 (9 addresses)");
    }

    #[test]
    fn scattered_addresses_are_truncated_with_a_count() {
        let scattered: Vec<Ipv4Addr> = (0..40).map(|step| Ipv4Addr::new(10, 0, step, 1)).collect();
        assert!(addresses(&scattered).ends_with("10.0.7.1, and 32 more (40 addresses)"));
        assert_eq!(
            few(1..=9).last().map(String::as_str),
            Some("9"),
            "\"and 1 more\" is longer than the item"
        );
    }

    #[test]
    fn numbers_use_separators_and_brace_expansion() {
        assert_eq!([count(7), count(1_000), count(1_234_567)], ["7", "1,000", "1,234,567"]);
        assert_eq!([braces(1), braces(3), braces(5_000)], ["1", "{1,2,3}", "{1..5000}"]);
    }

    #[test]
    fn host_octets_are_printed_as_x() {
        let any = |net: &str| any_of(net.parse().unwrap());
        assert_eq!(any("172.22.1.0/24"), "172.22.1.x");
        assert_eq!([any("10.0.0.0/12"), any("0.0.0.0/0")], ["10.x.x.x", "x.x.x.x"]);
    }
}
