//! A server that listens only on a loopback address, although its clients are elsewhere.

use std::collections::BTreeSet;
use std::net::IpAddr;

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::{Place, Setting, is_about_listening, settings};

pub(super) const LINT: Lint = Lint {
    id: "listen-on-loopback",
    severity: Severity::Warning,
    summary: "A server listens only on a loopback address, which its clients cannot reach.",
    reason: "Each container has its own `127.0.0.1`. Docker forwards a published port to the container's other address, \
        and other containers connect there too. A server in the host network needs the node's address for clients on \
        other nodes. The lint reads options and variables such as `--bind`, `LISTEN_ADDRESS` and `HOST`. The installer \
        checks the real sockets, so it also finds such an address in a configuration file or an image.",
    source: "network_namespaces(7); Docker documentation, \"Port publishing and mapping\".",
    bad: "\
services:
  web:
    image: shop:1.4.2
    placement: node
    publish: [\"127.0.0.1:3000:3000\"]
    command: [gunicorn, --bind, \"127.0.0.1:3000\", shop.wsgi]
",
    good: "\
services:
  web:
    image: shop:1.4.2
    placement: node
    publish: [\"127.0.0.1:3000:3000\"]
    command: [gunicorn, --bind, \"0.0.0.0:3000\", shop.wsgi]
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// Names that can also have the address of a server to connect to. In a network of its own, that server is the service.
const SHORT_NAMES: [&str; 12] = [
    "HOST",
    "--host",
    "--hostname",
    "-H",
    "-b",
    "-S",
    "-l",
    "-p",
    "ADDR",
    "--addr",
    "--address",
    "runserver",
];

/// Parts of the names of settings for a second port, which is often for local use.
const SECOND_PORTS: [&str; 9] = ["admin", "debug", "jmx", "manage", "metric", "peer", "prof", "rpc", "stat"];

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    let shared: BTreeSet<_> = topology
        .service_ids()
        .filter(|id| topology.namespace_service(*id) != *id)
        .map(|id| topology.namespace_service(id))
        .collect();
    for (id, needed) in cx.flows.outside_ports(topology) {
        let Some((name, written)) = cx.document.services.get_index(id.position()) else { continue };
        let is_alone = topology[id].network.is_bridged() && !shared.contains(&id);
        let all = settings(&topology[id]);
        let beside = all.iter().find(|own| own.is("PORT") || own.is("--port"));
        let beside = beside.and_then(|own| own.text()?.parse().ok());
        let listens = |own: &&Setting<'_>| {
            is_about_listening(&own.name) || is_alone && SHORT_NAMES.contains(&own.name.as_str())
        };
        let sockets: Vec<_> = all.iter().filter(listens).flat_map(|own| sockets(own, beside)).collect();
        let on_loopback = |port: &u16| {
            let mut own = sockets.iter().filter(|own| own.port.is_none_or(|own| own == *port));
            own.next().filter(|first| first.is_loopback && own.all(|own| own.is_loopback))
        };
        let mut lost = needed.iter().filter(|ports| ports.iter().all(|port| on_loopback(port).is_some()));
        let Some(port) = lost.find_map(BTreeSet::first) else { continue };
        let Some(Socket { setting, .. }) = on_loopback(port) else { continue };
        let span = match setting.place {
            Place::Command(_) => written.command_span,
            Place::Environment(position) => written.environment.get_index(position).map(|(_, own)| own.span),
        };
        let message = format!("`{}` listens on port {port} only at a loopback address", name.value);
        findings.push(
            LINT.finding(message, span.unwrap_or(name.span))
                .here(format!("`{}` has a loopback address", setting.name.escape_debug()))
                .why("the port is published or has clients elsewhere, and their connections are refused")
                .help("listen on `0.0.0.0`; `publish` and the firewall decide who can connect"),
        );
    }
}

/// An address in a setting.
struct Socket<'s> {
    setting: &'s Setting<'s>,
    is_loopback: bool,
    /// `None` for all ports of the service.
    port: Option<u16>,
}

/// Returns the addresses of a setting. `beside` is the value of `PORT`.
fn sockets<'s>(setting: &'s Setting<'s>, beside: Option<u16>) -> impl Iterator<Item = Socket<'s>> {
    let name = setting.name.to_lowercase();
    let is_second = SECOND_PORTS.iter().any(|part| name.contains(part));
    // The topology supplies the values without text, such as the node's address.
    setting.text().unwrap_or("0.0.0.0").split([',', ';', ' ']).filter_map(move |word| {
        let word = word.rsplit("://").next()?;
        let (host, port) = match word.rsplit_once(':').filter(|_| word.parse::<IpAddr>().is_err()) {
            Some((host, port)) => (host, port.parse().ok()),
            None => (word, None),
        };
        let host = host.trim_matches(['[', ']']);
        let is_loopback = host == "localhost" || host.parse().is_ok_and(|own: IpAddr| own.is_loopback());
        // The words after an option include the program's other arguments.
        let is_address =
            is_loopback || port.is_some() || host.parse::<IpAddr>().is_ok() || host.contains(['*', '$']);
        (is_address && (port.is_some() || !is_second)).then_some(Socket {
            setting,
            is_loopback,
            port: port.or(beside),
        })
    })
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn only_an_address_for_a_port_with_other_clients_is_reported() {
        for (service, expected) in [
            ("command: 'gunicorn --bind localhost:3000 shop.wsgi'", 1),
            ("command: [serve, '--listen=http://[::1]:3000']", 1),
            ("command: 'manage.py runserver 127.0.0.1:3000'", 1),
            ("command: [serve, --host, 127.0.0.1, -p, '3000']", 1),
            ("environment: {HOST: localhost}", 1),
            ("environment: {BIND_ADDRESS: '::1', PORT: '3000'}", 1),
            ("environment: {HOST: localhost, PORT: '3001'}", 0),
            ("environment: {DB_HOST: localhost, PUBLIC_URL: 'http://localhost:3000'}", 0),
            ("environment: {ADMIN_LISTEN: 127.0.0.1, LISTEN: '127.0.0.1:2019'}", 0),
            ("environment: {HOST: localhost, BIND: 0.0.0.0}", 0),
            ("command: [serve, --bind, '127.0.0.1:3000', --bind, ':3000']", 0),
            ("command: [serve, --bind, '0.0.0.0:3000']", 0),
        ] {
            for (ports, expected) in [("publish: ['80:3000']", expected), ("listen: 3000", 0)] {
                let text =
                    format!("services: {{web: {{image: 'a:1', placement: node, {ports}, {service}}}}}\n");
                let report = crate::validate(&complete(&text));
                assert!(report.topology.is_some(), "{:#?}", report.findings);
                let found = report.findings.iter().filter(|finding| finding.id == super::LINT.id);
                assert_eq!(found.count(), expected, "{text}");
            }
        }
    }
}
