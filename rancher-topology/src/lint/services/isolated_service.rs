//! A service without a route that publishes ports or connects to other hosts.

use crate::diagnostic::Severity;
use crate::flow::{FlowEndpoint, Route};
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "isolated-service",
    severity: Severity::Error,
    summary: "A service has only internal networks or none, but it publishes a port or connects beyond its networks.",
    reason: "An internal network has no default route, and Docker ignores the published ports of a container that has \
             no other network. The container starts without an error, and its connections fail.",
    source: "docker network create, \"Network internal mode (--internal)\".",
    bad: "\
bridges:
  back: {internal: true}
services:
  worker: {image: worker:2.1.0, placement: node, network: back, traffic-to: \"internet:443\"}
",
    good: "\
bridges:
  back: {internal: true}
services:
  worker: {image: worker:2.1.0, placement: node, network: [back, default], traffic-to: \"internet:443\"}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    for (id, written) in topology.service_ids().zip(cx.document.services.values()) {
        if !topology.is_isolated(id) {
            continue;
        }
        let (name, owner) = (&topology[id].name, &topology[topology.namespace_service(id)].name);
        let (why, remedy) = if topology.bridges_of(id).is_empty() {
            ("its containers have no network", format!("remove `network: none` from `{owner}`"))
        } else {
            ("all its networks are internal", format!("add `default` to `network` of `{owner}`"))
        };
        if let Some(port) = written.publish.first() {
            let finding = LINT.finding(format!("Docker publishes no port of `{name}`"), port.span);
            findings.push(finding.why(why).help(format!("remove `publish`, or {remedy}")));
        }
        // `unheard-traffic` reports the connections without any route.
        let mut flows = cx.flows.from(FlowEndpoint::Service(id));
        if let Some(flow) =
            flows.find(|flow| !matches!(flow.route, Route::Loopback | Route::Bridge | Route::Nowhere))
        {
            let message = format!("`{name}` cannot connect to `{}`", flow.server.name(topology));
            findings.push(LINT.finding(message, flow.span).why(why).help(remedy));
        }
    }
}
