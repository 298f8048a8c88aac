//! Applies safe fixes until none is left. A fix that adds errors or cannot be applied is skipped; the others still
//! apply.

use std::collections::{BTreeMap, BTreeSet};

use super::{Validator, lint};
use crate::diagnostic::{Applicability, Diagnostic, Fix, Severity};
use crate::fix::Editor;
use crate::lint::{Found, Lint, Report};
use crate::topology::Sources;

/// The limit on rounds, in case fixes undo each other. No real topology reaches it.
///
/// Several rounds are needed because a fix can reveal another, and overlapping fixes are applied one per round.
const ROUNDS: usize = 100;

/// The result of [`mend`].
#[derive(Debug)]
#[non_exhaustive]
pub struct Mended {
    /// The fixed text.
    pub text: String,
    /// The remaining findings. Skipped fixes are marked as suggestions for the user to review.
    pub report: Report,
    /// The number of applied fixes.
    pub applied: usize,
    /// Indices of the report's findings whose fixes would cause new errors.
    pub harmful: Vec<usize>,
    /// Indices of the report's findings whose fixes cannot be applied, for example in a list with YAML aliases.
    pub unfit: Vec<usize>,
}

/// Applies safe fixes to a topology file until none is left. Each fix is applied completely or skipped.
///
/// ```
/// let mended = rancher_topology::validate::mend("name: x\nnetwork: {name: lab, cidr: 10.0.0.1/16, subnets: {}}\n");
/// assert_eq!(mended.text, "name: x\nnetwork: {name: lab, cidr: 10.0.0.0/16, subnets: {}}\n");
/// assert_eq!(mended.applied, 1);
/// ```
#[must_use]
pub fn mend(text: &str) -> Mended {
    Validator::new().mend(text)
}

/// Like [`mend`], and also reads and checks the configuration files that have a `source`.
#[must_use]
pub fn mend_with(text: &str, sources: &dyn Sources) -> Mended {
    Validator::new().sources(sources).mend(text)
}

pub(super) fn mend_by(text: &str, check: impl Fn(&str) -> Report) -> Mended {
    let mut mended = Mended {
        text: text.to_owned(),
        report: check(text),
        applied: 0,
        harmful: Vec::new(),
        unfit: Vec::new(),
    };
    for _ in 0..ROUNDS {
        let Round { better, harmful, unfit } = round(&mended.text, &mended.report, &check);
        let Some(Better { text, report, applied }) = better else {
            for position in harmful.iter().chain(&unfit) {
                if let Some(fix) = &mut mended.report.findings[*position].fix {
                    fix.applicability = Applicability::Suggested;
                }
            }
            return Mended { harmful, unfit, ..mended };
        };
        mended = Mended { text, report, applied: mended.applied + applied, ..mended };
    }
    mended
}

/// The result of trying all fixes of a report. If `better` is `None`, every fix is in `harmful` or `unfit`.
#[derive(Default)]
struct Round {
    better: Option<Better>,
    harmful: Vec<usize>,
    unfit: Vec<usize>,
}

struct Better {
    text: String,
    report: Report,
    applied: usize,
}

fn round(text: &str, report: &Report, check: impl Fn(&str) -> Report) -> Round {
    let Ok(editor) = Editor::new(text) else { return Round::default() };
    let mut open: Vec<(usize, &Fix)> = report
        .findings
        .iter()
        .enumerate()
        .filter_map(|(position, finding)| Some((position, finding.fix.as_ref()?)))
        .filter(|(_, fix)| fix.applicability == Applicability::Safe)
        .collect();
    let mut harmful = Vec::new();
    loop {
        let fitting = largest(&open, |some| editor.fit(&fixes_of(some)));
        let mut better = None;
        let good = largest(&fitting, |some| {
            let Some(fixed) = editor.apply(&fixes_of(some)).filter(|fixed| fixed != text) else {
                return false;
            };
            let after = check(&fixed);
            let is_good = !is_worse(report, &after);
            if is_good {
                better = Some(Better { text: fixed, report: after, applied: some.len() });
            }
            is_good
        });
        if fitting.is_empty() || !good.is_empty() {
            return Round { better, harmful, unfit: open.iter().map(|(position, _)| *position).collect() };
        }
        // Retry without the harmful fixes, which may have overlapped with other fixes.
        let bad: BTreeSet<usize> = fitting.iter().map(|(position, _)| *position).collect();
        open.retain(|(position, _)| !bad.contains(position));
        harmful.extend(bad);
    }
}

fn fixes_of<'f>(some: &[(usize, &'f Fix)]) -> Vec<&'f Fix> {
    some.iter().map(|(_, fix)| *fix).collect()
}

/// Greedily selects as many items as `is_good` accepts together, preferring earlier items.
///
/// Bisection finds the items to skip in few calls.
pub(crate) fn largest<T: Copy>(things: &[T], mut is_good: impl FnMut(&[T]) -> bool) -> Vec<T> {
    let mut taken: Vec<T> = Vec::new();
    let mut rest = vec![things];
    while let Some(part) = rest.pop().filter(|part| !part.is_empty()) {
        let before = taken.len();
        taken.extend_from_slice(part);
        if !is_good(&taken) {
            taken.truncate(before);
            if let (first, second @ [_, ..]) = part.split_at(part.len().div_ceil(2)) {
                rest.extend([second, first]);
            }
        }
    }
    taken
}

/// Returns whether `after` has new errors or newly skipped lints. Errors from checks that could not run before are not
/// new.
fn is_worse(before: &Report, after: &Report) -> bool {
    let unchecked = |report: &Report| report.unchecked.iter().map(|one| one.id).collect::<BTreeSet<_>>();
    let (hidden_before, hidden) = (unchecked(before), unchecked(after));
    if !hidden.is_subset(&hidden_before) {
        return true;
    }
    let went_on = hidden.len() < hidden_before.len();
    let was_hidden = |finding: &Diagnostic| {
        hidden_before.contains(finding.id)
            || went_on
                && matches!(lint(finding.id), Some(Lint { found: Found::Refused | Found::Afterwards, .. }))
    };
    let mut known: BTreeMap<(&str, &str), usize> = BTreeMap::new();
    for finding in &before.findings {
        *known.entry((finding.id, &finding.message)).or_default() += 1;
    }
    let errors = after.findings.iter().filter(|finding| finding.severity == Severity::Error);
    errors.filter(|finding| !was_hidden(finding)).any(|finding| {
        match known.get_mut(&(finding.id, finding.message.as_str())) {
            Some(left) if *left > 0 => {
                *left -= 1;
                false
            }
            _ => true,
        }
    })
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::{is_worse, largest, mend, mend_by};
    use crate::diagnostic::{Edit, Span};
    use crate::lint::Report;
    use crate::validate::complete;
    use crate::{Diagnostic, validate};

    #[test]
    fn a_text_is_worse_with_an_error_that_it_did_not_have() {
        let good = "name: x\nnetwork: {name: lab, cidr: 10.0.0.0/16, subnets: {}}\n";
        let wrong = format!("allow: {{host-bitz: Why}}\n{good}");
        let (refused, broken) = (good.replace("0.0/16", "0.1/16"), "name: [");
        let worse = |before: &str, after: &str| is_worse(&validate(before), &validate(after));
        for (before, after) in
            [(good, wrong.as_str()), (good, &refused), (&wrong, broken), (&refused, broken)]
        {
            assert!(worse(before, after), "{before}{after}");
            assert!(!worse(after, before), "what was hidden is no new error: {after}{before}");
            assert!(!worse(before, before));
        }
    }

    #[test]
    fn largest_needs_few_calls() {
        let all: Vec<usize> = (0..1000).collect();
        let asked = Cell::new(0);
        let without = |bad: &[usize]| {
            asked.set(0);
            largest(&all, |some| {
                asked.set(asked.get() + 1);
                !some.iter().any(|one| bad.contains(one))
            })
        };
        assert_eq!(without(&[]), all);
        assert_eq!(asked.get(), 1);
        let left = without(&[0, 512, 999]);
        assert_eq!(left, all.iter().copied().filter(|one| ![0, 512, 999].contains(one)).collect::<Vec<_>>());
        assert!(asked.get() < 60, "{}", asked.get());
        assert_eq!(without(&all), [0_usize; 0]);
        assert_eq!(largest(&all, |some| some.len() <= 3), [0, 1, 2], "the earlier ones first");
    }

    /// Unused `allow` entries, each with a safe fix. `title` refers to the anchor in the second entry.
    const ANCHORED: &str = "\
allow:
  port-conflict: Left behind
  unused-rule: &why Small
  etcd-size: Left behind too
title: *why
";

    #[test]
    fn only_the_fix_that_causes_an_error_is_skipped() {
        let mended = mend(&complete(ANCHORED));
        assert!(
            mended.text.starts_with("allow:\n  unused-rule: &why Small\ntitle: *why\n"),
            "{}",
            mended.text
        );
        assert_eq!(mended.applied, 2);
        let left: Vec<&str> =
            mended.harmful.iter().map(|at| mended.report.findings[*at].message.as_str()).collect();
        assert_eq!(left, ["`unused-rule` finds nothing here"]);
        assert_eq!(mended.unfit, [0_usize; 0]);
    }

    #[test]
    fn only_the_fix_next_to_an_alias_is_skipped() {
        let text = complete(
            "\
allow:
  port-conflict: Left behind
  world-open: Left behind too
security-groups:
  nodes:
    inbound:
      - &ssh {port: 22/tcp, from: 10.0.0.0/16, purpose: ssh}
  others:
    inbound:
      - *ssh
      - {port: 80/tcp, from: self, purpose: a}
      - {port: 80/tcp, from: self, purpose: b}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [80:80], traffic-to: web}
nodes:
  node: {count: 3, first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: [nodes, others]}
",
        );
        let mended = mend(&text);
        assert!(mended.text.starts_with("allow: {}\nsecurity-groups:\n"), "{}", mended.text);
        assert_eq!(mended.applied, 2);
        let left: Vec<&str> = mended.unfit.iter().map(|at| mended.report.findings[*at].id).collect();
        assert_eq!(left, ["redundant-rule"]);
        assert_eq!(mended.harmful, [0_usize; 0]);
    }

    /// Builds a report with one finding for each replacement.
    fn report(fixes: &[(usize, usize, &str)], error: bool) -> Report {
        let finding = |(start, end, text): &(usize, usize, &str)| {
            let span = Span { start: *start, end: *end };
            Diagnostic::new("x", crate::Severity::Note, "x", span)
                .fix(vec![Edit::Replace { span, text: (*text).to_owned() }])
        };
        let mut findings: Vec<Diagnostic> = fixes.iter().map(finding).collect();
        findings.extend(error.then(|| Diagnostic::error("y", "y", Span::default())));
        Report { findings, ..Report::default() }
    }

    #[test]
    fn overlapping_fixes_wait_for_the_next_round() {
        // The first fix causes an error and overlaps the second. So the second is applied one round after the third.
        let check = |text: &str| match text {
            "[a, b]" => report(&[(1, 2, "bad"), (1, 2, "good"), (4, 5, "c")], false),
            "[a, c]" => report(&[(1, 2, "bad"), (1, 2, "good")], false),
            "[good, c]" => report(&[(1, 5, "better"), (7, 8, "bad")], false),
            text => report(&[], text.contains("bad")),
        };
        let mended = mend_by("[a, b]", check);
        assert_eq!((mended.text.as_str(), mended.applied), ("[better, c]", 3));
    }

    #[test]
    fn fixes_that_undo_each_other_terminate() {
        let check = |text: &str| report(&[(0, 1, if text == "a" { "b" } else { "a" })], false);
        assert!(mend_by("a", check).applied > 1);
    }
}
