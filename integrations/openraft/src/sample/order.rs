//! Hashes a value so that the order of its sequences counts, unless their types have none.
//!
//! JSON writes a hash set like a list. But serde passes a collection itself to `collect_seq`, so a serializer
//! can read its type. The order of a map's entries never counts, because serde also writes structs as maps.

use super::hash_of;
use serde::ser::{self, Serializer};
use serde::{Deserialize, Serialize};
use serde_json::Error;
use std::any::type_name;
use std::fmt::Display;

/// The hashes of a value that depend on its order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Order {
    /// Only sequences whose types certainly have an order keep it.
    pub(super) certain: u64,
    /// Sequences of unknown types keep it too.
    pub(super) presumed: u64,
}

impl Order {
    pub(super) fn of<T: Serialize + ?Sized>(value: &T) -> Result<Self, Error> {
        value.serialize(Hasher { type_name: type_name::<T>() })
    }

    fn of_text(text: impl Display) -> Self {
        let hash = hash_of(text.to_string());
        Self { certain: hash, presumed: hash }
    }
}

/// Whether the order of a collection's items has a meaning.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Ordered,
    Unordered,
    Unknown,
}

impl Kind {
    fn of(type_name: &str) -> Self {
        let type_name = type_name.trim_start_matches('&');
        let (path, parameters) = type_name.split_once('<').unwrap_or((type_name, ""));
        let name = path.rsplit("::").next().unwrap_or(path);

        let is_slice = type_name.starts_with('[');
        let is_list =
            matches!(name, "Vec" | "VecDeque" | "LinkedList" | "BTreeSet" | "SmallVec" | "ArrayVec");
        if is_slice || is_list {
            // A list of references was probably collected from something else, just to be serialised.
            let holds_references = parameters.starts_with('&') || type_name.starts_with("[&");
            return if holds_references { Self::Unknown } else { Self::Ordered };
        }

        let is_hashed = matches!(name, "HashSet" | "HashMap" | "DashSet" | "DashMap" | "BinaryHeap");
        // An adapter, such as `map` or `copied`, names its source first.
        let source = type_name.split('<').find(|path| !path.starts_with("core::iter::")).unwrap_or(path);
        let iterates_over_hashed = source.contains("::hash::set::") || source.contains("::hash::map::");
        if is_hashed || iterates_over_hashed { Self::Unordered } else { Self::Unknown }
    }
}

/// The serializer for one value.
struct Hasher {
    type_name: &'static str,
}

/// The items of a collection so far.
struct Items {
    kind: Kind,
    order: Order,
    /// The key of a map's entry whose value comes next.
    key: Order,
}

impl Items {
    fn new(kind: Kind, name: &str) -> Self {
        Self { kind, order: Order::of_text(name), key: Order::default() }
    }

    fn add(&mut self, item: Order) {
        let join = |so_far: u64, item: u64, keeps_order: bool| {
            if keeps_order { hash_of((so_far, item)) } else { so_far.wrapping_add(hash_of(item)) }
        };
        self.order.certain = join(self.order.certain, item.certain, self.kind == Kind::Ordered);
        self.order.presumed = join(self.order.presumed, item.presumed, self.kind != Kind::Unordered);
    }

    fn add_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        Order::of(value).map(|item| self.add(item))
    }

    /// Adds an entry of a map, or a field of a struct.
    fn add_entry<T: Serialize + ?Sized>(&mut self, key: Order, value: &T) -> Result<(), Error> {
        let mut entry = Self::new(Kind::Ordered, "entry");
        entry.add(key);
        entry.add_value(value)?;
        self.add(entry.order);
        Ok(())
    }
}

/// Implements the methods for values that have no parts.
macro_rules! leaves {
    ($($method:ident: $type:ty),*) => {$(
        fn $method(self, value: $type) -> Result<Order, Error> {
            Ok(Order::of_text(value))
        }
    )*};
}

impl Serializer for Hasher {
    type Ok = Order;
    type Error = Error;
    type SerializeSeq = Items;
    type SerializeTuple = Items;
    type SerializeTupleStruct = Items;
    type SerializeTupleVariant = Items;
    type SerializeMap = Items;
    type SerializeStruct = Items;
    type SerializeStructVariant = Items;

    leaves!(serialize_i8: i8, serialize_i16: i16, serialize_i32: i32, serialize_i64: i64);
    leaves!(serialize_u8: u8, serialize_u16: u16, serialize_u32: u32, serialize_u64: u64);
    leaves!(serialize_i128: i128, serialize_u128: u128);
    leaves!(serialize_f32: f32, serialize_f64: f64, serialize_bool: bool);
    leaves!(serialize_char: char, serialize_str: &str, serialize_unit_struct: &'static str);

    fn collect_seq<I: IntoIterator<Item: Serialize>>(self, collection: I) -> Result<Order, Error> {
        let mut items = Items::new(Kind::of(type_name::<I>()), "list");
        collection.into_iter().try_for_each(|item| items.add_value(&item))?;
        Ok(items.order)
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Items, Error> {
        Ok(Items::new(Kind::of(self.type_name), "list"))
    }

    fn serialize_bytes(self, bytes: &[u8]) -> Result<Order, Error> {
        Ok(Order::of_text(hash_of(bytes)))
    }

    fn serialize_none(self) -> Result<Order, Error> {
        self.serialize_unit()
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<Order, Error> {
        Order::of(value)
    }

    fn serialize_unit(self) -> Result<Order, Error> {
        Ok(Order::default())
    }

    fn serialize_unit_variant(self, _: &str, _: u32, variant: &str) -> Result<Order, Error> {
        Ok(Order::of_text(variant))
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &str, value: &T) -> Result<Order, Error> {
        Order::of(value)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &str,
        _: u32,
        variant: &str,
        value: &T,
    ) -> Result<Order, Error> {
        let mut items = Items::new(Kind::Ordered, variant);
        items.add_value(value)?;
        Ok(items.order)
    }

    fn serialize_tuple(self, _: usize) -> Result<Items, Error> {
        Ok(Items::new(Kind::Ordered, "list"))
    }

    fn serialize_tuple_struct(self, _: &str, length: usize) -> Result<Items, Error> {
        self.serialize_tuple(length)
    }

    fn serialize_tuple_variant(self, _: &str, _: u32, variant: &str, _: usize) -> Result<Items, Error> {
        Ok(Items::new(Kind::Ordered, variant))
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Items, Error> {
        Ok(Items::new(Kind::Unordered, "map"))
    }

    fn serialize_struct(self, _: &str, _: usize) -> Result<Items, Error> {
        self.serialize_map(None)
    }

    fn serialize_struct_variant(self, _: &str, _: u32, variant: &str, _: usize) -> Result<Items, Error> {
        Ok(Items::new(Kind::Unordered, variant))
    }
}

/// Implements one of serde's traits for the parts of a value.
macro_rules! parts {
    ($trait:ident::$method:ident($($name:ident)?), $add:ident) => {
        impl ser::$trait for Items {
            type Ok = Order;
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: &str,)? value: &T) -> Result<(), Error> {
                self.$add($(Order::of_text($name),)? value)
            }

            fn end(self) -> Result<Order, Error> {
                Ok(self.order)
            }
        }
    };
}

parts!(SerializeSeq::serialize_element(), add_value);
parts!(SerializeTuple::serialize_element(), add_value);
parts!(SerializeTupleStruct::serialize_field(), add_value);
parts!(SerializeTupleVariant::serialize_field(), add_value);
parts!(SerializeStruct::serialize_field(name), add_entry);
parts!(SerializeStructVariant::serialize_field(name), add_entry);

impl ser::SerializeMap for Items {
    type Ok = Order;
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Error> {
        Order::of(key).map(|key| self.key = key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        self.add_entry(self.key, value)
    }

    fn end(self) -> Result<Order, Error> {
        Ok(self.order)
    }
}
