//! MkDocs builds the handbook without a warning, and shows the user's text as text.

use std::fmt::Write as _;
use std::path::Path;

use crate::support::cli::rancher_gen;
use crate::support::examples::top;
use crate::support::fixtures::docs::{HOSTILE, fleet};
use crate::support::tools::{installed, program, python, run};

/// Prints the text of each cell of a page, unless the cell has an element.
const CELLS: &str = r"
import html, re, sys
for cell in re.findall('<td>(.*?)</td>', open(sys.argv[1], encoding='utf-8').read()):
    print('markup' if '<' in cell else html.unescape(cell))
";

fn build(folder: &Path, file: &str) {
    let ran = rancher_gen(folder, &["render", file, "--only", "docs", "--out", "rendered"]);
    assert_eq!(ran.code, Some(0), "{file}: {}", ran.err);
    let mut mkdocs = program(installed("mkdocs/bin/python").to_str().unwrap());
    run(mkdocs.args(["-m", "mkdocs", "build", "--strict"]).current_dir(folder.join("rendered/mkdocs")));
}

#[test]
fn the_examples_and_a_large_pool_pass_a_strict_build() {
    for file in
        ["three-servers/topology", "web-aws/topology", "rancher-rke2/topology", "rancher-1-ha-aws/hardened"]
    {
        build(tempfile::tempdir().unwrap().path(), &format!("{}/examples/{file}.yaml", top().display()));
    }
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("t.yaml"), fleet(12)).unwrap();
    build(folder.path(), "t.yaml");
}

#[test]
fn the_title_of_a_service_stays_text() {
    let mut text =
        "name: club\nnodes: {app: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2}}}\nservices:\n"
            .to_owned();
    for (number, title) in HOSTILE.iter().enumerate() {
        writeln!(text, "  s{number}: {{image: 'web:1.0.0', title: {}}}", serde_json::json!(title)).unwrap();
    }
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("t.yaml"), text).unwrap();
    build(folder.path(), "t.yaml");
    let cells = run(python()
        .args(["-X", "utf8", "-c", CELLS])
        .arg(folder.path().join("rendered/mkdocs/site/index.html")));
    for title in HOSTILE {
        assert!(cells.lines().any(|cell| cell == title), "{title} is not in:\n{cells}");
    }
}
