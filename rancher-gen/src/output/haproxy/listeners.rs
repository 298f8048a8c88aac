//! The frontend of a listener in `haproxy.cfg`.

use rancher_topology::Topology;
use rancher_topology::scalar::ListenerProtocol;
use rancher_topology::topology::{Acme, Haproxy, Listener, LoadBalancer};
use serde::Serialize;

use super::backends::{Backend, backend};
use super::readiness::Readiness;
use super::routes::{HostRedirect, Route, host_redirects, routes};
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

/// The idle time of a websocket in milliseconds, unless the file sets `idle-timeout`.
const TUNNEL_TIMEOUT: u64 = 3_600_000;

#[derive(Serialize)]
pub(super) struct Proxy {
    name: Raw,
    /// The virtual address.
    address: Option<Raw>,
    port: u16,
    certificate: Option<String>,
    /// The path of the list of the certificates that come by ACME.
    issued: Option<String>,
    answers_challenges: bool,
    http: bool,
    idle: u64,
    /// `idle` as in a topology file, for the log.
    idle_text: Raw,
    tunnel: u64,
    logs_all: bool,
    trusted: Vec<String>,
    /// The names in `behind`.
    fronts: Vec<String>,
    host_redirects: Vec<HostRedirect>,
    routes: Vec<Route>,
    readiness: Readiness,
    redirect: Option<Redirect>,
    backends: Vec<Backend>,
    /// The backend for requests that match no rule.
    default: Option<Backend>,
}

#[derive(Serialize)]
struct Redirect {
    port: u16,
    tls: bool,
}

pub(super) fn proxy(
    topology: &Topology,
    balancer: &LoadBalancer,
    own: &Haproxy,
    listener: &Listener,
) -> Result<Proxy, Unquotable> {
    let backends = listener.target_groups.iter().map(|group| backend(topology, balancer, listener, group));
    let backends = backends.collect::<Result<Vec<_>, _>>()?;
    let mut all = routes(topology, balancer, listener, false)?;
    let mut redirects = host_redirects(balancer, listener, false);
    // A redirect would send the client of a proxy that terminates TLS back to where it came from.
    let secure =
        balancer.listeners.iter().find(|other| Some(other.listen) == listener.redirect && is_https(other));
    if let Some(secure) = secure.filter(|_| !own.trusted_proxies.is_empty() && !is_https(listener)) {
        all.extend(routes(topology, balancer, secure, true)?);
        all.push(Route::to_default_of(topology, balancer, secure)?);
        redirects.extend(host_redirects(balancer, secure, true));
    }
    let idle = balancer.idle_timeout.milliseconds;
    Ok(Proxy {
        name: Raw::name(&balancer.name),
        address: own.virtual_address().map(Raw::number),
        port: listener.listen.port,
        certificate: listener.certificate.as_deref().map(Haproxy::certificate_path),
        issued: Acme::list_path(balancer, listener),
        // The authority follows the redirect of a proxy in front.
        answers_challenges: matches!(listener.listen.port, 80 | 443)
            && balancer.listeners.iter().any(|own| !own.issued().is_empty()),
        http: is_http(listener),
        idle,
        idle_text: Raw::quoted(Format::Haproxy, &[Piece::Checked(&balancer.idle_timeout.to_string())])?,
        logs_all: listener.logs_all,
        host_redirects: redirects,
        tunnel: if balancer.idle_timeout.is_assumed() { idle.max(TUNNEL_TIMEOUT) } else { idle },
        trusted: own.trusted_proxies.iter().map(ToString::to_string).collect(),
        fronts: own.fronts.iter().map(ToString::to_string).collect(),
        routes: all,
        readiness: Readiness::of(topology, balancer, listener)?,
        redirect: listener
            .redirect
            .map(|to| Redirect { port: to.port, tls: to.protocol.needs_certificate() }),
        default: listener.default_group().and(backends.first().cloned()),
        backends,
    })
}

pub(super) fn is_https(listener: &Listener) -> bool {
    listener.listen.protocol == ListenerProtocol::Https
}

pub(in crate::output) fn is_http(listener: &Listener) -> bool {
    is_https(listener) || listener.listen.protocol == ListenerProtocol::Http
}
