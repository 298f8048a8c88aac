//! Prints YAML as a person would: short values in brackets, sections apart, and quotes only where they are needed.

use std::fmt::Write as _;

use indexmap::IndexMap;
use itertools::Itertools as _;

use super::Comments;
use super::value::Value;

/// The width that brackets and comments stay within.
const WIDTH: usize = 120;

/// YAML allows 1,024 characters in a key that has no `?` before it.
const LONGEST_KEY: usize = 1_000;

pub(super) fn file(file: &Value, comments: &Comments) -> String {
    let mut printer = Printer::default();
    printer.comment(&comments.lines, 0);
    let Value::Map(sections) = file else { return printer.out };
    let mut is_apart = !comments.lines.is_empty();
    for (key, value) in sections {
        let is_section = !matches!(value, Value::Text(_) | Value::OnlyItem(_));
        if is_apart || is_section {
            printer.out.push('\n');
        }
        is_apart = is_section;
        // The number of levels that never get brackets.
        let open = match key.as_str() {
            "services" | "load-balancers" | "security-groups" | "products" | "tunnels" => 2,
            "network" => 0,
            _ => 1,
        };
        printer.entry(key, value, comments.below.get(key), 0, open);
    }
    printer.out
}

/// Prints a key with its value for a block mapping, from the key to the end of the value.
///
/// With `is_open`, a collection gets its own lines even if it fits into brackets.
pub(crate) fn entry(key: &str, value: &Value, indent: usize, is_open: bool) -> String {
    let mut printer = Printer::default();
    printer.entry(key, value, None, indent, usize::from(is_open));
    printer.out.trim_start_matches(' ').trim_end_matches('\n').to_owned()
}

/// Prints a value of any size in one line, so that it is valid in brackets.
pub(crate) fn one_line(value: &Value) -> String {
    match value {
        Value::Word(word) => word.clone(),
        Value::Text(text) | Value::OnlyItem(text) => scalar(text),
        Value::List(items) => format!("[{}]", items.iter().map(one_line).join(", ")),
        Value::Map(entries) | Value::Anchor(_, entries) => {
            let entries: Vec<String> =
                entries.iter().map(|(key, value)| one_line_entry(key, value)).collect();
            format!("{{{}}}", entries.join(", "))
        }
    }
}

pub(crate) fn one_line_entry(key: &str, value: &Value) -> String {
    format!("{}: {}", scalar(key), one_line(value))
}

#[derive(Default)]
struct Printer {
    out: String,
}

impl Printer {
    fn indent(&mut self, indent: usize) {
        // After the dash of a list, the line has begun.
        if self.out.is_empty() || self.out.ends_with('\n') {
            self.out.extend(std::iter::repeat_n(' ', indent));
        }
    }

    fn comment(&mut self, lines: &[String], indent: usize) {
        for line in lines {
            let line = line.replace(needs_escape, " ");
            let mut rest = line.trim_end();
            let mut lead = 0;
            loop {
                let room = WIDTH.saturating_sub(indent + lead + 2);
                let first = rest.len() - rest.trim_start().len();
                let spaces = rest.match_indices(' ').map(|(at, _)| at).filter(|at| *at > first);
                let end = spaces.take_while(|at| *at <= room).last().filter(|_| rest.len() > room);
                let (now, later) = rest.split_at(end.unwrap_or(rest.len()));
                let _ = writeln!(self.out, "{}", format!("{:indent$}# {:lead$}{now}", "", "").trim_end());
                // The further lines of an indented line are indented too.
                lead = lead.max(if first > 0 { first + 2 } else { 0 });
                rest = later.trim_start();
                if rest.is_empty() {
                    break;
                }
            }
        }
    }

    fn entry(&mut self, key: &str, value: &Value, comments: Option<&Comments>, indent: usize, open: usize) {
        let key = if key == "<<" { key.to_owned() } else { scalar(key) };
        let lines = comments.map_or(&[][..], |own| &own.lines);
        let is_commented = |all: &IndexMap<String, Value>| {
            comments.is_some_and(|own| own.below.keys().any(|key| all.contains_key(key)))
        };
        let room = WIDTH.saturating_sub(indent + key.len() + 2);
        let inline = match value {
            Value::Map(all) if !all.is_empty() && (open > 0 || is_commented(all)) => None,
            Value::List(items) if !items.is_empty() && open > 0 => None,
            _ => inline(value, room),
        };
        let beside = match (lines, &inline) {
            ([line], Some(text)) if text.len() + line.len() + 3 <= room && !line.contains(needs_escape) => {
                Some(line)
            }
            _ => None,
        };
        if beside.is_none() {
            self.comment(lines, indent);
        }
        self.indent(indent);
        let _ = if key.len() > LONGEST_KEY {
            write!(self.out, "? {key}\n{:indent$}:", "")
        } else {
            write!(self.out, "{key}:")
        };
        let _ = match (inline, beside) {
            (Some(text), Some(comment)) => writeln!(self.out, " {text} # {}", comment.trim_end()),
            (Some(text), None) => writeln!(self.out, " {text}"),
            (None, _) => return self.block(value, comments, indent + 2, open.saturating_sub(1)),
        };
    }

    /// Prints a value on the lines below its key.
    fn block(&mut self, value: &Value, comments: Option<&Comments>, indent: usize, open: usize) {
        match value {
            Value::Map(all) | Value::Anchor(_, all) => {
                if let Value::Anchor(name, _) = value {
                    let _ = write!(self.out, " &{name}");
                }
                self.out.push(if self.out.ends_with(" -") { ' ' } else { '\n' });
                for (position, (key, value)) in all.iter().enumerate() {
                    if open > 0 && position > 0 {
                        self.out.push('\n');
                    }
                    self.entry(key, value, comments.and_then(|own| own.below.get(key)), indent, open);
                }
            }
            Value::List(items) => {
                self.out.push('\n');
                for item in items {
                    let _ = write!(self.out, "{:indent$}-", "");
                    match inline(item, WIDTH.saturating_sub(indent + 2)) {
                        Some(text) => self.out.extend([" ", &text, "\n"]),
                        None => self.block(item, None, indent + 2, 0),
                    }
                }
            }
            Value::Text(text) | Value::OnlyItem(text) | Value::Word(text) => {
                self.out.push_str(if text.ends_with('\n') { " |\n" } else { " |-\n" });
                for line in text.lines() {
                    let _ = writeln!(self.out, "{:1$}{line}", "", if line.is_empty() { 0 } else { indent });
                }
            }
        }
    }
}

/// An item of a list, or a key with its value.
type Part<'v> = (Option<&'v String>, &'v Value);

/// Returns a value on one line. `None` for a text of several lines, and for a collection that needs more room.
fn inline(value: &Value, room: usize) -> Option<String> {
    let (parts, open, close): (Box<dyn Iterator<Item = Part<'_>>>, _, _) = match value {
        Value::Word(word) => return Some(word.clone()),
        Value::Text(text) | Value::OnlyItem(text) => return (!suits_a_block(text)).then(|| scalar(text)),
        Value::Anchor(..) => return None,
        Value::List(items) => (Box::new(items.iter().map(|item| (None, item))), "[", "]"),
        Value::Map(all) => (Box::new(all.iter().map(|(key, value)| (Some(key), value))), "{", "}"),
    };
    let mut line = open.to_owned();
    for (key, value) in parts {
        if line.len() > 1 {
            line.push_str(", ");
        }
        if let Some(key) = key {
            line += &if key == "<<" { key.clone() } else { scalar(key) };
            line.push_str(": ");
        }
        line += &inline(value, room.saturating_sub(line.len()))?;
        if line.len() >= room {
            return None;
        }
    }
    Some(line + close)
}

/// Returns whether a text has several lines, and `|` can hold it without further indicators.
fn suits_a_block(text: &str) -> bool {
    let body = text.trim_suffix('\n');
    body.contains('\n')
        && !body.starts_with(char::is_whitespace)
        && !body.ends_with(char::is_whitespace)
        && !body.contains(|sign| !matches!(sign, '\n' | '\t') && needs_escape(sign))
}

/// Returns whether a character is invisible, ends a line, or changes the direction of text.
fn needs_escape(sign: char) -> bool {
    sign.is_control()
        || matches!(sign, '\u{200E}' | '\u{200F}' | '\u{2028}'..='\u{202E}' | '\u{2066}'..='\u{2069}' | '\u{FEFF}' | '\u{FFFE}' | '\u{FFFF}')
}

/// Returns whether YAML 1.1 and 1.2 read a text without quotes as that text, also in brackets.
fn is_plain(text: &str) -> bool {
    let is_safe = text.bytes().all(|sign| sign.is_ascii_alphanumeric() || b"._-/@+=: ".contains(&sign))
        && !text.ends_with([':', ' ', '-'])
        && !text.contains(": ");
    is_safe
        && match text.as_bytes() {
            [b'a'..=b'z' | b'A'..=b'Z' | b'/', ..] => !crate::document::words::is_yaml_keyword(text),
            // An address, a port with its protocol, or an amount with its unit.
            [b'0'..=b'9', ..] => {
                !text.contains(':')
                    && (text.contains('/')
                        || text.matches('.').count() == 3
                        || text.ends_with(['g', 'h', 'k', 'm', 's']))
            }
            [b'-', b'-', b'a'..=b'z', ..] | [b'-', b'a'..=b'z' | b'A'..=b'Z', ..] => true,
            _ => false,
        }
}

fn scalar(text: &str) -> String {
    if is_plain(text) {
        return text.to_owned();
    }
    if text.contains(['"', '\\']) && !text.contains(|sign| sign == '\'' || needs_escape(sign)) {
        return format!("'{text}'");
    }
    let mut quoted = String::from('"');
    for sign in text.chars() {
        match sign {
            '"' | '\\' => quoted.extend(['\\', sign]),
            '\n' => quoted.push_str("\\n"),
            '\t' => quoted.push_str("\\t"),
            _ if needs_escape(sign) => drop(write!(quoted, "\\u{:04X}", u32::from(sign))),
            _ => quoted.push(sign),
        }
    }
    quoted + "\""
}
