//! Members of a cluster that have no setting by which they find each other.

use super::{additions, product_of, servers};
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "product-peers",
    severity: Severity::Error,
    summary: "The members of a cluster are not configured to discover each other.",
    reason: "A server without a list of its peers starts as a cluster of one, or waits for ever. Three such servers \
             pass their health checks, and each holds different data. The finding's help text also lists the other \
             settings that the members need. The lint reports nothing if the settings could be in a mounted file, a \
             package or your own image. If you join the members by hand, allow this finding.",
    source: "The column `peers` of each product, and its sources: `rancher-gen products NAME`.",
    bad: "\
services:
  search:
    image: elasticsearch:9.2.1
    placement: node
    volumes: \"search:/usr/share/elasticsearch/data\"
    environment: {discovery.type: single-node}
",
    good: "\
services:
  search:
    image: elasticsearch:9.2.1
    placement: node-1
    volumes: \"search:/usr/share/elasticsearch/data\"
    environment: {discovery.type: single-node}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (_, needs, written) in servers(cx) {
        if needs.service.has_independent_instances() {
            continue;
        }
        let Some((peers, alone)) = needs.missing_peers() else { continue };
        let (name, missing) = (&needs.service.name, needs.with_peers(peers));
        let lines = additions::lines(written, &missing);
        let help = format!("write {lines}; or `quorum: one` if they are independent servers");
        let finding =
            LINT.finding(format!("the members of `{name}` do not form a cluster"), product_of(written));
        if let Some(word) = alone {
            let why = format!("with `{word}`, each server is a cluster of its own");
            findings.push(finding.why(why).help(format!("remove `{word}`, and {help}")));
            continue;
        }
        let why = format!("no setting tells {} where the other members are", needs.facts.title);
        let mut finding = finding.why(why).help(help);
        if needs.takes_advised_settings()
            && let Some(edits) = additions::edits(name, written, &missing)
        {
            finding = finding.suggest(edits);
        }
        findings.push(finding);
    }
}
