//! The section `environments` and the option `--environment`.

use std::fs;

use rancher_topology::validate::{mend, validate_in};
use rancher_topology::{load, load_in, validate};

use crate::support::cli::{Ran, assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::fixtures::deploy::SITE;

const SHOP: &str = include_str!("../data/environments/shop.yaml");

/// Returns a folder with `shop.yaml`, and a function that runs a command there.
fn project(text: &str) -> (tempfile::TempDir, impl Fn(&str) -> Ran + use<>) {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("shop.yaml"), text).unwrap();
    let path = folder.path().to_owned();
    (folder, move |command: &str| rancher_gen(&path, &command.split(' ').collect::<Vec<_>>()))
}

#[test]
fn an_environment_equals_the_file_with_its_keys_written_in() {
    let shared = SHOP.split("environments:").next().unwrap();
    let staging = shared
        .edited("3, first-address: 10.0.1.10", "2, first-address: 10.0.1.50")
        .edited("LEVEL=info", "LEVEL=debug")
        .edited("{tcp: 8080}", "{http: {port: 8080, path: /}}")
        .edited("{secret: PEER}", "{node-address: web}");
    for (name, expected) in [("production", shared), ("staging", staging.split("  mailer").next().unwrap())] {
        let mut topology = load_in(SHOP, Some(name)).unwrap();
        assert_eq!(topology.environment.as_deref(), Some(name));
        topology.set_environment(None);
        let [found, expected] =
            [topology, load(expected).unwrap()].map(|own| serde_json::to_string_pretty(&own).unwrap());
        assert_eq!(found, expected);
    }
}

#[test]
fn a_listener_is_changed_by_its_port() {
    let text = format!(
        "{SITE}environments:\n  test: {{load-balancers: {{front: {{listeners: {{80/HTTP: {{forward: 9090/http}}}}}}}}}}\n"
    );
    let listener = &load_in(&text, Some("test")).unwrap().load_balancers[0].listeners[0];
    assert_eq!((listener.listen.port, listener.forward.port), (80, 9090));
    let errors = load_in(&text.edited("80/HTTP", "81/http"), Some("test")).unwrap_err();
    assert_eq!(errors[0].help.as_deref(), Some("did you mean `80/http`?"));
}

#[test]
fn an_error_points_at_the_overriding_line_and_names_its_environment() {
    for (from, to, place, message) in [
        ("count: 2", "count: many", "many", "in staging: expected a whole number"),
        ("count: 2", "cuont: 2", "cuont", "in staging: unknown key"),
        ("10.0.1.50", "10.9.1.50", "10.9.1.50", "in staging: "),
        ("      web: {", "      wbe: {", "wbe", "in staging: `os`, `engine` are missing"),
        (
            "mailer: ~",
            "mialer: ~",
            "mialer",
            "in staging: the shared part of the file has no `mialer` to remove",
        ),
        (
            "production: {}",
            "production: 3",
            "production",
            "in production: the environment `production` is not a",
        ),
        ("production: {}", "Live_1: {}", "Live_1", "in Live_1: `Live_1` is not a valid name"),
        ("debian-13", "debain", "debain", "unknown value"),
        ("10.0.1.50", "10.0.1.12", "web", "`production` and `staging` both use the address 10.0.1.12"),
    ] {
        let text = SHOP.replace(from, to);
        let report = validate(&text);
        let errors: Vec<_> =
            report.findings.iter().filter(|own| own.severity == rancher_topology::Severity::Error).collect();
        let span = errors[0].labels[0].span;
        assert!(errors.len() == 1 && errors[0].message.starts_with(message), "{to}: {errors:#?}");
        assert_eq!(&text[span.start..span.end], place);
    }
}

#[test]
fn a_shared_allow_covers_the_overriding_lines_and_is_used_by_one_environment() {
    let text = SHOP.edited("      site:\n", "      site:\n        image: example.com/shop\n");
    let has =
        |text: &str, name, id| validate_in(text, Some(name), None).findings.iter().any(|own| own.id == id);
    assert!(has(&text, "staging", "unpinned-image") && !has(&text, "production", "unpinned-image"));
    let allow = |text: &str| {
        text.edited("    <<: *app\n", "    <<: *app\n    allow: {unpinned-image: Staging follows main}\n")
    };
    let allowed = allow(&text);
    assert!(!has(&allowed, "staging", "unpinned-image") && !has(&allowed, "production", "unused-allow"));
    assert_eq!(mend(&allowed).text, allowed);
    assert!(has(&allow(SHOP), "production", "unused-allow"));
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn every_command_needs_the_choice_and_follows_it() {
    let (_folder, run) = project(SHOP);
    assert_eq!(run("validate shop.yaml").code, Some(0));
    for command in [
        "show shop.yaml",
        "flows shop.yaml",
        "reach shop.yaml office site",
        "matrix shop.yaml",
        "simulate shop.yaml",
        "tighten shop.yaml",
        "probe shop.yaml --node web-1",
        "diff shop.yaml shop.yaml",
        "plan shop.yaml shop.yaml",
        "render shop.yaml --out out",
    ] {
        assert_says(&run(command).err, "choose one: `--environment production`, `--environment staging`");
        let ran = run(&format!("{command} --environment staging"));
        assert!(ran.code == Some(0) && !ran.out.contains("web-3"), "{command}: {ran:?}");
    }
    for command in ["deploy", "rollback", "status"] {
        assert_says(
            &run(&format!("{command} shop.yaml --environment stagign")).err,
            "did you mean `staging`?",
        );
    }
}

#[test]
fn a_rendered_folder_keeps_its_environment() {
    let (folder, run) = project(SHOP.split("environments:").next().unwrap());
    assert_eq!(run("render shop.yaml --out out").code, Some(0));
    assert_says(&run("show shop.yaml --environment production").err, "the file has no `environments`");
    fs::write(folder.path().join("shop.yaml"), SHOP.edited("mailer:1.0", "mailer:1.1")).unwrap();
    let unclaimed = run("render shop.yaml --out out --environment staging").err;
    assert_says(&unclaimed, "echo NAME >out/.rancher-gen/environment");
    fs::write(folder.path().join("out/.rancher-gen/environment"), "production\n").unwrap();
    assert_says(
        &run("plan out shop.yaml --environment production").out,
        "deploy shop.yaml --environment production",
    );
    assert_eq!(run("render shop.yaml --out out --environment production").code, Some(0));
    for command in ["render shop.yaml --out out --force", "plan out shop.yaml"] {
        assert_says(
            &run(&format!("{command} --environment staging")).err,
            "out belongs to the environment production",
        );
    }
    let conf = fs::read_to_string(folder.path().join("out/nodes/web-3/node.conf")).unwrap();
    assert!(conf.contains("\nENVIRONMENT=production\n"), "{conf}");
}

#[test]
fn deploy_refuses_another_state_and_changes_only_the_image_of_its_environment() {
    let text = format!("{SITE}environments:\n  production: {{}}\n  staging: {{}}\n");
    let (folder, run) = project(&text);
    let saved = serde_json::json!({"topology": "site", "environment": "staging", "region": "eu-west-1", "bucket": "files",
        "load_balancers": [], "nodes": [{"name": "n-1", "address": "10.50.1.11"}], "instances": {"n-1": "i-1"},
        "digests": {"10.50.1.11": "old"}});
    fs::write(folder.path().join("saved.json"), saved.to_string()).unwrap();
    // Both runs end before they would start the AWS CLI.
    let deploy = |name| {
        run(&format!("deploy shop.yaml --deployment saved.json --image web=web:2 --yes --environment {name}"))
            .err
    };
    assert_says(&deploy("production"), "the applied environment is staging");
    assert_says(&deploy("staging"), "render shop.yaml --environment staging --out rendered/staging");
    let edited = fs::read_to_string(folder.path().join("shop.yaml")).unwrap();
    assert_eq!(edited, text.edited("staging: {}", "staging: {services: {web: {image: web:2}}}"));
}

#[test]
fn tighten_keeps_a_rule_that_another_environment_needs() {
    let group = "security-groups:\n  web:\n    inbound:\n      - {port: 22/tcp, from: office}\n      - {port: 8080/tcp, from: self}\n";
    let text = SHOP
        .edited("engine: docker-29", "engine: docker-29, groups: web")
        .edited("[\"web:22\", site]", "\"web:22\"")
        .edited("mailer:1.0\",", "mailer:1.0\", traffic-to: site,")
        + group;
    assert_says(
        &project(&text).1("tighten shop.yaml --environment staging").err,
        "shared with the environment production",
    );
}

#[test]
fn the_advice_for_a_shared_address_names_its_host() {
    let text = "name: shop
nodes: {app: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.3}}}
environments: {production: {}, staging: {nodes: {app: {hosts: {a: 10.1.0.2}}}}}
";
    let findings = rancher_topology::validate(text).findings;
    let shared = findings.iter().find(|finding| finding.id == "shared-host").unwrap();
    assert!(shared.help.as_ref().unwrap().contains("Move `b` into"), "{shared:?}");
}
