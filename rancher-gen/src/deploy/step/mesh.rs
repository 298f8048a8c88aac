//! Gives the nodes each other's public keys, or removes their tunnel.

use std::sync::Mutex;

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::{Errors, Step, StepContext, at_once};
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::remote::protocol::mesh::{
    AwaitHandshakes, JoinMesh, LeaveMesh, MeshMember, ProvideKey, RevertMesh,
};
use crate::remote::{locked, on_all};

pub(in crate::deploy) const ACTION: &str = "mesh";

pub(in crate::deploy) struct ConnectMesh {
    /// Each node with the description of its change.
    pub(in crate::deploy) nodes: Vec<(NodeId, String)>,
    /// The machines that keep their access without taking part.
    pub(in crate::deploy) absent_members: Vec<MeshMember>,
}

impl Step for ConnectMesh {
    fn tasks(&self, topology: &Topology, _: &Builds) -> Vec<Task> {
        self.nodes.iter().map(|(node, text)| Task::new(&topology[*node].name, ACTION, text)).collect()
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        let names: Vec<&str> = self.nodes.iter().map(|(node, _)| context.host(*node).name.as_str()).collect();
        context.progress.task(number, ACTION, &names, || {
            let join = JoinMesh { members: self.collect_members(context)? };
            self.join_and_prove(context, &join, &names)
                .map_err(|errors| [errors, self.revert(context)].concat())
        })
    }
}

impl ConnectMesh {
    fn join_and_prove(
        &self,
        context: &StepContext<'_>,
        join: &JoinMesh,
        names: &[&str],
    ) -> Result<(), Errors> {
        at_once(&self.nodes, |(node, _)| context.ask(context.host(*node), join).map(drop))?;
        // A provider's firewall can block the port.
        let handshakes = AwaitHandshakes { names: names.iter().map(ToString::to_string).collect() };
        at_once(&self.nodes, |(node, _)| context.ask(context.host(*node), &handshakes).map(drop))
    }

    /// All nodes go back together, because a tunnel needs the same settings at both ends. Returns the lines for the error.
    fn revert(&self, context: &StepContext<'_>) -> Errors {
        let lines = on_all(&self.nodes, |(node, _)| {
            let host = context.host(*node);
            match context.ask(host, &RevertMesh) {
                Ok(mesh) if mesh.is_reverted => vec![format!("{} has its earlier tunnel again", host.name)],
                Ok(_) => Vec::new(),
                Err(errors) => errors,
            }
        });
        lines.concat()
    }

    fn collect_members(&self, context: &StepContext<'_>) -> Result<Vec<MeshMember>, Errors> {
        let topology = context.topology;
        let members = Mutex::new(self.absent_members.clone());
        at_once(&self.nodes, |(node, _)| {
            let key = context.ask(context.host(*node), &ProvideKey)?.key;
            locked(&members)
                .extend(topology.wireguard.as_ref().map(|mesh| MeshMember::of(topology, mesh, *node, key)));
            Ok(())
        })?;
        let mut members = locked(&members).clone();
        members.sort();
        Ok(members)
    }
}

pub(in crate::deploy) struct RemoveMesh {
    pub(in crate::deploy) nodes: Vec<NodeId>,
}

impl Step for RemoveMesh {
    fn tasks(&self, topology: &Topology, _: &Builds) -> Vec<Task> {
        let text = "removes its tunnel and its key";
        self.nodes.iter().map(|node| Task::new(&topology[*node].name, ACTION, text)).collect()
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        at_once(&self.nodes, |node| {
            let host = context.host(*node);
            context.task(number, ACTION, &host.name, || context.ask(host, &LeaveMesh).map(drop))
        })
    }
}
