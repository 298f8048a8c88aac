//! A load balancer whose default idle timeout cuts the sessions of a product.

use crate::diagnostic::Severity;
use crate::document::LoadBalancerKind;
use crate::lint::load_balancer::balancers;
use crate::lint::{Context, Findings, Found, Lint, edit};
use crate::product::long_sessions;
use crate::scalar::Duration;

pub(super) const LINT: Lint = Lint {
    id: "product-idle-timeout",
    severity: Severity::Warning,
    summary: "A load balancer's default idle timeout closes database sessions.",
    reason: "A load balancer closes a connection that is idle for its `idle-timeout`. The default suits web requests. \
             Pooled connections, slow queries and watches are idle for much longer, and fail with a lost connection. \
             HAProxy in front of a service with `product` uses the product's timeout by default. The lint accepts any \
             explicit `idle-timeout`.",
    source: "HAProxy, \"Configuration Manual\", timeout client; `idle-timeout` in the ports of each product.",
    bad: "\
services:
  db: {image: mysql:8.4.3, placement: node, command: [--gtid-mode=ON], publish: [3306:3306], volumes: \"db:/var/lib/mysql\"}
load-balancers:
  sql: {targets: node, groups: balancer, scheme: internal, health-check: \"TCP:3306\", listeners: [{listen: 3306/tcp, forward: 3306/tcp}]}
security-groups:
  balancer: {inbound: [{port: 3306/tcp, from: 10.0.1.0/24, purpose: applications}]}
  nodes: {inbound: [{port: 3306/tcp, from: balancer, purpose: queries}]}
",
    good: "\
services:
  db: {image: mysql:8.4.3, placement: node, command: [--gtid-mode=ON], publish: [3306:3306], volumes: \"db:/var/lib/mysql\"}
load-balancers:
  sql: {targets: node, groups: balancer, scheme: internal, health-check: \"TCP:3306\", idle-timeout: 1h, listeners: [{listen: 3306/tcp, forward: 3306/tcp}]}
security-groups:
  balancer: {inbound: [{port: 3306/tcp, from: 10.0.1.0/24, purpose: applications}]}
  nodes: {inbound: [{port: 3306/tcp, from: balancer, purpose: queries}]}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// A time that every load balancer of AWS accepts.
const MOST_ON_AWS: Duration = Duration { milliseconds: 3_600_000 };

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for balancer in balancers(cx).filter(|balancer| balancer.is.idle_timeout.is_assumed()) {
        let (name, now) = (&balancer.is.name, *balancer.is.idle_timeout);
        let longest = long_sessions(cx.topology, &balancer.is).into_iter().max();
        let Some((idle, id)) = longest.filter(|(idle, _)| *idle > now) else { continue };
        let idle = if *balancer.is.kind == LoadBalancerKind::Haproxy { idle } else { idle.min(MOST_ON_AWS) };
        let service = &cx.topology[id].name;
        findings.push(
            LINT.finding(
                format!("`{name}` closes idle sessions of `{service}` after {now}"),
                balancer.is.span,
            )
            .why("pooled connections and slow queries then fail with a lost connection")
            .help(format!("write `idle-timeout: {idle}`"))
            .suggest(vec![edit::set(["load-balancers", name], "idle-timeout", idle.to_string())]),
        );
    }
}
