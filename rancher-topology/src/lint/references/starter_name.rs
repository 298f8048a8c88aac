//! A starter whose systemd unit would collide with another unit.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "starter-name",
    severity: Severity::Error,
    summary: "A starter's name collides with another systemd unit or Compose project.",
    reason: "A starter's systemd unit and Compose project are named after it. Older versions of docker-compose keep \
             only the letters and digits of a project name. Two projects with the same name remove each other's \
             containers.",
    source: "docker-compose before 1.21, `normalize_name`.",
    bad: "\
starters:
  firewall: {service: manager, because: It schedules them}
services:
  manager: {image: manager:1.0.3, placement: node}
  worker: {image: worker:2.1.0, placement: node, started-by: firewall}
",
    good: "\
starters:
  scheduler: {service: manager, because: It schedules them}
services:
  manager: {image: manager:1.0.3, placement: node}
  worker: {image: worker:2.1.0, placement: node, started-by: scheduler}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
