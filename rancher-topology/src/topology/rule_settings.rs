//! The settings of a listener's rule besides its condition and its targets, and the questions that they answer.
//!
//! They are its clients, passwords, pages and headers. Pages and passwords are ordinary files of the process `haproxy`.

use std::net::IpAddr;

use ipnet::IpNet;
use itertools::Itertools as _;

use super::bridges::digest;
use super::{ExternalId, Listener, ListenerRule, Service, ServiceId, TargetGroup, Topology};
use crate::diagnostic::Span;
use crate::scalar::{DnsName, Name};

/// The checks and changes that a load balancer applies to the requests of one rule.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct RuleSettings {
    /// The only endpoints whose requests are forwarded. Empty for every client.
    pub clients: Vec<RuleClient>,
    /// The users of HTTP's basic authentication, each with the name of its secret. Empty if no password is needed.
    pub users: Vec<(String, Name)>,
    /// The paths whose requests get the status 403, each with everything below it. They are sorted, and have no wildcard.
    pub denied_paths: Vec<String>,
    /// True if requests get the status 503 and are not forwarded.
    pub is_in_maintenance: bool,
    /// The user's own page for that status.
    pub maintenance_page: Option<Page>,
    /// The endpoints whose requests are forwarded during maintenance too.
    pub maintenance_clients: Vec<RuleClient>,
    /// The start of the path that the targets do not get: `/api`.
    pub stripped_prefix: Option<String>,
    /// The names and values of headers for every response. An empty value removes the header.
    pub response_headers: Vec<(String, String)>,
    /// True if successful requests are logged too.
    pub logs_all: bool,
}

/// An entry of `clients`.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct RuleClient {
    /// The entry that the name refers to.
    pub id: RuleClientId,
    /// Its name.
    pub name: Name,
    /// Its address ranges. Never empty.
    pub addresses: Vec<IpNet>,
    /// The location of the name in `clients`.
    pub span: Span,
}

/// The entry that a name in `clients` refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RuleClientId {
    /// An entry of `endpoints`.
    Endpoint(ExternalId),
    /// A container on the proxy's node, such as a VPN server, whose users arrive with its address.
    Service(ServiceId),
}

/// An HTML file that HAProxy sends in place of a server's response.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Page {
    /// The file, relative to the folder of the topology file.
    pub source: String,
    /// The location of that path.
    pub span: Span,
}

/// A host name whose requests a listener redirects to another name.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct HostRedirect {
    /// The name that the client asks for.
    pub from: DnsName,
    /// The name in the redirect.
    pub to: DnsName,
}

impl Page {
    /// The largest page in bytes. HAProxy needs a page and its headers in one buffer of 16 kB.
    pub(super) const MOST_BYTES: usize = 14_000;

    /// The folder of the pages on the proxies.
    pub(super) const FOLDER: &str = "/etc/haproxy/pages/";

    /// Returns the path of the file on the proxies.
    #[must_use]
    pub fn path(&self) -> String {
        format!("{}{:016x}.html", Self::FOLDER, digest(&self.source))
    }
}

impl RuleSettings {
    /// The text for a site in maintenance that has no page of its own.
    pub const MAINTENANCE_PAGE: &str = "<!doctype html><html lang=en><title>Maintenance</title>\
        <h1>This site is down for maintenance</h1><p>Please try again in a few minutes.</p></html>";

    /// The most bytes of `response-headers`. HAProxy reserves room for them in each response.
    pub const MOST_HEADER_BYTES: usize = 4_096;

    /// Returns the address ranges of all clients.
    #[must_use]
    pub fn client_ranges(&self) -> Vec<IpNet> {
        ranges_of(&self.clients)
    }

    /// Returns the address ranges that get no maintenance page.
    #[must_use]
    pub fn maintenance_ranges(&self) -> Vec<IpNet> {
        if self.is_in_maintenance { ranges_of(&self.maintenance_clients) } else { Vec::new() }
    }

    /// Returns the status for a visitor without a password, or `None` if the load balancer forwards the request.
    #[must_use]
    pub fn refusal_for(&self, visitor: IpAddr) -> Option<u16> {
        let has_visitor = |ranges: Vec<IpNet>| ranges.iter().any(|range| range.contains(&visitor));
        if !self.clients.is_empty() && !has_visitor(self.client_ranges()) {
            Some(403)
        } else if !self.users.is_empty() {
            Some(401)
        } else if self.is_in_maintenance && !has_visitor(self.maintenance_ranges()) {
            Some(503)
        } else {
            None
        }
    }

    pub(crate) fn denies(&self, path: &str) -> bool {
        self.denied_paths.iter().any(|parent| std::path::Path::new(path).starts_with(parent))
    }

    /// Returns the paths that these settings deny, and `other` does not.
    pub(crate) fn paths_denied_beyond(&self, other: &Self) -> impl Iterator<Item = &String> {
        self.denied_paths.iter().filter(|path| !other.denies(path))
    }

    /// Returns true if the rule has `clients` or asks for a password.
    #[must_use]
    pub fn is_private(&self) -> bool {
        !self.clients.is_empty() || !self.users.is_empty()
    }

    /// Returns the path of the proxies' file with the users and passwords, if the rule has users.
    #[must_use]
    pub fn passwords_path(&self) -> Option<String> {
        let text = self.passwords_text()?;
        Some(format!("/etc/haproxy/passwords/{:016x}", digest(&text)))
    }

    /// Returns the template of that file. The encoding keeps a password with any characters on one line.
    pub(crate) fn passwords_text(&self) -> Option<String> {
        if self.users.is_empty() {
            return None;
        }
        let lines: Vec<String> = self
            .users
            .iter()
            .map(|(user, secret)| format!("{user}:${{{{ secret {secret} url }}}}\n"))
            .collect();
        Some(lines.concat())
    }

    /// Describes the settings that decide who gets an answer: `only for office`, `behind a password`.
    #[must_use]
    pub fn restrictions(&self) -> Vec<String> {
        let mut phrases = Vec::new();
        if !self.clients.is_empty() {
            phrases.push(format!("only for {}", names_of(&self.clients)));
        }
        if !self.users.is_empty() {
            phrases.push("behind a password".to_owned());
        }
        if !self.denied_paths.is_empty() {
            phrases.push(format!("closed at {}", self.denied_paths.join(" and ")));
        }
        if self.is_in_maintenance {
            phrases.push(self.maintenance_phrase());
        }
        phrases
    }

    /// Returns `in maintenance`, with the clients that it leaves out.
    #[must_use]
    pub fn maintenance_phrase(&self) -> String {
        if self.maintenance_clients.is_empty() {
            return "in maintenance".to_owned();
        }
        format!("in maintenance except for {}", names_of(&self.maintenance_clients))
    }
}

fn ranges_of(clients: &[RuleClient]) -> Vec<IpNet> {
    let mut ranges: Vec<IpNet> = clients.iter().flat_map(|client| &client.addresses).copied().collect();
    ranges.sort_unstable();
    ranges.dedup();
    ranges
}

fn names_of(clients: &[RuleClient]) -> String {
    clients.iter().map(|client| client.name.as_str()).join(" and ")
}

impl Listener {
    /// Returns the endpoints in the `clients` of all rules, each once.
    #[must_use]
    pub fn clients(&self) -> Vec<&RuleClient> {
        distinct_clients(self.rules.iter())
    }

    /// Returns the only clients whose requests reach the target groups that `is_meant` selects, or `None` for every client.
    pub(crate) fn clients_of(&self, is_meant: impl Fn(&TargetGroup) -> bool) -> Option<Vec<&RuleClient>> {
        let rules = self.rules.iter().filter(|rule| is_meant(self.group_of(rule)));
        if self.default_group().is_some_and(&is_meant)
            || rules.clone().any(|rule| rule.settings.clients.is_empty())
        {
            return None;
        }
        Some(distinct_clients(rules))
    }
}

fn distinct_clients<'l>(rules: impl Iterator<Item = &'l ListenerRule>) -> Vec<&'l RuleClient> {
    let mut clients: Vec<&RuleClient> = Vec::new();
    for client in rules.flat_map(|rule| &rule.settings.clients) {
        if clients.iter().all(|known| known.id != client.id) {
            clients.push(client);
        }
    }
    clients
}

impl Topology {
    /// Returns the services that get the requests of a target group.
    #[must_use]
    pub fn services_behind(&self, group: &TargetGroup) -> Vec<&Service> {
        self.services
            .iter()
            .filter(|service| self.served_port(service, group, group.forward.port).is_some())
            .collect()
    }

    /// Returns the rules that forward to a service, each with its listener.
    #[must_use]
    pub fn rules_to(&self, service: &Service) -> Vec<(&Listener, &ListenerRule)> {
        let mut found = Vec::new();
        for listener in self.load_balancers.iter().flat_map(|balancer| &balancer.listeners) {
            for rule in &listener.rules {
                let group = listener.group_of(rule);
                if self.served_port(service, group, group.forward.port).is_some() {
                    found.push((listener, rule));
                }
            }
        }
        found
    }
}
