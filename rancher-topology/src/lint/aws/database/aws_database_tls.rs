//! A database that refuses clients without TLS.

use crate::diagnostic::Severity;
use crate::flow::FlowEndpoint;
use crate::lint::database::databases;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::OnRds;

pub(super) const LINT: Lint = Lint {
    id: "aws-database-tls",
    severity: Severity::Note,
    summary: "A database accepts only TLS connections.",
    reason: "Starting with PostgreSQL 15, MariaDB 11.8 and MySQL 9.7, RDS rejects connections without TLS. So do the \
             rendered caches. Many clients do not use TLS by default, and fail even with the correct password. If all \
             clients use TLS, write `tls: true`.",
    source: "Amazon RDS User Guide, \"Requiring SSL/TLS for all connections to a MariaDB DB instance\", and the same \
             for MySQL.",
    bad: on_aws!(
        "\
databases:
  store: {engine: mariadb-11.8, port: 3306, groups: store, standby: true}
services:
  app: {image: app:1.4.2, placement: node, traffic-to: store}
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
  app: {image: app:1.4.2, placement: node, traffic-to: store}
security-groups:
  store:
    inbound:
      - {port: 3306/tcp, from: nodes, purpose: queries}
  nodes:
    inbound: []
"
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (id, database, declared) in databases(cx) {
        let written = declared.create_as.as_ref().unwrap_or(&declared.engine);
        let Some(flow) = cx.flows.to(FlowEndpoint::Database(id)).next() else { continue };
        if declared.tls.is_some() || !*database.tls || written.on_rds() != OnRds::Made {
            continue;
        }
        let client = flow.client.name(cx.topology);
        findings.push(
            LINT.finding(format!("`{}` accepts only TLS connections", database.name), written.span)
                .also(flow.span, format!("`{client}` connects to it"))
                .why(match written.product {
                    "postgres" => "a client without TLS is refused with \"no pg_hba.conf entry\"",
                    "redis" | "valkey" => "a client without TLS gets no answer",
                    _ => "a client without TLS is refused with \"Access denied\"",
                })
                .help("enable TLS in each client, and write `tls: true`; or write `tls: false`"),
        );
    }
}
