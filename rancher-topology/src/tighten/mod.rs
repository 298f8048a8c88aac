//! Rewrites a topology file to the narrowest rules that still allow every flow.
//!
//! [`Admission::least`](crate::policy::Admission::least) computes the minimal rules. This module selects the rules to
//! keep, maps the existing rules to the minimal ones, and edits the text.

mod keep;
mod outcome;
mod packets;
mod plan;
mod text;

use std::collections::{BTreeMap, BTreeSet};

pub use keep::Because;
pub use outcome::{Admitted, Kept, RulePackets, RuleWords, Tightened, Widened};

use crate::diagnostic::{Diagnostic, Fix, Span};
use crate::document::{Document, Spanned};
use crate::fix::Editor;
use crate::lint::Context;
use crate::lint::implied::ImpliedUses;
use crate::lint::rules::{Needless, Written, is_missed, must_stay_blocked};
use crate::policy::{Differs, Direction, Given, GroupRef, Least, Quota, RuleId, Services};
use crate::provider::aws;
use crate::scalar::{Name, Peer};
use crate::topology::Topology;
use crate::validate::largest;
use crate::{Resolved, resolved};
use plan::{Line, Plan, Row, plan};
use text::{List, Stated};

/// The maximum number of rounds. Conflicting edits wait for the next round; the limit only guards against edits that
/// undo each other.
const ROUNDS: usize = 20;

/// The position of a rule in the file: group, direction and index.
type Place = (GroupRef, Direction, usize);

/// The rules of each list.
type Lists = BTreeMap<(GroupRef, Direction), Vec<RuleId>>;

fn lists(cx: &Context<'_>) -> Lists {
    let mut lists = Lists::new();
    for id in cx.admission.rule_ids() {
        let rule = &cx.admission[id];
        lists.entry((rule.group, rule.direction)).or_default().push(id);
    }
    lists
}

/// Maps each rule with a mistyped port or protocol to the services it was intended for.
fn slips(cx: &Context<'_>) -> BTreeMap<RuleId, Services> {
    let mut slips: BTreeMap<RuleId, Services> = BTreeMap::new();
    for blocked in cx.admission.blocked() {
        let miss = blocked.near_miss;
        if let Some(miss) = miss.filter(|miss| matches!(miss.differs, Differs::Ports | Differs::Protocol)) {
            let meant = slips.entry(miss.rule).or_default();
            *meant = meant.union(&blocked.services);
        }
    }
    slips
}

/// Proposes the narrowest rules that still allow every flow. Among equally narrow options, picks the fewest rules.
///
/// A blocked flow gets a rule only if a finding reports it. Rules that cannot be judged from the flows are kept, each
/// with a reason.
///
/// # Errors
/// Returns all diagnostics if the text cannot be parsed or resolved.
///
/// ```
/// let text = "
/// name: tiny
/// network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
/// nodes:
///   box: {count: 2, first-address: {a: 10.0.1.10}, os: debian-12, engine: docker-27.3.1, groups: boxes}
/// security-groups:
///   boxes:
///     inbound:
///       - {port: 7000-7999/tcp, from: 10.0.1.0/24}
/// services:
///   store: {image: store:3.6.4, placement: box, publish: [7000:7000], traffic-to: store}
/// ";
/// let tightened = rancher_topology::tighten(text)?;
/// assert_eq!(tightened.text, text.replace("7000-7999/tcp, from: 10.0.1.0/24", "7000/tcp, from: self"));
/// # Ok::<(), Vec<rancher_topology::Diagnostic>>(())
/// ```
pub fn tighten(text: &str) -> Result<Tightened, Vec<Diagnostic>> {
    tighten_in(text, None)
}

/// Like [`tighten`], for one environment. The edits can be in lines that other environments share.
///
/// # Errors
/// When the file cannot be read or resolved.
pub fn tighten_in(text: &str, environment: Option<&str>) -> Result<Tightened, Vec<Diagnostic>> {
    in_rounds(text, environment, ROUNDS)
}

fn in_rounds(text: &str, environment: Option<&str>, most: usize) -> Result<Tightened, Vec<Diagnostic>> {
    let (document, topology) = good(text, environment)?;
    let before = Context::new(&document, &topology);
    let given = (&before, text);
    let mut now = match round(&before, text)? {
        Round::Next(next) if most > 0 => next,
        Round::Next(_) => return Ok(outcome::of([given, given], &Left::of(&before), false)),
        Round::Last(left) => return Ok(outcome::of([given, given], &left, true)),
    };
    let mut rounds = 1;
    loop {
        let (document, topology) = good(&now, environment)?;
        let after = Context::new(&document, &topology);
        let made = (&after, now.as_str());
        now = match round(&after, &now)? {
            Round::Next(next) if rounds < most => next,
            Round::Next(_) => return Ok(outcome::of([given, made], &Left::of(&after), false)),
            Round::Last(left) => return Ok(outcome::of([given, made], &left, true)),
        };
        rounds += 1;
    }
}

fn good(text: &str, environment: Option<&str>) -> Result<(Document, Topology), Vec<Diagnostic>> {
    let Resolved { document, topology, refused, .. } = resolved(text, environment);
    document.zip(topology).filter(|_| refused.is_empty()).ok_or(refused)
}

enum Round {
    /// The text after this round's edits.
    Next(String),
    /// Nothing is left to do.
    Last(Left),
}

/// The kept rules and the minimal rules of a topology file.
struct Left {
    kept: BTreeMap<RuleId, Because>,
    least: Vec<Least>,
}

impl Left {
    fn of(cx: &Context<'_>) -> Self {
        Self::without(cx, &BTreeSet::new())
    }

    /// Computes the minimal rules, given that the rules in `fixed` cannot be edited.
    fn without(cx: &Context<'_>, fixed: &BTreeSet<Place>) -> Self {
        let (needless, implied) = (Needless::of(cx), ImpliedUses::of(cx));
        let reason = |id: RuleId| {
            let rule = &cx.admission[id];
            let fixed = fixed.contains(&(rule.group, rule.direction, rule.place.rule));
            keep::reason(cx, &needless, &implied, id).or(fixed.then_some(Because::Text))
        };
        let kept: BTreeMap<RuleId, Because> =
            cx.admission.rule_ids().filter_map(|id| Some((id, reason(id)?))).collect();
        let given = Given {
            stays: &|id| kept.contains_key(&id),
            admits: &|blocked| is_missed(cx, blocked) && !must_stay_blocked(cx, blocked),
            quota: quota(cx),
        };
        let least = cx.admission.least(cx.topology, &cx.flows, &cx.policy, &given);
        Self { kept, least }
    }
}

fn round(cx: &Context<'_>, text: &str) -> Result<Round, Vec<Diagnostic>> {
    let editor = Editor::new(text).map_err(|error| vec![error])?;
    let (lists, slips) = (lists(cx), slips(cx));
    let mut fixed = shared(cx);
    loop {
        let left = Left::without(cx, &fixed);
        let (mut fixes, mut unfit) = (Vec::new(), BTreeSet::new());
        for least in &left.least {
            let Some((name, _)) = cx.document.security_groups.get_index(least.group.position()) else {
                continue;
            };
            let list = List { editor: &editor, group: name.as_str(), direction: least.direction };
            let ids = lists.get(&(least.group, least.direction)).map_or(&[][..], Vec::as_slice);
            let written = rows(cx, &left, ids, &slips);
            of_list(cx, written, least, &list, &mut fixes, &mut unfit);
        }
        if unfit.is_subset(&fixed) {
            return Ok(applied(cx, &editor, text, &fixes, left));
        }
        fixed.extend(unfit);
    }
}

/// Returns the provider's quota of rules per group.
fn quota(cx: &Context<'_>) -> Option<Quota> {
    aws::provides(cx.document).then_some(crate::policy::aws::RULES)
}

fn applied(cx: &Context<'_>, editor: &Editor<'_>, text: &str, fixes: &[Fix], left: Left) -> Round {
    let all: Vec<&Fix> = fixes.iter().collect();
    let mut next = None;
    largest(&all, |some| {
        let edited = editor.apply(some).filter(|edited| edited != text);
        let is_good =
            edited.as_ref().is_some_and(|edited| good(edited, cx.topology.environment.as_deref()).is_ok());
        if is_good {
            next = edited;
        }
        is_good
    });
    next.map_or(Round::Last(left), Round::Next)
}

/// Returns the rules that share their text through a YAML alias.
fn shared(cx: &Context<'_>) -> BTreeSet<Place> {
    let mut by_text: BTreeMap<Span, BTreeSet<Place>> = BTreeMap::new();
    for rule in cx.admission.rules() {
        if let Some(written) = Written::of(cx, rule) {
            let place = (rule.group, rule.direction, rule.place.rule);
            by_text.entry(written.span).or_default().insert(place);
        }
    }
    by_text.into_values().filter(|places| places.len() > 1).flatten().collect()
}

/// Collects the edits for one rule list in `fixes`, and the rules that cannot be edited in `unfit`.
fn of_list(
    cx: &Context<'_>,
    written: Vec<(Stated<'_>, Row)>,
    least: &Least,
    list: &List<'_>,
    fixes: &mut Vec<Fix>,
    unfit: &mut BTreeSet<Place>,
) {
    let (stated, rows): (Vec<Stated<'_>>, Vec<Row>) = written.into_iter().unzip();
    let plan = fitting(cx, least, &rows);
    let Plan { rows: becomes, mut added } = plan;
    let mut gone = Vec::new();
    let survives = becomes.iter().any(Option::is_some);
    for (at, (rule, line)) in stated.iter().zip(&becomes).enumerate() {
        let as_it_was = |line: &Line| line.traffic == rule.traffic && line.peers == rows[at].peers;
        let fix = match line {
            Some(line) if as_it_was(line) => continue,
            Some(line) => list.becomes(rule, line),
            None if !survives && !added.is_empty() => list.replaced(rule, &added.remove(0).1),
            None => {
                gone.push((at, list.removed(rule)));
                continue;
            }
        };
        match fix {
            Some(fix) => fixes.push(fix),
            None => drop(unfit.insert((least.group, least.direction, at))),
        }
    }
    let mut by_row: BTreeMap<usize, Vec<&Line>> = BTreeMap::new();
    for (row, line) in &added {
        by_row.entry(row.unwrap_or(usize::MAX)).or_default().push(line);
    }
    for (row, lines) in by_row {
        let others = (0..stated.len()).rev().filter(|at| becomes[*at].is_some());
        let behind: Vec<Span> =
            stated.get(row).into_iter().chain(others.map(|at| &stated[at])).map(|rule| rule.span).collect();
        fixes.extend(list.added(&behind, &lines));
    }
    for (at, fix) in gone {
        match fix {
            Some(fix) => fixes.push(fix),
            None => drop(unfit.insert((least.group, least.direction, at))),
        }
    }
}

/// Plans the fewest rules that keep different purposes separate. Merges purposes too if that exceeds the quota.
fn fitting(cx: &Context<'_>, least: &Least, rows: &[Row]) -> Plan {
    let own: &Name = &cx.policy[least.group].name;
    let apart = plan(own, rows, least.rules.clone(), false);
    let lines = apart.rows.iter().flatten().chain(apart.added.iter().map(|(_, line)| line));
    if quota(cx).is_some_and(|quota| quota.is_exceeded(cx.topology, lines.flat_map(|line| &line.peers))) {
        return plan(own, rows, least.rules.clone(), true);
    }
    apart
}

/// The rules of a list as they are written.
fn rows<'a>(
    cx: &'a Context<'_>,
    left: &Left,
    ids: &[RuleId],
    slips: &BTreeMap<RuleId, Services>,
) -> Vec<(Stated<'a>, Row)> {
    let mut rows: BTreeMap<usize, (Stated<'a>, Row)> = BTreeMap::new();
    for id in ids {
        let rule = &cx.admission[*id];
        let Some(written) = Written::of(cx, rule) else { continue };
        let peers: &'a [Spanned<Peer>] = written.peers;
        let (_, row) = rows.entry(rule.place.rule).or_insert_with(|| {
            let stated = Stated {
                span: written.span,
                port: written.port,
                traffic: rule.traffic,
                peers,
                kind: written.kind.map(|kind| kind.span),
                purpose: written.purpose.map(|purpose| purpose.span),
            };
            let row = Row {
                traffic: rule.traffic,
                peers: peers.iter().map(|peer| peer.value.clone()).collect(),
                stays: vec![false; peers.len()],
                kind: written.kind.map(|kind| kind.value.clone()),
                purpose: written.purpose.map(|purpose| purpose.value.clone()),
                used: false,
                meant: Services::default(),
            };
            (stated, row)
        });
        if let Some(stays) = row.stays.get_mut(rule.place.peer) {
            *stays |= left.kept.contains_key(id);
        }
        row.used |= matches!(rule.usage, crate::policy::Usage::Flows(_));
        if let Some(meant) = slips.get(id) {
            row.meant = row.meant.union(meant);
        }
    }
    rows.into_values().collect()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::in_rounds;

    const WIDE: &str = "
name: tiny
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes:
  box: {count: 2, first-address: {a: 10.0.1.10}, os: debian-12, engine: docker-27.3.1, groups: boxes}
security-groups:
  boxes: {inbound: [{port: 7000-7999/tcp, from: 10.0.1.0/24}]}
services:
  store: {image: 'store:3.6.4', placement: box, publish: ['7000:7000'], traffic-to: store}
";

    #[test]
    fn unfinished_result_is_not_tight() {
        let none = in_rounds(WIDE, None, 0).unwrap();
        assert_eq!(
            (none.changed, none.finished, none.is_tight(), none.text.as_str()),
            (false, false, false, WIDE)
        );
        let one = in_rounds(WIDE, None, 1).unwrap();
        assert_eq!(
            (one.changed, one.finished, one.is_tight(), one.needs_a_person()),
            (true, true, false, false)
        );
        let again = in_rounds(&one.text, None, 1).unwrap();
        assert_eq!((again.changed, again.finished, again.is_tight()), (false, true, true));
    }
}
