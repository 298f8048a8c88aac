//! The links in all pages and messages resolve, and no output of a trial is left without its test.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::sync::PoisonError;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use crate::support::examples::top;
use crate::support::fixtures::readme::{PAGES, pages};
use crate::support::tree::on_disk;

#[test]
fn relative_links_and_anchors_resolve() {
    let _guard = PAGES.lock().unwrap_or_else(PoisonError::into_inner);
    let mut anchors_by_page = BTreeMap::new();
    let mut broken = Vec::new();
    for page in pages(&["README.md", "CONTRIBUTING.md", "CHANGELOG.md"], "docs") {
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
    for folder in ["rancher-topology/src", "rancher-gen/src", "templates/docs"] {
        let code: String = on_disk(&top().join(folder)).into_values().collect();
        let code = code.replace("{{ page.repository }}", "\"");
        let links: Vec<_> =
            code.split(['"', ')']).filter_map(|text| text.strip_prefix("/blob/main/")).collect();
        assert!(!links.is_empty(), "{folder}");
        for link in links {
            let (page, anchor) = link.split_once('#').expect(link);
            assert!(anchors(&fs::read_to_string(top().join(page)).expect(link)).contains(anchor), "{link}");
        }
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

/// Returns the `<a id>` anchors of a page, and the anchors that GitHub derives from its headings.
fn anchors(page: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut heading = String::new();
    for event in Parser::new_ext(page, Options::ENABLE_TABLES) {
        match event {
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(text) | Event::Code(text) => heading.push_str(&text),
            Event::End(TagEnd::Heading(_)) => {
                let mut slug = heading.to_lowercase().replace(' ', "-");
                slug.retain(|c| c.is_alphanumeric() || matches!(c, '-' | '_'));
                let mut anchor = slug.clone();
                let mut repeats = 0;
                while !found.insert(anchor) {
                    repeats += 1;
                    anchor = format!("{slug}-{repeats}");
                }
            }
            Event::Html(html) | Event::InlineHtml(html) => {
                let ids = html.split("<a id=\"").skip(1).filter_map(|rest| rest.split('"').next());
                found.extend(ids.map(str::to_owned));
            }
            _ => {}
        }
    }
    found
}
