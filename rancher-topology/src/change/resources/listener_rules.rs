//! The rules of a listener on an Application Load Balancer. Terraform knows a rule by its priority.

use std::mem::discriminant;

use super::{Cause, Comparison, Effect, Explanation, Resource, Setting, changed};
use crate::topology::{AwsAction, AwsRule, Listener, TargetGroup};

impl Comparison<'_> {
    pub(super) fn listener_rules(&mut self, listener: &Resource, before: &Listener, after: &Listener) {
        let new_rules = after.aws_rules();
        for old_rule in before.aws_rules() {
            let in_its_place = new_rules.iter().find(|rule| rule.priority == old_rule.priority);
            let successor = match in_its_place {
                Some(rule) if shares_requests(&old_rule, rule) => None,
                _ => new_rules.iter().find(|rule| is_successor(&old_rule, rule)),
            };
            let other_target = match (old_rule.action, in_its_place) {
                (AwsAction::Forward(group), Some(rule)) => self.other_target(group, rule.action),
                _ => None,
            };
            let Some(successor) = successor else {
                self.add(listener, Effect::Interrupted, other_target);
                continue;
            };
            let cause = if old_rule.has_fixed_priority() || successor.has_fixed_priority() {
                changed(Setting::Listener, &describe(&old_rule), &describe(successor))
            } else {
                other_target
            };
            let Some(cause) = cause else { continue };
            let explanation = Explanation {
                reason: format!(
                    "the rule for {} moves from priority {} to {}",
                    old_rule.condition(),
                    old_rule.priority,
                    successor.priority
                ),
                remedy: Some(remedy(&old_rule)),
            };
            self.add_explained(listener, Effect::Interrupted, cause, Some(explanation));
        }
    }

    /// Returns a cause unless the action still forwards to the group, also under a new name.
    pub(super) fn other_target(&self, group: &TargetGroup, action: AwsAction<'_>) -> Option<Cause> {
        if matches!(action, AwsAction::Forward(new_group) if self.is_same_group(group, new_group)) {
            return None;
        }
        changed(Setting::TargetGroup, &AwsAction::Forward(group).to_string(), &action.to_string())
    }
}

fn shares_requests(old_rule: &AwsRule<'_>, new_rule: &AwsRule<'_>) -> bool {
    let shares_host =
        old_rule.hosts == new_rule.hosts || old_rule.hosts.iter().any(|host| new_rule.hosts.contains(host));
    shares_host && old_rule.paths == new_rule.paths && old_rule.sources == new_rule.sources
}

/// A site in maintenance has two rules with the same condition, so the kind of action counts too.
fn is_successor(old_rule: &AwsRule<'_>, new_rule: &AwsRule<'_>) -> bool {
    shares_requests(old_rule, new_rule) && discriminant(&old_rule.action) == discriminant(&new_rule.action)
}

fn describe(rule: &AwsRule<'_>) -> String {
    format!("priority {} for {}", rule.priority, rule.condition())
}

const fn remedy(moved: &AwsRule<'_>) -> &'static str {
    if moved.has_fixed_priority() {
        "two domains happen to get the same priority, and the first in the file keeps it. Write a new service below the \
         others, or apply at a quiet time"
    } else {
        "apply at a quiet time. A new rule at the end of `rules` leaves the other rules alone"
    }
}
