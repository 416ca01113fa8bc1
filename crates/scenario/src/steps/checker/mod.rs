//! The state of a check while it walks through a scenario: its position, the bound names, and the findings.
//!
//! This module has the checks that many values share. A check of one kind of value is next to that value.

mod clients;
mod data;
mod raft;
mod targets;
mod values;

pub(crate) use data::StoredData;

use crate::name::Name;
use crate::path::{Path, Segment};
use crate::raft::RaftOptions;
use crate::steps::round::InRounds;
use core::fmt;
use seaworthy_record::text::diagnostics::nearest;
use sim_core::Span;
use std::collections::BTreeSet;

/// Something wrong in a scenario, and where.
#[derive(Clone, Debug)]
pub struct Finding {
    pub(crate) path: Path,
    /// Whether the key is wrong, not the value.
    pub(crate) at_key: bool,
    /// What another part of the scenario lacks, if that is the cause.
    pub(crate) lack: Option<Lack>,
    /// The first line says what is wrong; further lines are help.
    pub message: String,
}

/// What a scenario must have for a value that is right in itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lack {
    /// A name, a client or a state machine.
    Definition,
    /// A higher number in `nodes`.
    Node,
}

impl Finding {
    /// Returns a finding about the value of a field of the scenario.
    pub(crate) fn of_field(field: &str, message: String) -> Self {
        Self { path: Path(vec![Segment::Key(field.to_owned())]), at_key: false, lack: None, message }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.path, self.message)
    }
}

/// The longest duration in a scenario: 100 days.
pub const SPAN_MAX: Span = Span::from_secs(100 * 24 * 60 * 60);

/// The most problems reported for one file. Each costs a walk through the file.
pub(crate) const SHOWN_MAX: usize = 100;

/// What a name stands for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Binding {
    Nodes(Name),
    Moment(Name),
}

impl Binding {
    pub(crate) const fn name(&self) -> &Name {
        let (Self::Nodes(name) | Self::Moment(name)) = self;
        name
    }

    /// Returns what it stands for in a `repeat` of this many rounds.
    pub(crate) fn in_rounds(&self, times: u32) -> impl Iterator<Item = Self> {
        self.name().in_rounds(times).map(if matches!(self, Self::Nodes(_)) {
            Self::Nodes
        } else {
            Self::Moment
        })
    }
}

/// The state of the check at one position in the scenario.
#[derive(Default)]
pub(crate) struct Checker {
    pub(crate) nodes: u16,
    /// Whether the scenario names its initial members.
    pub(crate) has_members: bool,
    /// The role of each node, if the scenario names them.
    pub(crate) roles: Vec<Name>,
    /// The number of clients of the workload.
    pub(crate) clients: u16,
    /// Whether there is a workload.
    pub(crate) has_workload: bool,
    /// Whether the nodes run the state machine of a Rust test.
    pub(crate) has_machine: bool,
    /// The options of each node at the beginning, if they are valid.
    pub(crate) options: Vec<RaftOptions>,
    /// The clients that make calls.
    pub(crate) callers: BTreeSet<Name>,
    pub(crate) path: Path,
    /// The number of rounds of the innermost `repeat` around here.
    pub(crate) times: Option<u32>,
    /// The names that are bound on every path to here.
    pub(crate) known: BTreeSet<Binding>,
    /// The same names in the order of their first binding, so that a branch can be undone.
    pub(crate) given: Vec<Binding>,
    /// The number of steps so far, with every repetition.
    pub(crate) step_count: u64,
    pub(crate) data: StoredData,
    pub(crate) findings: Vec<Finding>,
    /// The number of findings beyond [`SHOWN_MAX`].
    pub(crate) omitted: usize,
}

impl Checker {
    /// Checks what stands under `key`.
    pub(crate) fn under(&mut self, key: &str, check: impl FnOnce(&mut Self)) {
        self.path.0.push(Segment::Key(key.to_owned()));
        check(self);
        self.path.0.pop();
    }

    /// Checks each element of a list.
    pub(crate) fn each<T>(&mut self, items: &[T], mut check: impl FnMut(&mut Self, &T)) {
        for (index, item) in items.iter().enumerate() {
            self.path.0.push(Segment::Index(index));
            check(self, item);
            self.path.0.pop();
        }
    }

    pub(crate) fn wrong(&mut self, message: impl Into<String>) {
        self.find(message.into(), false);
    }

    pub(crate) fn wrong_if(&mut self, wrong: bool, message: impl FnOnce() -> String) {
        if wrong {
            self.wrong(message());
        }
    }

    /// Reports a reference to something that no other part of the scenario defines.
    pub(crate) fn undefined(&mut self, message: impl Into<String>) {
        self.lacks(Lack::Definition, message.into());
    }

    fn lacks(&mut self, lack: Lack, message: String) {
        let index = self.findings.len();
        self.wrong(message);
        if let Some(finding) = self.findings.get_mut(index) {
            finding.lack = Some(lack);
        }
    }

    pub(crate) fn wrong_key(&mut self, message: impl Into<String>) {
        self.find(message.into(), true);
    }

    pub(crate) fn find(&mut self, message: String, at_key: bool) {
        if self.findings.len() < SHOWN_MAX {
            self.findings.push(Finding { path: self.path.clone(), at_key, lack: None, message });
        } else {
            self.omitted += 1;
        }
    }

    /// Returns the number of findings so far, reported or not.
    pub(crate) fn found(&self) -> usize {
        self.findings.len() + self.omitted
    }

    /// Returns the known name nearest to `word`, if it will be reported.
    pub(crate) fn nearest<'a>(
        &'a self,
        word: &str,
        candidates: impl IntoIterator<Item = &'a str>,
    ) -> Option<&'a str> {
        if self.findings.len() < SHOWN_MAX { nearest(word, candidates) } else { None }
    }

    pub(crate) fn give(&mut self, known: Binding) {
        if self.known.insert(known.clone()) {
            self.given.push(known);
        }
    }

    pub(crate) fn give_nodes(&mut self, name: &Name) {
        self.give(Binding::Nodes(name.clone()));
    }

    pub(crate) fn give_moment(&mut self, name: &Name) {
        self.give(Binding::Moment(name.clone()));
    }

    /// Returns whether the value being checked stands directly under `key`.
    pub(crate) fn is_under(&self, key: &str) -> bool {
        matches!(self.path.0.last(), Some(Segment::Key(last)) if last == key)
    }

    pub(crate) fn names_nodes(&self, name: &Name) -> bool {
        self.knows(&Binding::Nodes(name.clone()))
    }

    pub(crate) fn names_moment(&self, name: &Name) -> bool {
        self.knows(&Binding::Moment(name.clone()))
    }

    /// Returns whether a name is bound here in every round.
    fn knows(&self, known: &Binding) -> bool {
        self.known.contains(known)
            || self.times.is_some_and(|times| known.in_rounds(times).all(|one| self.known.contains(&one)))
    }

    /// Returns whether a `call` names this client in every round.
    fn is_caller(&self, name: &Name) -> bool {
        match self.times {
            Some(times) => name.in_rounds(times).all(|one| self.callers.contains(&one)),
            None => self.callers.contains(name),
        }
    }

    /// Checks the reason of `builtin_only`.
    pub(crate) fn reason(&mut self, why: &str) {
        self.wrong_if(why.trim().is_empty(), || {
            "no reason: expected why another correct Raft may differ".to_owned()
        });
        self.line(why, 200);
    }

    pub(crate) fn line(&mut self, text: &str, most: usize) {
        let length = text.chars().count();
        self.wrong_if(length > most, || format!("{length} characters: expected at most {most}"));
        self.wrong_if(text.contains(char::is_control), || {
            "more than one line: expected a single line".to_owned()
        });
    }

    /// Checks a duration that must not be zero.
    pub(crate) fn time(&mut self, span: Span) {
        self.wrong_if(span == Span::ZERO, || "a duration of 0: expected more than 0".to_owned());
        self.longest(span);
    }

    pub(crate) fn some_time(&mut self, span: Option<Span>) {
        if let Some(span) = span {
            self.time(span);
        }
    }

    pub(crate) fn longest(&mut self, span: Span) {
        self.wrong_if(span > SPAN_MAX, || format!("{span} is too long: expected at most {SPAN_MAX}"));
    }

    /// Checks that a whole number is between `least` and the value of another field.
    pub(crate) fn up_to_field(&mut self, number: u64, least: u64, field: &str, value: u64) {
        self.wrong_if(number < least || number > value, || {
            format!("{number} is out of range: expected {least} to {value}, the value of `{field}`")
        });
    }

    /// Checks that a whole number is between two bounds.
    pub(crate) fn between(&mut self, number: u64, least: u64, most: u64) {
        self.wrong_if(number < least || number > most, || {
            format!("{number} is out of range: expected {least} to {most}")
        });
    }
}
