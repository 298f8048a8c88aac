//! A product that needs a majority of its members, without `quorum`.

use super::placement_of;
use crate::diagnostic::Severity;
use crate::document::Quorum;
use crate::lint::{Context, Findings, Found, Lint, edit};
use crate::product::{Needs, Server};
use crate::topology::Origin;

pub(super) const LINT: Lint = Lint {
    id: "quorum-unstated",
    severity: Severity::Error,
    summary: "A product that needs a majority of its members runs on several nodes without `quorum`.",
    reason: "etcd, ZooKeeper, Consul, Redis Sentinel and others work only while a majority of their members is up. \
             Without `quorum: majority`, this program assumes that one member is enough. It skips the other quorum \
             lints, and `simulate` can report a failed service as working. If the containers are independent servers, \
             write `quorum: one`.",
    source: "ZooKeeper Administrator's Guide, \"Clustered (Multi-Server) Setup\"; etcd FAQ, \"What is failure \
             tolerance?\".",
    bad: "\
services:
  registry: {image: zookeeper:3.9.2, placement: node, volumes: [\"/srv/zk:/data\", \"/srv/zk-log:/datalog\"], env-file: /etc/zookeeper.env}
",
    good: "\
services:
  registry: {image: zookeeper:3.9.2, placement: node, quorum: majority, volumes: [\"/srv/zk:/data\", \"/srv/zk-log:/datalog\"], env-file: /etc/zookeeper.env}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.service_ids().take(cx.document.services.len()) {
        let service = &cx.topology[id];
        let members = service.placement.len();
        if members < 2 || service.quorum.origin == Origin::Stated || *service.quorum == Quorum::Majority {
            continue;
        }
        let Some(needs) = Needs::of(cx.topology, id) else { continue };
        let votes =
            service.product.is_none() && Server::of(cx.topology, id).is_some_and(|server| server.votes());
        if !votes && !needs.needs_majority() {
            continue;
        }
        let product = &needs.facts.title;
        let finding = LINT.finding(
            format!("`{}` has {members} members and no `quorum`", service.name),
            placement_of(cx, id),
        );
        findings.push(if members == 2 {
            finding
                .why(format!("{product} needs a majority of its members, so it stops if either of the two fails"))
                .help("place three members on three nodes, or write `quorum: one` if they are independent servers")
        } else {
            finding
                .why(format!("{product} works only while a majority of its members is up"))
                .help("write `quorum: majority`, or `quorum: one` if they are independent servers")
                .suggest(vec![edit::set(["services", &service.name], "quorum", "majority")])
        });
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn single_and_independent_servers_are_not_reported() {
        let found = |service: &str| {
            let text = format!("services: {{kv: {{image: {service}}}}}\n");
            let report = crate::validate(&complete(&text));
            assert!(report.topology.is_some(), "{report:#?}");
            report.findings.iter().any(|finding| finding.id == "quorum-unstated")
        };
        assert!(found("'quay.io/coreos/etcd:v3.5.17', placement: node"));
        assert!(!found("'quay.io/coreos/etcd:v3.5.17', placement: node-1"));
        assert!(!found("'quay.io/coreos/etcd:v3.5.17', placement: node, quorum: one"));
        assert!(!found("'lab/etcd-backup:1.0', placement: node"));
    }

    #[test]
    fn two_members_get_the_advice_to_add_a_third() {
        let found = |service: &str, placement: &str| {
            let text = complete(&format!("services: {{kv: {{{service}, placement: {placement}}}}}\n"));
            let report = crate::validate(&text);
            assert!(report.topology.is_some(), "{report:#?}");
            let finding = report.findings.into_iter().find(|finding| finding.id == "quorum-unstated")?;
            Some((finding.help.unwrap().contains("three members"), finding.fix.is_some()))
        };
        for service in [
            "image: 'quay.io/coreos/etcd:v3.5.17'",
            "image: 'zookeeper:3.9.3'",
            "image: 'redis:7.4.11', command: [redis-sentinel, /conf/sentinel.conf]",
            "image: 'mongo:8.0.4', command: [--replSet, rs0]",
            "image: 'hashicorp/consul:1.20.1', command: [agent, -server]",
            "image: 'bitnami/mariadb-galera:11.4.4'",
            "image: 'mariadb:11.4.4', command: [--wsrep-on=ON]",
            "image: 'hashicorp/vault:1.18.3', command: server, environment: {VAULT_LOCAL_CONFIG: 'storage raft'}",
            "image: 'elasticsearch:9.2.1', command: ['-Ediscovery.seed_hosts=a,b']",
        ] {
            assert_eq!(found(service, "[node-1, node-2]"), Some((true, false)), "{service}");
            assert_eq!(found(service, "node"), Some((false, true)), "{service}");
            assert_eq!(found(service, "node-1"), None, "{service}");
        }
        for service in ["image: 'redis:7.4.11'", "image: 'postgres:17.2'", "image: 'nginx:1.27.2'"] {
            assert_eq!(found(service, "[node-1, node-2]"), None, "{service}");
        }
    }
}
