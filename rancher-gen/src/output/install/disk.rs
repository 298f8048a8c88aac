//! `disk.sh`, which formats and mounts a node's data disk, and the unit that runs it before the services.

use rancher_topology::topology::{DataDisk, NodeId};
use serde::Serialize;

use crate::output::{Context, RenderError, Rendering};
use crate::tree::Mode;

#[derive(Serialize)]
struct Disk<'t> {
    device: &'static str,
    mount: &'t str,
    size: u32,
    /// The units that must not start without the disk.
    units: Vec<String>,
    since_230: bool,
    /// The URL of the steps for a folder that has files.
    manual: &'static str,
}

pub(super) fn render(cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    let pool = topology.pool_of(node);
    let Some(disk) = &pool.data_disk else { return Ok(()) };
    let services = topology.instances_on(node).iter().map(|one| &topology[topology[*one].service]);
    let processes = services.filter_map(|service| match service.process() {
        Some(_) if service.is_job() => Some(format!("rancher-gen-job@{}.service", service.name)),
        Some(process) if process.is_installed() => Some(process.unit.clone()),
        _ => None,
    });
    let units = pool.has_docker().then(|| "docker.service".to_owned()).into_iter().chain(processes).collect();
    let view = Disk {
        device: DataDisk::DEVICE,
        mount: &disk.mount,
        size: disk.size,
        units,
        since_230: pool.systemd >= 230,
        manual: concat!(
            env!("CARGO_PKG_REPOSITORY"),
            "/blob/main/docs/aws/disks.md#add-a-disk-to-running-nodes"
        ),
    };
    let folder = format!("nodes/{}", topology[node].name);
    out.file(&format!("{folder}/disk.sh"), cx.templates.render("disk/disk.sh.j2", &view)?, Mode::Executable)?;
    out.template(cx, &format!("{folder}/systemd/rancher-gen-disk.service"), "disk/disk.service.j2", &view)
}
