//! The resolved topology as YAML, with every default and its reason. Serialisers cannot write these comments.
//!
//! The output uses the keys of the topology file and adds the omitted values. It is not a valid topology file, because
//! it also lists derived data: nodes, tunnels and placements.

use std::fmt::Write as _;

use rancher_topology::shown::Shown;

use crate::quote;

/// The maximum width of an inline list, in characters.
const LINE: usize = 100;

/// Formats a value as YAML. Each default has a comment with its reason.
#[must_use]
pub(crate) fn to_yaml(shown: &Shown) -> String {
    let mut out = String::new();
    block(&mut out, shown, 0);
    out
}

/// Prints a value in block style, indented by `depth` levels.
fn block(out: &mut String, shown: &Shown, depth: usize) {
    let indent = "  ".repeat(depth);
    match shown {
        Shown::Map(entries) => {
            for (key, value) in entries {
                let _ = write!(out, "{indent}{}:", scalar(key));
                after_key(out, value, depth);
            }
        }
        Shown::List(items) => {
            for item in items {
                let _ = write!(out, "{indent}-");
                after_dash(out, item, depth);
            }
        }
        other => {
            let _ = writeln!(out, "{indent}{}", inline(other).unwrap_or_default());
        }
    }
}

/// Prints the value after `key:`, on the same line if it is short.
fn after_key(out: &mut String, value: &Shown, depth: usize) {
    let (value, reason) = parts(value);
    if let Some(word) = inline(value) {
        let _ = writeln!(out, " {word}{}", remark(reason));
    } else {
        let _ = writeln!(out, "{}", remark(reason));
        block(out, value, depth + 1);
    }
}

/// Prints a list item after its dash. A mapping starts on the same line.
fn after_dash(out: &mut String, item: &Shown, depth: usize) {
    let (value, reason) = parts(item);
    match (inline(value), value) {
        (Some(word), _) => {
            let _ = writeln!(out, " {word}{}", remark(reason));
        }
        (None, Shown::Map(entries)) if reason.is_none() => {
            for (position, (key, value)) in entries.iter().enumerate() {
                let lead = if position == 0 { " ".to_owned() } else { "  ".repeat(depth + 1) };
                let _ = write!(out, "{lead}{}:", scalar(key));
                after_key(out, value, depth + 1);
            }
        }
        (None, _) => {
            let _ = writeln!(out, "{}", remark(reason));
            block(out, value, depth + 1);
        }
    }
}

fn parts(shown: &Shown) -> (&Shown, Option<&str>) {
    match shown {
        Shown::Assumed(value, reason) => (value, Some(reason)),
        other => (other, None),
    }
}

fn remark(reason: Option<&str>) -> String {
    reason.map_or_else(String::new, |reason| format!(" # assumed: {}", quote::comment(reason)))
}

/// Formats a value on one line, if it fits.
fn inline(shown: &Shown) -> Option<String> {
    match shown {
        Shown::Text(text) => Some(scalar(text)),
        Shown::Number(number) => Some(number.to_string()),
        Shown::Truth(truth) => Some(truth.to_string()),
        Shown::Map(entries) if entries.is_empty() => Some("{}".to_owned()),
        Shown::List(items) => {
            let words: Option<Vec<String>> = items.iter().map(word).collect();
            words.map(|words| format!("[{}]", words.join(", "))).filter(|line| line.chars().count() <= LINE)
        }
        // A mapping with a single entry, such as `{secret: NAME}`.
        Shown::Map(entries) => match entries.as_slice() {
            [(key, value)] => word(value).map(|value| format!("{{{}: {value}}}", scalar(key))),
            _ => None,
        },
        Shown::Assumed(..) => None,
    }
}

fn word(shown: &Shown) -> Option<String> {
    match shown {
        Shown::Text(_) | Shown::Number(_) | Shown::Truth(_) => inline(shown),
        _ => None,
    }
}

/// Formats a string. Quotes are omitted only if both YAML 1.1 and 1.2 parse it as the same string.
fn scalar(text: &str) -> String {
    let known = |b: u8| b.is_ascii_alphanumeric() || b"._-/".contains(&b);
    let begins = text.starts_with(|c: char| c.is_ascii_alphabetic());
    let is_address = text.bytes().filter(|b| *b == b'.').count() == 3;
    let plain = (begins && !rancher_topology::foreign::is_yaml_keyword(text)) || is_address;
    if plain && text.bytes().all(known) {
        return text.to_owned();
    }
    // Quoting fails only for NUL, which the topology parser has already rejected.
    quote::yaml(text).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::Shown;
    use super::scalar;

    #[test]
    fn only_ambiguous_scalars_are_quoted() {
        for text in ["mgmt-host", "172.22.1.0/24", "docker-1.10.3", "/var/lib/x"] {
            let bare = scalar(text) == text;
            assert_eq!(bare, text != "/var/lib/x", "{text}");
        }
        for text in ["no", "10.0", "22:22", "a: b", "", "1e3", "NULL", "a #b", "0x1F"] {
            assert!(scalar(text).starts_with('"'), "{text}");
        }
    }

    #[test]
    fn a_default_has_its_reason_in_a_comment() {
        let text = |text: &str| Shown::Text(text.into());
        let map = Shown::Map(vec![
            ("stated".into(), text("a")),
            ("taken".into(), Shown::Assumed(Box::new(text("b")), "not set".into())),
            (
                "list".into(),
                Shown::List(vec![Shown::Map(vec![
                    ("one".into(), Shown::Number(1)),
                    ("two".into(), Shown::List(vec![Shown::Truth(true)])),
                ])]),
            ),
        ]);
        assert_eq!(
            super::to_yaml(&map),
            "stated: a\ntaken: b # assumed: not set\nlist:\n  - one: 1\n    two: [true]\n"
        );
    }
}
