//! A pool and its nodes.

use crate::Topology;
use crate::document::{Deploy, Provider};
use crate::scalar::Os;
use crate::topology::{Access, DataDisk, Pool};
use indexmap::IndexSet;

use super::Shown;
use super::values::{Fields, count, known, number, text, traffic};

fn access(access: &Access) -> Shown {
    let mut own = Fields::default();
    own.add("session-manager", known(&access.session_manager, |flag| Shown::Truth(*flag)));
    own.list("ecr", access.repositories.iter().map(text));
    own.list("logs", access.log_groups.iter().map(text));
    own.list("read-buckets", access.read_buckets.iter().map(text));
    own.list("write-buckets", access.write_buckets.iter().map(text));
    own.add("containers", Shown::Truth(access.containers));
    own.done()
}

fn data_disk(disk: &DataDisk) -> Shown {
    let mut own = Fields::default();
    own.add("size", number(&disk.size));
    own.add("mount", text(&disk.mount));
    own.add("snapshots", known(&disk.snapshots, number));
    own.maybe("iops", disk.iops.as_ref().map(number));
    own.maybe("throughput", disk.throughput.as_ref().map(number));
    own.done()
}

pub(super) fn pool(topology: &Topology, pool: &Pool) -> Shown {
    let mut own = Fields::default();
    own.maybe("title", pool.title.as_ref().map(text));
    let former = pool.nodes.iter().flat_map(|id| &topology[*id].renamed_from);
    let former: IndexSet<_> = former.map(|name| &name.node).collect();
    own.list("renamed-from", former.into_iter().map(text));
    own.add("os", text(&pool.os));
    own.maybe("systemd", (pool.os == Os::Other).then(|| number(&pool.systemd)));
    own.add("engine", text(&pool.engine));
    own.list("groups", pool.groups.iter().map(|id| text(&topology[*id].name)));
    own.list("attached-groups", pool.attached_groups.iter().map(text));
    own.add(
        "interfaces",
        known(&pool.interfaces, |_| Shown::List(pool.interface_patterns().iter().map(text).collect())),
    );
    if pool.has_docker() {
        own.add(
            "container-networks",
            known(&pool.container_networks, |nets| Shown::List(nets.iter().map(text).collect())),
        );
    }
    own.list("routed", pool.routed.iter().map(text));
    own.list("takes-over", pool.takes_over.iter().map(text));
    own.named("sysctls", pool.sysctls.iter().map(|(key, value)| (key.to_string(), known(value, text))));
    own.maybe(
        "ssh-port",
        (pool.is_listed || !pool.ssh_port.is_assumed()).then(|| known(&pool.ssh_port, number)),
    );
    own.truth("bastion", pool.bastion.is_some());
    // In a plain network, the machines already exist.
    if *topology.network.provider == Provider::Aws {
        own.add("instance-type", known(&pool.instance_type, text));
        own.add("root-volume", known(&pool.root_volume, number));
        own.add("public-address", known(&pool.public_address, |public| Shown::Truth(*public)));
        own.truth("elastic-ip", pool.elastic_ip);
        own.maybe("data-disk", pool.data_disk.as_ref().map(data_disk));
        own.named("tags", pool.tags.iter().map(|(key, value)| (key.to_string(), text(value))));
        own.maybe("access", pool.access.as_ref().map(access));
    }
    own.add(
        "traffic-to",
        known(&pool.traffic_to, |all| Shown::List(all.iter().map(|to| traffic(topology, to)).collect())),
    );
    own.named(
        "members",
        (1..).zip(&pool.nodes).map(|(position, id)| {
            let node = &topology[*id];
            let mut own = Fields::default();
            own.add("address", text(&node.address));
            own.maybe("mesh-endpoint", topology.wireguard.as_ref().map(|mesh| text(&mesh.endpoint(*id))));
            if node.index != position {
                own.add("index", count(node.index));
            }
            own.list("public", node.public.iter().map(text));
            if pool.is_listed && *topology.deploy != Deploy::SystemsManager {
                own.add("ssh", text(&topology.ssh_destination(*id)));
            }
            own.maybe(
                "subnet",
                topology.stated_subnets().get(node.subnet.position()).map(|own| text(&own.name)),
            );
            if node.zone != topology[node.subnet].zone {
                own.maybe("zone", node.zone.as_ref().map(text));
            }
            (node.name.to_string(), own.done())
        }),
    );
    own.done()
}
