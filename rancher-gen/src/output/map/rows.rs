//! The rows of the map.

use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexSet;
use ipnet::IpNet;
use itertools::Itertools as _;
use rancher_topology::document::{LoadBalancerKind, Provider};
use rancher_topology::failure::Simulation;
use rancher_topology::flow::FlowEndpoint;
use rancher_topology::lint::Report;
use rancher_topology::policy::Member;
use rancher_topology::topology::{
    Backup, DatabaseId, ExternalId, LoadBalancerId, MeshId, NodeId, PoolId, RouteAction, Runtime, ServiceId,
    SubnetId,
};
use rancher_topology::{Severity, Span, Topology};

use super::columns::Columns;
use super::edges::{Links, Traffic, servers};
use super::words::{Words, counted, part};
use crate::answers::Analysis;
use crate::output::docs::many;

/// The thing that a row shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Subject {
    FromInternet,
    /// Addresses that a rule allows, and no entry of `endpoints` names.
    Range(IpNet),
    External(ExternalId),
    Balancer(LoadBalancerId),
    Service(ServiceId),
    Mesh(MeshId),
    Database(DatabaseId),
    /// The nodes themselves, as servers of SSH and as clients.
    Pool(PoolId),
    ToInternet,
}

pub(super) struct Row {
    pub(super) subject: Subject,
    /// The name in the page's links.
    pub(super) id: String,
    /// The name for `reach`. Tunnels have none.
    pub(super) word: Option<String>,
    pub(super) name: String,
    pub(super) detail: String,
    /// The domains whose requests end here, each with its path.
    pub(super) domains: IndexSet<String>,
    /// The names that redirect to one of `domains`.
    pub(super) redirects: IndexSet<String>,
    pub(super) backup_schedule: Option<String>,
    /// The two lines to the right of the grid.
    pub(super) status: [String; 2],
    /// The number of instances in each column that has any.
    pub(super) cells: BTreeMap<usize, usize>,
    /// The subnets in which the provider runs it.
    pub(super) subnets: Vec<SubnetId>,
    pub(super) members: Traffic,
    pub(super) ranges: Vec<IpNet>,
    /// The positions in the report of all findings that concern the row.
    pub(super) findings: Vec<usize>,
    /// The worst severity of the findings that this row counts, and how many have it. Only one row counts a finding.
    pub(super) worst: Option<(Severity, usize)>,
}

impl Subject {
    pub(super) const fn is_outside(self) -> bool {
        matches!(self, Self::FromInternet | Self::Range(_) | Self::External(_) | Self::ToInternet)
    }

    /// Returns the nodes that it runs on.
    pub(super) fn nodes(self, topology: &Topology) -> &[NodeId] {
        match self {
            Self::Service(id) => &topology[id].placement,
            Self::Balancer(id) => topology[id].haproxy.as_ref().map_or(&[], |own| &own.nodes),
            Self::Mesh(id) => &topology[topology[id].pool].nodes,
            Self::Pool(id) => &topology[id].nodes,
            _ => &[],
        }
    }

    /// Returns the services whose instances the row shows.
    pub(super) fn services(self, topology: &Topology) -> Vec<ServiceId> {
        match self {
            Self::Service(id) => vec![id],
            Self::Balancer(id) => topology[id].services().collect(),
            Self::Mesh(id) => topology[id].services.clone(),
            _ => Vec::new(),
        }
    }

    /// Returns the jobs that make and check its backups.
    pub(super) fn backup_jobs(self, topology: &Topology) -> &[ServiceId] {
        self.backup(topology).map_or(&[], |backup| &backup.jobs)
    }

    fn backup(self, topology: &Topology) -> Option<&Backup> {
        let Self::Service(id) = self else { return None };
        topology.backup_of(id)
    }

    /// Returns the location of its name in the topology file.
    pub(super) fn span(self, topology: &Topology) -> Option<Span> {
        Some(match self {
            Self::External(id) => topology[id].span,
            Self::Balancer(id) => topology[id].span,
            Self::Service(id) => topology[id].span,
            Self::Mesh(id) => topology[id].span,
            Self::Database(id) => topology[id].span,
            Self::Pool(id) => topology[id].span,
            Self::FromInternet | Self::Range(_) | Self::ToInternet => return None,
        })
    }

    /// Returns the kind and the name, as commands write them.
    pub(super) fn named(self, topology: &Topology) -> (&'static str, String) {
        match self {
            Self::FromInternet => ("from", "internet".to_owned()),
            Self::ToInternet => ("to", "internet".to_owned()),
            Self::Range(range) => ("range", range.to_string()),
            Self::External(id) => ("endpoint", topology[id].name.to_string()),
            Self::Balancer(id) => ("load-balancer", topology[id].name.to_string()),
            Self::Service(id) => ("service", topology[id].name.to_string()),
            Self::Mesh(id) => ("tunnels", topology[id].name.to_string()),
            Self::Database(id) => ("database", topology[id].name.to_string()),
            Self::Pool(id) => ("pool", topology[id].name.to_string()),
        }
    }
}

/// Returns everything that gets a row.
pub(super) fn subjects(topology: &Topology, links: &Links) -> Vec<Subject> {
    let endpoints = topology.external_ids().filter(|id| !topology[*id].is_internet()).map(Subject::External);
    let linked = links.between.keys().flat_map(|(from, to)| [*from, *to]);
    servers(topology).chain(endpoints).chain(linked).collect::<BTreeSet<_>>().into_iter().collect()
}

impl Row {
    pub(super) fn of(
        simulation: &Simulation<'_>,
        subject: Subject,
        links: &Links,
        columns: &Columns,
        words: &Words<'_>,
    ) -> Self {
        let topology = simulation.topology();
        let (kind, name) = subject.named(topology);
        let mut cells: BTreeMap<usize, usize> = BTreeMap::new();
        for node in subject.nodes(topology) {
            *cells.entry(columns.of_node(*node)).or_default() += 1;
        }
        let ranges = match subject {
            Subject::Range(range) => links.ranges.get(&range).cloned().unwrap_or_default(),
            _ => Vec::new(),
        };
        Self {
            subject,
            id: format!("{kind}:{name}"),
            word: match subject {
                Subject::Mesh(_) => None,
                Subject::FromInternet | Subject::ToInternet | Subject::Range(_) => Some(name.clone()),
                _ => Some(words.endpoint(kind, &name)),
            },
            name: if matches!(subject, Subject::Pool(_)) { format!("pool {name}") } else { name },
            detail: detail(topology, subject, &ranges),
            domains: IndexSet::new(),
            redirects: IndexSet::new(),
            backup_schedule: subject.backup(topology).map(|backup| backup.schedule.to_string()),
            status: status(simulation, subject),
            cells,
            subnets: subnets(topology, subject).to_vec(),
            members: links.within.get(&subject).cloned().unwrap_or_default(),
            ranges,
            findings: Vec::new(),
            worst: None,
        }
    }

    /// Returns the domains and the detail in one line.
    pub(super) fn description(&self) -> String {
        let parts: Vec<&str> = self.domains.iter().chain([&self.detail]).map(String::as_str).collect();
        parts.join(", ")
    }

    fn count_finding(&mut self, severity: Severity) {
        self.worst = Some(match self.worst {
            Some((worst, count)) if worst == severity => (worst, count + 1),
            Some((worst, count)) if worst < severity => (worst, count),
            _ => (severity, 1),
        });
    }
}

/// Returns the subnets in which AWS runs a load balancer or a database.
pub(super) fn subnets(topology: &Topology, subject: Subject) -> &[SubnetId] {
    match subject {
        _ if *topology.network.provider != Provider::Aws => &[],
        Subject::Balancer(id) if topology[id].haproxy.is_none() => &topology[id].subnets,
        Subject::Database(id) => &topology[id].subnets,
        _ => &[],
    }
}

fn detail(topology: &Topology, subject: Subject, ranges: &[IpNet]) -> String {
    match subject {
        Subject::FromInternet => {
            match topology.externals.iter().filter(|own| own.is_internet()).collect::<Vec<_>>()[..] {
                [] => "clients at any address".to_owned(),
                [only] => format!("{}, at any address", only.name),
                [first, ..] => format!("{} and others, at any address", first.name),
            }
        }
        Subject::ToInternet => "servers at any address".to_owned(),
        Subject::Range(_) if ranges.len() > 1 => format!("and {}", counted(ranges.len() - 1, "other range")),
        Subject::Range(_) => "addresses in a rule".to_owned(),
        Subject::External(id) => match topology[id].location().as_slice() {
            [first, more @ ..] if more.len() > 1 => format!("{first} and {} more", more.len()),
            all => all.join(", "),
        },
        Subject::Balancer(id) => match (&topology[id].haproxy, *topology[id].kind) {
            (Some(own), _) if own.is_direct && own.virtual_address().is_none() => {
                "DNS name of the servers".to_owned()
            }
            (Some(own), _) if own.is_direct => format!("keepalived at {}", own.address),
            (Some(own), _) if own.virtual_address().is_none() => "HAProxy".to_owned(),
            (Some(own), _) => format!("HAProxy at {}", own.address),
            (None, LoadBalancerKind::Haproxy) => "load balancer".to_owned(),
            (None, kind) => format!("{} load balancer", kind.as_str()),
        },
        Subject::Service(id) if topology[id].is_in_pods() => "pods".to_owned(),
        Subject::Service(id) if topology[id].is_job() && topology[id].process().is_some() => {
            "command on the node".to_owned()
        }
        Subject::Service(id) => only_for(topology, id).unwrap_or_else(|| match &topology[id].runtime {
            Runtime::Container(container) => short_image(&container.image),
            Runtime::Process(process) => process.unit.clone(),
        }),
        Subject::Mesh(id) => format!("tunnels for {}", topology[topology[id].carries].name),
        Subject::Database(id) => topology[id].engine.to_string(),
        Subject::Pool(id) if topology[id].has_engine() => {
            format!("{}, {}", topology[id].os, topology[id].engine)
        }
        Subject::Pool(id) => topology[id].os.to_string(),
    }
}

/// Names the clients of a private site. The arrows cannot show them, because all sites share the load balancer's ports.
fn only_for(topology: &Topology, service: ServiceId) -> Option<String> {
    let rules = topology.rules_to(&topology[service]);
    if rules.is_empty() || rules.iter().any(|(_, rule)| rule.settings.clients.is_empty()) {
        return None;
    }
    let clients = rules.iter().flat_map(|(_, rule)| &rule.settings.clients);
    let names: BTreeSet<&str> = clients.map(|client| client.name.as_str()).collect();
    Some(format!("only for {}", names.into_iter().join(", ")))
}

/// Returns an image without its registry and digest.
fn short_image(image: &str) -> String {
    let name = image.split('@').next().unwrap_or(image);
    match name.split_once('/') {
        Some((registry, path)) if registry.contains(['.', ':']) => path.to_owned(),
        _ => name.to_owned(),
    }
}

fn status(simulation: &Simulation<'_>, subject: Subject) -> [String; 2] {
    let topology = simulation.topology();
    let count = subject.nodes(topology).len();
    let zones: BTreeSet<_> = subnets(topology, subject).iter().map(|id| &topology[*id].zone).collect();
    let needs = |needed| format!("needs {}", part(needed, count));
    match subject {
        _ if subject.is_outside() => ["outside".to_owned(), String::new()],
        Subject::Service(id) => match &topology[id].job {
            Some(job) => [
                "job".to_owned(),
                job.schedule.as_ref().map_or("once per version".to_owned(), ToString::to_string),
            ],
            None if *topology[id].active_passive && count > 1 => {
                [format!("1 active, {} standby", many::count(count - 1)), needs(simulation.needed(id))]
            }
            None => [counted(count, "instance"), needs(simulation.needed(id))],
        },
        Subject::Mesh(_) => [counted(count * count, "tunnel end"), String::new()],
        Subject::Pool(_) => [counted(count, "node"), String::new()],
        _ if count > 0 => [counted(count, "instance"), needs(1)],
        _ if zones.is_empty() => ["not on the nodes".to_owned(), String::new()],
        Subject::Database(id) if *topology[id].standby => {
            ["run by AWS".to_owned(), "with a standby".to_owned()]
        }
        Subject::Database(_) => {
            ["run by AWS".to_owned(), format!("in 1 of {}", counted(zones.len(), "zone"))]
        }
        _ => ["run by AWS".to_owned(), format!("in {}", counted(zones.len(), "zone"))],
    }
}

/// Gives each domain to the services that get its requests. A domain without such a service goes to its load balancer.
pub(super) fn add_domains(topology: &Topology, positions: &BTreeMap<Subject, usize>, rows: &mut [Row]) {
    let mut routes = topology.domain_routes();
    // The default service of a listener also gets the remaining paths of other sites.
    // A service that has a domain does not list those sites.
    routes.sort_by_key(|route| route.action == RouteAction::FallBack);
    let mut rows_with_own_domain = BTreeSet::new();
    let mut rows_of_addresses: BTreeMap<String, BTreeSet<usize>> = BTreeMap::new();
    let mut served_domains = BTreeSet::new();
    for route in &routes {
        for (service, _) in &route.servers {
            let subject = Subject::of(topology, FlowEndpoint::Service(*service), Subject::ToInternet);
            let Some(&row) = positions.get(&subject) else { continue };
            if route.action != RouteAction::FallBack {
                rows_with_own_domain.insert(row);
            } else if rows_with_own_domain.contains(&row) {
                continue;
            }
            rows[row].domains.insert(route.address());
            rows_of_addresses.entry(route.address()).or_default().insert(row);
            served_domains.insert(&route.domain);
        }
    }
    for route in routes.iter().filter(|route| !served_domains.contains(&route.domain)) {
        if let RouteAction::RedirectToHost(host) = &route.action
            && let Some(targets) = rows_of_addresses.get(host)
        {
            for row in targets {
                rows[*row].redirects.insert(route.domain.clone());
            }
        } else if let Some(&row) = positions.get(&Subject::Balancer(route.balancer)) {
            rows[row].domains.insert(route.address());
        }
    }
}

/// Gives each finding to the rows whose definitions it points at. The finding of a security group goes to its members, unless the
/// finding also points at a row. Only the first of these rows counts it, so the rows never add up to more than the header.
pub(super) fn add_findings(
    analysis: &Analysis<'_>,
    report: &Report,
    positions: &BTreeMap<Subject, usize>,
    rows: &mut [Row],
) {
    let topology = analysis.topology;
    let definition = |span: Span| {
        let before = report.definitions.partition_point(|own| own.start <= span.start);
        report.definitions[..before].last().filter(|own| span.start < own.end).map(|own| own.start)
    };
    let defined: BTreeMap<usize, usize> = positions
        .iter()
        .filter_map(|(subject, row)| Some((definition(subject.span(topology)?)?, *row)))
        .collect();
    let row_of = |member: &Member| {
        positions.get(&match *member {
            Member::Pool(id) => Subject::Pool(id),
            Member::LoadBalancer(id) => Subject::Balancer(id),
            Member::Database(id) => Subject::Database(id),
        })
    };
    // The written groups come first in the policy, in the same order.
    let groups = topology.groups.iter().zip(&analysis.policy.groups);
    let members: BTreeMap<usize, &[Member]> = groups
        .filter_map(|(written, own)| Some((definition(written.span)?, own.members.as_slice())))
        .collect();
    for (position, finding) in report.findings.iter().enumerate() {
        let starts: Vec<usize> = finding.labels.iter().filter_map(|label| definition(label.span)).collect();
        let mut own: IndexSet<usize> =
            starts.iter().filter_map(|start| defined.get(start)).copied().collect();
        if own.is_empty() {
            own.extend(
                starts
                    .first()
                    .and_then(|start| members.get(start))
                    .into_iter()
                    .copied()
                    .flatten()
                    .filter_map(row_of)
                    .copied(),
            );
        }
        if let Some(&first) = own.first() {
            rows[first].count_finding(finding.severity);
        }
        for row in own {
            rows[row].findings.push(position);
        }
    }
}
