//! The rules that an Application Load Balancer gets for a listener. Terraform, `plan` and `audit` share them.
//!
//! A rule of AWS has one action and few values. So a rule with `clients` becomes rules that forward for some addresses
//! each, and a last one that refuses everyone else.
//!
//! Code about AWS therefore reads `aws_rules`, and never `Listener::rules`.

use std::fmt;

use ipnet::IpNet;

use super::aws_priorities::{self, Band, Priorities};
use super::{Listener, ListenerRule, TargetGroup};
use crate::scalar::DnsName;

/// Source: "Quotas for your Application Load Balancers", condition values per rule, and match evaluations per condition.
pub(crate) const MOST_VALUES_OF_A_RULE: usize = 5;
pub(crate) const MOST_VALUES_OF_A_CONDITION: usize = 3;

const FORBIDDEN: u16 = 403;

/// A listener rule of AWS.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct AwsRule<'l> {
    /// The priority, by which Terraform also knows the rule. AWS tries the lowest first.
    pub priority: usize,
    /// Patterns for the host. Empty for every host.
    pub hosts: Vec<String>,
    /// Patterns for the path. Empty for every path.
    pub paths: Vec<String>,
    /// The ranges of the client's address. Empty for every client.
    pub sources: Vec<IpNet>,
    /// The action for the requests that meet all conditions.
    pub action: AwsAction<'l>,
}

/// The action of an [`AwsRule`].
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub enum AwsAction<'l> {
    /// Forwards the request.
    Forward(&'l TargetGroup),
    /// Redirects to another host, with the same protocol, port, path and query.
    Redirect(&'l DnsName),
    /// Answers with this status.
    Respond(u16),
}

impl fmt::Display for AwsAction<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Forward(group) => write!(f, "`{}`", group.key()),
            Self::Redirect(host) => write!(f, "a redirect to {host}"),
            Self::Respond(status) => write!(f, "the status {status}"),
        }
    }
}

impl AwsRule<'_> {
    /// Returns the hosts and paths, separated by spaces.
    pub(crate) fn condition(&self) -> String {
        [&self.hosts[..], &self.paths[..]].concat().join(" ")
    }

    /// Returns whether the priority follows from the condition, and not from the position.
    #[must_use]
    pub const fn has_fixed_priority(&self) -> bool {
        self.priority >= aws_priorities::FIRST
    }
}

impl Listener {
    /// Returns the rules of this listener on an Application Load Balancer, in the order in which they are tried.
    ///
    /// Only the written rules keep their positions, because only the user knows which of them overlap.
    #[must_use]
    pub fn aws_rules<'l>(&'l self) -> Vec<AwsRule<'l>> {
        let (mut sites, written): (Vec<_>, Vec<_>) = self.rules.iter().partition(|rule| rule.site.is_some());
        let (mut rules, mut last_redirects) = (Vec::new(), self.redirect_rules());
        if self.needs_redirects_first() {
            rules.append(&mut last_redirects);
        }
        rules.extend(written.iter().flat_map(|rule| self.reached_rules(rule, &rule.hosts)));
        number_by_position(&mut rules);

        let mut priorities = Priorities::default();
        let mut add = |rule: AwsRule<'l>, band, part: usize| {
            let priority = priorities.take(band, &format!("{} {part}", rule.condition()));
            rules.push(AwsRule { priority, ..rule });
        };
        // In the order of the file, so that a site at its end takes the priority of no other.
        sites.sort_by_key(|rule| rule.site);
        for site in sites {
            let segments = site.paths.first().map_or(0, |path| aws_priorities::segments(path));
            // With a rule for each name, a new name changes no existing rule.
            for host in site.hosts.chunks(1) {
                for (part, rule) in self.reached_rules(site, host).into_iter().enumerate() {
                    match rule.action {
                        AwsAction::Respond(FORBIDDEN) => add(rule, Band::Refusals(segments), 0),
                        _ => add(rule, Band::Actions(segments), part),
                    }
                }
                if let Some(rule) = self.unreached_rule(site, host) {
                    add(rule, Band::Unreached, 0);
                }
            }
        }
        for rule in written.iter().filter_map(|rule| self.unreached_rule(rule, &rule.hosts)) {
            add(rule, Band::Unreached, 0);
        }
        for rule in last_redirects {
            add(rule, Band::Actions(0), 0);
        }
        rules.sort_by_key(|rule| rule.priority);
        rules
    }

    /// Returns the rules that answer the requests for some hosts of a rule.
    fn reached_rules(&self, rule: &ListenerRule, hosts: &[String]) -> Vec<AwsRule<'_>> {
        let action = if rule.settings.is_in_maintenance {
            AwsAction::Respond(503)
        } else {
            AwsAction::Forward(self.group_of(rule))
        };
        if rule.settings.clients.is_empty() {
            return vec![aws_rule(rule, hosts, &[], action)];
        }
        let room = MOST_VALUES_OF_A_RULE.saturating_sub(hosts.len() + rule.paths.len());
        let ranges = rule.settings.client_ranges();
        let allowed = ranges.chunks(room.clamp(1, MOST_VALUES_OF_A_CONDITION));
        let refusal = aws_rule(rule, hosts, &[], AwsAction::Respond(FORBIDDEN));
        allowed.map(|sources| aws_rule(rule, hosts, sources, action)).chain([refusal]).collect()
    }

    /// AWS checks only the targets that a rule forwards to, and a deployment waits for these checks. So a rule in maintenance
    /// gets one that forwards, behind all that answer.
    fn unreached_rule(&self, rule: &ListenerRule, hosts: &[String]) -> Option<AwsRule<'_>> {
        if !rule.settings.is_in_maintenance {
            return None;
        }
        // Terraform changes one rule at a time, so a request can get here during `apply`. It must not be a stranger's.
        let sources: Vec<IpNet> = rule.settings.client_ranges().into_iter().take(1).collect();
        Some(aws_rule(rule, hosts, &sources, AwsAction::Forward(self.group_of(rule))))
    }

    fn redirect_rules(&self) -> Vec<AwsRule<'_>> {
        let redirects = self.host_redirects.iter().map(|redirect| AwsRule {
            priority: 0,
            hosts: vec![redirect.from.to_string()],
            paths: Vec::new(),
            sources: Vec::new(),
            action: AwsAction::Redirect(&redirect.to),
        });
        redirects.collect()
    }

    /// Returns whether a rule could take the requests of a redirect.
    fn needs_redirects_first(&self) -> bool {
        let is_wildcard = |host: &String| host.contains(['*', '?']);
        self.rules.iter().any(|rule| rule.hosts.is_empty() || rule.hosts.iter().any(is_wildcard))
    }
}

/// Returns a rule that has no priority yet.
fn aws_rule<'l>(
    rule: &ListenerRule,
    hosts: &[String],
    sources: &[IpNet],
    action: AwsAction<'l>,
) -> AwsRule<'l> {
    AwsRule {
        priority: 0,
        hosts: hosts.to_vec(),
        paths: rule.paths.clone(),
        sources: sources.to_vec(),
        action,
    }
}

fn number_by_position(rules: &mut [AwsRule<'_>]) {
    for (priority, rule) in (1..).zip(rules) {
        rule.priority = priority;
    }
}
