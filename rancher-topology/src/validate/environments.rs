//! Checks all environments of a file, and reports a finding once if several of them have it.

use indexmap::IndexMap;

use super::{Validator, checked, place};
use crate::diagnostic::{Applicability, Diagnostic, Edit, Span};
use crate::document::{self, read_in};
use crate::lint::allow::unused_allow;
use crate::lint::{Report, environments};

/// The names of the environments that have each finding.
type Occurrences<'n> = IndexMap<Key, Vec<&'n str>>;
type Key = (&'static str, String, Option<Span>);

fn key(finding: &Diagnostic) -> Key {
    (finding.id, finding.message.clone(), place(finding))
}

pub(super) fn one(text: &str, environment: Option<&str>, validator: &Validator<'_>) -> Report {
    let names = environment.map_or_default(|_| document::environments(text));
    match names.iter().position(|name| Some(name.as_str()) == environment) {
        Some(position) => each(text, &names, validator).swap_remove(position),
        None => checked(text, environment, validator, &[]),
    }
}

pub(super) fn all(text: &str, validator: &Validator<'_>) -> Report {
    let names = document::environments(text);
    if names.is_empty() {
        return checked(text, None, validator, &[]);
    }
    let mut reports = each(text, &names, validator);
    let mut occurrences = occurrences(&names, &reports);
    let mut all = reports.remove(0);
    for report in reports {
        all.findings.extend(report.findings);
        all.allowed.extend(report.allowed);
        all.unchecked.extend(report.unchecked);
        if report.topology.is_none() {
            (all.topology, all.flows, all.policy) = (None, None, None);
        }
    }
    all.findings.retain_mut(|finding| {
        let Some(own) = occurrences.swap_remove(&key(finding)) else { return false };
        if own.len() < names.len() && !environments::names_environments(finding) {
            finding.message = format!("in {}: {}", own.join(", "), finding.message);
        }
        true
    });
    all.findings.sort_by_key(place);
    all.allowed.sort_by_key(|allowed| (place(&allowed.finding), key(&allowed.finding)));
    all.allowed.dedup_by_key(|allowed| key(&allowed.finding));
    all.unchecked.sort();
    all.unchecked.dedup();
    all
}

fn occurrences<'n>(names: &'n [String], reports: &[Report]) -> Occurrences<'n> {
    let mut all = Occurrences::new();
    for (name, report) in names.iter().zip(reports) {
        for finding in &report.findings {
            let own = all.entry(key(finding)).or_default();
            own.extend((own.last() != Some(&name.as_str())).then_some(name.as_str()));
        }
    }
    all
}

/// Returns the report of each environment. None of them proposes to change shared lines that another environment needs.
fn each(text: &str, names: &[String], validator: &Validator<'_>) -> Vec<Report> {
    let topologies: Vec<_> = names.iter().filter_map(|name| crate::load_in(text, Some(name)).ok()).collect();
    let mut reports: Vec<Report> =
        names.iter().map(|name| checked(text, Some(name), validator, &topologies)).collect();
    let occurrences = occurrences(names, &reports);
    for (name, report) in names.iter().zip(&mut reports) {
        let section = read_in(text, Some(name)).document.and_then(|document| document.chosen);
        let is_own = |span: Span| section.as_ref().is_some_and(|section| section.span.contains(span));
        let is_common = |finding: &Diagnostic| occurrences[&key(finding)].len() == names.len();
        report.findings.retain(|finding| {
            finding.id != unused_allow::LINT.id || is_common(finding) || place(finding).is_some_and(is_own)
        });
        for finding in report.findings.iter_mut().filter(|finding| !is_common(finding)) {
            let Some(fix) = &mut finding.fix else { continue };
            if !fix.edits.iter().all(|edit| matches!(edit, Edit::Replace { span, .. } if is_own(*span))) {
                fix.applicability = Applicability::Suggested;
            }
        }
    }
    reports
}
