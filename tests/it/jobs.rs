//! Jobs in the topology file, in the rendered files, and in the answers of the commands.

use rancher_topology::validate;
use serde_json::{Value, json};

use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered};
use crate::support::fixtures::processes::{topology, with_files};

fn site(services: &[&str]) -> String {
    topology("docker-29", &services.iter().flat_map(|line| ["  ", line, "\n"]).collect::<String>())
}

#[test]
fn each_mistake_has_one_finding() {
    let (job, timer) =
        ("j: {image: 'j:1', placement: n-1, job: true}", "j: {run: j, placement: n-1, schedule: '@daily'}");
    for (services, ids) in [
        (&["j: {image: 'j:1', placement: n-1, schedule: '0 3 * *'}"][..], "wrong-value"),
        (&["j: {image: 'j:1', placement: n-1, schedule: '@daily', job: false}"], "job"),
        (&["j: {image: 'j:1', placement: n-1, job: true, publish: '80:80'}"], "job"),
        (&["j: {image: 'j:1', placement: n-1, job: true, restart: always}"], "job"),
        (&["j: {run: j, placement: n-1, job: true, restart: on-failure}"], "job"),
        (&["s: {run: s, placement: n-1, time-limit: 1h}"], "job"),
        (&["j: {unit: j, placement: n-1, job: true}"], "job"),
        (&[timer, "s: {run: s, placement: n-1, after: j}"], "job"),
        (&[job, "s: {run: s, placement: n-1, requires: j}"], "job"),
        (&[job, "s: {image: 's:1', placement: n-1, network-of: j}"], "job"),
        (
            &["j: {run: j, placement: n-1, restart: 'no'}", "s: {run: s, placement: n-2, after: j}"],
            "job-undeclared",
        ),
        (
            &[
                "j: {run: j, placement: n-1, restart: 'no', listen: 80}",
                "s: {run: s, placement: n-1, after: j}",
            ],
            "",
        ),
        (&[job, "s: {run: s, placement: n-2, after: j}"], ""),
        (&["j: {run: j, placement: n-1, job: true, after: s}", "s: {run: s, placement: n-2}"], ""),
        (
            &[
                "a: {image: 'a:1', placement: n-1}",
                "j: {run: j, placement: n-1, job: true, after: a}",
                "b: {image: 'b:1', placement: n-1, after: j}",
            ],
            "",
        ),
    ] {
        let found = validate(&site(services)).findings.into_iter().map(|finding| finding.id);
        let found: Vec<_> = found
            .filter(|id| ["job", "job-undeclared", "wrong-value"].contains(id) || id.starts_with("start"))
            .collect();
        assert_eq!(found.join(" "), ids, "{services:?}");
    }
}

/// Returns the steps of a plan: the node with its job, or with the services that it changes.
fn steps(old: &[&str], new: &[&str]) -> String {
    let plan: Value =
        serde_json::from_str(&with_files(&site(old), &site(new), "plan one two --format json").out).unwrap();
    let mut all = Vec::new();
    for (number, step) in (1..).zip(plan["steps"].as_array().unwrap()) {
        assert_eq!(step["number"], number);
        let changed = ["created", "recreated"].into_iter().flat_map(|key| step[key].as_array().unwrap());
        let names: Vec<_> = changed.chain([&step["job"]]).filter_map(Value::as_str).collect();
        all.extend(
            (!names.is_empty()).then(|| format!("{} {}", step["node"].as_str().unwrap(), names.join("+"))),
        );
    }
    assert!(
        plan["interruptions"]
            .as_array()
            .unwrap()
            .iter()
            .all(|one| !one["name"].as_str().unwrap().starts_with('j'))
    );
    all.join(", ")
}

#[test]
fn a_job_runs_after_its_servers_and_before_the_services_that_wait() {
    let web = "web: {image: 'web:V', placement: [n-1, n-2], after: j}";
    let job = "j: {image: 'j:V', placement: n-2, job: true, after: db}";
    for (services, expected) in [
        (&[web, job, "db: {image: 'db:1', placement: n-3}"][..], "n-2 j, n-1 web, n-2 web"),
        (&[web, job, "db: {image: 'db:V', placement: n-3}"], "n-3 db, n-2 j, n-1 web, n-2 web"),
        (&[web, job, "db: {image: 'db:V', placement: n-1}"], "n-1 db, n-2 j, n-1 web, n-2 web"),
        (&[web, "j: {image: 'j:1', placement: n-2, job: true}"], "n-1 web, n-2 web"),
        (&[web, "j: {run: j V, placement: [n-2, n-3], job: true}"], "n-2 j, n-3 j, n-1 web, n-2 web"),
        (&["j: {image: 'j:V', placement: n-2, schedule: '@daily'}"], ""),
        (
            &[
                "j2: {run: j V, placement: n-1, job: true, after: web}",
                web,
                "j: {run: j V, placement: n-3, job: true}",
            ],
            "n-3 j, n-1 web, n-2 web, n-1 j2",
        ),
    ] {
        let [old, new] =
            ["1", "2"].map(|tag| services.iter().map(|line| line.replace('V', tag)).collect::<Vec<_>>());
        let [old, new] = [&old, &new].map(|lines| lines.iter().map(String::as_str).collect::<Vec<_>>());
        assert_eq!(steps(&old, &new), expected, "{services:?}");
    }
}

#[test]
fn a_renamed_replica_stays_until_the_job_has_run() {
    let with = |tag: u8, name: &str, more: &str| {
        site(&[
            &format!("{name}: {{image: 'web:1', placement: [n-1, n-2], after: j}}"),
            &format!("j: {{image: 'j:{tag}', placement: n-2, job: true, after: db}}"),
            &format!("db: {{image: 'db:{tag}', placement: n-1}}"),
            more,
        ])
    };
    let plan = |more| with_files(&with(1, "web", ""), &with(2, "shop", more), "plan one two").out;
    assert_says(&plan(""), "holds back shop, web");
    // Another new service can need the ports of the removed one.
    assert!(!plan("mail: {image: 'mail:1', placement: n-1}").contains("shop, web"));
}

#[test]
fn a_job_has_a_time_limit() {
    for (keys, seconds) in
        [("job: true", 3_600), ("schedule: '@daily'", 86_400), ("job: true, time-limit: 1m30s", 90)]
    {
        let tree = rendered(&site(&[&format!("j: {{run: j, placement: n-1, {keys}}}")])).tree;
        assert_says(
            file(&tree, "nodes/n-1/systemd/rancher-gen-job@j.service"),
            &format!("TimeoutStartSec={seconds}"),
        );
    }
}

#[test]
fn only_a_change_of_the_work_is_a_new_version() {
    let old = ["j: {image: 'j:1', placement: n-1, job: true, environment: {A: a, B: b}}"];
    for (keys, expected) in [
        ("environment: {B: b, A: a}, mem-limit: 1g, labels: {team: a}", ""),
        ("environment: {A: a, B: c}", "n-1 j"),
        ("environment: {A: a, B: {secret: b}}", "n-1 j"),
        ("environment: {A: a, B: b}, command: up", "n-1 j"),
        ("environment: {A: a, B: b}, files: {/a.sql: {text: select}}", "n-1 j"),
    ] {
        assert_eq!(
            steps(&old, &[&format!("j: {{image: 'j:1', placement: n-1, job: true, {keys}}}")]),
            expected,
            "{keys}"
        );
    }
}

#[test]
fn the_shop_has_no_findings_and_its_jobs_are_never_down() {
    let shop = include_str!("../../examples/shop/topology.yaml");
    assert!(shop.lines().count() <= 70);
    assert_says(&with_files(shop, "", "validate one").out, "no findings");
    for arguments in ["simulate one", "simulate one --fail app-1 --fail app-2"] {
        let ran = with_files(shop, "", arguments);
        let printed = ran.out.split("LOST FLOW").next().unwrap();
        assert!(
            printed.contains("worker") && !printed.contains("migrate") && !printed.contains("nightly"),
            "{printed}"
        );
    }
    let plan = with_files(shop, &shop.edited("app:1.0.0", "app:1.1.0"), "plan one two").out;
    assert_says(&plan, "2 app-1 runs the job migrate");
    assert_says(&plan, "rancher-gen deploy two");
    assert_says(&plan, "schedules nightly (1.0.0 -> 1.1.0)");
    assert_says(
        &with_files(shop, &shop.edited("nightly:", "weekly:"), "plan one two").out,
        "schedules weekly; removes the job nightly",
    );
    assert!(!plan.contains("\nnightly") && !plan.contains("ansible-playbook"), "{plan}");
}

#[test]
fn there_is_no_playbook_for_a_step_that_it_lacks() {
    for (keys, stops) in [("job: true", true), ("update-delay: 5s", true), ("schedule: '@daily'", false)] {
        let tree = rendered(&site(&[&format!("j: {{run: j, placement: n, {keys}}}")])).tree;
        assert_eq!(tree.below("ansible/").next().is_none(), stops);
    }
}

#[test]
fn systemd_219_gets_no_prefix_for_root() {
    let text = site(&["j: {run: j, placement: n, user: app, job: true}"]);
    for (text, is_old) in
        [(text.edited("debian-12", "centos-7").edited("docker-29", "none"), true), (text, false)]
    {
        let tree = rendered(&text).tree;
        let unit = file(&tree, "nodes/n-1/systemd/rancher-gen-job@j.service");
        assert_eq!([unit.contains("PermissionsStartOnly=yes"), !unit.contains("=+/")], [is_old; 2], "{unit}");
    }
}

#[test]
fn a_container_that_may_end_is_drift_only_if_it_failed() {
    let ended = |code: u8| {
        json!([{"Name": "/task", "Config": {"Image": "t:1"}, "HostConfig": {"NetworkMode": "bridge"},
            "State": {"Status": "exited", "ExitCode": code}}])
    };
    let listed = json!({"Names": "task", "Image": "t:1", "State": "exited", "Status": "Exited (0) 1 day ago", "Networks": "a"});
    let running = json!({"Names": "rancher-gen-job-j", "Image": "j:0", "State": "running", "Networks": "a"});
    for (policy, live, is_drift) in [
        ("'no'", ended(0).to_string(), false),
        ("on-failure", format!("{listed}\n{running}"), false),
        ("'no'", ended(2).to_string(), true),
        ("always", ended(0).to_string(), true),
    ] {
        let task = format!("task: {{image: 't:1', placement: n-1, restart: {policy}}}");
        let text = site(&[&task, "j: {image: 'j:1', placement: n-1, job: true}"]);
        let ran = with_files(&text, &live, "audit one two --node n-1");
        assert_eq!(ran.code, Some(i32::from(is_drift)), "{policy} {live}: {ran:?}");
    }
}
