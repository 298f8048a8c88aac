//! A network with a public address range.

use ipnet::Ipv4Net;

use crate::diagnostic::Severity;
use crate::document::Document;
use crate::lint::{Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "public-network-range",
    severity: Severity::Note,
    summary: "The network's address range is not private.",
    reason: "Unless you own the range, it belongs to other hosts on the internet. The nodes cannot reach those hosts, \
             because packets for them stay inside the network. An example is `172.32.0.0/16`, which comes right after \
             a private range.",
    source: "RFC 1918, section 3; RFC 6598, section 7; Amazon VPC User Guide, \"VPC CIDR blocks\".",
    bad: "\
network:
  name: lab
  cidr: 172.32.0.0/16
  subnets:
    a: {cidr: 172.32.1.0/24, zone: a}
    b: {cidr: 172.32.2.0/24, zone: b}
    c: {cidr: 172.32.3.0/24, zone: c}
nodes:
  node:
    count: 3
    first-address: {a: 172.32.1.10, b: 172.32.2.10, c: 172.32.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
",
    good: "\
network:
  name: lab
  cidr: 172.31.0.0/16
  subnets:
    a: {cidr: 172.31.1.0/24, zone: a}
    b: {cidr: 172.31.2.0/24, zone: b}
    c: {cidr: 172.31.3.0/24, zone: c}
nodes:
  node:
    count: 3
    first-address: {a: 172.31.1.10, b: 172.31.2.10, c: 172.31.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
",
    found: Found::Parts(check),
    ..Lint::DEFAULTS
};

/// The ranges that are not routed on the internet: private (RFC 1918) and shared address space (RFC 6598).
const PRIVATE: [&str; 4] = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10"];

/// The range of the placeholder that `import` writes and explains. No host on the internet has it (RFC 5737).
const PLACEHOLDER: &str = "192.0.2.0/24";

fn check(document: &Document, findings: &mut Findings) {
    let cidr = &document.network.cidr;
    let ranges = PRIVATE.iter().chain([&PLACEHOLDER]).filter_map(|range| range.parse::<Ipv4Net>().ok());
    if document.network.is_derived() || ranges.into_iter().any(|range| range.contains(&cidr.value)) {
        return;
    }
    findings.push(
        LINT.finding(format!("the network's range {} is not private", cidr.value), cidr.span)
            .why("the nodes cannot reach internet hosts in this range")
            .help(format!("unless you own this range, choose one within {}", PRIVATE.join(", "))),
    );
}

#[cfg(test)]
mod tests {
    use crate::document::read;
    use crate::lint::Findings;

    #[test]
    fn a_range_is_private_when_all_of_it_is() {
        let found = |cidr: &str| {
            let read = read(&format!("name: x\nnetwork: {{name: lab, cidr: {cidr}, subnets: {{}}}}\n"));
            let mut findings = Findings::default();
            super::check(&read.document.unwrap(), &mut findings);
            findings.found.len()
        };
        for private in ["10.0.0.0/8", "172.31.255.0/24", "192.168.0.0/16", "100.127.0.0/16"] {
            assert_eq!(found(private), 0, "{private}");
        }
        for public in ["172.0.0.0/8", "172.32.0.0/16", "100.128.0.0/16", "11.0.0.0/8", "192.0.0.0/8"] {
            assert_eq!(found(public), 1, "{public}");
        }
    }
}
