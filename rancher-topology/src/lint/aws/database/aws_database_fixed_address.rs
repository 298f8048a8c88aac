//! An RDS database with an `observed-address`.

use crate::diagnostic::Severity;
use crate::lint::database::databases;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "aws-database-fixed-address",
    severity: Severity::Note,
    summary: "The topology file gives an address for an RDS database, but RDS has no fixed addresses.",
    reason: "You cannot request an address when you create the database. The address changes after a failover or when \
             the instance is replaced. Clients with a hard-coded address then fail to connect, while the DNS name \
             keeps working.",
    source: "Amazon RDS API Reference, CreateDBInstance: there is no parameter for an address; User Guide, \"Multi-AZ \
             deployments: failover process\": the DNS record is changed.",
    bad: on_aws!(
        "\
databases:
  store: {engine: mariadb-10.11, port: 3306, groups: store, standby: true, observed-address: 10.0.1.26}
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
  store: {engine: mariadb-10.11, port: 3306, groups: store, standby: true}
services:
  app:
    image: app:1.4.2
    placement: node
    traffic-to: store
    environment: {DATABASE_HOST: {host-of: store}}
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
        let Some(address) = &declared.observed_address else { continue };
        let name = &database.name;
        findings.push(
            LINT.finding(format!("the address {} of `{name}` can change", address.value), address.span)
                .here("only an observation: the database is not created with this address")
                .why(format!(
                    "{} has no fixed addresses; a failover or an instance replacement changes the address",
                    database.create_as.service()
                ))
                .help(format!(
                    "connect to {} instead: write `{{host-of: {name}}}` in each client's `environment`",
                    database.host_name(&cx.topology.network)
                )),
        );
    }
}
