//! A service with clients that runs only once, although more nodes are available.

use super::has_own_data;
use crate::diagnostic::{Edit, Severity};
use crate::flow::FlowEndpoint;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "single-instance",
    severity: Severity::Warning,
    summary: "A service with clients has only one instance, although its pool has more nodes.",
    reason: "If its node fails, all clients stop working until the service is started elsewhere. The pool already has \
             a node for a second instance. This lint skips databases and other stateful servers, because a second \
             instance would have different data without replication.",
    source: "Google SRE Book, chapter 22, \"Addressing Cascading Failures\": N+1 redundancy.",
    bad: "\
services:
  api: {image: api:1.4.2, placement: node, traffic-to: cache}
  cache: {image: cache:7.2.4, placement: node, scale: 1, publish: [7000:7000]}
security-groups:
  nodes:
    inbound:
      - {port: 7000/tcp, from: self, purpose: cache}
",
    good: "\
services:
  api: {image: api:1.4.2, placement: node, traffic-to: cache}
  cache: {image: cache:7.2.4, placement: node, scale: 2, publish: [7000:7000]}
security-groups:
  nodes:
    inbound:
      - {port: 7000/tcp, from: self, purpose: cache}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.service_ids().filter(|id| cx.topology[*id].placement.len() == 1) {
        let service = &cx.topology[id];
        let Some((_, declared)) = cx.document.services.get_index(id.position()) else { continue };
        let mut clients = cx
            .flows
            .to(FlowEndpoint::Service(id))
            .filter(|flow| !flow.is_from_product(cx.topology))
            .map(|flow| flow.client)
            .filter(|endpoint| *endpoint != FlowEndpoint::Service(id));
        let pool = cx.topology.pool_of(service.placement[0]);
        if has_own_data(cx.topology, id) {
            continue;
        }
        let (client, place, possible, help, instead) = match (&declared.scale, &declared.placement[..]) {
            (Some(scale), _) if service.eligible > 1 => (
                clients.next(),
                scale.span,
                service.eligible,
                "write `scale: 2`, or leave `scale` out for one on every node".to_owned(),
                "2",
            ),
            // The placement names one node of a pool. `listener-one-target` covers load balancers as clients.
            (None, [name]) if name.value != pool.name => (
                clients.find(|client| !matches!(client, FlowEndpoint::LoadBalancer(_))),
                name.span,
                pool.nodes.len(),
                format!(
                    "write `placement: {}` for one on every node; add `scale: 2` for only two",
                    pool.name
                ),
                pool.name.as_str(),
            ),
            _ => continue,
        };
        let (Some(client), 2..) = (client, possible) else { continue };
        findings.push(
            LINT.finding(format!("`{}` has one instance", service.name), place)
                .here(format!("runs on one of {possible} nodes"))
                .why(format!(
                    "`{}` needs this service, and its node is a single point of failure",
                    client.name(cx.topology)
                ))
                .help(format!("{help}. If one is enough, allow this finding"))
                .suggest(vec![Edit::replace(place, instead)]),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::LINT;
    use crate::validate::complete;

    #[test]
    fn a_placement_on_one_named_node_is_reported() {
        let found = |placement: &str| {
            let text = LINT.good.replace("placement: node, scale: 2", placement);
            let report = crate::validate(&complete(&text));
            assert!(report.topology.is_some(), "{report:#?}");
            report.findings.into_iter().filter(|finding| finding.id == LINT.id).collect::<Vec<_>>()
        };
        assert_eq!(found("placement: node-1")[0].labels[0].text, "runs on one of 3 nodes");
        assert_eq!(found("placement: [node-1, node-2]"), []);
        assert_eq!(found("placement: node"), []);
    }

    #[test]
    fn stateful_services_are_not_reported() {
        for (image, is_reported) in [
            ("'postgres:17.2'", false),
            ("'redis:7.4.1'", false),
            ("'orders:1.0.2', volumes: '/srv/orders:/data'", false),
            ("'orders:1.0.2', volumes: ['/srv/orders:/data:ro', '/run/docker.sock:/run/docker.sock']", true),
            ("'memcached:1.6.32'", true),
        ] {
            let text = LINT.bad.replace("cache:7.2.4", image);
            let report = crate::validate(&complete(&text));
            assert!(report.topology.is_some(), "{report:#?}");
            assert_eq!(report.findings.iter().any(|finding| finding.id == LINT.id), is_reported, "{image}");
        }
    }
}
