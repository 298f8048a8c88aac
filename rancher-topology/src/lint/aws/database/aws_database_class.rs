//! An instance class that AWS does not offer for the engine.

use crate::diagnostic::Severity;
use crate::lint::database::databases;
use crate::lint::{Context, Findings, Found, Lint};
use crate::provider::aws::has_data_tiering;

pub(super) const LINT: Lint = Lint {
    id: "aws-database-class",
    severity: Severity::Warning,
    summary: "AWS cannot create a database or cache with this instance class.",
    reason: "Some classes exist only for other engines, and AWS has retired others. `terraform apply` then fails after it \
             has created a part of the cluster.",
    source: "Amazon RDS User Guide, \"DB instance class types\"; Amazon ElastiCache User Guide, \"Data tiering\".",
    bad: on_aws!(
        "\
databases:
  store: {engine: mysql-8.4, port: 3306, groups: store, standby: true, instance-type: db.serverless}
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
  store: {engine: mysql-8.4, port: 3306, groups: store, standby: true, instance-type: db.t4g.medium}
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
    instead_of: &["aws-database-memory"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// The beginning of a class that RDS refuses, and the reason.
const REFUSED: &[(&str, &str)] = &[
    ("db.serverless", "only Aurora has this class"),
    ("db.t2.", "RDS has retired the family t2, and `db.t2.micro` cannot encrypt its storage"),
];

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (_, database, declared) in databases(cx) {
        let Some(class) = &declared.instance_type else { continue };
        let refused = REFUSED.iter().find(|(start, _)| class.starts_with(start));
        let (why, help) = match refused {
            Some((_, why)) => (*why, "choose a current class, such as `db.t4g.medium`"),
            None if has_data_tiering(class) && database.create_as.line_numbers() < (6, 2) => {
                ("data tiering needs Redis 6.2 or later", "choose a later `engine`, or the family r6g")
            }
            None => continue,
        };
        let message = format!("AWS cannot create `{}` as `{}`", database.name, class.value);
        findings.push(LINT.finding(message, class.span).why(why).help(help));
    }
}
