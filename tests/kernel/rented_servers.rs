//! The real HAProxy on the addresses of a node, and the firewall of a node with a public and a private interface.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{sleep, spawn};
use std::time::Duration;

use crate::haproxy::{Running, newest, oldest};
use crate::support::examples::firewall_off;
use crate::support::fixtures::haproxy::{Project, RENTED, has};
use crate::support::netns::Namespace;
use crate::support::tools::{feed, run};
use crate::support::wait::eventually;

const SITES: &str = "name: shop
nodes: {box: {os: debian-13, engine: docker-29, hosts: {box: 203.0.113.17}}}
load-balancers:
  sites:
    trusted-proxies: 203.0.113.9
    listeners:
      - {listen: 443/https, certificate: own, rules: {host: shop.example.com, path: '/a.b/*', forward: 4000/http}}
      - {listen: 8080/http, forward: 3000/http}
services:
  web: {run: web, domain: shop.example.com, listen: 3000, health: /up}
  blog: {run: blog, domain: '*.example.com', listen: 4000}
";

fn load_firewall(project: &Project, node: &str, net: &Namespace) {
    for (program, file) in [("iptables", "v4"), ("ip6tables", "v6")] {
        feed(
            &mut net.command(&format!("{program}-restore")),
            &project.of_node(&format!("{node}/iptables/chains.{file}")),
        );
        run(net.command(program).args(["-t", "mangle", "-A", "PREROUTING", "-j", "RANCHER-GEN"]));
    }
}

/// Returns the head of a message in lower case. It is empty if the connection has ended.
fn head(stream: &mut BufReader<TcpStream>) -> String {
    stream
        .lines()
        .map_while(Result::ok)
        .take_while(|line| !line.is_empty())
        .map(|line| line.to_lowercase() + "\n")
        .collect()
}

/// Answers with its name and the head of the request. A websocket gets its bytes back.
fn serve(net: &Namespace, port: u16, name: &'static str) {
    let listener = net.inside(move || TcpListener::bind(("0.0.0.0", port)).unwrap());
    let converse = move |mut stream: TcpStream| -> std::io::Result<()> {
        let mut reader = BufReader::new(stream.try_clone()?);
        let request = head(&mut reader);
        if request.contains("upgrade: websocket") {
            // The answer to the key in the example of RFC 6455, section 1.3.
            stream.write_all(b"HTTP/1.1 101 X\r\nConnection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n")?;
            return std::io::copy(&mut reader, &mut stream).map(drop);
        }
        let body = if request.starts_with("post") { String::new() } else { format!("{name} got {request}") };
        let answer =
            format!("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        stream.write_all(answer.as_bytes())
    };
    spawn(move || listener.incoming().flatten().for_each(|stream| drop(spawn(move || converse(stream)))));
}

/// Sends requests over kept connections, and repeats none. Returns the numbers of good and failed ones.
fn keep_asking(stop: &AtomicBool) -> [usize; 2] {
    let mut counts = [0; 2];
    while !stop.load(Ordering::Relaxed) {
        let mut stream = BufReader::new(TcpStream::connect("203.0.113.17:8080").unwrap());
        while !stop.load(Ordering::Relaxed) {
            let _ = stream.get_mut().write_all(b"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n");
            let answer = head(&mut stream);
            counts[usize::from(!answer.starts_with("http/1.1 200"))] += 1;
            if answer.is_empty() || answer.contains("connection: close") {
                break;
            }
            sleep(Duration::from_millis(10));
        }
    }
    counts
}

#[test]
fn one_node_serves_several_sites_and_reloads_without_a_failed_request() {
    for path in [oldest(), newest()] {
        let (project, [node, client]) =
            (Project::new(SITES).render(), ["node", "client"].map(Namespace::new));
        node.cable("eth0", &client, "eth0");
        for (net, number) in [(&node, 17), (&client, 8), (&client, 9)] {
            net.address("eth0", &format!("203.0.113.{number}/24"));
            net.address("eth0", &format!("2001:db8::{number}/64"));
        }
        load_firewall(&project, "box", &node);
        serve(&node, 3000, "web");
        serve(&node, 4000, "blog");
        let script = "mkdir run; mount -n --bind run /run
            mount -n --bind r/nodes/box/processes/haproxy/files/etc/haproxy /etc/haproxy; mkdir /etc/haproxy/certs
            openssl req -x509 -newkey ed25519 -nodes -subj '/CN=*.example.com' -keyout key -out chain 2>/dev/null
            cat chain key >/etc/haproxy/certs/own.pem
            exec haproxy -W -db -f /etc/haproxy/haproxy.cfg";
        let mut command = node.command("unshare");
        command.args(["--mount", "sh", "-ec", script]).current_dir(project.0.path()).env("PATH", path);
        let haproxy = Running(command.spawn().unwrap());
        let get = |words: &str| {
            let mut curl = client.command("curl");
            curl.args(["-sikm20", "--noproxy", "*"])
                .args(words.split(' '))
                .args(["--connect-to", "::203.0.113.17:"]);
            String::from_utf8(curl.output().unwrap().stdout).unwrap()
        };
        eventually("HAProxy answers", || get("https://shop.example.com/").contains("web got"));
        check_routes(&get);

        let mut socket = BufReader::new(client.inside(|| TcpStream::connect("203.0.113.17:8080").unwrap()));
        let upgrade = "GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
        socket.get_mut().write_all(upgrade.as_bytes()).unwrap();
        has(&head(&mut socket), "http/1.1 101");
        let stop = Arc::new(AtomicBool::new(false));
        let clients =
            [(); 4].map(|()| Arc::clone(&stop)).map(|stop| client.thread(move || keep_asking(&stop)));
        let process = || {
            let mut admin =
                std::os::unix::net::UnixStream::connect(project.0.path().join("run/haproxy.sock")).ok()?;
            admin.write_all(b"show info\n").ok()?;
            BufReader::new(admin).lines().map_while(Result::ok).find(|line| line.starts_with("Pid:"))
        };
        for _ in 0..10 {
            let before = process();
            eventually("a new process", || {
                // HAProxy ignores the signal while it reloads.
                haproxy.signal("-USR2");
                sleep(Duration::from_millis(300));
                process().is_some_and(|now| Some(now) != before)
            });
        }
        stop.store(true, Ordering::Relaxed);
        for [good, failed] in clients.map(|own| own.join().unwrap()) {
            assert!(good > 0 && failed == 0, "{failed} requests failed, and {good} did not");
        }
        let mut echo = [0; 4];
        socket.get_mut().write_all(b"ping").unwrap();
        socket.read_exact(&mut echo).unwrap();
        assert_eq!(&echo, b"ping");
    }
}

fn check_routes(get: &dyn Fn(&str) -> String) {
    let forged = "-HX-Forwarded-Proto:https -HX-Forwarded-For:192.0.2.1 -HX-Real-IP:192.0.2.1 -HForwarded:for=192.0.2.1";
    for (request, answer) in [
        ("https://shop.example.com/", "HTTP/2 200"),
        ("https://shop.example.com/ --http1.1 -HHost:SHOP.example.com.:443", "web got"),
        ("https://shop.example.com/a.b/c", "blog got"),
        ("https://shop.example.com/aXb/c", "web got"),
        ("https://news.example.com/", "blog got"),
        ("https://example.org/", "HTTP/2 404"),
        ("https://shop.example.com/ --connect-to ::[2001:db8::17]:", "x-forwarded-for: 2001:db8::"),
        ("http://shop.example.com/a?b=c", "location: https://shop.example.com/a?b=c"),
        (&format!("http://shop.example.com/ {forged}"), "308"),
        ("http://shop.example.com/ --interface 203.0.113.9", "308"),
        (&format!("http://shop.example.com/ {forged} --interface 203.0.113.9"), "x-forwarded-for: 192.0.2.1"),
        (
            &format!("http://shop.example.com/ {forged} --interface 203.0.113.9"),
            "x-forwarded-for: 203.0.113.9",
        ),
        (&format!("http://news.example.com/ {forged} --interface 203.0.113.9"), "blog got"),
    ] {
        has(&get(request), answer);
    }
    let seen = get(&format!("http://a:8080/ {forged}"));
    has(&seen, "x-forwarded-for: 203.0.113.8");
    assert!(!seen.contains("192.0.2.1") && !seen.contains("https"), "{seen}");
}

#[test]
fn a_port_for_other_nodes_never_opens_on_the_public_interface() {
    let project = Project::new(&firewall_off(RENTED)).render();
    let [node, outside, peer] = ["node", "outside", "peer"].map(Namespace::new);
    // The host outside has the address of shop-2, and the node's answers reach it.
    node.cable("eth0", &outside, "eth0");
    for (net, address) in [(&node, "203.0.113.201/32"), (&outside, "10.0.0.7/32")] {
        net.address("eth0", address);
        net.ip("route add default dev eth0");
    }
    load_firewall(&project, "shop-3", &node);
    node.serve_tcp("0.0.0.0:22", "sshd");
    node.serve_tcp("0.0.0.0:5432", "db");
    let is_closed = |address: &str| {
        assert!(outside.ask_tcp(&format!("{address}:22"), Duration::from_secs(9)).is_some());
        outside.ask_tcp(&format!("{address}:5432"), Duration::from_millis(500)).is_none()
    };
    assert!(is_closed("203.0.113.201"));

    // The private interface comes after the rules, as at a slow boot.
    node.cable("eth1", &peer, "eth1");
    node.address("eth1", "10.0.0.4/32");
    node.ip("route add 10.0.0.2 dev eth1");
    peer.address("eth1", "10.0.0.2/24");
    assert_eq!(peer.ask_tcp("10.0.0.4:5432", Duration::from_secs(9)).unwrap(), "db saw 10.0.0.2\n");
    assert!(is_closed("203.0.113.201") && is_closed("10.0.0.4"));

    let rules = run(&mut node.command("iptables-save"));
    project.write("addresses", &node.ip("address"));
    for (removed, matches) in [("nothing", true), (" --limit-iface-in", false), (" -d 10.0.0.4/32", false)] {
        project.write("saved", &rules.replace(removed, ""));
        let printed = project.run("audit t.yaml saved --node shop-3 --interfaces addresses");
        assert_eq!(printed.contains("matches the topology"), matches, "{printed}");
    }
}
