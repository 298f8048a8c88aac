//! Containers that find a server on their node by its name.
//!
//! Docker can give a container another address when it starts. A client such as nginx looks a name up only once, and
//! would then reach no container, or the wrong one. So the installer restarts the client.
//!
//! `node.conf`, `plan` and `deploy` share the list. Only the node knows whether an address has changed
//! (`templates/node/changes/containers/clients.sh`). `lint/implied` finds the hosts in text.

use std::collections::{BTreeMap, BTreeSet};

use super::plan::containers_on;
use crate::document::Scope;
use crate::lint::implied::named_hosts;
use crate::scalar::Name;
use crate::topology::{Dependency, NodeId, Service, ServiceId, ServiceNetwork, Topology, TrafficTarget};

/// Returns the containers of a node that are clients over a Docker network, each with the containers that have the
/// addresses of its servers.
///
/// A client has the server in `traffic-to`, `requires` or `after`, or names it in a variable, command or file. The
/// owner of a shared network namespace is left out, because it cannot restart alone.
pub(super) fn local_servers(topology: &Topology, node: NodeId) -> BTreeMap<Name, BTreeSet<Name>> {
    let mut containers: BTreeMap<ServiceId, Vec<Name>> = BTreeMap::new();
    let mut by_host: BTreeMap<String, Vec<ServiceId>> = BTreeMap::new();
    let mut shared_namespaces = BTreeSet::new();
    for (container, instance) in containers_on(topology, node) {
        let id = topology[instance].service;
        if !topology.share_names(id, id) {
            continue;
        }
        for host in [&container, &topology[id].name].into_iter().chain(&topology[id].options.aliases) {
            by_host.entry(host.to_ascii_lowercase()).or_default().push(id);
        }
        if let ServiceNetwork::Of(owner) = topology[id].network {
            shared_namespaces.insert(owner);
        }
        containers.entry(id).or_default().push(container);
    }

    let mut all: BTreeMap<Name, BTreeSet<Name>> = BTreeMap::new();
    for (client, names) in containers.iter().filter(|(id, _)| !shared_namespaces.contains(id)) {
        let mut servers = declared_servers(&topology[*client]);
        servers.retain(|server| containers.contains_key(server));
        for host in named_hosts(&topology[*client]) {
            servers.extend(by_host.get(&host).into_iter().flatten());
        }
        for server in servers {
            let owner = topology.namespace_service(server);
            if owner == topology.namespace_service(*client) || !topology.share_names(*client, server) {
                continue;
            }
            for name in names {
                all.entry(name.clone())
                    .or_default()
                    .extend(containers.get(&owner).into_iter().flatten().cloned());
            }
        }
    }
    all
}

/// Returns the services and jobs that connect to a server, wait for it or share a folder with it.
#[must_use]
pub fn users_of(topology: &Topology, server: ServiceId) -> BTreeSet<ServiceId> {
    let (own, folders) = (&topology[server], crate::product::stored_data(topology, server));
    let remote = super::dependencies::dependencies(topology);
    let is_local = |id: ServiceId| {
        let hosts = named_hosts(&topology[id]);
        let mut names =
            [&own.name].into_iter().chain(&own.options.aliases).chain(&own.options.container_name);
        topology[id].placement.iter().any(|node| own.placement.contains(node))
            && (names.any(|name| hosts.contains(&name.to_ascii_lowercase()))
                || topology.namespace_service(id) == server)
    };
    let is_user = |id: &ServiceId| {
        remote.contains(&(*id, server)) || declared_servers(&topology[*id]).contains(&server) || is_local(*id)
    };
    let mut users: BTreeSet<ServiceId> =
        topology.service_ids().filter(|id| *id != server).filter(is_user).collect();
    for node in &own.placement {
        users.extend(topology.data_sharers(server, *node, &folders).iter().map(|user| user.service));
    }
    users
}

/// Caddy and Traefik connect with the dialer of Go, which has no cache of names.
pub(super) fn resolves_each_time(client: &Service) -> bool {
    matches!(client.image_name(), Some("caddy" | "traefik"))
}

/// Returns the containers of a node that can keep an old address, each with the servers that it finds there by name.
#[must_use]
pub fn caching_clients(topology: &Topology, node: NodeId) -> BTreeMap<Name, BTreeSet<Name>> {
    let (mut all, containers) = (local_servers(topology, node), containers_on(topology, node));
    all.retain(|name, _| !resolves_each_time(&topology[topology[containers[name]].service]));
    all
}

pub(super) fn declared_servers(client: &Service) -> BTreeSet<ServiceId> {
    let direct =
        client.traffic_to.iter().filter(|own| own.through.is_none() && own.scope != Scope::OtherNodes);
    let traffic = direct.filter_map(|own| match &own.to {
        TrafficTarget::Services(ids) => Some(ids),
        _ => None,
    });
    let required = client.requires.iter().filter_map(|own| match &own.what {
        Dependency::Services(ids) => Some(ids),
        _ => None,
    });
    traffic.chain(required).flatten().chain(&client.after).copied().collect()
}

/// Returns the other containers of a node that restart if those in `restarted` get other addresses, sorted. A client
/// that restarts can get another address too, so its own clients are included.
#[must_use]
pub fn may_restart(topology: &Topology, node: NodeId, restarted: &[&str]) -> Vec<Name> {
    if restarted.is_empty() {
        return Vec::new();
    }
    let mut others = caching_clients(topology, node);
    others.retain(|client, _| !restarted.contains(&client.as_str()));
    let mut all: Vec<Name> = Vec::new();
    loop {
        let moves = |server: &Name| restarted.contains(&server.as_str()) || all.contains(server);
        let next = others.iter().find(|(client, servers)| !all.contains(client) && servers.iter().any(moves));
        let Some((client, _)) = next else { break };
        all.push(client.clone());
    }
    all.sort_unstable();
    all
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn a_client_shares_a_network_with_its_server_and_declares_or_names_it() {
        for (keys, expected) in [
            ("traffic-to: api", "edge web"),
            ("after: api", "edge web"),
            ("requires: api", "edge web"),
            ("files: {/a.conf: 'proxy_pass http://api;'}", "edge web"),
            ("environment: {BACKEND: 'Inner:80'}", "edge web"),
            ("command: [serve, /api, api]", ""),
            ("traffic-to: api, network: host", ""),
            ("traffic-to: api, network-of: api", ""),
        ] {
            let text = format!(
                "services:
  api: {{image: 'a:1', placement: node, listen: 80, aliases: inner}}
  web: {{image: 'a:1', placement: node, {keys}}}
  edge: {{image: 'a:1', placement: node, environment: {{URL: 'http://{}'}}}}
  once: {{image: 'a:1', placement: node, job: true, traffic-to: api}}
",
                if keys.contains("network-of") { "example.com" } else { "web" }
            );
            let topology = crate::load(&complete(&text)).unwrap();
            let names = super::may_restart(&topology, topology.node_ids().next().unwrap(), &["api"]);
            assert_eq!(
                names.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "),
                expected,
                "{keys}"
            );
        }
    }
}
