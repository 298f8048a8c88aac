//! Resolves and checks `build`, and names the images that the file leaves without a name.

use std::collections::BTreeMap;

use super::{Resolver, secret};
use crate::collections::CollectBTree as _;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, Deploy, Spanned};
use crate::topology::{Build, Service, Topology};

impl Resolver<'_> {
    /// As in Compose, a service without `build` can name the image that another service builds.
    pub(super) fn builds(&mut self, services: &mut [Service]) {
        let document = self.document;
        let mut all = BTreeMap::new();
        for (service, spec) in services.iter_mut().zip(document.services.values()) {
            let Some(written) = spec.build.as_ref().filter(|_| spec.is_container()) else { continue };
            if !spec.has_image() {
                service.image = image_name(&document.name, &service.name);
            }
            if service.image.contains('@') {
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
            let (first, span) = all.entry(with_tag(&service.image)).or_insert((own.clone(), written.span));
            if *first != own {
                let message =
                    format!("the image `{}` has two different builds", service.image.escape_debug());
                self.error(
                    Diagnostic::error("wrong-value", message, written.span)
                        .also(*span, "also built here")
                        .help("give each service its own `image`"),
                );
            }
        }
        for service in services.iter_mut().filter(|own| own.is_container()) {
            service.build = all.get(&with_tag(&service.image)).map(|((build, _), _)| build.clone());
        }
    }

    fn build(&mut self, spec: &document::Build) -> Build {
        for (name, value) in &spec.args {
            if name.contains('=') || value.contains('\0') || value.contains("${{") {
                self.wrong_build(
                    name.span,
                    &format!("`{}` is not a valid build argument", name.value),
                    "write `NAME: VALUE` without references; pass secrets and addresses in `environment`",
                );
            } else if secret::in_variable(name, value) {
                self.error(
                    Diagnostic::error(
                        "literal-secret",
                        format!("`{}` contains a plaintext secret", name.value),
                        name.span,
                    )
                    .why("many people can read the topology file, and an image keeps its build arguments")
                    .help("remove the argument, and pass the secret in `environment`"),
                );
            }
        }
        let path = "write a path without `~` and variables, such as `./app`";
        Build {
            context: self.build_text(spec.context.as_ref(), path).unwrap_or_else(|| ".".to_owned()),
            dockerfile: self
                .build_text(spec.dockerfile.as_ref(), path)
                .unwrap_or_else(|| "Dockerfile".to_owned()),
            target: self.build_text(spec.target.as_ref(), "write the name after `AS` in the Dockerfile"),
            args: spec.args.iter().map(|(name, value)| (name.to_string(), value.clone())).collect_btree(),
        }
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
    words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-").to_ascii_lowercase()
}
