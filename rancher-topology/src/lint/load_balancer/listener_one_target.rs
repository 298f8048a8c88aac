//! A listener that only one of several targets serves.

use super::parts;
use crate::diagnostic::Severity;
use crate::flow::{FlowEndpoint, Reason};
use crate::lint::placement::has_own_data;
use crate::lint::{Context, Findings, Found, Lint};
use crate::topology::ServiceId;

pub(super) const LINT: Lint = Lint {
    id: "listener-one-target",
    severity: Severity::Warning,
    summary: "Only one of a load balancer's targets serves a listener's port.",
    reason: "The load balancer marks the other targets unhealthy and sends all traffic to one node. The setup looks \
             redundant, but the listener stops working when that node fails.",
    source: "User Guide for Classic Load Balancers, \"Health checks for the instances\": requests go to healthy \
             instances only.",
    bad: "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
services:
  web: {image: nginx:1.27.2, placement: node-1, publish: [8080:8080]}
security-groups:
  balancer:
    inbound:
      - {port: 80/tcp, from: internet, purpose: people}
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
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for balancer in parts(cx) {
        let targets = balancer.is.targets.len();
        let healthy = balancer.served_on(cx, balancer.is.health_check.port, Reason::HealthCheck);
        for (position, listener) in balancer.declared.listeners.iter().enumerate() {
            let port = listener.forward.port;
            let reported =
                balancer.declared.listeners.iter().take(position).any(|other| other.forward.port == port);
            let served = balancer.served_on(cx, port, Reason::Listener);
            // `listener-partly-served` reports healthy targets without the port, and `single-instance` reports
            // `scale: 1`.
            let (false, Some(only), 1, true) =
                (reported, served.first(), served.len(), healthy.is_subset(&served))
            else {
                continue;
            };
            let is_alone = |service: ServiceId| {
                cx.topology[service].scale.is_some() || has_own_data(cx.topology, service)
            };
            let is_meant = balancer
                .towards(cx, port, Reason::Listener)
                .any(|flow| matches!(flow.server, FlowEndpoint::Service(service) if is_alone(service)));
            if targets < 2 || is_meant {
                continue;
            }
            let node = &cx.topology[*only].name;
            let message =
                format!("only one of {targets} targets of `{}` serves port {port}", balancer.is.name);
            findings.push(
                LINT.finding(message, listener.forward.span)
                    .here(format!("only `{node}` serves this port"))
                    .why(format!(
                        "the listener stops working when `{node}` fails, even if the other targets are up"
                    ))
                    .help("run the service on every target"),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    fn found(targets: &str, service: &str, check: &str) -> Vec<&'static str> {
        let text = format!(
            "\
load-balancers:
  front:
    targets: {targets}
    health-check: {check}
    listeners:
      - {{listen: 80/tcp, forward: 8080/tcp}}
      - {{listen: 81/tcp, forward: 8080/tcp}}
services:
  web: {{image: 'a:1', publish: ['8080:8080'], {service}}}
  other: {{image: 'a:1', publish: ['9090:9090'], placement: node}}
"
        );
        let report = crate::validate(&complete(&text));
        assert!(report.topology.is_some(), "{report:#?}");
        let all = report.findings.iter().map(|finding| finding.id);
        all.filter(|id| id.starts_with("listener-") || *id == "single-instance").collect()
    }

    #[test]
    fn each_cause_is_reported_by_one_lint() {
        assert_eq!(found("node", "placement: node-1", "TCP:8080"), ["listener-one-target"]);
        assert_eq!(found("node", "placement: node-1", "TCP:9090"), ["listener-partly-served"]);
        assert_eq!(found("node", "placement: node, scale: 1", "TCP:8080"), ["single-instance"]);
        assert_eq!(found("node", "placement: node-1, volumes: '/srv/a:/data'", "TCP:8080"), [""; 0]);
    }

    #[test]
    fn a_single_declared_target_or_two_serving_targets_are_not_reported() {
        assert_eq!(found("node-1", "placement: node-1", "TCP:8080"), Vec::<&str>::new());
        assert_eq!(found("node", "placement: [node-1, node-2]", "TCP:8080"), Vec::<&str>::new());
    }
}
