//! A client that turns TLS off for a database that requires it.

use std::collections::BTreeSet;

use crate::diagnostic::Severity;
use crate::flow::FlowEndpoint;
use crate::lint::database::databases;
use crate::lint::{Context, Findings, Found, Lint, words};
use crate::product::{Configuration, named_or_recognised, of_engine};
use crate::topology::{DatabaseId, EnvironmentValue, ServiceId};

pub(super) const LINT: Lint = Lint {
    id: "aws-database-plaintext",
    severity: Severity::Warning,
    summary: "A client turns TLS off, and its database accepts only TLS.",
    reason: "A cache that requires TLS does not respond to a plaintext client, so the client hangs as if a firewall \
             had dropped its packets. PostgreSQL and MySQL refuse the login. The lint reads the client's command, \
             variables and files, and looks for settings such as `redis://` and `sslmode=disable`.",
    source: "IANA, URI schemes `redis` and `rediss`; PostgreSQL, \"SSL Support\" of libpq; MySQL Reference Manual, \
             --ssl-mode.",
    bad: on_aws!(
        "\
databases:
  store: {engine: mariadb-11.8, tls: true, port: 3306, groups: store, standby: true}
services:
  app: {image: app:1.4.2, placement: node, traffic-to: store, command: [app, --skip-ssl]}
security-groups:
  store:
    inbound:
      - {port: 3306/tcp, from: nodes, purpose: queries}
  nodes:
    inbound: []
"
    ),
    good: on_aws!(
        "\
databases:
  store: {engine: mariadb-11.8, tls: true, port: 3306, groups: store, standby: true}
services:
  app: {image: app:1.4.2, placement: node, traffic-to: store, command: [app, --ssl]}
security-groups:
  store:
    inbound:
      - {port: 3306/tcp, from: nodes, purpose: queries}
  nodes:
    inbound: []
"
    ),
    instead_of: &["aws-database-tls"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// Settings that turn TLS on, whatever the scheme of a URL says.
const WITH_TLS: [&str; 5] = ["--tls", "tls=true", "tls:true", "ssl=true", "ssl:true"];

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (id, database, declared) in databases(cx).filter(|(_, database, _)| *database.tls) {
        let clients = cx.flows.to(FlowEndpoint::Database(id)).filter_map(|flow| match flow.client {
            FlowEndpoint::Service(client) => Some(client),
            _ => None,
        });
        for client in clients.collect::<BTreeSet<_>>() {
            let Some((off, on)) = plaintext(cx, client, id) else { continue };
            let (name, client) = (&database.name, &cx.topology[client]);
            findings.push(
                LINT.finding(format!("`{}` connects to `{name}` without TLS", client.name), client.span)
                    .here(format!("its settings have `{off}`"))
                    .also(
                        declared.create_as.as_ref().unwrap_or(&declared.engine).span,
                        "this database requires TLS",
                    )
                    .why("the database refuses the client, or does not answer it")
                    .help(format!("write `{on}` in place of `{off}`")),
            );
        }
    }
}

/// Returns the setting by which a client turns TLS off for this database, and the one that turns it on.
fn plaintext(cx: &Context<'_>, client: ServiceId, id: DatabaseId) -> Option<(&'static str, &'static str)> {
    let (topology, service) = (cx.topology, &cx.topology[client]);
    let (product, settings) = of_engine(topology[id].create_as.product)?;
    let configuration = Configuration::on(topology, service, *service.placement.first()?);
    if configuration.has_one_of(&WITH_TLS) {
        return None;
    }
    let is_only_server = cx.flows.from(FlowEndpoint::Service(client)).all(|flow| {
        let other = match flow.server {
            FlowEndpoint::Database(other) if other != id => {
                of_engine(topology[other].create_as.product).map(|(other, _)| other)
            }
            FlowEndpoint::Service(other) => named_or_recognised(topology, other),
            _ => None,
        };
        other.is_none_or(|other| other.title != product.title)
    });
    let host = topology[id].host_name(&topology.network);
    let variables = service.environment.iter().filter(|(_, value)| match value {
        EnvironmentValue::HostOf(own) => *own == id,
        EnvironmentValue::Secret(name) => topology[id].host_secret.as_ref() == Some(name),
        _ => false,
    });
    let names: Vec<&str> =
        variables.map(|(name, _)| name.as_str()).chain([topology[id].name.as_str(), &host]).collect();
    let secret = topology[id].host_secret.as_deref();
    let is_meant = |text: &str| match text.split_once("://") {
        Some((_, rest)) => words(rest).any(|word| names.contains(&word) || secret == Some(word)),
        None => is_only_server,
    };
    // The spaces of a reference would split its URL.
    let lines: Vec<String> = configuration
        .lines
        .iter()
        .map(|line| line.replace("${{ secret ", "${").replace(" url }}", "}").replace(" }}", "}"))
        .collect();
    let texts = || lines.iter().flat_map(|line| line.split_whitespace());
    let found = settings.iter().find(|[off, _]| {
        let off = off.to_ascii_lowercase();
        configuration.has_one_of(&[&off])
            && texts().any(|text| text.to_ascii_lowercase().contains(&off) && is_meant(text))
    });
    found.map(|[off, on]| (off.as_str(), on.as_str()))
}
