//! `examples/shop` on three machines: a new version loses no request.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::process::Stdio;
use std::time::Duration;

use crate::support::cli::{assert_says, lines_without_waits};
use crate::support::cluster::{Cluster, People};
use crate::support::edit::Edit as _;
use crate::support::visitor::{Visitor, get};
use crate::support::wait::eventually;

pub(super) const MACHINES: [(&str, &str); 3] =
    [("app-1", "10.70.1.11/16"), ("app-2", "10.70.1.12/16"), ("data", "10.70.1.21/16")];

pub(super) const PROXY: &str = "10.70.1.100:80";

pub(super) const APP: &str = "registry.example.com/shop/app";

/// A stand-in for the application. Its answers take a while, and it dies at once when it has to stop.
const PROGRAM: &str = r#"#!/usr/bin/python3
import http.server, os, signal, sys, time
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        time.sleep(0 if self.path == "/up" else 0.15)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"VERSION")
    def log_message(self, *_): pass
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
http.server.ThreadingHTTPServer.request_queue_size = 100
if sys.argv[1] == "/app/web": http.server.ThreadingHTTPServer(("", 3000), Page).serve_forever()
if sys.argv[1] == "/app/worker": signal.pause()
"#;

const POSTGRES: &str = "#!/bin/bash
PATH=$PATH:/usr/lib/postgresql/15/bin PGDATA=/var/lib/postgresql/data; export PGDATA
ln -sf /usr/lib/postgresql/15/bin/pg_isready /usr/local/bin/; chown postgres $PGDATA
exec setpriv --reuid=postgres --regid=postgres --clear-groups sh -c 'initdb -N && exec postgres -h 0.0.0.0 -k /tmp'
";

#[test]
fn a_new_version_loses_none_of_fifty_requests_a_second() {
    let cluster = Cluster::new(&People { operator: "10.70.8.1/16", stranger: "10.70.9.1/16" }, &MACHINES);
    for node in ["app-1", "app-2"] {
        cluster.run(node, "systemctl unmask haproxy");
        for version in ["1.0.0", "1.0.1"] {
            cluster.build(node, &format!("{APP}:{version}"), &PROGRAM.replace("VERSION", version));
        }
    }
    cluster.build("data", "postgres:17.6", POSTGRES);
    cluster.run("data", "docker tag lab/servers:1 redis:8.2.1");
    cluster.offer("data", "restic");
    let topology = include_str!("../../examples/shop/topology.yaml")
        .edited("os: debian-13, engine: docker-29", "os: debian-12, engine: docker-20.10.24")
        .edited("0 * * * *", "@yearly");
    fs::write(
        cluster.desk().join("secrets.env"),
        "DB_PASSWORD=a-long-password\nSECRET_KEY_BASE=a-long-key\nBACKUP_PASSWORD=a\nBACKUP_ACCESS_KEY_ID=b\nBACKUP_SECRET_ACCESS_KEY=c\n",
    )
    .unwrap();
    // This lab has no storage.
    cluster.deploy(&topology, "--secrets secrets.env --leave db,redis");
    let page = || cluster.stranger.inside(|| get(PROXY.parse().unwrap()));
    eventually("the page", || page().as_deref() == Some("1.0.0"));

    let visitors = [(); 10].map(|()| Visitor::new(&cluster.stranger, PROXY));
    let printed = cluster.ends_with(0, &format!("deploy --yes --image web={APP}:1.0.1"));
    for node in ["app-1", "app-2"] {
        cluster.run(node, "for _ in 1 2 3 4; do systemctl reload haproxy; sleep 0.3; done");
    }
    assert_eq!(visitors.map(Visitor::away), [Duration::ZERO; 10]);
    assert_eq!([page(), page()], [(); 2].map(|()| Some("1.0.1".to_owned())));
    assert_says(&printed, "replaces web (1.0.0 -> 1.0.1)");
    let printed = match printed.split_once("\nwarning: the backups of db cannot be read") {
        Some((before, warning)) => format!("{before}\n\n{}", warning.split_once("\n\n").unwrap().1),
        None => printed,
    };
    assert!(lines_without_waits(&printed).len() <= 22, "{printed}");
    assert_live_map(&cluster);
}

/// `serve --live` shows the running versions, and notices a container that stops.
fn assert_live_map(cluster: &Cluster) {
    let mut server = cluster.rancher_gen("serve --live --port 8400").stdout(Stdio::null()).spawn().unwrap();
    let get = |path: &'static str| {
        cluster.operator.inside(move || {
            let (mut stream, mut page) = (TcpStream::connect("127.0.0.1:8400").ok()?, String::new());
            stream
                .write_all(
                    format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n").as_bytes(),
                )
                .ok()?;
            stream.read_to_string(&mut page).ok().map(|_| page)
        })
    };
    let row = |name: &str| {
        let page = get("/");
        let rest = page.as_deref().and_then(|page| page.split(&format!("href=\"#about={name}\"")).nth(1));
        rest.and_then(|rest| rest.split("</a>").next()).unwrap_or_default().to_owned()
    };
    eventually("two healthy replicas on the map", || row("service:web").matches("#healthy").count() == 2);
    assert_says(&row("service:web"), ">1.0.1<");
    assert_says(&row("load-balancer:proxy"), "4 of 4 healthy");
    assert_says(&get("/answer?about=service:db").unwrap(), "no backup yet");
    cluster.run("app-2", "docker kill worker");
    eventually("the stopped worker on the map", || row("service:worker").contains("#unhealthy"));
    server.kill().unwrap();
    server.wait().unwrap();
}
