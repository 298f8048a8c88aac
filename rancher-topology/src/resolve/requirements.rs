//! Adds the requirements that need no `requires`: the databases that a service connects to, and the roles that its role needs.
//!
//! They change what a failure takes down, and never the order of starts.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools as _;

use super::Resolver;
use crate::diagnostic::{Diagnostic, nearest};
use crate::document::{Quorum, Spanned};
use crate::product::{inner_port, named_or_recognised};
use crate::scalar::{Name, Ports, Protocol};
use crate::topology::{
    Dependency, LoadBalancerId, Membership, PoolId, Requirement, Service, ServiceId, Topology, Traffic,
    TrafficTarget,
};

impl Resolver<'_> {
    pub(super) fn implied_requirements(&mut self, topology: &mut Topology) {
        let mut database_ports = BTreeMap::new();
        for (client, spec) in topology.service_ids().zip(self.document.services.values()) {
            let mut implied = of_role(topology, client);
            let mut servers = Vec::new();
            for traffic in &topology[client].traffic_to {
                let requirements = match traffic.to {
                    TrafficTarget::Pool(pool) => of_port_of_pool(topology, client, pool, traffic),
                    _ => Vec::from_iter(of_connection(topology, client, traffic, &mut database_ports)),
                };
                let server = topology.server_name(traffic);
                servers.push(server.clone());
                servers.extend(requirements.iter().map(|requirement| requirement.word.clone()));
                if spec.works_without.iter().all(|name| name.value != *server) {
                    implied.extend(requirements);
                }
            }
            for name in &spec.works_without {
                self.check_optional_server(&topology[client], &servers, name);
            }
            topology.parts.services[client.0].works_without =
                spec.works_without.iter().map(|name| name.value.clone()).collect();
            // A job is never reported as lost.
            if topology[client].is_job() {
                continue;
            }
            let service = &mut topology.parts.services[client.0];
            for requirement in implied {
                if !service.works_without.contains(&requirement.word)
                    && service.requires.iter().all(|own| own.what != requirement.what)
                {
                    service.requires.push(requirement);
                }
            }
        }
    }

    fn check_optional_server(&mut self, service: &Service, servers: &[Name], name: &Spanned<Name>) {
        if let Some(required) = service.requires.iter().find(|own| own.word == name.value) {
            let message = format!("`{}` both requires `{}` and works without it", service.name, name.value);
            self.error(
                Diagnostic::error("wrong-value", message, name.span)
                    .also(required.span, "required here")
                    .help("remove one of the two entries"),
            );
        } else if !servers.contains(&name.value) && !self.lost.values {
            let message = format!("`{}` does not connect to `{}`", service.name, name.value);
            let help = match nearest(name, servers.iter().map(Name::as_str)) {
                Some(near) => format!("did you mean `{near}`?"),
                None => "`works-without` takes names from `traffic-to`: add it there, or remove it here"
                    .to_owned(),
            };
            self.error(Diagnostic::error("unknown-name", message, name.span).help(help));
        }
    }
}

fn of_role(topology: &Topology, client: ServiceId) -> Vec<Requirement> {
    let Some(product) = &topology[client].product else { return Vec::new() };
    let mut all = Vec::new();
    for row in product.facts.role_requirements.iter().filter(|row| product.has_role(&row.role)) {
        let has_role = |theirs: &Membership| theirs.has_role(std::slice::from_ref(&row.requires));
        let mut servers = product.members.clone();
        servers.retain(|member| *member != client && topology[*member].product.iter().any(has_role));
        // Beside a quorum, a server without a vote is not needed.
        let votes = |server: &ServiceId| *topology[*server].quorum == Quorum::Majority;
        if servers.iter().any(votes) {
            servers.retain(votes);
        }
        for server in servers {
            let (word, what) = (topology[server].name.clone(), Dependency::Services(vec![server]));
            all.push(Requirement { word, what, is_implied: true, span: product.span });
        }
    }
    all
}

/// `database_ports` remembers the ports of each load balancer that lead to a database.
fn of_connection(
    topology: &Topology,
    client: ServiceId,
    traffic: &Traffic,
    database_ports: &mut BTreeMap<LoadBalancerId, BTreeSet<u16>>,
) -> Option<Requirement> {
    let what = match &traffic.to {
        TrafficTarget::Database(id) => Dependency::Database(*id),
        TrafficTarget::Services(servers)
            if servers.iter().all(|server| uses_database(topology, client, *server, traffic.ports)) =>
        {
            Dependency::Services(servers.clone())
        }
        TrafficTarget::LoadBalancer(id) => {
            let ports = database_ports.entry(*id).or_insert_with(|| ports_to_databases(topology, *id));
            let is_used = |port: &u16| traffic.ports.is_none_or(|asked| asked.range.contains(*port));
            ports.iter().any(is_used).then_some(Dependency::LoadBalancer(*id))?
        }
        _ => return None,
    };
    Some(Requirement {
        word: topology.server_name(traffic).clone(),
        what,
        is_implied: true,
        span: traffic.span,
    })
}

/// Finds the databases behind an entry such as `data:5432`. A range of ports is for a program that examines the nodes.
fn of_port_of_pool(
    topology: &Topology,
    client: ServiceId,
    pool: PoolId,
    traffic: &Traffic,
) -> Vec<Requirement> {
    let Some(asked) = traffic.ports.filter(|ports| ports.protocol == Protocol::Tcp && ports.range.len() == 1)
    else {
        return Vec::new();
    };
    let instances = topology[pool].nodes.iter().flat_map(|node| topology.instances_on(*node));
    let mut all = Vec::new();
    for server in instances.map(|instance| topology[*instance].service).unique() {
        let port = if topology.is_in_host_network(server) && topology[server].listen.is_empty() {
            let mut usual =
                named_or_recognised(topology, server).into_iter().flat_map(|product| &product.ports);
            usual.any(|port| port.is_among(asked)).then_some(asked)
        } else {
            inner_port(&topology[server], asked.range.first()).and_then(Ports::tcp)
        };
        if port.is_some() && uses_database(topology, client, server, port) {
            let (word, what) = (topology[server].name.clone(), Dependency::Services(vec![server]));
            all.push(Requirement { word, what, is_implied: true, span: traffic.span });
        }
    }
    all
}

/// Members of one product replicate to each other, and a monitor uses other ports than the clients.
fn uses_database(topology: &Topology, client: ServiceId, server: ServiceId, ports: Option<Ports>) -> bool {
    let Some(product) = named_or_recognised(topology, server).filter(|product| product.database) else {
        return false;
    };
    let is_peer = client == server
        || named_or_recognised(topology, client).is_some_and(|own| own.title == product.title);
    let is_for_others = ports.is_some_and(|asked| {
        product.ports.iter().any(|port| port.is_among(asked) && !port.is_for("clients"))
    });
    !is_peer && !is_for_others && !topology[server].is_job()
}

fn ports_to_databases(topology: &Topology, balancer: LoadBalancerId) -> BTreeSet<u16> {
    let is_database = |name: &Name| {
        topology
            .service_named(name)
            .and_then(|id| named_or_recognised(topology, id))
            .is_some_and(|product| product.database)
    };
    // A listener with rules serves sites.
    let listeners = topology[balancer].listeners.iter().filter(|listener| listener.rules.is_empty());
    let groups = listeners.flat_map(|listener| &listener.target_groups);
    let to_databases =
        groups.filter(|group| topology.services_behind(group).iter().any(|server| is_database(&server.name)));
    to_databases.map(|group| group.listen.port).collect()
}
