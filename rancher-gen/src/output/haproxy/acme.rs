//! The files with which a node orders the certificates of its `haproxy`.

use std::collections::BTreeSet;
use std::net::IpAddr;

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::topology::{Acme, NodeId};
use serde::Serialize;

use crate::output::{Context, RenderError, Rendering};

/// The seconds between two runs of the timer.
const PERIOD: usize = 300;

#[derive(Serialize)]
struct Settings<'t> {
    directory: &'t str,
    email: &'t str,
    domains: String,
    public: String,
    proxies: usize,
    has_front: bool,
    /// The second of each period at which this node's timer runs.
    offset: usize,
    dns: Option<Dns<'t>>,
}

#[derive(Serialize)]
struct Dns<'t> {
    provider: &'t str,
    /// `NAME=VALUE`.
    settings: Vec<String>,
    resolvers: String,
    provable_by_http: String,
    /// The node's place among the proxies, from 0.
    position: usize,
}

fn settings(topology: &Topology, node: NodeId) -> Option<Settings<'_>> {
    let acme = topology.acme.as_ref()?;
    let position = acme.proxies.iter().position(|own| *own == node)?;
    let domains = topology.ordered_on(node);
    let public = domains.values().flatten().filter(|own| !matches!(own, IpAddr::V4(own) if own.is_private()));
    Some(Settings {
        directory: &acme.directory,
        email: &acme.email,
        public: Vec::from_iter(public.map(ToString::to_string).collect::<BTreeSet<_>>()).join(" "),
        domains: domains.into_keys().join(" "),
        proxies: acme.proxies.len(),
        has_front: topology.has_front(node),
        offset: PERIOD * position / acme.proxies.len(),
        dns: acme.dns.as_ref().map(|dns| Dns {
            provider: dns.provider.as_str(),
            settings: dns.settings.iter().map(|(name, value)| format!("{name}={value}")).collect(),
            resolvers: dns.resolvers.iter().join(" "),
            provable_by_http: Vec::from_iter(topology.provable_by_http(node)).join(" "),
            position,
        }),
    })
}

/// Renders a file of the host process. Fails if the certificates need no file with this path.
pub(super) fn contents(cx: &Context<'_>, node: NodeId, path: &str) -> Result<String, RenderError> {
    let template = match path {
        Acme::SCRIPT => "haproxy/acme.sh.j2",
        Acme::SETTINGS => "haproxy/acme.conf.j2",
        Acme::DROP_IN => "haproxy/placeholders.service.j2",
        _ => return list(cx.topology, path).ok_or_else(|| RenderError::Source(path.to_owned())),
    };
    Ok(cx.templates.render(template, &settings(cx.topology, node))?)
}

/// A line of `haproxy.cfg` has at most 64 words, and a whole folder would include the certificates of removed domains.
fn list(topology: &Topology, path: &str) -> Option<String> {
    let listener = topology.load_balancers.iter().find_map(|balancer| {
        balancer.listeners.iter().find(|own| Acme::list_path(balancer, own).as_deref() == Some(path))
    })?;
    let heading =
        "# The certificates that acme.sh orders for a listener. Rendered by rancher-gen.\n".to_owned();
    let lines = listener.issued().iter().map(|domain| {
        let name = domain.name.to_string();
        format!("/etc/haproxy/acme/{}.pem {name}\n", name.replace('*', "_"))
    });
    Some(std::iter::once(heading).chain(lines).collect())
}

pub(in crate::output) fn render_timer(
    cx: &Context<'_>,
    node: NodeId,
    out: &mut Rendering,
) -> Result<(), RenderError> {
    let Some(settings) = settings(cx.topology, node) else { return Ok(()) };
    let unit = format!("nodes/{}/systemd/rancher-gen-acme", cx.topology[node].name);
    out.template(cx, &format!("{unit}.service"), "haproxy/acme.service.j2", &settings)?;
    out.template(cx, &format!("{unit}.timer"), "haproxy/acme.timer.j2", &settings)
}
