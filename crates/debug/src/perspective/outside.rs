//! A cluster of servers, which only their clients see.

use super::{Fact, Listing, Perspective};
use crate::cell::{Cell, DIM, PLAIN};
use crate::recording::{NodeStates, Recording};
use crate::snapshots::World;
use seaworthy_record::text::{escaped, time};
use sim_core::ProcessId;

pub(super) struct Outside;

impl Perspective for Outside {
    /// Says what is not checked.
    fn introduction(&self, recording: &Recording) -> Vec<String> {
        recording.outcome.recognition.iter().flat_map(seaworthy_view::recognition).collect()
    }

    fn headings(&self) -> &'static [&'static [&'static str]] {
        &[&["node", "state", ""]]
    }

    fn columns(&self, _: &NodeStates, _: ProcessId) -> Vec<String> {
        Vec::new()
    }

    fn standing_label(&self) -> &'static str {
        "state"
    }

    fn raft_facts(&self, _: &NodeStates, _: ProcessId) -> Vec<Fact> {
        Vec::new()
    }

    /// Lists the lines that the server has printed.
    fn log(&self, recording: &Recording, event: usize, node: ProcessId, count: u64) -> Listing {
        let last = recording.records(event).last().map_or(0, |(stamp, _)| stamp.number);
        let lines =
            recording.kept().printed_by(node, last).take(usize::try_from(count).unwrap_or(usize::MAX));
        let mut rows: Vec<Vec<Cell>> = lines
            .map(|(stamp, line)| vec![(DIM, time(stamp.at.nanos())), (PLAIN, escaped(&line.text()))])
            .collect();
        rows.reverse();

        if rows.is_empty() {
            return Listing::empty(format!("node {node} has printed nothing"));
        }
        Listing { rows, remark: None }
    }

    /// Returns nothing: a server has only files of its own.
    fn stored(&self, _: &Recording, _: &NodeStates, _: &World, _: ProcessId) -> Vec<Fact> {
        Vec::new()
    }
}
