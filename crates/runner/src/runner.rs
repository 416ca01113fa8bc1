//! Executes the steps of a scenario in order, checks the run, and makes the outcome.
//!
//! Owns the state of a run. What each kind of step does is in `steps/`.

use crate::build::clients::Clients;
use crate::damage::Damages;
use crate::explore::Begun;
use crate::kind::Kinds;
use crate::operated::Operated;
use crate::predicates::Memo;
use crate::run_stats::LinkTraffic;
use crate::schedule::Log;
use crate::step_path::StepPath;
use crate::steps::clients::OpenCalls;
use crate::{Cluster, Done, Evaluator, Inspector, Limits, Observers, Outcome, Reseed, Verdict, build};
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_checker::record::{Directive, Hash64};
use seaworthy_checker::violation::{Facts, Violation};
use seaworthy_scenario::{Drill, End, Expect, If, Key, Name, Predicate, Scenario, Step};
use sim_core::{Digest, Fault, ProcessId, RandomStream, Stamp, Traffic, VirtualTime};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// Returns the hash of the text of a step, by which its draws are counted.
pub(crate) fn hash_of(step: &impl serde::Serialize) -> u64 {
    let text = serde_json::to_string(step).expect("a step can be written as JSON");
    let mut digest = Digest::new();
    digest.text(&text);
    digest.value()
}

/// Returns every node of the cluster in order, without the clients.
pub(crate) fn all_nodes(sim: &Cluster<'_>) -> impl Iterator<Item = ProcessId> + Clone + use<> {
    let count = sim.observer().judge.cluster().nodes.len();
    ProcessId::all(u16::try_from(count).expect("a scenario has at most 255 nodes"))
}

/// Returns what the records say about a node.
pub(crate) fn state_of<'a>(sim: &'a Cluster<'_>, node: ProcessId) -> &'a NodeState {
    &sim.observer().judge.cluster().nodes[node.index()]
}

/// The nodes that a name stands for.
#[derive(Clone, Debug)]
pub(crate) struct Bound {
    pub(crate) nodes: Vec<ProcessId>,
    /// The highest term of these nodes when the name was bound.
    pub(crate) term: u64,
}

/// The state of the cluster when a mark was set.
#[derive(Clone, Debug)]
pub(crate) struct Marked {
    pub(crate) at: VirtualTime,
    /// Traffic by sender and kind.
    pub(crate) traffic: Vec<Traffic>,
    /// Traffic by link, if it is counted.
    pub(crate) links: LinkTraffic,
    /// The number of leaders elected so far.
    pub(crate) elections: u64,
    /// The highest term of any node.
    pub(crate) term: u64,
    /// The highest index of any node, for each kind in the order of [`seaworthy_scenario::Which`].
    pub(crate) indexes: [u64; 5],
    /// The number of marks set so far, with this one.
    pub(crate) era: u32,
}

/// What steps remember for later steps.
#[derive(Clone, Debug, Default)]
pub(crate) struct Memory {
    pub(crate) names: BTreeMap<Name, Bound>,
    pub(crate) marks: BTreeMap<Name, Marked>,
    /// Commands that were padded when they were proposed, and the hash of the padded command.
    pub(crate) padded: BTreeMap<String, Hash64>,
    /// The numbers of the keys that the scenario names.
    pub(crate) keys: BTreeMap<Key, seaworthy_kv::Key>,
    /// The clients of the scenario.
    pub(crate) clients: Clients,
    pub(crate) memo: Memo,
}

/// Why a run ends early.
#[derive(Debug)]
pub(crate) enum Halt {
    /// A check found a violation.
    Found,
    /// An expectation of the scenario was not met.
    Failed(Violation),
    /// A step or an inspector ended the run.
    Stopped,
}

pub(crate) struct Runner<'s> {
    pub(crate) scenario: &'s Scenario,
    pub(crate) seed: u64,
    pub(crate) limits: Limits,
    pub(crate) kinds: Kinds,
    pub(crate) sim: Cluster<'s>,
    pub(crate) memory: Memory,
    /// The nodes whose state machines are held.
    pub(crate) held_applies: BTreeSet<ProcessId>,
    /// The number of calls that steps requested, by client.
    pub(crate) calls_made: BTreeMap<ProcessId, u64>,
    /// The number of commands that `provoke` has proposed.
    pub(crate) provoked_commands: u64,
    /// Calls that no step waited for.
    pub(crate) open_calls: OpenCalls,
    /// Until when every node must notice that its clock was set back.
    pub(crate) jumps_show_until: Option<VirtualTime>,
    pub(crate) damages: Damages,
    pub(crate) operated: Operated,
    /// The round of the innermost `repeat`, from 1; 0 outside.
    pub(crate) round: u32,
    /// How often each step has drawn, by the hash of its text.
    pub(crate) drawn: BTreeMap<u64, u64>,
    /// The path of the current step in the scenario.
    pub(crate) path: StepPath,
    /// Why the liveness check was skipped.
    pub(crate) excused: Option<String>,
    /// What was healed at the end instead of the requested core, and why.
    pub(crate) healed_instead: Option<String>,
    /// The number of drills that have passed or were skipped.
    pub(crate) drills_over: usize,
    /// The drills that were not run, each with its reason.
    pub(crate) skipped_drills: Vec<String>,
    /// When the steps were done and the liveness check began.
    pub(crate) ending: Option<Stamp>,
    /// The executed steps, if the caller wants them.
    pub(crate) log: Option<Log>,
    /// The steps that have begun, if a search needs them to return to a moment of the run.
    pub(crate) begun: Option<Vec<Begun>>,
    /// When to switch to another seed.
    pub(crate) reseed: Option<Reseed>,
    pub(crate) inspector: Option<Inspector<'s>>,
}

impl<'s> Runner<'s> {
    /// Creates a run that has not begun.
    pub(crate) fn new(
        scenario: &'s Scenario,
        seed: u64,
        limits: Limits,
        kinds: Kinds,
        sim: Cluster<'s>,
    ) -> Self {
        Self {
            scenario,
            seed,
            limits: limits.within(scenario),
            kinds,
            sim,
            memory: Memory {
                keys: build::keys::numbers(scenario),
                clients: Clients::of(scenario),
                ..Memory::default()
            },
            held_applies: BTreeSet::new(),
            calls_made: BTreeMap::new(),
            provoked_commands: 0,
            open_calls: OpenCalls::default(),
            jumps_show_until: None,
            damages: Damages::default(),
            operated: Operated::default(),
            round: 0,
            drawn: BTreeMap::new(),
            path: StepPath::default(),
            excused: None,
            healed_instead: None,
            drills_over: 0,
            skipped_drills: Vec::new(),
            ending: None,
            log: None,
            begun: None,
            reseed: None,
            inspector: None,
        }
    }
}

impl Runner<'_> {
    /// Runs the scenario. Returns the outcome and the log of steps, which is empty unless there is a log.
    pub(crate) fn run(mut self) -> (Outcome, Vec<Done>) {
        let failure = match self.play() {
            Err(Halt::Failed(violation)) => {
                self.annotate(format_args!("{}: {}", violation.property, violation.what));
                self.show_threads();
                Some(violation)
            }
            Ok(()) | Err(Halt::Found | Halt::Stopped) => None,
        };
        self.waive_for_missing_entries();
        self.direct(Directive::End { failure });
        let done = self.log.take().map(|log| log.done).unwrap_or_default();
        (self.outcome(), done)
    }

    /// Starts the processes.
    pub(crate) fn boot(&mut self) -> Result<(), Halt> {
        self.waive_unlisted();
        let down = &self.scenario.down;
        let begins = |process: &ProcessId| !down.contains(&process.0);
        if down.is_empty() {
            self.sim.boot_all();
        } else {
            for process in ProcessId::all(self.sim.count()).filter(begins) {
                self.inject(&Fault::Restart { process })?;
            }
        }
        self.check()?;
        self.waive_for_uneven_leases();
        self.waive_for_initial_clocks();
        Ok(())
    }

    /// Executes all steps and the end of the scenario.
    pub(crate) fn play(&mut self) -> Result<(), Halt> {
        let played = self.play_to_the_end();
        self.tolerate(played)?;
        // This happened before any waiver.
        self.sim.observer().judge.invalid_snapshot().map_or(Ok(()), |violation| Err(Halt::Failed(violation)))
    }

    fn play_to_the_end(&mut self) -> Result<(), Halt> {
        self.boot()?;
        let scenario = self.scenario;
        match self.all(&scenario.steps, "steps") {
            Err(Halt::Stopped) => {}
            played => {
                played?;
                if let End::Live(_) = scenario.end {
                    self.ending = Some(self.now());
                    self.release_applies()?;
                }
                let ended = self.end();
                self.tolerate(ended)?;
            }
        }
        if let End::Live(live) = &scenario.end {
            let rest: Vec<Drill> =
                live.drills.iter().flat_map(Drill::expanded).skip(self.drills_over).copied().collect();
            self.skip_drills(&rest, "it needs the liveness check, and disks that kept their data");
        }
        self.path = StepPath::named("end");
        self.finish_calls()
    }

    /// Executes a list of steps.
    pub(crate) fn all(&mut self, steps: &[Step], list: impl Into<Cow<'static, str>>) -> Result<(), Halt> {
        let list = list.into();
        for (index, step) in steps.iter().enumerate() {
            self.path.push(list.clone(), index);
            self.step_begins()?;
            let numbered = self.in_this_round(step);
            let step = numbered.as_ref().unwrap_or(step);
            self.note_begun(step);
            self.step(step)?;
            self.step_ends()?;
            self.check()?;
            self.path.pop();
        }
        Ok(())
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
                let that = Predicate::from_json(&self.numbered(&condition.that)?).expect(STILL_VALID);
                Some(Step::If(If { that, ..condition.clone() }))
            }
            step => Some(Step::from_json(&self.numbered(step)?).expect(STILL_VALID)),
        }
    }

    /// Returns the value as JSON with the number of the round, if it contains `{round}`.
    fn numbered(&self, value: &impl serde::Serialize) -> Option<String> {
        let text = serde_json::to_string(value).ok().filter(|text| text.contains("{round}"))?;
        Some(text.replace("{round}", &self.round.to_string()))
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

    /// Stops the run if a check found a violation or a call returned something unexpected.
    pub(crate) fn check(&mut self) -> Result<(), Halt> {
        self.inspect_if_due()?;
        self.follow_disks();
        if !self.sim.observer().judge.violations().is_empty() {
            return Err(Halt::Found);
        }
        self.check_open_calls()
    }

    /// Tells the oracles something, as a record.
    pub(crate) fn direct(&mut self, directive: Directive) {
        self.sim.declare(directive.into());
    }

    pub(crate) fn now(&self) -> Stamp {
        Stamp { number: self.sim.records(), at: self.sim.now() }
    }

    /// Returns a violation at the current step.
    pub(crate) fn failed(&self, node: Option<ProcessId>, facts: Facts) -> Halt {
        self.failed_at(&self.path.text(), node, facts)
    }

    /// Returns a violation at `path` in the scenario.
    pub(crate) fn failed_at(&self, path: &str, node: Option<ProcessId>, facts: Facts) -> Halt {
        Halt::Failed(Violation::of(facts, self.now(), node).in_step(path))
    }

    /// Returns the violation for a current step that cannot be executed.
    pub(crate) fn impossible(&self, reason: impl Into<String>) -> Halt {
        self.failed(None, Facts::StepImpossible { reason: reason.into() })
    }

    pub(crate) fn evaluator(&self) -> Evaluator<'_> {
        Evaluator { sim: &self.sim, kinds: &self.kinds, memory: &self.memory }
    }

    /// Returns the random draws of a step. They depend on the seed, on the text of the step and on how often it was reached,
    /// so that they stay the same when another step is removed from the scenario.
    pub(crate) fn draws(&mut self, step: &impl serde::Serialize) -> RandomStream {
        let which = hash_of(step);
        let times = self.drawn.entry(which).or_default();
        *times += 1;
        RandomStream::new(self.seed ^ times.rotate_left(32), "steps", which)
    }

    fn outcome(self) -> Outcome {
        let Self { scenario, seed, kinds, sim, excused, healed_instead, skipped_drills, ending, .. } = self;
        let (records, at, digest) = (sim.records(), sim.now(), sim.digest());
        let program_caveats = crate::programs::caveats(&sim);
        let (checkpoints, stats) = (sim.checkpoints().to_vec(), sim.stats().clone());
        let files =
            all_nodes(&sim).flat_map(|node| kinds[node].files().iter().map(move |file| (node, *file)));
        let misdirected = files.map(|(node, file)| sim.misdirected_appends(node, file)).sum();
        let program = all_nodes(&sim).find_map(|node| kinds[node].declaration().program());
        let Observers { judge, stats: collector, .. } = sim.into_observer();
        let violations = judge.verdict();
        let verdict = match scenario.expect {
            Expect::Pass if violations.is_empty() => Verdict::Passed,
            Expect::Violation(property) if violations.iter().any(|found| found.property == property) => {
                Verdict::FailedAsExpected(property)
            }
            Expect::Violation(property) if violations.is_empty() => Verdict::FailedToFail(property),
            Expect::Pass | Expect::Violation(_) => Verdict::Failed,
        };
        let happened = collector.conclude(&judge, misdirected, at);
        Outcome {
            seed,
            verdict,
            violations,
            notes: judge.notes().to_vec(),
            voided: judge.waivers().to_vec(),
            causes: judge.causes().to_vec(),
            recognition: None,
            tolerated: judge.tolerated().to_vec(),
            lost_entry: judge.lost_entry(),
            refusals: judge.refusals().map(|(node, error)| (node, error.to_string())).collect(),
            excused,
            healed_instead,
            skipped_drills,
            program_caveats,
            service_checks: judge.service_counts(),
            happened,
            ending,
            at,
            records,
            digest,
            checkpoints,
            stats,
        }
        .with_recognition(program.map(|program| program.recognition.clone()))
    }
}
