//! A cluster with more or fewer members than its product supports.

use super::placement_of;
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::topology::Membership;

pub(super) const LINT: Lint = Lint {
    id: "product-size",
    severity: Severity::Warning,
    summary: "A cluster has too many or too few members for its `product`.",
    reason: "Some products need more than three members to survive a failure, and some become slow with many. \
             `rancher-gen products NAME` prints the sizes. Other lints report a quorum of one or two members.",
    source: "The sources of each product, which `rancher-gen products NAME` prints.",
    bad: "\
products:
  ring: {title: Ring, sizes: {usual: [2], max: 2}}
services:
  store: {image: ring:1.2.0, product: ring, placement: node}
",
    good: "\
products:
  ring: {title: Ring, sizes: {usual: [2], max: 2}}
services:
  store: {image: ring:1.2.0, product: ring, placement: [node-1, node-2]}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    for id in topology.service_ids() {
        let Some(product) = &topology[id].product else { continue };
        let Some(sizes) = product.sizes() else { continue };
        let mut counted = product.members.clone();
        counted.retain(|member| topology[*member].product.as_ref().is_some_and(Membership::is_voter));
        if counted.first() != Some(&id) {
            continue;
        }
        let members: usize = counted.iter().map(|member| topology[*member].placement.len()).sum();
        let title = &product.facts.title;
        let (why, limit) = match (sizes.min, sizes.max) {
            (_, Some(max)) if members > max => (format!("{title} is made for at most {max} members"), max),
            (Some(min), _) if (3..min).contains(&members) => {
                (format!("{title} needs {min} members to survive a failure"), min)
            }
            // No other lint reports the single member that `scale` leaves of a database with standbys.
            (Some(min @ 2..), _)
                if members == 1 && product.facts.active_passive && topology[id].eligible > 1 =>
            {
                (format!("{title} has no standby to fail over to"), min)
            }
            _ => continue,
        };
        let usual: Vec<String> = sizes.usual.iter().map(ToString::to_string).collect();
        let better = if usual.is_empty() { limit.to_string() } else { usual.join(" or ") };
        let noun = if members == 1 { "member" } else { "members" };
        findings.push(
            LINT.finding(
                format!("the cluster `{}` has {members} {noun}", *product.cluster),
                placement_of(cx, id),
            )
            .why(why)
            .help(format!("run {better} members")),
        );
    }
}
