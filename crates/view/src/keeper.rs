//! Keeps the records of a run for views: all of them, or of a long run the last ones and the state before
//! them.

use crate::node_roles::NodeRoles;
use crate::past::Past;
use crate::payloads::Payloads;
use crate::records::Records;
use core::ops::RangeInclusive;
use seaworthy_checker::cluster_state::DiskState;
use seaworthy_record::record::{MessageFacts, Note, Record};
use sim_core::record::Capture;
use sim_core::{Interest, Observer, ProcessId, Stamp};
use std::collections::VecDeque;

/// How many records are kept around a window. Views look there for the fate of messages.
const MARGIN: u64 = 10_000;

/// An observer that keeps at most a fixed number of records: the last ones, or those around a window.
#[derive(Clone, Debug)]
pub struct Keeper {
    most: usize,
    /// The first record that may be kept.
    first: u64,
    window: Option<RangeInclusive<u64>>,
    lines: VecDeque<(Stamp, Record)>,
    payloads: Payloads,
    past: Past,
    last: u64,
}

impl Keeper {
    /// Returns a keeper of at most `most` records of a run with `nodes` nodes. `disks` is the initial content
    /// of disks.
    #[must_use]
    pub fn new(nodes: u16, disks: &[(ProcessId, DiskState)], most: usize) -> Self {
        let past = Past::new(nodes, disks);
        Self {
            most,
            first: 1,
            window: None,
            lines: VecDeque::new(),
            payloads: Payloads::default(),
            past,
            last: 0,
        }
    }

    /// Sets the role of each node, as a scenario lists them. Views then name the roles.
    #[must_use]
    pub fn with_roles(mut self, roles: &[impl ToString]) -> Self {
        let roles = roles.iter().take(self.past.state.nodes.len());
        self.past.cluster.roles = NodeRoles::new(roles.map(ToString::to_string));
        self
    }

    /// Keeps records from this one on, and not the last ones.
    #[must_use]
    pub fn since(mut self, first: u64) -> Self {
        self.first = first;
        self.around(first..=u64::MAX)
    }

    /// Keeps the records of this window, and as many around it as fit, instead of the last ones.
    #[must_use]
    pub fn around(mut self, window: RangeInclusive<u64>) -> Self {
        self.window = Some(window);
        self
    }

    /// Adds the next record.
    pub fn push(&mut self, stamp: Stamp, record: Record) {
        self.last = stamp.number;
        if stamp.number < self.first {
            return self.past.take(stamp, &record);
        }
        if self.lines.len() >= self.most {
            let first = self.lines.front().map_or(0, |(stamp, _)| stamp.number);
            let margin = MARGIN.min(self.most as u64 / 4);
            let needs_first = |window: &RangeInclusive<u64>| first + margin >= *window.start();
            if self.window.as_ref().is_some_and(needs_first) {
                return;
            }
            if let Some((stamp, record)) = self.lines.pop_front() {
                self.past.take(stamp, &record);
            }
        }
        self.lines.push_back((stamp, record));
    }

    /// Returns the kept records.
    #[must_use]
    pub fn finish(self) -> Kept {
        Kept { past: self.past, lines: self.lines.into(), payloads: self.payloads, last: self.last }
    }
}

impl Observer<MessageFacts, Note> for Keeper {
    fn interest(&self) -> Interest {
        Interest::ALL.union(Interest::CAPTURES)
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        self.push(stamp, record.clone());
    }

    fn capture(&mut self, stamp: Stamp, capture: Capture<'_>) {
        let is_after_window = self.lines.back().is_some_and(|(kept, _)| kept.number < self.last);
        if !is_after_window {
            self.payloads.capture(stamp, capture);
        }
    }
}

/// The records that a [`Keeper`] kept.
#[derive(Clone, Debug)]
pub struct Kept {
    /// The state before the first of them.
    pub past: Past,
    /// The records.
    pub lines: Vec<(Stamp, Record)>,
    /// The contents of their messages. A trace has none.
    pub payloads: Payloads,
    last: u64,
}

impl Kept {
    /// Returns the records for views.
    #[must_use]
    pub fn records(&self) -> Records<'_> {
        let mut records = Records::since(&self.past, &self.lines);
        records.payloads = Some(&self.payloads);
        records
    }

    /// Returns which records were dropped, in words, if any.
    #[must_use]
    pub fn left_out(&self) -> Option<String> {
        let before = self.past.last().number;
        let last = self.lines.last().map_or(0, |(stamp, _)| stamp.number);
        let range = |first: u64, last: u64| (first <= last).then(|| format!("{first} to {last}"));
        let ranges: Vec<String> =
            [range(1, before), range(last + 1, self.last)].into_iter().flatten().collect();
        (!ranges.is_empty()).then(|| format!("records {} are left out", ranges.join(" and ")))
    }
}
