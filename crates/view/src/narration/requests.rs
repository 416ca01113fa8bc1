//! Finds the request behind an answer. An answer that waits for the disk leaves in a later event.
//!
//! No record links the two, so they are matched by their fields.

use seaworthy_record::record::{BEGINNINGS, MessageFacts, Record};
use sim_core::{MessageId, Stamp};
use std::collections::{BTreeSet, VecDeque};

/// How many unanswered messages are remembered.
const WAITING_MAX: usize = 256;

/// A message that has arrived.
pub(super) struct Request {
    /// The record of its delivery.
    pub(super) number: u64,
    pub(super) id: MessageId,
    facts: MessageFacts,
    /// Whether the answer has a later term, or its receiver has restarted since it sent the request.
    pub(super) is_stale: bool,
}

/// Returns the request that a message answers: the one whose arrival sends it, or else the oldest unanswered
/// one that fits.
pub(super) fn behind(lines: &[(Stamp, Record)], answer: MessageId) -> Option<Request> {
    let mut waiting: VecDeque<Request> = VecDeque::new();
    let mut event = 0;
    // The requests that the receiver of the answer has sent since it last started.
    let mut recent = BTreeSet::new();
    let mut has_restarted = false;

    for (stamp, record) in lines {
        if BEGINNINGS.contains(&record.kind()) {
            event = stamp.number;
        }
        match record {
            Record::Booted { process, .. } if *process == answer.from => waiting.clear(),
            Record::Booted { process, life: 2.. } if *process == answer.to => {
                recent.clear();
                has_restarted = true;
            }
            Record::Sent { id, .. } if has_restarted && (id.to, id.from) == (answer.from, answer.to) => {
                recent.insert(*id);
            }
            Record::Delivered { id, facts } if (id.to, id.from) == (answer.from, answer.to) => {
                if waiting.len() == WAITING_MAX {
                    waiting.pop_front();
                }
                waiting.push_back(Request { number: stamp.number, id: *id, facts: *facts, is_stale: false });
            }
            Record::Sent { id, facts, .. } if (id.from, id.to) == (answer.from, answer.to) => {
                let fits = |request: &Request| {
                    answers(facts, &request.facts)
                        || (request.number == event && may_answer(facts, &request.facts))
                };
                let fitting = (0..waiting.len()).filter(|index| fits(&waiting[*index]));
                let index = fitting.min_by_key(|index| waiting[*index].number != event);
                let request = index.and_then(|index| waiting.remove(index));
                if *id == answer {
                    let request = request?;
                    let is_from_earlier_life = has_restarted && !recent.contains(&request.id.original());
                    let is_stale = is_from_earlier_life || request.facts.term() < facts.term();
                    return Some(Request { is_stale, ..request });
                }
                waiting.retain(|request| !covers(facts, &request.facts));
            }
            _ => {}
        }
    }
    None
}

/// Returns whether a message can be the answer to a request.
fn answers(answer: &MessageFacts, request: &MessageFacts) -> bool {
    use MessageFacts::*;

    let is_same_term = request.term() == answer.term();
    let is_known_term = request.term() <= answer.term();
    match (*request, *answer) {
        (RequestVote { .. }, RequestVoteResponse { granted, .. }) => {
            is_same_term || (is_known_term && !granted)
        }
        (PreVote { .. }, PreVoteResponse { .. }) => true,
        (AppendEntries { prev_index, entries, .. }, AppendEntriesAccepted { match_index, .. }) => {
            is_same_term && prev_index.saturating_add(entries.into()) == match_index
        }
        (AppendEntries { prev_index: asked, .. }, AppendEntriesRefused { prev_index: index, .. })
        | (InstallSnapshot { index: asked, .. }, InstallSnapshotResponse { index, .. }) => {
            is_known_term && asked == index
        }
        (ReadIndex { read: asked, .. }, ReadIndexResponse { read, .. }) => asked == read,
        _ => false,
    }
}

/// Returns whether a message that a request causes at once can be its answer, although their fields do not
/// show that. A library may have its own kinds, and may acknowledge its whole log.
const fn may_answer(answer: &MessageFacts, request: &MessageFacts) -> bool {
    use MessageFacts::*;
    matches!(
        (request, answer),
        (Other { .. }, _) | (_, Other { .. }) | (AppendEntries { .. }, AppendEntriesAccepted { .. })
    )
}

/// Returns whether a request needs no answer of its own after this one.
fn covers(answer: &MessageFacts, request: &MessageFacts) -> bool {
    let MessageFacts::AppendEntriesAccepted { term, match_index } = *answer else { return false };
    let MessageFacts::AppendEntries { prev_index, entries, .. } = *request else { return false };
    request.term() == term && prev_index.saturating_add(entries.into()) < match_index
}
