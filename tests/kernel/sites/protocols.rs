//! Servers that speak gRPC or only HTTPS, with Python's gRPC as the client and the server.

use std::net::TcpStream;

use super::lab::Lab;
use crate::haproxy::{Running, newest, oldest};
use crate::support::examples::top;
use crate::support::tools::{installed, run};
use crate::support::wait::eventually;

const SITES: &str = "
load-balancers:
  sites: {placement: a, listeners: {listen: 443/https, certificate: own}}
services:
  plain: {run: plain, placement: b, domain: plain.example.com, listen: 4000, protocol: grpc}
  secure: {run: secure, placement: b, domain: secure.example.com, listen: 4001, protocol: grpcs}
  panel: {run: panel, placement: b, domain: panel.example.com, listen: 4002, protocol: https, health: /}
";

#[test]
fn each_server_gets_its_protocol() {
    for path in [oldest(), newest()] {
        let lab = Lab::start(SITES, &path);
        let python = |network: &crate::support::netns::Namespace| {
            let mut command = network.command(installed("python/bin/python").to_str().unwrap());
            command.arg(top().join("tests/kernel/sites/protocols.py")).current_dir(lab.project.0.path());
            command
        };
        let _servers = Running(python(&lab.nodes[1]).arg("serve").spawn().unwrap());
        eventually("the servers listen", || {
            lab.client.inside(|| TcpStream::connect("10.0.0.3:4002").is_ok())
        });
        eventually("all servers pass their checks", || {
            lab.get("http://10.0.0.2/.well-known/proxy-ready").contains(" 200 ")
        });

        for site in ["plain.example.com", "secure.example.com"] {
            assert_eq!(run(python(&lab.client).arg(site)).trim(), "ONE\nTWO\nNOT_FOUND: no more", "{site}");
        }
        assert!(lab.get("https://panel.example.com/soon.html").contains("Back at noon"));
    }
}
