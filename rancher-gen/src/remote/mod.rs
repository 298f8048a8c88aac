//! Calls of `install.sh` on running nodes. Nothing here decides what to call.

mod announced;
mod aws;
mod bundle;
mod installer;
mod login;
pub(crate) mod protocol;
mod ssh;

use std::hash::{BuildHasher as _, RandomState};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crate::exit::Exit;
pub(crate) use crate::parallel::locked;
pub(crate) use crate::quote::shell::quoted;
use crate::{output, parallel};
use rancher_topology::Topology;
use rancher_topology::document::{Deploy, Provider};
use rancher_topology::foreign::is_ssh_destination;
use rancher_topology::topology::NodeId;
use serde::{Deserialize, Serialize};

pub(crate) use announced::{Announced, SILENCE, WAITING};
pub(crate) use aws::is_access_denied;
pub(crate) use aws::{AwsBalancers, MustPass, SystemsManager};
pub(crate) use bundle::Bundle;
pub(crate) use installer::Installer;
pub(crate) use protocol::Nodes;
pub(crate) use protocol::Prerequisite;

use self::protocol::failure::Problem;
use self::protocol::reports::Status;
use self::protocol::state::NodeState;
use crate::error::Error;

/// Receives a line for people about a wait or a minor failure.
pub(crate) type Notify = dyn Fn(&str) + Send + Sync;

/// The way to the nodes. The default uses the user's configuration of ssh, and on AWS the folder `rendered` or else the nodes' bucket.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Access {
    /// The login user, who is root or may use sudo without a password.
    pub user: Option<String>,
    /// A configuration file of ssh.
    pub ssh_config: Option<PathBuf>,
    /// On AWS, the rendered folder in which Terraform was applied.
    pub rendered: Option<PathBuf>,
    /// On AWS, the saved `terraform output -json`, which replaces `rendered`.
    pub deployment: Option<PathBuf>,
    /// True if the nodes are those of `rancher-gen trial`. Builds then write to no registry and to no cache.
    pub(crate) is_trial: bool,
}

impl Access {
    /// Returns the connection to the nodes. It contacts a node when the first script runs there.
    pub(crate) fn open(
        &self,
        topology: &Topology,
        notify: Arc<Notify>,
    ) -> Result<Box<dyn Connection>, Error> {
        if *topology.deploy == Deploy::SystemsManager {
            if self.user.is_some() || self.ssh_config.is_some() {
                return Err(Error::said(
                    Exit::Usage,
                    "--user and --ssh-config are for ssh, and these nodes use Systems Manager",
                )
                .and("to use ssh, write `deploy: ssh` in the topology file"));
            }
            return Ok(Box::new(self.systems_manager(topology, notify)?));
        }
        Ok(Box::new(ssh::Ssh::new(self.user.clone(), self.ssh_config.clone())?))
    }
}

/// A machine that is a node, or was one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Host {
    pub name: String,
    /// The address that identifies the machine. It stays when a cluster gets a mesh.
    pub address: Ipv4Addr,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) mesh_address: Option<Ipv4Addr>,
    /// The environment that it has to belong to.
    pub environment: Option<String>,
    /// The login user, if the topology decides it.
    #[serde(skip)]
    user: Option<&'static str>,
    /// The jump host, if the topology has a bastion.
    #[serde(skip)]
    jump: Option<String>,
    #[serde(skip)]
    is_bastion: bool,
    /// True if it has left the topology, and a new machine has its name.
    pub has_successor: bool,
    /// The argument of ssh.
    pub destination: String,
}

impl Host {
    pub(crate) fn of(topology: &Topology, node: NodeId) -> Self {
        let is_aws = *topology.network.provider == Provider::Aws;
        Self {
            name: topology[node].name.to_string(),
            address: topology[node].machine_address,
            mesh_address: topology.wireguard.as_ref().map(|_| topology[node].address),
            environment: topology.environment.as_deref().map(str::to_owned),
            user: output::ssh::user(topology, topology.pool_of(node)).filter(|_| is_aws),
            jump: output::ssh::jump_host(topology, node),
            is_bastion: Some(topology[node].pool) == topology.bastion(),
            has_successor: false,
            destination: topology.ssh_destination(node),
        }
    }

    /// Returns the address at which the other nodes reach its services.
    pub(crate) fn node_address(&self) -> Ipv4Addr {
        self.mesh_address.unwrap_or(self.address)
    }

    /// Returns the nodes of a topology, except those with a name in `skip`.
    pub(crate) fn all(topology: &Topology, skip: &[String]) -> Vec<Self> {
        let hosts = topology.node_ids().map(|node| Self::of(topology, node));
        hosts.filter(|host| !skip.contains(&host.name)).collect()
    }

    /// Returns a machine that the topology no longer has. It is reached like the nodes behind the bastion.
    pub(crate) fn former(
        topology: &Topology,
        name: &str,
        address: Ipv4Addr,
        destination: Option<&String>,
    ) -> Self {
        // The destination comes from a node, so it must not become an option of ssh or a command.
        let is_plain = |own: &&String| is_ssh_destination(own);
        let has_successor = topology.node_named(name).is_some();
        let name = if has_successor { format!("{name}@{address}") } else { name.to_owned() };
        let other = topology.node_ids().find(|node| Some(topology[*node].pool) != topology.bastion());
        let (user, jump) =
            other.map(|node| Self::of(topology, node)).map(|host| (host.user, host.jump)).unzip();
        let environment = topology.environment.as_deref().map(str::to_owned);
        Self {
            name,
            address,
            mesh_address: None,
            environment,
            user: user.flatten(),
            jump: jump.flatten(),
            is_bastion: false,
            has_successor,
            destination: destination.filter(is_plain).cloned().unwrap_or_else(|| address.to_string()),
        }
    }
}

/// Returns the connection to a machine that is in no topology. `name` is a destination of ssh.
pub(crate) fn by_name(
    name: &str,
    user: Option<String>,
    config: Option<PathBuf>,
) -> Result<(Box<dyn Connection>, Host), Error> {
    let host = Host {
        name: name.to_owned(),
        address: Ipv4Addr::UNSPECIFIED,
        mesh_address: None,
        environment: None,
        user: None,
        jump: None,
        is_bastion: false,
        has_successor: false,
        destination: name.to_owned(),
    };
    Ok((Box::new(ssh::Ssh::new(user, config)?), host))
}

/// Returns the host and the port that the user's configuration of ssh has for a destination. It connects to nothing.
pub(crate) fn configured(name: &str, config: Option<PathBuf>) -> Option<(String, u16)> {
    ssh::Ssh::new(None, config).ok()?.configured(name)
}

/// A script for Bash, which runs as root.
pub(crate) struct Script<'a> {
    pub text: String,
    pub input: &'a [u8],
    /// True if it has to arrive through a new connection, which proves that the firewall allows one.
    pub reconnects: bool,
    /// Receives each line of the standard output while the script runs.
    pub on_line: &'a dyn Fn(&str),
}

impl Script<'_> {
    pub(crate) fn new(text: String) -> Self {
        Self { text, input: &[], reconnects: false, on_line: &|_| {} }
    }
}

/// The output and the result of a script.
#[derive(Debug, Default)]
pub(crate) struct Output {
    pub succeeded: bool,
    pub stdout: String,
    pub stderr: String,
}

/// A way to run scripts on the nodes. An error is the reason why a node cannot be reached.
pub(crate) trait Connection: Sync {
    fn run(&self, host: &Host, script: &Script<'_>) -> Result<Output, String>;

    /// Like `run`, but a node whose login takes long counts as silent.
    fn run_promptly(&self, host: &Host, script: &Script<'_>) -> Result<Output, String> {
        self.run(host, script)
    }

    /// Runs two scripts, and passes the standard output of the first one to the second: an archive of the folder or volume
    /// `data`.
    fn pipe(&self, from: (&Host, &str), to: (&Host, &str), data: &str) -> Result<[Output; 2], String>;

    /// Runs a script whose input is a file, which can be too large for the memory.
    fn feed(&self, _: &Host, _script: &str, _: std::fs::File) -> Result<Output, String> {
        Err("images reach this node only through a registry".to_owned())
    }

    /// Starts a script, and returns the local process that carries its streams. Without a terminal, the caller reads the
    /// standard output.
    fn attach(&self, host: &Host, script: &str, input: Stdio, has_terminal: bool) -> Result<Child, String>;

    /// Starts a local process whose streams are a TCP connection from a node to a server. Its errors go to the standard error.
    fn tunnel(&self, _: &Host, _server: SocketAddr) -> Result<Child, String> {
        Err("only ssh forwards connections".to_owned())
    }

    /// The seconds after which the lock of a deployment expires, unless a call renews it.
    fn lease(&self) -> u64 {
        60
    }

    /// Returns the commands that precede a call of `install.sh`. `folder` has the files of this deployment on the node.
    fn preparation(&self, _: &Host, _: Prerequisite, _folder: &str) -> String {
        String::new()
    }

    fn systems_manager(&self) -> Option<&SystemsManager> {
        None
    }
}

/// A machine with its answer.
pub(crate) type Answer = (Host, Result<NodeState, Problem>);

/// Asks all nodes for their state, in the order of the topology. It takes no lock.
pub(crate) fn statuses(nodes: &dyn Nodes, topology: &Topology) -> Vec<Answer> {
    on_all(&Host::all(topology, &[]), |host| {
        (host.clone(), nodes.ask(host, &Status { bundle: Bundle::bare(host) }))
    })
}

/// The most nodes that are contacted at the same time. Each one needs two local processes.
pub(crate) const MOST_AT_ONCE: usize = 64;

/// Works on all items at the same time, and returns the results in their order.
pub(crate) fn on_all<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    #[cfg(test)]
    if IN_ORDER.get() {
        return items.iter().map(work).collect();
    }
    parallel::map_on(MOST_AT_ONCE, items, work)
}

#[cfg(test)]
thread_local! {
    /// Makes `on_all` work on one item after another, so that a transcript has the same order in each run.
    pub(crate) static IN_ORDER: std::cell::Cell<bool> = const { std::cell::Cell::new(false) };
}

/// Starts a program. At the limit of open files, which is 256 on macOS, it waits up to a minute for others to end.
fn spawn(command: &mut Command) -> std::io::Result<Child> {
    const EMFILE: i32 = 24;
    // A start needs both ends of each pipe, so simultaneous starts could all fail.
    static TURN: Mutex<()> = Mutex::new(());
    let end = Instant::now() + Duration::from_secs(60);
    let _turn = locked(&TURN);
    loop {
        match command.spawn() {
            Err(error) if error.raw_os_error() == Some(EMFILE) && Instant::now() < end => {
                std::thread::sleep(Duration::from_millis(20));
            }
            result => return result,
        }
    }
}

/// Returns 32 random hexadecimal digits.
pub(crate) fn random_id() -> String {
    let keys = RandomState::new();
    format!("{:016x}{:016x}", keys.hash_one(0), keys.hash_one(1))
}
