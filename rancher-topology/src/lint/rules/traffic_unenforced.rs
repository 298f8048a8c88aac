//! Reports the connections that `container-firewall` cannot limit.

use crate::diagnostic::{Diagnostic, Severity};
use crate::document::{Provider, Scheme};
use crate::flow::{Flow, FlowEndpoint};
use crate::lint::{Context, Findings, Found, Lint};
use crate::topology::{Endpoint, Loophole, ServiceId, Topology};

macro_rules! with_keys {
    ($keys:literal) => {
        concat!(
            "\
container-firewall: enforce
services:
  worker: {image: worker:2.1.0, placement: node, traffic-to: \"internet:443\"",
            $keys,
            "}\n"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "traffic-unenforced",
    severity: Severity::Warning,
    summary: "`container-firewall` cannot restrict a service to its `traffic-to`.",
    reason: "The firewall identifies a client service by its dedicated network, and a server by its address. Host \
             processes have no such network, and neither do containers in the host network or in a shared network. A \
             privileged container, or one with Docker's socket, can remove the rules. The addresses behind a DNS name \
             change, so if a server is known only by name, the firewall allows connections to that port on every \
             external address.",
    source: "The rendered firewall.",
    bad: with_keys!(", network: host"),
    good: with_keys!(""),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    // A file that does not ask for the firewall has its host processes and privileges on purpose.
    if topology.container_firewall.is_assumed() || !topology.has_container_firewall() {
        return;
    }
    // The user cannot change the processes that follow from a database or a load balancer.
    let is_written = |id: &ServiceId| {
        topology.derived_from(Endpoint::Service(*id)).is_none() && topology.database_cluster_of(*id).is_none()
    };
    for id in topology.service_ids().filter(is_written) {
        match topology.loophole(id) {
            Some(loophole) => findings.push(of_loophole(cx, id, loophole)),
            None => report_unknown_addresses(cx, id, findings),
        }
    }
}

fn of_loophole(cx: &Context<'_>, id: ServiceId, loophole: Loophole) -> Diagnostic {
    let service = &cx.topology[id];
    LINT.finding(
        format!("`{}` can open connections that the file does not declare", service.name),
        service.span,
    )
    .why(format!("it {}", loophole.cause(cx.topology)))
    .help(format!("{}, or allow this finding", loophole.remedy(cx.topology)))
}

fn report_unknown_addresses(cx: &Context<'_>, id: ServiceId, findings: &mut Findings) {
    let topology = cx.topology;
    let flows: Vec<_> = cx.flows.from(FlowEndpoint::Service(id)).collect();
    for flow in &flows {
        let Some(remedy) = remedy_for_unknown_address(topology, flow) else { continue };
        // Nobody expects a limit on a port that is open to the internet anyway.
        if flows.iter().any(|other| other.server == FlowEndpoint::Internet && other.ports == flow.ports) {
            continue;
        }
        let message = format!("`{}` can connect to {} of any outside address", topology[id].name, flow.ports);
        findings.push(
            LINT.finding(message, flow.span)
                .why("the file has no address of that server, and a firewall cannot follow a name")
                .help(format!("{remedy}, or allow this finding")),
        );
    }
}

fn remedy_for_unknown_address(topology: &Topology, flow: &Flow) -> Option<String> {
    let is_on_aws = *topology.network.provider == Provider::Aws;
    let (server, _) = flow.crossing(topology)?;
    let name = server.name(topology);
    match server {
        FlowEndpoint::External(id) if topology[id].is_anywhere() && !topology[id].is_internet() => {
            Some(format!("write the `addresses` of `{name}`"))
        }
        FlowEndpoint::Database(id) if !is_on_aws && topology[id].observed_address.is_none() => {
            Some(format!("write the `observed-address` of `{name}`"))
        }
        FlowEndpoint::LoadBalancer(id) if topology[id].haproxy.is_none() => {
            let is_in_subnets = is_on_aws && *topology[id].scheme == Scheme::Internal;
            if is_in_subnets {
                None
            } else {
                Some(format!("name the addresses of `{name}` under `endpoints`"))
            }
        }
        _ => None,
    }
}
