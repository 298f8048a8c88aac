//! The configuration files of `haproxy` and `keepalived`, for load balancers that run on nodes.
//!
//! `install` uses them. The model adds the two services (`ServiceKind::Balancer`), whose files have no text there.

pub(super) mod acme;
mod backends;
mod denied_paths;
pub(crate) mod gates;
mod listeners;
mod readiness;
mod routes;

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use rancher_topology::Topology;
use rancher_topology::scalar::Distribution;
use rancher_topology::topology::{ConfigFile, Haproxy, ListenerRule, NodeId, RuleSettings};
use serde::Serialize;

use self::listeners::Proxy;
pub(super) use self::listeners::is_http;
use super::{Context, RenderError, Rendering};
use crate::template::Raw;

#[derive(Serialize)]
struct Node {
    #[serde(rename = "node")]
    name: String,
    address: Raw,
    priority: usize,
    peers: Vec<Raw>,
    routers: Vec<Router>,
    interface_script: &'static str,
    proxies: Vec<Proxy>,
    /// The bytes that a response needs for the headers of its rule.
    header_room: usize,
    has_tls: bool,
    metrics_ports: BTreeSet<u16>,
    kubernetes: Option<Server>,
}

/// A server of Kubernetes that holds the virtual address itself.
#[derive(Serialize)]
struct Server {
    program: Raw,
    is_k3s: bool,
    join_port: u16,
}

/// A virtual router of VRRP.
#[derive(Serialize)]
struct Router {
    name: Raw,
    id: u8,
    address: Raw,
    script: String,
}

/// Renders a file that has no text in the topology. Fails unless it belongs to a load balancer.
pub(super) fn contents(
    cx: &Context<'_>,
    node: NodeId,
    file: &ConfigFile,
    out: &mut Rendering,
) -> Result<String, RenderError> {
    if let Some(source) = &file.source {
        return Err(RenderError::Source(source.clone()));
    }
    let template = match file.path.as_str() {
        Haproxy::CONFIG => "haproxy/haproxy.cfg.j2",
        Haproxy::INITIAL_STATE => "haproxy/initial.state.j2",
        Haproxy::KEEPALIVED_CONFIG => "keepalived/keepalived.conf.j2",
        Haproxy::KEEPALIVED_DROP_IN => "keepalived/interface.service.j2",
        Haproxy::KEEPALIVED_INTERFACE_SCRIPT => "keepalived/find-interface.sh.j2",
        Haproxy::KEEPALIVED_CHECK => "keepalived/ready.sh.j2",
        other => return acme::contents(cx, node, other),
    };
    let view = view(cx, node)?;
    let listeners = cx.topology.haproxies().flat_map(|(id, _)| &cx.topology[id].listeners);
    for name in listeners.filter(|own| !own.certificate_is_secret).flat_map(|own| &own.certificate) {
        let path = Haproxy::certificate_path(name);
        out.note(format!(
            "HAProxy needs {path} on its nodes, with the certificate chain and the private key"
        ));
    }
    Ok(cx.templates.render(template, &view)?)
}

/// Returns the hosts and paths of the rules that are in maintenance on a node's proxy.
pub(super) fn sites_in_maintenance(topology: &Topology, node: NodeId) -> BTreeSet<String> {
    let closed = rules_on(topology, node).filter(|rule| rule.settings.is_in_maintenance);
    closed.map(ListenerRule::condition).collect()
}

fn rules_on(topology: &Topology, node: NodeId) -> impl Iterator<Item = &ListenerRule> {
    let balancers = topology.haproxies().filter(move |(_, haproxy)| haproxy.nodes.contains(&node));
    balancers.flat_map(|(id, _)| &topology[id].listeners).flat_map(|listener| &listener.rules)
}

/// Returns a command that succeeds while a TCP socket listens on `address`.
///
/// - keepalived 2.3 disables a script below a link such as `/bin`. Only `env` is in `/usr/bin` on every system.
/// - SELinux lets keepalived read `/proc/net`, but denies it the netlink socket of `ss`.
fn listener_check(address: Ipv4Addr) -> String {
    let (big, little) = (address.to_bits(), address.to_bits().swap_bytes());
    format!("/usr/bin/env grep -qE ': ({little:08X}|{big:08X}):.... 00000000:0000 0A' /proc/net/tcp")
}

/// Returns a fixed size, so that the memory of HAProxy does not depend on the text of a header.
fn header_room(topology: &Topology, node: NodeId) -> usize {
    if rules_on(topology, node).any(|rule| !rule.settings.response_headers.is_empty()) {
        RuleSettings::MOST_HEADER_BYTES
    } else {
        0
    }
}

fn view(cx: &Context<'_>, node: NodeId) -> Result<Node, RenderError> {
    let topology = cx.topology;
    let (mut routers, mut proxies, mut nodes) = (Vec::new(), Vec::new(), &[][..]);
    for (id, own) in topology.haproxies().filter(|(_, own)| own.nodes.contains(&node)) {
        // The DNS name of Kubernetes needs neither program.
        if own.is_direct && own.virtual_address().is_none() {
            continue;
        }
        let balancer = &topology[id];
        // Load balancers that share a node share all their nodes.
        nodes = &own.nodes;
        routers.extend(own.virtual_address().map(|address| Router {
            name: Raw::name(&balancer.name),
            id: own.router_id(),
            address: Raw::number(address),
            script: if own.is_direct {
                Haproxy::KEEPALIVED_CHECK.to_owned()
            } else {
                listener_check(address)
            },
        }));
        for listener in &balancer.listeners {
            proxies.push(listeners::proxy(topology, balancer, own, listener)?);
        }
    }
    let is_direct = topology.virtual_balancers().any(|(_, own)| own.is_direct && own.nodes.contains(&node));
    let peers = nodes.iter().filter(|peer| **peer != node);
    Ok(Node {
        name: topology[node].name.to_string(),
        address: Raw::number(topology[node].address),
        priority: 200 - nodes.iter().take_while(|peer| **peer != node).count().min(199),
        peers: peers.map(|peer| Raw::number(topology[*peer].address)).collect(),
        has_tls: (topology.haproxies().flat_map(|(id, _)| &topology[id].listeners))
            .any(|listener| listener.listen.protocol.needs_certificate()),
        header_room: header_room(topology, node),
        metrics_ports: (topology.haproxies().filter(|(_, haproxy)| haproxy.nodes.contains(&node)))
            .filter_map(|(_, haproxy)| haproxy.metrics)
            .collect(),
        routers,
        interface_script: Haproxy::KEEPALIVED_INTERFACE_SCRIPT,
        proxies,
        kubernetes: topology.kubernetes_on(node).filter(|_| is_direct).map(|cluster| Server {
            program: Raw::word(cluster.distribution.as_str()),
            is_k3s: cluster.distribution == Distribution::K3s,
            join_port: cluster.distribution.join_port(),
        }),
    })
}
