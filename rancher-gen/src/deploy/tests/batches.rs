//! The nodes that work at the same time, and the requests that they need.

use serde_json::{Value, json};

use super::builds::Altered;
use super::identity::address;
use super::transcript::{run_request_with_scripts, run_with_scripts};
use super::{deploy, options, run, text, version_of};
use crate::deploy::rollback::Earlier;
use crate::deploy::simulation::containers::Simulation;
use crate::deploy::{Cluster, Options, Plan, Secrets, SimulatedNodes, Version, plan};
use crate::remote::locked;
use crate::remote::protocol::NodeRequest;
use crate::remote::protocol::reports::{Inspect, VisitSites};

const SITE: &str = "domain: a.test, https: false, listen: 80, health: /";
const WORKER: &str = "health: {probe: {command: [alive]}}";

fn version(nodes: usize, tag: u8, keys: &str) -> Version {
    version_of(format!(
        "name: a
network: {{name: lan, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes: {{n: {{count: {nodes}, first-address: 10.0.1.11, os: debian-13, engine: docker-29}}}}
services:
  web: {{image: 'web:{tag}', placement: n, {keys}}}"
    ))
}

/// Returns the number of nodes in each step that has an action.
fn sizes(plan: &Plan, action: &str) -> Vec<usize> {
    let steps: Vec<usize> =
        plan.tasks.iter().filter(|task| task.action == action).map(|task| task.step).collect();
    steps.chunk_by(|left, right| left == right).map(<[usize]>::len).collect()
}

/// The nodes, the keys and --at-once; then the steps with stand-ins, and those with installations.
type Case<'a> = (usize, &'a str, usize, &'a [usize], &'a [usize]);

#[test]
fn one_node_goes_first_and_batches_keep_two_thirds() {
    let stopping_site = format!("{SITE}, update: stop-first");
    let writing_site = format!("{SITE}, volumes: 'data:/data'");
    let twice_starting_site = format!("{SITE}, aliases: shop");
    let paused_site = format!("{SITE}, update-delay: 1s");
    let table: [Case<'_>; 14] = [
        (1, SITE, 0, &[1], &[1]),
        (3, SITE, 0, &[3, 1, 2], &[3]),
        (3, &twice_starting_site, 0, &[3, 1, 2], &[1, 2]),
        (3, &paused_site, 0, &[3, 1, 1, 1], &[1, 1, 1]),
        (12, SITE, 0, &[12, 1, 11], &[12]),
        (3, SITE, 1, &[1, 1, 1], &[1, 1, 1]),
        (3, SITE, 2, &[2, 1], &[2, 1]),
        (3, &stopping_site, 0, &[], &[1, 1, 1]),
        (12, &stopping_site, 0, &[], &[1, 4, 4, 3]),
        (6, &writing_site, 0, &[], &[1; 6]),
        (6, WORKER, 0, &[], &[1, 2, 2, 1]),
        (6, WORKER, 1, &[], &[1; 6]),
        (6, &format!("{WORKER}, update-delay: 1s"), 0, &[], &[1; 6]),
        (7, &format!("{WORKER}, quorum: majority"), 0, &[], &[1; 7]),
    ];
    for (nodes, keys, at_once, stand_ins, installations) in table {
        let plan =
            plan(&version(nodes, 1, keys), &version(nodes, 2, keys), &Options { at_once, ..options() });
        assert_eq!(sizes(&plan, "stand-in"), stand_ins, "{keys}\n{plan}");
        assert_eq!(sizes(&plan, "install"), installations, "{keys}\n{plan}");
        assert!(at_once > 1 || plan.stays_available(), "{keys}\n{plan}");
    }
}

#[test]
fn the_plan_has_a_row_for_each_batch() {
    let plan = text(&plan(&version(6, 1, WORKER), &version(6, 2, WORKER), &options()));
    assert!(
        plan.contains("2 n-1 replaces web (1 -> 2) 3 n-2, n-3 replaces web (1 -> 2) 4 n-4, n-5"),
        "{plan}"
    );
}

#[test]
fn a_rollback_switches_all_nodes_of_a_site_at_once() {
    let (nodes, versions) = (SimulatedNodes::default(), [1, 2].map(|tag| version(3, tag, SITE)));
    let cluster = Cluster::simulated(versions[0].topology(), &nodes, |_| {});
    for version in &versions {
        cluster.deploy(version, &Secrets::default(), &options(), |_| Ok(true)).unwrap();
    }
    let earlier = cluster.earlier(None, None, &versions[0].templates).unwrap();
    let report = cluster.roll_back(&earlier, &options(), |_| Ok(true)).unwrap();
    assert_eq!((sizes(&report.plan, "stand-in"), sizes(&report.plan, "install")), (vec![3], vec![3]));
}

#[test]
fn a_rollback_is_observed_first_where_its_version_has_never_run() {
    // The image stays the same, so a new machine has it too.
    let [old, new] =
        [1, 2].map(|number| version(3, 1, &format!("{SITE}, environment: {{SETTING: '{number}'}}")));
    let nodes = Simulation::default();
    deploy(&nodes, &old, &options());
    locked(&nodes.0).nodes.remove(&address(12));
    for expected in ["n-2", ""] {
        deploy(&nodes, &new, &options());
        let survey = deploy(&nodes, &new, &options()).0.survey;
        let earlier =
            Earlier::choose(&new.topology, &survey.machines, &survey.history, None, None, &new.templates)
                .unwrap();
        let (outcome, _, scripts) =
            run_request_with_scripts(&nodes, &earlier.version, &earlier.request(), &options());
        assert_eq!(outcome.result, Some(Ok(())));
        let observers: String =
            scripts.lines().filter(|line| line.contains("observe")).map(|line| &line[..3]).collect();
        assert_eq!(observers, expected, "{scripts}");
    }
}

#[test]
fn a_node_gets_no_more_requests_in_a_larger_cluster() {
    for keys in [SITE, &format!("{SITE}, update: stop-first")] {
        let [small, large] = [9, 27].map(|count| {
            let nodes = Simulation::default();
            deploy(&nodes, &version(count, 1, keys), &options());
            locked(&nodes.0).nodes.values_mut().for_each(|node| node.calls = 0);
            assert_eq!(deploy(&nodes, &version(count, 2, keys), &options()).0.result, Some(Ok(())));
            locked(&nodes.0).nodes.values().map(|node| node.calls).max().unwrap()
        });
        assert!(large <= small, "{keys}: {small}, {large}");
    }
}

#[test]
fn a_release_of_a_site_on_three_nodes_needs_21_requests() {
    let nodes = Simulation::default();
    deploy(&nodes, &version(3, 1, SITE), &options());
    let nodes = Altered(&nodes, |_: &str, request: &dyn NodeRequest, reply: &mut Value| {
        if request.is::<VisitSites>() {
            reply["site-statuses"] = json!(["200"]);
        }
    });
    let scripts = run_with_scripts(&nodes, &version(3, 2, SITE), &options()).2;
    assert_eq!(
        scripts.lines().filter(|line| line.ends_with("--result") || line.contains("--result;")).count(),
        21,
        "{scripts}"
    );
}

#[test]
fn new_units_reach_the_first_node_before_the_others() {
    for (path, expected) in [("rancher-gen-person.service", vec![1, 2]), ("rancher-gen-job@a.timer", vec![3])]
    {
        let nodes = Simulation::default();
        deploy(&nodes, &version(3, 1, SITE), &options());
        let nodes = Altered(&nodes, |_: &str, request: &dyn NodeRequest, reply: &mut Value| {
            if request.is::<Inspect>() {
                reply["put"] = json!([format!("/etc/systemd/system/{path}")]);
            }
        });
        assert_eq!(sizes(&run(&nodes, &version(3, 2, SITE), &options()).1.plan, "install"), expected);
    }
}

#[test]
fn the_proxy_learns_a_second_port_before_a_container_uses_it() {
    let stopping = format!("{SITE}, update: stop-first");
    let single = plan(&version(1, 1, &stopping), &version(1, 2, SITE), &options());
    let actions: Vec<&str> = single.tasks.iter().map(|task| task.action).collect();
    assert!(actions.ends_with(&["install", "stand-in", "install"]), "{single}");

    let replicas = plan(&version(3, 1, &stopping), &version(3, 2, SITE), &options());
    assert_eq!((sizes(&replicas, "stand-in"), sizes(&replicas, "drain")), (vec![], vec![1; 3]));

    let back = plan(&version(3, 1, SITE), &version(3, 1, &stopping), &options());
    assert!(text(&back).contains("web loses its second port 11521"), "{back}");
}
