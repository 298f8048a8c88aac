//! The firewall of each node for iptables. The model has the rules (`policy::firewall`), and this module prints them.
//!
//! Docker rewrites a published port in nat PREROUTING, so the packet never reaches INPUT. The rules are therefore in
//! **mangle PREROUTING**, before the rewrite, where they cover both host sockets and published ports.
//!
//! The plain files are those in `complete/`. The installer gets partial files with ipsets, and `firewall.sh`, which loads them
//! with a rollback. Only that script knows which interfaces are bridges. For a bridge to the network it adds rules (`rules_for`),
//! because PREROUTING also sees the frames between the ports of a bridge.
//!
//! Sources: the order of netfilter's hooks (conntrack −200, mangle −150, nat −100), and the kernel's `br_nf_pre_routing`
//! (`br_netfilter_hooks.c`).

mod complete;
pub(super) mod hosts;
mod rules;
mod sets;
mod traffic_table;

use itertools::Itertools as _;
use rancher_topology::document::ContainerFirewall;
use rancher_topology::policy::firewall::Firewall;
use rancher_topology::policy::{HostPolicy, HostRule};
use rancher_topology::scalar::{PortRange, Protocol};
use rancher_topology::topology::{Bridge, NodeId, Pool};
use serde::Serialize;

use self::rules::Form;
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
        if cx.is_plain {
            return Ok(());
        }
        for set in sets::of(&cx.hosts) {
            out.template(cx, &format!("cluster/iptables/{}.ipset", set.name), "iptables/set.ipset.j2", &set)?;
        }
        Ok(())
    }

    fn node(&self, cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
        let firewall = cx.firewall(node);
        if complete::are_rendered(cx)? {
            complete::render(cx, node, true, &firewall.ipv4, out)?;
            complete::render(cx, node, false, &firewall.ipv6, out)?;
        } else {
            out.note(format!(
                "iptables: the complete files are left out, because they would have over {} rules in place of ipsets. `--node` renders those of one node",
                many::count(complete::MOST_LISTED_RULES)
            ));
        }
        if cx.is_plain { Ok(()) } else { render_for_installer(cx, node, &firewall, out) }
    }
}

fn render_for_installer(
    cx: &Context<'_>,
    node: NodeId,
    firewall: &Firewall,
    out: &mut Rendering,
) -> Result<(), RenderError> {
    let (topology, host) = (cx.topology, cx.host(node));
    let name = &topology[node].name;
    let folder = format!("nodes/{name}/iptables");
    for (family, chains) in [("v4", &firewall.ipv4), ("v6", &firewall.ipv6)] {
        // netfilter-persistent loads a file called `rules.v4`, and this one alone filters nothing.
        let path = format!("{folder}/chains.{family}");
        out.template(
            cx,
            &path,
            &format!("iptables/rules.{family}.j2"),
            &rules::table(chains, Form::Partial)?,
        )?;
    }
    let has_own_networks = topology.has_own_networks(node);
    if has_own_networks {
        traffic_table::render(cx, node, &folder, out)?;
    }
    let conf = Conf {
        node: name.to_string(),
        interfaces: host.interface_patterns.iter().join(" "),
        addresses: topology[node].machine_address.to_string(),
        sets: sets::named(host).into_keys().join(" "),
        forwards_ipv6: compose::bridges(topology, topology.instances_on(node)).into_iter().any(has_ipv6),
        service_network: has_own_networks.then(|| topology.network.service_network.to_string()),
        container_firewall: *topology.container_firewall,
    };
    out.template(cx, &format!("{folder}/firewall.conf"), "iptables/firewall.conf.j2", &conf)?;
    out.file(&format!("{folder}/firewall.sh"), cx.shared("iptables/firewall.sh.j2")?, Mode::Executable)?;
    out.file(
        &format!("nodes/{name}/installer/profile.d/rancher-gen.sh"),
        cx.shared("iptables/login.sh.j2")?,
        Mode::Plain,
    )?;
    if cx.standalone {
        for set in sets::of(std::slice::from_ref(host)) {
            out.template(cx, &format!("{folder}/{}.ipset", set.name), "iptables/set.ipset.j2", &set)?;
        }
    }
    Ok(())
}

fn has_ipv6(bridge: &Bridge) -> bool {
    bridge.settings().iter().any(|option| option == "--ipv6" || option == "--ipv6=true")
}
