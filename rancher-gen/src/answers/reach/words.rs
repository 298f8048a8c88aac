//! The sentences of an answer of `reach`.

use indexmap::IndexSet;
use rancher_topology::Topology;
use rancher_topology::policy::Verdict;
use rancher_topology::reach::{Alike, Cause, Hop, HopKind, Refusal, Via, Way};
use rancher_topology::topology::{DomainRoute, RouteAction};

use crate::answers::Analysis;
use crate::answers::names::all_names;

pub(super) fn verb(topology: &Topology, alike: &Alike) -> &'static str {
    // A whole pool or service has one name, and takes a singular verb.
    match (alike.verdict, all_names(topology, &alike.clients).len()) {
        (Verdict::Yes, 1) => "reaches",
        (Verdict::Yes, _) => "reach",
        (Verdict::Possible, _) => "may reach",
        (Verdict::No, 1) => "does not reach",
        (Verdict::No, _) => "do not reach",
    }
}

/// Describes the requests that the load balancer answers itself, although the connection is allowed.
pub(super) fn responses(routes: &[DomainRoute]) -> Vec<String> {
    let mut sentences = IndexSet::new();
    for route in routes {
        let address = route.address();
        sentences.extend(match &route.action {
            RouteAction::RedirectToHost(host) => Some(format!("{address} redirects to {host}")),
            RouteAction::RedirectToPort(port) => {
                Some(format!("port {} redirects to port {port}", route.port))
            }
            _ => None,
        });
        if !route.settings.users.is_empty() {
            sentences.insert(format!("{address} asks for a password"));
        }
        if !route.settings.denied_paths.is_empty() {
            sentences
                .insert(format!("{address} answers 403 for {}", route.settings.denied_paths.join(" and ")));
        }
        if route.settings.is_in_maintenance {
            sentences.insert(format!(
                "{address} is {}, so the load balancer answers 503",
                route.settings.maintenance_phrase()
            ));
        }
    }
    sentences.into_iter().collect()
}

pub(super) fn reason(analysis: &Analysis<'_>, alike: &Alike) -> String {
    let because = alike.ways.first().map_or_default(|way| because(analysis, way));
    let mut open = alike.ways.iter().filter(|way| way.verdict != Verdict::No);
    let is_indirect = alike.verdict == Verdict::Yes && open.all(|way| matches!(way.via, Via::Balanced(..)));
    if is_indirect { format!("only {because}") } else { because }
}

fn because(analysis: &Analysis<'_>, way: &Way) -> String {
    if let Some(refusal) = unpublished(way).or(way.refusals().next()) {
        return refusal.words.clone();
    }
    if let Some(doubt) = way.hops.iter().flat_map(|hop| &hop.doubts).next() {
        return doubt.clone();
    }
    if let Some(missing) = way.unenforced().next() {
        return format!("{}, but nothing enforces that", missing.words);
    }
    let rules: Vec<String> = way
        .hops
        .iter()
        .flat_map(|hop| &hop.admitted)
        .map(|admitted| match admitted.place {
            Some(place) => format!("{} (line {})", admitted.words, analysis.position(place).line),
            None => admitted.words.clone(),
        })
        .collect();
    // The last rule is the server's inbound rule, which is the most useful one to show.
    match (rules.last(), way.via) {
        (Some(rule), Via::Balanced(id, port)) => {
            format!("through load balancer {}:{port}; {rule}", analysis.topology[id].name)
        }
        (Some(rule), _) => rule.clone(),
        (None, _) => via(analysis.topology, way),
    }
}

/// Describes what the listener at the end of a hop does with the connection.
pub(super) fn at_listener(hop: &Hop, next: Option<&Hop>) -> Option<String> {
    let listener = hop.taken_by.as_ref()?;
    Some(match next.map(|next| next.kind) {
        Some(HopKind::TunnelOut) => format!("{listener} encrypts the traffic and forwards it"),
        Some(HopKind::TunnelIn) => {
            format!("{listener} decrypts the traffic with the tunnel key and forwards it")
        }
        Some(HopKind::Balanced) if next.is_some_and(|next| next.source == hop.source) => {
            format!("{listener} passes the packets to a target, with the client's address")
        }
        Some(HopKind::Balanced) => format!("{listener} opens a new connection to a target"),
        Some(HopKind::HandedOn) => format!("{listener} forwards the traffic, as declared in `traffic-to`"),
        Some(HopKind::Overlay) => {
            format!("{listener} listens; the overlay carries the traffic between the nodes:")
        }
        _ => format!("{listener} listens"),
    })
}

/// Describes the obstacles of a path for which there is no line to add.
pub(super) fn unsolved(way: &Way) -> Vec<String> {
    let refusals = way.refusals().filter(|refusal| refusal.change.is_none());
    let mut notes: Vec<String> = refusals
        .map(|refusal| {
            refusal.note.clone().unwrap_or_else(|| format!("no suggestion for: {}", refusal.words))
        })
        .collect();
    notes.dedup();
    notes
}

fn unpublished(way: &Way) -> Option<&Refusal> {
    way.refusals().find(|refusal| refusal.cause == Cause::NotPublished)
}

pub(super) fn via(topology: &Topology, way: &Way) -> String {
    match way.via {
        Via::Loopback => "inside one network namespace".to_owned(),
        Via::Tunnels(mesh) => format!("through the tunnels of {}", topology[mesh].name),
        Via::TunnelEntry(mesh) => {
            format!("at the entry port of {}, which requires the tunnel key", topology[mesh].name)
        }
        Via::Overlay(overlay) => format!("over the overlay {}", topology[overlay].name),
        Via::Published(range) if unpublished(way).is_some() => {
            format!("through port {range}, if it were published")
        }
        Via::Published(range) => format!("through published port {range}"),
        Via::Direct => "directly".to_owned(),
        Via::Bridge => "over the Docker bridge".to_owned(),
        Via::Routed => "by direct routing to the container's address".to_owned(),
        Via::Balanced(id, port) => format!("through {}:{port}", topology[id].name),
    }
}
