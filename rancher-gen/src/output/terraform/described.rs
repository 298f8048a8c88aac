//! The `for_each` maps of the resources that the model describes by rows.

use std::collections::BTreeMap;

use rancher_topology::scalar::Name;
use rancher_topology::topology::Described;
use serde::Serialize;
use serde_json::Value;

use super::map;
use crate::quote::Unquotable;
use crate::template::Raw;

/// The entries of each resource type.
pub(super) type Maps = BTreeMap<&'static str, Vec<(Raw, Vec<Argument>)>>;

#[derive(Serialize)]
pub(super) struct Argument {
    name: Raw,
    value: Literal,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Literal {
    Flag(bool),
    Number(u64),
    Text(String),
}

/// Returns the maps of the blocks of a pool or a cache, or of the blocks `_domain`.
pub(super) fn maps(all: &[Described], owner: Option<&Name>) -> Result<Maps, Unquotable> {
    let mut by_type: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for own in all.iter().filter(|own| own.address.owner.as_ref() == owner) {
        let arguments = own.attributes.iter().map(|one| Argument {
            name: Raw::word(one.argument),
            value: match &one.value {
                Value::Bool(flag) => Literal::Flag(*flag),
                Value::String(text) => Literal::Text(text.clone()),
                number => Literal::Number(number.as_u64().unwrap_or_default()),
            },
        });
        by_type
            .entry(own.address.resource)
            .or_default()
            .push((own.address.key.as_str(), arguments.collect()));
    }
    by_type.into_iter().map(|(resource, entries)| Ok((resource, map(entries.into_iter())?))).collect()
}
