//! A test network of namespaces: a node, its neighbours, a router, and a container behind Docker's rules.
//!
//! ```text
//!   friend 172.22.2.210 ─┐                       ┌─ node 172.22.1.210, eth0 ─ docker0 ─ container 172.17.0.2
//!                        ├─ wire, 172.22.0.1 ────┤
//!   stranger 172.22.1.99 ┘   └ far 203.0.113.9   └ (mgmt-host-1 of the hardened example)     2001:db8:17::2
//! ```

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::time::Duration;

use super::examples::{HARDENED, topology};
use super::netns::{BackEnd, Namespace};
use super::tools::{feed, run};
use rancher_gen::output::{Selection, render};
use rancher_gen::template::Templates;
use rancher_gen::tree::{Options, write};

/// The timeout for a probe that should be dropped. The rule counters confirm the drop.
const SHORT: Duration = Duration::from_millis(300);

pub struct Lab {
    pub node: Namespace,
    pub friend: Namespace,
    pub stranger: Namespace,
    pub far: Namespace,
    pub container: Namespace,
    pub wire: Namespace,
    pub path: std::ffi::OsString,
    folder: tempfile::TempDir,
}

/// The hardened example, with an IPv6 range for administrators too.
pub fn document() -> String {
    HARDENED.replace("from: 203.0.113.0/24", "from: [203.0.113.0/24, \"fd00:113::/64\"]")
}

/// [`document`] with `provider: plain`, so without named interfaces.
pub fn plain() -> String {
    document().replace("provider: aws", "provider: plain")
}

/// [`document`] with `count` more nodes. Their addresses are not adjacent, so their group needs an ipset.
pub fn with_peers(count: usize) -> String {
    let pool = |number: usize| {
        format!(
            "  peer-{number}:\n    first-address: {{management-a: 172.22.1.{}}}\n    os: centos-7\n    \
             engine: docker-1.10.3\n    groups: server-nodes\n",
            2 * number + 10
        )
    };
    let pools: String = (1..=count).map(pool).collect();
    document().replace("\nsecurity-groups:", &format!("{pools}\nsecurity-groups:"))
}

impl Lab {
    pub fn new(back_end: BackEnd) -> Self {
        Self::with_interface(back_end, "eth0", &document())
    }

    /// Creates a lab whose node has the given external interface. A name that starts with `br` becomes a bridge.
    pub fn with_interface(back_end: BackEnd, interface: &str, document: &str) -> Self {
        let [node, friend, stranger, far, container, wire] =
            ["node", "friend", "stranger", "far", "container", "wire"].map(Namespace::new);
        wire.ip("link add br0 type bridge");
        wire.ip("link set br0 up");
        for (host, interface, port, v4, v6) in [
            (&node, interface, "p1", "172.22.1.210", "fd00:22::210"),
            (&friend, "eth0", "p2", "172.22.2.210", "fd00:22::211"),
            (&stranger, "eth0", "p3", "172.22.1.99", "fd00:22::99"),
        ] {
            if interface.starts_with("br") {
                host.cable("port0", &wire, port);
                host.ip(&format!("link add {interface} type bridge"));
                host.ip(&format!("link set port0 master {interface}"));
                host.ip(&format!("link set {interface} up"));
            } else {
                host.cable(interface, &wire, port);
            }
            wire.ip(&format!("link set {port} master br0"));
            host.address(interface, &format!("{v4}/16"));
            host.address(interface, &format!("{v6}/64"));
        }
        wire.address("br0", "172.22.0.1/16");
        wire.address("br0", "fd00:22::1/64");
        far.cable("eth0", &wire, "p4");
        for (host, interface, last) in [(&far, "eth0", "9"), (&wire, "p4", "1")] {
            host.address(interface, &format!("203.0.113.{last}/24"));
            host.address(interface, &format!("fd00:113::{last}/64"));
        }
        for host in [&node, &friend, &stranger, &far] {
            let gateway = if host.name == far.name {
                ["203.0.113.1", "fd00:113::1"]
            } else {
                ["172.22.0.1", "fd00:22::1"]
            };
            for via in gateway {
                host.ip(&format!("route add default via {via}"));
            }
        }
        for key in ["ipv4.ip_forward", "ipv6.conf.all.forwarding"] {
            wire.set(key, "1");
        }
        node.set("ipv4.ip_forward", "1");
        node.ip("link add docker0 type bridge");
        node.ip("link set docker0 up");
        node.address("docker0", "172.17.0.1/16");
        container.cable("eth0", &node, "veth1");
        node.ip("link set veth1 master docker0");
        container.address("eth0", "172.17.0.2/16");
        container.ip("route add default via 172.17.0.1");
        // `fixed-cidr-v6` with a network that is routed to the node.
        node.set("ipv6.conf.all.forwarding", "1");
        node.address("docker0", "2001:db8:17::1/64");
        container.address("eth0", "2001:db8:17::2/64");
        container.ip("route add default via 2001:db8:17::1");

        let folder = tempfile::tempdir().unwrap();
        let lab = Self {
            path: back_end.folder(folder.path()),
            node,
            friend,
            stranger,
            far,
            container,
            wire,
            folder,
        };
        // A stub keeps `wall` from writing to this machine's terminals.
        let wall = format!("#!/bin/bash\ncat >{}\n", lab.folder.path().join("wall").display());
        script(&lab.folder.path().join("back-end"), "wall", &wall);
        lab.as_docker_does();
        lab.listen();
        lab.render(document);
        lab
    }

    /// Adds the rules of a Docker from 2016, which leaves FORWARD open and has no DOCKER-USER.
    fn as_docker_does(&self) {
        self.restore(
            "*nat\n:DOCKER - [0:0]\n\
             -A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER\n\
             -A POSTROUTING -s 172.17.0.0/16 ! -o docker0 -j MASQUERADE\n\
             -A DOCKER ! -i docker0 -p tcp -m tcp --dport 2181 -j DNAT --to-destination 172.17.0.2:12181\n\
             -A DOCKER ! -i docker0 -p tcp -m tcp --dport 18080 -j DNAT --to-destination 172.17.0.2:8080\n\
             COMMIT\n*filter\n:FORWARD ACCEPT [0:0]\n:DOCKER - [0:0]\n\
             -A FORWARD -o docker0 -j DOCKER\n\
             -A DOCKER -d 172.17.0.2/32 ! -i docker0 -o docker0 -p tcp -m tcp --dport 12181 -j ACCEPT\nCOMMIT\n",
        );
    }

    fn listen(&self) {
        self.container.serve_tcp("0.0.0.0:12181", "zookeeper");
        self.container.serve_tcp("0.0.0.0:8080", "cattle");
        self.container.serve_tcp("[::]:6379", "redis");
        self.container.serve_udp("[::]:6379", "redis");
        self.node.serve_tcp("[::]:22", "ssh");
        self.node.serve_tcp("[::]:9100", "metrics");
        self.node.serve_udp("0.0.0.0:4500", "ipsec");
        self.node.serve_udp("0.0.0.0:5353", "undeclared");
        self.node.serve_udp("[::]:5354", "undeclared");
        for client in ["0.0.0.0:68", "[::]:546"] {
            self.node.serve_udp(client, "dhcp");
        }
        self.friend.serve_tcp("[::]:9000", "friend");
    }

    /// Renders the firewall files of mgmt-host-1 into the lab's folder.
    pub fn render(&self, document: &str) {
        let topology = topology(document);
        let node = topology.node_ids().find(|id| topology[*id].name.as_str() == "mgmt-host-1");
        let selection = Selection { only: vec!["iptables", "install"], node };
        let tree = render(&topology, &Templates::embedded(), &selection).unwrap().tree;
        let force = Options { force: true, scope: &|_, _| true };
        write(&tree, &self.folder.path().join("out"), &force).unwrap();
    }

    pub fn rendered(&self, file: &str) -> PathBuf {
        self.folder.path().join("out/nodes/mgmt-host-1/iptables").join(file)
    }

    pub fn state(&self) -> PathBuf {
        self.folder.path().join("state")
    }

    /// Returns the lab's temporary folder.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// A program in the node's namespace, with the back end's iptables.
    pub fn on_node(&self, program: &str) -> Command {
        let mut command = self.node.command(program);
        command.env("PATH", &self.path).env("RANCHER_GEN_STATE", self.state());
        command
    }

    /// Runs `firewall.sh`.
    pub fn firewall(&self, words: &[&str]) -> Output {
        self.on_node("bash").arg(self.rendered("firewall.sh")).args(words).output().unwrap()
    }

    /// Runs `firewall.sh`, asserts success and returns its standard error.
    #[track_caller]
    pub fn done(&self, words: &[&str]) -> String {
        let output = self.firewall(words);
        let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(output.status.success(), "firewall.sh {}: {}\n{stderr}", words.join(" "), output.status);
        stderr
    }

    /// Runs `firewall.sh`, asserts exit code 1 and returns its standard error.
    #[track_caller]
    pub fn refused(&self, words: &[&str]) -> String {
        let output = self.firewall(words);
        let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(1), "firewall.sh {}\n{stderr}", words.join(" "));
        stderr
    }

    /// Adds to the node's rules.
    #[track_caller]
    pub fn restore(&self, rules: &str) {
        feed(self.on_node("iptables-restore").arg("--noflush"), rules);
    }

    /// Dumps the rules, chains, policies and sets of both families, without counters and hash seeds. An empty table
    /// looks the same as an unused one.
    pub fn loaded(&self) -> String {
        let mut lines = Vec::new();
        for save in ["iptables-save", "ip6tables-save"] {
            let mut table = String::new();
            for line in run(&mut self.on_node(save)).lines() {
                if let Some(name) = line.strip_prefix('*') {
                    table = format!("{save} {name}");
                } else if line.starts_with([':', '-']) && !line.contains(" ACCEPT [") {
                    lines.push(format!("{table} {}", line.split(" [").next().unwrap()));
                }
            }
        }
        let sets = run(self.on_node("ipset").arg("save"));
        let mut sets: Vec<&str> = sets.lines().map(|line| line.split(" initval").next().unwrap()).collect();
        sets.sort_unstable();
        lines.extend(sets.into_iter().map(str::to_owned));
        lines.join("\n")
    }

    /// How many packets our chains have dropped.
    pub fn drops(&self) -> u64 {
        let of = |tool: &str| -> u64 {
            let list = run(self.on_node(tool).args(["-t", "mangle", "-nvxL"]));
            let drops = list.lines().filter(|line| line.contains(" DROP "));
            drops.map(|line| line.split_whitespace().next().unwrap().parse::<u64>().unwrap()).sum()
        };
        of("iptables") + of("ip6tables")
    }

    /// Asserts that our chains drop a probe.
    #[track_caller]
    pub fn dropped(&self, ask: impl Fn(Duration) -> Option<String>) {
        let before = self.drops();
        let answer = ask(SHORT);
        assert_eq!(answer, None);
        assert!(self.drops() > before, "it was not the firewall that dropped it");
    }
}

/// Writes an executable script into a folder.
pub fn script(folder: &Path, name: &str, text: &str) {
    use std::os::unix::fs::PermissionsExt as _;
    fs::create_dir_all(folder).unwrap();
    let path = folder.join(name);
    fs::write(&path, text).unwrap();
    fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
}
