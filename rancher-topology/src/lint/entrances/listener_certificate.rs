//! A listener whose certificate does not match its protocol.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "listener-certificate",
    severity: Severity::Error,
    summary: "A TLS listener has no certificate, or a listener without TLS has one.",
    reason: "A listener that terminates TLS needs a certificate, or the load balancer cannot be created. A certificate \
             on any other listener suggests that it was meant to terminate TLS.",
    source: "Elastic Load Balancing API, Listener: `SSLCertificateId`.",
    bad: "\
load-balancers:
  front:
    targets: node
    groups: front
    health-check: TCP:80
    listeners:
      - {listen: 443/ssl, forward: 80/tcp}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [80:80]}
security-groups:
  nodes: {inbound: [{port: 80/tcp, from: front, purpose: web}]}
  front: {inbound: [{port: 443/tcp, from: 203.0.113.0/24, purpose: administrators}]}
",
    good: "\
load-balancers:
  front:
    targets: node
    groups: front
    health-check: TCP:80
    listeners:
      - {listen: 443/ssl, forward: 80/tcp, certificate: front_certificate}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [80:80]}
security-groups:
  nodes: {inbound: [{port: 80/tcp, from: front, purpose: web}]}
  front: {inbound: [{port: 443/tcp, from: 203.0.113.0/24, purpose: administrators}]}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
