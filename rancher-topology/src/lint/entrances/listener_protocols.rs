//! A listener with incompatible front-end and back-end protocols.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "listener-protocols",
    severity: Severity::Error,
    summary: "A listener's `listen` and `forward` protocols are incompatible.",
    reason: "A load balancer forwards either connections (tcp, ssl) or requests (http, https). It cannot \
             convert between the two. The kind `application` forwards only requests, and the kind `network` only \
             connections and UDP.",
    source: "User Guide for Classic Load Balancers, \"Listener configurations\".",
    bad: "\
load-balancers:
  front:
    targets: node
    groups: front
    health-check: TCP:80
    listeners:
      - {listen: 80/tcp, forward: 80/http}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [80:80]}
security-groups:
  nodes: {inbound: [{port: 80/tcp, from: front, purpose: web}]}
  front: {inbound: [{port: 80/tcp, from: 203.0.113.0/24, purpose: administrators}]}
",
    good: "\
load-balancers:
  front:
    targets: node
    groups: front
    health-check: TCP:80
    listeners:
      - {listen: 80/tcp, forward: 80/tcp}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [80:80]}
security-groups:
  nodes: {inbound: [{port: 80/tcp, from: front, purpose: web}]}
  front: {inbound: [{port: 80/tcp, from: 203.0.113.0/24, purpose: administrators}]}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
