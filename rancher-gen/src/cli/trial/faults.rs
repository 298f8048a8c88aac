//! Isolates and freezes the nodes of a trial. Neither leaves a record, so one call undoes whatever a drill has left.

use std::net::Ipv4Addr;

use super::containers::Container;
use super::{Trial, docker};
use crate::cli::Failure;
use crate::template::built_in_file;

const LINKS_SCRIPT: &str = "trial/links";

impl Trial {
    /// Separates a node from the other nodes. Clients still reach it.
    pub(super) fn isolate(&self, address: Ipv4Addr) -> Result<(), Failure> {
        self.change_links(&["isolate", &port_of(address)])
    }

    /// Halts a node like a paused virtual machine. Its link goes too, because the shared kernel would keep answering.
    pub(super) fn freeze(&self, node: &Container, address: Ipv4Addr) -> Result<(), Failure> {
        self.change_links(&["detach", &port_of(address)])?;
        docker::run(&["pause", &node.name]).map(drop)
    }

    /// Connects all nodes again, and lets the frozen ones continue.
    pub(super) fn end_faults(&self) -> Result<(), Failure> {
        // The internet is the first one, so a node has its link when it acts on what it believed before.
        for container in self.containers()? {
            if container.is_paused {
                docker::run(&["unpause", &container.name])?;
            } else if container.address.is_none() && container.is_running {
                self.change_links(&["restore"])?;
            }
        }
        Ok(())
    }

    fn change_links(&self, words: &[&str]) -> Result<(), Failure> {
        docker::run(
            &[&["exec", &self.internet(), "bash", "-c", built_in_file(LINKS_SCRIPT), "links"], words]
                .concat(),
        )
        .map(drop)
    }
}

/// Returns the name that `templates/trial/node` gives to a node's port of the bridge.
pub(super) fn port_of(address: Ipv4Addr) -> String {
    format!("node{:08x}", address.to_bits())
}
