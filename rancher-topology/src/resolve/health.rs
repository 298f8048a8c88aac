//! Resolves and checks the health check of a service.

use super::Resolver;
use crate::diagnostic::Diagnostic;
use crate::document::{self, Spanned};
use crate::scalar::{Duration, Name};
use crate::topology::{Health, Known, Probe};

impl Resolver<'_> {
    pub(super) fn health(&mut self, name: &Name, spec: &Spanned<document::Health>) -> Health {
        let seconds = |count: u64| Duration { milliseconds: count * 1_000 };
        let probe = match &spec.probe {
            document::Probe::Tcp(port) => Probe::Tcp { port: *port },
            document::Probe::Http(http) => Probe::Http {
                port: http.port,
                path: http.path.clone(),
                tls: http.tls,
                statuses: http.status.clone(),
                host: http.host.clone(),
            },
            document::Probe::Command(arguments) => {
                if !arguments.is_empty() {
                    self.check_health_command(&Spanned::new(name.clone(), spec.span), arguments);
                }
                Probe::Command { arguments: arguments.clone() }
            }
        };
        if probe.port() == Some(0) {
            self.error(
                Diagnostic::error("wrong-value", "0 is not a valid port", spec.span)
                    .help("write the container port to check, from 1 to 65535"),
            );
        }
        if let Probe::Http { path, .. } = &probe
            && !path.as_str().starts_with('/')
        {
            self.error(
                Diagnostic::error("wrong-value", format!("`{path}` is not a valid request path"), spec.span)
                    .why("a request path begins with `/` (RFC 9112, section 3.2.1)")
                    .help(format!("write `path: /{path}`")),
            );
        }
        for count in [&spec.unhealthy, &spec.healthy].into_iter().flatten() {
            if count.value == 0 {
                self.error(
                    Diagnostic::error("wrong-value", "a health check threshold cannot be 0", count.span)
                        .why(
                            "Docker replaces 0 with its own default (Docker Engine API, HealthConfig: \
                             \"0 means inherit\")",
                        )
                        .help("write 1 or more, or remove the key"),
                );
            }
        }
        let stated = |count: &Option<Spanned<u16>>| count.as_ref().map(|count| count.value);
        for status in probe.statuses().iter().filter(|status| !(200..500).contains(*status)) {
            self.error(
                Diagnostic::error(
                    "wrong-value",
                    format!("a probe cannot accept the status {status}"),
                    spec.span,
                )
                .help("write a status from 200 to 499, or check only the connection: `probe: {tcp: PORT}`"),
            );
        }
        let mut health = Health {
            probe,
            interval: Known::or(spec.interval, || seconds(30), "frequent enough to alert an operator"),
            timeout: Known::or(spec.timeout, || seconds(5), "a healthy service answers sooner"),
            unhealthy: Known::or(stated(&spec.unhealthy), || 3, "one failed check is not an outage"),
            healthy: Known::or(stated(&spec.healthy), || 1, "one successful check is enough"),
            start_period: spec.start_period,
        };
        if health.is_of_image() {
            let because = "Docker's default, unless the image sets another value";
            health.interval = Known::or(spec.interval, || seconds(30), because);
            health.timeout = Known::or(spec.timeout, || seconds(30), because);
            health.unhealthy = Known::or(stated(&spec.unhealthy), || 3, because);
        }
        health
    }
}
