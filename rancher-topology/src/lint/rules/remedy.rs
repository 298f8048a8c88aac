//! Suggests changes that allow a blocked flow.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::IpNet;

use super::{Written, list, words};
use crate::diagnostic::{Diagnostic, Edit, Span};
use crate::flow::FlowEndpoint;
use crate::lint::{Context, edit};
use crate::policy::private::{self, Private};
use crate::policy::{
    Blocked, Direction, EffectiveRule, Gates, GroupRef, Member, RulePeer, ServiceRange, Services, ShutOut,
    StatedRule, Usage, public, yaml,
};
use crate::topology::LoadBalancerId;

/// A help text and the edits that it describes. `edits` is empty if only the user knows what to write.
pub(super) struct Remedy {
    help: String,
    edits: Vec<Edit>,
}

impl Remedy {
    /// Puts the removal of an unused rule of `group` before this remedy.
    pub(super) fn instead_of(mut self, rule: &StatedRule, written: &Written<'_>, group: &str) -> Self {
        self.help = format!("remove this unused rule ({}), and {}", words(rule, written), self.help);
        let span = written.place(rule);
        // A list cannot lose its only rule and get another one in two edits.
        let successor = self.edits.iter_mut().filter(|_| span == written.span).find_map(|edit| match edit {
            Edit::Append { keys, items, .. } if keys.get(1).is_some_and(|name| name == group) => items.pop(),
            _ => None,
        });
        self.edits.retain(|edit| !matches!(edit, Edit::Append { items, .. } if items.is_empty()));
        self.edits.insert(0, successor.map_or(Edit::Remove { span }, |rule| Edit::replace(span, rule)));
        self
    }

    /// Adds the help and its edits to a finding.
    pub(super) fn on(self, finding: Diagnostic) -> Diagnostic {
        let finding = finding.help(self.help);
        if self.edits.is_empty() { finding } else { finding.suggest(self.edits) }
    }
}

/// Suggests the missing rules for blocked flows, in the groups that need them.
pub(super) fn rules(cx: &Context<'_>, blocked: &[&Blocked]) -> Remedy {
    let direction = blocked[0].direction;
    let mut same_ports: BTreeMap<&Services, Vec<&Blocked>> = BTreeMap::new();
    for one in blocked {
        same_ports.entry(&one.services).or_default().push(one);
    }
    let mut of_groups: BTreeMap<GroupRef, Vec<String>> = BTreeMap::new();
    for (services, blocked) in same_ports {
        for group in groups(cx, &blocked) {
            let is_here =
                |one: &&Blocked| blocking(one).any(|member| cx.policy.groups_of(member).contains(&group));
            let peers = peers(cx, &blocked.iter().copied().filter(is_here).collect::<Vec<_>>(), group);
            let rules = services.ranges().into_iter().map(|range| yaml::rule(range, direction, &peers));
            of_groups.entry(group).or_default().extend(rules);
        }
    }
    let (mut lines, mut edits) = (Vec::new(), Vec::new());
    for (group, rules) in of_groups {
        let name = cx.policy[group].name.as_str();
        let written: Vec<String> = rules.iter().map(|rule| format!("`- {rule}`")).collect();
        lines.push(format!("to `{}` of `{name}`: {}", direction.as_str(), written.join(", ")));
        edits.push(edit::add_rules(name, direction, rules));
    }
    Remedy { help: format!("add {}", lines.join("; and ")), edits }
}

/// Suggests a change for flows that a public load balancer blocks, if an ordinary rule is not the solution.
///
/// That is the case if the server behind it is private, or if the clients are nodes, whose packets arrive with public
/// addresses.
pub(super) fn at_public_load_balancer(
    cx: &Context<'_>,
    blocked: &[&Blocked],
    services: &Services,
) -> Option<Remedy> {
    if blocked[0].direction == Direction::Outbound {
        return None;
    }
    let to = blocked.iter().flat_map(|one| &one.to).filter(|end| public(cx.topology, end.party));
    let balancers: BTreeSet<LoadBalancerId> = to
        .filter_map(|end| match end.party {
            FlowEndpoint::LoadBalancer(id) => Some(id),
            _ => None,
        })
        .collect();
    let first = *balancers.first()?;
    if let Some(private) = balancers.iter().find_map(|id| private_server(cx, *id, services)) {
        return Some(internal(cx, blocked, &balancers, private));
    }
    let clients: Vec<&ShutOut> = blocked.iter().flat_map(|one| &one.from).collect();
    if clients.iter().any(|client| matches!(client.party, FlowEndpoint::Internet | FlowEndpoint::External(_)))
    {
        return None;
    }
    let mut names: Vec<String> =
        clients.iter().map(|client| format!("`{}`", client.party.name(cx.topology))).collect();
    names.dedup();
    let range = services.ranges().into_iter().next()?;
    Some(Remedy {
        help: format!(
            "send this traffic through a load balancer with `scheme: internal`; or add a rule for the public \
             addresses of {}, as in `{}`, and `allow` this finding (`{}` sees only public addresses, which are \
             not part of the topology)",
            list(&names),
            yaml::rule(range, Direction::Inbound, &["198.51.100.7/32".to_owned()]),
            cx.topology[first].name,
        ),
        edits: Vec::new(),
    })
}

/// Returns the locations of unused rules that match the blocked clients by their private addresses.
pub(super) fn private_rules(cx: &Context<'_>, blocked: &[&Blocked]) -> BTreeSet<Span> {
    let clients = blocked.iter().flat_map(|one| &one.from).filter_map(|end| Member::of(end.party));
    let clients: BTreeSet<GroupRef> =
        clients.flat_map(|member| cx.policy.groups_of(member)).copied().collect();
    let is_client = |peer: &RulePeer| matches!(peer, RulePeer::Group(group) if clients.contains(group));
    let rules = cx.admission.rules().iter().filter(|rule| {
        rule.usage == Usage::Unused
            && rule.peers.iter().any(is_client)
            && blocked.iter().any(|one| {
                one.groups.contains(&rule.group) && one.services.meets(&Services::from(rule.traffic))
            })
    });
    rules.filter_map(|rule| Some(Written::of(cx, rule)?.place(rule))).collect()
}

/// Returns whether allowing a blocked flow would expose a private server to the internet.
pub(crate) fn must_stay_blocked(cx: &Context<'_>, blocked: &Blocked) -> bool {
    let balancers = blocked.to.iter().filter(|end| public(cx.topology, end.party));
    blocked.direction == Direction::Inbound
        && balancers.filter_map(|end| Member::of(end.party)).any(|member| {
            ports(&blocked.services).any(|ports| private::reached_on(cx.topology, member, ports).is_some())
        })
}

fn ports(services: &Services) -> impl Iterator<Item = crate::scalar::Ports> + use<> {
    services.ranges().into_iter().filter_map(|range| match range {
        ServiceRange::Ports(ports) => Some(ports),
        _ => None,
    })
}

fn private_server<'t>(cx: &Context<'t>, id: LoadBalancerId, services: &Services) -> Option<Private<'t>> {
    ports(services).find_map(|ports| private::reached_on(cx.topology, Member::LoadBalancer(id), ports))
}

/// Makes load balancers internal, with the rules that their clients in the network then need.
fn internal(
    cx: &Context<'_>,
    blocked: &[&Blocked],
    balancers: &BTreeSet<LoadBalancerId>,
    private: Private<'_>,
) -> Remedy {
    let names: Vec<String> = balancers.iter().map(|id| format!("`{}`", cx.topology[*id].name)).collect();
    let reason = format!("{} must not be open to the internet", private.what);
    // Another listener may be for people on the internet.
    let is_shared = |id: &LoadBalancerId| {
        let listeners = cx.topology[*id].listeners.iter();
        let ports = listeners.flat_map(|listener| listener.listen.sockets());
        ports
            .into_iter()
            .any(|ports| private::reached_on(cx.topology, Member::LoadBalancer(*id), ports).is_none())
    };
    if balancers.iter().any(is_shared) {
        let help = format!(
            "move the listener from {} to a load balancer with `scheme: internal`: {reason}",
            list(&names)
        );
        return Remedy { help, edits: Vec::new() };
    }
    let mut help = format!("set `scheme: internal` on {}: {reason}", list(&names));
    let scheme =
        |id: &LoadBalancerId| edit::set(["load-balancers", &cx.topology[*id].name], "scheme", "internal");
    let mut edits: Vec<Edit> = balancers.iter().map(scheme).collect();
    let inside: Vec<&Blocked> = blocked
        .iter()
        .copied()
        .filter(|one| {
            one.from.iter().all(|end| end.party != FlowEndpoint::Internet) && !names_its_clients(cx, one)
        })
        .collect();
    if !inside.is_empty() {
        let rules = rules(cx, &inside);
        help = format!("{help}; and {}", rules.help);
        edits.extend(rules.edits);
    }
    Remedy { help, edits }
}

/// Returns whether rules name the groups of a flow's clients. Such rules match once the clients use private addresses.
fn names_its_clients(cx: &Context<'_>, blocked: &Blocked) -> bool {
    let named = |group: &GroupRef| {
        let rules = cx.admission.rules().iter().filter(|rule| blocked.groups.contains(&rule.group));
        rules.into_iter().any(|rule| {
            blocked.services.is_subset(&rule.traffic.into()) && rule.peers.contains(&RulePeer::Group(*group))
        })
    };
    let members = blocked.from.iter().filter_map(|end| Member::of(end.party));
    members.into_iter().all(|member| cx.policy.groups_of(member).iter().any(named))
}

/// Returns the members whose rules block a flow.
fn blocking(blocked: &Blocked) -> impl Iterator<Item = Member> {
    let ends = match blocked.direction {
        Direction::Inbound => &blocked.to,
        Direction::Outbound => &blocked.from,
    };
    ends.iter().filter_map(|end| Member::of(end.party))
}

/// Returns the groups that need a new rule.
pub(super) fn groups(cx: &Context<'_>, blocked: &[&Blocked]) -> Vec<GroupRef> {
    cx.policy.smallest_groups(cx.topology, &blocked.iter().flat_map(|one| blocking(one)).collect())
}

/// Returns the peers that a rule in the group `own` needs for the blocked flows, in the syntax of the topology file.
pub(super) fn peers(cx: &Context<'_>, blocked: &[&Blocked], own: GroupRef) -> Vec<String> {
    let peers = Gates::of(cx.topology, &cx.policy).missing_peers(&cx.flows, blocked, own);
    peers.iter().map(ToString::to_string).collect()
}

/// Returns the generated rules of `member`, which has no declared group, that `group` does not cover.
pub(super) fn lacking_rules(
    cx: &Context<'_>,
    member: Member,
    group: GroupRef,
    direction: Direction,
) -> Vec<String> {
    let rules = |group: GroupRef| match direction {
        Direction::Inbound => &cx.policy[group].inbound,
        Direction::Outbound => &cx.policy[group].outbound,
    };
    let there = rules(group);
    let own = cx.policy.groups_of(member).iter();
    let own = own.flat_map(|own| rules(*own).iter().map(move |rule| (*own, rule)));
    let is_itself = |peer, own| peer == RulePeer::Group(own);
    let allows = |there: &EffectiveRule, own: GroupRef, rule: &EffectiveRule| {
        let both = is_itself(there.peer, group) && is_itself(rule.peer, own);
        allows(cx, there, rule, both)
    };
    own.filter(|(own, rule)| !there.iter().any(|there| allows(there, *own, rule)))
        .flat_map(|(own, rule)| yaml::generated(cx.topology, &cx.policy, own, direction, rule))
        .collect()
}

/// Returns whether `rule` covers `other`. `is_same` means that their peers are known to be equal.
fn allows(cx: &Context<'_>, rule: &EffectiveRule, other: &EffectiveRule, is_same: bool) -> bool {
    let members = |group: GroupRef| cx.policy[group].members.iter();
    let is_peer = match (rule.peer, other.peer) {
        (RulePeer::Network(one), RulePeer::Network(two)) => one.contains(&two),
        (RulePeer::Network(net), RulePeer::Group(group)) => {
            let mut subnets = members(group).flat_map(|member| member.subnets(cx.topology));
            subnets.all(|subnet| net.contains(&IpNet::V4(cx.topology[subnet].cidr)))
        }
        (RulePeer::Group(one), RulePeer::Group(two)) => {
            members(two).all(|member| members(one).any(|own| own == member))
        }
        (RulePeer::Group(_), RulePeer::Network(_)) => false,
    };
    (is_same || is_peer) && Services::from(other.traffic).is_subset(&rule.traffic.into())
}
