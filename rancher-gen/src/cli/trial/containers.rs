//! The containers of one trial. Docker's labels are the only record of them, so each step can be repeated.
//!
//! No container is privileged, and the trial creates no network in Docker: `templates/trial/internet` has the reason.

use std::net::Ipv4Addr;

use crate::exit::Exit;

use super::{INTERNET_SCRIPT, NODE_SCRIPT, Trial, docker};
use crate::cli::Failure;

const LABEL: &str = "rancher-gen.trial";

/// The port of the browser's proxy in the internet's container.
pub(super) const PROXY_PORT: &str = "8888";

/// What systemd, the firewall and the inner Docker need beyond Docker's defaults. A node can neither open a disk of the
/// host, nor load a module, nor set the clock.
const NODE_OPTIONS: [&str; 16] = [
    "--cap-add=SYS_ADMIN",
    "--cap-add=NET_ADMIN",
    "--cap-add=SYS_PTRACE",
    "--cap-add=DAC_READ_SEARCH",
    "--cap-add=IPC_LOCK",
    "--cap-add=SYS_NICE",
    "--security-opt=seccomp=unconfined",
    "--security-opt=apparmor=unconfined",
    "--cgroupns=private",
    "--tmpfs=/run:exec",
    // wireguard-go needs /dev/net/tun, which only some versions of runc allow by default.
    "--device-cgroup-rule=c 10:200 rwm",
    // On an overlay, the inner Docker would silently fall back to its slow driver `vfs`.
    "--volume=/var/lib/docker",
    "--volume=/var/lib/containerd",
    // A reboot ends the container, and Docker starts it again.
    "--cap-add=SYS_BOOT",
    "--restart=on-failure",
    "--stop-signal=SIGRTMIN+3",
];

pub(super) struct Container {
    pub(super) name: String,
    pub(super) is_running: bool,
    pub(super) is_paused: bool,
    /// The address that identifies a node. The internet has none.
    pub(super) address: Option<Ipv4Addr>,
    /// The address at its creation, under which it looks for its settings.
    pub(super) first_address: Option<Ipv4Addr>,
    /// The node's name at its creation, or the base of the internet's image.
    pub(super) title: String,
    pub(super) image: String,
}

impl Trial {
    pub(super) fn internet(&self) -> String {
        format!("{}-internet", self.name)
    }

    pub(super) fn containers(&self) -> Result<Vec<Container>, Failure> {
        let labels = ["address", "title"].map(|key| format!("{{{{.Label \"{LABEL}.{key}\"}}}}")).join("\t");
        let format = format!("{{{{.Names}}}}\t{{{{.State}}}}\t{labels}\t{{{{.Image}}}}");
        let printed = docker::run(&[
            "ps",
            "--all",
            "--filter",
            &format!("label={LABEL}={}", self.name),
            "--format",
            &format,
        ])?;
        let mut containers = Vec::new();
        for line in printed.lines() {
            if let [name, state, address, title, image] = line.split('\t').collect::<Vec<_>>()[..] {
                let [name, title, image] = [name, title, image].map(str::to_owned);
                // A label cannot change, so the name has the address that a node has got later.
                let first_address: Option<Ipv4Addr> = address.parse().ok();
                let address = first_address.and_then(|_| name.rsplit('-').next()?.parse().ok());
                containers.push(Container {
                    name,
                    is_running: state == "running",
                    is_paused: state == "paused",
                    address,
                    first_address,
                    title,
                    image,
                });
            }
        }
        containers.sort_by_key(|container| container.address);
        Ok(containers)
    }

    pub(super) fn internet_container(&self) -> Result<Option<Container>, Failure> {
        Ok(self.containers()?.into_iter().find(|container| container.address.is_none()))
    }

    pub(super) fn node_container(&self, address: Ipv4Addr) -> Result<Option<Container>, Failure> {
        Ok(self.containers()?.into_iter().find(|container| container.address == Some(address)))
    }

    pub(super) fn create_internet(&self, image: &str, base: &str) -> Result<(), Failure> {
        let mut command = self.create(&self.internet(), base);
        // It creates a network namespace, and a bridge in it.
        command.args(["--cap-add=SYS_ADMIN", "--cap-add=NET_ADMIN", "--tmpfs=/run"]);
        command.arg(format!("--publish=127.0.0.1::{PROXY_PORT}"));
        docker::finish(command.args([image, INTERNET_SCRIPT, "boot"]), &[]).map(drop)
    }

    pub(super) fn start_internet(&self) -> Result<(), Failure> {
        // The nodes' links have ended with the last one.
        for node in self.containers()?.iter().filter(|container| container.is_running) {
            docker::run(&["kill", &node.name])?;
        }
        start(&self.internet(), INTERNET_SCRIPT, "the trial's internet")
    }

    /// Ends a node like a loss of power. Its link goes first, because the kernel would tell its peers of each closed socket.
    pub(super) fn switch_off(&self, node: &Container) -> Result<(), Failure> {
        if let Some(address) = node.address
            && node.is_running
        {
            self.ask_internet(&["unplug", &address.to_string()])?;
            docker::run(&["kill", &node.name])?;
        }
        Ok(())
    }

    /// Creates an empty node, and returns its container.
    pub(super) fn create_node(
        &self,
        node: &str,
        address: Ipv4Addr,
        image: &str,
        raises_limits: bool,
    ) -> Result<Container, Failure> {
        // The name of a node can pass to a new machine while the old one still runs.
        let name = format!("{}-{node}-{address}", self.name);
        let mut command = self.create(&name, node);
        command.args(NODE_OPTIONS).arg(format!("--network=container:{}", self.internet()));
        command.arg(format!("--label={LABEL}.address={address}")).arg(format!("--env=ADDRESS={address}"));
        if raises_limits {
            command.arg("--cap-add=SYS_RESOURCE");
        }
        docker::finish(command.args([image, NODE_SCRIPT, "boot"]), &[])?;
        Ok(Container {
            name,
            is_running: false,
            is_paused: false,
            address: Some(address),
            first_address: Some(address),
            title: node.to_owned(),
            image: image.to_owned(),
        })
    }

    fn create(&self, name: &str, title: &str) -> std::process::Command {
        let mut command =
            docker::command(&["create", "--pull=never", "--init=false", "--entrypoint=", "--name", name]);
        command.arg(format!("--label={LABEL}={}", self.name)).arg(format!("--label={LABEL}.title={title}"));
        // Docker's client passes on the user's proxies, which no container of a trial can reach.
        for variable in ["http_proxy", "https_proxy", "all_proxy", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"] {
            command.arg(format!("--env={variable}="));
        }
        command.arg(self.volume()).stdout(std::process::Stdio::null());
        command
    }

    /// Returns the option that mounts the keys, the settings and the storage.
    pub(super) fn volume(&self) -> String {
        format!("--volume={}:/trial", self.name)
    }

    /// Runs a program in a container that ends with it. The label lets `trial down` find one that was interrupted.
    pub(super) fn run_once(&self, arguments: &[&str]) -> Result<(), Failure> {
        let label = format!("--label={LABEL}={}-once", self.name);
        let options = ["run", "--rm", "--pull=never", "--entrypoint=", &label, &self.volume()];
        docker::run(&[&options, arguments].concat()).map(drop)
    }

    /// Removes the containers and their volumes.
    pub(super) fn remove_containers(&self) -> Result<(), Failure> {
        let interrupted = docker::run(&[
            "ps",
            "--all",
            "--quiet",
            "--filter",
            &format!("label={LABEL}={}-once", self.name),
        ])?;
        let containers = self.containers()?;
        // The internet is the first one, and the nodes depend on it.
        for name in
            interrupted.lines().chain(containers.iter().rev().map(|container| container.name.as_str()))
        {
            remove(name)?;
        }
        docker::run(&["volume", "rm", "--force", &self.name]).map(drop)
    }
}

impl Container {
    /// Starts a node, and waits until it can be deployed.
    pub(super) fn switch_on(&self) -> Result<(), Failure> {
        // An interrupted `switch_off` has left it running without its link.
        if self.is_running && docker::run(&["exec", &self.name, NODE_SCRIPT, "has-link"]).is_err() {
            let _ = docker::run(&["stop", "-t0", &self.name]);
        }
        start(&self.name, NODE_SCRIPT, &self.title)
    }
}

pub(super) fn remove(container: &str) -> Result<(), Failure> {
    docker::run(&["rm", "--force", "--volumes", container]).map(drop)
}

fn start(container: &str, script: &str, title: &str) -> Result<(), Failure> {
    docker::run(&["start", container])?;
    let Err(cause) = docker::run(&["exec", container, script, "await"]) else { return Ok(()) };
    let logs = docker::command(&["logs", "--tail=5", container])
        .output()
        .map(|output| [output.stdout, output.stderr].concat());
    // Docker would start a node that cannot boot again and again.
    let _ = docker::run(&["stop", "-t0", container]);
    let printed = format!("{}\n{}", cause, String::from_utf8_lossy(&logs.unwrap_or_default()));
    let failure = Failure::said(Exit::Io, format!("{title} has not started in the container {container}"));
    Err(printed.lines().skip(1).fold(failure, Failure::and))
}
