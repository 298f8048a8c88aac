//! The folder `iptables/complete`, whose files filter after a plain `iptables-restore`.
//!
//! Each is the text of a partial file, with the jump from PREROUTING and with addresses in place of sets. So both forms
//! have the same rules, also with a user's template.
//!
//! `install.sh` does not install this subfolder.

use rancher_topology::policy::HostPolicy;
use rancher_topology::topology::NodeId;
use serde::Serialize;

use super::rules::{self, LargeGroups};
use super::sets;
use crate::output::docs::many;
use crate::output::{Context, RenderError, Rendering};
use crate::quote::Format;
use crate::template::{Piece, Raw};

/// The most rules that replace sets, in all nodes together. Where all nodes allow each other, their number is quadratic.
pub(super) const MOST_LISTED_RULES: usize = 2_000_000;

const GUIDE: &str = concat!(env!("CARGO_PKG_REPOSITORY"), "/blob/main/docs/guides/one-output.md#iptables");

/// `iptables-restore` reads the declarations of the chains first.
const JUMP: &str = "\n-A PREROUTING -j RANCHER-GEN\n-A ";

#[derive(Serialize)]
struct CompleteFile<'t> {
    node: &'t str,
    family: u8,
    other_family: u8,
    program: Raw,
    guide: &'static str,
    has_engine: bool,
    ssh_port: u16,
    ssh_blocked: bool,
    interfaces: String,
    guests: String,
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

/// Renders the complete file of one family. `partial` is the text of the partial one.
pub(super) fn render(
    cx: &Context<'_>,
    node: NodeId,
    is_v4: bool,
    partial: &str,
    out: &mut Rendering,
) -> Result<(), RenderError> {
    let (topology, host, pool) = (cx.topology, cx.host(node), cx.topology.pool_of(node));
    let without_sets;
    let mut text = partial;
    if is_v4 && listed_rules(host) > 0 {
        let view = rules::view(&topology[node], host, pool.has_engine(), true, LargeGroups::Listed)?;
        without_sets = cx.templates.render("iptables/rules.v4.j2", &view)?;
        text = &without_sets;
    }
    let header: usize =
        text.split_inclusive('\n').take_while(|line| line.starts_with('#')).map(str::len).sum();
    let table = text[header..].trim_end().replacen("\n-A ", JUMP, 1);

    let (family, other_family, program) = if is_v4 { (4, 6, "iptables") } else { (6, 4, "ip6tables") };
    let view = CompleteFile {
        node: &topology[node].name,
        family,
        other_family,
        program: Raw::word(program),
        guide: GUIDE,
        has_engine: pool.has_engine(),
        ssh_port: *pool.ssh_port,
        ssh_blocked: super::ssh_rules(pool, host).all(|rule| {
            let (v4_peers, v6_peers) = sets::families(&rule.peers);
            if is_v4 { v4_peers.is_empty() } else { v6_peers.is_empty() }
        }),
        interfaces: many::listed(&host.interface_patterns),
        guests: many::listed(&host.guest_interfaces),
        rules: Raw::quoted(Format::Iptables, &[Piece::Checked(&table)])?,
    };
    let path = format!("nodes/{}/iptables/complete/rules.v{family}", view.node);
    out.template(cx, &path, "iptables/complete.v4.j2", &view)
}
