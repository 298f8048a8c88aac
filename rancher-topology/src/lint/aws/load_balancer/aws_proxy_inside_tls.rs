//! A PROXY policy on a target port that uses TLS.

use crate::diagnostic::Severity;
use crate::lint::load_balancer::balancers;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::ListenerProtocol;

pub(super) const LINT: Lint = Lint {
    id: "aws-proxy-inside-tls",
    severity: Severity::Warning,
    summary: "A load balancer sends the PROXY header inside the TLS connection to its targets.",
    reason: "If a Classic Load Balancer uses TLS to its targets, it writes the PROXY header into the encrypted stream. \
             HAProxy, nginx and most other servers expect the header before the handshake. They get a TLS hello \
             instead and close the connection. With TCP passthrough, the header comes first.",
    source: "PROXY protocol specification, section 2: the header is the first thing that is sent; GOV.UK PaaS, \
             architecture decision record 009.",
    bad: on_aws!(
        "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: TCP:8443
    listeners:
      - {listen: 443/ssl, forward: 8443/ssl, certificate: front, proxy-protocol: front-proxy}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8443:8443]}
security-groups:
  balancer:
    inbound:
      - {port: 443/tcp, from: internet, purpose: people}
  nodes:
    inbound:
      - {port: 8443/tcp, from: balancer, purpose: requests}
"
    ),
    good: on_aws!(
        "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: TCP:8443
    listeners:
      - {listen: 443/tcp, forward: 8443/tcp, proxy-protocol: front-proxy}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8443:8443]}
security-groups:
  balancer:
    inbound:
      - {port: 443/tcp, from: internet, purpose: people}
  nodes:
    inbound:
      - {port: 8443/tcp, from: balancer, purpose: requests}
"
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for balancer in balancers(cx).filter(|balancer| !balancer.is.kind.is_v2()) {
        for listener in &balancer.declared.listeners {
            let Some(policy) = &listener.proxy_protocol else { continue };
            if listener.forward.protocol != ListenerProtocol::Ssl {
                continue;
            }
            let port = listener.forward.port;
            findings.push(
                LINT.finding(format!("the PROXY header for port {port} is sent inside TLS"), listener.forward.span)
                    .here("the load balancer encrypts here")
                    .also(policy.span, "this policy puts the header into the encrypted stream")
                    .why("most servers expect the header before the handshake, and close the connection without it")
                    .help(format!(
                        "use TCP passthrough: `listen: {}/tcp, forward: {port}/tcp`",
                        listener.listen.port
                    )),
            );
        }
    }
}
