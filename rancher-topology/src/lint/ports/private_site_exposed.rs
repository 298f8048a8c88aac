//! Reports a private site that the containers of other bridges reach past its proxy.

use super::other_bridges::{reach_words, strangers};
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::topology::LoadBalancer;

macro_rules! with_admin_on {
    ($node:literal) => {
        concat!(
            "\
container-firewall: off
security-groups: {}
nodes:
  app: {hosts: {app-1: 10.0.1.10}, os: debian-13, engine: docker-29}
  staff: {hosts: {staff-1: 10.0.1.11}, os: debian-13, engine: docker-29}
endpoints:
  office: {addresses: 198.51.100.0/24, traffic-to: [app:22, staff:22]}
bridges: {shop: {}, tools: {}}
services:
  worker: {image: shop:1.4.2, placement: app, network: shop}
  admin: {image: admin:1.4.2, placement: ",
            $node,
            ", network: tools, domain: admin.example.com, listen: 3000, health: /up, clients: office}\n"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "private-site-exposed",
    severity: Severity::Error,
    summary: "Containers on another bridge can bypass the proxy of a site with `clients` or `basic-auth`.",
    reason: "The proxy checks `clients` and `basic-auth`, and then connects to the site's host port. The firewall lets each \
             container reach its own node, so that port is open to all bridge networks on the node. If the application \
             checks logins itself, allow this finding.",
    source: "Docker Docs, \"Packet filtering and firewalls\", and the rendered firewall.",
    bad: with_admin_on!("app"),
    good: with_admin_on!("staff"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    let fronts = topology.load_balancers.iter().flat_map(LoadBalancer::fronts);
    let fronts: Vec<_> = fronts.collect();
    for id in topology.service_ids().filter(|id| topology[*id].has_domain) {
        let service = &topology[id];
        if !topology.rules_to(service).iter().any(|(_, rule)| rule.settings.is_private()) {
            continue;
        }
        let mut strangers = strangers(cx, id);
        // The proxy believes a tunnel about each client's address, so the tunnel is trusted anyway.
        strangers.retain(|stranger| {
            fronts.iter().all(|front| front.as_str() != topology[*stranger].name.as_str())
        });
        let Some(clients_reach) = reach_words(topology, &strangers) else { continue };
        let message =
            format!("{clients_reach} the private site `{}` directly, bypassing its proxy", service.name);
        findings.push(
            LINT.finding(message, service.span)
                .why("every container reaches the ports of its node, also from another bridge")
                .help("if the application checks logins itself, allow this finding. Otherwise block these containers with `container-firewall`"),
        );
    }
}
