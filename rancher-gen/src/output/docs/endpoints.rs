//! The table of clients and servers that are not part of the cluster.

use indexmap::IndexSet;
use rancher_topology::flow::{Flow, FlowEndpoint};
use rancher_topology::topology::ExternalId;
use serde::Serialize;

use super::many;
use crate::output::Context;

#[derive(Serialize)]
pub(super) struct Endpoint {
    name: String,
    title: Option<String>,
    location: String,
    /// `true` if its rules allow every address.
    anywhere: bool,
    servers: String,
    clients: String,
}

pub(super) fn view(cx: &Context<'_>, id: ExternalId) -> Endpoint {
    let (own, vertex) = (&cx.topology[id], FlowEndpoint::External(id));
    let other = |flow: &Flow| {
        let other = if flow.server == vertex { flow.client } else { flow.server };
        format!("{} ({})", other.name(cx.topology), flow.ports)
    };
    let opened = cx.flows.from(FlowEndpoint::client(cx.topology, id));
    let opened = opened.filter(|flow| flow.external(cx.topology) == Some(id));
    Endpoint {
        name: own.name.to_string(),
        title: own.title.as_ref().map(ToString::to_string),
        location: many::listed(own.location()),
        anywhere: own.is_anywhere() && !own.is_internet(),
        servers: many::listed(opened.map(other).collect::<IndexSet<_>>()),
        clients: many::listed(cx.flows.to(vertex).map(other).collect::<IndexSet<_>>()),
    }
}
