//! The example topologies, and helpers that load and render them.

use std::fs;
use std::path::{Path, PathBuf};

use rancher_gen::Project;
use rancher_gen::output::{Rendered, Selection, built_in, render_report};
use rancher_gen::template::Templates;
use rancher_gen::tree::Tree;
use rancher_topology::fix::FileEditor;
use rancher_topology::lint::Report;
use rancher_topology::{Severity, Topology, load, validate};

pub const AS_WRITTEN: &str = include_str!("../../examples/rancher-1-ha-aws/as-written.yaml");
/// Accepts the errors of [`AS_WRITTEN`], if it is appended.
pub const ALLOW: &str = include_str!("../../examples/rancher-1-ha-aws/allow.yaml");
pub const HARDENED: &str = include_str!("../../examples/rancher-1-ha-aws/hardened.yaml");

/// Returns `examples/web-aws` as one text, with the contents of its source file.
pub fn web_aws() -> String {
    let nginx = serde_json::Value::from(include_str!("../../examples/web-aws/nginx.conf"));
    include_str!("../../examples/web-aws/topology.yaml")
        .replace("source: nginx.conf", &format!("text: {nginx}"))
}

#[track_caller]
pub fn topology(text: &str) -> Topology {
    load(text).unwrap_or_else(|all| {
        let errors = all.iter().map(|d| format!("{}: {} {:?}", d.id, d.message, d.labels));
        panic!("{}", errors.collect::<Vec<_>>().join("\n"))
    })
}

#[track_caller]
pub fn rendered(text: &str) -> Rendered {
    rendered_part(text, &Selection::default())
}

/// Turns the container firewall off, unless the file names its mode. It needs the installer on a whole machine.
pub fn firewall_off(text: &str) -> String {
    if text.contains("container-firewall:") {
        return text.to_owned();
    }
    let mut file = FileEditor::parse(text).unwrap();
    file.set(["container-firewall"], "off").unwrap();
    file.as_str().to_owned()
}

#[track_caller]
pub fn rendered_with_firewall_off(text: &str) -> Rendered {
    rendered(&firewall_off(text))
}

/// Renders all outputs but `docs`, whose page takes most of the time. Another test should render such a topology completely.
#[track_caller]
pub fn without_docs(text: &str) -> Rendered {
    let only = built_in().iter().map(|output| output.name()).filter(|name| *name != "docs").collect();
    rendered_part(text, &Selection { only, node: None })
}

/// Like [`without_docs`], with only the output `terraform`.
#[track_caller]
pub fn terraform_tree(text: &str) -> Tree {
    rendered_part(text, &Selection { only: vec!["terraform"], node: None }).tree
}

#[track_caller]
pub fn rendered_part(text: &str, selection: &Selection) -> Rendered {
    let rendered = render_report(&despite_errors(validate(text)), &Templates::embedded(), selection).unwrap();
    rendered.unwrap_or_else(|| panic!("{:?}", topology(text)))
}

/// Lowers the errors to warnings. The output for an unsafe file is tested too, because `allow` can accept it.
pub fn despite_errors(mut report: Report) -> Report {
    for finding in &mut report.findings {
        finding.severity = finding.severity.max(Severity::Warning);
    }
    report
}

/// Adds an `allow` for each error, so that the commands take the file.
pub fn accepting_errors(text: &str) -> String {
    with_allow(text, &validate(text))
}

/// Returns a file of an example. If it has errors, returns a copy in `folder` that accepts them.
pub fn renderable(file: &Path, folder: &Path) -> PathBuf {
    let project = Project::open(file).unwrap();
    let report = project.validate(None);
    if report.worst() != Some(Severity::Error) {
        return file.to_owned();
    }
    for entry in fs::read_dir(file.parent().unwrap()).unwrap().map(Result::unwrap) {
        if entry.path().is_file() {
            fs::copy(entry.path(), folder.join(entry.file_name())).unwrap();
        }
    }
    let copy = folder.join("accepted.yaml");
    fs::write(&copy, with_allow(&project.source().text, &report)).unwrap();
    copy
}

fn with_allow(text: &str, report: &Report) -> String {
    let mut file = FileEditor::parse(text).unwrap();
    for error in report.findings.iter().filter(|finding| finding.severity == Severity::Error) {
        file.set(["allow", error.id], "A test").unwrap();
    }
    file.as_str().to_owned()
}

/// The contents of a file of the tree.
#[track_caller]
pub fn file<'t>(tree: &'t Tree, path: &str) -> &'t str {
    &tree.get(path).unwrap_or_else(|| panic!("{path} is not rendered")).contents
}

/// Converts a rendered rules file into `iptables-save` output, including the jump that the loader adds.
pub fn printed(rules: &str) -> String {
    let rules = rules.replacen(":RANCHER-GEN -", ":PREROUTING ACCEPT [0:0]\n:RANCHER-GEN -", 1);
    let rules = rules.replacen("-A RANCHER-GEN ", "-A PREROUTING -j RANCHER-GEN\n-A RANCHER-GEN ", 1);
    // `iptables-save` prints numbers.
    [("destination-unreachable", "3"), ("time-exceeded", "11"), ("parameter-problem", "12")]
        .iter()
        .fold(rules, |rules, (name, number)| rules.replace(name, number))
}

/// Writes a tree to a folder.
#[track_caller]
pub fn onto(tree: &Tree, out: &Path) {
    super::tree::put(tree, out).unwrap();
}

/// Returns the root of the repository.
pub fn top() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().to_owned()
}
