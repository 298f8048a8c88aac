//! The settings that a load balancer's health check takes from the probe of the checked service.

use super::{Health, Listener, Service, ServiceNetwork, TargetGroup, Topology};
use crate::scalar::{DnsName, Protocol};

impl Topology {
    /// Returns the name that `haproxy` sends in the HTTP check of some targets: `health-check-host`, the `host` of the probes
    /// that check the same port, or else a domain that leads there.
    #[must_use]
    pub fn health_check_host<'t>(
        &'t self,
        listener: &'t Listener,
        group: &TargetGroup,
    ) -> Option<&'t DnsName> {
        let check = &group.health_check;
        let of_domains = || {
            let mut names = listener.domains.iter().map(|own| &own.name).filter(|own| !own.is_wildcard());
            let mut rules = listener.rules.iter().filter(|rule| listener.group_of(rule).span == group.span);
            let hosts = rules.next().map_or(&[][..], |rule| &rule.hosts);
            names.find(|name| hosts.is_empty() || hosts.contains(&name.to_string()))
        };
        let of_probes = || {
            let services = self.candidates_behind(group, check.port);
            let mut hosts = services.filter_map(|service| self.probe_host_at(service, check.port));
            hosts.next().filter(|first| hosts.all(|host| host == *first))
        };
        listener
            .health_check_host
            .as_ref()
            .or_else(of_probes)
            .or_else(of_domains)
            .filter(|_| !check.path.is_empty())
    }

    /// Returns the health settings of the service whose probe asks the same port as the check of some targets.
    #[must_use]
    pub fn health_behind(&self, group: &TargetGroup) -> Option<&Health> {
        let mut services = self.candidates_behind(group, group.health_check.port);
        services.find_map(|service| self.health_at(service, group.health_check.port))
    }

    /// Returns the stated `host` of a service's probe, if a port of the node leads to the port of that probe.
    pub(crate) fn probe_host_at<'t>(&self, service: &'t Service, port: u16) -> Option<&'t DnsName> {
        self.health_at(service, port)?.probe.host()
    }

    fn health_at<'t>(&self, service: &'t Service, port: u16) -> Option<&'t Health> {
        let health = service.health.as_ref()?;
        if self.port_behind(service, port)? == health.probe.port()? { Some(health) } else { None }
    }

    /// Returns the port in a service's network namespace to which a TCP port of its nodes leads.
    pub(super) fn port_behind(&self, service: &Service, port: u16) -> Option<u16> {
        let owner = if let ServiceNetwork::Of(owner) = service.network { &self[owner] } else { service };
        if owner.network == ServiceNetwork::Host {
            return Some(port);
        }
        let mut published = owner.publish.iter().filter(|publish| publish.protocol == Protocol::Tcp);
        published.find_map(|publish| publish.container_port_of(port))
    }
}
