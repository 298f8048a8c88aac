//! Releases of a single instance, under eight clients without retries.

use std::fs;

use super::lab::{Lab, Process, SERVERS, Server};
use crate::support::cli::assert_says;
use crate::support::cluster::System;
use crate::support::edit::Edit as _;

const FILE: &str = r#"
name: shop
acme: https://198.51.100.250:14000/dir
nodes:
  app:
    os: debian-12
    engine: docker-20.10.24
    hosts:
      shop-1: {address: 10.0.0.2, public: 203.0.113.17}
endpoints:
  admins: {addresses: internet, traffic-to: "app:22"}
services:
  web:
    image: example/shop:1
    placement: shop-1
    domain: shop.example.com
    listen: 3000
    health: /up
    files: {/plain: red, /filled: "${{ secret KEY }}"}
    environment: {KEY: "${{ secret KEY url }}"}
"#;

/// A site that keeps its connections, is not ready for a second, and drops its requests when it has to stop.
const SITE: &str = r#"#!/usr/bin/python3
import http.server, os, signal, socket, threading, time
if "CACHE" in os.environ: socket.create_connection(("cache", 6379)).close()
born, page = time.time(), f"shop VERSION {open('/plain').read()} {open('/filled').read()} {os.environ['KEY']}".replace("\n", "").encode()
class Page(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    def do_GET(self):
        if time.time() < born + 1: return self.send_error(503)
        time.sleep(2 if self.path == "/slow" else 0)
        self.send_response(200)
        self.send_header("Content-Length", len(page))
        self.end_headers()
        self.wfile.write(page)
    do_POST = do_GET
    def log_message(self, *_): pass
if "VERSION" == "crash": threading.Timer(1.5, os._exit, [7]).start()
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 100
    def handle_error(self, *_): pass
Server(("", 3000), Page).serve_forever()
"#;

const SECRETS: &str = "--secrets secrets.env";

fn lab_with_proxy(proxy: &Server) -> Lab {
    let lab = Lab::new();
    lab.trust_pebble(proxy);
    lab.point("shop", &proxy.public[..1]);
    fs::write(lab.cluster.desk().join("secrets.env"), "KEY=one/key\n").unwrap();
    lab
}

#[test]
fn new_files_secrets_and_servers_fail_no_request_of_a_proxy_on_another_node() {
    let (lab, address) = (lab_with_proxy(&SERVERS[1]), SERVERS[1].public[0]);
    for version in ["1", "2", "crash"] {
        lab.cluster.build("shop-1", &format!("example/shop:{version}"), &SITE.replace("VERSION", version));
    }
    let proxy = "      shop-2: {address: 10.0.0.7, public: 198.51.100.42}\nload-balancers: {sites: {placement: shop-2}}\nendpoints:";
    let mut file = FILE.edited("endpoints:", proxy);
    lab.cluster.deploy(&file, SECRETS);
    let clients = Process::visitors(lab.client("load").arg(address));
    let mut release = |from: &str, to: &str, page: &str| {
        file = file.replace(from, to);
        assert_says(&lab.cluster.deploy(&file, SECRETS), "starts the new web first");
        assert_eq!(lab.page(address, "shop", "/").unwrap(), page);
    };
    release("red", "blue", "shop 1 blue one/key one%2Fkey");
    fs::write(lab.cluster.desk().join("secrets.env"), "KEY=two/keys\n").unwrap();
    release("shop:1", "shop:2", "shop 2 blue two/keys two%2Fkeys");
    let cache = "url }}\", CACHE: 'yes'}\n    traffic-to: cache\n  \
        cache: {image: 'lab/servers:1', placement: shop-1, listen: 6379, health: {probe: {tcp: 6379}}, command: [redis-server]}";
    release("url }}\"}", cache, "shop 2 blue two/keys two%2Fkeys");

    let message = lab.cluster.deploy_fails(&file.edited("shop:2", "shop:crash"), SECRETS, "exit code 7");
    assert_says(&message, "The old container was not changed");
    assert_eq!(clients.failures(), "");
    lab.cluster.run("shop-1", "! { docker ps -a; iptables -t nat -S; cat /etc/rancher-gen/compose.yaml; } | grep -E 'stand-in|crash'");
}

#[test]
fn five_releases_from_source_fail_no_request_on_one_server() {
    let (mut lab, address) = (lab_with_proxy(&SERVERS[0]), SERVERS[0].public[0]);
    lab.cluster.add_builder(System::Debian12, "198.51.100.201/4");
    lab.cluster.write_source(
        "Dockerfile",
        "FROM lab/servers:1\nCOPY site /\nENTRYPOINT [\"/usr/bin/python3\", \"/site\"]\n",
    );
    let file = FILE.edited("image: example/shop:1", "build: app");
    let commit = |version| lab.cluster.write_source("site", &SITE.replace("VERSION", version));
    let serves = |version| assert_says(&lab.page(address, "shop", "/").unwrap(), &format!("shop {version} "));
    commit("0");
    lab.cluster.deploy(&file, SECRETS);
    let clients = Process::visitors(lab.client("load").arg(address));
    let mut printed = String::new();
    for (version, served) in [("1", "1"), ("2", "2"), ("crash", "2"), ("4", "4"), ("5", "5")] {
        commit(version);
        printed += &lab.cluster.ends_with((version != served).into(), "deploy --yes");
        serves(served);
    }
    printed += &lab.cluster.ends_with(0, "rollback --yes");
    serves("4");
    let failures = clients.failures();
    // The proxy logs which side has ended a failed request.
    let logs = "journalctl -u haproxy -o short-precise; docker events --since 1 --until $(date +%s) -f type=container";
    assert_eq!(failures, "", "{printed}\n{}", lab.cluster.run("shop-1", logs));
    lab.cluster.ends_with(0, "status --audit");
}
