//! Clusters that a program builds without YAML.

use std::error::Error;

use rancher_gen::output::{Selection, render_report};
use rancher_gen::template::Templates;
use rancher_gen::tree::Tree;
use rancher_topology::builder::{Port, Target};
use rancher_topology::document::{Host, read};
use rancher_topology::prelude::*;

use crate::support::examples::{AS_WRITTEN, despite_errors};

#[path = "../../examples/in-rust/main.rs"]
#[allow(dead_code, reason = "the tests call its modules in place of `main`")]
mod in_rust;

const THREE_SERVERS: &str = include_str!("../../examples/three-servers/topology.yaml");

fn four_outputs(report: Report) -> Tree {
    let report = despite_errors(report);
    let outputs = Selection::only(["compose", "iptables", "systemd", "terraform"]);
    let rendered = render_report(&report, &Templates::embedded(), &outputs).unwrap();
    rendered.unwrap_or_else(|| panic!("{:?}", report.findings)).tree
}

#[test]
fn the_examples_render_the_same_bytes_as_their_files() -> Result<(), Box<dyn Error>> {
    for (built, text, least) in [
        (in_rust::rancher::cluster()?, AS_WRITTEN, 40),
        (in_rust::three_servers::cluster()?, THREE_SERVERS, 40),
    ] {
        let (of_rust, of_file) =
            (four_outputs(Validator::new().document(&built)), four_outputs(validate(text)));
        assert!(of_file.len() >= least, "{}", of_file.len());
        assert_eq!(of_rust.len(), of_file.len());
        for (path, file) in of_file.iter() {
            assert_eq!(of_rust.get(path.as_str()), Some(file), "{path}");
        }
    }
    Ok(())
}

#[test]
fn the_three_servers_are_the_document_of_their_file() -> Result<(), Box<dyn Error>> {
    let mut written = read(THREE_SERVERS).document.unwrap();
    written.edition = Some(Edition::E2027.into());
    assert_eq!(in_rust::three_servers::cluster()?.to_yaml(), written.to_yaml());
    Ok(())
}

#[test]
fn all_mistakes_come_at_once_with_their_paths() -> Result<(), Box<dyn Error>> {
    let mut site = Builder::new("my shop", Edition::E2027);
    site.allow("a/b/c", "why").subnet("a", "10.0.1.0/24".parse()?);
    let address = "10.0.0.2".parse()?;
    let pool =
        site.pool("app", Os::Debian13, "podman").hosts([("a", address), ("a", address), ("", address)]);
    let pool = pool.handle();
    site.endpoint("office").traffic_to(pool.port(0));
    site.security_group("internet");
    site.database("db", "oracle-21").backup("nightly").user("shop", "A").user("shop", "B");
    let role = site.role("web");
    site.service("web", "a:1").variable("", "x").publish(Port::udp(0), 80).traffic_to(Target::internet(0));
    site.service("web", "a:2").health(80, "two\nlines");
    site.service("blog", "a:1").role(role);
    site.service("a b", "a:3").allow("world-open", " ");
    site.document_mut().databases.insert("db".parse()?, Database::new("postgres-17".parse()?).into());

    let error = site.finish().unwrap_err();
    let paths: Vec<String> = error.paths().iter().map(ToString::to_string).collect();
    let expected = [
        "name",
        "allow",
        "network",
        "nodes.app.engine",
        "nodes.app.hosts",
        "nodes.app.hosts",
        "endpoints.office.traffic-to",
        "security-groups.internet",
        "databases.db.engine",
        "databases.db.backup",
        "databases.db.users",
        "databases.db",
        "services.web.environment",
        "services.web.publish",
        "services.web.traffic-to",
        "services.web",
        "services.web.health",
        "services[\"a b\"]",
        "services[\"a b\"].allow",
        "services.blog.role",
    ];
    assert_eq!(paths, expected, "{error}");
    assert!(error.diagnostics()[3].help.as_ref().unwrap().contains("docker-29"), "{error:?}");
    assert!(
        error.to_string().starts_with("name: \"my shop\": the name contains the invalid character ' '\n"),
        "{error}"
    );
    Ok(())
}

#[test]
fn a_pool_keeps_its_meaning_beside_a_service_of_the_same_name() -> Result<(), Box<dyn Error>> {
    let mut site = Builder::new("shop", Edition::E2027);
    let web = site.pool("web", Os::Debian13, "docker-29").hosts([("web-1", "10.0.0.2".parse()?)]).handle();
    let data = site.pool("data", Os::Debian13, "docker-29");
    data.host("data-1", Host::new("10.0.0.3".parse()?));
    let data = data.handle();
    let service = site.service("web", "nginx:1.29.1").on(web).publish(80, 80).handle();
    let office = site.endpoint("office").addresses("10.0.9.0/24".parse()?);
    office.traffic_to(web.port(22)).traffic_to(data.port(22)).traffic_to(service);

    let file = site.finish()?;
    assert!(file.to_yaml().contains("traffic-to: [pool:web:22/tcp, data:22/tcp, web]"), "{}", file.to_yaml());
    assert_eq!(Validator::new().document(&file).findings, []);
    Ok(())
}

#[test]
fn the_error_prints_well_after_a_question_mark() -> Result<(), Box<dyn Error>> {
    let mut site = Builder::new("shop", Edition::E2027);
    let app = site.pool("app", Os::Debian13, "docker-29").hosts([("shop-1", "10.0.0.2".parse()?)]).handle();
    site.endpoint("office").addresses("10.0.9.0/24".parse()?).traffic_to(app.port(22));
    site.service("web", "nginx:1.29.1").publish(80, 80);
    site.service("blog", "nginx:1.29.1").publish(80, 80);

    // A lint finds this error: the document resolves.
    let file = site.finish()?;
    assert!(Topology::from_yaml(&file.to_yaml()).is_ok());
    let error: Box<dyn Error> = file.to_topology().unwrap_err().into();
    let printed = format!("{error:?}");
    assert!(printed.starts_with("the topology has 1 error\n\nerror[port-conflict]: "), "{printed}");
    assert!(printed.contains("\n  at: services.blog.publish[0]\n  why: "), "{printed}");
    assert!(printed.contains("\n  help: ") && !printed.contains("line "), "{printed}");
    Ok(())
}
