//! Ports and volumes in Compose's long forms, as `docker compose config` prints them, and its merge keys.

use rancher_topology::document::{Document, read};

const REST: &str = "name: x\nnetwork: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}\n";

/// Reads a topology file with `line` in a service. On failure, returns the help of each error.
fn service(line: &str) -> Result<Document, Vec<String>> {
    let read = read(&format!("{REST}services:\n  web:\n    image: a\n    placement: box\n    {line}\n"));
    if read.diagnostics.is_empty() {
        return Ok(read.document.unwrap());
    }
    Err(read.diagnostics.into_iter().map(|one| one.help.unwrap_or_default()).collect())
}

#[test]
fn a_long_form_port_equals_its_short_form() {
    for (long, short) in [
        ("{target: 80, published: 8080}", "8080:80"),
        ("{mode: ingress, target: 80, published: \"8080\", protocol: tcp}", "8080:80"),
        ("{target: 53, published: 5353, host_ip: 127.0.0.1, protocol: UDP}", "127.0.0.1:5353:53/udp"),
        ("{target: 80, published: 80, host_ip: '::1', name: web}", "[::1]:80:80"),
    ] {
        for line in [format!("publish: [{long}]"), format!("publish: {long}")] {
            assert_eq!(service(&line).unwrap().services[0].publish[0].value.to_string(), short, "{line}");
        }
    }
    for wrong in [
        "{target: 80}",
        "{target: 80, published: 70000}",
        "{target: 80, published: 80-81}",
        "{target: 80, published: 80, protocol: sctp}",
        "{target: 80, published: 80, host_ip: }",
        "{target: 80, publish: 80}",
    ] {
        let help = service(&format!("publish: [{wrong}]")).unwrap_err();
        assert!(help.len() == 1 && help[0].ends_with("`8080:80`"), "{wrong}: {help:?}");
    }
}

#[test]
fn a_long_form_volume_equals_its_short_form() {
    for (long, short) in [
        ("{type: bind, source: /srv, target: /data, bind: {create_host_path: true}}", "/srv:/data"),
        ("{type: bind, source: /srv, target: /data, bind: {}, read_only: true}", "/srv:/data:ro"),
        ("{source: /srv, target: /data, read_only: false}", "/srv:/data"),
    ] {
        assert_eq!(service(&format!("volumes: [{long}]")).unwrap().services[0].volumes[0].value, short);
    }
    for wrong in [
        "{type: tmpfs, target: /run}",
        "{type: volume, source: data, target: /data, volume: {nocopy: true}}",
        "{type: bind, source: /srv, target: /data, read_only: perhaps}",
        "{type: bind, source: /srv, target: /data, bind: {propagation: shared}}",
    ] {
        let help = service(&format!("volumes: [{wrong}]")).unwrap_err();
        assert!(help.len() == 1 && help[0].contains("`/on/the/node:/in/the/container`"), "{wrong}: {help:?}");
    }
}

#[test]
fn pools_share_settings_like_services() {
    let pools = "x-box: &box {os: debian-13, engine: docker-29, count: 2}
nodes:
  app: {<<: *box, first-address: 10.0.1.10}
  db: {<<: *box, first-address: 10.0.1.20, count: 1, engine: none}
";
    let topology = rancher_topology::load(&format!("{REST}{pools}")).unwrap();
    let engines: Vec<bool> = topology.node_ids().map(|node| topology.pool_of(node).has_engine()).collect();
    assert_eq!(engines, [true, true, false]);
}
