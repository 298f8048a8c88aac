//! Resolves TLS certificates, and checks their folders, names and secrets.

use std::collections::BTreeMap;
use std::net::IpAddr;

use super::Resolver;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, Spanned};
use crate::scalar::FileOwner;
use crate::topology::process::is_root;
use crate::topology::{Certificate, Known, Topology, contains};

impl Resolver<'_> {
    pub(super) fn certificate(&mut self, spec: &document::Service) -> Option<Certificate> {
        let written = spec.certificate.as_ref()?;
        let folder = Spanned::new(written.folder.trim_end_matches('/').to_owned(), written.folder.span);
        if !self.check_path(&folder) {
            return None;
        }
        self.check_mounts(&folder, spec, spec.files.len());
        if !self.can_be_started(spec) {
            let message = "the starter of this service would not mount the certificate";
            self.wrong_certificate(written.span, message, "remove `certificate` or `started-by`");
        }
        let owner = self.owner(written.owner.as_ref(), spec).value;
        let owner = written.owner.is_some().then_some(owner);
        if owner.is_none() && spec.user.as_ref().is_some_and(|user| !is_root(user)) {
            let message = "the `user` of this service cannot read the key of its certificate";
            self.wrong_certificate(written.span, message, "set `owner` to that user");
        }
        Some(Certificate {
            folder: folder.value,
            owner: Known::or(owner, FileOwner::default, "the service names no other user"),
            names: written.names.iter().filter_map(|name| self.certificate_name(name)).collect(),
        })
    }

    fn certificate_name(&mut self, written: &Spanned<String>) -> Option<String> {
        let name = written.trim().trim_end_matches('.').to_ascii_lowercase();
        if let Ok(address) = name.parse::<IpAddr>() {
            return Some(address.to_string());
        }
        let is_label = |label: &str| {
            (1..=63).contains(&label.len())
                && label.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_'))
        };
        let host = name.trim_prefix("*.");
        if name.len() <= 253 && host.split('.').all(is_label) && host.contains(char::is_alphabetic) {
            return Some(name);
        }
        let message = format!("`{}` is neither a host name nor an IP address", written.escape_debug());
        self.wrong_certificate(
            written.span,
            message,
            "write a list without ports: `[db.example.com, 10.0.1.100]`",
        );
        None
    }

    /// Checks that each certificate has a secret of its own, and for a host process a folder of its own.
    pub(super) fn check_certificates(&mut self, topology: &Topology) {
        let document = self.document;
        let mut secrets = BTreeMap::new();
        for instance in topology.node_ids().flat_map(|node| topology.instances_on(node)) {
            let (id, node) = (topology[*instance].service, topology[*instance].node);
            let Some(certificate) = &topology[id].certificate else { continue };
            let Some(written) = &document.services[id.position()].certificate else { continue };
            let secret = topology.certificate_secret(*instance);
            if secret.is_none_or(|name| *secrets.entry(name).or_insert((id, node)) != (id, node)) {
                self.wrong_certificate(
                    written.span,
                    "the name of this certificate's secret, `TLS_SERVICE_ON_NODE`, is too long or not unique",
                    "rename the service: use at most 55 characters for service and node, and differ in more than case and punctuation",
                );
            }
            let others = topology.processes_on(node).filter(|(other, _)| other != instance);
            let mut paths = others.flat_map(|(other, _)| {
                let other = &topology[topology[other].service];
                other
                    .files
                    .iter()
                    .map(|file| &file.path)
                    .chain(other.certificate.iter().map(|own| &own.folder))
            });
            if !topology[id].is_container() && paths.any(|path| contains(&certificate.folder, path)) {
                let message = "another host process of the same node uses this folder";
                self.wrong_certificate(
                    written.folder.span,
                    message,
                    "give each certificate a folder of its own",
                );
            }
        }
    }

    fn wrong_certificate(&mut self, span: Span, message: impl Into<String>, help: &str) {
        self.error(Diagnostic::error("wrong-value", message, span).help(help));
    }
}
