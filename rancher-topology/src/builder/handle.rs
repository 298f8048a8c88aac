//! The references between the entries of a builder, and the kinds of entry that each key accepts.

use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;

use super::mistakes::placeholder;
use crate::document::{Database, Host, LoadBalancer, Pool, Service, Spanned};
use crate::scalar::Name;

/// A reference to an entry of the kind `T`, from [`Entry::handle`](super::Entry::handle).
///
/// For a key that has no method, it converts into the entry's name.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// let vpn = site.service("vpn", "example/vpn:1.0.0").handle();
/// site.service("web", "example/shop:1.0.0").document_mut().network_of = Some(vpn.into());
/// assert_eq!(vpn.name(), "vpn");
/// assert_eq!(format!("http://{vpn}:8000"), "http://vpn:8000");
/// ```
pub struct Handle<T> {
    // The name itself makes a handle `Copy` and independent of its builder. It is padded with zeros.
    name: [u8; Name::MOST],
    kind: PhantomData<fn() -> T>,
}

impl<T> Handle<T> {
    pub(super) fn new(name: &Name) -> Self {
        let mut bytes = [0; Name::MOST];
        for (place, byte) in bytes.iter_mut().zip(name.bytes()) {
            *place = byte;
        }
        Self { name: bytes, kind: PhantomData }
    }

    /// Returns the name of the entry.
    #[must_use]
    pub fn name(self) -> Name {
        String::from_utf8_lossy(&self.name).trim_end_matches('\0').parse().unwrap_or_else(|_| placeholder())
    }
}

impl<T> From<Handle<T>> for Spanned<Name> {
    fn from(handle: Handle<T>) -> Self {
        handle.name().into()
    }
}

// A derive would ask for the same traits of `T`.
impl<T> Clone for Handle<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for Handle<T> {}

impl<T> PartialEq for Handle<T> {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl<T> Eq for Handle<T> {}

impl<T> PartialOrd for Handle<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> Ord for Handle<T> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.name.cmp(&other.name)
    }
}

impl<T> Hash for Handle<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.name.hash(state);
    }
}

impl<T> fmt::Debug for Handle<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Handle").field(&self.name().as_str()).finish()
    }
}

impl<T> fmt::Display for Handle<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name().fmt(f)
    }
}

/// The kind of a handle that refers to all services with one `role`.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// let cache = site.role("cache");
/// site.service("web", "example/shop:1.0.0").traffic_to(cache.port(6379)).after(cache);
/// site.service("sessions", "redis:8.2.1").role(cache);
/// site.service("pages", "redis:8.2.1").role(cache);
/// assert_eq!(site.finish()?.services["web"].after[0], "cache");
/// # Ok::<(), LoadError>(())
/// ```
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Role;

/// The kinds of entry on which something can run: a pool, or one of its hosts.
///
/// ```
/// use rancher_topology::builder::{Handle, Place};
/// use rancher_topology::prelude::*;
///
/// fn add_exporter(site: &mut Builder, place: Handle<impl Place>) {
///     site.service(&format!("exporter-{place}"), "prom/node-exporter:v1.9.1").on(place);
/// }
/// ```
#[diagnostic::on_unimplemented(
    message = "nothing can run on a `{Self}`",
    label = "expected the handle of a pool or a host"
)]
pub trait Place: Sealed {}

impl Place for Pool {}
impl Place for Host {}

/// The kinds of entry that start before a service: a service, or all services of a role. [`Role`] has an example.
#[diagnostic::on_unimplemented(
    message = "a `{Self}` is not a service",
    label = "expected the handle of a service or a role"
)]
pub trait ServiceOrRole: Sealed {}

impl ServiceOrRole for Service {}
impl ServiceOrRole for Role {}

/// The kinds of entry that a service can require. The [module](super) has an example.
#[diagnostic::on_unimplemented(
    message = "a service cannot require a `{Self}`",
    label = "expected the handle of a service, a role, a database or a load balancer"
)]
pub trait Dependency: Sealed {}

impl Dependency for Service {}
impl Dependency for Role {}
impl Dependency for Database {}
impl Dependency for LoadBalancer {}

/// Keeps other crates from implementing the traits above.
#[expect(unnameable_types, reason = "that is its purpose")]
pub trait Sealed {}

impl Sealed for Pool {}
impl Sealed for Host {}
impl Sealed for Service {}
impl Sealed for Role {}
impl Sealed for Database {}
impl Sealed for LoadBalancer {}
