//! Reports a client that knows only one member of a cluster.

use std::collections::{BTreeMap, BTreeSet};

use super::mentions::{Mention, mentions};
use super::servers::{Host, Servers};
use crate::diagnostic::Severity;
use crate::document::Quorum;
use crate::flow::FlowEndpoint;
use crate::lint::{Context, Findings, Found, Lint};
use crate::topology::{NodeId, ServiceId};

macro_rules! with_address {
    ($address:literal) => {
        concat!(
            "\
nodes:
  node: {count: 3, first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}, os: debian-13, engine: docker-29}
  app: {first-address: {a: 10.0.1.20}, os: debian-13, engine: docker-29}
security-groups: {}
services:
  store: {image: store:3.6.4, placement: node, quorum: majority, publish: [\"7000:7000\"], traffic-to: store}
  web: {image: web:1.4.2, placement: app, traffic-to: store, environment: {STORE_SERVERS: ",
            $address,
            "}}\n"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "single-member-address",
    severity: Severity::Warning,
    summary: "A client has the address of only one member of a cluster.",
    reason: "A cluster survives the loss of a member, but a client that knows only that member cannot connect again. \
             Even a client that learns the other addresses needs one that answers when it starts. `simulate` assumes \
             that a client can use every member.",
    source: "The topology file.",
    bad: with_address!("\"10.0.1.10:7000\""),
    good: with_address!("'${{ members store \"{address}:7000\" }}'"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    let servers = std::cell::LazyCell::new(|| Servers::of(topology));
    // A job is run again, and often has to address one member.
    for client in topology.service_ids().filter(|id| !topology[*id].is_job()) {
        let mut known: BTreeMap<ServiceId, (&Mention<'_>, BTreeSet<NodeId>)> = BTreeMap::new();
        for mention in mentions(cx, client).iter().filter(|mention| mention.address.port.is_some()) {
            let Some(host @ (Host::Node(_) | Host::Members(_))) = servers.host(&mention.address) else {
                continue;
            };
            let Some(connection) = servers.connections(&host, &mention.address).pop() else { continue };
            let FlowEndpoint::Service(server) = connection.server else { continue };
            known.entry(server).or_insert((mention, BTreeSet::new())).1.extend(servers.nodes_of(&connection));
        }
        for (id, (mention, nodes)) in known {
            let server = &topology[id];
            let members =
                server.product.as_ref().map_or(std::slice::from_ref(&id), |product| &product.members);
            let is_cluster =
                *server.quorum == Quorum::Majority || *server.active_passive || members.len() > 1;
            // A client that runs on that node alone fails with it anyway.
            let is_beside = topology[client].placement.iter().all(|node| nodes.contains(node));
            if nodes.len() > 1
                || topology.members(&server.name).len() < 2
                || !is_cluster
                || is_beside
                || members.contains(&client)
            {
                continue;
            }
            let message = format!("`{}` knows only one member of `{}`", topology[client].name, server.name);
            let port = mention.address.port.unwrap_or_default();
            let help = format!(
                "write `${{{{ members {} \"{{address}}:{port}\" }}}}`, or the address of a load balancer",
                server.name
            );
            let finding = LINT
                .finding(message, mention.span)
                .why(format!("it cannot connect while {} is down", mention.address.host));
            findings.push(mention.locate(finding.help(help)));
        }
    }
}
