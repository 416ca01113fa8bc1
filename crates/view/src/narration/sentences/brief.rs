//! Shortens the sentences of an explanation: leaves out what follows from other words, and joins a step with
//! its effect.

use super::{Cause, Sentence, Shape, add, describe};
use crate::selection::implied_term;
use crate::words::Words;
use crate::words::notes::configuration;
use crate::words::phrase::Phrase;
use seaworthy_record::record::wording::{Fields, joined};
use seaworthy_record::record::{Effect, Members, Note, Record, Role};
use sim_core::record::MarkKind;
use sim_core::{ProcessId, RecordKind, Stamp, VirtualTime, WriteId};
use std::collections::BTreeMap;

/// What brief sentences need from earlier records.
pub(in crate::narration) struct Shortener {
    /// The configuration that the nodes began with.
    initial: Members,
    /// What each pending write holds.
    writes: BTreeMap<(ProcessId, WriteId), Vec<String>>,
}

impl Shortener {
    pub(in crate::narration) fn new(nodes: u16) -> Self {
        Self { initial: Members::voters(nodes), writes: BTreeMap::new() }
    }

    /// Adds a record to the sentences, as [`describe`] does in full.
    pub(in crate::narration) fn describe(
        &mut self,
        words: &Words,
        stamp: Stamp,
        record: &Record,
        reason: Option<String>,
        sentences: &mut Vec<Sentence>,
    ) {
        if let Record::Noted { process, note } = record
            && self.replaces(words, stamp, record, *process, note, sentences)
        {
            return;
        }

        let count = sentences.len();
        describe(words, stamp, record, reason, sentences);
        if sentences.len() > count {
            self.shorten_head(words, record, sentences);
        }
        if let (Record::Noted { process, note }, Some(sentence)) = (record, sentences.last_mut()) {
            remove_implied(words, stamp, *process, note, &mut sentence.phrases);
        }
    }

    /// Handles a note that needs fewer words or none. Returns whether it has.
    fn replaces(
        &mut self,
        words: &Words,
        stamp: Stamp,
        record: &Record,
        process: ProcessId,
        note: &Note,
        sentences: &mut Vec<Sentence>,
    ) -> bool {
        let mut holds =
            |write: &WriteId, what: String| self.writes.entry((process, *write)).or_default().push(what);

        match note {
            Note::Persist { write, hard, log } => {
                if let Some((_, vote)) = hard {
                    holds(write, if vote.is_some() { "its vote" } else { "its term" }.to_string());
                }
                if let Some((first, count)) = log {
                    holds(
                        write,
                        format!("its log up to index {}", first.saturating_add(*count).saturating_sub(1)),
                    );
                }
            }
            Note::PersistSnapshot { write, .. } => holds(write, "its snapshot".to_string()),
            Note::PersistCompacted { write, .. } => holds(write, "its compaction".to_string()),
            // These only follow from what the node applies, and its messages may have other indexes.
            Note::Append { .. } | Note::Truncate { .. } | Note::Commit { .. } if !words.shows_logs => {}
            Note::Apply { .. } if !words.shows_logs => return false,
            // The entry that the node appends has the command.
            Note::Proposed { .. } | Note::Accepted { .. } | Note::Submitted { .. } => {}
            Note::Members { index: 0, members } => {
                let Some(last) = sentences.last() else { return false };
                if !last.head.is_empty() {
                    // Only a node that returns to it, or starts with another one, is worth words.
                    return last.shapes[0] == Shape::Other(RecordKind::Booted) && **members == self.initial;
                }
                if stamp.at == VirtualTime::ZERO && !members.voters.is_empty() && **members != self.initial {
                    self.initial = Members::clone(members);
                    let head = format!("the initial configuration has {}", configuration(members));
                    let more = Sentence::new(stamp, record, String::new(), None, false);
                    sentences.extend([Sentence::new(stamp, record, head, None, true), more]);
                }
            }
            Note::Apply { index, effect: Effect::Carried | Effect::Done, .. } => {
                let phrases =
                    sentences.last_mut().filter(|last| last.at == stamp.at && last.actor == Some(process));
                let Some(phrases) = phrases.map(|last| &mut last.phrases) else { return false };

                let applies = |index: u64| Phrase::Text(format!("applies up to index {index}"));
                let commits = words.note(stamp, process, &Note::Commit { index: *index });
                phrases.pop_if(|last| *last == applies(index.saturating_sub(1)));
                let both = phrases.pop_if(|last| *last == commits);
                let both = both.map(|_| Phrase::Text(format!("commits and applies up to index {index}")));
                add(words, sentences, stamp, record, both.unwrap_or_else(|| applies(*index)));
            }
            _ => return false,
        }

        true
    }

    /// Shortens the head of the sentence that `record` has just begun, or joins it with the step before it.
    fn shorten_head(&mut self, words: &Words, record: &Record, sentences: &mut Vec<Sentence>) {
        let Some(mut new) = sentences.pop() else { return };
        new.separator = "; ";
        let at = new.at;
        let is_bare_step =
            |step: &Sentence| step.at == at && step.shapes == [Shape::Other(RecordKind::Marked)];

        match record {
            Record::Delivered { id, facts } => {
                new.head = format!(
                    "{} receives {} from {}",
                    words.name(id.to),
                    facts.noun(Fields::Few),
                    words.name(id.from)
                );
            }
            Record::WriteDurable { process, write } => {
                let held = self.writes.remove(&(*process, *write));
                let what = match held {
                    Some(held) => format!("syncs {}", joined(&held)),
                    None if words.has_inferred_records => "completes a write".to_string(),
                    None => "syncs its disk".to_string(),
                };
                new.head = format!("{} {what}", words.name(*process));
            }
            Record::WriteFailed { process, error, .. } => {
                new.head = format!("a write of {} fails ({error})", words.name(*process));
            }
            Record::Booted { process, .. }
            | Record::Crashed { process, .. }
            | Record::Paused { process }
            | Record::Resumed { process } => {
                if matches!(record, Record::Booted { .. }) {
                    self.writes.retain(|(writer, _), _| writer != process);
                }

                // These steps say no more than their effects.
                let is_plain =
                    |step: &Sentence| matches!(step.mark, Some(MarkKind::Lifecycle(_) | MarkKind::Reboot));
                if let Some(step) = sentences.pop_if(|step| is_bare_step(step) && is_plain(step)) {
                    new.number = step.number;
                    new.cause = Cause::Step;
                }
            }
            // The step says the same as the call.
            Record::Noted { note: Note::Call(_), .. } => {
                if let Some(step) =
                    sentences.pop_if(|step| is_bare_step(step) && step.mark == Some(MarkKind::Call))
                {
                    new.number = step.number;
                    new.cause = Cause::Step;
                    new.weight = step.weight;
                }
            }
            Record::Noted { .. } | Record::Sent { .. } if new.actor.is_some() && !new.phrases.is_empty() => {
                if let Some(step) = sentences.last_mut().filter(|step| is_bare_step(step)) {
                    step.actor = new.actor;
                    step.names_actor = true;
                    step.phrases = new.phrases;
                    step.weight = step.weight.max(new.weight);
                    step.shapes.extend(new.shapes);
                    return;
                }
            }
            _ => {}
        }

        sentences.push(new);
    }
}

/// Removes the phrases that a note implies: a role or a vote has its term, and a candidate votes for itself.
fn remove_implied(words: &Words, stamp: Stamp, process: ProcessId, note: &Note, phrases: &mut Vec<Phrase>) {
    let mut remove = |implied: Note| {
        let implied = words.note(stamp, process, &implied);
        phrases.retain(|phrase| *phrase != implied);
    };
    if let Some(term) = implied_term(note) {
        remove(Note::Term { term });
    }
    if let Note::Role { role: Role::Candidate, term } = *note {
        remove(Note::Vote { term, candidate: process });
        // A program shows its new term first.
        if words.has_inferred_records {
            remove(Note::Role { role: Role::Follower, term });
        }
    }
}
