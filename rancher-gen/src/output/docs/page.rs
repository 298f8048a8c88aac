//! The values of the main page and of the configuration. Its sections follow the Rancher wiki page, and empty sections are omitted.

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::document::{Deploy, Provider, Scheme};
use rancher_topology::flow::{Reason, Route};
use rancher_topology::lint::Allowed;
use rancher_topology::policy::Member;
use rancher_topology::scalar::{DatabaseEngine, Name};
use rancher_topology::topology::{Database, DatabaseId, Known, LoadBalancer, LoadBalancerId, Origin, PoolId};
use serde::Serialize;

use super::endpoints;
use super::groups::{Groups, Printed};
use super::handbook::{Overview, Pages, cluster_name};
use super::many::{self, HANDFUL};
use super::reach::Reach;
use super::stack::{Stack, stack};
use crate::output::Context;
use crate::quote::sh;
use crate::template::Raw;

#[derive(Serialize)]
pub(super) struct Page {
    title: String,
    name: Raw,
    aws: bool,
    /// The registration URL for hosts, in a Rancher 1.x cluster.
    registration: Option<Setting>,
    cluster: String,
    pages: Pages,
    overview: Overview,
    diagram: Raw,
    has_page: bool,
    network: Network,
    pools: Vec<Pool>,
    databases: Vec<DatabaseView>,
    balancers: Vec<Balancer>,
    endpoints: Vec<endpoints::Endpoint>,
    stack: Option<Stack>,
    firewalls: Vec<Firewall>,
    /// The service, key and value of each container option.
    options: Vec<[String; 3]>,
    secrets: Vec<Secret>,
    /// The reachability assertions.
    assertions: Vec<String>,
    accepted: Vec<Accepted>,
}

/// A finding that the topology allows.
#[derive(Serialize)]
struct Accepted {
    finding: String,
    id: Raw,
    reason: String,
}

#[derive(Serialize)]
struct Network {
    is_derived: bool,
    name: String,
    cidr: Raw,
    subnets: usize,
    stated: Vec<Subnet>,
    vpc_endpoints: Vec<&'static str>,
    overlays: Vec<Overlay>,
}

#[derive(Serialize)]
struct Subnet {
    label: String,
    cidr: Raw,
    zone: Option<String>,
    assumed: Option<String>,
    private: bool,
    id: Option<String>,
    /// The subnet of its NAT gateway.
    nat: Option<String>,
}

#[derive(Serialize)]
struct Overlay {
    name: String,
    cidr: Raw,
    carried_by: String,
}

#[derive(Serialize)]
struct Pool {
    title: String,
    os: Raw,
    engine: Raw,
    /// `true` if install.sh can install the engine. Older engines need docker-compose 1, which has no package.
    installable: bool,
    has_engine: bool,
    /// The release of RKE2 or K3s.
    kubernetes: Option<String>,
    nodes: Vec<Node>,
    range: Option<Range>,
    elastic: bool,
    grants: Vec<String>,
    /// The command that opens a shell on the first node through the bastion.
    login: Option<String>,
    groups: Groups,
}

#[derive(Serialize)]
struct Node {
    name: Raw,
    address: Raw,
}

#[derive(Serialize)]
struct Range {
    first: Raw,
    last: Raw,
    count: String,
    addresses: String,
}

#[derive(Serialize)]
struct DatabaseView {
    title: String,
    name: String,
    engine: String,
    port: u16,
    observed: Option<Raw>,
    host: String,
    created: Option<Created>,
    is_cache: bool,
    host_secret: Option<Name>,
    backup_days: Option<u32>,
    maintenance_window: Option<String>,
    /// Name, database and secret.
    users: Vec<[Name; 3]>,
    password: Option<Name>,
    standby: Setting,
    groups: Groups,
}

/// A version that differs from the stated one.
#[derive(Serialize)]
struct Created {
    engine: String,
    because: Option<&'static str>,
}

#[derive(Serialize)]
struct Balancer {
    v2: Option<super::listeners::Listeners>,
    title: String,
    name: String,
    /// The virtual address and its nodes.
    haproxy: Option<(Option<Raw>, String)>,
    /// True if the nodes serve the virtual address themselves.
    is_direct: bool,
    has_front: bool,
    reached_from: Setting,
    targets: String,
    health: Setting,
    idle: Setting,
    listeners: Vec<Listener>,
    dead: Vec<u16>,
    policies: Vec<Policy>,
    groups: Groups,
}

#[derive(Serialize)]
struct Listener {
    protocol: String,
    port: u16,
    instance_protocol: String,
    instance_port: u16,
    cipher: Raw,
    certificate: String,
}

/// A policy that puts a PROXY header before connections to some of the targets' ports.
#[derive(Serialize)]
struct Policy {
    name: String,
    commands: Commands,
    listed: String,
}

/// The arguments of the AWS CLI commands that create a policy.
#[derive(Serialize)]
struct Commands {
    balancer: Raw,
    policy: Raw,
    ports: Vec<u16>,
}

/// A value that may be a default.
#[derive(Serialize)]
struct Setting {
    value: String,
    assumed: bool,
}

impl Setting {
    fn new<T>(known: &Known<T>, print: impl Fn(&T) -> String) -> Self {
        Self { value: print(&known.value), assumed: known.origin != Origin::Stated }
    }
}

/// The rules where a pool's host firewall allows more than its security groups.
#[derive(Serialize)]
struct Firewall {
    pool: String,
    widened: Vec<String>,
}

#[derive(Serialize)]
struct Secret {
    name: String,
    service: String,
    /// True if the nodes obtain the value themselves.
    supplied: bool,
}

pub(super) fn page(cx: &Context<'_>, reach: &Reach, diagram: Raw, pages: Pages, overview: Overview) -> Page {
    let topology = cx.topology;
    let mut printed = Printed::default();
    Page {
        title: topology.title.as_ref().map_or_else(|| topology.name.to_string(), ToString::to_string),
        name: Raw::name(&topology.name),
        aws: *topology.network.provider == Provider::Aws,
        registration: topology
            .rancher_1
            .as_ref()
            .map(|rancher| Setting::new(&rancher.registration_url, ToString::to_string)),
        cluster: cluster_name(topology),
        pages,
        overview,
        diagram,
        has_page: cx.report.is_some(),
        endpoints: topology.external_ids().map(|id| endpoints::view(cx, id)).collect(),
        network: network(topology),
        pools: topology.pool_ids().map(|id| pool(cx, reach, &mut printed, id)).collect(),
        databases: topology.database_ids().map(|id| database(cx, reach, &mut printed, id)).collect(),
        balancers: topology.load_balancer_ids().map(|id| balancer(cx, reach, &mut printed, id)).collect(),
        stack: (!topology.services.is_empty()).then(|| stack(topology)),
        firewalls: topology.pool_ids().map(|id| firewall(cx, id)).collect(),
        options: options(topology),
        secrets: secrets(topology),
        assertions: topology.assertions.iter().map(|own| own.sentence.to_string()).collect(),
        accepted: cx.allowed.iter().map(accepted).collect(),
    }
}

fn network(topology: &Topology) -> Network {
    let twice =
        |title| topology.subnets.iter().filter(|subnet| subnet.title.as_ref() == Some(title)).count() > 1;
    Network {
        name: topology.network.name.to_string(),
        cidr: Raw::number(topology.network.cidr),
        is_derived: topology.network.is_derived(),
        subnets: topology.network.stated_subnets.unwrap_or(topology.subnets.len()),
        vpc_endpoints: topology.vpc_endpoint_services().collect(),
        stated: topology
            .stated_subnets()
            .iter()
            .map(|subnet| Subnet {
                label: match &subnet.title {
                    Some(title) if twice(title) => format!("{title} {}", subnet.name),
                    Some(title) => title.to_string(),
                    None => format!("Subnet {}", subnet.name),
                },
                cidr: Raw::number(subnet.cidr),
                private: subnet.private,
                id: subnet.id.as_ref().map(ToString::to_string),
                nat: subnet.nat.map(|id| topology[id].name.to_string()),
                zone: subnet.zone.as_ref().map(ToString::to_string),
                assumed: subnet.assumed.as_ref().map(ToString::to_string),
            })
            .collect(),
        overlays: topology
            .overlays
            .iter()
            .map(|overlay| Overlay {
                name: overlay.name.to_string(),
                cidr: Raw::number(overlay.cidr),
                carried_by: many::some(overlay.carried_by.iter().map(|service| &topology[*service].name)),
            })
            .collect(),
    }
}

fn pool(cx: &Context<'_>, reach: &Reach, printed: &mut Printed, id: PoolId) -> Pool {
    let topology = cx.topology;
    let pool = &topology[id];
    let large = pool.nodes.len() > HANDFUL;
    let node = |at: usize| Raw::name(&topology[pool.nodes[at]].name);
    Pool {
        title: title(pool.title.as_ref(), "Nodes", &pool.name),
        os: Raw::word(pool.os.title()),
        engine: Raw::number(pool.engine.version.clone()),
        has_engine: pool.has_docker(),
        kubernetes: pool
            .engine
            .distribution()
            .zip(topology.kubernetes.as_ref())
            .map(|(own, cluster)| format!("{} {}", own.title(), cluster.version)),
        installable: pool.engine.has_compose_plugin(),
        nodes: if large {
            Vec::new()
        } else {
            let each = pool.nodes.iter().map(|id| &topology[*id]);
            each.map(|node| Node { name: Raw::name(&node.name), address: Raw::number(node.address) })
                .collect()
        },
        elastic: pool.elastic_ip,
        grants: pool.access.iter().flat_map(rancher_topology::topology::Access::grants).collect(),
        login: topology
            .bastion()
            .and(pool.nodes.first())
            .map(|node| crate::output::ssh::login(topology, *node)),
        range: large.then(|| Range {
            first: node(0),
            last: node(pool.nodes.len() - 1),
            count: many::count(pool.nodes.len()),
            addresses: many::addresses_of(topology, &pool.nodes),
        }),
        groups: printed.groups(cx, reach, Member::Pool(id), &pool.groups),
    }
}

fn database(cx: &Context<'_>, reach: &Reach, printed: &mut Printed, id: DatabaseId) -> DatabaseView {
    let topology = cx.topology;
    let database: &Database = &topology[id];
    let created = (database.create_as.value != database.engine).then(|| Created {
        engine: product(&database.create_as),
        because: match database.create_as.origin {
            Origin::Assumed(because) => Some(because),
            Origin::Stated => None,
        },
    });
    DatabaseView {
        title: title(database.title.as_ref(), "Database", &database.name),
        name: database.name.to_string(),
        engine: product(&database.engine),
        port: database.port,
        observed: database.observed_address.map(Raw::number),
        host: database.host_name(&topology.network),
        created,
        is_cache: database.create_as.is_cache(),
        host_secret: database.host_secret.clone(),
        backup_days: (!database.backup_days.is_assumed()).then_some(*database.backup_days),
        maintenance_window: database.maintenance_window.map(|window| window.to_string()),
        password: database.password.clone(),
        users: database
            .users
            .iter()
            .map(|user| [&user.name, &user.database.value, &user.password].map(Name::clone))
            .collect(),
        standby: Setting::new(&database.standby, |standby| if *standby { "yes" } else { "no" }.to_owned()),
        groups: printed.groups(cx, reach, Member::Database(id), &database.groups),
    }
}

/// An engine as people write it: `MariaDB 10.0.24`.
pub(super) fn product(engine: &DatabaseEngine) -> String {
    let name = match engine.product {
        "mariadb" => "MariaDB",
        "mysql" => "MySQL",
        "postgres" => "PostgreSQL",
        "redis" => "Redis",
        "valkey" => "Valkey",
        other => other,
    };
    format!("{name} {}", engine.version)
}

fn balancer(cx: &Context<'_>, reach: &Reach, printed: &mut Printed, id: LoadBalancerId) -> Balancer {
    let topology = cx.topology;
    let balancer: &LoadBalancer = &topology[id];
    let upper = |protocol: rancher_topology::scalar::ListenerProtocol| protocol.as_str().to_ascii_uppercase();
    let none = "N/A";
    let dead = cx.flows.from(rancher_topology::flow::FlowEndpoint::LoadBalancer(id));
    let mut dead: Vec<u16> = dead
        .filter(|flow| flow.route == Route::Nowhere && flow.reason == Reason::Listener)
        .map(|flow| flow.ports.range.first())
        .collect();
    dead.dedup();
    Balancer {
        title: title(balancer.title.as_ref(), "Load balancer", &balancer.name),
        name: balancer.name.to_string(),
        haproxy: balancer.haproxy.as_ref().map(|own| {
            (
                own.virtual_address().map(Raw::number),
                many::some(own.nodes.iter().map(|node| &topology[*node].name)),
            )
        }),
        is_direct: balancer.haproxy.as_ref().is_some_and(|own| own.is_direct),
        has_front: !balancer.fronts().is_empty(),
        reached_from: Setting::new(&balancer.scheme, |scheme| {
            if !balancer.fronts().is_empty() {
                return format!("the internet, through {}", balancer.fronts().iter().join(" or "));
            }
            match scheme {
                Scheme::InternetFacing => "the internet",
                Scheme::Internal => "the network only",
            }
            .to_owned()
        }),
        targets: targets(topology, &balancer.targets),
        v2: (balancer.kind.is_v2() || balancer.haproxy.is_some())
            .then(|| super::listeners::of(topology, balancer)),
        health: Setting::new(&balancer.health_check, ToString::to_string),
        idle: Setting::new(&balancer.idle_timeout, ToString::to_string),
        listeners: balancer
            .listeners
            .iter()
            .map(|listener| Listener {
                protocol: upper(listener.listen.protocol),
                port: listener.listen.port,
                instance_protocol: upper(listener.forward.protocol),
                instance_port: listener.forward.port,
                cipher: if listener.listen.protocol.needs_certificate() {
                    Raw::word("the provider's default")
                } else {
                    Raw::word(none)
                },
                certificate: listener.certificate_name().unwrap_or_else(|| none.to_owned()),
            })
            .collect(),
        dead,
        policies: if balancer.kind.is_v2() || balancer.haproxy.is_some() {
            Vec::new()
        } else {
            policies(balancer)
        },
        groups: printed.groups(cx, reach, Member::LoadBalancer(id), &balancer.groups),
    }
}

/// Lists the target nodes. A complete pool is listed by its name.
pub(super) fn targets(topology: &Topology, nodes: &[rancher_topology::topology::NodeId]) -> String {
    let mut words: Vec<&Name> = Vec::new();
    let mut rest = nodes;
    while let Some(first) = rest.first() {
        let pool = topology.pool_of(*first);
        let whole = rest.starts_with(&pool.nodes);
        words.push(if whole { &pool.name } else { &topology[*first].name });
        rest = &rest[if whole { pool.nodes.len() } else { 1 }..];
    }
    many::some(words)
}

fn policies(balancer: &LoadBalancer) -> Vec<Policy> {
    let mut policies: Vec<(&Name, Vec<u16>)> = Vec::new();
    for listener in &balancer.listeners {
        let Some(name) = &listener.proxy_protocol else { continue };
        let port = listener.forward.port;
        match policies.iter_mut().find(|(own, _)| *own == name) {
            Some((_, ports)) if ports.contains(&port) => {}
            Some((_, ports)) => ports.push(port),
            None => policies.push((name, vec![port])),
        }
    }
    let policy = |(name, ports): (&Name, Vec<u16>)| Policy {
        name: name.to_string(),
        listed: ports.iter().join(" and "),
        commands: Commands { balancer: Raw::name(&balancer.name), policy: Raw::name(name), ports },
    };
    policies.into_iter().map(policy).collect()
}

fn firewall(cx: &Context<'_>, id: PoolId) -> Firewall {
    let mut widened: Vec<String> = Vec::new();
    for rule in &cx.hosts[id.position()].rules {
        if let Some(why) = &rule.peers.widened {
            let line = format!("{} from {}: {why}", rule.traffic, rule.peers.name);
            if !widened.contains(&line) {
                widened.push(line);
            }
        }
    }
    Firewall { pool: cx.topology[id].name.to_string(), widened: many::few(widened) }
}

fn options(topology: &Topology) -> Vec<[String; 3]> {
    let mut rows = Vec::new();
    for service in &topology.services {
        let stated = service.options.stated().into_iter().map(|(key, value)| {
            let words = value.into_words().into_iter();
            let mut quoted =
                words.map(|word| if key == "entrypoint" { sh(&word).unwrap_or(word) } else { word });
            (key, quoted.join(" "))
        });
        let volumes = service.named_volumes().map(|name| ("named volume", name.to_owned()));
        let files = service.options.secrets.iter().map(|file| ("secret file", file.path.clone()));
        for (key, value) in stated.chain(volumes).chain(files) {
            let ends_line = |c: char| c.is_control() || matches!(c, '\u{2028}' | '\u{2029}');
            rows.push([service.name.to_string(), key.to_owned(), value.replace(ends_line, " ")]);
        }
    }
    rows
}

fn secrets(topology: &Topology) -> Vec<Secret> {
    let mut secrets = Vec::new();
    for service in &topology.services {
        let mut seen = std::collections::BTreeSet::new();
        for name in service.secrets().filter(|name| seen.insert(*name)) {
            let supplied = *topology.deploy == Deploy::SystemsManager
                && topology.databases.iter().flat_map(Database::supplied_secrets).any(|own| own == name);
            secrets.push(Secret { name: name.to_string(), service: service.name.to_string(), supplied });
        }
    }
    for name in topology.alerts.iter().flat_map(rancher_topology::topology::Alerts::secrets) {
        secrets.push(Secret { name: name.to_string(), service: "the alerts".to_owned(), supplied: false });
    }
    secrets
}

fn accepted(allowed: &Allowed) -> Accepted {
    Accepted {
        finding: allowed.finding.message.replace('`', ""),
        id: Raw::word(allowed.finding.id),
        reason: allowed.reason.clone(),
    }
}

fn title(own: Option<&rancher_topology::scalar::Text>, kind: &str, name: &Name) -> String {
    own.map_or_else(|| format!("{kind} {name}"), ToString::to_string)
}
