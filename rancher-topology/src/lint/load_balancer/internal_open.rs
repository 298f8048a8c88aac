//! A rule that opens an internal load balancer to the internet.

use std::collections::BTreeSet;

use super::balancers;
use crate::diagnostic::{Edit, Severity, Span};
use crate::document::{Scheme, Spanned};
use crate::lint::rules::Written;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::Peer;
use crate::topology::{GroupId, Origin};

pub(super) const LINT: Lint = Lint {
    id: "internal-balancer-open",
    severity: Severity::Warning,
    summary: "The security group of an internal load balancer is open to the whole internet.",
    reason: "An internal load balancer has only private addresses, so internet clients cannot reach it despite the \
             rule. If they should, the scheme is wrong. If not, the rule is too wide: it exposes the load balancer as \
             soon as the scheme changes or the network is connected to another one.",
    source: "User Guide for Classic Load Balancers, \"Internal Classic Load Balancers\": their names resolve to \
             private addresses.",
    bad: "\
load-balancers:
  front:
    targets: node
    groups: balancer
    scheme: internal
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8080:8080]}
  worker: {image: worker:2.1.0, placement: node, traffic-to: \"front:80\"}
security-groups:
  balancer:
    inbound:
      - {port: 80/tcp, from: 0.0.0.0/0, purpose: workers}
  nodes:
    inbound:
      - {port: 8080/tcp, from: balancer, purpose: requests}
",
    good: "\
load-balancers:
  front:
    targets: node
    groups: balancer
    scheme: internal
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8080:8080]}
  worker: {image: worker:2.1.0, placement: node, traffic-to: \"front:80\"}
security-groups:
  balancer:
    inbound:
      - {port: 80/tcp, from: nodes, purpose: workers}
  nodes:
    inbound:
      - {port: 8080/tcp, from: balancer, purpose: requests}
",
    instead_of: &["world-open", "unused-rule", "rule-wider-than-flows"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    // In a shared group, the rule may be meant for the other members.
    let pools = topology.pools.iter().flat_map(|pool| &pool.groups);
    let facing = topology.load_balancers.iter().filter(|balancer| *balancer.scheme == Scheme::InternetFacing);
    let shared: BTreeSet<GroupId> =
        pools.chain(facing.flat_map(|balancer| &balancer.groups)).copied().collect();
    let mut reported: BTreeSet<GroupId> = BTreeSet::new();
    for balancer in balancers(cx) {
        let Some(scheme) = &balancer.declared.scheme else { continue };
        if *balancer.is.scheme != Scheme::Internal || balancer.is.scheme.origin != Origin::Stated {
            continue;
        }
        for group in &balancer.is.groups {
            if shared.contains(group) || !reported.insert(*group) {
                continue;
            }
            let Some((name, declared)) = cx.document.security_groups.get_index(group.position()) else {
                continue;
            };
            let open: Vec<(Span, Span, String)> = declared
                .inbound
                .iter()
                .filter_map(|rule| {
                    let peer = rule.from.iter().find(|peer| is_everybody(peer))?;
                    let place = if rule.from.len() > 1 { peer.span } else { rule.span };
                    Some((place, peer.span, format!("{} from {}", rule.port.value, peer.value)))
                })
                .collect();
            for (place, peer, words) in open {
                let message = format!(
                    "`{}` is internal, and its group `{}` is open to the internet",
                    balancer.is.name, name.value
                );
                let finding = LINT
                    .finding(message, place)
                    .here(words)
                    .also(scheme.span, "the load balancer has only private addresses")
                    .why("internet clients cannot reach the load balancer, so either the rule or the scheme is wrong");
                let public = "or write `scheme: internet-facing`";
                findings.push(match only_client(cx, *group, place) {
                    Some(client) => finding
                        .help(format!("limit the rule to `{client}`, {public}"))
                        .suggest(vec![Edit::replace(peer, client)]),
                    None => finding.help(format!(
                        "declare the clients with `traffic-to` and run `rancher-gen tighten`, {public}"
                    )),
                });
            }
        }
    }
}

/// Returns the peer that covers exactly the declared clients of the rule at `place`, if one peer does.
fn only_client(cx: &Context<'_>, group: GroupId, place: Span) -> Option<String> {
    let mut rules = cx.admission.rules().iter().filter(|rule| rule.group.position() == group.position());
    let rule =
        rules.find(|rule| Written::of(cx, rule).is_some_and(|written| written.place(rule) == place))?;
    match &rule.excess.narrowest[..] {
        [one] => Some(one.to_string()),
        _ => None,
    }
}

fn is_everybody(peer: &Spanned<Peer>) -> bool {
    match &peer.value {
        Peer::Internet => true,
        Peer::Network(net) => net.prefix_len() == 0,
        Peer::Itself | Peer::Group(_) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::LINT;
    use crate::validate::complete;

    #[test]
    fn a_shared_group_may_be_open_for_its_other_members() {
        let found = |text: &str| {
            let report = crate::validate(&complete(text));
            assert!(report.topology.is_some(), "{report:#?}");
            report.findings.iter().filter(|finding| finding.id == LINT.id).count()
        };
        assert_eq!(found(LINT.bad), 1);
        assert_eq!(found(&LINT.bad.replace("scheme: internal", "scheme: internet-facing")), 0);
        let second = "load-balancers:
  back:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
";
        assert_eq!(found(&LINT.bad.replace("load-balancers:\n", second)), 0);
    }
}
