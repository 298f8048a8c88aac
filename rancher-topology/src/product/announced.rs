//! The addresses that members announce to each other and to clients.

use std::net::{IpAddr, Ipv4Addr};

use super::Needs;
use super::configuration::{Configuration, has_hidden_settings, items};
use super::listening::is_about_listening;
use super::settings::{Setting, settings};
use super::started::is_script;
use crate::document::{ProductAnnounce, SettingPlace};
use crate::scalar::{Protocol, is_loopback};
use crate::topology::{NodeId, Service, ServiceNetwork};

/// An address that other nodes cannot reach.
#[derive(Debug)]
pub(crate) struct Unreachable<'t> {
    pub(crate) row: &'t ProductAnnounce,
    /// The announced value with the reason why it is wrong. `None` if the setting is missing.
    pub(crate) wrong: Option<(String, AddressFault)>,
    /// The right setting, for this image.
    pub(crate) write: &'t str,
    pub(crate) into: SettingPlace,
}

#[derive(Debug)]
pub(crate) enum AddressFault {
    /// The address leads elsewhere, for this reason.
    Misleads(String),
    /// The address is right, but the server listens on this port only at its loopback address.
    LoopbackListener(u16),
}

impl Unreachable<'_> {
    /// Returns the name and the value of a variable.
    pub(crate) fn variable(&self) -> Option<(&str, &str)> {
        self.write.split_once('=').filter(|_| self.into == SettingPlace::Environment)
    }

    /// Returns the arguments to add to a command, if adding them to its end is certain to reach the server.
    pub(crate) fn arguments(&self, service: &Service) -> Option<Vec<&str>> {
        if self.into != SettingPlace::Command || service.command.is_empty() || is_script(&service.arguments())
        {
            return None;
        }
        Some(option_words(self.write))
    }
}

/// Splits `--name VALUE` into two arguments. `--name=VALUE` is one.
pub(super) fn option_words(write: &str) -> Vec<&str> {
    let option = write.split_once(' ').filter(|(name, _)| !name.contains('='));
    option.map_or_else(|| vec![write], |(name, value)| vec![name, value])
}

impl<'t> Needs<'t> {
    /// Returns the settings by which the service announces no address that another node can reach.
    pub(crate) fn unreachable(&self) -> Vec<Unreachable<'t>> {
        let is_bridged = match &self.owner().network {
            ServiceNetwork::Host => false,
            network if network.is_only_bridged() => true,
            _ => return Vec::new(),
        };
        let of_image = self.server.as_ref().and_then(|server| server.image.announce.as_deref());
        let rows = self.facts.announce.iter().filter(|row| self.applies(&row.role, &row.when, &row.unless));
        rows.filter_map(|row| {
            let wrong = if self.configuration.values(&row.set_by).is_empty() {
                (is_bridged && !has_hidden_settings(self.service)).then_some(None)?
            } else {
                // A fixed address is right on one node.
                let ends = [self.service.placement.first()?, self.service.placement.last()?];
                Some(ends.into_iter().find_map(|node| self.wrong_on(row, *node))?)
            };
            let (write, into) = match of_image {
                Some(write) if write.starts_with('-') => (write, SettingPlace::Command),
                Some(write) => (write, SettingPlace::Environment),
                None => (row.write.as_str(), row.into),
            };
            Some(Unreachable { row, wrong, write, into })
        })
        .collect()
    }

    /// Returns the service that owns the network namespace.
    fn owner(&self) -> &'t Service {
        &self.topology[self.topology.namespace_service(self.id)]
    }

    /// Returns the first announced address with its fault, if all of them have one.
    fn wrong_on(&self, row: &ProductAnnounce, node: NodeId) -> Option<(String, AddressFault)> {
        let configuration = Configuration::on(self.topology, self.service, node);
        let all = configuration.values(&row.set_by).into_iter().flat_map(items);
        let faults: Option<Vec<_>> =
            all.map(|item| Some((item.to_owned(), self.fault(item, node)?))).collect();
        faults?.into_iter().next()
    }

    fn fault(&self, item: &str, node: NodeId) -> Option<AddressFault> {
        if let Some(reason) = self.why_misleading(item, node) {
            return Some(AddressFault::Misleads(reason));
        }
        let (host, port) = host_and_port(item);
        if host.parse() != Ok(self.topology[node].address) {
            return None;
        }
        let inside = inner_port(self.owner(), port?)?;
        let all = settings(self.service);
        let listeners = all.iter().filter(|setting| is_about_listening(&setting.name));
        let listeners = listeners.filter_map(Setting::text).flat_map(items).map(host_and_port);
        let hosts: Vec<&str> =
            listeners.filter(|(_, own)| *own == Some(inside)).map(|(host, _)| host).collect();
        (!hosts.is_empty() && hosts.iter().all(|host| is_loopback(host)))
            .then_some(AddressFault::LoopbackListener(inside))
    }

    fn why_misleading(&self, item: &str, node: NodeId) -> Option<String> {
        let (topology, owner) = (self.topology, self.owner());
        let (host, port) = host_and_port(item);
        let is_bridged = owner.network != ServiceNetwork::Host;
        let address: Option<IpAddr> = host.parse().ok();
        if is_loopback(host) || address.is_some_and(|address| address.is_unspecified()) {
            return Some("a client that connects to this address reaches itself".to_owned());
        }
        if is_bridged && host.is_empty() && port.is_some() {
            return Some("without a host, the server announces the name of its container".to_owned());
        }
        if is_bridged && host == self.service.name.as_str() && host != topology[node].name.as_str() {
            let is_listed = owner.options.extra_hosts.iter().any(|(name, _)| name == host);
            return (!is_listed).then(|| "the name of a service resolves only on its own node".to_owned());
        }
        let has_address = |node: &NodeId| address == Some(topology[*node].address.into());
        if !has_address(&node) {
            let Some(other) = self.service.placement.iter().find(|other| has_address(other)) else {
                let ip = host.parse().ok().filter(|ip: &Ipv4Addr| {
                    topology.stated_subnets().iter().any(|own| own.cidr.contains(ip))
                })?;
                let is_known = topology.nodes.iter().any(|own| own.address == ip)
                    || topology.virtual_balancers().any(|(_, own)| own.address == ip)
                    || topology
                        .externals
                        .iter()
                        .flat_map(|own| &own.addresses)
                        .any(|own| own.contains(&IpAddr::V4(ip)));
                return (!is_known).then(|| "no node has this address".to_owned());
            };
            return Some(format!(
                "`{}` announces the address of `{}`",
                topology[node].name, topology[*other].name
            ));
        }
        let port = port?;
        let is_known = is_bridged || !self.service.listen.is_empty();
        let verb = if is_bridged { "publish" } else { "listen on" };
        (is_known && inner_port(owner, port).is_none())
            .then(|| format!("`{}` does not {verb} port {port}", owner.name))
    }
}

/// Returns the port of a service at which a TCP connection from another host to a port of its node arrives.
pub(crate) fn inner_port(service: &Service, port: u16) -> Option<u16> {
    if service.network == ServiceNetwork::Host {
        let mut tcp = service.listen.iter().filter(|ports| ports.protocol == Protocol::Tcp);
        return tcp.any(|ports| ports.range.contains(port)).then_some(port);
    }
    let publish = service.publish.iter().find(|publish| {
        publish.protocol == Protocol::Tcp
            && publish.host.contains(port)
            && publish.address.is_none_or(|address| !address.is_loopback())
    })?;
    publish.container.first().checked_add(port - publish.host.first())
}

/// Splits `HOST`, `HOST:PORT` or a URL.
pub(super) fn host_and_port(item: &str) -> (&str, Option<u16>) {
    let rest = item.split_once("://").map_or(item, |(_, rest)| rest);
    let authority = rest.split('/').next().unwrap_or_default();
    let split = authority.rsplit_once(':').filter(|(host, _)| !host.contains(':') || host.ends_with(']'));
    let (host, port) = split.map_or((authority, None), |(host, port)| (host, port.parse().ok()));
    (host.trim_matches(['[', ']', '"']), port)
}
