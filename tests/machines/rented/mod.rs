//! One rented server with two sites grows to three servers. Clients on the internet judge.

mod dns;
mod lab;
mod released;
mod rules;
mod socket_io;
mod updates;

use std::fs;

use self::lab::{Lab, SERVERS};
use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::tools::run;
use crate::support::wait::eventually;

const ONE: &str = r#"
name: shop
acme: https://198.51.100.250:14000/dir
nodes:
  app:
    os: debian-12
    engine: docker-20.10.24
    hosts:
      shop-1: {address: 10.0.0.2, public: [203.0.113.17, "2001:db8::17"], ssh: shop-1}
endpoints:
  admins: {addresses: internet, traffic-to: "app:22"}
services:
  web: {image: "example/shop:1.0.0", domain: shop.example.com, listen: 3000, health: /up, traffic-to: db, environment: {PGHOST: db, PGPASSWORD: {secret: DB_PASSWORD}}}
  blog: {image: "example/blog:1.0.0", domain: blog.example.com, listen: 3000, health: /up}
  db: {image: "postgres:17.6", product: postgresql, volumes: "db:/var/lib/postgresql/data", environment: {POSTGRES_PASSWORD: {secret: DB_PASSWORD}}}
"#;

const THREE: &str = r#"
name: shop
acme: https://198.51.100.250:14000/dir
nodes:
  app:
    os: debian-12
    engine: docker-20.10.24
    hosts:
      shop-1: {address: 10.0.0.2, public: [203.0.113.17, "2001:db8::17"], ssh: shop-1}
      shop-2: {address: 10.0.0.7, public: [198.51.100.42, "2001:db8::42"], ssh: shop-2}
  data: {os: debian-12, engine: docker-20.10.24, hosts: {shop-3: {address: 10.0.0.4, public: 203.0.113.201}}}
endpoints:
  admins: {addresses: internet, traffic-to: ["app:22", "data:22"]}
services:
  web: {image: "example/shop:1.0.0", placement: app, domain: shop.example.com, listen: 3000, health: /up, traffic-to: db, environment: {PGHOST: db, PGPASSWORD: {secret: DB_PASSWORD}}}
  db: {image: "postgres:17.6", product: postgresql, placement: data, volumes: "db:/var/lib/postgresql/data", environment: {POSTGRES_PASSWORD: {secret: DB_PASSWORD}}}
"#;

/// A site that drops its requests when it has to stop.
const SITE: &str = r#"#!/usr/bin/python3
import http.server, os, signal, subprocess, time
QUERIES = {"/fill": "create table orders as select generate_series(1, 1000)", "/rows": "select count(*) from orders"}
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        query = QUERIES.get(self.path)
        body = subprocess.check_output(["/usr/lib/postgresql/15/bin/psql", "-Upostgres", "-Atc", query]).strip() if query else b"TITLE"
        self.send_response(200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)
    def do_POST(self):
        time.sleep(0.1)
        self.do_GET()
    def log_message(self, *_): pass
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
http.server.ThreadingHTTPServer.request_queue_size = 100
http.server.ThreadingHTTPServer(("", 3000), Page).serve_forever()
"#;

const POSTGRES: &str = r#"#!/bin/bash
export PATH=$PATH:/usr/lib/postgresql/15/bin PGDATA=/var/lib/postgresql/data
ln -sf /usr/lib/postgresql/15/bin/pg_isready /usr/local/bin/; chown postgres $PGDATA
exec setpriv --reuid=postgres --regid=postgres --clear-groups bash -c '[ -e $PGDATA/PG_VERSION ] ||
    { initdb -N --pwfile <(echo "$POSTGRES_PASSWORD") && echo host all all all md5 >>$PGDATA/pg_hba.conf; }
    exec postgres -h 0.0.0.0 -k /tmp'
"#;

const TIMER: &str = "/run/systemd/system/rancher-gen-acme.timer.d";

#[test]
fn one_server_grows_to_three_with_its_rows_and_valid_certificates() {
    let mut lab = Lab::new();
    for node in ["shop-1", "shop-2"] {
        for image in ["shop:1.0.0", "shop:1.0.1", "blog:1.0.0"] {
            lab.cluster.build(node, &format!("example/{image}"), &SITE.replace("TITLE", image));
        }
    }
    for node in ["shop-1", "shop-3"] {
        lab.cluster.build(node, "postgres:17.6", POSTGRES);
    }
    fs::write(lab.cluster.desk().join("secrets.env"), "DB_PASSWORD=a-long-password\n").unwrap();
    one_server_waits_for_dns(&lab);
    the_timer_gets_the_certificates(&lab);
    the_site_grows(&lab);
    renewals_and_updates_fail_no_request(&lab);

    let before = serials(&lab);
    lab.reboot(&SERVERS[2], "docker exec db pg_isready -h 127.0.0.1");
    lab.reboot(&SERVERS[0], "systemctl is-active haproxy && docker top web");
    eventually("healthy services", || lab.cluster.rancher_gen("status").output().unwrap().status.success());
    eventually("the rows", || has_rows(&lab));
    assert_eq!(serials(&lab), before);
    only_the_public_ports_answer(&lab);
    lab.cluster.ends_with(0, "status --audit");

    // The certificates outlast an installation, and the folder needs no `deploy`.
    lab.cluster.run(
        "shop-2",
        "cp -a /var/lib/rancher-gen/folder /root && /root/folder/install.sh --uninstall &&
         ! systemctl is-active rancher-gen-acme.timer && /root/folder/install.sh --no-way-back",
    );
    assert_eq!(serials(&lab), before);
}

fn serials(lab: &Lab) -> [String; 2] {
    [0, 1].map(|proxy| lab.serial(&SERVERS[proxy]))
}

fn has_rows(lab: &Lab) -> bool {
    let mut addresses = SERVERS[..2].iter().flat_map(|own| own.public);
    addresses.all(|address| lab.page(address, "shop", "/rows").as_deref() == Some("1000"))
}

fn one_server_waits_for_dns(lab: &Lab) {
    let cluster = &lab.cluster;
    lab.trust_pebble(&SERVERS[0]);
    lab.point("blog", &["203.0.113.17", "2001:db8::201"]);
    assert_says(&cluster.deploy(ONE, "--secrets secrets.env --dry-run"), "termsOfService");
    cluster.run("shop-1", "test ! -e /etc/haproxy/acme && ! command -v lego");
    let printed = cluster.deploy(ONE, "--secrets secrets.env");
    let printed = printed.split_whitespace().collect::<Vec<_>>().join(" ");
    for words in [
        "waiting for DNS: it has no A or AAAA record",
        "waiting for DNS: it points to 2001:db8::201",
        "shop.example.com A 203.0.113.17 shop.example.com AAAA 2001:db8::17",
    ] {
        assert_says(&printed, words);
    }
    assert_says(&cluster.ends_with(1, "status --format json"), r#""waiting-for-dns""#);
    assert_eq!(lab.page("203.0.113.17", "shop", "/"), None);
}

fn the_timer_gets_the_certificates(lab: &Lab) {
    let (cluster, addresses) = (&lab.cluster, SERVERS[0].public);
    let faster = format!(
        "mkdir {TIMER} && printf '[Timer]\nOnActiveSec=1\nOnUnitInactiveSec=3\n' >{TIMER}/fast.conf &&
         systemctl daemon-reload && systemctl try-restart rancher-gen-acme.timer"
    );
    for site in ["shop", "blog"] {
        lab.point(site, &addresses);
    }
    cluster.run("shop-1", &faster);
    for (site, address) in ["shop", "blog"].into_iter().flat_map(|site| addresses.map(|own| (site, own))) {
        eventually(site, || lab.page(address, site, "/") == Some(format!("{site}:1.0.0")));
    }
    cluster.run("shop-1", &format!("rm -r {TIMER} && systemctl daemon-reload"));
    cluster.ends_with(0, "status");
    let redirect = lab.curl("-w %{redirect_url} -H Host:shop.example.com http://203.0.113.17/cart");
    assert_eq!(redirect.unwrap(), "https://shop.example.com/cart");
    lab.page(addresses[0], "shop", "/fill").unwrap();
}

/// The new proxy is in no DNS record, so the old one answers its challenge.
fn the_site_grows(lab: &Lab) {
    let (cluster, before) = (&lab.cluster, lab.serial(&SERVERS[0]));
    let options = "--secrets secrets.env --move db --rollback-on-failure";
    let printed =
        cluster.deploy_fails(THREE, options, "shop-2 has no valid certificate for shop.example.com");
    assert_says(&printed, "x509:");
    let key = cluster.run("shop-2", "sed -n 2p /etc/haproxy/acme/account.key");
    assert!(!printed.contains(&key) && !printed.contains("rolled back"), "{printed}");
    let places = cluster.run(
        "shop-1",
        &format!("grep -rlF '{key}' /etc/haproxy /etc/rancher-gen /var/lib/rancher-gen /var/log"),
    );
    assert_eq!(places, "/etc/haproxy/acme/account.key");
    lab.trust_pebble(&SERVERS[1]);
    assert_says(&cluster.deploy(THREE, ""), "no service has changed");
    lab.point("shop", &[SERVERS[1].public, SERVERS[0].public].concat());
    assert!(has_rows(lab));
    assert_eq!(lab.serial(&SERVERS[0]), before);
    assert_eq!(lab.page("203.0.113.17", "blog", "/"), None);
}

fn renewals_and_updates_fail_no_request(lab: &Lab) {
    let (cluster, first, visitors) = (&lab.cluster, serials(lab), lab.visit(&SERVERS[..2]));
    // The machines share one clock, so a function tells the script a later time. A renewal needs no new process.
    let renew_after = |days: u32| {
        let command = format!(
            r#"date() {{ if [ "$*" = +%s ]; then command date -d '{days} days' +%s; else command date "$@"; fi; }}
               export -f date; newest=$(pgrep -nx haproxy); /etc/haproxy/acme.sh renew && [ "$(pgrep -nx haproxy)" = "$newest" ]"#
        );
        for node in ["shop-1", "shop-2"] {
            cluster.run(node, &command);
        }
        serials(lab)
    };
    assert_eq!(renew_after(59), first);
    let renewed = renew_after(61);
    assert!(renewed.iter().all(|own| !first.contains(own)));

    // An idle client keeps the earlier process, and its route to the drained node.
    let drained = cluster.run(
        "shop-1",
        r"exec 3<>/dev/tcp/127.0.0.1/80; printf 'GET / HTTP/1.1\r\nHost: a\r\n\r\n' >&3; read -r <&3
          . /etc/haproxy/acme.sh; worker() { ask_haproxy 'show info' | grep ^Pid; }
          old=$(worker); systemctl reload haproxy; until new=$(worker) && [[ $new != $old ]]; do sleep 0.1; done
          cd /var/lib/rancher-gen/folder; ./install.sh --drain 10.0.0.7 2 && ./install.sh --undrain 10.0.0.7 60",
    );
    assert_says(&drained, "note: after 2 s");

    // The new domain reloads HAProxy while the containers change.
    lab.point("www", &SERVERS[1].public);
    cluster.deploy(
        &THREE.edited("1.0.0\"", "1.0.1\"").edited("shop.example.com", "[shop.example.com, www.example.com]"),
        "",
    );
    assert_eq!(lab.page("203.0.113.17", "www", "/").unwrap(), "shop:1.0.1");
    cluster.ends_with(0, "rollback --yes");
    cluster.write(THREE);
    assert_eq!(lab.page("198.51.100.42", "shop", "/").unwrap(), "shop:1.0.0");
    assert_eq!(serials(lab), renewed);
    assert_eq!(visitors.failures(), "");
}

fn only_the_public_ports_answer(lab: &Lab) {
    for (server, expected) in SERVERS.iter().zip(["22 80 443", "22 80 443", "22"]) {
        let ports = lab.cluster.run(server.name, "ss -Htln | awk '{ sub(/.*:/, \"\", $4); print $4 }'");
        assert!(ports.lines().any(|port| !expected.contains(port)), "no port is private: {ports}");
        for address in server.public {
            let open = run(lab.client("scan").args([address, "3000", "5432"]).args(ports.lines()));
            assert_eq!(open.trim(), expected, "{address}");
        }
    }
}
