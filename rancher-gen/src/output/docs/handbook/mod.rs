//! The pages for the engineer on call. Each module answers one question, and leaves out what does not apply.
//!
//! They decide nothing: rules come from the policy, and outages and lost data from the answers of `simulate`.

mod access;
mod alerts;
mod data;
mod encryption;
mod failures;
mod findings;
mod overview;
mod runbook;

use std::collections::BTreeSet;

use indexmap::IndexSet;
use rancher_topology::Topology;
use rancher_topology::failure::{Failure, Outcome, Simulation, Single, Writes};
use rancher_topology::topology::{LoadBalancer, NodeId};
use serde::Serialize;

pub(super) use self::overview::Overview;
use super::many;
use crate::answers::failure::data::{DataLoss, losses};
use crate::output::{Context, RenderError, Rendering};

/// The optional pages that exist, for the links between pages.
#[derive(Clone, Copy, Serialize)]
pub(super) struct Pages {
    data: bool,
    kubernetes: bool,
    /// False for Rancher 1.x, whose main page has these sections.
    pub(super) configuration: bool,
}

/// Nodes that each fail with the same effect.
struct NodeClass {
    nodes: Vec<NodeId>,
    /// The result of the first node's failure.
    damage: Damage,
}

/// The effects of a failure on the services and on their data.
struct Damage {
    outcome: Outcome,
    lost_data: Vec<DataLoss>,
    writes: Vec<Writes>,
}

impl Damage {
    fn of(simulation: &Simulation<'_>, outcome: Outcome) -> Self {
        Self { lost_data: losses(simulation, &outcome), writes: simulation.writes(&outcome), outcome }
    }
}

#[derive(Serialize)]
struct WithLinks<'t, T> {
    cluster: &'t str,
    pages: Pages,
    page: T,
}

/// Renders the handbook apart from its main page, and returns the values for that.
pub(super) fn render(cx: &Context<'_>, out: &mut Rendering) -> Result<(Pages, Overview), RenderError> {
    let topology = cx.topology;
    let simulation = Simulation::with_flows(topology, cx.flows);
    let (mut classes, mut zones) = (Vec::new(), Vec::new());
    for Single { failures, outcome, .. } in simulation.single_losses() {
        let damage = Damage::of(&simulation, outcome);
        if let [Failure::Zone(zone)] = failures[..] {
            zones.push((zone, damage));
            continue;
        }
        let nodes = failures.iter().filter_map(|failure| match failure {
            Failure::Node(node) => Some(*node),
            _ => None,
        });
        classes.push(NodeClass { nodes: nodes.collect(), damage });
    }

    let data = data::page(topology, &classes);
    let pages = Pages {
        data: !data.is_empty(),
        kubernetes: topology.kubernetes.is_some(),
        configuration: topology.rancher_1.is_none(),
    };
    let (cluster, overview) =
        (&cluster_name(topology), overview::of(&simulation, &classes, &data, findings::of(cx.report)));
    let page = access::page(cx, &overview.sites);
    out.template(cx, "docs/access.md", "docs/access.md.j2", &WithLinks { cluster, pages, page })?;
    let page = failures::page(&simulation, &classes, &zones);
    out.template(cx, "docs/failures.md", "docs/failures.md.j2", &WithLinks { cluster, pages, page })?;
    if pages.data {
        out.template(cx, "docs/data.md", "docs/data.md.j2", &WithLinks { cluster, pages, page: &data })?;
    }
    let page = runbook::page(topology, &classes)?;
    out.template(cx, "docs/runbook.md", "docs/runbook.md.j2", &WithLinks { cluster, pages, page })?;
    out.template(cx, "mkdocs/mkdocs.yml", "docs/mkdocs.yml.j2", &WithLinks { cluster, pages, page: () })?;
    Ok((pages, overview))
}

/// Each page has this name, so that no reader takes one environment for another.
pub(super) fn cluster_name(topology: &Topology) -> String {
    match &topology.environment {
        Some(environment) => format!("{} ({environment})", topology.name),
        None => topology.name.to_string(),
    }
}

/// Returns the topology file and its environment, as words of a command. Rendered files cannot depend on the file's real name.
pub(super) fn file_argument(topology: &Topology) -> String {
    match &topology.environment {
        Some(environment) => format!("topology.yaml --environment {environment}"),
        None => "topology.yaml".to_owned(),
    }
}

/// Lists a few nodes by their names, and more by their pools if those are complete.
fn node_names(topology: &Topology, nodes: &[NodeId]) -> String {
    let nodes: BTreeSet<NodeId> = nodes.iter().copied().collect();
    let pools: IndexSet<_> = nodes.iter().map(|node| topology[*node].pool).collect();
    let size_of_pools: usize = pools.iter().map(|pool| topology[*pool].nodes.len()).sum();
    if nodes.len() > many::HANDFUL && nodes.len() == size_of_pools {
        let names = many::some(pools.iter().map(|pool| &topology[*pool].name));
        return format!("the {} nodes of {names}", many::count(nodes.len()));
    }
    many::some(nodes.iter().map(|node| &topology[*node].name))
}

/// True if `behind` names an endpoint, which connects to the proxies. A tunnel is a service, and connects outwards.
fn is_behind_cdn(topology: &Topology, balancer: &LoadBalancer) -> bool {
    topology.externals.iter().any(|external| balancer.fronts().contains(&external.name))
}
