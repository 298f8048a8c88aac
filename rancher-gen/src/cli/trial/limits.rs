//! What a trial cannot run, and how it differs from production.

use std::collections::BTreeSet;

use crate::exit::Exit;
use rancher_topology::Topology;
use rancher_topology::document::Provider;
use rancher_topology::topology::{LoadBalancer, NodeId, TrafficTarget};

use super::{images, servers, settings};
use crate::cli::Failure;
use crate::cli::simulate::words::listed;

const MOST_NODES: usize = 100;

/// Fails with all reasons why a topology has no trial.
pub(in crate::cli) fn check(topology: &Topology) -> Result<(), Failure> {
    let mut reasons = Vec::new();
    if *topology.network.provider == Provider::Aws {
        reasons.push("it is on AWS, and containers cannot stand for its networks, load balancers and databases. `plan` and `simulate` need no machines".to_owned());
    }
    if topology.kubernetes.is_some() {
        reasons
            .push("it has `kubernetes`, which needs a kernel of its own and downloads its images".to_owned());
    }
    if topology.nodes.len() > MOST_NODES {
        let count = topology.nodes.len();
        reasons.push(format!(
            "it has {count} nodes, and the limit is {MOST_NODES}. Try an environment with fewer"
        ));
    }
    for service in topology.services.iter().filter(|service| service.privileged) {
        reasons.push(format!(
            "{} is `privileged`, so it could change this machine's kernel. Turn that off in an environment",
            service.name
        ));
    }
    for front in topology.load_balancers.iter().flat_map(LoadBalancer::fronts) {
        if topology.services.iter().any(|service| service.name == *front) {
            reasons.push(format!(
                "the tunnel {front} needs the internet. Remove it and `behind` in an environment"
            ));
        }
    }
    let images: BTreeSet<&str> =
        topology.node_ids().flat_map(|node| images::needed_on(topology, node)).collect();
    for image in images.iter().filter(|image| image.contains('@')) {
        reasons.push(format!(
            "{image} has a digest, which only a registry can serve. Give it a tag in an environment"
        ));
    }
    if reasons.is_empty() {
        return Ok(());
    }
    let failure = Failure::said(Exit::No, format!("{} cannot run in a trial", topology.name));
    Err(reasons.into_iter().fold(failure, Failure::and))
}

/// True if a service needs a higher limit than systemd gives to Docker. Only then does its node get the right to raise one.
pub(super) fn raises_ulimits(topology: &Topology, node: NodeId) -> bool {
    const USUAL: [(&str, i64); 2] = [("memlock", 8 << 20), ("nofile", 524_288)];
    let services = topology.instances_on(node).iter().map(|instance| &topology[topology[*instance].service]);
    services.flat_map(|service| &service.options.ulimits).any(|(name, limit)| {
        USUAL.iter().any(|(limited, most)| name == limited && !(0..=*most).contains(&limit.hard))
    })
}

/// Returns the sentences about the differences from production. `system` describes the nodes' image.
pub(super) fn differences(topology: &Topology, system: &str, random_secrets: &[String]) -> Vec<String> {
    let stated: BTreeSet<String> =
        topology.pools.iter().map(|pool| format!("{} with {}", pool.os, pool.engine)).collect();
    let mut sentences = vec![
        format!(
            "The nodes run {system} on this machine's kernel. The file has {}.",
            listed(&stated.iter().collect::<Vec<_>>())
        ),
        "They reach no internet. The trial's own servers answer in place of the certificate authority, the storage and the webhook.".to_owned(),
    ];
    if let Some(dns) = topology.acme.as_ref().and_then(|acme| acme.dns.as_ref()) {
        sentences.push(format!(
            "The DNS provider {} is not started, so its login is not tested. The trial signs these certificates itself.",
            dns.provider
        ));
    }
    if let unreachable @ [_, ..] = &unreachable_servers(topology)[..] {
        sentences.push(format!(
            "These servers are not part of the trial, and cannot be reached: {}.",
            listed(unreachable)
        ));
    }
    for front in topology.load_balancers.iter().flat_map(LoadBalancer::fronts) {
        sentences.push(format!("{front} is not part of the trial. Your requests come from one of its addresses, and can name a visitor in X-Forwarded-For."));
    }
    for (id, _) in
        topology.haproxies().filter(|(_, proxy)| proxy.fronts.is_empty() && proxy.trusts_loopback())
    {
        sentences.push(format!(
            "The node's own web server is not part of the trial. If {0} is internal, your requests need an endpoint with `traffic-to: {0}`.",
            topology[id].name
        ));
    }
    if !random_secrets.is_empty() {
        sentences.push(format!(
            "These secrets have random values: {}. --secrets FILE sets others.",
            listed(random_secrets)
        ));
    }
    if let Some(folder) = settings::backup_folder(topology) {
        sentences.push(format!("All nodes share {folder}, like a network disk. On a node's own disk, it would be lost with the node."));
    }
    let sysctls = topology.pools.iter().flat_map(|pool| &pool.sysctls).map(|(name, _)| name.to_string());
    let sysctls: BTreeSet<String> = sysctls.filter(|name| !name.starts_with("net.")).collect();
    if !sysctls.is_empty() {
        sentences.push(format!(
            "The kernel keeps this machine's value of {}.",
            listed(&sysctls.iter().collect::<Vec<_>>())
        ));
    }
    if topology.nodes.iter().flat_map(|node| &node.public).any(std::net::IpAddr::is_ipv6) {
        sentences.push("The nodes have no IPv6 addresses.".to_owned());
    }
    sentences
}

/// Returns the databases and the endpoints that the nodes connect to, apart from those that the trial replaces.
fn unreachable_servers(topology: &Topology) -> Vec<String> {
    let replaced = servers::of(topology);
    let of_services = topology.services.iter().flat_map(|service| &service.traffic_to);
    let of_nodes = topology.pools.iter().flat_map(|pool| pool.traffic_to.iter());
    let mut names: BTreeSet<String> =
        topology.databases.iter().map(|database| database.name.to_string()).collect();
    for traffic in of_services.chain(of_nodes) {
        let TrafficTarget::External(id) = traffic.to else { continue };
        let endpoint = &topology[id];
        let address = endpoint.addresses.first().map(|range| range.addr().to_string());
        let host = endpoint.host.as_ref().map(ToString::to_string).or(address).unwrap_or_default();
        if replaced.iter().all(|server| server.host != host) {
            names.insert(format!("{} ({host})", endpoint.name));
        }
    }
    names.into_iter().collect()
}
