//! Secrets within the texts of a service, and the defaults of a file that contains one.

use std::fmt;

use crate::scalar::interpolation::{SecretReference, secrets};
use crate::scalar::{FileMode, FileOwner, Name};
use crate::topology::{ConfigFile, EnvironmentValue, Known, Service};

/// Variables that Bash, the dynamic loader, Docker's client or `prepare.sh` sets or interprets.
const RESERVED: &str = "BASH BASHOPTS BASHPID CDPATH COLUMNS DIRSTACK DOCKER_CONFIG DOCKER_CONTEXT DOCKER_HOST ENV \
                        EPOCHREALTIME EPOCHSECONDS EUID FUNCNAME GLOBIGNORE GROUPS HISTCMD HOME HOSTNAME IFS LANG \
                        LC_ALL LD_AUDIT LD_LIBRARY_PATH LD_PRELOAD LINENO LINES OLDPWD OPTARG OPTERR OPTIND PATH \
                        PIPESTATUS POSIXLY_CORRECT PPID PS1 PS2 PS4 PWD RANDOM SECONDS SHELL SHELLOPTS SHLVL \
                        SRANDOM TMPDIR UID";

/// Returns whether the node's scripts depend on a variable of this name.
pub(crate) fn is_reserved(name: &str) -> bool {
    name.starts_with("BASH_") || RESERVED.split(' ').any(|own| own == name)
}

/// A part of an expanded text, with the secret that follows it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Segment {
    /// The text before the secret.
    pub text: String,
    /// The secret. `None` at the end of the text.
    pub secret: Option<SecretReference>,
}

impl fmt::Display for Segment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)?;
        self.secret.iter().try_for_each(|secret| secret.fmt(f))
    }
}

impl ConfigFile {
    /// Returns whether the node inserts a secret into the file.
    #[must_use]
    pub fn has_secret(&self) -> bool {
        !self.secrets.is_empty()
    }
}

impl Service {
    /// Returns the secrets within the variables, the command, the entrypoint and the health command.
    pub fn secrets_in_settings(&self) -> impl Iterator<Item = SecretReference> {
        let variables = self.environment.iter().filter_map(|(_, value)| match value {
            EnvironmentValue::Literal(text) => Some(text),
            _ => None,
        });
        let labels = self.labels.iter().filter(|(key, _)| self.options.secret_labels.contains(key));
        variables
            .chain(&self.command)
            .chain(self.option_texts())
            .chain(labels.map(|(_, text)| text))
            .flat_map(|text| secrets(text))
    }

    /// Returns the names of the secrets within the files. A name can repeat.
    pub fn secrets_in_files(&self) -> impl Iterator<Item = &Name> {
        self.files.iter().flat_map(|file| &file.secrets)
    }

    /// Returns the user that runs the service, if the node knows it. That of an image or a package's unit is known
    /// only from `product`.
    pub(crate) fn known_user(&self) -> Option<FileOwner> {
        match (&self.user, self.process()) {
            (Some(user), Some(_)) => user.parse().ok(),
            (Some(user), None) => user.parse::<FileOwner>().ok().filter(|owner| owner.name().is_none()),
            (None, Some(process)) if !process.is_packaged => Some(FileOwner::default()),
            (None, _) => self.product.as_ref()?.user.clone(),
        }
    }

    /// Records the secrets within the texts, and makes each file with a secret private.
    pub(crate) fn find_secrets(&mut self) {
        for file in &mut self.files {
            file.secrets =
                file.text.iter().flat_map(|text| secrets(text)).map(|secret| secret.name).collect();
        }
        self.secrets_in_text = self.secrets_in_settings().map(|secret| secret.name).collect();
        let user = self.known_user();
        for file in self.files.iter_mut().filter(|file| file.has_secret()) {
            if file.mode.is_assumed() {
                file.mode = Known::assumed(FileMode::OWNER_ONLY, "the file contains a secret");
            }
            if let Some(user) = user.clone().filter(|_| file.owner.is_assumed()) {
                file.owner = Known::assumed(user, "the user of the service has to read the file");
            }
        }
    }
}
