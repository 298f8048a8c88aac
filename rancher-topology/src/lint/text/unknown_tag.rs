//! A YAML tag of another tool.

use std::collections::BTreeMap;

use crate::diagnostic::{Edit, Severity};
use crate::document::{Document, Environment};
use crate::fix::word;
use crate::lint::{Findings, Found, Lint};
use crate::resolve::secret;

pub(super) const LINT: Lint = Lint {
    id: "unknown-tag",
    severity: Severity::Error,
    summary: "A value has a YAML tag that means nothing here.",
    reason: "Other tools use tags such as `!secret`, `!vault`, `!include` and `!env` to fetch a value. A topology file \
             ignores the tag, so the text after it becomes the value. The tags of YAML's core schema, such as \
             `!!str`, are accepted.",
    source: "YAML 1.2.2, \"Node Tags\".",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, environment: {DB_URL: !secret DB_URL}}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, environment: {DB_URL: {secret: DB_URL}}}
",
    found: Found::Parts(check),
    ..Lint::DEFAULTS
};

fn check(document: &Document, findings: &mut Findings) {
    if document.tags.is_empty() {
        return;
    }
    // The texts of variables and files, by the offset of their end.
    let (mut variables, mut files) = (BTreeMap::new(), BTreeMap::new());
    for service in document.services.values() {
        for value in service.environment.values() {
            if let Environment::Literal(text) = &value.value {
                variables.insert(value.span.end, text);
            }
        }
        // Only the short form, `PATH: TEXT`, can take a mapping in place of the text.
        let short = service.files.iter().filter(|file| file.span.start == file.path.span.start);
        let texts = short
            .filter_map(|file| file.text.as_ref().filter(|_| file.mode.is_none() && file.owner.is_none()));
        files.extend(texts.map(|text| (text.span.end, &text.value)));
    }
    for tag in &document.tags {
        let name = tag.name.trim_start_matches('!').to_ascii_lowercase();
        let is_secret =
            ["secret", "vault", "env", "sops", "encrypted"].iter().any(|word| name.contains(word));
        let is_file = ["include", "file", "import"].iter().any(|word| name.contains(word));
        let text_in = |all: &BTreeMap<usize, &'_ String>| {
            let text = all.get(&tag.with_value?.end)?;
            (!text.is_empty() && !text.contains(char::is_whitespace)).then(|| (*text).clone())
        };
        let value = match (text_in(&variables), text_in(&files)) {
            (Some(text), _) if is_secret => Some(format!("{{secret: {}}}", secret::named_after(&text))),
            (_, Some(text)) if is_file => Some(format!("{{source: {}}}", word(&text))),
            _ => None,
        };
        let help = match &value {
            Some(value) => format!("write `{value}` in place of the tag and its text"),
            None if is_secret => {
                "set a variable to `{secret: NAME}`, or write `${{ secret NAME }}` within a text".to_owned()
            }
            None if is_file => "write the value itself; an entry of `files` can have a `source`".to_owned(),
            None => "remove the tag; if the `!` belongs to the text, put the whole text in quotes".to_owned(),
        };
        let message = format!("the YAML tag `{}` is ignored", tag.name.escape_debug());
        let finding =
            LINT.finding(message, tag.name.span).why("the text after the tag becomes the value").help(help);
        findings.push(match value.zip(tag.with_value) {
            Some((value, span)) => finding.suggest(vec![Edit::replace(span, format!(" {value}"))]),
            None => finding,
        });
    }
}
