//! Two names that differ only in case.

use std::collections::{BTreeMap, BTreeSet};

use crate::diagnostic::{Severity, Span};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::Name;

pub(super) const LINT: Lint = Lint {
    id: "names-differ-in-case",
    severity: Severity::Warning,
    summary: "Two names differ only in case.",
    reason: "DNS is case-insensitive, so clients can reach the wrong server. The file systems of macOS and Windows \
             also ignore case, so one node's rendered folder would overwrite another's.",
    source: "RFC 4343, section 2.",
    bad: "\
services:
  cache: {image: memcached:1.6.33, placement: node, publish: [11211:11211], traffic-to: [cache, Cache]}
  Cache: {image: memcached:1.6.33, placement: node, publish: [11212:11211], traffic-to: cache}
security-groups:
  nodes:
    inbound:
      - {port: 11211-11212/tcp, from: self, purpose: cache}
",
    good: "\
services:
  cache: {image: memcached:1.6.33, placement: node, publish: [11211:11211], traffic-to: [cache, sessions]}
  sessions: {image: memcached:1.6.33, placement: node, publish: [11212:11211], traffic-to: cache}
security-groups:
  nodes:
    inbound:
      - {port: 11211-11212/tcp, from: self, purpose: cache}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let (document, topology) = (cx.document, cx.topology);
    let services = document.services.keys().chain(document.tunnels.keys());
    let beside = document.databases.keys().chain(document.load_balancers.keys());
    let stated = document.nodes.keys().chain(services).chain(beside).map(|name| (&name.value, name.span));
    let nodes = topology.nodes.iter().map(|node| (&node.name, topology[node.pool].span));
    let mut first: BTreeMap<String, (&Name, Span)> = BTreeMap::new();
    let mut reported: BTreeSet<(Span, Span)> = BTreeSet::new();
    for (name, span) in stated.chain(nodes) {
        let (other, place) = *first.entry(name.to_ascii_lowercase()).or_insert((name, span));
        // Report a pair of pools once, not once per node.
        if other == name || !reported.insert((place, span)) {
            continue;
        }
        findings.push(
            LINT.finding(format!("`{name}` and `{other}` differ only in case"), span)
                .also(place, format!("`{other}` comes from here"))
                .why("DNS and some file systems treat them as the same name")
                .help("rename one of them"),
        );
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    fn found(text: &str) -> usize {
        let report = crate::validate(&complete(text));
        assert!(report.topology.is_some(), "{report:#?}");
        report.findings.iter().filter(|finding| finding.id == "names-differ-in-case").count()
    }

    #[test]
    fn pools_are_reported_once_and_single_nodes_are_compared_with_pool_nodes() {
        let pools = "\
nodes:
  web: {count: 40, first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29}
  Web: {count: 40, first-address: {b: 10.0.2.10}, os: debian-13, engine: docker-29}
";
        assert_eq!(found(pools), 1);
        let single = "\
nodes:
  web: {count: 3, first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29}
  Web-2: {first-address: {b: 10.0.2.10}, os: debian-13, engine: docker-29}
";
        assert_eq!(found(single), 1);
    }
}
