//! A deployment ends with a request for each site.

use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::{Value, json};

use super::builds::Altered;
use super::{Options, Version, deploy, options, run, version_of};
use crate::deploy::End;
use crate::deploy::simulation::containers::Simulation;
use crate::remote::protocol::NodeRequest;
use crate::remote::protocol::installation::Install;
use crate::remote::protocol::reports::VisitSites;

/// The service `released` has a new image.
fn shop(released: &str, keys: &str) -> Version {
    let text = format!(
        "name: shop
nodes: {{n: {{os: debian-13, engine: docker-29, hosts: {{a: 10.0.0.2}}}}}}
endpoints: {{office: {{addresses: 192.0.2.0/24}}}}
services:
  api: {{image: 'api:1'}}
  web: {{image: 'web:1', listen: 80, domain: shop.example.com, https: false, {keys}}}"
    );
    version_of(text.replace(&format!("{released}:1"), &format!("{released}:2")))
}

fn release(released: &str, keys: &str, [before, after]: [&str; 2], options: &Options) -> (End, String) {
    let nodes = Simulation::default();
    deploy(&nodes, &shop("nothing", keys), &super::options());
    let is_installed = AtomicBool::new(false);
    let nodes = Altered(&nodes, |_: &str, request: &dyn NodeRequest, reply: &mut Value| {
        is_installed.fetch_or(request.is::<Install>(), Ordering::Relaxed);
        if request.is::<VisitSites>() {
            reply["site-statuses"] =
                json!([if is_installed.load(Ordering::Relaxed) { after } else { before }]);
        }
    });
    let report = run(&nodes, &shop(released, keys), options).1;
    if report.result == End::Failed {
        assert_eq!(run(&nodes, &shop(released, keys), options).1.result, End::Failed, "the second attempt");
    }
    let mut lines = report.errors.into_iter().chain(report.plan.notes);
    (report.result, lines.find(|line| line.contains("through its proxy")).unwrap_or_default())
}

#[test]
fn only_a_site_that_this_run_can_have_broken_fails_it() {
    let rows = [
        ("web", "", ["200", "404"], End::Done, ""),
        ("web", "", ["200", "502"], End::Failed, "answers 502"),
        ("web", "", ["500", "500"], End::Failed, "answers 500"),
        ("api", "", ["200", "none"], End::Failed, "does not answer"),
        ("api", "", ["500", "500"], End::Done, "answers 500"),
        ("web", "maintenance: true", ["503", "503"], End::Done, ""),
        ("web", "clients: office", ["403", "403"], End::Done, ""),
        ("web", "clients: office", ["403", "200"], End::Failed, "answers 200 in place of 403"),
    ];
    // Each failure waits for its further attempts.
    let results = crate::remote::on_all(&rows, |(released, keys, statuses, ..)| {
        release(released, keys, *statuses, &options())
    });
    for (row @ (.., end, problem), (result, line)) in rows.iter().zip(results) {
        assert!(
            result == *end && line.contains(problem) && line.is_empty() == problem.is_empty(),
            "{row:?}: {result:?} {line}"
        );
    }
    let accepting = Options { accept: vec!["failing-site".to_owned()], ..options() };
    assert_eq!(release("web", "", ["500", "500"], &accepting).0, End::Done);
}

#[test]
fn a_failure_counts_although_the_further_attempts_cannot_run() {
    let (nodes, has_answered) = (Simulation::default(), AtomicBool::new(false));
    let nodes = Altered(&nodes, |_: &str, request: &dyn NodeRequest, reply: &mut Value| {
        if request.is::<VisitSites>() {
            reply["site-statuses"] =
                json!([if has_answered.swap(true, Ordering::Relaxed) { "unchecked" } else { "502" }]);
        }
    });
    let report = run(&nodes, &shop("web", ""), &options()).1;
    assert_eq!(report.result, End::Failed);
    assert!(report.errors.concat().contains("answers 502"), "{:?}", report.errors);
}
