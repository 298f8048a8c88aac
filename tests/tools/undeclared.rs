//! `traffic.sh` writes the containers' names, and turns the kernel's record into entries of `traffic-to`. Scripts stand in for `ip` and `ipset`.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use crate::support::edit::Edit as _;
use crate::support::fixtures::haproxy::Project;
use crate::support::tools::{program, run};

const SHOP: &str = "name: shop
container-firewall: report
mesh: wireguard
nodes:
  all: {os: debian-13, engine: docker-29, hosts: {s1: 203.0.113.17, s2: 198.51.100.42, s3: 192.0.2.201}}
endpoints:
  admins: {addresses: 198.51.100.200, traffic-to: 'all:22'}
  office: {addresses: 192.168.7.0/24}
databases:
  db: {engine: postgres-17, placement: all, users: {shop: {password: {secret: DB_PASSWORD}}}}
services:
  worker: {image: 'shop:1.0.0', placement: s1, traffic-to: [ENTRY]}
  search: {image: 'search:1.0.0', placement: s1, listen: 7700}
  queue: {image: 'queue:1.0.0', placement: s2, publish: '8000-8001:9000-9001'}
  web: {image: 'shop:1.0.0', domain: shop.example.com, listen: 3000, health: /up}
";

/// A destination as ipset prints it, and its entry. `-` means that none can be written yet.
const DESTINATIONS: &[(&str, &str)] = &[
    ("SEARCH,tcp:7700", "search:7700"),
    ("172.17.0.1,tcp:5432", "db"),
    ("172.17.0.1,tcp:22", "all:22"),
    ("198.51.100.42,tcp:8001", "queue:9001"),
    ("198.51.100.42,tcp:443", "sites:443"),
    ("192.168.7.9,tcp:631", "office:631"),
    ("198.51.100.80,udp:123", "internet:123/udp"),
    ("192.168.8.9,tcp:631", "-"),
    ("169.254.169.254,tcp:80", "-"),
];

struct Node(Project);

impl Node {
    fn new() -> Self {
        let node = Self(Project::new(""));
        let ipset = "case $1 in save) cat kernel ;; flush) : >kernel ;; *) cat >deleted && : >kernel ;; esac";
        for (name, script) in [("ip", "echo '3: docker0 inet 172.17.0.1/16'"), ("ipset", ipset)] {
            node.0.write(name, &format!("#!/bin/sh\n{script}\n"));
            fs::set_permissions(node.0.0.path().join(name), fs::Permissions::from_mode(0o755)).unwrap();
        }
        node.declare("");
        node
    }

    fn declare(&self, entry: &str) {
        self.0.write("t.yaml", &SHOP.replace("ENTRY", entry));
        let printed = self.0.run("render t.yaml --out r");
        assert!(!printed.contains("error"), "{printed}");
    }

    fn record(&self, destinations: &[String]) {
        let topology = rancher_topology::load(&SHOP.replace("ENTRY", "")).unwrap();
        let address = |name: &str| {
            let instance = topology.instances_of(topology.service_named(name).unwrap()).next().unwrap();
            topology.own_address(instance).unwrap().to_string()
        };
        let (search, worker) = (address("search"), address("worker"));
        let line = |destination: &String| {
            format!("add rancher-gen-undeclared {},{worker}\n", destination.replace("SEARCH", &search))
        };
        self.0.write("kernel", &destinations.iter().map(line).collect::<String>());
    }

    fn traffic(&self, command: &str) -> String {
        let folder = self.0.0.path();
        let mut bash = program("bash");
        bash.arg("r/nodes/s1/iptables/traffic.sh")
            .args(command.split(' '))
            .current_dir(folder)
            .env("RANCHER_GEN_STATE", folder);
        run(bash.env("PATH", format!("{}:/usr/bin:/bin", folder.display())))
    }

    fn entries(&self) -> Vec<String> {
        self.traffic("undeclared").lines().map(|line| line.split('\t').nth(2).unwrap().to_owned()).collect()
    }
}

#[test]
fn each_printed_entry_declares_its_connection() {
    let node = Node::new();
    for (destination, entry) in DESTINATIONS {
        node.declare("");
        node.record(&[(*destination).to_owned()]);
        assert_eq!(node.entries(), [*entry], "{destination}");
        if *entry != "-" {
            node.declare(&format!("'{entry}'"));
            assert_eq!(node.entries(), [""; 0], "{destination}");
        }
    }
}

#[test]
fn a_crawler_pushes_no_rare_connection_out_of_the_record() {
    let node = Node::new();
    node.record(&["198.51.100.80,tcp:587".to_owned()]);
    node.traffic("collect");
    let pages: Vec<String> =
        (0..5000).map(|number| format!("11.0.{}.{},tcp:443", number / 250, number % 250)).collect();
    node.record(&pages);
    node.traffic("collect");
    assert_eq!(node.entries(), ["internet:443", "internet:587"]);
    assert_eq!(fs::read_to_string(node.0.0.path().join("undeclared")).unwrap().lines().count(), 21);
    assert_eq!(fs::read_to_string(node.0.0.path().join("deleted")).unwrap().matches("del ").count(), 5000);
}

#[test]
fn the_kernel_keeps_the_connections_of_a_service_that_is_not_installed_yet() {
    let node = Node::new();
    node.record(&["198.51.100.80,tcp:587".to_owned()]);
    node.0.write("t.yaml", &SHOP.edited("  worker:", "  # worker:"));
    node.0.run("render t.yaml --out r");
    node.traffic("collect");
    node.declare("");
    assert_eq!(node.entries(), ["internet:587"]);
}

#[test]
fn an_installation_forgets_only_what_the_earlier_version_has_declared() {
    let node = Node::new();
    let keep_list = || {
        let folder = node.0.0.path();
        fs::copy(folder.join("r/nodes/s1/iptables/traffic.list"), folder.join("former")).unwrap();
    };
    node.declare("queue");
    keep_list();
    node.declare("");
    node.record(&["198.51.100.42,tcp:8001".to_owned(), "198.51.100.80,tcp:587".to_owned()]);
    assert_eq!(node.entries(), ["internet:587", "queue:9001"]);
    node.traffic("forget former");
    assert_eq!(node.entries(), ["internet:587"]);

    node.0.write("t.yaml", &SHOP.edited("  worker:", "  # worker:"));
    node.0.run("render t.yaml --out r");
    keep_list();
    node.declare("");
    node.traffic("forget former");
    assert_eq!(node.entries(), ["internet:587"]);
}

#[test]
fn the_former_address_of_a_service_needs_no_entry() {
    let node = Node::new();
    node.record(&["SEARCH,tcp:7700".to_owned()]);
    node.traffic("collect");
    node.0.write("t.yaml", &SHOP.replace("ENTRY", "").edited("  search:", "  # search:"));
    node.0.run("render t.yaml --out r");
    assert_eq!(node.entries(), [""; 0]);
}

#[test]
fn an_operator_empties_the_record() {
    let node = Node::new();
    node.record(&["198.51.100.80,tcp:587".to_owned()]);
    node.traffic("collect");
    node.record(&["198.51.100.80,tcp:25".to_owned()]);
    assert_eq!(node.entries().len(), 2);
    node.traffic("forget");
    assert_eq!(node.entries(), [""; 0]);
}

#[test]
fn a_name_keeps_its_address_until_the_containers_change() {
    let node = Node::new();
    node.declare("db");
    node.traffic("add");
    let names = || {
        let files = fs::read_dir(node.0.0.path().join("hosts")).unwrap().map(|entry| entry.unwrap().path());
        let mut files = files.filter(|path| path.file_stem().unwrap() == "worker");
        fs::read_to_string(files.next().unwrap()).unwrap()
    };
    let line_of =
        |name: &str| names().lines().find(|line| line.ends_with(&format!(" {name}"))).map(str::to_owned);
    assert_eq!(line_of("db").unwrap(), "172.17.0.1 db");
    let search = line_of("search").unwrap();

    // At boot, Docker's default bridge does not exist yet.
    node.0.write("ip", "#!/bin/sh\n");
    let edited = SHOP.replace("ENTRY", "db").edited("  web:", "  shop:")
        + "network: {service-network: 10.200.0.0/16}\n";
    node.0.write("t.yaml", &edited);
    node.0.run("render t.yaml --out r");
    node.traffic("add");
    assert_eq!(line_of("search"), Some(search));
    assert!(line_of("shop").is_some());
    node.traffic("update");
    assert!(line_of("search").unwrap().starts_with("10.200.") && line_of("web").is_some());
    node.traffic("prune");
    assert_eq!((line_of("web"), line_of("db").unwrap()), (None, "172.17.0.1 db".to_owned()));
}
