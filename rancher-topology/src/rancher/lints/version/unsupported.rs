//! Reports the end of support for Rancher 1.x and for the software that it requires.

use super::Cluster;
use crate::diagnostic::Severity;
use crate::lint::software::unsupported;
use crate::lint::{Context, Findings, Found, Lint};
use crate::rancher::release::SUPPORTED_UNTIL;

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-unsupported",
    severity: Severity::Note,
    summary: "Rancher 1.x is no longer supported.",
    reason: "New vulnerabilities are not fixed in Rancher, or in the old Docker and operating system that it needs. \
        There is no upgrade path: Rancher 2 manages Kubernetes clusters, and services must be migrated manually. In a \
        Rancher 1.x cluster, this finding replaces `unsupported-software`.",
    source: "endoflife.date (22 August 2026), based on suse.com/lifecycle: Rancher 1.6, the last line of 1.x.",
    bad: example!("allow: {}\n"),
    good: example!("allow: {rancher-1-unsupported: the services move to Kubernetes in spring}\n"),
    instead_of: &["unsupported-software"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    let finding = LINT
        .finding(
            format!("the support for Rancher 1.x ended on {SUPPORTED_UNTIL}"),
            cluster.written.cluster_manager.span,
        )
        .why("new vulnerabilities are not fixed in Rancher 1.x or in the software that it requires")
        .help("plan a migration, restrict access to trusted networks, and `allow` this finding with your plan as \
            the reason");
    let software = unsupported(cx);
    findings.push(software.fold(finding, |finding, old| {
        finding.also(old.places[0], format!("the support for {} ended on {}", old.version, old.since))
    }));
}
