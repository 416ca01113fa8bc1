//! The events of opaque servers. Their messages and timers say nothing, so an explanation has only the
//! faults, and the calls and stalls that matter.

use super::clues::{self, Clue};
use super::decisive::QuorumMessages;
use super::loops::Loop;
use super::obstacles::FailedWait;
use super::sentences::{Sentence, Shape, Shortener};
use super::{Explainer, NODES_MAX};
use crate::program::files::losses;
use crate::program::stalls::Stalled;
use crate::records::Records;
use crate::records::goroutines::Goroutines;
use crate::records::output;
use crate::selection::{Class, Weight, is_stall};
use crate::words::Words;
use crate::words::phrase::Phrase;
use seaworthy_record::record::{ClientNote, Directive, Note, ProgramNote, Record, Role, StepResult};
use seaworthy_record::text::{inert, time};
use seaworthy_record::violation::{Property, Violation};
use sim_core::order::sort_by_key;
use sim_core::record::MarkKind;
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{ProcessId, RecordKind, Stamp, VirtualTime};

/// The most calls that are all listed.
const CALLS_MAX: usize = 12;

/// The most Raft events that are decisive.
const EVENTS_MAX: usize = 5;

pub(super) struct ThroughClients;

impl Explainer for ThroughClients {
    /// Returns it at the moment when clients saw it. A history is checked long after that.
    fn as_seen(&self, run: Records<'_>, violation: &Violation) -> Violation {
        let mut seen = violation.clone();
        if violation.property == Property::Linearizability {
            let exchanges = run.words(false, false).exchanges;
            let ends = violation.conflicting_calls().into_iter().filter_map(|call| exchanges.at(call)?.end);
            if let Some(last) = ends.max_by_key(|end| end.number) {
                seen.record = last.number;
                seen.at = last.at;
            }
        }
        seen
    }

    fn sentences(&self, run: Records<'_>, last: u64, is_verbose: bool) -> (Words, Vec<Sentence>) {
        sentences(run, last, is_verbose)
    }

    fn decisive(&self, run: Records<'_>, violation: &Violation, _: Option<&QuorumMessages>) -> SmallSet<u64> {
        decisive(run, violation)
    }

    fn clues(&self, run: Records<'_>, violation: &Violation) -> Vec<Clue> {
        clues::all(run, violation)
    }

    /// Marks the faults. Shrinking has removed those that the failure does not need.
    fn decide_minimal(&self, sentences: &mut [Sentence]) {
        let of_steps = sentences.iter_mut().take_while(|sentence| sentence.mark != Some(MarkKind::Liveness));
        for sentence in of_steps.filter(|sentence| is_fault(sentence)) {
            sentence.decide();
        }
    }

    fn failed_wait(&self, _: Records<'_>, _: &Violation, _: &[Sentence]) -> (Option<Loop>, FailedWait) {
        (None, FailedWait::default())
    }

    fn is_explained_by(&self, record: u64, stall: &Stalled) -> bool {
        stall.spans(record) || stall.crash() == Some(record)
    }

    fn printed(
        &self,
        run: Records<'_>,
        violation: &Violation,
        _: Option<ProcessId>,
        last: u64,
        _: &str,
    ) -> Vec<String> {
        let mut nodes = Vec::from_iter(ProcessId::all(run.nodes));
        sort_by_key(&mut nodes, |node| (!has_died(run, *node, last), Some(*node) != violation.node));
        nodes.into_iter().flat_map(|node| output::lane(run, node, last)).collect()
    }

    fn stuck_nodes<'a>(
        &self,
        _: Records<'a>,
        violation: &Violation,
        mut nodes: Vec<Goroutines<'a>>,
    ) -> Vec<Goroutines<'a>> {
        let has_waited = violation.property == Property::Convergence || violation.is_failed_step();
        // Nothing shows which of the many goroutines of a server should not wait.
        nodes.retain(|it| has_waited && (it.are_threads() || !it.blocked().is_empty()));
        sort_by_key(&mut nodes, |it| (it.blocked().is_empty(), Some(it.node) != violation.node));

        let blocked = nodes.iter().filter(|it| !it.blocked().is_empty()).count();
        nodes.truncate(blocked.clamp(1, NODES_MAX));
        nodes
    }
}

/// Returns whether an event is a fault, or another step that acts on the cluster.
fn is_fault(sentence: &Sentence) -> bool {
    use MarkKind::{Action, Fault, Lifecycle, Reboot, RestartWithChanges, Schedule};
    use RecordKind::{Booted, Crashed, Paused, Resumed};
    match sentence.mark {
        Some(kind) => {
            matches!(kind, Action | Fault(_) | Lifecycle(_) | Reboot | RestartWithChanges | Schedule(_))
        }
        None => matches!(sentence.shapes[0], Shape::Other(Booted | Crashed | Paused | Resumed)),
    }
}

/// Returns whether a node has ended by itself, and has not started again up to a record.
fn has_died(run: Records<'_>, node: ProcessId, record: u64) -> bool {
    let own = run.up_to(record).iter().rev().map(|(_, it)| it).filter(|it| it.process() == Some(node));
    own.take_while(|record| record.kind() != RecordKind::Booted).any(|record| {
        matches!(record, Record::Panicked { .. } | Record::Noted { note: Note::StorageFailed { .. }, .. })
            || matches!(ProgramNote::of(record), Some((_, ProgramNote::Exited(_))))
    })
}

/// Returns the decisive records: the calls that conflict or keep failing, and the crashes around them. For a
/// death, only the crashes of its own node count.
fn decisive(run: Records<'_>, violation: &Violation) -> SmallSet<u64> {
    let exchanges = run.words(false, false).exchanges;
    let end_of = |call: u64| exchanges.at(call).and_then(|it| it.end).map_or(call, |end| end.number);
    let mut found = SmallSet::from_iter(violation.conflicting_calls().into_iter().map(end_of));
    let since = found.first().copied().unwrap_or(u64::MAX);
    let has_waited = violation.property == Property::Convergence || violation.is_failed_step();
    let counts = |node: &ProcessId| violation.death_kind().is_none() || violation.node == Some(*node);

    let mut first = SmallMap::new();
    let mut last = SmallMap::new();
    for (stamp, record) in run.up_to(violation.record) {
        let key = match (record, exchanges.at(stamp.number)) {
            (Record::Crashed { process, .. }, _) if counts(process) => ("crash", Some(*process)),
            (Record::Booted { process, life: 2.. }, _) if counts(process) => ("restart", Some(*process)),
            (Record::Captioned { kind: MarkKind::Liveness, .. }, _) if has_waited => ("end", None),
            (_, Some(call)) if has_waited && call.end == Some(*stamp) => ("call", call.node),
            _ => continue,
        };
        if stamp.number > since {
            first.get_or_insert(key, stamp.number);
        }
        last.insert(key, stamp.number);
    }

    // Of the crashes after a write, the first one can lose it.
    last.extend(first);
    found.extend(last.into_values());
    found.extend(last_events(run, violation));
    found.extend((!has_waited).then_some(violation.record));
    found.retain(|record| (run.dropped().number + 1..=violation.record).contains(record));
    found
}

/// Returns the Raft events that lead to a violation of Raft's rules: the last ones of its node.
fn last_events(run: Records<'_>, violation: &Violation) -> impl Iterator<Item = u64> {
    let node = if violation.property.is_inner() { violation.node } else { None };
    let is_own = move |record: &Record| match ProgramNote::of(record) {
        Some((printer, ProgramNote::Event(_))) => Some(printer) == node,
        _ => false,
    };
    let own = run.up_to(violation.record).iter().rev().filter(move |(_, record)| is_own(record));
    own.take(EVENTS_MAX).map(|(stamp, _)| stamp.number)
}

/// Describes the records up to `last`. Unless `is_verbose`, most calls and stalls show only if they are
/// decisive.
fn sentences(run: Records<'_>, last: u64, is_verbose: bool) -> (Words, Vec<Sentence>) {
    let words = run.words(false, false);
    let lines = run.up_to(last);
    let calls = words.exchanges.all.iter().filter(|call| call.begin.number <= last).count();
    let mut sentences = Vec::new();
    let mut brief = Shortener::new(run.nodes);
    let mut ends = SmallMap::new();

    for (index, (stamp, record)) in lines.iter().enumerate() {
        let mut add = |head: String, stands: bool, weight: Weight| {
            sentences
                .push(Sentence { weight, ..Sentence::new(*stamp, record, head, None, stands || is_verbose) });
        };
        let plain = || words.sentence(*stamp, record);

        if let Some((call, client)) = words.exchanges.at(stamp.number).zip(record.process()) {
            let head = format!("{}: {}", words.name(client), call.operation());
            let weight = if call.is_of_step { Weight::Great } else { Weight::Medium };
            let stands = call.is_of_step || calls <= CALLS_MAX;
            if call.end == Some(*stamp) {
                let begin = time(call.begin.at.nanos());
                add(format!("{head}, called at {begin}, {}", call.result()), stands, weight);
            } else if call.end.is_none_or(|end| end.number > last) {
                add(format!("{head} begins"), stands, weight);
            }
            continue;
        }

        match (record, ProgramNote::of(record).map(|(_, note)| note)) {
            (_, Some(ProgramNote::Client(ClientNote::Asks(_) | ClientNote::Error(_)))) => {}
            (_, Some(ProgramNote::Client(ClientNote::SelectsWatch(_)))) if !is_verbose => {}
            (_, Some(ProgramNote::Client(_))) => add(plain(), false, Weight::Medium),
            (_, Some(ProgramNote::Assertion(assertion))) if is_verbose || assertion.is_broken() => {
                add(plain(), true, Weight::Medium)
            }
            (_, Some(ProgramNote::Event(_))) => add(plain(), false, Weight::Medium),
            (Record::Noted { note: Note::Role { role, .. }, .. }, _) => {
                add(plain(), *role == Role::Leader, Weight::Medium)
            }
            (_, Some(ProgramNote::FileFailed(_))) => add(plain(), true, Weight::Medium),
            (_, Some(ProgramNote::Printed(_) | ProgramNote::File(_))) if is_verbose => {
                add(plain(), true, Weight::Medium)
            }
            (_, Some(ProgramNote::Stalled(_) | ProgramNote::Continued(_))) => {
                sentences.push(Sentence::new(*stamp, record, plain(), None, is_verbose && is_stall(record)));
            }

            (Record::Booted { process, life: 1 }, _)
                if stamp.at > VirtualTime::ZERO && !words.is_client(*process) =>
            {
                add(plain(), true, Weight::Medium)
            }
            _ if !is_verbose && has_no_effect(record) => {
                sentences.pop_if(|step| step.at == stamp.at && step.mark.is_some());
            }
            _ if record.mark_kind().is_some() || Class::of(record) == Class::Lifecycle => {
                brief.describe(&words, *stamp, record, None, &mut sentences);
                let phrase = about_files(&lines[index..], &words, &mut ends);
                if let Some(sentence) = sentences.last_mut().filter(|last| last.at == stamp.at) {
                    sentence.last = stamp.number;
                    sentence.phrases.extend(phrase.map(Phrase::Text));
                }
            }
            _ => {}
        }
    }
    (words, sentences)
}

/// Returns whether a record says that the step before it had nothing to act on.
fn has_no_effect(record: &Record) -> bool {
    matches!(Directive::of(record), Some(Directive::StepEnded { result: StepResult::NoEffect, .. }))
}

/// Says what the crash or restart that begins `lines` means for the files of its node. `ends` remembers, by
/// node, whether its disk has lost power, and no synced data with it.
fn about_files(
    lines: &[(Stamp, Record)],
    words: &Words,
    ends: &mut SmallMap<ProcessId, bool>,
) -> Option<String> {
    let (stamp, record) = &lines[0];
    let stopped = || words.outcomes.stopped_by(*stamp).map(|text| inert(&text, words.ascii));
    match record {
        Record::Crashed { .. } if words.kills.is_exit(*stamp) => None,
        Record::Crashed { .. } if words.kills.has(*stamp) => Some(match stopped() {
            Some(operation) => format!("{operation}, and its files keep all earlier writes"),
            None => "its files keep all writes".to_string(),
        }),
        Record::Crashed { process, synced_lost, operation, .. } => {
            ends.insert(*process, *synced_lost == 0);
            let when = stopped().map(|operation| format!(", when {operation}")).unwrap_or_default();
            operation.map(|number| format!("the power fails at file operation {number}{when}"))
        }

        Record::Booted { process, .. } => {
            let mut start = lines.iter().take_while(|(later, _)| later.at == stamp.at);
            let lost = start.find_map(|(_, record)| match ProgramNote::of(record)? {
                (node, ProgramNote::Unsynced(all)) if node == *process => Some(losses(all)),
                _ => None,
            });
            let kept = (ends.remove(process) == Some(true)).then(|| "lost no file operation".to_string());
            lost.or(kept).map(|what| format!("its crash {what}"))
        }
        _ => None,
    }
}
