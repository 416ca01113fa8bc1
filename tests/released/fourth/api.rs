//! The prelude of the fourth version, and what qualifies a pass there. Nothing here runs.
#![allow(unused, unused_qualifications, clippy::all, reason = "a table for the compiler, not a program")]

use seaworthy::prelude::*;
use seaworthy::testing::{Finished, IntoNodes, IntoStep, LogEntry, NodeView, ParseError, Span, Store};
use seaworthy::{scenario::{Step, Target}, violation::{Property, Violation}, Outcome};
use std::{error::Error, ops::{Range, RangeInclusive}, path::Path};

const _: fn(u64) -> Span = millis;
const _: fn(u64) -> Span = secs;
const _: fn() -> Search = search;
const _: fn(&Scenario) -> Result<(), TestCaseError> = check;
const _: fn(&Scenario, &Path) -> Result<(), TestCaseError> = seaworthy::strategy::check_in;
const _: fn() -> RaftOptions = RaftOptions::production;
const _: [Role; 3] = [Role::Follower, Role::Candidate, Role::Leader];
const _: [FaultKind; 9] = [FaultKind::Partitions, FaultKind::Messages, FaultKind::Crashes, FaultKind::Pauses, FaultKind::Disks,
    FaultKind::Clocks, FaultKind::Membership, FaultKind::Operations, FaultKind::DataLoss];
fn any_seed() -> impl Strategy<Value = u64> + Clone { seeds() }
const _: [CallError; 2] = [CallError::Refused, CallError::Unknown];

/// A machine and a model with only what the traits demanded.
#[derive(Clone, Debug, Default, PartialEq)]
struct Counter(u8);
impl Machine for Counter {
    type Command = u8;
    type Query = ();
    type Answer = u8;
    fn apply(&mut self, step: &u8) -> u8 { self.0 += step; self.0 }
    fn query(&self, _: &()) -> u8 { self.0 }
    fn snapshot(&self) -> Vec<u8> { vec![self.0] }
    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn Error>> { Ok(Self(snapshot[0])) }
}
#[derive(Clone, Default)]
struct Sum(u8);
impl Model<Counter> for Sum {
    fn apply(&mut self, step: &u8) -> u8 { self.0 += step; self.0 }
    fn query(&self, _: &()) -> u8 { self.0 }
}

fn builder(raft: seaworthy::node::Implementation) {
    let it: Builder<Store> = Cluster::builder().nodes(3u16).seed(1u64).options(|_: &mut RaftOptions| ())
        .configure(|_: &mut Scenario| ()).raft(raft).bug("name").bug_from_env("BUG").invariant("name", |_: &View<'_>| true);
    let it: Builder<Counter> = it.machine::<Counter>().model::<Sum>();
    let _: Cluster<Counter> = it.start();
    let () = it.run_seeds(0..3u64, |_: &mut Cluster<Counter>| ());
    let () = it.check_folder(Path::new("scenarios"));
    let _: Search<Counter> = it.search();
}

fn searching(it: Search<Counter>) -> impl Strategy<Value = Scenario> {
    it.nodes([3u16]).options(|_: &mut RaftOptions| ()).faults(FaultKind::ALL).duration_max(secs(1)).command_bytes_max(1u64)
        .strategy(seaworthy::fuzz::Strategy::Swarm).commands(0..3u8).queries(Just(())).calls(1..=2u64)
}

fn driving(mut it: Cluster, step: Step, target: Target) {
    let _: Cluster = Cluster::new(3u16);
    it.step(step); it.step(json!({ "sleep": "1ms" }));
    it.partition([0, 1]); it.isolate(0); it.reconnect("all"); it.heal(); it.delay(0..1, 1..=2, millis(1));
    it.crash(vec![0]); it.restart(&vec![0]); it.pause(&[0][..]); it.resume(target);
    it.propose(0, "x"); it.commit("x", 3u16); it.add_client("name");
    it.set_timeout(secs(1)); it.advance(secs(1)); it.wait_until(|_: &View<'_>| true);
    it.assert_during(secs(1), |_: &View<'_>| true);
    let _: u16 = it.wait_for_leader();
    let _: Option<u16> = it.leader();
    let _: Vec<u16> = it.select("followers");
    let _: u64 = it.random(0..3);
    let _: Result<(), CallError> = it.put("key", "value");
    let _: Result<Option<String>, CallError> = it.get("key");
    let _: Option<String> = it.node(0).value("key");
    let _: View<'_> = it.view();
    let Finished { scenario, outcome, .. } = it.finish();
    let _: (Scenario, Outcome) = (scenario, outcome);
}

fn calling(mut it: Cluster<Counter>) {
    let _: Result<u8, CallError> = it.call(1);
    let _: Result<u8, CallError> = it.query(());
    let () = it.send("client", 1);
}

fn viewing<'a>(view: &View<'a, Counter>) {
    let _: (Span, Option<u16>, Vec<NodeView<'a, Counter>>, Vec<&'a Counter>) =
        (view.now(), view.leader(), view.nodes().collect(), view.machines().collect());
    let it: NodeView<'a, Counter> = view.node(0u16);
    let _: (u16, bool, Role, u64, u64, u64, u64) =
        (it.id(), it.is_up(), it.role(), it.term(), it.commit_index(), it.applied_index(), it.last_index());
    let _: (Vec<LogEntry>, Vec<String>, Option<&'a Counter>) = (it.log(), it.commands(), it.machine());
}

fn log_entry(it: LogEntry) -> (u64, u64, Option<String>) { (it.index, it.term, it.command) }
fn arguments(nodes: impl IntoNodes, step: impl IntoStep) -> (Result<Target, ParseError>, Result<Step, ParseError>) {
    (nodes.into_target(), step.into_step())
}

fn gaps(it: Outcome, scenario: &Scenario) {
    use seaworthy::{execute::IdleStep, oracles::LostEntry, record::{Cause, Recognition}, sim_core::ProcessId};
    let _: (Vec<String>, bool) = (it.caveats(scenario), it.is_waived(Property::Durability));
    let _: (Vec<Violation>, Vec<(Property, String)>, Vec<(Cause, String)>, Option<Recognition>, Vec<Violation>,
        Option<LostEntry>) = (it.notes, it.voided, it.causes, it.recognition, it.tolerated, it.lost_entry);
    let _: (Vec<(ProcessId, String)>, Option<String>, Option<String>, Vec<String>, Vec<String>, Vec<IdleStep>, Option<String>) =
        (it.refusals, it.excused, it.healed_instead, it.skipped_drills, it.program_caveats, it.idle_steps, it.stopped_at);
}

fn warnings(outcome: &Outcome) {
    use seaworthy::fuzz::{Runs, Warnings};
    let mut it = Warnings::of(outcome);
    it.add(outcome); it.merge(&Warnings::default());
    let _: (Vec<String>, Vec<String>, bool, bool) = (Warnings::of_run(outcome), it.lines(), it.is_empty(), it.is_urgent());
    let _: (Option<Runs>, Option<String>, Option<String>) = (it.worst(), it.brief(), it.brief_notes());
    let _: [Option<Runs>; 5] = [it.with_waiver, it.with_breach, it.lost_entry, it.lost_write, it.node_stayed_down];
}

implement! { [Builder, Cluster, Search, View<'static>, NodeView<'static>, Finished]: Debug }
implement! { [CallError, ParseError]: Clone + Eq + Error + Send + Sync }
