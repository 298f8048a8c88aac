//! Paths inside a rendered tree.

use std::borrow::Borrow;
use std::fmt;
use std::str::FromStr;

use thiserror::Error;

/// A relative path with `/` as separator. It cannot point outside the tree or into `.rancher-gen`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TreePath(String);

/// The error for a string that is not a valid [`TreePath`].
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("`{}` is not a valid path for a rendered file", .0.escape_debug())]
pub struct InvalidPath(String);

impl TreePath {
    /// The path as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the parent folders, innermost first.
    pub(crate) fn ancestors(&self) -> impl Iterator<Item = &str> {
        let mut rest = self.0.as_str();
        std::iter::from_fn(move || {
            rest = rest.rsplit_once('/')?.0;
            Some(rest)
        })
    }
}

impl FromStr for TreePath {
    type Err = InvalidPath;

    fn from_str(text: &str) -> Result<Self, InvalidPath> {
        let part = |part: &str| {
            !part.is_empty()
                && part != "."
                && part != ".."
                && part.len() <= 255
                && !part.contains(|c: char| c.is_control() || c == '\\')
        };
        let own = text.split('/').next() == Some(super::OWN_FOLDER);
        if text.split('/').all(part) && !own {
            Ok(Self(text.to_owned()))
        } else {
            Err(InvalidPath(text.to_owned()))
        }
    }
}

impl fmt::Display for TreePath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

impl Borrow<str> for TreePath {
    fn borrow(&self) -> &str {
        &self.0
    }
}

/// Splits `nodes/NODE/FILE` into node and file.
pub(crate) fn node_and_file(path: &str) -> Option<(&str, &str)> {
    path.strip_prefix("nodes/")?.split_once('/')
}

#[cfg(test)]
mod tests {
    use super::TreePath;

    #[test]
    fn paths_cannot_escape_the_tree() {
        for text in
            ["", "/etc", "a//b", "a/../b", "..", "./a", "a/", "a\0", "a\nb", "a\\b", ".rancher-gen/lock"]
        {
            assert!(text.parse::<TreePath>().is_err(), "{text:?}");
        }
        let path: TreePath = "a/b/c".parse().unwrap();
        assert_eq!(path.ancestors().collect::<Vec<_>>(), ["a/b", "a"]);
    }
}
