//! Probe requests, and the responses of healthy servers.

use std::sync::LazyLock;

use serde::Deserialize;

use super::named_or_recognised;
use crate::document::decode::decode;
use crate::document::source;
use crate::scalar::Text;
use crate::topology::{Probe, ServiceId, Topology};

const ANSWERS: &str = include_str!("answers.yaml");

static ALL: LazyLock<Vec<Protocol>> =
    LazyLock::new(|| source::parse(ANSWERS).ok().and_then(|tree| decode(&tree).value).unwrap_or_default());

/// A protocol with a request that needs no password.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Protocol {
    name: String,
    #[serde(default)]
    products: Vec<Text>,
    ports: Vec<u16>,
    #[serde(default)]
    ask: String,
    answer: String,
    #[allow(dead_code, reason = "for the person who updates the row")]
    sources: Vec<String>,
}

/// A probe request and its expected response.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Question {
    /// The protocol.
    pub protocol: String,
    /// The request, with the escapes of `printf %b`. Empty if the server sends first.
    pub ask: String,
    /// An extended regular expression for the start of the response. Non-printable bytes appear as dots.
    pub answer: String,
    /// True if a healthy server always responds like this. False if the protocol is guessed from the port.
    pub is_certain: bool,
}

/// Returns the probe request for a container port of `service`, or for a host process if `service` is `None`.
pub(crate) fn question(topology: &Topology, service: Option<ServiceId>, port: u16) -> Option<Question> {
    let Some(id) = service else { return usual(port) };
    let health = topology[id].health.as_ref().filter(|health| !health.probe.uses_tls());
    if let Some(health) = health
        && let Probe::Http { port: own, path, .. } = &health.probe
        && *own == port
        && let Some(headers) = topology.probe_headers(&topology[id])
    {
        return Some(Question {
            protocol: "HTTP".to_owned(),
            ask: format!(
                "GET {} HTTP/1.0\\r\\nHost: {}\\r\\n\\r\\n",
                path.as_str().replace('\\', "\\\\"),
                *headers.host
            ),
            answer: if health.probe.statuses().is_empty() {
                r"^HTTP/1\.[01] [23]"
            } else {
                r"^HTTP/1\.[01] [234]"
            }
            .to_owned(),
            is_certain: true,
        });
    }
    let Some(product) = named_or_recognised(topology, id) else { return usual(port) };
    let own = ALL.iter().find(|protocol| protocol.products.contains(&product.title));
    match own {
        Some(protocol) if protocol.ports.contains(&port) => Some(protocol.question(true)),
        // A known product uses different protocols on its other ports.
        _ => usual(port).filter(|_| own.is_none()),
    }
}

/// Returns the request for the usual protocol of a port.
fn usual(port: u16) -> Option<Question> {
    ALL.iter().find(|protocol| protocol.ports.contains(&port)).map(|protocol| protocol.question(false))
}

impl Protocol {
    fn question(&self, is_certain: bool) -> Question {
        Question {
            protocol: self.name.clone(),
            ask: self.ask.clone(),
            answer: self.answer.clone(),
            is_certain,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{ALL, question};
    use crate::validate::complete;

    #[test]
    fn each_protocol_names_products_that_exist() {
        assert!(!ALL.is_empty());
        let known = |name: &super::Text| super::super::ALL.iter().any(|(_, product)| product.title == *name);
        for protocol in ALL.iter() {
            assert!(protocol.products.iter().all(known), "{protocol:?}");
        }
    }

    #[test]
    fn the_health_check_takes_precedence_then_the_product_then_the_port() {
        let ask = |service: &str, port| {
            let text = complete(&format!("services: {{one: {{placement: node, {service}}}}}\n"));
            let topology = crate::load(&text).unwrap();
            let asked = question(&topology, topology.service_ids().next(), port)?;
            Some((asked.protocol, asked.ask, asked.is_certain))
        };
        let known = |protocol: &str, ask: &str, is_certain| Some((protocol.into(), ask.into(), is_certain));
        assert_eq!(ask("image: 'redis:7'", 6379), known("Redis", r"PING\r\n", true));
        assert_eq!(ask("image: 'shop/cache:7'", 6379), known("Redis", r"PING\r\n", false));
        assert_eq!(ask("image: 'zookeeper:3.9'", 3888), None);
        let health =
            "image: 'redis:7', publish: ['80:80'], health: {probe: {http: {port: 80, path: /ready}}}";
        assert_eq!(ask(health, 80), known("HTTP", r"GET /ready HTTP/1.0\r\nHost: localhost\r\n\r\n", true));
        assert_eq!(ask("image: 'shop/app:1'", 4711), None);
    }
}
