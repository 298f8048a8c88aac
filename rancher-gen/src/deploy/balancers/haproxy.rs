//! Takes a node out of the load balancers of the kind `haproxy`, and returns it.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Mutex;

use rancher_topology::Topology;
use rancher_topology::topology::{NodeId, Service, ServiceKind};

use super::Balancer;
use crate::deploy::progress::Progress;
use crate::deploy::request::Options;
use crate::deploy::survey::Survey;
use crate::remote::protocol::NodeRequest;
use crate::remote::protocol::balancer::{DrainTarget, ReturnTarget};
use crate::remote::{Host, Nodes, locked, on_all};

/// The seconds that a node gets to pass the health checks again.
const RETURN_TIME: u64 = 15;

/// The same for a node that may never pass them. The checks run every second.
const SHORT_RETURN_TIME: u64 = 3;

/// A node whose `haproxy` may send clients to a target.
#[derive(Debug, Clone, Copy)]
pub(in crate::deploy) struct Proxy {
    pub(in crate::deploy) node: NodeId,
    /// The longest `drain-timeout` there.
    pub(in crate::deploy) drain_seconds: u64,
}

/// Returns the nodes that may send clients to an address.
/// A standby counts too, because it can get the virtual address at any time.
pub(in crate::deploy) fn proxies_in_front_of(
    topology: &Topology,
    survey: &Survey,
    address: Ipv4Addr,
) -> Vec<Proxy> {
    let mut proxies = Vec::new();
    for (id, haproxy) in topology.haproxies().filter(|(_, haproxy)| !haproxy.is_direct) {
        let balancer = &topology[id];
        let is_target = balancer.targets.iter().any(|node| topology[*node].address == address);
        let drain_seconds = balancer.drain_timeout.milliseconds.div_ceil(1_000);
        for &node in &haproxy.nodes {
            let machine = survey.of(node);
            let takes_part = machine.state.installed && !machine.is_skipped;
            if takes_part && (is_target || machine.state.targets.contains(&address)) {
                proxies.push(Proxy { node, drain_seconds });
            }
        }
    }
    // The longest time of a node comes first, so that one stays.
    proxies.sort_unstable_by_key(|proxy| Reverse((proxy.node, proxy.drain_seconds)));
    proxies.dedup_by_key(|proxy| proxy.node);
    proxies
}

/// Returns the addresses under which proxies know a machine. There are two while the mesh is turned on or off.
fn target_addresses(survey: &Survey, host: &Host) -> Vec<Ipv4Addr> {
    let machine = survey.machines.iter().find(|machine| machine.host.address == host.address);
    let mut addresses = vec![host.node_address()];
    for address in machine.and_then(|machine| machine.state.mesh_address).into_iter().chain([host.address]) {
        if !addresses.contains(&address)
            && survey.members().any(|(_, proxy)| proxy.state.targets.contains(&address))
        {
            addresses.push(address);
        }
    }
    addresses
}

pub(in crate::deploy) struct Haproxies<'a> {
    nodes: &'a dyn Nodes,
    topology: &'a Topology,
    survey: &'a Survey,
    options: &'a Options,
    progress: &'a Progress,
    /// The targets that this deployment or an interrupted one has taken out.
    drained: Mutex<BTreeSet<Ipv4Addr>>,
}

/// The nodes of a batch that are behind one proxy.
struct Share<'h> {
    proxy: Proxy,
    targets: Vec<Ipv4Addr>,
    /// The output of the proxy is shown as the progress of this node.
    first: &'h Host,
}

/// The wait for the health checks of a target that returns.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Wait {
    Never,
    /// It may never pass them.
    Briefly,
    /// It has to pass them.
    UntilHealthy,
}

impl<'a> Haproxies<'a> {
    /// Returns `None` if the topology has no such load balancer.
    pub(in crate::deploy) fn new(
        nodes: &'a dyn Nodes,
        topology: &'a Topology,
        survey: &'a Survey,
        options: &'a Options,
        progress: &'a Progress,
    ) -> Option<Self> {
        if topology.haproxies().all(|(_, haproxy)| haproxy.is_direct) {
            return None;
        }
        let drained = survey.members().flat_map(|(_, machine)| machine.state.drained.iter().copied());
        Some(Self { nodes, topology, survey, options, progress, drained: Mutex::new(drained.collect()) })
    }

    /// Returns one share of these nodes for each proxy, so that a batch needs no more requests than a single node.
    fn shares<'h>(&self, hosts: &[&'h Host]) -> Vec<Share<'h>> {
        let mut shares: Vec<Share<'h>> = Vec::new();
        for &host in hosts {
            let addresses = target_addresses(self.survey, host);
            for proxy in proxies_in_front_of(self.topology, self.survey, host.node_address()) {
                if let Some(share) = shares.iter_mut().find(|share| share.proxy.node == proxy.node) {
                    share.proxy.drain_seconds = share.proxy.drain_seconds.max(proxy.drain_seconds);
                    share.targets.extend(&addresses);
                } else {
                    shares.push(Share { proxy, targets: addresses.clone(), first: host });
                }
            }
        }
        shares
    }

    fn drain_on(&self, share: &Share<'_>) -> Result<(), String> {
        let request = DrainTarget { targets: share.targets.clone(), seconds: share.proxy.drain_seconds };
        self.ask(share, &request).map(drop)
    }

    /// Returns the nodes that are out. It fails if one should pass a check, and does not.
    fn undrain(&self, hosts: &[&Host], wait: Wait) -> Result<(), String> {
        let mut hosts = hosts.to_vec();
        hosts.retain(|host| {
            let mut was_drained = false;
            for address in target_addresses(self.survey, host) {
                was_drained |= locked(&self.drained).remove(&address);
            }
            was_drained
        });
        let mut failing_listeners = BTreeSet::new();
        for result in on_all(&self.shares(&hosts), |share| self.undrain_on(share, wait)) {
            failing_listeners.extend(result?);
        }
        if failing_listeners.is_empty() {
            return Ok(());
        }
        let names: Vec<&str> = hosts.iter().map(|host| host.name.as_str()).collect();
        Err(format!(
            "{} no longer passes the health check of {}.\n\
             `journalctl -u haproxy` on the load balancer's nodes shows why",
            names.join(" or "),
            Vec::from_iter(failing_listeners).join(", ")
        ))
    }

    fn undrain_on(&self, share: &Share<'_>, mut wait: Wait) -> Result<Vec<String>, String> {
        // A node whose own files change can still have the earlier ports and health checks.
        if wait == Wait::UntilHealthy && !self.survey.of(share.proxy.node).pending.reloads.is_empty() {
            wait = Wait::Briefly;
        }
        let seconds = match wait {
            Wait::Never => 0,
            Wait::Briefly => SHORT_RETURN_TIME,
            Wait::UntilHealthy => RETURN_TIME,
        };
        let returned = self.ask(share, &ReturnTarget { targets: share.targets.clone(), seconds })?;
        Ok(if wait == Wait::UntilHealthy { returned.failing_listeners } else { Vec::new() })
    }

    /// Returns true if a node has to pass the checks that it passed before. A former active member does not.
    fn has_to_pass(&self, host: &Host) -> bool {
        let topology = self.topology;
        let Some(node) = topology.node_named(&host.name) else { return false };
        let is_target = topology
            .haproxies()
            .any(|(id, haproxy)| !haproxy.is_direct && topology[id].targets.contains(&node));
        let mut services =
            topology.instances_on(node).iter().map(|instance| &topology[topology[*instance].service]);
        is_target && !services.any(|service| self.may_fail_checks(service))
    }

    fn may_fail_checks(&self, service: &Service) -> bool {
        let can_be_passive = *service.active_passive && service.kind != ServiceKind::Balancer;
        can_be_passive || self.options.interrupt.iter().any(|name| name == service.name.as_str())
    }

    fn ask<R: NodeRequest>(&self, share: &Share<'_>, request: &R) -> Result<R::Reply, String> {
        let host = &self.survey.of(share.proxy.node).host;
        self.progress
            .ask(self.nodes, host, request, &share.first.name)
            .map_err(|problem| problem.of(&host.name))
    }
}

impl Balancer for Haproxies<'_> {
    fn leave(&self, hosts: &[&Host]) -> Result<(), String> {
        locked(&self.drained).extend(hosts.iter().map(|host| host.node_address()));
        on_all(&self.shares(hosts), |share| self.drain_on(share)).into_iter().collect()
    }

    fn enter(&self, hosts: &[&Host]) -> Result<(), String> {
        let (passing, others): (Vec<&Host>, Vec<&Host>) =
            hosts.iter().partition(|host| self.has_to_pass(host));
        self.undrain(&others, Wait::Briefly)?;
        self.undrain(&passing, Wait::UntilHealthy)
    }

    fn restore(&self, hosts: &[&Host]) -> Result<(), String> {
        self.undrain(hosts, Wait::Never)
    }
}
