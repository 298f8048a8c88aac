//! A service network with too few addresses for the containers of a node.

use ipnet::Ipv4Net;

use crate::diagnostic::{Edit, Severity};
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "service-network-size",
    severity: Severity::Error,
    summary: "The service network has too few addresses for the containers of a node.",
    reason: "With `container-firewall: off`, each container needs one address in the service network. The first and last addresses of the range are \
             reserved, and Docker assigns one more to the node. Docker cannot start a container when no address is \
             free.",
    source: "Docker Docs, \"docker network create\", `--subnet` and `--gateway`; RFC 1122, section 3.2.1.3.",
    bad: "\
container-firewall: off
network:
  name: lab
  cidr: 10.0.0.0/16
  service-network: 10.200.0.0/30
  subnets: {a: {cidr: 10.0.1.0/24}, b: {cidr: 10.0.2.0/24}, c: {cidr: 10.0.3.0/24}}
services:
  web: {image: web:1.4.2, placement: node, listen: []}
  worker: {image: worker:2.1.0, placement: node, listen: []}
",
    good: "\
container-firewall: off
network:
  name: lab
  cidr: 10.0.0.0/16
  service-network: 10.200.0.0/29
  subnets: {a: {cidr: 10.0.1.0/24}, b: {cidr: 10.0.2.0/24}, c: {cidr: 10.0.3.0/24}}
services:
  web: {image: web:1.4.2, placement: node, listen: []}
  worker: {image: worker:2.1.0, placement: node, listen: []}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// The first and last addresses of a range, and the node's address.
const RESERVED: usize = 3;

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    let Some(stated) = &cx.document.network.service_network else { return };
    let containers = |node| {
        let own = topology.instances_on(node).iter().map(|instance| topology[*instance].service);
        own.filter(|service| topology[*service].network.has_service_network()).count()
    };
    let nodes = topology.pool_ids().flat_map(|pool| topology[pool].nodes.iter().copied());
    let Some((most, node)) = nodes.map(|node| (containers(node), node)).max_by_key(|(count, _)| *count)
    else {
        return;
    };
    let range = *topology.network.service_network;
    let bits = (most + RESERVED).next_power_of_two().trailing_zeros();
    let Some(prefix) = u8::try_from(bits).ok().and_then(|bits| 32_u8.checked_sub(bits)) else { return };
    if most == 0 || range.prefix_len() <= prefix {
        return;
    }
    let Ok(fits) = Ipv4Net::new(range.network(), prefix).map(|net| net.trunc()) else { return };
    let containers = if most == 1 { "1 container".to_owned() } else { format!("{most} containers") };
    findings.push(
        LINT.finding(
            format!("{range} is too small for {containers} of `{}`", topology[node].name),
            stated.span,
        )
        .why("Docker cannot start a container when no address is free")
        .help(format!("write `{fits}` or a larger range"))
        .suggest(vec![Edit::replace(stated.span, fits.to_string())]),
    );
}

#[cfg(test)]
mod tests {
    use crate::validate;

    #[test]
    fn a_range_has_an_address_for_each_container() {
        let help = |prefix: u8, services: usize| {
            let service = |at| format!("  s{at}: {{image: 'a:1', placement: node, listen: []}}");
            let services = (0..services).map(service).collect::<Vec<_>>().join("\n");
            let text = format!(
                "name: lab
container-firewall: off
network: {{name: lab, cidr: 10.0.0.0/16, service-network: 10.9.0.0/{prefix}, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes: {{node: {{count: 1, first-address: {{a: 10.0.1.10}}, os: debian-13, engine: docker-29, groups: g}}}}
security-groups: {{g: {{inbound: []}}}}
services:
{services}"
            );
            let report = validate(&text);
            assert!(report.topology.is_some(), "{:#?}", report.findings);
            let own = report.findings.into_iter().find(|finding| finding.id == super::LINT.id);
            own.and_then(|finding| finding.help)
        };
        assert_eq!(help(32, 1).as_deref(), Some("write `10.9.0.0/30` or a larger range"));
        assert_eq!(help(30, 2).as_deref(), Some("write `10.9.0.0/29` or a larger range"));
        assert_eq!(help(29, 6).as_deref(), Some("write `10.9.0.0/28` or a larger range"));
        assert_eq!((help(30, 1), help(29, 5), help(22, 6)), (None, None, None));
    }
}
