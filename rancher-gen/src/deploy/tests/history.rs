//! The recorded deployments, and the versions that rollbacks choose.

use serde_json::{Value, json};

use super::builds::Altered;
use super::identity::{address, running, shop};
use super::{Options, Version, deploy, deploy_request, options, rollback_to, run};
use crate::deploy::refusal::AdvisedAction;
use crate::deploy::rollback::Earlier;
use crate::deploy::simulation::containers::Simulation;
use crate::deploy::simulation::files::image_in;
use crate::deploy::status;
use crate::deploy::survey::Survey;
use crate::remote::locked;
use crate::remote::protocol::NodeRequest;

fn release(number: u64) -> Version {
    shop(&[("web:1", &format!("web:{number}"))])
}

fn survey(nodes: &Simulation) -> Survey {
    run(nodes, &release(1), &Options { dry_run: true, ..options() }).0.survey
}

fn images(nodes: &Simulation) -> String {
    [11, 12]
        .map(|end| image_in(&locked(&nodes.0).nodes[&address(end)].containers["web"].definition))
        .join(" ")
}

/// Returns the images afterwards, or the error.
fn roll_back(nodes: &Simulation, number: Option<u64>) -> String {
    let (Survey { machines, history, .. }, file) = (survey(nodes), release(1));
    Earlier::choose(&file.topology, &machines, &history, number, None, &file.templates)
        .map_or_else(|error| error.message(), |earlier| install(nodes, &earlier))
}

fn install(nodes: &Simulation, earlier: &Earlier) -> String {
    let (outcome, text) =
        deploy_request(nodes, &earlier.version, &rollback_to(earlier), &Earlier::options(&options()));
    assert_eq!(outcome.result, Some(Ok(())), "{text}");
    images(nodes)
}

/// Returns the nodes, the release that they run, and the goal of a rollback.
fn after_second_release() -> (Simulation, Version, Earlier) {
    let (nodes, file) = (running(&[]), release(2));
    deploy(&nodes, &file, &options());
    let Survey { machines, history, .. } = survey(&nodes);
    assert_eq!(history.summary(), "number=2 result=done version=2");
    let earlier = Earlier::choose(&file.topology, &machines, &history, None, None, &file.templates).unwrap();
    // This releases the locks of the survey.
    deploy(&nodes, &file, &options());
    (nodes, file, earlier)
}

#[test]
fn a_node_that_a_rollback_has_skipped_gets_the_same_version_from_the_advice() {
    let (nodes, file, earlier) = after_second_release();
    let skipping = Options { skip: vec!["n-2".to_owned()], interrupt: vec!["web".to_owned()], ..options() };
    deploy_request(&nodes, &earlier.version, &rollback_to(&earlier), &skipping);
    assert_eq!(images(&nodes), "web:1 web:2");
    assert_eq!(survey(&nodes).history.summary(), "number=3 result=partial rollback-to=1");

    let command = "rancher-gen rollback FILE --to 1";
    let with_problem = Altered(&nodes, |name: &str, _: &dyn NodeRequest, reply: &mut Value| {
        if name == "n-2" {
            reply["problems"] = json!([["firewall", "-", "it is gone. To load it: rancher-gen deploy FILE"]]);
            reply["advice"] = json!([["firewall", "-", "To load it", "rancher-gen deploy FILE", "repairs"]]);
        }
    });
    let status = status::ask(&with_problem, &file.topology);
    let advising = status.problems.iter().filter(|problem| problem.ends_with(command));
    assert_eq!(advising.count(), 2, "{:?}", status.problems);
    assert_eq!(status.advice[0].action, AdvisedAction::Run(command.to_owned()));
    assert_eq!(roll_back(&nodes, Some(1)), "web:1 web:1");
    assert_eq!(survey(&nodes).history.summary(), "number=4 result=done version=1 rollback-to=4");
}

#[test]
fn a_rollback_that_skips_all_its_work_is_recorded() {
    let (nodes, _, earlier) = after_second_release();
    let skipping = Options { skip: vec!["n-1".to_owned(), "n-2".to_owned()], ..options() };
    let (outcome, text) = deploy_request(&nodes, &earlier.version, &rollback_to(&earlier), &skipping);
    assert!(!outcome.schedule.plan.changes_nodes(), "{text}");
    assert_eq!(survey(&nodes).history.summary(), "number=3 result=partial rollback-to=1");
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_number_reaches_five_earlier_versions_in_any_order() {
    let nodes = running(&[]);
    for number in 2..=7 {
        deploy(&nodes, &release(number), &options());
        // A comment is neither a deployment nor a version.
        deploy(
            &nodes,
            &shop(&[("web:1", &format!("web:{number}")), ("services:", "services: # new")]),
            &options(),
        );
    }
    deploy(&nodes, &release(8), &Options { skip: vec!["d".to_owned()], ..options() });
    for (number, expected) in [
        (Some(1), "the version of deployment 1 is no longer kept"),
        (Some(8), "deployment 8 did not become healthy on the whole cluster"),
        (Some(9), "the nodes have no record of a deployment 9"),
        (None, "web:7 web:7"),
        (Some(2), "web:2 web:2"),
        (None, "a rollback has installed the version that runs, so the next one needs a number"),
        (Some(6), "web:6 web:6"),
        (Some(9), "web:7 web:7"),
        (Some(3), "web:3 web:3"),
    ] {
        assert_eq!(roll_back(&nodes, number), expected, "{number:?}");
    }
}

#[test]
fn the_history_of_0_1_2_gets_numbers_and_an_id_without_a_step() {
    let nodes = running(&[]);
    deploy(&nodes, &release(2), &options());
    let versions = [2, 1].map(
        |number| serde_json::json!({"topology": release(number).record.topology, "digests": {}, "texts": {}}),
    );
    let released = serde_json::json!({"serial": 4, "versions": versions, "is_unfinished": false}).to_string();
    for node in locked(&nodes.0).nodes.values_mut() {
        node.records.insert("history".to_owned(), released.clone());
    }
    assert!(deploy(&nodes, &release(2), &options()).0.schedule.plan.tasks.is_empty());
    assert!(survey(&nodes).machines.iter().all(|one| one.history.cluster.is_some()));
    assert_eq!(roll_back(&nodes, Some(1)), "web:1 web:1");
}

#[test]
fn an_older_file_gets_a_warning() {
    let nodes = running(&[]);
    let warnings = |version: Version| deploy(&nodes, &version, &options()).0.schedule.plan.warnings.concat();
    assert_eq!(warnings(shop(&[("after:", "user: '7', after:")])), "");
    assert!(
        warnings(release(1))
            .starts_with("this is the file of deployment 1, so this can undo deployment 2 by ")
    );
    assert_eq!(warnings(release(2)), "");
    // A rollback hides no older file, and the newer one is none.
    for _ in 0..2 {
        assert_eq!(warnings(release(3)), "");
        roll_back(&nodes, None);
    }
    assert!(
        warnings(shop(&[("after:", "user: '8', after:")]))
            .starts_with("migrate goes back to 1, which deployment 3 had")
    );
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_failure_at_any_step_is_rolled_back_and_moved_data_stays() {
    let version = shop(&[("web:1", "web:2"), ("placement: d", "placement: n-2")]);
    let mut lasting = Vec::new();
    for count in 0.. {
        let nodes = running(&[]);
        locked(&nodes.0).fails_after = Some(count);
        let (outcome, report) = run(&nodes, &version, &Options { moves: vec!["db".to_owned()], ..options() });
        if report.is_success() {
            break;
        }
        locked(&nodes.0).fails_after = None;
        assert_eq!(install(&nodes, &Earlier::before(&version, &outcome).unwrap()), "web:1 web:1", "{count}");
        let owner = &locked(&nodes.0).nodes[&address(if outcome.moved.is_empty() { 21 } else { 12 })];
        assert!(owner.containers["db"].runs && owner.disk["rows"] == address(21), "{count}");
        lasting = report.lasting;
    }
    assert_eq!(lasting, ["the work of the job migrate on n-1", "the move of db with the volume rows to n-2"]);
}

#[test]
fn a_failure_does_not_go_back_behind_a_deployment_that_skipped_a_node() {
    let (nodes, skipping) = (running(&[]), Options { skip: vec!["d".to_owned()], ..options() });
    deploy(&nodes, &release(2), &skipping);
    let [_, outcome] = [2, 5].map(|count| {
        locked(&nodes.0).fails_after = Some(count);
        deploy(&nodes, &release(3), &skipping).0
    });
    assert!(Earlier::before(&release(3), &outcome).unwrap().text().contains("web:2"));
}

#[test]
fn a_new_node_that_a_rollback_left_out_has_lost_no_data() {
    let more = shop(&[
        ("count: 2", "count: 3"),
        ("services:", "services:\n  wiki: {image: 'wiki:1', placement: n-3, volumes: 'pages:/pages'}"),
    ]);
    let nodes = running(&[]);
    // Each node gets the record of the start.
    locked(&nodes.0).fails_after = Some(4);
    deploy(&nodes, &more, &options());
    locked(&nodes.0).fails_after = None;
    assert_eq!(roll_back(&nodes, None), "web:1 web:1");
    let (outcome, text) = deploy(&nodes, &more, &options());
    assert_eq!(outcome.result, Some(Ok(())), "{text}");
}
