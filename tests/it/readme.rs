//! The links in all pages and messages resolve, and no output of a trial is left without its test.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::sync::PoisonError;

use pulldown_cmark::{Event, Options, Parser, Tag};

use crate::support::examples::top;
use crate::support::fixtures::readme::{PAGES, anchors, pages, printed_links};
use crate::support::tree::on_disk;

#[test]
fn relative_links_and_anchors_resolve() {
    let _guard = PAGES.lock().unwrap_or_else(PoisonError::into_inner);
    let mut anchors_by_page = BTreeMap::new();
    let mut broken = Vec::new();
    let mut checked = pages(&["README.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md"], "docs");
    let examples = top().join("examples").read_dir().unwrap();
    checked
        .extend(examples.map(|entry| entry.unwrap().path().join("README.md")).filter(|page| page.exists()));
    for page in checked {
        for link in relative_links(&fs::read_to_string(&page).unwrap()) {
            let (path, anchor) = link.split_once('#').unwrap_or((link.as_str(), ""));
            let target = if path.is_empty() { page.clone() } else { page.parent().unwrap().join(path) };
            let resolves = if anchor.is_empty() {
                target.exists()
            } else {
                anchors_by_page
                    .entry(target.clone())
                    .or_insert_with(|| anchors(&fs::read_to_string(&target).unwrap_or_default()))
                    .contains(anchor)
            };
            if !resolves {
                broken.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
}

#[test]
fn messages_link_to_sections_of_the_manual() {
    let _guard = PAGES.lock().unwrap_or_else(PoisonError::into_inner);
    for folder in ["rancher-topology/src", "rancher-gen/src", "templates"] {
        let mut count = 0;
        for (file, code) in on_disk(&top().join(folder)) {
            for link in printed_links(&code) {
                count += 1;
                let (path, anchor) = link.split_once('#').expect(link);
                let page = fs::read_to_string(top().join(path)).expect(link);
                // `reference::` generates an anchor for each lint.
                assert!(anchor == "{id}" || anchors(&page).contains(anchor), "{file}: {link}");
            }
        }
        assert!(count > 0, "{folder}");
    }
}

#[test]
fn each_page_with_commands_for_nodes_has_a_trial() {
    let _guard = PAGES.lock().unwrap_or_else(PoisonError::into_inner);
    let tests = include_str!("../machines/trial/manual.rs");
    for page in pages(&[], "docs") {
        let name = page.strip_prefix(top().join("docs")).unwrap().display();
        let has_commands = fs::read_to_string(&page).unwrap().contains("\n```console trial\n");
        assert_eq!(has_commands, tests.contains(&format!("Page::open(\"{name}\")")), "{name}");
    }
}

#[test]
fn links_and_anchors_are_read_as_on_github() {
    let page = "# Why `a-b`?\n# Why a-b\n<a id=\"c\"></a> [d](d.md#e) [f](https://example.com) `[g](h)`\n";
    assert_eq!(anchors(page), BTreeSet::from(["why-a-b", "why-a-b-1", "c"].map(String::from)));
    assert_eq!(relative_links(page), ["d.md#e"]);
}

fn relative_links(page: &str) -> Vec<String> {
    let links = Parser::new_ext(page, Options::ENABLE_TABLES).filter_map(|event| match event {
        Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
            Some(dest_url.into_string())
        }
        _ => None,
    });
    links.filter(|link| !link.contains(':')).collect()
}
