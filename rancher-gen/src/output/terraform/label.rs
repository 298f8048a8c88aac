//! Terraform's identifiers, and the keys of its maps.

use rancher_topology::scalar::Name;

use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

/// The variables that every rendered configuration may have.
pub(super) const VARIABLES: [&str; 12] = [
    "allow_major_version_upgrade",
    "allow_missing_nodes",
    "apply_immediately",
    "deletion_protection",
    "final_snapshot",
    "image_ids",
    "key_pair",
    "name_prefix",
    "permissions_boundary",
    "secrets_path",
    "tags",
    "unprotected_load_balancers",
];

/// Names that Terraform reserves for the arguments of a `module` block. Source: Terraform, "Input Variables".
const RESERVED: [&str; 8] =
    ["count", "depends_on", "for_each", "lifecycle", "locals", "providers", "source", "version"];

/// Returns the identifier for a name. Different names get different identifiers.
///
/// Letters, digits, `-` and `_` are unchanged. Dots are invalid, so `.` becomes `_dot_` and a literal `_dot` becomes
/// `_dotdot`. A leading digit gets the prefix `_`, which no name starts with.
pub(in crate::output) fn label(name: &Name) -> Raw {
    Raw::identifier(&text(name)).unwrap_or_else(|| Raw::name(name))
}

/// Returns the identifier of a variable. Names that Terraform or this output reserves get the prefix `_`.
pub(super) fn variable(name: &Name) -> Raw {
    let own = text(name);
    let taken = RESERVED.contains(&own.as_str()) || VARIABLES.contains(&own.as_str());
    let own = if taken { format!("_{own}") } else { own };
    Raw::identifier(&own).unwrap_or_else(|| Raw::name(name))
}

/// The address of a resource, or of one of its instances. Keys consist of names, ports and networks, and need no escapes.
pub(super) fn address(resource: &str, name: &Name, key: Option<&str>) -> String {
    let key = key.map_or_default(|key| format!("[\"{key}\"]"));
    format!("{resource}.{}{key}", text(name))
}

fn text(name: &Name) -> String {
    let own = name.replace("_dot", "_dotdot").replace('.', "_dot_");
    if own.starts_with(|c: char| c.is_ascii_digit()) { format!("_{own}") } else { own }
}

/// Pads map keys to the same width, because `terraform fmt` aligns the `=` of adjacent lines.
pub(super) fn aligned<'k>(keys: impl Iterator<Item = &'k str> + Clone) -> Result<Vec<Raw>, Unquotable> {
    let widest = keys.clone().map(str::len).max().unwrap_or(0);
    let spaces = " ".repeat(widest);
    keys.map(|key| {
        let padding = &spaces[..widest - key.len()];
        Raw::quoted(Format::Hcl, &[Piece::Value(key), Piece::Checked(padding)])
    })
    .collect()
}

#[cfg(test)]
mod tests {
    use super::{RESERVED, Raw, VARIABLES, text, variable};
    use std::collections::HashMap;

    #[test]
    fn an_ordinary_name_is_its_own_label() {
        for name in ["mgmt-host", "server_nodes", "A1", "dot", "a-dot-b"] {
            assert_eq!(text(&name.parse().unwrap()), name);
        }
        assert_eq!(text(&"a.b".parse().unwrap()), "a_dot_b");
        assert_eq!(text(&"3com".parse().unwrap()), "_3com");
    }

    /// Tries every name of up to six pieces that affect escaping.
    #[test]
    fn labels_are_unique() {
        let mut names = vec![String::new()];
        let mut labels: HashMap<String, String> = HashMap::new();
        for _ in 0..6 {
            names = names
                .iter()
                .flat_map(|name| ["_", ".", "dot", "x", "1"].map(|piece| format!("{name}{piece}")))
                .collect();
            for name in &names {
                let Ok(name) = name.parse() else { continue };
                assert!(Raw::identifier(&text(&name)).is_some(), "{name}");
                let other = labels.insert(text(&name), name.to_string());
                assert!(other.as_ref().is_none_or(|other| *other == *name), "{other:?} and {name}");
            }
        }
        assert!(labels.len() > 1_000);
    }

    #[test]
    fn reserved_variable_names_get_a_prefix() {
        for name in RESERVED.into_iter().chain(VARIABLES) {
            let printed = serde_json::to_value(variable(&name.parse().unwrap())).unwrap();
            assert_eq!(printed, format!("_{name}"));
        }
    }
}
