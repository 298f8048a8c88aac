//! The files of a server or an agent of Kubernetes, and its settings for `install.sh`.
//!
//! `config.yaml` and the unit are files of the host process, and the scripts in `templates/node/kubernetes/` read `kubernetes.conf`. The
//! definition does not depend on the members, so a new node restarts no other. `output/docs/kubernetes.rs` has the runbooks.

use std::sync::Arc;

use indexmap::IndexMap;
use itertools::Itertools as _;
use rancher_topology::document::{Cni, IngressController};
use rancher_topology::scalar::Distribution;
use rancher_topology::topology::{InstanceId, Kubernetes, NodeId, Process, Topology, Wireguard};
use serde::Serialize;
use serde_json::{Value, json};

use crate::output::{Context, RenderError, Rendering, charts};
use crate::quote::Format;
use crate::template::{Piece, Raw};

/// The health timeout in seconds. A first start pulls the images of the control plane and of the network.
pub(super) const PATIENCE: u64 = 600;

const ADMISSION: &str = "/etc/rancher/rke2/rancher-gen-admission.yaml";

const CANAL: &str = "/var/lib/rancher/rke2/server/manifests/rancher-gen-canal.yaml";

const STOP_SCRIPT: &str = "/etc/rancher/rke2/rancher-gen-stop-children.sh";

const UNMANAGED: &str = "/etc/NetworkManager/conf.d/rancher-gen-kubernetes.conf";

#[derive(Serialize)]
struct View<'t> {
    node: &'t str,
    process: &'t str,
    program: &'static str,
    version: String,
    role: &'static str,
    cni: &'static str,
    api: String,
    /// `None` on a server with a datastore, which needs no other server.
    join: Option<String>,
    /// The servers to choose from, if no address leads to one that is ready.
    entrances: String,
    has_etcd: bool,
    peers: String,
    fixed: Vec<String>,
    cis: bool,
    stop_script: Option<&'static str>,
    air_gap: Option<&'t str>,
    registry: Option<&'t str>,
    checksums: Vec<String>,
    config: Vec<(Raw, Raw)>,
}

/// A file of the process.
pub(super) struct File {
    pub(super) path: String,
    pub(super) text: Arc<str>,
    /// The text whose change restarts the process.
    pub(super) written: Option<Arc<str>>,
}

/// Returns the cluster if the instance is one of its servers or agents.
fn cluster_of(topology: &Topology, instance: InstanceId) -> Option<&Kubernetes> {
    let service = topology[instance].service;
    topology
        .kubernetes
        .as_ref()
        .filter(|own| own.server_service == service || own.agent_service == Some(service))
}

/// Renders `kubernetes.conf`, and returns the files of the process.
pub(super) fn render(
    cx: &Context<'_>,
    instance: InstanceId,
    process: &Process,
    out: &mut Rendering,
) -> Result<Vec<File>, RenderError> {
    let (topology, node) = (cx.topology, cx.topology[instance].node);
    let Some(cluster) = cluster_of(topology, instance) else { return Ok(Vec::new()) };
    // Only the limit of the bucket depends on the number of servers, and a new server must not restart the others.
    let alone = view(topology, cluster, instance, 1)?;
    let view = view(topology, cluster, instance, cluster.servers.len())?;
    out.template(
        cx,
        &format!("nodes/{}/kubernetes.conf", view.node),
        "kubernetes/kubernetes.conf.j2",
        &view,
    )?;
    let configures_canal =
        topology.wireguard.is_some() && *cluster.cni == Cni::Canal && cluster.is_server(node);
    let files = [
        (format!("/etc/rancher/{}/config.yaml", view.program), "kubernetes/config.yaml.j2", true),
        (format!("/etc/systemd/system/{}", process.unit), "kubernetes/unit.service.j2", true),
        (ADMISSION.to_owned(), "kubernetes/admission.yaml.j2", cluster.cis && cluster.is_server(node)),
        (STOP_SCRIPT.to_owned(), "kubernetes/stop-children.sh.j2", view.stop_script.is_some()),
        (CANAL.to_owned(), "kubernetes/canal.yaml.j2", configures_canal),
    ];
    let mut all = Vec::new();
    for (path, template, _) in files.into_iter().filter(|(.., is_needed)| *is_needed) {
        let written = Some(cx.templates.render(template, &alone)?.into());
        all.push(File { path, text: cx.templates.render(template, &view)?.into(), written });
    }
    // All other systems, also unknown ones, can have NetworkManager and SELinux.
    let platform = topology.pool_of(node).platform();
    if !platform.docker_repository.is_some_and(|url| url.ends_with("/debian") || url.ends_with("/ubuntu")) {
        let text: Arc<str> = cx.templates.render("kubernetes/network-manager.conf.j2", &view)?.into();
        // Installed definitions include this file only on version 10 of the Red Hat family. Adding it elsewhere would restart the process.
        let written = platform.kernel_modules.map(|_| Arc::clone(&text));
        all.push(File { path: UNMANAGED.to_owned(), text, written });
        let policies =
            [(*cluster.cni == Cni::Calico).then_some("calico"), view.air_gap.map(|_| view.program)];
        for name in policies.into_iter().flatten() {
            out.note(format!(
                "kubernetes: with SELinux, the image of the nodes needs the package {name}-selinux"
            ));
        }
    }
    Ok(all)
}

fn view<'t>(
    topology: &'t Topology,
    cluster: &'t Kubernetes,
    instance: InstanceId,
    servers: usize,
) -> Result<View<'t>, RenderError> {
    let node = topology[instance].node;
    let is_server = cluster.is_server(node);
    let (program, role) = (cluster.distribution.as_str(), if is_server { "server" } else { "agent" });
    let mut peers =
        cluster.servers.iter().filter(|peer| **peer != node).map(|peer| topology[*peer].address.to_string());
    let mut fixed = vec![format!("role: {program} {role}"), format!("name: {}", topology[node].name)];
    if is_server {
        fixed.extend([
            format!("pod network: {}", cluster.pod_network.value),
            format!("service network: {}", cluster.service_network.value),
            format!("network plug-in: {}", cluster.cni.as_str()),
            format!("datastore: {}", if cluster.has_datastore { "a database" } else { "etcd" }),
        ]);
    }
    let checked = |text: &str| Raw::quoted(Format::Yaml, &[Piece::Checked(text)]);
    let config = config(topology, cluster, node, servers)
        .into_iter()
        .map(|(key, value)| Ok((checked(key)?, checked(&charts::inline(&value)?)?)));
    Ok(View {
        node: &topology[node].name,
        process: &topology[topology[instance].service].name,
        program,
        version: cluster.version.to_string(),
        role,
        cni: cluster.cni.as_str(),
        api: cluster.api_url(),
        join: (!is_server || !cluster.has_datastore).then(|| cluster.join_url()),
        entrances: entrances(topology, cluster, node).join(" "),
        has_etcd: is_server && !cluster.has_datastore,
        peers: peers.join(" "),
        fixed,
        cis: cluster.cis,
        stop_script: (program == "rke2").then_some(STOP_SCRIPT),
        air_gap: cluster.air_gap.as_ref().map(|own| own.folder.as_str()),
        registry: cluster.air_gap.as_ref().and_then(|own| own.registry.as_deref()),
        checksums: cluster.checksums.iter().map(|(name, sum)| format!("{sum} {name}")).collect(),
        config: config.collect::<Result<_, RenderError>>()?,
    })
}

/// A DNS name also leads to servers that are dead or still empty, and to addresses outside a mesh. So nodes do not join there.
fn entrances(topology: &Topology, cluster: &Kubernetes, node: NodeId) -> Vec<String> {
    let servers = topology[cluster.address].listening_nodes();
    let others = servers.iter().filter(|server| **server != node || servers.len() == 1);
    others.map(|server| topology[*server].address.to_string()).collect()
}

/// Returns the keys of `config.yaml`. None of them lists members, so a new node restarts no other.
fn config<'t>(
    topology: &Topology,
    cluster: &'t Kubernetes,
    node: NodeId,
    servers: usize,
) -> IndexMap<&'t str, Value> {
    let address = topology[node].address.to_string();
    let mut keys =
        IndexMap::from([("node-name", json!(topology[node].name.as_str())), ("node-ip", json!([address]))]);
    keys.extend(cluster.cis.then(|| ("profile", json!("cis"))));
    if topology.wireguard.is_some() && cluster.distribution == Distribution::K3s {
        keys.insert("flannel-iface", json!(Wireguard::INTERFACE));
    }
    let written = if cluster.is_server(node) {
        keys.insert("advertise-address", json!(address));
        keys.extend(server_keys(topology, cluster, servers));
        &cluster.server_config
    } else {
        &cluster.agent_config
    };
    for (key, value) in written {
        match (keys.get_mut(key.as_str()), value) {
            (Some(Value::Array(own)), Value::Array(more)) => own.extend(more.iter().cloned()),
            (Some(Value::Array(own)), _) => own.push(value.clone()),
            _ => drop(keys.insert(key, value.clone())),
        }
    }
    keys
}

/// Returns the keys that all servers share.
fn server_keys(topology: &Topology, cluster: &Kubernetes, servers: usize) -> Vec<(&'static str, Value)> {
    let mut keys = vec![
        ("tls-san", json!(cluster.names)),
        ("cluster-cidr", json!([cluster.pod_network.to_string()])),
        ("service-cidr", json!([cluster.service_network.to_string()])),
        ("cluster-dns", json!([cluster.cluster_dns().to_string()])),
    ];
    match cluster.distribution {
        Distribution::Rke2 => keys.extend([
            ("cni", json!([cluster.cni.as_str()])),
            ("ingress-controller", json!([cluster.ingress_controller.as_str()])),
        ]),
        _ => keys.extend(
            (*cluster.ingress_controller == IngressController::None).then(|| ("disable", json!(["traefik"]))),
        ),
    }
    keys.extend(cluster.cis.then(|| ("pod-security-admission-config-file", json!(ADMISSION))));
    keys.extend(
        cluster
            .air_gap
            .iter()
            .flat_map(|own| &own.registry)
            .map(|registry| ("system-default-registry", json!(registry))),
    );
    if let Some(snapshots) = &cluster.snapshots {
        keys.extend([
            ("etcd-snapshot-schedule-cron", json!(*snapshots.cron)),
            ("etcd-snapshot-retention", json!(*snapshots.keep)),
        ]);
        if let Some(bucket) = &snapshots.bucket {
            keys.extend([
                ("etcd-s3", json!(true)),
                ("etcd-s3-bucket", json!(bucket)),
                ("etcd-s3-folder", json!(snapshots.folder)),
            ]);
            // This limit counts the snapshots of all servers. Source: rancher/rke2, issue 5216.
            keys.push(("etcd-s3-retention", json!(usize::from(*snapshots.keep) * servers)));
            keys.extend(topology.region().map(|region| ("etcd-s3-region", json!(region))));
        }
    }
    keys
}
