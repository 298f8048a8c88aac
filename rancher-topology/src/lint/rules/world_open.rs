//! Reports a private port that is open to the internet.

use std::collections::{BTreeMap, BTreeSet};

use super::{Written, list, words};
use crate::diagnostic::{Diagnostic, Edit, MOST_PLACES, Severity, Span};
use crate::document::{Document, LoadBalancer, Scheme, Spanned};
use crate::flow::{FlowEndpoint, Reason};
use crate::lint::{Context, Findings, Found, Input, Lint};
use crate::policy::{Exposure, Extent, Member, RuleId, ServiceRange, Usage, private};
use crate::scalar::{Peer, Protocol, Traffic};
use crate::topology::Topology;

pub(super) const LINT: Lint = Lint {
    id: "world-open",
    severity: Severity::Error,
    summary: "A management, database, coordination or cluster-internal port is open to the internet.",
    reason: "Scanners find an open port within minutes, and these servers trust their network. ZooKeeper has no \
        password, Redis accepts configuration commands, and SSH faces constant password guessing. A port that expects \
        a PROXY header accepts any source address that the client claims. SSH alone is a warning, because it is \
        made for the internet. In an endpoint with SSH, `allow` accepts no other port.",
    source: "CIS Amazon Web Services Foundations Benchmark, section 5 (no 0.0.0.0/0 to administration ports); AWS Security Hub, \
             control EC2.19.",
    bad: "\
services:
  store: {image: store:3.6.4, placement: node, publish: [2181:2181], traffic-to: store}
security-groups:
  nodes:
    inbound:
      - {port: 2181/tcp, from: 0.0.0.0/0}
",
    good: "\
services:
  store: {image: store:3.6.4, placement: node, publish: [2181:2181], traffic-to: store}
security-groups:
  nodes:
    inbound:
      - {port: 2181/tcp, from: self}
",
    instead_of: &["rule-wider-than-flows", "unused-rule"],
    found: Found::WholeOrParts(check, check_parts),
    inputs: &[Input::Cluster],
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    check_listeners(cx, findings);
    check_public_clients(cx, findings);
    let allowance = |id: RuleId| {
        let rule = &cx.admission[id];
        Written::of(cx, rule).and_then(|written| cx.allowed(&LINT, written.place(rule)))
    };
    if !cx.allows(&LINT) {
        findings.found.extend(open(cx).iter().filter_map(|open| finding(cx, open, open.rules)));
        return;
    }
    let by = |is_allowed: bool| {
        cx.admission.exposed_by(cx.topology, &cx.policy, |id| allowance(id).is_some() == is_allowed)
    };
    // Exposures that remain without the rules that have an `allow` entry.
    let left = by(false);
    findings.found.extend(open_by(cx, &left).iter().filter_map(|open| finding(cx, open, open.rules)));
    // Exposures that the rules with an `allow` entry cause, alone or together with other rules.
    let alone = by(true);
    let mut reported: BTreeSet<RuleId> = BTreeSet::new();
    for open in open_by(cx, &alone).into_iter().chain(open(cx)) {
        let mut by_allowance: BTreeMap<usize, Vec<RuleId>> = BTreeMap::new();
        for id in open.rules.iter().filter(|id| !reported.contains(id)) {
            if let Some(allowance) = allowance(*id) {
                by_allowance.entry(allowance).or_default().push(*id);
            }
        }
        reported.extend(open.rules);
        findings.found.extend(by_allowance.values().filter_map(|rules| finding(cx, &open, rules)));
    }
}

/// Reports private servers behind a public load balancer without groups, whose derived rules allow everyone.
fn check_listeners(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.load_balancer_ids() {
        let balancer = &cx.topology[id];
        let is_open = *balancer.scheme == Scheme::InternetFacing && balancer.groups.is_empty();
        if !is_open {
            continue;
        }
        let has_sites = balancer.name.as_str() == LoadBalancer::SITES;
        if has_sites {
            check_sites(cx, findings);
        }
        for listener in balancer.listeners.iter().filter(|listener| !has_sites || listener.domains.is_empty())
        {
            let exposed = listener.listen.sockets().find_map(|ports| {
                Some((ports, private::reached_on(cx.topology, Member::LoadBalancer(id), ports)?))
            });
            let Some((ports, server)) = exposed else { continue };
            findings.push(
                LINT.finding(
                    format!("the whole internet may reach {ports} ({})", server.what),
                    listener.span,
                )
                .here(format!("`{}` is internet-facing and has no `groups`", balancer.name))
                .why(server.danger)
                .help("write `scheme: internal`, or add a group that allows only your users' network")
                .warning_if(server.is_only_ssh(ports)),
            );
        }
    }
}

/// Reports known private servers with a `domain` that everyone may use. `scheme: internal` would close all other sites too.
fn check_sites(cx: &Context<'_>, findings: &mut Findings) {
    for (id, written) in cx.topology.service_ids().zip(cx.document.services.values()) {
        let is_protected = !written.clients.is_empty() || !written.basic_auth.is_empty();
        let Some(domain) = written.domain.first().filter(|_| !is_protected) else { continue };
        let port = cx.topology[id].listen.iter().find(|ports| ports.protocol == Protocol::Tcp);
        let Some(server) = port.and_then(|port| private::of_product(cx.topology, id, *port)) else {
            continue;
        };
        findings.push(
            LINT.finding(format!("the whole internet may reach {} ({})", domain.value, server.what), domain.span)
                .why(server.danger)
                .help("remove `domain`, or protect the site: name entries of `endpoints` in `clients`, or write `basic-auth`"),
        );
    }
}

/// Reports private servers that an endpoint with `addresses: internet` opens in derived rules.
fn check_public_clients(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    // The same port of several pools is one finding.
    let mut open: BTreeMap<_, BTreeMap<Span, FlowEndpoint>> = BTreeMap::new();
    for flow in cx.flows.from(FlowEndpoint::Internet).filter(|flow| flow.reason == Reason::Stated) {
        let Some(wire) = flow.wire(topology) else { continue };
        // `check_listeners` reports internet-facing load balancers.
        let is_public = |member| matches!(member, Member::LoadBalancer(id) if *topology[id].scheme == Scheme::InternetFacing);
        let members = wire.to.iter().filter_map(|to| Member::of(*to));
        let mut derived =
            members.filter(|member| !cx.policy.is_in_stated_group(*member) && !is_public(*member));
        // A service's own range of UDP ports, such as that of RTP, contains the numbers of other products by chance.
        let is_udp_range = flow.ports.protocol == Protocol::Udp && flow.ports.range.len() > 1;
        let server = match flow.server {
            FlowEndpoint::Service(id) if is_udp_range && topology[id].listen.contains(&flow.ports) => {
                derived.next().and_then(|_| private::of_product(topology, id, flow.ports))
            }
            _ => derived.find_map(|member| private::reached_on(topology, member, wire.ports)),
        };
        let Some(server) = server else { continue };
        let message = format!("the whole internet may reach {} ({})", wire.ports, server.what);
        let places = open
            .entry((message, server.danger, server.is_only_ssh(wire.ports), cx.allowed(&LINT, flow.span)))
            .or_default();
        places.insert(flow.span, flow.server);
    }
    let mut allowances_for_ssh = BTreeSet::new();
    for (.., is_only_ssh, allowance) in open.keys() {
        if *is_only_ssh {
            allowances_for_ssh.extend(*allowance);
        }
    }
    for ((message, danger, is_only_ssh, allowance), places) in open {
        let Some((&first, &server)) = places.first_key_value() else { continue };
        let others = places.into_keys().skip(1).map(|place| (place, "and here".to_owned()));
        // `import` and the examples accept open SSH. At the server, the finding is outside that `allow`.
        let is_beside_ssh = !is_only_ssh && allowance.is_some_and(|own| allowances_for_ssh.contains(&own));
        let finding = if is_beside_ssh {
            LINT.finding(message, definition_of(topology, server).unwrap_or(first))
                .also(first, "opened here; beside SSH, the `allow` of an endpoint accepts no other port")
                .help("move the entry to another endpoint, with your users' network, as in `addresses: 203.0.113.0/24`")
        } else {
            LINT.finding(message, first).help(
                "move the entry to an endpoint with your users' network, as in `addresses: 203.0.113.0/24`. If their \
                 addresses change, write `allow: {world-open: REASON}` in this endpoint",
            )
        };
        findings.push(finding.also_up_to(MOST_PLACES, others).why(danger).warning_if(is_only_ssh));
    }
}

fn definition_of(topology: &Topology, server: FlowEndpoint) -> Option<Span> {
    match server {
        FlowEndpoint::Service(id) => Some(topology[id].span),
        FlowEndpoint::Pool(id) => Some(topology[id].span),
        FlowEndpoint::Database(id) => Some(topology[id].span),
        FlowEndpoint::LoadBalancer(id) => Some(topology[id].span),
        FlowEndpoint::Internet | FlowEndpoint::External(_) => None,
    }
}

/// Private ports that a set of rules exposes to the internet. This is one finding, for any number of pools and ports.
pub(super) struct Open<'a> {
    /// The rules that cause the exposure.
    pub(super) rules: &'a [RuleId],
    everywhere: bool,
    /// The port descriptions, with well-known ports first.
    what: BTreeSet<(bool, String)>,
    danger: Option<&'static str>,
    is_only_ssh: bool,
}

/// Returns all exposures of private ports.
pub(super) fn open<'a>(cx: &'a Context<'_>) -> Vec<Open<'a>> {
    open_by(cx, cx.admission.exposed())
}

fn open_by<'a>(cx: &Context<'_>, exposures: &'a [Exposure]) -> Vec<Open<'a>> {
    let mut all: BTreeMap<&[RuleId], Open<'a>> = BTreeMap::new();
    for exposure in exposures {
        let inside = only_inside(cx, exposure);
        for range in exposure.services.ranges() {
            let ServiceRange::Ports(ports) = range else { continue };
            let mut dangers = private::among_on(cx.topology, &exposure.members, ports);
            let behind = || exposure.members.iter().find_map(|one| private::behind(cx.topology, *one, ports));
            let first = dangers.next().or_else(behind);
            let what = match (first, dangers.next()) {
                (Some(one), None) => format!("{ports} ({})", one.what),
                (Some(one), Some(_)) => format!("{ports} ({} and more)", one.what),
                (None, _) if inside => ports.to_string(),
                (None, _) => continue,
            };
            let open = all.entry(&exposure.rules).or_insert_with(|| Open {
                rules: &exposure.rules,
                everywhere: false,
                what: BTreeSet::new(),
                danger: None,
                is_only_ssh: true,
            });
            open.everywhere |= [exposure.v4, exposure.v6].contains(&Extent::Everywhere);
            open.what.insert((first.is_none(), what));
            open.is_only_ssh &= first.is_some_and(|server| server.is_only_ssh(ports));
            open.danger = open.danger.or(first.map(|one| one.danger));
        }
    }
    all.into_values().collect()
}

/// Reports single rules that open a well-known private port to the internet. Needs no resolved topology.
fn check_parts(document: &Document, findings: &mut Findings) {
    for rule in document.security_groups.values().flat_map(|group| &group.inbound) {
        let Traffic::Ports(ports) = rule.port.value else { continue };
        let everybody = |peer: &&Spanned<Peer>| match peer.value {
            Peer::Internet => true,
            Peer::Network(net) => net.prefix_len() == 0,
            Peer::Itself | Peer::Group(_) => false,
        };
        let (Some(danger), Some(peer)) = (private::among(ports).next(), rule.from.iter().find(everybody))
        else {
            continue;
        };
        findings.push(
            LINT.finding(format!("the whole internet may reach {ports} ({})", danger.what), rule.span)
                .here(format!("{ports} from {}", peer.value))
                .why(danger.danger)
                .help("restrict the rule to your users' network, as in `203.0.113.0/24`")
                .warning_if(danger.is_only_ssh(ports)),
        );
    }
}

/// Returns whether the rules of an exposure are used, but by no flow from the internet.
fn only_inside(cx: &Context<'_>, exposure: &Exposure) -> bool {
    let used = exposure.rules.iter().filter_map(|rule| match &cx.admission[*rule].usage {
        Usage::Flows(flows) => Some(flows),
        _ => None,
    });
    let flows: BTreeSet<_> = used.flatten().collect();
    !flows.is_empty() && flows.iter().all(|flow| cx.flows[**flow].client != FlowEndpoint::Internet)
}

/// Builds the finding for some of the rules of an exposure.
fn finding(cx: &Context<'_>, open: &Open<'_>, rules: &[RuleId]) -> Option<Diagnostic> {
    let written =
        |id: &RuleId| Written::of(cx, &cx.admission[*id]).map(|written| (&cx.admission[*id], written));
    let rules: Vec<_> = rules.iter().filter_map(written).collect();
    let (rule, written) = rules.first()?;
    let extent = if open.everywhere { "the whole internet" } else { "large parts of the internet" };
    let what: Vec<String> = open.what.iter().map(|(_, what)| what.clone()).collect();
    let mut finding = LINT
        .finding(format!("{extent} may reach {}", list(&what)), written.place(rule))
        .here(words(rule, written))
        .why(open.danger.unwrap_or("only connections inside the cluster use this port"))
        .warning_if(open.is_only_ssh);
    for (other, place) in rules.iter().skip(1).take(4) {
        finding = finding.also(place.place(other), format!("together with {}", words(other, place)));
    }
    let narrowest: Vec<String> = rule.excess.narrowest.iter().map(ToString::to_string).collect();
    Some(match (narrowest.as_slice(), written.peer(rule)) {
        ([one], Some(peer)) => finding
            .help(format!("`{one}` is enough for the declared connections"))
            .suggest(vec![Edit::Replace { span: peer.span, text: one.clone() }]),
        ([], _) => finding.help("restrict the rule to your users' network, as in `203.0.113.0/24`"),
        (several, _) => finding.help(format!("[{}] is enough for the declared connections", list(several))),
    })
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    fn messages(rules: &str) -> Vec<String> {
        let text = format!(
            "\
nodes:
  node: {{count: 3, first-address: {{a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}}, os: debian-13, engine: docker-29, groups: nodes}}
  edge: {{first-address: {{a: 10.0.1.50}}, os: debian-13, engine: docker-29, groups: [nodes, more]}}
security-groups:
  nodes: {{inbound: [{rules}]}}
  more: {{inbound: []}}
"
        );
        let report = validate(&complete(&text));
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report.findings.into_iter().filter(|one| one.id == "world-open").map(|one| one.message).collect()
    }

    #[test]
    fn one_rule_is_one_finding_however_many_pools_and_protocols_it_opens() {
        let open = "the whole internet may reach";
        assert_eq!(messages("{port: 22/tcp, from: 0.0.0.0/0}"), [format!("{open} 22/tcp (SSH)")]);
        assert_eq!(
            messages("{port: any, from: internet}"),
            [format!("{open} 1-65535/tcp (SSH and more), 1-65535/udp (LDAP and more)")]
        );
        let two = "{port: 22/tcp, from: 0.0.0.0/0}, {port: 2375/tcp, from: 0.0.0.0/0}";
        assert_eq!(messages(two).len(), 2);
    }
}
