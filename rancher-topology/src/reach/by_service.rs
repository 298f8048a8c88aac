//! The open connections between the things that the file names, each with whether the file declares it.

use std::collections::BTreeMap;

use super::{Alike, Reach, Via};
use crate::flow::{Flow, FlowEndpoint, Route};
use crate::policy::{Services, Verdict};
use crate::scalar::Ports;
use crate::topology::{Endpoint, LoadBalancerId, ServiceId, ServiceKind};

/// The most pairs of a client and a server. Each one is a query.
const MOST_PAIRS: usize = 50_000;

/// Open connections from a service or an endpoint to a service or a database.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ServiceConnection {
    /// The client: a service, an entry of `endpoints`, or the internet.
    pub client: FlowEndpoint,
    /// The server: a service or a database.
    pub server: FlowEndpoint,
    /// The ports that the server listens on.
    pub ports: Services,
    /// [`Verdict::Yes`] or [`Verdict::Possible`]. It is that of the pair of instances with the best answer.
    pub verdict: Verdict,
    /// False if the file has no `traffic-to` or site that needs this connection.
    pub is_declared: bool,
    /// The load balancer and its port, if the declared or the only path leads through it.
    pub through: Option<(LoadBalancerId, u16)>,
}

impl Reach<'_> {
    /// Returns the open connections by server, the declared ones first. Returns `None` above 50,000 pairs.
    #[must_use]
    pub fn service_connections(&self, ports: Option<Ports>) -> Option<Vec<ServiceConnection>> {
        let topology = self.topology;
        let is_written = |id: &ServiceId| topology[*id].kind == ServiceKind::Declared;
        let services: Vec<ServiceId> = topology.service_ids().filter(is_written).collect();
        let mut clients = vec![(FlowEndpoint::Internet, Endpoint::Internet)];
        let with_addresses =
            topology.external_ids().filter(|id| !topology[*id].is_internet() && !topology[*id].is_anywhere());
        clients.extend(with_addresses.map(|id| (FlowEndpoint::External(id), Endpoint::External(id))));
        clients.extend(services.iter().map(|id| (FlowEndpoint::Service(*id), Endpoint::Service(*id))));
        let listening = services.iter().filter(|id| !self.sockets_of(**id).is_empty());
        let mut servers: Vec<_> =
            listening.map(|id| (FlowEndpoint::Service(*id), Endpoint::Service(*id))).collect();
        servers
            .extend(topology.database_ids().map(|id| (FlowEndpoint::Database(id), Endpoint::Database(id))));
        if clients.len().saturating_mul(servers.len()) > MOST_PAIRS {
            return None;
        }

        let mut all = Vec::new();
        for (server, to) in &servers {
            let mut to_server = Vec::new();
            for (client, from) in clients.iter().filter(|(client, _)| client != server) {
                let answer = self.ask(std::slice::from_ref(from), std::slice::from_ref(to), ports);
                to_server.extend(self.open_connections(*client, *server, &answer.alike));
            }
            // A public site is open to every client, which needs no line for each.
            let public = to_server.iter().filter(|connection| connection.client == FlowEndpoint::Internet);
            let public: Vec<_> = public.filter_map(|connection| connection.through).collect();
            to_server.retain(|connection| {
                let is_public = connection.through.is_some_and(|listener| public.contains(&listener));
                connection.is_declared || connection.client == FlowEndpoint::Internet || !is_public
            });
            all.extend(to_server.extract_if(.., |connection| connection.is_declared));
            all.extend(to_server);
        }
        Some(all)
    }

    fn open_connections(
        &self,
        client: FlowEndpoint,
        server: FlowEndpoint,
        answers: &[Alike],
    ) -> Vec<ServiceConnection> {
        let mut by_ports: BTreeMap<Ports, Vec<&Alike>> = BTreeMap::new();
        for alike in answers.iter().filter(|alike| alike.verdict != Verdict::No) {
            if let Some(ports) = alike.ports {
                by_ports.entry(ports).or_default().push(alike);
            }
        }
        let mut connections: Vec<ServiceConnection> = Vec::new();
        for (ports, answers) in by_ports {
            let ways = answers.iter().flat_map(|alike| &alike.ways).filter(|way| way.verdict != Verdict::No);
            let mut paths: BTreeMap<Option<(LoadBalancerId, u16)>, Verdict> = BTreeMap::new();
            for way in ways {
                let through = if let Via::Balanced(id, port) = way.via { Some((id, port)) } else { None };
                let best = paths.entry(through).or_insert(way.verdict);
                *best = way.verdict.min(*best);
            }
            let is_declared = |through| self.declares(client, server, ports, through);
            let main = paths.keys().rfind(|through| is_declared(**through)).or(paths.keys().next()).copied();
            // A direct path avoids what the load balancer checks, so it is listed too.
            paths.retain(|through, _| Some(*through) == main || through.is_none());
            for (through, verdict) in paths {
                let is_declared = is_declared(through);
                let found =
                    ServiceConnection { client, server, ports: ports.into(), verdict, is_declared, through };
                let key = |one: &ServiceConnection| (one.verdict, one.is_declared, one.through);
                match connections.iter_mut().find(|known| key(known) == key(&found)) {
                    Some(known) => known.ports = known.ports.union(&found.ports),
                    None => connections.push(found),
                }
            }
        }
        connections
    }

    /// True if the client has a flow to these ports of the server, or to the listener in front of it.
    fn declares(
        &self,
        client: FlowEndpoint,
        server: FlowEndpoint,
        ports: Ports,
        through: Option<(LoadBalancerId, u16)>,
    ) -> bool {
        let leads_there = |flow: &Flow| match (through, &flow.route) {
            (Some((id, port)), Route::Balanced { balancer, listen, .. }) => {
                (id, port) == (*balancer, *listen) && flow.server == server
            }
            (Some((id, port)), _) => {
                flow.server == FlowEndpoint::LoadBalancer(id) && flow.ports.range.contains(port)
            }
            (None, Route::Balanced { .. }) => false,
            (None, _) => flow.server == server && super::path::covers(flow.ports, ports),
        };
        self.flows.from(client).any(leads_there)
    }
}
