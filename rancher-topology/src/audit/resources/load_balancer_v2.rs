//! The expected listeners, rules and target groups of application and network load balancers.

use super::fact::{Fact, ResourceKind, Value};
use super::model::{ExpectedResource, ExpectedValue, assumed, known, stated, words};
use crate::topology::{AwsAction, LoadBalancer, TargetGroup, Topology};

/// The value of the group's tag `Name`.
fn name(balancer: &LoadBalancer, group: &TargetGroup) -> String {
    format!("{}:{}", balancer.name, group.key())
}

pub(super) fn facts(balancer: &LoadBalancer) -> [(Fact, ExpectedValue); 4] {
    let (mut listeners, mut rules, mut policies) = (Vec::new(), Vec::new(), Vec::new());
    for own in &balancer.listeners {
        let listen = own.listen;
        listeners.push(match own.default_group() {
            Some(group) => format!("{listen} forwards to `{}`", name(balancer, group)),
            None if own.redirect.is_none() => format!("{listen} answers with 404"),
            None => format!("{listen} redirects to {}", own.forward),
        });
        policies.extend(own.tls_policy.as_deref().map(|policy| format!("{listen} {policy}")));
        for rule in own.aws_rules() {
            let number = rule.priority;
            let action = match rule.action {
                AwsAction::Forward(group) => format!("forwards to `{}`", name(balancer, group)),
                AwsAction::Redirect(host) => format!("redirects to {listen} with the host {host}"),
                AwsAction::Respond(status) => format!("answers with {status}"),
            };
            let mut sources: Vec<String> = rule.sources.iter().map(ToString::to_string).collect();
            sources.sort();
            let condition = [rule.hosts, rule.paths, sources].concat().join(" ");
            rules.push(format!("{listen} rule {number} for {condition} {action}"));
        }
    }
    [
        (Fact::Listeners, stated(words(listeners))),
        (Fact::ListenerRules, stated(words(rules))),
        (Fact::TlsPolicies, stated(words(policies))),
        (Fact::DeletionProtection, assumed(Value::Flag(true))),
    ]
}

pub(super) fn target_groups(topology: &Topology) -> Vec<ExpectedResource> {
    let mut all = Vec::new();
    for balancer in topology.load_balancers.iter().filter(|own| own.kind.is_v2()) {
        for listener in &balancer.listeners {
            all.extend(listener.target_groups.iter().map(|group| {
                let facts = [
                    (Fact::Forward, stated(Value::Word(group.forward.to_string()))),
                    (Fact::Targets, stated(words(group.targets.iter().map(|node| &topology[*node].name)))),
                    (Fact::HealthCheck, known(&group.health_check, |check| Value::Word(check.to_string()))),
                    (
                        Fact::DrainingTimeout,
                        known(&balancer.drain_timeout, |time| {
                            Value::Word((time.milliseconds / 1_000).to_string())
                        }),
                    ),
                    (
                        Fact::ClientAddress,
                        known(&listener.preserve_client_address, |flag| Value::Flag(*flag)),
                    ),
                    (Fact::ProxyProtocol, stated(Value::Flag(listener.proxy_protocol.is_some()))),
                ];
                ExpectedResource {
                    kind: ResourceKind::TargetGroup,
                    name: name(balancer, group),
                    facts: facts.into(),
                }
            }));
        }
    }
    all
}
