//! The events that a diagram shows, each with its effects.

use crate::program::is_stall;
use seaworthy_checker::record::{MessageFacts, Note, ProgramNote, Record, Role};
use sim_core::{ProcessId, Stamp};
use std::collections::VecDeque;

/// An event with its effects, as positions of records. Only those that are shown are put into words.
#[derive(Clone, Debug, Default)]
pub(crate) struct Event {
    /// A message, a crash, a stall or a step; none if only the effect is shown.
    pub(crate) head: Option<usize>,
    /// The node whose notes follow.
    pub(crate) actor: Option<ProcessId>,
    pub(crate) notes: Vec<usize>,
    /// Whether it is shown without an effect.
    stands: bool,
}

impl Event {
    fn is_shown(&self) -> bool {
        self.stands || !self.notes.is_empty()
    }

    /// Returns the position of its last record.
    pub(crate) fn last(&self) -> usize {
        self.notes.last().copied().or(self.head).unwrap_or_default()
    }
}

/// Returns the last `most` events that are shown, and the number of earlier ones. Heartbeats without effect are none.
pub(crate) fn last_of(
    lines: &[(Stamp, Record)],
    most: usize,
    is_in: impl Fn(u64) -> bool,
) -> (VecDeque<Event>, u64) {
    let mut events: VecDeque<Event> = VecDeque::new();
    let mut left_out = 0;
    for (position, (stamp, record)) in lines.iter().enumerate() {
        if !is_in(stamp.number) {
            continue;
        }
        if is_stall(record) {
            begin(&mut events, Event { head: Some(position), stands: true, ..Event::default() });
        } else if let Record::Noted { process, note } = record {
            if !is_worth(note) {
                continue;
            }
            match events.back_mut().filter(|event| event.actor == Some(*process)) {
                Some(event) => event.notes.push(position),
                None => {
                    let notes = vec![position];
                    begin(&mut events, Event { actor: Some(*process), notes, ..Event::default() });
                }
            }
        } else if let Some(event) = head(position, record) {
            begin(&mut events, event);
        }
        if events.len() > most && events.back().is_some_and(Event::is_shown) {
            events.pop_front();
            left_out += 1;
        }
    }
    if events.back().is_some_and(|event| !event.is_shown()) {
        events.pop_back();
    }
    (events, left_out)
}

/// Starts the next event, and keeps the previous one if it is shown.
fn begin(events: &mut VecDeque<Event>, event: Event) {
    if events.back().is_some_and(|last| !last.is_shown()) {
        events.pop_back();
    }
    events.push_back(event);
}

/// Returns the event that a record starts, if it is shown and not a note.
fn head(position: usize, record: &Record) -> Option<Event> {
    let silent = |process: &ProcessId| Event { actor: Some(*process), ..Event::default() };
    let event = |actor, stands| Event { head: Some(position), actor, stands, ..Event::default() };
    match record {
        Record::Delivered { id, facts } => {
            let is_quiet = matches!(
                facts,
                MessageFacts::AppendEntries { entries: 0, .. } | MessageFacts::AppendEntriesAccepted { .. }
            );
            Some(event(Some(id.to), !is_quiet))
        }
        // In a scenario that delivers each message by a step, the arrows show the steps.
        Record::Captioned { kind, .. } if kind.is_bookkeeping() => None,
        Record::Dropped { .. } | Record::Marked { .. } | Record::Captioned { .. } => Some(event(None, true)),
        Record::TimerFired { process, .. }
        | Record::WriteDurable { process, .. }
        | Record::Booted { process, life: 1 } => Some(silent(process)),
        Record::Booted { process, .. }
        | Record::Crashed { process, .. }
        | Record::Panicked { process, .. }
        | Record::Paused { process }
        | Record::Resumed { process }
        | Record::WriteFailed { process, .. } => Some(event(Some(*process), true)),
        _ => None,
    }
}

/// Returns whether a note reports a change of the node's state.
fn is_worth(note: &Note) -> bool {
    match note {
        Note::Role { role, .. } => !matches!(role, Role::Follower),
        Note::Recovered { term, last_index, .. } => *term > 0 || *last_index > 0,
        Note::Members { index, .. } => *index > 0,
        Note::Program(note) => matches!(
            **note,
            ProgramNote::Continued(_) | ProgramNote::Rewound { .. } | ProgramNote::Unsynced(_)
        ),
        Note::Persist { .. }
        | Note::PersistSnapshot { .. }
        | Note::PersistCompacted { .. }
        | Note::RecoveredBase { .. }
        | Note::Accepted { .. }
        | Note::AwaitsSession { .. }
        | Note::Submitted { .. } => false,
        _ => true,
    }
}
