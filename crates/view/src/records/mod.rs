//! The records that a view shows, and the state before them.

pub(crate) mod goroutines;
mod misfit;
pub(crate) mod origins;
pub(crate) mod output;
mod program;
pub(crate) mod states;

use crate::cluster::Cluster;
use crate::node_roles::NodeRoles;
use crate::past::Past;
use crate::payloads::Payloads;
use crate::program::past_leaders;
use crate::reader::{self, Reader};
use crate::words::Words;
use seaworthy_checker::cluster_state::{ClusterState, DiskState};
use seaworthy_record::record::{Directive, Note, ProgramNote, Record};
use seaworthy_record::violation::{Property, Violation};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Stamp, VirtualTime};

/// Returns the record at which views mark a violation. Linearizability is checked after the last event, which
/// is not to blame, so its violation is marked at the end of the run.
#[must_use]
pub fn record_to_mark(violation: &Violation) -> u64 {
    violation.record.saturating_add((violation.property == Property::Linearizability).into())
}

/// The records of a run, or some adjacent ones and the state before them. Each view is a method.
#[derive(Clone, Copy, Debug)]
pub struct Records<'a> {
    pub(crate) nodes: u16,
    pub(crate) lines: &'a [(Stamp, Record)],
    past: Option<&'a Past>,
    pub(crate) payloads: Option<&'a Payloads>,
}

impl<'a> Records<'a> {
    /// Returns the records of a whole run with `nodes` nodes. Processes beyond the nodes are clients.
    #[must_use]
    pub const fn whole(nodes: u16, lines: &'a [(Stamp, Record)]) -> Self {
        Self { nodes, lines, past: None, payloads: None }
    }

    /// Returns the records that follow `past`.
    #[must_use]
    pub fn since(past: &'a Past, lines: &'a [(Stamp, Record)]) -> Self {
        let nodes = u16::try_from(past.state.nodes.len()).unwrap_or(u16::MAX);
        Self { nodes, lines, past: Some(past), payloads: None }
    }

    /// Returns the last record before these; number 0 if there is none.
    pub(crate) fn dropped(&self) -> Stamp {
        self.past.map_or(Stamp { number: 0, at: VirtualTime::ZERO }, Past::last)
    }

    /// Returns the number of records in the run up to the last of these.
    pub(crate) fn count(&self) -> u64 {
        self.lines.last().map_or_else(|| self.dropped().number, |(stamp, _)| stamp.number)
    }

    /// Returns the records up to the one with this number.
    pub(crate) fn up_to(&self, record: u64) -> &'a [(Stamp, Record)] {
        &self.lines[..self.lines.partition_point(|(stamp, _)| stamp.number <= record)]
    }

    /// Returns the roles of the nodes before the first record.
    pub(crate) fn cluster(&self) -> Cluster {
        self.past.map_or_else(|| Cluster::new(self.nodes), |past| past.cluster.clone())
    }

    /// Returns the roles that the scenario gives to the nodes.
    pub(crate) fn node_roles(&self) -> NodeRoles {
        self.past.map(|past| past.cluster.roles.clone()).unwrap_or_default()
    }

    /// Returns the state of the nodes before the first record. `disks` is the initial content of disks.
    pub(crate) fn state_before(&self, disks: &[(ProcessId, DiskState)]) -> ClusterState {
        self.past.map_or_else(|| Past::new(self.nodes, disks).state, |past| past.state.clone())
    }

    /// Returns the record that shows a violation which was found at `record`. That is the same one, unless a
    /// step has failed: such a step has no record before it fails, and its failure is the next one.
    pub(crate) fn showing(&self, record: u64) -> u64 {
        // What a program has just done says more than the bookkeeping for it.
        if let [.., (before, _), (stamp, last)] = self.up_to(record)
            && stamp.number == record
            && matches!(ProgramNote::of(last), Some((_, ProgramNote::Kept)))
        {
            return before.number;
        }

        let is_failed_end = |end: &Record| match Directive::of(end) {
            Some(Directive::End { failure: Some(failure), .. }) => failure.record == record,
            _ => false,
        };

        // The goroutines of programs come between the failure and the end.
        let mut last = self
            .lines
            .iter()
            .rev()
            .filter(|(_, it)| !matches!(ProgramNote::of(it), Some((_, ProgramNote::Threads(_)))));
        match (last.next(), last.next()) {
            (Some((_, end)), Some((mark, Record::Marked { .. } | Record::Captioned { .. })))
                if mark.number == record.saturating_add(1) && is_failed_end(end) =>
            {
                mark.number
            }
            // Old traces have no record for their end.
            (Some((last, _)), _) if last.number.checked_add(1) == Some(record) => last.number,
            _ => record,
        }
    }

    /// Returns the details of a violation, with the names that clients have in all views.
    pub(crate) fn details(&self, violation: &Violation) -> String {
        violation.details_with_clients(|wanted| {
            self.lines.iter().find_map(|(_, record)| match record {
                Record::Noted { process, note: Note::Call(call) } if call.client == wanted => {
                    process.0.checked_sub(self.nodes)
                }
                _ => None,
            })
        })
    }

    /// Returns the `Debug` text for each record that sends or delivers a user's message, by its number.
    pub(crate) fn message_texts(&self) -> SmallMap<u64, &'a str> {
        self.payloads.map(|payloads| payloads.texts.by_record(self.lines)).unwrap_or_default()
    }

    /// Returns the reader for this kind of cluster.
    pub(crate) fn reader(&self) -> &'static dyn Reader {
        reader::of(self.recognition())
    }

    /// Returns what describes the records.
    pub(crate) fn words(&self, full: bool, ascii: bool) -> Words {
        let mut words = Words::new(self.nodes, full, ascii);
        words.shows_disks = self.shows_disks();
        words.shows_logs = self.shows_logs();
        words.reader = self.reader();
        words.has_inferred_records = self.has_inferred_records();
        // Records do not declare this ability. All nodes with inferred records have it.
        words.owns_timers = words.has_inferred_records;

        if words.has_inferred_records {
            words.past_leaders = past_leaders(self.lines);
        }
        words.kills = crate::kills::Kills::among(self.lines, self.is_opaque());
        words.outcomes = crate::program::outcomes::Outcomes::among(self.lines);
        words.exchanges = words.reader.exchanges(self.lines, ascii);
        words.learn_commands(self.past, self.lines);
        words
    }

    /// Returns the state before the first record, if records were dropped.
    pub(crate) const fn past(&self) -> Option<&'a Past> {
        self.past
    }
}
