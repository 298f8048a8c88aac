//! Security groups and their rules.

use indexmap::IndexMap;
use ipnet::IpNet;
use rancher_topology::policy::{EffectiveGroup, EffectiveRule, GroupRef, RulePeer};
use rancher_topology::scalar::Traffic;
use rancher_topology::topology::Origin;
use serde::Serialize;

use super::heading;
use super::label::{aligned, label};
use crate::output::Context;
use crate::quote::Unquotable;
use crate::template::Raw;

/// The maximum lengths of a rule's description and of a tag. Source: EC2 API Reference, IpRange; EC2 User Guide, "Tag
/// restrictions".
const DESCRIPTION: usize = 255;
const TAG: usize = 256;

pub(super) const INGRESS: &str = "aws_vpc_security_group_ingress_rule";
pub(super) const EGRESS: &str = "aws_vpc_security_group_egress_rule";

#[derive(Serialize)]
pub(super) struct Group {
    label: Raw,
    name: String,
    heading: String,
    because: Option<&'static str>,
    prefix: String,
    description: String,
    rules: Vec<Rules>,
}

/// The rules of one direction.
#[derive(Serialize)]
struct Rules {
    resource: Raw,
    /// The reason for default rules, if there are any.
    because: Option<&'static str>,
    rows: Vec<Row>,
}

#[derive(Serialize)]
struct Row {
    key: Raw,
    protocol: Raw,
    ports: Option<(Raw, Raw)>,
    network: Option<(Raw, String)>,
    group: Option<Raw>,
    /// The key of the peer, if it is an existing group.
    existing_group: Option<String>,
    description: String,
    /// The rule's purpose, if the description cannot hold it unchanged.
    purpose: Option<String>,
}

impl Group {
    /// Returns true if any rule needs the tag `Purpose`.
    pub(super) fn has_tags(&self) -> bool {
        self.rules.iter().flat_map(|rules| &rules.rows).any(|row| row.purpose.is_some())
    }
}

pub(super) fn view(cx: &Context<'_>, id: GroupRef) -> Result<Group, Unquotable> {
    let group = &cx.policy[id];
    let rules = directions(group).into_iter().filter(|(.., rules)| !rules.is_empty());
    Ok(Group {
        label: label(&group.name),
        name: group.name.to_string(),
        heading: heading(&group.name, group.title.as_ref()),
        because: reason(group.origin),
        prefix: format!("{}-", group.name),
        description: format!("{} of {}", group.name, cx.topology.name),
        rules: rules
            .map(|(resource, word, rules)| directed(cx, Raw::word(resource), word, rules))
            .collect::<Result<_, _>>()?,
    })
}

/// For each direction: the resource type, the word before the peer in a key, and the rules.
pub(super) fn directions(group: &EffectiveGroup) -> [(&'static str, &'static str, &[EffectiveRule]); 2] {
    [(INGRESS, "from", &group.inbound), (EGRESS, "to", &group.outbound)]
}

fn reason(origin: Origin) -> Option<&'static str> {
    match origin {
        Origin::Stated => None,
        Origin::Assumed(because) => Some(because),
    }
}

/// Merges the rules of one direction by traffic and peer. AWS rejects duplicates even if their descriptions differ.
fn directed(
    cx: &Context<'_>,
    resource: Raw,
    word: &str,
    rules: &[EffectiveRule],
) -> Result<Rules, Unquotable> {
    let mut kinds: IndexMap<(Traffic, RulePeer), Vec<&EffectiveRule>> = IndexMap::new();
    for rule in rules {
        kinds.entry((rule.traffic, rule.peer)).or_default().push(rule);
    }
    let name = |peer: &RulePeer| match peer {
        RulePeer::Network(network) => network.to_string(),
        RulePeer::Group(group) => cx.policy[*group].name.to_string(),
    };
    let keys: Vec<String> =
        kinds.keys().map(|(traffic, peer)| format!("{traffic} {word} {}", name(peer))).collect();
    let keys = aligned(keys.iter().map(String::as_str))?;
    Ok(Rules {
        resource,
        because: rules.iter().find_map(|rule| reason(rule.origin)),
        rows: keys
            .into_iter()
            .zip(&kinds)
            .map(|(key, ((traffic, peer), rules))| row(cx, key, *traffic, *peer, rules))
            .collect(),
    })
}

fn row(cx: &Context<'_>, key: Raw, traffic: Traffic, peer: RulePeer, rules: &[&EffectiveRule]) -> Row {
    let is_v6 = matches!(peer, RulePeer::Network(IpNet::V6(_)));
    // Sources: EC2 API Reference, IpPermission: `-1` is every protocol, and every type of ICMP.
    let all_types = || Some((Raw::word("-1"), Raw::word("-1")));
    let (protocol, ports) = match traffic {
        Traffic::Any => (Raw::word("-1"), None),
        // AWS ignores the ports of other protocols, but the provider's page for this resource requires them.
        Traffic::Protocol(number) => (Raw::number(u16::from(number)), all_types()),
        Traffic::Icmp if is_v6 => (Raw::word("icmpv6"), all_types()),
        Traffic::Icmp => (Raw::word("icmp"), all_types()),
        Traffic::Ports(ports) => (
            Raw::number(ports.protocol),
            Some((Raw::number(ports.range.first()), Raw::number(ports.range.last()))),
        ),
    };
    let existing_group = match peer {
        RulePeer::Group(group) => {
            cx.topology.existing_group(group).map(|_| cx.policy[group].name.to_string())
        }
        RulePeer::Network(_) => None,
    };
    let (network, group) = match peer {
        RulePeer::Group(group) => (None, existing_group.is_none().then(|| label(&cx.policy[group].name))),
        RulePeer::Network(network) => {
            let argument = if is_v6 { "cidr_ipv6" } else { "cidr_ipv4" };
            (Some((Raw::word(argument), network.to_string())), None)
        }
    };
    let mut purposes: Vec<String> = Vec::new();
    for purpose in rules.iter().map(|rule| purpose(rule)) {
        if !purposes.contains(&purpose) {
            purposes.push(purpose);
        }
    }
    let whole = purposes.join("; ");
    let description = description(&whole);
    let purpose = (description != whole).then(|| cut(&whole, TAG));
    Row { key, protocol, ports, network, group, existing_group, description, purpose }
}

fn purpose(rule: &EffectiveRule) -> String {
    match (&rule.purpose, rule.optional) {
        (Some(purpose), true) => format!("{purpose} (optional)"),
        (Some(purpose), false) => purpose.to_string(),
        (None, true) => "optional".to_owned(),
        (None, false) => "no purpose is stated".to_owned(),
    }
}

/// Makes a description valid for AWS: replaces invalid characters with `_` and truncates it.
///
/// Source: EC2 API Reference, IpRange: `a-z`, `A-Z`, `0-9`, spaces and `._-:/()#,@[]+=&;{}!$*`, at most 255 of them.
fn description(text: &str) -> String {
    let known = |c: char| c.is_ascii_alphanumeric() || " ._-:/()#,@[]+=&;{}!$*".contains(c);
    cut(text.trim(), DESCRIPTION).chars().map(|c| if known(c) { c } else { '_' }).collect()
}

fn cut(text: &str, most: usize) -> String {
    if text.chars().count() <= most {
        return text.to_owned();
    }
    text.chars().take(most - 3).chain("...".chars()).collect()
}

#[cfg(test)]
mod tests {
    use super::{cut, description};

    #[test]
    fn descriptions_are_valid_for_aws() {
        assert_eq!(description("mysql (RDS)"), "mysql (RDS)");
        assert_eq!(description(" \"q\" ${x} %{y} \\ 🦀 <a> "), "_q_ ${x} _{y} _ _ _a_");
        assert_eq!(description(&"x".repeat(300)).len(), 255);
    }

    #[test]
    fn truncated_text_ends_in_dots() {
        assert_eq!(cut("🦀🦀🦀🦀🦀", 4), "🦀...");
        assert_eq!(cut("🦀🦀", 2), "🦀🦀");
    }
}
