//! Runs the services of a topology file as plain processes, because a Docker engine for each node and mistake is too slow.
//!
//! A node is a network namespace. A container has the command, environment, files and volumes of the rendered Compose file,
//! and its own root folder and process 1. It runs as root in its node's network, without a firewall, limits or restarts.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use itertools::Itertools as _;
use rancher_gen::output::Selection;
use rancher_gen::tree::Tree;

use crate::support::compose::{Generation, Services, config_with};
use crate::support::examples::{file, onto, rendered_part, top};
use crate::support::netns::Namespace;
use crate::support::tools::{installed, program, run};

const HARNESS: &str = "tests/kernel/products/quorums";
const PATH: &str = "/usr/local/bin:/opt/server/usr/bin:/usr/sbin:/usr/bin";
const REDIS_PASSWORD: &str = "password-of-a-test";

/// The servers of a product.
pub(super) struct Servers {
    /// The services to start. The other services are clients, whose containers only run the scripts of a check.
    pub(super) services: &'static [&'static str],
    /// The recipe that installs the server. It is mounted at `/opt/server`.
    pub(super) tool: Option<&'static str>,
    /// The script in `entrypoints/` for a service without a command.
    pub(super) entrypoint: Option<&'static str>,
}

pub(super) struct Cluster {
    // The processes end before their namespaces and folders are deleted.
    containers: Vec<Container>,
    nodes: BTreeMap<String, Node>,
    switch: Namespace,
    folder: tempfile::TempDir,
    servers: &'static Servers,
}

struct Node {
    address: String,
    services: Services,
    network: Namespace,
}

impl Cluster {
    pub(super) fn start(text: &str, servers: &'static Servers) -> Self {
        let tree = rendered_part(text, &Selection { only: vec!["compose", "install"], node: None }).tree;
        let (switch, folder) = (Namespace::new("switch"), tempfile::tempdir().unwrap());
        switch.ip("link add lan up type bridge");
        let mut cluster = Self { containers: Vec::new(), nodes: BTreeMap::new(), switch, folder, servers };
        onto(&tree, &cluster.path("out"));
        cluster.add_nodes(&tree);
        cluster.write_hosts_file();
        cluster.write_certificate();
        cluster.link_programs();
        for node in cluster.nodes.keys().cloned().collect_vec() {
            for service in servers.services {
                if cluster.nodes[&node].services.contains_key(*service) {
                    cluster.start_container(&node, service);
                }
            }
        }
        cluster
    }

    /// Runs a script with the files and the environment of a container, and returns all its output.
    pub(super) fn shell(&self, node: &str, service: &str, script: &str) -> String {
        let script = format!("exec 2>&1\n{script}");
        let mut command = self.command(node, service);
        let output = command.args(["timeout", "60", "bash", "-c", &script]).output().unwrap();
        assert!(output.stderr.is_empty(), "the script did not start: {output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// Runs the rendered health check of a container, and returns its output and exit status.
    pub(super) fn health(&self, node: &str, service: &str) -> String {
        let (test, ..) = self.nodes[node].services[service].health.as_ref().unwrap();
        // The first word is Docker's `CMD`.
        let output = self.command(node, service).args(["timeout", "60"]).args(&test[1..]).output().unwrap();
        format!("{}health check: {}", String::from_utf8_lossy(&output.stderr), output.status)
    }

    /// Returns the output of a server, followed by its exit status if it has ended.
    pub(super) fn log(&mut self, node: &str, service: &str) -> String {
        let container = self.containers.iter_mut().find(|container| container.is(node, service)).unwrap();
        let status = container.process.try_wait().unwrap();
        let log = String::from_utf8_lossy(&fs::read(&container.log).unwrap()).into_owned();
        match status {
            Some(status) => format!("{log}{status}\n"),
            None => log,
        }
    }

    /// Kills the servers of a node.
    pub(super) fn crash(&mut self, node: &str) {
        self.containers.retain(|container| container.node != node);
    }

    /// Kills a server, and starts it in a new container. Only the volumes keep their contents.
    pub(super) fn recreate(&mut self, node: &str, service: &str) {
        self.containers.retain(|container| !container.is(node, service));
        fs::remove_dir_all(self.root(node, service)).unwrap();
        self.start_container(node, service);
    }

    fn add_nodes(&mut self, tree: &Tree) {
        let folders = fs::read_dir(self.path("out/nodes")).unwrap();
        for folder in folders.map(Result::unwrap) {
            let name = folder.file_name().into_string().unwrap();
            let settings = file(tree, &format!("nodes/{name}/node.conf"));
            let address = settings.lines().find_map(|line| line.strip_prefix("ADDRESSES=")).unwrap();
            let network = Namespace::new(&name);
            network.cable("eth0", &self.switch, &name);
            // All subnets of a cluster are in one /16, so the switch needs no router.
            network.address("eth0", &format!("{address}/16"));
            self.switch.ip(&format!("link set {name} master lan"));

            let compose = folder.path().join("compose.yaml");
            let secrets = [("REDIS_PASSWORD", REDIS_PASSWORD)];
            let services = config_with(Generation::Two, &[&compose], &secrets).remove(0);
            self.nodes.insert(name, Node { address: address.to_owned(), services, network });
        }
    }

    /// Makes the nodes' names resolvable, so that a mistake with a host name does not fail for lack of DNS.
    fn write_hosts_file(&self) {
        let nodes = self.nodes.iter().map(|(name, node)| format!("{} {name}", node.address)).join("\n");
        fs::write(self.path("hosts"), format!("127.0.0.1 localhost\n{nodes}\n")).unwrap();
    }

    /// Writes one certificate for all servers and clients. It is its own authority.
    fn write_certificate(&self) {
        let folder = self.path("certificate");
        fs::create_dir(&folder).unwrap();
        let addresses = self.nodes.values().map(|node| format!("IP:{}", node.address)).join(",");
        let mut openssl = program("openssl");
        openssl
            .args("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test".split(' '));
        openssl.args(["-addext", &format!("subjectAltName=IP:127.0.0.1,{addresses}")]);
        run(openssl.args(["-keyout", "tls.key", "-out", "tls.crt"]).current_dir(&folder));
        fs::copy(folder.join("tls.crt"), folder.join("ca.crt")).unwrap();
    }

    /// Fills `/usr/local/bin` as in the official images. Debian's `redis-check-rdb` is also the server and the Sentinel.
    fn link_programs(&self) {
        fs::create_dir(self.path("programs")).unwrap();
        symlink("/opt/server/usr/bin/etcd", self.path("programs/etcd")).unwrap();
        for name in ["redis-server", "redis-sentinel"] {
            symlink("/usr/bin/redis-check-rdb", self.path("programs").join(name)).unwrap();
        }
        if let Some(entrypoint) = self.servers.entrypoint {
            let script = top().join(HARNESS).join("entrypoints").join(entrypoint);
            fs::copy(script, self.path("programs/entrypoint")).unwrap();
        }
    }

    fn start_container(&mut self, node: &str, service: &str) {
        let mut command = self.command(node, service);
        match &self.nodes[node].services[service].command[..] {
            [] => command.arg("entrypoint"),
            words => command.args(words),
        };
        let log = self.path(&format!("{node}-{service}.log"));
        let output = fs::File::create(&log).unwrap();
        let process = command.stdout(output.try_clone().unwrap()).stderr(output).spawn().unwrap();
        self.containers.push(Container { node: node.to_owned(), service: service.to_owned(), process, log });
    }

    /// Returns a command that runs its further arguments in a container.
    fn command(&self, node: &str, service: &str) -> Command {
        let definition = &self.nodes[node].services[service];
        let mut command = program("nsenter");
        command.env_clear().env("PATH", PATH).stdin(Stdio::null());
        for (name, value) in &definition.environment {
            command.env(name, value.as_ref().unwrap());
        }
        command.arg(format!("--net=/run/netns/{}", self.nodes[node].network.name));
        command.args(["unshare", "--mount", "--uts", "--pid", "--kill-child"]);
        command.arg(top().join(HARNESS).join("mistakes/container")).arg(self.root(node, service)).arg(node);
        command.arg(self.path("programs")).args(["/usr/local/bin", "ro"]);
        command.arg(self.path("hosts")).args(["/etc/hosts", "ro"]);
        if let Some(tool) = self.servers.tool {
            command.arg(installed(tool)).args(["/opt/server", "ro"]);
        }
        for volume in &definition.volumes {
            let (paths, mode) =
                volume.strip_suffix(":ro").map_or((volume.as_str(), "rw"), |paths| (paths, "ro"));
            let (source, target) = paths.split_once(':').unwrap();
            if target != "/etc/hosts" {
                command.arg(self.provide_volume(node, service, source, target)).args([target, mode]);
            }
        }
        command.arg("--");
        command
    }

    /// Returns the file or folder that stands for a volume's source. The installer provides these on a real node.
    fn provide_volume(&self, node: &str, service: &str, source: &str, target: &str) -> PathBuf {
        if source.starts_with("/etc/rancher-gen/certificates/") {
            return self.path("certificate");
        }
        let volume = self.path(&format!("volumes/{node}/{source}"));
        if volume.exists() {
            return volume;
        }
        if let Ok(text) = fs::read_to_string(self.path(&format!("out/nodes/{node}/files/{service}{target}")))
        {
            fs::create_dir_all(volume.parent().unwrap()).unwrap();
            fs::write(&volume, text.replace("${{ secret REDIS_PASSWORD json }}", REDIS_PASSWORD)).unwrap();
        } else {
            fs::create_dir_all(&volume).unwrap();
        }
        volume
    }

    fn root(&self, node: &str, service: &str) -> PathBuf {
        self.path(&format!("roots/{node}/{service}"))
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }
}

/// A started server. Dropping it kills all its processes.
struct Container {
    node: String,
    service: String,
    /// `unshare`, whose only child is process 1 of the container.
    process: Child,
    log: PathBuf,
}

impl Container {
    fn is(&self, node: &str, service: &str) -> bool {
        self.node == node && self.service == service
    }
}

impl Drop for Container {
    fn drop(&mut self) {
        if !matches!(self.process.try_wait(), Ok(None)) {
            return;
        }
        // `unshare` ends after its child, so the ports and the locks are free for the next container when `wait` returns.
        let children = program("pgrep").args(["-P", &self.process.id().to_string()]).output().unwrap();
        match String::from_utf8_lossy(&children.stdout).trim() {
            "" => drop(self.process.kill()),
            child => drop(program("kill").args(["-KILL", child]).output()),
        }
        let _ = self.process.wait();
    }
}
