//! Serializes [`SmallMap`] and [`SmallSet`] in the form of `BTreeMap` and `BTreeSet`.
//!
//! A file may have any number of keys in any order. They are sorted first, so that no insertion moves others.

use crate::order::{sorted_map, sorted_set};
use crate::small_map::{SmallMap, SmallSet};
use core::fmt;
use core::marker::PhantomData;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

impl<K: Ord + Serialize, V: Serialize> Serialize for SmallMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.iter())
    }
}

impl<K: Ord + Serialize> Serialize for SmallSet<K> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.iter())
    }
}

/// Keeps the later of two entries with the same key.
impl<'de, K: Ord + Deserialize<'de>, V: Deserialize<'de>> Deserialize<'de> for SmallMap<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(MapVisitor::<K, V>(PhantomData))
    }
}

impl<'de, K: Ord + Deserialize<'de>> Deserialize<'de> for SmallSet<K> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(sorted_set(Vec::<K>::deserialize(deserializer)?))
    }
}

struct MapVisitor<K, V>(PhantomData<(K, V)>);

impl<'de, K: Ord + Deserialize<'de>, V: Deserialize<'de>> Visitor<'de> for MapVisitor<K, V> {
    type Value = SmallMap<K, V>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut entries: Vec<(K, V)> = Vec::new();
        while let Some(entry) = map.next_entry()? {
            entries.push(entry);
        }
        Ok(sorted_map(entries))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde::de::DeserializeOwned;
    use std::collections::{BTreeMap, BTreeSet};

    /// Returns what is written after reading `json`, or the error.
    fn rewritten<T: Serialize + DeserializeOwned>(json: &str) -> Result<String, String> {
        let value = serde_json::from_str::<T>(json);
        value.and_then(|value| serde_json::to_string(&value)).map_err(|error| error.to_string())
    }

    #[test]
    fn small_maps_and_sets_have_the_json_and_the_errors_of_trees() {
        for json in ["{}", r#"{"10":1,"9":2,"10":3,"2":4}"#, r#"{"a":1}"#, "[]", "[10,9,10,2]", "[-1]", "7"] {
            assert_eq!(rewritten::<SmallMap<u16, u64>>(json), rewritten::<BTreeMap<u16, u64>>(json));
            assert_eq!(rewritten::<SmallSet<u16>>(json), rewritten::<BTreeSet<u16>>(json));
        }
    }
}
