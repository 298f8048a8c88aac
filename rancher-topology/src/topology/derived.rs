//! The entries that the file does not have, because they follow from a short form such as `domain` or `kubernetes`.
//!
//! The user cannot edit such an entry. So a help asks [`Topology::short_form_of`] before it advises a change of a service or a
//! load balancer, and each error that names a derived entry says where it comes from.

use super::Topology;
use crate::diagnostic::{Diagnostic, Severity};
use crate::scalar::Name;

/// A key that stands for services, load balancers or endpoints.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ShortForm {
    Domain,
    Kubernetes,
    /// `placement` of a database.
    Database,
    Backup,
    Mesh,
}

impl ShortForm {
    /// Returns the key as the subject of a sentence.
    pub(crate) const fn title(self) -> &'static str {
        match self {
            Self::Domain => "the `domain` of a service",
            Self::Kubernetes => "`kubernetes`",
            Self::Database => "the `placement` of a database",
            Self::Backup => "`backup`",
            Self::Mesh => "`mesh`",
        }
    }

    /// Returns the nodes on which its entries run, in the terms of the file.
    pub(crate) const fn nodes(self) -> &'static str {
        match self {
            Self::Domain => "the nodes of the services with `domain`",
            Self::Kubernetes => "the nodes of Kubernetes",
            Self::Database => "the nodes of the database",
            Self::Backup => "the nodes of the services with `backup`",
            Self::Mesh => "the nodes of the mesh",
        }
    }
}

/// A service, load balancer or endpoint that a short form has added.
#[derive(Debug, Clone)]
pub(crate) struct DerivedEntry {
    pub(crate) name: Name,
    pub(crate) form: ShortForm,
    /// True if the file uses the name too, as a database does that becomes a service.
    pub(crate) has_written_name: bool,
}

impl DerivedEntry {
    pub(crate) fn is_named_in(&self, diagnostic: &Diagnostic) -> bool {
        diagnostic.message.contains(&format!("`{}`", self.name))
    }
}

impl Topology {
    /// Returns the short form that has added a service, load balancer or endpoint. `None` if the file has the entry.
    pub(crate) fn short_form_of(&self, name: &Name) -> Option<ShortForm> {
        self.derived.iter().find(|entry| entry.name == *name).map(|entry| entry.form)
    }

    /// Tells the origin of the first name in each error that the user would not find in the file.
    pub(crate) fn explain_derived_names(&self, diagnostics: &mut [Diagnostic]) {
        // The errors about reserved names tell it already, and those of the cluster name its keys `ingress` and `rancher`.
        let needs_origin = |diagnostic: &&mut Diagnostic| {
            diagnostic.severity == Severity::Error
                && !["reserved-name", "kubernetes-cluster"].contains(&diagnostic.id)
        };
        for error in diagnostics.iter_mut().filter(needs_origin) {
            let mut unwritten = self.derived.iter().filter(|entry| !entry.has_written_name);
            let Some(entry) = unwritten.find(|entry| entry.is_named_in(error)) else { continue };
            let origin = format!("`{}` comes from {}", entry.name, entry.form.title());
            error.why = Some(match error.why.take() {
                Some(why) => format!("{why}. {origin}"),
                None => origin,
            });
        }
    }
}
