//! Chromium opens the map and the page. The scripts in this folder have the assertions.

mod serve;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::support::cli::rancher_gen;
use crate::support::edit::Edit as _;
use crate::support::examples::{renderable, top};
use crate::support::fixtures::map::{EXAMPLES, SITES, many};
use crate::support::tools;

fn script(name: &str, check: &str) -> Command {
    let mut node = tools::program("node");
    node.arg(top().join("tests/tools/page").join(name)).arg(check);
    node.env("NODE_PATH", tools::installed("browser/node_modules"));
    node.env("CHROMIUM", tools::program("chromium").get_program());
    node.env("RANCHER_GEN", env!("CARGO_BIN_EXE_rancher-gen"));
    node
}

/// Renders each file into `folder`, and runs a script on the pages.
fn visit(mut node: Command, files: impl IntoIterator<Item = PathBuf>, folder: &Path, options: &[&str]) {
    for (number, file) in files.into_iter().enumerate() {
        let file = renderable(&file, folder);
        let out = folder.join(number.to_string());
        let ran = rancher_gen(
            folder,
            &[&["render", file.to_str().unwrap(), "--out", out.to_str().unwrap()], options].concat(),
        );
        assert_eq!(ran.code, Some(0), "{}", ran.err);
        node.arg(file).arg(out);
    }
    tools::run(&mut node);
}

fn visit_texts(node: Command, texts: &[String]) {
    let folder = tempfile::tempdir().unwrap();
    let files = texts.iter().enumerate().map(|(number, text)| {
        let file = folder.path().join(format!("{number}.yaml"));
        fs::write(&file, text).unwrap();
        file
    });
    visit(node, files, folder.path(), &["--only", "docs"]);
}

#[test]
fn the_page_of_each_example_answers_like_the_commands() {
    let folder = tempfile::tempdir().unwrap();
    visit(script("rendered.cjs", "answers"), EXAMPLES.map(|file| top().join(file)), folder.path(), &[]);
}

#[test]
fn the_page_works_by_keyboard_on_a_phone_in_the_dark_and_on_paper() {
    let folder = tempfile::tempdir().unwrap();
    visit(
        script("rendered.cjs", "keyboard"),
        [top().join("examples/shop/topology.yaml")],
        folder.path(),
        &[],
    );
}

#[test]
fn the_search_and_the_question_find_a_domain() {
    visit_texts(script("rendered.cjs", "domains"), &[SITES.to_owned()]);
}

#[test]
fn a_phone_shows_the_names_the_arrows_and_the_whole_legend() {
    let folder = tempfile::tempdir().unwrap();
    let examples = ["rented-servers/topology.yaml", "shop/topology.yaml", "rancher-1-ha-aws/as-written.yaml"];
    let files = examples.map(|file| top().join("examples").join(file));
    visit(script("rendered.cjs", "phone"), files, folder.path(), &["--only", "docs"]);
}

#[test]
fn each_flow_of_rancher_1_can_be_followed() {
    let folder = tempfile::tempdir().unwrap();
    let files =
        ["as-written.yaml", "hardened.yaml"].map(|file| top().join("examples/rancher-1-ha-aws").join(file));
    visit(script("rendered.cjs", "flows"), files, folder.path(), &["--only", "docs"]);
}

#[test]
fn no_text_overlaps_with_many_nodes_many_services_or_long_names() {
    let long = many(1, 2, 3).edited("service-", &"W".repeat(40)).edited("pool-", &"m".repeat(40));
    visit_texts(
        script("rendered.cjs", "layout"),
        &[many(10, 5, 12), many(8, 3, 8), many(2, 25, 100), many(1, 1, 0), long],
    );
}

#[test]
fn the_text_of_users_stays_text() {
    let text = "</script><img src=x onerror=alert(1)> <!-- & &amp; \"'`a`]]> {{ x }} 日本";
    let quoted = serde_json::to_string(text).unwrap();
    let topology = format!(
        "name: t\ntitle: {quoted}\nnetwork: {{name: lan, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes: {{box: {{first-address: 10.0.1.10, os: debian-13, engine: docker-29, groups: own}}}}
security-groups: {{own: {{inbound: [{{port: 22, from: 192.0.2.0/24, purpose: {quoted}}}]}}}}
services: {{web: {{image: nginx, placement: box, allow: {{unpinned-image: {quoted}}}}}}}"
    );
    let mut node = script("rendered.cjs", "text");
    node.env("TEXT", text);
    visit_texts(node, &[topology]);
}
