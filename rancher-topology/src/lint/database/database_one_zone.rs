//! A database without a standby, where there is a second zone.

use std::collections::BTreeSet;

use super::databases;
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint, edit};

pub(super) const LINT: Lint = Lint {
    id: "database-one-zone",
    severity: Severity::Warning,
    summary: "A database has no standby, although the network has a second zone.",
    reason: "If the database's zone fails, every service that keeps its state in the database stops, even on nodes in \
             other zones. A standby has the same data in a second zone and takes over.",
    source: "Amazon RDS User Guide, \"Configuring and managing a Multi-AZ deployment\".",
    bad: "\
databases:
  store: {engine: mariadb-10.11, port: 3306, groups: store}
services:
  app: {image: app:1.4.2, placement: node, traffic-to: store}
security-groups:
  store:
    inbound:
      - {port: 3306/tcp, from: nodes, purpose: queries}
  nodes:
    inbound: []
",
    good: "\
databases:
  store: {engine: mariadb-10.11, port: 3306, groups: store, standby: true}
services:
  app: {image: app:1.4.2, placement: node, traffic-to: store}
security-groups:
  store:
    inbound:
      - {port: 3306/tcp, from: nodes, purpose: queries}
  nodes:
    inbound: []
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let zones: BTreeSet<&str> =
        cx.topology.subnets.iter().filter_map(|subnet| subnet.zone.as_deref()).collect();
    if zones.len() < 2 {
        return;
    }
    for (_, database, declared) in databases(cx).filter(|(_, database, _)| !*database.standby) {
        let place = declared.standby.as_ref().map_or(database.span, |standby| standby.span);
        let here =
            if declared.standby.is_some() { "the standby is disabled here" } else { "`standby` is not set" };
        findings.push(
            LINT.finding(format!("`{}` has no standby in a second zone", database.name), place)
                .here(here)
                .why("if its zone fails, every service that keeps its state in this database stops")
                .help("write `standby: true`")
                .suggest(vec![edit::set(["databases", &database.name], "standby", "true")]),
        );
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn a_network_with_one_zone_needs_no_standby() {
        let text = "\
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: a}}}
nodes:
  node: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: nodes}
databases:
  store: {engine: mariadb-10.11, port: 3306}
";
        let report = crate::validate(&complete(text));
        assert!(report.topology.is_some(), "{report:#?}");
        assert!(report.findings.iter().all(|f| f.id != "database-one-zone"), "{report:#?}");
    }
}
