//! An overlay that overlaps the underlying network or another overlay.

use super::overlap;
use crate::diagnostic::Severity;
use crate::document::Document;
use crate::lint::{Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "overlay-collision",
    severity: Severity::Error,
    summary: "An overlay overlaps the network or another overlay.",
    reason: "Overlay traffic travels between the nodes' own addresses. If the overlay contains these addresses, a node \
             routes the encapsulated packets back into the overlay. If two overlays overlap, packets may reach the \
             wrong container.",
    source: "docker-network-create(1): subnetworks do not overlap; Rancher 1.x, \"Networking\": the managed network is \
             10.42.0.0/16.",
    bad: "\
overlays:
  managed: {cidr: 10.0.128.0/17}
",
    good: "\
overlays:
  managed: {cidr: 10.42.0.0/16}
",
    found: Found::Parts(check),
    ..Lint::DEFAULTS
};

fn check(document: &Document, findings: &mut Findings) {
    let ranges = document.network_ranges();
    for (position, (name, overlay)) in document.overlays.iter().enumerate() {
        let mut others = Vec::new();
        if let Some(network) = ranges.iter().find(|own| overlap(overlay.cidr.value, own.value)) {
            others.push(("the network".to_owned(), network));
        }
        let earlier = document.overlays.iter().take(position);
        let twins = earlier.filter(|(_, other)| overlap(overlay.cidr.value, other.cidr.value));
        others.extend(twins.map(|(other, declared)| (format!("overlay `{}`", other.value), &declared.cidr)));
        let what: Vec<&str> = others.iter().map(|(what, _)| what.as_str()).collect();
        if what.is_empty() {
            continue;
        }
        let message = format!("overlay `{}` overlaps {}", name.value, what.join(" and "));
        let finding = LINT.finding(message, overlay.cidr.span).here(format!("{}", overlay.cidr.value));
        let finding =
            others.iter().fold(finding, |finding, (_, cidr)| finding.also(cidr.span, cidr.to_string()));
        findings.push(
            finding
                .why("an address in both ranges is routed to only one of them, so the other host is unreachable")
                .help("give the overlay an unused private range"),
        );
    }
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    #[test]
    fn the_second_overlapping_overlay_is_reported_despite_other_errors() {
        let text =
            complete("overlays: {one: {cidr: 10.42.0.0/16}, two: {cidr: 10.42.7.0/24}}\nstarters: nothing\n");
        let found: Vec<_> = validate(&text).findings.into_iter().map(|f| (f.id, f.message)).collect();
        assert_eq!(found.len(), 2, "{found:?}");
        assert_eq!(found[0], ("overlay-collision", "overlay `two` overlaps overlay `one`".to_owned()));
    }
}
