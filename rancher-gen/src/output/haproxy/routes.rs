//! The rules of a listener in `haproxy.cfg`: their conditions, their settings and their backends.

use rancher_topology::Topology;
use rancher_topology::document::Scheme;
use rancher_topology::topology::{Listener, ListenerRule, LoadBalancer, RuleSettings};
use serde::Serialize;

use super::backends::{backend_id, has_fallback};
use super::denied_paths;
use super::listeners::is_https;
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

/// A rule. It has no patterns if it takes all requests.
#[derive(Serialize)]
pub(super) struct Route {
    backend: Raw,
    has_fallback: bool,
    /// The hosts and paths, for people.
    condition: String,
    hosts: Vec<Pattern>,
    paths: Vec<Pattern>,
    /// True if it takes only the requests that a trusted proxy has received over HTTPS.
    was_secure: bool,
    /// The ranges of the only clients. Empty for every client.
    clients: Vec<Raw>,
    /// The lines for `deny-paths`, without the condition of the rule.
    denials: Vec<Raw>,
    /// The path of the file with the users and their passwords.
    passwords: Option<String>,
    maintenance: Option<Body>,
    /// The ranges that get no maintenance page.
    exempt: Vec<Raw>,
    stripped_prefix: Option<String>,
    response_headers: Vec<(String, String)>,
    logs_all: bool,
}

#[derive(Serialize)]
pub(super) struct Pattern {
    method: Raw,
    text: String,
}

/// The body of a response, as two arguments of `http-request return`.
#[derive(Serialize)]
struct Body {
    source: Raw,
    value: String,
}

#[derive(Serialize)]
pub(super) struct HostRedirect {
    host: String,
    /// The start of the new URL, up to its path.
    prefix: String,
    /// The same for a proxy in front, which can end TLS and has its own port. It has no scheme, so the visitor's stays.
    prefix_behind_front: Option<String>,
    /// The `Strict-Transport-Security` of the site, without which a browser would ask this name in clear text again.
    strict_transport: Option<String>,
    /// As in [`Route`].
    was_secure: bool,
}

pub(super) fn routes(
    topology: &Topology,
    balancer: &LoadBalancer,
    listener: &Listener,
    was_secure: bool,
) -> Result<Vec<Route>, Unquotable> {
    listener.rules.iter().map(|rule| Route::of(topology, balancer, listener, rule, was_secure)).collect()
}

impl Route {
    fn of(
        topology: &Topology,
        balancer: &LoadBalancer,
        listener: &Listener,
        rule: &ListenerRule,
        was_secure: bool,
    ) -> Result<Self, Unquotable> {
        let (group, settings) = (listener.group_of(rule), &rule.settings);
        // HAProxy reads a header's value as a log format, in which `%` starts a variable.
        let headers =
            settings.response_headers.iter().map(|(name, value)| (name.clone(), value.replace('%', "%%")));
        Ok(Self {
            backend: backend_id(balancer, listener, Some(group))?,
            has_fallback: has_fallback(topology, listener, group),
            condition: rule.condition(),
            hosts: rule.hosts.iter().map(|host| pattern(host)).collect(),
            paths: rule.paths.iter().map(|path| pattern(path)).collect(),
            was_secure,
            clients: settings.client_ranges().into_iter().map(Raw::number).collect(),
            denials: (denied_paths::lines(&settings.denied_paths).iter())
                .map(|line| Raw::quoted(Format::Haproxy, &[Piece::Checked(line)]))
                .collect::<Result<_, _>>()?,
            passwords: settings.passwords_path(),
            maintenance: maintenance_page(settings),
            exempt: settings.maintenance_ranges().into_iter().map(Raw::number).collect(),
            stripped_prefix: settings.stripped_prefix.clone(),
            response_headers: headers.collect(),
            logs_all: settings.logs_all,
        })
    }

    /// Returns the route for the requests that a trusted proxy has received over HTTPS, and that match no rule.
    pub(super) fn to_default_of(
        topology: &Topology,
        balancer: &LoadBalancer,
        secure: &Listener,
    ) -> Result<Self, Unquotable> {
        Ok(Self {
            backend: backend_id(balancer, secure, None)?,
            has_fallback: secure.default_group().is_some_and(|group| has_fallback(topology, secure, group)),
            condition: String::new(),
            hosts: Vec::new(),
            paths: Vec::new(),
            was_secure: true,
            clients: Vec::new(),
            denials: Vec::new(),
            passwords: None,
            maintenance: None,
            exempt: Vec::new(),
            stripped_prefix: None,
            response_headers: Vec::new(),
            logs_all: secure.logs_all,
        })
    }
}

fn maintenance_page(settings: &RuleSettings) -> Option<Body> {
    if !settings.is_in_maintenance {
        return None;
    }
    Some(match &settings.maintenance_page {
        Some(page) => Body { source: Raw::word("file"), value: page.path() },
        None => Body { source: Raw::word("string"), value: RuleSettings::MAINTENANCE_PAGE.to_owned() },
    })
}

pub(super) fn host_redirects(
    balancer: &LoadBalancer,
    listener: &Listener,
    was_secure: bool,
) -> Vec<HostRedirect> {
    let is_relative = !is_https(listener) && is_behind_front(balancer);
    let redirects = listener.host_redirects.iter().map(|redirect| HostRedirect {
        host: redirect.from.to_string(),
        prefix: listener.origin(&redirect.to.to_string()),
        prefix_behind_front: if is_relative { Some(format!("//{}", redirect.to)) } else { None },
        strict_transport: strict_transport(listener, &redirect.to.to_string()),
        was_secure,
    });
    redirects.collect()
}

fn is_behind_front(balancer: &LoadBalancer) -> bool {
    let Some(haproxy) = &balancer.haproxy else { return false };
    !haproxy.fronts.is_empty() || haproxy.trusts_loopback() && *balancer.scheme == Scheme::Internal
}

fn strict_transport(listener: &Listener, host: &String) -> Option<String> {
    let rules = listener.rules.iter().filter(|rule| rule.hosts.contains(host));
    let mut headers = rules.flat_map(|rule| &rule.settings.response_headers);
    let (_, value) = headers.find(|(name, _)| name.eq_ignore_ascii_case("Strict-Transport-Security"))?;
    // The other name can be the parent of hosts without HTTPS, so `includeSubDomains` stays with the site.
    let age =
        value.split(';').map(str::trim).find(|part| part.to_ascii_lowercase().starts_with("max-age="))?;
    Some(age.replace('%', "%%"))
}

/// Converts the wildcards `*` and `?`.
pub(super) fn pattern(text: &str) -> Pattern {
    let (method, text) = method_and_text(text);
    Pattern { method: Raw::word(method), text }
}

/// Returns HAProxy's method of matching for a pattern, and the text for that method.
pub(super) fn method_and_text(text: &str) -> (&'static str, String) {
    if !text.contains(['*', '?']) {
        return ("str", text.to_owned());
    }
    let parts = text.chars().map(|own| match own {
        '*' => ".*".to_owned(),
        '?' => ".".to_owned(),
        '.' | '$' | '+' => format!("[{own}]"),
        _ => own.to_string(),
    });
    ("reg", format!("^{}$", parts.collect::<String>()))
}
