//! The proxy's ports, its listening addresses and its source address.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::num::NonZeroU16;

use rancher_topology::Topology;
use rancher_topology::document::Layout;
use rancher_topology::scalar::Publish;

use super::remarks::leave_out_rest;
use super::servers::ListedHost;
use super::{Converter, Service, set_below};
use crate::import::addresses::is_public;
use crate::import::compose::{Files, Place, Value};

/// The server can have a VPN on WireGuard's usual port.
const MESH_PORT: u16 = 51830;

const DIFFERENT_BINDINGS: &str = "`import` needs the same ports and addresses in `proxy.run` for all sites. \
                                  Make them equal, or import servers that differ into separate files";

const OWN_WEB_SERVER: &str = "If the server has its own web server or Traefik, add `servers:80` and `servers:443` to an endpoint, \
                              or the firewall closes them";

/// The keys of `proxy.run` that say where kamal-proxy listens. They apply to all services of a server.
#[derive(Default, PartialEq)]
struct Binding {
    /// `None` is the usual port.
    http_port: Option<String>,
    https_port: Option<String>,
    /// Only its own server reaches the proxy.
    is_closed: bool,
}

/// The first unusual binding, and all servers that have it.
pub(super) struct BoundServers {
    binding: Binding,
    place: Option<Place>,
    servers: BTreeSet<usize>,
}

impl Converter<'_> {
    pub(super) fn read_binding(&mut self, service: &Service, mut run: Value) {
        let mut port =
            |key: &str, usual: &str| Some(run.take_text_or(key, usual)).filter(|port| port != usual);
        let (http_port, https_port) = (port("http_port", "80"), port("https_port", "443"));
        if http_port.iter().chain(&https_port).any(|port| port.parse::<NonZeroU16>().is_err()) {
            self.files.error(run.place, "a port of `proxy.run` is no port. Write a number from 1 to 65535");
        }
        let is_closed = run.take("publish").is_false() || are_loopback(run["bind_ips"].items());
        if is_closed {
            run.take("bind_ips");
        }
        leave_out_rest("proxy.run", &run, self.files);
        let binding = Binding { http_port, https_port, is_closed };
        if binding == Binding::default() {
            return;
        }
        match &mut self.bound {
            Some(bound) if bound.binding == binding => bound.servers.extend(&service.servers),
            Some(_) => self.files.error(run.place, DIFFERENT_BINDINGS),
            None => {
                self.bound =
                    Some(BoundServers { binding, place: run.place, servers: service.servers.clone() });
            }
        }
    }

    /// Call this after `join_sites`, which decides which sites have HTTPS.
    pub(super) fn apply_binding(&mut self) {
        let Some(BoundServers { binding, place, servers }) = self.bound.take() else { return };
        if self.finished.iter().any(|service| service.has_proxy && !service.servers.is_subset(&servers)) {
            self.files.error(place, DIFFERENT_BINDINGS);
            return;
        }
        self.keep_ports(&binding, place);
        if binding.is_closed {
            self.close_proxy(place);
        }
    }

    fn keep_ports(&mut self, binding: &Binding, place: Option<Place>) {
        let has_https = self
            .finished
            .iter()
            .any(|service| !service.new["domain"].is_null() && service.new["https"].is_null());
        if has_https && (binding.http_port.is_some() || binding.https_port.is_some()) {
            self.files
                .leave_out(place, "the ports of `proxy.run`: sites with HTTPS use the ports 80 and 443");
        } else if let Some(port) = &binding.http_port {
            for balancer in self.balancers.values_mut() {
                let listen = balancer.with(format!("{port}/http"));
                set_below(balancer, "listeners", "listen", listen);
            }
            self.files.doubt(
                place,
                format!("our proxy keeps port {port}, as long as no site has HTTPS. {OWN_WEB_SERVER}"),
            );
        }
    }

    fn close_proxy(&mut self, place: Option<Place>) {
        for balancer in self.balancers.values_mut() {
            balancer.set("scheme", balancer.with("internal"));
        }
        let text = "our proxy takes its ports on all addresses of the server, so `scheme: internal` closes them in the firewall. \
                    Name a tunnel in `behind`, or write `trusted-proxies: 127.0.0.1` for a web server on the node";
        self.files.doubt(place, text);
    }
}

fn are_loopback(addresses: &[Value]) -> bool {
    let is_loopback = |address: &Value| {
        address.word().trim_matches(['[', ']']).parse().is_ok_and(|address: IpAddr| address.is_loopback())
    };
    !addresses.is_empty() && addresses.iter().all(is_loopback)
}

/// kamal-proxy connects from a private address, which Rack and Rails trust by default. The mesh gives our proxy one too.
///
/// Between several servers, the mesh needs an open port and changes their connections, so the user decides there.
pub(super) fn keep_source_private(hosts: &[ListedHost], sections: &mut Value, layout: &mut Layout) {
    let [host] = hosts else { return };
    let has_proxy = sections["load-balancers"].entries().next().is_some();
    if has_proxy && is_public(host.address) && !conflicts_with_mesh(&sections["services"], host) {
        sections
            .set("mesh", sections.with_fields(&[("kind", "wireguard"), ("port", &MESH_PORT.to_string())]));
        layout.comment(
            &["mesh"],
            "This gives the proxy a private address, as in Kamal. Rails would take a public one for the visitor's. \
             A server with a private `address` needs no mesh.",
        );
    }
}

/// The proxy would miss a port that is bound to the server's written address.
fn conflicts_with_mesh(services: &Value, host: &ListedHost) -> bool {
    let entries = services.entries().flat_map(|(_, service)| service["publish"].items());
    let mut ports = entries.filter_map(|entry| entry.word().parse::<Publish>().ok());
    ports.any(|port| port.address == Some(host.address.into()) || port.host.contains(MESH_PORT))
}

pub(super) fn remark_on_result(topology: &Topology, files: &mut Files) {
    let mut servers = topology.load_balancers.iter().flat_map(|balancer| &balancer.targets);
    if servers.any(|server| is_public(topology[*server].address)) {
        let text = "our proxy connects from the server's public address, which Rails then takes for the visitor's, also in rate limits. \
                    Let the application trust it. Or add `mesh: wireguard`, and replace addresses of servers in your settings with names of services";
        files.doubt(None, text);
    }
    if topology.load_balancers.is_empty() {
        files.doubt(None, format!("no service uses Kamal's proxy. {OWN_WEB_SERVER}"));
    }
}
