//! Logs: `Append`, `Publish` and `Read`.
//!
//! The writes of a workload are appends, and its reads go to the positions at which clients know an entry.
//! The final read covers the whole log. `Publish` names no position, so the admin client must search for its
//! own writes (`scan.rs`).

mod scan;
#[cfg(test)]
mod tests;

pub(crate) use scan::locate;

use super::turn::{Draw, Turn};
use crate::task::{Job, Served};
use seaworthy_node::{ClientOperation, ServerOffer};
use seaworthy_record::record::{Action, Answer, Bytes, Call, Request, StreamEntry};
use seaworthy_runner::Cluster;
use std::collections::BTreeSet;

/// One of this many reads of a log goes to any entry, and the others to one of the `RECENT` newest.
const DEEP_READ_ONE_IN: u64 = 4;
const RECENT: usize = 3;

/// With `Publish`, one of this many reads goes beyond the known entries.
const AHEAD_ONE_IN: u64 = 2;

/// The most positions without a known entry that a read of the whole log includes.
const UNKNOWN_MAX: u64 = 1_000;

/// The highest position that the admin client reads if appends name none.
const PUBLISHED_MAX: u64 = 1_000_000;

/// What the clients of a run know about the log.
#[derive(Clone, Debug, Default)]
pub(crate) struct KnownLog {
    /// The positions at which they know an entry.
    pub(crate) positions: BTreeSet<u64>,
}

impl KnownLog {
    /// Notes the entries that a call has shown. Returns the highest of their positions.
    pub(crate) fn note_result(&mut self, job: &Job, served: &Served) -> Option<u64> {
        let shown = match job {
            Job::Append(_) => Vec::from_iter(served.position),
            Job::Read { positions, .. } => found(positions, served).map(|(position, _)| position).collect(),
            _ => return None,
        };
        self.positions.extend(&shown);
        shown.into_iter().max()
    }

    /// Returns the position that a new entry probably gets.
    pub(crate) fn next_position(&self) -> u64 {
        self.positions.last().map_or(1, |last| last.saturating_add(1))
    }

    /// Draws the position of a read. `highest` is the highest one that any client has seen.
    pub(crate) fn draw_position(&self, turn: &Turn<'_>, highest: u64) -> u64 {
        // Without a watch, only reads find out where published values are.
        if turn.offers(ClientOperation::Publish) && turn.one_in(Draw::IsAhead, AHEAD_ONE_IN) {
            return highest.saturating_add(1);
        }

        let known = self.positions.len();
        let among = if turn.one_in(Draw::Depth, DEEP_READ_ONE_IN) { known } else { known.min(RECENT) };
        let drawn = usize::try_from(turn.below(Draw::Position, among as u64)).unwrap_or(0);
        self.positions.iter().nth_back(drawn).map_or(1, |position| *position)
    }

    pub(crate) fn read_of_last_entry(&self) -> Job {
        Job::Read { positions: Vec::from_iter(self.positions.last().copied()), is_complete: false }
    }

    /// Returns the read of all known entries, and of the positions between them unless they are too many.
    pub(crate) fn final_read(&self, offer: &ServerOffer, is_complete: bool) -> Job {
        let known = &self.positions;
        let positions = match known.first().zip(known.last()) {
            // No client knows where the values are that it has published.
            Some((_, last)) if offer.offers(ClientOperation::Publish) => {
                (1..=*last.min(&PUBLISHED_MAX)).collect()
            }
            Some((first, last)) if last - first < known.len() as u64 + UNKNOWN_MAX => {
                (*first..=*last).collect()
            }
            _ => known.iter().copied().collect(),
        };
        Job::Read { positions, is_complete }
    }

    /// Returns a read for its next attempt. A complete one must include the entries that a watch has shown
    /// since the previous attempt.
    pub(crate) fn updated(&self, read: &Job, offer: &ServerOffer) -> Job {
        match read {
            Job::Read { is_complete: true, .. } => self.final_read(offer, true),
            other => other.clone(),
        }
    }
}

/// Returns the job with which the client adds a value to its log.
pub(crate) fn write(value: Bytes, offer: &ServerOffer) -> Job {
    if offer.offers(ClientOperation::Publish) { Job::Publish(value) } else { Job::Append(value) }
}

pub(crate) fn read(position: u64) -> Job {
    Job::Read { positions: vec![position], is_complete: false }
}

/// Returns what a call of a workload or a `call` step means for a log. The key of a read is its position.
pub(crate) fn job_of(call: Call, offer: &ServerOffer) -> Job {
    match call.action {
        Action::Put(value) | Action::Append(value) => write(value, offer),
        _ => read(call.key),
    }
}

/// Returns the record of a read.
pub(crate) fn read_request(positions: &[u64], is_complete: bool, has_stale_reads: bool) -> Request {
    match positions {
        // Only a current read of one position must find the entry there. Any other may end early, unless it
        // is complete.
        [position] if !has_stale_reads && !is_complete => Request::ReadEntry(*position),
        _ => Request::ReadLog { from: positions.first().copied().unwrap_or(0), is_complete },
    }
}

pub(crate) fn read_answer(positions: &[u64], served: &Served) -> Answer {
    let entries = found(positions, served).map(|(position, value)| StreamEntry {
        position,
        key: Bytes::default(),
        value: Some(value.clone()),
    });
    Answer::Entries(entries.collect())
}

/// Returns the entries that a read of these positions has found.
fn found<'a>(positions: &'a [u64], served: &'a Served) -> impl Iterator<Item = (u64, &'a Bytes)> {
    positions.iter().zip(&served.values).filter_map(|(position, value)| Some((*position, value.as_ref()?)))
}

/// Returns whether a stale read of the whole log lacks an acknowledged entry.
pub(crate) fn misses_write(sim: &Cluster<'_>, served: &Served) -> bool {
    served.values.last() == Some(&None) || sim.observer().judge.lacks_published(&served.values)
}
