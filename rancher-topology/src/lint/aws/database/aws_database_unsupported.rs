//! A database whose version gets no more fixes, or only at an extra charge.

use crate::diagnostic::{Edit, Severity};
use crate::lint::database::databases;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::DatabaseEngine;

pub(super) const LINT: Lint = Lint {
    id: "aws-database-unsupported",
    severity: Severity::Note,
    summary: "Support for a database's version has ended.",
    reason: "After standard support ends, RDS charges an extra hourly fee for MySQL and PostgreSQL (Extended Support). \
             MariaDB has no Extended Support: RDS eventually upgrades the database automatically. This lint uses the \
             date when its built-in table was last updated, not today's date, so a newer release of this program may \
             report more.",
    source: "Amazon RDS User Guide, \"Amazon RDS Extended Support\"; endoflife.date, \"Amazon RDS for MySQL\" and \
             \"MariaDB\".",
    bad: on_aws!(
        "\
databases:
  store: {engine: mysql-8.0, port: 3306, groups: store, standby: true}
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
  store: {engine: mysql-8.4, port: 3306, groups: store, standby: true}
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
    for (_, _, declared) in databases(cx) {
        // `aws-database-version-withdrawn` reports a version that RDS does not create any more.
        let written = declared.create_as.as_ref().unwrap_or(&declared.engine);
        let Some(since) = written.unsupported_since() else { continue };
        let successor = written.successor();
        let consequence = if written.product == "mariadb" {
            "RDS will upgrade the database automatically".to_owned()
        } else {
            format!("{} charges extra for it (Extended Support)", written.service())
        };
        findings.push(
            LINT.finding(format!("the support for {} ended on {since}", written.value), written.span)
                .why(format!(
                    "{consequence} (as of {}, the last update of the program's table)",
                    DatabaseEngine::CHECKED
                ))
                .help(format!(
                    "write `{successor}`. For an existing database, that is an upgrade which cannot be undone: \
                     `rancher-gen plan` shows the steps"
                ))
                .suggest(vec![Edit::replace(written.span, successor)]),
        );
    }
}
