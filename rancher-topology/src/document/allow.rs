//! The `allow` key: findings that the user has accepted, each with a reason.

use indexmap::IndexMap;
use serde::{Deserialize, Deserializer};

use super::{Document, Named, Spanned};
use crate::diagnostic::Span;
use crate::scalar::{LintId, Name, Peer, Reason};

/// Accepted findings, as a lint id and a reason. They apply to the mapping that contains the `allow` key.
///
/// [`Name::parse_lint_id`] creates an id with a prefix, such as `company/owner-label`.
pub type Allow = IndexMap<Spanned<Name>, Spanned<Reason>>;

pub(super) type WrittenAllow = IndexMap<Spanned<LintId>, Spanned<Reason>>;

/// Deserializes an [`Allow`], whose ids can have a prefix.
pub(super) fn entries<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Allow, D::Error> {
    let written = WrittenAllow::deserialize(deserializer)?;
    Ok(written.into_iter().map(|(id, reason)| (Spanned::new(id.value.0, id.span), reason)).collect())
}

/// One entry of an `allow` key.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Allowance {
    /// The lint's id.
    pub id: Spanned<Name>,
    /// The reason why the finding is acceptable.
    pub reason: Spanned<Reason>,
    /// The spans where the entry applies: the item that contains it, including the item's name. There are several spans
    /// if a YAML alias repeats the item.
    pub scopes: Vec<Span>,
}

impl Allowance {
    /// Returns whether the entry applies to a finding at `place`.
    #[must_use]
    pub fn holds_at(&self, place: Span) -> bool {
        self.scopes.iter().any(|scope| scope.contains(place))
    }
}

impl Document {
    /// Returns every `allow` entry once, in section order.
    #[must_use]
    pub fn allowances(&self) -> Vec<Allowance> {
        let mut all = Collected::default();
        all.take(&self.allow, Span { start: 0, end: usize::MAX });
        all.take(&self.network.allow, self.network.span);
        all.named(&self.network.subnets, |subnet| &subnet.allow);
        all.named(&self.overlays, |overlay| &overlay.allow);
        all.named(&self.nodes, |pool| &pool.allow);
        all.named(&self.endpoints, |endpoint| &endpoint.allow);
        all.named(&self.security_groups, |group| &group.allow);
        for group in self.security_groups.values() {
            for rule in &group.inbound {
                all.rule(&rule.allow, rule.span, rule.port.span, &rule.from);
            }
            for rule in group.outbound.iter().flatten() {
                all.rule(&rule.allow, rule.span, rule.port.span, &rule.to);
            }
        }
        all.named(&self.databases, |database| &database.allow);
        all.named(&self.load_balancers, |balancer| &balancer.allow);
        for balancer in self.load_balancers.values() {
            balancer.listeners.iter().for_each(|listener| all.take(&listener.allow, listener.span));
        }
        all.named(&self.starters, |starter| &starter.allow);
        all.named(&self.services, |service| &service.allow);
        all.named(&self.tunnels, |tunnel| &tunnel.allow);
        if let Some(cluster) = &self.kubernetes {
            all.take(&cluster.allow, cluster.span);
        }
        if let Some(rancher) = &self.rancher_1 {
            all.take(&rancher.allow, rancher.span);
        }
        let mut all: Vec<Allowance> = all.0.into_values().collect();
        // An item also consists of the lines that its environment merges into it.
        let merged = self.chosen.as_ref().map_or(&[][..], |chosen| &chosen.merged);
        for allow in &mut all {
            let own = merged.iter().filter(|(shared, _)| allow.holds_at(*shared));
            let own: Vec<Span> = own.map(|(_, overriding)| *overriding).collect();
            allow.scopes.extend(own);
        }
        all
    }
}

/// Entries by their span, so that an entry that an alias repeats is collected once.
#[derive(Default)]
struct Collected(IndexMap<Span, Allowance>);

impl Collected {
    fn take(&mut self, allow: &Allow, scope: Span) {
        for (id, reason) in allow {
            let new = || Allowance { id: id.clone(), reason: reason.clone(), scopes: Vec::new() };
            self.0.entry(id.span).or_insert_with(new).scopes.push(scope);
        }
    }

    /// A rule that was expanded from a list of ports spans only its port, so its peers are added separately.
    fn rule(&mut self, allow: &Allow, rule: Span, port: Span, peers: &[Spanned<Peer>]) {
        self.take(allow, rule);
        if rule == port {
            for peer in peers {
                self.take(allow, peer.span);
            }
        }
    }

    fn named<T>(&mut self, things: &Named<T>, allow: impl Fn(&T) -> &Allow) {
        for (name, thing) in things {
            // If the value is an alias, its span is at the anchor, before the name.
            if name.span.end <= thing.span.start {
                self.take(allow(thing), name.span.to(thing.span));
            } else {
                self.take(allow(thing), name.span);
                self.take(allow(thing), thing.span);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::diagnostic::Span;
    use crate::document::read;

    #[test]
    fn allow_applies_to_each_port_and_peer_of_a_rule() {
        let text = "\
name: x
network: {name: lab, cidr: 10.0.0.0/16, subnets: {}}
security-groups:
  web: {inbound: [{port: [80, 443], from: [internet, self], allow: {world-open: a shop}}, {port: 22, from: self}]}
";
        let allowances = read(text).document.unwrap().allowances();
        assert_eq!(allowances.len(), 1);
        for (word, holds) in [("80", true), ("443", true), ("internet", true), ("self]", true), ("22", false)]
        {
            let start = text.find(word).unwrap();
            let place = Span { start, end: start + word.trim_end_matches(']').len() };
            assert_eq!(allowances[0].holds_at(place), holds, "{word}");
        }
    }

    #[test]
    fn allow_applies_to_the_name_of_an_alias() {
        let text = "\
name: x
network: {name: lab, cidr: 10.0.0.0/16, subnets: {}}
services:
  web: &web {image: a, placement: node, allow: {unpinned-image: so it is}}
  shop: *web
";
        let allowances = read(text).document.unwrap().allowances();
        assert_eq!(allowances.len(), 1);
        let holds = |word: &str| {
            let start = text.find(word).unwrap();
            allowances[0].holds_at(Span { start, end: start + word.len() })
        };
        for inside in ["web", "image: a", "shop"] {
            assert!(holds(inside), "{inside}");
        }
        assert!(!holds("services") && !holds("*web"));
    }
}
