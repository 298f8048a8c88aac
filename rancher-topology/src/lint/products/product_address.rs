//! A member that announces an address that other nodes cannot reach.

use super::{product_of, servers};
use crate::diagnostic::{Diagnostic, Edit, Severity};
use crate::document::{Service, SettingPlace};
use crate::fix::{list, word};
use crate::flow::{FlowEndpoint, Reason};
use crate::lint::{Context, Findings, Found, Lint, edit};
use crate::product::{AddressFault, Needs, Unreachable};
use crate::topology::ServiceId;

pub(super) const LINT: Lint = Lint {
    id: "product-address",
    severity: Severity::Error,
    summary: "A server advertises an address that other nodes cannot reach.",
    reason: "Many servers tell members and clients where to connect next. In a container, they advertise the \
             container's address or name, which means nothing on another node. All nodes use the same range for their \
             containers, so a Redis Sentinel can even mistake itself for its peer and promote a second master. The \
             lint also checks an explicitly configured address for these mistakes: `localhost`, the name of the \
             service, the address of another member, and a port that is not published. It reports nothing if the \
             settings could be in a mounted file.",
    source: "The column `announce` of each product, and its sources: `rancher-gen products NAME`.",
    bad: "\
services:
  alerts:
    image: prom/alertmanager:v0.28.1
    placement: node
    volumes: \"alerts:/alertmanager\"
    publish: [\"9094:9094\"]
    traffic-to: \"alerts:9094\"
    command: [--config.file=/etc/alertmanager/alertmanager.yml, --cluster.peer=10.0.1.10:9094]
security-groups:
  nodes: {inbound: [{port: 9094/tcp, from: self}]}
",
    good: "\
services:
  alerts:
    image: prom/alertmanager:v0.28.1
    placement: node
    volumes: \"alerts:/alertmanager\"
    publish: [\"9094:9094\"]
    traffic-to: \"alerts:9094\"
    command: [--config.file=/etc/alertmanager/alertmanager.yml, --cluster.peer=10.0.1.10:9094, \"--cluster.advertise-address=${{ address }}:9094\"]
security-groups:
  nodes: {inbound: [{port: 9094/tcp, from: self}]}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (id, needs, written) in servers(cx) {
        for address in needs.unreachable() {
            if needs.is_spread() || has_distant_client(cx, id, address.row.to_clients) {
                findings.push(super::with_setting(
                    cx,
                    id,
                    &address.row.set_by,
                    finding(&needs, written, &address),
                ));
            }
        }
    }
}

/// Returns whether a client on another host uses the announced address. A service with the same image is a member.
fn has_distant_client(cx: &Context<'_>, id: ServiceId, is_for_clients: bool) -> bool {
    let server = &cx.topology[id];
    let mut flows = cx.flows.to(FlowEndpoint::Service(id)).filter(|flow| flow.reason == Reason::Stated);
    flows.any(|flow| match flow.client {
        FlowEndpoint::Service(client) => {
            let client = &cx.topology[client];
            (is_for_clients || client.image() == server.image())
                && client.placement.iter().any(|node| Some(node) != server.placement.first())
        }
        FlowEndpoint::External(_) => is_for_clients,
        _ => false,
    })
}

fn finding(needs: &Needs<'_>, written: &Service, address: &Unreachable<'_>) -> Diagnostic {
    let (name, write) = (&needs.service.name, address.write);
    let line = match (address.variable(), address.into) {
        (Some((variable, value)), _) => format!("`{variable}: {}` under `environment`", word(value)),
        (None, SettingPlace::Command) => format!("`{write}` in the server's command"),
        (None, _) => format!("`{write}` in its configuration file"),
    };
    if let Some((value, fault)) = &address.wrong {
        let message = format!("`{name}` announces `{value}`, which other nodes cannot reach");
        let finding = LINT.finding(message, product_of(written));
        let why = match fault {
            AddressFault::Misleads(why) => why,
            AddressFault::LoopbackListener(port) => {
                return finding
                    .why(format!("the server listens on port {port} only at its loopback address"))
                    .help(format!("write `0.0.0.0` as the host of the listener on port {port}"));
            }
        };
        let or_publish = if written.product.is_none() {
            ". If the file has that line, add the key `product`, which publishes the ports and opens them to the members"
        } else {
            ""
        };
        // Kafka's listeners have names, which other settings refer to.
        let advice = match value.split_once("://") {
            Some((scheme, _)) if !write.contains(&format!("{scheme}://")) => {
                format!("`{scheme}://${{{{ address }}}}:PORT` in place of that entry")
            }
            _ => line,
        };
        return finding.why(why).help(format!(
            "announce the node's address and a port that it serves to other nodes: {advice}{or_publish}"
        ));
    }
    let finding = LINT
        .finding(format!("`{name}` announces the address of its container"), product_of(written))
        .why(format!(
            "{} sends others to this address, and only its own node can reach it",
            needs.facts.title
        ))
        .help(format!("write {line}, or use `network: host`"));
    if let Some((variable, value)) = address.variable() {
        finding.suggest(vec![Edit::set(None, ["services", name, "environment", variable], word(value))])
    } else if let Some(arguments) = address.arguments(needs.service) {
        let command = list(written.command.iter().map(String::as_str).chain(arguments));
        finding.suggest(vec![edit::set(["services", name], "command", command)])
    } else {
        finding
    }
}
