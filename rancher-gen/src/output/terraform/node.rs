//! The nodes of a pool: one block, and a line for each node.

use rancher_topology::policy::Member;
use rancher_topology::topology::{Described, PoolId};
use serde::Serialize;

use super::assumed::{Assumed, assumed};
use super::image::{Image, image};
use super::label::{aligned, label};
use super::{groups_of, heading};
use crate::output::Context;
use crate::quote::Unquotable;
use crate::template::Raw;

#[derive(Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent conditions of a template")]
pub(super) struct Pool {
    topology: String,
    name: String,
    label: Raw,
    heading: String,
    os: &'static str,
    /// The operating system as the topology file names it.
    system: String,
    image: Option<Image>,
    instance_type: String,
    root_volume: u32,
    keeps_root_volume: bool,
    kms_key: Option<String>,
    public: bool,
    elastic: bool,
    role: Option<super::access::Role>,
    hops: u8,
    net: super::existing::Network,
    /// The data disks with their attachments and snapshots.
    described: super::described::Maps,
    tags: Vec<(String, String)>,
    prerequisites: Vec<Raw>,
    /// True if packets are routed directly to container addresses.
    routed: bool,
    installs_itself: bool,
    groups: Vec<Raw>,
    existing_groups: Vec<String>,
    assumed: Vec<Assumed>,
    nodes: Vec<Row>,
}

#[derive(Serialize)]
struct Row {
    key: Raw,
    subnet: String,
    address: String,
}

impl Pool {
    /// Returns true if the publisher may have withdrawn the image.
    pub(super) const fn image_may_be_withdrawn(&self) -> bool {
        matches!(&self.image, Some(image) if image.may_be_withdrawn())
    }
}

pub(super) fn pool(cx: &Context<'_>, id: PoolId, described: &[Described]) -> Result<Pool, Unquotable> {
    let topology = cx.topology;
    let pool = &topology[id];
    let keys = aligned(pool.nodes.iter().map(|node| topology[*node].name.as_str()))?;
    let rows = keys.into_iter().zip(&pool.nodes).map(|(key, node)| Row {
        key,
        subnet: topology[topology[*node].subnet].name.to_string(),
        address: topology[*node].address.to_string(),
    });
    Ok(Pool {
        topology: topology.name.to_string(),
        name: pool.name.to_string(),
        label: label(&pool.name),
        heading: heading(&pool.name, pool.title.as_ref()),
        os: pool.os.title(),
        system: pool.os.to_string(),
        image: image(pool.platform(), topology.region().unwrap_or_default(), pool.is_arm()),
        instance_type: pool.instance_type.to_string(),
        root_volume: *pool.root_volume,
        keeps_root_volume: topology.keeps_root_volume(id),
        kms_key: super::kms_key(topology),
        public: *pool.public_address,
        elastic: pool.elastic_ip,
        role: super::access::role(topology, id),
        net: super::existing::network(topology)?,
        described: super::described::maps(described, Some(&pool.name))?,
        tags: pool.tags.iter().map(|(key, value)| (key.to_string(), value.clone())).collect(),
        hops: topology.metadata_hops(id),
        prerequisites: super::vpc::prerequisites(cx, id)?,
        routed: !pool.routed.is_empty(),
        installs_itself: super::setup::is_rendered(topology),
        groups: groups_of(cx, Member::Pool(id)),
        existing_groups: super::existing::groups_of(cx, Member::Pool(id)),
        assumed: assumed([
            ("instance_type", pool.instance_type.origin),
            ("volume_size", pool.root_volume.origin),
            ("associate_public_ip_address", pool.public_address.origin),
        ]),
        nodes: rows.collect(),
    })
}
