//! Notes what the replicas do in one run, to explain its failure in the terms of the state machine.
//!
//! A panic leaves no replicas to ask, so the journal belongs to the running test. It is on only in
//! [`Journal::of`], and no run reads it.

use super::fields::differences;
use super::history::{Entry, History, Log};
use super::texts::shown;
use crate::testing::RunningTest;
use crate::testing::machine::{ApplyContext, Machine};
use core::fmt::Debug;
use seaworthy_record::text::short;
use seaworthy_runner::adapter::AppliedAt;
use sim_core::ProcessId;
use sim_core::small_map::SmallMap;
use std::collections::BTreeMap;

/// A replica before an action.
#[derive(Clone, Copy)]
pub(super) struct State<'a> {
    pub(super) machine: &'a dyn Debug,
    pub(super) history: History,
}

/// Something that a replica did.
#[derive(Clone)]
struct Action {
    node: ProcessId,
    /// The entries of the replica afterwards.
    history: History,
    kind: Kind,
    text: String,
    answer: Option<String>,
}

#[derive(Clone, Copy)]
enum Kind {
    /// The entry at this index follows this sequence.
    Entry(u64, History),
    Query,
    Restore,
    /// Taking a snapshot, which is listed only if it fails.
    Snapshot,
}

impl Action {
    fn line(&self) -> String {
        let answer = self.answer.as_ref().map(|answer| format!(" -> {answer}")).unwrap_or_default();
        match self.kind {
            Kind::Entry(index, _) => format!("  index {index}: {}{answer}", self.text),
            Kind::Query | Kind::Restore | Kind::Snapshot => format!("  then {}{answer}", self.text),
        }
    }
}

/// What the replicas did up to their first failure.
#[derive(Default)]
pub(in crate::testing) struct Journal {
    entries: Log<Action>,
    /// The other actions that follow each sequence.
    others: BTreeMap<History, Vec<Action>>,
    /// The sequence to list: that of the failure, or else the one that has grown last.
    shown: History,
    /// The action that is running or has failed, and the state of its replica before it.
    current: Option<(Action, Option<String>)>,
    /// The client of each session, by the number that it has in all reports.
    clients: SmallMap<u64, u16>,
    differences: Vec<String>,
    has_failed: bool,
}

impl Journal {
    /// Returns the result and the journal of a run.
    pub(in crate::testing) fn of<T>(run: impl FnOnce() -> T) -> (T, Self) {
        RunningTest::with(|test| test.journal.set(Some(Self::default())));
        let result = run();
        (result, RunningTest::with(|test| test.journal.take()).unwrap_or_default())
    }

    /// Returns whether the machine or its model has broken a rule, or panicked.
    pub(in crate::testing) const fn has_failed(&self) -> bool {
        self.has_failed
    }

    pub(in crate::testing) fn has_restores(&self) -> bool {
        self.others.values().flatten().any(|action| matches!(action.kind, Kind::Restore))
    }

    /// Returns a line for each of the first fields that differ.
    pub(in crate::testing) fn differences(&self) -> &[String] {
        &self.differences
    }

    /// Returns a line with the state in which a replica began its last action.
    pub(in crate::testing) fn state_before(&self) -> Option<String> {
        let (action, state) = self.current.as_ref()?;
        Some(format!("  the state of node {} before: {}", action.node, state.as_ref()?))
    }

    /// Returns what the replicas did, under a heading. Leaves out all but the last `lines_max` lines.
    pub(in crate::testing) fn commands(&self, lines_max: usize) -> Vec<String> {
        let others = |history| self.others.get(&history).into_iter().flatten().map(Action::line);
        let mut lines = Vec::from_iter(others(History::default()));
        for (history, entry) in self.entries.of(self.shown) {
            lines.push(entry.line());
            lines.extend(others(history));
        }

        if lines.is_empty() {
            return lines;
        }
        if lines.len() > lines_max {
            let count = lines.len() + 1 - lines_max;
            lines.splice(..count, [format!("  ({count} earlier lines; the report has all calls)")]);
        }
        lines.insert(0, "the commands in log order:".to_string());
        lines
    }

    /// Lists the current action, in place of the same one on another replica.
    fn end_action(&mut self) {
        let Some((action, _)) = self.current.clone() else { return };
        let history = action.history;
        let is_new = history != History::default() && self.entries.backwards(history).next().is_none();
        if is_new || self.has_failed {
            self.shown = history;
        }

        let others = self.others.entry(history).or_default();
        match action.kind {
            Kind::Entry(_, before) => {
                // What the other replicas did after a failed entry has not led to the failure.
                if self.has_failed {
                    others.clear();
                }
                self.entries.set(before, history, action);
            }
            Kind::Snapshot if !self.has_failed => {}
            Kind::Query | Kind::Restore | Kind::Snapshot => {
                others.retain(|other| other.text != action.text);
                others.push(action);
            }
        }
    }

    fn begin(
        &mut self,
        at: AppliedAt,
        replica: Option<State<'_>>,
        history: History,
        kind: Kind,
        text: String,
    ) {
        let action = Action { node: at.node, history, kind, text, answer: None };
        self.current = Some((action, replica.map(|replica| shown(replica.machine))));
    }
}

fn write(note: impl FnOnce(&mut Journal)) {
    let Some(mut journal) = RunningTest::with(|test| test.journal.take()) else { return };
    if !journal.has_failed {
        note(&mut journal);
    }
    RunningTest::with(|test| test.journal.set(Some(journal)));
}

/// Lasts while the user's code runs, and notes its panic.
#[must_use]
pub(super) struct Running {
    /// A test that has panicked repeats its run for the report.
    was_panicking: bool,
}

impl Running {
    fn new(note: impl FnOnce(&mut Journal)) -> Self {
        write(note);
        Self { was_panicking: std::thread::panicking() }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if std::thread::panicking() && !self.was_panicking {
            fail();
        }
        write(Journal::end_action);
    }
}

/// Notes which client has a session.
pub(super) fn session(session: u64, client: u16) {
    write(|journal| {
        journal.clients.insert(session, client);
    });
}

pub(super) fn command<M: Machine>(
    at: AppliedAt,
    replica: State<'_>,
    entry: &Entry,
    command: &M::Command,
) -> Running {
    Running::new(|journal| {
        let ApplyContext { client: session, sequence, .. } = entry.context;
        let mut text = shown(command);
        if M::FILTERS_RETRIES {
            let retry = if entry.is_retry { ", a retry" } else { "" };
            let client = journal.clients.get(&session).map(|client| format!("client {client}, "));
            text +=
                &format!(" ({}session {session}, sequence {sequence}{retry})", client.unwrap_or_default());
        }

        let before = replica.history;
        journal.begin(at, Some(replica), before.then(entry), Kind::Entry(at.index, before), text);
    })
}

pub(super) fn query(at: AppliedAt, replica: State<'_>, query: &dyn Debug) -> Running {
    Running::new(|journal| journal.begin(at, Some(replica), replica.history, Kind::Query, shown(query)))
}

/// Notes the answer to the current command or query.
pub(super) fn answer(answer: &dyn Debug) {
    write(|journal| {
        if let Some((action, _)) = &mut journal.current {
            action.answer = Some(short(&shown(answer)).to_string());
        }
    });
}

pub(super) fn snapshot(at: AppliedAt, replica: State<'_>) -> Running {
    Running::new(|journal| {
        let text = format!("node {} takes a snapshot", at.node);
        journal.begin(at, Some(replica), replica.history, Kind::Snapshot, text);
    })
}

/// Notes that a node reads the snapshot of a sequence, into its `live` replica or at its start.
pub(super) fn restore(at: AppliedAt, live: Option<State<'_>>, history: History) -> Running {
    Running::new(|journal| {
        let last = live.and_then(|replica| journal.entries.backwards(replica.history).next());
        let what = match last.map(|(_, entry)| entry.kind) {
            _ if live.is_none() => "restarts from a snapshot".to_string(),
            Some(Kind::Entry(index, _)) => format!("installs a snapshot over its state of index {index}"),
            _ => "installs a snapshot over its initial state".to_string(),
        };
        journal.begin(at, live, history, Kind::Restore, format!("node {} {what}", at.node));
    })
}

/// Notes the fields in which two named values differ, unless such fields are known.
pub(super) fn contrast([(one_name, one), (other_name, other)]: [(&str, &dyn Debug); 2]) {
    write(|journal| {
        if !journal.differences.is_empty() {
            return;
        }

        let [one, other] = [one, other].map(|value| format!("{value:?}"));
        for difference in differences(&one, &other) {
            let kind = if difference.path.starts_with('[') { "element" } else { "field" };
            let [one, other] = difference.values.map(|value| short(value.unwrap_or("missing")));
            let path = difference.path;
            let line = format!("  the {kind} `{path}` differs: {one} ({one_name}), {other} ({other_name})");
            journal.differences.push(line);
        }
    });
}

/// Ends the journal at the first failure of the machine.
pub(super) fn fail() {
    write(|journal| {
        journal.has_failed = true;
        journal.end_action();
    });
}
