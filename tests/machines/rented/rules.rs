//! The rules of sites that need a whole node: certificates, secrets, pages and the journal.

use std::fs;

use super::SITE;
use super::lab::{Lab, SERVERS};
use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::wait::eventually;

/// The stranger and the authority have 198.51.100.250, and are not in the office.
const FILE: &str = r#"
name: shop
acme: https://198.51.100.250:14000/dir
nodes:
  app: {os: debian-12, engine: docker-20.10.24, hosts: {shop-1: {address: 10.0.0.2, public: 203.0.113.17}}}
endpoints:
  admins: {addresses: internet, traffic-to: "app:22"}
  office: {addresses: 198.51.100.251}
services:
  web: {image: "example/shop:1", domain: shop.example.com, listen: 3000, health: /up, redirect-from: www.example.com, error-page: down.html}
  admin: {image: "example/shop:1", domain: admin.example.com, listen: 3000, health: /up, clients: office}
  staging: {image: "example/shop:1", domain: staging.example.com, listen: 3000, basic-auth: {team: {secret: STAGING}}}
"#;

/// Returns the page, the status and the target of a redirect, if the certificate is valid.
fn ask(lab: &Lab, site: &str, options: &str) -> String {
    let name = format!("{site}.example.com");
    let words = format!(
        "--no-fail -w %{{http_code}}%{{redirect_url}} --cacert root.crt --resolve {name}:443:203.0.113.17 https://{name}/cart?id=7 {options}"
    );
    lab.curl(words.trim_end()).unwrap_or_default()
}

#[test]
fn private_sites_and_other_names_get_certificates_and_rules_change_without_a_restart() {
    let (lab, server) = (Lab::new(), &SERVERS[0]);
    let (cluster, desk) = (&lab.cluster, lab.cluster.desk());
    lab.trust_pebble(server);
    for site in ["shop", "www", "admin", "staging"] {
        lab.point(site, &server.public[..1]);
    }
    cluster.stranger.address("eth0", "198.51.100.251/4");
    let logging = SITE.replace("TITLE", "shop").edited("    def log_message(self, *_): pass\n", "");
    cluster.build("shop-1", "example/shop:1", &logging);
    fs::write(desk.join("secrets.env"), "STAGING='#a:$b%*!ä'\n").unwrap();
    fs::write(desk.join("down.html"), "sorry").unwrap();
    cluster.deploy(FILE, "--secrets secrets.env");
    assert_eq!(ask(&lab, "www", ""), "308https://shop.example.com/cart?id=7");
    assert!(ask(&lab, "admin", "").ends_with("403"));
    assert_eq!(ask(&lab, "admin", "--interface 198.51.100.251"), "shop200");
    assert!(ask(&lab, "staging", "-uteam:wrong").ends_with("401"));
    assert_eq!(ask(&lab, "staging", "-uteam:#a:$b%*!ä"), "shop200");
    assert_eq!(ask(&lab, "shop", ""), "shop200");

    let proxy_log = cluster.ends_with(0, "logs sites");
    assert_says(&proxy_log, "198.51.100.250 GET admin.example.com/cart 403");
    assert!(!proxy_log.contains("id=7") && !proxy_log.contains("shop.example.com/cart 200"), "{proxy_log}");
    let log = cluster.ends_with(0, "logs web");
    assert!(log.contains("GET /cart") && !log.contains("GET /up"), "{log}");
    assert_says(&cluster.ends_with(0, "logs web --health-checks"), "GET /up");

    let started = || cluster.run("shop-1", "docker inspect -f '{{.State.StartedAt}}' web admin staging");
    let before = started();
    fs::write(desk.join("secrets.env"), "STAGING=second-password\n").unwrap();
    let closed = FILE.edited("error-page: down.html", "error-page: down.html, maintenance: true");
    assert_says(&cluster.deploy(&closed, "--secrets secrets.env"), "maintenance");
    assert_says(&ask(&lab, "shop", ""), "down for maintenance");
    // The node reports it, whatever the file says.
    cluster.write(FILE);
    assert_says(&cluster.ends_with(0, "status"), "shop.example.com is in maintenance");
    assert!(ask(&lab, "staging", "-uteam:#a:$b%*!ä").ends_with("401"));
    assert_eq!(ask(&lab, "staging", "-uteam:second-password"), "shop200");
    cluster.ends_with(0, "rollback --yes");
    assert_eq!(ask(&lab, "shop", ""), "shop200");
    assert_eq!(started(), before);

    cluster.run("shop-1", "docker stop web");
    eventually("the error page", || ask(&lab, "shop", "") == "sorry503");
}
