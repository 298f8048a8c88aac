//! The grammar of references in text: `${{ address }}`, `${{ members etcd "{address}:2379" }}` and `${{ secret NAME }}`.

use super::Name;
use crate::diagnostic::nearest;

const OPEN: &str = "${{";
const CLOSE: &str = "}}";
const MEMBERS: &str = "members";
const SECRET: &str = "secret";
const ENCODINGS: [&str; 3] = ["url", "json", "shell"];
const VALUES: [(&str, NodeValue); 4] = [
    ("node", NodeValue::Name),
    ("address", NodeValue::Address),
    ("index", NodeValue::Index),
    ("zone", NodeValue::Zone),
];

/// A value that differs between nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NodeValue {
    Name,
    Address,
    Index,
    Zone,
}

impl NodeValue {
    fn named(word: &str) -> Option<Self> {
        VALUES.iter().find(|(name, _)| name.eq_ignore_ascii_case(word)).map(|(_, value)| *value)
    }
}

/// A list with one item for each node of a service.
#[derive(Debug)]
pub(crate) struct Members<'t> {
    pub(crate) service: &'t str,
    /// The placeholders of the pattern, each with the text before it. There is at least one.
    pub(crate) pattern: Vec<(String, NodeValue)>,
    /// The text after the last placeholder.
    pub(crate) suffix: String,
    pub(crate) separator: String,
}

/// A secret within a text. The node inserts its value.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct SecretReference {
    /// The name of the secret.
    pub name: Name,
    /// `url`, `json` or `shell`. Without an encoding, the value is inserted as it is.
    pub encoding: Option<&'static str>,
}

impl std::fmt::Display for SecretReference {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.encoding {
            Some(encoding) => write!(f, "{OPEN} {SECRET} {} {encoding} {CLOSE}", self.name),
            None => write!(f, "{OPEN} {SECRET} {} {CLOSE}", self.name),
        }
    }
}

/// The meaning of a part of a text.
#[derive(Debug)]
pub(crate) enum Part<'t> {
    Literal,
    /// A reference with one more `$` in front, which stands for the text after that `$`.
    Escaped,
    Own(NodeValue),
    Members(Members<'t>),
    Secret(SecretReference),
    Invalid(Invalid),
}

/// The reason why a reference cannot be used, and the remedy.
#[derive(Debug)]
pub(crate) struct Invalid {
    pub(crate) message: String,
    pub(crate) help: String,
}

impl Invalid {
    pub(crate) fn new(message: impl Into<String>, help: impl Into<String>) -> Self {
        Self { message: message.into(), help: help.into() }
    }
}

/// Splits a text into its parts, each as written and with its meaning.
pub(crate) fn parts(mut text: &str) -> impl Iterator<Item = (&str, Part<'_>)> {
    std::iter::from_fn(move || {
        let (length, part) = reference(text).unwrap_or_else(|| {
            let mut dollars = text.match_indices('$').map(|(at, _)| at);
            (dollars.find(|at| *at > 0).unwrap_or(text.len()), Part::Literal)
        });
        let written;
        (written, text) = text.split_at(length);
        (length > 0).then_some((written, part))
    })
}

/// Reads the reference at the start of a text, and returns it with its length.
pub(crate) fn reference(text: &str) -> Option<(usize, Part<'_>)> {
    let escaped = unescaped(text.strip_prefix('$')?);
    escaped.map(|(length, _)| (length + 1, Part::Escaped)).or_else(|| unescaped(text))
}

fn unescaped(text: &str) -> Option<(usize, Part<'_>)> {
    let (keyword, mut rest) = word(text.strip_prefix(OPEN)?);
    let (part, form) = match NodeValue::named(keyword) {
        // A dollar sign before a Go template: `${{ index .Prices 0 }}`.
        Some(NodeValue::Index) if rest.trim_start().starts_with(['.', '$', '(']) => return None,
        Some(value) => (Ok(Part::Own(value)), keyword),
        None if keyword.eq_ignore_ascii_case(MEMBERS) => {
            (members(&mut rest).map(Part::Members), "members SERVICE \"PATTERN\" \"SEPARATOR\"")
        }
        None if keyword.eq_ignore_ascii_case(SECRET) => (secret(&mut rest).map(Part::Secret), "secret NAME"),
        None => return None,
    };
    let Some(after) = rest.trim_start().strip_prefix(CLOSE) else {
        let invalid = part.err().unwrap_or_else(|| {
            let help = format!("write `{OPEN} {form} {CLOSE}`, or `${OPEN}` for the literal text");
            Invalid::new("expected `}}` at the end of the reference", help)
        });
        let ends = rest.char_indices().find_map(|(at, c)| match c {
            '\r' | '\n' | '$' => Some(at),
            _ => rest[at..].starts_with(CLOSE).then_some(at + CLOSE.len()),
        });
        return Some((text.len() - rest.len() + ends.unwrap_or(rest.len()), Part::Invalid(invalid)));
    };
    Some((text.len() - after.len(), part.unwrap_or_else(Part::Invalid)))
}

/// Splits off the first word.
fn word(text: &str) -> (&str, &str) {
    let text = text.trim_start();
    text.split_at(text.find(|c: char| !c.is_alphanumeric() && !"._-".contains(c)).unwrap_or(text.len()))
}

/// Reads a word, which can be in quotes.
fn argument<'t>(rest: &mut &'t str) -> Result<&'t str, Invalid> {
    Ok(string(rest)?.unwrap_or_else(|| {
        let name;
        (name, *rest) = word(rest);
        name
    }))
}

fn secret(rest: &mut &str) -> Result<SecretReference, Invalid> {
    let written = argument(rest)?;
    let is_variable = written.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_')
        && !written.starts_with(|c: char| c.is_ascii_digit());
    let Some(name) = written.parse().ok().filter(|_| is_variable) else {
        let help = "write `${{ secret DB_PASSWORD }}`, or `$${{` for the literal text";
        return Err(Invalid::new("`secret` needs a name of letters, digits and `_`", help));
    };
    let encoding = match argument(rest)? {
        "" => None,
        written => {
            Some(ENCODINGS.into_iter().find(|own| own.eq_ignore_ascii_case(written)).ok_or_else(|| {
                let help = "write `url`, `json` or `shell` after the name, or nothing";
                Invalid::new(format!("unknown encoding `{}`", written.escape_debug()), help)
            })?)
        }
    };
    Ok(SecretReference { name, encoding })
}

/// Returns the secrets within a text.
pub(crate) fn secrets(text: &str) -> impl Iterator<Item = SecretReference> {
    parts(text).filter_map(|(_, part)| if let Part::Secret(secret) = part { Some(secret) } else { None })
}

fn members<'t>(rest: &mut &'t str) -> Result<Members<'t>, Invalid> {
    let service = argument(rest)?;
    let mut text = string(rest)?.unwrap_or("{address}");
    let separator = unescape(string(rest)?.unwrap_or(","));
    if service.is_empty() {
        let help = "write `${{ members SERVICE \"{address}\" }}`";
        return Err(Invalid::new("`members` needs the name of a service", help));
    }
    let help = "use `{node}`, `{address}`, `{index}` or `{zone}`; write `\\{` for a literal brace";
    if text.contains(OPEN) {
        return Err(Invalid::new("a pattern cannot contain another reference", help));
    }
    let mut pattern = Vec::new();
    while let Some((before, name, after)) = placeholder(text) {
        let unknown = || Invalid::new(format!("unknown placeholder `{{{name}}}`"), help);
        pattern.push((unescape(before), NodeValue::named(name).ok_or_else(unknown)?));
        text = after;
    }
    if pattern.is_empty() {
        return Err(Invalid::new("the pattern has no placeholder", help));
    }
    Ok(Members { service, pattern, suffix: unescape(text), separator })
}

/// Splits a pattern at its first word in braces. A shell's `${PORT}` is not a placeholder.
fn placeholder(text: &str) -> Option<(&str, &str, &str)> {
    unescaped_positions(text, '{').find_map(|at| {
        let (name, rest) = word(&text[at + 1..]);
        let after = rest.trim_start().strip_prefix('}')?;
        let is_word = name.starts_with(char::is_alphabetic) && !text[..at].ends_with('$');
        is_word.then_some((&text[..at], name, after))
    })
}

/// Reads a string in single or double quotes, if one follows. Escapes stay as written.
fn string<'t>(rest: &mut &'t str) -> Result<Option<&'t str>, Invalid> {
    let text = rest.trim_start();
    let Some(quote) = text.chars().next().filter(|c| matches!(c, '"' | '\'')) else { return Ok(None) };
    let text = &text[1..];
    let end = unescaped_positions(text, quote).next().ok_or_else(|| {
        Invalid::new("a quote in the reference is not closed", format!("add the closing `{quote}`"))
    })?;
    *rest = &text[end + 1..];
    Ok(Some(&text[..end]))
}

fn unescaped_positions(text: &str, wanted: char) -> impl Iterator<Item = usize> {
    let mut is_escaped = false;
    text.char_indices().filter_map(move |(at, c)| {
        let is_wanted = c == wanted && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        is_wanted.then_some(at)
    })
}

fn unescape(text: &str) -> String {
    let mut plain = String::new();
    let mut rest = text.chars().peekable();
    while let Some(c) = rest.next() {
        plain.push(match rest.next_if(|next| c == '\\' && "nt\\\"'{}".contains(*next)) {
            Some('n') => '\n',
            Some('t') => '\t',
            escaped => escaped.unwrap_or(c),
        });
    }
    plain
}

/// The form of `${{ address }}` in the result of [`compact`].
pub(crate) const COMPACT_ADDRESS: &str = "${{address}}";

/// Shortens each reference to one word, for code that splits a text at spaces and punctuation.
pub(crate) fn compact(text: &str) -> String {
    let short = |(written, part)| match part {
        Part::Own(NodeValue::Address) => COMPACT_ADDRESS,
        Part::Own(_) | Part::Members(_) | Part::Secret(_) => "${{…}}",
        _ => written,
    };
    parts(text).map(short).collect()
}

/// The keys that give a whole variable its value. They are no references.
pub(crate) const VARIABLE_KEYS: [&str; 6] =
    ["host-of", "port-of", "node-index", "node-address", "pool-size", "local-ends"];

/// Returns the markers whose word is nearly a known one, or is one of [`VARIABLE_KEYS`], each with that known word.
pub(crate) fn misspelt(text: &str) -> impl Iterator<Item = (&str, &'static str)> {
    text.match_indices(OPEN).filter_map(|(at, _)| {
        let (keyword, rest) = word(&text[at + OPEN.len()..]);
        let written = &text[at..text.len() - rest.len()];
        if let Some(key) =
            VARIABLE_KEYS.into_iter().find(|key| keyword.replace('_', "-").eq_ignore_ascii_case(key))
        {
            return Some((written, key));
        }
        // GitHub Actions has `secrets.NAME`.
        let first = keyword.split('.').next().filter(|first| first.starts_with(SECRET)).unwrap_or(keyword);
        let near = nearest(first, VALUES.iter().map(|(name, _)| *name).chain([MEMBERS, SECRET]))?;
        let is_misspelt = !near.eq_ignore_ascii_case(keyword) && !keyword.starts_with('.');
        is_misspelt.then_some((written, near))
    })
}
