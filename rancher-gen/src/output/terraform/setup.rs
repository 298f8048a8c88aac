//! Nodes that install themselves: a bucket with their files, their role, user data, and the scripts for later updates.
//!
//! `setup.tf` reads the nodes' rendered folders when Terraform runs. It stays valid without them, because people also render
//! or copy the folder `terraform` alone.
//!
//! Its plan then fails. The templates are in `templates/setup/`.

use std::collections::BTreeMap;

use ipnet::Ipv4Net;
use rancher_topology::document::Deploy;
use rancher_topology::policy::reaches_systems_manager;
use rancher_topology::scalar::Name;
use rancher_topology::topology::partition;
use rancher_topology::{Topology, rollout};
use serde::Serialize;

use super::database_clients::Clients;
use super::digests::{self, Digests};
use super::label::label;
use crate::output::{Context, RenderError, Rendering, ansible, compose, has_ending, install, needs_deploy};
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};
use crate::tree::Mode;

#[derive(Serialize)]
struct Setup<'t> {
    topology: &'t str,
    bucket_prefix: String,
    kms_key: Option<String>,
    environment: Option<&'t str>,
    region: &'t str,
    net: super::existing::Network,
    /// The beginning of a parameter's ARN.
    parameters: String,
    nodes: Vec<Node>,
    readers: Vec<Readers>,
    clients: Clients,
    pools: Vec<Raw>,
    /// True if a pool has a role of its own.
    pool_roles: bool,
    load_balancers: Vec<LoadBalancer>,
    needs_deploy: Option<String>,
    /// The addresses of the servers of Kubernetes, if they run etcd.
    etcd_servers: Vec<String>,
    script: Raw,
    /// The addresses of all resources, which the description of the apply waits for.
    resources: Vec<Raw>,
}

#[derive(Serialize)]
struct Script<'t> {
    region: &'t str,
    /// The URL of the folder with the packages of the agent.
    agent: String,
}

#[derive(Serialize)]
struct Node {
    name: String,
    address: String,
    secrets: Vec<Name>,
    services: Vec<String>,
    renamed: Vec<(String, String)>,
    peers: Vec<String>,
    /// A passive member fails the health check of its load balancer on purpose.
    may_be_passive: bool,
}

/// Secrets that the same nodes read.
#[derive(Serialize)]
struct Readers {
    secrets: Vec<String>,
    nodes: Vec<String>,
}

#[derive(Serialize)]
struct LoadBalancer {
    /// The key and the name of a target group.
    group: Option<(String, String)>,
    drain_timeout: u64,
    label: Raw,
    nodes: Vec<String>,
}

/// Returns the places where nodes are registered: a classic load balancer, or each target group of another kind.
fn registrations(
    topology: &Topology,
    balancer: &rancher_topology::topology::LoadBalancer,
) -> Vec<LoadBalancer> {
    let row = |group, nodes: &[rancher_topology::topology::NodeId]| LoadBalancer {
        group,
        drain_timeout: balancer.drain_timeout.milliseconds / 1_000,
        label: label(&balancer.name),
        nodes: nodes.iter().map(|id| topology[*id].name.to_string()).collect(),
    };
    if !balancer.kind.is_v2() {
        return vec![row(None, &balancer.targets)];
    }
    balancer
        .target_groups()
        .map(|own| row(Some((own.key(), format!("{}:{}", balancer.name, own.key()))), &own.targets))
        .collect()
}

/// Returns the start of the bucket's name. A policy needs it, because S3 ignores a bucket's tags by default.
pub(super) fn bucket_prefix(topology: &str, environment: Option<&str>) -> String {
    let owner = format!("{topology}/{}", environment.unwrap_or_default());
    format!("rancher-gen-{:.10}-", crate::tree::digest(owner.as_bytes()))
}

pub(super) fn is_rendered(topology: &Topology) -> bool {
    *topology.deploy == Deploy::SystemsManager && !topology.nodes.is_empty()
}

/// Returns setup.sh, which installs the agent and the AWS CLI.
pub(super) fn script(cx: &Context<'_>, region: &str) -> Result<String, RenderError> {
    // Source: AWS Systems Manager User Guide, "Verifying the signature of SSM Agent".
    let agent = format!("https://s3.{region}.{}/amazon-ssm-{region}/latest", partition(region).1);
    Ok(cx.templates.render("setup/setup.sh.j2", &Script { region, agent })?)
}

pub(super) fn render(cx: &Context<'_>, region: &str, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    if !is_rendered(topology) {
        return Ok(());
    }
    let (partition, _) = partition(region);
    let script = script(cx, region)?;
    let heredoc = script.replace("${", "$${").replace("%{", "%%{");
    let peers = rollout::peers(topology);
    let nodes = rollout::order(topology).into_iter().map(|id| Node {
        name: topology[id].name.to_string(),
        address: topology[id].address.to_string(),
        secrets: compose::secrets(topology, id),
        services: topology
            .instances_on(id)
            .iter()
            .map(|one| topology[topology[*one].service].name.to_string())
            .collect(),
        renamed: compose::renamed_containers(topology, id),
        may_be_passive: topology
            .instances_on(id)
            .iter()
            .any(|one| *topology[topology[*one].service].active_passive),
        peers: peers.get(&id).into_iter().flatten().map(|peer| topology[*peer].name.to_string()).collect(),
    });
    let data = topology.node_ids().flat_map(|id| {
        install::data(topology, id).map(move |line| format!("{}\t{line}\n", topology[id].address))
    });
    let load_balancers =
        topology.load_balancers.iter().flat_map(|balancer| registrations(topology, balancer));
    let clients = Clients::of(topology, region, partition, out);
    let mut view = Setup {
        topology: topology.name.as_str(),
        bucket_prefix: bucket_prefix(&topology.name, topology.environment.as_deref()),
        kms_key: super::kms_key(topology),
        environment: topology.environment.as_deref(),
        region,
        net: super::existing::network(topology)?,
        parameters: format!("arn:{partition}:ssm:{region}:*:parameter"),
        nodes: Vec::new(),
        readers: readers(topology, clients.policy_length(), out),
        clients,
        pool_roles: topology.pools.iter().any(|pool| pool.access.is_some()),
        pools: topology.pools.iter().map(|pool| label(&pool.name)).collect(),
        load_balancers: load_balancers.collect(),
        needs_deploy: None,
        resources: Vec::new(),
        etcd_servers: (topology.kubernetes.iter().filter(|own| !own.has_datastore))
            .flat_map(|own| own.servers.iter().map(|node| topology[*node].address.to_string()))
            .collect(),
        script: Raw::quoted(Format::Hcl, &[Piece::Checked(&heredoc)])?,
    };
    if !view.clients.is_empty() {
        out.template(cx, "terraform/setup-databases.tf", "setup/databases.tf.j2", &view)?;
    }
    // The view lacks what a release may change, until the digests are taken.
    let bare = cx.templates.render("setup/setup.tf.j2", &view)?;
    let others = out.tree.below("terraform/").filter(|(path, _)| has_ending(path.as_str(), "tf"));
    let mut files: Vec<_> = others.map(|(path, file)| (path.as_str(), &*file.contents)).collect();
    files.push(("terraform/setup.tf", &bare));
    let digests = Digests::new(topology, &files);
    view.resources = files.iter().flat_map(|(_, text)| resources(text)).collect::<Result<_, _>>()?;
    (view.nodes, view.needs_deploy) = (nodes.collect(), needs_deploy(topology));
    out.template(cx, "terraform/setup.tf", "setup/setup.tf.j2", &view)?;
    out.file(digests::PATH, format!("{:#}\n", serde_json::json!(digests)), Mode::Plain)?;
    out.file("terraform/setup.sh", script, Mode::Executable)?;
    out.file("terraform/node.sh", cx.templates.render("setup/node.sh.j2", &view)?, Mode::Executable)?;
    out.file("terraform/update.py", cx.shared("setup/update.py.j2")?, Mode::Executable)?;
    out.file("terraform/decisions.py", cx.shared(ansible::DECISIONS)?, Mode::Plain)?;
    out.file("terraform/data", data.collect::<String>(), Mode::Plain)?;
    note_obstacles(cx, out);
    Ok(())
}

/// Returns the addresses of the resources in a rendered file, except the description itself.
fn resources(text: &str) -> impl Iterator<Item = Result<Raw, Unquotable>> {
    text.lines()
        .filter_map(|line| {
            Some(line.strip_prefix("resource \"")?.split_once("\" {")?.0.replace("\" \"", "."))
        })
        .filter(|address| address != "aws_s3_object.applied")
        .map(|address| Raw::quoted(Format::Hcl, &[Piece::Checked(&address)]))
}

/// The characters that statements about secrets may take in the policies of a role.
pub(super) const ROOM: usize = 9_000;
/// The characters of a parameter's ARN, without the name of the secret.
pub(super) const ARN: usize = 130;
/// The characters of an address range in a policy.
pub(super) const RANGE: usize = 21;

/// Returns the secrets, grouped by the nodes that need them.
///
/// The inline policies of a role can have 10,240 characters. If the groups do not fit, all nodes may read all secrets.
fn readers(topology: &Topology, taken: usize, out: &mut Rendering) -> Vec<Readers> {
    const STATEMENT: usize = 220;
    const KEY_STATEMENT: usize = 300;

    let taken = if topology.network.kms_key.is_some() { taken + KEY_STATEMENT } else { taken };
    let mut nodes_of: BTreeMap<Name, Vec<Ipv4Net>> = BTreeMap::new();
    for id in topology.node_ids() {
        for secret in compose::secrets(topology, id) {
            nodes_of.entry(secret).or_default().push(topology[id].address.into());
        }
    }
    let mut groups: BTreeMap<Vec<Ipv4Net>, Vec<String>> = BTreeMap::new();
    for (secret, nodes) in nodes_of {
        groups.entry(Ipv4Net::aggregate(&nodes)).or_default().push(secret.to_string());
    }
    let lengths = groups.iter().map(|(nodes, secrets)| {
        STATEMENT + RANGE * nodes.len() + secrets.iter().map(|name| ARN + name.len()).sum::<usize>()
    });
    if taken + lengths.sum::<usize>() > ROOM {
        out.note("terraform: every node may read every secret of the topology, because a policy of IAM cannot list so many");
        groups = BTreeMap::from([(vec![topology.network.cidr], vec!["*".to_owned()])]);
    }
    let row = |(nodes, secrets): (Vec<Ipv4Net>, _)| Readers {
        secrets,
        nodes: nodes.iter().map(ToString::to_string).collect(),
    };
    groups.into_iter().map(row).collect()
}

/// Names the pools whose first boot needs something that Terraform does not create.
fn note_obstacles(cx: &Context<'_>, out: &mut Rendering) {
    for id in cx.topology.pool_ids() {
        let pool = &cx.topology[id];
        if !reaches_systems_manager(cx.topology, cx.policy, id) {
            out.note(format!(
                "terraform: the nodes of `{}` need HTTPS to the internet to install themselves. Give them a public address \
                 or a NAT gateway, and allow 443/tcp outbound; or write `deploy: ssh`",
                pool.name
            ));
        }
        if pool.has_docker() && !pool.engine.has_compose_plugin() {
            out.note(format!(
                "terraform: nodes cannot install Docker {} themselves. Name an image that has it in the variable `image_ids`",
                pool.engine.version
            ));
        }
    }
}
