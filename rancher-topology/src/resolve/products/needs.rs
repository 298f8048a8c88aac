//! Gives each service with `product` the things that its product needs, where the topology has the facts.
//! A server that only its image identifies gets the limits, which change neither its identity nor its data.
//!
//! The contents of `source` files are not known yet. The lints report what is still missing afterwards.

use std::collections::{BTreeMap, BTreeSet};

use crate::document::{self, Document, Quorum};
use crate::product::{
    GivenBy, HOSTNAME, HostNames, Needs, OPEN_FILES, has_secret_settings, long_sessions, named_or_recognised,
};
use crate::scalar::{FileMode, FileOwner, Key, Ulimit};
use crate::topology::{
    EnvironmentValue, Known, Membership, PoolId, Service, ServiceId, ServiceNetwork, StartedBy, Topology,
    TrafficTarget,
};

const RUNS_AS: &str = "the user that the service's product runs as";

/// The hard limit that systemd gives to every process. Source: systemd-system.conf(5), `DefaultLimitNOFILE`.
const HARD_OPEN_FILES: i64 = 524_288;

pub(in super::super) fn apply(document: &Document, topology: &mut Topology) {
    limits(document, topology);
    compact_stores_of_patroni(topology);
    if topology.services.iter().all(|service| service.product.is_none()) {
        return;
    }
    let names = HostNames::of(topology);
    let declared = topology.service_ids().zip(document.services.values());
    let changed: Vec<(ServiceId, Service)> = declared
        .filter(|(id, _)| topology[*id].product.is_some())
        .filter_map(|(id, spec)| {
            let needs = Needs::of(topology, id)?;
            let mut service = topology[id].clone();
            if spec.quorum.is_none() && needs.needs_majority() {
                service.quorum = Known::assumed(Quorum::Majority, Membership::REASON);
            }
            // An unknown image of a built-in product can have another entrypoint.
            let is_own = spec.product.as_ref().is_some_and(|name| document.products.contains_key(name));
            if (is_own || needs.is_recognised()) && !has_own_addressing(&service) {
                announce(&needs, &mut service);
            }
            host_names(&needs, &names, id, &mut service);
            owners(&needs, spec, &mut service);
            if let Some(product) = &mut service.product {
                product.user = needs.user();
            }
            service.find_secrets();
            Some((id, service))
        })
        .collect();
    for (id, service) in changed {
        topology.parts.services[id.0] = service;
    }
    idle_timeouts(topology);
}

fn limits(document: &Document, topology: &mut Topology) {
    let mut sysctls: BTreeMap<(PoolId, String), i64> = BTreeMap::new();
    for (id, spec) in topology.service_ids().zip(document.services.values()) {
        // The rendered files do not define the containers of a starter.
        let is_ours = topology[id].product.is_some() || topology[id].started_by == StartedBy::Person;
        let Some(needs) = Needs::of(topology, id).filter(|_| is_ours) else { continue };
        let mut service = topology[id].clone();
        ulimits(&needs, spec, &mut service);
        shared_memory(&needs, &mut service);
        for row in needs.limits(&needs.facts.sysctls) {
            for node in &service.placement {
                let value = sysctls.entry((topology[*node].pool, row.name.to_string())).or_insert(row.value);
                *value = row.value.max(*value);
            }
        }
        topology.parts.services[id.0] = service;
    }
    for ((pool, name), value) in sysctls {
        let own = &mut topology.parts.pools[pool.0].sysctls;
        if let Some(name) = name.parse::<Key>().ok().filter(|name| own.iter().all(|(other, _)| other != name))
        {
            own.push((name, Known::assumed(value.to_string(), "a product on these nodes needs it")));
        }
    }
}

/// By default, etcd keeps every revision, and refuses all writes at its quota of 2 GB. Kubernetes compacts its etcd, and
/// Patroni does not. Source: etcd, "Maintenance".
fn compact_stores_of_patroni(topology: &mut Topology) {
    const RETENTION: &str = "ETCD_AUTO_COMPACTION_RETENTION";
    let is = |id: ServiceId, title: &str| {
        named_or_recognised(topology, id).is_some_and(|product| product.title.as_str() == title)
    };
    let patronis = topology.service_ids().filter(|id| is(*id, "Patroni"));
    let mut stores = BTreeSet::new();
    for traffic in patronis.flat_map(|id| &topology[id].traffic_to) {
        if let TrafficTarget::Services(servers) = &traffic.to {
            stores.extend(
                servers.iter().copied().filter(|id| is(*id, "etcd") && !may_set_retention(&topology[*id])),
            );
        }
    }
    for id in stores {
        let service = &mut topology.parts.services[id.0];
        service
            .environment
            .extend(RETENTION.parse().map(|name| (name, EnvironmentValue::Literal("1h".to_owned()))));
        record(service, "environment", format!("{RETENTION}=1h"));
    }
}

/// A configuration file replaces all variables and options, and the text of a `source` is not known yet.
fn may_set_retention(service: &Service) -> bool {
    let mut texts: Vec<String> = service.arguments();
    for (name, value) in &service.environment {
        texts.push(name.to_string());
        if let EnvironmentValue::Literal(text) = value {
            texts.push(text.clone());
        }
    }
    texts.extend(service.files.iter().filter_map(|file| file.text.as_deref()).map(str::to_owned));
    let text = texts.join(" ").to_ascii_lowercase().replace('_', "-");
    text.contains("auto-compaction-retention")
        || text.contains("config-file")
        || service.files.iter().any(|file| file.source.is_some())
}

fn ulimits(needs: &Needs<'_>, spec: &document::Service, service: &mut Service) {
    for row in needs.limits(&needs.facts.ulimits) {
        let name = row.name.as_str();
        let is_set = service.options.ulimits.iter().any(|(own, _)| own == name);
        if is_set {
            continue;
        }
        let hard = if name == OPEN_FILES { row.value.max(HARD_OPEN_FILES) } else { row.value };
        let limit = Ulimit { soft: row.value, hard };
        if name == OPEN_FILES && spec.run.is_none() {
            service.options.needed_open_files = Some(limit);
        } else {
            service.options.ulimits.push((name.to_owned(), limit));
            record(service, "ulimits", format!("{name}={limit}"));
        }
    }
}

fn shared_memory(needs: &Needs<'_>, service: &mut Service) {
    if let Some(size) = needs.facts.shm_size
        && service.is_container()
        && service.options.shm_size.is_none()
    {
        service.options.shm_size = Some(size);
        record(service, "shm-size", size.to_string());
    }
}

fn record(service: &mut Service, key: &'static str, value: String) {
    if let Some(product) = &mut service.product {
        product.additions.push((key, value));
    }
}

/// Returns whether the file suggests that the members already reach each other in their own way. A default could break
/// that, so these services only get a finding.
fn has_own_addressing(service: &Service) -> bool {
    service.options.hostname.as_ref().is_some_and(|name| name.contains('.'))
        || has_secret_settings(service)
        || service.publish.iter().any(|publish| publish.host != publish.container)
}

fn announce(needs: &Needs<'_>, service: &mut Service) {
    for missing in needs.unreachable() {
        let is_usual_image = missing.write == missing.row.write.as_str();
        if !(missing.row.automatic && missing.wrong.is_none() && is_usual_image && needs.is_spread()) {
            continue;
        }
        if let Some((name, value)) = missing.variable()
            && let Ok(name) = name.parse()
        {
            service.environment.push((name, EnvironmentValue::Literal(value.to_owned())));
            record(service, "environment", missing.write.to_owned());
        } else if let Some(arguments) = missing.arguments(service) {
            service.command.extend(arguments.into_iter().map(str::to_owned));
            record(service, "command", missing.write.to_owned());
        }
    }
}

fn host_names(needs: &Needs<'_>, names: &HostNames<'_>, id: ServiceId, service: &mut Service) {
    // A new container would get another host name, and lose the data that it stored under the old one.
    let is_nameless = service.options.hostname.is_none()
        && service.network != ServiceNetwork::Host
        && needs.facts.member_names.iter().any(|name| name.as_str() == HOSTNAME);
    if !service.is_container() || matches!(service.network, ServiceNetwork::Of(_)) || is_nameless {
        return;
    }
    for (name, address) in names.unresolved(id, Some(needs)) {
        record(service, "extra-hosts", format!("{name}:{address}"));
        service.options.extra_hosts.push((name, address.to_string()));
        service.options.member_hosts += 1;
    }
}

/// Makes private files private, and gives the server's user the folders and files that it could not use.
fn owners(needs: &Needs<'_>, spec: &document::Service, service: &mut Service) {
    let has_folder = service.started_by == StartedBy::Person && service.writable_folders().next().is_some();
    if has_folder && service.options.volume_owner.is_none() {
        // Any folder can be a mount point.
        service.options.volume_owner = needs.disk_owner().map(|user| Known::assumed(user, RUNS_AS));
    }
    for file in needs.given() {
        // With an unknown user, a private file could become unreadable.
        let is_safe = !file.owner.is_assumed() || needs.user().is_some() || spec.run.is_some();
        let is_closed = file.is_private && file.mode.is_assumed() && is_safe;
        let mode = if is_closed { FileMode::OWNER_ONLY } else { *file.mode };
        let user = needs.locked_out(&file, mode).filter(|_| file.owner.is_assumed());
        let (own_mode, owner): (_, &mut Known<FileOwner>) = match (file.key, &mut service.certificate) {
            (GivenBy::Files(at), _) => {
                let own = &mut service.files[at];
                (Some(&mut own.mode), &mut own.owner)
            }
            (GivenBy::Secrets(at), _) => {
                let own = &mut service.options.secrets[at];
                (Some(&mut own.mode), &mut own.owner)
            }
            (GivenBy::Certificate, Some(own)) => (None, &mut own.owner),
            (GivenBy::Certificate, None) => continue,
        };
        if let Some(own) = own_mode.filter(|_| is_closed) {
            *own = Known::assumed(mode, "the service's product refuses the file if other users can read it");
        }
        if let Some(user) = user {
            *owner = Known::assumed(user, RUNS_AS);
        }
    }
}

/// Only HAProxy gets a default: AWS cannot keep idle connections for as long as most products do.
fn idle_timeouts(topology: &mut Topology) {
    for position in 0..topology.load_balancers.len() {
        let balancer = &topology.load_balancers[position];
        if balancer.haproxy.is_none() || !balancer.idle_timeout.is_assumed() {
            continue;
        }
        let sessions = long_sessions(topology, balancer).into_iter();
        let named = sessions.filter(|(_, id)| topology[*id].product.is_some()).map(|(idle, _)| idle);
        if let Some(idle) = named.max().filter(|idle| *idle > *balancer.idle_timeout) {
            topology.parts.load_balancers[position].idle_timeout =
                Known::assumed(idle, "sessions of the product behind it stay idle for this long");
        }
    }
}
