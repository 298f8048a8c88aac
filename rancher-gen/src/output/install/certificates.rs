//! TLS certificates: the script that creates them, and each node's list for `install.sh`.
//!
//! It creates no keys. Certificates travel as secrets.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::net::IpAddr;

use itertools::Itertools as _;
use rancher_topology::topology::{InstanceId, NodeId, Topology};
use serde::Serialize;

use crate::output::{Context, RenderError, Rendering};
use crate::tree::Mode;

#[derive(Serialize)]
struct Script<'t> {
    topology: &'t str,
    certificates: Vec<Request<'t>>,
}

#[derive(Serialize)]
struct Request<'t> {
    secret: String,
    service: &'t str,
    names: String,
}

/// Returns the value of OpenSSL's `subjectAltName`.
fn alternative_names(topology: &Topology, instance: InstanceId) -> String {
    let typed =
        |name: String| format!("{}:{name}", if name.parse::<IpAddr>().is_ok() { "IP" } else { "DNS" });
    topology.certificate_names(instance).into_iter().map(typed).join(",")
}

pub(super) fn render_script(cx: &Context<'_>, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    // The containers of one service on one node share a certificate.
    let instances = topology.node_ids().flat_map(|node| topology.instances_on(node));
    let secrets: BTreeMap<_, _> =
        instances.filter_map(|one| Some((topology.certificate_secret(*one)?, *one))).collect();
    if secrets.is_empty() {
        return Ok(());
    }
    let requests = secrets.into_iter().map(|(secret, one)| Request {
        secret: secret.to_string(),
        service: &topology[topology[one].service].name,
        names: alternative_names(topology, one),
    });
    let view = Script { topology: &topology.name, certificates: requests.collect() };
    out.template(cx, "certificates.sh", "certificates/create.sh.j2", &view)
}

/// Renders `certificates.list`. A line has the instance, its secret, the owner, the names, and a process's folder.
pub(super) fn render_list(topology: &Topology, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let mut list = String::new();
    for instance in topology.instances_on(node) {
        let service = &topology[topology[*instance].service];
        let Some((certificate, secret)) =
            service.certificate.as_ref().zip(topology.certificate_secret(*instance))
        else {
            continue;
        };
        let (name, names) = (topology.container_name(*instance), alternative_names(topology, *instance));
        let link = if service.is_container() { "" } else { &certificate.folder };
        let _ = writeln!(list, "{name}\t{secret}\t{}\t{names}\t{link}", *certificate.owner);
    }
    if list.is_empty() {
        return Ok(());
    }
    out.file(&format!("nodes/{}/installer/certificates.list", topology[node].name), list, Mode::Plain)
}
