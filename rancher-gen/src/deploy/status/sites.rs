//! Requests each site through each of its proxies. A service can pass its health check while its pages fail.
//!
//! The proxy's own node asks, so the answer depends neither on DNS nor on the network of the user.

use std::net::Ipv4Addr;

use rancher_topology::Topology;
use rancher_topology::scalar::ListenerProtocol;
use rancher_topology::topology::{Haproxy, Listener, NodeId};
use schemars::JsonSchema;
use serde::Serialize;

use crate::deploy::survey::Machine;
use crate::remote::protocol::reports::VisitSites;
use crate::remote::protocol::state::{NodeState, ProblemKind};
use crate::remote::{Bundle, Nodes};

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

struct Site {
    address: Ipv4Addr,
    port: u16,
    scheme: &'static str,
    host: String,
    path: String,
    /// True if the proxy asks for a password or a certain client, and so can answer in place of the application.
    is_restricted: bool,
}

/// Returns the answers of a node's proxy, or the reason why it could not be asked.
pub(super) fn visit(
    nodes: &dyn Nodes,
    topology: &Topology,
    node: NodeId,
    Machine { host, state, .. }: &Machine,
) -> Result<Vec<SiteStatus>, String> {
    let sites = sites_on(topology, node, state);
    if sites.is_empty() {
        return Ok(Vec::new());
    }
    let mut requests = Vec::new();
    for site in &sites {
        requests.push(site.request(&site.path));
        if site.is_restricted {
            requests.push(site.request(Haproxy::READY_PATH));
        }
    }
    let request = VisitSites { bundle: Bundle::bare(host), requests };
    let reply = nodes.ask(host, &request).map_err(|problem| problem.of(&host.name))?;
    if reply.site_statuses.iter().any(|status| status == "unchecked") {
        return Err(format!("{} lacks the package openssl", host.name));
    }

    let mut statuses = reply.site_statuses.iter().map(|status| status.parse::<u16>().ok());
    let mut answers = Vec::new();
    for site in &sites {
        let Some(status) = statuses.next() else { break };
        let lacks_target = site.is_restricted && statuses.next() == Some(Some(503));
        let problem = match status {
            None => Some("does not answer".to_owned()),
            Some(code @ 500..) => Some(format!("answers {code}")),
            Some(_) if lacks_target => Some("has no healthy target".to_owned()),
            Some(_) => None,
        };
        answers.push(SiteStatus { url: site.url(), node: host.name.clone(), status, problem });
    }
    Ok(answers)
}

fn sites_on(topology: &Topology, node: NodeId, state: &NodeState) -> Vec<Site> {
    let mut sites = Vec::new();
    for (balancer, proxy) in topology.haproxies().filter(|(_, proxy)| proxy.nodes.contains(&node)) {
        let address = match proxy.virtual_address() {
            None => Ipv4Addr::LOCALHOST,
            Some(address) if state.addresses.contains(&address) => address,
            Some(_) => continue,
        };
        for listener in &topology[balancer].listeners {
            sites.extend(sites_of(listener, address, state));
        }
    }
    sites
}

/// Returns the first host and path of each rule, and the domains that no rule takes. A wildcard names no page to ask for.
fn sites_of(listener: &Listener, address: Ipv4Addr, state: &NodeState) -> Vec<Site> {
    let scheme = match listener.listen.protocol {
        ListenerProtocol::Http => "http",
        ListenerProtocol::Https => "https",
        _ => return Vec::new(),
    };
    let site = |host: &str, path: &str, is_restricted| Site {
        address,
        port: listener.listen.port,
        scheme,
        host: host.to_owned(),
        path: path.to_owned(),
        is_restricted,
    };
    let is_literal = |pattern: &str| !pattern.contains(['*', '?']);
    let mut sites = Vec::new();
    for rule in &listener.rules {
        // The installed version decides, and the file can differ from it.
        let is_in_maintenance = state
            .problems
            .iter()
            .any(|problem| problem.kind == ProblemKind::Maintenance && problem.name == rule.condition());
        let path = rule.paths.first().map_or("/", |path| path.trim_end_matches('*'));
        if let Some(host) = rule.hosts.iter().find(|host| is_literal(host))
            && path.starts_with('/')
            && is_literal(path)
            && !is_in_maintenance
        {
            let settings = &rule.settings;
            sites.push(site(host, path, !settings.users.is_empty() || !settings.client_ranges().is_empty()));
        }
    }
    if listener.default_group().is_some() {
        for host in listener.domains.iter().map(|domain| domain.name.to_string()) {
            let is_taken =
                listener.rules.iter().any(|rule| rule.paths.is_empty() && rule.hosts.contains(&host));
            if is_literal(&host) && !is_taken {
                sites.push(site(&host, "/", false));
            }
        }
    }
    sites
}

impl Site {
    fn request(&self, path: &str) -> String {
        format!("{} {} {} {} {path}", self.address, self.port, self.scheme, self.host)
    }

    fn url(&self) -> String {
        let Self { port, scheme, host, path, .. } = self;
        match (*scheme, port) {
            ("http", 80) | ("https", 443) => format!("{scheme}://{host}{path}"),
            _ => format!("{scheme}://{host}:{port}{path}"),
        }
    }
}
