//! A serde deserializer for the YAML tree.
//!
//! The target type decides how a value is read: `version: 10.0` is text, `count: "3"` is a number, and `AWS` is the
//! keyword `aws`. A single value is accepted wherever a list is expected.

use serde::de::{self, DeserializeSeed, Deserializer, IntoDeserializer, Visitor};
use serde::forward_to_deserialize_any;

use super::Cut;
use super::mistake::{Mistake, Mistaken, list, needed_keys, stands_for};
use crate::document::merge::MERGE;
use crate::document::one_or_many::ONE_OR_MANY;
use crate::document::or_none::{NONE, OR_NONE};
use crate::document::overrides::OVERRIDES;
use crate::document::source::{Kind, NodeId, Tree};
use crate::document::spanned::SPANNED;

type Word<'w> = de::value::StrDeserializer<'w, Mistake>;

/// A serde reader at one node of the tree.
#[derive(Clone, Copy)]
pub(super) struct Reader<'t> {
    pub(super) tree: &'t Tree,
    pub(super) cut: &'t Cut,
    pub(super) node: NodeId,
}

impl<'t> Reader<'t> {
    fn kind(&self) -> &'t Kind {
        &self.tree.nodes[self.node].kind
    }

    fn at(self, node: NodeId) -> Self {
        Self { node, ..self }
    }

    fn scalar(&self) -> Option<(&'t str, bool)> {
        match self.kind() {
            Kind::Scalar { text, plain } => Some((text, *plain)),
            _ => None,
        }
    }

    /// The text of a scalar that is not null.
    fn text(&self) -> Option<&'t str> {
        self.scalar().filter(|_| !self.is_null()).map(|(text, _)| text)
    }

    fn is_null(&self) -> bool {
        self.kind().is_null()
    }

    /// Returns a type mismatch error for this node.
    fn unexpected(&self, expected: &dyn de::Expected) -> Mistake {
        let found = match self.kind() {
            _ if self.is_null() => de::Unexpected::Unit,
            Kind::Scalar { text, .. } => de::Unexpected::Str(text),
            Kind::Sequence(_) => de::Unexpected::Seq,
            Kind::Mapping(_) => de::Unexpected::Map,
        };
        <Mistake as de::Error>::invalid_type(found, expected).at(self.node)
    }

    fn items<V: Visitor<'t>>(self, items: &[NodeId], visitor: V) -> Result<V::Value, Mistake> {
        let mut kept = items.iter().copied().filter(|item| !self.cut.is_gone(*item));
        visitor.visit_seq(Items { reader: self, items: &mut kept })
    }

    fn entries<V: Visitor<'t>>(
        self,
        entries: &'t [(NodeId, NodeId)],
        visitor: V,
    ) -> Result<V::Value, Mistake> {
        visitor.visit_map(Entries { reader: self, rest: entries.iter(), value: None })
    }

    fn read<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Mistake> {
        match self.kind() {
            Kind::Scalar { text, plain } => scalar(text, *plain, visitor),
            Kind::Sequence(items) => self.items(items, visitor),
            Kind::Mapping(entries) => self.entries(entries, visitor),
        }
    }

    fn number<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Mistake> {
        match self.text().map(whole_number) {
            Some(Whole::Is(number)) => visitor.visit_u64(number),
            Some(Whole::Octal(text)) => Err(Mistake::word(
                format!("`{text}` is octal in YAML 1.1 and decimal in YAML 1.2"),
                format!("`{}`", text.trim_start_matches('0')),
            )),
            Some(Whole::No) | None => Err(self.unexpected(&visitor)),
        }
        .map_err(|mistake| mistake.at(self.node))
    }
}

/// The result of parsing a whole number.
enum Whole<'t> {
    Is(u64),
    /// Digits that YAML 1.1 and 1.2 read as different numbers.
    Octal(&'t str),
    No,
}

/// Reads a whole number, quoted or not. Templates and spreadsheets also write `3.0` and `1e+06`.
fn whole_number(text: &str) -> Whole<'_> {
    /// 2^53. From here on, an `f64` cannot represent every whole number.
    const EXACT: f64 = 9_007_199_254_740_992.0;
    let text = text.trim();
    if !text.starts_with(|c: char| c.is_ascii_digit()) {
        return Whole::No;
    }
    match (text.parse::<u64>(), text.parse::<f64>()) {
        (Ok(number), _) if number < 8 || !text.starts_with('0') => Whole::Is(number),
        (Ok(_), _) => Whole::Octal(text),
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "whole, positive and exact"
        )]
        (_, Ok(number)) if number.fract() == 0.0 && number < EXACT => Whole::Is(number as u64),
        _ => Whole::No,
    }
}

/// Reads a boolean, quoted or not. Source: YAML 1.1, "Boolean Language-Independent Type".
pub(in crate::document) fn truth(text: &str) -> Option<bool> {
    match text.trim().to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" | "y" => Some(true),
        "false" | "no" | "off" | "n" => Some(false),
        _ => None,
    }
}

/// Returns the keyword that matches `text`. Ignores letter case, and accepts `_` or a space for `-`.
fn keyword<'w>(text: &'w str, known: &'static [&'static str]) -> &'w str {
    let same_char =
        |one: char, other: char| one.eq_ignore_ascii_case(&other) || matches!((one, other), ('_' | ' ', '-'));
    let word = text.trim();
    let means = |known: &&&'static str| {
        known.len() == word.len() && word.chars().zip(known.chars()).all(|(one, other)| same_char(one, other))
    };
    // Programs that write YAML 1.1 turn `no` into `false`.
    let no = || known.iter().find(|known| **known == "no" && word.eq_ignore_ascii_case("false"));
    known.iter().find(means).or_else(no).copied().unwrap_or(text)
}

/// Reads a scalar according to the parts of the YAML 1.2 core schema that a topology file needs.
fn scalar<'t, V: Visitor<'t>>(text: &'t str, plain: bool, visitor: V) -> Result<V::Value, Mistake> {
    if plain {
        match text {
            "" | "~" | "null" | "Null" | "NULL" => return visitor.visit_unit(),
            "true" => return visitor.visit_bool(true),
            "false" => return visitor.visit_bool(false),
            _ => {}
        }
        // Accept only numbers that print as they were written, so that `0022` stays text.
        match text.parse::<i128>() {
            Ok(number) if number.to_string() == text => {
                if let Ok(number) = u64::try_from(number) {
                    return visitor.visit_u64(number);
                }
                if let Ok(number) = i64::try_from(number) {
                    return visitor.visit_i64(number);
                }
            }
            _ => {}
        }
    }
    visitor.visit_borrowed_str(text)
}

/// Implements the `deserialize_*` methods for integer types.
macro_rules! numbers {
    ($($method:ident)*) => {
        $(
            fn $method<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Mistake> {
                self.number(visitor)
            }
        )*
    };
}

impl<'t> Deserializer<'t> for Reader<'t> {
    type Error = Mistake;

    numbers!(deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64);

    fn deserialize_any<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Mistake> {
        self.read(visitor).map_err(|mistake| mistake.at(self.node))
    }

    fn deserialize_bool<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Mistake> {
        match self.text().and_then(truth) {
            Some(truth) => visitor.visit_bool(truth),
            None => Err(self.unexpected(&visitor)),
        }
    }

    fn deserialize_str<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Mistake> {
        match self.text() {
            // Templates and spreadsheets leave spaces around a value.
            Some(text) => {
                visitor.visit_borrowed_str(text.trim()).map_err(|mistake: Mistake| mistake.at(self.node))
            }
            None => Err(self.unexpected(&visitor)),
        }
    }

    fn deserialize_string<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Mistake> {
        match self.text() {
            Some(text) => visitor.visit_borrowed_str(text).map_err(|mistake: Mistake| mistake.at(self.node)),
            None => Err(self.unexpected(&visitor)),
        }
    }

    fn deserialize_identifier<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Mistake> {
        self.deserialize_str(visitor)
    }

    fn deserialize_option<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Mistake> {
        if self.is_null() { visitor.visit_none() } else { visitor.visit_some(self) }
            .map_err(|mistake| mistake.at(self.node))
    }

    fn deserialize_newtype_struct<V: Visitor<'t>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Mistake> {
        match (name, self.kind()) {
            (SPANNED, _) => visitor.visit_seq(Place { reader: self, step: 0 }),
            (OR_NONE, Kind::Scalar { text, .. }) if text == NONE => visitor.visit_str(NONE),
            (OR_NONE, _) => visitor.visit_some(self),
            (OVERRIDES, _) => visitor.visit_unit(),
            (ONE_OR_MANY, _) => return self.deserialize_seq(visitor),
            _ => visitor.visit_newtype_struct(self),
        }
        .map_err(|mistake| mistake.at(self.node))
    }

    // A key without a value, or with comments only, is an empty list.
    fn deserialize_seq<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Mistake> {
        match self.kind() {
            Kind::Sequence(items) => self.items(items, visitor),
            _ if self.is_null() => self.items(&[], visitor),
            _ => self.items(&[self.node], visitor),
        }
        .map_err(|mistake| mistake.at(self.node))
    }

    fn deserialize_map<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Mistake> {
        match self.kind() {
            Kind::Mapping(entries) => self.entries(entries, visitor),
            _ if self.is_null() => self.entries(&[], visitor),
            _ => Err(self
                .unexpected(&"a mapping")
                .instead("one entry per line, with its name as the key: `NAME: …`")),
        }
        .map_err(|mistake| mistake.at(self.node))
    }

    fn deserialize_enum<V: Visitor<'t>>(
        self,
        _: &'static str,
        words: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Mistake> {
        let read = match self.kind() {
            Kind::Scalar { text, .. } if !self.is_null() => {
                let word: Word<'_> = keyword(text, words).into_deserializer();
                visitor.visit_enum(word)
            }
            Kind::Mapping(entries)
                if entries.len() == 1
                    && !self.cut.is_gone(entries[0].0)
                    && !self.cut.is_gone(entries[0].1) =>
            {
                let (key, value) = entries[0];
                visitor.visit_enum(Variant { reader: self, key, value })
            }
            _ => return Err(self.unexpected(&format!("one of {}", list(words)).as_str())),
        };
        read.map_err(|mistake| mistake.at(self.node))
    }

    // Without this, serde would read a list as the fields in their order.
    fn deserialize_struct<V: Visitor<'t>>(
        self,
        name: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Mistake> {
        let entries: &[(NodeId, NodeId)] = match self.kind() {
            Kind::Mapping(entries) => entries,
            _ if self.is_null() => &[],
            _ => {
                let keys = needed_keys(name).filter(|keys| !keys.is_empty());
                let form = keys.map(|keys| format!("`{{{}: …}}`", keys.join(": …, ")));
                let mistake = self.unexpected(&"a mapping");
                return Err(match form {
                    Some(form) => mistake.instead(form),
                    None => mistake,
                });
            }
        };
        self.entries(entries, visitor).map_err(|mistake| {
            let mut mistake = mistake.at(self.node);
            let text = |id: NodeId| match &self.tree.nodes[id].kind {
                Kind::Scalar { text, .. } => Some(text.as_str()),
                _ => None,
            };
            let own_key = mistake.node.is_some_and(|node| entries.iter().any(|(key, _)| *key == node));
            match &mut mistake.kind {
                Mistaken::Key(key) if own_key => key.of = name,
                Mistaken::Missing(keys, of) if mistake.node == Some(self.node) => {
                    *of = name;
                    // serde reports only the first missing key, and counts keys that were cut out as missing.
                    let is_there = |key: &String| {
                        entries
                            .iter()
                            .any(|(id, _)| text(*id).is_some_and(|written| stands_for(name, written, key)))
                    };
                    // The schema does not list a key that a short form can supply.
                    let mut needed = needed_keys(name).unwrap_or_default();
                    keys.retain(|key| !needed.contains(key));
                    needed.splice(..0, keys.drain(..));
                    // The merge key was already reported, and may have been meant to supply the missing keys.
                    let merges = entries.iter().any(|(id, _)| text(*id) == Some(MERGE));
                    let needed = if merges { Vec::new() } else { needed };
                    *keys = needed.into_iter().filter(|key| !is_there(key)).collect();
                }
                _ => {}
            }
            mistake
        })
    }

    forward_to_deserialize_any! {
        <W: Visitor<'t>>
        i8 i16 i32 i64 i128 u128 f32 f64 char bytes byte_buf unit unit_struct
        tuple tuple_struct ignored_any
    }
}

struct Items<'a, 't> {
    reader: Reader<'t>,
    items: &'a mut dyn Iterator<Item = NodeId>,
}

impl<'t> de::SeqAccess<'t> for Items<'_, 't> {
    type Error = Mistake;

    fn next_element_seed<T: DeserializeSeed<'t>>(&mut self, seed: T) -> Result<Option<T::Value>, Mistake> {
        self.items.next().map(|item| seed.deserialize(self.reader.at(item))).transpose()
    }
}

struct Entries<'t> {
    reader: Reader<'t>,
    rest: std::slice::Iter<'t, (NodeId, NodeId)>,
    value: Option<NodeId>,
}

impl<'t> de::MapAccess<'t> for Entries<'t> {
    type Error = Mistake;

    fn next_key_seed<K: DeserializeSeed<'t>>(&mut self, seed: K) -> Result<Option<K::Value>, Mistake> {
        let cut = self.reader.cut;
        let Some((key, value)) = self.rest.find(|(key, value)| !cut.is_gone(*key) && !cut.is_gone(*value))
        else {
            return Ok(None);
        };
        self.value = Some(*value);
        if let Some(meant) = cut.meant.borrow().get(key).copied() {
            let word: Word<'_> = meant.into_deserializer();
            return seed.deserialize(word).map(Some);
        }
        seed.deserialize(self.reader.at(*key)).map(Some)
    }

    fn next_value_seed<V: DeserializeSeed<'t>>(&mut self, seed: V) -> Result<V::Value, Mistake> {
        match self.value.take() {
            Some(value) => seed.deserialize(self.reader.at(value)),
            None => Err(de::Error::custom("a value was asked for before its key")),
        }
    }
}

/// The parts of a `Spanned` value: the start, the end and the value itself.
struct Place<'t> {
    reader: Reader<'t>,
    step: u8,
}

impl<'t> de::SeqAccess<'t> for Place<'t> {
    type Error = Mistake;

    fn next_element_seed<T: DeserializeSeed<'t>>(&mut self, seed: T) -> Result<Option<T::Value>, Mistake> {
        let span = self.reader.tree.nodes[self.reader.node].span;
        self.step += 1;
        match self.step {
            1 => seed.deserialize((span.start as u64).into_deserializer()).map(Some),
            2 => seed.deserialize((span.end as u64).into_deserializer()).map(Some),
            3 => seed.deserialize(self.reader).map(Some),
            _ => Ok(None),
        }
    }
}

/// An enum's variant that is written as a mapping with one key.
struct Variant<'t> {
    reader: Reader<'t>,
    key: NodeId,
    value: NodeId,
}

impl<'t> de::EnumAccess<'t> for Variant<'t> {
    type Error = Mistake;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'t>>(self, seed: V) -> Result<(V::Value, Self), Mistake> {
        let variant = seed.deserialize(self.reader.at(self.key))?;
        Ok((variant, self))
    }
}

impl<'t> de::VariantAccess<'t> for Variant<'t> {
    type Error = Mistake;

    fn unit_variant(self) -> Result<(), Mistake> {
        Err(Mistake::word("this keyword takes no value", "only the keyword").at(self.value))
    }

    fn newtype_variant_seed<T: DeserializeSeed<'t>>(self, seed: T) -> Result<T::Value, Mistake> {
        seed.deserialize(self.reader.at(self.value))
    }

    fn tuple_variant<V: Visitor<'t>>(self, _: usize, visitor: V) -> Result<V::Value, Mistake> {
        self.reader.at(self.value).deserialize_any(visitor)
    }

    fn struct_variant<V: Visitor<'t>>(
        self,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Mistake> {
        self.reader.at(self.value).deserialize_any(visitor)
    }
}

#[cfg(test)]
mod tests {
    use super::{Whole, keyword, truth, whole_number};

    #[test]
    fn whole_numbers_are_read_as_templates_and_spreadsheets_write_them() {
        for (text, number) in [("3", 3), (" 3 ", 3), ("3.0", 3), ("1e+06", 1_000_000), ("0", 0), ("007", 7)] {
            assert!(matches!(whole_number(text), Whole::Is(read) if read == number), "{text}");
        }
        for text in ["", "-3", "3.5", "three", "1,000", "0x10", "1e300", "٣", "NaN", "inf"] {
            assert!(matches!(whole_number(text), Whole::No), "{text}");
        }
        assert!(matches!(whole_number("010"), Whole::Octal("010")));
    }

    #[test]
    fn booleans_of_yaml_1_1_and_1_2_are_accepted() {
        for (text, meant) in [("Yes", Some(true)), ("OFF", Some(false)), ("true ", Some(true)), ("1", None)] {
            assert_eq!(truth(text), meant, "{text}");
        }
    }

    #[test]
    fn keywords_ignore_letter_case() {
        const RESTART: &[&str] = &["always", "unless-stopped", "no"];
        for (text, meant) in [
            ("Always", "always"),
            ("UNLESS_STOPPED", "unless-stopped"),
            ("Unless stopped", "unless-stopped"),
            ("false", "no"),
            ("true", "true"),
            ("alwayss", "alwayss"),
        ] {
            assert_eq!(keyword(text, RESTART), meant);
        }
    }
}
