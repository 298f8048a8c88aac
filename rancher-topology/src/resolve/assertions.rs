//! Resolves the names in assertions to endpoints.

use itertools::Itertools as _;

use super::Resolver;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::Spanned;
use crate::scalar;
use crate::topology::{Assertion, Endpoint, EndpointError, Topology};

impl Resolver<'_> {
    pub(super) fn assertions(&mut self, topology: &Topology) -> Vec<Assertion> {
        let document = self.document;
        let mut all = Vec::new();
        for spec in &document.assert {
            let subject = self.endpoint(topology, spec, &spec.subject, true);
            let object = self.endpoint(topology, spec, &spec.object, false);
            let (Some(subject), Some(object)) = (subject, object) else { continue };
            all.push(Assertion {
                sentence: spec.value.clone(),
                subject,
                can: spec.can,
                object,
                ports: spec.ports,
                span: spec.span,
            });
        }
        all
    }

    fn endpoint(
        &mut self,
        topology: &Topology,
        spec: &Spanned<scalar::Assertion>,
        word: &str,
        is_first: bool,
    ) -> Option<Vec<Endpoint>> {
        let wrong = match topology.endpoints_named(word) {
            Ok(endpoints) => return Some(endpoints),
            Err(wrong) => wrong,
        };
        let sections = ["services", "nodes", "databases", "load-balancers", "tunnels", "endpoints"];
        if sections.iter().any(|section| self.has_lost(section)) {
            return None;
        }
        let span = word_in(spec, word, is_first);
        let message = wrong.of(word);
        let help = match wrong {
            EndpointError::Unknown(None) => {
                "write a service, a role, a node, a pool, a database, a load balancer, `NAME@NODE`, \
                 `internet`, an address or a CIDR"
                    .to_owned()
            }
            EndpointError::NoAddress => {
                "write an address as `10.0.1.5`, a network as `10.0.1.0/24`".to_owned()
            }
            EndpointError::Unknown(Some(near)) => format!("did you mean `{near}`?"),
            EndpointError::Tunnel(carries) => format!("write the service behind the tunnel: `{carries}`"),
            EndpointError::Elsewhere(words) if words.is_empty() => {
                "`@NODE` can only follow a service".to_owned()
            }
            EndpointError::Several(words) | EndpointError::Elsewhere(words) => {
                format!("write {}", quoted(&words))
            }
        };
        self.error(Diagnostic::error("unknown-name", message, span).help(help));
        None
    }
}

fn quoted(words: &[String]) -> String {
    words.iter().map(|word| format!("`{word}`")).join(" or ")
}

/// Returns the span of an assertion's subject or object. Falls back to the whole assertion if its layout is unusual.
fn word_in(spec: &Spanned<scalar::Assertion>, word: &str, is_first: bool) -> Span {
    let written = spec.value.to_string();
    let length = spec.span.end - spec.span.start;
    let port = spec.ports.map_or(0, |ports| format!(" on {ports}").len());
    // Count from the start, because the file may omit the protocol at the end.
    let before = if is_first { 0 } else { written.len() - port - word.len() };
    let plain = [written.len(), written.len().saturating_sub("/tcp".len())];
    let quotes = if plain.contains(&length) {
        0
    } else if plain.contains(&length.saturating_sub(2)) {
        1
    } else {
        return spec.span;
    };
    let start = spec.span.start + quotes + before;
    Span { start, end: start + word.len() }
}
