//! The services that get the requests for each domain.

use std::borrow::Cow;
use std::collections::BTreeSet;

use indexmap::IndexSet;

use super::{
    Haproxy, Listener, ListenerRule, LoadBalancerId, RuleSettings, ServiceId, TargetGroup, Topology,
};
use crate::scalar::{ListenerProtocol, Ports, Protocol};

/// The ports on which the ingress controller of Kubernetes serves Rancher.
const RANCHER_PORTS: [u16; 2] = [80, 443];

/// The destination of some requests for a domain at one listener.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct DomainRoute {
    /// The host name. It can have a wildcard.
    pub domain: String,
    /// The patterns for the path. Empty if the route takes all remaining paths.
    pub paths: Vec<String>,
    /// The load balancer that the domain points to.
    pub balancer: LoadBalancerId,
    /// The port of the listener.
    pub port: u16,
    /// The listener's decision about these requests.
    pub action: RouteAction,
    /// The clients, passwords and pages of the rule that takes the requests. Without a rule, there are none.
    pub settings: RuleSettings,
    /// The services that get the requests, each with the port that it listens on. Empty if no service gets them.
    pub servers: Vec<(ServiceId, u16)>,
    /// The position in [`Listener::target_groups`], if the requests are forwarded.
    pub(crate) group: Option<usize>,
}

/// The decision of a listener about a request.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum RouteAction {
    /// The request goes to a target group.
    Forward,
    /// The domain has rules only for other paths, so the request goes to the listener's default target group.
    FallBack,
    /// The client is sent to this host name.
    RedirectToHost(String),
    /// The client is sent to this port.
    RedirectToPort(u16),
    /// The listener answers with the status 404.
    NotFound,
}

impl DomainRoute {
    /// Returns the domain with the first pattern for the path: `example.org/api`.
    #[must_use]
    pub fn address(&self) -> String {
        match self.paths.first() {
            Some(path) if path.starts_with('/') => format!("{}{path}", self.domain),
            _ => self.domain.clone(),
        }
    }
}

impl Listener {
    /// Returns true if one of its rules takes the requests for this host and path, and no earlier rule does.
    #[must_use]
    pub fn is_decided_by(&self, rule: &ListenerRule, host: &str, path: &str) -> bool {
        self.rules.iter().find(|first| first.takes(host, path)).is_some_and(|first| std::ptr::eq(first, rule))
    }

    /// Returns the start of its URLs for a host, such as `https://example.com:8443`.
    #[must_use]
    pub fn origin(&self, host: &str) -> String {
        match (self.listen.protocol, self.listen.port) {
            (ListenerProtocol::Http, 80) => format!("http://{host}"),
            (ListenerProtocol::Http, port) => format!("http://{host}:{port}"),
            (ListenerProtocol::Https, 443) => format!("https://{host}"),
            (ListenerProtocol::Https, port) => format!("https://{host}:{port}"),
            (_, port) => format!("tcp://{host}:{port}"),
        }
    }

    /// Returns the path that shows whether a rule works. A gRPC server has no pages, so the proxy answers for it.
    #[must_use]
    pub fn path_to_check<'r>(&self, rule: &'r ListenerRule) -> &'r str {
        if self.group_of(rule).is_http2 { Haproxy::READY_PATH } else { rule.first_page() }
    }
}

impl ListenerRule {
    /// Returns true if the rule takes the requests for this host and path.
    #[must_use]
    pub fn takes(&self, host: &str, path: &str) -> bool {
        accepts(&self.hosts, host) && accepts(&self.paths, path)
    }

    /// Returns its first path, without a final wildcard.
    #[must_use]
    pub fn first_page(&self) -> &str {
        self.paths.first().map_or("/", |path| path.trim_end_matches('*'))
    }

    /// Returns true if the rule takes every path of its hosts.
    pub(crate) fn takes_all_paths(&self) -> bool {
        self.paths.is_empty() || self.paths.iter().any(|path| path == "/*" || path == "*")
    }

    /// Returns the patterns for the host. A rule for every host has `*`.
    pub(crate) fn host_patterns(&self) -> Vec<&str> {
        if self.hosts.is_empty() { vec!["*"] } else { self.hosts.iter().map(String::as_str).collect() }
    }

    /// Returns true if the rule is for all names that match `pattern`.
    pub(crate) fn has_host(&self, pattern: &str) -> bool {
        accepts(&self.hosts, pattern)
    }

    /// Returns true if the rule is for some of the names that match `pattern`.
    pub(crate) fn shares_host(&self, pattern: &str) -> bool {
        self.has_host(pattern) || self.hosts.iter().any(|host| is_match(pattern, host))
    }
}

impl Topology {
    /// Returns the routes of all domains that the topology file names, listener by listener.
    #[must_use]
    pub fn domain_routes(&self) -> Vec<DomainRoute> {
        let mut routes = Vec::new();
        for (balancer, listener) in self.listeners_with_balancers() {
            let domains: IndexSet<_> = self.names_of_listener(balancer, listener).collect();
            for domain in domains {
                routes.extend(self.routes_of_path(balancer, listener, &domain, ""));
            }
        }
        routes
    }

    /// Returns the routes of `DOMAIN` or of `DOMAIN/PATH` at the listeners that name the domain.
    ///
    /// With a path, each listener has one route. A wildcard in the topology file matches the names below it.
    pub(crate) fn routes_of_domain(&self, address: &str) -> Vec<DomainRoute> {
        let Some((domain, path)) = split(address) else { return Vec::new() };
        let mut routes = Vec::new();
        for (balancer, listener) in self.listeners_of_domain(&domain) {
            routes.extend(self.routes_of_path(balancer, listener, &domain, path));
        }
        routes
    }

    /// Returns true if a listener names the domain of `DOMAIN` or of `DOMAIN/PATH`.
    #[must_use]
    pub fn has_domain(&self, address: &str) -> bool {
        !self.balancers_of_domain(address).is_empty()
    }

    /// Returns the load balancers with a listener that names the domain of `DOMAIN` or `DOMAIN/PATH`.
    pub(crate) fn balancers_of_domain(&self, address: &str) -> BTreeSet<LoadBalancerId> {
        let Some((domain, _)) = split(address) else { return BTreeSet::new() };
        self.listeners_of_domain(&domain).map(|(balancer, _)| balancer).collect()
    }

    /// Returns the routes of `DOMAIN` or `DOMAIN/PATH` on some ports of a load balancer, whether their listeners name the domain or not.
    pub(crate) fn routes_on_ports(
        &self,
        address: &str,
        balancer: LoadBalancerId,
        ports: Ports,
    ) -> Vec<DomainRoute> {
        let Some((domain, path)) = split(address) else { return Vec::new() };
        let mut routes = Vec::new();
        for listener in &self[balancer].listeners {
            if ports.protocol == Protocol::Tcp && ports.range.contains(listener.listen.port) {
                routes.extend(self.routes_of_path(balancer, listener, &domain, path));
            }
        }
        routes
    }

    /// Returns the route of `path`. If it is empty, returns the routes of all paths that the listener serves.
    fn routes_of_path(
        &self,
        balancer: LoadBalancerId,
        listener: &Listener,
        domain: &str,
        path: &str,
    ) -> Vec<DomainRoute> {
        let mut routes = self.routes_at(balancer, listener, domain);
        if !path.is_empty() {
            routes.retain(|route| accepts(&route.paths, path));
            routes.truncate(1);
        } else if routes.len() > 1 {
            routes.retain(|route| matches!(route.action, RouteAction::Forward | RouteAction::FallBack));
        }
        routes
    }

    fn listeners_with_balancers(&self) -> impl Iterator<Item = (LoadBalancerId, &Listener)> {
        self.load_balancer_ids().flat_map(|id| self[id].listeners.iter().map(move |listener| (id, listener)))
    }

    fn listeners_of_domain(&self, domain: &str) -> impl Iterator<Item = (LoadBalancerId, &Listener)> {
        self.listeners_with_balancers().filter(|(balancer, listener)| {
            self.names_of_listener(*balancer, listener).any(|name| is_match(&name, domain))
        })
    }

    /// Returns the host names and patterns of a listener in lowercase. A name can repeat.
    fn names_of_listener<'l>(
        &self,
        balancer: LoadBalancerId,
        listener: &'l Listener,
    ) -> impl Iterator<Item = Cow<'l, str>> {
        let domains = listener.domains.iter().map(|domain| domain.name.as_str());
        let hosts = listener.rules.iter().flat_map(|rule| &rule.hosts).map(String::as_str);
        let redirects = listener.host_redirects.iter().map(|redirect| redirect.from.as_str());
        let rancher = self.name_of_rancher(balancer, listener).map(Cow::Owned);
        domains.chain(hosts).chain(redirects).map(Cow::Borrowed).chain(rancher)
    }

    fn name_of_rancher(&self, balancer: LoadBalancerId, listener: &Listener) -> Option<String> {
        let kubernetes = self.kubernetes.as_ref()?;
        let ingress = kubernetes.ingress.unwrap_or(kubernetes.address);
        if ingress != balancer || !RANCHER_PORTS.contains(&listener.listen.port) {
            return None;
        }
        Some(kubernetes.rancher.as_ref()?.hostname.to_ascii_lowercase())
    }

    /// Returns the routes of a domain in the order in which the listener tries them. The last one takes every path.
    fn routes_at(&self, balancer: LoadBalancerId, listener: &Listener, domain: &str) -> Vec<DomainRoute> {
        let route = |action, rule: Option<&ListenerRule>, group: Option<usize>| DomainRoute {
            domain: domain.to_owned(),
            paths: rule.map_or_default(|rule| rule.paths.clone()),
            balancer,
            port: listener.listen.port,
            action,
            settings: rule.map_or_default(|rule| rule.settings.clone()),
            servers: group.map_or_default(|group| self.servers_of_group(&listener.target_groups[group])),
            group,
        };
        let mut redirects = listener.host_redirects.iter();
        if let Some(redirect) = redirects.find(|redirect| is_match(redirect.from.as_str(), domain)) {
            return vec![route(RouteAction::RedirectToHost(redirect.to.to_string()), None, None)];
        }
        let mut routes = Vec::new();
        for rule in listener.rules.iter().filter(|rule| accepts(&rule.hosts, domain)) {
            routes.push(route(RouteAction::Forward, Some(rule), Some(rule.group)));
            if rule.takes_all_paths() {
                return routes;
            }
        }
        let action = match (listener.default_group(), listener.redirect) {
            (Some(_), _) if routes.is_empty() => RouteAction::Forward,
            (Some(_), _) => RouteAction::FallBack,
            (None, Some(target)) => RouteAction::RedirectToPort(target.port),
            (None, None) => RouteAction::NotFound,
        };
        routes.push(route(action, None, listener.default_group_position()));
        routes
    }

    /// Returns the services behind a target group, each with the port that it listens on.
    pub(crate) fn servers_of_group(&self, group: &TargetGroup) -> Vec<(ServiceId, u16)> {
        let mut servers = Vec::new();
        for service in self.service_ids() {
            if let Some(port) = self.served_port(&self[service], group, group.forward.port) {
                servers.push((service, port));
            }
        }
        servers
    }
}

/// Returns the host name in lowercase and the path, without a query. Returns `None` for an address with a user or a port.
fn split(address: &str) -> Option<(String, &str)> {
    let address = address.split(['?', '#']).next().unwrap_or_default();
    let (host, path) = address.split_at(address.find('/').unwrap_or(address.len()));
    (!host.contains(['@', ':'])).then(|| (host.trim_end_matches('.').to_ascii_lowercase(), path))
}

/// A rule without patterns accepts every text.
pub(crate) fn accepts(patterns: &[String], text: &str) -> bool {
    patterns.is_empty() || patterns.iter().any(|pattern| is_match(pattern, text))
}

/// Compares a text with a pattern in which `*` stands for any characters, and `?` for one.
fn is_match(pattern: &str, text: &str) -> bool {
    let (pattern, text) = (pattern.as_bytes(), text.as_bytes());
    let (mut in_pattern, mut in_text) = (0, 0);
    // After a mismatch, the last `*` takes one more character. Earlier ones never need to.
    let mut after_star = None;
    while in_text < text.len() {
        match pattern.get(in_pattern) {
            Some(b'*') => {
                in_pattern += 1;
                after_star = Some((in_pattern, in_text));
            }
            Some(sign) if *sign == b'?' || *sign == text[in_text] => {
                in_pattern += 1;
                in_text += 1;
            }
            _ => {
                let Some((resumed, taken)) = after_star else { return false };
                (in_pattern, in_text) = (resumed, taken + 1);
                after_star = Some((in_pattern, in_text));
            }
        }
    }
    pattern[in_pattern..].iter().all(|sign| *sign == b'*')
}

#[cfg(test)]
mod tests {
    use super::{is_match, split};

    #[test]
    fn a_query_is_part_of_neither_the_host_nor_the_path() {
        for (address, path) in
            [("Example.org?next=/a", ""), ("example.org/a?b=c", "/a"), ("example.org#a", "")]
        {
            assert_eq!(split(address), Some(("example.org".to_owned(), path)), "{address}");
        }
    }

    #[test]
    fn a_star_stands_for_any_characters_and_a_question_mark_for_one() {
        for (pattern, text, expected) in [
            ("example.org", "example.org", true),
            ("example.org", "example.org.uk", false),
            ("*.example.org", "a.b.example.org", true),
            ("*.example.org", "example.org", false),
            ("/api/*", "/api/", true),
            ("/api/*", "/apiary", false),
            ("/*/v?/*.png", "/a/v/b/v1/c.png.png", true),
            ("/v?", "/v", false),
        ] {
            assert_eq!(is_match(pattern, text), expected, "{pattern} and {text}");
        }
    }
}
