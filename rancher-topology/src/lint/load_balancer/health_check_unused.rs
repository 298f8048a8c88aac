//! A `health-check` of HAProxy that applies to no target.

use std::collections::BTreeSet;

use super::balancers;
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

macro_rules! with_check {
    ($check:literal) => {
        concat!(
            "\
security-groups: {}
nodes:
  node: {hosts: {node: 10.0.1.10}, os: debian-13, engine: docker-29}
load-balancers:
  sites: {health-check: \"",
            $check,
            "\"}
services:
  web: {image: web:1.4.2, domain: shop.example.com, listen: 3000, health: /up}
"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "health-check-unused",
    severity: Severity::Warning,
    summary: "The `health-check` of a load balancer or listener of the kind `haproxy` applies to no target.",
    reason: "The `health-check` of the load balancer `sites` replaces the check of each site whose service uses the \
             checked port. Any other rule uses its own `health-check`, or a TCP check. If that leaves no target for the \
             configured check, HAProxy never runs it.",
    source: "HAProxy Configuration Manual, `option httpchk`: a check belongs to one backend.",
    bad: with_check!("TCP:8080"),
    good: with_check!("TCP:3000"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for balancer in balancers(cx).filter(|balancer| balancer.is.haproxy.is_some()) {
        let mut written = Vec::from_iter(&balancer.declared.health_check);
        let mut used = Vec::new();
        for listener in &balancer.declared.listeners {
            written.extend(&listener.health_check);
            used.extend(listener.rules.iter().filter_map(|rule| rule.health_check.as_ref()));
            if listener.stated_forward().is_some() {
                let inherited =
                    balancer.declared.health_check.as_ref().filter(|_| listener.targets.is_none());
                used.extend(listener.health_check.as_ref().or(inherited));
            }
        }
        let ports: BTreeSet<u16> = balancer.is.target_groups().map(|group| group.forward.port).collect();
        let ports: Vec<String> = ports.iter().map(ToString::to_string).collect();
        // A check that was copied into the rule of a site keeps its location.
        for check in written.into_iter().filter(|check| used.iter().all(|copy| copy.span != check.span)) {
            findings.push(
                LINT.finding(format!("`health-check: {}` has no effect", check.value), check.span)
                    .why(format!("the targets on {} use other health checks", ports.join(", ")))
                    .help("for a site, write the port in its service's `listen`. For another rule, write `health-check` in the rule"),
            );
        }
    }
}
