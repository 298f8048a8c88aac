//! Releases while one of three servers is down, and its return.

use crate::deploy::tests::edit::Edit as _;
use crate::deploy::{
    Cluster, End, Maintenance, Options, Refusal, Report, Secrets, SimulatedNodes, Version, replay,
};

const SITE: &str = "name: site
nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.3, c: 10.0.0.4}}}
services:
  web: {image: 'web:TAG', placement: n, publish: '80:80', health: /up, after: migrate}
  migrate: {image: 'migrate:TAG', placement: n, job: true, scale: 1}
  report: {image: 'report:1', schedule: '@daily', scale: 1}
";

fn version(text: &str, tag: u8) -> Version {
    super::version_of(text.replace("TAG", &tag.to_string()))
}

fn deploy(nodes: &SimulatedNodes, text: &str, tag: u8, options: &Options) -> Report {
    let version = version(text, tag);
    let cluster = Cluster::simulated(version.topology(), nodes, |_| {});
    cluster.deploy(&version, &Secrets::default(), options, |_| Ok(true)).unwrap()
}

fn skipping(node: &str) -> Options {
    Options { skip: vec![node.to_owned()], ..Options::default() }
}

fn running(text: &str) -> SimulatedNodes {
    let nodes = SimulatedNodes::default();
    assert_eq!(job_nodes(&deploy(&nodes, text, 1, &Options::default())), "a");
    nodes
}

/// Returns the nodes on which a successful deployment has run a job.
#[track_caller]
fn job_nodes(report: &Report) -> String {
    assert!(report.is_success(), "{}{:?}{:?}", report.plan, report.errors, refusals(report));
    report.plan.tasks.iter().filter(|task| task.action == "run-job").map(|task| task.node.as_str()).collect()
}

fn refusals(report: &Report) -> Vec<Refusal> {
    report.plan.obstacles.iter().map(|obstacle| obstacle.refusal).collect()
}

#[test]
fn each_version_of_a_job_runs_once_whichever_node_is_down() {
    for text in [SITE, &SITE.edited("image: 'migrate:TAG'", "run: /bin/migrate TAG")] {
        let nodes = running(text);
        for (tag, down, expected) in [
            (2, "a", "b"),
            (2, "a", ""),
            (2, "", ""),
            (2, "", ""),
            (3, "", "a"),
            (3, "a", ""),
            (4, "a", "b"),
            (4, "b", ""),
            (5, "", "a"),
        ] {
            let options = if down.is_empty() { Options::default() } else { skipping(down) };
            nodes.switch_off(down);
            assert_eq!(job_nodes(&deploy(&nodes, text, tag, &options)), expected, "{tag} without `{down}`");
            assert_eq!(nodes.running_images("c")["web"], format!("web:{tag}"));
            nodes.switch_on(down);
        }
    }
}

#[test]
fn after_a_failed_release_the_returning_node_runs_the_job_only_if_that_has_failed() {
    for (broken, expected) in [("web:2", false), ("migrate:2", true)] {
        let nodes = running(SITE);
        nodes.break_image(broken);
        assert_eq!(deploy(&nodes, SITE, 2, &skipping("a")).result, End::Failed);
        let plan = deploy(&nodes, SITE, 2, &Options::default()).plan;
        assert_eq!(plan.tasks.iter().any(|task| task.action == "run-job"), expected, "{plan}");
        assert_eq!(plan.warnings.concat().contains("no success of the job migrate on b"), expected, "{plan}");
    }
}

#[test]
fn skip_alone_is_refused_only_where_something_would_be_lost() {
    let web = "placement: n, publish";
    for (old, new, at_once, expected) in [
        (web, web, 1, None),
        (web, web, 2, Some(Refusal::LastInstance)),
        (web, "placement: [a, b], publish", 0, Some(Refusal::LastInstance)),
        (web, "placement: [a, b], update: start-first, publish", 0, None),
        (web, "quorum: majority, publish", 0, Some(Refusal::LastInstance)),
        (web, "active-passive: true, publish", 0, Some(Refusal::LastInstance)),
        ("n, job", "a, job", 0, Some(Refusal::JobSkipped)),
        ("n, job", "n, volumes: '/srv/state:/state', job", 0, Some(Refusal::JobSkipped)),
        (
            "true, scale: 1}",
            "true, scale: 1, requires: db}\n  db: {image: 'db:1', placement: a}",
            0,
            Some(Refusal::JobSkipped),
        ),
    ] {
        let text = SITE.replace(old, new);
        let nodes = running(&text);
        nodes.switch_off("a");
        let report = deploy(&nodes, &text, 2, &Options { at_once, ..skipping("a") });
        assert_eq!(refusals(&report), Vec::from_iter(expected), "{new}");
        assert_eq!(report.is_success(), expected.is_none(), "{new}: {:?}", report.errors);
    }
}

#[test]
fn a_replay_and_a_restart_know_the_spare_node() {
    let (nodes, folder) = (running(SITE), tempfile::tempdir().unwrap());
    let path = folder.path().join("survey.json");
    nodes.switch_off("a");
    let report = deploy(&nodes, SITE, 2, &Options { save_survey: Some(path.clone()), ..skipping("a") });
    assert_eq!(replay(&std::fs::read_to_string(path).unwrap()).unwrap().to_string(), report.plan.to_string());

    let version = version(SITE, 2);
    let cluster = Cluster::simulated(version.topology(), &nodes, |_| {});
    let restart = Maintenance::Restart("web".to_owned());
    assert_eq!(job_nodes(&cluster.maintain(&version, &restart, &skipping("a"), |_| Ok(true)).unwrap()), "");
}

#[test]
fn a_scheduled_job_moves_only_if_its_node_leaves_or_the_file_names_another() {
    for (old, new, expected) in [
        ("{a:", "{z: 10.0.0.9, a:", Some(Refusal::JobMoves)),
        ("a: 10.0.0.2, b: 10.0.0.3", "b: 10.0.0.3, a: 10.0.0.2", Some(Refusal::JobMoves)),
        ("c: 10.0.0.4", "c: 10.0.0.4, z: 10.0.0.9", None),
        ("a: 10.0.0.2, ", "", None),
        ("schedule:", "placement: b, schedule:", None),
    ] {
        let report = deploy(&running(SITE), &SITE.replace(old, new), 1, &Options::default());
        assert_eq!(refusals(&report), Vec::from_iter(expected), "{new}");
    }
    let plan = deploy(&running(SITE), SITE, 2, &skipping("a")).plan;
    assert!(plan.notes.concat().contains("the scheduled job report stays on a"), "{plan}");
}
