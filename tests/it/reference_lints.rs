//! Writes the pages of the built-in lints.

use std::fmt::Write as _;

use rancher_gen::explain::markdown;
use rancher_topology::lint::Family;
use rancher_topology::validate::sets;

/// Returns the Markdown page `lints.md`: a table of all lints, with links to the pages of [`family_pages`].
pub(crate) fn page() -> String {
    let mut out = String::from(
        "# Findings\n\nThe checks that `rancher-gen validate` runs. `rancher-gen explain ID` describes one in the \
         terminal.\n\nAn **error** means that the cluster would not work, lose data, leak something or get a false answer, \
         and nothing is rendered. A **warning** is about an outage, a loud failure, or a risk that the file asks for. A **note** is information. To accept a finding, add `allow: {ID: the reason}` to the \
         item concerned, or at the top level for the whole topology.\n\n| id | severity | family | problem |\n\
         | --- | --- | --- | --- |\n",
    );
    for (path, _, family) in families() {
        for lint in family.lints {
            let (id, summary) = (lint.id, lint.summary.replace('|', "\\|"));
            // Reports link to this anchor: see `report/lint_page.rs`.
            let link = format!("<a id=\"{id}\"></a>[{id}]({path}#{id})");
            let _ = writeln!(out, "| {link} | {} | {} | {summary} |", lint.severity, family.name);
        }
    }
    out
}

/// Returns a Markdown page for each family of lints, with its path relative to `lints.md`.
pub(crate) fn family_pages() -> Vec<(String, String)> {
    let page = |(path, about, family): (String, &str, &Family)| {
        let mut out = format!(
            "# Findings: {}\n\n**Applies to:** {about}\n\n\
             The examples are fragments of a small cluster that has no other findings. [All findings](../lints.md)\n",
            family.name
        );
        for lint in family.lints {
            let _ = write!(out, "\n## {}\n\n{}", lint.id, markdown(lint));
        }
        (path, out)
    };
    families().map(page).collect()
}

/// Returns each family with the path of its page, and the clusters that it applies to.
fn families() -> impl Iterator<Item = (String, &'static str, &'static Family)> {
    sets().flat_map(|set| {
        set.families.iter().map(move |family| {
            let name = family.name.to_lowercase();
            let words = name
                .split(|c: char| !c.is_ascii_alphanumeric())
                .filter(|word| !["", set.name].contains(word));
            (format!("lints/{}-{}.md", set.name, words.collect::<Vec<_>>().join("-")), set.about, family)
        })
    })
}
