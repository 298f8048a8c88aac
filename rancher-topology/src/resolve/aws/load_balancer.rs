//! Checks the limits of Classic Load Balancers. Source: their API Reference and User Guide; each check names its
//! section.

use std::collections::{BTreeMap, BTreeSet};

use super::place;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, Spanned};
use crate::scalar::{ListenerPort, ListenerProtocol};
use crate::topology::{LoadBalancer, PoolId, Topology};

pub(super) fn refuse(
    topology: &Topology,
    balancer: &LoadBalancer,
    spec: &document::LoadBalancer,
    names_are_known: bool,
    overfull: &BTreeSet<PoolId>,
    diagnostics: &mut Vec<Diagnostic>,
) {
    name(balancer, diagnostics);
    subnets(topology, balancer, spec, names_are_known, diagnostics);
    room(topology, balancer, overfull, diagnostics);
    if balancer.kind.is_v2() {
        return super::load_balancer_v2::refuse(topology, balancer, spec, names_are_known, diagnostics);
    }
    idle_timeout(balancer, spec, diagnostics);
    proxy_protocol(spec, diagnostics);
    shared_ports(spec, diagnostics);
}

fn dashed(word: &str) -> bool {
    word.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-')
}

fn name(balancer: &LoadBalancer, diagnostics: &mut Vec<Diagnostic>) {
    let name = &balancer.name;
    if name.len() > 32 || !dashed(name) || name.ends_with('-') || name.starts_with("internal-") {
        diagnostics.push(
            Diagnostic::error(
                "aws-load-balancer-name",
                format!("`{name}` is not a valid load balancer name on AWS"),
                balancer.span,
            )
            .why(
                "a name has at most 32 letters, digits and hyphens, and must not begin with \
                 `internal-` or end in a hyphen (CreateLoadBalancer)",
            )
            .help("rename the load balancer"),
        );
    }
}

/// At most one subnet per zone (AttachLoadBalancerToSubnets).
fn subnets(
    topology: &Topology,
    balancer: &LoadBalancer,
    spec: &document::LoadBalancer,
    names_are_known: bool,
    diagnostics: &mut Vec<Diagnostic>,
) {
    // An unknown name has no id, so the names and ids would not line up.
    let names = spec.subnets.iter().filter(|_| names_are_known).flat_map(|names| names.iter());
    let mut first: BTreeMap<&str, Span> = BTreeMap::new();
    for (id, name) in balancer.subnets.iter().zip(names) {
        let Some(zone) = topology[*id].zone.as_deref() else { continue };
        let Some(other) = first.insert(zone, name.span) else { continue };
        diagnostics.push(
            Diagnostic::error(
                "aws-load-balancer-zones",
                format!("`{}` has two subnets in the same zone", balancer.name),
                name.span,
            )
            .here(format!("in {zone}"))
            .also(other, "in the same zone")
            .why("a load balancer can use only one subnet per zone (AttachLoadBalancerToSubnets)")
            .help("list one subnet per zone under `subnets`"),
        );
    }
}

/// Each subnet must be /27 or larger and have eight free addresses (User Guide, "Prepare your VPC"). Skips subnets that
/// were already reported as too small for AWS or for their nodes. A Network Load Balancer needs only the addresses.
fn room(
    topology: &Topology,
    balancer: &LoadBalancer,
    overfull: &BTreeSet<PoolId>,
    diagnostics: &mut Vec<Diagnostic>,
) {
    let is_overfull = |subnet| {
        let nodes = |pool: &PoolId| topology[*pool].nodes.iter();
        overfull.iter().flat_map(nodes).any(|node| topology[*node].subnet == subnet)
    };
    let longest = if *balancer.kind == document::LoadBalancerKind::Network { 28 } else { 27 };
    for id in balancer.subnets.iter() {
        let subnet = &topology[*id];
        if subnet.cidr.prefix_len() > 28 || is_overfull(*id) {
            continue;
        }
        let nodes = topology.nodes.iter().filter(|node| node.subnet == *id).count();
        let addresses = 1_usize << (32 - subnet.cidr.prefix_len());
        let free = addresses.saturating_sub(5).saturating_sub(nodes);
        if subnet.cidr.prefix_len() > longest || free < 8 {
            diagnostics.push(
                Diagnostic::error(
                    "aws-load-balancer-room",
                    format!("subnet `{}` has no room for `{}`", subnet.name, balancer.name),
                    subnet.span,
                )
                .here(format!("{} with {free} free addresses", subnet.cidr))
                .also(balancer.span, "uses the subnet")
                .why(format!("a load balancer needs a /{longest} or larger subnet with eight free addresses"))
                .help("enlarge the subnet, or list another subnet of the same zone under `subnets`"),
            );
        }
    }
}

/// ConnectionSettings: 1 to 4000 seconds.
fn idle_timeout(balancer: &LoadBalancer, spec: &document::LoadBalancer, diagnostics: &mut Vec<Diagnostic>) {
    let time = balancer.idle_timeout.milliseconds;
    if !time.is_multiple_of(1_000) || !(1_000..=4_000_000).contains(&time) {
        diagnostics.push(
            Diagnostic::error(
                "aws-idle-timeout",
                format!("`{}` cannot have an idle timeout of {}", balancer.name, *balancer.idle_timeout),
                place(spec.idle_timeout.as_ref(), balancer.span),
            )
            .why("a Classic Load Balancer accepts 1 to 4000 whole seconds (ConnectionSettings)")
            .help("write whole seconds up to an hour: `idle-timeout: 60s`"),
        );
    }
}

/// User Guide, "Configure proxy protocol support": TCP and SSL only. CreateLoadBalancerPolicy: letters, digits,
/// hyphens.
fn proxy_protocol(spec: &document::LoadBalancer, diagnostics: &mut Vec<Diagnostic>) {
    for listener in &spec.listeners {
        let Some(policy) = &listener.proxy_protocol else { continue };
        if matches!(listener.forward.protocol, ListenerProtocol::Http | ListenerProtocol::Https) {
            diagnostics.push(
                Diagnostic::error(
                    "aws-proxy-protocol",
                    format!("the PROXY protocol cannot be used with {}", listener.forward.value),
                    listener.forward.span,
                )
                .also(policy.span, "the policy")
                .why(
                    "a Classic Load Balancer sends the PROXY header only for TCP and SSL; HTTP \
                     requests get X-Forwarded-For",
                )
                .help("remove `proxy-protocol`, or forward to `PORT/tcp`"),
            );
        }
        if !dashed(policy) {
            diagnostics.push(
                Diagnostic::error(
                    "aws-policy-name",
                    format!("`{}` is not a valid load balancer policy name on AWS", policy.value),
                    policy.span,
                )
                .why("a policy name has only letters, digits and hyphens (CreateLoadBalancerPolicy)")
                .help("rename the policy, for example to `front-proxy`"),
            );
        }
    }
}

/// Listeners that share a target port must agree on its encryption (Listener, `InstanceProtocol`).
fn shared_ports(spec: &document::LoadBalancer, diagnostics: &mut Vec<Diagnostic>) {
    let mut first: BTreeMap<u16, &Spanned<ListenerPort>> = BTreeMap::new();
    for listener in &spec.listeners {
        let forward = &listener.forward;
        let other = *first.entry(forward.port).or_insert(forward);
        if other.protocol.needs_certificate() != forward.protocol.needs_certificate() {
            diagnostics.push(
                Diagnostic::error(
                    "aws-instance-protocol",
                    format!(
                        "{} and {} use the same target port with and without TLS",
                        forward.value, other.value
                    ),
                    forward.span,
                )
                .also(other.span, "the other listener")
                .why(
                    "listeners that share a target port must agree on its encryption (Listener, \
                     InstanceProtocol)",
                )
                .help("use the same protocol for both, or forward to different ports"),
            );
        }
    }
}
