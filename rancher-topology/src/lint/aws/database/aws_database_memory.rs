//! A database with too little memory for its connection limit.

use crate::diagnostic::Severity;
use crate::lint::database::databases;
use crate::lint::{Context, Findings, Found, Lint};
use crate::provider::aws::memory;

pub(super) const LINT: Lint = Lint {
    id: "aws-database-memory",
    severity: Severity::Warning,
    summary: "A database has too little memory for its connection limit.",
    reason: "Each connection needs memory. By default, RDS allows one connection per 12 MiB (PostgreSQL: 9 MiB) of \
             instance memory. With a higher limit, the database can run out of memory and restart when all clients are \
             busy.",
    source: "Amazon RDS User Guide, \"Quotas and constraints for Amazon RDS\": the default of `max_connections` is \
             `{DBInstanceClassMemory/12582880}`.",
    bad: on_aws!(
        "\
databases:
  store: {engine: mysql-8.4, port: 3306, groups: store, standby: true, instance-type: db.t4g.small, max-connections: 500}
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
  store: {engine: mysql-8.4, port: 3306, groups: store, standby: true, instance-type: db.t4g.large, max-connections: 500}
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
    for (_, database, declared) in databases(cx) {
        let stated = declared.max_connections.as_ref().map(|count| count.span);
        let place = stated.or(declared.instance_type.as_ref().map(|kind| kind.span)).unwrap_or(database.span);
        let Some(limit) = database.connection_limit() else { continue };
        let (kind, count) = (&*database.instance_type, limit.value);
        let Some(memory) = kind.strip_prefix("db.").and_then(memory) else { continue };
        let mib_per_connection = if database.create_as.is_postgres() { 9 } else { 12 };
        let most = memory / mib_per_connection;
        // `aws-database-connections` refuses more than 100,000.
        if count <= most || count > 100_000 {
            continue;
        }
        findings.push(
            LINT.finding(
                format!("`{}` accepts {count} connections and has memory for {most}", database.name),
                place,
            )
            .why(format!(
                "`{kind}` has {memory} MiB of memory; when all clients are busy, the database can \
                 restart"
            ))
            .help(format!(
                "choose a larger `instance-type`, or write `max-connections: {most}` if that is enough for \
                 the connection pools of all clients"
            )),
        );
    }
}
