//! Notes what the replicas do in one run, to explain its failure in the terms of the state machine.
//!
//! A panic leaves no replicas to ask, so the journal belongs to the thread. It is on only in
//! [`Journal::of`], and no run reads it.

use super::fields::differences;
use super::history::{Commands, History};
use super::texts::{Query, shown};
use crate::adapter::AppliedAt;
use crate::text::short;
use core::cell::Cell;
use core::fmt::Debug;
use sim_core::ProcessId;
use std::collections::{BTreeMap, BTreeSet};

thread_local! {
    static CURRENT: Cell<Option<Journal>> = const { Cell::new(None) };
}

/// What the replicas did up to their first failure.
pub(in crate::testing) struct Journal {
    /// The index and the text of each command.
    commands: Commands<(u64, String)>,
    answers: BTreeMap<History, String>,
    /// The nodes that have restored a snapshot of each sequence.
    restores: BTreeMap<History, BTreeSet<ProcessId>>,
    /// The commands of the replica that ran last, and what it did after them.
    last: (History, Option<String>),
    differences: Vec<String>,
    has_failed: bool,
}

impl Journal {
    /// Returns the result and the journal of a run.
    pub(in crate::testing) fn of<T>(run: impl FnOnce() -> T) -> (T, Self) {
        CURRENT.set(Some(Self::new()));
        let result = run();
        (result, CURRENT.take().unwrap_or_else(Self::new))
    }

    const fn new() -> Self {
        Self {
            commands: Commands::new(),
            answers: BTreeMap::new(),
            restores: BTreeMap::new(),
            last: (History { length: 0, hash: 0 }, None),
            differences: Vec::new(),
            has_failed: false,
        }
    }

    /// Returns whether the machine or its model has broken a rule, or panicked.
    pub(in crate::testing) const fn has_failed(&self) -> bool {
        self.has_failed
    }

    pub(in crate::testing) fn has_restores(&self) -> bool {
        !self.restores.is_empty()
    }

    /// Returns a line for each of the first fields that differ.
    pub(in crate::testing) fn differences(&self) -> &[String] {
        &self.differences
    }

    /// Returns what the last replica did, under a heading. Leaves out all but the last `lines_max` lines.
    pub(in crate::testing) fn commands(&self, lines_max: usize) -> Vec<String> {
        let (history, last_action) = &self.last;
        let mut lines = Vec::new();
        for (after, (index, command)) in self.commands.of(*history) {
            let answer = self.answers.get(&after).map(|answer| format!(" -> {answer}"));
            lines.push(format!("  index {index}: {command}{}", answer.unwrap_or_default()));
            lines.extend(self.restores.get(&after).map(restore_line));
        }
        lines.extend(last_action.iter().map(|action| format!("  then {action}")));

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
}

fn restore_line(nodes: &BTreeSet<ProcessId>) -> String {
    let numbers: Vec<String> = nodes.iter().map(ToString::to_string).collect();
    let subject = if numbers.len() == 1 { "node" } else { "nodes" };
    format!("  then a snapshot is restored on {subject} {}", numbers.join(", "))
}

fn write(note: impl FnOnce(&mut Journal)) {
    let Some(mut journal) = CURRENT.take() else { return };
    if !journal.has_failed {
        note(&mut journal);
    }
    CURRENT.set(Some(journal));
}

/// Lasts while the user's code runs, and notes its panic.
#[must_use]
pub(super) struct Running;

impl Drop for Running {
    fn drop(&mut self) {
        if std::thread::panicking() {
            fail();
        }
    }
}

/// Notes a command that leads from the sequence `before` to `after`.
pub(super) fn command(at: AppliedAt, before: History, after: History, command: &dyn Debug) -> Running {
    write(|journal| {
        journal.commands.add(before, after, || (at.index, shown(command)));
        journal.last = (after, None);
    });
    Running
}

/// Notes the answer to the last command of a sequence.
pub(super) fn answer(history: History, answer: &dyn Debug) {
    write(|journal| {
        journal.answers.entry(history).or_insert_with(|| short(&shown(answer)).to_string());
    });
}

pub(super) fn query(history: History, query: &dyn Debug) -> Running {
    write(|journal| journal.last = (history, Some(shown(&Query(query)))));
    Running
}

pub(super) fn snapshot(history: History) -> Running {
    write(|journal| journal.last = (history, None));
    Running
}

pub(super) fn restore(at: AppliedAt, history: History) -> Running {
    write(|journal| {
        journal.restores.entry(history).or_default().insert(at.node);
        journal.last = (history, None);
    });
    Running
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
    write(|journal| journal.has_failed = true);
}
