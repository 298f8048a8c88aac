//! The result of tightening: closed traffic, newly allowed traffic and kept rules.

use super::{Because, Left, Lists, lists, packets};
use crate::diagnostic::Span;
use crate::lint::Context;
use crate::lint::rules::{Written, is_missed};
use crate::policy::{Blocked, Direction, Endpoints, RuleId, ServiceRange, Services, StatedRule};
use crate::scalar::{Peer, PortNumber, Traffic};

/// A topology file with the narrowest rules that still allow its flows.
#[derive(Debug)]
#[non_exhaustive]
pub struct Tightened {
    /// The new text. Equal to the input if there is nothing to tighten.
    pub text: String,
    /// True if `text` differs from the input.
    pub changed: bool,
    /// False if tightening `text` again would change it further.
    pub finished: bool,
    /// The number of rules before the change. Each peer takes one rule, as it does for a provider.
    pub before: usize,
    /// The number of rules after the change.
    pub after: usize,
    /// The traffic that is no longer allowed, per old rule.
    pub closed: Vec<RulePackets>,
    /// Newly allowed traffic that no flow needs, per new rule. A rule applies to all members of its group and peer.
    pub opened: Vec<RulePackets>,
    /// The flows that were blocked and are now allowed.
    pub admitted: Vec<Admitted>,
    /// The flows that are still blocked, because their rule could not be inserted.
    pub missing: Vec<Admitted>,
    /// Rules that are kept although they allow more than the flows need.
    pub kept: Vec<Kept>,
    /// Rules that were widened to fit the provider's quota.
    pub widened: Vec<Widened>,
    /// The groups and directions that still exceed the provider's quota.
    pub crowded: Vec<(String, Direction)>,
}

impl Tightened {
    /// Returns true if the input needs neither automatic nor manual changes.
    #[must_use]
    pub fn is_tight(&self) -> bool {
        !self.changed && !self.needs_a_person()
    }

    /// Returns true if manual changes remain, for example because of a YAML alias or an exceeded quota.
    pub(crate) fn needs_a_person(&self) -> bool {
        let by_hand = self.kept.iter().any(|kept| kept.because == Because::Text);
        !self.finished || by_hand || !self.missing.is_empty() || !self.crowded.is_empty()
    }
}

/// A rule with one of its peers, as it is written.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct RuleWords {
    /// The name of the rule's group.
    pub group: String,
    /// The direction of the rule.
    pub direction: Direction,
    /// The allowed protocol and ports.
    pub traffic: Traffic,
    /// The peer.
    pub peer: Peer,
    /// The location in the input. For [`Tightened::opened`], the location in the new text.
    pub span: Span,
}

/// Traffic that a rule allows in only one version of the file. Rules in the other direction are not considered.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct RulePackets {
    /// The rule, from the version that allows the traffic.
    pub rule: RuleWords,
    /// The ports and protocols.
    pub services: Services,
    /// The sources or destinations.
    pub peers: Endpoints,
    /// The source of an example packet: a node, load balancer, database or address.
    pub from: String,
    /// The destination of the example packet.
    pub to: String,
    /// The port or protocol of the example packet.
    pub service: ServiceRange,
}

impl RulePackets {
    /// Returns the SSH and ICMP part. Administrators may need it, because logins and pings are not declared as flows.
    #[must_use]
    pub fn for_people(&self) -> Services {
        let people = Services::from(PortNumber::SSH.tcp()).union(&Services::from(Traffic::Icmp));
        self.services.intersection(&people)
    }
}

/// A flow that a topology file blocks in one direction.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Admitted {
    /// The name of the client.
    pub client: String,
    /// The name of the server.
    pub server: String,
    /// The blocked ports.
    pub services: Services,
    /// `Inbound` if the server's rules block the flow, `Outbound` if the client's rules do.
    pub direction: Direction,
}

/// A rule that is kept.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Kept {
    /// The rule.
    pub rule: RuleWords,
    /// The reason for keeping it.
    pub because: Because,
}

/// Peers that were merged to fit the quota.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Widened {
    /// The name of the rule's group.
    pub group: String,
    /// The direction of the rule.
    pub direction: Direction,
    /// The affected ports.
    pub services: Services,
    /// The peers.
    pub peers: Vec<Peer>,
    /// The number of peers that an exact rule would need.
    pub exact: usize,
    /// The endpoints that are allowed unnecessarily.
    pub others: Endpoints,
}

pub(super) fn of(
    [(before, text), (after, now)]: [(&Context<'_>, &str); 2],
    left: &Left,
    finished: bool,
) -> Tightened {
    let changed = text != now;
    let [closed, opened] = if changed {
        [packets::only_in(before, after, &[]), packets::only_in(after, before, before.admission.blocked())]
    } else {
        [Vec::new(), Vec::new()]
    };
    let lists = lists(before);
    let words = |id| before_words(before, &lists, after, id);
    let could_go = |id: RuleId| {
        let rule = &after.admission[id];
        !rule.is_tight() || !rule.covered_by.is_empty()
    };
    let kept = left.kept.iter().filter(|(id, _)| could_go(**id));
    let kept = kept.filter_map(|(id, because)| Some(Kept { rule: words(*id)?, because: because.clone() }));
    let missed = |cx: &Context<'_>| -> Vec<Admitted> {
        cx.admission.blocked().iter().filter(|one| is_missed(cx, one)).map(|one| flow(cx, one)).collect()
    };
    let missing = missed(after);
    let still = |one: &Admitted| {
        let same = |other: &Admitted| {
            (&one.client, &one.server, one.direction) == (&other.client, &other.server, other.direction)
                && one.services == other.services
        };
        missing.iter().any(same)
    };
    let admitted = missed(before).into_iter().filter(|one| !still(one)).collect();
    let name = |group| after.policy[group].name.to_string();
    let widened = left.least.iter().flat_map(|list| {
        list.wider.iter().map(move |wider| Widened {
            group: name(list.group),
            direction: list.direction,
            services: wider.services.clone(),
            peers: wider.peers.clone(),
            exact: wider.exact,
            others: wider.others.clone(),
        })
    });
    let crowded = left.least.iter().filter(|list| list.crowded);
    Tightened {
        text: now.to_owned(),
        changed,
        finished,
        before: before.admission.rules().len(),
        after: after.admission.rules().len(),
        closed,
        opened,
        admitted,
        kept: kept.collect(),
        widened: widened.collect(),
        crowded: crowded.map(|list| (name(list.group), list.direction)).collect(),
        missing,
    }
}

fn flow(cx: &Context<'_>, blocked: &Blocked) -> Admitted {
    let flow = &cx.flows[blocked.flow];
    Admitted {
        client: flow.client.name(cx.topology).to_owned(),
        server: flow.server.name(cx.topology).to_owned(),
        services: blocked.services.clone(),
        direction: blocked.direction,
    }
}

pub(super) fn words(cx: &Context<'_>, rule: &StatedRule) -> Option<RuleWords> {
    let written = Written::of(cx, rule)?;
    Some(RuleWords {
        group: cx.policy[rule.group].name.to_string(),
        direction: rule.direction,
        traffic: rule.traffic,
        peer: written.peers.get(rule.place.peer)?.value.clone(),
        span: written.place(rule),
    })
}

/// Describes a kept rule, with its location in the input.
fn before_words(before: &Context<'_>, lists: &Lists, after: &Context<'_>, id: RuleId) -> Option<RuleWords> {
    let rule = &after.admission[id];
    let now = words(after, rule)?;
    let own = lists.get(&(rule.group, rule.direction)).into_iter().flatten();
    let all = own.filter_map(|id| {
        let was = &before.admission[*id];
        Some((was.place, words(before, was)?))
    });
    let all = all.filter(|(_, was)| (was.traffic, &was.peer) == (now.traffic, &now.peer));
    all.min_by_key(|(place, _)| *place != rule.place).map(|(_, was)| was).or(Some(now))
}
