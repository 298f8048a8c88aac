//! The step that runs a job: the wait for its servers, its run, and its output.

use rancher_topology::rollout::servers_of_job;
use rancher_topology::topology::{NodeId, ServiceId};

use super::{Driver, all};
use crate::deploy::steps::Stop;
use crate::remote::Action;

impl Driver<'_> {
    pub(super) fn run_job(&self, job: ServiceId, node: NodeId, succeeded: &[String]) -> Result<(), Stop> {
        let (topology, host) = (self.topology, self.host(node));
        let (name, servers) = (&topology[job].name, servers_of_job(topology, job));
        let has_server = |node: NodeId| {
            topology.instances_on(node).iter().any(|id| servers.contains(&topology[*id].service))
        };
        self.await_quorums(has_server)?;

        // The job's node waits for its own servers, as it does without a deployment.
        let members = self.survey.members().map(|(member, _)| member);
        let other_nodes: Vec<NodeId> =
            members.filter(|member| *member != node && has_server(*member)).collect();
        all(&other_nodes, |other_node| {
            let server_host = self.host(*other_node);
            let reply = self.progress.call(self.nodes, server_host, Action::AwaitServers(name), host);
            for note in reply.map_err(|reason| vec![reason])?.notes {
                self.progress.note(format!("{}: {note}", server_host.name));
            }
            Ok(())
        })?;

        let output = self.call(host, Action::Job(name, succeeded))?.output;
        if !output.is_empty() {
            self.progress.note(format!("the output of the job {name} on {}:\n{output}", host.name));
        }
        Ok(())
    }
}
