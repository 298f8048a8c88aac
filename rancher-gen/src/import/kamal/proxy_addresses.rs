//! The ports and addresses on which the proxy listens, and the address from which it connects.

use std::net::IpAddr;

use rancher_topology::Topology;
use rancher_topology::document::Layout;
use rancher_topology::scalar::Publish;

use super::Converter;
use super::servers::ListedHost;
use crate::import::addresses::is_public;
use crate::import::compose::{Files, Value};

/// The server can have a VPN on WireGuard's usual port.
const MESH_PORT: u16 = 51830;

const OWN_WEB_SERVER: &str = "If the server has its own web server or Traefik, add `servers:80` and `servers:443` to an endpoint, \
                              or the firewall closes them";

impl Converter<'_> {
    /// Returns the `listen` of a proxy without TLS, if `proxy.run` moves it away from port 80.
    pub(super) fn plain_port(&mut self, run: &mut Value) -> Option<String> {
        // Without TLS, this port serves nothing.
        run.take("https_port");
        let written = run.take("http_port");
        let port = written.text().filter(|port| *port != "80")?;
        self.files.doubt(written.place, format!("all sites without HTTPS use port {port}. {OWN_WEB_SERVER}"));
        Some(format!("{port}/http"))
    }

    /// A proxy that only its own server reaches must not become public.
    pub(super) fn keep_proxy_closed(&mut self, run: &mut Value, balancer: &mut Value) {
        let is_unpublished = run.take("publish").is_false();
        let addresses = run["bind_ips"].items();
        let is_loopback =
            |address: &Value| address.word().parse().is_ok_and(|address: IpAddr| address.is_loopback());
        if is_unpublished || !addresses.is_empty() && addresses.iter().all(is_loopback) {
            run.take("bind_ips");
            balancer.set("scheme", run.with("internal"));
            let text = "our proxy listens on all addresses, so `scheme: internal` closes it in the firewall. \
                        Name a tunnel in `behind`, or write `trusted-proxies: 127.0.0.1` for a web server on the node";
            self.files.doubt(run.place, text);
        }
    }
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
