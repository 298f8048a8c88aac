//! Deployments of random edits to a simulated cluster.

#![allow(clippy::unwrap_used, clippy::expect_used)]

mod agreement;
mod balanced;
mod batches;
mod builds;
mod confirmed_writes;
mod container_names;
mod copies;
mod databases;
#[path = "../../../../tests/support/edit.rs"]
#[allow(dead_code, unreachable_pub, reason = "other tests share the file")]
mod edit;
mod history;
mod identity;
mod images;
mod jobs;
mod kubernetes;
mod maintenance;
mod members;
mod mesh;
mod moves;
mod promises;
mod public;
mod replacements;
mod replay;
mod scenarios;
mod server_down;
mod shared_data;
mod site_check;
mod sites;
mod storage;
mod transcript;

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::net::Ipv4Addr;
use std::sync::{Arc, LazyLock};

use crate::template::Templates;
use fastrand::Rng;

use super::balancers::Balancers;
use super::execute::{NodesKind, Outcome, Session};
use super::progress::Progress;
use super::request::{Request, Rollback};
use super::rollback::Earlier;
use super::simulation::containers::Simulation;
use super::{Obstacle, Options, Plan, Report, Secrets, Version};
use crate::remote::{Nodes, locked};

const NAMES: [&str; 5] = ["app", "api", "queue", "store", "wiki"];

#[derive(Clone)]
struct Service {
    name: &'static str,
    nodes: BTreeSet<u8>,
    tag: u8,
    folder: Option<u8>,
    file: Option<u8>,
}

#[derive(Clone)]
struct Site {
    count: u8,
    services: Vec<Service>,
}

fn placement(random: &mut Rng, count: u8) -> BTreeSet<u8> {
    (0..random.u8(1..=3)).map(|_| random.u8(1..=count)).collect()
}

impl Site {
    fn random(random: &mut Rng) -> Self {
        let mut site = Self { count: random.u8(2..=4), services: Vec::new() };
        for _ in 0..random.u8(1..=3) {
            site.add(random);
        }
        site
    }

    fn unused_name(&self) -> Option<&'static str> {
        NAMES.into_iter().find(|name| self.services.iter().all(|own| own.name != *name))
    }

    fn add(&mut self, random: &mut Rng) {
        let Some(name) = self.unused_name() else { return };
        let (folder, file) = (random.bool().then(|| random.u8(..)), random.bool().then_some(0));
        self.services.push(Service { name, nodes: placement(random, self.count), tag: 1, folder, file });
    }

    fn edit(&mut self, random: &mut Rng) {
        let (position, count, name) = (random.usize(..self.services.len()), self.count, self.unused_name());
        let service = &mut self.services[position];
        match random.u8(..9) {
            0 | 1 => service.tag += 1,
            2 | 3 => service.nodes = placement(random, count),
            4 => service.file = service.file.map(|number| number + 1),
            5 => service.folder = service.folder.map(|number| number.wrapping_add(1)),
            6 if self.services.len() > 1 => drop(self.services.remove(position)),
            7 => {
                self.count = random.u8(2..=4);
                for service in &mut self.services {
                    service.nodes = service.nodes.iter().map(|node| self.count.min(*node)).collect();
                }
            }
            _ if name.is_some() => self.add(random),
            _ => {}
        }
    }

    fn text(&self) -> String {
        let mut text = format!(
            "name: site\nnetwork: {{name: lan, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}\n\
             nodes: {{n: {{count: {}, first-address: 10.0.1.11, os: debian-13, engine: docker-29}}}}\nservices:\n",
            self.count
        );
        for Service { name, nodes, tag, folder, file } in &self.services {
            let port = 8000 + NAMES.iter().position(|own| own == name).unwrap();
            let nodes: Vec<String> = nodes.iter().map(|node| format!("n-{node}")).collect();
            let _ = write!(
                text,
                "  {name}: {{image: 'site/{name}:{tag}', placement: {nodes:?}, publish: '{port}:80'"
            );
            text.extend(folder.map(|number| format!(", volumes: '/srv/{name}{number}:/data'")));
            text.extend(file.map(|number| format!(", files: {{/etc/conf: 'version {number}'}}")));
            text.push_str(", health: {probe: {tcp: 80}}}\n");
        }
        text
    }

    fn version(&self) -> Version {
        version_of(self.text())
    }

    /// Returns the service, the node's address and the path of each folder.
    fn folders(&self) -> BTreeSet<(&'static str, Ipv4Addr, String)> {
        let of = |own: &Service, node: &u8| {
            Some((own.name, Ipv4Addr::new(10, 0, 1, 10 + node), format!("/srv/{}{}", own.name, own.folder?)))
        };
        self.services.iter().flat_map(|own| own.nodes.iter().filter_map(move |node| of(own, node))).collect()
    }
}

pub(super) fn version_of(mut text: String) -> Version {
    static TEMPLATES: LazyLock<Arc<Templates>> = LazyLock::new(|| Arc::new(Templates::embedded()));
    // These tests are about the steps of a deployment, and not about the data that its file leaves without a backup.
    for key in ["\nbackups:", "\nalerts:"] {
        if !text.contains(key) {
            text.extend([key, " none\n"]);
        }
    }
    Version::new(rancher_topology::load(&text).expect(&text), text, &TEMPLATES).unwrap()
}

/// Runs a deployment, and returns its outcome with all that it printed before its steps.
fn deploy(nodes: &Simulation, version: &Version, options: &Options) -> (Outcome, String) {
    deploy_request(nodes, version, &Request::deployment(options), options)
}

fn deploy_request(
    nodes: &Simulation,
    version: &Version,
    request: &Request,
    options: &Options,
) -> (Outcome, String) {
    let (outcome, _) = run_request(nodes, version, request, options);
    assert!(locked(&nodes.0).nodes.values().all(|node| !node.is_locked));
    let text = text(&outcome.schedule.plan);
    (outcome, text)
}

fn run(nodes: &dyn Nodes, version: &Version, options: &Options) -> (Outcome, Report) {
    run_request(nodes, version, &Request::deployment(options), options)
}

fn run_request(
    nodes: &dyn Nodes,
    version: &Version,
    request: &Request,
    options: &Options,
) -> (Outcome, Report) {
    match std::env::var_os("TRANSCRIPTS") {
        Some(folder) => transcript::run_and_append(folder.as_ref(), nodes, version, request, options),
        None => run_session(nodes, version, request, options),
    }
}

fn run_session(
    nodes: &dyn Nodes,
    version: &Version,
    request: &Request,
    options: &Options,
) -> (Outcome, Report) {
    let (balancers, secrets, progress) =
        (&Balancers::default(), &Secrets::default(), &Progress::new(Arc::new(|_| {})));
    let session =
        Session { nodes, balancers, version, secrets, request, options, progress, kind: NodesKind::Real };
    let outcome = session.run(&|_| Ok(true)).unwrap();
    let report = session.report(&outcome);
    (outcome, report)
}

/// Returns the request for a rollback to a version that the test has chosen.
fn rollback() -> Request {
    Request::Rollback(Rollback { serial: u64::MAX, ..Rollback::default() })
}

/// Returns the request for an earlier version without its notes.
fn rollback_to(earlier: &Earlier) -> Request {
    let mut request = earlier.request();
    if let Request::Rollback(rollback) = &mut request {
        rollback.notes.clear();
    }
    request
}

/// Returns a plan with its obstacles, in one line.
fn text(plan: &Plan) -> String {
    let text = plan.obstacles.iter().fold(plan.to_string(), |text, one| format!("{text} {one}"));
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Returns the ids of the obstacles, with their options.
fn refusals(plan: &Plan) -> String {
    let words =
        |one: &Obstacle| one.option.iter().fold(one.id.clone(), |id, option| format!("{id} {option}"));
    plan.obstacles.iter().map(words).collect::<Vec<_>>().join("; ")
}

fn percent() -> u64 {
    std::env::var("CASES_PERCENT").ok().and_then(|text| text.parse().ok()).unwrap_or(10)
}

fn options() -> Options {
    Options::default()
}

/// Adds the options that the obstacles propose, with a copy where one is offered. Returns false if they propose none.
fn follow_advice(options: &mut Options, obstacles: &[Obstacle]) -> bool {
    let consents: Vec<_> = obstacles.iter().filter_map(|one| one.option.clone()).collect();
    assert!(
        options.moves.len() + options.leave.len() + options.interrupt.len() < 50,
        "the advice does not help: {obstacles:?}"
    );
    for consent in &consents {
        options.add(consent.clone());
    }
    !consents.is_empty()
}

fn check_edit(seed: u64) {
    let mut random = Rng::with_seed(seed);
    let old = Site::random(&mut random);
    let mut new = old.clone();
    for _ in 0..random.u8(1..=3) {
        new.edit(&mut random);
    }
    // `identity` has the edits that look like the file of another cluster.
    if new.count < old.count
        && refusals(&super::plan(&old.version(), &new.version(), &options())).contains("other-cluster")
    {
        return;
    }
    let (nodes, version, mut options) = (Simulation::default(), new.version(), options());
    assert_eq!(deploy(&nodes, &old.version(), &options).0.result, Some(Ok(())));
    locked(&nodes.0).fails_after = random.bool().then(|| random.usize(..20));
    let mut told = format!("seed {seed}\n{}\n{}\n", old.text(), new.text());
    let (mut plans, mut failures) = (String::new(), 0);
    loop {
        let (Outcome { schedule, result, .. }, text) = deploy(&nodes, &version, &options);
        let plan = schedule.plan;
        let _ = writeln!(told, "{text}\n{result:?}\n");
        let mut cluster = locked(&nodes.0);
        let outages = std::mem::take(&mut cluster.outages);
        for name in outages.iter().filter(|name| new.services.iter().any(|own| own.name == *name)) {
            let is_named = plan.interruptions.iter().any(|one| one.name == *name);
            // After a failure, the nodes run several versions, and the plan says that it promises nothing.
            assert!(is_named || failures > 0 && !plan.stays_available(), "{name} was interrupted\n{told}");
        }
        match result {
            None => assert!(follow_advice(&mut options, &plan.obstacles), "{told}"),
            Some(result) => {
                plans = plans + &text + " ";
                if result.is_ok() {
                    break;
                }
                failures += 1;
                assert!(cluster.fails_after.take() == Some(0), "it failed without a cause\n{told}");
            }
        }
    }
    locked(&nodes.0).fails_after = None;
    assert!(
        !deploy(&nodes, &version, &options).0.schedule.plan.changes_nodes(),
        "it did not converge\n{told}"
    );
    let cluster = locked(&nodes.0);
    for (address, node) in &cluster.nodes {
        let is_here = |own: &&Service| own.nodes.contains(&(address.octets()[3] - 10));
        let wanted: BTreeSet<_> =
            new.services.iter().filter(is_here).map(|own| format!("site/{}:{}", own.name, own.tag)).collect();
        assert_eq!(node.containers.len(), wanted.len(), "{address}\n{told}");
        let runs = |image: &String| {
            node.containers.values().any(|container| container.runs && container.definition.contains(image))
        };
        assert!(wanted.iter().all(runs), "{address}\n{told}");
    }
    let wanted = new.folders();
    for (_, address, path) in old.folders() {
        let is_used = wanted
            .iter()
            .any(|(_, node, own)| *own == path && cluster.nodes[node].disk.get(own) == Some(&address));
        let is_named = plans
            // The note about a copy does not excuse a folder that has not arrived.
            .replace("'s data stays in", "")
            .contains(&format!("stays in {path} on n-{}", address.octets()[3] - 10));
        assert!(is_used || is_named, "{path} of {address} is stranded\n{told}");
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn every_interruption_and_every_stranded_folder_is_announced_and_a_second_run_converges() {
    (0..4 * percent()).for_each(check_edit);
}

#[test]
fn without_a_change_each_node_gets_two_calls() {
    for count in [2, 30] {
        let service =
            Service { name: "app", nodes: (1..=count).collect(), tag: 1, folder: Some(0), file: Some(0) };
        let (nodes, version) = (Simulation::default(), Site { count, services: vec![service] }.version());
        deploy(&nodes, &version, &options());
        locked(&nodes.0).nodes.values_mut().for_each(|node| node.calls = 0);
        assert_eq!(deploy(&nodes, &version, &options()).0.result, Some(Ok(())));
        assert!(locked(&nodes.0).nodes.values().all(|node| node.calls == 2));
    }
}

#[test]
fn a_rollback_does_not_lock_clients_out_of_their_cache() {
    let with = |secret: &str| {
        version_of(format!(
            "name: a
network: {{name: n, provider: aws, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24, zone: eu-west-1a}}}}}}
nodes: {{n: {{os: debian-13, engine: docker-29, first-address: 10.0.1.11}}}}
databases: {{cache: {{engine: valkey-8.2, password: {{secret: {secret}}}}}}}
services: {{web: {{image: 'web:{secret}', placement: n}}}}"
        ))
    };
    let nodes = Simulation::default();
    deploy(&nodes, &with("NEW"), &options());
    let (outcome, plan) = deploy_request(&nodes, &with("OLD"), &rollback(), &options());
    assert!(outcome.result.is_none() && plan.contains("another `password` of cache"), "{plan}");
}

#[test]
fn a_rollback_starts_no_older_database() {
    let with = |tag: &str| {
        let db = format!(
            "  db: {{image: 'postgres:{tag}', placement: n-1, volumes: '/srv/db:/var/lib/postgresql/data'}}"
        );
        version_of(Site { count: 2, services: Vec::new() }.text() + &db)
    };
    let nodes = Simulation::default();
    deploy(&nodes, &with("17.6"), &options());
    let (outcome, plan) = deploy_request(&nodes, &with("16.4"), &rollback(), &options());
    assert!(outcome.result.is_none() && plan.contains("a rollback starts no older database"), "{plan}");
    assert_eq!(deploy_request(&nodes, &with("17.5"), &rollback(), &options()).0.result, Some(Ok(())));
}

#[test]
fn a_failed_first_start_of_galera_names_the_commands() {
    let with = |tag| {
        version_of(
            Site { count: 3, services: Vec::new() }.text()
                + &format!(
                    "  db: {{image: 'mariadb:11.4.{tag}', product: mariadb-galera, network: host, placement: n}}"
                ),
        )
    };
    let nodes = Simulation::default();
    for (version, is_advised) in [(with(1), true), (with(2), false)] {
        locked(&nodes.0).fails_after = Some(4);
        let errors = run(&nodes, &version, &options()).1.errors.concat();
        assert!(!errors.is_empty() && errors.contains("galera_new_cluster") == is_advised, "{errors}");
        locked(&nodes.0).fails_after = None;
        deploy(&nodes, &version, &options());
    }
}
