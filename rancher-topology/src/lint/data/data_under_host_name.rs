//! A server that looks for its data under the host name of its container.

use std::collections::BTreeSet;

use crate::diagnostic::{Diagnostic, Edit, Severity};
use crate::fix::word;
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::data_folders;
use crate::topology::{ServiceId, ServiceNetwork};

pub(super) const LINT: Lint = Lint {
    id: "data-under-host-name",
    severity: Severity::Error,
    summary: "A server stores its data under the host name of its container, which changes.",
    reason: "RabbitMQ names its data folder after its node name, which contains the host name. Each new container gets \
             a new host name. After an update, the server therefore starts with empty queues, although the old ones \
             are still in the volume. A fixed node name prevents this. Setting it also hides the current queues, so \
             save their contents first.",
    source: "Docker Hub, rabbitmq, \"Running the daemon\".",
    bad: "\
services:
  queue: {image: rabbitmq:4.2.1, placement: node-1, volumes: \"/srv/queue:/var/lib/rabbitmq\", ulimits: {nofile: 65536}}
",
    good: "\
services:
  queue:
    image: rabbitmq:4.2.1
    placement: node-1
    volumes: \"/srv/queue:/var/lib/rabbitmq\"
    ulimits: {nofile: 65536}
    environment: {RABBITMQ_NODENAME: rabbit@localhost}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.service_ids().take(cx.document.services.len()) {
        let service = &cx.topology[id];
        let Some((_, written)) = cx.document.services.get_index(id.position()) else { continue };
        let named = data_folders(cx.topology, id).into_iter().find_map(|folder| folder.named_by);
        let Some((variable, value)) = named.and_then(|named| named.split_once('=')) else { continue };
        let is_set = service.environment.iter().any(|(name, _)| name.as_str() == variable);
        let owner = &cx.topology[cx.topology.namespace_service(id)];
        if is_set || owner.options.hostname.is_some() || owner.network == ServiceNetwork::Host {
            continue;
        }
        let finding = LINT
            .finding(
                format!("`{}` will not find its data after its container is recreated", service.name),
                written.image.span,
            )
            .here("it stores the data under the host name of the container")
            .why("each new container gets a new host name and starts without data");
        let first = "; the new name hides the current queues: let clients drain them first, and save the other \
                     settings with `rabbitmqctl export_definitions`";
        findings.push(if service.placement.len() == 1 {
            finding.help(format!("set `{variable}` to `{value}`{first}")).suggest(vec![Edit::set(
                None,
                ["services", &service.name, "environment", variable],
                word(value),
            )])
        } else {
            with_host_name(cx, id, finding, first)
        });
    }
}

/// Advises the node's name as the host name of each member. Only a service with `product` resolves those by default.
fn with_host_name(cx: &Context<'_>, id: ServiceId, finding: Diagnostic, first: &str) -> Diagnostic {
    let topology = cx.topology;
    let (service, owner) = (&topology[id], &topology[topology.namespace_service(id)].name);
    let value = word("${{ node }}");
    let mut help = format!("write `hostname: {value}` in `{owner}`");
    let mut edits = vec![Edit::set(None, ["services", owner, "hostname"], value)];
    if service.product.is_none() {
        let nodes: BTreeSet<_> = service.placement.iter().collect();
        let hosts = nodes
            .into_iter()
            .map(|node| word(&format!("{}:{}", topology[*node].name, topology[*node].address)));
        help += ", and list each node as `NAME:ADDRESS` under `extra-hosts`";
        edits.push(Edit::append(None, ["services", owner, "extra-hosts"], hosts));
    }
    finding.help(help + first).suggest(edits)
}
