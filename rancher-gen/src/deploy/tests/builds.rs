//! The builds of images and the values of secrets, by the state that the nodes report.

use serde_json::{Value, json};

use super::identity::{running, shop};
use super::{Options, Request, options, refusals, rollback, run, run_request, text};
use crate::deploy::history::Build;
use crate::deploy::plan::{PlanInput, make};
use crate::deploy::simulation::containers::Simulation;
use crate::deploy::survey::healthy;
use crate::deploy::{Report, Restore};
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::images::{Fetch, Pull, StoredBuild, TaggedBuild};
use crate::remote::protocol::state::RunningBuild;
use crate::remote::protocol::{NodeRequest, Remarks};
use crate::remote::{Host, Nodes};

/// Simulated nodes whose answers a function changes.
pub(super) struct Altered<'a, F>(pub(super) &'a Simulation, pub(super) F);

impl<F: Fn(&str, &dyn NodeRequest, &mut Value) + Sync> Nodes for Altered<'_, F> {
    fn send(&self, host: &Host, request: &dyn NodeRequest, _: &dyn Fn(&str)) -> Result<Value, Problem> {
        let mut reply = self.0.send(host, request, &|_| {})?;
        self.1(&host.name, request, &mut reply);
        Ok(reply)
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Remarks, Problem> {
        self.0.copy(from, to, folder)
    }
}

/// Each node's word has the build that runs, the one of the tag, and the one after a pull. `-` is none, and the
/// registry has the builds with capital letters.
fn with_builds<'a>(nodes: &'a Simulation, states: &'a str) -> impl Nodes {
    Altered(nodes, move |name: &str, request: &dyn NodeRequest, reply: &mut Value| {
        let Some((_, state)) =
            ["n-1", "n-2"].into_iter().zip(states.split(' ')).find(|(own, _)| *own == name)
        else {
            return;
        };
        let at = |position| state.get(position..=position).filter(|id| *id != "-").map(str::to_owned);
        let tagged = if request.is::<Pull>() || request.is::<Fetch>() { at(2).or(at(1)) } else { at(1) };
        let digest = |id: &String| if id.to_uppercase() == *id { format!("web@{id}") } else { String::new() };
        reply["builds"] = at(0).iter().chain(&tagged).map(|id| json!([id, digest(id)])).collect();
        let job = json!({"name": "migrate", "image": "web:1"});
        reply["jobs"] = (name == "n-1").then_some(job).into_iter().collect();
        reply["running-builds"] = at(0).iter().map(|id| json!(["web", id])).collect();
        reply["tags"] = tagged.iter().map(|id| json!(["web:1", id])).collect();
        reply["pull"] = json!(tagged.is_none());
        reply["changed"] = json!(tagged.is_none());
        reply["fetched"] = json!(tagged);
    })
}

fn summary(report: &Report) -> String {
    let tasks = report.plan.tasks.iter().map(|one| {
        format!("{} {}", one.node, if one.action == "install" { &one.description } else { one.action })
    });
    match report.errors.first() {
        None => tasks.collect::<Vec<_>>().join(", "),
        Some(error) if report.plan.obstacles.is_empty() => error.lines().next().unwrap().to_owned(),
        Some(_) => refusals(&report.plan),
    }
}

#[test]
fn a_restore_names_the_images_and_builds_that_it_changes_and_runs_the_migrations() {
    let saved = [
        ("services:", "backups: {to: /backups}\nservices:"),
        ("placement: d,", "placement: d, backup: '@daily',"),
        ("after: migrate", "after: migrate, traffic-to: db"),
    ];
    let old = shop(&saved);
    let files = old.tree.iter().map(|(path, file)| (path.to_string(), file.contents.clone())).collect();
    let new = shop(&[&saved[..], &[("17.6", "17.7")]].concat());
    let mut survey = healthy::survey(&old.topology, &files, &new);
    for machine in &mut survey.machines[..2] {
        machine.state.running_builds =
            vec![RunningBuild { container: "web".to_owned(), build: "a".to_owned() }];
        machine.state.builds = vec![StoredBuild { id: "b".to_owned(), digest: String::new() }];
        machine.state.tags = vec![TaggedBuild { image: "web:1".to_owned(), build: "b".to_owned() }];
    }
    let (request, options) = (&Request::Restore(Restore::new(["db"])), options());
    let input = PlanInput {
        topology: &new.topology,
        record: &new.record,
        request,
        options: &options,
        survey: &survey,
    };
    let plan = text(&make(input).plan);
    for words in ["starts db (17.6 -> 17.7)", "runs the job migrate", "starts web (build b)"] {
        assert!(plan.contains(words), "{plan}");
    }
    assert!(
        !plan.contains("db its data") && !plan.contains("web it is"),
        "an interruption lacks its step: {plan}"
    );
}

#[test]
fn all_replicas_get_one_build() {
    let (version, refused) = (shop(&[]), "other-build --accept other-build");
    let both =
        |id: &str| format!("n-1 run-job, n-2 replaces web (build {id}), n-1 replaces web (build {id})");
    let pulling = Options { pull: vec!["web".to_owned()], ..options() };
    let accepting = Options { accept: vec!["other-build".to_owned()], ..options() };
    for (before, states, options, expected) in [
        ("AA AA", "AAB AAB", &options(), ""),
        ("AA AA", "AAB AAB", &pulling, &format!("n-2 pull, {}", both("B"))),
        ("AA AA", "AAA AAA", &pulling, ""),
        ("aa aa", "ab ab", &options(), &both("b")),
        ("AA AA", "AB AA", &options(), &format!("n-2 pull, {}", both("B"))),
        ("aa aa", "ab aa", &options(), refused),
        ("aa aa", "ab ac", &options(), refused),
        ("aa aa", "ab aa", &accepting, "n-1 replaces web (build b)"),
        ("AA AA", "AA BB", &options(), "n-2 pull, n-2 replaces web (build A)"),
        ("AA AA", "BB BB", &options(), "n-1 run-job"),
        ("", "AA BB", &options(), ""),
        ("AA BB", "AA BB", &options(), ""),
        ("AA BB", "AAB BBB", &pulling, "n-1 run-job, n-1 replaces web (build B)"),
        ("", "--A --B", &options(), "web:1 names several builds: A on n-1; B on n-2."),
        ("aa aa", "aa --B", &options(), "web:1 names several builds: B on n-2; a on n-1."),
    ] {
        let nodes = running(&[]);
        run(&with_builds(&nodes, before), &version, &super::options());
        assert_eq!(
            summary(&run(&with_builds(&nodes, states), &version, options).1),
            expected,
            "{before} -> {states}"
        );
    }
}

#[test]
fn a_rollback_needs_its_very_build() {
    for (digest, expected) in [
        (None, "other-build --accept other-build"),
        (
            Some("web@a".to_owned()),
            "n-2 pull, n-1 pull, n-2 replaces web (build a), n-1 replaces web (build a)",
        ),
    ] {
        let (nodes, mut version) = (running(&[]), shop(&[]));
        let id = if digest.is_some() { "A" } else { "a" };
        run(&with_builds(&nodes, &format!("{id}{id} {id}{id}")), &version, &options());
        version.record.builds = vec![Build {
            image: "web:1".to_owned(),
            architecture: String::new(),
            id: id.to_owned(),
            digest,
            source: None,
            commit: None,
        }];
        let (_, report) = run_request(&with_builds(&nodes, "bb bb"), &version, &rollback(), &options());
        assert_eq!(summary(&report).to_lowercase(), expected);
    }
}

#[test]
fn the_plan_names_secrets_that_differ_or_go_back() {
    let edits = [("placement: d", "placement: d, environment: {POSTGRES_PASSWORD: {secret: KEY}}")];
    let nodes = running(&edits);
    let nodes = Altered(&nodes, |name: &str, _: &dyn NodeRequest, reply: &mut Value| {
        reply["secret-digests"] = json!([["KEY", format!("digest{}", name.len())], ["SAME", "digest"]]);
        reply["changed-secrets"] = json!(["KEY"]);
        reply["reverted-secrets"] = json!(["KEY"]);
    });
    let refusals = |options: &Options| {
        let obstacles = run(&nodes, &shop(&edits), options).0.schedule.plan.obstacles;
        obstacles.iter().any(|obstacle| obstacle.id == "old-secret")
    };
    let accepting = Options { accept: vec!["old-secret".to_owned()], ..options() };
    assert!(refusals(&options()) && !refusals(&accepting));
    let text = text(&run(&nodes, &shop(&edits), &accepting).0.schedule.plan);
    for part in [
        "KEY has different values: one on d, another on n-1, n-2",
        "KEY goes back to a value",
        "The nodes have different values of the secret KEY",
    ] {
        assert!(text.contains(part) && !text.contains("digest") && !text.contains("SAME"), "{text}");
    }
}
