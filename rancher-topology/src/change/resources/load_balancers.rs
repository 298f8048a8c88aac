//! Load balancers, and the listeners of classic ones.

use super::renames::removed;
use super::{Cause, Comparison, Effect, Resource, Setting, changed, kept};
use crate::change::ends;
use crate::document::Scheme;
use crate::scalar::Name;
use crate::topology::{Listener, LoadBalancer, LoadBalancerId, SubnetId};

impl Comparison<'_> {
    pub(super) fn load_balancers(&mut self) {
        let (old, new) = (self.old, self.new);
        let pairs = ends::load_balancers(old, new);
        let same_scheme = |was: LoadBalancerId, is: LoadBalancerId| {
            *old[was].scheme == *new[is].scheme && *old[was].kind == *new[is].kind
        };
        let same_listeners = |was: LoadBalancerId, is: LoadBalancerId| {
            same_scheme(was, is)
                && old[was].listeners.iter().map(settings).eq(new[is].listeners.iter().map(settings))
        };
        for (before, successor) in removed(&pairs, &[&same_listeners, &same_scheme]) {
            let successor = successor.map(|id| (&new[id].name, &new[id].renamed_from));
            self.deleted(resource(&old[before]), &old[before].name, "load-balancers", successor);
        }
        for (was, is) in kept(&pairs).map(|(before, after)| (&old[before], &new[after])) {
            let balancer = resource(was)(is.name.clone());
            if self.add(
                &balancer,
                Effect::Replaced,
                changed(Setting::Kind, was.kind.as_str(), is.kind.as_str()),
            ) {
                continue;
            }
            if is.kind.is_v2() {
                self.load_balancer_v2(was, is);
                continue;
            }
            let cause = changed(Setting::Scheme, scheme(was), scheme(is))
                .or_else(|| self.replaced_by_subnets(was, is));
            if !self.add(&balancer, Effect::Replaced, cause) {
                // Terraform deletes a subnet before it updates the load balancer that is still in it.
                self.add(&balancer, Effect::Refused, self.loses_subnet(&was.subnets));
            }
            let check = changed(Setting::HealthCheck, &*was.health_check, &*is.health_check);
            self.add(&balancer, Effect::Endangered, check);
            for before in &was.listeners {
                let listener = Resource::Listener(is.name.clone(), before.listen.port);
                let after = is.listeners.iter().find(|after| after.listen.port == before.listen.port);
                let target =
                    after.and_then(|after| changed(Setting::Forward, &forward(before), &forward(after)));
                self.add(&balancer, Effect::Endangered, target);
                match after {
                    Some(after) => self.add(
                        &listener,
                        Effect::Interrupted,
                        changed(Setting::Listener, &settings(before), &settings(after)),
                    ),
                    None => self.add(&listener, Effect::Deleted, Some(Cause::Removed)),
                };
            }
        }
    }

    /// The provider replaces a load balancer that keeps none of its subnets. One unknown id makes the whole set unknown.
    fn replaced_by_subnets(&self, was: &LoadBalancer, is: &LoadBalancer) -> Option<Cause> {
        if !was.subnets.iter().any(|id| self.stays_among(*id, &is.subnets)) {
            return Some(self.other_subnets(&was.subnets, &is.subnets));
        }
        let is_new = |id: &&SubnetId| !self.kept_subnets.values().any(|kept| kept == *id);
        let added: Vec<_> = is.subnets.iter().filter(is_new).map(|id| self.new[*id].name.clone()).collect();
        (!added.is_empty()).then(|| self.loses_subnet(&was.subnets).unwrap_or(Cause::NewSubnets(added)))
    }
}

pub(super) fn resource(balancer: &LoadBalancer) -> fn(Name) -> Resource {
    if balancer.kind.is_v2() { Resource::LoadBalancerV2 } else { Resource::LoadBalancer }
}

pub(super) fn scheme(balancer: &LoadBalancer) -> &'static str {
    if *balancer.scheme == Scheme::Internal { "internal" } else { "internet-facing" }
}

/// The settings for whose change the provider deletes a listener and creates it again.
fn settings(listener: &Listener) -> String {
    let certificate = listener.certificate_name().map(|name| format!(" with certificate {name}"));
    format!("{} → {}{}", listener.listen, listener.forward, certificate.unwrap_or_default())
}

pub(super) fn forward(listener: &Listener) -> String {
    format!(
        "{}{}",
        listener.forward,
        if listener.proxy_protocol.is_some() { " with a PROXY header" } else { "" }
    )
}
