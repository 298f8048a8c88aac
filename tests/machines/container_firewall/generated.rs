//! Random topologies, in which every container sends real packets to every listener. The kernel and `reach` have to agree.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use rancher_topology::Topology;
use rancher_topology::flow::FlowGraph;
use rancher_topology::policy::{SecurityPolicy, Verdict};
use rancher_topology::reach::{Reach, Via};
use rancher_topology::topology::{Endpoint, InstanceId};

use crate::support::cli::rancher_gen;
use crate::support::cluster::System;
use crate::support::site::Site;
use crate::support::tools::{feed, run};

/// The stranger's machine has these addresses: a public one, one of an endpoint, and a private one that the file lacks.
const OUTSIDE: [&str; 3] = ["198.51.100.10", "198.51.100.25", "192.168.77.1"];
const OUTSIDE_PORTS: [u16; 2] = [25, 443];
const CONTAINER_PORTS: [u16; 2] = [80, 81];
const SERVICES: usize = 5;

fn random_file(random: &mut fastrand::Rng) -> String {
    let mode = if random.u8(..4) == 0 { "report" } else { "enforce" };
    let mut file = format!(
        "name: shop
container-firewall: {mode}
nodes:
  n: {{hosts: {{n-1: 10.50.1.11, n-2: 10.50.1.12}}, os: debian-12, engine: docker-20.10.24}}
endpoints:
  operator: {{addresses: 10.50.1.70, traffic-to: 'n:22'}}
  guest: {{addresses: 10.50.1.99, traffic-to: 'n:8000-8002'}}
  mail: {{addresses: 198.51.100.25, ports: 25}}
  api: {{host: api.example.com, ports: 443}}
  company: {{addresses: 10.0.0.0/8}}
bridges: {{front: {{}}, back: {{internal: true}}}}
services:
"
    );
    for number in 0..SERVICES {
        let placement = ["n-1", "n-2", "n"][random.usize(..3)];
        let network =
            ["default", "default", "default", "front", "[default, front]", "[default, back]", "back"]
                [random.usize(..7)];
        let publish = if network != "back" && random.bool() {
            format!("'{}:80'", 8000 + number)
        } else {
            String::new()
        };
        let _ = writeln!(
            file,
            "  s{number}: {{image: 'lab/web:1', command: [/busybox, sh, -c, '/busybox httpd -p 81 && exec /site'], stop-signal: SIGKILL, \
             listen: [80, 81], placement: {placement}, network: {network}, publish: [{publish}], traffic-to: [\n    #s{number}\n    ]}}"
        );
    }
    for _ in 0..6 * SERVICES {
        let mark = format!("#s{}", random.usize(..SERVICES));
        let grown = file.replace(&mark, &format!("'{}',\n    {mark}", random_entry(random)));
        // Many random entries have no route.
        if rancher_topology::validate(&grown).into_valid().is_ok() {
            file = grown;
        }
    }
    file
}

fn random_entry(random: &mut fastrand::Rng) -> String {
    let server = random.usize(..SERVICES);
    match random.u8(..20) {
        0 => "internet:443".to_owned(),
        1 => "mail".to_owned(),
        2 => "api".to_owned(),
        3 => "n:22".to_owned(),
        4 => "company:81".to_owned(),
        5 | 6 => format!("s{server}"),
        _ => format!("s{server}:{}", CONTAINER_PORTS[random.usize(..2)]),
    }
}

/// An address and a port, and the answer of `reach` for the path that starts with them.
struct Attempt {
    address: String,
    port: u16,
    verdict: Verdict,
}

fn attempts(topology: &Topology, reach: &Reach<'_>, client: InstanceId) -> Vec<Attempt> {
    let mut attempts = Vec::new();
    let mut add = |server: Endpoint, address: String, port: u16, is_path: &dyn Fn(Via) -> bool| {
        let answer =
            reach.ask(&[Endpoint::Instance(client)], &[server], Some(port.to_string().parse().unwrap()));
        let ways = answer.alike.iter().flat_map(|alike| &alike.ways).filter(|way| is_path(way.via));
        let verdict = ways.map(|way| way.verdict).min().unwrap_or(Verdict::No);
        attempts.push(Attempt { address, port, verdict });
    };
    for server in topology.containers_on(topology[client].node).filter(|server| *server != client) {
        for port in CONTAINER_PORTS {
            let address = topology.own_address(server).unwrap().to_string();
            add(Endpoint::Instance(server), address, port, &|via| via == Via::Bridge);
        }
    }
    for node in topology.node_ids() {
        let services = topology.containers_on(node).map(|instance| &topology[topology[instance].service]);
        let published = services.flat_map(|service| &service.publish).map(|publish| publish.host.first());
        for port in published.chain([22]).collect::<BTreeSet<_>>() {
            add(Endpoint::Node(node), topology[node].address.to_string(), port, &|_| true);
        }
    }
    for address in OUTSIDE {
        for port in OUTSIDE_PORTS {
            add(
                Endpoint::Network(format!("{address}/32").parse().unwrap()),
                address.to_owned(),
                port,
                &|_| true,
            );
        }
    }
    attempts
}

/// Returns how often each verdict was compared.
fn compare(site: &Site, file: &str, topology: &Topology) -> BTreeMap<Verdict, usize> {
    let flows = FlowGraph::of(topology);
    let policy = SecurityPolicy::of(topology, &flows);
    let reach = Reach::of(topology, &flows, &policy);
    compare_stranger(site, topology, &reach);
    let mut counts = BTreeMap::new();
    for node in topology.node_ids() {
        let (mut script, mut expected) = (String::new(), Vec::new());
        for client in topology.containers_on(node) {
            let name = topology.container_name(client);
            let _ = write!(script, "docker exec {name} /busybox sh -c '");
            for Attempt { address, port, verdict } in attempts(topology, &reach, client) {
                let _ = write!(
                    script,
                    "/busybox nc -w3 {address} {port} -e /busybox true 2>/dev/null && echo {name} {address} {port} & "
                );
                expected.push((format!("{name} {address} {port}"), verdict));
            }
            script.push_str("wait' &\n");
        }
        let printed = feed(
            &mut site.cluster.machines[topology[node].name.as_str()].command("bash"),
            &(script + "wait"),
        );
        for (attempt, verdict) in expected {
            let is_open = printed.lines().any(|line| line == attempt);
            let agrees = verdict == Verdict::Possible || is_open == (verdict == Verdict::Yes);
            assert!(agrees, "{attempt} on {}: `reach` says {verdict:?}\n{file}", topology[node].name);
            *counts.entry(verdict).or_default() += 1;
        }
    }
    counts
}

fn deploy(site: &mut Site, file: &str) {
    site.cluster.deploy(file, "--accept undeclared-traffic");
}

/// Gives the nodes only the plain files, and reboots one of them.
fn install_plain_files(site: &mut Site, file: &str) {
    site.cluster.write(file);
    let out = tempfile::tempdir().unwrap();
    let ran = rancher_gen(
        site.cluster.desk(),
        &["render", "topology.yaml", "--only", "systemd", "--out", out.path().to_str().unwrap()],
    );
    assert_eq!(ran.code, Some(0), "{}", ran.err);
    for node in ["n-1", "n-2"] {
        site.cluster.copy(node, out.path());
        // As the guide says, the containers of removed services have to go by hand. They can hold a port.
        let commands = format!(
            "cd /root/rendered/nodes/{node} && for name in $(docker ps -a --format '{{{{.Names}}}}'); do \
             grep -q \"^  $name:\" compose.yaml || docker rm -f $name; done && mkdir -p /etc/rancher-gen && cp -r . /etc/rancher-gen && cp systemd/* /etc/systemd/system && \
             systemctl daemon-reload && systemctl enable $(ls systemd) && systemctl reload-or-restart rancher-gen-firewall && \
             systemctl reload-or-restart shop-containers || {{ journalctl -u shop-containers >&2; false; }}"
        );
        site.cluster.run(node, &commands);
    }
    site.cluster.off("n-1");
    run(site.cluster.machines["n-1"].network.command("nft").args(["flush", "ruleset"]));
    site.cluster.on("n-1");
    site.cluster.wait_for("n-1", "systemctl is-active shop-containers");
}

/// The stranger tries each node's published ports and SSH.
fn compare_stranger(site: &Site, topology: &Topology, reach: &Reach<'_>) {
    let stranger = [Endpoint::Network(format!("{}/32", super::STRANGER).parse().unwrap())];
    for node in topology.node_ids() {
        let services = topology.containers_on(node).map(|instance| &topology[topology[instance].service]);
        for port in
            services.flat_map(|service| &service.publish).map(|publish| publish.host.first()).chain([22])
        {
            let answer =
                reach.ask(&stranger, &[Endpoint::Node(node)], Some(port.to_string().parse().unwrap()));
            let is_allowed =
                answer.alike.iter().flat_map(|alike| &alike.ways).any(|way| way.verdict == Verdict::Yes);
            let server = SocketAddr::from((topology[node].address, port));
            let is_open = site
                .cluster
                .stranger
                .inside(move || TcpStream::connect_timeout(&server, Duration::from_secs(1)).is_ok());
            assert_eq!(is_open, is_allowed, "the stranger to {server}");
        }
    }
}

fn agree(system: System, seeds: std::ops::Range<u64>, install: fn(&mut Site, &str)) {
    let mut site = Site::new(system, 2, "1");
    for address in OUTSIDE {
        site.cluster.stranger.ip(&format!("address add {address}/32 dev lo"));
        for port in OUTSIDE_PORTS {
            site.cluster.stranger.serve_tcp(&format!("{address}:{port}"), "outside");
        }
    }

    let mut counts: BTreeMap<Verdict, usize> = BTreeMap::new();
    for seed in seeds {
        let file = random_file(&mut fastrand::Rng::with_seed(seed));
        let topology = rancher_topology::validate(&file).into_valid().expect(&file);
        install(&mut site, &file);
        for machine in site.cluster.machines.values() {
            for address in OUTSIDE {
                machine.network.ip(&format!("route replace {address} via {}", super::STRANGER));
            }
        }
        for (verdict, count) in compare(&site, &file, &topology) {
            *counts.entry(verdict).or_default() += count;
        }
    }
    let certain = counts[&Verdict::Yes] + counts[&Verdict::No];
    assert!(counts.get(&Verdict::Possible).is_none_or(|possible| possible * 5 < certain), "{counts:?}");
}

#[test]
fn long_series_of_topologies_agrees_with_reach() {
    agree(System::Debian12, 0..12, deploy);
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_newest_docker_agrees_with_reach() {
    agree(System::DebianUnstable, 12..20, deploy);
}

#[test]
fn the_plain_files_agree_with_reach() {
    agree(System::Debian12, 0..3, install_plain_files);
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_newest_docker_agrees_with_reach_behind_the_plain_files() {
    agree(System::DebianUnstable, 3..6, install_plain_files);
}
