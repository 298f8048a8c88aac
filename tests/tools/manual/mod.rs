//! MkDocs builds the manual as GitHub shows it.

use std::fs;
use std::sync::PoisonError;

use pulldown_cmark::{Event, Options, Parser, Tag};

use crate::support::examples::top;
use crate::support::fixtures::readme::{PAGES, anchors, pages};
use crate::support::tools::{installed, program, run};

/// The elements that MkDocs can overlook where GitHub finds them.
const ELEMENTS: [&str; 6] = ["<li>", "<ol", "<ul>", "<tr>", "<pre", "<code"];

#[test]
fn the_site_passes_a_strict_build_and_works_in_a_browser() {
    let _guard = PAGES.lock().unwrap_or_else(PoisonError::into_inner);
    let site = tempfile::tempdir().unwrap();
    run(program(installed("mkdocs/bin/python").to_str().unwrap())
        .args(["-B", "-m", "mkdocs", "build", "--strict", "-f", ".config/mkdocs/mkdocs.yml", "--site-dir"])
        .arg(site.path())
        .current_dir(top()));

    let mut problems = Vec::new();
    for page in pages(&[], "docs") {
        let name = page.strip_prefix(top().join("docs")).unwrap().with_extension("");
        let folder = if name.ends_with("README") { name.parent().unwrap() } else { &name };
        let text = fs::read_to_string(&page).unwrap();
        let built = fs::read_to_string(site.path().join(folder).join("index.html"));
        let found = differences(&text, &built.unwrap());
        problems.extend(found.iter().map(|difference| format!("{}: {difference}", page.display())));
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));

    run(program("node")
        .arg(top().join("tests/tools/manual/site.cjs"))
        .arg(site.path())
        .env("NODE_PATH", installed("browser/node_modules"))
        .env("CHROMIUM", program("chromium").get_program()));
}

/// Compares the anchors and the structure of a built page with those on GitHub.
fn differences(text: &str, built: &str) -> Vec<String> {
    let article = built.split_once("<article").unwrap().1.split_once("</article>").unwrap().0;
    let mut expected = Vec::new();
    for event in Parser::new_ext(text, Options::ENABLE_TABLES) {
        match event {
            Event::Start(Tag::Item) => expected.push("<li>"),
            Event::Start(Tag::List(Some(_))) => expected.push("<ol"),
            Event::Start(Tag::List(None)) => expected.push("<ul>"),
            Event::Start(Tag::TableHead | Tag::TableRow) => expected.push("<tr>"),
            Event::Start(Tag::CodeBlock(_)) => expected.extend(["<pre", "<code"]),
            Event::Code(_) => expected.push("<code"),
            _ => {}
        }
    }
    let counts = ELEMENTS.iter().filter_map(|element| {
        let on_github = expected.iter().filter(|one| *one == element).count();
        let on_site = article.matches(element).count();
        (on_github != on_site)
            .then(|| format!("{on_github} `{element}` on GitHub, but {on_site} on the site"))
    });
    let missing = anchors(text).into_iter().filter(|anchor| !article.contains(&format!(" id=\"{anchor}\"")));
    counts.chain(missing.map(|anchor| format!("the site lacks #{anchor}"))).collect()
}
