//! Application and Network Load Balancers that keep their kind.

use super::load_balancers::{forward, scheme};
use super::{Cause, Comparison, Effect, Resource, Setting, changed};
use crate::document::LoadBalancerKind;
use crate::topology::{AwsAction, Listener, LoadBalancer, TargetGroup};

impl Comparison<'_> {
    pub(super) fn load_balancer_v2(&mut self, was: &LoadBalancer, is: &LoadBalancer) {
        let balancer = Resource::LoadBalancerV2(is.name.clone());
        // The provider only adds subnets to a Network Load Balancer (`customizeDiffLoadBalancerNLB`).
        let leaves = *is.kind == LoadBalancerKind::Network
            && !was.subnets.iter().all(|id| self.stays_among(*id, &is.subnets));
        let cause = changed(Setting::Scheme, scheme(was), scheme(is))
            .or_else(|| leaves.then(|| self.other_subnets(&was.subnets, &is.subnets)));
        if self.add(&balancer, Effect::Replaced, cause) {
            return;
        }
        self.add(&balancer, Effect::Refused, self.loses_subnet(&was.subnets));
        for before in &was.listeners {
            let listener = Resource::ListenerV2(is.name.clone(), before.listen.port);
            match is.listeners.iter().find(|after| after.listen.port == before.listen.port) {
                Some(after) => self.listener_v2(&listener, before, after),
                None => {
                    self.add(&listener, Effect::Deleted, Some(Cause::Removed));
                }
            }
        }
    }

    pub(super) fn is_same_group(&self, was: &TargetGroup, is: &TargetGroup) -> bool {
        was.key() == is.key() || is.former_keys(self.new).contains(&was.key())
    }

    fn listener_v2(&mut self, listener: &Resource, before: &Listener, after: &Listener) {
        // The provider sends the old TLS policy again (hashicorp/terraform-provider-aws#1851).
        if before.tls_policy.is_some() && after.tls_policy.is_none() {
            self.add(listener, Effect::Refused, changed(Setting::Listener, &before.listen, &after.listen));
        }
        if let (None, Some(is)) = (before.default_group(), after.default_group()) {
            let cause = Cause::Changed(Setting::TargetGroup, "none".to_owned(), format!("`{}`", is.key()));
            self.add(listener, Effect::Interrupted, Some(cause));
        }
        let own = before.default_group().zip(after.default_group());
        if let Some((was, is)) = own {
            self.add(listener, Effect::Interrupted, self.other_target(was, AwsAction::Forward(is)));
        }
        self.listener_rules(listener, before, after);
        for was in &before.target_groups {
            if let Some(is) = after.target_groups.iter().find(|is| self.is_same_group(was, is)) {
                self.add(
                    listener,
                    Effect::Endangered,
                    changed(Setting::HealthCheck, &*was.health_check, &*is.health_check),
                );
            }
        }
        if own.is_some() {
            self.add(
                listener,
                Effect::Endangered,
                changed(Setting::Forward, &forward(before), &forward(after)),
            );
        }
        if *after.preserve_client_address {
            self.add(
                listener,
                Effect::Endangered,
                changed(Setting::ClientAddress, &*before.preserve_client_address, &true),
            );
        }
    }
}
