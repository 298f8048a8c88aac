//! What do I do? The commands for a release, a rollback, a dead server and a restore, with the cluster's names.

use indexmap::{IndexMap, IndexSet};
use rancher_topology::Topology;
use rancher_topology::document::{Deploy, Provider, Scheme};
use rancher_topology::rollout::{DataNeed, data_need};
use rancher_topology::topology::{NodeId, Service, ServiceKind};
use serde::Serialize;

use super::alerts::{self, Alerts};
use super::data::stops_service;
use super::failures::any_of;
use super::{NodeClass, file_argument, is_behind_cdn, node_names};
use crate::answers::command::Command;
use crate::output::docs::many;
use crate::output::haproxy::is_http;
use crate::output::terraform::label::label;
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

#[derive(Serialize)]
pub(super) struct Runbook {
    status: Raw,
    usage: Raw,
    logs: Vec<Raw>,
    /// The command that prints the slow requests, if a proxy on the nodes serves HTTP.
    requests: Option<Raw>,
    history: Raw,
    deploy: Raw,
    rollback: Raw,
    rollback_to: Raw,
    restart: Raw,
    /// The URL before the links to the manual.
    repository: Raw,
    /// Two environments can have nodes and secrets of the same names, so these paths have the environment.
    secrets_file: Option<String>,
    environment: Option<Raw>,
    /// `true` if the state of Terraform belongs to the user's root module.
    is_module: bool,
    /// The proxies that visitors reach at their own addresses.
    proxies: String,
    has_acme: bool,
    has_placed_database: bool,
    /// The services that the file itself declares, by the source of their versions.
    built: String,
    pulled: String,
    installed: String,
    migrations: String,
    named_commands: Vec<Raw>,
    dead_servers: Vec<DeadServer>,
    skip: Option<Raw>,
    restores: Vec<Restore>,
    backup_count: usize,
    restore_all: Option<Raw>,
    /// The command that rebuilds a database with `placement` from its last member.
    rebuild: Raw,
    alerts: Option<Alerts>,
}

/// Nodes with the same way back.
#[derive(Serialize)]
struct DeadServer {
    nodes: String,
    /// On AWS, the name of their pool in Terraform.
    resource: Option<Raw>,
    recovery: Recovery,
    command: Raw,
}

/// The services with data on a node, by the source of that data for an empty machine.
#[derive(Serialize, PartialEq, Eq, Hash)]
struct Recovery {
    restored: Vec<String>,
    copied: Vec<String>,
    /// They can only start empty. That is the reader's decision, so the command does not have `--leave`.
    abandoned: Vec<String>,
}

#[derive(Serialize)]
struct Restore {
    service: String,
    list: Raw,
    newest: Raw,
    /// The end of an archive still has the mistake that the reader wants to undo.
    at_time: Option<Raw>,
    beside: Raw,
    undo: Raw,
    back_up: Raw,
    stops_service: bool,
}

/// Writes commands for a block of code.
struct Lines {
    file: String,
    /// The file with the secrets for an empty machine, if it needs any.
    secrets_file: Option<String>,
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
        match &self.secrets_file {
            Some(file) => self.of(subcommand, &[words, &["--secrets", file]].concat()),
            None => self.of(subcommand, words),
        }
    }
}

fn web_proxy(topology: &Topology) -> Option<&str> {
    let (_, haproxy) = topology.haproxies().find(|(id, _)| topology[*id].listeners.iter().any(is_http))?;
    Some(&topology[haproxy.services[0]].name)
}

pub(super) fn page(topology: &Topology, classes: &[NodeClass]) -> Result<Runbook, Unquotable> {
    let has_build_secrets =
        topology.services.iter().filter_map(|service| service.build()).any(|build| !build.secrets.is_empty());
    let has_node_secrets = *topology.deploy != Deploy::SystemsManager
        && (topology.alerts.is_some()
            || topology.services.iter().any(|service| service.secrets().next().is_some()));
    let secrets_file = format!("{}.env", topology.environment.as_deref().unwrap_or("secrets"));
    let lines = Lines {
        file: file_argument(topology),
        secrets_file: if has_build_secrets || has_node_secrets { Some(secrets_file) } else { None },
    };

    let services = written_services(topology);
    let names = |is_meant: fn(&Service) -> bool| {
        many::some(services.iter().filter(|service| is_meant(service)).map(|service| &service.name))
    };
    let servers = services.iter().filter(|service| !service.is_job()).map(|service| &service.name);
    let databases = topology.database_clusters.iter().map(|cluster| &cluster.name);
    let balancers = topology
        .services
        .iter()
        .filter(|service| service.kind == ServiceKind::Balancer)
        .map(|service| &service.name);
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
        usage: lines.of("status", &["--usage"])?,
        requests: web_proxy(topology).map(|name| lines.of("logs", &[name, "--since", "1h"])).transpose()?,
        logs: servers
            .chain(databases)
            .chain(balancers)
            .take(many::HANDFUL)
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
        restart: lines.of("restart", &["SERVICE"])?,
        repository: Raw::word(env!("CARGO_PKG_REPOSITORY")),
        is_module: topology.network.terraform_module,
        secrets_file: lines.secrets_file.clone(),
        environment: topology.environment.as_ref().map(Raw::name),
        proxies: node_names(topology, &proxies(topology)),
        has_acme: topology.acme.is_some(),
        has_placed_database: !topology.database_clusters.is_empty(),
        built: names(|service| service.build().is_some()),
        pulled: names(|service| service.is_container() && service.build().is_none()),
        installed: names(|service| !service.is_container()),
        migrations: names(Service::runs_once),
        named_commands,
        dead_servers: dead_servers(topology, classes, &lines)?,
        skip: if has_several_nodes { Some(lines.of("deploy", &["--skip", "NODE"])?) } else { None },
        restores: restores(topology, &lines)?,
        backup_count: saved.len(),
        restore_all: if has_several_nodes && !saved.is_empty() {
            Some(lines.with_secrets("restore", &newest_data(topology, &saved))?)
        } else {
            None
        },
        rebuild: lines.with_secrets("deploy", &["--accept", "lost-majority"])?,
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

/// A tunnel connects outwards, so nothing leads to the addresses of its proxies.
fn proxies(topology: &Topology) -> Vec<NodeId> {
    let mut nodes = Vec::new();
    for balancer in &topology.load_balancers {
        if is_behind_cdn(topology, balancer) || *balancer.scheme == Scheme::InternetFacing {
            nodes.extend(balancer.listening_nodes());
        }
    }
    nodes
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
        let words: Vec<&str> = recovery.restored.iter().map(String::as_str).collect();
        sections.push(DeadServer {
            nodes: any_of(topology, &nodes),
            resource: pool.map(|pool| label(&topology[pool].name)),
            command: lines.with_secrets(
                if recovery.restored.is_empty() { "deploy" } else { "restore" },
                &newest_data(topology, &words),
            )?,
            recovery,
        });
    }
    Ok(sections)
}

fn recovery(topology: &Topology, class: &NodeClass) -> Recovery {
    let node = class.nodes[0];
    let (mut restored, mut abandoned) = (IndexSet::new(), IndexSet::new());
    for loss in &class.damage.lost_data {
        for path in &loss.folders {
            match topology.backup_with(loss.id, node, path) {
                Some(backup) => restored.insert(topology[backup.service].name.to_string()),
                None => abandoned.insert(loss.service.clone()),
            };
        }
    }
    let services = topology.instances_on(node).iter().map(|instance| topology[*instance].service);
    let members = services.filter(|id| data_need(topology, *id) == DataNeed::AnyMember);
    Recovery {
        restored: restored.into_iter().collect(),
        abandoned: abandoned.into_iter().collect(),
        copied: members.map(|id| topology[id].name.to_string()).collect(),
    }
}

/// Returns the arguments with which `restore` loads the newest data of some services.
fn newest_data<'a>(topology: &Topology, services: &[&'a str]) -> Vec<&'a str> {
    let mut archived = topology.all_backups().iter().filter(|backup| backup.archive.is_some());
    let mut words = services.to_vec();
    if archived.any(|backup| services.contains(&topology[backup.service].name.as_str())) {
        words.extend(["--at", "latest"]);
    }
    words
}

fn restores(topology: &Topology, lines: &Lines) -> Result<Vec<Restore>, Unquotable> {
    let mut restores = Vec::new();
    for backup in topology.all_backups().iter().take(many::HANDFUL) {
        let service = topology[backup.service].name.as_str();
        let newest = newest_data(topology, &[service]);
        restores.push(Restore {
            service: service.to_owned(),
            list: lines.of("restore", &[&newest[..], &["--dry-run"]].concat())?,
            newest: lines.of("restore", &newest)?,
            at_time: if backup.archive.is_some() {
                Some(lines.of("restore", &[service, "--at", "TIME"])?)
            } else {
                None
            },
            beside: lines.of("restore", &[service, "--beside"])?,
            undo: lines.of("restore", &[service, "--undo"])?,
            stops_service: stops_service(backup),
            back_up: lines.of("run", &[&topology[backup.jobs[0]].name])?,
        });
    }
    Ok(restores)
}
