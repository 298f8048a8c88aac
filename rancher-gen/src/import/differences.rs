//! The behaviour that changes because our defaults differ, and not because of a key.
//!
//! The conditions come from the resolved topology, so a line appears only if it holds for the result.

use std::collections::BTreeSet;

use rancher_topology::document::Restart;
use rancher_topology::topology::{Service, ServiceNetwork, Topology};

use crate::answers::failure::words::listed;
use crate::output::compose::{later, policy_for_docker, stacks};
use crate::output::guard::waits_for_data;

pub(super) fn from_compose(topology: &Topology) -> Vec<String> {
    let keeps_names = topology.services.iter().all(|service| service.options.container_name.is_some());
    let renamed = if keeps_names {
        ""
    } else {
        "containers without `container_name` get the names of their services, and "
    };
    let mut lines = vec![format!("{renamed}the labels `com.docker.compose.*` change: check your scripts")];
    if let Some(names) = containers(topology, |service| service.build().is_some()) {
        lines.push(format!(
            "`deploy` builds {names} on your machine whenever the source has changed, as `up --build` does"
        ));
    }
    if let Some(names) =
        containers(topology, |service| service.build().is_some() && !service.is_sent_directly())
    {
        lines.push(format!("`deploy` pushes the build of {names} to the registry in `image`. Without `image`, it sends the build over ssh"));
    }
    if let Some(names) = containers(topology, Service::is_job) {
        lines.push(format!(
            "the jobs ({names}) run once for each version, not with each `up`. Their `time-limit` is an hour"
        ));
    }
    let waiting = waiting_for_health(topology);
    let waits = |service: &Service| waiting.contains(service.name.as_str());
    if let Some(names) = containers(topology, waits) {
        lines.push(format!("{names} will wait for healthy dependencies at boot too, without a time limit"));
    }
    if topology
        .services
        .iter()
        .any(|service| policy_for_docker(*service.restart, waits(service)) != *service.restart)
    {
        lines.push(
            "a unit starts the containers that wait, so Docker gets `unless-stopped` in place of `always`"
                .to_owned(),
        );
    }
    let has_copy = |service: &Service| service.files.iter().any(|file| file.source.is_some());
    if let Some(names) = containers(topology, has_copy) {
        lines.push(format!("the `files` of {names} are read-only copies that `deploy` sends, so edits at their old paths on the node have no effect"));
    }
    lines.extend(from_plain_docker(topology));
    lines
}

pub(super) fn from_kamal(topology: &Topology) -> Vec<String> {
    let mut lines = vec![
        "containers get the names of their services, and none of Kamal's host names, labels and variables, such as KAMAL_VERSION"
            .to_owned(),
    ];
    let is_role = |service: &Service| service.build().is_some();
    if topology.services.iter().any(is_role) {
        lines.push("`deploy` builds with your current builder, and for the servers' architecture in place of `builder.arch`".to_owned());
    }
    if let Some(names) = containers(topology, |service| is_role(service) && !service.starts_first()) {
        lines.push(format!("in an update of {names}, the old version stops before the new one starts"));
    }
    if let Some(names) = containers(topology, |service| !is_role(service)) {
        lines.push(format!(
            "`deploy` also updates the accessories ({names}), and mounts their `files` read-only"
        ));
    }
    if !topology.load_balancers.is_empty() {
        lines.push("our proxy buffers neither uploads nor responses, waits 60 seconds for a response by default, and never stops checking the health".to_owned());
        lines.push("it sets no X-Request-ID, X-Request-Start or X-Kamal-Target, and redirects to HTTPS with 308 in place of 301".to_owned());
    }
    if let Some(names) = containers(topology, |service| !service.assets.is_empty()) {
        lines.push(format!("the `assets` of {names} are read-only"));
    }
    if let Some(names) = containers(topology, |service| service.network == ServiceNetwork::Host) {
        lines.push(format!(
            "the firewall also closes the host's ports of {names}, unless an endpoint names them"
        ));
    }
    if let Some(mesh) = &topology.wireguard {
        lines.push(format!(
            "the server gets WireGuard on {}/udp, so that the proxy connects from {}. Docker's new networks get its smaller MTU",
            *mesh.port, *mesh.cidr
        ));
    }
    lines.extend(from_plain_docker(topology));
    lines
}

fn from_plain_docker(topology: &Topology) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(names) = containers(topology, |service| service.logging.is_assumed()) {
        lines.push(format!(
            "the logs of {names} go to three local files of 10 MB, whatever daemon.json says. `logging` changes that"
        ));
    }
    let ranges = new_ranges(topology);
    if !ranges.is_empty() {
        lines.push(format!(
            "containers get addresses from {}: check lists of trusted proxies or clients, such as pg_hba.conf",
            listed(&ranges)
        ));
    }
    if topology
        .services
        .iter()
        .any(|service| service.is_container() && !service.is_job() && *service.restart != Restart::Always)
    {
        lines.push("a container that was stopped starts again at boot, whatever its `restart` is".to_owned());
    }
    if waits_for_data(topology) {
        lines.push("a service waits if its volume or folder has gone, and does not start empty. List caches under `disposable`".to_owned());
    }
    lines.push("Docker starts only if the firewall has loaded".to_owned());
    lines
}

/// Returns the names of the container services that meet a condition, if any does.
fn containers(topology: &Topology, condition: impl Fn(&Service) -> bool) -> Option<String> {
    let services = topology.services.iter().filter(|service| service.is_container() && condition(service));
    let names: Vec<String> = services.map(|service| format!("`{}`", service.name)).collect();
    if names.is_empty() { None } else { Some(listed(&names)) }
}

fn waiting_for_health(topology: &Topology) -> BTreeSet<&str> {
    let mut names = BTreeSet::new();
    for stack in topology.node_ids().flat_map(|node| stacks(topology, node)) {
        for instance in later(topology, &stack) {
            names.insert(topology[topology[instance].service].name.as_str());
        }
    }
    names
}

/// Returns the ranges of the networks for which the project had fixed none.
fn new_ranges(topology: &Topology) -> Vec<String> {
    let mut ranges = Vec::new();
    if topology.services.iter().any(|service| service.is_container() && service.network.has_service_network())
    {
        ranges.push(topology.network.service_network.to_string());
    }
    for bridge in topology.bridges.iter().filter(|bridge| !bridge.existing) {
        ranges.extend(bridge.cidr.iter().filter(|range| range.is_assumed()).map(|range| range.to_string()));
        ranges.extend(
            bridge.ipv6_cidr.iter().filter(|range| range.is_assumed()).map(|range| range.to_string()),
        );
    }
    ranges
}
