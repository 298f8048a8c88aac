//! The paths that end at a load balancer, or pass through one.

use super::Reach;
use super::answer::{Change, HopKind, ReachEndpoint, Via, Way};
use super::path::{Path, Question, covers, nothing_listens, single};
use crate::flow::{ConnectionEndpoint, FlowEndpoint, PortOwner, Route};
use crate::policy::{Member, private};
use crate::scalar::{ListenerProtocol, Ports, Protocol};
use crate::topology::{InstanceId, LoadBalancerId, NodeId, TargetGroup};

impl Reach<'_> {
    /// Returns a path for each listener that forwards to these host ports. Each path ends at the node.
    pub(super) fn through_balancers<'q>(
        &self,
        question: &'q Question<'q>,
        node: NodeId,
        ports: Ports,
    ) -> Vec<(Path<'q>, Via)> {
        let client = question.client;
        if matches!(client, ReachEndpoint::End(ConnectionEndpoint::LoadBalancer(_))) {
            return Vec::new();
        }
        let topology = self.topology;
        let target = ReachEndpoint::End(ConnectionEndpoint::Node(node));
        let leads_here =
            |group: &TargetGroup| group.has(node) && group.forward.sockets().any(|socket| socket == ports);
        let mut paths = Vec::new();
        for id in topology.load_balancer_ids() {
            for listener in &topology[id].listeners {
                if !question.usable_groups(listener).iter().any(leads_here) {
                    continue;
                }
                let balancer = ReachEndpoint::End(ConnectionEndpoint::LoadBalancer(id));
                let listen = Ports { range: single(listener.listen.port), ..ports };
                let path = self.cross(Path::new(question), client, &balancer, listen);
                let path = path.taken_by(topology[id].name.to_string());
                let path = self.among_clients(path, id, listener, leads_here);
                let mut path = self.cross(path, &balancer, &target, ports);
                if *listener.preserve_client_address {
                    path = self.with_client_address(path, id, node);
                }
                paths.push((path, Via::Balanced(id, listener.listen.port)));
            }
        }
        paths
    }

    /// Returns the declared paths through a load balancer. Another service on the target may proxy the traffic.
    pub(super) fn declared_through_balancers(
        &self,
        question: &Question<'_>,
        from: FlowEndpoint,
        server: InstanceId,
    ) -> Vec<Way> {
        let Question { client, ports, .. } = *question;
        let topology = self.topology;
        let node = topology[server].node;
        let service = topology[server].service;
        let mut ways = Vec::new();
        for flow in self.flows.from(from).filter(|flow| flow.server == FlowEndpoint::Service(service)) {
            let Route::Balanced { balancer, listen, forward } = flow.route else { continue };
            if !covers(flow.ports, ports) || !self.is_target(balancer, (listen, forward), node) {
                continue;
            }
            let socket = |port| Ports { range: single(port), ..ports };
            let balanced = ReachEndpoint::End(ConnectionEndpoint::LoadBalancer(balancer));
            let path = self.cross(Path::new(question), client, &balanced, socket(listen));
            let mut path = path.taken_by(topology[balancer].name.to_string());
            if let Some(listener) = topology[balancer].listeners.iter().find(|own| own.listen.port == listen)
            {
                let leads_here = |group: &TargetGroup| group.forward.port == forward && group.has(node);
                if !question.usable_groups(listener).iter().any(leads_here) {
                    continue;
                }
                path = self.among_clients(path, balancer, listener, leads_here);
            }
            let path = self.cross(
                path,
                &balanced,
                &ReachEndpoint::End(ConnectionEndpoint::Node(node)),
                socket(forward),
            );
            let name = ConnectionEndpoint::Instance(server).name(topology);
            let middle = self.answers(node, socket(forward)).into_iter().find_map(|answer| match answer.by {
                PortOwner::Host(service) | PortOwner::Published { service, .. } => {
                    topology.instance_on(service, node)
                }
                PortOwner::Tunnel(_) | PortOwner::Node => None,
            });
            let middle = middle.map(|id| ConnectionEndpoint::Instance(id).name(topology));
            let by = middle.unwrap_or_else(|| topology[node].name.to_string());
            let path = path.taken_by(by.clone());
            let path = path.from(HopKind::HandedOn, by, name.clone(), ports.range).taken_by(name);
            ways.push(path.done(Via::Balanced(balancer, listen)));
        }
        ways
    }

    fn is_target(&self, balancer: LoadBalancerId, ports: (u16, u16), node: NodeId) -> bool {
        self.topology[balancer]
            .target_groups()
            .any(|own| (own.listen.port, own.forward.port) == ports && own.has(node))
    }

    /// Ends a path at the listener on `ports`. Without such a listener, the path is blocked.
    pub(super) fn at_balancer<'q>(&self, path: Path<'q>, id: LoadBalancerId, ports: Ports) -> Path<'q> {
        let balancer = &self.topology[id];
        let listens =
            balancer.listeners.iter().any(|listener| listener.listen.sockets().any(|own| own == ports));
        if listens {
            return self.served_by_route(path.taken_by(balancer.name.to_string()));
        }
        // A listener has one port.
        let is_one = ports.range.first() == ports.range.last() && ports.protocol == Protocol::Tcp;
        let change = is_one.then(|| self.new_listener(id, ports)).flatten().map(|line| Change {
            to: format!("`listeners` of load balancer `{}`", balancer.name),
            line,
            with: Vec::new(),
            place: Some(balancer.span),
        });
        path.refused(nothing_listens(&balancer.name, ports, change))
    }

    /// Suggests a listener that forwards to a served port: the same port, or else the target port of another listener.
    fn new_listener(&self, id: LoadBalancerId, ports: Ports) -> Option<String> {
        let balancer = &self.topology[id];
        let is_served =
            |ports: Ports| balancer.targets.iter().any(|node| !self.answers(*node, ports).is_empty());
        // The new listener would need decisions about its targets and health check.
        if balancer.kind.is_v2() || balancer.listeners.iter().any(|own| own.default_group().is_none()) {
            return None;
        }
        if is_served(ports) {
            return Some(format!("- {{listen: {ports}, forward: {ports}}}"));
        }
        let tcp = |port: u16| Ports { range: single(port), ..ports };
        // The new port may be open to more clients, so it must not lead to a private server.
        let other = balancer.listeners.iter().find(|own| {
            is_served(tcp(own.forward.port))
                && private::reached_on(self.topology, Member::LoadBalancer(id), tcp(own.listen.port))
                    .is_none()
        })?;
        let (protocol, certificate) = match other.forward.protocol {
            ListenerProtocol::Tcp | ListenerProtocol::Ssl => ("tcp", ""),
            _ if ports.range == single(443) => ("https", ", certificate: certificate_arn"),
            _ => ("http", ""),
        };
        let proxy = other
            .proxy_protocol
            .as_ref()
            .map_or_else(String::new, |name| format!(", proxy-protocol: {name}"));
        Some(format!(
            "- {{listen: {}/{protocol}, forward: {}{certificate}{proxy}}}",
            ports.range, other.forward
        ))
    }
}
