//! Executes lists of steps on a driver.
//!
//! Owns the state that only steps need. What each kind of step does is in `steps/`.

mod provoke;
pub(crate) mod schedule;
pub(crate) mod steps;

use crate::driver::{Driver, Halt};
use core::any::Any;
use seaworthy_record::record;
use seaworthy_scenario::Target;
use seaworthy_scenario::{If, Predicate, Step};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{ProcessId, Stamp};
use std::borrow::Cow;
use std::sync::Arc;

/// A step that has begun.
pub struct BegunStep {
    /// The last record before the step, and the time of the step.
    pub after: Stamp,
    /// Whether no other step contains it.
    pub is_outermost: bool,
    /// `None` for a step that only contains others.
    pub step: Option<Step>,
}

/// Executes steps.
pub struct Executor<'s> {
    /// The cluster on which the steps run.
    pub driver: Driver<'s>,
    /// The nodes whose state machines are held.
    pub held_applies: SmallSet<ProcessId>,
    /// The number of calls that steps requested, by client.
    pub(crate) calls_made: SmallMap<ProcessId, u64>,
    /// The result of the last `call` step that waited.
    pub last_call: Option<record::Outcome>,
    /// The number of commands that all `provoke` steps have proposed.
    pub(crate) provoked_commands: u64,
    /// The path of the `stop` step that has ended the run.
    pub(crate) stopped_at: Option<String>,
    /// Whether the next step is a `restart_with` that the nodes have started with already.
    pub(crate) has_begun_with_step: bool,
    /// The start of the run, which stays available to other runs while this one lasts.
    pub(crate) kept_start: Option<Arc<dyn Any + Send + Sync>>,
    /// The round of the innermost `repeat`, from 1; 0 outside.
    pub(crate) round: u32,
    /// The steps that have begun, if a search needs them to return to a moment of the run.
    pub begun: Option<Vec<BegunStep>>,
}

impl<'s> Executor<'s> {
    /// Creates an executor that has run no step.
    pub fn new(driver: Driver<'s>) -> Self {
        Self {
            driver,
            held_applies: SmallSet::default(),
            calls_made: SmallMap::default(),
            last_call: None,
            provoked_commands: 0,
            stopped_at: None,
            has_begun_with_step: false,
            kept_start: None,
            round: 0,
            begun: None,
        }
    }

    /// Starts the processes, and executes the steps of a scenario.
    pub fn start(&mut self, steps: &[Step]) -> Result<(), Halt> {
        self.start_cluster(steps)?;
        self.go_on_from_start(steps)
    }

    /// Starts the processes for these steps. Only the first one can have an effect on that.
    pub(crate) fn start_cluster(&mut self, steps: &[Step]) -> Result<(), Halt> {
        if let Some(step) = steps.first()
            && let Some(restart) = self.driver.kinds.cluster.restart_before_start(step)
        {
            self.begin_with(step, restart)?;
        }
        self.driver.start_cluster()
    }

    /// Executes the steps of a scenario on a cluster that has just started.
    pub(crate) fn go_on_from_start(&mut self, steps: &[Step]) -> Result<(), Halt> {
        self.driver.leave_start()?;
        self.all(steps, "steps")
    }

    /// Executes a list of steps.
    pub(crate) fn all(&mut self, steps: &[Step], list: impl Into<Cow<'static, str>>) -> Result<(), Halt> {
        let list = list.into();
        for (index, step) in steps.iter().enumerate() {
            self.step_at(list.clone(), index, step)?;
        }
        Ok(())
    }

    /// Executes the step at `index` of a list.
    pub fn step_at(&mut self, list: Cow<'static, str>, index: usize, step: &Step) -> Result<(), Halt> {
        self.as_step(list, index, |executor| {
            let numbered = executor.in_this_round(step);
            let step = numbered.as_ref().unwrap_or(step);
            executor.note_begun(step);
            executor.step_with_result(step)
        })
    }

    /// Runs `action` as the step at `index` of a list, and checks the run after it.
    pub fn as_step(
        &mut self,
        list: Cow<'static, str>,
        index: usize,
        action: impl FnOnce(&mut Self) -> Result<(), Halt>,
    ) -> Result<(), Halt> {
        self.driver.path.push(list, index);
        self.driver.step_begins()?;

        action(self)?;

        self.driver.step_ends()?;
        self.driver.check()?;
        self.driver.path.pop();
        Ok(())
    }

    /// Notes that a step begins, if the steps are wanted.
    fn note_begun(&mut self, step: &Step) {
        let after = self.driver.now();
        let is_outermost = self.driver.path.len() == 1;
        if let Some(begun) = &mut self.begun {
            begun.push(BegunStep {
                after,
                is_outermost,
                step: step.blocks().is_empty().then(|| step.clone()),
            });
        }
    }

    /// Returns the nodes that the target of a step means now.
    pub(crate) fn nodes(&mut self, step: &Step, target: &Target) -> Result<Vec<ProcessId>, Halt> {
        let mut draws = if target.is_random() { Some(self.driver.draws(step, target)) } else { None };
        let resolved = self.driver.evaluator().resolve(target, draws.as_mut());
        let nodes = resolved.map_err(|why| self.driver.impossible(format!("`{target}`: {why}")))?;

        if nodes.is_empty() {
            self.driver.result.add_effect(false);
        }
        Ok(nodes)
    }

    /// Returns the only node that the target of a step means now.
    pub(crate) fn one(&mut self, step: &Step, target: &Target) -> Result<ProcessId, Halt> {
        match self.nodes(step, target)?.as_slice() {
            [node] => Ok(*node),
            nodes => Err(self
                .driver
                .impossible(format!("{} nodes match `{target}` now, expected one", nodes.len()))),
        }
    }

    /// Returns the step with `{round}` replaced by the number of the round, if it contains that.
    fn in_this_round(&self, step: &Step) -> Option<Step> {
        const STILL_VALID: &str = "a text with a number in it is still a text";
        if self.round == 0 {
            return None;
        }
        match step {
            // Their inner steps get here one by one, and those of a `repeat` have rounds of their own.
            Step::Repeat(_) | Step::Choose(_) => None,
            Step::If(condition) => {
                let that =
                    Predicate::from_json(&self.numbered(&condition.that.to_json())?).expect(STILL_VALID);
                Some(Step::If(If { that, ..condition.clone() }))
            }
            step => Some(Step::from_json(&self.numbered(&step.to_json())?).expect(STILL_VALID)),
        }
    }

    /// Returns JSON with the number of the round, if it contains `{round}`.
    fn numbered(&self, json: &str) -> Option<String> {
        json.contains("{round}").then(|| json.replace("{round}", &self.round.to_string()))
    }

    pub(crate) fn repeat(&mut self, times: u32, steps: &[Step]) -> Result<(), Halt> {
        let outer = self.round;
        for round in 1..=times {
            self.round = round;
            self.all(steps, format!("repeat({round}).steps"))?;
        }
        self.round = outer;
        Ok(())
    }
}
