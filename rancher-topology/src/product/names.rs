//! The names of nodes and containers that a service uses as hosts. No DNS server knows them.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::net::Ipv4Addr;

use super::Needs;
use super::announced::host_and_port;
use super::configuration::{Configuration, items};
use crate::document::Provider;
use crate::topology::{EnvironmentValue, Service, ServiceId, Topology};

/// The word of `member-names` that stands for the key `hostname`.
pub(crate) const HOSTNAME: &str = "hostname";

/// The names that each stand for one node: its own name, and the host names of its containers.
#[derive(Debug)]
pub(crate) struct HostNames<'t> {
    topology: &'t Topology,
    /// `None` if the name is ambiguous, or if Docker resolves it as the name of a service.
    addresses: HashMap<String, Option<Ipv4Addr>>,
}

impl<'t> HostNames<'t> {
    pub(crate) fn of(topology: &'t Topology) -> Self {
        let mut addresses = HashMap::new();
        let nodes = topology.nodes.iter().map(|node| (node.name.to_string(), node.address));
        for (name, address) in nodes.chain(topology.services.iter().flat_map(|own| hostnames(topology, own)))
        {
            let known = addresses.entry(name).or_insert(Some(address));
            *known = known.filter(|known| *known == address);
        }
        addresses.extend(topology.services.iter().map(|service| (service.name.to_string(), None)));
        Self { topology, addresses }
    }

    /// Returns the names that a service has to resolve and that are not in its `extra-hosts`.
    pub(crate) fn unresolved(&self, id: ServiceId, needs: Option<&Needs<'_>>) -> BTreeMap<String, Ipv4Addr> {
        let (topology, service) = (self.topology, &self.topology[id]);
        let Some(node) = service.placement.first().copied() else { return BTreeMap::new() };
        let own;
        let configuration = if let Some(needs) = needs {
            &needs.configuration
        } else {
            own = Configuration::on(topology, service, node);
            &own
        };
        let settings = needs.map_or(&[][..], |needs| &needs.facts.member_names);
        let listed =
            configuration.values(settings).into_iter().flat_map(items).map(|item| host_and_port(item).0);
        let used = configuration.lines.iter().flat_map(|line| hosts(line)).chain(listed);
        let mut names: Vec<String> =
            used.filter(|name| self.addresses.contains_key(*name)).map(str::to_owned).collect();
        // The author who types the name of a node has a DNS server for it, unless AWS has named the machine.
        if !names.is_empty() && *topology.network.provider != Provider::Aws {
            let typed = written(service);
            let typed: HashSet<&str> = typed.iter().flat_map(|text| crate::wording::words(text)).collect();
            names.retain(|name| !typed.contains(name.as_str()));
        }
        let owner = &topology[topology.namespace_service(id)];
        let own_name = hostnames(topology, owner).next().map(|(name, _)| name);
        if let Some(needs) = needs.filter(|needs| needs.is_spread()) {
            // Each member announces its name as the first one does.
            if names.iter().any(|name| name == topology[node].name.as_str()) {
                names.extend(needs.nodes().iter().map(|node| topology[*node].name.to_string()));
            }
            let is_announced = own_name.as_ref().is_some_and(|name| names.contains(name));
            if is_announced || settings.iter().any(|name| name.as_str() == HOSTNAME) {
                let members = needs.members().iter().flat_map(|id| hostnames(topology, &topology[*id]));
                names.extend(members.map(|(name, _)| name));
            }
        } else if names.iter().all(|name| Some(name) == own_name.as_ref()) {
            names.clear();
        }
        let with_address = |name: String| (*self.addresses.get(&name)?).map(|address| (name, address));
        let mut all: BTreeMap<String, Ipv4Addr> = names.into_iter().filter_map(with_address).collect();
        for (name, _) in &owner.options.extra_hosts {
            all.remove(name);
        }
        all
    }
}

/// Returns the host name of each container of a service, with the address of its node.
fn hostnames(topology: &Topology, service: &Service) -> impl Iterator<Item = (String, Ipv4Addr)> {
    service.options.hostname.iter().flat_map(move |name| {
        service.placement.iter().map(move |node| (topology.text_on(*node, name), topology[*node].address))
    })
}

/// Returns the texts of a service before their references are expanded.
fn written(service: &Service) -> Vec<String> {
    let variables = service.environment.iter().filter_map(|(_, value)| match value {
        EnvironmentValue::Literal(text) => Some(text.clone()),
        _ => None,
    });
    let files = service.files.iter().filter_map(|file| Some(file.text.as_deref()?.to_owned()));
    service.arguments().into_iter().chain(variables).chain(files).collect()
}

/// Returns the words that stand where a host does: after `@` or `://`, or before a port.
fn hosts(line: &str) -> impl Iterator<Item = &str> {
    let mut at = 0;
    line.split_inclusive(|c: char| !is_of_name(c)).filter_map(move |piece| {
        let name = piece.trim_end_matches(|c: char| !is_of_name(c));
        let (before, after) = (&line[..at], &line[at + name.len()..]);
        at += piece.len();
        let has_port = after.strip_prefix(':').is_some_and(|rest| {
            let end = rest.trim_start_matches(|c: char| c.is_ascii_digit());
            end.len() < rest.len() && !end.starts_with(is_of_name)
        });
        (has_port || before.ends_with('@') || before.ends_with("://")).then_some(name)
    })
}

fn is_of_name(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '-' | '_' | '.')
}
