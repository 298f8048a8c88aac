//! `deploy --open-firewalls`, for the time between `terraform apply` and the deployment.

use std::collections::BTreeSet;

use crate::exit::Exit;
use rancher_topology::collections::CollectBTree as _;

use super::machine::Machine;
use super::options::Options;
use super::version::Version;
use super::{holder, identity, locks};
use crate::error::Error;
use crate::remote::{Action, Announced, Bundle, Connection, Host, Installer, Nodes as _, Problem, on_all};

/// Lets the firewall of each running node also allow what the version allows. The next deployment removes the old rules.
/// Returns the number of these nodes.
pub(super) fn open(
    connection: &dyn Connection,
    version: &Version,
    options: &Options,
    notice: &(dyn Fn(&str) + Sync),
) -> Result<usize, Error> {
    let installer = Installer::new(connection, Some(holder::own()), Vec::new());
    let (topology, nodes) = (&version.topology, Announced::new(&installer, notice));
    let hosts = Host::all(topology, &options.skip);
    let mut machines = on_all(&hosts, |host| {
        Machine::new(
            host.clone(),
            None,
            locks::first_call(&nodes, host, Action::Claim(&Bundle::of(&version.tree, host))),
        )
    });
    identity::compare_with_file(topology, Some(&version.record.topology), &mut machines);
    identity::compare_ids(&mut machines, None);
    let records = machines.iter().filter_map(|one| one.reply.cluster.as_ref());
    let recorded: BTreeSet<_> = records.flat_map(|record| record.nodes.values()).collect_btree();
    let is_new = |host: &Host| match connection.systems_manager() {
        Some(manager) => !manager.has(host.address),
        None => !recorded.is_empty() && !recorded.contains(&host.address),
    };
    let (mut held, mut installed) = (Vec::new(), Vec::new());
    let mut problems: Vec<String> =
        identity::obstacles(&machines, options).iter().map(ToString::to_string).collect();
    for machine @ Machine { host, reply, .. } in &machines {
        held.extend(machine.takes_part().then_some(host));
        match &machine.problem {
            None => installed.extend(reply.installed.then_some(host)),
            Some(Problem::Unreachable(_)) if is_new(host) => {}
            Some(problem) => problems.push(problem.of(&host.name)),
        }
    }
    locks::holding(&installer, notice, &held, || {
        if problems.is_empty() {
            let results = on_all(&installed, |host| {
                nodes.call(host, Action::Open).map_err(|problem| problem.of(&host.name))
            });
            problems.extend(results.into_iter().filter_map(Result::err));
        }
    });
    if !problems.is_empty() {
        let failure = Error::said(Exit::No, "the firewalls are not open on all nodes");
        let failure = problems.iter().flat_map(|text| text.lines()).fold(failure, Error::and);
        return Err(failure.and("correct the cause, or leave a node out with --skip"));
    }
    Ok(installed.len())
}
