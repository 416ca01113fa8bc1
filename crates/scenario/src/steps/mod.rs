//! Steps: one table with their verbs, and for each kind a module with their values and checks.
//!
//! The schema and the reference follow from these. `executor/steps/mod.rs` of the runner says how to add a
//! step.
//!
//! The JSON that `Serialize` writes for a step must never change, because draws and signatures are derived
//! from it. A new syntax may be read, but not written.

pub(crate) mod checker;
mod clients;
mod commands;
mod disks;
mod flow;
mod key;
mod links;
mod members;
mod messages;
mod operations;
mod parts;
mod pins;
pub(crate) mod predicate;
mod processes;
mod provoke;
mod reads;
pub(crate) mod round;
mod sites;
mod sleep;
mod snapshots;
mod stalls;
mod value;
mod verb;

pub(crate) use checker::Checker;
pub use clients::{
    AwaitClients, Call, CallAnswer, CallOutcome, ClientSet, CompareAndSwap, KeyValue, Keyed, Operation,
    OperationKind,
};
pub use commands::Propose;
pub use disks::{
    DiskOperation, FailRead, FailWrite, File, FilePlace, FillDisk, LieAboutFsync, LoseFile, MisdirectWrite,
    Rot, SlowDisk,
};
pub use flow::STEPS_MAX;
pub use flow::{Always, Assert, Bind, Branch, If, Pick, Repeat, Stop, Until};
pub use key::Key;
pub use links::{Clog, Cut, Ends, Held, HeldLinks, Hold, Isolate, Links, Partition};
pub use members::{
    Change, LeaveJoint, MemberChange, MemberChanges, ReportUnreachable, Tick, TimerKind, Transfer, Transition,
};
pub use messages::{Deliver, DeliverOne, DropAfter, HowMany, Pending, Unpin};
pub use operations::{Administer, AwaitService, HandOver, Redirect, Replace, RestartWith, Version};
pub use pins::{Fate, MessagePin, Pin, TimeoutPin};
pub use processes::{Crash, CrashAt, CrashPoint, KillAt, OperationRef, SetCrashMode};
pub use provoke::{Provoke, Reaction, Trigger};
pub use reads::{Read, ReadAnswer, ReadKind, ReadOutcome};
pub use sites::{FileSite, SiteAction};
pub use sleep::Sleep;
pub use snapshots::{Compact, SendSnapshot};
pub use stalls::{Frames, StallRandomly, StallThread};
pub(crate) use value::{StepValue, on_nodes};
pub use verb::Verb;

pub use crate::defaults::WITHIN_DEFAULT;

use crate::clocks::SetClock;
use crate::name::Name;
use crate::network::LinkRule;
use crate::shorthand::{shorthand, tagged};
use crate::target::Target;
use serde::{Deserialize, Serialize};

/// What a step is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    /// Time, expectations, names, and steps that run other steps. They do nothing to the cluster themselves.
    Flow,
    /// Commands and reads of a node.
    Requests,
    /// Client calls and workloads.
    Clients,
    /// Links between processes.
    Links,
    /// Messages in flight.
    Messages,
    /// Processes, their timers and clocks.
    Processes,
    /// Leadership and configurations.
    Members,
    /// Snapshots, compaction and state machines.
    Snapshots,
    /// Disks.
    Disks,
}

/// Binds the value of a step in a pattern; steps without a value have no binding.
macro_rules! binding {
    ($type:ty, $name:ident) => {
        $name
    };
}

macro_rules! steps {
    ($($family:ident $group:literal {
        $($(#[$about:meta])+ $verb:literal $name:ident $(($value:ty))?;)+
    })+) => {
        /// One step: an object whose only key is the verb.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(remote = "Self")]
        #[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "Step", transform = bare_verbs))]
        pub enum Step {
            $($($(#[$about])+ #[serde(rename = $verb)] $name $(($value))?,)+)+
        }

        const VERBS: &[&str] = &[$($($verb),+),+];

        /// The verbs, in the groups of the reference.
        pub const STEP_GROUPS: &[(&str, &[&str])] = &[$(($group, &[$($verb),+])),+];

        impl Step {
            /// Returns its verb in scenario files.
            #[must_use]
            #[inline]
            pub const fn verb(&self) -> &'static str {
                match self {
                    $($(Self::$name { .. } => $verb,)+)+
                }
            }

            /// Returns what the step is about.
            #[must_use]
            pub const fn family(&self) -> Family {
                match self {
                    $($(Self::$name { .. } => Family::$family,)+)+
                }
            }

            /// Checks the value of the step, under its verb.
            pub(crate) fn check(&self, checker: &mut Checker) {
                checker.under(self.verb(), |checker| match self {
                    $($(Self::$name $((binding!($value, value)))? => {
                        $(<$value as StepValue>::check(value, checker);)?
                    })+)+
                });
            }

            /// Returns every target that the step itself names: not those of steps inside it, nor those of
            /// its predicate.
            pub fn targets_mut(&mut self) -> Vec<&mut Target> {
                match self {
                    $($(Self::$name $((binding!($value, value)))? => {
                        None $(.or(Some(<$value as StepValue>::targets_mut(value))))?.unwrap_or_default()
                    })+)+
                }
            }
        }
    };
}

steps! {
    Flow "Time and expectations" {
        /// Lets time pass.
        "sleep" Sleep(Sleep);
        /// Waits until a predicate holds. The scenario fails if it does not in time.
        "until" Until(Until);
        /// Waits as `until` does, but the scenario goes on if the predicate does not hold in time. The name
        /// in `bind` then keeps its nodes, or stands for no node if it is new.
        "try_until" TryUntil(Until);
        /// Fails the scenario unless a predicate holds now.
        "assert" Assert(Assert);
        /// Lets time pass while a predicate must hold.
        "always" Always(Always);
    }
    Flow "Names and captions" {
        /// Binds the current nodes of a target to a name.
        "bind" Bind(Bind);
        /// Binds random distinct nodes to a name.
        "pick" Pick(Pick);
        /// Remembers the time, counters and highest term under a name. Later steps can use the name in
        /// `since`, or in place of a term.
        "mark" Mark(Name);
        /// Shows a caption to readers of the run: one line of at most 200 characters.
        "note" Note(String);
    }
    Requests "Commands and reads" {
        /// Proposes commands to nodes.
        "propose" Propose(Propose);
        /// Requests a read that bypasses the log.
        "read" Read(Read);
    }
    Clients "Clients" {
        /// Lets a client make one call.
        "call" Call(Call);
        /// Starts clients of the workload, also after `stop_clients`.
        "start_clients" StartClients(ClientSet);
        /// Stops clients of the workload after their current operation.
        "stop_clients" StopClients(ClientSet);
        /// Waits until clients have finished all their operations.
        "await_clients" AwaitClients(AwaitClients);
        /// Waits until each of these nodes of a server answers a write and a read. A follower may refuse
        /// them. The run fails if a node is stuck. The step does nothing while a fault could explain that.
        "await_service" AwaitService(AwaitService);
        /// Runs an administrative operation of a server, or one of the `Operations` of a Go program.
        "administer" Administer(Administer);
    }
    Links "Links" {
        /// Cuts all links from and to nodes.
        "isolate" Isolate(Isolate);
        /// Undoes `isolate` and every `cut` that involves the nodes.
        "reconnect" Reconnect(Nodes);
        /// Cuts links.
        "cut" Cut(Cut);
        /// Undoes a `cut` of the same links.
        "join" Join(Links);
        /// Partitions the cluster: messages pass only within a group. Replaces an earlier partition.
        "partition" Partition(Partition);
        /// Undoes every cut, isolation, partition, hold, clog, redirect and `drop_after`.
        /// Crashes, pauses and stalls stay.
        "heal" Heal;
        /// Stalls links for a time: messages sent meanwhile wait, and leave when the time is over.
        "clog" Clog(Clog);
        /// Breaks the TCP connections of Go programs and servers: both ends get a reset now. With `from` and
        /// `to`, it breaks only the connections that `from` has opened.
        "reset_connections" ResetConnections(Links);
        /// Changes how links treat messages sent from now on.
        "set_link" SetLink(LinkRule);
        /// Lets the requests for one node reach another.
        "redirect" Redirect(Redirect);
    }
    Messages "Messages in flight" {
        /// Holds messages sent over links from now on until they are released.
        "hold" Hold(Hold);
        /// Releases held messages, each with a new latency.
        "release" Release(HeldLinks);
        /// Delivers held messages now, the oldest first.
        "deliver" Deliver(Deliver);
        /// Delivers one held message now: the oldest that matches.
        "deliver_one" DeliverOne(DeliverOne);
        /// Holds the messages in flight that match, until `deliver`, `release` or `heal`.
        /// Later messages overtake them.
        "hold_pending" HoldPending(Pending);
        /// Drops all messages in flight or held that match.
        "drop_pending" DropPending(Pending);
        /// Duplicates all messages in flight or held that match.
        "duplicate_pending" DuplicatePending(Pending);
        /// Puts the matching messages, in flight or held, into a random order.
        "shuffle" Shuffle(Pending);
        /// Drops everything that nodes send after a number of messages, until `stop_dropping`, `heal` or the
        /// end.
        "drop_after" DropAfter(DropAfter);
        /// Undoes `drop_after`.
        "stop_dropping" StopDropping(Nodes);
    }
    Messages "Fixed random draws" {
        /// Fixes the result of later random draws: drops or delays messages of one kind, or sets timeouts.
        "pin" Pin(Pin);
        /// Removes pins, so that draws are random again.
        "unpin" Unpin(Unpin);
    }
    Processes "Crashes and pauses" {
        /// Crashes nodes: they lose their memory and, by default, writes that are not durable.
        "crash" Crash(Crash);
        /// Ends the processes of nodes, but not their machines: they keep what they wrote. A later `crash`
        /// can still lose what a program has not synced. Killed nodes count as `crashed`.
        "kill" Kill(Nodes);
        /// Starts crashed nodes from their durable state.
        "restart" Restart(Nodes);
        /// Shuts nodes down cleanly: pending writes become durable first. See also `transfer_on_shutdown`. A
        /// server gets SIGTERM, and fails if it still runs after 90s. If another fault is active, the server
        /// is killed after 30s instead. In a Go program, Seaworthy calls `Stop` if the program has it.
        "shutdown" Shutdown(Nodes);
        /// Crashes nodes and restarts them at once. Nodes that have crashed only start.
        "reboot" Reboot(Nodes);
        /// Restarts nodes with other options, other settings or another version.
        "restart_with" RestartWith(RestartWith);
        /// Pauses nodes or clients: messages to them wait, and their timers fire late.
        "pause" Pause(Nodes);
        /// Resumes paused nodes or clients.
        "resume" Resume(Nodes);
        /// Crashes a node at one of its file operations.
        "crash_at" CrashAt(CrashAt);
        /// Kills a node at one of its file operations.
        "kill_at" KillAt(KillAt);
        /// Cancels every pending `crash_at`, `kill_at`, `fail_write` and `fail_read` of the nodes.
        "disarm" Disarm(Nodes);
        /// Changes which writes that are not durable survive a crash.
        "set_crash_mode" SetCrashMode(SetCrashMode);
    }
    Processes "Threads of programs" {
        /// Stalls one thread at a lock, call, write or file operation.
        "stall" Stall(StallThread);
        /// Stalls threads at random.
        "stall_randomly" StallRandomly(StallRandomly);
        /// Lets the stalled threads of nodes go on, and cancels each `stall` of theirs that has not begun.
        /// `stall_randomly` stays in force.
        #[cfg_attr(test, schemars(schema_with = "stalls::nodes_with_example"))]
        "release_threads" ReleaseThreads(Nodes);
    }
    Processes "Timers and clocks" {
        /// Holds election and heartbeat timers: they fire only by `tick` until released, even after a crash.
        "hold_timers" HoldTimers(Nodes);
        /// Undoes `hold_timers`: timers that are overdue fire now.
        "release_timers" ReleaseTimers(Nodes);
        /// Fires a timer now.
        "tick" Tick(Tick);
        /// Changes the rate of clocks, or makes them jump.
        "set_clock" SetClock(SetClock);
    }
    Members "Elections" {
        /// Makes one node the leader. The scenario fails if the node loses five elections. If followers
        /// refuse votes while they have a leader, their clocks first jump ahead by an election timeout; with
        /// `lease_reads`, this jump waives the checks of reads. If the node declares `slow_start`, the step
        /// also waits for the answers to its first messages as the leader. The clocks of a Go program do not
        /// jump: its leader is asked for a transfer instead, if the program offers transfers. With
        /// `own_timers`, each node's clock runs ahead only until the node campaigns or votes.
        #[serde(deserialize_with = "nodes")]
        #[cfg_attr(test, schemars(with = "Nodes"))]
        "elect" Elect(Target);
        /// Makes nodes start an election now.
        #[serde(deserialize_with = "nodes")]
        #[cfg_attr(test, schemars(with = "Nodes"))]
        "campaign" Campaign(Target);
        /// Requests a leadership transfer.
        "transfer" Transfer(Transfer);
        /// Asks the leader to choose a successor.
        "hand_over" HandOver(HandOver);
        /// Makes followers forget their leader, so that they may vote for others.
        "forget_leader" ForgetLeader(Nodes);
        /// Reports to nodes that others are unreachable.
        "report_unreachable" ReportUnreachable(ReportUnreachable);
    }
    Members "Configuration changes" {
        /// Requests a configuration change.
        "change" Change(Change);
        /// Requests to leave a joint configuration.
        "leave_joint" LeaveJoint(LeaveJoint);
        /// Replaces a member by a node with an empty disk.
        "replace" Replace(Replace);
        /// Stops all nodes, and starts one as the only member of a new cluster, with its whole log counted as
        /// committed. The disks of the others are wiped, and they stay down. After `restart` they wait to be
        /// added.
        "force_new_cluster" ForceNewCluster(Nodes);
    }
    Snapshots "Snapshots and state machines" {
        /// Makes nodes take a snapshot now.
        "snapshot" Snapshot(Nodes);
        /// Removes log entries that a snapshot covers.
        "compact" Compact(Compact);
        /// Makes a leader send its snapshot.
        "send_snapshot" SendSnapshot(SendSnapshot);
        /// Holds committed entries before they are applied, until `complete_apply` or `release_applies`.
        "hold_applies" HoldApplies(Nodes);
        /// Applies exactly one held entry on each node. The scenario fails if there is none.
        "complete_apply" CompleteApply(Nodes);
        /// Undoes `hold_applies`.
        "release_applies" ReleaseApplies(Nodes);
    }
    Disks "Disks" {
        /// Holds disk writes: nothing becomes durable until `complete_write` or `release_writes`.
        "hold_writes" HoldWrites(Nodes);
        /// Completes the oldest held write of each node. The scenario fails if there is none.
        "complete_write" CompleteWrite(Nodes);
        /// Undoes `hold_writes`: held writes complete, each after its own time.
        "release_writes" ReleaseWrites(Nodes);
        /// Makes one future disk operation fail.
        "fail_write" FailWrite(FailWrite);
        /// Makes one future disk read fail.
        "fail_read" FailRead(FailRead);
        /// Fills disks: writes that do not fit fail.
        "fill_disk" FillDisk(FillDisk);
        /// Undoes `fill_disk`: disks have the capacity of `storage` again.
        "free_disk" FreeDisk(Nodes);
        /// Changes how long writes take.
        "slow_disk" SlowDisk(SlowDisk);
        /// Flips bits of durable data.
        "rot" Rot(Rot);
        /// Makes the next append to a file land on older bytes.
        "misdirect_write" MisdirectWrite(MisdirectWrite);
        /// Makes disks acknowledge an fsync without making the data durable.
        "lie_about_fsync" LieAboutFsync(LieAboutFsync);
        /// Wipes the disks of crashed nodes.
        "wipe" Wipe(Nodes);
        /// Deletes one file of crashed nodes.
        "lose_file" LoseFile(LoseFile);
        /// Copies what is durable on the disks of nodes. Replaces their earlier backups.
        "backup" Backup(Nodes);
        /// Puts the disks of crashed nodes back to their `backup`.
        "restore" Restore(Nodes);
    }
    Flow "Loops, branches and an early end" {
        /// Repeats steps.
        "repeat" Repeat(Repeat);
        /// Runs one of several branches at random.
        "choose" Choose(Vec<Branch>);
        /// Runs a random chain of faults that react to the protocol, as `fuzz` does.
        "provoke" Provoke(Provoke);
        /// Runs steps depending on a predicate.
        "if" If(If);
        /// Ends the run here with success: skips the remaining steps and the liveness check.
        "stop" Stop(Stop);
    }
}

tagged!(Step, "one step with one verb, such as {\"sleep\": \"300ms\"}");

impl Step {
    /// Returns the verbs of all steps.
    pub fn verbs() -> impl Iterator<Item = &'static str> {
        VERBS.iter().copied()
    }

    /// Returns the lists of steps inside it.
    #[must_use]
    #[inline]
    pub fn blocks(&self) -> Vec<&[Self]> {
        let mut blocks = Vec::new();
        self.for_each_block(|steps| blocks.push(steps));
        blocks
    }

    /// Calls `visit` with each of [`Step::blocks`], without allocating.
    #[doc(hidden)]
    #[inline]
    pub fn for_each_block<'a>(&'a self, mut visit: impl FnMut(&'a [Self])) {
        match self {
            Self::Repeat(repeat) => visit(&repeat.steps),
            Self::Choose(branches) => {
                for branch in branches {
                    visit(&branch.steps);
                }
            }
            Self::If(condition) => {
                visit(&condition.then);
                visit(&condition.otherwise);
            }
            _ => {}
        }
    }

    /// Returns whether one of its targets is an empty list.
    #[must_use]
    pub fn has_no_target(&self) -> bool {
        let mut own = self.clone();
        let is_empty = |target: &mut Target| matches!(target, Target::List(items) if items.is_empty());
        own.targets_mut().into_iter().any(is_empty)
    }
}

/// Adds the verbs that may be written as a bare word: all their options have defaults.
#[cfg(test)]
fn bare_verbs(schema: &mut schemars::Schema) {
    // With a reader of `serde_json`, the readers of all steps would be compiled a second time.
    let alone: Vec<&str> =
        Step::verbs().filter(|verb| Step::from_json(&format!("\"{verb}\"")).is_ok()).collect();
    crate::transforms::or_word(schema, &alone);
    // `heal` has no options, and may be written with an empty object too.
    let nothing = serde_json::json!({ "type": "object", "additionalProperties": false });
    if let Some(forms) = schema.get_mut("anyOf").and_then(serde_json::Value::as_array_mut) {
        forms.push(serde_json::json!({
            "type": "object",
            "properties": { "heal": nothing },
            "required": ["heal"],
            "additionalProperties": false,
        }));
    }
}

/// Nodes: a target, or an object with `nodes`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Nodes", transform = crate::transforms::or_target))]
pub struct Nodes {
    /// The nodes.
    pub nodes: Target,
}

shorthand!(Nodes, "a target, or an object with `nodes`", Target, |nodes| Nodes { nodes }, |full| Some(
    &full.nodes
));

/// Reads a target in the forms of [`Nodes`].
pub(crate) fn nodes<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Target, D::Error> {
    <Nodes as Deserialize>::deserialize(deserializer).map(|read| read.nodes)
}
