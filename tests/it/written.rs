//! Topologies that a program builds and writes.

use proptest::prelude::*;
use rancher_topology::document::{ConfigFile, Host, Named, read};
use rancher_topology::prelude::*;
use rancher_topology::validate::lints;

use crate::support::arbitrary::hostile;
use crate::support::arbitrary::topology::document;
use crate::support::examples::{AS_WRITTEN, HARDENED, rendered, top, web_aws};

/// Returns all values of a document, without their locations. It does not depend on the writer.
fn values(document: &Document) -> String {
    let mut document = document.clone();
    document.tags.clear();
    document.written_keys = [].into();
    for service in document.services.values_mut() {
        (service.command_span, service.naming_span) = (None, None);
    }
    let all = format!("{document:?}");
    let mut parts = all.split("Span { start: ");
    let first = parts.next().unwrap_or_default();
    parts
        .map(|part| part.split_once('}').map_or(part, |(_, rest)| rest))
        .fold(first.to_owned(), |all, part| all + part)
}

#[track_caller]
fn check(document: &Document, layout: &Layout) {
    let written = document.to_yaml_with(layout);
    let again = read(&written);
    assert_eq!(again.diagnostics, [], "{written}");
    assert_eq!(values(&again.document.unwrap()), values(document), "{written}");
}

fn check_text(text: &str) {
    let read = read(text);
    if let Some(document) = read.document.filter(|_| read.diagnostics.is_empty()) {
        check(&document, &Layout::default());
    }
}

fn shop() -> Document {
    let network = Network::new("lan".parse().unwrap(), "10.0.0.0/16".parse().unwrap());
    let mut file = Document::new("shop".parse().unwrap(), network);
    file.network.subnets.insert("a".parse().unwrap(), Subnet::new("10.0.1.0/24".parse().unwrap()).into());
    let pool =
        Pool::new("a".parse().unwrap(), [10, 0, 1, 10].into(), Os::Debian13, "docker-29".parse().unwrap());
    file.nodes.insert("box".parse().unwrap(), pool.into());
    file
}

proptest! {
    #![proptest_config(crate::support::cases::seeded(300))]

    #[test]
    fn a_random_topology_is_read_back(text in document()) {
        check_text(&text);
    }

    #[test]
    fn any_text_is_read_back_from_any_place(texts in proptest::collection::vec(hostile(), 1..5), long in 0..3_usize) {
        let (mut file, mut layout) = (shop(), Layout::default());
        let mut service = Service::new("a:1", "box".parse().unwrap());
        let lines = texts.join("\n");
        service.command = texts.iter().cloned().collect();
        service.entrypoint = Some(vec![lines.clone(), texts[0].repeat(long * 60)].into());
        service.files.push(ConfigFile::new("/a", &lines).into());
        service.health = Some(Health::new(Probe::Command(vec!["CMD".to_owned(), lines.clone()])).into());
        for text in &texts {
            if let Ok(key) = text.repeat(1 + long * 300).parse() {
                service.environment.insert(key, lines.parse().unwrap());
            }
            for path in [&[][..], &["services", "web"], &["services", "web", "image"]] {
                layout.comment(&path[..path.len().min(long + 1)], &text.repeat(1 + long * 20));
            }
        }
        file.services.insert("web".parse().unwrap(), service.into());
        check(&file, &layout);
    }
}

#[test]
fn the_first_file_of_the_readme_is_built_from_types() -> Result<(), Box<dyn std::error::Error>> {
    let mut file = Document::new("shop".parse()?, Network::derived());
    file.edition = Some(rancher_topology::document::Edition::E2027.into());

    let hosts = Named::from([("shop-1".parse()?, Host::new("203.0.113.17".parse()?).into())]);
    file.nodes.insert("app".parse()?, Pool::of_hosts(hosts, Os::Debian13, "docker-29".parse()?).into());

    let mut admins = External::default();
    admins.addresses.push("198.51.100.0/24".parse()?);
    admins.traffic_to.push("app:22".parse()?);
    file.endpoints.insert("admins".parse()?, admins.into());

    let mut web = Service::new("example/shop:1.0.0", "app".parse()?);
    web.domain.push("shop.example.com".parse()?);
    web.listen = Some(vec!["3000".parse()?]);
    web.health = Some(Health::new(Probe::Http(HttpProbe::new(3000, "/up".parse()?))).into());
    file.services.insert("web".parse()?, web.into());

    let readme = std::fs::read_to_string(top().join("README.md"))?;
    let (_, after_fence) = readme.split_once("```yaml file=shop.yaml\n").unwrap();
    let (shown, _) = after_fence.split_once("```").unwrap();
    assert_eq!(values(&file), values(&read(shown).document.unwrap()));
    assert_eq!(validate(&file.to_yaml()).findings, []);
    Ok(())
}

#[test]
fn the_examples_of_all_lints_are_read_back() {
    for lint in lints() {
        let example = lint.good;
        let has = |key: &str| example.lines().any(|line| line.starts_with(key));
        let name = if has("name:") { "" } else { "name: x\n" };
        let network =
            if has("network:") { "" } else { "network: {name: a, cidr: 10.0.0.0/16, subnets: {}}\n" };
        check_text(&format!("{name}{network}{example}"));
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_written_example_renders_the_same_files() {
    for text in [AS_WRITTEN, HARDENED, &web_aws(), include_str!("../../examples/shop/topology.yaml")] {
        check_text(text);
        let written = read(text).document.unwrap().to_yaml();
        let [before, after] = [text, &written].map(|text| rendered(text).tree);
        assert_eq!(before.len(), after.len());
        // The page has the lines of the findings and rules.
        for (path, file) in before.iter().filter(|(path, _)| path.as_str() != "docs/index.html") {
            assert_eq!(after.get(path.as_str()), Some(file), "{path}");
        }
    }
}

#[test]
fn the_file_is_tidy() {
    let (mut file, mut layout) = (shop(), Layout::default());
    for (name, level) in [("web", "info"), ("worker", "debug")] {
        let mut service = Service::new("shop/app:1.4", "box".parse().unwrap());
        for (key, value) in [("LEVEL", level), ("PORT", "8080"), ("TLS", "no")] {
            service.environment.insert(key.parse().unwrap(), value.parse().unwrap());
        }
        service.listen = (name == "worker").then(Vec::new);
        file.services.insert(name.parse().unwrap(), service.into());
    }
    file.services[0].files.push(ConfigFile::new("/etc/app.conf", "a\n  b\n").into());
    layout.comment(&[], "Generated.");
    layout.comment(&["nodes", "box", "os"], "a guess");
    layout.comment(&["services", "worker"], "It has no ports.");
    layout.share_variables("app", &["web", "worker"], &["LEVEL", "PORT", "TLS"]);
    let expected = r#"# Generated.

name: shop

network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}

nodes:
  box:
    first-address: 10.0.1.10
    os: debian-13 # a guess
    engine: docker-29

x-app: &app
  PORT: "8080"
  TLS: "no"

services:
  web:
    image: shop/app:1.4
    placement: box
    environment: {<<: *app, LEVEL: info}
    files:
      - path: /etc/app.conf
        text: |
          a
            b

  # It has no ports.
  worker:
    image: shop/app:1.4
    placement: box
    listen: []
    environment: {<<: *app, LEVEL: debug}
"#;
    assert_eq!(file.to_yaml_with(&layout), expected);
    check(&file, &layout);
}
