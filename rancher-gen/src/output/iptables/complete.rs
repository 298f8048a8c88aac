//! The folder `iptables/complete`, whose files filter after a plain `iptables-restore`.
//!
//! They have the rules of the partial files, with the jump from PREROUTING and with addresses in place of sets.
//! `install.sh` does not install this subfolder.

use rancher_topology::policy::HostPolicy;
use rancher_topology::policy::firewall::Chain;
use rancher_topology::topology::NodeId;
use serde::Serialize;

use super::rules::{self, Form};
use super::sets;
use crate::output::docs::many;
use crate::output::{Context, RenderError, Rendering};
use crate::template::Raw;

/// The most rules that replace sets, in all nodes together. Where all nodes allow each other, their number is quadratic.
pub(super) const MOST_LISTED_RULES: usize = 2_000_000;

const GUIDE: &str = concat!(env!("CARGO_PKG_REPOSITORY"), "/blob/main/docs/guides/one-output.md#iptables");

#[derive(Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent conditions of a template")]
struct CompleteFile {
    family: u8,
    other_family: u8,
    program: Raw,
    guide: &'static str,
    has_engine: bool,
    has_overlay: bool,
    /// `true` if the file has the chains of `container-firewall`.
    confines: bool,
    ssh_port: u16,
    ssh_blocked: bool,
    interfaces: String,
    rules: Raw,
}

/// Returns whether the complete files stay within [`MOST_LISTED_RULES`].
pub(super) fn are_rendered(cx: &Context<'_>) -> Result<bool, RenderError> {
    struct ListedRules(usize);
    let listed = cx.once(|| {
        let pools = cx.topology.pools.iter().zip(&cx.hosts);
        let counts = pools.map(|(pool, host)| {
            listed_rules(host).saturating_mul(if cx.standalone { 1 } else { pool.nodes.len() })
        });
        Ok(ListedRules(if cx.standalone { counts.max().unwrap_or(0) } else { counts.sum() }))
    })?;
    Ok(listed.0 <= MOST_LISTED_RULES)
}

fn listed_rules(host: &HostPolicy) -> usize {
    let with_set = host.rules.iter().filter(|rule| sets::name_of(&rule.peers).is_some());
    with_set.map(|rule| sets::families(&rule.peers).0.len()).sum()
}

/// Renders the complete file of one family.
pub(super) fn render(
    cx: &Context<'_>,
    node: NodeId,
    is_v4: bool,
    chains: &[Chain],
    out: &mut Rendering,
) -> Result<(), RenderError> {
    let (topology, host, pool) = (cx.topology, cx.host(node), cx.topology.pool_of(node));
    let (family, other_family, program) = if is_v4 { (4, 6, "iptables") } else { (6, 4, "ip6tables") };
    let view = CompleteFile {
        family,
        other_family,
        program: Raw::word(program),
        guide: GUIDE,
        has_engine: pool.has_engine(),
        has_overlay: pool.has_docker() && !topology.overlays.is_empty(),
        confines: topology.has_own_networks(node),
        ssh_port: *pool.ssh_port,
        ssh_blocked: super::ssh_rules(pool, host).all(|rule| {
            let (v4_peers, v6_peers) = sets::families(&rule.peers);
            if is_v4 { v4_peers.is_empty() } else { v6_peers.is_empty() }
        }),
        interfaces: many::listed(&host.interface_patterns),
        rules: cx
            .templates
            .part(&format!("iptables/rules.v{family}.j2"), &rules::table(chains, Form::Complete)?)?,
    };
    let path = format!("nodes/{}/iptables/complete/rules.v{family}", topology[node].name);
    out.template(cx, &path, "iptables/complete.v4.j2", &view)
}
