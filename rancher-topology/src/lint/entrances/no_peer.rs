//! A rule without a peer.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "no-peer",
    severity: Severity::Error,
    summary: "A rule has no source or destination.",
    reason: "The rule allows no traffic, so the intended clients are blocked. AWS rejects a rule without a source.",
    source: "AWS, AuthorizeSecurityGroupIngress: `InvalidParameterValue`.",
    bad: "\
services:
  web: {image: nginx:1.27.2, placement: node, publish: [80:80]}
  api: {image: api:1.4.2, placement: node, traffic-to: web}
security-groups:
  nodes:
    inbound:
      - {port: 80/tcp, from: [], purpose: web}
",
    good: "\
services:
  web: {image: nginx:1.27.2, placement: node, publish: [80:80]}
  api: {image: api:1.4.2, placement: node, traffic-to: web}
security-groups:
  nodes:
    inbound:
      - {port: 80/tcp, from: self, purpose: web}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
