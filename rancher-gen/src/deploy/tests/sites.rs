//! A site closes before jobs and new containers, and opens after them.

use super::{options, version_of};
use crate::deploy::tests::edit::Edit as _;
use crate::deploy::{Cluster, Plan, Secrets, SimulatedNodes, Version, plan};

const PASSWORD: &str = "basic-auth: {team: {secret: TEAM}}";
const FOR_OFFICE: &str = "maintenance: true, maintenance-clients: office";

fn wiki(release: u8, keys: &str) -> Version {
    let domain = if keys.contains("domain") { "" } else { "domain: wiki.example.com," };
    version_of(format!(
        "name: wiki
nodes: {{n: {{os: debian-13, engine: docker-29, hosts: {{a: 10.0.0.2, b: 10.0.0.3}}}}}}
endpoints: {{office: {{addresses: 192.0.2.0/24}}, desk: {{addresses: 192.0.2.8}}}}
services:
  migrate: {{image: 'wiki:{release}', placement: a, job: true}}
  site: {{image: 'wiki:{release}', placement: n, after: migrate, listen: 80, health: /, {domain} {keys}}}"
    ))
}

fn actions(plan: &Plan) -> Vec<&str> {
    let mut actions: Vec<&str> = plan.tasks.iter().map(|task| task.action).collect();
    actions.retain(|action| ["close-sites", "run-job", "install", "open-sites"].contains(action));
    actions.dedup();
    actions
}

#[test]
fn each_proxy_applies_the_stricter_rules_while_the_services_change() {
    let two_users = "basic-auth: {team: {secret: TEAM}, guest: {secret: GUEST}}";
    for (old, new, expected) in [
        ("", "maintenance: true", "closes wiki.example.com: in maintenance"),
        ("maintenance: true", "", "keeps wiki.example.com in maintenance"),
        ("", PASSWORD, "closes wiki.example.com: behind a password"),
        (PASSWORD, "", "keeps wiki.example.com behind a password"),
        (two_users, PASSWORD, "closes wiki.example.com: behind a password"),
        (PASSWORD, two_users, "keeps wiki.example.com behind a password"),
        ("clients: office", "clients: desk", "closes wiki.example.com: only for desk"),
        ("clients: desk", "clients: office", "keeps wiki.example.com only for desk"),
        (
            "clients: office",
            PASSWORD,
            "closes wiki.example.com: behind a password; keeps wiki.example.com only for office",
        ),
        // The old name still leads to the containers.
        ("", "domain: team.example.com, clients: office", "closes wiki.example.com with the status 503"),
        ("https: false", PASSWORD, "closes wiki.example.com with the status 503"),
        ("", FOR_OFFICE, "closes wiki.example.com: in maintenance except for office"),
        (FOR_OFFICE, "maintenance: true", "closes wiki.example.com: in maintenance"),
        ("maintenance: true", FOR_OFFICE, "keeps wiki.example.com in maintenance"),
        ("", "deny-paths: /metrics", "closes wiki.example.com: closed at /metrics"),
        ("deny-paths: /debug", "deny-paths: /debug/heap", "keeps wiki.example.com closed at /debug"),
        (FOR_OFFICE, FOR_OFFICE, ""),
        (PASSWORD, PASSWORD, ""),
        ("", "domain: team.example.com", ""),
    ] {
        let plan = plan(&wiki(1, old), &wiki(2, new), &options());
        let closings = plan.tasks.iter().filter(|task| task.action == "close-sites");
        let descriptions: Vec<&str> = closings.map(|task| task.description.as_str()).collect();
        if expected.is_empty() {
            assert_eq!(actions(&plan), ["run-job", "install"], "{old} -> {new}\n{plan}");
        } else {
            assert_eq!(descriptions, [expected; 2], "{old} -> {new}\n{plan}");
            assert_eq!(actions(&plan), ["close-sites", "run-job", "install", "open-sites"], "{plan}");
        }
    }
}

#[test]
fn a_plan_names_each_path_that_opens() {
    let (old, new) = (wiki(1, "deny-paths: [/metrics, /debug/heap]"), wiki(1, "deny-paths: /debug"));
    let mut warnings = plan(&old, &new, &options()).warnings;
    warnings.retain(|warning| warning.contains("deny-paths"));
    assert_eq!(warnings, ["wiki.example.com/metrics opens: it is no longer in `deny-paths`"]);
}

#[test]
fn a_site_becomes_public_although_a_path_stays_closed() {
    let (old, new) = (wiki(1, "clients: office, deny-paths: /debug"), wiki(1, "deny-paths: /debug"));
    let warnings = plan(&old, &new, &options()).warnings;
    assert!(
        warnings.iter().any(|warning| warning.starts_with("wiki.example.com becomes public")),
        "{warnings:?}"
    );
}

#[test]
fn new_rules_alone_need_only_the_reload() {
    assert_eq!(actions(&plan(&wiki(1, ""), &wiki(1, PASSWORD), &options())), ["install"]);
}

#[test]
fn after_a_failed_job_the_site_stays_closed_until_a_deployment_succeeds() {
    let (open, closed) = (wiki(1, ""), wiki(2, "maintenance: true"));
    let nodes = SimulatedNodes::default();
    let cluster = Cluster::simulated(open.topology(), &nodes, |_| {});
    let deploy = |version| cluster.deploy(version, &Secrets::default(), &options(), |_| Ok(true)).unwrap();
    deploy(&open);
    nodes.break_image("wiki:2");
    let errors = deploy(&closed).errors.join("\n");
    assert!(errors.contains("can stay closed"), "{errors}");
    let report = deploy(&open);
    assert!(report.is_success() && actions(&report.plan).ends_with(&["open-sites"]), "{}", report.plan);
    assert!(!deploy(&open).plan.changes_nodes());
}

fn closings(old: &str, new: &str) -> Vec<String> {
    let version = |text: &str| {
        version_of(format!(
            "name: wiki
nodes: {{n: {{os: debian-13, engine: docker-29, hosts: {{a: 10.0.0.2, b: 10.0.0.3}}}}}}
endpoints: {{office: {{addresses: 192.0.2.0/24}}}}
{text}"
        ))
    };
    let plan = plan(&version(old), &version(new), &options());
    let tasks = plan.tasks.into_iter().filter(|task| task.action == "close-sites");
    tasks.map(|task| task.description).collect()
}

#[test]
fn a_name_closes_if_it_goes_to_another_service_while_its_own_becomes_private() {
    let old = "services: {site: {image: 'wiki:1', listen: 80, health: /, domain: wiki.example.com}}";
    let new = "services:
  site: {image: 'wiki:2', listen: 80, health: /, domain: team.example.com, clients: office}
  sign: {image: 'sign:1', listen: 81, health: /, domain: wiki.example.com}";
    assert_eq!(closings(old, new), ["closes wiki.example.com with the status 503"; 2]);
}

#[test]
fn a_renamed_load_balancer_does_not_get_the_rules_of_another_one() {
    let old = "load-balancers:
  inner: {kind: haproxy, placement: a, targets: n, listeners: {listen: 80/http, rules: [{path: '/*', forward: 4000/http, clients: office}]}}
  outer: {kind: haproxy, placement: b, targets: n, listeners: {listen: 80/http, forward: 3000/http}}
services:
  site: {image: 'wiki:1', placement: n, publish: '3000:80'}
  tools: {image: 'tools:1', placement: n, publish: '4000:80'}";
    assert_eq!(closings(old, &old.edited("outer", "public").edited("wiki:1", "wiki:2")), [""; 0]);
}

#[test]
fn a_name_that_only_a_gate_closes_is_not_promised_to_stay_available() {
    let version = |site: &str| {
        version_of(format!(
            "name: wiki
nodes: {{n: {{os: debian-13, engine: docker-29, hosts: {{a: 10.0.0.2, b: 10.0.0.3}}}}}}
endpoints: {{office: {{addresses: 192.0.2.0/24}}}}
services: {{site: {{listen: 80, health: /, {site}}}}}"
        ))
    };
    let old = version("image: 'wiki:1', domain: wiki.example.com");
    for (site, is_closed) in [
        ("domain: team.example.com, redirect-from: wiki.example.com, clients: office", true),
        ("domain: wiki.example.com/team, clients: office", true),
        ("domain: team.example.com, redirect-from: wiki.example.com", false),
    ] {
        let plan = plan(&old, &version(&format!("image: 'wiki:2', {site}")), &options());
        let is_named =
            plan.unchecked.iter().any(|text| text.starts_with("wiki.example.com gets the status 503"));
        assert_eq!(is_named, is_closed, "{plan}");
    }
}

#[test]
fn a_new_site_cannot_take_the_port_of_a_running_one() {
    let file = |names: &[&str]| {
        let sites: Vec<_> = names
            .iter()
            .map(|name| format!("{name}: {{image: 'a:1', listen: 80, domain: {name}.example.com}}"))
            .collect();
        let nodes = "{n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2}}}";
        version_of(format!("name: wiki\nnodes: {nodes}\nservices: {{{}}}", sites.join(", ")))
    };
    // Both names give the same port.
    for (names, is_refused) in [(["web", "site7325"], false), (["site7325", "web"], true)] {
        let obstacles = plan(&file(&["web"]), &file(&names), &options()).obstacles;
        assert_eq!(obstacles.iter().any(|obstacle| obstacle.id == "moved-port"), is_refused);
    }
}

#[test]
fn the_history_marks_a_version_in_maintenance() {
    for (keys, expected) in [("maintenance: true", true), ("maintenance: false", false)] {
        assert_eq!(crate::deploy::Deployment::of(wiki(1, keys).topology()).is_in_maintenance, expected);
    }
}
