//! Splits a shell script into its top-level items: functions, statements and lines of comment.
//!
//! It relies on the layout of the built-in scripts, in which a function begins and ends at the left margin.

use std::fmt::Write as _;

use sha2::{Digest as _, Sha256};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Item<'t> {
    /// Its lines, without the last line break.
    pub(super) text: &'t str,
    /// The function that it defines, or the first variable that it sets.
    pub(super) name: Option<&'t str>,
}

impl Item<'_> {
    pub(super) fn is_comment(&self) -> bool {
        self.text.starts_with('#')
    }
}

/// Returns a short digest. It only has to tell a few thousand texts apart, which nobody chooses for a collision.
pub(super) fn digest(text: &str) -> String {
    let mut digits = String::new();
    for byte in &Sha256::digest(text.trim_end())[..5] {
        let _ = write!(digits, "{byte:02x}");
    }
    digits
}

pub(super) fn items(script: &str) -> Vec<Item<'_>> {
    let mut items = Vec::new();
    let mut rest = script;
    while let Some(first_line) = rest.split_inclusive('\n').next() {
        let (text, after) = rest.split_at(length_of_item(first_line, rest));
        if !text.trim().is_empty() {
            let name = function_name(first_line).or_else(|| variable_name(first_line));
            items.push(Item { text: text.trim_end(), name });
        }
        rest = after;
    }
    items
}

/// Returns the number of bytes of the item at the start of a text.
fn length_of_item(first_line: &str, text: &str) -> usize {
    if first_line.starts_with('#') || first_line.trim().is_empty() {
        return first_line.len();
    }
    let is_function = opens_function(first_line);
    let mut length = first_line.len();
    let mut previous = first_line;
    for line in text[length..].split_inclusive('\n') {
        let continues = previous.ends_with("\\\n") || line.starts_with([' ', '\t']);
        if !is_function && !continues {
            break;
        }
        length += line.len();
        if is_function && line.starts_with(['}', ')']) {
            break;
        }
        previous = line;
    }
    length
}

/// Returns whether a line begins a function that ends on a later line.
fn opens_function(line: &str) -> bool {
    let Some(name) = function_name(line) else { return false };
    let body = line[name.len() + "()".len()..].trim_start().trim_start_matches(['{', '(']).trim();
    body.is_empty() || body.starts_with('#')
}

pub(super) fn is_in_name(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

fn function_name(line: &str) -> Option<&str> {
    name_before(line, "()")
}

fn variable_name(line: &str) -> Option<&str> {
    name_before(line.trim_prefix("declare -A "), "=")
}

fn name_before<'t>(line: &'t str, sign: &str) -> Option<&'t str> {
    let (name, _) = line.split_once(sign)?;
    if name.is_empty() || !name.chars().all(is_in_name) {
        return None;
    }
    Some(name)
}

#[test]
fn a_script_splits_at_its_left_margin() {
    let script = "# Note\nA=1 B=2\n\ndeclare -A C=()\nD='x'\\\n'y'\nshort() { :; } # WORD\n\
                  long() { # WORD\n    die \"first\nsecond\"\n\n    :\n}\nsub() (\n    :\n)\nif true; then\n    :\nfi";
    let found: Vec<_> = items(script).iter().map(|item| (item.name, item.text.lines().count())).collect();
    let named = ["A", "C", "D", "short", "long", "sub"].map(Some).into_iter().zip([1, 1, 2, 1, 6, 3]);
    let expected: Vec<_> = [(None, 1)].into_iter().chain(named).chain([(None, 2), (None, 1)]).collect();
    assert_eq!(found, expected);
}
