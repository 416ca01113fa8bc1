//! The targeted search, which injects single faults into a server. Knows no particular server, and makes no
//! runs itself.
//!
//! An *injection point* is something that a server does: a file operation at one site, a log line, an
//! assertion, or a stage of an election, a catch-up or an operation. A *trial* repeats the steps of a passing
//! run, its *parent*, up to an injection point. It injects one fault there, and lets the cluster recover. The
//! parent is a random run, another trial, or a *discovery run*, which causes one kind of work in a quiet
//! cluster. An *overlap* is a trial that holds the work of a discovery run, and runs other work meanwhile.
//!
//! The scenario of a trial depends only on its seed, its name and the node.
//!
//! | module | job |
//! |---|---|
//! | `discovery.rs`, `actions.rs`, `script.rs` | the steps of discovery runs and of faults |
//! | `overlaps/` | the pieces of work, and the steps of an overlap |
//! | `text.rs` | a trial as one word, for replay lines and results; and as a sentence |
//! | `survey/` | finds the injection points in the records of a run |
//! | `crashes.rs` | finds the file operation at which a node has crashed |
//! | `templates.rs` | learns which words of log lines vary |
//! | `points/` | what is known about each injection point, and about each piece of work |
//! | `planner/` | chooses the next trials |
//! | `reach.rs` | says what was not tried |

mod actions;
mod crashes;
mod discovery;
mod overlaps;
mod planner;
mod points;
mod reach;
mod script;
mod survey;
mod templates;
#[cfg(test)]
mod tests;
mod text;

pub use crashes::LastOperations;
pub use planner::{NextTrial, Share, TrialContext, TrialPlanner};
pub use points::InjectionPoints;
pub use reach::Reach;
pub use survey::ObservedRun;

use crate::servers::ending;
use crate::within_model;
use actions::Action;
use core::fmt;
use discovery::{Discovery, Phase};
use script::Script;
use seaworthy_node::Declaration;
use seaworthy_scenario::{End, FileSite, Origin, Scenario};
use serde::{Deserialize, Serialize};
use sim_core::Span;

/// The number of random runs before each series of trials. In a campaign they have one start, and their chunk
/// is the unit of work for threads, shards and results. Server runs are slow, so a larger chunk would delay
/// the first trials. A smaller one would leave too little budget for a group of trials.
pub const RUNS_PER_CHUNK: u8 = 4;

/// The most faults that one trial injects. Later faults hit the recovery from earlier ones, but each makes
/// the trial longer.
const INJECTIONS_MAX: usize = 3;

/// All that turns the scenario of a seed into that of a trial. The default changes nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Trial {
    /// What replaces the random steps, if anything does.
    discovery: Option<Discovery>,
    /// Each one replaces the end of the steps so far.
    injections: Vec<Injection>,
    /// Whether its liveness check begins with bare quorums, whatever that of its parent does.
    has_quorum_end: bool,
    /// Whether it gets the brief liveness check.
    has_brief_end: bool,
    /// The number of events after which it ends without a verdict.
    events_max: Option<u64>,
}

/// One fault at one injection point.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Injection {
    action: Action,
    /// How often the action was tried at this injection point before. Each time, it draws its details again.
    round: u64,
    place: Place,
}

/// The position of an injection point in a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
struct Place {
    /// The number of steps before it.
    step: usize,
    /// How much of the next step, a sleep, comes before it too.
    offset: Span,
    node: u16,
    /// For a file operation: its site, and which visit it is from there on, counted from 1.
    visit: Option<(FileSite, u64)>,
}

impl Place {
    /// Returns the index of the first step of a fault here.
    fn fault_step(&self) -> usize {
        self.step + usize::from(self.offset > Span::ZERO)
    }
}

/// Why a trial has no scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TrialError {
    /// Its text is not that of a trial.
    Malformed,
    /// It was made for another seed or node.
    DoesNotFit,
}

impl fmt::Display for TrialError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Malformed => "this is not a trial: copy the whole word from its replay line",
            Self::DoesNotFit => {
                "the trial does not fit this seed and node: it needs the same server configuration, client \
                 and Seaworthy version as the search that printed it"
            }
        })
    }
}

impl core::error::Error for TrialError {}

impl Trial {
    /// Returns the scenario of the trial, given the one that was `drawn` from its seed for a node.
    ///
    /// # Errors
    ///
    /// If the trial was made for another scenario or node.
    pub fn scenario(&self, drawn: Scenario, node: &Declaration) -> Result<Scenario, TrialError> {
        let server = node.server().ok_or(TrialError::DoesNotFit)?;
        let mut script = Script::new(within_model(drawn), server);
        if let Some(discovery) = self.discovery {
            discovery.write(&mut script)?;
        }

        let callers = script.scenario.callers();
        for injection in &self.injections {
            script.injection = injection.to_string();
            injection.write(&mut script)?;
        }
        // Without the client of a chain, the run would differ from that of its parent from the start.
        if script.scenario.callers() != callers {
            return Err(TrialError::DoesNotFit);
        }

        script.scenario.end = End::Live(ending(self.has_quorum_end, self.has_brief_end));
        script.scenario.events_max = script.scenario.events_max.into_iter().chain(self.events_max).min();
        script.scenario.origin = Origin::Trial(self.to_string()).into();
        script.scenario.check().map_err(|_| TrialError::DoesNotFit)?;
        Ok(script.scenario)
    }

    /// Returns the trial that has made a scenario, if any.
    #[must_use]
    pub fn of_scenario(scenario: &Scenario) -> Option<Self> {
        let Origin::Trial(word) = &*scenario.origin else { return None };
        word.parse().ok()
    }

    /// Returns the number of its steps before its last fault. Its parent has made the same run until then.
    #[must_use]
    pub fn shared_steps(&self) -> usize {
        self.injections.last().map_or(0, |injection| injection.place.fault_step())
    }

    /// Returns the indexes of the steps that arm its faults at file operations. Its other faults act at once.
    #[must_use]
    pub fn arming_steps(&self) -> Vec<usize> {
        self.injections
            .iter()
            .filter(|injection| injection.place.visit.is_some())
            .map(|injection| injection.place.fault_step())
            .collect()
    }

    /// Returns the phases of its scenario, if it is a discovery run without a fault.
    fn phases(&self, scenario: &Scenario, node: &Declaration) -> Vec<Phase> {
        let (Some(discovery), [], Some(server)) = (self.discovery, &self.injections[..], node.server())
        else {
            return Vec::new();
        };
        discovery.write(&mut Script::new(scenario.clone(), server)).unwrap_or_default()
    }

    fn with(&self, injection: Injection) -> Self {
        let mut child = self.clone();
        child.injections.push(injection);
        child
    }
}
