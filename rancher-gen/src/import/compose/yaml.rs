//! Reads the YAML of one file of Compose or Kamal, with its merge keys and Compose's variables expanded.

use std::collections::HashMap;

use rancher_topology::foreign::{self, Kind as Yaml, NodeId, Tree};

use super::files::{File, Files};
use super::value::{Kind, Map, Tag, Value};
use super::variables::Variables;

/// The most levels of lists and mappings. The deepest key of Compose has ten.
const DEEPEST: usize = 32;

pub(in crate::import) struct Parsed {
    file: File,
    tree: Tree,
    /// The tags, by the end of their key.
    tags: HashMap<usize, Tag>,
}

impl Parsed {
    pub(in crate::import) fn of(file: File, files: &mut Files) -> Option<Self> {
        let (file, tree) = match foreign::parse(&file.text).map_err(|error| (error, indented(&file.text))) {
            Ok(tree) => (file, tree),
            Err((_, Some((text, tree)))) => (file.with(text), tree),
            Err((error, None)) => {
                let text = match error.id {
                    "missing-key" => "the file is empty. Name a compose file".to_owned(),
                    "two-documents" => {
                        "a second YAML document starts here. Put it into a file of its own".to_owned()
                    }
                    "too-large" => format!("{}. Use fewer aliases", error.message),
                    _ => format!("{}: {}", error.message, error.help.unwrap_or_default()),
                };
                files.error(Some(file.place(error.labels.first().map_or(0, |label| label.span.start))), text);
                return None;
            }
        };
        let tags = tree.tags.iter().filter_map(|tag| {
            let key = file.text.get(..tag.name.span.start)?.trim_end().strip_suffix(':')?.trim_end();
            match tag.name.as_str() {
                "!reset" => Some((key.len(), Tag::Reset)),
                "!override" => Some((key.len(), Tag::Override)),
                _ => None,
            }
        });
        Some(Self { tags: tags.collect(), file, tree })
    }

    /// Returns the top-level `name` as written. Other values can use it as a variable.
    pub(super) fn name(&self) -> Option<&str> {
        let Yaml::Mapping(entries) = &self.tree.nodes[self.tree.root].kind else { return None };
        self.scalar(entries.iter().find(|(key, _)| self.scalar(*key) == Some("name"))?.1)
    }

    fn scalar(&self, node: NodeId) -> Option<&str> {
        if let Yaml::Scalar { text, .. } = &self.tree.nodes[node].kind { Some(text) } else { None }
    }

    pub(super) fn value(&self, variables: &mut Variables, files: &mut Files) -> Value {
        Reader { parsed: self, tool: Tool::Compose(variables), files }.value(self.tree.root, "", 0)
    }

    pub(in crate::import) fn value_for_kamal(&self, files: &mut Files) -> Value {
        Reader { parsed: self, tool: Tool::Kamal, files }.value(self.tree.root, "", 0)
    }
}

/// Indents the lines within brackets and quotes until the text is valid. Compose accepts them in any column.
fn indented(text: &str) -> Option<(String, Tree)> {
    const MOST_PARSED: usize = 16 << 20;
    let (mut text, blanks, mut parsed) = (text.to_owned(), " ".repeat(64), 0);
    while parsed < MOST_PARSED {
        let error = match foreign::parse(&text) {
            Ok(tree) => return Some((text, tree)),
            Err(error) => error,
        };
        let at = error.labels.first()?.span.start;
        let is_new = |start: &usize| !text[*start..].starts_with(&blanks);
        let start = match error.message.strip_prefix("invalid indentation")? {
            "" | " in flow construct" => Some(text.get(..at)?.rfind('\n')? + 1).filter(is_new)?,
            // This error points at the opening quote.
            " in quoted scalar" => {
                text.get(at..)?.match_indices('\n').map(|(end, _)| at + end + 1).find(is_new)?
            }
            _ => return None,
        };
        text.insert_str(start, &blanks);
        parsed += text.len();
    }
    None
}

/// The program that the file was written for.
enum Tool<'t> {
    Compose(&'t mut Variables),
    Kamal,
}

struct Reader<'r> {
    parsed: &'r Parsed,
    tool: Tool<'r>,
    files: &'r mut Files,
}

impl Reader<'_> {
    /// `within` is the key of the node.
    fn value(&mut self, id: NodeId, within: &str, depth: usize) -> Value {
        let node = &self.parsed.tree.nodes[id];
        let place = Some(self.parsed.file.place(node.span.start));
        let kind = match &node.kind {
            _ if depth > DEEPEST => {
                self.files
                    .error(place, "the values are nested too deeply. Check that this is a compose file");
                Kind::Null
            }
            kind if kind.is_null() => Kind::Null,
            Yaml::Scalar { text, .. } => Kind::Text(match &mut self.tool {
                Tool::Compose(variables) => variables.expand(text, place, self.files),
                Tool::Kamal => text.clone(),
            }),
            Yaml::Sequence(items) => {
                Kind::List(items.iter().map(|item| self.value(*item, "", depth + 1)).collect())
            }
            Yaml::Mapping(_) => {
                let mut entries = Map::new();
                self.add_entries(id, within, depth, 0, &mut entries);
                Kind::Map(entries)
            }
        };
        Value { kind, place, tag: None }
    }

    /// Adds the entries that `all` lacks: first the mapping's own, then those of its merge key.
    fn add_entries(&mut self, id: NodeId, within: &str, depth: usize, merges: usize, all: &mut Map) {
        let Parsed { file, tree, tags } = self.parsed;
        let (Yaml::Mapping(entries), true) = (&tree.nodes[id].kind, merges <= DEEPEST) else {
            let text = "`<<` cannot merge this value. Write `<<: *ANCHOR`, with the anchor of a mapping";
            return self.files.error(Some(file.place(tree.nodes[id].span.start)), text);
        };
        let mut merged: &[NodeId] = &[];
        for (key, id) in entries {
            let (name, span) = (self.parsed.scalar(*key).unwrap_or_default(), tree.nodes[*key].span);
            if name == "<<" {
                if matches!(self.tool, Tool::Kamal) && *key != entries[0].0 {
                    let remark = "in Kamal, `<<` overrides the keys above it, and here they override it";
                    self.files.doubt(Some(file.place(span.start)), remark);
                }
                merged = if let Yaml::Sequence(all) = &tree.nodes[*id].kind {
                    all
                } else {
                    std::slice::from_ref(id)
                };
            } else if !(all.contains_key(name) || name.starts_with("x-") && matches!(depth, 0 | 2)) {
                let (place, tag) = (Some(file.place(span.start)), tags.get(&span.end).copied());
                let mut value = Value { place, tag, ..self.value(*id, name, depth + 1) };
                if let Some(text) = self.retyped(*id, within) {
                    let remark = format!(
                        "YAML changes the unquoted value of {name}, so the container got another text, which is kept"
                    );
                    self.files.doubt(place, remark);
                    value.kind = Kind::Text(text);
                }
                all.insert(name.to_owned(), value);
            }
        }
        for source in merged {
            self.add_entries(*source, within, depth, merges + 1, all);
        }
    }

    /// Returns the text that the tool makes of an unquoted number or boolean, if it is not the written one.
    fn retyped(&self, id: NodeId, within: &str) -> Option<String> {
        let node = &self.parsed.tree.nodes[id];
        let Yaml::Scalar { text, plain: true } = &node.kind else { return None };
        let is_text = self.parsed.file.text.get(..node.span.start)?.trim_end().ends_with("!!str");
        let printed = match (&self.tool, within) {
            (Tool::Compose(_), "environment" | "labels") => as_go_prints(text),
            (Tool::Kamal, "env" | "clear" | "args" | "labels") => as_ruby_prints(text),
            _ => None,
        };
        printed.filter(|printed| printed != text && !is_text)
    }
}

/// Source: go-yaml, `resolve`; Go's `fmt`, the verb `%v`.
fn as_go_prints(text: &str) -> Option<String> {
    if matches!(text, "True" | "TRUE" | "False" | "FALSE") {
        return Some(text.to_ascii_lowercase());
    }
    let digits = text
        .starts_with(|sign: char| sign.is_ascii_digit() || "+-.".contains(sign))
        .then(|| text.replace('_', ""))?;
    let bare = digits.trim_prefix(['+', '-']).to_ascii_lowercase();
    let prefixes = [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8), ("", 10)];
    let whole = prefixes.iter().find_map(|(prefix, radix)| {
        u64::from_str_radix(bare.strip_prefix(prefix).filter(|rest| !rest.starts_with('+'))?, *radix)
            .ok()
            .filter(|_| *radix != 10 || !bare.starts_with('0'))
    });
    if let Some(whole) = whole {
        return Some(format!("{}{whole}", if digits.starts_with('-') && whole > 0 { "-" } else { "" }));
    }
    let number = digits.parse::<f64>().ok().filter(|number| number.is_finite())?;
    let scientific = format!("{number:e}");
    let (mantissa, exponent) = scientific.split_once('e')?;
    Some(match exponent.parse::<i32>().ok()? {
        -4..=5 => number.to_string(),
        exponent => format!("{mantissa}e{exponent:+03}"),
    })
}

/// Source: Psych, `ScalarScanner`, for booleans, symbols and numbers.
fn as_ruby_prints(text: &str) -> Option<String> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" => return Some("true".to_owned()),
        "false" | "no" | "off" => return Some("false".to_owned()),
        _ => {}
    }
    if let Some(symbol) = text.strip_prefix(':') {
        return Some(symbol.to_owned());
    }
    if let Some(digits) = text.strip_prefix("0x") {
        return Some(u128::from_str_radix(digits, 16).ok()?.to_string());
    }
    if text.contains(':') {
        let parts: Vec<u32> = text.split(':').map(|part| part.parse().ok()).collect::<Option<_>>()?;
        let is_time = parts.len() <= 3 && parts[1..].iter().all(|part| *part < 60);
        let seconds: u64 = parts.iter().zip([3600, 60, 1]).map(|(part, unit)| u64::from(*part) * unit).sum();
        return if is_time { Some(seconds.to_string()) } else { None };
    }
    let digits = text.replace(['_', ','], "");
    if !text.starts_with(|sign: char| sign.is_ascii_digit())
        || !digits.chars().all(|sign| sign.is_ascii_digit() || sign == '.')
    {
        return None;
    }
    if digits.contains('.') {
        return Some(format!("{:?}", text.parse::<f64>().ok()?));
    }
    let radix = if digits.starts_with('0') { 8 } else { 10 };
    Some(u128::from_str_radix(&digits, radix).ok()?.to_string())
}
