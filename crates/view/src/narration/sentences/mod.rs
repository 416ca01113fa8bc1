//! Turns records into sentences, one for each event.

mod brief;

pub(super) use brief::Shortener;

use super::votes::Votes;
use crate::records::Records;
use crate::selection::{Class, Weight, is_routine, levels};
use crate::words::phrase::{self, Phrase};
use crate::words::{Words, timer_name};
use core::mem::{Discriminant, discriminant};
use seaworthy_record::record::timers::WAKE;
use seaworthy_record::record::wording::{Tense, death_phrase};
use seaworthy_record::record::{MessageFacts, Note, ProgramNote, Record, Role};
use seaworthy_record::text::inert;
use sim_core::record::MarkKind;
use sim_core::{ProcessId, RecordKind, Stamp, TimerId, VirtualTime};

/// What started an event.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cause {
    Step,
    Timer,
    MessageFrom(ProcessId),
    Other,
}

/// A record without its numbers and texts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shape {
    /// A message, and whether it has entries or grants a vote.
    Message(RecordKind, Discriminant<MessageFacts>, bool),
    Role(Role),
    Note(Discriminant<Note>),
    Timer(RecordKind, TimerId),
    Other(RecordKind),
}

impl Shape {
    fn of(record: &Record) -> Self {
        match record {
            Record::Sent { facts, .. } | Record::Delivered { facts, .. } => {
                let is_positive = matches!(
                    facts,
                    MessageFacts::AppendEntries { entries: 1.., .. }
                        | MessageFacts::RequestVoteResponse { granted: true, .. }
                        | MessageFacts::PreVoteResponse { granted: true, .. }
                );
                Self::Message(record.kind(), discriminant(facts), is_positive)
            }
            Record::Noted { note: Note::Role { role, .. }, .. } => Self::Role(*role),
            Record::Noted { note, .. } => Self::Note(discriminant(note)),
            Record::TimerFired { timer, .. } | Record::TimerSet { timer, .. } => {
                Self::Timer(record.kind(), *timer)
            }
            _ => Self::Other(record.kind()),
        }
    }
}

/// An event and its effects.
pub(super) struct Sentence {
    /// Its first record, and its last.
    pub(super) number: u64,
    pub(super) last: u64,
    pub(super) at: VirtualTime,
    pub(super) head: String,
    /// The acting process; none for steps and faults.
    pub(super) actor: Option<ProcessId>,
    pub(super) phrases: Vec<Phrase>,
    /// Whether it is worth showing without an effect.
    pub(super) stands: bool,
    pub(super) cause: Cause,
    /// The kind of the mark that the head quotes, if any.
    pub(super) mark: Option<MarkKind>,
    /// The first report after that mark at the same instant, which tells a proposal from a read.
    pub(super) request: Option<Discriminant<Note>>,
    /// The different shapes of its records, in order.
    pub(super) shapes: Vec<Shape>,
    /// Whether it is a heartbeat or an acknowledgement that changes nothing.
    pub(super) is_routine: bool,
    /// Whether the head is a step, so that the phrases need the name of the actor.
    pub(super) names_actor: bool,
    /// What stands between two phrases.
    pub(super) separator: &'static str,
    pub(super) weight: Weight,
}

/// Describes all records up to this one briefly, without what programs print and do with files unless
/// `has_output`.
pub(super) fn sentences(run: Records<'_>, last: u64, has_output: bool) -> (Words, Vec<Sentence>) {
    let mut words = run.words(false, false);
    let mut sentences: Vec<Sentence> = Vec::new();
    let mut votes = Votes::new(run);
    let mut brief = Shortener::new(run.nodes);
    for (stamp, record) in run.lines.iter().filter(|(stamp, _)| stamp.number <= last) {
        if !Class::of(record).is_explained(has_output) {
            continue;
        }

        if let Record::Noted { note, .. } = record
            && let Some(step) = sentences.last_mut().filter(|it| it.mark.is_some() && it.at == stamp.at)
        {
            step.request.get_or_insert_with(|| discriminant(note));
        }

        words.learn(record);
        brief.describe(&words, *stamp, record, votes.observe(*stamp, record), &mut sentences);
        if let Some(sentence) = sentences.last_mut().filter(|it| it.at == stamp.at) {
            match record.kind() {
                RecordKind::Noted | RecordKind::Sent => sentence.last = stamp.number,
                RecordKind::Injected
                    if sentence.cause == Cause::Step && sentence.last + 1 == stamp.number =>
                {
                    sentence.last = stamp.number;
                }
                _ => {}
            }
        }
    }
    (words, sentences)
}

impl Sentence {
    pub(super) fn new(
        stamp: Stamp,
        record: &Record,
        head: String,
        actor: Option<ProcessId>,
        stands: bool,
    ) -> Self {
        let cause = match record {
            Record::Marked { .. } | Record::Captioned { .. } => Cause::Step,
            Record::TimerFired { .. } => Cause::Timer,
            Record::Delivered { id, .. } => Cause::MessageFrom(id.from),
            _ => Cause::Other,
        };
        let Stamp { number, at } = stamp;
        Self {
            number,
            last: number,
            at,
            head,
            actor,
            phrases: Vec::new(),
            stands,
            cause,
            mark: record.mark_kind(),
            request: None,
            shapes: vec![Shape::of(record)],
            is_routine: is_routine(record),
            names_actor: false,
            separator: ", ",
            weight: weight_of(record),
        }
    }

    /// Marks the event as one that is always listed.
    pub(super) fn decide(&mut self) {
        if !self.head.is_empty() {
            self.weight = Weight::Decisive;
            self.stands = true;
            self.is_routine = false;
        }
    }

    pub(super) fn is_shown(&self) -> bool {
        self.stands || !self.phrases.is_empty()
    }

    pub(super) fn spell(&self, words: &Words) -> String {
        let phrases: Vec<String> = self.phrases.iter().map(|phrase| phrase.spell(words)).collect();
        let phrases = phrases.join(self.separator);
        match self.actor {
            _ if phrases.is_empty() => self.head.clone(),
            Some(actor) if self.names_actor => format!("{}: {} {phrases}", self.head, words.name(actor)),
            _ => format!("{}: {phrases}", self.head),
        }
    }
}

/// Adds a record to the sentences. `reason` says why a vote is refused.
pub(super) fn describe(
    words: &Words,
    stamp: Stamp,
    record: &Record,
    reason: Option<String>,
    sentences: &mut Vec<Sentence>,
) {
    if levels(record).narration.is_none() {
        return;
    }

    let name = |process: &ProcessId| words.name(*process);
    let all_begin = sentences.last().is_some_and(|last| last.head.is_empty());
    let mut begin = |head: String, actor: Option<ProcessId>, stands: bool| {
        sentences.push(Sentence::new(stamp, record, head, actor, stands));
    };
    match record {
        // All nodes start at the beginning, with the content of the file.
        Record::Booted { life: 1, .. } if stamp.at == VirtualTime::ZERO => begin(String::new(), None, false),
        Record::Booted { process, life: 1 } => {
            begin(format!("{} starts", name(process)), Some(*process), true)
        }
        Record::Booted { process, .. } => {
            begin(format!("{} restarts", name(process)), Some(*process), true);
        }
        Record::Crashed { process, .. } => {
            begin(format!("{} {}", name(process), words.kills.verb(stamp)), None, true)
        }
        Record::Panicked { process, report, .. } => {
            let death = death_phrase(report.kind, &inert(&report.message, words.ascii), Tense::Present);
            begin(format!("{} {death}", name(process)), None, true);
        }
        Record::Paused { process } => begin(format!("{} is paused", name(process)), None, true),
        Record::Resumed { process } => begin(format!("{} resumes", name(process)), Some(*process), true),
        Record::TimerFired { process, timer: WAKE } if !words.is_client(*process) => {
            begin(format!("{} wakes up", name(process)), Some(*process), false);
            if let Some(sentence) = sentences.last_mut() {
                sentence.is_routine = true;
            }
        }
        Record::TimerFired { process, timer } => {
            let timer = if words.is_client(*process) { "timer".to_string() } else { timer_name(*timer) };
            begin(format!("the {timer} of {} fires", name(process)), Some(*process), false);
        }
        Record::Delivered { id, facts } => {
            let head =
                format!("{} receives {} from {}", name(&id.to), words.object(facts), words.name(id.from));
            begin(head, Some(id.to), true);
        }
        Record::WriteDurable { process, write } => {
            begin(format!("write {} of {} is durable", write.0, name(process)), Some(*process), false);
        }
        Record::WriteFailed { process, write, error } => {
            begin(format!("write {} of {} fails ({error})", write.0, name(process)), Some(*process), true);
        }
        Record::Marked { text } | Record::Captioned { text, .. } => {
            begin(inert(text, words.ascii), None, true)
        }
        Record::Noted { process, note: Note::Program(note) } => match **note {
            ProgramNote::Stalled(_) => {
                begin(words.sentence(stamp, record), None, true);
                if all_begin && stamp.at == VirtualTime::ZERO {
                    begin(String::new(), None, false);
                }
            }
            ProgramNote::Continued(_) => begin(words.sentence(stamp, record), Some(*process), true),
            _ => {
                add(words, sentences, stamp, record, Phrase::Text(words.program_note(stamp, note)));
                // The other nodes start too.
                if all_begin && stamp.at == VirtualTime::ZERO {
                    sentences.push(Sentence::new(stamp, record, String::new(), None, false));
                }
            }
        },
        Record::Noted { process, note } if all_begin => {
            if let Some(head) = begins_with(*process, note) {
                begin(head, None, true);
                // Its other records follow from that.
                begin(String::new(), None, false);
            }
        }
        Record::Noted { .. } => add(words, sentences, stamp, record, words.phrase(stamp, record)),
        Record::Sent { id, facts, .. } => {
            let phrase = Phrase::Toward {
                before: format!("sends {} to ", words.object(facts)),
                others: vec![id.to],
                after: reason.map(|reason| format!(" {reason}")).unwrap_or_default(),
            };
            add(words, sentences, stamp, record, phrase);
        }
        _ => {}
    }
}

/// Describes the initial content of a node's disk, if any.
fn begins_with(process: ProcessId, note: &Note) -> Option<String> {
    let Note::Recovered { term, vote, last_index, snapshot, .. } = note else { return None };
    let up_to = snapshot.as_ref().map(|snapshot| format!("a snapshot up to index {}", snapshot.index));
    let covered = snapshot.as_ref().map_or(0, |snapshot| snapshot.index);
    let log = (*last_index > covered).then(|| format!("a log up to index {last_index}"));
    let vote = vote.map(|vote| format!("a vote for node {vote}"));
    let held: Vec<String> = [up_to, log, vote].into_iter().flatten().collect();
    let with = if held.is_empty() { String::new() } else { format!(" with {}", held.join(", ")) };
    (*term > 0 || !held.is_empty()).then(|| format!("node {process} starts in term {term}{with}"))
}

/// Adds an action of a process to the sentence of its event, or starts a sentence if a step caused it.
pub(super) fn add(
    words: &Words,
    sentences: &mut Vec<Sentence>,
    stamp: Stamp,
    record: &Record,
    phrase: Phrase,
) {
    let actor = record.process();
    if !sentences.last().is_some_and(|last| last.at == stamp.at && last.actor == actor) {
        let head = actor.map(|actor| words.name(actor)).unwrap_or_default();
        sentences.push(Sentence::new(stamp, record, head, actor, false));
    }

    let sentence = sentences.last_mut().expect("the event has a sentence");
    sentence.is_routine &= is_routine(record);
    sentence.weight = sentence.weight.max(weight_of(record));
    let shape = Shape::of(record);
    if !sentence.shapes.contains(&shape) {
        sentence.shapes.push(shape);
    }

    phrase::add(&mut sentence.phrases, phrase);
}

fn weight_of(record: &Record) -> Weight {
    levels(record).narration.expect("only selected records get words")
}
