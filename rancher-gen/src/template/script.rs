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

/// Returns whether a template is a plain script, or was one of the installer in a release.
pub(super) fn is_script(template: &str) -> bool {
    let path = template.trim_end_matches(".j2");
    let is_of_installer = path.starts_with("install/") || path.starts_with("node/");
    is_plain(path) && (is_of_installer || files::templates().any(|(known, _)| known == path))
}

/// Returns the shell text of a file, without the other scripts that it includes. Up to 0.1.2, all scripts were templates.
pub(super) fn own_text(path: &str, text: &str) -> Result<String, minijinja::Error> {
    if is_plain(path) {
        return Ok(text.to_owned());
    }
    let mut environment = super::environment();
    environment.set_loader(|_| Ok(Some(String::new())));
    environment.render_named_str(path, text, ())
}

/// Returns the path and the text of a built-in script, and of all scripts that it reads.
pub(super) fn parts(path: &str) -> Vec<(&'static str, &'static str)> {
    let Some((path, text)) = files::templates().find(|(known, _)| *known == path) else {
        return Vec::new();
    };
    let mut all = vec![(path, text)];
    all.extend(text.lines().flat_map(sourced).flat_map(|(part, _)| parts(part)));
    all
}
