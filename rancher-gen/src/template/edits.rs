//! Carries the edits in a user's copy of an older script over to the built-in scripts.
//!
//! The parts of a script call each other, so an older part cannot replace a present one as a whole. Its unedited items
//! are left out. An edited function replaces the built-in one wherever that is now, unless the built-in one has changed too.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use super::items::{Item, digest, is_in_name, items};
use super::released::{Released, Row};
use super::{files, script};

/// It gets the items that belong to no other part.
const INSTALLER: &str = "install/install.sh";

/// Additions come before the first of these lines, after which a program can start.
const STARTS: [&str; 2] = [". node/main.sh", "if [ \"${BASH_SOURCE[0]}\" = \"$0\" ]"];

/// The built-in scripts by their paths, with the edits so far.
pub(super) struct Scripts(BTreeMap<&'static str, Cow<'static, str>>);

/// A user's copy of a script.
pub(super) struct OldCopy<'t> {
    /// The path without `.j2`.
    path: &'t str,
    items: Vec<Item<'t>>,
    /// The release whose script it resembles most.
    release: char,
    /// The items of the script in that release.
    original: Vec<Row>,
}

impl<'t> OldCopy<'t> {
    /// Returns `None` for a copy of the present script, which replaces it as a whole.
    pub(super) fn of(released: &Released, template: &'t str, text: &'t str) -> Option<Self> {
        let path = template.trim_end_matches(".j2");
        let own_items = items(text);
        let own_digests = digests(&own_items);
        // More common items count first, and then fewer missing ones.
        let likeness = |known: &BTreeSet<String>| {
            let common = known.intersection(&own_digests).count();
            (common, if common == 0 { 0 } else { usize::MAX - known.len() })
        };
        let mut best = None;
        for release in Released::RELEASES {
            let original = released.items(template, release);
            let score = likeness(&original.iter().map(|row| row.digest.to_owned()).collect());
            if !original.is_empty() && best.as_ref().is_none_or(|(known, _, _)| score >= *known) {
                best = Some((score, release, original));
            }
        }
        let (score, release, original) = best?;
        if built_in(path).is_some_and(|present| likeness(&digests(&items(present))) >= score) {
            return None;
        }
        Some(Self { path, items: own_items, release, original })
    }

    fn is_original(&self, item: &Item<'_>) -> bool {
        let digest = digest(item.text);
        self.original.iter().any(|row| row.digest == digest)
    }
}

fn digests(items: &[Item<'_>]) -> BTreeSet<String> {
    items.iter().map(|item| digest(item.text)).collect()
}

fn built_in(path: &str) -> Option<&'static str> {
    files::templates().find(|(known, _)| *known == path).map(|(_, text)| text)
}

impl Scripts {
    pub(super) fn built_in() -> Self {
        let scripts = files::templates().filter(|(path, _)| script::is_plain(path));
        Self(scripts.map(|(path, text)| (path, Cow::Borrowed(text))).collect())
    }

    pub(super) fn edited(self) -> impl Iterator<Item = (&'static str, String)> {
        self.0.into_iter().filter_map(|(path, text)| match text {
            Cow::Owned(text) => Some((path, text)),
            Cow::Borrowed(_) => None,
        })
    }

    /// Returns a sentence for each edit that does not fit the present scripts.
    pub(super) fn apply(&mut self, released: &Released, copy: &OldCopy<'_>) -> Vec<String> {
        let present = definitions(copy.path);
        let former = former_definitions(released, copy);
        let last_original = copy.items.iter().rposition(|item| copy.is_original(item) && !item.is_comment());
        let (mut problems, mut additions, mut homes) = (Vec::new(), Vec::new(), BTreeSet::new());
        for (position, item) in copy.items.iter().enumerate() {
            if copy.is_original(item) {
                continue;
            }
            if let Some(name) = item.name
                && let Some((path, built_in)) = present.get(name)
            {
                if former.get(name).is_some_and(|former| *former == digest(built_in)) {
                    self.replace(path, built_in, item.text);
                    homes.insert(*path);
                } else {
                    problems.push(format!("`{name}` has changed, and is in {path}"));
                }
            } else if item.name.is_some() || stands_alone(item) || Some(position) > last_original {
                additions.push(item.text);
            } else {
                let line = item.text.lines().next().unwrap_or_default();
                problems.push(format!("the place for the line `{line}` is unknown"));
            }
            if !item.is_comment() {
                let words: BTreeSet<&str> = item.text.split(|character| !is_in_name(character)).collect();
                let removed = words.iter().filter(|word| is_removed(word, item, &former, &present));
                problems.extend(removed.map(|name| format!("`{name}` no longer exists")));
            }
        }
        // A new function goes beside each edited one, because a program can have only some of these parts.
        if homes.is_empty() {
            let neighbour = || copy.original.iter().find_map(|row| Some(present.get(row.name?)?.0));
            let same_path = self.0.get_key_value(copy.path).map(|(path, _)| *path);
            homes.insert(same_path.or_else(neighbour).unwrap_or(INSTALLER));
        }
        if !additions.is_empty() {
            for home in homes {
                self.append(home, &additions.join("\n"));
            }
        }
        problems.iter().map(|problem| format!("since 0.1.{}, {problem}", copy.release)).collect()
    }

    fn replace(&mut self, path: &str, old: &str, new: &str) {
        if let Some(text) = self.0.get_mut(path) {
            *text = format!("\n{text}").replacen(&format!("\n{old}"), &format!("\n{new}"), 1)[1..]
                .to_owned()
                .into();
        }
    }

    fn append(&mut self, path: &str, lines: &str) {
        if let Some(text) = self.0.get_mut(path) {
            let position = STARTS.iter().find_map(|start| text.find(start)).unwrap_or(text.len());
            text.to_mut().insert_str(position, &format!("\n{lines}\n"));
        }
    }
}

/// Returns whether a line means the same in any place. An arm of `case`, for example, does not.
fn stands_alone(item: &Item<'_>) -> bool {
    ["#", ". ", "source ", "export "].iter().any(|start| item.text.starts_with(start))
}

/// A function with a plain name, such as `files`, can be a word of a message, so only its own definition counts as a use.
fn is_removed(word: &str, item: &Item<'_>, former: &BTreeMap<&str, &str>, present: &Definitions) -> bool {
    let is_distinct = word.contains('_') || !word.contains(char::is_lowercase) || item.name == Some(word);
    is_distinct && former.contains_key(word) && !present.contains_key(word)
}

/// The path and the text of each function and variable, by its name.
type Definitions = BTreeMap<&'static str, (&'static str, &'static str)>;

/// Returns the path of the program that a script is a part of. Other programs can have other functions with the same names.
fn program_of(path: &str) -> &str {
    match path.split('/').next() {
        Some("install" | "node") => INSTALLER,
        Some("backup") => "backup/backup.sh",
        Some("alerts") => "alerts/watch.sh",
        _ => path,
    }
}

fn definitions(path: &str) -> Definitions {
    let mut definitions = Definitions::new();
    for (part, text) in script::parts(program_of(path)) {
        definitions.extend(items(text).iter().filter_map(|item| Some((item.name?, (part, item.text)))));
    }
    definitions
}

/// Returns the digest of each function and variable that the program had in the release of a copy.
fn former_definitions(released: &Released, copy: &OldCopy<'_>) -> BTreeMap<&'static str, &'static str> {
    let mut former = BTreeMap::new();
    for template in released.templates() {
        if program_of(template.trim_end_matches(".j2")) == program_of(copy.path) {
            let rows = released.items(template, copy.release);
            former.extend(rows.iter().filter_map(|row| Some((row.name?, row.digest))));
        }
    }
    former
}
