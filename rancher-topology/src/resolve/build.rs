//! Resolves and checks `build`, and names the images that the file leaves without a name.

use std::collections::BTreeMap;

use itertools::Itertools as _;

use super::{Resolver, secret};
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, Deploy, Spanned};
use crate::scalar::{Key, Name};
use crate::topology::build::with_commit;
use crate::topology::{Build, Runtime, Service, Topology};

impl Resolver<'_> {
    /// As in Compose, a service without `build` can name the image that another service builds.
    pub(super) fn builds(&mut self, services: &mut [Service]) {
        let document = self.document;
        let mut all = BTreeMap::new();
        for (service, spec) in services.iter_mut().zip(document.services.values()) {
            let (Some(written), Runtime::Container(container)) = (&spec.build, &mut service.runtime) else {
                continue;
            };
            if !spec.has_image() {
                container.image = image_name(&document.name, &service.name);
            }
            if container.image.contains('@') {
                self.wrong_build(
                    spec.image.span,
                    "an image that is built cannot have a digest",
                    "remove the digest, or `build`",
                );
            }
            if let Some(starter) = spec.started_by.as_ref().filter(|own| own.as_str() != "person") {
                self.wrong_build(
                    starter.span,
                    "a starter cannot use an image that is built",
                    "remove `started-by`, or `build`",
                );
            }
            let own = (self.build(written), &spec.platform);
            let (first, span) = all.entry(with_tag(&container.image)).or_insert((own.clone(), written.span));
            if *first != own {
                let message =
                    format!("the image `{}` has two different builds", container.image.escape_debug());
                self.error(
                    Diagnostic::error("wrong-value", message, written.span)
                        .also(*span, "also built here")
                        .help("give each service its own `image`"),
                );
            }
        }
        for service in services {
            if let Runtime::Container(container) = &mut service.runtime {
                container.build = all.get(&with_tag(&container.image)).map(|((build, _), _)| build.clone());
            }
        }
    }

    fn build(&mut self, spec: &document::Build) -> Build {
        let is_fetched = spec.context.as_ref().is_some_and(|context| Build::is_url(context));
        for (name, value) in &spec.args {
            self.check_build_argument(name, value, is_fetched);
        }
        let path = "write a path without `~` and variables, such as `./app`";
        Build {
            context: self.build_text(spec.context.as_ref(), path).unwrap_or_else(|| ".".to_owned()),
            dockerfile: self
                .build_text(spec.dockerfile.as_ref(), path)
                .unwrap_or_else(|| "Dockerfile".to_owned()),
            target: self.build_text(spec.target.as_ref(), "write the name after `AS` in the Dockerfile"),
            args: spec.args.iter().map(|(name, value)| (name.to_string(), value.clone())).collect(),
            secrets: self.build_secrets(spec),
            cache_from: self.build_caches(&spec.cache_from),
            cache_to: self.build_caches(&spec.cache_to),
        }
    }

    fn check_build_argument(&mut self, name: &Spanned<Key>, value: &str, is_fetched: bool) {
        let without_commit = with_commit(value, "");
        let invalid = format!("`{}` is not a valid build argument", name.value);
        if secret::has_secret_reference(value) {
            self.error(
                Diagnostic::error("wrong-value", invalid, name.span)
                    .why("an image keeps its build arguments")
                    .help(secret::remedy_in_build(name)),
            );
        } else if name.contains('=') || value.contains('\0') || without_commit.contains("${{") {
            self.wrong_build(
                name.span,
                &invalid,
                "write `NAME: VALUE` without references other than `${{ commit }}`; pass addresses in `environment`",
            );
        } else if is_fetched && without_commit != value {
            self.wrong_build(
                name.span,
                "`${{ commit }}` is unknown for a context that Docker fetches",
                "clone the repository, and write its folder as the context",
            );
        } else if secret::in_variable(name, value) {
            let message = format!("`{}` contains a plaintext secret", name.value);
            self.error(
                Diagnostic::error("literal-secret", message, name.span)
                    .why("many people can read the topology file, and an image keeps its build arguments")
                    .help(secret::remedy_in_build(name)),
            );
        }
    }

    fn build_secrets(&mut self, spec: &document::Build) -> BTreeMap<String, Name> {
        let mut secrets = BTreeMap::new();
        for entry in &spec.secrets {
            self.check_secret(&entry.source);
            let (id, span) = match &entry.target {
                Some(target) => (target.as_str(), target.span),
                None => (entry.source.as_str(), entry.source.span),
            };
            // Docker reads the option as a list with commas.
            if id.is_empty() || !id.chars().all(|sign| sign.is_ascii_alphanumeric() || "._-".contains(sign)) {
                self.wrong_build(
                    span,
                    &format!("`{}` cannot be the id of a secret", id.escape_debug()),
                    "write the word after `id=` in the Dockerfile, with letters, digits, `.`, `_` and `-`",
                );
            } else if secrets.insert(id.to_owned(), entry.source.value.clone()).is_some() {
                self.wrong_build(
                    span,
                    &format!("two secrets of the build have the id `{id}`"),
                    "remove one, or give each its own `target`",
                );
            }
        }
        secrets
    }

    fn build_caches(&mut self, written: &[Spanned<String>]) -> Vec<String> {
        let help = "write the value of Docker's option without variables, such as `type=gha`";
        let mut caches = Vec::new();
        for cache in written {
            if cache.split(',').any(|setting| secret::in_variable("", setting)) {
                self.error(
                    Diagnostic::error("literal-secret", "the cache contains a plaintext secret", cache.span)
                        .why("many people can read the topology file and the command line of Docker")
                        .help("remove the setting: Docker reads credentials from its logins and from the environment of `deploy`"),
                );
            }
            caches.extend(self.build_text(Some(cache), help));
        }
        caches
    }

    fn build_text(&mut self, written: Option<&Spanned<String>>, help: &str) -> Option<String> {
        let (text, span) = (written?.trim(), written?.span);
        if text.is_empty()
            || text.starts_with(['-', '~'])
            || text.contains(char::is_control)
            || text.contains("${")
        {
            self.wrong_build(span, &format!("`{}` is not valid in `build`", text.escape_debug()), help);
        }
        Some(text.to_owned())
    }

    pub(super) fn check_builds(&mut self, topology: &Topology) {
        for (service, spec) in topology.services.iter().zip(self.document.services.values()) {
            if let Some(written) = &spec.build
                && service.is_sent_directly()
                && *topology.deploy == Deploy::SystemsManager
            {
                self.error(
                    Diagnostic::error(
                        "missing-key",
                        format!("the build of `{}` needs a registry", service.name),
                        written.span,
                    )
                    .why("a node on AWS installs itself, so it has to pull its images")
                    .help("write `image: ACCOUNT.dkr.ecr.REGION.amazonaws.com/REPOSITORY`"),
                );
            }
        }
    }

    fn wrong_build(&mut self, span: Span, message: &str, help: &str) {
        self.error(Diagnostic::error("wrong-value", message, span).help(help));
    }
}

fn with_tag(image: &str) -> String {
    if crate::scalar::Image::of(image).tag.is_some() { image.to_owned() } else { format!("{image}:latest") }
}

/// Returns `TOPOLOGY-SERVICE`, as Compose does. Docker refuses capitals, and most runs of punctuation.
fn image_name(topology: &str, service: &str) -> String {
    let words =
        [topology, service].into_iter().flat_map(|name| name.split(|one: char| !one.is_ascii_alphanumeric()));
    words.filter(|word| !word.is_empty()).join("-").to_ascii_lowercase()
}
