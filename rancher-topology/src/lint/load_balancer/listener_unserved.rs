//! A listener that forwards to a port that no target serves.

use std::collections::BTreeSet;

use super::{Balancer, parts};
use crate::diagnostic::{Edit, Severity, Span};
use crate::document::{Listener, Spanned};
use crate::flow::Reason;
use crate::lint::rules::Written;
use crate::lint::{Context, Findings, Found, Lint};
use crate::policy::{Direction, Member, Usage};
use crate::scalar::{HealthTarget, ListenerPort, Name, PortRange, Protocol};
use crate::topology::Service;

pub(super) const LINT: Lint = Lint {
    id: "listener-unserved",
    severity: Severity::Error,
    summary: "A listener forwards to a port that no target serves.",
    reason: "No service on a target publishes the port or listens on it in the host network. The load balancer still \
             accepts connections, so the port looks open, but clients get a reset or a 503.",
    source: "User Guide for Classic Load Balancers, \"Troubleshoot a Classic Load Balancer: HTTP errors\": 503; \
             connect(2), ECONNREFUSED.",
    bad: "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
      - {listen: 8443/tcp, forward: 8443/tcp}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8080:8080]}
security-groups:
  balancer:
    inbound:
      - {port: 80/tcp, from: internet, purpose: people}
      - {port: 8443/tcp, from: internet, purpose: people}
  nodes:
    inbound:
      - {port: 8080/tcp, from: balancer, purpose: requests}
",
    good: web_on_8080!(
        "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
"
    ),
    instead_of: &["container-port-in-rule"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for balancer in parts(cx) {
        let listeners = &balancer.declared.listeners;
        for (position, listener) in listeners.iter().enumerate() {
            let port = listener.forward.port;
            let same = |other: &&Spanned<Listener>| other.forward.port == port;
            let reported = listeners[..position].iter().any(|other| same(&other));
            if reported || !balancer.leads_nowhere(cx, port, Reason::Listener) {
                continue;
            }
            let (name, targets) = (&balancer.is.name, balancer.targets_in_words());
            let socket =
                if balancer.protocol == Protocol::Udp { format!("{port}/udp") } else { port.to_string() };
            let message =
                format!("`{name}` forwards {} to {socket}, which no target serves", listener.listen.port);
            let mut finding = LINT
                .finding(message, listener.forward.span)
                .here(format!("no service has {socket} open to the network on {targets}"))
                .why("the port looks open, but every connection is closed immediately");
            for other in listeners.iter().skip(position + 1).filter(same) {
                finding = finding.also(other.forward.span, "also forwards to this port");
            }
            if let Some(checked) =
                balancer.declared.health_check.as_ref().filter(|checked| checked.port == port)
            {
                finding = finding
                    .also(checked.span, "the health check also uses this port, so no target is ever healthy");
            }
            for span in rules_for(cx, &balancer, port).take(4) {
                finding = finding.also(span, "allows traffic that no service accepts");
            }
            if let Some((service, host)) = published_as(cx, &balancer, port) {
                let forwards = listeners.iter().filter(same).map(|listener| {
                    let forward = ListenerPort { port: host, ..listener.forward.value };
                    Edit::replace(listener.forward.span, forward.to_string())
                });
                let checked = balancer.declared.health_check.as_ref().filter(|checked| checked.port == port);
                let asks = checked.map(|checked| {
                    let target = HealthTarget { port: host, ..checked.value.clone() };
                    Edit::replace(checked.span, target.to_string())
                });
                findings.push(
                    finding
                        .help(format!(
                            "forward to {host}: {port} is the port inside the container, and `{service}` \
                             publishes it as {host}"
                        ))
                        .suggest(forwards.chain(asks).collect()),
                );
                continue;
            }
            let unserved: Vec<&Spanned<Listener>> = listeners.iter().filter(same).collect();
            let is_served =
                |one: &Spanned<Listener>| !balancer.leads_nowhere(cx, one.forward.port, Reason::Listener);
            if !listeners.iter().any(is_served) || balancer.needs(cx, &unserved) {
                findings.push(finding.help(format!("publish {socket} on {targets}")));
                continue;
            }
            let rules: BTreeSet<Span> =
                unserved.iter().flat_map(|one| balancer.rules_only_for(cx, one.listen.port, port)).collect();
            let listeners = unserved.iter().map(|listener| listener.span);
            findings.push(
                finding
                    .help(format!("publish {socket} on {targets}, or remove the listener and its rules"))
                    .suggest(listeners.chain(rules).map(|span| Edit::Remove { span }).collect()),
            );
        }
    }
}

/// Returns the targets' inbound rules for `port` that no flow uses.
fn rules_for<'a>(
    cx: &'a Context<'_>,
    balancer: &Balancer<'_>,
    port: u16,
) -> impl Iterator<Item = Span> + use<'a> {
    let pools: BTreeSet<_> = balancer.is.targets.iter().map(|node| cx.topology[*node].pool).collect();
    let groups: BTreeSet<_> =
        pools.into_iter().flat_map(|pool| cx.policy.groups_of(Member::Pool(pool))).collect();
    let (protocol, range) = (balancer.protocol, PortRange::single(port).ok());
    let rules = cx.admission.rules().iter().filter(move |rule| {
        let is_for_it = range.is_some_and(|range| rule.traffic.admits(protocol, range));
        let used = matches!(rule.usage, Usage::Flows(_));
        rule.direction == Direction::Inbound && is_for_it && !used && groups.contains(&rule.group)
    });
    rules.filter_map(|rule| Some(Written::of(cx, rule)?.span))
}

/// Returns the service and host port, if container port `port` is published exactly once on the targets.
fn published_as<'a>(cx: &Context<'a>, balancer: &Balancer<'_>, port: u16) -> Option<(&'a Name, u16)> {
    let targets: BTreeSet<_> = balancer.is.targets.iter().collect();
    let here = |service: &&Service| service.placement.iter().any(|node| targets.contains(node));
    let mut all = cx.topology.services.iter().filter(here).flat_map(|service| {
        let own = service.publish.iter().filter(|publish| publish.protocol == balancer.protocol);
        own.filter_map(|publish| Some((&service.name, publish.host_port_of(port)?)))
    });
    all.next().filter(|_| all.next().is_none())
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn two_listeners_and_a_check_of_one_dead_port_are_one_finding() {
        let text = "\
load-balancers:
  front:
    targets: node
    health-check: TCP:9000
    listeners:
      - {listen: 80/tcp, forward: 9000/tcp}
      - {listen: 443/tcp, forward: 9000/tcp}
";
        let report = crate::validate(&complete(text));
        let own: Vec<_> =
            report.findings.iter().filter(|finding| finding.id == "listener-unserved").collect();
        assert_eq!(own.len(), 1);
        assert_eq!(own[0].labels.len(), 3);
        assert!(own[0].fix.is_none(), "a load balancer without a listener would be left");
        assert!(report.findings.iter().all(|finding| finding.id != "health-check-unanswered"));
    }

    #[test]
    fn a_port_published_on_loopback_does_not_serve_a_listener() {
        let found = |publish: &str| {
            let text = format!(
                "\
load-balancers:
  front:
    targets: node
    health-check: TCP:9000
    listeners:
      - {{listen: 80/tcp, forward: 9000/tcp}}
services:
  web: {{image: nginx:1.27.2, placement: node, publish: [\"{publish}\"]}}
"
            );
            let report = crate::validate(&complete(&text));
            assert!(report.topology.is_some(), "{report:#?}");
            report.findings.iter().any(|finding| finding.id == "listener-unserved")
        };
        assert!(found("127.0.0.1:9000:9000"));
        assert!(!found("9000:9000"));
    }

    #[test]
    fn a_process_in_the_hosts_network_serves_what_it_listens_on() {
        let text = "\
load-balancers:
  front:
    targets: node
    health-check: TCP:9000
    listeners:
      - {listen: 80/tcp, forward: 9000/tcp}
services:
  web: {image: nginx:1.27.2, placement: node, network: host, listen: [9000]}
";
        let report = crate::validate(&complete(text));
        assert!(report.findings.iter().all(|finding| finding.id != "listener-unserved"), "{report:#?}");
    }
}
