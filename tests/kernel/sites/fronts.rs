//! A second HAProxy plays the CDN in front of the sites.

use std::net::TcpStream;

use super::lab::Lab;
use crate::haproxy::{Running, newest, oldest};
use crate::support::fixtures::haproxy::has;
use crate::support::wait::eventually;

const SITES: &str = "
load-balancers:
  sites: {placement: a, behind: cdn, listeners: {listen: 443/https, certificate: own}}
services:
  web: {run: web, domain: example.com, listen: 3000}
  admin: {run: admin, domain: admin.example.com, listen: 3001, clients: office}
  blog: {run: blog, domain: blog.example.com, listen: 3002, maintenance: true, maintenance-clients: office}
";

/// It ends TLS, passes on the visitor's headers, and shares its connections to port 80 between all visitors.
const CDN: &str = "listen cdn
    mode http
    bind :443 ssl crt r/nodes/a/processes/haproxy/files/etc/haproxy/certs/own.pem
    bind :80
    option forwardfor
    http-reuse always
    http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]
    server origin 10.0.0.2:80 source 10.0.0.10
";

const FORGED: &str =
    "-HX-Forwarded-For:10.0.0.9 -HX-Real-IP:10.0.0.9 -HX-Forwarded-Host:10.0.0.9 -HForwarded:for=10.0.0.9";

#[test]
fn the_rules_the_log_and_the_application_see_the_visitor() {
    for path in [oldest(), newest()] {
        let lab = Lab::start(SITES, &path);
        lab.project.write("cdn.cfg", CDN);
        let mut command = lab.client.command("haproxy");
        command.args(["-q", "-db", "-n", "100", "-f", "cdn.cfg"]).current_dir(lab.project.0.path());
        let _cdn = Running(command.spawn().unwrap());
        eventually("the CDN listens", || lab.client.inside(|| TcpStream::connect("10.0.0.10:443").is_ok()));
        let visit = |visitor: &str, request: &str| {
            lab.get(&format!("{request} --interface {visitor} --connect-to ::10.0.0.10:"))
        };

        let answer = visit("10.0.0.8", &format!("https://example.com/ {FORGED}"));
        for header in [
            "forwarded-for: 10.0.0.8",
            "real-ip: 10.0.0.8",
            "forwarded-proto: https",
            "forwarded-host: example.com",
        ] {
            has(&answer, &format!("x-{header}\n"));
        }
        assert!(!answer.contains("10.0.0.9") && !answer.contains("10.0.0.10"), "{answer}");
        has(&visit("10.0.0.8", "http://example.com/"), "location: https://example.com/");

        for (site, refusal) in [("admin", " 403 "), ("blog", " 503 ")] {
            let request = format!("https://{site}.example.com/ {FORGED}");
            has(&visit("10.0.0.9", &request), " got GET / ");
            has(&visit("10.0.0.8", &request), refusal);
            // The lab has no firewall, so the stranger also gets past the CDN.
            has(&lab.get(&request), refusal);
        }
        visit("10.0.0.9", "https://example.com/status/404");
        eventually("the visitor in the log", || {
            lab.log().contains("10.0.0.9 GET example.com/status/404 404")
        });
    }
}
