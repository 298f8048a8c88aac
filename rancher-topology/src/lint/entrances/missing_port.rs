//! A connection without a port.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "missing-port",
    severity: Severity::Error,
    summary: "A connection to the internet or to a pool names no port.",
    reason: "A service declares its listening ports, but the internet and the nodes of a pool do not. Without a port, \
             the rule for the connection would have to allow all traffic.",
    source: "The topology file itself, `traffic-to`.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, traffic-to: internet}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, traffic-to: \"internet:443\"}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
