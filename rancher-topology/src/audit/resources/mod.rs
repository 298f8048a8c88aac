//! Compares live networks, subnets, instances, load balancers, databases and DNS names with the topology.
//!
//! Resources are matched by name, or else by address. Values that the user chooses at deployment (images, key pairs,
//! certificates) are not compared.

mod fact;
mod load_balancer_v2;
mod model;
mod vpc;

use std::collections::{BTreeMap, BTreeSet};

pub use fact::{Destination, Fact, Item, ResourceKind, Route, Value, Way};
use model::{ExpectedResource, ExpectedValue, of_model};

use crate::policy::SecurityPolicy;
use crate::topology::Topology;

/// A live resource.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LiveResource {
    /// The resource type.
    pub kind: ResourceKind,
    /// The name.
    pub name: String,
    /// The provider's id.
    pub id: String,
    /// The Terraform resource address.
    pub place: String,
    /// The known attributes.
    pub facts: BTreeMap<Fact, Value>,
    /// Descriptions of the settings that could not be interpreted.
    pub unclear: Vec<String>,
    /// True if the resource is managed elsewhere and was only looked up. It is then never reported as unknown.
    pub elsewhere: bool,
}

/// The result of comparing resources.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct ResourcesAudit {
    /// The differences in topology order, followed by the unknown resources.
    pub differences: Vec<ResourceDifference>,
    /// Descriptions of the settings that could not be interpreted, for matched and unknown resources.
    pub unclear: Vec<String>,
}

/// A difference between a resource and the topology.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum ResourceDifference {
    /// A resource of the topology does not exist.
    Missing {
        /// The resource type.
        kind: ResourceKind,
        /// The name in the topology.
        name: String,
    },
    /// A live resource is not in the topology.
    Unknown {
        /// The resource type.
        kind: ResourceKind,
        /// The name.
        name: String,
        /// The Terraform resource address.
        place: String,
    },
    /// An attribute differs.
    Differs {
        /// The resource type.
        kind: ResourceKind,
        /// The name in the topology.
        name: String,
        /// The attribute.
        fact: Fact,
        /// The live value.
        live: Value,
        /// The expected value.
        model: Value,
        /// True if the expected value is a default.
        assumed: bool,
        /// The Terraform resource address.
        place: String,
    },
}

/// Compares live resources with a topology on AWS.
#[must_use]
pub fn resources(topology: &Topology, policy: &SecurityPolicy, live: &[LiveResource]) -> ResourcesAudit {
    let model = of_model(topology, policy);
    let mut pairs = pairs(&model, live);
    // The network and its subnets come first. If they exist, their names and tags belong to their owner.
    let ids = std::iter::once(&topology.network.id).chain(topology.subnets.iter().map(|subnet| &subnet.id));
    for (pair, id) in pairs.iter_mut().zip(ids) {
        // The subnet of a variable is found by its range, and the network by its first subnet.
        if let Some(id) = id.as_ref().filter(|id| id.variable().is_none()).map(ToString::to_string) {
            *pair = live.iter().position(|one| one.id == id);
        }
    }
    if topology.network.id.as_ref().is_some_and(|id| id.variable().is_some()) {
        let subnet = pairs.get(1).copied().flatten().map(|position| &live[position]);
        let network = subnet.and_then(|subnet| subnet.facts.get(&Fact::Network));
        pairs[0] =
            live.iter().position(|one| network == Some(&Value::All([Item::Resource(one.id.clone())].into())));
    }
    let mut names: BTreeMap<&str, &str> =
        live.iter().map(|one| (one.id.as_str(), one.name.as_str())).collect();
    for (expected, at) in model.iter().zip(&pairs) {
        names.extend(at.map(|at| (live[at].id.as_str(), expected.name.as_str())));
    }
    let named = |value: &Value| match value {
        Value::All(items) => Value::All(
            items
                .iter()
                .map(|item| match item {
                    Item::Resource(id) => Item::Word((*names.get(&**id).unwrap_or(&&**id)).to_owned()),
                    other => other.clone(),
                })
                .collect(),
        ),
        other => other.clone(),
    };
    let mut found = Vec::new();
    for (expected, at) in model.iter().zip(&pairs) {
        let Some(own) = at.map(|at| &live[at]) else {
            found.push(ResourceDifference::Missing { kind: expected.kind, name: expected.name.clone() });
            continue;
        };
        for (&fact, ExpectedValue { value: model, assumed }) in &expected.facts {
            let Some(live) = own.facts.get(&fact).map(named) else { continue };
            if !is_same(fact, &live, model) {
                let (kind, name, place) = (expected.kind, expected.name.clone(), own.place.clone());
                let (model, assumed) = (model.clone(), *assumed);
                found.push(ResourceDifference::Differs { kind, name, fact, live, model, assumed, place });
            }
        }
    }
    let used: BTreeSet<usize> = pairs.into_iter().flatten().collect();
    let mut unclear = Vec::new();
    for (at, one) in live.iter().enumerate() {
        let is_ours = used.contains(&at);
        if is_ours || !one.elsewhere {
            unclear.extend(one.unclear.iter().cloned());
        }
        if !is_ours && !one.elsewhere {
            let (kind, name, place) = (one.kind, one.name.clone(), one.place.clone());
            found.push(ResourceDifference::Unknown { kind, name, place });
        }
    }
    ResourcesAudit { differences: found, unclear }
}

/// Finds the live resource for each expected one: by name, or else by its unique address or range.
fn pairs(model: &[ExpectedResource], live: &[LiveResource]) -> Vec<Option<usize>> {
    let mut by_name: BTreeMap<(ResourceKind, &str), usize> = BTreeMap::new();
    let mut by_key: BTreeMap<(ResourceKind, &Value), usize> = BTreeMap::new();
    for (at, one) in live.iter().enumerate() {
        by_name.entry((one.kind, &one.name)).or_insert(at);
        if let Some(value) = key(one.kind).and_then(|fact| one.facts.get(&fact)) {
            by_key.entry((one.kind, value)).or_insert(at);
        }
    }
    let with_key = |one: &ExpectedResource| {
        let wanted = key(one.kind).and_then(|fact| one.facts.get(&fact))?;
        by_key.get(&(one.kind, &wanted.value)).copied()
    };
    // If several resources have the name, prefer a matching address.
    let named = |one: &ExpectedResource| {
        let both = with_key(one).filter(|at| live[*at].name == one.name);
        both.or_else(|| by_name.get(&(one.kind, one.name.as_str())).copied())
    };
    let mut pairs: Vec<Option<usize>> = model.iter().map(named).collect();
    let mut used: BTreeSet<usize> = pairs.iter().flatten().copied().collect();
    for (one, pair) in model.iter().zip(&mut pairs).filter(|(_, pair)| pair.is_none()) {
        *pair = with_key(one).filter(|at| used.insert(*at));
    }
    pairs
}

const fn key(kind: ResourceKind) -> Option<Fact> {
    match kind {
        ResourceKind::Instance => Some(Fact::Address),
        ResourceKind::Network | ResourceKind::Subnet => Some(Fact::Cidr),
        _ => None,
    }
}

/// Returns whether a live value is as expected. An expected version matches all its patch releases.
fn is_same(fact: Fact, live: &Value, model: &Value) -> bool {
    match (fact, live, model) {
        (Fact::Version, Value::Word(live), Value::Word(line)) => {
            live.strip_prefix(line.as_str()).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        }
        _ => live == model,
    }
}
