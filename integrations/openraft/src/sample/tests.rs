//! Each kind of collection keeps its order, has none, or leaves that in doubt.

use super::Difference::{Contents, DoubtfulOrder, Order};
use super::*;
use serde::Serializer;
use serde_json::json;
use std::collections::{BTreeMap, BinaryHeap, HashMap, HashSet, VecDeque};

fn difference<T: Serialize>(one: T, other: T) -> Option<Difference> {
    Sample::of(&one).difference(&Sample::of(&other))
}

/// Returns how a value that `make` builds from `[0, 1]` differs from the one for `[1, 0]`.
fn when_swapped<T: Serialize>(make: impl Fn([u8; 2]) -> T) -> Option<Difference> {
    difference(make([0, 1]), make([1, 0]))
}

struct ByteString([u8; 2]);

impl Serialize for ByteString {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

/// A collection that does not show its type.
struct Bag([u8; 2]);

impl Serialize for Bag {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().copied())
    }
}

#[derive(Serialize)]
enum Tree {
    Leaf(u8, u8),
    Branch { children: Vec<Self> },
    Only(Box<Self>),
}

#[test]
fn samples_differ_in_their_items() {
    let sample = json!({ "a": [1, 2], "b": 3 });
    assert_eq!(difference(&sample, &sample), None);
    for other in
        [json!({ "a": [1, 2, 2], "b": 3 }), json!({ "a": [1, "2"], "b": 3 }), json!({ "b": [1, 2], "a": 3 })]
    {
        assert_eq!(difference(&sample, &other), Some(Contents));
    }
}

#[test]
fn a_long_sample_is_shown_in_part_and_compared_in_full() {
    let [one, other] = ["a", "b"].map(|end| Sample::of(&("é".repeat(300) + end)));
    assert_eq!(one.text, other.text);
    assert_ne!(one, other);
}

#[test]
fn order_counts_in_lists_tuples_and_bytes_at_any_depth() {
    assert_eq!(when_swapped(|items| items), Some(Order));
    assert_eq!(when_swapped(Vec::from), Some(Order));
    assert_eq!(when_swapped(Box::<[u8]>::from), Some(Order));
    assert_eq!(when_swapped(VecDeque::from), Some(Order));
    assert_eq!(when_swapped(ByteString), Some(Order));
    assert_eq!(when_swapped(|items| json!({ "items": items })), Some(Order));
    assert_eq!(when_swapped(|items| HashSet::from([Some(items.to_vec())])), Some(Order));
    assert_eq!(when_swapped(|items| HashMap::from([("key", items)])), Some(Order));

    let tree = |[one, other]: [u8; 2]| Tree::Branch { children: vec![Tree::Leaf(one, other)] };
    assert_eq!(when_swapped(|items| Tree::Only(Box::new(tree(items)))), Some(Order));
    let queues = |[one, other]: [u8; 2]| BTreeMap::from([(1, [one, other]), (2, [other, one])]);
    assert_eq!(when_swapped(queues), Some(Order));
}

#[test]
fn order_does_not_count_in_hash_sets_heaps_and_maps() {
    let set = || (HashSet::<u32>::from_iter(0..50), HashMap::<u32, u32>::from_iter((0..50).zip(0..)));
    assert_ne!(to_json(&set()), to_json(&set()));
    assert_eq!(difference(vec![set()], vec![set()]), None);

    let heap = |[one, other]: [u8; 2]| BinaryHeap::from([2, one, other]);
    assert_ne!(to_json(&heap([0, 1])), to_json(&heap([1, 0])));
    assert_eq!(when_swapped(heap), None);
}

#[test]
fn order_does_not_count_in_an_iterator_over_a_hash_map() {
    struct Doubled(HashMap<u32, u32>);

    impl Serialize for Doubled {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serializer.collect_seq(self.0.values().copied().map(|value| value * 2))
        }
    }

    let values = || Doubled((0..50).zip(0..).collect());
    assert_ne!(to_json(&values()), to_json(&values()));
    assert_eq!(difference(values(), values()), None);
}

#[test]
fn order_is_in_doubt_if_the_type_does_not_show_it() {
    assert_eq!(when_swapped(Bag), Some(DoubtfulOrder));
    assert_eq!(difference(vec![&0, &1], vec![&1, &0]), Some(DoubtfulOrder));
    assert_eq!(when_swapped(|items| (Bag(items), items)), Some(Order));
}

#[test]
fn copies_show_a_hash_set_that_is_serialised_as_a_list() {
    #[derive(Clone, Serialize, Deserialize)]
    #[serde(into = "Vec<u8>")]
    struct Tags(HashSet<u8>);

    impl From<Tags> for Vec<u8> {
        fn from(tags: Tags) -> Self {
            tags.0.into_iter().collect()
        }
    }

    assert!(!keeps_order(&Tags((0..8).collect())));
    assert!(keeps_order(&(vec![1, 0], HashSet::<u8>::from_iter(0..8))));
}
