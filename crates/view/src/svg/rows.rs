//! Groups events into the rows of a picture.

use crate::selection::diagram::DiagramEvent;
use seaworthy_record::record::Record;
use sim_core::{ProcessId, Stamp};
use std::collections::VecDeque;

/// A row of the picture: an event, or the messages that a node loses one after the other.
pub(super) struct Row {
    pub(super) heads: Vec<usize>,
    pub(super) actor: Option<ProcessId>,
    pub(super) notes: Vec<usize>,
}

/// Returns the rows for some events. A step and its effect share a row.
pub(super) fn rows(events: &VecDeque<DiagramEvent>, lines: &[(Stamp, Record)]) -> Vec<Row> {
    let mut rows: Vec<Row> = Vec::new();
    let loser = |index: Option<&usize>| match index.map(|index| &lines[*index].1) {
        Some(Record::Dropped { id, .. }) => Some(id.from),
        _ => None,
    };

    for DiagramEvent { head, actor, notes, .. } in events {
        if let Some(last) = rows.last_mut() {
            let is_step = last.notes.is_empty()
                && last.heads.last().is_some_and(|index| lines[*index].1.mark().is_some());
            let is_now =
                |index: &usize| last.heads.last().is_some_and(|step| lines[*step].0.at == lines[*index].0.at);
            if is_step && head.is_none() && notes.first().is_some_and(is_now) {
                last.actor = *actor;
                last.notes = notes.clone();
                continue;
            }

            if loser(head.as_ref()).is_some() && loser(head.as_ref()) == loser(last.heads.last()) {
                last.heads.extend(head);
                continue;
            }
        }

        rows.push(Row { heads: head.iter().copied().collect(), actor: *actor, notes: notes.clone() });
    }
    rows
}
