//! Members of a cluster that lack a setting without which they do not start or vote.

use super::{additions, product_of, servers};
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "product-settings",
    severity: Severity::Error,
    summary: "The members of a cluster lack a setting that they need to start or vote.",
    reason: "A list of peers is rarely enough. etcd exits unless it finds its own name in that list, and every \
             ZooKeeper member assumes that it is server 1. These settings are not applied by default, because they can \
             change the identity or the data folder of a running member. The lint reports nothing if the settings \
             could be in a mounted file, a script, a package or your own image.",
    source: "The column `settings` of each product, and its sources: `rancher-gen products NAME`.",
    bad: "\
products:
  ring:
    title: Ring
    settings: {set-by: RING_ID, write: \"RING_ID=${{ index }}\", into: environment, without: all members have the same id}
services:
  store: {image: ring:1.2.0, product: ring, placement: node}
",
    good: "\
products:
  ring:
    title: Ring
    settings: {set-by: RING_ID, write: \"RING_ID=${{ index }}\", into: environment, without: all members have the same id}
services:
  store: {image: ring:1.2.0, product: ring, placement: node, environment: {RING_ID: \"${{ index }}\"}}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (_, needs, written) in servers(cx) {
        // The help of `product-peers` includes these settings.
        if needs.service.has_independent_instances() || needs.missing_peers().is_some() {
            continue;
        }
        let (name, missing) = (&needs.service.name, needs.missing_settings());
        if missing.settings.is_empty() {
            continue;
        }
        let mut help = format!("write {}", additions::lines(written, &missing));
        if missing.settings.iter().any(|setting| !setting.is_complete) {
            help.push_str("; `VALUE` is what the list of peers calls the member, such as `${{ node }}`");
        }
        let message = format!("`{name}` lacks settings that {} needs in a cluster", needs.facts.title);
        let mut finding = LINT.finding(message, product_of(written)).help(help);
        let consequences: Vec<&str> = missing.settings.iter().filter_map(|setting| setting.without).collect();
        if !consequences.is_empty() {
            finding = finding.why(consequences.join("; "));
        }
        if let Some(edits) = additions::edits(name, written, &missing) {
            finding = finding.suggest(edits);
        }
        findings.push(finding);
    }
}
