//! MkDocs builds the manual as GitHub shows it, and the links that the releases print still open.

use std::collections::BTreeSet;
use std::fs;
use std::sync::PoisonError;

use pulldown_cmark::{Event, Options, Parser, Tag};

use crate::support::examples::top;
use crate::support::fixtures::readme::{MOVED, PAGES, anchors, pages, printed_links};
use crate::support::tools::{installed, program, run};

/// The pages that messages of 0.1.0 to 0.1.5 name without an address. A search cannot tell these from the rendered pages.
const NAMED_PAGES: [&str; 13] = [
    "aws",
    "aws-disks",
    "aws-existing-network",
    "aws-nodes",
    "environments",
    "getting-started",
    "jobs",
    "kubernetes-operation",
    "operation",
    "packets",
    "policy",
    "postgresql",
    "trial",
];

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
        if text.starts_with(MOVED) {
            assert!(built.is_err(), "the site has {}", page.display());
        } else {
            let found = differences(&text, &built.unwrap());
            problems.extend(found.iter().map(|difference| format!("{}: {difference}", page.display())));
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));

    run(program("node")
        .arg(top().join("tests/tools/manual/site.cjs"))
        .arg(site.path())
        .env("NODE_PATH", installed("browser/node_modules"))
        .env("CHROMIUM", program("chromium").get_program()));
}

#[test]
fn the_links_that_the_releases_print_still_open() {
    let _guard = PAGES.lock().unwrap_or_else(PoisonError::into_inner);
    let released = top().join("tests/released");
    let folders = released.read_dir().unwrap().map(|entry| entry.unwrap().path()).chain([released.clone()]);
    let mut links = BTreeSet::from(NAMED_PAGES.map(|name| format!("docs/{name}.md")));
    for commit in folders.filter_map(|folder| fs::read_to_string(folder.join("COMMIT")).ok()) {
        let grep = |pattern: &str, paths: &[&str]| {
            let arguments = ["grep", "-hoE", pattern, commit.trim(), "--"];
            run(program("git").args(arguments).args(paths).current_dir(top()))
        };
        let code = grep("/blob/main/docs/.*", &["rancher-gen/src", "rancher-topology/src", "templates"]);
        links.extend(printed_links(&code).filter(|link| !link.ends_with("{id}")).map(str::to_owned));
        // Reports link to the row of each lint.
        let ids = grep(r"#[a-z0-9-]+\) \| (error|warning|note) ", &["docs/lints.md"]);
        links.extend(ids.lines().map(|id| format!("docs/lints.md{}", id.split_once(')').unwrap().0)));
    }
    assert!(links.contains("docs/aws.md#apply") && links.contains("docs/lints.md#yaml-syntax"));

    let lints = anchors(&fs::read_to_string(top().join("docs/lints.md")).unwrap());
    links.retain(|link| match link.split_once('#') {
        Some(("docs/lints.md", id)) => !lints.contains(id),
        Some((path, anchor)) => {
            !fs::read_to_string(top().join(path)).is_ok_and(|page| anchors(&page).contains(anchor))
        }
        None => !top().join(link).is_file(),
    });
    assert!(links.is_empty(), "a release prints these links, so they have to stay: {links:#?}");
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
