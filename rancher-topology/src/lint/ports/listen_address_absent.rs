//! A process that listens on an address that its container does not have.

use std::collections::BTreeMap;

use crate::diagnostic::{Edit, Severity};
use crate::document::Service;
use crate::fix::{list, word};
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::{Everywhere, ListenSetting, Place, listen_settings};
use crate::topology::{EnvironmentValue, ServiceId};

pub(super) const LINT: Lint = Lint {
    id: "listen-address-absent",
    severity: Severity::Error,
    summary: "A process listens on an address that its container does not have.",
    reason: "Unless its service has `network: host`, a container does not have the node's address. A process that \
        binds that address fails with `cannot assign requested address`. Listen on all addresses of the container \
        instead: Docker forwards the published ports there. The lint checks settings with names such as \
        `LISTEN_ADDRESS` or `--bind`, and the settings of known products. ZooKeeper takes the address from its member \
        list. For a list from a `members` reference, the finding is a warning.",
    source: "bind(2), EADDRNOTAVAIL; Docker documentation, \"Port publishing and mapping\"; ZooKeeper Administrator's Guide, \
             quorumListenOnAllIPs.",
    bad: "\
services:
  cache:
    image: redis:7.4.11
    command: [redis-server, --bind, 10.0.1.10]
    placement: node-1
    volumes: \"/srv/cache:/data\"
",
    good: "\
services:
  cache:
    image: redis:7.4.11
    command: [redis-server, --bind, 0.0.0.0]
    placement: node-1
    volumes: \"/srv/cache:/data\"
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.service_ids().take(cx.document.services.len()) {
        if cx.topology.is_in_host_network(id) {
            continue;
        }
        let Some((name, written)) = cx.document.services.get_index(id.position()) else { continue };
        let all = listen_settings(cx.topology, id);
        let Some(first) = all.first() else { continue };
        let place = |place| match place {
            Place::Command(_) => name.span,
            Place::Environment(position) => {
                written.environment.get_index(position).map_or(name.span, |(_, value)| value.span)
            }
        };
        let finding = LINT
            .finding(
                format!("`{}` listens on an address that its container does not have", name.value),
                place(first.setting.place),
            )
            .here(format!("`{}` contains {}, the address of the node", first.setting.name, first.address))
            .why("the process fails with `cannot assign requested address`")
            .warning_if(all.iter().all(|one| one.is_in_list));
        let remedy = match first.everywhere {
            Everywhere::Address(address) => format!("listen on `{address}`"),
            Everywhere::Variable(variable, value) => format!("set `{variable}` to `{value}`"),
        };
        findings.push(match first.advertise {
            // Otherwise the other members get the address of the container.
            Some(advertise) => {
                finding.help(format!("{remedy}, and set `{advertise}` to the address of the node"))
            }
            None => match edits(cx, id, written, &all) {
                Some(edits) => finding.help(remedy).suggest(edits),
                None => finding.help(remedy),
            },
        });
    }
}

/// The edits that make a process listen on all addresses. `None` if it is unclear which part of a text to change.
fn edits(cx: &Context<'_>, id: ServiceId, written: &Service, all: &[ListenSetting<'_>]) -> Option<Vec<Edit>> {
    let service = &cx.topology[id];
    let mut command = service.arguments();
    let mut environment: BTreeMap<usize, String> = BTreeMap::new();
    let mut edits = Vec::new();
    for one in all {
        match (one.everywhere, one.setting.place) {
            (Everywhere::Variable(name, value), _) => {
                let old = service.environment.iter().find(|(other, _)| other.as_str() == name);
                let value = match old {
                    Some((_, EnvironmentValue::Literal(old))) => format!("{old} {value}"),
                    _ => value.to_owned(),
                };
                edits.push(Edit::set(None, ["services", &service.name, "environment", name], word(&value)));
            }
            (Everywhere::Address(other), Place::Command(position)) => {
                command[position] = replaced(&command[position], one, other)?;
            }
            (Everywhere::Address(other), Place::Environment(position)) => {
                let text = match (environment.get(&position), &service.environment[position].1) {
                    (Some(text), _) | (None, EnvironmentValue::Literal(text)) => replaced(text, one, other)?,
                    _ => other.to_owned(),
                };
                environment.insert(position, text);
            }
        }
    }
    let entrypoint = service.options.entrypoint.as_deref().unwrap_or_default();
    let (first, rest) = command.split_at(entrypoint.len());
    for (key, old, new) in [("entrypoint", entrypoint, first), ("command", &service.command[..], rest)] {
        if old != new {
            edits.push(Edit::set(
                None,
                ["services", &service.name, key],
                list(new.iter().map(String::as_str)),
            ));
        }
    }
    for (position, text) in environment {
        let (name, value) = written.environment.get_index(position)?;
        // In a list item with an escape, such as `"KEY=\"value\""`, the name and the value share one span.
        if name.span == value.span {
            return None;
        }
        edits.push(Edit::replace(value.span, text));
    }
    Some(edits)
}

/// Replaces the address in one setting of `text`. Other settings may need the same address, so they are unchanged.
fn replaced(text: &str, one: &ListenSetting<'_>, other: &str) -> Option<String> {
    let old = one.setting.text()?;
    let new = old.replace(&one.address.to_string(), other);
    (new != old && text.matches(old).count() == 1).then(|| text.replace(old, &new))
}

#[cfg(test)]
mod tests {
    use crate::fix::Editor;
    use crate::validate::complete;

    /// Returns the number of findings, and the service after the fix.
    fn look(service: &str) -> (usize, Option<String>) {
        let text = complete(&format!("services:\n  one: {{{service}}}\n"));
        let report = crate::validate(&text);
        assert!(report.topology.is_some(), "{service}: {:#?}", report.findings);
        let found: Vec<_> =
            report.findings.iter().filter(|finding| finding.id == "listen-address-absent").collect();
        let fixed = found.first().and_then(|finding| finding.fix.as_ref()).map(|fix| {
            let fixed = Editor::new(&text).unwrap().apply(&[fix]).unwrap();
            let after = crate::validate(&fixed);
            let worse: Vec<_> =
                after.findings.iter().filter(|finding| !report.findings.contains(finding)).collect();
            assert!(worse.is_empty(), "{fixed}: {worse:#?}");
            assert!(after.findings.iter().all(|finding| finding.id != "listen-address-absent"), "{fixed}");
            let topology = after.topology.unwrap();
            let service = &topology[topology.service_ids().next().unwrap()];
            let variables = service.environment.iter().map(|(name, value)| format!("{name}={value:?}"));
            service.command.iter().cloned().chain(variables).collect::<Vec<_>>().join(" ")
        });
        (found.len(), fixed)
    }

    #[test]
    fn a_container_cannot_listen_on_its_nodes_address() {
        for (service, fixed) in [
            ("image: 'redis:7.4.11', command: [redis-server, --bind, 10.0.1.10]", "--bind 0.0.0.0"),
            (
                "image: 'redis:7.4.11', command: 'redis-server --bind 10.0.1.10 127.0.0.1'",
                "0.0.0.0 127.0.0.1",
            ),
            (
                "image: 'quay.io/coreos/etcd:v3.5.17', command: [etcd, '--listen-peer-urls=http://10.0.1.10:2380', '--initial-advertise-peer-urls=http://10.0.1.10:2380']",
                "http://0.0.0.0:2380 --initial-advertise-peer-urls=http://10.0.1.10:2380",
            ),
            (
                "image: 'quay.io/coreos/etcd:v3.5.17', environment: {ETCD_LISTEN_CLIENT_URLS: 'http://10.0.1.10:2379'}",
                "http://0.0.0.0:2379",
            ),
            ("image: 'mysql:8.4.3', command: [--bind-address=10.0.1.10]", "--bind-address=0.0.0.0"),
            ("image: 'postgres:17.2', command: [-c, listen_addresses=10.0.1.10]", "listen_addresses=0.0.0.0"),
            ("image: 'rabbitmq:4.0.4', environment: {RABBITMQ_NODE_IP_ADDRESS: 10.0.1.10}", "0.0.0.0"),
            ("image: 'lab/own:1.0', environment: {LISTEN_ADDRESS: {node-address: node}}", "0.0.0.0"),
            (
                "image: 'zookeeper:3.9.3', environment: {ZOO_SERVERS: 'server.1=10.0.1.10:2888:3888;2181'}",
                "ZOO_CFG_EXTRA=Literal(\"quorumListenOnAllIPs=true\")",
            ),
            (
                "image: 'zookeeper:3.9.3', environment: {ZOO_CFG_EXTRA: tickTime=2000, ZOO_SERVERS: 'server.1=10.0.1.10:2888:3888;2181'}",
                "tickTime=2000 quorumListenOnAllIPs=true",
            ),
            (
                "image: 'bitnami/zookeeper:3.9.3', environment: {ZOO_SERVERS: '10.0.1.10:2888:3888::1'}",
                "ZOO_LISTEN_ALLIPS_ENABLED=Literal(\"yes\")",
            ),
            (
                "image: 'cassandra:5.0.2', environment: {CASSANDRA_LISTEN_ADDRESS: 10.0.1.10, CASSANDRA_BROADCAST_ADDRESS: 10.0.1.10}",
                "CASSANDRA_LISTEN_ADDRESS=Literal(\"auto\")",
            ),
            (
                "image: 'apache/kafka:4.1.0', environment: {KAFKA_LISTENERS: 'A://10.0.1.10:9092,C://10.0.1.10:9093', KAFKA_ADVERTISED_LISTENERS: 'A://10.0.1.10:9092'}",
                "A://0.0.0.0:9092,C://0.0.0.0:9093",
            ),
        ] {
            let (found, after) = look(&format!("placement: node-1, {service}"));
            assert_eq!(found, 1, "{service}");
            assert!(after.as_ref().is_some_and(|after| after.contains(fixed)), "{service}: {after:?}");
        }
    }

    #[test]
    fn there_is_no_fix_if_an_advertised_address_is_needed_too() {
        for service in [
            "image: 'hashicorp/consul:1.20.1', command: [agent, -server, -bind=10.0.1.10]",
            "image: 'hashicorp/consul:1.20.1', command: agent, environment: {CONSUL_LOCAL_CONFIG: '{\"bind_addr\": \"10.0.1.10\"}'}",
            "image: 'apache/kafka:4.1.0', environment: {KAFKA_LISTENERS: 'A://10.0.1.10:9092'}",
            "image: 'elasticsearch:9.2.1', command: [-Enetwork.host=10.0.1.10]",
        ] {
            assert_eq!(look(&format!("placement: node-1, {service}")), (1, None), "{service}");
        }
    }

    #[test]
    fn a_variable_keeps_its_name() {
        for (item, fixed) in [
            (r#""APP_CONFIG={\"listen\": \"10.0.1.10:80\"}""#, None),
            (r#""LISTEN_ADDRESS=\x310.0.1.10""#, None),
            ("LISTEN_ADDRESS=10.0.1.10", Some("LISTEN_ADDRESS=Literal(\"0.0.0.0\")")),
        ] {
            let (found, after) =
                look(&format!("placement: node-1, image: 'lab/own:1.0', environment: [{item}]"));
            assert_eq!((found, after.as_deref()), (1, fixed), "{item}");
        }
    }

    #[test]
    fn available_addresses_and_addresses_of_peers_are_not_reported() {
        for service in [
            "image: 'redis:7.4.11', command: [redis-server, --bind, 10.0.1.10], network: host",
            "image: 'redis:7.4.11', command: [redis-server, --bind, 0.0.0.0]",
            "image: 'redis:7.4.11', command: [redis-server, --replicaof, 10.0.1.10, '6379']",
            "image: 'quay.io/coreos/etcd:v3.5.17', command: [etcd, '--initial-advertise-peer-urls=http://10.0.1.10:2380']",
            "image: 'zookeeper:3.9.3', environment: {ZOO_SERVERS: 'server.1=0.0.0.0:2888:3888;2181 server.2=10.0.2.10:2888:3888;2181'}",
            "image: 'zookeeper:3.9.3', environment: {ZOO_CFG_EXTRA: 'quorumListenOnAllIPs=true', ZOO_SERVERS: 'server.1=10.0.1.10:2888:3888'}",
            "image: 'bitnami/zookeeper:3.9.3', environment: {ZOO_LISTEN_ALLIPS_ENABLED: 'yes', ZOO_SERVERS: '10.0.1.10:2888:3888::1'}",
            "image: 'apache/kafka:4.1.0', environment: {KAFKA_ADVERTISED_LISTENERS: 'A://10.0.1.10:9092'}",
            "image: 'lab/own:1.0', environment: {EVENT_LISTENER_URL: 'http://10.0.1.10:8080/events'}",
            "image: 'lab/own:1.0', environment: {EVENT_LISTENER_URL: 'http://10.0.1.10:8080'}",
            "image: 'lab/own:1.0', environment: {LISTEN_URL: 'http://10.0.1.10:8080/events'}",
            "image: 'lab/own:1.0', command: [consume, --listener-host, 10.0.1.10]",
        ] {
            assert_eq!(look(&format!("placement: node-1, {service}")), (0, None), "{service}");
        }
    }
}
