//! The visitors of a site also get its host port, where none of the proxy's rules apply.

use super::site_is_public::rules_to_port;
use crate::diagnostic::Severity;
use crate::flow::{Flow, FlowEndpoint};
use crate::lint::{Context, Findings, Found, Input, Lint};
use crate::topology::{Listener, ListenerRule, Service, Topology};

macro_rules! with_office {
    ($targets:literal) => {
        concat!(
            "\
security-groups: {}
nodes:
  node: {hosts: {node: 10.0.1.10}, os: debian-13, engine: docker-29}
services:
  admin: {image: admin:1.4.2, domain: admin.example.com, listen: 3000, clients: office}
endpoints:
  office: {addresses: 198.51.100.0/24, traffic-to: ",
            $targets,
            "}\n"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "site-bypassed",
    severity: Severity::Error,
    summary: "The internet, or an endpoint in `clients` or `behind`, has a `traffic-to` for a site's backend port.",
    reason: "Visitors reach a site through its proxy, and need no such entry. The entry also opens the service's host \
             port. Requests to that port bypass TLS, `clients`, `basic-auth` and `maintenance`, and can spoof \
             `X-Forwarded-For`. If the endpoint needs that port, for example for monitoring, allow this finding.",
    source: "The rules that this program derives from `traffic-to`.",
    bad: with_office!("[node:22, admin]"),
    good: with_office!("node:22"),
    found: Found::Whole(check),
    inputs: &[Input::Cluster, Input::Connections],
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    let clients = topology.external_ids().map(FlowEndpoint::External).chain([FlowEndpoint::Internet]);
    for flow in clients.flat_map(|client| cx.flows.from(client)) {
        let FlowEndpoint::Service(server) = flow.server else { continue };
        let service = &topology[server];
        let rules = rules_to_port(topology, service, flow);
        if !rules.iter().any(|(listener, rule)| is_visitor(topology, flow.client, listener, rule)) {
            continue;
        }
        let message =
            format!("`{}` also reaches `{}` without its proxy", flow.client.name(topology), service.name);
        findings.push(
            LINT.finding(message, flow.span)
                .why("this entry opens the service's own port, without TLS and the site's rules")
                .help(format!("{}: the visitors of a site need no entry", remedy(cx, flow, service))),
        );
    }
}

/// Any other endpoint needs that port, or gets the finding `site-is-public`.
fn is_visitor(topology: &Topology, client: FlowEndpoint, listener: &Listener, rule: &ListenerRule) -> bool {
    let FlowEndpoint::External(id) = client else { return true };
    let name = &topology[id].name;
    let mut balancers = topology.load_balancers.iter().filter(|balancer| balancer.fronts().contains(name));
    rule.settings.clients.iter().any(|client| client.name == *name)
        || balancers.any(|balancer| balancer.listeners.iter().any(|fronted| std::ptr::eq(fronted, listener)))
}

/// An entry without a port also opens the service's other ports, which have to stay open.
fn remedy(cx: &Context<'_>, flow: &Flow, service: &Service) -> String {
    let mut further_ports = Vec::new();
    for sibling in cx.flows.from(flow.client) {
        if sibling.span == flow.span && sibling.server == flow.server && sibling.ports != flow.ports {
            further_ports.push(format!("`{}:{}`", service.name, sibling.ports));
        }
    }
    if further_ports.is_empty() {
        "remove this entry".to_owned()
    } else {
        format!("name only {}", further_ports.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn only_a_visitor_at_the_sites_port_is_reported() {
        let site = super::LINT.bad;
        let with_port = |port: &str| site.replace("listen: 3000", &format!("listen: [3000, {port}]"));
        for (text, expected) in [
            (
                site.replace(", clients: office", "") + "load-balancers: {sites: {behind: office}}\n",
                Some("remove this entry"),
            ),
            (
                site.replace("198.51.100.0/24", "internet")
                    .replace("clients: office", "publish: '3000:3000'"),
                Some("remove this entry"),
            ),
            (with_port("2222"), Some("name only `admin:2222/tcp`")),
            (
                site.replace("clients: office", "clients: home") + "  home: {addresses: 203.0.113.0/24}\n",
                None,
            ),
            (with_port("9100").replace("admin]", "'admin:9100']"), None),
            (
                with_port("3000/udp], publish: ['3000:3000', '3000:3000/udp'")
                    .replace("admin]", "'admin:3000/udp']"),
                None,
            ),
        ] {
            let report = crate::validate(&complete(&text));
            assert!(report.topology.is_some(), "{:#?}", report.findings);
            let finding = report.findings.iter().find(|finding| finding.id == super::LINT.id);
            let remedy = finding.and_then(|finding| finding.help.as_ref()?.split(": ").next());
            assert_eq!(remedy, expected, "{text}");
        }
    }
}
