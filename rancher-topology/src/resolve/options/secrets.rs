//! Resolves secret files and the logins for registries.

use itertools::Itertools as _;

use super::Resolver;
use crate::diagnostic::{Diagnostic, Edit};
use crate::document::{self, Environment, FromModel, Spanned};
use crate::fix::word;
use crate::scalar::interpolation::{Part, parts};
use crate::scalar::{FileMode, Image, Name};
use crate::topology::process::is_root;
use crate::topology::references::is_reserved;
use crate::topology::{Known, Registry, SecretFile, contains};

impl Resolver<'_> {
    /// Checks the name of a secret that `prepare.sh` reads from its environment.
    pub(in crate::resolve) fn check_script_secret(&mut self, name: &Spanned<Name>) {
        self.check_secret(name);
        if is_reserved(name) {
            let message = format!("`{}` cannot be the name of a secret", name.value);
            self.error(
                Diagnostic::error("variable-name", message, name.span)
                    .why("a secret is stored as a shell variable, and the node's scripts depend on this one")
                    .help(format!("choose another name: `APP_{}`", name.value)),
            );
        }
    }

    pub(super) fn secret_files(&mut self, spec: &document::Service) -> Vec<SecretFile> {
        let mut all: Vec<SecretFile> = Vec::new();
        for file in &spec.secrets {
            self.check_source(file);
            let mut path = file
                .target
                .clone()
                .unwrap_or_else(|| Spanned::new(file.source.to_string(), file.source.span));
            if !path.starts_with('/') {
                path.value.insert_str(0, "/run/secrets/");
            }
            if !self.check_path(&path) {
                continue;
            }
            self.check_mounts(&path, spec, spec.files.len());
            if all.iter().any(|other| contains(&other.path, &path) || contains(&path, &other.path)) {
                let message = format!("two secrets are mounted at `{}`", path.value);
                self.error(
                    Diagnostic::error("file-mount", message, path.span).help("give each its own `target`"),
                );
            }
            let is_private =
                file.mode.is_some_and(|mode| mode.to_string().ends_with("00")) && file.owner.is_none();
            if let Some(user) = &spec.user
                && is_private
                && !is_root(user)
            {
                let message = format!("the user `{}` cannot read `{}`", user.escape_debug(), path.value);
                self.wrong_option(path.span, message, "set `owner` to the id of the user, or remove `mode`");
            }
            all.push(SecretFile {
                secret: file.source.value.clone(),
                path: path.value,
                mode: Known::or(
                    file.mode,
                    || FileMode::READABLE,
                    "any user in the container may need to read the file",
                ),
                owner: self.owner(file.owner.as_ref(), spec),
            });
        }
        all
    }

    /// Checks the name of the secret. For a name such as Compose's `db-password`, the suggestion keeps the file name.
    fn check_source(&mut self, file: &Spanned<document::SecretFile>) {
        let source = &file.source;
        if file.span != source.span || !source.contains(['-', '.']) {
            return self.check_script_secret(source);
        }
        let name = source.replace(['-', '.'], "_").to_ascii_uppercase();
        let long = format!("{{source: {name}, target: {}}}", word(source));
        self.error(
            Diagnostic::error(
                "variable-name",
                format!("`{}` cannot be the name of a secret", source.value),
                source.span,
            )
            .why("a secret is stored as a shell variable")
            .help(format!("write `{long}`"))
            .suggest(vec![Edit::replace(source.span, long)]),
        );
    }

    /// Returns the login for a service's image. A starter pulls its images with its own credentials.
    pub(in crate::resolve) fn registry(&self, spec: &document::Service) -> Option<Registry> {
        let host = self.pulled_from(spec)?;
        let (_, login) = self.document.registries.iter().find(|(key, _)| key.eq_ignore_ascii_case(host))?;
        let Environment::Model(FromModel::Secret(password)) = &login.password.value else { return None };
        Some(Registry {
            host: host.to_owned(),
            user: login.user.as_str().trim().to_owned(),
            user_secret: user_secret(login),
            password: password.value.clone(),
        })
    }

    fn pulled_from<'s>(&self, spec: &'s document::Service) -> Option<&'s str> {
        (!spec.image.is_empty() && self.can_be_started(spec)).then(|| Image::of(&spec.image).authority())
    }

    pub(super) fn check_registries(&mut self) {
        let document = self.document;
        let used: indexmap::IndexSet<&str> =
            document.services.values().filter_map(|spec| self.pulled_from(spec)).collect();
        for (host, login) in &document.registries {
            match &login.password.value {
                Environment::Model(FromModel::Secret(name)) => self.check_script_secret(name),
                _ => self.error(
                    Diagnostic::error(
                        "literal-secret",
                        "the password of a registry must be a secret",
                        login.password.span,
                    )
                    .help("write `password: {secret: REGISTRY_PASSWORD}`"),
                ),
            }
            if let Some(name) = user_secret(login) {
                self.check_script_secret(&Spanned::new(name, login.user.span));
            } else if login.user.as_str().contains("${{") {
                self.wrong_option(
                    login.user.span,
                    "this is neither a user name nor one secret",
                    "write the name, or `user: {secret: REGISTRY_USER}`. The name of a secret has letters, digits and `_`",
                );
            } else if login.user.as_str().contains(':') {
                self.wrong_option(
                    login.user.span,
                    "a user name cannot contain a colon",
                    "write only the user name",
                );
            }
            if !used.iter().any(|other| host.eq_ignore_ascii_case(other)) && !self.has_lost("services") {
                let others = used.iter().take(12).map(|other| format!("`{other}`")).join(", ");
                let help = if used.is_empty() {
                    "remove the entry".to_owned()
                } else {
                    format!("remove the entry, or write the registry of an image: {others}")
                };
                self.wrong_option(host.span, format!("the nodes pull no image from `{}`", host.value), help);
            }
        }
    }
}

/// Returns the secret that is the whole user name.
fn user_secret(login: &document::Registry) -> Option<Name> {
    let mut parts = parts(login.user.as_str().trim());
    match (parts.next(), parts.next()) {
        (Some((_, Part::Secret(secret))), None) if secret.encoding.is_none() => Some(secret.name),
        _ => None,
    }
}
