//! Reports a port that `product` publishes without need, and so opens to the containers of other bridges.

use super::other_bridges::{reach_words, strangers};
use crate::diagnostic::{Edit, Severity};
use crate::flow::{FlowEndpoint, Route};
use crate::lint::{Context, Findings, Found, Lint};
use crate::topology::ServiceId;

macro_rules! with_keys {
    ($keys:literal) => {
        concat!(
            "\
container-firewall: off
security-groups: {}
nodes:
  app: {hosts: {app-1: 10.0.1.10}, os: debian-13, engine: docker-29}
endpoints:
  office: {addresses: 198.51.100.0/24, traffic-to: app:22}
bridges: {shop: {}, wiki: {}}
services:
  shop: {image: shop:1.4.2, placement: app, network: shop, traffic-to: sessions}
  sessions: {image: redis:8.2.1, product: redis, placement: app, network: shop, volumes: sessions:/data",
            $keys,
            "}
  wiki: {image: wiki:1.4.2, placement: app, network: wiki}
"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "product-port-exposed",
    severity: Severity::Error,
    summary: "A `product` publishes a port that no client needs, which exposes it to containers on other bridges.",
    reason: "A product publishes its ports by default. The firewall lets each container reach its own node, so a published \
             port is open to all bridge networks on that node. Clients on the same bridge do not need a published port.",
    source: "Docker Docs, \"Packet filtering and firewalls\", and the rendered firewall.",
    bad: with_keys!(""),
    good: with_keys!(", publish: []"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.service_ids() {
        let service = &cx.topology[id];
        let Some(product) = &service.product else { continue };
        if !product.publishes || service.publish.is_empty() || needs_host_port(cx, id) {
            continue;
        }
        let Some(clients_reach) = reach_words(cx.topology, &strangers(cx, id)) else { continue };
        let message = format!("{clients_reach} `{}` from another bridge", service.name);
        findings.push(
            LINT.finding(message, product.span)
                .here(format!("this publishes {} on all addresses of the node", service.publish[0].host))
                .why("no declared client needs that port, and every container reaches the ports of its node")
                .help("write `publish: []`, or block all undeclared connections with `container-firewall`")
                .suggest(vec![Edit::set(None, ["services", service.name.as_str(), "publish"], "[]")]),
        );
    }
}

fn needs_host_port(cx: &Context<'_>, server: ServiceId) -> bool {
    let topology = cx.topology;
    cx.flows.to(FlowEndpoint::Service(server)).any(|flow| match flow.client {
        FlowEndpoint::Service(client) => {
            let placement = &topology[server].placement;
            let is_beside =
                topology[client].placement.iter().chain(placement).all(|node| *node == placement[0]);
            let stays_in_bridge = is_beside && topology.share_a_bridge(client, server);
            !stays_in_bridge && !matches!(flow.route, Route::Bridge | Route::Loopback)
        }
        _ => true,
    })
}
