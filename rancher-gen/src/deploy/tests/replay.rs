//! A saved survey gives the plan of its run again, and has nothing confidential.

use std::io;

use rancher_topology::topology::Sources;
use serde_json::{Value, json};

use super::builds::Altered;
use super::identity::{running, shop};
use super::kubernetes::{Canned, TOPOLOGY};
use super::scenarios::{WITH_BACKUPS, with_backups};
use super::{Options, Request, Version, deploy, options, refusals, run_session, version_of};
use crate::deploy::rollback::Earlier;
use crate::deploy::simulation::containers::Simulation;
use crate::deploy::{Cluster, Plan, Reboot, Restore, Secrets, SimulatedNodes, replay};
use crate::remote::Nodes;
use crate::remote::protocol::NodeRequest;

const WITH_SECRET_AND_SOURCE: &str = "name: site
nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.3}}}
services:
  app: {image: 'app:1', placement: n, environment: {KEY: {secret: KEY}}, files: {/etc/app.conf: {source: app.conf}}}
";

/// A project whose files all have this text.
struct Project(&'static str);

impl Sources for Project {
    fn is_outside(&self, _: &str) -> bool {
        false
    }

    fn read(&self, _: &str) -> io::Result<Vec<u8>> {
        Ok(self.0.into())
    }
}

fn with_source(text: &'static str) -> Version {
    Version::load(WITH_SECRET_AND_SOURCE, None, Some(&Project(text))).unwrap()
}

/// Runs a command, checks that its saved survey gives the same plan, and returns the plan with the file.
fn run_and_replay(
    nodes: &dyn Nodes,
    version: &Version,
    request: &Request,
    options: Options,
) -> (Plan, String) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("survey.json");
    let options = Options { save_survey: Some(path.clone()), ..options };
    let plan = run_session(nodes, version, request, &options).0.schedule.plan;
    let text = std::fs::read_to_string(path).unwrap();
    let replayed = replay(&text).unwrap();
    assert_eq!(json!(replayed), json!(plan));
    assert_eq!(replayed.to_string(), plan.to_string());
    (plan, text)
}

fn release() -> (Plan, String) {
    run_and_replay(&running(&[]), &shop(&[("web:1", "web:2")]), &Request::Deploy, options())
}

#[track_caller]
fn assert_has_task(plan: &Plan, action: &str) {
    assert!(plan.tasks.iter().any(|task| task.action == action), "{plan}{:?}", plan.obstacles);
}

#[test]
fn a_release() {
    assert_has_task(&release().0, "run-job");
}

#[test]
fn a_refused_move() {
    let version = shop(&[("placement: d", "placement: n-2")]);
    let (plan, _) = run_and_replay(&running(&[]), &version, &Request::Deploy, options());
    assert!(refusals(&plan).contains("--move db"), "{plan}");
}

#[test]
fn a_restore() {
    let nodes = running(&WITH_BACKUPS);
    let (request, options) = (Request::Restore(Restore::new(["db", "wiki"])), options());
    let (plan, _) = run_and_replay(&with_backups(&nodes), &shop(&WITH_BACKUPS), &request, options);
    assert_has_task(&plan, "restore");
}

#[test]
fn a_rollback() {
    let nodes = running(&[]);
    let version = shop(&[("web:1", "web:2")]);
    deploy(&nodes, &version, &options());
    let survey = deploy(&nodes, &version, &options()).0.survey;
    let earlier =
        Earlier::choose(&version.topology, &survey.machines, &survey.history, None, None, &version.templates);
    let earlier = earlier.unwrap();
    let (plan, _) =
        run_and_replay(&nodes, &earlier.version, &earlier.request(), Earlier::options(&options()));
    assert_has_task(&plan, "install");
}

#[test]
fn a_reboot() {
    let request = Request::Reboot(Reboot::default());
    let options = Options { dry_run: true, ..options() };
    assert_has_task(&run_and_replay(&running(&[]), &shop(&[]), &request, options).0, "reboot");
}

#[test]
fn an_upgrade_of_kubernetes() {
    let nodes = Canned::new("old+charts old old old");
    let (plan, _) = run_and_replay(&nodes, &version_of(TOPOLOGY.to_owned()), &Request::Deploy, options());
    assert_has_task(&plan, "kubernetes");
}

#[test]
fn the_file_has_no_digest_of_a_secret_and_no_text_of_a_source() {
    let nodes = Simulation::default();
    deploy(&nodes, &with_source("confidential 1"), &options());
    let nodes = Altered(&nodes, |name: &str, _: &dyn NodeRequest, reply: &mut Value| {
        reply["secret-digests"] = json!([["KEY", format!("fingerprint-{name}")]]);
    });
    let (plan, text) = run_and_replay(&nodes, &with_source("confidential 2"), &Request::Deploy, options());
    assert!(plan.changes_nodes() && super::text(&plan).contains("KEY has different values"), "{plan}");
    assert!(!text.contains("fingerprint") && !text.contains("confidential"), "{text}");
}

#[test]
fn the_file_has_no_value_of_a_secret() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("survey.json");
    let options = Options { save_survey: Some(path.clone()), ..options() };
    let mut secrets = Secrets::default();
    secrets.insert("KEY", "open-sesame");
    let version = with_source("text");
    let nodes = SimulatedNodes::default();
    let cluster = Cluster::simulated(version.topology(), &nodes, |_| {});
    assert!(cluster.deploy(&version, &secrets, &options, |_| Ok(true)).unwrap().is_success());
    let text = std::fs::read_to_string(path).unwrap();
    assert!(!text.contains("open-sesame"), "{text}");
}

#[test]
fn a_survey_replaces_only_another_survey() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("cluster.yaml");
    let options = Options { save_survey: Some(path.clone()), dry_run: true, ..options() };
    let version = with_source("text");
    let cluster = Cluster::simulated(version.topology(), &SimulatedNodes::default(), |_| {});
    let deploy = || cluster.deploy(&version, &Secrets::default(), &options, |_| Ok(true));
    deploy().unwrap();
    deploy().unwrap();

    std::fs::write(&path, "name: shop\n").unwrap();
    assert!(deploy().unwrap_err().message().contains("is no saved survey"));
    assert_eq!(std::fs::read_to_string(&path).unwrap(), "name: shop\n");
}

#[test]
fn a_truncated_file_is_an_error() {
    let (_, text) = release();
    for length in [0, text.len() / 2, text.len() - 2] {
        let error = replay(&String::from_utf8_lossy(&text.as_bytes()[..length])).unwrap_err();
        assert!(error.message().starts_with("the saved survey cannot be used"), "{error}");
    }
}

#[test]
fn a_file_without_one_of_its_machines_is_an_error() {
    let (_, text) = release();
    for position in 0..3 {
        let mut file: Value = serde_json::from_str(&text).unwrap();
        file["survey"]["machines"].as_array_mut().unwrap().remove(position);
        let error = replay(&file.to_string()).unwrap_err();
        assert!(error.message().starts_with("the saved survey cannot be used"), "{error}");
    }
}
