//! Parses YAML into a tree with the span of every value. This module does not depend on the topology format.

#![allow(missing_docs, reason = "the tree is public only in the hidden module `foreign`")]

use std::collections::HashMap;

use saphyr_parser::{Event, Parser, ScalarStyle};
use serde::de::IgnoredAny;

use super::Spanned;
use super::syntax::syntax_error;
use crate::diagnostic::{Diagnostic, Span};

/// An index into [`Tree::nodes`].
pub type NodeId = usize;

/// The maximum size of a topology file in bytes.
pub const MOST_BYTES: usize = 32 << 20;

/// The maximum number of nodes that aliases add. It keeps a "billion laughs" document within 1 GiB of memory.
const MOST_REPEATED: u64 = 1_000_000;

/// Returns the error for a file of more than [`MOST_BYTES`].
#[must_use]
pub fn too_large() -> Diagnostic {
    Diagnostic::error(
        "too-large",
        format!("the file is larger than {} MiB", MOST_BYTES >> 20),
        Span::default(),
    )
    .help("check that it is a topology file; move long texts to `source` files, and use pools with a `count`")
}

#[derive(Debug)]
pub struct Node {
    /// Excludes trailing whitespace and comments.
    pub span: Span,
    pub kind: Kind,
    /// `true` for a collection in flow style, that is, in brackets.
    pub(crate) flow: bool,
    /// The number of nodes in this subtree, with aliases expanded. A long text or a mapping counts as several nodes.
    size: u64,
}

#[derive(Debug, Clone)]
pub enum Kind {
    /// `plain` means unquoted, so `null` or `12` may have another type than string.
    Scalar {
        text: String,
        plain: bool,
    },
    Sequence(Vec<NodeId>),
    Mapping(Vec<(NodeId, NodeId)>),
}

/// The nodes of a YAML document. Children come before their parents.
#[derive(Debug)]
pub struct Tree {
    pub nodes: Vec<Node>,
    pub root: NodeId,
    pub tags: Vec<Tag>,
}

/// A YAML tag outside the core schema, such as `!secret`.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Tag {
    /// The tag as written.
    pub name: Spanned<String>,
    /// The span of the space before the tag, the tag and its scalar. `None` if anything else is between them.
    pub(crate) with_value: Option<Span>,
}

/// The tags that change nothing about a value. Source: YAML 1.2.2, "Core Schema"; YAML 1.1's `merge` and `timestamp`.
const CORE_TAGS: [&str; 9] = ["bool", "float", "int", "map", "merge", "null", "seq", "str", "timestamp"];

impl Kind {
    #[must_use]
    pub fn is_null(&self) -> bool {
        matches!(self, Self::Scalar { text, plain: true } if matches!(text.as_str(), "" | "~" | "null" | "Null" | "NULL"))
    }
}

impl Tree {
    /// Takes the keys and values at some locations out of their collections.
    pub(super) fn omit(&mut self, places: &[Span]) {
        if places.is_empty() {
            return;
        }
        let is_at = |node: &Node, place: Span| match node.kind {
            Kind::Scalar { .. } => node.span.contains(place),
            _ => node.span == place,
        };
        let is_omitted: Vec<bool> =
            self.nodes.iter().map(|node| places.iter().any(|place| is_at(node, *place))).collect();
        for node in &mut self.nodes {
            match &mut node.kind {
                Kind::Scalar { .. } => {}
                Kind::Sequence(items) => items.retain(|item| !is_omitted[*item]),
                Kind::Mapping(entries) => {
                    entries.retain(|(key, value)| !is_omitted[*key] && !is_omitted[*value]);
                }
            }
        }
    }

    /// Adds a node that the text does not have in this form.
    pub(crate) fn add(&mut self, span: Span, kind: Kind) -> NodeId {
        self.nodes.push(Node { span, kind, flow: false, size: 1 });
        self.nodes.len() - 1
    }

    /// Reads the text of each string from the file again.
    fn read_json_strings(&mut self, json: &str) -> Result<(), Diagnostic> {
        for node in &mut self.nodes {
            if let Kind::Scalar { text, plain: false } = &mut node.kind {
                *text = serde_json::from_str(json.get(node.span.start..node.span.end).unwrap_or_default())
                    .map_err(|_| {
                        Diagnostic::error(
                            "yaml-syntax",
                            "this text has only one half of a surrogate pair",
                            node.span,
                        )
                        .help("write the character itself, or both of its escapes")
                    })?;
            }
        }
        Ok(())
    }

    /// Returns the file with a space in place of each tab after a colon, except within scalars.
    fn without_tabs_after_keys(&self, file: &str) -> String {
        let mut result = String::with_capacity(file.len());
        for node in self.nodes.iter().filter(|node| matches!(node.kind, Kind::Scalar { .. })) {
            let between = file.get(result.len()..node.span.start).unwrap_or_default();
            result += &between.replace(":\t", ": ");
            result += file.get(result.len()..node.span.end).unwrap_or_default();
        }
        result += &file[result.len()..].replace(":\t", ": ");
        result
    }
}

/// A collection that is still being parsed.
struct Open {
    start: usize,
    /// The end of the last child so far.
    end: usize,
    anchor: usize,
    children: Vec<NodeId>,
    mapping: bool,
    /// `true` if the collection is in brackets.
    flow: bool,
}

/// Parses YAML 1.2, which includes JSON. Skips a leading byte order mark.
///
/// # Errors
/// Returns the first syntax error.
pub fn parse(text: &str) -> Result<Tree, Diagnostic> {
    if text.len() > MOST_BYTES {
        return Err(too_large());
    }
    let bare = text.trim_prefix('\u{FEFF}');
    let before = text.len() - bare.len();
    let build = |parsed: &str| Builder::new(bare, before).build(parsed);
    // The parser refuses two valid forms. It gets a copy without them, in which each character keeps its place.
    build(bare).or_else(|error| {
        if serde_json::from_str::<IgnoredAny>(bare).is_ok() {
            let mut tree = build(&without_unicode_escapes(bare))?;
            tree.read_json_strings(text)?;
            Ok(tree)
        } else if bare.contains(":\t") {
            let tree = build(&bare.replace(":\t", ": "))?;
            build(&tree.without_tabs_after_keys(text)[before..])
        } else {
            Err(error)
        }
    })
}

/// JSON writes an emoji as two escapes, a surrogate pair.
fn without_unicode_escapes(json: &str) -> String {
    json.replace("\\u", "\\n")
}

struct Builder<'t> {
    text: &'t str,
    /// The length of the skipped byte order mark.
    before: usize,
    /// The byte offset of each character. `None` for ASCII text.
    offsets: Option<Vec<usize>>,
    nodes: Vec<Node>,
    open: Vec<Open>,
    anchors: HashMap<usize, NodeId>,
    root: Option<NodeId>,
    tags: Vec<Tag>,
    /// The end of the last scalar or tag.
    passed: usize,
    /// The number of nodes that aliases have added.
    repeated: u64,
}

impl<'t> Builder<'t> {
    fn new(text: &'t str, before: usize) -> Self {
        let offsets = (!text.is_ascii()).then(|| text.char_indices().map(|(at, _)| at).collect());
        Self {
            text,
            before,
            offsets,
            nodes: Vec::new(),
            open: Vec::new(),
            anchors: HashMap::new(),
            root: None,
            tags: Vec::new(),
            passed: before,
            repeated: 0,
        }
    }

    fn byte(&self, index: usize) -> usize {
        self.before
            + match &self.offsets {
                Some(offsets) => offsets.get(index).copied().unwrap_or(self.text.len()),
                None => index.min(self.text.len()),
            }
    }

    fn slice(&self, span: Span) -> &'t str {
        self.text.get(span.start - self.before..span.end - self.before).unwrap_or_default()
    }

    /// Returns the exact span of a scalar. The parser's span extends to the next token.
    fn exact(&self, span: Span, style: ScalarStyle, empty: bool) -> Span {
        let text = self.slice(span);
        let length = match style {
            ScalarStyle::SingleQuoted => quoted(text, '\''),
            ScalarStyle::DoubleQuoted => quoted(text, '"'),
            ScalarStyle::Plain if empty => 0,
            _ => text.trim_end().len(),
        };
        Span { start: span.start, end: span.start + length }
    }

    /// Parses `parsed`, which has the same length as the text.
    fn build(mut self, parsed: &str) -> Result<Tree, Diagnostic> {
        let mut documents = 0;
        for event in Parser::new_from_str(parsed) {
            let (event, span) = event.map_err(|error| {
                let at = self.byte(error.marker().index()) - self.before;
                let open = self.open.last().filter(|open| open.flow).map(|open| open.start - self.before);
                syntax_error(parsed, self.before, at, open, error.info())
            })?;
            let span = Span { start: self.byte(span.start.index()), end: self.byte(span.end.index()) };
            match event {
                Event::DocumentStart(_) => {
                    documents += 1;
                    if documents > 1 {
                        if is_only_separators(&self.text[span.start - self.before..]) {
                            break;
                        }
                        return Err(Diagnostic::error(
                            "two-documents",
                            "the file contains a second YAML document",
                            span,
                        )
                        .help("put each topology in a separate file"));
                    }
                }
                Event::Alias(anchor) => {
                    let Some(&node) = self.anchors.get(&anchor) else {
                        return Err(Diagnostic::error(
                            "yaml-syntax",
                            "this alias refers to a value that contains it",
                            span,
                        )
                        .help("replace the alias with an explicit value"));
                    };
                    self.repeated += self.nodes[node].size;
                    if self.repeated > MOST_REPEATED {
                        let message = "aliases repeat more than a million values";
                        return Err(Diagnostic::error("too-large", message, span)
                            .help("use fewer aliases; describe identical nodes as one pool with a `count`"));
                    }
                    self.place(node, span)?;
                }
                Event::Scalar(text, style, anchor, tag) => {
                    let plain = style == ScalarStyle::Plain;
                    let size = 1 + text.len() as u64 / 64;
                    let span = self.exact(span, style, text.is_empty());
                    // `! grep x` is a negated command, but `! 12` is YAML's way to write a string.
                    let is_string = |tag: &saphyr_parser::Tag| {
                        format!("{}{}", tag.handle, tag.suffix) == "!" && !(plain && text.contains(' '))
                    };
                    self.note_tag(tag.as_deref(), tag.as_deref().is_some_and(is_string), Some(span));
                    if !text.is_empty() {
                        self.passed = self.passed.max(span.end);
                    }
                    let kind = Kind::Scalar { text: text.into_owned(), plain };
                    self.add(Node { span, kind, flow: false, size }, anchor)?;
                }
                Event::SequenceStart(anchor, ref tag) | Event::MappingStart(anchor, ref tag) => {
                    self.note_tag(tag.as_deref(), false, None);
                    self.begin(span, anchor, matches!(event, Event::MappingStart(..)));
                }
                Event::SequenceEnd | Event::MappingEnd => self.end()?,
                Event::Nothing | Event::StreamStart | Event::StreamEnd | Event::DocumentEnd => {}
            }
        }
        match self.root {
            Some(root) => Ok(Tree { nodes: self.nodes, root, tags: self.tags }),
            None => Err(empty()),
        }
    }

    /// Records an unknown tag. The parser has no location for it: it is the next `!` outside a comment or a directive.
    fn note_tag(&mut self, tag: Option<&saphyr_parser::Tag>, is_harmless: bool, scalar: Option<Span>) {
        let Some(tag) = tag else { return };
        let mut start = self.passed - self.before;
        while let Some(sign) = self.text[start..].find(['!', '#', '%']) {
            start += sign;
            if self.text[start..].starts_with('!') {
                break;
            }
            start += self.text[start..].find('\n').unwrap_or(self.text.len() - start);
        }
        let name = self.text[start..].split(char::is_whitespace).next().unwrap_or_default();
        let name = if name.starts_with("!<") {
            name
        } else {
            name.split([',', ']', '}']).next().unwrap_or_default()
        };
        let span = Span { start: self.before + start, end: self.before + start + name.len() };
        self.passed = span.end;
        let whole = format!("{}{}", tag.handle, tag.suffix);
        if is_harmless || whole.strip_prefix("tag:yaml.org,2002:").is_some_and(|own| CORE_TAGS.contains(&own))
        {
            return;
        }
        let value = self.text[span.end - self.before..].strip_prefix(' ');
        let is_next = |scalar: &Span| {
            self.text[..start].ends_with(": ")
                && scalar.end > span.end
                && value.is_some_and(|value| !value.starts_with([' ', '&', '#', '|', '>', '\r', '\n']))
        };
        let with_value = scalar.filter(is_next).map(|scalar| Span { start: span.start - 1, end: scalar.end });
        self.tags.push(Tag { name: Spanned::new(name.to_owned(), span), with_value });
    }

    fn begin(&mut self, span: Span, anchor: usize, mapping: bool) {
        let flow = self.slice(span).trim_end().ends_with(['[', '{']);
        self.open.push(Open {
            start: span.start,
            end: span.end,
            anchor,
            children: Vec::new(),
            mapping,
            flow,
        });
    }

    fn end(&mut self) -> Result<(), Diagnostic> {
        let Some(open) = self.open.pop() else { return Ok(()) };
        // A mapping can become a service, which takes much more memory than its entries.
        let own = if open.mapping { 8 } else { 1 };
        let size = open.children.iter().map(|child| self.nodes[*child].size).fold(own, u64::saturating_add);
        let end = if open.flow { self.before + closed(self.text, open.end - self.before) } else { open.end };
        let span = Span { start: open.start, end: end.max(open.start) };
        let kind = if open.mapping {
            let entries: Vec<_> =
                open.children.as_chunks().0.iter().map(|&[key, value]| (key, value)).collect();
            self.reject_duplicate_keys(&entries)?;
            Kind::Mapping(entries)
        } else {
            Kind::Sequence(open.children)
        };
        self.add(Node { span, kind, flow: open.flow, size }, open.anchor)
    }

    fn reject_duplicate_keys(&self, entries: &[(NodeId, NodeId)]) -> Result<(), Diagnostic> {
        let mut seen: HashMap<&str, Span> = HashMap::new();
        for (key, _) in entries {
            let node = &self.nodes[*key];
            if let Kind::Scalar { text, .. } = &node.kind
                && let Some(first) = seen.insert(text, node.span)
            {
                return Err(Diagnostic::error("duplicate-key", format!("duplicate key `{text}`"), node.span)
                    .here("again here")
                    .also(first, "first here")
                    .why("one of the two values would be silently ignored")
                    .help("keep one of them, or rename one if you need both"));
            }
        }
        Ok(())
    }

    fn add(&mut self, node: Node, anchor: usize) -> Result<(), Diagnostic> {
        let (id, span) = (self.nodes.len(), node.span);
        self.nodes.push(node);
        if anchor != 0 {
            self.anchors.insert(anchor, id);
        }
        self.place(id, span)
    }

    fn place(&mut self, id: NodeId, span: Span) -> Result<(), Diagnostic> {
        match self.open.last_mut() {
            Some(open) => {
                open.children.push(id);
                open.end = open.end.max(span.end);
            }
            None if matches!(&self.nodes[id].kind, Kind::Scalar { text, plain: true } if text.is_empty()) => {
                return Err(empty());
            }
            None if self.root.is_none() => self.root = Some(id),
            None => {
                return Err(Diagnostic::error(
                    "two-documents",
                    "the file contains more than one YAML document",
                    span,
                )
                .help("put each topology in a separate file"));
            }
        }
        Ok(())
    }
}

/// Returns the offset after the closing bracket of a collection whose last item ends at `from`.
fn closed(text: &str, from: usize) -> usize {
    let mut at = from;
    while let Some(c) = text.get(at..).and_then(|rest| rest.chars().next()) {
        match c {
            ']' | '}' => return at + 1,
            '#' => at += text[at..].find('\n').unwrap_or(text.len() - at),
            c => at += c.len_utf8(),
        }
    }
    from
}

/// The length of a quoted scalar, anchor and tag included, at the beginning of a text.
fn quoted(text: &str, quote: char) -> usize {
    let Some(open) = text.find(quote) else { return text.len() };
    let mut rest = text[open + 1..].char_indices();
    while let Some((at, c)) = rest.next() {
        let next = || text[open + 1 + at + 1..].chars().next();
        match c {
            '\\' if quote == '"' => drop(rest.next()),
            '\'' if quote == c && next() == Some(quote) => drop(rest.next()),
            c if c == quote => return open + at + 2,
            _ => {}
        }
    }
    text.len()
}

/// Returns whether a text has only `---`, `...`, comments and empty lines. Some tools end a file with `---`.
fn is_only_separators(text: &str) -> bool {
    text.lines().all(|line| matches!(line.split('#').next().unwrap_or_default().trim(), "" | "---" | "..."))
}

fn empty() -> Diagnostic {
    Diagnostic::error("missing-key", "the topology file is empty", Span::default())
        .help("`rancher-gen init` writes a commented file to start from")
}

#[cfg(test)]
mod tests {
    use super::{Kind, parse};

    fn scalars(text: &str) -> Vec<String> {
        let text_of = |kind| if let Kind::Scalar { text, .. } = kind { Some(text) } else { None };
        parse(text).unwrap().nodes.into_iter().filter_map(|node| text_of(node.kind)).collect()
    }

    #[test]
    fn valid_forms_of_other_tools_are_read() {
        for (text, expected) in [
            (r#"{"\u00e9": ["\ud83d\uDED2", "\\ud83d\n", 1]}"#, &["é", "🛒", "\\ud83d\n", "1"][..]),
            ("\u{FEFF}[\"\\ud83d\\uded2\"]", &["🛒"]),
            ("\u{FEFF}é:\tb\nc:\t\t[d]\n", &["é", "b", "c", "d"]),
            (
                "a:\tb\nc: |\n  all:\tbuild\nd:\t'e:\tf'\ng:\t1",
                &["a", "b", "c", "all:\tbuild\n", "d", "e:\tf", "g", "1"],
            ),
            ("---\na: b\n---\n", &["a", "b"]),
            ("a: b\r\n--- # end\r\n\r\n...\r\n", &["a", "b"]),
        ] {
            assert_eq!(scalars(text), expected, "{text}");
        }
    }

    /// YAML 1.2 forbids these forms, but stored files can have them.
    #[test]
    fn stored_files_with_lax_yaml_are_read() {
        for (text, expected) in [
            ("a:\n  - \"b\n  c\"\n", &["a", "b c"][..]),
            ("a: [b, >, c, ||, >=1]\n", &["a", "b", ">", "c", "||", ">=1"]),
            ("a: \"\u{1b}[1m\"\n", &["a", "\u{1b}[1m"]),
            ("# it\u{92}s\na: b\n", &["a", "b"]),
        ] {
            assert_eq!(scalars(text), expected, "{text}");
        }
    }

    #[test]
    fn the_advice_fits_the_mistake() {
        for (text, advice) in [
            ("a:\n  b: [\n  x,\n  y\n  ]\n", "indent the lines"),
            ("a:\n  b: {x: [1],\n  y: 2}\n", "indent the lines"),
            ("a:\n  b: [x,\n  c: [d] # ]\n", "add the closing `]`"),
            ("a:\n  b: \"x\n  y\"\n", "indent the following lines"),
            (r#"a: "C:\data""#, "for a backslash"),
            (r#"a: "C:\Users""#, "for a backslash"),
            (r#"{"a": "\ud83d"}"#, "both of its escapes"),
            ("a:\tb\nc: 'd\n", "add the closing quote"),
            ("a: b\n---\nc: d\n", "a separate file"),
        ] {
            let help = parse(text).unwrap_err().help.unwrap();
            assert!(help.contains(advice), "{text}: {help}");
        }
    }

    #[test]
    fn spans_exclude_trailing_whitespace_and_comments() {
        let text = "\
a: 'it''s' # 1
b: [x, \"y\\\"\" ] # 2
c:
  d: é # 3
  # 4

e: &f {g: , 'h': 'i' } # 5
j:
- k:
  l: *f
# 6
m: |
  n

o: [p: 1, q, # ]
 ] # 7
";
        let tree = parse(text).unwrap();
        let spans: Vec<&str> = tree.nodes.iter().map(|node| &text[node.span.start..node.span.end]).collect();
        let expected = [
            "a",
            "'it''s'",
            "b",
            "x",
            "\"y\\\"\"",
            "[x, \"y\\\"\" ]",
            "c",
            "d",
            "é",
            "d: é",
            "e",
            "g",
            "",
            "'h'",
            "'i'",
            "&f {g: , 'h': 'i' }",
            "j",
            "k",
            "",
            "l",
            "k:\n  l: *f",
            "k:\n  l: *f",
            "m",
            "n",
            "o",
            "p",
            "1",
            "p: 1",
            "q",
            "[p: 1, q, # ]\n ]",
        ];
        assert_eq!(spans[..expected.len()], expected);
        assert_eq!(tree.nodes.len(), expected.len() + 1);
    }
}
