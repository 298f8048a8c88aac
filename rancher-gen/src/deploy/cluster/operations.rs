//! The operations that take no lock, and install nothing.

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::Cluster;
use crate::deploy::one_off::OneOffDefinition;
use crate::deploy::status::{self, Status};
use crate::error::{Error, ErrorKind};
use crate::exit::Exit;
use crate::find;
use crate::remote::protocol::NodeRequest;
use crate::remote::protocol::jobs::{
    PrepareOneOff, PreparedOneOff, ReadComposeFile, RunInstalledJob, TestAlert,
};
use crate::remote::protocol::kubernetes::{ReadKubeconfig, TakeSnapshot};
use crate::remote::{Bundle, Host, Nodes};

/// The output of a job that has succeeded.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct JobOutput {
    /// Its last 100 lines, with `***` for the values of secrets.
    pub output: String,
    /// The remarks of the node.
    pub notes: Vec<String>,
}

/// The reply of the first server of Kubernetes that could answer a request.
struct ServerReply<T> {
    server: String,
    reply: T,
}

impl Cluster<'_> {
    /// Asks all nodes for the version and the health of their services. It changes nothing, and takes no lock.
    /// A node that does not answer is one of the [`Status::problems`].
    #[must_use]
    pub fn status(&self) -> Status {
        self.with_nodes(|nodes: &dyn Nodes| status::ask(nodes, self.topology))
    }

    /// Starts a job as it is installed on a node, and waits for its end. If the job is running, it waits for that run.
    ///
    /// # Errors
    /// Fails if the topology has no such job on that node, if the node does not answer, or if the job fails.
    pub fn run_job(&self, job: &str, node: &str) -> Result<JobOutput, Error> {
        Self::nodes_of_job(self.topology, job, Some(node))?;
        let host = Host::of(self.topology, find::node(node, self.topology)?);
        let request = RunInstalledJob { bundle: Bundle::bare(&host), job: job.to_owned() };
        match self.with_nodes(|nodes: &dyn Nodes| nodes.ask(&host, &request)) {
            Ok(reply) => Ok(JobOutput { output: reply.output, notes: reply.notes }),
            Err(problem) => {
                Err(Error::said(Exit::No, problem.of(&host.name)).with_kind(ErrorKind::NodeFailed))
            }
        }
    }

    /// Returns all nodes of a job, or only the named one. There is at least one.
    /// It needs no connection, so the command finds a wrong name before it calls Terraform.
    pub(crate) fn nodes_of_job(
        topology: &Topology,
        job: &str,
        node: Option<&str>,
    ) -> Result<Vec<NodeId>, Error> {
        let service = find::service(topology, job)?;
        if topology[service].is_in_pods() {
            return Err(Error::said(Exit::Usage, format!("{job} runs in pods of Kubernetes"))
                .and("use kubectl: `rancher-gen kubernetes kubeconfig` fetches its configuration"));
        }
        let mut nodes: Vec<NodeId> = match node {
            Some(name) => vec![find::node(name, topology)?],
            None => topology.node_ids().collect(),
        };
        nodes.retain(|node| {
            topology.instances_on(*node).iter().any(|instance| topology[*instance].service == service)
        });
        if nodes.is_empty() {
            let place = node.unwrap_or("any node");
            return Err(Error::said(Exit::Usage, format!("{job} does not run on {place}")));
        }
        if !topology[service].is_job() {
            return Err(Error::said(Exit::Usage, format!("{job} is not a job"))
                .and(format!("to run a command there: rancher-gen exec FILE {job} -- COMMAND"))
                .and(format!("to run one in a new container: rancher-gen run FILE {job} -- COMMAND")));
        }
        Ok(nodes)
    }

    /// Prepares a new container of an installed container or job, and announces its image.
    /// Returns the path of a script on the node, which takes `terminal` or `pipe`, and a command.
    pub(crate) fn prepare_one_off(&self, host: &Host, name: &str) -> Result<String, Error> {
        let node = &host.name;
        let prepared = self.with_nodes(|nodes: &dyn Nodes| prepare_one_off_on(nodes, host, name))?;
        let image = &prepared.image;
        self.progress.notice(&format!("note: this runs on {node}, in a new container of the image {image}"));
        for note in &prepared.notes {
            self.progress.notice(&format!("note: {node}: {note}"));
        }
        Ok(prepared.script)
    }

    /// Lets one reporter after another send a test message. `show` gets the lines of each one at once.
    /// Returns true if all have succeeded.
    pub(crate) fn test_alerts(
        &self,
        reporters: &[NodeId],
        show: impl Fn(&str) -> Result<(), Error>,
    ) -> Result<bool, Error> {
        let hosts = self.hosts_of(reporters);
        self.with_nodes(|nodes: &dyn Nodes| test_reporters(nodes, &hosts, &show))
    }

    /// Takes a snapshot of etcd. Returns the lines of the server, which have the name of the snapshot.
    pub(crate) fn take_snapshot(&self) -> Result<String, Error> {
        let ServerReply { server, reply } = self.ask_a_server(|bundle| TakeSnapshot { bundle })?;
        Ok(lines_of(&server, reply.notes.iter().map(String::as_str)))
    }

    /// Returns the administrator's kubeconfig.
    pub(crate) fn kubeconfig(&self) -> Result<String, Error> {
        Ok(self.ask_a_server(|bundle| ReadKubeconfig { bundle })?.reply.output)
    }

    fn ask_a_server<R: NodeRequest>(&self, request: fn(Bundle) -> R) -> Result<ServerReply<R::Reply>, Error> {
        let servers = self.hosts_of(&find::kubernetes(self.topology)?.servers);
        self.with_nodes(|nodes: &dyn Nodes| first_reply(nodes, &servers, request))
    }

    fn hosts_of(&self, nodes: &[NodeId]) -> Vec<Host> {
        nodes.iter().map(|node| Host::of(self.topology, *node)).collect()
    }
}

fn prepare_one_off_on(nodes: &dyn Nodes, host: &Host, name: &str) -> Result<PreparedOneOff, Error> {
    let node = &host.name;
    let failure = |message: String| Error::said(Exit::No, message).with_kind(ErrorKind::NodeFailed);
    let mut bundle = Bundle::bare(host);
    let request = ReadComposeFile { bundle: bundle.clone(), name: name.to_owned() };
    let installed = nodes.ask(host, &request).map_err(|problem| failure(problem.of(node)))?;
    let definition = OneOffDefinition::of(&installed.text, name).map_err(|reason| {
        failure(format!("the compose file of {name} on {node} cannot be used: {reason}"))
    })?;
    bundle.add(host, "one-off.yaml", definition.compose_file.into(), 0o600);
    bundle.add(host, "one-off.list", definition.table.into(), 0o600);
    let request = PrepareOneOff { bundle, name: name.to_owned() };
    nodes.ask(host, &request).map_err(|problem| failure(problem.of(node)))
}

fn test_reporters(
    nodes: &dyn Nodes,
    reporters: &[Host],
    show: &dyn Fn(&str) -> Result<(), Error>,
) -> Result<bool, Error> {
    let mut have_succeeded = true;
    for host in reporters {
        match nodes.ask(host, &TestAlert { bundle: Bundle::bare(host) }) {
            Ok(reply) => show(&lines_of(&host.name, reply.output.lines()))?,
            Err(problem) => {
                have_succeeded = false;
                show(&(problem.of(&host.name) + "\n"))?;
            }
        }
    }
    Ok(have_succeeded)
}

/// Tries one server after another, until one succeeds.
fn first_reply<R: NodeRequest>(
    nodes: &dyn Nodes,
    servers: &[Host],
    request: fn(Bundle) -> R,
) -> Result<ServerReply<R::Reply>, Error> {
    let mut error = Error::said(Exit::No, "no server can do this").with_kind(ErrorKind::NodeFailed);
    for host in servers {
        match nodes.ask(host, &request(Bundle::bare(host))) {
            Ok(reply) => return Ok(ServerReply { server: host.name.clone(), reply }),
            Err(problem) => error = error.and(problem.of(&host.name)),
        }
    }
    Err(error)
}

/// Puts the name of a node before each of its lines.
fn lines_of<'a>(node: &'a str, lines: impl Iterator<Item = &'a str>) -> String {
    lines.flat_map(|line| [node, ": ", line, "\n"]).collect()
}
