//! The resources that a topology expects, with their attributes.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::Ipv4Net;

use super::fact::{Destination, Fact, Item, ResourceKind, Route, Value, Way};
use super::load_balancer_v2;
use crate::document::Scheme;
use crate::policy::{Member, SecurityPolicy};
use crate::scalar::{Duration, Name};
use crate::topology::{DatabaseId, HostTarget, Known, LoadBalancerId, NodeId, SubnetId, Topology};

/// An expected resource.
pub(super) struct ExpectedResource {
    pub(super) kind: ResourceKind,
    pub(super) name: String,
    pub(super) facts: BTreeMap<Fact, ExpectedValue>,
}

/// An expected value.
pub(super) struct ExpectedValue {
    pub(super) value: Value,
    /// True if the value is a default.
    pub(super) assumed: bool,
}

pub(super) const fn stated(value: Value) -> ExpectedValue {
    ExpectedValue { value, assumed: false }
}

/// Marks a value that is always rendered and has no key in the topology file.
pub(super) const fn assumed(value: Value) -> ExpectedValue {
    ExpectedValue { value, assumed: true }
}

pub(super) fn known<T>(known: &Known<T>, value: impl FnOnce(&T) -> Value) -> ExpectedValue {
    ExpectedValue { value: value(&known.value), assumed: known.is_assumed() }
}

/// Returns the expected resources, in topology order.
pub(super) fn of_model(topology: &Topology, policy: &SecurityPolicy) -> Vec<ExpectedResource> {
    let mut network = ExpectedResource {
        kind: ResourceKind::Network,
        name: topology.network.name.to_string(),
        facts: [
            (Fact::Cidr, stated(Value::Cidr(topology.network.cidr.into()))),
            (Fact::Names, assumed(Value::Flag(true))),
        ]
        .into(),
    };
    if topology.network.id.is_some() {
        // `cidr` can be a secondary range. Terraform's conditions check it, and the DNS settings.
        network.facts.clear();
    }
    let subnets = topology.subnet_ids().map(|id| subnet(topology, id));
    let nodes = topology.node_ids().map(|id| instance(topology, policy, id));
    let balancers = topology.load_balancer_ids().map(|id| load_balancer(topology, policy, id));
    let databases = topology.database_ids().map(|id| database(topology, policy, id));
    let hosts = topology.host_names().into_iter().map(|host| {
        let target = match host.target {
            HostTarget::Database(id) => topology[id].name.to_ascii_lowercase(),
            HostTarget::LoadBalancer(id) => topology[id].name.to_string(),
        };
        ExpectedResource {
            kind: ResourceKind::HostName,
            name: host.name,
            facts: [(Fact::LeadsTo, stated(words([target])))].into(),
        }
    });
    let domains = topology.domains().into_iter().map(|(name, (_, balancer))| ExpectedResource {
        kind: ResourceKind::HostName,
        name,
        facts: [(Fact::LeadsTo, stated(words([&balancer.name])))].into(),
    });
    std::iter::once(network)
        .chain(subnets)
        .chain(super::vpc::resources(topology))
        .chain(nodes)
        .chain(balancers)
        .chain(load_balancer_v2::target_groups(topology))
        .chain(databases)
        .chain(hosts)
        .chain(domains)
        .collect()
}

pub(super) fn words<T: ToString>(all: impl IntoIterator<Item = T>) -> Value {
    Value::All(all.into_iter().map(|one| Item::Word(one.to_string())).collect())
}

fn subnet(topology: &Topology, id: SubnetId) -> ExpectedResource {
    let subnet = &topology[id];
    let mut facts = BTreeMap::from([
        (Fact::Cidr, stated(Value::Cidr(subnet.cidr.into()))),
        (Fact::Network, stated(words([&topology.network.name]))),
        (Fact::Routes, if subnet.private { super::vpc::routes(topology, id) } else { routes(topology) }),
    ]);
    facts.extend(subnet.zone.as_ref().map(|zone| (Fact::Zone, stated(Value::Word(zone.to_string())))));
    ExpectedResource { kind: ResourceKind::Subnet, name: subnet.name.to_string(), facts }
}

/// Subnets have an internet route if any pool or load balancer is public.
fn routes(topology: &Topology) -> ExpectedValue {
    let pools = topology.pools.iter().map(|pool| &pool.public_address);
    let pools = pools.map(|public| (**public, public.is_assumed()));
    let balancers = topology.load_balancers.iter().map(|balancer| &balancer.scheme);
    let balancers = balancers.map(|scheme| (**scheme == Scheme::InternetFacing, scheme.is_assumed()));
    let is_public = topology.is_public();
    let mut defaults =
        pools.chain(balancers).filter(|(public, _)| *public == is_public).map(|(_, open)| open);
    let route = is_public.then(|| {
        let to = Destination::Network(Ipv4Net::default().into());
        Item::Route(Route { to, way: Way::InternetGateway })
    });
    // One explicit public setting makes the route explicit. Its absence is explicit only if all settings are.
    let assumed = if is_public { defaults.all(|open| open) } else { defaults.any(|open| open) };
    ExpectedValue { value: Value::All(route.into_iter().collect()), assumed }
}

pub(super) fn names_of(topology: &Topology, subnets: &[SubnetId]) -> Value {
    words(subnets.iter().map(|subnet| &topology[*subnet].name))
}

fn groups_of(topology: &Topology, policy: &SecurityPolicy, member: Member) -> ExpectedValue {
    let named = policy.groups_of(member).iter().map(|group| policy[*group].name.to_string());
    let value = words(named.chain(topology.attached_groups(member).iter().map(ToString::to_string)));
    ExpectedValue { value, assumed: !policy.is_in_stated_group(member) }
}

fn instance(topology: &Topology, policy: &SecurityPolicy, id: NodeId) -> ExpectedResource {
    let node = &topology[id];
    let pool = topology.pool_of(id);
    let facts = [
        (Fact::Address, stated(Value::Address(node.address.into()))),
        (Fact::MoreAddresses, stated(Value::All(BTreeSet::new()))),
        (Fact::Subnet, stated(words([&topology[node.subnet].name]))),
        (Fact::Groups, groups_of(topology, policy, Member::Pool(node.pool))),
        (Fact::Machine, known(&pool.instance_type, |name| Value::Word(name.to_string()))),
        (Fact::Public, known(&pool.public_address, |public| Value::Flag(*public))),
        (Fact::SourceCheck, stated(Value::Flag(pool.routed.is_empty()))),
        (Fact::Storage, known(&pool.root_volume, |size| Value::Number((*size).into()))),
        (Fact::Encrypted, assumed(Value::Flag(true))),
        (Fact::MetadataTokens, assumed(Value::Flag(true))),
        (Fact::MetadataHops, assumed(Value::Number(topology.metadata_hops(node.pool).into()))),
        (Fact::System, stated(Value::Word(pool.os.to_string()))),
        (Fact::Running, stated(Value::Flag(true))),
    ];
    let mut facts = BTreeMap::from(facts);
    facts.extend(pool.elastic_ip.then(|| (Fact::ElasticIp, stated(Value::Flag(true)))));
    facts.extend(pool.access.as_ref().map(|_| (Fact::Role, stated(words([&pool.name])))));
    ExpectedResource { kind: ResourceKind::Instance, name: node.name.to_string(), facts }
}

fn load_balancer(topology: &Topology, policy: &SecurityPolicy, id: LoadBalancerId) -> ExpectedResource {
    let balancer = &topology[id];
    let listeners = balancer.listeners.iter();
    let listeners = listeners.map(|one| Item::Listener { listen: one.listen, forward: one.forward });
    let policies = balancer.listeners.iter().filter_map(|one| {
        Some(Item::Policy { port: one.forward.port, name: one.proxy_protocol.as_ref()?.to_string() })
    });
    let seconds = |time: &Duration| Value::Number(time.milliseconds / 1_000);
    let facts = [
        (Fact::Internal, known(&balancer.scheme, |scheme| Value::Flag(*scheme == Scheme::Internal))),
        (Fact::Subnets, known(&balancer.subnets, |subnets| names_of(topology, subnets))),
        (Fact::Groups, groups_of(topology, policy, Member::LoadBalancer(id))),
        (Fact::Targets, stated(words(balancer.targets.iter().map(|node| &topology[*node].name)))),
        (Fact::Listeners, stated(Value::All(listeners.collect()))),
        (Fact::ProxyProtocol, stated(Value::All(policies.collect()))),
        (Fact::HealthCheck, known(&balancer.health_check, |target| Value::Word(target.to_string()))),
        (Fact::ConnectionDraining, assumed(Value::Flag(true))),
        (Fact::DrainingTimeout, assumed(Value::Number(300))),
        (Fact::IdleTimeout, known(&balancer.idle_timeout, seconds)),
        (Fact::Kind, known(&balancer.kind, |kind| Value::Word(kind.as_str().to_owned()))),
    ];
    let mut facts = BTreeMap::from(facts);
    if balancer.kind.is_v2() {
        facts.extend(load_balancer_v2::facts(balancer));
    }
    ExpectedResource { kind: ResourceKind::LoadBalancer, name: balancer.name.to_string(), facts }
}

fn database(topology: &Topology, policy: &SecurityPolicy, id: DatabaseId) -> ExpectedResource {
    let database = &topology[id];
    let word = |name: &Name| Value::Word(name.to_string());
    let number = |number: &u32| Value::Number((*number).into());
    let facts = [
        (Fact::Engine, known(&database.create_as, |engine| Value::Word(engine.product.to_owned()))),
        (Fact::Version, known(&database.create_as, |engine| Value::Word(engine.release_line()))),
        (Fact::Machine, known(&database.instance_type, word)),
        (Fact::Port, stated(Value::Number(database.port.into()))),
        (Fact::Encrypted, assumed(Value::Flag(true))),
        (Fact::BackupDays, known(&database.backup_days, number)),
        (Fact::Tls, known(&database.tls, |tls| Value::Flag(*tls))),
        (Fact::Standby, known(&database.standby, |standby| Value::Flag(*standby))),
        (Fact::Subnets, known(&database.subnets, |subnets| names_of(topology, subnets))),
        (Fact::Groups, groups_of(topology, policy, Member::Database(id))),
    ];
    let on_rds = |value| (!database.create_as.is_cache()).then(|| assumed(value));
    let limit = database.connection_limit().map(|most| known(most, |most| Value::Word(most.to_string())));
    let optional = [
        (Fact::Storage, database.disk().map(|size| known(size, number))),
        (Fact::DeletionProtection, on_rds(Value::Flag(true))),
        (Fact::Public, on_rds(Value::Flag(false))),
        (Fact::MaxConnections, limit.or_else(|| on_rds(Value::Default))),
        (Fact::CharacterSet, database.server_character_set().map(|set| known(set, word))),
        (
            Fact::MaintenanceWindow,
            database.maintenance_window.map(|own| stated(Value::Word(own.to_string()))),
        ),
    ];
    let optional = optional.into_iter().filter_map(|(fact, value)| Some((fact, value?)));
    // RDS stores names in lowercase (CreateDBInstance, DBInstanceIdentifier).
    ExpectedResource {
        kind: ResourceKind::Database,
        name: database.name.to_ascii_lowercase(),
        facts: facts.into_iter().chain(optional).collect(),
    }
}
