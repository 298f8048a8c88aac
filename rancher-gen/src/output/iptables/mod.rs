//! The host firewall: iptables rules, ipsets, and the script that loads them.
//!
//! Docker rewrites a published port in nat PREROUTING, so the packet never reaches INPUT. The rules are therefore in
//! **mangle PREROUTING**, before the rewrite, where they cover both host sockets and published ports. There are three
//! chains:
//!
//! ```text
//! PREROUTING ─▶ RANCHER-GEN ─▶ from the network, for an address of the node        ─▶ RANCHER-GEN-HOST
//!                            ├▶ from the network, UDP to broadcast or multicast      ─▶ RANCHER-GEN-HOST
//!                            └▶ from the network, for a container's own address      ─▶ RANCHER-GEN-CTRS
//! ```
//!
//! Allowed packets RETURN, so later rules of other software still see them. `-HOST` and `-CTRS` end with DROP. The
//! files declare only these chains, so `--noflush` replaces them atomically and leaves all other chains alone. The
//! loader script adds the jump from PREROUTING. The files in `complete/` have that jump, for use without the loader.
//!
//! "From the network" means on one of the topology's `interfaces`. The default needs no interface names: it covers
//! everything except loopback and the bridges of guests (containers and VMs), or the Ethernet interfaces of an instance
//! on AWS. The containers' IPv4 networks come from
//! the topology. Only Docker knows their IPv6 networks, so the node forwards no new IPv6 connection from the network.
//!
//! With `container-firewall`, the packets from the services' own networks go to further chains (`containers.rs`).
//!
//! Only the loader knows which interfaces are bridges. For a bridge to the network it adds rules (`rules_for` in
//! `firewall.sh.j2`), because PREROUTING also sees the frames between the ports of a bridge.
//!
//! Sources: iptables-extensions(8) (`addrtype`, `conntrack`, `set`, `hl`), the order of netfilter's hooks (conntrack
//! −200, mangle −150, nat −100), RFC 4890 (essential ICMPv6), ip(7) (`IP_MULTICAST_ALL`: a wildcard socket receives
//! packets for all multicast groups of the host), the kernel's `br_nf_pre_routing` (`br_netfilter_hooks.c`).

mod complete;
mod containers;
pub(super) mod hosts;
mod rules;
mod sets;
mod traffic_table;

use std::sync::Arc;

use rancher_topology::document::ContainerFirewall;
use rancher_topology::policy::{HostPolicy, HostRule};
use rancher_topology::scalar::{PortRange, Protocol};
use rancher_topology::topology::{Bridge, NodeId, Pool};
use serde::Serialize;

use self::rules::LargeGroups;
use super::docs::many;
use super::{Context, Output, RenderError, Rendering, compose};
use crate::tree::Mode;

/// The `iptables` output.
#[derive(Debug)]
pub(crate) struct Iptables;

#[derive(Serialize)]
struct Conf {
    node: String,
    interfaces: String,
    addresses: String,
    sets: String,
    forwards_ipv6: bool,
    /// The range of the services' own networks, if the node has one.
    service_network: Option<String>,
    container_firewall: ContainerFirewall,
}

fn ssh_rules<'h>(pool: &Pool, host: &'h HostPolicy) -> impl Iterator<Item = &'h HostRule> {
    let ssh = PortRange::single(*pool.ssh_port).ok();
    host.rules.iter().filter(move |rule| ssh.is_some_and(|ssh| rule.traffic.admits(Protocol::Tcp, ssh)))
}

impl Output for Iptables {
    fn name(&self) -> &'static str {
        "iptables"
    }

    fn cluster(&self, cx: &Context<'_>, out: &mut Rendering) -> Result<(), RenderError> {
        let pools = cx.topology.pools.iter().zip(&cx.hosts);
        for (pool, _) in
            pools.filter(|(pool, host)| pool.groups.is_empty() && ssh_rules(pool, host).next().is_none())
        {
            let cause = if pool.attached_groups.is_empty() {
                "is in no security group"
            } else {
                "has only groups with unknown rules"
            };
            out.note(format!(
                "iptables: `{}` {cause}, so its nodes allow only declared flows and block SSH",
                pool.name
            ));
        }
        for set in sets::of(&cx.hosts) {
            out.template(cx, &format!("cluster/iptables/{}.ipset", set.name), "iptables/set.ipset.j2", &set)?;
        }
        Ok(())
    }

    fn node(&self, cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
        let (topology, host) = (cx.topology, cx.host(node));
        let name = &topology[node].name;
        let folder = format!("nodes/{name}/iptables");
        let has_engine = topology.pool_of(node).has_engine();
        let container_chains = containers::Chains::of(cx, node)?;
        let has_complete_files = container_chains.is_none() && complete::are_rendered(cx)?;
        if container_chains.is_some() {
            traffic_table::render(cx, node, &folder, out)?;
        } else if !has_complete_files {
            out.note(format!(
                "iptables: the complete files are left out, because they would have over {} rules in place of ipsets. `--node` renders those of one node",
                many::count(complete::MOST_LISTED_RULES)
            ));
        }
        for (family, is_v4) in [("v4", true), ("v6", false)] {
            let mut view = rules::view(&topology[node], host, has_engine, is_v4, LargeGroups::InSets)?;
            view.containers = container_chains.as_ref();
            let partial = cx.templates.render(&format!("iptables/rules.{family}.j2"), &view)?;
            if has_complete_files {
                complete::render(cx, node, is_v4, &partial, out)?;
            }
            // netfilter-persistent loads a file called `rules.v4`, and this one alone filters nothing.
            out.file(&format!("{folder}/chains.{family}"), partial, Mode::Plain)?;
        }
        let names = |words: Vec<String>| words.join(" ");
        let conf = Conf {
            node: name.to_string(),
            interfaces: names(host.interface_patterns.iter().map(ToString::to_string).collect()),
            addresses: topology[node].machine_address.to_string(),
            sets: names(sets::named(host).into_keys().collect()),
            forwards_ipv6: compose::bridges(topology, topology.instances_on(node)).into_iter().any(has_ipv6),
            service_network: container_chains.as_ref().map(|_| topology.network.service_network.to_string()),
            container_firewall: *topology.container_firewall,
        };
        out.template(cx, &format!("{folder}/firewall.conf"), "iptables/firewall.conf.j2", &conf)?;
        out.file(&format!("{folder}/firewall.sh"), loader(cx)?, Mode::Executable)?;
        let login = cx.shared("iptables/login.sh.j2")?;
        out.file(&format!("nodes/{name}/profile.d/rancher-gen.sh"), login, Mode::Plain)?;
        if cx.standalone {
            for set in sets::of(std::slice::from_ref(host)) {
                out.template(cx, &format!("{folder}/{}.ipset", set.name), "iptables/set.ipset.j2", &set)?;
            }
        }
        Ok(())
    }
}

fn has_ipv6(bridge: &Bridge) -> bool {
    bridge.settings().iter().any(|option| option == "--ipv6" || option == "--ipv6=true")
}

/// Returns the script that loads the rules. It is the same for every node.
fn loader(cx: &Context<'_>) -> Result<Arc<str>, RenderError> {
    Ok(cx.shared("iptables/firewall.sh.j2")?)
}
