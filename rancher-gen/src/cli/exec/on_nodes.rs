//! Runs a command on a node, or on each node of a pool.

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::diagnostic::nearest;
use rancher_topology::topology::NodeId;

use super::{Args, pass_through, whole_input};
use crate::cli::instances::environment_check;
use crate::cli::{Failure, print, tell_failure};
use crate::exit::Exit;
use crate::remote::{Connection, Host, Script, quoted};

pub(super) enum Nodes<'t> {
    One(NodeId),
    Pool(&'t [NodeId]),
}

/// Returns the nodes that a word names, or `None` if it names a service.
pub(super) fn named<'t>(topology: &'t Topology, word: &str) -> Result<Option<Nodes<'t>>, Failure> {
    if let Some(name) = word.strip_prefix("node:") {
        return Ok(Some(Nodes::One(crate::find::node(name, topology)?)));
    }
    if let Some(name) = word.strip_prefix("pool:") {
        return Ok(Some(Nodes::Pool(&crate::find::pool(name, topology)?.nodes)));
    }
    if topology.service_named(word).is_some() {
        return Ok(None);
    }
    if let Some(node) = topology.node_named(word) {
        return Ok(Some(Nodes::One(node)));
    }
    if let Ok(pool) = crate::find::pool(word, topology) {
        return Ok(Some(Nodes::Pool(&pool.nodes)));
    }
    let services = topology.services.iter().map(|service| service.name.as_str());
    let nodes = topology.nodes.iter().map(|node| node.name.as_str());
    let pools = topology.pools.iter().map(|pool| pool.name.as_str());
    let advice = match nearest(word, services.chain(nodes).chain(pools)) {
        Some(near) => format!("did you mean `{near}`?"),
        None => "to list them: rancher-gen show FILE".to_owned(),
    };
    Err(Failure::said(Exit::Usage, format!("there is no service, node or pool called `{word}`")).and(advice))
}

/// Returns the exit code.
pub(super) fn run(topology: &Topology, nodes: &Nodes<'_>, args: &Args) -> Result<i32, Failure> {
    let not_a_service = || Failure::said(Exit::Usage, format!("{} is not a service", args.target));
    if let Some(node) = &args.node {
        return Err(
            not_a_service().and(format!("for one node, write `node:{node}` in its place, without --node"))
        );
    }
    if args.name.is_some() {
        return Err(not_a_service().and("write `--` before the command"));
    }
    let command = args.command.iter().map(|word| quoted(word)).join(" ");
    let connection = args.connection.open(&args.input, topology)?;
    match nodes {
        Nodes::One(node) => {
            let host = Host::of(topology, *node);
            pass_through(&*connection, &host, &environment_check(&host), &|_| command.clone(), Some(&command))
        }
        Nodes::Pool(nodes) => {
            let hosts: Vec<Host> = nodes.iter().map(|node| Host::of(topology, *node)).collect();
            run_in_pool(&*connection, &hosts, &command)
        }
    }
}

/// Stops at the first failure, because a command that breaks a node must not reach the rest of the pool.
fn run_in_pool(connection: &dyn Connection, hosts: &[Host], command: &str) -> Result<i32, Failure> {
    // If the first node used up the input, `tee` would empty its file on the others.
    let input = whole_input()?;
    let width = hosts.iter().map(|host| host.name.len()).max().unwrap_or(0);
    for (position, host) in hosts.iter().enumerate() {
        // The exit code 255 would look like a failed ssh connection.
        let script = Script::new(format!(
            "{}; (exec -- {command}) 2>&1 || {{ echo \"the command has exited with $?\" >&2; exit 1; }}",
            environment_check(host)
        ));
        let on_line = |line: &str| _ = print(&format!("{:<width$} | {line}\n", host.name));
        let reason = match connection.run(host, &Script { input: &input, on_line: &on_line, ..script }) {
            Ok(output) if output.succeeded => continue,
            Ok(output) => output.stderr,
            Err(reason) => reason,
        };
        let mut failure = Failure::said(Exit::No, format!("{}: {}", host.name, reason.trim_end()));
        let remaining = hosts[position + 1..].iter().map(|host| &host.name).join(", ");
        if !remaining.is_empty() {
            failure = failure.and(format!("it has not run on {remaining}"));
        }
        tell_failure(&failure);
        return Ok(1);
    }
    Ok(0)
}
