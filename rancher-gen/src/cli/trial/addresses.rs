//! Gives a running node another `address`, as when a rented server joins a private network.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use rancher_topology::Topology;
use rancher_topology::topology::Node;

use super::containers::Container;
use super::faults::port_of;
use super::{Trial, docker};
use crate::cli::{Failure, tell};

/// Both succeed if an interrupted run has done their work.
const RENAME_PORT: &str =
    r#"if ip link set "$1" down; then ip link set "$1" name "$2"; fi; ip link set "$2" up"#;
const DROP_ADDRESS: &str = r#"ip address flush to "$1/32""#;

impl Trial {
    /// The node's `configure` has to follow, which adds its addresses in their order.
    pub(super) fn follow_new_addresses(&self, topology: &Topology) -> Result<(), Failure> {
        let containers = self.containers()?;
        let has_container =
            |node: &Node| containers.iter().any(|container| container.address == Some(node.machine_address));
        for container in &containers {
            let Some(old) = container.address else { continue };
            if topology.nodes.iter().any(|node| node.machine_address == old) {
                continue;
            }
            let is_same_machine = |node: &Node| {
                container.first_address.is_some_and(|first| node.public.contains(&first.into()))
            };
            if let Some(node) =
                topology.nodes.iter().find(|node| !has_container(node) && is_same_machine(node))
            {
                tell(&format!("{} gets the address {}\n", node.name, node.machine_address));
                self.change_address(container, old, node)?;
            }
        }
        Ok(())
    }

    fn change_address(&self, container: &Container, old: Ipv4Addr, node: &Node) -> Result<(), Failure> {
        let new = node.machine_address;
        if let Some(first) = container.first_address.filter(|first| *first != new) {
            let settings = format!("ADDRESS={new}\n. /trial/nodes/{new}\n");
            self.write(&BTreeMap::from([(format!("nodes/{first}"), settings)]))?;
        }
        if container.is_running {
            docker::run(&[
                "exec",
                &self.internet(),
                "sh",
                "-c",
                RENAME_PORT,
                "-",
                &port_of(old),
                &port_of(new),
            ])?;
            docker::run(&["exec", &container.name, "sh", "-c", DROP_ADDRESS, "-", &old.to_string()])?;
        }
        docker::run(&["rename", &container.name, &format!("{}-{}-{new}", self.name, node.name)]).map(drop)
    }
}
