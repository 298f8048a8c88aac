//! Resolves configuration files, and checks their paths, contents and conflicts with other mounts.

use std::sync::Arc;

use super::Resolver;
use crate::diagnostic::{Diagnostic, Edit, Span};
use crate::document::{self, Spanned};
use crate::scalar::{FileMode, FileOwner, Mount};
use crate::topology::files::is_windows_script;
use crate::topology::{ConfigFile, Known, contains};

impl Resolver<'_> {
    pub(super) fn files(&mut self, spec: &document::Service) -> Vec<ConfigFile> {
        let mut files: Vec<ConfigFile> = Vec::new();
        for (position, file) in spec.files.iter().enumerate() {
            if !self.check_path(&file.path) {
                continue;
            }
            self.check_mounts(&file.path, spec, position);
            let Some((text, source, span)) = self.contents(file) else { continue };
            files.push(ConfigFile {
                path: file.path.value.clone(),
                text,
                archive: None,
                secrets: std::collections::BTreeSet::new(),
                outline: None,
                is_outside: source.as_ref().is_some_and(|path| path.starts_with('/')),
                source,
                mode: Known::or(
                    file.mode,
                    || FileMode::READABLE,
                    if spec.is_container() {
                        "any user in the container may need to read the file"
                    } else {
                        "the user of the process may need to read the file"
                    },
                ),
                owner: self.owner(file.owner.as_ref(), spec),
                span,
            });
        }
        files
    }

    pub(super) fn owner(
        &mut self,
        owner: Option<&Spanned<FileOwner>>,
        spec: &document::Service,
    ) -> Known<FileOwner> {
        let stated = owner.map(|owner| owner.value.clone());
        if !spec.is_container() {
            return Known::or(stated, FileOwner::default, "the process does not write to the file");
        }
        if let Some((name, span)) = owner.and_then(|owner| Some((owner.name()?, owner.span))) {
            let message =
                format!("the owner must be a numeric id: the name `{name}` is only defined inside the image");
            self.error(Diagnostic::error("wrong-value", message, span).help(format!(
                "write the number that `docker run --rm --entrypoint id IMAGE {name}` prints, as in `owner: 999`"
            )));
        }
        Known::or(stated, FileOwner::default, "containers do not write to the file")
    }

    /// Returns whether a file can be mounted at `path`, and reports an error if not.
    pub(super) fn check_path(&mut self, path: &Spanned<String>) -> bool {
        let is_part = |part: &str| !matches!(part, "" | "." | "..") && part.len() <= 255;
        let is_good = |path: &str| {
            path.strip_prefix('/').is_some_and(|rest| rest.split('/').all(is_part))
                && !path.contains(|c: char| c.is_control() || matches!(c, ':' | '\\'))
        };
        if is_good(path) {
            return true;
        }
        let message = format!("`{}` is not a valid file path", path.escape_debug());
        let error = Diagnostic::error("file-path", message, path.span);
        // `etc//nginx.conf` and `./nginx.conf` are safe to normalise. A path with `..` is not.
        let parts: Vec<&str> = path.split('/').filter(|part| !matches!(*part, "" | ".")).collect();
        let whole = format!("/{}", parts.join("/"));
        self.error(if is_good(&whole) && parts.len() > 1 && !path.ends_with('/') {
            error
                .why("a file is mounted or installed at an absolute path")
                .help(format!("write `{whole}`"))
                .suggest(vec![Edit::replace(path.span, whole)])
        } else {
            error
                .why(
                    "the path must start with `/`, end in a name, and contain no `..`, colon or \
                     backslash",
                )
                .help("write an absolute path: `/etc/nginx/nginx.conf`")
        });
        false
    }

    /// Rejects a file that collides with another mount or is inside a read-only volume.
    pub(super) fn check_mounts(&mut self, path: &Spanned<String>, spec: &document::Service, position: usize) {
        let mut earlier = spec.files.iter().take(position).map(|file| &file.path);
        let clash = earlier.find(|other| contains(other, path) || contains(path, other));
        if let Some(other) = clash {
            let is_same = other.value == path.value;
            let message = if is_same {
                format!("two files have the path `{}`", path.value)
            } else {
                format!("`{}` and `{}` cannot both be files", other.value, path.value)
            };
            let help = "remove one of them, or correct its path";
            return self.error(mounted_twice(message, path.span, other.span, help));
        }
        if let Some(tmpfs) = spec.tmpfs.iter().find(|tmpfs| tmpfs.starts_with(&format!("{}/", path.value))) {
            let message = format!("a tmpfs is mounted inside `{}`, which is read-only", path.value);
            return self.error(mounted_twice(
                message,
                path.span,
                tmpfs.span,
                "give one of them another path",
            ));
        }
        for volume in &spec.volumes {
            let target = Mount::of(volume).map_or_default(|mount| mount.target).trim_end_matches('/');
            if contains(path, target) {
                let message = format!("a volume is mounted at the path of the file `{}`", path.value);
                let help = "remove the volume or the file";
                return self.error(mounted_twice(message, path.span, volume.span, help));
            }
            if crate::topology::is_read_only(volume) && contains(target, path) {
                let message = format!("`{}` is inside a read-only volume", path.value);
                let writable = crate::topology::made_writable(volume);
                let help = format!("mount the folder without `:ro`: `{writable}`");
                let error = mounted_twice(message, path.span, volume.span, help);
                return self.error(error.suggest(vec![Edit::replace(volume.span, writable)]));
            }
        }
    }

    /// Returns the `text` or the `source` of a file, with its span.
    fn contents(
        &mut self,
        file: &Spanned<document::ConfigFile>,
    ) -> Option<(Option<Arc<str>>, Option<String>, Span)> {
        let error = |message: String, span| Diagnostic::error("file-contents", message, span);
        match (&file.text, &file.source) {
            (Some(text), None) => {
                if text.contains('\0') {
                    self.error(
                        error(
                            format!("the text of `{}` contains a NUL character", file.path.value),
                            text.span,
                        )
                        .help("remove the character; in double quotes it is written `\\0`"),
                    );
                } else if is_windows_script(text.as_bytes()) {
                    self.error(
                        error(
                            format!("the script `{}` has Windows line endings", file.path.value),
                            text.span,
                        )
                        .why("Linux would look for a program whose name ends in a carriage return")
                        .help("write `\\n` and not `\\r\\n` at the end of each line"),
                    );
                }
                Some((Some(Arc::from(text.as_str())), None, text.span))
            }
            (None, Some(source)) if source.trim().is_empty() || source.contains('\0') => {
                self.error(
                    error("`source` is not a file path".to_owned(), source.span)
                        .help("write a path relative to the topology file: `source: nginx.conf`"),
                );
                None
            }
            (None, Some(source)) => Some((None, Some(source.value.clone()), source.span)),
            (Some(text), Some(source)) => {
                self.error(
                    error(format!("`{}` has both `text` and `source`", file.path.value), source.span)
                        .also(text.span, "`text` is set here")
                        .help("keep either `text` or `source`"),
                );
                None
            }
            (None, None) => {
                self.error(
                    error(format!("`{}` has no contents", file.path.value), file.path.span).help(
                        "set `text` to the contents, or `source` to a path relative to the topology file",
                    ),
                );
                None
            }
        }
    }
}

fn mounted_twice(message: String, at: Span, other: Span, help: impl Into<String>) -> Diagnostic {
    Diagnostic::error("file-mount", message, at)
        .also(other, "the other mount")
        .why("Docker does not start the container")
        .help(help)
}
