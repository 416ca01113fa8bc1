//! Checks what the types of a scenario cannot express, and collects all findings.

mod built;
mod clients;
mod data;
mod ending;
mod flow;
mod initial;
mod members;
mod options;
mod predicates;
mod raft;
mod targets;

pub use built::{InvalidScenario, Validator};
pub use flow::STEPS_MAX;

use crate::document::{EVENTS_MAX, NODES_MAX, Scenario, nodes_message};
use crate::name::Name;
use crate::path::{Path, Segment};
use crate::raft::RaftOptions;
use crate::round::InRounds;
use core::fmt;
use seaworthy_text::diagnostics::nearest;
use sim_core::Span;
use std::collections::BTreeSet;

/// Something wrong in a scenario, and where.
#[derive(Clone, Debug)]
pub struct Finding {
    pub(crate) path: Path,
    /// Whether the key is wrong, not the value.
    pub(crate) at_key: bool,
    /// Whether the value refers to something that no other part of the scenario defines.
    pub(crate) is_undefined: bool,
    /// The first line says what is wrong; further lines are help.
    pub message: String,
}

impl Finding {
    /// Returns a finding about the value of a field of the scenario.
    pub(crate) fn of_field(field: &str, message: String) -> Self {
        Self { path: Path(vec![Segment::Key(field.to_owned())]), at_key: false, is_undefined: false, message }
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
    const fn name(&self) -> &Name {
        let (Self::Nodes(name) | Self::Moment(name)) = self;
        name
    }

    /// Returns what it stands for in a `repeat` of this many rounds.
    fn in_rounds(&self, times: u32) -> impl Iterator<Item = Self> {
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
    /// The number of clients of the workload.
    clients: u16,
    /// Whether there is a workload.
    has_workload: bool,
    /// Whether the nodes run the state machine of a Rust test.
    has_machine: bool,
    /// The options of each node at the beginning, if they are valid.
    pub(crate) options: Vec<RaftOptions>,
    /// The clients that make calls.
    callers: BTreeSet<Name>,
    path: Path,
    /// The number of rounds of the innermost `repeat` around here.
    times: Option<u32>,
    /// The names that are bound on every path to here.
    known: BTreeSet<Binding>,
    /// The same names in the order of their first binding, so that a branch can be undone.
    given: Vec<Binding>,
    /// The number of steps so far, with every repetition.
    step_count: u64,
    data: data::StoredData,
    findings: Vec<Finding>,
    /// The number of findings beyond [`SHOWN_MAX`].
    omitted: usize,
}

/// Returns the problems of `scenario`, and the number of further ones that are not reported.
pub(crate) fn check(scenario: &Scenario) -> (Vec<Finding>, usize) {
    let checker = Checker::after(scenario);
    (checker.findings, checker.omitted)
}

impl Checker {
    /// Returns a checker that has seen the whole scenario.
    fn after(scenario: &Scenario) -> Self {
        let mut checker = Self {
            nodes: scenario.nodes,
            clients: scenario.workload.as_ref().map_or(0, |workload| workload.clients),
            has_workload: scenario.workload.is_some(),
            has_machine: scenario.test_code.machine,
            callers: scenario.callers().into_iter().collect(),
            data: data::StoredData::new(scenario),
            ..Self::default()
        };
        checker.document(scenario);
        checker
    }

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
        let index = self.findings.len();
        self.wrong(message);
        if let Some(finding) = self.findings.get_mut(index) {
            finding.is_undefined = true;
        }
    }

    pub(crate) fn wrong_key(&mut self, message: impl Into<String>) {
        self.find(message.into(), true);
    }

    pub(crate) fn find(&mut self, message: String, at_key: bool) {
        if self.findings.len() < SHOWN_MAX {
            self.findings.push(Finding { path: self.path.clone(), at_key, is_undefined: false, message });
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

    pub(crate) fn document(&mut self, scenario: &Scenario) {
        self.under("name", |c| c.scenario_name(&scenario.name));
        self.under("shows", |c| c.line(&scenario.shows, 200));
        if let Some(why) = &scenario.builtin_only {
            self.under("builtin_only", |c| c.reason(why));
        }
        self.under("nodes", |c| {
            let nodes = scenario.nodes;
            c.wrong_if(nodes == 0 || nodes > NODES_MAX, || nodes_message(u64::from(nodes)));
        });

        self.beginning(scenario);
        self.options(scenario);
        self.under("retry_after", |c| c.some_time(scenario.retry_after));
        self.under("steps", |c| {
            c.room_for_callers();
            c.all_steps(&scenario.steps);
        });
        self.ending(scenario);

        if let Some(events) = scenario.events_max {
            let is_bound = (1..=EVENTS_MAX).contains(&events);
            self.under("events_max", |c| {
                c.wrong_if(!is_bound, || format!("a limit of {events} events: expected 1 to {EVENTS_MAX}"));
            });
        }

        if let Some(label) = &scenario.implementation {
            let is_word = |word: &str| {
                (1..=64).contains(&word.len())
                    && word.chars().all(|c| c.is_ascii_alphanumeric() || "._+-".contains(c))
            };
            self.under("implementation", |c| {
                c.wrong_if(!label.splitn(2, '@').all(is_word), || {
                    "not the name of a node: expected `name` or `name@version`, as `seaworthy nodes` lists \
                     them"
                        .to_owned()
                });
            });
        }

        if let Some(mutation) = &scenario.mutation {
            self.under("mutation", |c| {
                let is_name = !mutation.is_empty()
                    && mutation.len() <= 80
                    && mutation.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_');
                c.wrong_if(!is_name, || {
                    "not the name of an injected bug: expected lower-case letters, digits and `_`".to_owned()
                });
            });
        }
    }

    /// Checks the reason of `builtin_only`.
    pub(crate) fn reason(&mut self, why: &str) {
        self.wrong_if(why.trim().is_empty(), || {
            "no reason: expected why another correct Raft may differ".to_owned()
        });
        self.line(why, 200);
    }

    pub(crate) fn scenario_name(&mut self, name: &str) {
        let length = name.chars().count();
        let is_name = name.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_');
        if name.is_empty() {
            self.wrong("an empty name: expected lower-case letters, digits and `_`");
        } else if !is_name {
            self.wrong("not a name for a scenario: expected lower-case letters, digits and `_`");
        } else if length > 80 {
            self.wrong(format!("a name of {length} characters: expected at most 80"));
        }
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
