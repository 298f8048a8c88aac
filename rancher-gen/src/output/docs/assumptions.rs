//! The page of defaults: relevant values that the topology file does not set, each with its reason.

use std::fmt::Display;

use rancher_topology::document::{Provider, Restart, Scheme};
use rancher_topology::policy::{EffectiveGroup, EffectiveRule, Member, RulePeer, SecurityPolicy};
use rancher_topology::topology::{
    Database, Health, Known, LoadBalancer, Origin, Pool, Service, ServiceKind, SubnetId, Traffic,
    TrafficTarget,
};
use rancher_topology::{Topology, flow::FlowEndpoint};
use serde::Serialize;

use super::many;
use crate::output::Context;
use crate::template::Raw;

#[derive(Serialize)]
pub(super) struct Assumptions {
    name: Raw,
    aws: bool,
    sections: Vec<Section>,
    groups: Vec<Group>,
}

#[derive(Serialize)]
struct Section {
    heading: Raw,
    rows: Vec<Row>,
}

#[derive(Serialize)]
struct Row {
    of: String,
    what: Raw,
    value: String,
    because: String,
}

/// A default security group, or the default rules of a declared group.
#[derive(Serialize)]
struct Group {
    name: String,
    stated: bool,
    because: &'static str,
    members: String,
    rules: Vec<Rule>,
}

#[derive(Serialize)]
struct Rule {
    direction: Raw,
    packets: String,
    peer: String,
    purpose: String,
}

/// The defaults of one part of the topology.
struct Rows {
    of: String,
    rows: Vec<Row>,
}

impl Rows {
    fn of(name: impl Display) -> Self {
        Self { of: name.to_string(), rows: Vec::new() }
    }

    /// Adds a row if the value is a default.
    fn known<T>(&mut self, what: &'static str, known: &Known<T>, print: impl Fn(&T) -> String) {
        if let Origin::Assumed(because) = known.origin {
            self.because(what, print(&known.value), because);
        }
    }

    fn because(&mut self, what: &'static str, value: String, because: impl Display) {
        let row = Row { of: self.of.clone(), what: Raw::word(what), value, because: because.to_string() };
        self.rows.push(row);
    }
}

pub(super) fn assumptions(cx: &Context<'_>) -> Assumptions {
    let topology = cx.topology;
    let aws = *topology.network.provider == Provider::Aws;
    let section = |heading, rows| Section { heading: Raw::word(heading), rows };
    let all = [
        section("Network", network(topology)),
        section("Nodes", topology.pools.iter().flat_map(|own| pool(own, aws)).collect()),
        section(
            "Databases",
            topology.databases.iter().flat_map(|own| database(topology, own, aws)).collect(),
        ),
        section(
            "Load balancers",
            topology.load_balancers.iter().flat_map(|own| balancer(topology, own, aws)).collect(),
        ),
        section("Services", services(topology)),
        section("Kubernetes", kubernetes(topology)),
        section("Rancher", rancher(topology)),
    ];
    Assumptions {
        name: Raw::name(&topology.name),
        aws,
        sections: all.into_iter().filter(|section| !section.rows.is_empty()).collect(),
        groups: cx.policy.groups.iter().filter_map(|own| group(topology, cx.policy, own)).collect(),
    }
}

/// Returns the setting, the value and the reason of each default of a pool, service, database or load balancer.
pub(crate) fn defaults(topology: &Topology, of: FlowEndpoint) -> Vec<[String; 3]> {
    let aws = *topology.network.provider == Provider::Aws;
    let rows = match of {
        FlowEndpoint::Pool(id) => pool(&topology[id], aws),
        FlowEndpoint::Service(id) => service_rows(&topology[id]),
        FlowEndpoint::Database(id) => database(topology, &topology[id], aws),
        FlowEndpoint::LoadBalancer(id) => balancer(topology, &topology[id], aws),
        FlowEndpoint::Internet | FlowEndpoint::External(_) => Vec::new(),
    };
    rows.into_iter().map(|row| [row.what.as_str().to_owned(), row.value, row.because]).collect()
}

fn network(topology: &Topology) -> Vec<Row> {
    let mut all = Rows::of(&topology.network.name);
    all.known("provider", &topology.network.provider, ToString::to_string);
    if *topology.network.provider == Provider::Aws {
        all.known("deploy", &topology.deploy, ToString::to_string);
        if !topology.network.logs.is_empty() {
            all.known("days of logs", &topology.network.log_days, ToString::to_string);
        }
    }
    if topology.subnets.iter().any(|subnet| subnet.private) {
        all.known("NAT gateways", &topology.network.nat, ToString::to_string);
    }
    if let Some(mesh) = &topology.wireguard {
        all.known("range of the mesh", &mesh.cidr, ToString::to_string);
        all.known("port of the mesh", &mesh.port, ToString::to_string);
    }
    if topology.uses_service_network() {
        all.known("service network", &topology.network.service_network, ToString::to_string);
    }
    for bridge in &topology.bridges {
        if let Some(range) = &bridge.cidr {
            all.known("bridge", range, |range| format!("{} {range}", bridge.name));
        }
    }
    for subnet in &topology.subnets {
        if let Some(because) = &subnet.assumed {
            let zone = subnet.zone.as_ref().map_or_else(String::new, |zone| format!(" ({zone})"));
            all.because("subnet", format!("{} {}{zone}", subnet.name, subnet.cidr), because);
        }
    }
    all.rows
}

fn pool(pool: &Pool, aws: bool) -> Vec<Row> {
    let mut all = Rows::of(&pool.name);
    all.known("external interfaces", &pool.interfaces, |_| many::interfaces(&pool.interface_patterns()));
    all.known("container networks", &pool.container_networks, |all| many::listed(all));
    for (name, value) in &pool.sysctls {
        all.known("kernel parameter", value, |value| format!("{name} = {value}"));
    }
    if aws {
        all.known("instance type", &pool.instance_type, ToString::to_string);
        all.known("root volume", &pool.root_volume, |size| format!("{size} GiB"));
        all.known("public address", &pool.public_address, |public| yes(*public));
    }
    all.known("outbound connections of host processes", &pool.traffic_to, |traffic| {
        many::some(traffic.iter().map(connection))
    });
    all.rows
}

fn connection(traffic: &Traffic) -> String {
    let to = match &traffic.to {
        TrafficTarget::Internet => "internet",
        _ => traffic.word.as_str(),
    };
    traffic.ports.map_or_else(|| to.to_owned(), |ports| format!("{to} {ports}"))
}

fn database(topology: &Topology, database: &Database, aws: bool) -> Vec<Row> {
    let mut all = Rows::of(&database.name);
    if database.create_as.value != database.engine {
        all.known("created as", &database.create_as, ToString::to_string);
    }
    if aws {
        all.known("subnets", &database.subnets, |ids| subnets(topology, ids));
        all.known("instance type", &database.instance_type, ToString::to_string);
        if let Some(size) = database.disk() {
            all.known("storage", size, |size| format!("{size} GiB"));
        }
        all.known("standby in a second zone", &database.standby, |standby| yes(*standby));
    }
    all.known("port", &Known { value: database.port, origin: database.port_origin }, ToString::to_string);
    if database.create_as.is_mysql() {
        all.known("maximum connections", &database.max_connections, ToString::to_string);
        all.known("character set", &database.character_set, ToString::to_string);
    } else if aws {
        all.known("TLS required", &database.tls, |tls| yes(*tls));
        all.known("days of backups", &database.backup_days, ToString::to_string);
    }
    all.rows
}

fn balancer(topology: &Topology, balancer: &LoadBalancer, aws: bool) -> Vec<Row> {
    let mut all = Rows::of(&balancer.name);
    if aws {
        all.known("subnets", &balancer.subnets, |ids| subnets(topology, ids));
    }
    all.known("reachable from", &balancer.scheme, |scheme| {
        match scheme {
            Scheme::InternetFacing => "the internet",
            Scheme::Internal => "the network only",
        }
        .to_owned()
    });
    if balancer.kind.is_v2() {
        for listener in &balancer.listeners {
            for group in &listener.target_groups {
                all.known("health check", &group.health_check, ToString::to_string);
            }
            if let Some(policy) = &listener.tls_policy {
                all.known("TLS policy", policy, |policy| format!("{policy} on {}", listener.listen));
            }
        }
        all.known("drain timeout", &balancer.drain_timeout, ToString::to_string);
    } else if let Some(own) = &balancer.haproxy {
        if own.is_direct {
            return all.rows;
        }
        all.known("drain timeout", &balancer.drain_timeout, ToString::to_string);
        for group in balancer.target_groups() {
            all.known("health check", &group.health_check, ToString::to_string);
        }
    } else {
        all.known("health check", &balancer.health_check, ToString::to_string);
    }
    all.known("idle timeout", &balancer.idle_timeout, ToString::to_string);
    all.rows
}

fn kubernetes(topology: &Topology) -> Vec<Row> {
    let mut all = Rows::of("the cluster");
    let Some(cluster) = &topology.kubernetes else { return all.rows };
    all.known("network plug-in", &cluster.cni, |own| own.as_str().to_owned());
    all.known("ingress controller", &cluster.ingress_controller, |own| own.as_str().to_owned());
    all.known("pod network", &cluster.pod_network, ToString::to_string);
    all.known("service network", &cluster.service_network, ToString::to_string);
    if let Some(snapshots) = &cluster.snapshots {
        all.known("schedule of snapshots", &snapshots.cron, Clone::clone);
        all.known("snapshots to keep", &snapshots.keep, ToString::to_string);
    }
    if let Some(version) = cluster.rancher.as_ref().and_then(|own| own.cert_manager.as_ref()) {
        all.known("cert-manager", version, ToString::to_string);
    }
    all.rows
}

/// Returns the defaults of the services. Services with the same default share a row.
fn services(topology: &Topology) -> Vec<Row> {
    let mut rows: Vec<(Row, Vec<String>)> = Vec::new();
    let mut all = 0;
    for service in &topology.services {
        let name = match service.kind {
            ServiceKind::Declared if service.is_in_pods() => continue,
            ServiceKind::Declared => service.name.to_string(),
            ServiceKind::Tunnel { mesh, .. } if topology[topology[mesh].services[0]].name == service.name => {
                topology[mesh].name.to_string()
            }
            ServiceKind::Tunnel { .. } | ServiceKind::Balancer => continue,
        };
        all += 1;
        for row in service_rows(service) {
            let same = |(other, _): &&mut (Row, Vec<String>)| {
                (&other.value, &other.because) == (&row.value, &row.because)
            };
            match rows.iter_mut().find(same) {
                Some((_, names)) => names.push(name.clone()),
                None => rows.push((row, vec![name.clone()])),
            }
        }
    }
    let named =
        |names: Vec<String>| if names.len() == all { "every service".to_owned() } else { many::some(names) };
    rows.into_iter().map(|(row, names)| Row { of: named(names), ..row }).collect()
}

fn product_rows(service: &Service, all: &mut Rows) {
    let Some(product) = &service.product else { return };
    let members = service.traffic_to.iter().filter(|traffic| traffic.span == product.span);
    let is_majority = service.quorum.is_assumed() && service.needed() > 1;
    let rows: [(_, Vec<String>); 5] = [
        (
            "listeners",
            service.listen.iter().filter(|_| service.listen.is_assumed()).map(ToString::to_string).collect(),
        ),
        (
            "published ports",
            service.publish.iter().filter(|_| product.publishes).map(ToString::to_string).collect(),
        ),
        ("connections to members", members.map(connection).collect()),
        ("quorum", is_majority.then(|| "majority".to_owned()).into_iter().collect()),
        ("data folders", product.data.clone()),
    ];
    for (what, values) in rows.into_iter().filter(|(_, values)| !values.is_empty()) {
        all.because(what, values.join(", "), format!("the product is {}", product.facts.title));
    }
    for added in product.additions.chunk_by(|one, other| one.0 == other.0) {
        let values = many::some(added.iter().map(|(_, value)| value));
        all.because(added[0].0, values, format!("{} needs it", product.facts.title));
    }
}

fn service_rows(service: &Service) -> Vec<Row> {
    let mut all = Rows::of(&service.name);
    product_rows(service, &mut all);
    if let Some(owner) = &service.options.volume_owner {
        all.known("owner of its folders", owner, ToString::to_string);
    }
    all.known("restart policy", &service.restart, |restart| {
        match restart {
            Restart::Always => "always",
            Restart::OnFailure => "on failure",
            Restart::UnlessStopped => "unless stopped",
            Restart::No => "never",
        }
        .to_owned()
    });
    if let Some(process) = service.process().filter(|_| !service.files.is_empty()) {
        all.known("after a change of files", &process.on_change, |way| format!("{way:?}").to_lowercase());
    }
    if !service.logging.is_empty() {
        all.known("container logging", &service.logging, |logging| {
            let options = logging.options.iter().map(|(key, value)| format!("{key} {value}"));
            many::listed(logging.driver.iter().cloned().chain(options))
        });
    }
    if let Some(Health { interval, timeout, unhealthy, healthy, .. }) = &service.health {
        all.known("health check: interval", interval, ToString::to_string);
        all.known("health check: timeout", timeout, ToString::to_string);
        all.known("health check: unhealthy threshold", unhealthy, ToString::to_string);
        all.known("health check: healthy threshold", healthy, ToString::to_string);
    }
    all.rows
}

fn rancher(topology: &Topology) -> Vec<Row> {
    let Some(rancher) = &topology.rancher_1 else { return Vec::new() };
    let mut all = Rows::of(&topology[rancher.cluster_manager].name);
    all.known("registration URL", &rancher.registration_url, ToString::to_string);
    all.known("database name", &rancher.database_name, ToString::to_string);
    all.known("database user", &rancher.database_user, ToString::to_string);
    all.rows
}

fn group(topology: &Topology, policy: &SecurityPolicy, group: &EffectiveGroup) -> Option<Group> {
    let assumed = |rule: &&EffectiveRule| rule.origin != Origin::Stated;
    let row = |direction: &'static str| {
        move |rule: &EffectiveRule| Rule {
            direction: Raw::word(direction),
            packets: rule.traffic.to_string(),
            peer: match rule.peer {
                RulePeer::Network(network) => network.to_string(),
                RulePeer::Group(group) => policy[group].name.to_string(),
            },
            purpose: rule.purpose.as_ref().map_or_else(String::new, ToString::to_string),
        }
    };
    let inbound = group.inbound.iter().filter(assumed);
    let outbound = group.outbound.iter().filter(assumed);
    let because = |origin| match origin {
        Origin::Assumed(because) => Some(because),
        Origin::Stated => None,
    };
    let because = because(group.origin)
        .or_else(|| inbound.clone().chain(outbound.clone()).find_map(|rule| because(rule.origin)))?;
    Some(Group {
        name: group.name.to_string(),
        stated: group.origin == Origin::Stated,
        because,
        members: many::some(group.members.iter().map(|member| endpoint(*member).name(topology))),
        rules: inbound.map(row("in")).chain(outbound.map(row("out"))).collect(),
    })
}

fn endpoint(member: Member) -> FlowEndpoint {
    match member {
        Member::Pool(id) => FlowEndpoint::Pool(id),
        Member::LoadBalancer(id) => FlowEndpoint::LoadBalancer(id),
        Member::Database(id) => FlowEndpoint::Database(id),
    }
}

fn subnets(topology: &Topology, ids: &[SubnetId]) -> String {
    many::some(ids.iter().map(|id| &topology[*id].name))
}

fn yes(truth: bool) -> String {
    if truth { "yes" } else { "no" }.to_owned()
}
