//! Earlier texts and rendered folders in the `chosen` environment.

use std::path::{Path, PathBuf};

use crate::exit::Exit;
use crate::tree;
use rancher_topology::{Diagnostic, Topology, document};

use crate::error::Error;

/// Returns the option with a space before it, for the commands that a message proposes.
pub(crate) fn option(chosen: Option<&str>) -> String {
    chosen.map_or_default(|name| format!(" --environment {name}"))
}

/// Returns the environment in which to read an earlier version of the file. It can be older than the section `environments`.
pub(crate) fn of_earlier<'e>(text: &str, chosen: Option<&'e str>) -> Option<&'e str> {
    chosen.filter(|_| !document::environments(text).is_empty())
}

/// Loads the text that a node or a rendered folder has recorded.
pub(crate) fn load_earlier(text: &str, chosen: Option<&str>) -> Result<Topology, Vec<Diagnostic>> {
    rancher_topology::load_in(text, of_earlier(text, chosen))
}

/// Returns a text that rancher-gen 0.1 has recorded, with its defaults written out.
pub(crate) fn migrated(text: &str, chosen: Option<&str>) -> String {
    rancher_topology::migration::from_0_1(text, of_earlier(text, chosen))
}

/// Returns the rendered folder of commands that name none.
pub(crate) fn default_folder(chosen: Option<&str>) -> PathBuf {
    let top = PathBuf::from("rendered");
    match chosen {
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
pub(crate) fn check_folder(folder: &Path, chosen: Option<&str>) -> Result<(), Error> {
    if chosen.is_some() && is_unclaimed(folder) {
        let marker = folder.join(".rancher-gen/environment");
        let message = format!(
            "{} was rendered without an environment. Name the one that runs from it: echo NAME >{}",
            folder.display(),
            marker.display()
        );
        return Err(Error::said(Exit::Usage, message));
    }
    match tree::environment(folder)? {
        Some(owner) if Some(owner.as_str()) != chosen => {
            let message = format!("{} belongs to the environment {owner}", folder.display());
            let example = chosen.unwrap_or("other");
            Err(Error::said(Exit::Usage, message)
                .and(format!("each environment needs a folder of its own, such as rendered/{example}"))
                .and(concat!(
                    "to rename an environment, see ",
                    env!("CARGO_PKG_REPOSITORY"),
                    "/blob/main/docs/configuration/environments.md#environments-do-not-mix"
                )))
        }
        _ => Ok(()),
    }
}
