//! A database that accepts fewer connections than it has clients.

use super::databases;
use crate::diagnostic::Severity;
use crate::flow::FlowEndpoint;
use crate::lint::{Context, Findings, Found, Lint, count_of};

pub(super) const LINT: Lint = Lint {
    id: "database-connections",
    severity: Severity::Error,
    summary: "A database's connection limit is lower than its number of clients.",
    reason: "Each client keeps at least one connection open, and most keep a pool. The last clients to connect get \
             \"Too many connections\". Different clients are affected after each restart.",
    source: "MySQL Reference Manual, \"Too many connections\"; MariaDB, `max_connections`.",
    bad: "\
databases:
  store: {engine: mariadb-10.11, port: 3306, groups: store, standby: true, max-connections: 10}
services:
  app: {image: app:1.4.2, placement: node, scale: 12, naming: numbered, traffic-to: store}
security-groups:
  store:
    inbound:
      - {port: 3306/tcp, from: nodes, purpose: queries}
  nodes:
    inbound: []
",
    good: "\
databases:
  store: {engine: mariadb-10.11, port: 3306, groups: store, standby: true, max-connections: 200}
services:
  app: {image: app:1.4.2, placement: node, scale: 3, naming: numbered, traffic-to: store}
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
    for (id, database, declared) in databases(cx) {
        let Some(most) = &declared.max_connections else { continue };
        let mut clients: Vec<FlowEndpoint> =
            cx.flows.to(FlowEndpoint::Database(id)).map(|flow| flow.client).collect();
        clients.sort_unstable();
        clients.dedup();
        let count: usize = clients.iter().map(|client| instances(cx, *client)).sum();
        if usize::try_from(most.value).is_ok_and(|most| count <= most) {
            continue;
        }
        let names: Vec<String> =
            clients.iter().take(3).map(|client| format!("`{}`", client.name(cx.topology))).collect();
        findings.push(
            LINT.finding(
                format!(
                    "`{}` accepts {} and has {}",
                    database.name,
                    count_of(most.value, "connection"),
                    count_of(count, "client")
                ),
                most.span,
            )
            .here(format!("clients include {}", names.join(", ")))
            .why(
                "each client needs at least one connection; the last to connect get \"Too many connections\"",
            )
            .help(
                "set `max-connections` to the sum of the clients' pool sizes, plus a few for administrators",
            ),
        );
    }
}

/// Returns the number of a client's containers or nodes that are active at the same time.
fn instances(cx: &Context<'_>, client: FlowEndpoint) -> usize {
    match client {
        FlowEndpoint::Service(id) if *cx.topology[id].active_passive => 1,
        FlowEndpoint::Service(id) => cx.topology[id].placement.len(),
        FlowEndpoint::Pool(id) => cx.topology[id].nodes.len(),
        FlowEndpoint::Internet
        | FlowEndpoint::External(_)
        | FlowEndpoint::LoadBalancer(_)
        | FlowEndpoint::Database(_) => 0,
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    fn found(more: &str) -> bool {
        let text = format!(
            "\
databases:
  store: {{engine: mariadb-10.11, port: 3306, max-connections: 10}}
services:
  app: {{image: app:1.4.2, placement: node, scale: 10, naming: numbered, traffic-to: [store, \"store:3306\"]}}
{more}"
        );
        let report = crate::validate(&complete(&text));
        assert!(report.topology.is_some(), "{report:#?}");
        report.findings.iter().any(|finding| finding.id == "database-connections")
    }

    #[test]
    fn each_client_counts_once_and_passive_containers_do_not_count() {
        assert!(!found(""));
        assert!(found("  one: {image: app:1.4.2, placement: node-1, traffic-to: store}\n"));
        let text = super::LINT.bad.replace("scale: 12", "scale: 12, active-passive: true");
        let report = crate::validate(&complete(&text));
        assert!(report.findings.iter().all(|f| f.id != "database-connections"), "{report:#?}");
    }
}
