//! Checks the limits of Application and Network Load Balancers. Each check names its source in their API or User Guides.

use super::{client_address, names_place, zones_of};
use crate::diagnostic::Diagnostic;
use crate::document::{self, LoadBalancerKind};
use crate::topology::{LoadBalancer, Topology};

pub(super) fn refuse(
    topology: &Topology,
    balancer: &LoadBalancer,
    spec: &document::LoadBalancer,
    names_are_known: bool,
    diagnostics: &mut Vec<Diagnostic>,
) {
    let is_application = *balancer.kind == LoadBalancerKind::Application;
    if is_application
        && names_are_known
        && zones_of(topology, &balancer.subnets).is_some_and(|zones| zones.len() < 2)
    {
        diagnostics.push(
            Diagnostic::error(
                "aws-load-balancer-zones",
                format!("`{}` needs subnets in two zones", balancer.name),
                names_place(spec.subnets.as_ref(), balancer.span),
            )
            .why("AWS requires two zones for an Application Load Balancer (CreateLoadBalancer)")
            .help("add a subnet in another zone; it needs no nodes"),
        );
    }
    // LoadBalancerAttribute, ListenerAttribute and TargetGroupAttribute.
    let idle = if is_application { (1, 4_000) } else { (60, 6_000) };
    for (key, time, (least, most)) in
        [("idle-timeout", &spec.idle_timeout, idle), ("drain-timeout", &spec.drain_timeout, (0, 3_600))]
    {
        let Some(time) = time else { continue };
        if !time.milliseconds.is_multiple_of(1_000) || !(least..=most).contains(&(time.milliseconds / 1_000))
        {
            diagnostics.push(
                Diagnostic::error(
                    "aws-load-balancer-limit",
                    format!("`{}` cannot have `{key}: {}`", balancer.name, time.value),
                    time.span,
                )
                .help(format!("write whole seconds from {least} to {most}")),
            );
        }
    }
    quotas(balancer, diagnostics);
    for listener in &spec.listeners {
        settings(listener, is_application, diagnostics);
        super::super::listener_rules::refuse(&listener.rules, true, diagnostics);
    }
    if names_are_known && !is_application {
        client_address::refuse(topology, balancer, diagnostics);
    }
}

/// "Quotas for your Application Load Balancers", and the same page for Network Load Balancers with cross-zone balancing.
fn quotas(balancer: &LoadBalancer, diagnostics: &mut Vec<Diagnostic>) {
    let listeners = || balancer.listeners.iter();
    let targets = if *balancer.kind == LoadBalancerKind::Application { 1_000 } else { 500 };
    for (what, count, most) in [
        ("listeners", listeners().len(), 50),
        ("rules", listeners().map(|own| own.aws_rules().len()).sum(), 100),
        (
            "extra certificates",
            listeners().map(|own| own.extra_certificates.len() + own.issued().len().saturating_sub(1)).sum(),
            25,
        ),
        ("target groups", balancer.target_groups().count(), 100),
        (
            "targets in its target groups",
            balancer.target_groups().map(|own| own.targets.len()).sum(),
            targets,
        ),
    ] {
        if count > most {
            diagnostics.push(
                Diagnostic::error(
                    "aws-load-balancer-limit",
                    format!("`{}` has {count} {what}", balancer.name),
                    balancer.span,
                )
                .why(format!("the quota of AWS is {most}"))
                .help(if balancer.name.as_str() == document::LoadBalancer::SITES {
                    "for some services, replace `domain` by a listener of a second load balancer"
                } else {
                    "move some of them to a second load balancer"
                }),
            );
        }
    }
}

fn settings(spec: &document::Listener, is_application: bool, diagnostics: &mut Vec<Diagnostic>) {
    if let Some(policy) = spec.tls_policy.as_ref().filter(|policy| !policy.starts_with("ELBSecurityPolicy-"))
    {
        diagnostics.push(Diagnostic::error("aws-policy-name", format!("`{}` is not a TLS policy of AWS", policy.value), policy.span).help("write a name from `aws elbv2 describe-ssl-policies`, such as `ELBSecurityPolicy-TLS13-1-3-2021-06`"));
    }
    if let Some(version) =
        spec.proxy_protocol.as_ref().filter(|version| !is_application && !version.eq_ignore_ascii_case("v2"))
    {
        diagnostics.push(Diagnostic::error("aws-policy-name", "a network load balancer has no named PROXY policies", version.span)
            .why("it sends the binary version 2 of the header, also in health checks; a classic one sends version 1")
            .help("write `proxy-protocol: v2`, and check that the server accepts that version"));
    }
    for name in spec.extra_certificates.iter().filter(|name| spec.certificate.as_ref() == Some(name)) {
        diagnostics.push(
            Diagnostic::error(
                "listener-certificate",
                format!("`{}` is already the listener's `certificate`", name.value),
                name.span,
            )
            .help("remove it from `extra-certificates`"),
        );
    }
}
