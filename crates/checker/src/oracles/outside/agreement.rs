//! Random histories of a correct server must pass, and those of a faulty one must fail where the slow
//! reference says.

use super::reference::first_breach;
use super::tests::{bytes, entry, servers, signature};
use crate::oracles::testing::Run;
use seaworthy_record::record::{
    Action, Answer, Bytes, Call, ClientNote, Note, Outcome, ReadKind, Request, Return, Stream, StreamEntry,
};
use seaworthy_record::violation::{Property, RuleId};
use sim_core::RandomStream;
use std::collections::BTreeSet;

const CLIENTS: [u16; 4] = [3, 4, 5, 6];

fn index_below(rng: &mut RandomStream, len: usize) -> usize {
    usize::try_from(rng.below(len as u64)).unwrap()
}

/// Loses, swaps, forges or renumbers entries.
fn damage(log: &mut Vec<StreamEntry>, rng: &mut RandomStream) {
    let index = index_below(rng, log.len());
    match rng.below(5) {
        0 => log.truncate(index),
        1 => {
            log.remove(index);
        }
        2 => log.swap(0, index),
        3 => log[index].value = Some(bytes("forged")),
        _ => log[index].position /= 2,
    }
}

fn serve(request: &Request, log: &mut Vec<StreamEntry>, rng: &mut RandomStream) -> Answer {
    match request {
        Request::Append(value) => {
            let position = log.last().map_or(0, |last| last.position) + rng.between(1, 2);
            log.push(entry(position, "", &value.to_string()));
            Answer::Appended(position)
        }
        Request::ReadLog { from, is_complete } => {
            let end = if *is_complete { log.len() } else { index_below(rng, log.len() + 1) };
            Answer::Entries(log[..end].iter().filter(|entry| entry.position >= *from).cloned().collect())
        }
        Request::ReadEntry(position) => {
            Answer::Entries(log.iter().filter(|entry| entry.position == *position).cloned().collect())
        }
        _ => Answer::Done,
    }
}

fn log_history(seed: u64, is_faulty: bool) -> Run {
    let rng = &mut RandomStream::new(seed, "log", 0);
    let mut run = servers().watches(Stream::Log, Some(1), false);
    let mut log = Vec::new();
    let mut watched = 0;
    let mut open: [Option<(Request, Option<Answer>)>; 4] = Default::default();

    for step in 0..70 {
        if is_faulty && !log.is_empty() && rng.one_in(15) {
            damage(&mut log, rng);
        }
        if watched < log.len() && rng.one_in(6) {
            run = run.sees(log[watched].clone());
            watched += 1;
        }

        let client = index_below(rng, CLIENTS.len());
        let note = match open[client].take() {
            None => {
                let read = Request::ReadLog { from: rng.below(5), is_complete: rng.one_in(2) };
                let request = match rng.below(8) {
                    0 | 1 => read,
                    2 => Request::ReadEntry(rng.below(8)),
                    _ => Request::Append(bytes(&step.to_string())),
                };
                open[client] = Some((request.clone(), None));
                ClientNote::Request(request)
            }
            Some(_) if rng.one_in(8) => ClientNote::Answer(Answer::Unknown),
            Some((_, answer)) if (is_faulty || answer.is_none()) && rng.one_in(20) => {
                ClientNote::Answer(Answer::Refused)
            }
            Some((_, Some(answer))) => ClientNote::Answer(answer),

            Some((request, None)) => {
                let answer = serve(&request, &mut log, rng);
                open[client] = Some((request, Some(answer)));
                continue;
            }
        };
        run = run.note(CLIENTS[client], note.into());
    }
    run
}

#[test]
#[ignore = "slow"]
fn the_oracle_and_its_reference_agree_and_every_rule_of_a_log_is_broken() {
    let mut rules = BTreeSet::new();
    for seed in 0..400 {
        assert_eq!(signature(&log_history(seed, false)), "", "{seed}");

        let mut run = log_history(seed, true);
        let breach = first_breach(&run.history);
        assert_eq!(run.verdict().is_some(), breach.is_some(), "{seed}");

        run.history.retain(|(stamp, _)| Some(stamp.number) <= breach);
        let found = run.verdict();
        assert_eq!(found.as_ref().map(|found| found.record), breach, "{seed}: {found:?}");
        rules.extend(found.and_then(|found| found.rule_id()));
    }

    let all = RuleId::ALL.iter().copied().filter(|rule| rule.property() == Property::StreamConsistency);
    let of_keys =
        [RuleId::ValueInvented, RuleId::WriteRepeated, RuleId::RevisionDiffers, RuleId::KeyOutsideRange];
    let without_positions = [
        RuleId::AppendLost,
        RuleId::AppendsReordered,
        RuleId::MessageLost,
        RuleId::MessageInvented,
        RuleId::MessageDuplicated,
        RuleId::MessagesReordered,
    ];
    assert_eq!(
        rules,
        all.filter(|rule| !of_keys.contains(rule) && !without_positions.contains(rule)).collect()
    );
}

/// One key of a correct store.
#[derive(Default)]
struct Register {
    value: Option<Bytes>,
    revision: u64,
}

impl Register {
    fn execute(&mut self, action: Action) -> (Outcome, u64) {
        let before = self.value.clone();
        let outcome = match action {
            Action::Cas(expected, _) if expected != before => Outcome::Mismatch(before.clone()),
            Action::Put(new) | Action::Cas(_, new) => {
                self.value = Some(new);
                Outcome::Done
            }
            Action::Delete => Outcome::Deleted(self.value.take().is_some()),
            _ => Outcome::Read(before.clone()),
        };

        self.revision += u64::from(self.value != before);
        (outcome, self.revision)
    }
}

/// Returns some 300 calls to one key. A third of them time out, and may take effect much later.
fn store_history(seed: u64, has_revisions: bool) -> Run {
    let rng = &mut RandomStream::new(seed, "store", 0);
    let mut run = servers().calls(Action::Put(bytes("old")), Outcome::Done, None).calls(
        Action::Delete,
        Outcome::Done,
        None,
    );
    let mut register = Register::default();
    let mut open: [Option<(u64, Action)>; 4] = Default::default();
    let mut results: [Option<(Outcome, u64)>; 4] = Default::default();
    let mut late = Vec::new();

    for step in 1_000..1_800 {
        if !late.is_empty() && rng.one_in(30) {
            register.execute(late.swap_remove(index_below(rng, late.len())));
        }

        let process = index_below(rng, CLIENTS.len());
        let Some((client, action)) = open[process].clone() else {
            let new = bytes(&step.to_string());
            let all = [
                Action::Get,
                Action::Delete,
                Action::Cas(register.value.clone(), new.clone()),
                Action::Put(new),
            ];
            let action = all[index_below(rng, all.len())].clone();
            open[process] = Some((step, action.clone()));
            let call = Call { client: step, number: 1, key: 0, key_name: None, action, read: ReadKind::Log };
            run = run.note(CLIENTS[process], Note::Call(Box::new(call)));
            continue;
        };

        let (outcome, index) = match results[process].take() {
            result if rng.one_in(5) => {
                late.extend(result.is_none().then_some(action));
                (Outcome::Unknown, None)
            }
            Some((outcome, revision)) => (outcome, has_revisions.then_some(revision)),
            None => {
                results[process] = Some(register.execute(action));
                continue;
            }
        };
        open[process] = None;
        run =
            run.note(CLIENTS[process], Note::Return(Box::new(Return { client, number: 1, outcome, index })));
    }
    run
}

#[test]
fn linearizability_is_decided_from_calls_alone_although_many_time_out() {
    for seed in 0..20 {
        let run = store_history(seed, seed % 2 == 0);
        assert_eq!(signature(&run), "", "{seed}");
        if seed >= 3 {
            continue;
        }

        let stale = run.calls(Action::Get, Outcome::Read(Some(bytes("old"))), None).verdict().unwrap();
        assert_eq!(stale.rule_id(), Some(RuleId::NotLinearizable), "{seed}");
        assert_eq!(stale.cause, None, "{seed}");
    }
}
