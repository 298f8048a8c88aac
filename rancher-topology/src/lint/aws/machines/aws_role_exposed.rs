//! A public service that can use its node's role, and through it secrets that are not its own.

use std::collections::BTreeSet;

use crate::diagnostic::{Severity, Span};
use crate::document::{Deploy, Scheme};
use crate::flow::{FlowEndpoint, Reason};
use crate::lint::{Context, Findings, Found, Lint};
use crate::policy::{Direction, Gates, Member, is_large, private};
use crate::scalar::Ports;
use crate::topology::{PoolId, ServiceId, ServiceNetwork};

pub(super) const LINT: Lint = Lint {
    id: "aws-role-exposed",
    severity: Severity::Warning,
    summary: "A public service can use its node's role to read secrets that are not its own.",
    reason: "Host processes, containers with `network: host`, and all containers of a pool with `containers: true` get \
             the role's credentials from the instance metadata. The role may read the secrets of every service on the \
             node. On a node that creates database users, it may also read the administrator's password. A single \
             vulnerability in a service that is reachable from the internet, directly or through a proxy, then exposes \
             these secrets.",
    source: "Amazon EC2 User Guide, \"Access instance metadata for an EC2 instance\" and \"IAM roles for Amazon EC2\".",
    bad: on_aws!(
        "\
security-groups:
  nodes: {inbound: [{port: 443/tcp, from: internet}]}
services:
  web: {image: \"web:1.4.2\", placement: node, network: host, listen: [443]}
  billing: {image: \"billing:2.0.1\", placement: node, environment: {API_KEY: {secret: API_KEY}}}
"
    ),
    good: on_aws!(
        "\
security-groups:
  nodes: {inbound: [{port: 443/tcp, from: internet}]}
services:
  web: {image: \"web:1.4.2\", placement: node, publish: [\"443:443\"]}
  billing: {image: \"billing:2.0.1\", placement: node, environment: {API_KEY: {secret: API_KEY}}}
"
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// A secret that a service could read through its node's role.
pub(super) struct Stake {
    pub(super) what: String,
    /// The change that takes the secret from the role.
    pub(super) remedy: String,
    span: Span,
}

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    for id in public_services(cx) {
        let service = &topology[id];
        let is_on_host = topology.is_in_host_network(id) && !service.is_in_pods();
        let pools: BTreeSet<PoolId> = service.placement.iter().map(|node| topology[*node].pool).collect();
        let mut open = pools.into_iter().filter(|pool| is_on_host || topology.metadata_hops(*pool) > 1);
        let Some((pool, stake)) = open.find_map(|pool| Some((pool, at_stake(cx, id, pool)?))) else {
            continue;
        };
        let otherwise = match (topology.metadata_hops(pool) > 1, is_on_host) {
            _ if is_on_host && !service.is_container() => "run the service in a container".to_owned(),
            (false, _) => "replace `network: host` with `publish`".to_owned(),
            (true, false) => format!("write `containers: false` under `access` of `{}`", topology[pool].name),
            (true, true) => "remove `network: host`, and `containers: true` under `access`".to_owned(),
        };
        findings.push(
            LINT.finding(format!("the public service `{}` can read {}", service.name, stake.what), service.span)
                .here("can use the role of its node")
                .also(stake.span, "the role may read this secret")
                .why("an attacker who takes over the service gets the role's credentials from the instance metadata")
                .help(format!("{}; or {otherwise}", stake.remedy)),
        );
    }
}

/// Returns the most valuable secret that the role of a pool's nodes may read, and that the service does not have.
pub(super) fn at_stake(cx: &Context<'_>, id: ServiceId, pool: PoolId) -> Option<Stake> {
    let topology = cx.topology;
    // With the playbook, the role may read no secret.
    if *topology.deploy != Deploy::SystemsManager {
        return None;
    }
    let nodes = || topology[id].placement.iter().filter(|node| topology[**node].pool == pool);
    if let Some(database) = topology.databases.iter().find(|own| nodes().any(|node| own.has_creator(*node))) {
        return Some(Stake {
            what: format!("the password of the administrator of `{}`", database.name),
            remedy: format!(
                "remove `users` from `{}` after the first boot, which keeps the users and their passwords",
                database.name
            ),
            span: database.span,
        });
    }
    let own: BTreeSet<_> = topology[id].secrets().collect();
    let mut neighbours =
        nodes().flat_map(|node| topology.instances_on(*node)).map(|one| &topology[topology[*one].service]);
    let of_neighbour = neighbours.find_map(|other| {
        // The host name of a database travels as a secret, and is none.
        let secret = other.secrets().find(|name| !own.contains(name) && !name.starts_with("HOST_OF_"))?;
        Some(Stake {
            what: format!("the secret {secret} of `{}`", other.name),
            remedy: format!("move `{}` to another pool", other.name),
            span: other.span,
        })
    });
    of_neighbour.or_else(|| {
        let secret =
            nodes().flat_map(|node| topology.alert_secrets(*node)).find(|name| !own.contains(name))?;
        Some(Stake {
            what: format!("the secret {secret} of the alerts"),
            remedy: "name another pool in `reporters` of `alerts`".to_owned(),
            span: cx.document.alert_receivers()?.span,
        })
    })
}

/// Returns the services that get requests from the internet: directly, or through load balancers and other services.
///
/// Any service can be a proxy, so the search ends only at private servers such as databases.
pub(super) fn public_services(cx: &Context<'_>) -> BTreeSet<ServiceId> {
    let topology = cx.topology;
    let gates = Gates::of(topology, &cx.policy);
    let is_open = |member, ports| {
        is_large(&gates.admitted(Direction::Inbound, member, ports)[0].intersection(gates.public()))
    };
    let mut next: Vec<FlowEndpoint> = Vec::new();
    for id in topology.load_balancer_ids().filter(|id| *topology[*id].scheme == Scheme::InternetFacing) {
        let mut sockets = topology[id].listeners.iter().flat_map(|own| own.listen.sockets());
        next.extend(
            sockets
                .any(|own| is_open(Member::LoadBalancer(id), own))
                .then_some(FlowEndpoint::LoadBalancer(id)),
        );
    }
    for pool in topology.pool_ids().filter(|id| *topology[*id].public_address) {
        for id in topology.services_on(pool) {
            let owner = &topology[topology.namespace_service(id)];
            let published = owner.publish.iter().filter(|own| !own.is_on_loopback());
            let published = published.map(|own| Ports { protocol: own.protocol, range: own.host });
            let on_host =
                topology[id].listen.iter().copied().filter(|_| owner.network == ServiceNetwork::Host);
            next.extend(
                published
                    .chain(on_host)
                    .any(|own| is_open(Member::Pool(pool), own))
                    .then_some(FlowEndpoint::Service(id)),
            );
        }
    }
    let mut seen = BTreeSet::new();
    while let Some(client) = next.pop() {
        if !seen.insert(client) {
            continue;
        }
        let requests = cx.flows.from(client).filter(|flow| flow.reason != Reason::HealthCheck);
        next.extend(requests.filter_map(|flow| match flow.server {
            FlowEndpoint::Service(id)
                if flow.reason == Reason::Stated
                    && private::of_service(topology, id, flow.ports).is_some() =>
            {
                None
            }
            FlowEndpoint::Service(_) | FlowEndpoint::LoadBalancer(_) => Some(flow.server),
            _ => None,
        }));
    }
    let service = |endpoint| if let FlowEndpoint::Service(id) = endpoint { Some(id) } else { None };
    seen.into_iter().filter_map(service).collect()
}
