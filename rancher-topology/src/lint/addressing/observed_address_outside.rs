//! A database whose observed address is outside its subnets.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::topology::Origin;

pub(super) const LINT: Lint = Lint {
    id: "observed-address-outside",
    severity: Severity::Warning,
    summary: "A database's observed address is outside its subnets.",
    reason: "The rendered files create the database in its `subnets`. If it was observed elsewhere, either the address \
             or the subnet list is out of date. Rules written for the address then do not match the subnets, and vice \
             versa.",
    source: "The topology file itself, `observed-address` and `subnets`.",
    bad: "\
databases:
  store: {engine: mariadb-10.11, port: 3306, groups: store, standby: true, max-connections: 200, character-set: utf8mb4, subnets: [a, b], observed-address: 10.0.3.9}
services:
  api: {image: api:1.4.2, placement: node, traffic-to: store}
security-groups:
  nodes: {inbound: []}
  store: {inbound: [{port: 3306/tcp, from: nodes, purpose: database}], outbound: []}
",
    good: "\
databases:
  store: {engine: mariadb-10.11, port: 3306, groups: store, standby: true, max-connections: 200, character-set: utf8mb4, subnets: [b, c], observed-address: 10.0.3.9}
services:
  api: {image: api:1.4.2, placement: node, traffic-to: store}
security-groups:
  nodes: {inbound: []}
  store: {inbound: [{port: 3306/tcp, from: nodes, purpose: database}], outbound: []}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for ((name, declared), database) in cx.document.databases.iter().zip(&cx.topology.databases) {
        let Some(address) = &declared.observed_address else { continue };
        if database.subnets.iter().any(|id| cx.topology[*id].cidr.contains(&address.value)) {
            continue;
        }
        let stated = declared.subnets.as_ref().and_then(|names| names.first());
        // Without `subnets`, the database may be in an external network.
        let inside = !cx.topology.network.is_derived() && cx.topology.network.cidr.contains(&address.value);
        let whose = match database.subnets.origin {
            Origin::Stated => "its subnets",
            Origin::Assumed(_) if inside => "the network's subnets",
            Origin::Assumed(_) => continue,
        };
        let message = format!("`{}` was observed at {}, outside {whose}", name.value, address.value);
        let finding = LINT.finding(message, address.span);
        let finding = match stated {
            Some(first) => finding.also(first.span, "the database's subnets"),
            None => finding.also(cx.document.network.cidr.span, "the network's addresses"),
        };
        findings.push(
            finding
                .why("either the address or the subnets are out of date")
                .help("add the database's actual subnet to `subnets`, or update `observed-address`"),
        );
    }
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    fn found(address: &str, subnets: &str) -> usize {
        let text = complete(&format!(
            "databases: {{store: {{engine: mariadb-10.11, port: 3306, observed-address: {address}{subnets}}}}}\n"
        ));
        let report = validate(&text);
        assert!(report.topology.is_some(), "{:?}", report.findings);
        report.findings.iter().filter(|finding| finding.id == super::LINT.id).count()
    }

    #[test]
    fn an_external_database_without_subnets_is_not_reported() {
        assert_eq!(found("192.168.7.4", ""), 0);
        assert_eq!(found("192.168.7.4", ", subnets: a"), 1);
        assert_eq!(found("10.0.1.4", ""), 0);
        assert_eq!(found("10.0.77.4", ""), 1);
    }
}
