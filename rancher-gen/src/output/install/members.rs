//! The scripts of a product for its members, and the programs of a database with `placement`.

use std::collections::BTreeMap;
use std::sync::Arc;

use rancher_topology::rollout::planning::member_scripts;
use rancher_topology::topology::{DatabaseCluster, InstanceId, Process, ServiceId, Topology};

use crate::output::{Context, RenderError};

/// It belongs to etcd, which runs on every member's node.
const CERTIFICATE_SCRIPT: &str = "/etc/etcd/certificate.sh";

/// Returns the name and the complete text of each script.
pub(super) fn scripts(topology: &Topology, service: ServiceId) -> Vec<(&'static str, String)> {
    let Some(scripts) = member_scripts(topology, service) else { return Vec::new() };
    let all = [
        ("list", &scripts.list),
        ("add", &scripts.add),
        ("promote", &scripts.promote),
        ("remove", &scripts.remove),
        ("switch", &scripts.switch),
        ("take-lead", &scripts.take_lead),
    ];
    let written = all.into_iter().filter(|(_, text)| !text.is_empty());
    written
        .map(|(name, text)| (name, format!("{}\n{}\n", scripts.setup.trim_end(), text.trim_end())))
        .collect()
}

/// Returns the paths and texts of the files that a part of a database needs. A change of them restarts nothing.
pub(super) fn database_files(
    cx: &Context<'_>,
    instance: InstanceId,
    process: &Process,
) -> Result<Vec<(String, Arc<str>)>, RenderError> {
    let topology = cx.topology;
    let (service, node) = (topology[instance].service, topology[instance].node);
    let Some(cluster) = topology.database_cluster_of(service) else { return Ok(Vec::new()) };
    if service == cluster.setup {
        return Ok(vec![(DatabaseCluster::SETUP_SCRIPT.to_owned(), cx.shared("postgres/setup.py.j2")?)]);
    }
    let user = if service == cluster.store { "etcd" } else { "postgres" };
    let address = topology[node].address.to_string();
    let view = BTreeMap::from([("script", CERTIFICATE_SCRIPT), ("user", user), ("address", &address)]);
    let drop_in = cx.templates.render("postgres/certificate.service.j2", &view)?;
    let mut files =
        vec![(format!("/etc/systemd/system/{}.d/certificate.conf", process.unit), drop_in.into())];
    if service == cluster.store {
        files.push((CERTIFICATE_SCRIPT.to_owned(), cx.shared("postgres/certificate.sh.j2")?));
    }
    Ok(files)
}
