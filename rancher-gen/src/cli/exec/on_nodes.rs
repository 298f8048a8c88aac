//! Runs a command on a node, or on each node of a pool.

use std::io::{IsTerminal as _, Read as _};

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::diagnostic::nearest;
use rancher_topology::topology::NodeId;

use super::pass_through;
use crate::cli::instances::environment_check;
use crate::cli::{Failure, print, tell, tell_failure};
use crate::exit::Exit;
use crate::remote::{Connection, Host, Script, quoted};

/// Returns the nodes that a word names, or `None` if it is a service or only resembles one.
pub(super) fn named(topology: &Topology, word: &str) -> Result<Option<Vec<NodeId>>, Failure> {
    let pool = |name: &str| topology.pools.iter().find(|pool| pool.name.as_str() == name);
    let pool_names = || topology.pools.iter().map(|pool| pool.name.as_str());
    if let Some(name) = word.strip_prefix("node:") {
        return Ok(Some(vec![crate::find::node(name, topology)?]));
    }
    if let Some(name) = word.strip_prefix("pool:") {
        let failure = || {
            Failure::said(Exit::Usage, format!("there is no pool called `{name}`"))
                .and(format!("the pools are: {}", pool_names().join(", ")))
        };
        return Ok(Some(pool(name).ok_or_else(failure)?.nodes.clone()));
    }
    if topology.service_named(word).is_some() {
        return Ok(None);
    }
    if let Some(node) = topology.node_named(word) {
        return Ok(Some(vec![node]));
    }
    if let Some(pool) = pool(word) {
        return Ok(Some(pool.nodes.clone()));
    }
    let services = topology.services.iter().map(|service| service.name.as_str());
    let names = services.chain(topology.nodes.iter().map(|node| node.name.as_str())).chain(pool_names());
    let advice = match nearest(word, names) {
        Some(near) => format!("did you mean `{near}`?"),
        None => "rancher-gen show FILE lists them".to_owned(),
    };
    Err(Failure::said(Exit::Usage, format!("there is no service, node or pool called `{word}`")).and(advice))
}

/// Returns the exit code.
pub(super) fn run(
    connection: &dyn Connection,
    topology: &Topology,
    nodes: &[NodeId],
    command: &[String],
) -> Result<i32, Failure> {
    let hosts: Vec<Host> = nodes.iter().map(|node| Host::of(topology, *node)).collect();
    let command = command.iter().map(|word| quoted(word)).join(" ");
    if let [host] = &hosts[..] {
        return pass_through(
            connection,
            host,
            &environment_check(host),
            &|_| command.clone(),
            Some(&command),
        );
    }
    // Otherwise the first node would use up the input, and `tee` would empty its file on the others.
    let mut input = Vec::new();
    if !std::io::stdin().is_terminal() {
        std::io::stdin()
            .read_to_end(&mut input)
            .map_err(|error| Failure::io("the standard input", &error))?;
    }
    let width = hosts.iter().map(|host| host.name.len()).max().unwrap_or(0);
    // A command that breaks a node must not reach the rest of the pool.
    for (position, host) in hosts.iter().enumerate() {
        let labelled = |line: &str| format!("{:<width$} | {line}\n", host.name);
        let Err(reason) = run_labelled(connection, host, &command, &input, &labelled) else { continue };
        let mut failure = Failure::said(Exit::No, format!("{}: {reason}", host.name));
        let remaining = hosts[position + 1..].iter().map(|host| &host.name).join(", ");
        if !remaining.is_empty() {
            failure = failure.and(format!("the command has not run on {remaining}"));
        }
        tell_failure(&failure);
        return Ok(1);
    }
    Ok(0)
}

fn run_labelled(
    connection: &dyn Connection,
    host: &Host,
    command: &str,
    input: &[u8],
    labelled: &dyn Fn(&str) -> String,
) -> Result<(), String> {
    let script = Script::new(format!("{}; exec -- {command}", environment_check(host)));
    let on_line = |line: &str| _ = print(&labelled(line));
    let output = connection.run(host, &Script { input, on_line: &on_line, ..script })?;
    for line in output.stderr.lines() {
        tell(&labelled(line));
    }
    if output.succeeded { Ok(()) } else { Err("the command has failed".to_owned()) }
}
