//! The first boot of an application node of `examples/web-aws`, with real PostgreSQL, Redis and nginx.

use std::fs;
use std::fs::File;

use super::Site;
use crate::support::examples::web_aws;
use crate::support::terraform_state::resources;
use crate::support::tools::{feed, installed, run};
use crate::support::visitor::get;

const DATABASES: &str = "10.50.1.80";

#[test]
fn an_application_node_creates_its_user_and_answers_through_nginx() {
    let mut site = Site::new(
        &web_aws()
            .replace("debian-13", "debian-12")
            .replace("docker-29", "docker-20.10.24\n    interfaces: eth0")
            .replace("image: shlinkio/", "image: lab/shlink:1 # "),
    );
    let certificate = start_databases(&mut site);
    site.boot_with("app-1", |cluster| {
        let node = &cluster.machines["app-1"];
        feed(&mut node.command("bash"), include_str!("../../data/first_boot/shlink.sh"));
        feed(&mut node.command("install -D /dev/stdin /var/lib/rancher-gen/rds-ca.pem"), &certificate);
    });
    site.logged("app-1", "the user shlink of store is ready");
    site.logged("app-1", "app-1: done");

    start_nginx(&site);
    // nginx also tries the two nodes that were not booted.
    for _ in 0..3 {
        let answer = site.cluster.operator.inside(|| get("10.50.1.11:8080".parse().unwrap()));
        assert_eq!(answer.as_deref(), Some("shlink\nPONG\n"));
    }

    let password = site.cluster.run("app-1", "docker exec shlink cat /run/secrets/DB_PASSWORD");
    assert!(!site.cluster.run("app-1", "journalctl -o cat; docker inspect shlink").contains(&password));
}

/// Returns the certificate of the servers.
fn start_databases(site: &mut Site) -> String {
    site.cluster.add("servers", &format!("{DATABASES}/24"));
    feed(
        &mut site.cluster.machines["servers"].command("bash"),
        include_str!("../../data/first_boot/databases.sh"),
    );
    fs::write(site.folder.path().join("store.password"), "managed").unwrap();
    // The machines have no DNS, so an address replaces the endpoints.
    let mut state = site.state.to_string();
    for (kind, key) in
        [("aws_db_instance", "address"), ("aws_elasticache_replication_group", "primary_endpoint_address")]
    {
        let endpoint = &resources(&site.state, kind).next().unwrap()["values"][key];
        state = state.replace(&format!("\"{} ", endpoint.as_str().unwrap()), &format!("\"{DATABASES} "));
    }
    fs::write(site.folder.path().join("state.json"), state).unwrap();
    site.cluster.run("servers", "cat /srv/tls.crt")
}

/// Runs nginx with the address and the rendered file of `web-1`, on the machine of the databases.
fn start_nginx(site: &Site) {
    let machine = &site.cluster.machines["servers"];
    let rendered = site.folder.path().join("rendered/nodes/web-1/files/nginx/etc/nginx/conf.d/default.conf");
    for (from, to) in [(installed("nginx/usr/sbin/nginx"), "nginx"), (rendered, "default.conf")] {
        run(machine.command(&format!("cat >/srv/{to}")).stdin(File::open(from).unwrap()));
    }
    run(&mut machine.command(
        "set -e; ip address add 10.50.1.11/24 dev eth0; chmod +x /srv/nginx; mkdir /var/lib/nginx /var/log/nginx
         echo 'events {} http { proxy_bind 10.50.1.11; include default.conf; }' >/srv/nginx.conf
         /srv/nginx -t -c /srv/nginx.conf
         systemd-run --service-type forking /srv/nginx -c /srv/nginx.conf",
    ));
}
