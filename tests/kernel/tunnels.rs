//! Runs real tunnels between two nodes.

use std::fs;
use std::process::{Child, Command, Stdio};

use crate::support::tools::{program, python, run};
use crate::support::tunnels::{MESHES, services, with_nodes, words};
use crate::support::wait::eventually;

/// Two nodes, each with the network namespace of its parent container behind Docker-style NAT.
struct World {
    prefix: String,
    running: Vec<Child>,
}

impl World {
    fn new() -> Self {
        let world = Self { prefix: format!("compose-{}", std::process::id()), running: Vec::new() };
        for space in ["host1", "parent1", "host2", "parent2"] {
            run(program("ip").args(["netns", "add", &world.space(space)]));
            world.run(space, "ip link set lo up");
        }
        world.pair("host1", "eth0", "172.22.1.210/24", "host2", "eth0", "172.22.1.211/24");
        for node in ["1", "2"] {
            let (host, parent) = (format!("host{node}"), format!("parent{node}"));
            world.pair(&host, "docker0", "172.17.0.1/16", &parent, "eth0", "172.17.0.2/16");
            world.run(&parent, "ip route add default via 172.17.0.1");
            world.run(&host, "sysctl -qw net.ipv4.ip_forward=1");
            world.run(&host, "iptables -t nat -A POSTROUTING -s 172.17.0.0/16 ! -o docker0 -j MASQUERADE");
        }
        world
    }

    fn space(&self, name: &str) -> String {
        format!("{}-{name}", self.prefix)
    }

    fn command(&self, space: &str, words: &[&str]) -> Command {
        let mut command = program("ip");
        command.args(["netns", "exec", &self.space(space)]).args(words);
        command
    }

    #[track_caller]
    fn run(&self, space: &str, line: &str) -> String {
        run(&mut self.command(space, &line.split(' ').collect::<Vec<_>>()))
    }

    #[track_caller]
    fn pair(&self, one: &str, name: &str, address: &str, other: &str, other_name: &str, other_address: &str) {
        run(program("ip")
            .args(["-n", &self.space(one), "link", "add", name, "type", "veth", "peer"])
            .args(["name", other_name, "netns", &self.space(other)]));
        for (space, name, address) in [(one, name, address), (other, other_name, other_address)] {
            self.run(space, &format!("ip addr add {address} dev {name}"));
            self.run(space, &format!("ip link set {name} up"));
        }
    }

    fn start(&mut self, mut command: Command) {
        self.running.push(command.stdin(Stdio::null()).stdout(Stdio::null()).spawn().unwrap());
    }

    /// Sends "hello" from a node's parent container and returns the reply, or "" after a timeout.
    fn ask(&self, node: u16, address: &str, port: u16) -> String {
        let script = "exec 3<>/dev/tcp/$1/$2 && echo hello >&3 && read -r -t 3 answer <&3; echo \"$answer\"";
        let mut command = self
            .command(&format!("parent{node}"), &["bash", "-c", script, "bash", address, &port.to_string()]);
        String::from_utf8_lossy(&command.stderr(Stdio::null()).output().unwrap().stdout).trim().to_owned()
    }
}

impl Drop for World {
    fn drop(&mut self) {
        for child in &mut self.running {
            let _ = child.kill();
            let _ = child.wait();
        }
        for space in ["host1", "parent1", "host2", "parent2"] {
            let _ = program("ip").args(["netns", "del", &self.space(space)]).status();
        }
    }
}

/// A stub for Redis and ZooKeeper. It replies with its name and the request.
const SERVER: &str = "
import socketserver, sys, threading
class Answer(socketserver.StreamRequestHandler):
    def handle(self):
        heard = self.rfile.readline().decode().strip()
        self.wfile.write(f'{self.server.name} heard {heard}\\n'.encode())
for word in sys.argv[1:]:
    name, port = word.rsplit(':', 1)
    server = socketserver.ThreadingTCPServer(('127.0.0.1', int(port)), Answer)
    server.name = name
    threading.Thread(target=server.serve_forever).start()
";

/// Mimics the image's `tunnel` command: decodes the key into a file, then runs spiped.
const TUNNEL: &str = "#!/bin/sh
set -e
base64 -d \"$ETC/$CATTLE_HA_ENCRYPTION_KEY_PATH\" >\"$KEY\"
exec spiped -F -k \"$KEY\" \"$@\"
";

#[test]
fn real_tunnels_carry_bytes_between_two_nodes() {
    let tree = with_nodes(3);
    let folder = tempfile::tempdir().unwrap();
    let here = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    fs::create_dir(here("server")).unwrap();
    fs::write(here("server/encryption.key"), "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=").unwrap();
    fs::write(here("tunnel"), TUNNEL).unwrap();

    let mut world = World::new();
    for node in [1, 2] {
        let (host, parent) = (format!("host{node}"), format!("parent{node}"));
        let services = services(&tree, node);
        for port in words(&services["rancher-ha-parent"]["ports"]) {
            let (outside, inside) = port.split_once(':').unwrap();
            world.run(&host, &format!("iptables -t nat -A PREROUTING -p tcp -m addrtype --dst-type LOCAL --dport {outside} -j DNAT --to-destination 172.17.0.2:{inside}"));
        }
        let listeners: Vec<String> = MESHES
            .iter()
            .map(|(mesh, port)| format!("{mesh} on mgmt-host-{node}:{}", port + node - 1))
            .collect();
        let python = python().get_program().to_str().unwrap().to_owned();
        let mut words_of_server = vec![python.as_str(), "-c", SERVER];
        words_of_server.extend(listeners.iter().map(String::as_str));
        let server = world.command(&parent, &words_of_server);
        world.start(server);
        for (name, service) in
            services.as_object().unwrap().iter().filter(|(name, _)| name.contains("-tunnel-"))
        {
            let command = words(&service["command"]);
            let script = here(&command[0]);
            let mut words = vec!["sh", &script];
            words.extend(command[1..].iter().map(String::as_str));
            let mut tunnel = world.command(&parent, &words);
            for (key, value) in service["environment"].as_object().unwrap() {
                tunnel.env(key, value.as_str().unwrap());
            }
            tunnel.env("ETC", folder.path()).env("KEY", here(&format!("key-{node}-{name}")));
            world.start(tunnel);
        }
    }
    for node in [1, 2] {
        for (_, port) in MESHES {
            for peer in [1, 2] {
                eventually("the tunnel", || !world.ask(node, "127.0.0.1", port + peer - 1).is_empty());
            }
        }
    }
    // Each mesh reaches the right server in both directions. The local server needs no tunnel.
    for (node, peer) in [(1, 2), (2, 1), (1, 1), (2, 2)] {
        for (mesh, port) in MESHES {
            let answer = world.ask(node, "127.0.0.1", port + peer - 1);
            assert_eq!(answer, format!("{mesh} on mgmt-host-{peer} heard hello"), "from node {node}");
        }
    }
    // conntrack shows the path: node 1's address, the published port, and the inbound tunnel behind it.
    let way = world.run("host2", "conntrack -L -p tcp --orig-port-dst 2181");
    assert!(
        way.contains("src=172.22.1.210 dst=172.22.1.211")
            && way.contains("src=172.17.0.2 dst=172.22.1.210 sport=12181"),
        "{way}"
    );
    // A plain-text connection to the published port does not reach the server.
    assert!(!world.ask(1, "172.22.1.211", 2181).contains("heard"));
}
