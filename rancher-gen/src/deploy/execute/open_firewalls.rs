//! `deploy --open-firewalls`, for the time between `terraform apply` and the deployment.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use crate::deploy::history::Version;
use crate::deploy::locks::{self, holder};
use crate::deploy::request::Options;
use crate::deploy::survey::{Machine, identity};
use crate::error::{Error, ErrorKind};
use crate::exit::Exit;
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::installation::OpenFirewall;
use crate::remote::protocol::reports::{Inspection, TakeLock};
use crate::remote::{Announced, Bundle, Connection, Host, Installer, Nodes, on_all};

/// Lets the firewall of each running node also allow what the version allows. The next deployment removes the
/// old rules. Returns the number of these nodes.
pub(in crate::deploy) fn open(
    connection: &dyn Connection,
    version: &Version,
    options: &Options,
    notice: &(dyn Fn(&str) + Sync),
) -> Result<usize, Error> {
    let installer = Installer::new(connection, Some(holder::own()), Vec::new());
    let nodes = Announced::new(&installer, notice);
    let machines = claim_machines(&nodes, version, options);
    let mut problems: Vec<String> =
        identity::other_clusters(&machines, options).iter().map(ToString::to_string).collect();
    problems.extend(failed_claims(connection, &machines));

    let mut held = Vec::new();
    let mut installed = Vec::new();
    for machine in &machines {
        if machine.takes_part() {
            held.push(&machine.host);
        }
        if machine.problem.is_none() && machine.state.installed {
            installed.push(&machine.host);
        }
    }
    // The locks have to be released after a problem too.
    locks::holding(&installer, notice, &held, || {
        if problems.is_empty() {
            problems = open_on(&nodes, &installed);
        }
    });
    if problems.is_empty() { Ok(installed.len()) } else { Err(not_open(&problems)) }
}

/// Takes the locks, brings the files of the version, and checks that the machines are the right ones.
fn claim_machines(nodes: &dyn Nodes, version: &Version, options: &Options) -> Vec<Machine> {
    let mut machines = on_all(&Host::all(&version.topology, &options.skip), |host| {
        let request = TakeLock { bundle: Bundle::of(&version.tree, host) };
        let answer = locks::first_call(nodes, host, &request, options.take_lock);
        Machine::new(host.clone(), None, answer.map(Inspection::from))
    });
    identity::compare_with_file(&version.topology, Some(&version.record.topology), &mut machines);
    identity::compare_ids(&mut machines, None);
    machines
}

/// Returns the problems of the machines. A new node need not answer yet.
fn failed_claims(connection: &dyn Connection, machines: &[Machine]) -> Vec<String> {
    let records = machines.iter().filter_map(|machine| machine.state.cluster.as_ref());
    let recorded: BTreeSet<&Ipv4Addr> = records.flat_map(|record| record.nodes.values()).collect();
    let is_new = |host: &Host| match connection.systems_manager() {
        Some(manager) => !manager.has(host.address),
        None => !recorded.is_empty() && !recorded.contains(&host.address),
    };
    let mut problems = Vec::new();
    for machine in machines {
        match &machine.problem {
            None => {}
            Some(Problem::Unreachable(_)) if is_new(&machine.host) => {}
            Some(problem) => problems.push(problem.of(&machine.host.name)),
        }
    }
    problems
}

/// Opens the firewalls of these nodes, and returns the problems.
fn open_on(nodes: &dyn Nodes, hosts: &[&Host]) -> Vec<String> {
    let results =
        on_all(hosts, |host| nodes.ask(host, &OpenFirewall).map_err(|problem| problem.of(&host.name)));
    results.into_iter().filter_map(Result::err).collect()
}

fn not_open(problems: &[String]) -> Error {
    let mut error =
        Error::said(Exit::No, "the firewalls are not open on all nodes").with_kind(ErrorKind::NodeFailed);
    for line in problems.iter().flat_map(|problem| problem.lines()) {
        error = error.and(line);
    }
    error.and("correct the cause, or leave a node out with --skip")
}
