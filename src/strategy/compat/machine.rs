//! Checks a state machine whose commands are texts. It need not be `Send` or `'static`, so it follows the
//! records of a run from outside, unlike a [`Machine`](crate::testing::Machine).

use crate::execute::{Limits, Outcome, Run, Verdict};
use crate::record::{Hash64, MessageFacts, Note, Record};
use crate::report::page;
use crate::scenario::{Scenario, Step};
use crate::strategy::check::{PlannedRun, check, failed, print_warnings};
use crate::testing::case::TestCase;
use crate::testing::explanation::ExplainedRun;
use crate::testing::failure::Failure;
use crate::testing::{FOLDER, used_seeds};
use crate::violation::{Facts, Property, Violation};
use core::fmt::Debug;
use core::panic::Location;
use proptest::test_runner::TestCaseError;
use sim_core::{Interest, Observer, ProcessId, RecordKind, Stamp};
use std::collections::BTreeMap;
use std::path::Path;

/// A state machine that Raft can replicate (Raft §2, Figure 1).
/// Its behaviour must depend on the applied commands only.
pub trait StateMachine: Clone + Debug + Default + PartialEq {
    /// Applies a command and returns the answer to the client.
    fn apply(&mut self, command: &str) -> String;

    /// Returns the whole state as bytes (Raft §7).
    fn snapshot(&self) -> Vec<u8>;

    /// Restores the state from a snapshot.
    ///
    /// # Errors
    ///
    /// If the bytes are not from [`Self::snapshot`].
    fn restore(snapshot: &[u8]) -> Result<Self, String>;
}

/// Runs `scenario` with a copy of the state machine at every node. The copy applies what its node applies,
/// loses its state in a crash, restores the node's last durable snapshot, and installs the snapshots that a
/// leader sends.
///
/// The commands are those of `propose` steps, not those of a client workload.
///
/// # Errors
///
/// If two copies differ after the same commands, or answer differently. If a machine cannot restore its own
/// snapshot, or has another state afterwards. If the run itself fails.
#[track_caller]
pub fn check_machine<M: StateMachine>(scenario: &Scenario) -> Result<(), TestCaseError> {
    let case = &TestCase::of(scenario);
    let PlannedRun { ref scenario, source, .. } = PlannedRun::of(scenario, case)?;
    let mut replicas = Replicas::<M>::of(scenario);
    let outcome = Run::unchecked(scenario).observer(&mut replicas).run().map_err(failed)?;

    // If the cluster fails, the state machine is not at fault: report the cluster's failure.
    if !outcome.verdict.as_expected() {
        return check(scenario);
    }

    let failure = Failure {
        scenario,
        case,
        limits: Limits::of(scenario),
        recordings: Default::default(),
        source,
        number: used_seeds::count_run(scenario.seed.0),
        folder: Path::new(FOLDER),
        caller: Location::caller(),
    };

    // If a disk lost synced data, the state machine is not at fault.
    let is_excused = outcome.voided.iter().any(|(property, _)| *property == Property::StateMachineSafety);
    let wrong = if is_excused { None } else { replicas.wrong };
    let Some(wrong) = wrong else {
        failure.check_nearby(&outcome, failure.number.expected()).map_err(failed)?;
        print_warnings(&failure, &outcome);
        return Ok(());
    };

    let (_, kept) = page::record(scenario, outcome.seed, failure.limits).map_err(failed)?;
    let outcome = Outcome { verdict: Verdict::Failed, violations: vec![wrong], ..outcome };
    let run = ExplainedRun::record(scenario, || Ok((outcome, kept))).map_err(failed)?;
    Err(failed(failure.write_whole_run(&run)))
}

/// A copy of the state machine at each node.
#[derive(Debug)]
struct Replicas<M> {
    /// The commands of the scenario's steps.
    texts: Vec<String>,
    copies: BTreeMap<ProcessId, Replica<M>>,
    /// The texts of proposed commands.
    commands: BTreeMap<Hash64, String>,
    /// The first node that applied each index.
    first: BTreeMap<u64, FirstApply<M>>,
    /// The snapshots by index.
    /// All snapshots of an index are equal, so it does not matter which node took one.
    snapshots: BTreeMap<u64, Vec<u8>>,
    wrong: Option<Violation>,
}

impl<M> Replicas<M> {
    fn of(scenario: &Scenario) -> Self {
        let mut texts = Vec::new();
        proposed(&scenario.steps, &mut texts);
        Self {
            texts,
            copies: BTreeMap::new(),
            commands: BTreeMap::new(),
            first: BTreeMap::new(),
            snapshots: BTreeMap::new(),
            wrong: None,
        }
    }
}

/// Returns whether a step of the scenario proposes this command.
/// Clients and the liveness check have commands too.
fn is_of_steps(texts: &[String], text: &str) -> bool {
    texts.iter().any(|proposed| match proposed.split_once("{round}") {
        Some((before, after)) => text.strip_prefix(before).is_some_and(|rest| rest.ends_with(after)),
        None => text == proposed,
    })
}

/// Collects the commands that these steps and their nested steps propose.
fn proposed(steps: &[Step], texts: &mut Vec<String>) {
    for step in steps {
        if let Step::Propose(propose) = step {
            texts.extend(propose.commands());
        }
        for steps in step.blocks() {
            proposed(steps, texts);
        }
    }
}

/// What the first node did when it applied an index.
#[derive(Debug)]
struct FirstApply<M> {
    node: ProcessId,
    command: Hash64,
    /// The state of its machine afterwards.
    machine: M,
    /// Its answer.
    answer: String,
}

#[derive(Debug)]
struct Replica<M> {
    machine: M,
    /// The node's own snapshots by index, as on its disk.
    kept: BTreeMap<u64, Vec<u8>>,
}

impl<M: StateMachine> Replica<M> {
    fn restore(&mut self, bytes: &[u8]) -> Result<(), String> {
        self.machine = M::restore(bytes)?;
        Ok(())
    }
}

impl<M: StateMachine> Observer<MessageFacts, Note> for Replicas<M> {
    fn interest(&self) -> Interest {
        Interest::of(&[RecordKind::Noted])
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        let Record::Noted { process, note } = record else { return };
        // Later differences follow from the first one.
        if self.wrong.is_none() {
            let message = self.noted(*process, note).err().map(|wrong| format!("at {}, {wrong}", stamp.at));
            self.wrong =
                message.map(|message| Violation::of(Facts::TestFailed { message }, stamp, Some(*process)));
        }
    }
}

impl<M: StateMachine> Replicas<M> {
    fn noted(&mut self, process: ProcessId, note: &Note) -> Result<(), String> {
        let copy = self
            .copies
            .entry(process)
            .or_insert_with(|| Replica { machine: M::default(), kept: BTreeMap::new() });

        match note {
            Note::Proposed { command, text } if is_of_steps(&self.texts, text) => {
                self.commands.insert(*command, text.to_string());
            }
            // The node starts.
            Note::Recovered { snapshot, .. } => {
                copy.machine = M::default();
                // A snapshot from before the run does not contain this machine's state.
                if let Some(facts) = snapshot
                    && let Some(bytes) = copy.kept.get(&facts.index).cloned()
                {
                    copy.restore(&bytes).map_err(|error| {
                        format!("{process} cannot restore its snapshot at index {}: {error}", facts.index)
                    })?;
                }
            }
            Note::Apply { index, command, .. } => {
                let Some(text) = self.commands.get(command) else { return Ok(()) };
                let said = copy.machine.apply(text);
                let first = self.first.entry(*index).or_insert_with(|| FirstApply {
                    node: process,
                    command: *command,
                    machine: copy.machine.clone(),
                    answer: said.clone(),
                });

                let FirstApply { node, machine, answer, .. } = &*first;
                if first.command != *command {
                    // The cluster is wrong, not the machine: oracles report it, or the scenario expects it.
                    return Ok(());
                }
                if said != *answer {
                    return Err(format!(
                        "{process} answers {said:?} to {text:?} (index {index}), and {node} answered \
                         {answer:?}"
                    ));
                }
                if copy.machine != *machine {
                    return Err(format!(
                        "after {text:?} (index {index}) {process} and {node} differ:\n  {process}: \
                         {:?}\n  {node}: {machine:?}",
                        copy.machine
                    ));
                }
            }
            Note::Snapshot(facts) => {
                let bytes = copy.machine.snapshot();
                let again = M::restore(&bytes).map_err(|error| {
                    format!(
                        "{process} cannot restore the snapshot that it took at index {}: {error}",
                        facts.index
                    )
                })?;
                if again != copy.machine {
                    return Err(format!(
                        "the snapshot that {process} took at index {} restores another state:\n  taken: \
                         {:?}\n  restored: {again:?}",
                        facts.index, copy.machine
                    ));
                }

                self.snapshots.insert(facts.index, bytes.clone());
                copy.kept.insert(facts.index, bytes);
            }
            Note::Installed(facts) => {
                let Some(bytes) = self.snapshots.get(&facts.index).cloned() else { return Ok(()) };
                copy.restore(&bytes).map_err(|error| {
                    format!(
                        "{process} cannot restore the snapshot at index {} that the leader sent: {error}",
                        facts.index
                    )
                })?;
                copy.kept.insert(facts.index, bytes);
            }
            _ => {}
        }
        Ok(())
    }
}
