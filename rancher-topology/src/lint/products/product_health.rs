//! A health check that passes while the server runs and is not ready.

use super::{product_of, servers};
use crate::diagnostic::{Edit, Severity};
use crate::document::{ProductCheck, ProductReady};
use crate::fix::{list, word};
use crate::lint::{Context, Findings, Found, Lint};
use crate::topology::{Probe, StartedBy};

pub(super) const LINT: Lint = Lint {
    id: "product-health",
    severity: Severity::Error,
    summary: "A member is reported as healthy while it is running but not ready.",
    reason: "An update goes on to the next node as soon as a member is healthy. A sealed Vault accepts connections, \
             and `pg_isready` passes on a replica that cannot log in to its leader. With such a check, an update takes \
             down one member after the other, and reports success. The correct check is not set by default, because it \
             depends on the server's TLS and login settings, and a wrong one would stop every update.",
    source: "The column `ready` of each product, and its sources: `rancher-gen products NAME`.",
    bad: "\
services:
  metrics:
    image: prom/prometheus:v3.5.0
    placement: node
    volumes: \"metrics:/prometheus\"
    health: {probe: {tcp: 9090}}
",
    good: "\
services:
  metrics:
    image: prom/prometheus:v3.5.0
    placement: node
    volumes: \"metrics:/prometheus\"
    health: {probe: {http: {port: 9090, path: /-/ready}}}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (_, needs, written) in servers(cx) {
        let Some((ready, check)) = needs.ready().filter(|_| needs.is_spread()) else { continue };
        // The node cannot run every kind of check for the containers of a starter.
        if needs.service.started_by != StartedBy::Person
            || !needs
                .service
                .health
                .as_ref()
                .map_or(ready.required, |health| is_weak(&health.probe, ready, check))
        {
            continue;
        }
        let (name, probe) = (&needs.service.name, probe(check));
        let place = written.health.as_ref().map_or(product_of(written), |health| health.span);
        let scheme = match (check.port, check.tls) {
            (None, _) => "",
            (Some(_), true) => "; leave out `tls` if the port has no TLS",
            (Some(_), false) => "; add `tls: true` if the port has TLS",
        };
        findings.push(
            LINT.finding(format!("`{name}` is reported as healthy while {}", ready.not_while), place)
                .why("an update then goes on to the next member, and can take all of them down")
                .help(format!("write `health: {{probe: {probe}}}`{scheme}"))
                .suggest(vec![Edit::set(None, ["services", name, "health", "probe"], probe)]),
        );
    }
}

fn is_weak(probe: &Probe, ready: &ProductReady, check: &ProductCheck) -> bool {
    let has_weak_part = |text: &str| ready.weak.iter().any(|part| text.contains(part.as_str()));
    match probe {
        Probe::Tcp { .. } => true,
        Probe::Http { path, .. } => {
            let is_start_page =
                path.as_str() == "/" && check.path.as_ref().is_none_or(|own| own.as_str() != "/");
            is_start_page || has_weak_part(path.as_str())
        }
        Probe::Command { arguments } => {
            // A script with several commands can test more, and so can a search in the reply.
            let script = arguments.join(" ");
            !script.contains("&&") && has_weak_part(script.rsplit("grep").next().unwrap_or_default())
        }
    }
}

/// Returns the value of `probe` in YAML.
fn probe(check: &ProductCheck) -> String {
    match (check.port, &check.path, &check.command) {
        (Some(port), Some(path), _) => {
            let tls = if check.tls { ", tls: true" } else { "" };
            format!("{{http: {{port: {port}, path: {}{tls}}}}}", word(path.as_str()))
        }
        (.., command) => {
            format!("{{command: {}}}", list(["sh", "-c", command.as_ref().map_or("", |text| text.as_str())]))
        }
    }
}
