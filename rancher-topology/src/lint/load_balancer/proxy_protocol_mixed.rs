//! Two listeners with the same target port, one with a PROXY policy and one without.

use super::parts;
use crate::diagnostic::{Edit, Severity};
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "proxy-protocol-mixed",
    severity: Severity::Error,
    summary: "Two listeners forward to the same port, but only one has a PROXY policy.",
    reason: "A PROXY policy applies to the target port, so connections from both listeners get the header. A server \
             that expects the header rejects connections without it. Any other server reads it as the first line of a \
             request. The two listeners therefore cannot both work as declared.",
    source: "AWS, SetLoadBalancerPoliciesForBackendServer: `InstancePort`; PROXY protocol specification, section 2: a \
             receiver must not guess whether the header is there.",
    bad: "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: TCP:8080
    listeners:
      - {listen: 80/tcp, forward: 8080/tcp, proxy-protocol: front-proxy}
      - {listen: 443/tcp, forward: 8080/tcp}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8080:8080]}
security-groups:
  balancer:
    inbound:
      - {port: 80/tcp, from: internet, purpose: people}
      - {port: 443/tcp, from: internet, purpose: people}
  nodes:
    inbound:
      - {port: 8080/tcp, from: balancer, purpose: requests}
",
    good: "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: TCP:8080
    listeners:
      - {listen: 80/tcp, forward: 8080/tcp, proxy-protocol: front-proxy}
      - {listen: 443/tcp, forward: 8080/tcp, proxy-protocol: front-proxy}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8080:8080]}
security-groups:
  balancer:
    inbound:
      - {port: 80/tcp, from: internet, purpose: people}
      - {port: 443/tcp, from: internet, purpose: people}
  nodes:
    inbound:
      - {port: 8080/tcp, from: balancer, purpose: requests}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for balancer in parts(cx) {
        for listener in &balancer.declared.listeners {
            let port = listener.forward.port;
            let (Some(policy), None) = (balancer.policy_on(port), &listener.proxy_protocol) else { continue };
            let message = if balancer.is.kind.is_v2() || balancer.is.haproxy.is_some() {
                format!("port {port} gets connections with and without a PROXY header")
            } else {
                format!("this listener gets another listener's PROXY policy: both forward to port {port}")
            };
            findings.push(
                LINT.finding(message, listener.forward.span)
                    .here("declared without a PROXY policy")
                    .also(
                        policy.span,
                        format!("this policy applies to target port {port}, not to a single listener"),
                    )
                    .why("a server expects the header either on all connections to a port or on none")
                    .help(format!(
                        "write `proxy-protocol: {}` here, or forward to a separate port",
                        policy.value
                    ))
                    .suggest(vec![Edit::set(Some(listener.span), ["proxy-protocol"], policy.value.as_str())]),
            );
        }
    }
}
