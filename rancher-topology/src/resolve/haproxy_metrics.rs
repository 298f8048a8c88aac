//! Resolves `metrics`, the Prometheus exporter of a load balancer of the kind `haproxy`.
//!
//! The exporter is a port of the process `haproxy`, so that its clients reach every node, also behind a virtual address.

use super::Resolver;
use crate::diagnostic::Diagnostic;
use crate::scalar::{Name, PortNumber, Ports};
use crate::topology::{Listener, LoadBalancerId, Parts, ServiceId, Topology, Traffic, TrafficTarget};

struct Exporter {
    balancer: LoadBalancerId,
    process: ServiceId,
    /// The name of the process.
    name: Name,
    port: Ports,
}

impl Exporter {
    fn entry(&self) -> String {
        format!("{}:{}", self.name, self.port.range)
    }
}

impl Resolver<'_> {
    /// Returns a target without services for a name such as `haproxy_2`. That process is added after `traffic-to` is read.
    pub(super) fn future_exporter(&self, name: &Name) -> Option<TrafficTarget> {
        let has_exporter = self.document.load_balancers.values().any(|balancer| balancer.metrics.is_some());
        (has_exporter && name.split('_').next() == Some("haproxy"))
            .then_some(TrafficTarget::Services(Vec::new()))
    }

    pub(super) fn exporters(&mut self, topology: &mut Topology) {
        let exporters: Vec<Exporter> =
            topology.load_balancer_ids().filter_map(|id| self.exporter(topology, id)).collect();
        let Parts { services, pools, externals, .. } = &mut topology.parts;
        for exporter in &exporters {
            let listen = &mut services[exporter.process.0].listen.value;
            if !listen.contains(&exporter.port) {
                listen.push(exporter.port);
            }
        }
        let connections = (services.iter_mut().map(|service| &mut service.traffic_to))
            .chain(pools.iter_mut().map(|pool| &mut pool.traffic_to.value))
            .chain(externals.iter_mut().map(|external| &mut external.traffic_to));
        for list in connections {
            list.retain_mut(|traffic| self.connect_to_exporter(traffic, &exporters));
        }
    }

    fn exporter(&mut self, topology: &Topology, balancer: LoadBalancerId) -> Option<Exporter> {
        let port = self.document.load_balancers[balancer.0].metrics.as_ref()?;
        let haproxy = topology[balancer].haproxy.as_ref()?;
        if haproxy.is_direct {
            self.error(
                Diagnostic::error("load-balancer-key", "`metrics` has no effect here", port.span)
                    .why("the servers of Kubernetes hold this address themselves, so HAProxy does not run")
                    .help("remove the key"),
            );
            return None;
        }
        let process = haproxy.services[0];
        if let Some(listener) = listener_at(topology, process, port.value) {
            self.error(
                Diagnostic::error(
                    "duplicate-listener",
                    format!("two listeners on port {}", port.value),
                    port.span,
                )
                .also(listener.span, "the other listener")
                .help("give the exporter another port: `metrics: 8405`"),
            );
        }
        let port = PortNumber::saturating(port.value).tcp();
        Some(Exporter { balancer, process, name: topology[process].name.clone(), port })
    }

    /// Completes the target of [`Self::future_exporter`]. Returns false for an entry that misses the exporter.
    fn connect_to_exporter(&mut self, traffic: &mut Traffic, exporters: &[Exporter]) -> bool {
        let mut at_port = exporters.iter().filter(|exporter| traffic.ports == Some(exporter.port));
        let meant = match &mut traffic.to {
            TrafficTarget::Services(servers) if servers.is_empty() => {
                if let Some(exporter) = at_port.find(|exporter| exporter.name == traffic.word) {
                    servers.push(exporter.process);
                    return true;
                }
                exporters.iter().min_by_key(|exporter| exporter.name != traffic.word)
            }
            TrafficTarget::LoadBalancer(id) => match at_port.find(|exporter| exporter.balancer == *id) {
                None => return true,
                exporter => exporter,
            },
            _ => return true,
        };
        // Without any exporter, `metrics` itself has an error.
        if let Some(entry) = meant.map(Exporter::entry) {
            self.error(
                Diagnostic::error("wrong-value", "this entry does not name the exporter of the proxy", traffic.span)
                    .why("the exporter is a port of the process on each node, and no listener of the load balancer")
                    .help(format!("write `{entry}`")),
            );
        }
        false
    }
}

/// Finds a listener among all load balancers that share a process.
fn listener_at(topology: &Topology, process: ServiceId, port: u16) -> Option<&Listener> {
    let balancers = topology.haproxies().filter(|(_, haproxy)| haproxy.services[0] == process);
    balancers.flat_map(|(id, _)| &topology[id].listeners).find(|listener| listener.listen.port == port)
}
