//! Compares results of Terraform with the recordings that `tests/it` reads: see tests/data/terraform/README.md.

use std::collections::BTreeMap;
use std::fs;

use serde_json::{Value, json};

use crate::support::terraform_state::{RECORD, data, resources, short_digest};

/// Compares a text with a file in `tests/data/terraform`. With `UPDATE=1`, it writes the file first.
#[track_caller]
pub(crate) fn assert_recorded(name: &str, text: &str) {
    if std::env::var_os("UPDATE").is_some() {
        fs::write(data(name), text).unwrap();
    }
    let recorded = fs::read_to_string(data(name)).unwrap_or_default();
    assert!(
        text == recorded,
        "{}\n{name} is not current; regenerate it with: {RECORD}",
        similar::TextDiff::from_lines(&recorded, text).unified_diff().context_radius(1)
    );
}

/// Compares the resources of a state with their recording, which has one resource in each line.
#[track_caller]
pub(crate) fn assert_recorded_state(name: &str, state: &Value) {
    let mut ids = BTreeMap::new();
    for resource in resources(state, "") {
        find_ids(&resource["values"], &short_digest(resource["address"].as_str().unwrap()), &mut ids);
    }
    let line = |resource: &Value| {
        let [address, mode, kind, name] = ["address", "mode", "type", "name"].map(|key| &resource[key]);
        let values = compact(&resource["values"], &ids);
        json!({"address": address, "mode": mode, "type": kind, "name": name, "values": values}).to_string()
    };
    let lines = resources(state, "").map(line).collect::<Vec<_>>().join(",\n");
    let text = format!("{{\"values\":{{\"root_module\":{{\"resources\":[\n{lines}\n]}}}}}}\n");
    assert_recorded(&format!("states/{name}.json"), &text);
}

/// Maps the stub provider's values, such as `arn-1f2e3d4c`, to values with `suffix`. The provider's own suffixes depend on
/// the order in which Terraform creates the resources.
fn find_ids(value: &Value, suffix: &str, ids: &mut BTreeMap<String, String>) {
    for item in value.as_array().into_iter().flatten() {
        find_ids(item, suffix, ids);
    }
    for (key, inner) in value.as_object().into_iter().flatten() {
        if let Some((stem, random)) = inner.as_str().and_then(|text| text.rsplit_once('-'))
            && stem.rsplit('.').next() == Some(key)
            && random.len() == 8
            && random.chars().all(|c| c.is_ascii_hexdigit())
        {
            ids.entry(format!("{stem}-{random}")).or_insert_with(|| format!("{stem}-{suffix}"));
        }
        find_ids(inner, suffix, ids);
    }
}

/// Replaces the ids, and drops null attributes and the scripts of the nodes.
fn compact(value: &Value, ids: &BTreeMap<String, String>) -> Value {
    match value {
        Value::String(text) => {
            ids.iter().fold(text.clone(), |text, (old, new)| text.replace(old, new)).into()
        }
        Value::Array(items) => {
            let mut items: Vec<Value> = items.iter().map(|item| compact(item, ids)).collect();
            // Terraform has sorted sets of ids by the old values.
            items.sort_by(|a, b| a.as_str().cmp(&b.as_str()));
            items.into()
        }
        Value::Object(attributes) => (attributes.iter())
            .filter(|(key, inner)| !inner.is_null() && *key != "user_data")
            .map(|(key, inner)| (key.clone(), compact(inner, ids)))
            .collect(),
        other => other.clone(),
    }
}
