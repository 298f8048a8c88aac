//! Replicas that share a node while other nodes have none.

use std::collections::BTreeSet;

use crate::diagnostic::Severity;
use crate::document::Quorum;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "replicas-share-node",
    severity: Severity::Warning,
    summary: "Two replicas of a service share a node, and another node has none.",
    reason: "A second replica protects against a node failure only if it runs on a different node.",
    source: "Rancher 1.x documentation, \"Scheduling services\": anti-affinity; Kubernetes documentation, \"Pod \
             topology spread constraints\".",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, scale: 2, observed-on: [1, 1], naming: numbered}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, scale: 2, observed-on: [1, 2], naming: numbered}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.service_ids() {
        let service = &cx.topology[id];
        let Some((_, declared)) = cx.document.services.get_index(id.position()) else { continue };
        let nodes: BTreeSet<_> = service.placement.iter().collect();
        let possible = service.eligible;
        // `quorum-shares-node` reports the members of a quorum.
        if *service.quorum == Quorum::Majority
            || nodes.len() == service.placement.len()
            || nodes.len() >= possible
        {
            continue;
        }
        let place = match (declared.observed_on.first(), declared.observed_on.last(), &declared.scale) {
            (Some(first), Some(last), _) => first.span.to(last.span),
            (_, _, Some(scale)) => scale.span,
            _ => service.span,
        };
        findings.push(
            LINT.finding(
                format!(
                    "{} replicas of `{}` are on {} of {possible} nodes",
                    service.placement.len(),
                    service.name,
                    nodes.len()
                ),
                place,
            )
            .why("replicas that share a node fail with it")
            .help("add an anti-affinity rule to the scheduler, or place the replicas on separate nodes"),
        );
    }
}
