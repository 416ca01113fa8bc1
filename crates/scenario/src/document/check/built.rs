//! Checks scenarios that a program has built, as a whole or step by step.

use crate::document::{Scenario, callers};
use crate::name::Name;
use crate::path::Segment;
use crate::steps::Step;
use crate::steps::checker::{Checker, Finding};
use core::fmt;
use core::panic::Location;

/// The most problems that an error prints.
const PRINTED_MAX: usize = 8;

/// A scenario that was built in Rust, and would be refused as a file.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct InvalidScenario {
    /// The problems, each with the path of its field.
    pub problems: Vec<String>,
    /// The call that received the scenario or the step.
    pub caller: &'static Location<'static>,
}

impl fmt::Display for InvalidScenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: invalid scenario", self.caller)?;
        for line in self.problems.iter().take(PRINTED_MAX).flat_map(|problem| problem.lines()) {
            write!(f, "\n  {}", seaworthy_record::text::escaped(line))?;
        }
        match self.problems.len().saturating_sub(PRINTED_MAX) {
            0 => Ok(()),
            more => write!(f, "\n  and {more} more"),
        }
    }
}

impl fmt::Debug for InvalidScenario {
    /// Writes the same as `Display`, because `unwrap` prints this form.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl core::error::Error for InvalidScenario {}

/// Checks a scenario, and then each step that is appended to it.
pub struct Validator(Checker);

impl Validator {
    /// Checks a scenario, except for its name and its description, which no run depends on.
    #[track_caller]
    pub fn of(scenario: &Scenario) -> Result<Self, InvalidScenario> {
        let is_label = |finding: &Finding| match &finding.path.0[..] {
            [Segment::Key(field)] => field == "name" || field == "shows",
            _ => false,
        };
        let mut validator = Self(Checker::after(scenario));
        validator.0.findings.retain(|finding| !is_label(finding));
        validator.verdict().map(|()| validator)
    }

    /// Checks the next step.
    #[track_caller]
    pub fn step(&mut self, step: &Step) -> Result<(), InvalidScenario> {
        let steps = core::slice::from_ref(step);
        let mut names = Vec::new();
        callers(steps, &mut names);
        self.0.callers.extend(names);

        self.0.step(step);
        self.0.under("steps", |c| {
            c.room_for_callers();
            c.count_steps(steps);
        });
        self.verdict()
    }

    /// Adds a client that has made no call yet.
    #[track_caller]
    pub fn add_client(&mut self, name: &Name) -> Result<(), InvalidScenario> {
        self.0.callers.insert(name.clone());
        self.0.under("steps", Checker::room_for_callers);
        self.verdict()
    }

    #[track_caller]
    fn verdict(&mut self) -> Result<(), InvalidScenario> {
        let problems: Vec<String> = self.0.findings.drain(..).map(|finding| finding.to_string()).collect();
        if problems.is_empty() {
            Ok(())
        } else {
            Err(InvalidScenario { problems, caller: Location::caller() })
        }
    }
}

impl Scenario {
    /// Returns the scenario with a name and a description that a file may have.
    #[doc(hidden)]
    #[must_use]
    pub fn with_valid_labels(mut self) -> Self {
        let letter = |c: char| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '_' };
        self.name = if self.name.is_empty() {
            "test".into()
        } else {
            self.name.chars().take(80).map(letter).collect()
        };
        self.shows = self.shows.replace(char::is_control, " ").chars().take(200).collect();
        self
    }
}
