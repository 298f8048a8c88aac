//! `definitions.list`, from which the installer reads the facts about a node's compose files.
//!
//! The facts come from the rendered text and never from the topology, because a user's template can add or change
//! containers. `templates/node/tables/definitions.sh` describes the columns.

use std::fmt::Write as _;

use rancher_topology::scalar::{Mount, Name};
use saphyr_parser::{Event, Parser};

use crate::tree::digest;

/// The name of the table in a node's folder.
pub(super) const FILE: &str = "installer/definitions.list";

/// The table of one node.
pub(super) struct Definitions {
    text: String,
}

impl Definitions {
    pub(super) fn new(topology: &Name) -> Self {
        Self { text: format!("-\ttopology\t{topology}\n") }
    }

    /// Adds the facts of a compose file. If they are not certain, it adds nothing, and the installer searches the text.
    pub(super) fn add(&mut self, file: &str, compose_text: &str) {
        let Some(facts) = read_facts(compose_text) else { return };
        let _ = writeln!(self.text, "{file}\tdigest\t{}", digest_without_comments(compose_text));
        for Fact { kind, value } in facts {
            let _ = writeln!(self.text, "{file}\t{kind}\t{value}");
        }
    }

    pub(super) fn into_text(self) -> String {
        self.text
    }
}

struct Fact {
    kind: &'static str,
    value: String,
}

/// A collection of YAML that the parser is in.
enum Level {
    Sequence,
    /// It has a key while the parser reads the value of that key.
    Mapping(Option<String>),
}

/// The installer keeps a compose file whose comments alone have changed, so these must not count.
fn digest_without_comments(compose_text: &str) -> String {
    let lines = compose_text.split_inclusive('\n').filter(|line| !line.trim_ascii_start().starts_with('#'));
    digest(lines.collect::<String>().as_bytes())
}

/// Returns `None` for invalid YAML, for aliases, and for a value that does not fit into the table.
fn read_facts(compose_text: &str) -> Option<Vec<Fact>> {
    let mut facts = Vec::new();
    let mut levels = Vec::new();
    for event in Parser::new_from_str(compose_text) {
        match event.ok()?.0 {
            Event::Alias(_) => return None,
            Event::MappingStart(..) => levels.push(Level::Mapping(None)),
            Event::SequenceStart(..) => levels.push(Level::Sequence),
            Event::MappingEnd | Event::SequenceEnd => {
                levels.pop();
                end_value(&mut levels);
            }
            Event::Scalar(text, ..) => {
                if let Some(Level::Mapping(key @ None)) = levels.last_mut() {
                    *key = Some(text.into_owned());
                } else {
                    facts.extend(facts_of_value(&levels, &text)?);
                    end_value(&mut levels);
                }
            }
            _ => {}
        }
    }
    if facts.iter().any(|fact| fact.value.contains(['\t', '\n'])) {
        return None;
    }
    Some(facts)
}

fn end_value(levels: &mut [Level]) {
    if let Some(Level::Mapping(key)) = levels.last_mut() {
        *key = None;
    }
}

/// Returns `None` for a mount in the long syntax.
fn facts_of_value(levels: &[Level], value: &str) -> Option<Vec<Fact>> {
    let path: Vec<&str> = levels
        .iter()
        .map(|level| match level {
            Level::Sequence => "-",
            Level::Mapping(key) => key.as_deref().unwrap_or_default(),
        })
        .collect();
    // Compose reads `$$` as one dollar sign.
    let fact = |kind, value: &str| Fact { kind, value: value.replace("$$", "$") };
    let facts = match path[..] {
        ["services", _, "container_name"] => vec![fact("container", value)],
        ["services", _, "image"] => vec![fact("image", value)],
        ["services", _, "logging", "driver"] => vec![fact("log-driver", value)],
        ["services", _, "volumes", "-"] => match Mount::of(value) {
            Some(Mount { source, is_read_only: false, .. }) => {
                vec![fact("mount", source), fact("writable", source)]
            }
            Some(Mount { source, is_read_only: true, .. }) => vec![fact("mount", source)],
            None => Vec::new(),
        },
        ["services", _, "volumes", "-", ..] => return None,
        _ => Vec::new(),
    };
    Some(facts)
}
