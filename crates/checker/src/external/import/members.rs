//! Finds out which nodes take part in a test.
//!
//! Threads of the test before may still print lines, also for nodes that this test does not have.

use crate::external::import::sentences::{is_live, without_dots};
use crate::external::import::{Said, Test};
use std::collections::BTreeSet;

/// Returns the names of the nodes, and removes what others say.
///
/// A node takes part if it says that it is listening. If the beginning of the log is missing, so may be that line: then a node
/// takes part too that says what only a running node does.
pub(super) fn of(test: &mut Test) -> Vec<Box<str>> {
    let says = |said: &Said, what: &dyn Fn(&str) -> bool| {
        !said.is_deed && what(&without_dots(&said.text).to_ascii_lowercase())
    };
    let listens = |said: &Said| says(said, &|lower| lower.starts_with("listening"));
    let mut members: BTreeSet<u16> = (0..test.columns).collect();
    if members.is_empty() && test.said.iter().any(listens) {
        let takes_part = |said: &&Said| listens(said) || says(said, &is_live);
        members = test.said.iter().filter(takes_part).map(|said| said.node).collect();
    } else if members.is_empty() {
        // A node that stopped before the log begins says nothing, so all numbers up to the last one count.
        let spoken = || test.said.iter().map(|said| said.node);
        members = (spoken().min().unwrap_or(0).min(1)..=spoken().max().unwrap_or(0)).collect();
    }
    test.said.retain(|said| members.contains(&said.node));
    members.iter().map(|node| node.to_string().into()).collect()
}
