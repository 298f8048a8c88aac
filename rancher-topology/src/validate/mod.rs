//! Reports all problems of a topology file in one run: read errors, resolve errors and lint findings.
//!
//! Start with [`validate()`]. It runs the general and product-specific lint sets, and applies the `allow` entries.
//! A [`Validator`] also runs your own lints, and takes a [`Document`].

mod anchors;
mod environments;
mod example;
mod mend;
mod port_lists;
mod remainder;
mod validator;

use std::collections::{BTreeMap, BTreeSet};

pub use example::complete;
pub(crate) use mend::largest;
pub use mend::{Mended, mend, mend_with};
pub use validator::Validator;

use crate::diagnostic::{Diagnostic, Edit, Span, nearest};
use crate::document::{Allowance, Document, Kubernetes, LoadBalancer, Spanned};
use crate::lint::allow::{unknown_lint, unused_allow};
use crate::lint::{Allowed, Context, Findings, Found, Lint, Report, Rest, SETS, Set};
use crate::scalar::Name;
use crate::topology::{Sources, Topology, references};
use crate::{Resolved, rancher, resolved};

/// All sets of lints, the general one first.
pub fn sets() -> impl Iterator<Item = &'static Set> {
    SETS.iter().chain([&rancher::LINTS])
}

/// The default sections for each product's examples, by the key that enables the product's lints.
const fn products_rest() -> &'static [(&'static str, Rest)] {
    &[("rancher-1", rancher::REST)]
}

/// All lints, set by set.
pub fn lints() -> impl Iterator<Item = &'static Lint> {
    lints_of(sets())
}

fn lints_of(sets: impl Iterator<Item = &'static Set>) -> impl Iterator<Item = &'static Lint> {
    sets.flat_map(|set| set.families).flat_map(|family| family.lints.iter().copied())
}

/// A lint by its id.
#[must_use]
pub fn lint(id: &str) -> Option<&'static Lint> {
    lints().find(|lint| lint.id == id)
}

/// Validates the text of a topology file with every lint that applies to its kind of cluster.
///
/// In a file with `environments`, it checks them all. The report has the first one's topology, unless one is invalid.
///
/// ```
/// let report = rancher_topology::validate("name: x\nnetwork: {name: lab, cidr: 10.0.0.1/16, subnets: {}}\n");
/// let ids: Vec<_> = report.findings.iter().map(|finding| finding.id).collect();
/// assert_eq!(ids, ["host-bits"]);
/// assert!(report.topology.is_none());
/// ```
#[must_use]
pub fn validate(text: &str) -> Report {
    Validator::new().text(text)
}

/// Like [`validate()`], and also reads and checks the configuration files that have a `source`.
#[must_use]
pub fn validate_with(text: &str, sources: &dyn Sources) -> Report {
    Validator::new().sources(sources).text(text)
}

/// Returns the findings and the topology of one environment. A file that has `environments` needs the choice.
#[must_use]
pub fn validate_in(text: &str, environment: Option<&str>, sources: Option<&dyn Sources>) -> Report {
    environments::one(text, environment, &Validator { sources, ..Validator::new() })
}

/// Checks one environment. `all` has the topologies of all environments.
fn checked(text: &str, environment: Option<&str>, validator: &Validator<'_>, all: &[Topology]) -> Report {
    let report = findings_in(text, environment, validator, all);
    Report { text: text.to_owned(), added_lints: validator.lints.clone(), ..report }
}

fn findings_in(text: &str, environment: Option<&str>, validator: &Validator<'_>, all: &[Topology]) -> Report {
    let Validator { lints: added, sources, .. } = validator;
    let Resolved { document, mut topology, mut refused, accepted, .. } = resolved(text, environment);
    let Some(document) = document else {
        refused.extend(once_for_each_cause(&refused, remainder::findings(text, environment, &refused)));
        refused.sort_by_key(place);
        return unreadable(refused, added);
    };
    if let Some((topology, sources)) = topology.as_mut().zip(*sources).filter(|_| refused.is_empty()) {
        refused = topology.read_from(sources);
    }
    let lints = with_added(lints_for(&document), added);
    let mut findings = Findings { found: accepted, ..Findings::default() };
    let known = if let Some(topology) = &mut topology {
        topology.without_outside_texts(|topology| {
            let context = Context::new(&document, topology);
            run(&lints, &document, Some(&context), &mut findings);
            topology.explain_derived_names(&mut findings.found);
            refused.is_empty().then_some((context.flows, context.policy))
        })
    } else {
        run(&lints, &document, None, &mut findings);
        // Nearly every first file lacks this rule, so it should not wait for another round.
        crate::lint::rules::check_administrators(&document, &mut findings);
        findings.found.extend(remainder::findings(text, environment, &refused));
        mark_unchecked(&mut findings, &lints, false);
        None
    };
    findings.found.extend(crate::lint::environments::overlaps(&document, all));
    references::locate(text, &mut findings.found);
    let topology = topology.filter(|_| refused.is_empty());
    let mut report = report(&document, topology, refused, findings, added);
    (report.flows, report.policy) = known.unzip();
    if report.topology.is_some() {
        report.definitions = definitions(&document);
    }
    report
}

fn lints_for(document: &Document) -> impl Iterator<Item = &'static Lint> {
    lints_of(sets().filter(move |set| (set.applies)(document)))
}

fn with_added(built_in: impl Iterator<Item = &'static Lint>, added: &[Lint]) -> Vec<&Lint> {
    let mut lints: Vec<&Lint> = built_in.collect();
    lints.extend(added);
    lints
}

fn definitions(document: &Document) -> Vec<Span> {
    fn spans<T>(items: &crate::document::Named<T>) -> impl Iterator<Item = Span> {
        // If the value is an alias, its span is at the anchor, before the name.
        items
            .iter()
            .map(|(name, item)| Span { start: name.span.start, end: item.span.end.max(name.span.end) })
    }
    let mut all: Vec<Span> = spans(&document.nodes)
        .chain(spans(&document.services))
        .chain(spans(&document.databases))
        .chain(spans(&document.load_balancers))
        .chain(spans(&document.endpoints))
        .chain(spans(&document.tunnels))
        .chain(spans(&document.security_groups))
        .collect();
    all.sort_unstable();
    all
}

fn run(lints: &[&Lint], document: &Document, context: Option<&Context<'_>>, findings: &mut Findings) {
    for lint in lints {
        match (lint.found, context) {
            (Found::Whole(check) | Found::WholeOrParts(check, _), Some(context)) => check(context, findings),
            (Found::Parts(check), _) | (Found::WholeOrParts(_, check), None) => check(document, findings),
            (Found::Whole(_), None) | (Found::Refused | Found::Afterwards, _) => {}
        }
    }
}

fn unreadable(refused: Vec<Diagnostic>, added: &[Lint]) -> Report {
    let mut findings = Findings::default();
    mark_unchecked(&mut findings, &with_added(lints(), added), true);
    Report { findings: refused, unchecked: findings.unchecked, ..Report::default() }
}

/// Records the lints that cannot run because the file could not be read or resolved.
fn mark_unchecked(findings: &mut Findings, lints: &[&Lint], is_unreadable: bool) {
    for lint in lints {
        let is_skipped = match lint.found {
            Found::Whole(_) => true,
            Found::Parts(_) | Found::WholeOrParts(..) => is_unreadable,
            Found::Refused | Found::Afterwards => false,
        };
        if is_skipped {
            findings.unchecked(lint, "the errors have to be fixed first");
        }
    }
}

fn report(
    document: &Document,
    topology: Option<Topology>,
    refused: Vec<Diagnostic>,
    findings: Findings,
    added: &[Lint],
) -> Report {
    let Findings { found, mut unchecked } = findings;
    let mut found = once_for_each_cause(&refused, found);
    port_lists::PortLists::of(document).check_fixes(&mut found);
    let allowances = document.allowances();
    let mut used = vec![false; allowances.len()];
    let mut report = Report { findings: refused, ..Report::default() };
    anchors::keep_inherited(document, &mut found);
    drop_fixes_of_derived(document, &mut found);
    for finding in found {
        let silenced = allowances.iter().position(|allow| silences(allow, &finding));
        match silenced {
            Some(position) => {
                used[position] = true;
                let reason = allowances[position].reason.to_string();
                report.allowed.push(Allowed { finding, reason });
            }
            None => report.findings.push(finding),
        }
    }
    let unused = allowances.iter().zip(used).filter(|(_, used)| !used).map(|(allow, _)| allow);
    // An entry can be meant for a file that was not read.
    let files = topology.iter().flat_map(|topology| &topology.services).flat_map(|service| &service.files);
    let unread: Vec<Span> = files
        .filter(|file| file.source.is_some() && file.contents().is_none())
        .map(|file| file.span)
        .collect();
    report.findings.extend(unused.filter_map(|allow| {
        check_unused_allow(
            allow,
            added,
            topology.is_some() && !unread.iter().any(|file| allow.holds_at(*file)),
        )
    }));
    report.findings.sort_by_key(place);
    report.allowed.sort_by_key(|allowed| place(&allowed.finding));
    unchecked.sort();
    unchecked.dedup();
    report.unchecked = unchecked;
    report.topology = topology;
    report
}

/// Drops each fix that would edit a value from `kubernetes`, `domain` or an omitted `placement`. The file has no text for those.
fn drop_fixes_of_derived(document: &Document, findings: &mut [Diagnostic]) {
    let services = || document.services.values();
    let domains: BTreeSet<Span> = services().flat_map(|own| &own.domain).map(|own| own.span).collect();
    let placements: BTreeSet<Span> = services().flat_map(|own| &own.placement).map(|own| own.span).collect();
    let is_derived = |span: &Span| {
        document.kubernetes.as_ref().is_some_and(|cluster| Kubernetes::is_at(cluster, *span))
            || document.mesh.as_ref().is_some_and(|mesh| mesh.kind.span == *span)
            || domains.contains(span)
            || span.start == span.end && placements.contains(span)
    };
    let edits_derived = |edit: &Edit| match edit {
        Edit::Replace { span, .. } | Edit::Remove { span } | Edit::Insert { after: span, .. } => {
            is_derived(span)
        }
        Edit::Set { within, keys, .. } | Edit::Append { within, keys, .. } => {
            within.as_ref().is_some_and(is_derived)
                || keys.iter().take(2).eq(["load-balancers", LoadBalancer::SITES]) && !domains.is_empty()
        }
    };
    for finding in findings {
        finding.fix.take_if(|fix| fix.edits.iter().any(edits_derived));
    }
}

fn place(finding: &Diagnostic) -> Option<Span> {
    finding.labels.first().map(|label| label.span)
}

/// Drops each finding whose location is already labelled by a finding or error that supersedes it.
fn once_for_each_cause(refused: &[Diagnostic], found: Vec<Diagnostic>) -> Vec<Diagnostic> {
    let mut better: BTreeMap<&'static str, Vec<Span>> = BTreeMap::new();
    for finding in refused.iter().chain(&found) {
        let instead_of = lint(finding.id).map_or(&[][..], |lint| lint.instead_of);
        for id in instead_of {
            better.entry(id).or_default().extend(finding.labels.iter().map(|label| label.span));
        }
    }
    let better: BTreeMap<&'static str, Places> =
        better.into_iter().map(|(id, spans)| (id, Places::new(spans))).collect();
    let is_superseded = |finding: &Diagnostic| {
        let places = better.get(finding.id);
        place(finding).is_some_and(|own| places.is_some_and(|places| places.share(own)))
    };
    found.into_iter().filter(|finding| !is_superseded(finding)).collect()
}

/// Sorted spans, each with the largest end offset up to and including that span.
struct Places(Vec<(Span, usize)>);

impl Places {
    fn new(mut spans: Vec<Span>) -> Self {
        spans.sort_unstable();
        let mut furthest = 0;
        let with_furthest = |span: Span| {
            furthest = furthest.max(span.end);
            (span, furthest)
        };
        Self(spans.into_iter().map(with_furthest).collect())
    }

    /// Returns whether any span contains `own` or is contained in it.
    fn share(&self, own: Span) -> bool {
        let at = self.0.partition_point(|(span, _)| span.start < own.start);
        let beside = self.0.get(at).is_some_and(|(span, _)| own.contains(*span) || span.contains(own));
        // An earlier span contains `own` if it ends no earlier.
        beside
            || at.checked_sub(1).and_then(|before| self.0.get(before)).is_some_and(|(_, end)| *end >= own.end)
    }
}

fn silences(allow: &Allowance, finding: &Diagnostic) -> bool {
    allow.id.as_str() == finding.id && place(finding).is_none_or(|place| allow.holds_at(place))
}

/// Stored files can name these under `allow`.
const RETIRED_LINTS: [&str; 1] = ["etcd-compaction"];

/// Returns the finding for an `allow` entry that suppressed nothing.
fn check_unused_allow(allow: &Allowance, added: &[Lint], all_lints_ran: bool) -> Option<Diagnostic> {
    let id = &allow.id;
    let entry = id.span.to(allow.reason.span);
    if RETIRED_LINTS.contains(&id.as_str()) {
        let finding = unused_allow::LINT.finding(format!("`{}` finds nothing any more", id.value), id.span);
        return Some(finding.why("a default has replaced this lint").fix(vec![Edit::Remove { span: entry }]));
    }
    let Some(lint) = added.iter().find(|lint| *id == lint.id).or(lint(id)) else {
        // Only the tool that owns a prefix knows its lints, and two tools can share one.
        let is_foreign = id.split_once('/').is_some_and(|(prefix, name)| {
            let own_names = added.iter().filter_map(|lint| lint.id.strip_prefix(prefix)?.strip_prefix('/'));
            nearest(name, own_names).is_none()
        });
        return (!is_foreign).then(|| unknown_id(id, added));
    };
    if !lint.can_be_allowed() {
        let message = format!("`{}` cannot be allowed", id.value);
        let finding = unused_allow::LINT.finding(message, id.span);
        return Some(
            finding
                .why("nothing can be rendered until this error is fixed")
                .fix(vec![Edit::Remove { span: entry }]),
        );
    }
    all_lints_ran.then(|| {
        unused_allow::LINT
            .finding(format!("`{}` finds nothing here", id.value), id.span)
            .why("an unused `allow` entry would hide the next finding of this lint")
            .help("remove the entry, or move it to the item that it is meant for")
            .fix(vec![Edit::Remove { span: entry }])
    })
}

fn unknown_id(id: &Spanned<Name>, added: &[Lint]) -> Diagnostic {
    let known = with_added(lints(), added);
    let without_prefix =
        added.iter().find(|lint| lint.id.split_once('/').is_some_and(|(_, name)| *id == name));
    let allowable = known.iter().filter(|lint| lint.can_be_allowed());
    let near = without_prefix
        .map(|lint| lint.id)
        .or_else(|| nearest(id, allowable.map(|lint| lint.id)))
        .or_else(|| nearest(id, known.iter().map(|lint| lint.id)));
    let finding = unknown_lint::LINT.finding(format!("there is no lint called `{id}`"), id.span);
    match near {
        Some(near) => finding.help(format!("did you mean `{near}`?")).suggest(vec![Edit::replace(id.span, near)]),
        None => finding.help(
            "run `rancher-gen explain` to list all lints. The lint of another tool has a prefix: `company/owner-label`",
        ),
    }
}
