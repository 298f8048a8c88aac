//! The page as `serve` shows it.

use rancher_topology::validate;
use serde_json::Value;

use super::{Page, Served};
use crate::output::map::{Health, Live};
use crate::output::{Selection, render_report};
use crate::template::Templates;

#[path = "../../../../../tests/support/markup.rs"]
#[allow(unreachable_pub, reason = "the integration tests share the file")]
mod markup;
use markup::{between, row, texts};

const SHOP: &str = include_str!("../../../../../examples/shop/topology.yaml");

const SITE: &str = "name: shop
nodes:
  app: {os: debian-13, engine: docker-29, hosts: {shop-1: 203.0.113.17}}
services:
  web: {image: 'example/shop:1.0.0', domain: shop.example.com, listen: 3000}
";

#[test]
fn only_an_instance_that_has_answered_is_healthy() {
    let (report, templates) = (validate(SHOP), Templates::embedded());
    let (mut served, mut live) = (Served::default(), Live::default());
    for (name, node, is_healthy, version) in
        [("web", "app-1", true, "1.0"), ("web", "app-2", false, "1.1"), ("haproxy", "app-1", true, "")]
    {
        let mut health = Health::default();
        (health.is_healthy, health.version) =
            (Some(is_healthy), (!version.is_empty()).then(|| version.to_owned()));
        live.instances.insert((name.to_owned(), node.to_owned()), health);
    }
    served.live = Some(live);
    let page = Page::served(&report, &templates).unwrap().html(Some(&served)).unwrap();
    let marks = |id: &str| between(row(&page, id), "<use href=\"#", "\"");
    assert_eq!(marks("service:web"), ["healthy", "unhealthy"]);
    assert_eq!(marks("load-balancer:proxy"), ["unknown", "unknown"]);
    assert_eq!(texts(&page, "status")[..2], ["3 of 4 unknown", "1 of 2 not healthy"]);
    assert_eq!(texts(&page, "version faint middle"), ["1.0", "1.1"]);
}

#[test]
fn the_mark_of_a_backup_shows_a_job_that_failed() {
    let (report, templates) = (validate(SHOP), Templates::embedded());
    let (mut served, mut live, mut health) = (Served::default(), Live::default(), Health::default());
    health.is_healthy = Some(false);
    live.instances.insert(("check-backup-db".to_owned(), "data".to_owned()), health);
    served.live = Some(live);
    let page = Page::served(&report, &templates).unwrap().html(Some(&served)).unwrap();
    assert_eq!(texts(row(&page, "service:db"), "backups red"), ["backup not healthy"]);
    assert_eq!(texts(row(&page, "service:redis"), "backups"), ["backup 0 3 * * *"]);
}

/// Returns the paths in the tab Files of `serve`, each with its text if the server shows it.
fn served_files(text: &str) -> Vec<(String, Option<String>)> {
    let (report, templates) = (validate(text), Templates::embedded());
    let page = Page::served(&report, &templates).unwrap();
    let ask = |question: &str| serde_json::from_str::<Value>(&page.json(question, None)).unwrap();
    let mut files = Vec::new();
    for block in
        ask("tab=files")["blocks"].as_array().unwrap().iter().filter(|block| block["form"] == "files")
    {
        for name in block["rows"].as_array().unwrap() {
            let path = format!("{}{}", block["heading"].as_str().unwrap(), name[0].as_str().unwrap());
            let answer = ask(&format!("file={path}"));
            assert_eq!(answer["title"], path);
            let first_block = &answer["blocks"][0];
            let listing = first_block["rows"][0][0].as_str().filter(|_| first_block["form"] == "listing");
            files.push((path, listing.map(str::to_owned)));
        }
    }
    files
}

#[test]
fn serve_opens_the_rendered_files_and_lists_those_of_the_nodes_first() {
    let rendered = render_report(&validate(SHOP), &Templates::embedded(), &Selection::default());
    let (tree, files) = (rendered.unwrap().unwrap().tree, served_files(SHOP));
    let mut folders: Vec<&str> = files.iter().map(|(path, _)| path.split('/').next().unwrap()).collect();
    folders.dedup();
    assert_eq!(folders, ["nodes", "docs"]);
    for (path, text) in &files {
        assert_eq!(text.as_deref(), Some(&*tree.get(path).unwrap().contents), "{path}");
    }
}

#[test]
fn serve_shows_no_file_with_the_value_of_a_secret() {
    const PASSWORD: &str = "Xq7vT2mZ9pLw";
    let container = "image: 'example/app:1.0.0', placement: app";
    let file = format!("files: {{/etc/app.conf: {{text: 'login {PASSWORD}'}}}}");
    for (settings, shown) in [
        (format!("{container}, {file}"), "compose.yaml"),
        (format!("run: /usr/bin/app, placement: app, {file}"), "compose.yaml"),
        (format!("{container}, environment: {{ENCRYPTION_KEY: {PASSWORD}}}"), "iptables/chains.v4"),
        (
            format!(
                "{container}, environment: {{DB_PASSWORD: {PASSWORD}}}, allow: {{literal-secret: only a test}}"
            ),
            "iptables/chains.v4",
        ),
    ] {
        let files = served_files(&format!("{SITE}  extra: {{{settings}}}\n"));
        for (path, text) in &files {
            assert!(!text.as_deref().unwrap_or_default().contains(PASSWORD), "{path} with {settings}");
        }
        let shown = format!("nodes/shop-1/{shown}");
        assert!(files.iter().any(|(path, text)| *path == shown && text.is_some()), "{settings}");
    }
}
