//! A debugger for recorded runs: it steps in both directions, inspects nodes, links and disks, and tries
//! what-if changes.
//!
//! Owns a session: its runs, the current event of each, and the breakpoints. It takes commands as lines of
//! text and answers with text. Equal input must give equal output. Only [`session`] knows a terminal, and
//! `gdb/launch.rs`, which lends it to gdb.
//!
//! Each scenario runs once, and its records are kept ([`Recording`]). The state of the nodes follows from the
//! records. Records do not show everything, such as the event queue: for that the scenario runs again up to
//! the event. Such a replay also exports the logs, files and traffic of servers, with a report (`export/`).

mod branch;
mod causes;
mod cell;
mod commands;
mod edit;
#[cfg(feature = "export")]
mod export;
mod files;
mod find;
#[cfg(all(feature = "gdb", target_os = "linux"))]
mod gdb;
mod help;
mod inspect;
mod lists;
mod messages;
mod parse;
mod perspective;
mod recording;
mod render;
pub mod session;
mod snapshots;
#[cfg(test)]
mod tests;
mod what_if;

pub use branch::{Branch, FirstDifference};
pub use find::{Direction, Goal};
pub use help::{COMMANDS, STEPS};
pub use recording::{NodeStates, RECORDS_MAX, Recording};
pub use render::Renderer;

use recording::Part;
use seaworthy_record::text::escaped;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::{Predicate, Scenario};
use sim_core::small_map::SmallMap;
use snapshots::Snapshots;

/// The result of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The answer. Every line ends with a line break.
    Told(String),
    /// The command failed: what was found, and what was expected.
    Refused(String),
    /// The caller should write this text to this file.
    Save {
        /// The path of the file.
        path: String,
        /// The content of the file.
        text: String,
    },
    /// The session is over.
    Quit,
}

/// A run of the session.
struct Run {
    /// The what-if change; empty for the first run.
    what: String,
    recording: Recording,
    snapshots: Snapshots,
    /// The current event.
    at: usize,
}

/// A condition at which `continue` stops.
struct Breakpoint {
    number: usize,
    text: String,
    predicate: Predicate,
    /// For each run, the events at which the condition becomes true.
    moments: SmallMap<usize, Vec<usize>>,
}

/// A debugger session.
pub struct Debugger {
    runs: Vec<Run>,
    now: usize,
    breakpoints: Vec<Breakpoint>,
    breakpoints_ever: usize,
    renderer: Renderer,
}

impl Debugger {
    /// Runs a scenario and starts at its first event.
    ///
    /// # Errors
    ///
    /// When the scenario names a node or an injected bug that this build does not have.
    pub fn new(
        scenario: Scenario,
        seed: u64,
        limits: Limits,
        renderer: Renderer,
    ) -> Result<Self, Unavailable> {
        Ok(Self::of_recording(Recording::of(scenario, seed, limits)?, renderer))
    }

    /// Does the same as [`Self::new`], but also opens a run without a verdict. Such a session supports only
    /// `goto` with a record, and [`Self::export`].
    pub fn for_export(
        scenario: Scenario,
        seed: u64,
        limits: Limits,
        renderer: Renderer,
    ) -> Result<Self, Unavailable> {
        let recording = Recording::part_of(scenario, seed, limits, Part::Last, RECORDS_MAX)?;
        Ok(Self::of_recording(recording, renderer))
    }

    fn of_recording(recording: Recording, renderer: Renderer) -> Self {
        let run = Run { what: String::new(), recording, snapshots: Snapshots::default(), at: 0 };
        Self { runs: vec![run], now: 0, breakpoints: Vec::new(), breakpoints_ever: 0, renderer }
    }

    /// Returns the text to show before the first command.
    #[must_use]
    pub fn greeting(&self) -> String {
        let Run { recording, .. } = &self.runs[0];
        let mut out = format!(
            "{}  {}\n",
            escaped(&seaworthy_failure::report::title(&recording.scenario)),
            self.summary(0)
        );
        if let Some(left_out) = recording.left_out() {
            out.push_str(&format!("{left_out}; `goto` a record or a time to see them\n"));
        }
        for line in perspective::of(&recording.picture(recording.last())).introduction(recording) {
            out.push_str(&format!("{line}\n"));
        }

        if recording.outcome.violation().is_some() {
            out.push_str("`continue` goes to the violation, ");
        }
        out.push_str("`help` lists the commands\n\n");
        self.renderer.spelled(out + &self.shown())
    }

    /// Returns the current run and event.
    #[must_use]
    pub fn place(&self) -> (&Recording, usize) {
        let Run { recording, at, .. } = self.run();
        (recording, *at)
    }

    fn run(&self) -> &Run {
        &self.runs[self.now]
    }

    /// Shows the current event.
    fn shown(&self) -> String {
        let (recording, at) = self.place();
        let name = if self.now == 0 { String::new() } else { format!(", run {}", self.now) };
        self.renderer.event(recording, at, &name)
    }
}
