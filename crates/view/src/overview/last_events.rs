//! Adds the last events before a violation to an overview, and marks the violation.

use super::row::{Row, RowContent};
use crate::selection::Rank;
use crate::selection::diagram::{DiagramEvent, last_of};
use crate::words::Words;
use crate::words::phrase;
use seaworthy_record::record::{Note, Record};
use sim_core::Stamp;
use sim_core::order::{sort, sort_by_key};

/// The number of events that are shown before a violation.
const EVENTS: usize = 6;

/// `lines` ends with the record of the violation, and `rows` are those of all these records.
pub(super) fn add(rows: &mut Vec<Row>, lines: &[(Stamp, Record)], words: &Words) {
    let position = lines.len() - 1;
    let (stamp, record) = &lines[position];
    let is_recovery = matches!(record, Record::Noted { note: Note::Recovered { .. }, .. });
    let own = rows.pop_if(|row| row.position == position && !is_recovery);
    let text = match record {
        Record::Declared { .. } => "the check of the whole run finds a violation".to_string(),
        Record::Sent { id, facts, .. } => {
            format!("{} sends {} to {}", words.name(id.from), words.object(facts), words.name(id.to))
        }
        _ => arrival(record, words).unwrap_or_else(|| words.sentence(*stamp, record)),
    };

    // A failed step, or a check of the whole run, does not follow from the last events. Those of an opaque
    // server are only bytes.
    if record.process().is_some() && words.reader.shows_protocol() {
        let (events, _) = last_of(lines, EVENTS, |_| true);
        let notes: Vec<Vec<usize>> = events.iter().map(|event| notes(event, rows, lines)).collect();
        rows.retain(|row| !notes.iter().flatten().any(|at| *at == row.position));
        rows.extend(
            events.iter().zip(&notes).filter_map(|(event, notes)| describe(event, notes, lines, words)),
        );
        sort_by_key(rows, |row| row.position);
    }

    let what = own.map_or(RowContent::Text(text), |row| row.what);
    rows.push(Row { position, at: stamp.at, what, rank: Rank::Major, count: 1, is_violation: true });
}

/// Returns the notes of an event that its row names, without the violation. An election and a start have
/// their own rows.
fn notes(event: &DiagramEvent, rows: &[Row], lines: &[(Stamp, Record)]) -> Vec<usize> {
    let note = |at: &usize| if let Record::Noted { note, .. } = &lines[*at].1 { Some(note) } else { None };
    let mut notes: Vec<usize> = event.notes.iter().copied().filter(|at| at + 1 < lines.len()).collect();
    if event
        .notes
        .iter()
        .filter_map(note)
        .any(|note| matches!(note, Note::Role { .. } | Note::Recovered { .. }))
    {
        notes.clear();
    }

    // A leader that steps down does so because of the message, so the row of the message says it.
    if let Some((head, last)) = event.head.zip(notes.last().copied()) {
        notes.extend(
            rows.iter().map(|row| row.position).filter(|at| (head..last).contains(at) && note(at).is_some()),
        );
        sort(&mut notes);
        notes.dedup();
    }

    // The lanes show the term, and a node applies what it commits.
    let commits = notes.iter().filter_map(note).any(|note| matches!(note, Note::Commit { .. }));
    notes.retain(|at| match note(at) {
        Some(Note::Term { .. }) => false,
        Some(Note::Apply { .. }) => !commits,
        _ => true,
    });
    notes
}

fn arrival(record: &Record, words: &Words) -> Option<String> {
    let Record::Delivered { id, facts } = record else { return None };
    Some(format!("{} receives {} from {}", words.name(id.to), words.object(facts), words.name(id.from)))
}

/// Returns the row of an event: the message that a process receives, and what it does then.
fn describe(event: &DiagramEvent, notes: &[usize], lines: &[(Stamp, Record)], words: &Words) -> Option<Row> {
    let head = event.head.filter(|head| head + 1 < lines.len());
    let arrival = head.and_then(|head| arrival(&lines[head].1, words));
    let mut phrases = Vec::new();
    for (stamp, record) in notes.iter().map(|at| &lines[*at]) {
        phrase::add(&mut phrases, words.phrase(*stamp, record));
    }
    let effects = phrases.iter().map(|phrase| phrase.spell(words)).collect::<Vec<_>>().join(", ");
    let (text, position) = match (arrival, notes.last()) {
        (None, None) => return None,
        (Some(arrival), None) => (arrival, head?),
        (Some(arrival), Some(last)) => (format!("{arrival} and {effects}"), *last),
        (None, Some(last)) => (format!("{} {effects}", words.name(event.actor?)), *last),
    };
    let at = lines[position].0.at;
    Some(Row { position, at, what: RowContent::Text(text), rank: Rank::Major, count: 1, is_violation: false })
}
