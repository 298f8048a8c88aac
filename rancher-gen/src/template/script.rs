//! Plain shell scripts among the templates.
//!
//! A script has no values, so it needs no Jinja. A line `. FOLDER/NAME.sh` stands for the text of that script,
//! and `. FOLDER/*` for all scripts below that folder, in the order of their paths.
//! Templates include the script `NAME.sh` as `NAME.sh.j2`.

use std::borrow::Cow;
use std::fmt::Write as _;

use super::files;

/// Returns the name under which a file is rendered or included.
pub(super) fn template_name(path: &str) -> Cow<'_, str> {
    if is_plain(path) { format!("{path}.j2").into() } else { path.into() }
}

/// Returns the text of a file as a template.
pub(super) fn template<'t>(path: &str, text: &'t str) -> Cow<'t, str> {
    if !is_plain(path) {
        return text.into();
    }
    let mut lines = String::new();
    for line in text.split_inclusive('\n') {
        let includes: Vec<String> =
            sourced(line).map(|(path, _)| format!("{{% include \"{path}.j2\" %}}\n")).collect();
        if includes.is_empty() {
            lines.push_str(line);
        } else {
            let _ = write!(lines, "{{% endraw %}}\n{}{{% raw %}}\n", includes.join("\n"));
        }
    }
    format!("{{% raw %}}\n{lines}{{% endraw %}}\n").into()
}

pub(super) fn is_plain(path: &str) -> bool {
    path.rsplit('.').next() == Some("sh")
}

/// Returns the scripts that a line reads. Other paths, such as absolute ones, are files of the node.
fn sourced(line: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    let pattern = line.strip_prefix(". ").map(str::trim_end);
    pattern.into_iter().flat_map(|pattern| {
        let folder = pattern.strip_suffix('*');
        files::templates().filter(move |(path, _)| {
            is_plain(path) && (pattern == *path || folder.is_some_and(|folder| path.starts_with(folder)))
        })
    })
}

/// Returns the functions of a built-in script that its replacement lacks. Other parts call them, and Bash would notice only on a node.
pub(super) fn missing_functions(template: &str, replacement: &str) -> Vec<&'static str> {
    let built_in = files::templates().find(|(path, _)| is_plain(path) && template_name(path) == template);
    let Some((_, text)) = built_in else { return Vec::new() };
    functions(text).filter(|name| functions(replacement).all(|defined| defined != *name)).collect()
}

fn functions(script: &str) -> impl Iterator<Item = &str> {
    let is_name = |word: &&str| {
        !word.is_empty() && word.chars().all(|sign| sign.is_ascii_alphanumeric() || sign == '_')
    };
    script.lines().filter_map(|line| Some(line.split_once("()")?.0.trim_end())).filter(is_name)
}
