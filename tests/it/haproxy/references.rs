//! References in commands, variables, labels and files.

use rancher_topology::{load, validate};

use crate::support::edit::Edit as _;
use crate::support::fixtures::haproxy::{Project, has};

const BASE: &str = "\
name: shop
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: rack-1}}}
nodes: {n: {count: 2, first-address: 10.0.1.10, os: debian-13, engine: docker-29}}
services:
  kv:
    image: kv:1.0.0
    role: store
    placement: n
";

fn with_variable(text: &str) -> String {
    format!("{BASE}    environment: {{A: {}}}\n", serde_json::Value::from(text))
}

/// Returns the value of a variable on the second node, or `None` after an error.
fn expanded(text: &str) -> Option<String> {
    let topology = load(&with_variable(text)).ok()?;
    topology.environment_on(topology.node_named("n-2")?, &topology.services[0].environment[0].1)
}

#[test]
fn known_words_are_expanded_and_other_text_stays() {
    for (text, value) in [
        ("${{ node }} ${{address}} ${{ Index }} ${{\tzone }}}", "n-2 10.0.1.11 2 rack-1}"),
        ("${{ members store }}", "10.0.1.10,10.0.1.11"),
        (r#"${{ members kv '"{node}"' "\n" }}"#, "\"n-1\"\n\"n-2\""),
        (r#"${{ members kv "{\"i\":{index}}} \{x} ${P}" '' }}"#, r#"{"i":1}} {x} ${P}{"i":2}} {x} ${P}"#),
        ("$${{ node }} $${{ members x y }}", "${{ node }} ${{ members x y }}"),
    ] {
        assert_eq!(expanded(text).as_deref(), Some(value));
    }
    for text in ["${{ github.sha }}", "$${{ x }}", "${{ node.os }}", "${{ index .A 0 }}", "{{ node }} é${{"]
    {
        assert_eq!(expanded(text).as_deref(), Some(text));
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn random_texts_never_panic_and_quoted_separators_come_back() {
    let pieces =
        ["${{", "}}", "$", " ", "node", "${{ members kv", "'", "\"", "\\", "{index}", "é", "\r\n", "n"];
    let mut random = fastrand::Rng::with_seed(20);
    for _ in 0..500 {
        let text: String = (0..random.usize(..9)).map(|_| random.choice(pieces).unwrap()).collect();
        let value = expanded(&text);
        if !text.contains("node") && !text.contains("members") {
            assert_eq!(value.as_ref(), Some(&text));
        }
        let quoted = text.replace('\\', "\\\\").replace('\'', "\\'");
        let list = format!("${{{{ members kv '{{index}}' '{quoted}' }}}}");
        assert_eq!(expanded(&list), Some(format!("1{text}2")));
    }
}

#[test]
fn all_errors_point_at_their_reference() {
    let wrong = ["${{ address kv }}", "${{ members kw }}", "${{ members kv '{ip}' }}", "${{ zone }}"];
    let lines = wrong[1..].join("\n        x ");
    let text = format!("{BASE}    command: kv {}\n    files:\n      /a: |\n        {lines}\n", wrong[0]);
    let text = text.edited(", zone: rack-1", "").replace('\n', "\r\n");
    let spans = load(&text).unwrap_err().into_iter().map(|error| error.labels[0].span);
    assert_eq!(spans.map(|span| &text[span.start..span.end]).collect::<Vec<_>>(), wrong);
}

#[test]
fn the_expanded_size_is_limited() {
    let text = with_variable(&format!("${{{{ members kv '{}{{node}}' }}}}", "x".repeat(1000)));
    assert!(load(&text.edited("count: 2", "count: 120")).is_ok());
    has(&load(&text.edited("count: 2", "count: 140")).unwrap_err()[0].message, "larger than 127 KiB");
}

#[test]
fn lints_read_references() {
    for (line, id) in [
        ("command: kv ${{ adress }}", "reference-not-expanded"),
        ("volumes: ['/srv/${{ node }}:/data']", "reference-not-expanded"),
        ("command: kv --listen ${{ address }}:80", "listen-address-absent"),
    ] {
        let findings = validate(&format!("{BASE}    {line}\n")).findings;
        assert_eq!(findings.iter().filter(|finding| finding.id == id).count(), 1, "{findings:#?}");
    }
}

#[test]
fn rendered_files_have_the_values_and_a_longer_list_shows_in_diff_and_plan() {
    let text = BASE.to_owned()
        + r#"    command: kv --peers=${{ members kv "{node} {index}" ";" }} --name ${{ node }}
    labels: {at: "${{ zone }}"}
  watch: {image: watch:1.0.0, placement: n-1, files: {/targets: {source: targets}}}
"#;
    let project = Project::new(&text);
    project.write("targets", "\r\n${{ members kw }}\r\n");
    has(&project.run("validate t.yaml"), "targets:2: ${{ members kw }}");
    project.write("targets", "${{ members kv }}\r\n");
    let project = project.render();
    assert_eq!(project.of_node("n-1/files/watch/targets"), "10.0.1.10,10.0.1.11\r\n");
    for part in ["\"--peers=n-1 1;n-2 2\"", "rack-1"] {
        has(&project.of_node("n-2/compose.yaml"), part);
    }
    project.write("new.yaml", &text.edited("count: 2", "count: 3"));
    let diff = project.run("diff t.yaml new.yaml");
    has(&diff, "recreated containers\n  kv on n-1, n-2\n");
    has(&diff, "watch on n-1\n");
    let plan = project.run("plan t.yaml new.yaml");
    assert!(plan.lines().any(|line| line.contains("restart") && line.contains("watch")), "{plan}");
}
