//! Compose's variables: `${NAME}` in a text, and env files.
//!
//! Sources: Compose Specification, "Interpolation"; Docker's manual, ".env file syntax".

use std::collections::{BTreeMap, HashMap};

use super::files::{File, Files};
use super::value::{Map, Place, Value};

/// The most levels of `${A:-${B}}`.
const DEEPEST: usize = 32;

const INVALID: &str = "`${` starts no valid variable. Write `${NAME}`, or `$$` for a dollar sign";

#[derive(Clone, Default)]
pub(in crate::import) struct Variables {
    /// The values that win over all others: the project's name and folder.
    pub(in crate::import) fixed: HashMap<String, String>,
    pub(in crate::import) shell: HashMap<String, String>,
    /// The values in `.env`.
    pub(in crate::import) written: Map,
    /// The variables of running containers. They stand in for a variable that has neither a value nor a default.
    pub(in crate::import) running: HashMap<String, String>,
    /// The first use of each variable that is in no file, with its origin.
    pub(super) unwritten: BTreeMap<String, (Option<Place>, &'static str)>,
}

/// A text that is being expanded.
struct Expansion<'e> {
    files: &'e mut Files,
    place: Option<Place>,
    /// The earlier lines of the same env file.
    local: &'e Map,
    out: String,
}

impl Variables {
    pub(super) fn get(&mut self, name: &str, place: Option<Place>) -> Option<String> {
        if let (None, Some(value)) = (self.fixed.get(name), self.shell.get(name)) {
            self.unwritten.entry(name.to_owned()).or_insert((place, "has its value from your shell"));
            return Some(value.clone());
        }
        self.fixed.get(name).cloned().or_else(|| Some(self.written.get(name)?.word().to_owned()))
    }

    pub(super) fn expand(&mut self, text: &str, place: Option<Place>, files: &mut Files) -> String {
        self.expand_with(text, place, &Map::new(), files)
    }

    fn expand_with(&mut self, text: &str, place: Option<Place>, local: &Map, files: &mut Files) -> String {
        let mut expansion = Expansion { files, place, local, out: String::new() };
        self.append(text, &mut expansion, 0);
        expansion.out
    }

    fn append(&mut self, mut text: &str, to: &mut Expansion<'_>, depth: usize) {
        while let Some((before, rest)) = text.split_once('$') {
            to.out.push_str(before);
            text = if let Some(inner) = rest.strip_prefix('{') {
                let Some(end) = closing(inner).filter(|_| depth < DEEPEST) else {
                    return to.files.error(to.place, INVALID);
                };
                self.variable(&inner[..end], to, depth);
                &inner[end + 1..]
            } else if let Some(name) = Some(name_at(rest)).filter(|name| !name.is_empty()) {
                self.variable(name, to, depth);
                &rest[name.len()..]
            } else {
                to.out.push('$');
                rest.trim_prefix('$')
            };
        }
        to.out.push_str(text);
    }

    /// Appends the value of `NAME`, `NAME:-DEFAULT` or another form between the braces.
    fn variable(&mut self, written: &str, to: &mut Expansion<'_>, depth: usize) {
        let name = name_at(written);
        let rest = &written[name.len()..];
        let (needs_text, operation) = rest.strip_prefix(':').map_or((false, rest), |rest| (true, rest));
        if name.is_empty() || !(rest.is_empty() || operation.starts_with(['-', '+', '?'])) {
            return to.files.error(to.place, INVALID);
        }
        let value = self.get(name, to.place).or_else(|| Some(to.local.get(name)?.word().to_owned()));
        let value = match (operation.chars().next(), value.filter(|value| !needs_text || !value.is_empty())) {
            (Some('-'), None) | (Some('+'), Some(_)) => return self.append(&operation[1..], to, depth + 1),
            (Some('+'), None) => return,
            (_, Some(value)) => value,
            (sign, None) => {
                let running = self.running.get(name).cloned();
                if sign.is_some() && running.is_none() {
                    return to.files.error(
                        to.place,
                        format!("{name} needs a value. Set it in .env, or pass --env-file"),
                    );
                }
                let origin = if running.is_some() {
                    "has its value from a container"
                } else {
                    "is not set, so it is empty"
                };
                self.unwritten.entry(name.to_owned()).or_insert((to.place, origin));
                running.unwrap_or_default()
            }
        };
        if to.files.expand(value.len(), to.place) {
            to.out.push_str(&value);
        }
    }

    /// Reads an env file into `all`. In a raw file, quotes and dollar signs are ordinary text.
    pub(super) fn read(&mut self, file: &File, is_raw: bool, all: &mut Map, files: &mut Files) {
        let mut rest = file.text.trim_start();
        while !rest.is_empty() {
            let place = Some(file.place(file.text.len() - rest.len()));
            let (line, mut after) = rest.split_once('\n').unwrap_or((rest, ""));
            let bare =
                line.strip_prefix("export").filter(|bare| bare.starts_with([' ', '\t'])).unwrap_or(line);
            let (name, value) =
                bare.split_once(['=', ':']).map_or((bare, None), |(name, value)| (name, Some(value)));
            let name = name.trim();
            let value = match value {
                _ if line.starts_with('#') => Ok(None),
                _ if name.is_empty()
                    || !name.chars().all(|sign| sign.is_alphanumeric() || "_.-[]".contains(sign)) =>
                {
                    Err(
                        "expected NAME=VALUE. Start a comment with `#`, and put a value of several lines in quotes",
                    )
                }
                None => Ok(self.get(name, place)),
                Some(value) if is_raw => Ok(Some(value.to_owned())),
                Some(value) => match value.trim_start() {
                    value if value.starts_with(['"', '\'']) => {
                        let found = unquoted(&rest[line.len() - value.len()..]);
                        after = found.as_ref().map_or("", |(_, after)| after);
                        let expanded = |(text, _): (String, _)| {
                            Some(if value.starts_with('"') {
                                self.expand_with(&text, place, all, files)
                            } else {
                                text
                            })
                        };
                        found.map(expanded).ok_or("the quote is not closed. Add the closing quote")
                    }
                    value => {
                        let text = value.split(" #").next().unwrap_or_default().trim_end();
                        Ok(Some(self.expand_with(text, place, all, files)))
                    }
                },
            };
            match value {
                Ok(Some(text)) => drop(all.insert(name.to_owned(), Value { place, ..Value::new(text) })),
                Ok(None) => {}
                Err(problem) => files.error(place, problem),
            }
            rest = after.trim_start();
        }
    }
}

/// Returns the name of a variable at the start of a text. It is empty if there is none.
fn name_at(text: &str) -> &str {
    let end = text.find(|sign: char| !sign.is_ascii_alphanumeric() && sign != '_').unwrap_or(text.len());
    if text.starts_with(|sign: char| sign.is_ascii_digit()) { "" } else { &text[..end] }
}

/// Returns the position of the brace that closes a variable. If the braces do not pair up, the last one of the line
/// does.
fn closing(text: &str) -> Option<usize> {
    let mut open = 1;
    let paired = text.bytes().take_while(|sign| *sign != b'\n').position(|sign| {
        open += i32::from(sign == b'{') - i32::from(sign == b'}');
        open == 0
    });
    paired.or_else(|| text.split('\n').next()?.rfind('}'))
}

/// Returns the text in the quotes at the start, and the text after them. In double quotes, `\$` becomes `$$`.
fn unquoted(text: &str) -> Option<(String, &str)> {
    let mut signs = text.chars();
    let (quote, mut value) = (signs.next()?, String::new());
    loop {
        match signs.next()? {
            sign if sign == quote => return Some((value, signs.as_str())),
            '\\' => match (quote, signs.next()?) {
                (_, sign) if sign == quote => value.push(sign),
                ('"', 'n') => value.push('\n'),
                ('"', 'r') => value.push('\r'),
                ('"', 't') => value.push('\t'),
                ('"', '\\') => value.push('\\'),
                ('"', '$') => value.push_str("$$"),
                (_, sign) => value.extend(['\\', sign]),
            },
            sign => value.push(sign),
        }
    }
}
