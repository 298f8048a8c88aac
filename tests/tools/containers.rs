//! Compose, a YAML reader and the JSON Schema accept every form of the container options.

use std::fs;

use crate::support::compose::{Generation, config, yaml};
use crate::support::edit::Edit as _;
use crate::support::examples::{HARDENED, file, rendered};
use crate::support::fixtures::containers::{app, findings, with};
use crate::support::tools::against_schema;

#[test]
fn forms_of_compose_render_the_same_and_fit_the_schema() {
    let texts = [
        "entrypoint: [a, b c], cap-add: [NET_ADMIN], mem-limit: 1536m, cpus: 0.5, stop-signal: SIGINT, \
         ulimits: {nofile: '1:2', memlock: -1}, sysctls: {net.core.somaxconn: 9}, extra-hosts: 'a:::1', \
         secrets: KEY, volumes: 'data:/d:ro', health: {probe: {command: a || b}}",
        "entrypoint: a 'b c', cap-add: [cap_net_admin, NET_ADMIN], mem-limit: 1.5 GiB, cpus: '0.50', stop-signal: int, \
         ulimits: {NOFILE: {soft: 1, hard: 2}, memlock: Unlimited}, sysctls: [net.core.somaxconn=9], \
         extra-hosts: {a: '[::1]'}, secrets: [{source: KEY, target: /run/secrets/KEY}], \
         volumes: [{type: volume, source: data, target: /d, read_only: true, volume: {}}], \
         health: {probe: {command: [CMD-SHELL, a || b]}}",
    ]
    .map(|keys| app("29", &format!("image: 'a:1', platform: linux/arm64, runtime: runsc, {keys}")));
    let [one, other] =
        texts.each_ref().map(|text| file(&rendered(text).tree, "nodes/n-1/compose.yaml").to_owned());
    assert_eq!(one, other);
    let saved = tempfile::NamedTempFile::new().unwrap();
    fs::write(&saved, one).unwrap();
    assert_eq!(config(Generation::Two, &[saved.path()])[0].len(), 1);
    for document in yaml(&[&texts[0], &texts[1]], None) {
        assert_eq!(against_schema(&rancher_topology::document::schema().to_value(), &document), 0);
    }
}

#[test]
fn ranchers_files_get_the_options_of_format_1() {
    let with_keys = |keys: &str| {
        HARDENED.edited(
            "\n  management_go-machine-service:\n",
            &format!("\n  management_go-machine-service:\n    {keys}\n"),
        )
    };
    let tree = rendered(&with_keys("cpus: 0.5\n    ulimits: {nofile: 9}\n    mem-limit: 1g")).tree;
    let (_, stack) = tree.iter().find(|(path, _)| path.as_str().ends_with("/docker-compose.yml")).unwrap();
    assert_eq!(
        yaml(&[&stack.contents], Some("config_schema_v1.json"))[0]["go-machine-service"]["cpu_quota"],
        50_000
    );
    assert!(findings(&with_keys("secrets: KEY")).contains("only a starter"));
}

#[test]
fn services_share_settings_as_a_yaml_reader_merges_them() {
    use rancher_topology::{Applicability, Edit, Fix, fix::Editor};
    let text = with(
        "29",
        "x-env: &env {A: a, B: b}
x-base: &base {image: 'a:1.0.0', placement: n, mem-limit: 1g, command: a b, x-note: 1}
x-big: &big {<<: *base, mem-limit: 2g, environment: {B: c, <<: *env}}
services:
  x-ray: {command: c, <<: [*big, *base]}
  small: {<<: *base}",
    );
    let flat = yaml(&[&text], None).remove(0);
    assert_eq!(against_schema(&rancher_topology::document::schema().to_value(), &flat), 0);
    let [one, other] = [&text, &flat.to_string()]
        .map(|text| yaml(&[file(&rendered(text).tree, "nodes/n-1/compose.yaml")], None).remove(0));
    assert_eq!(one, other);
    assert_eq!(one["services"]["x-ray"]["environment"]["B"], "c");
    for (from, to) in [("{<<: *base}", "{<<: base}"), ("network: {", "network: {<<: {provider: plain}, ")] {
        assert!(findings(&text.replace(from, to)).contains("merges only mappings"), "{to}");
    }
    let keys = ["services", "small", "command"].map(str::to_owned).to_vec();
    let edits = vec![Edit::Append { within: None, keys, items: vec!["d".to_owned()] }];
    assert!(!Editor::new(&text).unwrap().fit(&[&Fix { edits, applicability: Applicability::Safe }]));
}
