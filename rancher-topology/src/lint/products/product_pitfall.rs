//! A setting that is known to break its product.

use super::{place_of, servers};
use crate::diagnostic::{Diagnostic, Severity};
use crate::document::ProductPitfall;
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::{Configuration, Needs, clients_of, has_hidden_settings, source_with, word_after};
use crate::topology::ServiceId;

macro_rules! with_sync {
    ($value:literal) => {
        concat!(
            "\
products:
  queue:
    title: Queue
    pitfalls: {when: SYNC=never, harm: a power loss destroys confirmed writes, remedy: remove the setting}
services:
  jobs: {unit: queue, product: queue, placement: node, environment: {SYNC: ",
            $value,
            "}}\n"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "product-pitfall",
    severity: Severity::Warning,
    summary: "A server or its client has a setting that is known to cause an outage or a loss.",
    reason: "Some settings are accepted at the start and do their harm later: a timeout in the wrong unit, an option \
             that was meant for one recovery, or a password that the replicas lack. The table of products lists such \
             settings from the manuals and the trackers. If yours is deliberate, allow this finding.",
    source: "The column `pitfalls` of each product, and its sources: `rancher-gen products NAME`.",
    bad: with_sync!("never"),
    good: with_sync!("always"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (id, needs, _) in servers(cx) {
        for row in needs.facts.pitfalls.iter().filter(|row| needs.applies(&row.role, &[], &[])) {
            if row.in_cluster && !needs.is_spread() || !has_server_settings(cx, &needs, row) {
                continue;
            }
            if !row.of_clients {
                findings.found.extend(finding(cx, id, &needs.configuration, row));
                continue;
            }
            for client in clients_of(cx.topology, id) {
                let service = &cx.topology[client];
                let Some(node) = service.placement.first() else { continue };
                findings.found.extend(finding(
                    cx,
                    client,
                    &Configuration::on(cx.topology, service, *node),
                    row,
                ));
            }
        }
    }
}

fn has_server_settings(cx: &Context<'_>, needs: &Needs<'_>, row: &ProductPitfall) -> bool {
    let mut members = needs.members().iter().filter_map(|id| Needs::of(cx.topology, *id));
    row.with.is_empty() || members.any(|member| member.configuration.has_one_of(&row.with))
}

fn finding(
    cx: &Context<'_>,
    id: ServiceId,
    configuration: &Configuration,
    row: &ProductPitfall,
) -> Option<Diagnostic> {
    let service = &cx.topology[id];
    // The missing setting can be in a file that the topology does not show.
    if configuration.has_one_of(&row.unless) || !row.unless.is_empty() && has_hidden_settings(service) {
        return None;
    }
    let (word, message) =
        row.when.iter().filter(|word| configuration.has_one_of(&[word])).find_map(|word| {
            let Some(least) = row.below else {
                // An exception can also be the same setting with a harmless value.
                let missing =
                    row.unless.first().filter(|missing| !missing.as_str().starts_with(word.as_str()));
                let lack = missing.map_or_default(|missing| format!(", but not `{missing}`"));
                return Some((word, format!("`{}` has `{word}`{lack}", service.name)));
            };
            let position = row.word.map_or(0, |position| position.get() - 1);
            let value =
                configuration.lines.iter().find_map(|line| word_after(line, word.as_str(), position))?;
            let number = value.parse::<u64>().ok().filter(|number| *number < least)?;
            Some((word, format!("`{word}` of `{}` is only {number}", service.name)))
        })?;
    let place = source_with(cx.topology, id, &[word]).map_or(service.span, |source| place_of(cx, id, source));
    Some(LINT.finding(message, place).why(row.harm.as_str()).help(row.remedy.as_str()))
}
