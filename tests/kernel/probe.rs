//! Tests of `rancher-gen probe` against running, dead and wrongly reachable servers.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::process::Output;
use std::time::Duration;

use crate::support::fixtures::probe::{CLUSTER, script};
use crate::support::netns::Namespace;
use crate::support::tools::feed;

/// The behaviour of a test server.
#[derive(Clone, Copy)]
enum Server {
    /// Reads a request and sends this reply.
    Answers(&'static str),
    /// Closes the connection, like a proxy whose service is down.
    IsDead,
    /// Keeps the connection open and sends nothing.
    IsSilent,
}

fn serve(namespace: &Namespace, port: u16, server: Server) {
    let address = SocketAddr::from(([0, 0, 0, 0], port));
    let listener = namespace.inside(move || TcpListener::bind(address).unwrap());
    let converse = move |mut stream: TcpStream| match server {
        Server::IsDead => {}
        Server::IsSilent => std::thread::sleep(Duration::from_secs(9)),
        Server::Answers(answer) => {
            let _ = stream.read(&mut [0; 256]);
            let _ = stream.write_all(answer.as_bytes());
        }
    };
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            std::thread::spawn(move || converse(stream));
        }
    });
}

/// Three machines on a bridge.
fn machines() -> (Namespace, [Namespace; 3]) {
    let wire = Namespace::new("wire");
    wire.ip("link add br0 type bridge");
    wire.ip("link set br0 up");
    let nodes = ["one", "two", "three"].map(Namespace::new);
    for (at, node) in nodes.iter().enumerate() {
        node.cable("eth0", &wire, &format!("p{at}"));
        wire.ip(&format!("link set p{at} master br0"));
        node.address("eth0", &format!("10.0.0.1{}/24", at + 1));
    }
    (wire, nodes)
}

fn probe(on: &Namespace, script: &str, words: &[&str]) -> Output {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), script).unwrap();
    on.command("bash").arg(file.path()).args(words).output().unwrap()
}

#[test]
fn a_script_finds_what_differs_from_the_topology() {
    let (_wire, [one, two, three]) = machines();
    serve(&two, 8080, Server::Answers("HTTP/1.1 200 OK\r\n\r\n"));
    serve(&two, 6379, Server::Answers("+PONG\r\n"));
    serve(&three, 8080, Server::Answers("HTTP/1.1 204 No Content\r\n\r\n"));
    serve(&three, 9000, Server::IsSilent);
    let script = script(CLUSTER, &[]);
    let well = probe(&one, &script, &[]);
    let (out, err) = (String::from_utf8_lossy(&well.stdout), String::from_utf8_lossy(&well.stderr));
    assert_eq!((well.status.code(), &*out), (Some(0), ""), "{err}");
    assert!(err.contains("n-1: 7 connections tried, 0 differences"), "{err}");
    assert!(
        err.contains("open, but not tested further") && err.contains("queue on n-3 (10.0.0.13:9000)"),
        "{err}"
    );

    // The script refuses to run on any other host.
    let stranger = Namespace::new("stranger");
    let refused = probe(&stranger, &script, &[]);
    assert_eq!(refused.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("this host is not a node of the topology"));
    let of_two = self::script(CLUSTER, &["--node", "n-2"]);
    let refused = probe(&one, &of_two, &[]);
    assert_eq!(refused.status.code(), Some(2));
    assert!(
        String::from_utf8_lossy(&refused.stderr).contains("not n-2: it does not have the address 10.0.0.12")
    );
    assert_eq!(probe(&one, &script, &["--fromat"]).status.code(), Some(2));
}

#[test]
fn dead_services_and_wrongly_open_ports_are_reported() {
    let (_wire, [one, two, three]) = machines();
    serve(&two, 8080, Server::Answers("HTTP/1.1 503 Service Unavailable\r\n\r\n"));
    serve(&two, 6379, Server::IsSilent);
    serve(&three, 9000, Server::IsDead);
    serve(&three, 4000, Server::IsSilent);
    let script = script(CLUSTER, &["--node", "n-1"]);
    let found = probe(&one, &script, &[]);
    assert_eq!(found.status.code(), Some(1));
    assert_eq!(
        String::from_utf8(found.stdout).unwrap(),
        "shop on n-3 (10.0.0.13:8080) refuses connections: nothing listens there. Needed by client\n\
         cache on n-2 (10.0.0.12:6379) accepts connections, but does not answer. Needed by client\n\
         queue on n-3 (10.0.0.13:9000) accepts connections and ends them at once: the service behind the port does not run. \
         Needed by client\n\
         shop on n-2 (10.0.0.12:8080) gives an unexpected answer: HTTP/1.1 503 Service Unavailable. Needed by client\n\
         secret on n-3 (10.0.0.13:4000) can be reached, but the topology blocks it\n"
    );
    // As over ssh, with the script on the standard input.
    let mut over_ssh = one.command("bash");
    over_ssh.args(["-c", "bash -s -- --format json || [ $? = 1 ]"]);
    let printed: serde_json::Value = serde_json::from_str(&feed(&mut over_ssh, &script)).unwrap();
    assert_eq!(printed["node"], "n-1");
    assert_eq!(printed["differences"].as_array().unwrap().len(), 5);
    assert_eq!(printed["differences"][1]["port"], 6379);
    assert_eq!(printed["tried"], 7);
}

#[test]
fn a_service_behind_a_tunnel_has_to_answer_through_it() {
    let script = script(crate::support::examples::HARDENED, &["--node", "mgmt-host-1"]);
    let node = Namespace::new("node");
    node.ip("link add eth0 type bridge");
    node.address("eth0", "172.22.1.210/16");
    // The local ends of the tunnels to the second node. ZooKeeper replies, Redis is down, and the rest are silent.
    let parent = Namespace::new("parent");
    serve(&parent, 2182, Server::Answers("Zookeeper version: 3.4.14"));
    serve(&parent, 6380, Server::IsDead);
    for port in [2183, 6381, 2889, 2890, 3889, 3890] {
        serve(&parent, port, Server::IsSilent);
    }
    let mut process = parent.command("sleep").arg("600").spawn().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let docker = format!("#!/bin/bash\n[ \"${{*: -1}}\" = rancher-ha-parent ] && echo {}\n", process.id());
    crate::support::lab::script(folder.path(), "docker", &docker);
    std::fs::write(folder.path().join("probe.sh"), script).unwrap();
    let path = format!("{}:{}", folder.path().display(), std::env::var("PATH").unwrap());
    let found = node.command("bash").arg(folder.path().join("probe.sh")).env("PATH", path).output().unwrap();
    process.kill().unwrap();
    process.wait().unwrap();
    let (out, err) = (String::from_utf8(found.stdout).unwrap(), String::from_utf8(found.stderr).unwrap());
    assert!(
        out.starts_with("rancher-ha-redis on mgmt-host-2 (172.22.2.210:6379) accepts connections and ends"),
        "{out}"
    );
    assert_eq!(out.lines().count(), 1, "{out}");
    // The protocols of these images are unknown.
    assert!(err.contains("rancher-ha-zk on mgmt-host-3 (172.22.3.210:2181)"), "{err}");
    assert!(!err.contains("rancher-ha-zk on mgmt-host-2 (172.22.2.210:2181)"), "it answered: {err}");
}
