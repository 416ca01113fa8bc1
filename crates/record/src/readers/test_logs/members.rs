//! Finds out which nodes take part in a test.
//!
//! Threads of the test before may still print lines, also for nodes that this test does not have.

use crate::readers::test_logs::sentences::{is_live, without_dots};
use crate::readers::test_logs::{Sentence, TestLog};
use sim_core::small_map::SmallSet;

/// Returns the names of the nodes, and removes what others say.
///
/// A node takes part if it says that it is listening. If the beginning of the log is missing, so may be that
/// line: then a node takes part too that says what only a running node does.
pub(super) fn of(test: &mut TestLog) -> Vec<Box<str>> {
    let says = |sentence: &Sentence, what: &dyn Fn(&str) -> bool| {
        !sentence.is_test_action && what(&without_dots(&sentence.text).to_ascii_lowercase())
    };
    let listens = |sentence: &Sentence| says(sentence, &|lower| lower.starts_with("listening"));
    let mut members: SmallSet<u16> = (0..test.columns).collect();
    if members.is_empty() && test.sentences.iter().any(listens) {
        let takes_part = |sentence: &&Sentence| listens(sentence) || says(sentence, &is_live);
        members = test.sentences.iter().filter(takes_part).map(|sentence| sentence.node).collect();
    } else if members.is_empty() {
        // A node that stopped before the log begins says nothing, so all numbers up to the last one count.
        let spoken = || test.sentences.iter().map(|sentence| sentence.node);
        members = (spoken().min().unwrap_or(0).min(1)..=spoken().max().unwrap_or(0)).collect();
    }
    test.sentences.retain(|sentence| members.contains(&sentence.node));
    members.iter().map(|node| node.to_string().into()).collect()
}
