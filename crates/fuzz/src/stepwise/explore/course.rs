//! The moments of a run, and for each of them a scenario that ends there.

use super::danger::{Danger, Dangers};
use crate::stepwise::never;
use seaworthy_node::Declaration;
use seaworthy_record::violation::Violation;
use seaworthy_runner::internals::{BegunStep, Driver, Executor, Halt, key_numbers};
use seaworthy_runner::{DynObserver, Limits, Unavailable, build};
use seaworthy_scenario::{
    Call, End, Expect, Predicate, Provoke, Read, ReadAnswer, Scenario, Seed, Sleep, Step, Target,
};
use sim_core::order::sort;
use sim_core::{ProcessId, RandomStream, Span, Stamp, VirtualTime};
use std::borrow::Cow;
use std::collections::BTreeMap;

/// A moment of a run from which a search can start.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Start {
    /// The step that is next or in progress, as an index into the steps that have begun.
    step_index: usize,
    /// The time.
    pub at: VirtualTime,
    /// What the moment is, in words.
    pub what: String,
}

/// What happened during the steps of a run. The liveness check has no moments, because no step can follow it.
pub struct Course<'s> {
    pub(super) scenario: &'s Scenario,
    seed: u64,
    /// Never empty. If all steps were done, the last one stands for their end.
    begun: Vec<BegunStep>,
    ended: VirtualTime,
    dangers: Dangers,
    /// The violation that the steps themselves lead to.
    pub violation: Option<Violation>,
}

/// Returns the error for a node with its own timers or threads.
fn cannot_explore(node: &Declaration) -> Unavailable {
    let reason = if node.abilities().can_stall {
        let kind = if node.server().is_some() { "a server" } else { "a Go program" };
        format!("is {kind}: `explore` cannot hold its timers, or try each order of its threads")
    } else {
        "runs its own timers: `explore` cannot hold them".to_string()
    };
    let message = format!("{} {reason}\n`fuzz` varies them at random", node.name());
    Unavailable { name: node.label(), message }
}

impl<'s> Course<'s> {
    /// Runs the steps of a scenario.
    ///
    /// # Errors
    ///
    /// If the scenario names a node or an injected bug that this build does not have, or a node with
    /// its own timers or threads.
    pub fn of(scenario: &'s Scenario, seed: u64, limits: Limits) -> Result<Self, Unavailable> {
        let mut dangers = Dangers::default();
        let kinds = build::kinds(scenario, &BTreeMap::new())?;
        if let Some(node) = kinds.declarations().find(|node| !node.abilities().can_be_explored()) {
            return Err(cannot_explore(node));
        }

        let sim =
            build::cluster(scenario, &kinds, seed, DynObserver::new(&mut dangers), build::Purpose::Run)?;
        let driver = Driver::new(Cow::Borrowed(scenario), seed, limits, kinds, sim);
        let mut executor = Executor::new(driver);
        executor.begun = Some(Vec::new());
        let played = executor.start(&scenario.steps);

        let mut begun = executor.begun.take().unwrap_or_default();
        let end = executor.driver.now();
        if played.is_ok() || begun.is_empty() {
            begun.push(BegunStep { after: end, is_outermost: true, step: None });
        }

        executor.driver.sim.observer_mut().judge.conclude(end);
        let violation = match played {
            Err(Halt::Failed(violation)) => Some(*violation),
            _ => executor.driver.sim.observer().judge.violations().first().cloned(),
        };
        let invalid_snapshot = executor.driver.sim.observer().judge.invalid_snapshot();
        drop(executor);

        let mut course = Self { scenario, seed, begun, ended: end.at, dangers, violation };
        // Any other violation stops the run, so this one came first.
        if let Some(violation) = invalid_snapshot {
            course.end_at(violation);
        }
        Ok(course)
    }

    /// Forgets the moments after a violation that did not stop the run.
    fn end_at(&mut self, violation: Violation) {
        let before = self.begun.partition_point(|begun| begun.after.number < violation.record);
        self.begun.truncate(before.max(1));
        self.dangers.0.retain(|_, sightings| {
            sightings.retain(|(stamp, _)| stamp.at < violation.at);
            !sightings.is_empty()
        });
        self.ended = violation.at;
        self.violation = Some(violation);
    }

    /// Returns when the steps ended.
    #[must_use]
    pub const fn ended(&self) -> VirtualTime {
        self.ended
    }

    /// Returns the moment before `steps[index]`, if the run gets there. The number of steps stands for their
    /// end.
    #[must_use]
    pub fn before_step(&self, index: usize) -> Option<Start> {
        let (step_index, _) =
            self.begun.iter().enumerate().filter(|(_, begun)| begun.is_outermost).nth(index)?;
        let what = match self.scenario.steps.get(index) {
            Some(step) => format!("before steps[{index}], `{}`", step.verb()),
            None => "after the last step".to_string(),
        };
        Some(self.before(step_index, what))
    }

    /// Returns the moment at which the run first sets a mark, if it does.
    #[must_use]
    pub fn at_mark(&self, name: &str) -> Option<Start> {
        let is_it =
            |begun: &BegunStep| matches!(&begun.step, Some(Step::Mark(mark)) if mark.as_str() == name);
        Some(self.before(self.begun.iter().position(is_it)?, format!("at the mark `{name}`")))
    }

    /// Returns the last moment up to a time, if the steps last that long.
    #[must_use]
    pub fn at_time(&self, at: VirtualTime) -> Option<Start> {
        let step_index = self.begun.partition_point(|begun| begun.after.at <= at).checked_sub(1)?;
        (at <= self.ended).then(|| {
            self.within(
                step_index,
                at,
                format!("the last moment up to {}", seaworthy_record::text::time(at.nanos())),
            )
        })
    }

    /// Returns at most `count` dangerous moments in the order of the run, or the last moment if there is
    /// none. The kinds of danger take turns, and the seed of the run picks among the moments of a kind.
    #[must_use]
    pub fn dangerous(&self, count: usize) -> Vec<Start> {
        let mut stream = RandomStream::new(self.seed, "dangers", 0);
        let mut kinds: Vec<_> = self.dangers.0.clone().into_iter().collect();
        stream.shuffle(&mut kinds);
        let mut starts: Vec<Start> = Vec::new();
        while starts.len() < count && !kinds.is_empty() {
            let (danger, sightings) = &mut kinds[0];
            let (stamp, node) = sightings.swap_remove(stream.index(sightings.len()));
            let start = self.near(*danger, stamp, node);
            starts.extend(start.filter(|new| starts.iter().all(|old| !old.is_same_moment(new))));
            kinds.rotate_left(1);
            kinds.retain(|(_, sightings)| !sightings.is_empty());
        }
        if starts.is_empty() {
            starts.push(self.before(self.begun.len() - 1, "the steps have no dangerous moment".to_string()));
        }
        sort(&mut starts);
        starts
    }

    /// Returns the moment just before an election, or just after another dangerous record.
    fn near(&self, danger: Danger, stamp: Stamp, node: ProcessId) -> Option<Start> {
        let step_index =
            self.begun.partition_point(|begun| begun.after.number < stamp.number).checked_sub(1)?;
        let what = danger.describe(node);
        if danger == Danger::Election {
            return Some(self.within(
                step_index,
                VirtualTime::from_nanos(stamp.at.nanos().saturating_sub(1)),
                what,
            ));
        }
        let next = self.begun.get(step_index + 1);
        // A step can be cut only after some time has passed in it.
        let at = stamp.at.max(self.begun[step_index].after.at.after(Span::from_nanos(1)));
        if at < next.map_or(self.ended, |next| next.after.at) && self.cut(step_index, at).is_some() {
            return Some(Start { step_index, at, what });
        }
        next.map(|_| self.before(step_index + 1, what))
    }

    fn before(&self, step_index: usize, what: String) -> Start {
        Start { step_index, at: self.begun[step_index].after.at, what }
    }

    /// Returns a moment within a step, or the one before it if the step cannot be cut there.
    fn within(&self, step_index: usize, at: VirtualTime, what: String) -> Start {
        if self.cut(step_index, at).is_some() {
            Start { step_index, at, what }
        } else {
            self.before(step_index, what)
        }
    }

    /// Returns steps that do what a step has done until a time after its beginning.
    fn cut(&self, step_index: usize, at: VirtualTime) -> Option<Vec<Step>> {
        let BegunStep { after, step, .. } = &self.begun[step_index];
        let past = (at > after.at).then(|| at.since(after.at))?;
        let sleep = Step::Sleep(Sleep::For(past));

        match step.as_ref()? {
            Step::Sleep(_) | Step::Until(_) | Step::TryUntil(_) | Step::Always(_) | Step::AwaitClients(_) => {
                Some(vec![sleep])
            }
            Step::Provoke(provoke) => {
                Some(vec![Step::Provoke(Provoke { stop_after: Some(past), ..provoke.clone() })])
            }
            // A random target depends on the text of its step.
            Step::Call(call) if !call.to.as_ref().is_some_and(Target::is_random) => {
                Some(vec![Step::Call(Call { wait: false, expect: None, bind: None, ..call.clone() }), sleep])
            }
            Step::Read(read) if !read.at.is_random() => {
                let expect = ReadAnswer::Any;
                Some(vec![Step::Read(Read {
                    within: past,
                    expect,
                    at_least_index: None,
                    bind: None,
                    ..read.clone()
                })])
            }
            _ => None,
        }
    }

    /// Returns a scenario that repeats the run until a moment. Open loops and branches are written out.
    pub(super) fn until(&self, start: &Start) -> Scenario {
        let whole = self.scenario;
        let begun = &self.begun[..=start.step_index];
        let done = begun.iter().filter(|begun| begun.is_outermost).count() - 1;
        let outermost =
            begun.iter().rposition(|begun| begun.is_outermost).expect("the first step is outermost");

        let mut scenario = Scenario {
            schema: None,
            shows: String::new(),
            seed: Seed(self.seed),
            end: End::Stop("the search checks only safety".to_string()),
            expect: Expect::Pass,
            // A tight limit of the run would leave no room for further events.
            events_max: whole.events_max.filter(|max| *max > Limits::default().events_max),
            ..whole.clone()
        };

        scenario.steps.truncate(done);
        scenario
            .steps
            .extend(begun[outermost..start.step_index].iter().filter_map(|begun| begun.step.clone()));
        scenario.steps.extend(self.cut(start.step_index, start.at).unwrap_or_default());

        if !keeps_names(&scenario, whole) {
            // Clients and keys are numbered as they appear in the steps, also in steps that never run.
            scenario.steps.insert(0, never::step(Predicate::single_leader(), whole.steps.clone()));
        }
        scenario
    }
}

impl Start {
    /// Whether both are one moment, perhaps in other words.
    #[must_use]
    pub fn is_same_moment(&self, other: &Self) -> bool {
        (self.step_index, self.at) == (other.step_index, other.at)
    }
}

/// Whether the clients and keys that a part of a scenario names exist in it, with the numbers that they have
/// in the whole.
fn keeps_names(part: &Scenario, whole: &Scenario) -> bool {
    let keys = key_numbers(whole);
    let callers = whole.callers();
    let own = part.callers();
    key_numbers(part).iter().all(|(key, number)| keys.get(key) == Some(number))
        && (own == callers || (callers.starts_with(&own) && part.check().is_ok()))
}
