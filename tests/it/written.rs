//! Topologies that a program builds and writes.

use proptest::prelude::*;
use rancher_topology::document::{ConfigFile, Host, Named, Overrides, read, read_in};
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
    let again = again.document.unwrap();
    assert_eq!(values(&again), values(document), "{written}");
    assert_eq!(again, *document);
}

/// Checks the ways through plain `serde_json`, and that the JSON is a topology file.
#[track_caller]
pub(crate) fn check_json(document: &Document) {
    let json = serde_json::to_string(document).unwrap();
    let from_text: Document = serde_json::from_str(&json).unwrap();
    let from_value: Document = serde_json::from_value(serde_json::to_value(document).unwrap()).unwrap();
    let as_file = read(&json);
    assert_eq!(as_file.diagnostics, [], "{json}");
    for again in [from_text, from_value, as_file.document.unwrap()] {
        assert_eq!(values(&again), values(document), "{json}");
        assert_eq!(again, *document);
    }
}

fn check_text(text: &str) {
    let read = read(text);
    if let Some(document) = read.document.filter(|_| read.diagnostics.is_empty()) {
        check(&document, &Layout::default());
        check_json(&document);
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
        let json = serde_json::to_string(&file).unwrap();
        prop_assert_eq!(values(&serde_json::from_str(&json).unwrap()), values(&file));
    }
}

#[test]
fn documents_differ_in_a_value_and_in_the_order_of_hosts() {
    let of = |hosts: &str| {
        read(&format!("name: x\nnodes: {{a: {{os: debian-13, engine: none, hosts: {{{hosts}}}}}}}"))
            .document
            .unwrap()
    };
    assert_eq!(of("a1: 10.0.0.2, a2: 10.0.0.3"), of("a1:   {address: 10.0.0.2}, a2: '10.0.0.3'"));
    assert_ne!(of("a1: 10.0.0.2, a2: 10.0.0.3"), of("a1: 10.0.0.2, a2: 10.0.0.4"));
    assert_ne!(of("a1: 10.0.0.2, a2: 10.0.0.3"), of("a2: 10.0.0.3, a1: 10.0.0.2"));
    assert_ne!(Service::new("a:1", "box".parse().unwrap()), Service::new("a:2", "box".parse().unwrap()));
}

#[test]
fn the_json_of_a_document_has_the_findings_of_its_file() {
    let on_a_lan = include_str!("../data/every-key/servers.yaml");
    let balancers = include_str!("../data/every-key/balancers.yaml");
    for text in [HARDENED, include_str!("../../examples/three-servers/topology.yaml"), on_a_lan, balancers] {
        let document = read(text).document.unwrap();
        let messages = |text: &str| {
            let mut all: Vec<String> =
                validate(text).findings.into_iter().map(|finding| finding.message).collect();
            all.sort();
            all
        };
        assert_eq!(messages(&serde_json::to_string(&document).unwrap()), messages(&document.to_yaml()));
    }
}

#[test]
fn the_environments_of_a_program_are_written_and_those_of_a_text_are_merged() {
    let mut staging = Overrides::default();
    staging.set(&["nodes", "box", "count"], 2).unwrap();
    staging.set(&["title"], None::<&str>).unwrap();
    staging.set(&["services", "web"], Service::new("a:1", "box".parse().unwrap())).unwrap();
    let mut file = shop();
    file.title = Some("The shop".parse().unwrap());
    file.environments.insert("staging".parse().unwrap(), staging.into());
    assert_eq!(serde_json::from_str::<Document>(&serde_json::to_string(&file).unwrap()).unwrap(), file);

    assert!(file.to_yaml().contains("services: {web: {image: a:1, placement: box}}"), "{}", file.to_yaml());
    assert_eq!(file.to_topology().unwrap_err().paths()[0].to_string(), "environments");

    let merged = read_in(&file.to_yaml(), Some("staging")).document.unwrap();
    assert_eq!((merged.nodes["box"].count.as_deref(), &merged.title), (Some(&2), &None));
    assert!(!merged.to_yaml().contains("environments"));
}

#[test]
fn a_null_among_the_values_of_a_chart_is_written() {
    let text = "name: x\nnodes: {a: {os: debian-13, engine: k3s, hosts: {a1: 10.0.0.2}}}\nkubernetes: {version: v1.35.7+k3s1, servers: a, address: b, server-config: {c: {d: ~}}}";
    check(&read(text).document.unwrap(), &Layout::default());
}

#[test]
fn a_key_of_a_derived_network_is_not_dropped() {
    let mut file = Document::new("shop".parse().unwrap(), Network::derived());
    file.network.provider = Some(rancher_topology::document::Provider::Aws.into());
    assert_eq!(file.to_topology().unwrap_err().paths()[0].to_string(), "network");
}

#[test]
fn the_first_file_of_the_readme_is_built_from_types() -> Result<(), Box<dyn std::error::Error>> {
    let mut file = Document::new("shop".parse()?, Network::derived());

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
    // The database is its mistake.
    let (shown, _) = after_fence.split_once("  db:").unwrap();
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
