//! The events that a diagram shows, each with its effects.

use super::{Class, levels};
use seaworthy_record::record::Record;
use sim_core::{ProcessId, Stamp};
use std::collections::VecDeque;

/// The part of a record in a diagram.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum InDiagram {
    Never,
    /// It changes the state of a process, and joins the current event of that process.
    Effect,
    /// It starts an event of which only the effects are shown.
    Unseen,
    /// It starts an event that is shown if it has an effect.
    IfEffect,
    /// It starts an event that is shown in any case.
    Always,
}

/// An event with its effects, as positions of records. Only those that are shown are put into words.
#[derive(Clone, Debug, Default)]
pub(crate) struct DiagramEvent {
    /// A message, a crash, a stall or a step; none if only the effect is shown.
    pub(crate) head: Option<usize>,
    /// The node whose notes follow.
    pub(crate) actor: Option<ProcessId>,
    pub(crate) notes: Vec<usize>,
    /// Whether it is shown without an effect.
    stands: bool,
}

impl DiagramEvent {
    fn is_shown(&self) -> bool {
        self.stands || !self.notes.is_empty()
    }

    /// Returns the position of its last record.
    pub(crate) fn last(&self) -> usize {
        self.notes.last().copied().or(self.head).unwrap_or_default()
    }
}

/// Returns the last `most` events that are shown, and the number of earlier ones. Heartbeats without effect
/// are none.
pub(crate) fn last_of(
    lines: &[(Stamp, Record)],
    most: usize,
    is_in: impl Fn(u64) -> bool,
) -> (VecDeque<DiagramEvent>, u64) {
    let mut events: VecDeque<DiagramEvent> = VecDeque::new();
    let mut left_out = 0;
    for (position, (stamp, record)) in lines.iter().enumerate() {
        if !is_in(stamp.number) {
            continue;
        }

        add(&mut events, position, record);
        if events.len() > most && events.back().is_some_and(DiagramEvent::is_shown) {
            events.pop_front();
            left_out += 1;
        }
    }

    if events.back().is_some_and(|event| !event.is_shown()) {
        events.pop_back();
    }
    (events, left_out)
}

/// Adds a record to the last event, or starts an event with it.
fn add(events: &mut VecDeque<DiagramEvent>, position: usize, record: &Record) {
    // What a node does next is no effect of its stall, or of the loss of its message.
    let actor = if matches!(Class::of(record), Class::Lost | Class::Stall) { None } else { record.process() };
    let event = DiagramEvent { actor, ..DiagramEvent::default() };

    match levels(record).diagram {
        InDiagram::Never => {}
        InDiagram::Effect => match events.back_mut().filter(|last| last.actor == actor) {
            Some(last) => last.notes.push(position),
            None => begin(events, DiagramEvent { notes: vec![position], ..event }),
        },
        InDiagram::Unseen => begin(events, event),
        InDiagram::IfEffect => begin(events, DiagramEvent { head: Some(position), ..event }),
        InDiagram::Always => begin(events, DiagramEvent { head: Some(position), stands: true, ..event }),
    }
}

/// Starts the next event, and keeps the previous one if it is shown.
fn begin(events: &mut VecDeque<DiagramEvent>, event: DiagramEvent) {
    if events.back().is_some_and(|last| !last.is_shown()) {
        events.pop_back();
    }
    events.push_back(event);
}
