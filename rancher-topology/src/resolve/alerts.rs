//! Resolves the key `alerts`, and derives its reporters and connections.
//!
//! These connections are flows, but are in no pool's `traffic_to`.

use std::collections::BTreeSet;

use super::Resolver;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, Environment, FromModel, Provider, Scope, Spanned};
use crate::scalar::{Name, PortNumber, Protocol};
use crate::topology::{Alerts, Known, NodeId, PoolId, ServiceNetwork, Topology, Traffic, TrafficTarget};

const PORT: u16 = 9909;
const REPORTERS: usize = 3;
/// Their rounds have to follow each other within a minute.
const MOST_REPORTERS: usize = 5;

impl Resolver<'_> {
    pub(super) fn alerts(&mut self, topology: &Topology) -> Option<Alerts> {
        let spec = self.document.alert_receivers()?;
        let webhook = self.secret_url("webhook", &spec.webhook);
        let heartbeat = spec.heartbeat.as_ref().and_then(|own| self.secret_url("heartbeat", own));
        let reporters = self.reporters(topology, spec);
        let port = self.alert_port(topology, spec);
        let traffic_to = Known::or(
            spec.traffic_to.as_ref().map(|list| self.connections(topology, list)),
            || vec![traffic(Name::literal("internet"), TrafficTarget::Internet, 443, spec.webhook.span)],
            "most webhooks are public, and use HTTPS",
        );
        let mut connections = Vec::new();
        for from in reporters.iter().map(|node| topology[*node].pool).collect::<BTreeSet<PoolId>>() {
            connections.extend(traffic_to.iter().map(|own| (from, own.clone())));
            let Some(port) = &port else { continue };
            for to in topology.pool_ids().filter(|to| topology[*to].nodes.len() > usize::from(*to == from)) {
                let name = topology[to].name.clone();
                connections.push((from, traffic(name, TrafficTarget::Pool(to), **port, spec.span)));
            }
        }
        Some(Alerts { webhook: webhook?, heartbeat, reporters, traffic_to, port, connections })
    }

    fn secret_url(&mut self, key: &str, value: &Spanned<Environment>) -> Option<Name> {
        if let Environment::Model(FromModel::Secret(name)) = &value.value {
            self.check_script_secret(name);
            return Some(name.value.clone());
        }
        self.error(
            Diagnostic::error("wrong-value", format!("the URL of the {key} must be a secret"), value.span)
                .why("anybody who knows the URL can use it")
                .help(format!("write `{key}: {{secret: {}_URL}}`", key.to_ascii_uppercase())),
        );
        None
    }

    fn reporters(&mut self, topology: &Topology, spec: &document::Alerts) -> Known<Vec<NodeId>> {
        let stated = spec.reporters.first().map(|first| {
            let nodes = self.node_list(&spec.reporters);
            if nodes.len() > MOST_REPORTERS {
                let message = format!("{} nodes are too many reporters", nodes.len());
                self.contradiction(first.span, message, &format!("name at most {MOST_REPORTERS} nodes"));
            }
            nodes
        });
        Known::or(stated, || spread(topology), "up to three nodes, spread over zones and pools")
    }

    fn alert_port(&mut self, topology: &Topology, spec: &Spanned<document::Alerts>) -> Option<Known<u16>> {
        let port = Known::or(spec.port.as_ref().map(|own| own.value), || PORT, "no known product uses it");
        let span = spec.port.as_ref().map_or(spec.span, |own| own.span);
        let (help, is_used) = ("set `port` of `alerts` to a free port", topology.nodes.len() > 1);
        if *port == 0 {
            self.contradiction(span, "0 is not a port", help);
        } else if let Some(owner) = owner_of(topology, Protocol::Tcp, *port).filter(|_| is_used) {
            self.contradiction(span, format!("the alerts need port {}, which `{owner}` uses", *port), help);
        }
        is_used.then_some(port)
    }
}

fn traffic(word: Name, to: TrafficTarget, port: u16, span: Span) -> Traffic {
    let ports = Some(PortNumber::saturating(port).tcp());
    Traffic { word, to, ports, through: None, scope: Scope::EveryNode, span }
}

/// Returns the name of a program that listens on a port of some node.
pub(super) fn owner_of(topology: &Topology, wanted: Protocol, port: u16) -> Option<&str> {
    let service = topology.services.iter().find(|service| {
        let on_host = service.listen.iter().filter(|_| service.network == ServiceNetwork::Host);
        let published = service.publish.iter().filter(|own| !own.is_on_loopback());
        on_host
            .map(|own| (own.protocol, own.range))
            .chain(published.map(|own| (own.protocol, own.host)))
            .any(|(protocol, range)| protocol == wanted && range.contains(port))
    });
    let is_ssh = wanted == Protocol::Tcp && topology.pools.iter().any(|pool| *pool.ssh_port == port);
    service.map(|own| own.name.as_str()).or(is_ssh.then_some("sshd"))
}

/// Chooses nodes that are unlikely to fail together, among those with a route to the internet if there are any.
fn spread(topology: &Topology) -> Vec<NodeId> {
    let is_routed =
        |pool: &PoolId| *topology.network.provider != Provider::Aws || topology.has_internet_route(*pool);
    let routed: BTreeSet<PoolId> = topology.pool_ids().filter(is_routed).collect();
    let zone = |node: NodeId| topology[node].zone.as_ref();
    let mut chosen: Vec<NodeId> = Vec::new();
    for _ in 0..REPORTERS {
        let next = topology
            .node_ids()
            .filter(|node| {
                !chosen.contains(node) && (routed.is_empty() || routed.contains(&topology[*node].pool))
            })
            .min_by_key(|node| {
                let in_zone = chosen.iter().filter(|own| zone(**own) == zone(*node)).count();
                (in_zone, chosen.iter().filter(|own| topology[**own].pool == topology[*node].pool).count())
            });
        chosen.extend(next);
    }
    chosen.sort_unstable();
    chosen
}
