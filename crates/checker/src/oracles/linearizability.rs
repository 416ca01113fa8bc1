//! **Linearizability**: to clients, the cluster acts like one machine that executes one operation at a time.
//!
//! The check runs at the end of a run ([`Linearizability::conclude`]), over the calls and returns of the
//! clients. The nodes' notes show where each call took effect: a command at the index where it was first
//! applied with an effect, a read that bypasses the log at the index in its answer. This order is a
//! certificate. One pass over a reference model verifies it; if it holds, the history is linearizable. If
//! not, the history is checked by its calls and returns alone, and the report also says how the order of
//! application differs from what clients saw.
//!
//! The keys of a server are checked by the model in `outside/store/`, and here only after a recovery.
//!
//! A recovery that loses data ends the history, and the next one begins with the recovered state.
//!
//! Source: Herlihy and Wing 1990; Raft §8, thesis §6.3 and §6.4. If the search runs out of budget, that is
//! reported as a violation, never as a pass.
//!
//! Not asserted: anything about a call with an unknown outcome, except that it takes effect at most once; the
//! length that an append returns; whether a delete found a value.
//!
//! Cost: one lookup per applied client command, and O(n log n) in the number of calls at the end.

use super::Violations;
use super::call_order::CallOrder;
use super::service_calls::ServiceCalls;
use crate::cluster_state::ClusterKind;
use crate::linear::{self, BUDGET_DEFAULT, ServiceCall, Verdict, check_with_certificate};
use core::hash::{Hash, Hasher};
use seaworthy_record::history::{self, History, Model};
use seaworthy_record::record::{Action, Bytes, Directive, Effect, Hash64, Note, Outcome, ReadKind, Record};
use seaworthy_record::violation::{Facts, Property};
use sim_core::Stamp;
use sim_core::order::map_of;
use sim_core::small_map::SmallSet;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Collects what clients saw, and checks [`Property::Linearizability`] at the end of a run.
#[derive(Clone, Debug, Default)]
pub struct Linearizability {
    history: History,
    /// By operation: the index at which it took effect.
    positions: Vec<Option<u64>>,
    /// By command: its operation, until it has taken effect.
    commands: BTreeMap<Hash64, usize>,
    /// The clients whose open call is a local read, which may be stale.
    local_readers: SmallSet<u64>,
    /// Why the calls and returns form no valid history. The simulator's own clients never cause this.
    invalid_history: Option<String>,
    /// The calls to the state machine of a Rust test, which are not in `history`.
    order: CallOrder,
    /// The commands and queries to a server, which are not in it either.
    service: ServiceCalls,
    /// The state at the last [`Directive::Backup`].
    backup: Option<Arc<Self>>,
    /// The number of calls that recoveries have removed from the history.
    earlier_calls: u64,
    source: Source,
}

/// Where the positions of the operations come from.
#[derive(Clone, Copy, Debug, Default)]
enum Source {
    /// The nodes report where they apply each command, so an order that does not fit is a finding.
    #[default]
    Applied,
    /// The answers name revisions, which are at best a guess at the order.
    Revisions,
}

pub(super) fn value(bytes: &Bytes) -> history::Value {
    history::Value::from(&bytes.0[..])
}

pub(super) fn maybe(bytes: Option<&Bytes>) -> Option<history::Value> {
    bytes.map(value)
}

fn action(action: &Action) -> history::Action {
    match action {
        Action::Get => history::Action::Get,
        Action::Put(new) => history::Action::Put(value(new)),
        Action::Cas(expected, new) => {
            history::Action::Cas { expected: maybe(expected.as_ref()), new: value(new) }
        }
        Action::Append(more) => history::Action::Append(value(more)),
        Action::Delete => history::Action::Delete,
        Action::Execute(_) | Action::Query(_) => unreachable!("these calls are not in the history"),
    }
}

fn outcome(outcome: &Outcome) -> history::Outcome {
    match outcome {
        Outcome::Read(read) => history::Outcome::Read(maybe(read.as_ref())),
        Outcome::Done | Outcome::Length(_) | Outcome::Deleted(_) => history::Outcome::Done,
        Outcome::Mismatch(saw) => history::Outcome::Mismatch(maybe(saw.as_ref())),
        Outcome::Refused => history::Outcome::Failed,
        Outcome::Unknown | Outcome::Answer { .. } => history::Outcome::Unknown,
    }
}

/// Returns an explanation as text, and the records that began its calls.
pub(super) fn describe(history: &History, explanation: linear::Explanation) -> (String, Vec<u64>) {
    let calls = explanation.operations.iter().map(|id| history.operations()[id.0].call.number).collect();
    // Without a key of its own, the explanation names the key in each row.
    let explanation = linear::Explanation { key: None, ..explanation };
    // Summaries show only the first line.
    (format!("{}\n{}", explanation.blame(history), explanation.table(history)), calls)
}

/// Hashes which calls follow each return, and not their record numbers, which depend on unrelated events.
impl Hash for Linearizability {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Self {
            history,
            positions,
            commands,
            local_readers,
            invalid_history,
            order,
            service,
            backup,
            earlier_calls: _,
            source: _,
        } = self;
        (positions, commands, local_readers, invalid_history, order, service, backup).hash(state);

        let operations = history.operations();
        for history::Operation { process, key, action, call: _, end, outcome } in operations {
            let calls_before =
                end.map(|end| operations.partition_point(|other| other.call.number < end.number));
            (process, key, action, calls_before, outcome).hash(state);
        }
    }
}

impl Linearizability {
    /// Returns what clients have called so far, without the calls that a recovery has undone.
    #[must_use]
    pub const fn history(&self) -> &History {
        &self.history
    }

    /// Returns the number of calls that the check covers.
    #[must_use]
    pub fn calls(&self) -> u64 {
        let of_service = self.service.all().filter(|call| call.answer.is_some()).count();
        (self.history.operations().len() + of_service) as u64 + self.order.answers() + self.earlier_calls
    }

    /// Returns the commands and queries to a server, unless a recovery has undone some.
    #[must_use]
    pub fn service_calls(&self) -> Option<Vec<ServiceCall>> {
        (!self.service.has_recovery).then(|| self.service.all().cloned().collect())
    }

    /// Remembers the calls, returns and applied commands.
    #[inline]
    pub fn observe(&mut self, stamp: Stamp, record: &Record) {
        let (Record::Noted { note, .. } | Record::Declared { note }) = record else { return };
        match note {
            Note::Directive(directive) => self.follow(directive),
            Note::Apply { index, command, effect: Effect::Done, .. } => {
                self.order.apply(*command);
                if let Some(operation) = self.commands.remove(command) {
                    self.positions[operation] = Some(*index);
                }
            }

            Note::Call(call) if call.read == ReadKind::Local => {
                self.local_readers.insert(call.client);
            }
            Note::Return(back) if self.local_readers.remove(&back.client) => {}
            Note::Call(call) if matches!(call.action, Action::Execute(_) | Action::Query(_)) => {
                match self.source {
                    Source::Applied => self.order.call(stamp.number, call),
                    Source::Revisions => self.service.call(stamp.number, call),
                }
            }
            Note::Return(back) if self.order.end(back) || self.service.end(stamp.number, back) => {}

            Note::Call(call) => {
                let key = history::Value::from(call.key_text().as_bytes());
                self.history.number_next(stamp.number);
                match self.history.call(call.client, key, action(&call.action), stamp.at) {
                    Ok(_) => self.positions.push(None),
                    Err(error) => self.invalid_history = Some(error.to_string()),
                }
            }
            Note::Submitted { client, command, .. } => {
                self.order.submit(*client, *command);
                if let Some((operation, _)) = self.history.open_call(*client) {
                    self.commands.insert(*command, operation.0);
                }
            }
            Note::Return(back) => {
                self.history.number_next(stamp.number);
                match self.history.end(back.client, outcome(&back.outcome), stamp.at) {
                    Ok(operation) => {
                        if let Some(index) = back.index {
                            self.positions[operation.0] = Some(index);
                        }
                    }
                    Err(error) => self.invalid_history = Some(error.to_string()),
                }
            }
            _ => {}
        }
    }

    /// Follows the directives about backups and recoveries.
    #[cold]
    pub(super) fn follow(&mut self, directive: &Directive) {
        match directive {
            Directive::Rules(_) => {
                self.source = match ClusterKind::of(directive) {
                    ClusterKind::Inside => Source::Applied,
                    ClusterKind::Outside => Source::Revisions,
                };
            }
            Directive::Backup => {
                self.backup = None;
                self.backup = Some(Arc::new(self.clone()));
            }
            Directive::Restored => {
                if let Some(backup) = self.backup.as_deref() {
                    self.continue_from(backup.clone());
                }
            }

            Directive::NewHistory { values } => {
                let values = values.iter().map(|(key, held)| (key.as_bytes().into(), value(held)));
                self.continue_from(Self {
                    history: History::starting_with(map_of(values)),
                    ..Self::default()
                });
            }
            _ => {}
        }
    }

    /// Replaces the history. The calls that are still open have had no effect, and move to the new one.
    fn continue_from(&mut self, start: Self) {
        let old = core::mem::replace(self, Self { earlier_calls: 0, ..start });
        self.history.take_over_calls(&old.history);
        self.positions.resize(self.history.operations().len(), None);
        self.order.take_over_calls(&old.order);
        self.service.clone_from(&old.service);
        self.service.has_recovery = true;

        self.earlier_calls = old.calls().saturating_sub(self.calls());
        self.local_readers = old.local_readers;
        self.backup = old.backup;
        self.source = old.source;
    }

    /// Returns the highest index up to `end` of a write that its client knows to be done, or 0.
    pub(super) fn last_acknowledged(&self, end: u64) -> u64 {
        let calls = self.history.operations().iter().zip(&self.positions);
        let done = calls.filter(|(operation, _)| operation.outcome == history::Outcome::Done);
        done.filter_map(|(_, index)| *index).filter(|index| *index <= end).max().unwrap_or(0)
    }

    /// Checks that the calls and returns form a history.
    pub(super) fn check_form(&mut self, stamp: Stamp, violations: &mut Violations) {
        if let Some(error) = self.invalid_history.take() {
            violations.add(Property::Linearizability, stamp, None, || Facts::InvalidHistory { error });
        }
    }

    /// Checks everything that clients saw, unless the property is disabled: a search may take long.
    pub fn conclude(&mut self, stamp: Stamp, violations: &mut Violations) {
        self.check_form(stamp, violations);
        if let Some(facts) = self.order.violation() {
            violations.add(Property::Linearizability, stamp, None, || facts);
        }

        if self.history.operations().is_empty() || violations.is_closed(Property::Linearizability) {
            return;
        }

        let checked = check_with_certificate(&self.history, &Model::kv(), &self.positions, BUDGET_DEFAULT);
        let applied = match self.source {
            Source::Applied => checked.refused.map(|refused| refused.render(&self.history, &self.positions)),
            Source::Revisions => None,
        };
        let facts = match checked.verdict {
            Verdict::Linearizable => return,
            Verdict::Violation(explanation) => {
                let (operations, calls) = describe(&self.history, explanation);
                Facts::NotLinearizable { operations, calls, applied, anomaly: None }
            }
            Verdict::Undecided { .. } if violations.is_waived(Property::Linearizability) => return,
            Verdict::Undecided { steps, .. } => Facts::Undecided { steps, applied },
        };
        violations.add(Property::Linearizability, stamp, None, || facts);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::oracles::testing::{Run, command, run};
    use seaworthy_record::record::{Call, Return};

    fn bytes(text: &str) -> Bytes {
        Bytes(text.as_bytes().into())
    }

    fn put(text: &str) -> Action {
        Action::Put(bytes(text))
    }

    /// A client, a process other than the two nodes, calls for key 5.
    fn calls(run: Run, client: u64, action: Action, read: ReadKind) -> Run {
        run.note(7, Note::Call(Box::new(Call { client, number: 1, key: 5, key_name: None, action, read })))
    }

    fn submits(run: Run, client: u64, name: &str) -> Run {
        run.note(7, Note::Submitted { client, number: 1, command: command(name) })
    }

    fn returns(run: Run, client: u64, outcome: Outcome, index: Option<u64>) -> Run {
        run.note(7, Note::Return(Box::new(Return { client, number: 1, outcome, index })))
    }

    /// 0 leads two nodes. It has committed and applied a and b, which clients 1 and 2 put at the same time.
    fn two_puts() -> Run {
        let run =
            run(2).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").replicate(0, 1, 2).commit(0, 2);
        let run = calls(calls(run, 1, put("a"), ReadKind::Log), 2, put("b"), ReadKind::Log);
        let run = submits(submits(run, 1, "a"), 2, "b").apply_doing(0, [Effect::Done; 2]);
        returns(returns(run, 1, Outcome::Done, None), 2, Outcome::Done, None)
    }

    fn reads(run: Run, client: u64, kind: ReadKind, saw: Option<&str>, index: u64) -> Run {
        let run = calls(run, client, Action::Get, kind);
        returns(run, client, Outcome::Read(saw.map(bytes)), Some(index))
    }

    /// Returns the violation and its cause.
    fn concludes(run: &Run) -> Option<(String, Option<String>)> {
        let mut judge = run.judge();
        judge.conclude(run.history.last().unwrap().0);
        let found = |violation: &seaworthy_record::violation::Violation| {
            violation.property == Property::Linearizability
        };
        let violation = judge.violations().iter().find(|violation| found(violation)).cloned();
        violation.map(|violation| (violation.what, violation.cause))
    }

    #[test]
    fn results_in_the_order_of_application_are_linearizable() {
        let run = reads(two_puts(), 3, ReadKind::Log, Some("b"), 2).holds();
        assert_eq!(concludes(&run), None);
        let judge = run.judge();
        assert_eq!(judge.clients().positions, [Some(1), Some(2), Some(2)]);
        let history = judge.clients().history().operations();
        let called: Vec<_> =
            history.iter().map(|it| (it.process, it.action.clone(), it.outcome.clone())).collect();
        let put = |text: &str| history::Action::Put(text.into());
        let read = history::Outcome::Read(Some("b".into()));
        assert_eq!(
            called,
            [
                (1, put("a"), history::Outcome::Done),
                (2, put("b"), history::Outcome::Done),
                (3, history::Action::Get, read)
            ]
        );
        let key = history::Value::from("k5");
        assert!(history.iter().all(|operation| operation.key == key));
        let (stamp, _) = run.history.last().unwrap();
        assert_eq!(history[2].end, Some(history::Moment { number: stamp.number, at: stamp.at }));
        assert_eq!(history[2].call.number, stamp.number - 1);
    }

    #[test]
    fn reading_an_overwritten_value_is_a_violation() {
        // For the clients a came last, though it was applied first. That is allowed, and so is reading a.
        assert_eq!(concludes(&reads(two_puts(), 3, ReadKind::Log, Some("a"), 2)), None);
        // Reading both is not.
        let run = reads(reads(two_puts(), 3, ReadKind::Log, Some("b"), 2), 4, ReadKind::Lease, Some("a"), 2);
        let run = reads(run, 5, ReadKind::Log, Some("b"), 2);
        let (what, cause) = concludes(&run).unwrap();
        assert!(what.contains("get"), "{what}");
        assert!(cause.is_some_and(|cause| cause.starts_with("in the order of the log, ")));
        let mut judge = run.judge();
        judge.disable(Property::Linearizability);
        judge.conclude(run.history.last().unwrap().0);
        assert_eq!(judge.violations(), []);
    }

    #[test]
    fn local_reads_are_not_checked() {
        let run = reads(two_puts(), 3, ReadKind::Local, Some("never"), 2);
        assert_eq!(concludes(&run), None);
        assert_eq!(run.judge().clients().history().operations().len(), 2);
        // The client's next call is checked.
        assert!(concludes(&reads(run, 3, ReadKind::Log, Some("never"), 2)).is_some());
    }

    #[test]
    fn invalid_calls_and_returns_are_reported() {
        let run = calls(calls(two_puts(), 3, put("c"), ReadKind::Log), 3, put("d"), ReadKind::Log);
        let busy = history::Misfit::Busy { process: 3, since: run.history.len() as u64 - 1 };
        assert_eq!(concludes(&run), Some((busy.to_string(), None)));
        let run = returns(two_puts(), 9, Outcome::Done, None);
        assert_eq!(concludes(&run), Some((history::Misfit::NotCalled { process: 9 }.to_string(), None)));
        assert_eq!(concludes(&Run::boot_all(crate::oracles::testing::run(2))), None);
    }

    #[test]
    fn actions_and_outcomes_are_converted() {
        let some = Some(history::Value::from("x"));
        let none = None;
        let is = |from: Action, to: history::Action| assert_eq!(action(&from), to);
        is(Action::Get, history::Action::Get);
        is(put("x"), history::Action::Put("x".into()));
        is(Action::Append(bytes("x")), history::Action::Append("x".into()));
        is(Action::Delete, history::Action::Delete);
        is(Action::Cas(None, bytes("y")), history::Action::Cas { expected: none.clone(), new: "y".into() });
        let full = Action::Cas(Some(bytes("x")), bytes("y"));
        is(full, history::Action::Cas { expected: some.clone(), new: "y".into() });
        let is = |from: Outcome, to: history::Outcome| assert_eq!(outcome(&from), to);
        is(Outcome::Read(Some(bytes("x"))), history::Outcome::Read(some.clone()));
        is(Outcome::Read(None), history::Outcome::Read(none.clone()));
        is(Outcome::Mismatch(Some(bytes("x"))), history::Outcome::Mismatch(some));
        is(Outcome::Mismatch(None), history::Outcome::Mismatch(none));
        is(Outcome::Done, history::Outcome::Done);
        is(Outcome::Length(3), history::Outcome::Done);
        is(Outcome::Deleted(true), history::Outcome::Done);
        is(Outcome::Refused, history::Outcome::Failed);
        is(Outcome::Unknown, history::Outcome::Unknown);
    }
}
