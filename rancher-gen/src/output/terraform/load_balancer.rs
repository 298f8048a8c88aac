//! Load balancers: the settings of all kinds, and the listeners, targets and policies of a classic one.

use std::collections::BTreeSet;

use indexmap::IndexMap;
use rancher_topology::Topology;
use rancher_topology::document::Scheme;
use rancher_topology::policy::Member;
use rancher_topology::scalar::Name;
use rancher_topology::topology::{self, LoadBalancerId, NodeId, PoolId};
use serde::Serialize;

use super::assumed::{Assumed, assumed};
use super::label::{address, aligned, label, variable};
use super::{groups_of, heading, load_balancer_v2, names_of};
use crate::output::Context;
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

/// The TLS policy of every listener that terminates TLS: TLS 1.2 only, without the ciphers of older versions.
///
/// AWS's default is `ELBSecurityPolicy-2016-08`, which accepts TLS 1.0. A Classic Load Balancer has no policy with TLS 1.3.
/// Source: User Guide for Classic Load Balancers, "Predefined SSL security policies" (December 2026).
const TLS_POLICY: &str = "ELBSecurityPolicy-TLS-1-2-2017-01";

#[derive(Serialize)]
pub(super) struct LoadBalancer {
    /// The resource type.
    resource: Raw,
    v2: Option<load_balancer_v2::Parts>,
    /// True if the file has `kind`. A classic load balancer then gets a guard for a former one of another kind.
    states_kind: bool,
    label: Raw,
    name: String,
    heading: String,
    host_name: String,
    internal: bool,
    subnets: Vec<String>,
    groups: Vec<Raw>,
    existing_groups: Vec<String>,
    health_check: String,
    idle_timeout: u64,
    listeners: Vec<Listener>,
    tls_policy: &'static str,
    /// The listeners that terminate TLS, by their port.
    tls_listeners: Vec<(Raw, Listener)>,
    targets: Vec<Target>,
    certificates: Vec<Certificate>,
    policies: Vec<Policy>,
    /// The policy names for each target port. A port can have several.
    ports: Vec<(Raw, Vec<String>)>,
    assumed: Vec<Assumed>,
}

#[derive(Serialize, Clone)]
struct Listener {
    lb_port: u16,
    lb_protocol: &'static str,
    instance_port: u16,
    instance_protocol: &'static str,
    certificate: Option<Raw>,
    /// The domain of a certificate that Terraform requests.
    domain: Option<String>,
}

/// All nodes of a pool, or one of them.
#[derive(Serialize)]
struct Target {
    pool: Raw,
    node: Option<String>,
}

/// A variable that holds a certificate's ARN.
#[derive(Serialize, Clone)]
pub(super) struct Certificate {
    variable: Raw,
    description: String,
}

/// A PROXY protocol policy and its target ports.
#[derive(Serialize)]
struct Policy {
    name: String,
    ports: Vec<u16>,
}

impl LoadBalancer {
    pub(super) fn has_policies(&self) -> bool {
        self.v2.is_none() && !self.policies.is_empty()
    }
}

pub(super) fn view(cx: &Context<'_>, id: LoadBalancerId) -> Result<LoadBalancer, Unquotable> {
    let topology = cx.topology;
    let balancer = &topology[id];
    let mut ports: IndexMap<u16, Vec<String>> = IndexMap::new();
    let mut policies: IndexMap<&Name, Vec<u16>> = IndexMap::new();
    for listener in &balancer.listeners {
        let Some(policy) = &listener.proxy_protocol else { continue };
        let own = policies.entry(policy).or_default();
        if !own.contains(&listener.forward.port) {
            own.push(listener.forward.port);
            ports.entry(listener.forward.port).or_default().push(policy.to_string());
        }
    }
    let keys: Vec<String> = ports.keys().map(ToString::to_string).collect();
    let keys = aligned(keys.iter().map(String::as_str))?;
    let listeners: Vec<Listener> = balancer.listeners.iter().map(listener).collect();
    let tls = listeners.iter().filter(|listener| listener.certificate.is_some() || listener.domain.is_some());
    let tls_ports: Vec<String> = tls.clone().map(|listener| listener.lb_port.to_string()).collect();
    let tls_ports = aligned(tls_ports.iter().map(String::as_str))?;
    Ok(LoadBalancer {
        resource: Raw::word(resource(balancer)),
        v2: balancer.kind.is_v2().then(|| load_balancer_v2::parts(topology, balancer)).transpose()?,
        states_kind: !balancer.kind.is_assumed(),
        label: label(&balancer.name),
        name: balancer.name.to_string(),
        heading: heading(&balancer.name, balancer.title.as_ref()),
        host_name: balancer.host_name(&topology.network),
        internal: *balancer.scheme == Scheme::Internal,
        subnets: names_of(topology, &balancer.subnets),
        groups: groups_of(cx, Member::LoadBalancer(id)),
        existing_groups: super::existing::groups_of(cx, Member::LoadBalancer(id)),
        health_check: balancer.health_check.to_string(),
        idle_timeout: balancer.idle_timeout.milliseconds / 1_000,
        tls_policy: TLS_POLICY,
        tls_listeners: tls_ports.into_iter().zip(tls.cloned()).collect(),
        listeners,
        targets: targets(topology, &balancer.targets),
        certificates: distinct(std::slice::from_ref(balancer)),
        policies: policies
            .into_iter()
            .map(|(name, ports)| Policy { name: name.to_string(), ports })
            .collect(),
        ports: keys.into_iter().zip(ports.into_values()).collect(),
        assumed: assumed([
            ("internal", balancer.scheme.origin),
            ("subnets", balancer.subnets.origin),
            (
                "health_check",
                if balancer.kind.is_v2() { topology::Origin::Stated } else { balancer.health_check.origin },
            ),
            ("idle_timeout", balancer.idle_timeout.origin),
        ]),
    })
}

fn resource(balancer: &topology::LoadBalancer) -> &'static str {
    if balancer.kind.is_v2() { "aws_lb" } else { "aws_elb" }
}

/// Returns the address of each domain's load balancer.
pub(super) fn domain_targets(topology: &Topology) -> Result<Vec<(Raw, Raw)>, Unquotable> {
    let domains = topology.domains();
    let targets = domains.iter().map(|(name, (_, balancer))| {
        let address = address(resource(balancer), &balancer.name, None);
        Ok((name.as_str(), Raw::quoted(Format::Hcl, &[Piece::Checked(&address)])?))
    });
    super::map(targets.collect::<Result<Vec<_>, Unquotable>>()?.into_iter())
}

/// Returns one variable per certificate.
pub(super) fn certificates(topology: &Topology) -> Vec<Certificate> {
    distinct(&topology.load_balancers)
}

fn distinct(balancers: &[topology::LoadBalancer]) -> Vec<Certificate> {
    let names: BTreeSet<&Name> = balancers
        .iter()
        .flat_map(|balancer| &balancer.listeners)
        .flat_map(|listener| listener.certificate.iter().chain(&listener.extra_certificates))
        .collect();
    names
        .into_iter()
        .map(|name| Certificate {
            variable: variable(name),
            description: if balancers.iter().all(|own| own.kind.is_v2()) { format!("The ARN of the certificate {name} in ACM or IAM, for the TLS listeners.") } else { format!(
                "The ARN of the certificate {name} in ACM or IAM, for the TLS listeners. Changing the ARN briefly \
                 closes these listeners: renew or reimport the certificate under the same ARN instead."
) },
        })
        .collect()
}

fn listener(listener: &topology::Listener) -> Listener {
    Listener {
        lb_port: listener.listen.port,
        lb_protocol: listener.listen.protocol.as_str(),
        instance_port: listener.forward.port,
        instance_protocol: listener.forward.protocol.as_str(),
        certificate: listener.certificate.as_ref().map(variable),
        domain: listener.issued().first().map(|domain| domain.name.to_string()),
    }
}

/// Groups the targets by pool. A whole pool is one target, so adding a node to it does not change the result.
fn targets(topology: &Topology, nodes: &[NodeId]) -> Vec<Target> {
    let mut pools: IndexMap<PoolId, Vec<NodeId>> = IndexMap::new();
    for node in nodes {
        pools.entry(topology[*node].pool).or_default().push(*node);
    }
    let mut targets = Vec::new();
    for (pool, nodes) in pools {
        let pool = &topology[pool];
        let whole = nodes.len() == pool.nodes.len();
        let single = |node: &NodeId| Some(topology[*node].name.to_string());
        let members = if whole { vec![None] } else { nodes.iter().map(single).collect() };
        targets.extend(members.into_iter().map(|node| Target { pool: label(&pool.name), node }));
    }
    targets
}
