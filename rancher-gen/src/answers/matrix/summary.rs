//! The short form of the matrix: the open connections that people care about.

use rancher_topology::Topology;
use rancher_topology::flow::ConnectionEndpoint;
use rancher_topology::policy::{Endpoints, Verdict};
use rancher_topology::reach::{Matrix, Opening, Owner, ReachEndpoint};

use crate::answers::names::names;

/// The open connections, without those for addresses that add nothing.
pub(crate) struct Summary {
    /// The client, the server, the ports and the listeners.
    pub rows: Vec<[String; 4]>,
    /// The explanation of the mark `(?)`, if a row has it.
    pub note: Option<&'static str>,
    pub is_complete: bool,
}

pub(crate) fn summary(topology: &Topology, matrix: &Matrix, openings: &[Opening]) -> Summary {
    let classes = matrix.classes();
    let labels: Vec<String> = classes.iter().map(|class| label(topology, &class.members)).collect();
    let internet = classes.iter().position(|class| is_most_of_internet(&class.members[0]));
    let listed: Vec<&Opening> = openings
        .iter()
        .filter(|opening| !internet.is_some_and(|internet| repeats_internet(matrix, internet, opening)))
        .filter(|opening| !is_unassigned(topology, matrix, opening))
        .collect();
    let mut rows: Vec<[String; 4]> = Vec::new();
    for opening in &listed {
        let mark = if opening.verdict == Verdict::Possible { " (?)" } else { "" };
        rows.push([
            labels[opening.from].clone(),
            labels[opening.to].clone(),
            format!("{}{mark}", opening.services),
            service(topology, &classes[opening.to].members[0], opening),
        ]);
    }
    let is_uncertain = listed.iter().any(|opening| opening.verdict == Verdict::Possible);
    Summary {
        rows,
        note: is_uncertain
            .then_some("(?) depends on addresses or routes that are unknown before deployment."),
        is_complete: listed.len() == openings.len(),
    }
}

fn addresses(endpoint: &ReachEndpoint) -> Option<&Endpoints> {
    match endpoint {
        ReachEndpoint::Internet(all) | ReachEndpoint::Addresses(all) => Some(all),
        ReachEndpoint::End(_) => None,
    }
}

fn is_most_of_internet(endpoint: &ReachEndpoint) -> bool {
    matches!(endpoint, ReachEndpoint::Internet(all) if all.count_v4() > 1 << 31)
}

/// Returns true if `opening` is for an address range, and the class `internet` has the same access.
fn repeats_internet(matrix: &Matrix, internet: usize, opening: &Opening) -> bool {
    let widen = |class: usize| {
        if addresses(&matrix.classes()[class].members[0]).is_some() { internet } else { class }
    };
    let (from, to) = (widen(opening.from), widen(opening.to));
    (from, to) != (opening.from, opening.to) && opening.services.is_subset(&matrix.passing(from, to).certain)
}

/// Returns true if `opening` is uncertain and is for addresses inside the network that no node has.
///
/// A load balancer or a database may get such an address, and has its own rows.
fn is_unassigned(topology: &Topology, matrix: &Matrix, opening: &Opening) -> bool {
    let network = Endpoints::networks(topology.network.ranges.iter().copied().map(ipnet::IpNet::V4));
    let is_inside = |class: usize| {
        addresses(&matrix.classes()[class].members[0]).is_some_and(|all| all.is_subset(&network))
    };
    opening.verdict == Verdict::Possible && (is_inside(opening.from) || is_inside(opening.to))
}

/// Returns a short name for a class. Fragmented addresses are named after the smallest network that contains them.
fn label(topology: &Topology, members: &[ReachEndpoint]) -> String {
    let networks = addresses(&members[0]).map_or_default(Endpoints::as_networks);
    if let [first, _, .., last] = networks.as_slice()
        && members[0].externals(topology).is_empty()
    {
        let mut supernets = std::iter::successors(Some(*first), ipnet::IpNet::supernet);
        // A network wider than a /8 would not help to recognise the addresses.
        if let Some(network) = supernets.find(|net| net.contains(last) && net.prefix_len() >= 8) {
            return format!("parts of {network}");
        }
    }
    names(topology, members)
}

/// Names the listeners behind the ports of `opening`.
pub(crate) fn service(topology: &Topology, server: &ReachEndpoint, opening: &Opening) -> String {
    let Some(owners) = &opening.listening else { return "-".to_owned() };
    if owners.is_empty() {
        return "(no listener)".to_owned();
    }
    let itself = match server {
        ReachEndpoint::End(ConnectionEndpoint::LoadBalancer(_)) => "(load balancer)",
        ReachEndpoint::End(ConnectionEndpoint::Database(_)) => "(database)",
        _ => "(host process)",
    };
    let listeners: Vec<&str> = owners
        .iter()
        .map(|owner| if *owner == Owner::Itself { itself } else { owner.name(topology) })
        .collect();
    listeners.join(", ")
}
