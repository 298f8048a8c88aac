//! A key that is valid, and changes nothing at its place.

use std::collections::BTreeMap;

use crate::diagnostic::{Edit, Severity, Span};
use crate::document::{AwsLog, LoadBalancer, Provider, WrittenKey};
use crate::flow::{FlowEndpoint, Route};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::ListenerProtocol;

pub(super) const LINT: Lint = Lint {
    id: "no-effect",
    severity: Severity::Warning,
    summary: "A key has no effect where it is written.",
    reason: "The key misleads readers into thinking that the cluster has this setting. Some keys take effect only on \
             AWS, for one kind of load balancer, or together with another key.",
    source: "The rules of this program; the finding names the condition.",
    bad: "\
nodes:
  node: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: nodes, root-volume: 100}
",
    good: "\
nodes:
  node: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: nodes}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// Keys that need a condition.
struct Row {
    /// The path to the keys, with `*` for the name of an item.
    place: &'static str,
    keys: &'static [&'static str],
    has_effect: fn(&Context<'_>, &WrittenKey) -> bool,
    why: &'static str,
}

const ON_AWS: &str = "it sets up a resource on AWS, and this network has no `provider: aws`";
const AWS_STREAMS: &str = "a load balancer of AWS never waits for the body of a request";
const NO_CONTAINERS: &str = "it applies to the containers under `services`, and the file has none";

const ROWS: &[Row] = &[
    Row { place: "network", keys: &["terraform-module", "unique-names"], has_effect: is_on_aws, why: ON_AWS },
    Row { place: "network", keys: &["logs", "kms-key"], has_effect: is_on_aws, why: ON_AWS },
    Row {
        place: "network",
        keys: &["log-days"],
        has_effect: |cx, key| is_on_aws(cx, key) && !cx.topology.network.logs.is_empty(),
        why: "it applies to the `logs` of a network on AWS, and this network has none",
    },
    Row { place: "nodes *", keys: &["root-volume", "public-address"], has_effect: is_on_aws, why: ON_AWS },
    // The lints of Rancher 1.x take the memory of a node from its type.
    Row {
        place: "nodes *",
        keys: &["instance-type"],
        has_effect: |cx, key| is_on_aws(cx, key) || cx.topology.rancher_1.is_some(),
        why: ON_AWS,
    },
    Row { place: "databases *", keys: &["instance-type", "storage"], has_effect: is_on_aws, why: ON_AWS },
    Row { place: "services *", keys: &["stream-requests"], has_effect: has_own_proxy, why: AWS_STREAMS },
    Row {
        place: "load-balancers * listeners rules",
        keys: &["stream-requests"],
        has_effect: has_own_proxy,
        why: AWS_STREAMS,
    },
    Row { place: "", keys: &["logging"], has_effect: has_containers, why: NO_CONTAINERS },
    Row { place: "network", keys: &["service-network"], has_effect: has_containers, why: NO_CONTAINERS },
    Row {
        place: "bridges *",
        keys: &["mtu", "ipv6"],
        has_effect: |cx, key| {
            cx.topology.bridges.iter().any(|bridge| bridge.name.as_str() == item(key) && bridge.is_created)
        },
        why: "the network is `existing` and has no `create: true`, so no node creates it",
    },
    Row {
        place: "endpoints *",
        keys: &["ports"],
        has_effect: is_server,
        why: "it lists the ports of a server, and this endpoint is only a client. The ports that it uses belong in `traffic-to`",
    },
    Row {
        place: "endpoints *",
        keys: &["host"],
        has_effect: is_server,
        why: "this endpoint is only a client, and the rules for clients use their `addresses`",
    },
    Row {
        place: "load-balancers *",
        keys: &["targets"],
        has_effect: uses_targets,
        why: "the requests for a domain go to the `placement` of its service",
    },
    Row {
        place: "load-balancers * listeners",
        keys: &["domain"],
        has_effect: needs_certificate,
        why: "HAProxy takes a `domain` for its certificate, and this listener has no TLS",
    },
    Row {
        place: "* * traffic-to",
        keys: &["through"],
        has_effect: is_balanced,
        why: "a load balancer forwards only to services, so this connection is direct",
    },
    Row {
        place: "tunnels *",
        keys: &["key"],
        has_effect: |cx, key| {
            cx.document
                .tunnels
                .iter()
                .any(|(name, tunnel)| name.as_str() == item(key) && tunnel.command.is_empty())
        },
        why: "it is an argument of spiped, and `command` replaces that program",
    },
];

fn is_on_aws(cx: &Context<'_>, _: &WrittenKey) -> bool {
    *cx.topology.network.provider == Provider::Aws
}

fn has_own_proxy(cx: &Context<'_>, key: &WrittenKey) -> bool {
    !is_on_aws(cx, key)
}

fn has_containers(cx: &Context<'_>, _: &WrittenKey) -> bool {
    cx.topology.services.iter().any(crate::topology::Service::is_container)
}

/// An endpoint that is no client counts too, because the lints about addresses use its name and its ports.
fn is_server(cx: &Context<'_>, key: &WrittenKey) -> bool {
    let name = item(key);
    let Some(id) = cx.topology.external_ids().find(|id| cx.topology[*id].name.as_str() == name) else {
        return true;
    };
    cx.topology[id].traffic_to.is_empty() || cx.flows.to(FlowEndpoint::External(id)).next().is_some()
}

fn uses_targets(cx: &Context<'_>, key: &WrittenKey) -> bool {
    let name = item(key);
    name != LoadBalancer::SITES
        || !cx.topology.services.iter().any(|service| service.has_domain)
        || cx
            .document
            .written_keys
            .iter()
            .any(|key| key.is_below("load-balancers sites listeners") && key.name() == "forward")
}

fn needs_certificate(cx: &Context<'_>, key: &WrittenKey) -> bool {
    let is_written = |span: Span| key.texts.iter().any(|text| text.span == span);
    let mut listeners = cx.topology.load_balancers.iter().flat_map(|balancer| &balancer.listeners);
    is_on_aws(cx, key)
        || listeners.any(|listener| {
            !matches!(listener.listen.protocol, ListenerProtocol::Http | ListenerProtocol::Tcp)
                && listener.domains.iter().any(|domain| is_written(domain.span))
        })
}

/// Another lint reports a connection without any route.
fn is_balanced(cx: &Context<'_>, key: &WrittenKey) -> bool {
    let mut flows = cx.flows.flows().filter(|flow| flow.span.contains(key.span)).peekable();
    flows.peek().is_none() || flows.any(|flow| !matches!(flow.route, Route::Direct))
}

/// Returns the name of the pool, service or other item that has a key.
fn item(key: &WrittenKey) -> &str {
    key.path.get(1).map_or("", |name| name)
}

fn is_at(key: &WrittenKey, row: &Row) -> bool {
    row.keys.contains(&key.name()) && key.is(format!("{} *", row.place).trim_start())
}

fn check(cx: &Context<'_>, findings: &mut Findings) {
    // An alias can repeat a key at several places, and one effect is enough.
    let mut keys: BTreeMap<Span, (&WrittenKey, &Row, bool)> = BTreeMap::new();
    for key in cx.document.written_keys.iter().filter(|key| !is_unset(key)) {
        let Some(row) = ROWS.iter().find(|row| is_at(key, row)) else { continue };
        keys.entry(key.span).or_insert((key, row, false)).2 |= (row.has_effect)(cx, key);
    }
    for (key, row, _) in keys.into_values().filter(|(.., has_effect)| !has_effect) {
        let finding = LINT.finding(format!("`{}` has no effect here", key.name()), key.span);
        findings.push(finding.why(row.why).help("remove the key"));
    }

    retired_keys(cx, findings);
    logs_without_source(cx, findings);

    for block in cx.document.chosen.iter().flat_map(|environment| &environment.unused_blocks) {
        findings.push(
            LINT.finding("this override has no effect", *block)
                .why("no alias refers to the value that it overrides")
                .help("use the names of an `x-` block at the top of the file, or remove it"),
        );
    }
}

/// Reports the keys that stored files can have, and that select nothing.
fn retired_keys(cx: &Context<'_>, findings: &mut Findings) {
    for key in cx.document.written_keys.iter() {
        let [value] = &key.texts[..] else { continue };
        let why = if (key.is("edition") || key.is("environments * edition")) && value.value == "2026" {
            "all files have the same defaults"
        } else if key.is("products * ulimits keeps-soft-limit") {
            "every container can open a million files"
        } else {
            continue;
        };
        let finding = LINT.finding(format!("`{}: {}` has no effect", key.name(), value.value), key.span);
        findings.push(
            finding.why(why).help("remove the key").fix(vec![Edit::Remove { span: key.span.to(value.span) }]),
        );
    }
}

/// A serialiser writes each key, even one without a value.
fn is_unset(key: &WrittenKey) -> bool {
    let is_off_by_default = ["terraform-module", "unique-names", "ipv6"].contains(&key.name());
    key.is_empty || is_off_by_default && key.texts.iter().all(|text| text.value == "false")
}

fn logs_without_source(cx: &Context<'_>, findings: &mut Findings) {
    if *cx.topology.network.provider != Provider::Aws {
        return;
    }
    for log in cx.document.network.logs.iter().filter(|log| !cx.topology.keeps_log(log.value)) {
        let why = match log.value {
            AwsLog::Flows => {
                "Terraform only reads a network with an `id`, so its owner sets up its flow logs"
            }
            AwsLog::LoadBalancers => {
                "the file has no load balancer, or only network load balancers without TLS"
            }
            AwsLog::Databases => "the file has no database on RDS",
            AwsLog::NodesBucket => "only nodes with `deploy: systems-manager` have a bucket",
        };
        findings
            .push(LINT.finding("nothing writes this log", log.span).why(why).help("remove it from `logs`"));
    }
}
