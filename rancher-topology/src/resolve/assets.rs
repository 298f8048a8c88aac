//! The key `assets`.

use super::Resolver;
use crate::diagnostic::Diagnostic;
use crate::topology::{Service, StartedBy, contains};

impl Resolver<'_> {
    /// Resolves the key after the products, because a product can add mounts. `process` refuses it for a host process.
    pub(super) fn assets(&mut self, services: &mut [Service]) {
        for (service, spec) in services.iter_mut().zip(self.document.services.values()) {
            if !service.is_container() {
                continue;
            }
            for entry in &spec.assets {
                let folder = entry.trim_end_matches('/');
                match problem(service, folder) {
                    None => service.assets.push(folder.to_owned()),
                    Some(Problem { reason, help }) => {
                        let message = format!(
                            "`{}` cannot have the assets `{}`, because {reason}",
                            service.name,
                            entry.escape_debug()
                        );
                        self.error(Diagnostic::error("wrong-value", message, entry.span).help(help));
                    }
                }
            }
        }
    }
}

struct Problem {
    reason: String,
    help: &'static str,
}

fn problem(service: &Service, folder: &str) -> Option<Problem> {
    let found = |reason: &str, help| Some(Problem { reason: reason.to_owned(), help });
    if service.is_job() {
        return found("a job serves no pages", "remove `assets` from the job");
    }
    if service.started_by != StartedBy::Person {
        return found("another service starts it", "remove `assets`, or `started-by`");
    }
    if !is_plain_path(folder) {
        return found(
            "that is no absolute path with only letters, digits, `.`, `_`, `-` and `@`",
            "write the folder in the image, such as `/app/public/assets`",
        );
    }
    let mount = mounts(service).find(|mount| contains(mount, folder) || contains(folder, mount))?;
    found(
        &format!("they overlap the mount at `{}`", mount.escape_debug()),
        "write a folder that has only files of the image, and list it once",
    )
}

/// A node names a folder after the path, which must be short enough for that.
fn is_plain_path(path: &str) -> bool {
    let is_name = |name: &str| {
        !matches!(name, "" | "." | "..")
            && name.chars().all(|sign| sign.is_ascii_alphanumeric() || "._-@".contains(sign))
    };
    path.len() <= 200 && path.strip_prefix('/').is_some_and(|rest| rest.split('/').all(is_name))
}

/// Returns the paths in the container at which something is mounted.
fn mounts(service: &Service) -> impl Iterator<Item = &str> {
    let volumes = service.mounts().map(|mount| mount.target);
    let tmpfs = service.tmpfs.iter().filter_map(|folder| folder.split(':').next());
    let files = service.files.iter().map(|file| file.path.as_str());
    let secrets = service.options.secrets.iter().map(|file| file.path.as_str());
    volumes.chain(tmpfs).chain(files).chain(secrets).chain(service.assets.iter().map(String::as_str))
}
