//! An entry of a builder, with the methods that all kinds have.

use super::Handle;
use super::mistakes::Mistakes;
use crate::document::{Allow, Database, External, LoadBalancer, Pool, SecurityGroup, Service, Subnet};
use crate::scalar::Name;

/// A pool, service or other entry of a [`Builder`](super::Builder). `T` is its type in the [`document`](crate::document) module.
///
/// The methods below are grouped by the kind of entry. One for a list, such as `listen`, adds an item with each call.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// let web = site.service("web", "nginx").allow("unpinned-image", "It is a trial");
/// web.document_mut().read_only = Some(true.into());
/// let web = web.handle();
/// assert_eq!(web.name(), "web");
/// ```
#[derive(Debug, Clone)]
pub struct Entry<T> {
    pub(super) name: Name,
    pub(super) value: T,
    pub(super) mistakes: Mistakes,
}

impl<T> Entry<T> {
    /// Returns the reference to this entry.
    #[must_use]
    pub fn handle(&self) -> Handle<T> {
        Handle::new(&self.name)
    }

    /// Returns the entry as it is in the document, for the keys that have no method here.
    pub const fn document_mut(&mut self) -> &mut T {
        &mut self.value
    }

    /// Accepts the findings of a lint in this entry.
    pub fn allow(&mut self, lint: &str, reason: &str) -> &mut Self
    where
        T: HasAllow,
    {
        self.value.allow_mut().extend(self.mistakes.allowance(lint, reason));
        self
    }
}

/// All kinds of entry have this trait. It is public only because a public method names it.
#[expect(unnameable_types, reason = "no caller needs it")]
pub trait HasAllow {
    /// Returns the key `allow`.
    fn allow_mut(&mut self) -> &mut Allow;
}

macro_rules! has_allow {
    ($($kind:ident),*) => {
        $(
            impl HasAllow for $kind {
                fn allow_mut(&mut self) -> &mut Allow {
                    &mut self.allow
                }
            }
        )*
    };
}

has_allow!(Subnet, Pool, External, SecurityGroup, Database, LoadBalancer, Service);
