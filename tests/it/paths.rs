//! The path of keys of each finding.

use proptest::prelude::*;
use rancher_topology::document::read;
use rancher_topology::prelude::*;
use rancher_topology::validate::{complete, lints};

use crate::support::arbitrary::hostile;
use crate::support::cli::rancher_gen_fed;
use crate::support::examples::top;

const TOP: &str = "name: shop\nnodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2}}}\n";

#[track_caller]
fn path(report: &Report, id: &str) -> String {
    let finding = report.findings.iter().find(|finding| finding.id == id);
    report.path_of(finding.unwrap_or_else(|| panic!("no {id} in {:?}", report.findings))).to_string()
}

#[test]
fn a_path_leads_to_the_value_as_it_is_written() {
    for (rest, id, expected) in [
        (
            "services: {web: {image: 'a:1', traffic-to: [web, wbe]}}",
            "unknown-name",
            "services.web.traffic-to[1]",
        ),
        (
            "services:\n  web:\n    image: a:1\n    traffic-to: wbe\n",
            "unknown-name",
            "services.web.traffic-to",
        ),
        ("services:\n  web:\n    imag: a:1\n", "unknown-key", "services.web.imag"),
        ("services:\n  a: {image: 'a:1'}\n  web:\n    scale: 1\n", "missing-key", "services.web"),
        ("services: {web.2: {image: a}}", "unpinned-image", "services[\"web.2\"].image"),
        ("x-app: &app {image: a}\nservices: {web: {<<: *app}}", "unpinned-image", "x-app.image"),
        (
            "services:\n  web:\n    image: a:1\n    files:\n    - path: a\n      text: b\n",
            "file-path",
            "services.web.files[0].path",
        ),
        (
            "environments: {staging: {services: {web: {image: a}}}}",
            "unpinned-image",
            "environments.staging.services.web.image",
        ),
        (
            "services:\n  web:\n    image: a:1\n    traffic-to:\n    - wbe\n",
            "unknown-name",
            "services.web.traffic-to[0]",
        ),
        ("services: [", "yaml-syntax", ""),
    ] {
        for text in [format!("{TOP}{rest}"), format!("\u{FEFF}{TOP}{rest}").replace('\n', "\r\n")] {
            assert_eq!(path(&validate(&text), id), expected, "{text}");
        }
    }
}

#[test]
fn in_a_document_a_list_of_one_item_has_a_position() {
    let file = read(&format!("{TOP}services: {{web: {{image: 'a:1', traffic-to: wbe}}}}")).document.unwrap();
    assert_eq!(path(&Validator::new().document(&file), "unknown-name"), "services.web.traffic-to[0]");
}

#[test]
fn the_json_of_the_command_has_the_path() {
    let text = format!("{TOP}services: {{web: {{image: 'a:1', traffic-to: [wbe]}}}}");
    let ran = rancher_gen_fed(&top(), &["validate", "-", "--format", "json"], &text);
    let report: serde_json::Value = serde_json::from_str(&ran.out).unwrap();
    let findings = report["findings"].as_array().unwrap();
    let unknown = findings.iter().find(|finding| finding["id"] == "unknown-name").unwrap();
    assert_eq!(unknown["path"], "services.web.traffic-to[0]");
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_document_without_text_gets_each_lint_with_a_path() {
    // A document has no tags, and its empty list is an omitted key.
    const OF_TEXT: [&str; 3] = ["unknown-tag", "nowhere", "no-listener"];
    let mut missed = Vec::new();
    let mut tried = 0;
    for lint in lints().filter(|lint| !OF_TEXT.contains(&lint.id)) {
        let read = read(&complete(lint.bad));
        let Some(document) = read.document.filter(|_| read.diagnostics.is_empty()) else { continue };
        let without_locations: Document =
            serde_json::from_value(serde_json::to_value(&document).unwrap()).unwrap();
        let report = Validator::new().document(&without_locations);
        let finding = report.findings.iter().find(|finding| finding.id == lint.id);
        if finding.is_none_or(|finding| report.path_of(finding).steps().is_empty()) {
            missed.push(lint.id);
        }
        tried += 1;
    }
    assert_eq!(missed, [""; 0]);
    assert!(tried > 270, "{tried}");
}

proptest! {
    #![proptest_config(crate::support::cases::seeded(200))]

    #[test]
    fn a_printed_path_is_read_back(steps in proptest::collection::vec((hostile(), proptest::option::of(0..99_usize)), 0..4)) {
        let mut path = KeyPath::default();
        for (key, index) in steps {
            path = path.key(&key).key("plain");
            path = index.into_iter().fold(path, KeyPath::index);
        }
        prop_assert_eq!(serde_json::from_value::<KeyPath>(serde_json::to_value(&path).unwrap()).unwrap(), path);
    }
}
