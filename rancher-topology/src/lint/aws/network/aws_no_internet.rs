//! Nodes that need the internet and have no route to it.

use std::net::Ipv4Addr;

use crate::diagnostic::{Edit, MOST_PLACES, Severity, Span};
use crate::document::{Nat, VpcEndpoint};
use crate::flow::FlowEndpoint;
use crate::lint::{Context, Findings, Found, Lint};
use crate::provider::arn::ecr_repository;
use crate::scalar::{DnsName, Image};
use crate::topology::{NodeId, Origin, PoolId};

pub(super) const LINT: Lint = Lint {
    id: "aws-no-internet",
    severity: Severity::Warning,
    summary: "Nodes without a public address or a NAT gateway need the internet.",
    reason: "A node reaches the internet with a public address, or from a private subnet through a NAT gateway. \
             Without either, a node cannot pull images from a public registry, so its containers never \
             start. A public address opens no port: the security groups still block every connection that no rule \
             allows. An image needs no internet if its registry has a private address or an internal name, such as \
             `registry.lab.internal`. A pool with `traffic-to` needs the internet only if the list says so.",
    source: "Amazon VPC User Guide, \"Enable internet access for a VPC using an internet gateway\" and \"NAT \
             gateways\".",
    bad: on_aws!(
        "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
    public-address: false
services:
  web: {image: \"nginx:1.29.3\", placement: node}
"
    ),
    good: on_aws!(
        "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
    public-address: true
services:
  web: {image: \"nginx:1.29.3\", placement: node}
"
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.pool_ids() {
        let Some((name, declared)) = cx.document.nodes.get_index(id.position()) else { continue };
        if cx.topology.has_internet_route(id) {
            continue;
        }
        let needs = needs(cx, id);
        if needs.is_empty() {
            continue;
        }
        let finding = LINT
            .finding(format!("the nodes of `{}` have no route to the internet", name.value), place(cx, id))
            .also_up_to(MOST_PLACES, needs)
            .why("a node without a public address needs a private subnet with a NAT gateway");
        let otherwise =
            "If the nodes have their own route, mirror or machine image, allow this finding with that reason";
        findings.push(match (cx.topology.is_private(id), possible_nat(cx)) {
            (true, Some(nat)) => finding
                .help(format!("write `nat: {nat}` under `network`; AWS charges for each gateway. {otherwise}"))
                .suggest(vec![Edit::set(None, ["network", "nat"], nat.to_string())]),
            (true, None) => finding.help(format!("add a public subnet in each zone, and remove `nat: none`. {otherwise}")),
            (false, _) => finding
                .help(format!(
                    "for NAT gateways, mark the nodes' subnets `private: true` and add a public subnet in each zone. Or write \
                     `public-address: true`, which opens no port. {otherwise}"
                ))
                .suggest(vec![Edit::set(Some(declared.span), ["public-address"], "true")]),
        });
    }
}

fn place(cx: &Context<'_>, id: PoolId) -> Span {
    let written =
        cx.document.nodes.get_index(id.position()).and_then(|(_, pool)| pool.public_address.as_ref());
    written.map_or(cx.topology[id].span, |public| public.span)
}

/// Returns the reasons why a pool needs the internet.
fn needs(cx: &Context<'_>, id: PoolId) -> Vec<(Span, String)> {
    let mut needs = connections(cx, id);
    if cx.topology[id].traffic_to.origin != Origin::Stated {
        needs.extend(images(cx, id, |image| has_endpoints(cx, image)));
        needs.extend(packages(cx, id));
        let written = cx.document.nodes.get_index(id.position()).filter(|_| cx.topology.is_private(id));
        needs.extend(
            written.map(|(_, pool)| (pool.os.span, "its packages come from the internet".to_owned())),
        );
    }
    needs
}

/// Returns whether a pool without a route to the internet depends on VPC endpoints alone.
///
/// That is not so while this lint reports the pool. If it is allowed in a network without endpoints, the nodes have a
/// route of their own.
pub(in crate::lint::aws) fn depends_on_endpoints(cx: &Context<'_>, id: PoolId) -> bool {
    let is_allowed = || cx.allowed(&LINT, place(cx, id)).is_some();
    !cx.topology.has_internet_route(id)
        && (!cx.topology.network.vpc_endpoints.is_empty() && is_allowed() || needs(cx, id).is_empty())
}

/// Returns the best `nat` for which the network has public subnets.
fn possible_nat(cx: &Context<'_>) -> Option<Nat> {
    let subnets = &cx.topology.subnets;
    let public: Vec<_> = subnets.iter().filter(|own| !own.private).map(|own| &own.zone).collect();
    let is_everywhere = subnets.iter().all(|own| public.contains(&&own.zone));
    (!public.is_empty()).then_some(if is_everywhere { Nat::PerZone } else { Nat::Single })
}

/// Returns true if an image comes through VPC endpoints, which serve only their own region.
fn has_endpoints(cx: &Context<'_>, image: &str) -> bool {
    [VpcEndpoint::Ecr, VpcEndpoint::S3].iter().all(|own| cx.topology.network.vpc_endpoints.contains(own))
        && ecr_repository(image).is_some_and(|(region, _)| Some(region) == cx.topology.region())
}

/// The declared connections of a pool and its services to the internet.
fn connections(cx: &Context<'_>, pool: PoolId) -> Vec<(Span, String)> {
    let is_here = |endpoint: FlowEndpoint| match endpoint {
        FlowEndpoint::Pool(id) => id == pool,
        FlowEndpoint::Service(id) => runs_on(cx, &cx.topology[id].placement, pool),
        FlowEndpoint::Internet
        | FlowEndpoint::External(_)
        | FlowEndpoint::LoadBalancer(_)
        | FlowEndpoint::Database(_) => false,
    };
    let public = cx.topology.external_ids().filter(|id| cx.topology[*id].is_public(&cx.topology.network));
    let servers = public.map(FlowEndpoint::External).chain([FlowEndpoint::Internet]);
    let to_internet = servers.flat_map(|server| cx.flows.to(server)).filter(|flow| is_here(flow.client));
    let stated = to_internet.filter(|flow| flow.span.end > flow.span.start);
    stated
        .map(|flow| (flow.span, format!("`{}` connects to the internet", flow.client.name(cx.topology))))
        .collect()
}

/// The images of a pool's services that come from a registry outside the network, except those that are served.
pub(in crate::lint::aws) fn images(
    cx: &Context<'_>,
    pool: PoolId,
    is_served: impl Fn(&str) -> bool,
) -> Vec<(Span, String)> {
    // `zip` leaves out the tunnels, which follow the services of the topology file.
    let services = cx.topology.service_ids().zip(cx.document.services.values());
    let here = services.filter(|(id, _)| runs_on(cx, &cx.topology[*id].placement, pool));
    let outside = here
        .filter(|(id, _)| !cx.topology[*id].is_sent_directly())
        .filter(|(_, declared)| declared.has_image() && !is_internal(Image::of(&declared.image).registry()));
    let places = outside.filter(|(_, declared)| !is_served(&declared.image)).map(|(_, declared)| {
        (declared.image.span, format!("comes from {}", Image::of(&declared.image).registry()))
    });
    places.collect()
}

/// The first package of each host process of a pool.
fn packages(cx: &Context<'_>, pool: PoolId) -> Vec<(Span, String)> {
    let services = cx.topology.services.iter().zip(cx.document.services.values());
    let here = services.filter(|(service, _)| runs_on(cx, &service.placement, pool));
    let first = here.filter_map(|(_, declared)| declared.packages.first());
    first.map(|package| (package.span, "comes from a package repository".to_owned())).collect()
}

fn runs_on(cx: &Context<'_>, nodes: &[NodeId], pool: PoolId) -> bool {
    nodes.iter().any(|node| cx.topology[*node].pool == pool)
}

/// Returns true if a host has a private address, or a name that only an internal DNS server resolves.
fn is_internal(host: &str) -> bool {
    match host.parse::<Ipv4Addr>() {
        Ok(address) => address.is_private() || address.is_loopback(),
        Err(_) => host.parse::<DnsName>().is_ok_and(|name| name.is_internal()),
    }
}

#[cfg(test)]
mod tests {
    use super::LINT;
    use crate::validate;
    use crate::validate::complete;

    /// Replaces `old` with `new` in the bad example, and returns the source text of the finding's labels.
    fn places(old: &str, new: &str) -> Vec<String> {
        assert!(LINT.bad.contains(old), "{old}");
        let text = complete(&LINT.bad.replace(old, new));
        let report = validate(&text);
        assert!(report.topology.is_some(), "{report:#?}");
        let own = report.findings.into_iter().filter(|finding| finding.id == LINT.id);
        let words = own.flat_map(|one| one.labels).map(|label| &text[label.span.start..label.span.end]);
        words.map(|word| word.trim_matches('"').to_owned()).collect()
    }

    #[test]
    fn an_image_from_inside_the_network_needs_no_internet() {
        for inside in ["registry.lab.internal:5000/web:1", "10.0.1.50:5000/web:1", "registry:5000/web:1"] {
            assert!(places("nginx:1.29.3", inside).is_empty(), "{inside}");
        }
        for outside in
            ["ghcr.io/lab/web:1", "123456789012.dkr.ecr.eu-west-1.amazonaws.com/web:1", "54.1.2.3/web:1"]
        {
            assert_eq!(places("nginx:1.29.3", outside), ["false", outside]);
        }
    }

    #[test]
    fn traffic_to_decides_whether_nodes_need_the_internet() {
        let to = |what: &str| {
            places("public-address: false", &format!("public-address: false\n    traffic-to: {what}"))
        };
        assert_eq!(to("[]"), [""; 0]);
        assert_eq!(to("internet:443"), ["false", "internet:443"]);
        let service = "placement: node, traffic-to: internet:443}";
        assert_eq!(places("placement: node}", service), ["false", "internet:443", "nginx:1.29.3"]);
    }

    #[test]
    fn other_providers_are_not_checked() {
        assert_eq!(places("  provider: aws\n", ""), [""; 0]);
    }
}
