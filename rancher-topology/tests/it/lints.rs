//! Every lint reports its bad example and accepts its good example.

use std::collections::BTreeSet;
use std::path::Path;

use rancher_topology::fix::Editor;
use rancher_topology::lint::Found;
use rancher_topology::validate::{complete, lint, lints, sets};
use rancher_topology::{Severity, validate};

use crate::edit::Edit as _;

/// Returns the lint id of each finding in an example.
fn found(example: &str) -> Vec<&'static str> {
    validate(&complete(example)).findings.iter().map(|finding| finding.id).collect()
}

#[test]
fn a_bad_example_has_exactly_that_finding() {
    let wrong: Vec<String> = lints()
        .map(|lint| (lint.id, found(lint.bad)))
        .filter(|(id, found)| found.is_empty() || found.iter().any(|other| other != id))
        .map(|(id, found)| format!("the bad example of `{id}` has {found:?}"))
        .collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_good_example_has_no_finding() {
    for lint in lints() {
        let report = validate(&complete(lint.good));
        assert!(report.findings.is_empty(), "the good example of `{}`: {:#?}", lint.id, report.findings);
        assert!(report.unchecked.is_empty(), "the good example of `{}`: {:#?}", lint.id, report.unchecked);
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_finding_has_its_lints_severity_a_location_and_advice() {
    for lint in lints() {
        let text = complete(lint.bad);
        for finding in validate(&text).findings.into_iter().filter(|finding| finding.id == lint.id) {
            assert_eq!(finding.severity, lint.severity, "{}", lint.id);
            let place = finding.labels.first().unwrap().span;
            assert!(place.start < place.end && place.end <= text.len(), "{}: {place:?}", lint.id);
            // A message such as `expected a whole number, found …` or a label such as `needs …` counts as advice.
            let says_it = finding.message.starts_with("expected ")
                || finding.labels.iter().any(|label| !label.text.is_empty());
            let more = finding.help.is_some() || finding.why.is_some();
            assert!(more || says_it, "{} has no explanation or advice", lint.id);
            let refused = matches!(lint.found, Found::Refused);
            let to_write = finding.help.is_some() || finding.message.starts_with("expected ");
            assert!(to_write || !refused, "{} does not say what to write instead", lint.id);
            // An abbreviation keeps its capitals: `AWS`, `TLS`.
            let word = finding.message.split(' ').next().unwrap();
            let lower = !word.starts_with(char::is_uppercase) || !word.contains(char::is_lowercase);
            assert!(lower, "{}", finding.message);
            assert!(!finding.message.ends_with('.'), "{}", finding.message);
        }
        if matches!(lint.found, Found::Refused) {
            assert_eq!(lint.severity, Severity::Error, "{}", lint.id);
        }
    }
}

#[test]
fn ids_are_unique_and_in_kebab_case_and_every_lint_is_documented() {
    let mut seen = BTreeSet::new();
    for lint in lints() {
        assert!(seen.insert(lint.id), "two lints are called `{}`", lint.id);
        let known = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
        assert!(lint.id.bytes().all(known), "{}", lint.id);
        for (what, text) in [("summary", lint.summary), ("reason", lint.reason), ("source", lint.source)] {
            assert!(text.len() > 8 && text.ends_with('.'), "the {what} of `{}`: {text:?}", lint.id);
        }
        for other in lint.instead_of {
            assert!(lint_exists(other), "`{}` supersedes the unknown lint `{other}`", lint.id);
        }
    }
    for set in sets().filter(|set| set.name != "general") {
        let ids = set.families.iter().flat_map(|family| family.lints).map(|lint| lint.id);
        for id in ids {
            assert!(id.starts_with(set.name), "`{id}` lacks the prefix of its set `{}`", set.name);
        }
    }
}

fn lint_exists(id: &str) -> bool {
    lint(id).is_some()
}

/// Returns each error id that reading and resolving raise, with its source file.
fn raised() -> Vec<(String, String)> {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut folders = vec![source.join("document"), source.join("topology"), source.join("resolve")];
    let mut raised = Vec::new();
    while let Some(folder) = folders.pop() {
        for path in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
            if path.is_dir() {
                folders.push(path);
                continue;
            }
            let (file, text) = (path.display().to_string(), std::fs::read_to_string(&path).unwrap());
            assert!(!text.contains("Diagnostic::new("), "{file}: use `Diagnostic::error`");
            for call in text.split("Diagnostic::error(").skip(1) {
                let id = call.trim_start().strip_prefix('"').and_then(|rest| rest.split('"').next());
                let argument = call.lines().next().unwrap_or_default();
                raised.push((
                    id.unwrap_or_else(|| panic!("{file}: {argument} is not an id")).to_owned(),
                    file.clone(),
                ));
            }
        }
    }
    raised
}

#[test]
fn every_reading_and_resolving_error_has_a_lint() {
    let raised = raised();
    assert!(raised.len() > 50, "{raised:?}");
    for (id, file) in raised {
        let refused = lint(&id).is_some_and(|lint| matches!(lint.found, Found::Refused));
        assert!(refused, "{file} refuses `{id}`, which no lint explains");
    }
}

#[test]
fn a_small_cluster_without_a_fault_has_no_finding() {
    assert_eq!(found(""), Vec::<&str>::new());
}

#[test]
fn an_allow_entry_repeated_by_an_alias_counts_once() {
    let services = |image: &str| {
        complete(&format!(
            "services:
  web: &web
    image: {image}
    placement: node
    network: host
    listen: []
    allow: {{unpinned-image: this is a laboratory}}
  shop: *web
"
        ))
    };
    let report = validate(&services("nginx"));
    assert!(report.findings.is_empty() && report.allowed.len() == 1, "{report:#?}");
    let report = validate(&services("nginx:1.27.2"));
    let ids: Vec<_> = report.findings.iter().map(|finding| finding.id).collect();
    assert_eq!(ids, ["unused-allow"], "{report:#?}");
}

#[test]
fn an_allow_entry_silences_findings_only_at_its_location() {
    let text = complete("allow: {unused-allow: a reason}\n");
    assert_eq!(validate(&text).findings.len(), 1);
}

#[test]
fn a_suggested_port_is_not_that_of_a_host_process() {
    let report = validate(&complete(
        "services:
  a: {image: 'a:1', placement: node, publish: '21:21', traffic-to: 'node:23'}
  b: {image: 'b:1', placement: node, publish: '21:21'}
",
    ));
    let finding = report.findings.iter().find(|one| one.id == "port-conflict").unwrap();
    assert_eq!(finding.help.as_deref(), Some("use another host port: `24:21` is free"));
}

#[test]
fn folders_that_contain_the_docker_socket_are_reported() {
    for (source, expected) in
        [("/", true), ("/run", true), ("/var/run/", true), ("/var", false), ("/run/a", false)]
    {
        let text =
            format!("services:\n  a: {{image: 'a:1', placement: node, volumes: '{source}:/host:ro'}}\n");
        assert_eq!(found(&text).contains(&"docker-socket"), expected, "{source}");
    }
}

#[test]
fn closing_the_api_keeps_the_other_ports_and_peers_of_a_rule() {
    let lint = lint("rancher-1-api-open").unwrap();
    let with = |rules: &[&str]| {
        complete(&lint.bad.edited("18080/tcp, from: 0.0.0.0/0", &rules.join("}\n      - {port: ")))
    };
    for (rule, expected) in [
        (
            "18000-18099/tcp, from: internet",
            &["18000-18079/tcp, from: internet", "18081-18099/tcp, from: internet"][..],
        ),
        ("18080/tcp, from: [self, internet]", &["18080/tcp, from: [self]"]),
        (
            "18080-18081/tcp, from: [self, internet]",
            &["18080-18081/tcp, from: [self]", "18081/tcp, from: internet"],
        ),
    ] {
        let text = with(&[rule]);
        let finding = validate(&text).findings.into_iter().find(|one| one.id == lint.id).unwrap();
        assert_eq!(Editor::new(&text).unwrap().apply(&[&finding.fix.unwrap()]).unwrap(), with(expected));
    }
    let any = validate(&with(&["any, from: internet"])).findings;
    assert!(any.iter().find(|one| one.id == lint.id).unwrap().fix.is_none());
}
