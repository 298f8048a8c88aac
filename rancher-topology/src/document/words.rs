//! Values as text, for YAML and for JSON.

use crate::document::source::{Kind, NodeId, Tree, parse};

/// Formats a string as a YAML value. Adds quotes if it would be read as a number, a boolean or another type.
pub(crate) fn word(text: &str) -> String {
    // YAML 1.1 reads `no` as false and `22:22` as 1342.
    let is_string = text.starts_with(|c: char| c.is_ascii_alphabetic())
        || text.starts_with(|c: char| c.is_ascii_digit()) && text.contains('/');
    let is_plain = is_string && !is_yaml_keyword(text) && reads_as_itself(text);
    if is_plain { text.to_owned() } else { quoted(text) }
}

/// Returns true if YAML 1.1 reads this word as a boolean or as null.
#[must_use]
pub fn is_yaml_keyword(text: &str) -> bool {
    ["null", "true", "false", "yes", "no", "on", "off", "y", "n"]
        .iter()
        .any(|word| word.eq_ignore_ascii_case(text))
}

/// A list of strings in brackets.
pub(crate) fn list<'w>(words: impl IntoIterator<Item = &'w str>) -> String {
    let words: Vec<String> = words.into_iter().map(word).collect();
    format!("[{}]", words.join(", "))
}

pub(crate) fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// Formats the replacement for an unquoted value. Numbers, lists and mappings are unchanged.
pub(crate) fn as_value(text: &str) -> String {
    let is_value = || {
        let collection = text.trim_start().starts_with(['[', '{', '"', '\'']);
        collection && parse(text).is_ok()
    };
    if reads_as_itself(text) || is_value() { text.to_owned() } else { quoted(text) }
}

/// Returns whether `text` parses as the same string without quotes, even inside brackets.
fn reads_as_itself(text: &str) -> bool {
    let Ok(tree) = parse(&format!("[{text}]")) else { return false };
    let Kind::Sequence(items) = &tree.nodes[tree.root].kind else { return false };
    let [item] = items.as_slice() else { return false };
    matches!(&tree.nodes[*item].kind, Kind::Scalar { text: read, plain: true } if read == text)
}

/// A YAML value as JSON; `None` where it is not valid YAML.
pub(crate) fn json(yaml: &str) -> Option<String> {
    let tree = parse(yaml).ok()?;
    Some(json_of(&tree, tree.root))
}

/// An entry of a mapping, `key: value`, as JSON.
pub(crate) fn json_entry(yaml: &str) -> Option<String> {
    let mapping = json(&format!("{{{yaml}}}"))?;
    mapping.strip_circumfix('{', '}').map(str::to_owned)
}

fn json_of(tree: &Tree, id: NodeId) -> String {
    match &tree.nodes[id].kind {
        Kind::Scalar { text, plain } => {
            let is_literal = *plain && serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok();
            if is_literal { text.clone() } else { quoted(text) }
        }
        Kind::Sequence(items) => {
            let items: Vec<String> = items.iter().map(|item| json_of(tree, *item)).collect();
            format!("[{}]", items.join(", "))
        }
        Kind::Mapping(entries) => {
            let entry = |(key, value): &(NodeId, NodeId)| {
                let key = match &tree.nodes[*key].kind {
                    Kind::Scalar { text, .. } => quoted(text),
                    _ => json_of(tree, *key),
                };
                format!("{key}: {}", json_of(tree, *value))
            };
            let entries: Vec<String> = entries.iter().map(entry).collect();
            format!("{{{}}}", entries.join(", "))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{as_value, json, json_entry, word};

    #[test]
    fn strings_get_quotes_where_they_need_them() {
        for plain in ["web", "7000/tcp", "10.0.0.0/16", "HTTP:8080/health", "api:80", "a b", "internal"] {
            assert_eq!(word(plain), plain);
        }
        for other in
            ["no", "null", "8080:80", "12", "", " a", "a: b", "a #b", "a, b", "[a]", "*a", "1e3", "-", "a]"]
        {
            assert_eq!(word(other), format!("\"{other}\""));
        }
        assert_eq!(word("a \"b\""), "a \"b\"");
        assert_eq!(word("\"b\""), "\"\\\"b\\\"\"");
    }

    #[test]
    fn a_replacement_value_keeps_its_type() {
        for value in ["2", "true", "[a, b]", "{a: 1}", "\"a: b\"", "web"] {
            assert_eq!(as_value(value), value);
        }
        assert_eq!(as_value("a: b"), "\"a: b\"");
        assert_eq!(as_value("[::1]:80"), "\"[::1]:80\"");
    }

    #[test]
    fn json_has_quotes_around_strings_only() {
        assert_eq!(
            json("{port: 22/tcp, from: [a, 'b']}").as_deref(),
            Some(r#"{"port": "22/tcp", "from": ["a", "b"]}"#)
        );
        assert_eq!(json_entry("scale: 2").as_deref(), Some(r#""scale": 2"#));
        assert_eq!(json_entry("standby: true").as_deref(), Some(r#""standby": true"#));
        assert_eq!(json("["), None);
    }
}
