//! Splits load balancers into parts with one list of targets, one health check and one protocol.
//!
//! A classic load balancer is one such part. In the other kinds, each listener and rule can have its own settings.

use std::borrow::Cow;
use std::collections::BTreeMap;

use indexmap::IndexMap;

use super::{Balancer, balancers};
use crate::document::{Listener, ListenerRule, OneOrMany, Spanned};
use crate::lint::Context;

/// Returns the parts of all load balancers. A rule appears as a listener, and a redirect does not appear.
pub(super) fn parts<'a>(cx: &Context<'a>) -> impl Iterator<Item = Balancer<'a>> + use<'a> {
    balancers(cx).flat_map(|whole| split(&whole))
}

fn split<'a>(whole: &Balancer<'a>) -> Vec<Balancer<'a>> {
    let mut parts = IndexMap::new();
    // Copies of all rules for each part would take quadratic time.
    let mut bare = (whole.is.as_ref().clone(), whole.declared.as_ref().clone());
    (bare.0.listeners, bare.1.listeners) = Default::default();
    for (listener, written) in whole.is.listeners.iter().zip(&whole.declared.listeners) {
        let plain = Listener { rules: Vec::new(), domain: OneOrMany::default(), ..written.value.clone() };
        let rules: BTreeMap<_, _> = written.rules.iter().map(|rule| (rule.span, &rule.value)).collect();
        for group in &listener.target_groups {
            let own = Spanned::new(as_listener(plain.clone(), rules.get(&group.span).copied()), group.span);
            let inherited = whole.declared.health_check.as_ref().filter(|_| !group.health_check.is_assumed());
            let check = own.health_check.as_ref().or(inherited);
            for protocol in group.forward.protocol.transports() {
                let key = (&group.targets, &*group.health_check, check.map(|check| check.span), protocol);
                let part = parts.entry(key).or_insert_with(|| {
                    let (mut is, mut declared) = bare.clone();
                    is.targets.clone_from(&group.targets);
                    is.health_check = group.health_check.clone();
                    declared.health_check = check.cloned();
                    declared.targets = own.targets.clone().unwrap_or(declared.targets);
                    Balancer {
                        id: whole.id,
                        is: Cow::Owned(is),
                        declared: Cow::Owned(declared),
                        protocol: *protocol,
                    }
                });
                part.declared.to_mut().listeners.push(own.clone());
            }
        }
    }
    parts.into_values().collect()
}

/// Returns the listener, with the settings of the rule that introduces a target group if there is one.
fn as_listener(mut own: Listener, rule: Option<&ListenerRule>) -> Listener {
    if let Some(rule) = rule {
        own.forward = rule.forward.clone();
        own.health_check.clone_from(&rule.health_check);
        own.targets = rule.targets.clone().or(own.targets);
    }
    own
}
