//! The values of a compose file, each with its file and line.

use indexmap::IndexMap;

/// A line of an input file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(in crate::import) struct Place {
    pub(super) file: usize,
    pub(super) line: usize,
}

#[derive(Debug, Clone, Default)]
pub(in crate::import) struct Value {
    pub(in crate::import) kind: Kind,
    /// `None` for a value that no file has.
    pub(in crate::import) place: Option<Place>,
    pub(super) tag: Option<Tag>,
}

#[derive(Debug, Clone, Default)]
pub(in crate::import) enum Kind {
    #[default]
    Null,
    Text(String),
    List(Vec<Value>),
    Map(Map),
}

pub(in crate::import) type Map = IndexMap<String, Value>;

/// The tags `!reset` and `!override`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Tag {
    Reset,
    Override,
}

static NULL: Value = Value { kind: Kind::Null, place: None, tag: None };

impl From<&str> for Kind {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<String> for Kind {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

impl From<Vec<Value>> for Kind {
    fn from(items: Vec<Value>) -> Self {
        Self::List(items)
    }
}

impl From<Map> for Kind {
    fn from(entries: Map) -> Self {
        Self::Map(entries)
    }
}

/// A missing key is null.
impl std::ops::Index<&str> for Value {
    type Output = Self;

    fn index(&self, key: &str) -> &Self {
        if let Kind::Map(entries) = &self.kind { entries.get(key).unwrap_or(&NULL) } else { &NULL }
    }
}

impl Value {
    pub(in crate::import) fn new(kind: impl Into<Kind>) -> Self {
        NULL.with(kind)
    }

    /// Returns another value with the place of this one.
    pub(in crate::import) fn with(&self, kind: impl Into<Kind>) -> Self {
        Self { kind: kind.into(), place: self.place, tag: self.tag }
    }

    /// Returns a mapping of texts with the place of this value.
    pub(in crate::import) fn with_fields(&self, fields: &[(&str, &str)]) -> Self {
        self.with(fields.iter().map(|(key, text)| ((*key).to_owned(), self.with(*text))).collect::<Map>())
    }

    pub(in crate::import) const fn is_null(&self) -> bool {
        matches!(self.kind, Kind::Null)
    }

    pub(in crate::import) fn text(&self) -> Option<&str> {
        if let Kind::Text(text) = &self.kind { Some(text) } else { None }
    }

    /// Returns the text, which is empty for any other kind of value.
    pub(in crate::import) fn word(&self) -> &str {
        self.text().unwrap_or_default()
    }

    pub(in crate::import) fn is_true(&self) -> bool {
        ["true", "yes", "on", "y"].iter().any(|word| word.eq_ignore_ascii_case(self.word()))
    }

    pub(in crate::import) fn is_false(&self) -> bool {
        ["false", "no", "off", "n"].iter().any(|word| word.eq_ignore_ascii_case(self.word()))
    }

    /// Returns the items of a list. Any other value but null is a list of itself.
    pub(in crate::import) fn items(&self) -> &[Self] {
        match &self.kind {
            Kind::List(items) => items,
            Kind::Null => &[],
            _ => std::slice::from_ref(self),
        }
    }

    pub(in crate::import) fn entries(&self) -> impl Iterator<Item = (&str, &Self)> {
        let entries = if let Kind::Map(entries) = &self.kind { Some(entries) } else { None };
        entries.into_iter().flatten().map(|(key, value)| (key.as_str(), value))
    }

    pub(in crate::import) fn get_mut(&mut self, key: &str) -> Option<&mut Self> {
        self.map_mut()?.get_mut(key)
    }

    pub(in crate::import) const fn map_mut(&mut self) -> Option<&mut Map> {
        if let Kind::Map(entries) = &mut self.kind { Some(entries) } else { None }
    }

    /// Sets a key. Any other value than a mapping becomes one.
    pub(in crate::import) fn set(&mut self, key: &str, value: Self) {
        match self.map_mut() {
            Some(entries) => drop(entries.insert(key.to_owned(), value)),
            None => self.kind = Kind::Map(Map::from([(key.to_owned(), value)])),
        }
    }

    /// Appends an item to the list under a key.
    pub(in crate::import) fn push(&mut self, key: &str, item: Self) {
        match self.get_mut(key) {
            Some(Self { kind: Kind::List(items), .. }) => items.push(item),
            _ => self.set(key, item.with(vec![item.clone()])),
        }
    }

    pub(in crate::import) fn take(&mut self, key: &str) -> Self {
        self.map_mut().and_then(|entries| entries.shift_remove(key)).unwrap_or_default()
    }

    /// Takes a key only if it has a text. Any other value stays, so that it can be reported.
    pub(in crate::import) fn take_text_or(&mut self, key: &str, default: &str) -> String {
        if self[key].text().is_some() { self.take(key).word().to_owned() } else { default.to_owned() }
    }

    /// Calls `visit` for each text in this value.
    pub(in crate::import) fn each_text<'v>(&'v self, visit: &mut impl FnMut(&'v str)) {
        match &self.kind {
            Kind::Null => {}
            Kind::Text(text) => visit(text),
            Kind::List(items) => items.iter().for_each(|item| item.each_text(visit)),
            Kind::Map(entries) => entries.values().for_each(|value| value.each_text(visit)),
        }
    }

    /// Returns about as many bytes as the value takes in a file.
    pub(in crate::import) fn size(&self) -> usize {
        4 + match &self.kind {
            Kind::Null => 0,
            Kind::Text(text) => text.len(),
            Kind::List(items) => items.iter().map(Self::size).sum(),
            Kind::Map(entries) => entries.iter().map(|(key, value)| key.len() + value.size()).sum(),
        }
    }
}
