//! The calls of the AWS CLI, against a stub with a clock that does not wait.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use rancher_topology::Topology;
use serde_json::{Value, json};

use super::applied::Applied;
use super::cli::Cli;
use super::commands::{Answer, Commands};
use super::{AwsBalancers, MustPass};
use crate::remote::{Host, locked};

const THROTTLED: &str = "An error occurred (ThrottlingException): Rate exceeded";

/// Answers a call from its words, the earlier calls and the seconds so far.
type Answers = fn(&str, &[String], u64) -> Result<String, &'static str>;

struct Stub {
    answers: Answers,
    seen: Mutex<(Vec<String>, Duration)>,
}

impl Cli for Stub {
    fn start(&self, words: &[&str], _: &[u8]) -> Result<Vec<u8>, String> {
        let (calls, time) = &mut *locked(&self.seen);
        let answer = (self.answers)(&words.join(" "), calls, time.as_secs());
        calls.push(words.join(" "));
        answer.map(String::into_bytes).map_err(str::to_owned)
    }

    fn pause(&self, time: Duration) {
        locked(&self.seen).1 += time;
    }
}

fn stub(answers: Answers) -> Arc<Stub> {
    Arc::new(Stub { answers, seen: Mutex::default() })
}

/// Runs a script, and returns its answer with all calls.
fn run(answers: Answers) -> (Result<Answer, String>, Vec<String>) {
    let cli = stub(answers);
    let answer =
        Commands::new(cli.clone(), "eu-west-1", "files", Arc::new(|_| {})).run("i-1", "cat", b"private");
    let calls = locked(&cli.seen).0.clone();
    assert!(calls.last().unwrap().starts_with("s3 rm") && !calls.concat().contains("private"), "{calls:?}");
    (answer, calls)
}

fn aws(call: &str, status: &str, ping: &str) -> String {
    match call.split(' ').nth(1).unwrap() {
        "send-command" => json!({"Command": {"CommandId": "c"}}).to_string(),
        "get-command-invocation" => json!({"Status": status}).to_string(),
        "describe-instance-information" => {
            assert!(call.contains(r#""Values":["i-1"]"#), "{call}");
            json!({"InstanceInformationList": [{"InstanceId": "i-1", "PingStatus": ping}]}).to_string()
        }
        "cp" if call.ends_with(" -") => "out\n1 2\nerr\n\n3 4".to_owned(),
        _ => String::new(),
    }
}

#[test]
fn a_slow_command_survives_throttling() {
    let (answer, _) = run(|call, earlier, seconds| {
        if call.contains("describe-instance") || earlier.iter().filter(|one| *one == call).count() < 3 {
            return Err(THROTTLED);
        }
        Ok(aws(call, if seconds < 900 { "InProgress" } else { "Success" }, ""))
    });
    assert_eq!(answer, Ok(Answer { code: 3, stdout: b"out\n1 2\n".into(), stderr: b"err\n".into() }));
}

#[test]
fn a_silent_node_ends_in_a_message() {
    let lost = "Systems Manager has lost the connection to i-1";
    let cases: [(Answers, &str); 5] = [
        (
            |call, _, seconds| {
                Ok(aws(call, "InProgress", if seconds < 400 { "Online" } else { "ConnectionLost" }))
            },
            lost,
        ),
        (|call, _, _| Ok(aws(call, "Pending", "Online")), lost),
        (|call, _, _| Ok(aws(call, "TimedOut", "Online")), "Systems Manager reports TimedOut"),
        (
            |call, _, _| if call.starts_with("ssm") { Err("(InvalidInstanceId)") } else { Ok(String::new()) },
            "i-1 is not connected",
        ),
        (
            |call, _, _| if call.contains("get-command") { Err(THROTTLED) } else { Ok(aws(call, "", "")) },
            "Rate exceeded",
        ),
    ];
    for (answers, expected) in cases {
        let (answer, calls) = run(answers);
        assert!(answer.as_ref().is_err_and(|error| error.contains(expected)), "{answer:?}");
        assert_eq!(calls.concat().contains("cancel-command"), expected == lost);
    }
}

#[test]
fn instances_come_from_a_state_or_from_saved_outputs() {
    let deployment = json!({"region": "r", "bucket": "b", "nodes": [{"name": "n-1", "address": "10.0.1.11"}], "digests": {},
        "instances": {"n-1": "i-saved"}, "load_balancers": [], "resources": {"main.tf": "0a"}});
    // The last two are outputs of the user.
    let outputs = json!({"deployment": {"value": deployment}, "environment": {"value": [1]}, "resources": {"value": 1}});
    let instance = |id: &str, module: Value| {
        json!({"type": "aws_instance", "mode": "managed", "module": module,
            "instances": [{"index_key": "n-1", "attributes": {"id": id, "private_ip": "10.0.1.11"}}]})
    };
    let resources = [instance("i-replaced", Value::Null), instance("i-foreign", "module.other".into())];
    for (text, expected) in [
        (&deployment, "i-saved"),
        (&outputs, "i-saved"),
        (&json!({"outputs": outputs, "resources": resources}), "i-replaced"),
        (&json!({"nodes": {"value": {"n-1": {"id": "i-ssh", "private": "10.0.1.11"}}}}), "i-ssh"),
    ] {
        let applied = Applied::read(text.to_string().as_bytes()).unwrap();
        assert_eq!(applied.instances.values().collect::<Vec<_>>(), [expected]);
    }
    for text in ["", "[", "[1]", "{\"digests\": 1}"] {
        assert!(Applied::read(text.as_bytes()).is_err(), "{text}");
    }
    assert!(Applied::read(b"{}").unwrap().deployment.is_none());
}

#[test]
fn only_one_readable_bucket_describes_the_cluster() {
    // The name of the topology lists the buckets that have its tag.
    let cli: Arc<dyn Cli> = stub(|call, _, _| match call.split_once("s3://rancher-gen-") {
        Some((_, rest)) if rest.starts_with("denied") => Err("An error occurred (403)"),
        Some((_, rest)) if rest.starts_with("silent") => Err("Read timeout"),
        Some(_) => Ok("{}".to_owned()),
        None => {
            let names = ["own", "twin", "denied", "silent", "staging"]
                .into_iter()
                .filter(|name| call.split_once('[').unwrap().1.contains(name));
            let bucket = |name| {
                json!({"ResourceARN": format!("arn:aws:s3:::rancher-gen-{name}"),
                "Tags": [{"Key": "Environment", "Value": if name == "staging" { name } else { "live" }}]})
            };
            Ok(json!({"ResourceTagMappingList": names.map(bucket).collect::<Value>()}).to_string())
        }
    });
    for (name, expected) in [
        ("own-denied-staging", "found"),
        ("own-twin", "--deployment"),
        ("own-silent", "Read timeout"),
        ("denied", "deploy_policy"),
        ("staging", "no bucket"),
    ] {
        let text = format!(
            "name: {name}\nnodes: {{n: {{hosts: {{a: 10.0.1.1}}, os: debian-12, engine: docker-29}}}}\nenvironments: {{live: {{}}}}"
        );
        let found = super::published::find(&cli, &rancher_topology::load_in(&text, Some("live")).unwrap());
        assert!(
            found.as_ref().map_or_else(String::as_str, |_| "found").contains(expected),
            "{name}: {found:?}"
        );
    }
}

/// A target group of i-1 and i-2. A target drains for two questions, and needs two to pass the health check.
fn target_group(call: &str, earlier: &[String], broken: &str) -> String {
    let state = |id: &str| {
        let last = earlier.iter().rposition(|one| one.ends_with(&format!("Id={id}")));
        let state = match last.map(|at| (earlier[at].contains("deregister"), earlier.len() - at > 2)) {
            Some((true, true)) => return None,
            Some((true, false)) => "draining",
            Some((false, false)) => "initial",
            _ if id == broken => "unhealthy",
            _ => "healthy",
        };
        Some(json!({"Target": {"Id": id}, "TargetHealth": {"State": state}}))
    };
    assert!(call.starts_with("elbv2") && call.contains("--target-group-arn arn:web"), "{call}");
    json!({"TargetHealthDescriptions": (["i-1", "i-2"].into_iter().filter_map(state).collect::<Vec<_>>())})
        .to_string()
}

/// Returns the load balancers as Terraform's two kinds of outputs describe them, for an edit of the applied topology.
fn balancers(cli: &Arc<Stub>, from: &str, to: &str) -> ([AwsBalancers; 2], Vec<Host>) {
    let applied = "name: a
network: {name: n, provider: aws, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: eu-west-1a}}}
nodes: {n: {count: 2, os: debian-12, engine: docker-29, first-address: {a: 10.0.1.11}}}
load-balancers: {front: {kind: network, targets: n, listeners: [{listen: 80/tcp, forward: 80/tcp}]}}
services:
  web: {image: 'web:1', placement: n, publish: '80:80'}
  cron: {image: 'cron:1', placement: n, active-passive: true}";
    let topology: Topology = rancher_topology::load(&applied.replace(from, to)).unwrap();
    let key = topology.load_balancers[0].target_groups().next().unwrap().key();
    let outputs = json!({
        "nodes": {"value": {"n-1": {"id": "i-1", "private": "10.0.1.11"}, "n-2": {"id": "i-2", "private": "10.0.1.12"}}},
        "load_balancers": {"value": {"front": {"name": "front", "target_group_arns": {&key: "arn:web"}}}},
    });
    let applied = Applied::read(outputs.to_string().as_bytes()).unwrap();
    let deployment = json!({
        "region": "r", "bucket": "b", "digests": {}, "instances": {},
        "nodes": [{"name": "n-1", "address": "10.0.1.11"}, {"name": "n-2", "address": "10.0.1.12"}],
        "load_balancers": [{"name": format!("front:{key}"), "nodes": ["n-1", "n-2"], "target_group": "arn:web", "drain_timeout": 30}],
    });
    let deployment = serde_json::from_value(deployment).unwrap();
    let both = [
        AwsBalancers::of_outputs(cli.clone(), &topology, &applied).unwrap(),
        AwsBalancers::of_deployment(cli.clone(), &topology, &deployment, &applied.instances),
    ];
    (both, topology.node_ids().map(|node| Host::of(&topology, node)).collect())
}

/// Runs some work with each kind of outputs. Returns its result, the changes in AWS and the seconds of waiting.
fn with_group<R: PartialEq + std::fmt::Debug>(
    answers: Answers,
    (from, to): (&str, &str),
    work: impl Fn(&AwsBalancers, [&Host; 2]) -> R,
) -> (R, String, u64) {
    let cli = stub(answers);
    let (both, hosts) = balancers(&cli, from, to);
    let [first, second] = both.map(|balancers| {
        let result = work(&balancers, [&hosts[0], &hosts[1]]);
        let (calls, time) = std::mem::take(&mut *locked(&cli.seen));
        let changes: Vec<String> = calls.into_iter().filter(|call| !call.contains("describe")).collect();
        let changes = changes.join(", ").replace("elbv2 ", "");
        (result, changes.replace("-targets --target-group-arn arn:web --targets Id=", " "), time.as_secs())
    });
    assert_eq!(first, second);
    first
}

const HEALTHY: Answers = |call, earlier, _| Ok(target_group(call, earlier, ""));
const SECOND_FAILS: Answers = |call, earlier, _| Ok(target_group(call, earlier, "i-2"));
const AS_APPLIED: (&str, &str) = ("", "");

#[test]
fn all_but_the_last_serving_target_leave_and_return() {
    let ((), changes, seconds) = with_group(HEALTHY, AS_APPLIED, |balancers, [first, second]| {
        balancers.deregister(first).unwrap();
        balancers.deregister(second).unwrap();
        balancers.register(&[first, second], MustPass::None).unwrap();
        balancers.deregister(second).unwrap();
    });
    assert_eq!(changes, "deregister i-1, register i-1, deregister i-2");
    assert!(seconds >= 12, "it waits while the targets drain");
}

#[test]
fn the_next_node_leaves_only_when_the_last_one_serves_again() {
    for edit in [AS_APPLIED, ("'80:80'", "'80:80', active-passive: true")] {
        let ((), changes, _) = with_group(HEALTHY, edit, |balancers, hosts| {
            for host in hosts {
                balancers.deregister(host).unwrap();
                balancers.register(&[host], MustPass::All).unwrap();
            }
        });
        assert_eq!(changes, "deregister i-1, register i-1, deregister i-2, register i-2");
    }
}

#[test]
fn a_node_may_fail_the_health_check_only_with_a_reason() {
    for (edit, must_pass, succeeds) in [
        (AS_APPLIED, MustPass::All, false),
        (AS_APPLIED, MustPass::None, true),
        (AS_APPLIED, MustPass::AsBefore, true),
        (("'80:80'", "'80:80', active-passive: true"), MustPass::All, true),
        // A rollback to a version with fewer targets.
        (("targets: n", "targets: n-1"), MustPass::All, true),
    ] {
        let (result, _, seconds) = with_group(SECOND_FAILS, edit, |balancers, hosts| {
            balancers.deregister(hosts[1]).unwrap();
            balancers.register(&hosts, must_pass)
        });
        assert_eq!(result.is_ok(), succeeds, "{edit:?}: {result:?}");
        assert_eq!(seconds < 60, succeeds && must_pass != MustPass::None, "{edit:?}");
    }
}

#[test]
fn the_only_healthy_target_is_named_before_it_stops() {
    let reasons =
        |answers| with_group(answers, AS_APPLIED, |own, hosts| own.without_spare(&hosts).unwrap()).0;
    assert_eq!(reasons(HEALTHY), [""; 0]);
    assert!(reasons(SECOND_FAILS).concat().starts_with("n-1 is the only healthy target of front:"));
}
