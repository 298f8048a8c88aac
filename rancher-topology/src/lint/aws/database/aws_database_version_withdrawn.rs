//! A database version that RDS no longer offers.

use crate::diagnostic::Severity;
use crate::lint::database::databases;
use crate::lint::{Context, Findings, Found, Lint, edit};
use crate::scalar::OnRds;
use crate::topology::Origin;

pub(super) const LINT: Lint = Lint {
    id: "aws-database-version-withdrawn",
    severity: Severity::Warning,
    summary: "RDS no longer offers a database's version, and `create-as` names no replacement.",
    reason: "RDS cannot create a version past its end of life, so `terraform apply` would fail. The rendered files use \
             another release line instead, which may not work with your applications. Someone who knows the \
             applications should choose the version.",
    source: "Amazon RDS User Guide, \"Supported MariaDB versions\" and \"Supported MySQL versions on Amazon RDS\".",
    bad: on_aws!(
        "\
databases:
  store: {engine: mariadb-10.0.24, port: 3306, groups: store, standby: true}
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
  store: {engine: mariadb-10.0.24, create-as: mariadb-10.11, port: 3306, groups: store, standby: true}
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
        let taken = &database.create_as;
        if taken.on_rds() == OnRds::Later {
            findings.unchecked(
                &LINT,
                format!("it is not known whether {} offers {}", taken.service(), taken.value),
            );
        }
        if taken.origin == Origin::Stated || taken.value == database.engine {
            continue;
        }
        let supported = match taken.unsupported_since() {
            Some(_) => taken.successor(),
            None => taken.value.to_string(),
        };
        findings.push(
            LINT.finding(format!("RDS no longer offers `{}`", database.engine), declared.engine.span)
                .here(format!("`{}` is used instead", taken.value))
                .why("applications that were chosen for the declared version may not work with another one")
                .help(format!(
                    "test the applications with another version, then set it: `create-as: {supported}`; if the \
                     database already exists, write its current version"
                ))
                .suggest(vec![edit::set(["databases", &database.name], "create-as", supported)]),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::LINT;
    use crate::diagnostic::Edit;
    use crate::validate;
    use crate::validate::complete;

    fn outcome(engine: &str) -> (Vec<&'static str>, Vec<String>) {
        let report = validate(&complete(
            &LINT.good.replace("create-as: mariadb-10.11", &format!("create-as: {engine}")),
        ));
        let unchecked = report.unchecked.into_iter().filter(|one| one.id == LINT.id).map(|one| one.because);
        (report.findings.iter().map(|finding| finding.id).collect(), unchecked.collect())
    }

    #[test]
    fn versions_that_rds_never_offered_are_rejected_and_future_ones_are_unchecked() {
        for never in ["mariadb-10.7.3", "mariadb-11.0", "mysql-8.2", "mysql-9.3", "mariadb-11"] {
            assert_eq!(outcome(never).0, ["aws-database-version"], "{never}");
        }
        for made in ["mariadb-10.11", "mariadb-11.4.3", "mysql-8.4"] {
            assert_eq!(outcome(made), (vec![], vec![]), "{made}");
        }
        assert_eq!(
            outcome("mysql-10.1"),
            (vec![], vec!["it is not known whether RDS offers mysql-10.1".to_owned()])
        );
        assert_eq!(outcome("mariadb-10.6").0, ["aws-database-unsupported"]);
        assert_eq!(outcome("mariadb-11.8.2").0, ["aws-database-tls"]);
    }

    #[test]
    fn the_proposed_version_is_supported() {
        let text = complete(&LINT.bad.replace("mariadb-10.0.24", "mysql-5.6"));
        let fix = validate(&text).findings.remove(0).fix.unwrap();
        let Edit::Set { value, .. } = &fix.edits[0] else { panic!("{fix:?}") };
        assert_eq!(value, "mysql-8.4");
    }
}
