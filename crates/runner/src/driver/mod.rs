//! Drives a simulated cluster: injects faults, sends requests, advances time and stops at the first
//! violation.
//!
//! The [`Driver`] owns the state that steps, the liveness check and drills share. It must not depend on steps
//! or drills. Every fault goes through [`Driver::inject`], which waives what Raft does not promise after it.
//!
//! | module | job |
//! |---|---|
//! | `cluster_kind.rs` | all in which the two kinds of cluster differ |
//! | `advance.rs` | lets time pass |
//! | `predicates/` | evaluates predicates and targets |
//! | `fault_model.rs`, `damage/` | waived properties, and the damaged files that cause some |
//! | `operated/` | changed options and versions, backups and recoveries |
//! | `open_calls.rs`, `replies.rs` | compares late answers with what their steps expect |
//! | `step_results.rs`, `idle/` | whether a step did anything |
//! | `step_path.rs`, `log.rs` | the current step, and the executed ones |
//! | `run_state.rs` | stalls and limits of whole programs |
//! | `sites.rs` | faults that wait for a file site |
//! | `user_code.rs`, `inspector.rs` | the invariants of a test, and the debugger's view |
//! | `liveness/` | heals the cluster, and checks that it makes progress |

pub(crate) mod advance;
pub(crate) mod cluster_kind;
pub(crate) mod damage;
pub(crate) mod fault_model;
pub(crate) mod idle;
pub(crate) mod inspector;
pub(crate) mod liveness;
pub(crate) mod log;
pub(crate) mod open_calls;
pub(crate) mod operated;
pub(crate) mod predicates;
mod replies;
pub(crate) mod run_state;
mod sites;
pub(crate) mod step_path;
pub(crate) mod step_results;
pub(crate) mod user_code;

use crate::adapter::{ELECTION, HEARTBEAT, Request};
use crate::kind::NodeKind;
use crate::limits::Limits;
use crate::observers::Cluster;
use crate::observers::idle::Impairment;
use crate::observers::stats::LinkTraffic;
use crate::setup::clients::Clients;
use crate::setup::{OptionalBug, keys};
use crate::unavailable::Unavailable;
use advance::Reseed;
use cluster_kind::ClusterKind;
use core::fmt;
use core::ops::Index;
use damage::Damages;
use inspector::Inspector;
use log::Log;
use open_calls::OpenCalls;
use operated::Operated;
use predicates::{Evaluator, Memo};
use seaworthy_node::{Declaration, Difference, Feature, Implementation};
use seaworthy_record::record::{Directive, Hash64, Intervention};
use seaworthy_record::violation::{Facts, Violation};
use seaworthy_scenario::{BoundNodes, Key, Name, Scenario, Step};
use sim_core::record::MarkKind;
use sim_core::small_map::SmallMap;
use sim_core::{Digest, Fault, ProcessId, RandomStream, Stamp, TimerId, Traffic, VirtualTime};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;
use step_path::StepPath;
use step_results::PartialResult;
use user_code::Invariants;

/// The Raft timers, which steps can hold and fire.
const TIMERS: [TimerId; 2] = [ELECTION, HEARTBEAT];

/// Returns the hash of a text.
pub fn hash_of(text: &str) -> u64 {
    let mut digest = Digest::new();
    digest.text(text);
    digest.value()
}

/// The state of the cluster when a mark was set.
#[derive(Clone, Debug)]
pub(crate) struct MarkedState {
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
    /// The number of lines that the nodes have printed so far.
    pub(crate) lines: u64,
}

/// What steps remember for later steps.
#[derive(Clone, Debug, Default)]
pub struct Memory {
    /// The nodes that steps have bound to each name.
    pub names: BTreeMap<Name, BoundNodes>,
    pub(crate) marks: SmallMap<Name, MarkedState>,
    /// Commands that were padded when they were proposed, and the hash of the padded command.
    pub(crate) padded: BTreeMap<String, Hash64>,
    /// The numbers of the keys that the scenario names.
    pub keys: BTreeMap<Key, seaworthy_kv::Key>,
    /// The clients of the scenario.
    pub clients: Clients,
    pub(crate) memo: Memo,
}

/// Why a run ends early.
#[derive(Debug)]
pub enum Halt {
    /// A check found a violation or a flood, or the watcher has abandoned the run.
    Found,
    /// An expectation of the scenario was not met.
    /// It is boxed, because nearly every function of the runner passes a halt on.
    Failed(Box<Violation>),
    /// A step or an inspector ended the run.
    Stopped,
}

/// A simulated cluster, and the faults that it has had.
pub struct Driver<'s> {
    /// The options of the run. Do not read its steps: a recorder adds more to its own copy.
    pub scenario: Cow<'s, Scenario>,
    pub(crate) seed: u64,
    pub(crate) limits: Limits,
    /// What runs on each node.
    pub kinds: Kinds,
    /// The simulation.
    pub sim: Cluster<'s>,
    /// What steps remember.
    pub memory: Memory,
    /// Calls that no step waited for.
    pub open_calls: OpenCalls,
    /// Until when every node must notice that its clock was set back.
    pub jumps_show_until: Option<VirtualTime>,
    /// The damaged files.
    pub damages: Damages,
    /// What operators have changed.
    pub operated: Operated,
    /// How often each key has been drawn for, by its hash.
    pub(crate) drawn: SmallMap<u64, u64>,
    /// The path of the current step in the scenario.
    pub path: StepPath,
    /// The result of the current step so far.
    pub result: PartialResult,
    /// The executed steps, if the caller wants them.
    pub(crate) log: Option<Log>,
    /// When to switch to another seed.
    pub(crate) reseed: Option<Reseed>,
    /// Whether it has switched.
    pub(crate) is_reseeded: bool,
    pub(crate) inspector: Option<Inspector<'s>>,
    pub(crate) invariants: Invariants,
}

impl<'s> Driver<'s> {
    /// Creates a run that has not begun.
    pub fn new(
        scenario: Cow<'s, Scenario>,
        seed: u64,
        limits: Limits,
        kinds: Kinds,
        mut sim: Cluster<'s>,
    ) -> Self {
        for command in scenario.initial.values().flat_map(|state| &state.log).flat_map(|entry| &entry.command)
        {
            sim.observer_mut().requests.watch(Hash64::of_command(command.as_bytes()));
        }

        let limits = limits.within(&scenario);
        let keys = keys::numbers(&scenario);
        let memory = Memory { keys, clients: Clients::of(&scenario), ..Memory::default() };

        Self {
            invariants: Invariants::of(&scenario),
            scenario,
            seed,
            limits,
            kinds,
            sim,
            memory,
            open_calls: OpenCalls::default(),
            jumps_show_until: None,
            damages: Damages::default(),
            operated: Operated::default(),
            drawn: SmallMap::new(),
            path: StepPath::default(),
            result: PartialResult::SETTLED,
            log: None,
            reseed: None,
            is_reseeded: false,
            inspector: None,
        }
    }

    /// Starts the processes. Runs with other seeds may share this.
    pub(crate) fn start_cluster(&mut self) -> Result<(), Halt> {
        self.waive_unlisted();
        self.cluster_kind().start(self)
    }

    /// Lets the run's own seed take over from the seed of a cluster checkpoint, and starts the workload.
    pub(crate) fn leave_start(&mut self) -> Result<(), Halt> {
        if self.kinds.share_starts() {
            self.sim.reseed(self.seed);
        }
        self.cluster_kind().start_workload(self)
    }

    /// Returns the kind of the cluster, in a form that can change the driver.
    pub(crate) fn cluster_kind(&self) -> Arc<dyn ClusterKind> {
        Arc::clone(&self.kinds.cluster)
    }

    /// Stops the run if a check found a violation or a flood, or a call returned something unexpected.
    pub fn check(&mut self) -> Result<(), Halt> {
        self.inspect_if_due()?;
        self.follow_disks();
        self.check_invariants_if_due();
        let is_flooded = run_state::flood(&self.sim, &self.scenario).is_some();
        if is_flooded || !self.sim.observer().judge.violations().is_empty() {
            return Err(Halt::Found);
        }
        self.check_assumed_refusals()?;
        self.check_open_calls()
    }

    /// Tells the oracles something, as a record.
    pub fn direct(&mut self, directive: Directive) {
        self.sim.declare(directive.into());
    }

    /// Returns the stamp of the latest record.
    pub fn now(&self) -> Stamp {
        Stamp { number: self.sim.records(), at: self.sim.now() }
    }

    /// Returns a violation at the current step.
    pub fn failed(&self, node: Option<ProcessId>, facts: Facts) -> Halt {
        self.failed_at(&self.path.text(), node, facts)
    }

    /// Returns a violation at `path` in the scenario.
    pub fn failed_at(&self, path: &str, node: Option<ProcessId>, facts: Facts) -> Halt {
        Halt::Failed(Box::new(Violation::of(facts, self.now(), node).in_step(path)))
    }

    /// Returns the violation for a current step that cannot be executed.
    pub fn impossible(&self, reason: impl Into<String>) -> Halt {
        self.failed(None, Facts::StepImpossible { reason: reason.into() })
    }

    /// Returns a view of the cluster that evaluates predicates and resolves targets.
    pub fn evaluator(&self) -> Evaluator<'_> {
        Evaluator { sim: &self.sim, kinds: &self.kinds, memory: &self.memory }
    }

    /// Returns the random draws with which a step decides about a `subject`, such as a target or a range.
    ///
    /// Their key is the verb and the subject, so the step's other fields do not count. Pass values, not a
    /// struct of the file format: the names of its fields would become a part of the key.
    pub(crate) fn draws(&mut self, step: &Step, subject: &impl serde::Serialize) -> RandomStream {
        let subject = serde_json::to_string(subject).expect("a subject can be written as JSON");
        self.draws_for_json(&format!(r#"{{"{}":{subject}}}"#, step.verb()))
    }

    /// Returns the random draws for a key, such as `"drill"`. They depend on the seed, the key and the number
    /// of earlier draws for it, so they stay the same when a step with another key is removed.
    pub fn draws_for(&mut self, key: &impl serde::Serialize) -> RandomStream {
        self.draws_for_json(&serde_json::to_string(key).expect("a key can be written as JSON"))
    }

    fn draws_for_json(&mut self, key: &str) -> RandomStream {
        let which = hash_of(key);
        let times = self.drawn.get_or_default(which);
        *times += 1;
        RandomStream::new(self.seed ^ times.rotate_left(32), "steps", which)
    }

    /// Adds a mark to the record, for its readers. Most runs have none, so pass a text that is not formatted
    /// yet.
    pub fn annotate(&mut self, kind: MarkKind, text: impl fmt::Display) {
        self.sim.caption_as(kind, text);
    }

    /// Injects a fault. Every restart must go through this function, which first waives the properties that
    /// depend on lost data.
    pub fn inject(&mut self, fault: &Fault) -> Result<(), Halt> {
        if let Fault::Restart { process } = *fault
            && process.0 < self.scenario.nodes
            && !self.sim.is_up(process)
        {
            let may_start =
                self.cluster_kind().prepare_start(self, process) && self.admit_restart(process)?;
            if !may_start {
                self.result.add_effect(false);
                return Ok(());
            }
        }
        if let Fault::SetHonesty { process, .. } = *fault {
            self.operated.may_have_lied.insert(process);
        }

        self.add_fault_to_result(fault);
        self.disarm_sites(fault);
        self.sim.inject(fault).map_err(|why| self.impossible(why.to_string()))
    }

    /// Sends a request to a process. Returns false if the process is down.
    pub fn request(&mut self, process: ProcessId, request: Request) -> bool {
        match request {
            Request::Campaign | Request::ForgetLeader | Request::Unreachable { .. } => {
                self.intervene(process, Intervention::Prompt);
            }
            Request::Transfer { .. } | Request::HandOver { .. } => {
                self.intervene(process, Intervention::Transfer)
            }
            Request::Administer(_) => self.intervene(process, Intervention::Operation),
            Request::Terminate => self.intervene(process, Intervention::Shutdown),
            Request::Propose { ref command, .. }
                if self.options_of(process.0).uncommitted_bytes.is_some() =>
            {
                let bytes = command.as_slice();
                self.direct(Directive::CommandSize {
                    command: Hash64::of_command(bytes),
                    bytes: bytes.len() as u64,
                });
            }
            _ => {}
        }
        self.sim.request(process, request)
    }

    /// Tells the rules of each step what is done to a node.
    pub(crate) fn intervene(&mut self, node: ProcessId, kind: Intervention) {
        if node.0 < self.scenario.nodes && !self.kinds[node].abilities().is_opaque {
            self.operated.interventions += 1;
            self.direct(Directive::Intervention { node, kind });
        }
    }

    /// Returns the number of records without those of interventions, which show no effect of a step.
    pub(crate) fn own_records(&self) -> u64 {
        self.sim.records().saturating_sub(self.operated.interventions)
    }

    /// Keeps the timers of a node from firing.
    pub(crate) fn hold_timers(&mut self, node: ProcessId) {
        if !self.sim.timer(node, TIMERS[0]).is_held() {
            self.track_impairment(Impairment::HeldTimers(node), true);
            self.intervene(node, Intervention::HoldTimers);
        }
        for timer in TIMERS {
            let mut timer = self.sim.timer(node, timer);
            self.result.add_effect(!timer.is_held());
            timer.hold();
        }
    }

    /// Lets the timers of a node run again.
    pub(crate) fn release_timers(&mut self, node: ProcessId) {
        self.track_impairment(Impairment::HeldTimers(node), false);
        if self.sim.timer(node, TIMERS[0]).is_held() {
            self.intervene(node, Intervention::ReleaseTimers);
        }
        for timer in TIMERS {
            let mut timer = self.sim.timer(node, timer);
            self.result.add_effect(timer.is_held());
            timer.release();
        }
    }
}

/// The kind of a cluster and of each of its nodes, resolved once before a run.
#[derive(Clone)]
pub struct Kinds {
    /// The role of each node, if they have roles.
    pub(crate) roles: Vec<Name>,
    pub(crate) nodes: Vec<Arc<dyn NodeKind>>,
    pub(crate) cluster: Arc<dyn ClusterKind>,
    pub(crate) bug: OptionalBug,
    /// The implementation that the scenario names, unless a node begins with another one.
    pub(crate) implementation: Option<Implementation>,
}

impl Index<ProcessId> for Kinds {
    type Output = dyn NodeKind;

    fn index(&self, node: ProcessId) -> &Self::Output {
        &*self.nodes[node.index()]
    }
}

impl Kinds {
    /// Returns the declaration of each kind. Neighbours of one kind count once.
    pub fn declarations(&self) -> impl Iterator<Item = &Declaration> {
        self.nodes.chunk_by(Arc::ptr_eq).map(|same| same[0].declaration())
    }

    /// Returns whether the nodes stop by themselves when they are shut down.
    pub(crate) fn stop_themselves(&self) -> bool {
        self.declarations().all(Declaration::stops_itself)
    }

    pub(crate) fn are_in_child_process(&self) -> bool {
        self.implementation.as_ref().is_some_and(Implementation::is_in_child_process)
    }

    pub(crate) fn share_starts(&self) -> bool {
        self.nodes[0].abilities().shares_starts
    }

    pub(crate) fn start_seed(&self, seed: u64) -> u64 {
        self.nodes[0].abilities().start_seed(seed)
    }

    pub(crate) fn all_have(&self, feature: Feature) -> bool {
        self.declarations().all(|node| node.has(feature))
    }

    pub(crate) fn any_differs(&self, difference: Difference) -> bool {
        self.declarations().any(|node| node.differs(difference))
    }

    /// Fails if a kind of node can no longer be started.
    pub fn check_available(&self) -> Result<(), Unavailable> {
        let outage = self.nodes.iter().find_map(|kind| Some((kind.declaration(), kind.outage()?)));
        outage.map_or(Ok(()), |(node, message)| {
            Err(Unavailable { name: node.label(), message: message.into() })
        })
    }
}
