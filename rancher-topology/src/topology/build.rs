//! Images that are built from source.

use std::collections::BTreeMap;

use super::Service;
use crate::provider::arn::ecr_repository;
use crate::scalar::Name;

/// The input of `docker build` for a service's image. Services with equal values share one build.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Build {
    /// A folder, relative to that of the topology file, or a URL.
    pub context: String,
    /// The Dockerfile, relative to the context.
    pub dockerfile: String,
    /// The stage of the Dockerfile. `None` means the last one.
    pub target: Option<String>,
    /// The values for `ARG`, as written. [`Build::args_at`] fills in the commit.
    pub args: BTreeMap<String, String>,
    /// The secrets, by their ids in the Dockerfile.
    pub secrets: BTreeMap<String, Name>,
    /// The values for `--cache-from`.
    pub cache_from: Vec<String>,
    /// The values for `--cache-to`.
    pub cache_to: Vec<String>,
}

impl Build {
    /// Returns whether a context is a URL, which Docker fetches.
    #[must_use]
    pub fn is_url(context: &str) -> bool {
        context.contains("://") || context.starts_with("git@")
    }

    /// Returns whether an argument has `${{ commit }}`.
    #[must_use]
    pub fn needs_commit(&self) -> bool {
        self.args.values().any(|value| with_commit(value, "") != *value)
    }

    /// Returns the values for `ARG` in a build of a Git commit.
    #[must_use]
    pub fn args_at(&self, commit: &str) -> BTreeMap<String, String> {
        let mut args = self.args.clone();
        for value in args.values_mut() {
            *value = with_commit(value, commit);
        }
        args
    }
}

/// Replaces each `${{ commit }}` in the value of an argument. Other references stay.
pub(crate) fn with_commit(value: &str, commit: &str) -> String {
    let mut parts = value.split("${{");
    let mut filled = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.split_once("}}") {
            Some((word, rest)) if word.trim() == "commit" => filled.extend([commit, rest]),
            _ => filled.extend(["${{", part]),
        }
    }
    filled
}

impl Service {
    /// Returns the ARN of the repository in ECR to which a deployment pushes the image.
    #[must_use]
    pub fn pushed_repository(&self) -> Option<String> {
        self.build().and_then(|_| Some(ecr_repository(self.image()?)?.1))
    }

    /// Returns whether the image is built from source, and reaches the nodes without a registry.
    #[must_use]
    pub fn is_sent_directly(&self) -> bool {
        self.build().is_some() && self.image_reference().is_some_and(|image| image.path() == image.repository)
    }
}
