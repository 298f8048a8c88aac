//! The listener rules for the domains of services.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use indexmap::IndexMap;

use super::{HTTP, HTTPS, Site};
use crate::document::{ListenerRule, OneOrMany, Spanned};
use crate::scalar::{DnsName, HealthTarget, ListenerPort, ListenerProtocol, Text};
use crate::topology::aws_rules::MOST_VALUES_OF_A_CONDITION;

/// The rules of one listener.
pub(super) struct Rules<'a> {
    pub(super) is_on_aws: bool,
    /// The `health-check` that the file has for the listener or its load balancer.
    pub(super) written_check: Option<&'a Spanned<HealthTarget>>,
}

impl Rules<'_> {
    /// Returns the narrowest rules first: whole names before wildcards, and longer wildcards and paths before shorter ones.
    pub(super) fn of(&self, sites: &[&Site<'_>]) -> Vec<Spanned<ListenerRule>> {
        let mut rules = Vec::new();
        let mut seen = BTreeSet::new();
        for site in sites {
            let mut names_by_path: IndexMap<&str, Vec<&Spanned<DnsName>>> = IndexMap::new();
            // The listener reports a repeated domain.
            for domain in site.spec.domain.iter().filter(|domain| seen.insert(&domain.value)) {
                if domain.is_wildcard() {
                    let rank = (true, Reverse(domain.host().to_string().len()), Reverse(domain.path().len()));
                    rules.push((rank, self.rule(site, &[domain])));
                } else {
                    names_by_path.entry(domain.path()).or_default().push(domain);
                }
            }
            for (path, names) in names_by_path {
                for domains in names.chunks(self.most_hosts(site)) {
                    rules.push(((false, Reverse(0), Reverse(path.len())), self.rule(site, domains)));
                }
            }
        }
        rules.sort_by_key(|(rank, _)| *rank);
        rules.into_iter().map(|(_, rule)| rule).collect()
    }

    fn most_hosts(&self, site: &Site<'_>) -> usize {
        if !self.is_on_aws {
            usize::MAX
        } else if site.spec.clients.is_empty() {
            MOST_VALUES_OF_A_CONDITION
        } else {
            // The clients' addresses need room in the same rule.
            1
        }
    }

    /// Returns the rule for some domains of a site that have the same path.
    fn rule(&self, site: &Site<'_>, domains: &[&Spanned<DnsName>]) -> Spanned<ListenerRule> {
        let (span, path) = domains.first().map_or((site.span, ""), |first| (first.span, first.path()));
        let pattern = |text: String, span| Some(Spanned::new(text.parse::<Text>().ok()?, span));
        // A prefix ends with a segment, so `/api` does not take `/apiary`.
        let paths = if path.is_empty() { Vec::new() } else { vec![path.to_owned(), format!("{path}/*")] };
        let (protocol, check) = self.health_check(site);
        let spec = site.spec;
        let rule = ListenerRule {
            host: domains
                .iter()
                .filter_map(|domain| pattern(domain.host().to_string(), domain.span))
                .collect(),
            path: paths.into_iter().filter_map(|text| pattern(text, span)).collect::<OneOrMany<_>>(),
            forward: Spanned::new(ListenerPort { port: site.outer, protocol }, span),
            targets: Some(spec.placement.clone()),
            health_check: Some(check),
            clients: spec.clients.clone(),
            basic_auth: spec.basic_auth.clone(),
            deny_paths: spec.deny_paths.clone(),
            maintenance: spec.maintenance.clone(),
            maintenance_clients: spec.maintenance_clients.clone(),
            strip_path: if path.is_empty() { None } else { spec.strip_path.clone() },
            http2: spec.protocol.as_ref().map(|protocol| Spanned::new(protocol.is_http2(), protocol.span)),
            error_page: spec.error_page.clone(),
            response_headers: spec.response_headers.clone(),
            compress: spec.compress.clone(),
            stream_requests: spec.stream_requests.clone(),
            sticky: spec.sticky.clone(),
            access_log: spec.access_log.clone(),
        };
        Spanned::new(rule, span)
    }

    /// Returns the protocol of the site's server, and its check.
    fn health_check(&self, site: &Site<'_>) -> (ListenerProtocol, Spanned<HealthTarget>) {
        let protocol = if site.expects_tls() { HTTPS.protocol } else { HTTP.protocol };
        if let Some(written) = self.written_check
            && let Some(port) = site.host_port_for_check(written.port)
        {
            // AWS refuses a check without a path, and that error has to name the written port.
            let port = if self.is_on_aws && written.path.is_empty() { written.port } else { port };
            return (protocol, Spanned::new(HealthTarget { port, ..written.value.clone() }, written.span));
        }
        let (checked, path) = match site.probe() {
            Some(probe) => (protocol, probe.path.as_str()),
            None if self.is_on_aws => (protocol, "/"),
            None => (ListenerProtocol::Tcp, ""),
        };
        let check = HealthTarget { protocol: checked, port: site.outer, path: path.to_owned() };
        (protocol, Spanned::new(check, site.span))
    }
}
