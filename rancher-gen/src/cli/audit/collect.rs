//! Audits a running node, for `status --audit`.

use std::collections::BTreeMap;

use crate::report::Source;
use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::host::Surroundings;
use super::{Answer, containers, host, units};
use crate::cli::instances::NEEDS_DOCKER;
use crate::cli::remote::{Connection, Host, Script};
use crate::cli::{Exit, Failure};

/// Starts the line with the name of a program, before its output.
const MARK: &str = "### rancher-gen: ";

/// Returns the audits of a node's firewall, containers and host processes. The outputs stay in memory, because
/// `docker inspect` prints secrets.
pub(in crate::cli) fn collect(
    connection: &dyn Connection,
    topology: &Topology,
    node: NodeId,
) -> Result<Vec<Answer>, Failure> {
    let own = Host::of(topology, node);
    let has_units = topology.alerts.is_some()
        || topology.wireguard.is_some()
        || topology.processes_on(node).next().is_some();
    let has_engine = topology.pool_of(node).has_docker();
    let inspect = format!(
        "{NEEDS_DOCKER}\nids=$(docker ps -aq); if [ -n \"$ids\" ]; then docker inspect $ids; else echo []; fi"
    );
    let programs = [
        Some(("iptables-save", "iptables-save")),
        Some(("ip6tables-save", "[ ! -e /proc/net/if_inet6 ] || ip6tables-save")),
        Some(("ipset save", "! command -v ipset >/dev/null || ipset save")),
        Some(("ip address", "ip address")),
        has_engine.then_some(("docker inspect", &inspect)),
        has_units.then_some(("systemctl show", "systemctl show --all '*.service' 'rancher-gen-alerts.*'")),
    ];
    let lines = programs.iter().flatten().map(|(name, command)| format!("echo '{MARK}{name}'\n{command}\n"));
    let script = lines.fold("set -e; PATH=$PATH:/usr/sbin:/sbin\n".to_owned(), |script, line| script + &line);
    let failed = |reason: &str| {
        Failure::said(Exit::No, format!("{} cannot be audited: {}", own.name, reason.trim_end()))
    };
    let output = connection.run(&own, &Script::new(script)).map_err(|reason| failed(&reason))?;
    if !output.succeeded {
        return Err(failed(&output.stderr));
    }
    let text = format!("\n{}", output.stdout);
    let mark = format!("\n{MARK}");
    let parts = text.split(&mark).map(|part| part.split_once('\n').unwrap_or((part, "")));
    let mut parts: BTreeMap<&str, Source> = parts
        .map(|(name, text)| {
            (name, Source { name: format!("{}: {name}", own.name), text: format!("{text}\n") })
        })
        .collect();
    let surroundings = Surroundings {
        family: None,
        interfaces: parts.remove("ip address"),
        ipset: parts.remove("ipset save"),
    };
    let mut answers = Vec::new();
    for name in ["iptables-save", "ip6tables-save"] {
        if let Some(rules) =
            parts.get(name).filter(|one| name == "iptables-save" || !one.text.trim().is_empty())
        {
            answers.push(host::audit(&surroundings, topology, node, rules)?);
        }
    }
    if let Some(source) = parts.get("docker inspect") {
        answers.push(containers::audit(topology, node, source)?);
    }
    if let Some(source) = parts.get("systemctl show") {
        answers.push(units::audit(topology, node, &source.name, &crate::read::systemctl::read(&source.text)));
    }
    Ok(answers)
}
