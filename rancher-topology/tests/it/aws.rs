//! Settings that AWS would reject during `terraform apply` are rejected before anything is rendered.
use rancher_topology::load;

use crate::edit::Edit as _;

const GOOD: &str = "
name: shop
network:
  name: shop-net
  provider: aws
  cidr: 10.0.0.0/16
  subnets:
    a: {cidr: 10.0.1.0/24, zone: eu-west-1a}
    b: {cidr: 10.0.2.0/24, zone: eu-west-1b}
nodes:
  web: {count: 2, first-address: {a: 10.0.1.10, b: 10.0.2.10}, os: debian-12, engine: docker-27.3.1, root-volume: 20}
databases:
  store: {engine: mariadb-10.11, port: 3306, storage: 20, max-connections: 100}
load-balancers:
  front:
    targets: web
    idle-timeout: 60s
    listeners:
      - {listen: 80/tcp, forward: 81/tcp, proxy-protocol: front-policy}
      - {listen: 81/tcp, forward: 82/tcp}
services: {}
";

/// Replaces `from` with `to` in the valid file, and returns the ids of the errors.
fn refused(from: &str, to: &str) -> Vec<&'static str> {
    load(&GOOD.edited_once(from, to))
        .err()
        .unwrap_or_default()
        .into_iter()
        .map(|diagnostic| diagnostic.id)
        .collect()
}

#[test]
fn valid_aws_settings_are_accepted() {
    assert!(load(GOOD).is_ok(), "{:?}", load(GOOD).err());
    for (from, to) in [
        ("zone: eu-west-1b", "zone: eu-west-1-lon-1a"),
        ("mariadb-10.11", "mariadb-11.4.3"),
        ("mariadb-10.11", "mysql-5.6"),
        ("idle-timeout: 60s", "idle-timeout: 1000ms"),
    ] {
        assert_eq!(refused(from, to), Vec::<&str>::new(), "{to}");
    }
}

#[test]
fn invalid_aws_settings_are_rejected() {
    for (from, to, id) in [
        ("cidr: 10.0.0.0/16", "cidr: 10.0.0.0/8", "aws-cidr-size"),
        ("a: 10.0.1.10", "a: 10.0.1.3", "aws-reserved-address"),
        ("zone: eu-west-1a", "zone: rack-1", "aws-zone"),
        ("zone: eu-west-1a", "zone: eu-west-1", "aws-zone"),
        ("zone: eu-west-1a", "zone: EU-WEST-1a", "aws-zone"),
        (", zone: eu-west-1a", "", "aws-zone"),
        ("zone: eu-west-1b", "zone: eu-west-2b", "aws-regions"),
        ("  store: {", "  sg-store: {", "aws-group-name"),
        ("root-volume: 20", "instance-type: large", "aws-instance-type"),
        ("root-volume: 20", "instance-type: db.t3.medium", "aws-instance-type"),
        ("storage: 20", "instance-type: t3.medium", "aws-instance-type"),
        ("root-volume: 20", "root-volume: 4", "aws-root-volume"),
        (
            "debian-12, engine: docker-27.3.1, root-volume: 20",
            "rocky-9, engine: docker-27.3.1, root-volume: 8",
            "aws-root-volume",
        ),
        ("  store: {", "  Front: {", "aws-host-name"),
        ("  front:", "  front.of.shop:", "aws-load-balancer-name"),
        ("b: {cidr: 10.0.2.0/24", "b: {cidr: 10.0.2.0/28", "aws-load-balancer-room"),
        ("idle-timeout: 60s", "idle-timeout: 1500ms", "aws-idle-timeout"),
        ("idle-timeout: 60s", "idle-timeout: 4001s", "aws-idle-timeout"),
        ("front-policy", "front_policy", "aws-policy-name"),
        ("80/tcp, forward: 81/tcp", "80/http, forward: 81/http", "aws-proxy-protocol"),
        ("81/tcp, forward: 82/tcp", "82/tcp, forward: 81/ssl", "aws-instance-protocol"),
        ("  store: {", "  9store: {", "aws-database-name"),
        ("port: 3306", "port: 1000", "aws-database-port"),
        ("storage: 20", "storage: 5", "aws-database-storage"),
        ("max-connections: 100", "max-connections: 100001", "aws-database-connections"),
        ("port: 3306", "create-as: mariadb-10.0, port: 3306", "aws-database-version"),
        ("port: 3306", "create-as: mariadb-11, port: 3306", "aws-database-version"),
    ] {
        let ids = refused(from, to);
        assert!(ids.contains(&id), "{to}: {ids:?}");
    }
}

#[test]
fn aws_errors_are_reported_together_with_other_errors() {
    let ids =
        |text: &str| -> Vec<&str> { load(text).err().unwrap_or_default().iter().map(|d| d.id).collect() };
    let text = GOOD
        .edited("root-volume: 20", "root-volume: 4, groups: absent")
        .edited("max-connections: 100", "max-connections: 1, colour: red");
    assert_eq!(ids(&text), ["aws-root-volume", "unknown-name", "aws-database-connections", "unknown-key"]);
    // Other mistakes must not cause follow-up AWS errors.
    for (from, to, id) in [
        ("storage: 20", "storage: 20, subnets: [a, absent]", "unknown-name"),
        ("zone: eu-west-1a", "zone: 'eu west'", "wrong-value"),
        ("b: {cidr: 10.0.2.0/24", "b: {cidr: 10.0.2.0/33", "wrong-value"),
        ("zone: eu-west-1a", "zoen: eu-west-1a", "unknown-key"),
        ("  web: {", "  sg-web: {groups: absent, ", "unknown-name"),
    ] {
        let text = GOOD
            .replacen(from, to, 1)
            .edited("targets: web", if to.contains("sg-web") { "targets: sg-web" } else { "targets: web" });
        assert_eq!(ids(&text), [id], "{to}");
    }
}

#[test]
fn aws_errors_point_at_the_invalid_value() {
    for (from, to, id, word) in [
        ("a: 10.0.1.10", "a: 10.0.1.3", "aws-reserved-address", "10.0.1.3"),
        ("zone: eu-west-1a", "zone: rack-1", "aws-zone", "rack-1"),
        ("zone: eu-west-1a", "zone: us-east-2a", "aws-regions", "eu-west-1b"),
        (
            "zone: eu-west-1b}",
            "zone: us-east-2b}\n    c: {cidr: 10.0.3.0/24, zone: eu-west-1c}",
            "aws-regions",
            "us-east-2b",
        ),
        ("root-volume: 20", "root-volume: 4", "aws-root-volume", "4"),
        ("root-volume: 20", "instance-type: large", "aws-instance-type", "large"),
        ("storage: 20", "instance-type: t3.medium", "aws-instance-type", "t3.medium"),
        ("storage: 20", "storage: 5", "aws-database-storage", "5"),
        ("port: 3306", "port: 1000", "aws-database-port", "1000"),
        ("max-connections: 100", "max-connections: 100001", "aws-database-connections", "100001"),
        ("mariadb-10.11", "mariadb-10.8", "aws-database-version", "mariadb-10.8"),
        ("port: 3306", "create-as: mariadb-10.0, port: 3306", "aws-database-version", "mariadb-10.0"),
        ("storage: 20", "subnets: [a]", "aws-database-zones", "a"),
        ("idle-timeout: 60s", "idle-timeout: 4001s", "aws-idle-timeout", "4001s"),
        ("front-policy", "front_policy", "aws-policy-name", "front_policy"),
        ("80/tcp, forward: 81/tcp", "80/http, forward: 81/http", "aws-proxy-protocol", "81/http"),
        ("81/tcp, forward: 82/tcp", "82/tcp, forward: 81/ssl", "aws-instance-protocol", "81/ssl"),
        ("idle-timeout: 60s", "subnets: [a, b, a]", "aws-load-balancer-zones", "a"),
    ] {
        let text = GOOD.replacen(from, to, 1);
        let refused = load(&text).unwrap_err();
        let own: Vec<_> = refused.iter().filter(|diagnostic| diagnostic.id == id).collect();
        let place = own[0].labels[0].span;
        assert_eq!((own.len(), &text[place.start..place.end]), (1, word), "{refused:#?}");
        assert!(own[0].help.is_some(), "{id}");
    }
}

#[test]
fn lints_run_despite_aws_errors() {
    let report = rancher_topology::validate(&GOOD.edited("root-volume: 20", "root-volume: 4"));
    assert!(report.topology.is_none() && report.unchecked.is_empty(), "{:?}", report.unchecked);
    let found = |id: &str| report.findings.iter().any(|finding| finding.id == id);
    assert!(found("aws-root-volume") && found("listener-unserved"), "{:?}", report.findings);
}

#[test]
fn a_pool_that_starts_at_reserved_addresses_is_reported_once() {
    let text = GOOD.edited("count: 2", "count: 6").edited("a: 10.0.1.10", "a: 10.0.1.1");
    let refused = load(&text).unwrap_err();
    assert_eq!(refused.len(), 1, "{refused:#?}");
    assert_eq!(
        refused[0].message,
        "`web-1` and 2 more nodes of `web` have addresses that AWS reserves, such as 10.0.1.1"
    );
}

#[test]
fn aws_limits_do_not_apply_to_a_plain_network() {
    let plain = GOOD.edited("provider: aws", "provider: plain").edited("port: 3306", "port: 1000");
    assert!(load(&plain).is_ok());
}

#[test]
fn the_default_connection_limit_is_capped_at_the_rds_maximum() {
    let fleet = GOOD
        .edited("10.0.1.0/24", "10.0.16.0/20")
        .edited("10.0.2.0/24", "10.0.32.0/20")
        .edited("a: 10.0.1.10, b: 10.0.2.10", "a: 10.0.16.10, b: 10.0.32.10")
        .edited("count: 2", "count: 5000")
        .edited(", max-connections: 100", "");
    assert_eq!(*load(&fleet).unwrap().databases[0].max_connections, 100_000);
}

#[test]
fn a_count_too_large_for_the_subnets_is_reported_once() {
    let text = GOOD.edited_once("count: 2", "count: 600");
    let all = load(&text).unwrap_err();
    let [one] = all.as_slice() else { panic!("{all:#?}") };
    assert_eq!(one.id, "address-outside-subnet");
    assert!(one.help.as_ref().unwrap().contains("reduce `count`"), "{one:?}");
}

#[test]
fn an_invalid_size_is_reported_once_at_the_cidr() {
    let wide = GOOD.edited_once("10.0.0.0/16", "10.0.0.0/8");
    let all = load(&wide).unwrap_err();
    assert_eq!(all.len(), 1, "{all:#?}");
    let place = all[0].labels[0].span;
    assert_eq!(&wide[place.start..place.end], "10.0.0.0/8");
    assert_eq!(
        refused("a: {cidr: 10.0.1.0/24", "a: {cidr: 10.0.1.0/29"),
        ["aws-cidr-size", "address-outside-subnet"]
    );
}
