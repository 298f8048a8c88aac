//! The mappings and values that all sections are made of.

use crate::Topology;
use crate::topology::{Known, NodeId, Origin, SubnetId, Traffic, TrafficTarget};
use serde::Serialize;

use super::Shown;

/// A mapping under construction.
#[derive(Default)]
pub(super) struct Fields(Vec<(String, Shown)>);

impl Fields {
    pub(super) fn add(&mut self, key: &str, value: Shown) {
        self.0.push((key.to_owned(), value));
    }

    pub(super) fn maybe(&mut self, key: &str, value: Option<Shown>) {
        self.0.extend(value.map(|value| (key.to_owned(), value)));
    }

    /// Adds a list unless it is empty.
    pub(super) fn list(&mut self, key: &str, items: impl Iterator<Item = Shown>) {
        let items: Vec<Shown> = items.collect();
        self.maybe(key, (!items.is_empty()).then_some(Shown::List(items)));
    }

    /// Adds a mapping by name unless it is empty.
    pub(super) fn named(&mut self, key: &str, things: impl Iterator<Item = (String, Shown)>) {
        let things: Vec<_> = things.collect();
        self.maybe(key, (!things.is_empty()).then_some(Shown::Map(things)));
    }

    /// Adds a flag only if it is true.
    pub(super) fn truth(&mut self, key: &str, value: bool) {
        self.maybe(key, value.then_some(Shown::Truth(true)));
    }

    pub(super) fn done(self) -> Shown {
        Shown::Map(self.0)
    }
}

pub(super) fn text<T: ToString + ?Sized>(value: &T) -> Shown {
    Shown::Text(value.to_string())
}

pub(super) fn count(value: usize) -> Shown {
    Shown::Number(value as u64)
}

pub(super) fn number<N: Copy + Into<u64>>(value: &N) -> Shown {
    Shown::Number((*value).into())
}

/// Returns a value as the topology file spells it.
pub(super) fn word(value: &impl Serialize) -> Shown {
    match serde_json::to_value(value) {
        Ok(serde_json::Value::String(word)) => Shown::Text(word),
        _ => Shown::Text(String::new()),
    }
}

pub(super) fn known<T>(value: &Known<T>, show: impl Fn(&T) -> Shown) -> Shown {
    from(value.origin, show(&value.value))
}

pub(super) fn from(origin: Origin, shown: Shown) -> Shown {
    match origin {
        Origin::Stated => shown,
        Origin::Assumed(reason) => Shown::Assumed(Box::new(shown), reason.to_owned()),
    }
}

pub(super) fn subnets(topology: &Topology, subnets: &Known<Vec<SubnetId>>) -> Shown {
    known(subnets, |ids| Shown::List(ids.iter().map(|id| text(&topology[*id].name)).collect()))
}

/// Returns node names. A complete pool is listed by the pool's name.
pub(super) fn places(topology: &Topology, nodes: &[NodeId]) -> Shown {
    let mut names = Vec::new();
    let mut rest = nodes;
    while let [first, ..] = rest {
        let pool = topology.pool_of(*first);
        if rest.starts_with(&pool.nodes) {
            names.push(text(&pool.name));
            rest = &rest[pool.nodes.len()..];
        } else {
            names.push(text(&topology[*first].name));
            rest = &rest[1..];
        }
    }
    Shown::List(names)
}

pub(super) fn traffic(topology: &Topology, traffic: &Traffic) -> Shown {
    let to = match traffic.ports {
        Some(ports) => format!("{}:{ports}", traffic.endpoint(topology)),
        None => traffic.endpoint(topology).to_owned(),
    };
    let mut own = Fields::default();
    own.add("to", Shown::Text(to));
    if let TrafficTarget::Services(services) = &traffic.to {
        let names: Vec<Shown> = services
            .iter()
            .filter(|id| topology[**id].name != traffic.word)
            .map(|id| text(&topology[*id].name))
            .collect();
        own.list("services", names.into_iter());
    }
    own.maybe(
        "through",
        traffic.through.map(|(balancer, port)| text(&format!("{}:{port}", topology[balancer].name))),
    );
    own.add("scope", word(&traffic.scope));
    own.done()
}
