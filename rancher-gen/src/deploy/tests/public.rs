//! `SimulatedNodes` as a program uses it: only through the public API.

use crate::deploy::tests::edit::Edit as _;
use crate::deploy::{
    CertificateState, Cluster, End, JobResult, Maintenance, Options, Reboot, Refusal, Report, Secrets,
    SimulatedNodes, Status, Version,
};

const SITE: &str = "name: site
acme: https://ca.test/dir
nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.3}}}
services:
  app: {image: 'app:1', domain: app.test, listen: 3000, after: migrate, health: {probe: {http: {port: 3000, path: /}}}}
  migrate: {image: 'migrate:1', placement: a, job: true}
  report: {image: 'report:1', placement: b, schedule: '@daily'}
";

/// Returns the site with another tag for the image of one service.
fn with_tag(service: &str, tag: u8) -> Version {
    Version::load(&SITE.replace(&format!("{service}:1"), &format!("{service}:{tag}")), None, None).unwrap()
}

/// Returns the site with `app:2`, which replaces the old container without a stand-in.
fn stopping_first() -> Version {
    Version::load(&SITE.edited("'app:1'", "'app:2', update: stop-first"), None, None).unwrap()
}

fn site() -> Version {
    with_tag("app", 1)
}

fn cluster<'a>(nodes: &'a SimulatedNodes, version: &'a Version) -> Cluster<'a> {
    Cluster::simulated(version.topology(), nodes, |_| {})
}

fn deploy(nodes: &SimulatedNodes, version: &Version, options: &Options) -> Report {
    cluster(nodes, version).deploy(version, &Secrets::default(), options, |_| Ok(true)).unwrap()
}

fn maintain(nodes: &SimulatedNodes, maintenance: &Maintenance) -> Report {
    let version = site();
    cluster(nodes, &version).maintain(&version, maintenance, &Options::default(), |_| Ok(true)).unwrap()
}

fn status(nodes: &SimulatedNodes) -> Status {
    cluster(nodes, &site()).status()
}

fn running() -> SimulatedNodes {
    let nodes = SimulatedNodes::default();
    assert_result(&deploy(&nodes, &site(), &Options::default()), End::Done);
    nodes
}

fn rolling_back() -> Options {
    Options { rollback_on_failure: true, ..Options::default() }
}

/// Returns the image of `app` on both nodes, with `-` where it does not run.
fn images_of_app(nodes: &SimulatedNodes) -> [String; 2] {
    ["a", "b"].map(|node| nodes.running_images(node).remove("app").unwrap_or_else(|| "-".to_owned()))
}

fn last_run(nodes: &SimulatedNodes, job: &str) -> Option<JobResult> {
    status(nodes).services.iter().find(|instance| instance.name == job).unwrap().last_run
}

#[track_caller]
fn assert_result(report: &Report, expected: End) {
    assert_eq!(report.result, expected, "{:?}\n{}", report.errors, report.plan);
}

#[track_caller]
fn assert_healthy(nodes: &SimulatedNodes) {
    let status = status(nodes);
    assert!(status.is_healthy(), "{status:#?}");
}

#[test]
fn the_status_has_the_containers_the_processes_the_jobs_and_the_certificates() {
    let nodes = running();
    assert_healthy(&nodes);
    let status = status(&nodes);
    let instances: Vec<String> =
        status.services.iter().map(|instance| format!("{} {}", instance.name, instance.node)).collect();
    assert_eq!(instances, ["app a", "app b", "haproxy a", "haproxy b", "migrate a", "report b"]);
    let states: Vec<_> = status.certificates.iter().map(|certificate| certificate.state).collect();
    assert_eq!(states, [CertificateState::Valid; 2]);
}

#[test]
fn a_second_deployment_has_no_task() {
    let report = deploy(&running(), &site(), &Options::default());
    assert_result(&report, End::Unchanged);
    assert!(report.plan.tasks.is_empty(), "{}", report.plan);
}

#[test]
fn a_dry_run_changes_nothing_and_does_not_block_the_release() {
    let nodes = running();
    let release = with_tag("app", 2);
    assert_result(&deploy(&nodes, &release, &Options { dry_run: true, ..Options::default() }), End::Planned);
    assert_eq!(images_of_app(&nodes), ["app:1", "app:1"]);
    assert!(status(&nodes).deployments.is_empty());
    assert_result(&deploy(&nodes, &release, &Options::default()), End::Done);
    assert_eq!(images_of_app(&nodes), ["app:2", "app:2"]);
}

#[test]
fn a_release_of_only_a_job_is_complete_after_one_run() {
    let nodes = running();
    let release = with_tag("migrate", 2);
    assert_result(&deploy(&nodes, &release, &Options::default()), End::Done);
    assert_result(&deploy(&nodes, &release, &Options::default()), End::Unchanged);
}

#[test]
fn an_installed_job_runs_unless_its_image_is_broken() {
    let version = site();
    assert!(cluster(&SimulatedNodes::default(), &version).run_job("report", "b").is_err());

    let nodes = running();
    assert_eq!(last_run(&nodes, "migrate"), Some(JobResult::Succeeded));
    assert_eq!(last_run(&nodes, "report"), Some(JobResult::NotRun));
    cluster(&nodes, &version).run_job("report", "b").unwrap();
    assert_eq!(last_run(&nodes, "report"), Some(JobResult::Succeeded));

    nodes.break_image("report:1");
    assert!(cluster(&nodes, &version).run_job("report", "b").is_err());
    assert_eq!(last_run(&nodes, "report"), Some(JobResult::Failed));
    assert!(!status(&nodes).is_healthy());
}

#[test]
fn a_broken_image_stops_the_release_before_the_first_node_or_at_it() {
    let nodes = running();
    nodes.break_image("app:2");
    assert_result(&deploy(&nodes, &with_tag("app", 2), &Options::default()), End::Failed);
    assert_eq!(images_of_app(&nodes), ["app:1", "app:1"]);
    assert_result(&deploy(&nodes, &stopping_first(), &Options::default()), End::Failed);
    let mut images = images_of_app(&nodes);
    images.sort();
    assert_eq!(images, ["-", "app:1"]);
    assert!(!status(&nodes).is_healthy());
}

#[test]
fn a_release_with_a_broken_image_is_rolled_back() {
    let nodes = running();
    nodes.break_image("app:2");
    let report = deploy(&nodes, &stopping_first(), &rolling_back());
    assert_result(&report, End::Failed);
    assert!(report.errors[0].contains("its image app:2 is broken"), "{:?}", report.errors);
    assert_result(&report.rollback.unwrap(), End::Done);
    assert_eq!(images_of_app(&nodes), ["app:1", "app:1"]);
    assert_healthy(&nodes);
}

#[test]
fn a_release_with_a_broken_job_is_rolled_back() {
    let nodes = running();
    nodes.break_image("migrate:2");
    let report = deploy(&nodes, &with_tag("migrate", 2), &rolling_back());
    assert_result(&report, End::Failed);
    assert!(report.rollback.unwrap().is_success());
    assert_healthy(&nodes);
}

#[test]
fn a_node_that_is_off_refuses_the_release_until_it_is_on_again() {
    let nodes = running();
    let release = with_tag("app", 2);
    nodes.switch_off("b");
    assert_eq!(status(&nodes).problems, ["b does not answer: it is switched off"]);
    let report = deploy(&nodes, &release, &Options::default());
    assert_result(&report, End::Refused);
    assert!(report.plan.obstacles.iter().any(|obstacle| obstacle.refusal == Refusal::Unreachable));
    assert_eq!(images_of_app(&nodes), ["app:1", "-"]);

    nodes.switch_on("b");
    assert_result(&deploy(&nodes, &release, &Options::default()), End::Done);
    assert_eq!(images_of_app(&nodes), ["app:2", "app:2"]);
}

#[test]
fn the_nodes_come_back_from_a_reboot() {
    let nodes = running();
    let report = maintain(&nodes, &Maintenance::Reboot(Reboot::default()));
    assert_result(&report, End::Done);
    assert_eq!(report.plan.tasks.iter().filter(|task| task.action == "reboot").count(), 2);
    assert_healthy(&nodes);
}

#[test]
fn after_an_uninstallation_the_next_deployment_is_the_first_one() {
    let nodes = running();
    assert_result(&maintain(&nodes, &Maintenance::Uninstall), End::Done);
    assert_eq!(images_of_app(&nodes), ["-", "-"]);
    assert_eq!(status(&nodes).problems, ["a: nothing is installed", "b: nothing is installed"]);

    let report = deploy(&nodes, &site(), &Options::default());
    assert_result(&report, End::Done);
    assert!(report.plan.last_deployment.is_none());
    assert!(report.plan.tasks.iter().any(|task| task.action == "order-certificates"));
}

#[test]
fn a_clone_in_another_thread_has_the_same_nodes() {
    let nodes = running();
    let clone = nodes.clone();
    std::thread::spawn(move || clone.switch_off("a")).join().unwrap();
    assert_eq!(images_of_app(&nodes), ["-", "app:1"]);
}

#[test]
fn a_failed_release_is_undone_unless_it_can_have_changed_data() {
    let stopping = SITE.edited("'app:1'", "'app:TAG', update: stop-first");
    let with_store =
        "  store: {image: 'store:1', placement: a, listen: 7000, volumes: 'rows:/data', backup: none}\n";
    let keeping = Options { no_rollback: true, ..Options::default() };
    for (text, options, is_undone) in [
        (stopping.clone(), Options::default(), true),
        (stopping.clone(), keeping, false),
        (stopping.edited("migrate:1", "migrate:TAG"), Options::default(), false),
        (stopping.clone() + with_store, Options::default(), true),
        (stopping.edited("after:", "traffic-to: store, after:") + with_store, Options::default(), false),
        (stopping.edited("after:", "traffic-to: 'internet:443', after:"), Options::default(), false),
        (stopping.clone() + "container-firewall: off\n", Options::default(), false),
    ] {
        let [old, new] = ["1", "2"].map(|tag| Version::load(&text.replace("TAG", tag), None, None).unwrap());
        let nodes = SimulatedNodes::default();
        assert_result(&deploy(&nodes, &old, &options), End::Done);
        nodes.break_image("app:2");
        let report = deploy(&nodes, &new, &options);
        assert_result(&report, End::Failed);
        assert_eq!(images_of_app(&nodes) == ["app:1", "app:1"], is_undone, "{text}");
        assert_eq!((report.rollback.is_some(), report.can_roll_back), (is_undone, !is_undone), "{text}");
    }
}
