//! A second container of an instance, with its own files and secrets: a stand-in, or the scratch copy of a backup.

use rancher_topology::topology::{InstanceId, Topology};

use super::Stack;

#[derive(Debug, Clone)]
pub(super) enum Twin {
    /// It has the name of the regular container.
    StandIn(String),
    /// It has the name of the service.
    Scratch(String),
}

impl Stack {
    pub(super) fn of_twin(twin: Twin, instance: InstanceId) -> Self {
        let name = match &twin {
            Twin::StandIn(name) => format!("stand-in@{name}"),
            Twin::Scratch(name) => format!("scratch@{name}"),
        };
        Self { file: "compose.yaml".to_owned(), twin: Some(twin), ..Self::of_one(name, instance) }
    }

    /// Returns the folder below which the node has the files of the containers. It is empty for installed files.
    pub(super) fn root(&self) -> String {
        match &self.twin {
            Some(Twin::StandIn(name)) => format!("/var/lib/rancher-gen/stand-ins/{name}"),
            Some(Twin::Scratch(name)) => format!("/var/lib/rancher-gen/backups/{name}/scratch"),
            None => String::new(),
        }
    }

    pub(super) fn container(&self, topology: &Topology, instance: InstanceId) -> String {
        match &self.twin {
            Some(Twin::StandIn(name)) => format!("rancher-gen-stand-in.{name}"),
            Some(Twin::Scratch(name)) => format!("rancher-gen-scratch.{name}"),
            None => topology.container_name(instance).to_string(),
        }
    }
}
