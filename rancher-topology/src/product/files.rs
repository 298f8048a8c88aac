//! The files that a server must write, or that only the server may read.

use super::Needs;
use super::started::started;
use crate::document::{FileNeed, ProductFile};
use crate::scalar::{FileMode, FileOwner, Text};
use crate::topology::Known;

/// A file that the topology gives to a service.
#[derive(Debug)]
pub(crate) struct Given<'t> {
    pub(crate) path: String,
    pub(crate) key: GivenBy,
    pub(crate) mode: Known<FileMode>,
    pub(crate) owner: &'t Known<FileOwner>,
    /// `true` if the server refuses the file when other users can read it.
    pub(crate) is_private: bool,
}

/// The key that gives a file to a service, with the position in its list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum GivenBy {
    Files(usize),
    Secrets(usize),
    Certificate,
}

impl<'t> Needs<'t> {
    /// Returns the paths of the files with this requirement, each with its row.
    pub(crate) fn paths(&self, need: FileNeed) -> Vec<(String, &'t ProductFile)> {
        let rows =
            self.facts.files.iter().filter(|row| *row.must_be == need && self.applies(&row.role, &[], &[]));
        let arguments = self.service.arguments();
        let mut all = Vec::new();
        for row in rows {
            let mut paths = self.configuration.values(&row.set_by);
            // The entrypoint of an image puts the program in front of `/etc/server.conf --option`.
            let mut programs = self.server.iter().flat_map(|server| &server.image.programs);
            if started(&arguments).is_none()
                && programs.any(|program| row.set_by.iter().any(|name| name.as_str() == program))
            {
                paths.extend(arguments.first().map(String::as_str));
            }
            paths.retain(|path| path.starts_with('/'));
            if paths.is_empty() {
                paths.extend(row.path.iter().map(Text::as_str));
            }
            all.extend(paths.into_iter().map(|path| (path.to_owned(), row)));
        }
        all
    }

    /// Returns the files, the secrets and the key of the certificate.
    pub(crate) fn given(&self) -> Vec<Given<'t>> {
        let service = self.service;
        let private = self.paths(FileNeed::Private);
        let given = |path: String, key, mode, owner| Given {
            is_private: private.iter().any(|(own, _)| *own == path),
            path,
            key,
            mode,
            owner,
        };
        let files = service.files.iter().enumerate();
        let files =
            files.map(|(at, own)| given(own.path.clone(), GivenBy::Files(at), own.mode.clone(), &own.owner));
        let secrets = service.options.secrets.iter().enumerate();
        let secrets = secrets
            .map(|(at, own)| given(own.path.clone(), GivenBy::Secrets(at), own.mode.clone(), &own.owner));
        let key = service.certificate.iter().map(|own| {
            let path = format!("{}/tls.key", own.folder);
            given(path, GivenBy::Certificate, Known::stated(FileMode::OWNER_ONLY), &own.owner)
        });
        files.chain(secrets).chain(key).collect()
    }

    /// Returns the server's user if it cannot read a file with this mode.
    pub(crate) fn locked_out(&self, file: &Given<'_>, mode: FileMode) -> Option<FileOwner> {
        // A start script that runs as root reads other files itself, and the user of a unit is only a guess.
        let is_certain =
            if self.service.is_container() { !self.starts_as_root() } else { self.service.user.is_some() };
        let is_guess = !self.service.is_container() && self.service.user.is_none();
        let is_run_by_root = is_guess && self.service.process().is_some_and(|own| !own.is_packaged);
        let user = self.user().filter(|_| is_certain || (file.is_private && !is_run_by_root))?;
        // A name and a number can be the same user, and a host process has more groups than one.
        let is_comparable = file.owner.user() == "0" || file.owner.name().is_some() == user.name().is_some();
        let by_group =
            mode.lets_group_read() && (file.owner.group() == user.group() || !self.service.is_container());
        (is_comparable && file.owner.user() != user.user() && !by_group && !mode.lets_others_read())
            .then_some(user)
    }
}
