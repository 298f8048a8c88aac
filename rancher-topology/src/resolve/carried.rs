//! Rejects values that Docker or an output format cannot represent.
//!
//! Errors at this stage have a location in the topology file, and rendering does not need to check again.

use std::collections::HashMap;

use super::Resolver;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{Naming, OneOrMany, Spanned};
use crate::topology::{ServiceId, Topology};

/// Names that the rendered units and Compose projects already use, as in `rancher-gen-firewall.service`.
const TAKEN: [&str; 3] = ["person", "firewall", "health"];

impl Resolver<'_> {
    pub(super) fn carried(&mut self, topology: &Topology) {
        self.strings();
        self.engines();
        self.starter_names();
        self.container_names(topology);
    }

    /// Rejects NUL characters, which would truncate an argument, an environment variable or a label.
    fn strings(&mut self) {
        let document = self.document;
        for (name, spec) in &document.services {
            self.without_nul("command", name.span, &spec.command.0);
            self.without_nul("label", name.span, spec.labels.values().chain(spec.secret_labels.values()));
            self.folders(&spec.tmpfs);
        }
        for (name, spec) in &document.tunnels {
            self.without_nul("command", name.span, &spec.command.0);
            self.without_nul("label", name.span, spec.labels.values());
            self.without_nul("key", name.span, spec.key.iter().map(|key| &key.value));
        }
    }

    pub(super) fn without_nul<'s>(
        &mut self,
        what: &str,
        span: Span,
        values: impl IntoIterator<Item = &'s String>,
    ) {
        if values.into_iter().any(|value| value.contains('\0')) {
            self.error(
                Diagnostic::error("nul-character", format!("a {what} contains a NUL character"), span)
                    .why("a NUL character cannot be passed to a program")
                    .help("remove the character; in double quotes it is written `\\0`"),
            );
        }
    }

    fn folders(&mut self, tmpfs: &OneOrMany<Spanned<String>>) {
        for folder in tmpfs {
            if !folder.starts_with('/') || folder.chars().any(char::is_control) {
                self.error(
                    Diagnostic::error(
                        "tmpfs",
                        format!("`{}` is not a valid tmpfs path", folder.escape_debug()),
                        folder.span,
                    )
                    .help("write `/in/the/container`, with any options after a colon: `/run:size=64m`"),
                );
            }
        }
    }

    fn engines(&mut self) {
        let document = self.document;
        for spec in document.nodes.values() {
            if spec.engine.is_docker() && !spec.engine.has_api_1_22() {
                self.error(
                    Diagnostic::error(
                        "engine-too-old",
                        format!("{} is too old for the rendered compose files", spec.engine.value),
                        spec.engine.span,
                    )
                    .why("Compose file format 2 needs Docker 1.10 or later (API 1.22)")
                    .help("use `docker-1.10.0` or later"),
                );
            }
        }
    }

    /// Checks that starters get distinct unit and Compose project names. docker-compose before 1.21 keeps only the
    /// letters and digits of a project name.
    fn starter_names(&mut self) {
        let document = self.document;
        let mut seen: HashMap<String, Option<Span>> =
            TAKEN.into_iter().map(|word| (word.to_owned(), None)).collect();
        for name in document.starters.keys() {
            let project = name.chars().filter(char::is_ascii_alphanumeric).collect::<String>();
            let Some(other) = seen.insert(project.to_ascii_lowercase(), Some(name.span)) else { continue };
            let error = Diagnostic::error(
                "starter-name",
                format!("the starter name `{}` is already in use", name.value),
                name.span,
            )
            .why("two Compose projects or systemd units would get the same name")
            .help("choose another name");
            self.error(match other {
                Some(other) => error.also(other, "conflicts with this starter"),
                None => error,
            });
        }
    }

    /// Rejects collisions between the container names of two services, including generated names: `web_1`, `tunnel-2`.
    fn container_names(&mut self, topology: &Topology) {
        let mut plain: HashMap<&str, Vec<ServiceId>> = HashMap::new();
        let mut twins: Vec<(ServiceId, ServiceId)> = Vec::new();
        let (named, numbered): (Vec<_>, Vec<_>) =
            topology.service_ids().partition(|id| topology[*id].naming == Naming::Plain);
        for id in named {
            let service = &topology[id];
            let same =
                plain.entry(service.options.container_name.as_ref().unwrap_or(&service.name)).or_default();
            let meets = |other: &&ServiceId| {
                service.placement.iter().any(|node| topology.instance_on(**other, *node).is_some())
            };
            twins.extend(same.iter().find(meets).map(|other| (id, *other)));
            same.push(id);
        }
        for id in numbered {
            twins.extend(topology.instances_of(id).find_map(|instance| {
                let mut same = plain.get(topology.container_name(instance).as_str())?.iter();
                same.find(|other| topology.instance_on(**other, topology[instance].node).is_some())
                    .map(|other| (id, *other))
            }));
        }
        for (id, other) in twins {
            let diagnostic = Diagnostic::error(
                "duplicate-container",
                format!(
                    "containers of `{}` and `{}` would have the same name on a node",
                    topology[id].name, topology[other].name
                ),
                topology[id].span,
            )
            .also(topology[other].span, "the other service")
            .help("rename one of them");
            self.error(diagnostic);
        }
    }
}
