//! Requests each site through each of its proxies. A service can pass its health check while its pages fail.
//!
//! The proxy's own node asks, so the answer depends neither on DNS nor on the network of the user.

use std::net::Ipv4Addr;

use rancher_topology::Topology;
use rancher_topology::scalar::ListenerProtocol;
use rancher_topology::topology::{Haproxy, Listener, ListenerRule, NodeId};
use schemars::JsonSchema;
use serde::Serialize;

use crate::deploy::survey::Machine;
use crate::remote::protocol::reports::{VisitSites, VisitedSites};
use crate::remote::protocol::state::{NodeState, ProblemKind};
use crate::remote::{Bundle, Host, Nodes};

/// The answer of one proxy to a request for a site.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct SiteStatus {
    /// The requested URL.
    pub url: String,
    /// The name of the proxy's node.
    pub node: String,
    /// The status of HTTP, if there was an answer within ten seconds.
    pub status: Option<u16>,
    /// The reason why the site does not work through this proxy.
    pub problem: Option<String>,
}

/// A page that one proxy is asked for.
#[derive(Clone)]
pub(super) struct Site<'t> {
    address: Ipv4Addr,
    listener: &'t Listener,
    /// `None` for the listener's default targets.
    rule: Option<&'t ListenerRule>,
    host: String,
    path: &'t str,
}

/// Returns the answers of a node's proxy, or the reason why it could not be asked. It takes no lock.
pub(super) fn of_installed_sites(
    nodes: &dyn Nodes,
    topology: &Topology,
    node: NodeId,
    Machine { host, state, .. }: &Machine,
) -> Result<Vec<SiteStatus>, String> {
    let answers = visit(nodes, host, Some(Bundle::bare(host)), open_sites_on(topology, node, state))?;
    Ok(answers.into_iter().map(|(_, answer)| answer).collect())
}

/// Leaves out the sites in maintenance. The installed version decides, and the file can differ from it.
pub(super) fn open_sites_on<'t>(topology: &'t Topology, node: NodeId, state: &NodeState) -> Vec<Site<'t>> {
    let is_in_maintenance = |rule: &ListenerRule| {
        state
            .problems
            .iter()
            .any(|problem| problem.kind == ProblemKind::Maintenance && problem.name == rule.condition())
    };
    let mut sites = sites_on(topology, node);
    sites.retain(|site| !site.rule.is_some_and(is_in_maintenance));
    sites
}

/// Returns the sites whose address the node has, each with its answer.
pub(super) fn visit<'t>(
    nodes: &dyn Nodes,
    host: &Host,
    bundle: Option<Bundle>,
    sites: Vec<Site<'t>>,
) -> Result<Vec<(Site<'t>, SiteStatus)>, String> {
    if sites.is_empty() {
        return Ok(Vec::new());
    }
    let reply = nodes.ask(host, &request(bundle, &sites)).map_err(|problem| problem.of(&host.name))?;
    answers(host, sites, &reply)
}

pub(super) fn request(bundle: Option<Bundle>, sites: &[Site<'_>]) -> VisitSites {
    let mut requests = Vec::new();
    for site in sites {
        requests.push(site.request(site.path));
        if site.is_restricted() {
            requests.push(site.request(Haproxy::READY_PATH));
        }
    }
    VisitSites { bundle, requests }
}

/// Reads the reply to the `request` for these sites.
pub(super) fn answers<'t>(
    host: &Host,
    sites: Vec<Site<'t>>,
    reply: &VisitedSites,
) -> Result<Vec<(Site<'t>, SiteStatus)>, String> {
    if reply.site_statuses.iter().any(|status| status == "unchecked") {
        return Err(format!("{} lacks the package openssl", host.name));
    }

    let mut words = reply.site_statuses.iter().map(String::as_str);
    let mut answers = Vec::new();
    for site in sites {
        let Some(word) = words.next() else { break };
        let lacks_target = site.is_restricted() && words.next() == Some("503");
        if word == "elsewhere" {
            continue;
        }
        let status = word.parse().ok();
        let problem = match status {
            None => Some("does not answer".to_owned()),
            Some(code @ 500..) => Some(format!("answers {code}")),
            Some(_) if lacks_target => Some("has no healthy target".to_owned()),
            Some(_) => None,
        };
        let answer = SiteStatus { url: site.url(), node: host.name.clone(), status, problem };
        answers.push((site, answer));
    }
    Ok(answers)
}

pub(super) fn sites_on(topology: &Topology, node: NodeId) -> Vec<Site<'_>> {
    let mut sites = Vec::new();
    for (balancer, proxy) in topology.haproxies().filter(|(_, proxy)| proxy.nodes.contains(&node)) {
        for listener in &topology[balancer].listeners {
            if matches!(listener.listen.protocol, ListenerProtocol::Http | ListenerProtocol::Https) {
                sites.extend(sites_of(listener, proxy.virtual_address().unwrap_or(Ipv4Addr::LOCALHOST)));
            }
        }
    }
    sites
}

/// Returns the first host and path of each rule, and the domains that no rule takes. A wildcard names no page to ask for.
fn sites_of(listener: &Listener, address: Ipv4Addr) -> Vec<Site<'_>> {
    let is_literal = |pattern: &str| !pattern.contains(['*', '?']);
    let mut sites = Vec::new();
    for rule in &listener.rules {
        let path = listener.path_to_check(rule);
        if let Some(host) = rule.hosts.iter().find(|host| is_literal(host))
            && path.starts_with('/')
            && is_literal(path)
            && listener.is_decided_by(rule, host, rule.first_page())
        {
            sites.push(Site { address, listener, rule: Some(rule), host: host.clone(), path });
        }
    }
    if listener.default_group().is_some() {
        for host in listener.domains.iter().map(|domain| domain.name.to_string()) {
            if is_literal(&host) && !listener.rules.iter().any(|rule| rule.takes(&host, "/")) {
                sites.push(Site { address, listener, rule: None, host, path: "/" });
            }
        }
    }
    sites
}

impl Site<'_> {
    /// True if the proxy asks for a password or a certain client, and so can answer in place of the application.
    fn is_restricted(&self) -> bool {
        self.rule.is_some_and(|rule| rule.settings.is_private())
    }

    /// Returns the status if the rules refuse the node's own request, whose source is the proxy's address.
    pub(super) fn refusal(&self) -> Option<u16> {
        if self.path == Haproxy::READY_PATH {
            return None;
        }
        self.rule?.settings.refusal_for(self.address.into())
    }

    /// Returns the names of the services behind the site.
    pub(super) fn services<'t>(&self, topology: &'t Topology) -> Vec<&'t str> {
        let group = self.rule.map(|rule| self.listener.group_of(rule)).or(self.listener.default_group());
        let services = group.into_iter().flat_map(|group| topology.services_behind(group));
        services.map(|service| service.name.as_str()).collect()
    }

    fn request(&self, path: &str) -> String {
        let listen = self.listener.listen;
        format!("{} {} {} {} {path}", self.address, listen.port, listen.protocol.as_str(), self.host)
    }

    fn url(&self) -> String {
        self.listener.origin(&self.host) + self.path
    }
}
