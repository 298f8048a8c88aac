//! The Ansible playbook that brings the rendered files to the nodes, and its inventory.
//!
//! The playbook is the same for every topology. The inventory lists the nodes in the order of an update.
//!
//! Its decisions are in `templates/ansible/decisions.py.j2`, which `update.py` shares. That module does no I/O, and passes the
//! tables in `tests/data/decisions/` as the Rust code does. `command.py.j2` keeps the errors of ssh from being evaluated.

use rancher_topology::change::resources::Resource;
use rancher_topology::document::Provider;
use rancher_topology::rollout;
use rancher_topology::topology::NodeId;
use serde::Serialize;

use super::terraform::{address_of, target_group_address};
use super::{Context, Output, RenderError, Rendering, compose, install};
use crate::output::needs_deploy;
use crate::template::Raw;
use crate::tree::Mode;

/// The `ansible` output.
#[derive(Debug)]
pub(crate) struct Ansible;

/// The files that are the same for every topology.
const FILES: [&str; 7] =
    ["ansible.cfg", "site.yaml", "vars.yaml", "copy.yaml", "peers.yaml", "find-data.yaml", "move.yaml"];

/// The template of the module that the playbook shares with update.py.
pub(super) const DECISIONS: &str = "ansible/decisions.py.j2";

#[derive(Serialize)]
struct Inventory {
    topology: String,
    nodes: Vec<Node>,
}

#[derive(Serialize)]
struct Node {
    name: String,
    address: Raw,
    /// The user of the machine image. Without one, Ansible's own settings decide who logs in.
    user: Option<&'static str>,
    /// The options of SSH that lead through the bastion.
    jump: Option<String>,
    secrets: Vec<Raw>,
    services: Vec<String>,
    renamed: Vec<(String, String)>,
    peers: Vec<String>,
    /// The other nodes of its `haproxy` load balancers.
    partners: Vec<String>,
}

#[derive(Serialize)]
struct Drain<'t> {
    topology: &'t str,
    region: &'t str,
    /// The name of a node, and the Terraform addresses of its instance and its target groups.
    nodes: Vec<(&'t str, String, Vec<String>)>,
}

/// Renders the script that takes a node out of its target groups, if any node is in one.
fn drain(cx: &Context<'_>, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    let node = |id: NodeId| {
        let balancers = topology.load_balancers.iter().filter(|own| own.kind.is_v2());
        let groups: Vec<String> = balancers
            .flat_map(|own| {
                own.target_groups()
                    .filter(|group| group.has(id))
                    .map(|group| target_group_address(own, group))
            })
            .collect();
        (!groups.is_empty()).then(|| {
            (topology[id].name.as_str(), address_of(&Resource::Node(topology.node_name(id))), groups)
        })
    };
    let nodes: Vec<_> = topology.node_ids().filter_map(node).collect();
    let Some(region) = topology.region().filter(|_| !nodes.is_empty()) else { return Ok(()) };
    out.template(
        cx,
        "ansible/drain.sh",
        "ansible/drain.sh.j2",
        &Drain { topology: topology.name.as_str(), region, nodes },
    )
}

impl Output for Ansible {
    fn name(&self) -> &'static str {
        "ansible"
    }

    fn is_deployed(&self) -> bool {
        false
    }

    fn cluster(&self, cx: &Context<'_>, out: &mut Rendering) -> Result<(), RenderError> {
        let topology = cx.topology;
        // The manual also uses this script by itself, to replace a node.
        drain(cx, out)?;
        if let Some(reason) = needs_deploy(topology) {
            out.note(format!("ansible: there is no playbook: {reason}"));
            return Ok(());
        }
        let peers = rollout::peers(topology);
        let node = |id: NodeId| Node {
            name: topology[id].name.to_string(),
            address: Raw::number(topology[id].machine_address),
            user: (*topology.network.provider == Provider::Aws)
                .then(|| topology.pool_of(id).platform().image.as_ref().map(|image| image.user))
                .flatten(),
            jump: super::ssh::jump_host(topology, id).map(|host| format!("-o ProxyJump={host}")),
            secrets: compose::secrets(topology, id).iter().map(Raw::name).collect(),
            services: topology
                .instances_on(id)
                .iter()
                .map(|one| topology[topology[*one].service].name.to_string())
                .collect(),
            renamed: compose::renamed_containers(topology, id),
            peers: peers
                .get(&id)
                .into_iter()
                .flatten()
                .map(|peer| topology[*peer].name.to_string())
                .collect(),
            partners: topology
                .virtual_balancers()
                .filter(|(_, balancer)| balancer.nodes.contains(&id))
                .flat_map(|(_, balancer)| &balancer.nodes)
                .filter(|other| **other != id)
                .map(|other| topology[*other].name.to_string())
                .collect(),
        };
        let view = Inventory {
            topology: topology.name.to_string(),
            nodes: rollout::order(topology).into_iter().map(node).collect(),
        };
        out.template(cx, "ansible/inventory.yaml", "ansible/inventory.yaml.j2", &view)?;
        for file in FILES {
            out.file(
                &format!("ansible/{file}"),
                cx.templates.render(&format!("ansible/{file}.j2"), &())?,
                Mode::Plain,
            )?;
        }
        out.file("ansible/action_plugins/command.py", cx.shared("ansible/command.py.j2")?, Mode::Plain)?;
        out.file("ansible/filter_plugins/decisions.py", cx.shared(DECISIONS)?, Mode::Plain)?;
        let data = topology.node_ids().flat_map(|node| {
            let name = &topology[node].name;
            install::data(topology, node).map(move |line| format!("{name}\t{line}\n"))
        });
        out.file("ansible/data", data.collect::<String>(), Mode::Plain)
    }
}
