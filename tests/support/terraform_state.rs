//! Terraform's files, states and plans as data.

use std::path::PathBuf;

use rancher_gen::tree::Tree;
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use super::examples::top;

/// The rendered files below `terraform/`, by their name there.
pub fn files(tree: &Tree) -> impl Iterator<Item = (String, String)> {
    tree.iter()
        .filter_map(|(path, file)| {
            Some((path.to_string().strip_prefix("terraform/")?.to_owned(), file.contents.to_string()))
        })
        .collect::<Vec<_>>()
        .into_iter()
}

pub fn data(name: &str) -> PathBuf {
    top().join("tests/data/terraform").join(name)
}

/// Returns the first eight hexadecimal digits of a text's SHA-256.
pub fn short_digest(text: &str) -> String {
    format!("{:08x}", u32::from_be_bytes(Sha256::digest(text)[..4].try_into().unwrap()))
}

/// The command that writes all recorded states and plans again.
pub const RECORD: &str = "UPDATE=1 cargo test -p rancher-gen --all-features --test tools recorded";

/// Returns a state from `tests/data/terraform/states`.
pub fn recorded_state(name: &str) -> Value {
    serde_json::from_slice(&std::fs::read(data(&format!("states/{name}.json"))).unwrap()).unwrap()
}

/// Returns the resources whose type starts with `kind`.
pub fn resources<'s>(state: &'s Value, kind: &'s str) -> impl Iterator<Item = &'s Value> {
    let all = state["values"]["root_module"]["resources"].as_array().unwrap();
    all.iter().filter(move |resource| resource["type"].as_str().unwrap().starts_with(kind))
}

/// Returns the attributes of the resource with this address.
#[track_caller]
pub fn values<'s>(state: &'s Value, address: &str) -> &'s Value {
    let found = resources(state, "").find(|one| one["address"] == address);
    &found.unwrap_or_else(|| panic!("the state lacks {address}"))["values"]
}

pub fn addresses(state: &Value) -> Vec<&str> {
    resources(state, "").map(|resource| resource["address"].as_str().unwrap()).collect()
}

/// The addresses of a plan that are created, or deleted (replaced ones too).
pub fn of_kind<'p>(plan: &'p Value, kind: &str) -> Vec<&'p str> {
    let changes = plan["resource_changes"].as_array().unwrap();
    let of_kind = changes
        .iter()
        .filter(|change| change["change"]["actions"].as_array().unwrap().iter().any(|action| action == kind));
    of_kind.map(|change| change["address"].as_str().unwrap()).collect()
}
