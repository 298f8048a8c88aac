//! The decisions around a move of data.

use std::net::Ipv4Addr;

use super::{Options, Version, deploy, options, version_of};
use crate::deploy::Restore;
use crate::deploy::plan::{self, PlanInput};
use crate::deploy::request::Request;
use crate::deploy::simulation::containers::{SIZE, Simulation};
use crate::deploy::simulation::node::Node;
use crate::deploy::survey::healthy;
use crate::remote::locked;
use crate::remote::protocol::state::CopyState;

const FOLDERS: [&str; 2] = ["/srv/logs", "/srv/rows"];

fn on(node: u8) -> Version {
    version_of(format!(
        "name: site
network: {{name: lan, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes: {{n: {{count: 2, first-address: 10.0.1.1, os: debian-13, engine: docker-29}}}}
services: {{db: {{image: 'db:1', placement: n-{node}, volumes: ['/srv/logs:/logs', '/srv/rows:/rows']}}}}"
    ))
}

fn with_db_on(node: u8) -> Simulation {
    let nodes = Simulation::default();
    assert_eq!(deploy(&nodes, &on(node), &options()).0.result, Some(Ok(())));
    nodes
}

fn edit<R>(nodes: &Simulation, node: u8, work: impl FnOnce(&mut Node) -> R) -> R {
    work(locked(&nodes.0).nodes.get_mut(&Ipv4Addr::new(10, 0, 1, node)).unwrap())
}

fn moving() -> Options {
    Options { moves: vec!["db".to_owned()], ..options() }
}

fn line(path: &str) -> (String, String) {
    ("db".to_owned(), path.to_owned())
}

#[test]
fn folders_that_do_not_fit_together_stop_no_service() {
    let nodes = with_db_on(1);
    edit(&nodes, 2, |node| node.room = Some(SIZE * 3 / 2));
    let errors = deploy(&nodes, &on(2), &moving()).0.result.unwrap().unwrap_err();
    assert!(
        errors[0]
            .starts_with("n-2 has no room for /srv/logs and /srv/rows: it needs 21 MiB in /, and 15 MiB")
    );
    assert!(locked(&nodes.0).outages.is_empty());
}

#[test]
fn after_a_damaged_copy_the_service_runs_on_its_old_node_whichever_node_comes_first() {
    for (old, new) in [(1, 2), (2, 1)] {
        let nodes = with_db_on(old);
        locked(&nodes.0).damages_copies = true;
        let errors = deploy(&nodes, &on(new), &moving()).0.result.unwrap().unwrap_err();
        assert!(errors[0].contains("differs from its original"), "{errors:?}");
        assert!(errors[1].ends_with("its users were started again"), "{errors:?}");
        assert_eq!(edit(&nodes, old, |node| (node.containers["db"].runs, node.used.len())), (true, 2));
        assert!(edit(&nodes, new, |node| node.containers.is_empty() && node.left.is_empty()));
    }
}

#[test]
fn no_service_starts_on_a_folder_that_can_lack_writes_unless_it_is_left() {
    type Prepare = fn(&mut Node, &mut Node, &str);
    let cases: [(Prepare, &str); 5] = [
        (
            |_, new, path| _ = new.copies.insert(path.into(), (CopyState::Partial, String::new())),
            "an incomplete copy",
        ),
        (
            |_, new, path| _ = new.copies.insert(path.into(), (CopyState::Stale, String::new())),
            "has moved to another node",
        ),
        (|_, new, path| _ = new.left.insert(line(path)), "never compared"),
        (
            |old, _, path| _ = old.copies.insert(path.into(), (CopyState::Stale, String::new())),
            "no longer has the copy",
        ),
        (
            |old, new, path| {
                old.copies.insert(path.into(), (CopyState::Unfinished, String::new()));
                old.used.insert(line(path));
                new.used.insert(line(path));
            },
            "could run on both nodes",
        ),
    ];
    for (prepare, reason) in cases {
        let nodes = with_db_on(1);
        let mut old = edit(&nodes, 1, std::mem::take);
        old.used.clear();
        edit(&nodes, 2, |new| FOLDERS.iter().for_each(|path| prepare(&mut old, new, path)));
        edit(&nodes, 1, |node| *node = old);
        let (outcome, plan) = deploy(&nodes, &on(2), &moving());
        assert!(
            outcome.result.is_none() && plan.contains(reason) && plan.contains("add: --leave db"),
            "{plan}"
        );
        let leaving = Options { leave: vec!["db".to_owned()], ..moving() };
        assert_eq!(deploy(&nodes, &on(2), &leaving).0.result, Some(Ok(())), "{reason}");
    }
}

#[test]
fn a_failure_after_the_copy_does_not_advise_a_rollback() {
    let mut advice = Vec::new();
    for count in 0.. {
        let nodes = with_db_on(2);
        locked(&nodes.0).fails_after = Some(count);
        let outcome = deploy(&nodes, &on(1), &moving()).0;
        if outcome.result == Some(Ok(())) {
            break;
        }
        let has_moved = edit(&nodes, 2, |node| node.used.len() + node.left.len() < 2);
        assert_eq!(outcome.can_roll_back(), !has_moved, "{count}");
        advice.push(outcome.can_roll_back());
    }
    assert!(advice.contains(&true) && advice.contains(&false));
}

fn site(services: &str) -> Version {
    version_of(format!(
        "name: site
network: {{name: lan, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes: {{n: {{count: 4, first-address: 10.0.1.1, os: debian-13, engine: docker-29}}}}
services: {{{services}}}"
    ))
}

fn db(nodes: &str) -> Version {
    site(&format!("db: {{image: 'db:1', placement: [{nodes}], volumes: '/srv/rows:/rows'}}"))
}

/// Returns the last byte of the address at which the contents of a node's folder were created.
fn origin(nodes: &Simulation, node: u8) -> Option<u8> {
    edit(nodes, node, |node| node.disk.get("/srv/rows").map(|address| address.octets()[3]))
}

/// Interrupts a move at each of its changes, and finishes it with the same command.
fn interrupt_everywhere(
    prepare: impl Fn() -> Simulation,
    version: &Version,
    check: impl Fn(&Simulation, usize),
) {
    for count in 0.. {
        let nodes = prepare();
        locked(&nodes.0).fails_after = Some(count);
        if deploy(&nodes, version, &moving()).0.result == Some(Ok(())) {
            break;
        }
        locked(&nodes.0).fails_after = None;
        let (outcome, plan) =
            deploy(&nodes, version, &Options { interrupt: vec!["db".to_owned()], ..moving() });
        assert_eq!(outcome.result, Some(Ok(())), "{count}\n{plan}");
        check(&nodes, count);
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn each_replica_keeps_its_own_data() {
    let (old, new) = (db("n-1, n-2"), db("n-3, n-4"));
    let prepare = || {
        let nodes = Simulation::default();
        deploy(&nodes, &old, &options());
        nodes
    };
    interrupt_everywhere(prepare, &new, |nodes, count| {
        assert_eq!([origin(nodes, 3), origin(nodes, 4)], [Some(1), Some(2)], "{count}");
    });
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn an_abandoned_copy_replaces_no_newer_data() {
    let old = db("n-1");
    let prepare = || {
        let nodes = Simulation::default();
        deploy(&nodes, &old, &options());
        edit(&nodes, 2, |node| {
            node.left.insert(line("/srv/rows"));
            node.copies.insert("/srv/rows".to_owned(), (CopyState::Complete, "0".to_owned()));
            node.disk.insert("/srv/rows".to_owned(), Ipv4Addr::UNSPECIFIED);
        });
        nodes
    };
    interrupt_everywhere(prepare, &db("n-3"), |nodes, count| {
        assert_eq!(origin(nodes, 3), Some(1), "{count}");
    });
}

#[test]
fn a_folder_that_a_job_shares_with_its_service_is_copied_once() {
    let on = |node: u8| {
        let both = format!("image: 'db:{node}', placement: n-{node}, volumes: '/srv/rows:/rows'");
        site(&format!("migrate: {{{both}, job: true}}, db: {{{both}, after: migrate}}"))
    };
    let nodes = Simulation::default();
    deploy(&nodes, &on(1), &options());
    let both = Options { moves: ["db", "migrate"].map(str::to_owned).into(), ..options() };
    let (outcome, plan) = deploy(&nodes, &on(2), &both);
    assert_eq!((outcome.result, locked(&nodes.0).copies), (Some(Ok(())), 1), "{plan}");
}

/// The dump would reach no server, and the new node would then start an empty one.
#[test]
fn a_dump_is_not_restored_while_the_file_moves_its_server() {
    let postgres_on = |node: u8| {
        version_of(format!(
            "name: site
network: {{name: lan, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes: {{n: {{count: 2, first-address: 10.0.1.1, os: debian-13, engine: docker-29}}}}
backups: {{to: /backups}}
services: {{db: {{unit: postgresql, product: postgresql, placement: n-{node}, data: /var/lib/postgresql, backup: '@daily'}}}}"
        ))
    };
    let installed = postgres_on(1);
    let files = installed.tree.iter().map(|(path, file)| (path.to_string(), file.contents.clone())).collect();
    let (request, options) = (&Request::Restore(Restore::new(["db"])), &options());
    for (node, is_refused) in [(1, false), (2, true)] {
        let version = postgres_on(node);
        let survey = &healthy::survey(&installed.topology, &files, &version);
        let input =
            PlanInput { topology: &version.topology, record: &version.record, request, options, survey };
        let obstacles = plan::make(input).plan.obstacles;
        let names_the_move =
            obstacles.iter().any(|obstacle| obstacle.reason.contains("runs on another node"));
        assert_eq!(names_the_move, is_refused, "{obstacles:?}");
    }
}
