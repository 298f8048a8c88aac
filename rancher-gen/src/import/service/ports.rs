//! Published ports. A firewall rule needs a fixed port, so each one gets one.

use std::collections::{HashMap, HashSet};

use rancher_topology::scalar::{PortRange, Publish};

use super::super::compose::{Project, Value};
use super::super::host::{Binding, Container};
use super::networks::{BINDING, joined_by};
use super::{Converter, Service};

/// The replacements for taken ports start here, below those that Linux gives to outgoing connections.
const FIRST_SPARE: u16 = 30_000;

/// The published ports of each node and protocol, and the next spare one.
#[derive(Default)]
pub(in crate::import) struct NodePorts(HashMap<[String; 2], (HashSet<u16>, u16)>);

impl NodePorts {
    fn of(&mut self, node: &str, protocol: &str) -> &mut (HashSet<u16>, u16) {
        self.0
            .entry([node, protocol].map(str::to_owned))
            .or_insert_with(|| (HashSet::from([22]), FIRST_SPARE))
    }

    /// Records the ports that a project has fixed.
    pub(in crate::import) fn reserve(&mut self, node: &str, project: &Project) {
        for port in project.file["services"].entries().flat_map(|(_, service)| service["ports"].items()) {
            let [published, container] = ["published", "container"].map(|key| range(port[key].word()));
            if let Some(own) = published.filter(|own| Some(own.len()) == container.map(PortRange::len)) {
                self.of(node, port["protocol"].word()).0.extend(own.iter());
            }
        }
    }

    /// Takes the first free one of the wanted ports, or else a spare one.
    fn take(&mut self, node: &str, protocol: &str, wanted: PortRange) -> Option<u16> {
        let (taken, spare) = self.of(node, protocol);
        wanted.iter().find(|port| taken.insert(*port)).or_else(|| {
            *spare = (*spare..=u16::MAX).find(|port| taken.insert(*port))?;
            Some(*spare)
        })
    }
}

fn range(ports: &str) -> Option<PortRange> {
    ports.parse().ok()
}

/// Returns the address that the networks of a service give to its ports. Of several, a loopback address wins.
///
/// It applies only to a port without an address, so not to `0.0.0.0`. Source: Moby, `configurePortBindingIPv4`.
fn default_address<'p>(project: &'p Project, service: &Value) -> &'p str {
    let all = joined_by(service)
        .into_iter()
        .filter_map(|(key, _)| project.file["networks"][key]["driver_opts"][BINDING].text());
    all.min_by_key(|own| (!own.starts_with("127.") && *own != "::1", *own == "0.0.0.0")).unwrap_or_default()
}

impl Converter<'_> {
    pub(super) fn ports(&mut self, service: &mut Service<'_>) {
        if service.old["network_mode"].word() == "host" {
            return self.host_ports(service);
        }
        let running: Vec<Binding<'_>> = service.container.into_iter().flat_map(Container::bindings).collect();
        let mut all: Vec<Publish> = Vec::new();
        // Clients get the first mapping of a container's port, which must not be one that stays closed.
        let mut closed = Vec::new();
        for written in service.old["ports"].items() {
            let [address, published, container, protocol] =
                ["host_ip", "published", "container", "protocol"].map(|key| written[key].word());
            let is_same = |own: &&Binding<'_>| {
                own.protocol == protocol
                    && range(own.container)
                        .zip(range(container))
                        .is_some_and(|(own, other)| own.overlaps(other))
            };
            let mut bound = running.iter().filter(is_same).map(|own| own.address);
            // The daemon or an external network can have a default address, which only the container shows.
            let address = match (address, bound.clone().next()) {
                (_, None) if service.container.is_some_and(Container::is_up) => {
                    self.leave_out(
                        service,
                        written,
                        &format!("the port {container}"),
                        "its container does not publish it",
                    );
                    continue;
                }
                ("" | "0.0.0.0" | "::", Some(own)) if !bound.any(str::is_empty) => own,
                ("", None) => default_address(self.site.project, service.old),
                _ => address,
            };
            let length = |ports: &str| range(ports).map(PortRange::len);
            let mut port = written.with(text(&Binding { address, published, container, protocol }));
            if length(published) != length(container) {
                let chosen =
                    running.iter().find(|own| own.container == container && own.protocol == protocol);
                if !service.new["scale"].is_null() {
                    self.leave_out(
                        service,
                        written,
                        &format!("the port {container}"),
                        "each replica would need a port of its own",
                    );
                    continue;
                }
                let is_new = chosen.is_none() && range(published).is_none();
                let wanted = range(published).or(range(container)).filter(|_| length(container) == Some(1));
                let free = || Some(self.draft.ports.take(self.site.node, protocol, wanted?)?.to_string());
                let published = chosen.map(|own| own.published.to_owned()).or_else(free);
                let published = published.as_deref().unwrap_or(container);
                self.comment(
                    service,
                    "publish",
                    &format!("Docker chose the node's port for {container}; now it is {published}"),
                );
                port = written.with(text(&Binding { address, published, container, protocol }));
                if is_new {
                    self.draft.closed.insert([service.name, port.word()].map(str::to_owned));
                    closed.push(port);
                    continue;
                }
            }
            all.extend(port.word().parse::<Publish>());
            service.new.push("publish", port);
        }
        for port in closed {
            all.extend(port.word().parse::<Publish>());
            service.new.push("publish", port);
        }
        for binding in running.iter().filter(|_| service.new["scale"].is_null()).collect::<Vec<_>>() {
            let Ok(own) = text(binding).parse::<Publish>() else { continue };
            if !all
                .iter()
                .any(|other| other.protocol == own.protocol && other.host.contains(own.host.first()))
            {
                self.files.doubt(
                    service.old.place,
                    format!("the container of `{}` also publishes {own}, which is kept", service.key),
                );
                service.new.push("publish", service.old.with(own.to_string()));
                all.push(own);
            }
        }
    }

    /// Docker ignores `ports` in the host's network, but they tell where the service listens.
    fn host_ports(&mut self, service: &mut Service<'_>) {
        for written in service.old["ports"].items() {
            let port = format!("{}/{}", written["container"].word(), written["protocol"].word());
            service.new.push("listen", written.with(port));
        }
        for written in service.new.take("expose").items() {
            service.new.push("listen", written.clone());
        }
        if self.site.survey.is_none() {
            let text = format!(
                "`{}` uses the host's network, and the firewall closes each of its ports that no endpoint names. \
                 `ss -tulnp` on the host shows them. Add each to its `listen`, and under `endpoints`, as in \
                 `visitors: {{addresses: internet, traffic-to: {}:443}}`",
                service.key, service.name
            );
            self.files.doubt(service.old["network_mode"].place, text);
        }
    }
}

fn text(Binding { address, published, container, protocol }: &Binding<'_>) -> String {
    match *address {
        "" => format!("{published}:{container}/{protocol}"),
        _ => format!("[{address}]:{published}:{container}/{protocol}"),
    }
}
