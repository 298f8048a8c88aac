//! The option `--environment`, which holds for the whole run, and the guard of rendered folders.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use rancher_gen::exit::Exit;
use rancher_gen::tree;
use rancher_topology::{Diagnostic, Topology, document};

use super::Failure;

static CHOSEN: OnceLock<String> = OnceLock::new();

pub(super) fn choose(name: String) {
    CHOSEN.get_or_init(|| name);
}

pub(super) fn chosen() -> Option<&'static str> {
    CHOSEN.get().map(String::as_str)
}

/// Returns the option with a space before it, for the commands that a message proposes.
pub(super) fn option() -> String {
    chosen().map(|name| format!(" --environment {name}")).unwrap_or_default()
}

/// Returns the environment in which to read an earlier version of the file. It can be older than the section `environments`.
pub(super) fn of_earlier(text: &str) -> Option<&'static str> {
    chosen().filter(|_| !document::environments(text).is_empty())
}

/// Loads the text that a node or a rendered folder has recorded.
pub(super) fn load_earlier(text: &str) -> Result<Topology, Vec<Diagnostic>> {
    rancher_topology::load_in(text, of_earlier(text))
}

/// Returns the rendered folder of commands that name none.
pub(super) fn default_folder() -> PathBuf {
    let top = PathBuf::from("rendered");
    match chosen() {
        Some(_) if is_unclaimed(&top) => top,
        Some(name) if tree::environment(&top).ok().flatten().as_deref() != Some(name) => top.join(name),
        _ => top,
    }
}

/// Returns true for a folder that was rendered before the file had environments. It can hold the state of any of them.
fn is_unclaimed(folder: &Path) -> bool {
    folder.join(".rancher-gen").is_dir() && matches!(tree::environment(folder), Ok(None))
}

/// Refuses a folder that was rendered for another environment. Its Terraform state and its settings belong to that one.
pub(super) fn check_folder(folder: &Path) -> Result<(), Failure> {
    if chosen().is_some() && is_unclaimed(folder) {
        let marker = folder.join(".rancher-gen/environment");
        let message = format!(
            "{} was rendered without an environment. Name the one that runs from it: echo NAME >{}",
            folder.display(),
            marker.display()
        );
        return Err(Failure::said(Exit::Usage, message));
    }
    match tree::environment(folder)? {
        Some(owner) if Some(owner.as_str()) != chosen() => {
            let message = format!("{} belongs to the environment {owner}", folder.display());
            let example = chosen().unwrap_or("other");
            Err(Failure::said(Exit::Usage, message)
                .and(format!("each environment needs a folder of its own, such as rendered/{example}"))
                .and("to rename an environment, see docs/environments.md"))
        }
        _ => Ok(()),
    }
}
