//! Application and Network Load Balancers with their listeners and rules, and target groups with their attachments.

use std::collections::BTreeSet;

use itertools::Itertools as _;
use rancher_topology::audit::{self, Fact, Item};
use rancher_topology::scalar::ListenerPort;
use serde_json::Value;

use super::{As, Facts, Row};
use crate::read::terraform::{Reader, is_elsewhere, kind};

const LOAD_BALANCER: &[Row] = &[
    (Fact::Kind, "/load_balancer_type", As::Word),
    (Fact::Internal, "/internal", As::Flag),
    (Fact::Subnets, "/subnets", As::Ids),
    (Fact::Groups, "/security_groups", As::Groups),
    (Fact::DeletionProtection, "/enable_deletion_protection", As::FlagOr(false)),
];

/// A resource type, and the attribute with the ARN of its owner.
type Part = (&'static str, &'static str);
const LISTENER: Part = ("aws_lb_listener", "load_balancer_arn");
const RULE: Part = ("aws_lb_listener_rule", "listener_arn");
const ATTACHMENT: Part = ("aws_lb_target_group_attachment", "target_group_arn");

impl Reader {
    pub(super) fn load_balancer_v2(&mut self, resource: &Value, all: &[&Value]) -> Facts {
        let mut facts = self.facts(resource, LOAD_BALANCER);
        if resource["values"]["load_balancer_type"] == "application" {
            facts.extend(self.facts(resource, &[(Fact::IdleTimeout, "/idle_timeout", As::Number)]));
        }
        if is_elsewhere(resource) {
            self.note(resource, "its listeners are unknown, because it is a data source");
            return facts;
        }
        let (mut listeners, mut rules, mut policies) = (Vec::new(), Vec::new(), Vec::new());
        for listener in parts(all, LISTENER, &resource["values"]) {
            let listen = port(listener);
            listeners.push(format!("{listen} {}", actions(&listener["default_action"], all)));
            let policy = listener["ssl_policy"]
                .as_str()
                .filter(|_| matches!(listener["protocol"].as_str(), Some("HTTPS" | "TLS")));
            policies.extend(policy.map(|policy| format!("{listen} {policy}")));
            let idle =
                listener["tcp_idle_timeout_seconds"].as_u64().filter(|_| listener["protocol"] == "TCP");
            facts.extend(idle.map(|seconds| (Fact::IdleTimeout, audit::Value::Number(seconds))));
            for rule in parts(all, RULE, listener) {
                rules.push(format!(
                    "{listen} rule {} for {} {}",
                    rule["priority"],
                    condition(rule),
                    actions(&rule["action"], all)
                ));
            }
        }
        for (fact, words) in
            [(Fact::Listeners, listeners), (Fact::ListenerRules, rules), (Fact::TlsPolicies, policies)]
        {
            facts.insert(fact, audit::Value::All(words.into_iter().map(Item::Word).collect()));
        }
        facts
    }

    pub(super) fn target_group(&mut self, resource: &Value, all: &[&Value]) -> Facts {
        let values = &resource["values"];
        let mut facts = self.facts(resource, &[(Fact::DrainingTimeout, "/deregistration_delay", As::Word)]);
        if !text(&values["protocol"]).starts_with("HTTP") {
            facts.extend(self.facts(
                resource,
                &[
                    (Fact::ClientAddress, "/preserve_client_ip", As::Is("true")),
                    (Fact::ProxyProtocol, "/proxy_protocol_v2", As::FlagOr(false)),
                ],
            ));
        }
        let check = &values["health_check"][0];
        let checked = if check["port"] == "traffic-port" { &values["port"] } else { &check["port"] };
        let path = if check["protocol"] == "TCP" { String::new() } else { text(&check["path"]) };
        let targets = parts(all, ATTACHMENT, values).map(|one| Item::Resource(text(&one["target_id"])));
        facts.extend([
            (Fact::Forward, audit::Value::Word(forward(values, all))),
            (
                Fact::HealthCheck,
                audit::Value::Word(format!("{}:{}{path}", text(&check["protocol"]), text(checked))),
            ),
            (Fact::Targets, audit::Value::All(targets.collect())),
        ]);
        facts
    }

    /// Adds notes for listeners, rules and attachments whose owner is not in the state.
    pub(super) fn without_owner(&mut self, all: &[&Value]) {
        let owners: Vec<_> = all
            .iter()
            .filter(|one| kind(one).starts_with("aws_lb") && !is_elsewhere(one))
            .filter_map(|one| one["values"]["arn"].as_str())
            .collect();
        for (part, key) in [LISTENER, RULE, ATTACHMENT] {
            for one in all.iter().filter(|one| kind(one) == part && !is_elsewhere(one)) {
                if !one["values"][key].as_str().is_some_and(|arn| owners.contains(&arn)) {
                    self.note(one, &format!("its `{key}` is not in this state"));
                }
            }
        }
    }
}

/// Returns the values of the resources that belong to `owner`.
fn parts<'v>(all: &'v [&Value], (part, key): Part, owner: &'v Value) -> impl Iterator<Item = &'v Value> {
    all.iter()
        .filter(move |one| kind(one) == part)
        .map(|one| &one["values"])
        .filter(move |one| one[key] == owner["arn"])
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Returns `port` and `protocol` in the spelling of a topology file.
fn port(values: &Value) -> String {
    let written = format!("{}/{}", text(&values["port"]), text(&values["protocol"]));
    written.parse::<ListenerPort>().map_or(written, |port| port.to_string())
}

/// Returns the port of a target group, followed by the attachments that override it.
fn forward(group: &Value, all: &[&Value]) -> String {
    // The state has null or 0 for an attachment without a port.
    let others: BTreeSet<String> = parts(all, ATTACHMENT, group)
        .filter(|one| one["port"].as_u64().is_some_and(|port| port != 0 && group["port"] != port))
        .map(|one| format!("{} on {}", one["port"], text(&one["target_id"])))
        .collect();
    [port(group)].into_iter().chain(others).join(", ")
}

fn actions(list: &Value, all: &[&Value]) -> String {
    let name = |arn: &Value| {
        let group = all.iter().map(|one| &one["values"]).find(|one| one["arn"] == *arn);
        format!("`{}`", text(group.and_then(|one| one["tags"].get("Name")).unwrap_or(arn)))
    };
    let action = |action: &Value| match action["type"].as_str() {
        Some("forward") => {
            let mut groups: Vec<_> =
                items(&action["forward"][0]["target_group"]).map(|one| name(&one["arn"])).collect();
            if groups.is_empty() {
                groups.push(name(&action["target_group_arn"]));
            }
            format!("forwards to {}", groups.join(" and "))
        }
        Some("redirect") => {
            let to = &action["redirect"][0];
            let others = ["host", "path", "query"].into_iter().filter_map(|key| {
                let value = to[key].as_str()?;
                (value.trim_start_matches('/') != format!("#{{{key}}}"))
                    .then(|| format!(" with the {key} {value}"))
            });
            format!("redirects to {}{}", port(to), others.collect::<String>())
        }
        Some("fixed-response") => {
            format!("answers with {}", text(&action["fixed_response"][0]["status_code"]))
        }
        _ => format!("has the action {}", text(&action["type"])),
    };
    items(list).map(action).join(" and ")
}

/// Returns the sorted hosts, paths and addresses, and the names of other conditions.
fn condition(rule: &Value) -> String {
    let mut words = Vec::new();
    for (key, blocks) in items(&rule["condition"]).filter_map(Value::as_object).flatten() {
        for block in items(blocks) {
            match key.as_str() {
                "host_header" | "path_pattern" | "source_ip" => {
                    words.extend(items(&block["values"]).map(|one| (key, text(one))));
                }
                _ => words.push((key, key.clone())),
            }
        }
    }
    words.sort();
    words.into_iter().map(|(_, word)| word).join(" ")
}
