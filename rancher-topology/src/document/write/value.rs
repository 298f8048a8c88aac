//! A serde serializer that leaves out the keys that are not set.
//!
//! An empty list or `false` means "not set", except inside `Some`. JSON values cannot tell the two apart.

use std::fmt::Error;

use indexmap::IndexMap;
use serde::ser::{self, Impossible, Serialize};

use crate::document::decode::needed_keys;

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Value {
    /// A number, a boolean or an alias: it never gets quotes.
    Word(String),
    Text(String),
    /// The only item of a list, which needs no brackets.
    OnlyItem(String),
    List(Vec<Self>),
    Map(IndexMap<String, Self>),
    /// A mapping with its anchor.
    Anchor(String, IndexMap<String, Self>),
}

impl Value {
    pub(super) fn text(&self) -> &str {
        if let Self::Text(text) | Self::OnlyItem(text) = self { text } else { "" }
    }

    pub(super) fn entries(&mut self) -> Option<&mut IndexMap<String, Self>> {
        if let Self::Map(entries) = self { Some(entries) } else { None }
    }

    pub(super) fn at(&mut self, path: &[&str]) -> Option<&mut Self> {
        path.iter().try_fold(self, |value, key| value.entries()?.get_mut(*key))
    }

    pub(super) fn values_at(&mut self, key: &str) -> impl Iterator<Item = &mut Self> {
        self.at(&[key]).and_then(Self::entries).into_iter().flat_map(|entries| entries.values_mut())
    }
}

/// Converts a part of a document. No type of a document uses the parts of serde that fail here.
pub(super) fn of(document: &impl Serialize) -> Value {
    try_of(document).unwrap_or_else(|| Value::Map(IndexMap::new()))
}

/// Converts any value. `None` if a topology file has no form for it, as for bytes.
pub(crate) fn try_of(value: &impl Serialize) -> Option<Value> {
    Some(value.serialize(Writer).ok()?.value)
}

/// A value, with the facts that its key needs.
struct Field {
    value: Value,
    is_set: bool,
    /// True for a list that needs no brackets around a single item.
    is_one_or_many: bool,
}

impl From<Value> for Field {
    fn from(value: Value) -> Self {
        let is_set = match &value {
            Value::List(items) => !items.is_empty(),
            Value::Map(entries) => !entries.is_empty(),
            _ => true,
        };
        Self { value, is_set, is_one_or_many: false }
    }
}

struct Writer;

macro_rules! words {
    ($($method:ident: $type:ty),*) => {
        $(fn $method(self, word: $type) -> Result<Field, Error> {
            Ok(Value::Word(word.to_string()).into())
        })*
    };
}

macro_rules! unused {
    ($($method:ident($($argument:ty),*) -> $result:ty;)*) => {
        $(fn $method(self, $(_: $argument),*) -> Result<$result, Error> {
            Err(Error)
        })*
    };
}

type Never = Impossible<Field, Error>;
type Label = &'static str;

impl ser::Serializer for Writer {
    type Ok = Field;
    type Error = Error;
    type SerializeSeq = Items;
    type SerializeMap = Entries;
    type SerializeStruct = Entries;
    type SerializeTuple = Items;
    type SerializeTupleStruct = Never;
    type SerializeTupleVariant = Never;
    type SerializeStructVariant = Never;

    words!(serialize_i8: i8, serialize_i16: i16, serialize_i32: i32, serialize_i64: i64, serialize_f32: f32);
    words!(serialize_u8: u8, serialize_u16: u16, serialize_u32: u32, serialize_u64: u64, serialize_f64: f64);

    unused! {
        serialize_char(char) -> Field;
        serialize_bytes(&[u8]) -> Field;
        serialize_unit_struct(Label) -> Field;
        serialize_tuple_struct(Label, usize) -> Never;
        serialize_tuple_variant(Label, u32, Label, usize) -> Never;
        serialize_struct_variant(Label, u32, Label, usize) -> Never;
    }

    fn serialize_bool(self, truth: bool) -> Result<Field, Error> {
        Ok(Field { is_set: truth, ..Value::Word(truth.to_string()).into() })
    }

    fn serialize_str(self, text: &str) -> Result<Field, Error> {
        Ok(Value::Text(text.to_owned()).into())
    }

    fn serialize_none(self) -> Result<Field, Error> {
        Ok(Field { is_set: false, ..Value::Word("null".to_owned()).into() })
    }

    fn serialize_unit(self) -> Result<Field, Error> {
        self.serialize_none()
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<Field, Error> {
        Ok(Field { is_set: true, ..value.serialize(self)? })
    }

    fn serialize_unit_variant(self, _: Label, _: u32, word: Label) -> Result<Field, Error> {
        self.serialize_str(word)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, name: Label, value: &T) -> Result<Field, Error> {
        Ok(Field { is_one_or_many: name == "OneOrMany", ..value.serialize(self)? })
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: Label,
        _: u32,
        key: Label,
        value: &T,
    ) -> Result<Field, Error> {
        Ok(Value::Map(IndexMap::from([(key.to_owned(), value.serialize(self)?.value)])).into())
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Items, Error> {
        Ok(Items(Vec::new()))
    }

    // serde takes an array for a tuple.
    fn serialize_tuple(self, _: usize) -> Result<Items, Error> {
        self.serialize_seq(None)
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Entries, Error> {
        Ok(Entries::default())
    }

    fn serialize_struct(self, name: Label, _: usize) -> Result<Entries, Error> {
        Ok(Entries { needed: needed_keys(name).unwrap_or_default(), ..Entries::default() })
    }
}

struct Items(Vec<Value>);

impl ser::SerializeSeq for Items {
    type Ok = Field;
    type Error = Error;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, item: &T) -> Result<(), Error> {
        item.serialize(Writer).map(|item| self.0.push(item.value))
    }

    fn end(self) -> Result<Field, Error> {
        Ok(Value::List(self.0).into())
    }
}

impl ser::SerializeTuple for Items {
    type Ok = Field;
    type Error = Error;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, item: &T) -> Result<(), Error> {
        ser::SerializeSeq::serialize_element(self, item)
    }

    fn end(self) -> Result<Field, Error> {
        ser::SerializeSeq::end(self)
    }
}

#[derive(Default)]
struct Entries {
    all: IndexMap<String, Value>,
    /// The key whose value comes next.
    key: String,
    /// The keys that are written even if they are empty.
    needed: Vec<String>,
}

impl Entries {
    fn add_field(&mut self, key: Label, Field { mut value, is_set, is_one_or_many }: Field) {
        // The reader splits a command that has no brackets.
        if let (Value::List(items), true) = (&value, is_one_or_many && !matches!(key, "command" | "run"))
            && let [Value::Text(only)] = &items[..]
        {
            value = Value::OnlyItem(only.clone());
        }
        if is_set || self.needed.iter().any(|needed| needed == key) {
            self.all.insert(key.to_owned(), value);
        }
    }
}

impl ser::SerializeMap for Entries {
    type Ok = Field;
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Error> {
        let (Value::Text(key) | Value::Word(key)) = key.serialize(Writer)?.value else { return Err(Error) };
        self.key = key;
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        self.all.insert(std::mem::take(&mut self.key), value.serialize(Writer)?.value);
        Ok(())
    }

    fn end(self) -> Result<Field, Error> {
        Ok(Value::Map(self.all).into())
    }
}

impl ser::SerializeStruct for Entries {
    type Ok = Field;
    type Error = Error;

    fn serialize_field<T: Serialize + ?Sized>(&mut self, key: Label, value: &T) -> Result<(), Error> {
        self.add_field(key, value.serialize(Writer)?);
        Ok(())
    }

    fn end(self) -> Result<Field, Error> {
        ser::SerializeMap::end(self)
    }
}
