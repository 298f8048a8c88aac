//! What do I do? The commands for a release, a rollback, a dead server and a restore, with the cluster's names.

use indexmap::{IndexMap, IndexSet};
use rancher_topology::Topology;
use rancher_topology::document::{Deploy, Provider};
use rancher_topology::rollout::{DataNeed, data_need};
use rancher_topology::topology::{NodeId, Service, ServiceKind};
use serde::Serialize;

use super::alerts::{self, Alerts};
use super::{NodeClass, file_argument, node_names};
use crate::answers::command::Command;
use crate::answers::failure::data::backup_with;
use crate::output::docs::many;
use crate::output::terraform::label::label;
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

#[derive(Serialize)]
pub(super) struct Runbook {
    status: Raw,
    logs: Vec<Raw>,
    history: Raw,
    deploy: Raw,
    rollback: Raw,
    rollback_to: Raw,
    has_secrets_file: bool,
    /// The services that the file itself declares, by the source of their versions.
    built: String,
    pulled: String,
    installed: String,
    migrations: String,
    named_commands: Vec<Raw>,
    dead_servers: Vec<DeadServer>,
    skip: Option<Raw>,
    restores: Vec<Restore>,
    restore_all: Option<Raw>,
    alerts: Option<Alerts>,
}

#[derive(Serialize)]
struct DeadServer {
    nodes: String,
    /// The node that the commands name.
    example: Raw,
    /// On AWS, the name of its pool in Terraform.
    resource: Option<Raw>,
    recovery: Recovery,
    command: Raw,
}

/// The steps that depend on a node's services. Nodes share a section if these are equal.
#[derive(Serialize, PartialEq, Eq, Hash)]
struct Recovery {
    is_listed: bool,
    is_in_dns: bool,
    restored: Vec<String>,
    /// The services without a backup, which can only start empty.
    abandoned: Vec<String>,
    /// The members that get their data from the others.
    copied: Vec<String>,
}

#[derive(Serialize)]
struct Restore {
    service: String,
    list: Raw,
    newest: Raw,
    undo: Raw,
    back_up: Raw,
}

/// Writes commands for a block of code.
struct Lines {
    file: String,
    /// The option that brings the secrets to an empty machine, if it needs any.
    secrets: &'static [&'static str],
}

impl Lines {
    /// The words are names and literals, which cannot end the block.
    fn of(&self, subcommand: &str, words: &[&str]) -> Result<Raw, Unquotable> {
        Raw::quoted(
            Format::Markdown,
            &[Piece::Checked(&Command::new(subcommand).with(words).line(&self.file))],
        )
    }

    fn with_secrets(&self, subcommand: &str, words: &[&str]) -> Result<Raw, Unquotable> {
        self.of(subcommand, &[words, self.secrets].concat())
    }
}

pub(super) fn page(topology: &Topology, classes: &[NodeClass]) -> Result<Runbook, Unquotable> {
    let has_build_secrets =
        topology.services.iter().flat_map(|service| &service.build).any(|build| !build.secrets.is_empty());
    let has_node_secrets = *topology.deploy != Deploy::SystemsManager
        && (topology.alerts.is_some()
            || topology.services.iter().any(|service| service.secrets().next().is_some()));
    let has_secrets_file = has_build_secrets || has_node_secrets;
    let lines = Lines {
        file: file_argument(topology),
        secrets: if has_secrets_file { &["--secrets", "secrets.env"] } else { &[] },
    };

    let services = written_services(topology);
    let names = |is_meant: fn(&Service) -> bool| {
        many::some(services.iter().filter(|service| is_meant(service)).map(|service| &service.name))
    };
    let servers = services.iter().filter(|service| !service.is_job()).map(|service| &service.name);
    let databases = topology.database_clusters.iter().map(|cluster| &cluster.name);
    let mut named_commands = Vec::new();
    for service in &services {
        for (name, _) in &service.commands {
            named_commands.push(lines.of("run", &[&service.name, name])?);
        }
    }
    let saved: Vec<&str> =
        topology.all_backups().iter().map(|backup| topology[backup.service].name.as_str()).collect();
    let has_several_nodes = topology.nodes.len() > 1;
    Ok(Runbook {
        status: lines.of("status", &[])?,
        logs: servers
            .chain(databases)
            .take(3)
            .map(|name| lines.of("logs", &[name]))
            .collect::<Result<_, _>>()?,
        history: lines.of("history", &[])?,
        // The nodes keep their secrets, and a build needs its own each time.
        deploy: if has_build_secrets {
            lines.with_secrets("deploy", &[])?
        } else {
            lines.of("deploy", &[])?
        },
        rollback: lines.of("rollback", &[])?,
        rollback_to: lines.of("rollback", &["--to", "NUMBER"])?,
        has_secrets_file,
        built: names(|service| service.build.is_some()),
        pulled: names(|service| service.is_container() && service.build.is_none()),
        installed: names(|service| !service.is_container()),
        migrations: names(Service::runs_once),
        named_commands,
        dead_servers: dead_servers(topology, classes, &lines)?,
        skip: if has_several_nodes { Some(lines.of("deploy", &["--skip", "NODE"])?) } else { None },
        restores: restores(topology, &lines)?,
        restore_all: if has_several_nodes && !saved.is_empty() {
            Some(lines.with_secrets("restore", &saved)?)
        } else {
            None
        },
        alerts: alerts::of(topology),
    })
}

/// Leaves out the services that follow from other keys, such as `backup` and `kubernetes`.
fn written_services(topology: &Topology) -> Vec<&Service> {
    let is_derived = |id| {
        topology.is_of_kubernetes(id)
            || topology.is_backup_job(id)
            || topology.database_cluster_of(id).is_some()
    };
    let services = topology.service_ids().filter(|id| !is_derived(*id)).map(|id| &topology[id]);
    services.filter(|service| service.kind == ServiceKind::Declared).collect()
}

fn dead_servers(
    topology: &Topology,
    classes: &[NodeClass],
    lines: &Lines,
) -> Result<Vec<DeadServer>, Unquotable> {
    let mut groups: IndexMap<_, Vec<NodeId>> = IndexMap::new();
    for class in classes.iter().filter(|class| topology.kubernetes_on(class.nodes[0]).is_none()) {
        // Terraform's command names the pool.
        let pool = if *topology.network.provider == Provider::Aws {
            Some(topology[class.nodes[0]].pool)
        } else {
            None
        };
        groups.entry((recovery(topology, class), pool)).or_default().extend(&class.nodes);
    }
    let mut sections = Vec::new();
    for ((recovery, pool), nodes) in groups {
        let mut words: Vec<&str> = recovery.restored.iter().map(String::as_str).collect();
        words.extend(recovery.abandoned.iter().flat_map(|service| ["--leave", service]));
        sections.push(DeadServer {
            nodes: node_names(topology, &nodes),
            example: Raw::name(&topology[nodes[0]].name),
            resource: pool.map(|pool| label(&topology[pool].name)),
            command: lines
                .with_secrets(if recovery.restored.is_empty() { "deploy" } else { "restore" }, &words)?,
            recovery,
        });
    }
    Ok(sections)
}

fn recovery(topology: &Topology, class: &NodeClass) -> Recovery {
    let node = class.nodes[0];
    let (mut restored, mut abandoned) = (IndexSet::new(), IndexSet::new());
    for loss in &class.lost_data {
        for path in &loss.folders {
            match (backup_with(topology, loss.id, node, path), loss.hours) {
                (Some(backup), Some(_)) => restored.insert(topology[backup.service].name.to_string()),
                _ => abandoned.insert(loss.service.clone()),
            };
        }
    }
    let services = topology.instances_on(node).iter().map(|instance| topology[*instance].service);
    let members = services.filter(|id| data_need(topology, *id) == DataNeed::AnyMember);
    let mut balancers =
        topology.load_balancers.iter().filter(|balancer| balancer.listening_nodes().contains(&node));
    Recovery {
        is_listed: topology.pool_of(node).is_listed,
        is_in_dns: balancers.any(|balancer| {
            balancer
                .listeners
                .iter()
                .any(|listener| !listener.domains.is_empty() || !listener.rules.is_empty())
        }),
        restored: restored.into_iter().collect(),
        abandoned: abandoned.into_iter().collect(),
        copied: members.map(|id| topology[id].name.to_string()).collect(),
    }
}

fn restores(topology: &Topology, lines: &Lines) -> Result<Vec<Restore>, Unquotable> {
    let mut restores = Vec::new();
    for backup in topology.all_backups() {
        let service = topology[backup.service].name.as_str();
        restores.push(Restore {
            service: service.to_owned(),
            list: lines.of("restore", &[service, "--dry-run"])?,
            newest: lines.of("restore", &[service])?,
            undo: lines.of("restore", &[service, "--undo"])?,
            back_up: lines.of("run", &[&topology[backup.jobs[0]].name])?,
        });
    }
    Ok(restores)
}
