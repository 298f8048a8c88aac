//! A rule that no flow uses.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use super::{Faulty, Needless, Written, faulty, forgotten_peer, is_forgotten};
use crate::diagnostic::{Edit, Severity, Span};
use crate::flow::{Flow, FlowEndpoint, Route};
use crate::lint::implied::ImpliedUses;
use crate::lint::mentions::mentions;
use crate::lint::{Context, Findings, Found, Lint};
use crate::policy::{Direction, Member, RulePeer, StatedRule, Usage};
use crate::product::settings;
use crate::scalar::{PortRange, Protocol};
use crate::topology::{Service, ServiceId};
use crate::wording::words;

pub(super) const LINT: Lint = Lint {
    id: "unused-rule",
    severity: Severity::Warning,
    summary: "An inbound or outbound rule is not needed by any declared connection.",
    reason: "Either a `traffic-to` is missing, or the rule can be removed. An open port without a service is a risk \
        as soon as something listens on it. Clients that are not nodes, inside or outside the network, need not be \
        declared. Rules for such clients are reported only if the port has no listener.",
    source: "NIST SP 800-41 Rev. 1, section 4.1: deny by default, allow what is needed.",
    bad: "\
security-groups:
  nodes:
    inbound:
      - {port: 7999/tcp, from: self, purpose: long forgotten}
",
    good: "\
security-groups:
  nodes:
    inbound: []
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

type Users = BTreeMap<ServiceId, BTreeSet<ServiceId>>;

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let needless = Needless::of(cx);
    let unused = |rule: &StatedRule| {
        !needless.is(cx, rule)
            && matches!(rule.usage, Usage::Unused | Usage::Nobody)
            // `group-without-members` reports empty groups.
            && !is_forgotten(cx, rule.group)
            && forgotten_peer(cx, rule).is_none()
            && lost_flow(cx, rule).is_none()
    };
    let users = LazyCell::new(|| users(cx));
    let implied = LazyCell::new(|| ImpliedUses::of(cx));
    for rule in faulty(cx, unused) {
        let why = match (&rule.rules[0].usage, rule.rules[0].direction) {
            (Usage::Nobody, _) => "the rule's group or its peer group has no members",
            (_, Direction::Inbound) => "the port stays open for any program that listens on it later",
            (_, Direction::Outbound) => "an intruder can use an unneeded outbound rule to connect out",
        };
        let finding =
            LINT.finding(format!("no declared connection uses {}", rule.words()), rule.place()).why(why);
        if let Some((client, server)) = likely_user(cx, rule.rules[0], &users) {
            let client = &cx.topology[client].name;
            findings.push(finding.help(format!(
                "`{client}` seems to need it: write `traffic-to: {server}` in that service; remove the rule only \
                 if no client connects"
            )));
            continue;
        }
        let finding = finding
            .help("remove the rule, or declare the client with `traffic-to`")
            .suggest(with_twins(cx, &rule).into_iter().map(|span| Edit::Remove { span }).collect());
        findings.push(implied.first_declare(&rule.rules, finding));
    }
}

/// Guesses the undeclared client of an inbound rule, and returns it with its server as `NAME:PORT`.
///
/// The client is a service on other nodes that names the server under `after` or in its settings.
fn likely_user(
    cx: &Context<'_>,
    rule: &StatedRule,
    users: &LazyCell<Users, impl FnOnce() -> Users>,
) -> Option<(ServiceId, String)> {
    let topology = cx.topology;
    if rule.direction != Direction::Inbound {
        return None;
    }
    topology.service_ids().find_map(|server| {
        let port = port_behind(&topology[server], rule)?;
        let name = topology[server].name.as_str();
        let client = users.get(&server)?.iter().find(|client| {
            let service = &topology[**client];
            let is_elsewhere =
                service.placement.iter().any(|node| !topology[server].placement.contains(node));
            let is_named = || {
                settings(service)
                    .iter()
                    .any(|setting| setting.text().is_some_and(|text| words(text).any(|word| word == name)))
            };
            **client != server && is_elsewhere && (service.after.contains(&server) || is_named())
        })?;
        Some((*client, format!("{name}:{port}")))
    })
}

/// The services that start after each service, or have its name in their settings.
fn users(cx: &Context<'_>) -> Users {
    let mut users = Users::new();
    for client in cx.topology.service_ids() {
        for server in &cx.topology[client].after {
            users.entry(*server).or_default().insert(client);
        }
    }
    for (client, servers) in mentions(cx.topology) {
        for server in servers {
            if let FlowEndpoint::Service(server) = server {
                users.entry(server).or_default().insert(client);
            }
        }
    }
    users
}

/// The port of a service that a rule allows on its node: published, listened on, or probed.
fn port_behind(service: &Service, rule: &StatedRule) -> Option<String> {
    let written = |protocol, range: PortRange| match protocol {
        Protocol::Udp | Protocol::Ip => format!("{range}/{protocol}"),
        Protocol::Tcp => range.to_string(),
    };
    let published =
        service.publish.iter().find(|publish| rule.traffic.admits(publish.protocol, publish.host));
    let published = published.map(|publish| written(publish.protocol, publish.container));
    let listened = || service.listen.iter().find(|ports| rule.traffic.admits(ports.protocol, ports.range));
    let probed = || {
        let port = service.health.as_ref()?.probe.port()?;
        let range = PortRange::single(port).ok()?;
        rule.traffic.admits(Protocol::Tcp, range).then(|| port.to_string())
    };
    published.or_else(|| listened().map(|ports| written(ports.protocol, ports.range))).or_else(probed)
}

/// Returns the spans of a rule and of the unused rules that it covers, which would be reported next.
fn with_twins(cx: &Context<'_>, rule: &Faulty<'_>) -> BTreeSet<Span> {
    let own = |other: &StatedRule| rule.rules.iter().any(|own| other.packets.is_subset(&own.packets));
    let twins = cx.admission.rules().iter().filter(|other| {
        matches!(other.usage, Usage::Unused) && other.group == rule.rules[0].group && own(other)
    });
    let twins = twins.filter_map(|twin| Some(Written::of(cx, twin)?.place(twin)));
    let twins: Vec<Span> = twins.filter(|place| !rule.written.span.contains(*place)).collect();
    rule.spans().into_iter().chain(twins).collect()
}

/// Finds a flow without a route that would otherwise use the rule. That flow has its own finding, so the rule is not
/// reported as unused.
pub(crate) fn lost_flow<'c>(cx: &'c Context<'_>, rule: &StatedRule) -> Option<&'c Flow> {
    cx.flows.flows().find(|flow| flow.route == Route::Nowhere && would_use(cx, flow, rule))
}

fn would_use(cx: &Context<'_>, flow: &Flow, rule: &StatedRule) -> bool {
    match (flow.client, flow.server) {
        (_, FlowEndpoint::Service(server)) => {
            let owner = &cx.topology[cx.topology.namespace_service(server)];
            let published = owner.publish.iter().map(|publish| (publish.protocol, publish.host));
            let listened = cx.topology[server].listen.iter().map(|ports| (ports.protocol, ports.range));
            published.chain(listened).any(|(protocol, range)| rule.traffic.admits(protocol, range))
        }
        (FlowEndpoint::LoadBalancer(balancer), _) => {
            let own = cx.policy.groups_of(Member::LoadBalancer(balancer));
            rule.peers.iter().any(|peer| matches!(peer, RulePeer::Group(group) if own.contains(group)))
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    fn found(rule: &str) -> usize {
        let report = validate(&complete(&format!("security-groups: {{nodes: {{inbound: [{rule}]}}}}\n")));
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report.findings.iter().filter(|finding| finding.id == "unused-rule").count()
    }

    #[test]
    fn rules_for_external_clients_are_unused_only_without_a_listener() {
        // Administrators inside the network, in a separate range or in part of a subnet.
        assert_eq!(found("{port: 22/tcp, from: 10.0.9.0/24}"), 0);
        assert_eq!(found("{port: 22/tcp, from: 10.0.1.128/25}"), 0);
        assert_eq!(found("{port: 22/tcp, from: 203.0.113.0/24}"), 0);
        // Traffic between nodes must be declared, and no client can use a port without a listener.
        assert_eq!(found("{port: 23/tcp, from: self}"), 1);
        assert_eq!(found("{port: 23/tcp, from: 10.0.9.0/24}"), 1);
        assert_eq!(found("{port: 53/udp, from: self}"), 1);
    }

    #[test]
    fn an_overlay_without_carried_by_uses_the_tunnel_rules() {
        let tunnels = |carried_by: &str| {
            let text = format!(
                "\
overlays: {{managed: {{cidr: 10.42.0.0/16{carried_by}}}}}
services:
  agent: {{image: 'agent:1.0.1', placement: node, listen: []}}
security-groups:
  nodes: {{inbound: [{{port: 500/udp, from: self}}, {{port: 4500/udp, from: self}}]}}
"
            );
            let report = validate(&complete(&text));
            assert!(report.topology.is_some(), "{:#?}", report.findings);
            report.findings.iter().filter(|finding| finding.id == "unused-rule").count()
        };
        assert_eq!(tunnels(""), 0);
        assert_eq!(tunnels(", carried-by: agent"), 2);
    }

    #[test]
    fn traffic_to_is_suggested_for_a_client_that_mentions_the_server() {
        let help = |client: &str, server: &str| {
            let text = complete(&format!(
                "services:
  api: {{image: 'api:1', placement: node, listen: [], {client}}}
  db: {{image: 'db:1', placement: node-1, {server}}}
security-groups: {{nodes: {{inbound: [{{port: 5432/tcp, from: self}}]}}}}
"
            ));
            let findings = validate(&text).findings;
            let own = findings.into_iter().find(|finding| finding.id == "unused-rule").unwrap();
            (own.help.unwrap(), own.fix.is_some())
        };
        for client in ["after: db", "environment: {DB_HOST: db}", "environment: {U: 'pg://db:5432/x'}"] {
            for server in ["publish: ['5432:5432']", "health: {probe: {tcp: 5432}}"] {
                let (help, has_fix) = help(client, server);
                assert!(help.starts_with("`api` seems to need it: write `traffic-to: db:5432`"), "{help}");
                assert!(!has_fix);
            }
        }
        assert!(help("environment: {X: dbs}", "publish: ['5432:5432']").1);
    }

    #[test]
    fn ssh_from_a_node_needs_no_declaration() {
        for peer in ["self", "10.0.1.0/24", "10.0.1.10/32"] {
            assert_eq!(found(&format!("{{port: 22/tcp, from: {peer}}}")), 0, "{peer}");
        }
        let text = "\
services:
  names: {image: bind9:9.18.1, placement: node, publish: ['53:53', '53:53/udp']}
security-groups:
  nodes:
    inbound:
      - {port: 53/tcp, from: 10.0.0.0/16}
      - {port: 53/udp, from: 10.0.0.0/16}
";
        let report = validate(&complete(text));
        assert!(report.findings.is_empty(), "{:#?}", report.findings);
    }
}
