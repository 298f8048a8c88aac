//! The parts of the topology around the services: the network, the nodes, and the ports that stay open.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use indexmap::{IndexMap, IndexSet};
use ipnet::Ipv4Net;
use rancher_topology::document::{ContainerFirewall, Host};
use rancher_topology::prelude::*;
use rancher_topology::scalar::{AddressRange, Publish};

use super::addresses::is_public;
use super::compose::Value;
use super::host::Survey;

/// The names of the endpoints, and the names that a topology reserves.
pub(super) const RESERVED: [&str; 5] = ["admins", "visitors", "others", "internet", "self"];

/// The address of a node that nobody has named. No machine has it (RFC 5737), so `deploy` cannot change a wrong one.
pub(super) const PLACEHOLDER: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 10);

const SSH: u16 = 22;

#[derive(Default)]
pub(super) struct Node {
    pub(super) name: String,
    /// The address, with the length of its subnet's prefix. 32 stands for an unknown length.
    pub(super) address: Ipv4Net,
    /// The public addresses apart from `address`.
    pub(super) public: Vec<IpAddr>,
    /// The destination for ssh, unless it is the default.
    pub(super) ssh: Option<String>,
    pub(super) survey: Option<Survey>,
    /// The projects that it takes over.
    pub(super) projects: Vec<String>,
}

impl Node {
    pub(super) fn host(&self) -> Built<Host> {
        let mut host = Host::new(self.address.addr());
        host.public = self.public.iter().map(|own| (*own).into()).collect();
        host.ssh = self.ssh.as_deref().map(str::parse).transpose()?;
        Ok(host)
    }

    /// Returns the ports of sshd.
    pub(super) fn ssh_ports(&self) -> Vec<u16> {
        let own = self.other_ports().into_iter().filter(|(_, owner)| owner == "sshd");
        let own: Vec<u16> = own.map(|(ports, _)| ports.range.first()).collect();
        if own.is_empty() { vec![SSH] } else { own }
    }

    /// Returns a pool without nodes for machines like this one, and calls `guess` with each key that the host did not tell.
    pub(super) fn empty_pool(&self, guess: &mut dyn FnMut(&str)) -> Built<Pool> {
        let mut pool = Pool::of_hosts(IndexMap::new(), Os::Debian13, "docker-29".parse()?);
        match self.survey.as_ref().map(|survey| (survey.os, survey.systemd)) {
            Some((Some(os), _)) => pool.os = os.into(),
            Some((None, Some(systemd))) => (pool.os, pool.systemd) = (Os::Other.into(), Some(systemd.into())),
            _ => guess("os"),
        }
        match self.survey.as_ref().and_then(|survey| survey.engine.clone()) {
            Some(engine) => pool.engine = engine.into(),
            None => guess("engine"),
        }
        let ports = self.ssh_ports();
        pool.ssh_port = (!ports.contains(&SSH)).then(|| ports[0].into());
        Ok(pool)
    }

    /// Returns the ports that are open now and belong to no imported service, each with its owner.
    pub(super) fn other_ports(&self) -> BTreeMap<Ports, String> {
        let Some(survey) = &self.survey else { return BTreeMap::new() };
        let mut all = survey.listeners.clone();
        for container in &survey.containers {
            for binding in
                container.bindings().filter(|own| !own.address.starts_with("127.") && own.address != "::1")
            {
                let Ok(port) = format!("{}/{}", binding.published, binding.protocol).parse() else {
                    continue;
                };
                if self.projects.iter().any(|own| own == container.label("project")) {
                    all.remove(&port);
                } else {
                    all.insert(port, format!("the container {}", container.name()));
                }
            }
        }
        all
    }
}

/// Returns a name like `wanted` that a topology accepts and that is free.
pub(super) fn valid_name(wanted: &str, is_taken: impl Fn(&str) -> bool) -> String {
    let signs = wanted
        .replace(|sign: char| !sign.is_ascii_alphanumeric() && !"._-".contains(sign), "-")
        .replace("..", "-");
    let bare =
        signs[..signs.len().min(Name::MOST - 8)].trim_start_matches(['.', '_', '-']).trim_end_matches('.');
    let bare = if bare.is_empty() { "unnamed" } else { bare };
    let numbered = (2..=usize::MAX).map(|number| format!("{bare}-{number}"));
    std::iter::once(bare.to_owned()).chain(numbered).find(|name| !is_taken(name)).unwrap_or_default()
}

pub(super) type Built<T> = Result<T, Box<dyn std::error::Error>>;

/// Returns the topology without its services, and adds its comments.
pub(super) fn document(
    name: &str,
    nodes: &[Node],
    services: &Value,
    closed: &BTreeSet<[String; 2]>,
    layout: &mut Layout,
) -> Built<Document> {
    let mut file = new_document(name, network(nodes)?)?;
    let subnet = file.network.subnets.keys().next().unwrap_or(&file.network.name).value.clone();
    for node in nodes {
        file.nodes.insert(node.name.parse()?, pool(node, subnet.clone(), layout)?.into());
    }
    add_endpoints(&mut file, nodes, services, closed, layout)?;
    Ok(file)
}

/// Starts a topology file. The connections of a running application are not declared yet, so none is blocked.
pub(super) fn new_document(name: &str, network: Network) -> Built<Document> {
    let mut file = Document::new(name.parse()?, network);
    file.container_firewall = Some(ContainerFirewall::Report.into());
    Ok(file)
}

/// Returns the private subnet that all nodes are known to share. Rented servers get a derived network.
pub(super) fn network(nodes: &[Node]) -> Built<Network> {
    let is_inside = |node: &Node, range: &Ipv4Net| {
        node.address.trunc() == *range && !is_public(range.addr()) && !node.public.iter().any(IpAddr::is_ipv4)
    };
    let range = nodes
        .first()
        .map(|node| node.address.trunc())
        .filter(|range| range.prefix_len() < 30 && nodes.iter().all(|node| is_inside(node, range)));
    let Some(range) = range else { return Ok(Network::derived()) };
    let mut network = Network::new("lan".parse()?, range);
    network.subnets.insert("servers".parse()?, Subnet::new(range).into());
    Ok(network)
}

fn everyone(servers: impl IntoIterator<Item = String>) -> Built<External> {
    let mut endpoint = External::default();
    endpoint.addresses.push("internet".parse::<AddressRange>()?.into());
    endpoint.traffic_to = servers.into_iter().map(|server| server.parse()).collect::<Result<_, _>>()?;
    Ok(endpoint)
}

/// `validate` prints the reason in one line, in place of a warning that would repeat a comment.
pub(super) fn administrators(servers: impl IntoIterator<Item = String>) -> Built<External> {
    let mut endpoint = everyone(servers)?;
    let reason = "A guess, so that nobody is locked out. Write your own addresses, and remove this line";
    endpoint.allow.insert("world-open".parse()?, reason.parse()?);
    Ok(endpoint)
}

fn pool(node: &Node, subnet: Name, layout: &mut Layout) -> Built<Pool> {
    let mut comment = |key: &str, text: &str| layout.comment(&["nodes", &node.name, key], text);
    let mut pool = node.empty_pool(&mut |key| {
        comment(
            key,
            if key == "os" { "a guess: see /etc/os-release" } else { "a guess: see `docker version`" },
        );
    })?;
    if node.public.is_empty() && node.ssh.is_none() {
        pool.first_address.insert(subnet.into(), node.address.addr().into());
    } else {
        pool.hosts.insert(node.name.parse()?, node.host()?.into());
    }
    if node.address.addr() == PLACEHOLDER {
        comment("first-address", "a placeholder: write the host's address here");
    }
    for project in &node.projects {
        pool.takes_over.push(project.parse()?);
    }
    comment(
        "takes-over",
        "The first `deploy` stops all containers of these Compose projects, and keeps them so that you can go back.",
    );
    Ok(pool)
}

/// The firewall closes each port that no endpoint uses, so every port that is open now gets a client.
fn add_endpoints(
    file: &mut Document,
    nodes: &[Node],
    services: &Value,
    closed: &BTreeSet<[String; 2]>,
    layout: &mut Layout,
) -> Built<()> {
    let [mut admins, mut others] = [(); 2].map(|()| IndexSet::new());
    let mut owners = Vec::new();
    for node in nodes {
        let pool =
            if services[&node.name].is_null() { node.name.clone() } else { format!("pool:{}", node.name) };
        let ssh = node.ssh_ports();
        admins.extend(ssh.iter().map(|port| format!("{pool}:{port}")));
        for (port, owner) in node.other_ports() {
            if !ssh.iter().any(|own| port.to_string() == format!("{own}/tcp")) {
                others.insert(format!("{pool}:{port}"));
                let place = if nodes.len() > 1 { format!(" on {}", node.name) } else { String::new() };
                owners.push(format!("{port} ({owner}{place})"));
            }
        }
    }
    add_admins_and_visitors(file, admins, services, closed, layout)?;
    if !others.is_empty() {
        let comment = format!(
            "These listen on the host now: {}. Its old firewall was not read, so remove the ports that it blocks.",
            owners.join(", ")
        );
        layout.comment(&["endpoints", "others"], &comment);
        file.endpoints.insert("others".parse()?, everyone(others)?.into());
    }
    Ok(())
}

pub(super) fn add_admins_and_visitors(
    file: &mut Document,
    ssh_ports: impl IntoIterator<Item = String>,
    services: &Value,
    closed: &BTreeSet<[String; 2]>,
    layout: &mut Layout,
) -> Built<()> {
    layout.comment(
        &["endpoints"],
        "The firewall of a node closes every port that is not listed here, even the ports of other programs.",
    );
    file.endpoints.insert("admins".parse()?, administrators(ssh_ports)?.into());
    let mut visitors = IndexSet::new();
    for (name, service) in services.entries() {
        let is_open = |port: &str| !closed.contains(&[name, port].map(str::to_owned));
        visitors.extend(public_ports(name, service, is_open));
    }
    if !visitors.is_empty() {
        let mut comment = "A guess: the published ports stay open to everyone. Move private ones to an endpoint with fewer addresses.".to_owned();
        if services.entries().any(|(_, service)| service["publish"].items().iter().any(has_one_address)) {
            comment.push_str("\nA port with an address in `publish` still answers only there.");
        }
        layout.comment(&["endpoints", "visitors"], &comment);
        file.endpoints.insert("visitors".parse()?, everyone(visitors)?.into());
    }
    Ok(())
}

/// Returns whether an entry of `publish` is bound to one of the addresses that other hosts can reach.
fn has_one_address(entry: &Value) -> bool {
    let Ok(Publish { address: Some(address), .. }) = entry.word().parse() else { return false };
    !address.is_unspecified() && !address.is_loopback()
}

/// Returns the entries of `traffic-to` for the ports of a service that other hosts can reach.
fn public_ports(name: &str, service: &Value, is_open: impl Fn(&str) -> bool) -> Vec<String> {
    let published: Vec<Publish> = service["publish"]
        .items()
        .iter()
        .filter(|port| is_open(port.word()))
        .filter_map(|port| port.word().parse::<Publish>().ok())
        .filter(|port| !port.is_on_loopback())
        .collect();
    let entry = |port: &Publish| {
        let [host, inside] =
            [port.host, port.container].map(|range| Ports { protocol: port.protocol, range });
        let first = published
            .iter()
            .find(|own| own.protocol == port.protocol && own.container.overlaps(port.container));
        // The name of the service stands only for the first mapping of a port.
        if first.is_some_and(|own| own.host != port.host) {
            format!("pool:{}:{host}", service["placement"].word())
        } else {
            format!("{name}:{inside}")
        }
    };
    let on_host = service["listen"].items().iter().filter(|_| service["network"].word() == "host");
    let on_host = on_host.filter_map(|port| Some(format!("{name}:{}", port.word().parse::<Ports>().ok()?)));
    published.iter().map(entry).chain(on_host).collect()
}
