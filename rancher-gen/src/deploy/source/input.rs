//! The input of one `docker build`: the key `build`, with the commit and the values of its secrets.
//!
//! Secrets reach only the environment of Docker's client. They and the caches are in no digest.

use std::collections::BTreeMap;
use std::path::Path;

use rancher_topology::topology::Build;

use super::commit;
use crate::answers::failure::words::listed;
use crate::deploy::build_context;
use crate::deploy::secrets::Secrets;
use crate::deploy::secrets::mask::Mask;

pub(super) struct Input<'a> {
    pub(super) spec: &'a Build,
    pub(super) platform: &'a str,
    /// The folder in which the context starts.
    pub(super) folder: &'a Path,
    pub(super) commit: Option<String>,
    /// The arguments, with the commit filled in.
    pub(super) args: BTreeMap<String, String>,
    secrets: &'a Secrets,
}

impl<'a> Input<'a> {
    pub(super) fn new(
        spec: &'a Build,
        platform: &'a str,
        folder: &'a Path,
        secrets: &'a Secrets,
    ) -> Result<Self, String> {
        let commit = commit::of(spec, folder);
        if commit.is_none() && spec.needs_commit() {
            return Err(format!(
                "`args` has `${{{{ commit }}}}`, and Git knows no commit in {}\n\
                 Deploy from a Git checkout, or remove the argument. To see the cause, run there: git rev-parse HEAD",
                folder.join(&spec.context).display()
            ));
        }
        let args = spec.args_at(commit.as_deref().unwrap_or_default());
        Ok(Self { spec, platform, folder, commit, args, secrets })
    }

    /// Returns `None` for a URL, and if a file cannot be read.
    pub(super) fn digest(&self) -> Option<String> {
        build_context::digest(self.spec, &self.args, self.platform, self.folder).ok().flatten()
    }

    /// Returns the value of each secret by its id.
    pub(super) fn secret_values(&self) -> Result<BTreeMap<&str, &str>, String> {
        let (mut values, mut missing) = (BTreeMap::new(), Vec::new());
        for (id, secret) in &self.spec.secrets {
            match self.secrets.value(secret) {
                Some(value) if !value.is_empty() => drop(values.insert(id.as_str(), value)),
                _ => missing.push(secret.as_str()),
            }
        }
        if missing.is_empty() {
            return Ok(values);
        }
        Err(format!(
            "it needs a value for {}\nThe nodes do not keep the secrets of a build, so name their file again: --secrets FILE",
            listed(&missing)
        ))
    }

    /// Returns the mask for Docker's output, because a Dockerfile can print its secrets.
    pub(super) fn mask(&self) -> Result<Mask, String> {
        Mask::of(self.spec.secrets.values().filter_map(|secret| self.secrets.value(secret)))
            .map_err(|error| format!("the secrets of the build cannot be masked: {error}"))
    }
}
