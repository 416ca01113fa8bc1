//! The election timers, for the arcs around the nodes.
//!
//! A timer that starts again with its last delay leaves no record. Such restarts are taken from Raft's rule
//! (Figure 2): a message from the leader, or a vote. When the timer fires, it shows which of them was the
//! last real one.

use super::values::number;
use seaworthy_record::record::timers::ELECTION;
use seaworthy_record::record::{MessageFacts, Note, Record};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Stamp};

/// The nanoseconds by which a drifting clock may round one delay differently.
const ROUNDING_MAX: u64 = 10;

/// The timer of one node.
#[derive(Default)]
struct Timer {
    term: u64,
    /// Nanoseconds; `None` before the timer is set.
    delay: Option<u64>,
    /// Each start since the timer was set or fired: the index of its record, and when the timer is due.
    starts: Vec<(usize, u64)>,
}

/// Returns two numbers each time a timer starts or fires: the records since the last time, and the
/// nanoseconds until it is due or -1.
pub(super) fn rows(lines: &[(Stamp, Record)]) -> Vec<i64> {
    let mut timers: SmallMap<ProcessId, Timer> = SmallMap::new();
    let mut changes = SmallMap::new();

    for (index, (stamp, record)) in lines.iter().enumerate() {
        let Some(process) = record.process() else { continue };
        let timer = timers.get_or_default(process);
        let now = stamp.at.nanos();

        if let Record::TimerFired { timer: ELECTION, .. } = record {
            for ignored in timer.fire(now) {
                changes.remove(&ignored);
            }
            changes.insert(index, -1);
        } else if let Some(delay) = timer.observe(now, record) {
            timer.starts.push((index, now.saturating_add(delay)));
            changes.insert(index, number(delay));
        }
    }

    let previous = [0].into_iter().chain(changes.keys().copied());
    changes
        .iter()
        .zip(previous)
        .flat_map(|((index, left), before)| [number((index - before) as u64), *left])
        .collect()
}

impl Timer {
    /// Reads a record of the node. Returns the delay if the timer starts.
    fn observe(&mut self, now: u64, record: &Record) -> Option<u64> {
        match record {
            Record::TimerSet { timer: ELECTION, due, .. } => {
                self.delay = Some(due.nanos().saturating_sub(now));
                self.starts.clear();
                return self.delay;
            }

            Record::Delivered {
                facts: MessageFacts::AppendEntries { term, .. } | MessageFacts::InstallSnapshot { term, .. },
                ..
            } if *term >= self.term => return self.delay,
            Record::Noted { process, note: Note::Vote { candidate, .. } } if candidate != process => {
                return self.delay;
            }

            Record::Noted { note: Note::Term { term } | Note::Recovered { term, .. }, .. } => {
                self.term = *term
            }
            Record::Booted { .. } => *self = Self::default(),
            _ => {}
        }
        None
    }

    /// Returns the records that have not started the timer after all. A step may fire it at any time, which
    /// shows nothing.
    fn fire(&mut self, now: u64) -> impl Iterator<Item = usize> {
        let last = self.starts.iter().rposition(|(_, due)| due.abs_diff(now) <= ROUNDING_MAX);
        let real = last.map_or(self.starts.len(), |last| last + 1);
        self.starts.drain(..).skip(real).map(|(index, _)| index)
    }
}
