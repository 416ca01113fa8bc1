//! The machine of a node: the commands that prepare its disk, and then its server.
//!
//! # Commands
//!
//! Each command of `before` runs on a kernel of its own, and the disk is synced after it. The disk is
//! prepared once the last sync has ended. If the node stops earlier, its next start runs all commands again.
//!
//! # Deaths without a verdict
//!
//! Our kernel lacks parts of Linux, and a program that misses one may simply exit. So these deaths end the
//! run without a verdict, unless the disk excuses them:
//!
//! - that of a command;
//! - that of a server on its first start, before the cluster has served;
//! - that of a server soon after the first refusal of a call in the run.
//!
//! Most servers probe for features when they start, and do without them. So a refusal excuses nothing if it
//! comes before the cluster has served, or just after a restart: it would hide every bug in recovery.

use crate::deaths::is_bus_error;
use crate::installation::{Installation, Position};
use crate::running::{RunningKernel, State};
use crate::world::EPOCH;
use seaworthy_kernel::{Kernel, Setup};
use seaworthy_linux::{FileCall, Handle, SyncCall};
use seaworthy_program::{Death, DeathKind};
use seaworthy_runner::adapter::program::{Fx, die, page, withhold_verdict};
use seaworthy_server::{Machine, NodeProgram, ServerNode};
use sim_core::{ProcessId, Span, VirtualTime};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

/// How long after a new refusal a death may be its result.
const SUSPICION: Span = Span::from_secs(1);

/// How long a server counts as starting after a restart.
const RECOVERY: Span = Span::from_secs(1);

/// The waiter of the sync after a command. No kernel gets its result.
const NO_THREAD: u64 = 0;

/// What the nodes of a server run. The paths are those on their machines.
#[derive(Debug)]
pub(crate) struct NativeServer {
    pub(crate) installation: Installation,
    pub(crate) program: String,
    /// The program of each command of `before`.
    pub(crate) before: Vec<String>,
    /// The most bytes on a disk.
    pub(crate) disk_max: u64,
}

/// What outlasts the crashes of the nodes in a run.
#[derive(Clone, Debug, Default)]
struct History {
    /// The nodes on whose disks the commands have not succeeded yet.
    unprepared: BTreeSet<ProcessId>,
    /// The calls that any server was refused, each with the time until which it may explain a death.
    refused: BTreeMap<String, Option<VirtualTime>>,
}

/// The role of a node.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    /// The commands that have not begun. The last one is the server.
    waiting: VecDeque<Arc<Setup>>,
    /// The program of the last one that has begun.
    current: String,
    is_new_disk: bool,
    /// When the recovery of its server ends, if that has run on this disk before.
    recovery_end: Option<VirtualTime>,
    /// Whether it has got SIGTERM before its server has begun.
    is_cancelled: bool,
    /// Its last refused call that may explain a death, and until when.
    new_refusal: Option<(String, VirtualTime)>,
}

impl NativeServer {
    pub(crate) fn start(&self, node: &ServerNode, life: u32, fx: Fx<'_, '_>) -> RunningKernel<Node> {
        let (mut machine, is_new_disk) = Machine::start(false, life, fx);
        machine.hide_idle_wake_ups();
        fx.set_tree_limit(self.disk_max);

        let id = fx.id();
        let is_unprepared = is_new_disk || page::<History>(fx).unprepared.contains(&id);
        let launch = node.launch(is_unprepared, fx);
        let at = Position { machine: id.0, nodes: node.node_count() };

        let mut waiting = VecDeque::new();
        if is_unprepared {
            page::<History>(fx).unprepared.insert(id);
            for (program, arguments) in self.before.iter().zip(&launch.before) {
                waiting.push_back(Arc::new(self.installation.setup(program, arguments, &launch, at)));
            }
        }
        waiting.push_back(Arc::new(self.installation.setup(&self.program, &launch.arguments, &launch, at)));

        let role = Node {
            waiting,
            current: String::new(),
            is_new_disk,
            recovery_end: (!is_unprepared).then(|| fx.now().after(RECOVERY)),
            is_cancelled: false,
            new_refusal: None,
        };
        RunningKernel::new(machine, role)
    }
}

impl NodeProgram for RunningKernel<Node> {
    fn run_node(&mut self, node: &ServerNode, fx: Fx<'_, '_>) {
        if self.role.is_cancelled {
            return self.end(exit("SIGTERM has ended the commands of `before`"), node, fx);
        }
        if self.is_idle() {
            if self.machine.files.is_syncing() {
                return;
            }
            if self.machine.files.has_failed() {
                return self.end(exit("the commands of `before` cannot prepare the disk"), node, fx);
            }
            self.begin_next(fx);
        }

        let (state, seen) = self.step(&[], fx);
        if !self.is_preparing() {
            for call in seen.refused {
                self.note_refusal(call, fx);
            }
        }

        match state {
            // It has crashed at a write, or a stall has killed it.
            _ if fx.has_stopped() => {}
            State::Waits(timer) => self.machine.set_wake(timer, fx),
            State::Ended { has_succeeded: true, .. } if self.is_preparing() => self.sync_disk(fx),
            State::Ended { death, .. } => self.end(death, node, fx),
        }
    }

    fn terminate(&mut self) {
        self.role.is_cancelled = self.is_preparing();
        if let Some(kernel) = &mut self.kernel {
            kernel.terminate();
        }
    }

    fn end_stalls(&mut self) -> bool {
        self.kernel.as_mut().is_some_and(Kernel::end_stalls)
    }
}

impl RunningKernel<Node> {
    fn is_preparing(&self) -> bool {
        !self.role.waiting.is_empty()
    }

    fn begin_next(&mut self, fx: Fx<'_, '_>) {
        let setup = self.role.waiting.pop_front().expect("the process ends with its server");
        self.role.current.clone_from(&setup.command[0]);
        self.begin(setup);

        if !self.is_preparing() {
            let id = fx.id();
            page::<History>(fx).unprepared.remove(&id);
        }
    }

    fn note_refusal(&mut self, call: String, fx: Fx<'_, '_>) {
        let now = fx.now();
        let is_recovering = self.role.recovery_end.is_some_and(|end| now <= end);
        let is_suspect = ServerNode::has_cluster_served(fx) && !is_recovering;

        let if_new = is_suspect.then(|| now.after(SUSPICION));
        let until = *page::<History>(fx).refused.entry(call.clone()).or_insert(if_new);
        if let Some(until) = until.filter(|until| now <= *until) {
            self.role.new_refusal = Some((call, until));
        }
    }

    fn sync_disk(&mut self, fx: Fx<'_, '_>) {
        self.machine.set_wake(None, fx);
        self.machine.files.at = None;
        let sync = FileCall::Sync(SyncCall::FileSystem);
        let result = self.machine.files.call(NO_THREAD, Handle::ROOT, sync, EPOCH, fx);
        assert!(result.is_none(), "a sync of the root waits for the disk");
    }

    /// Ends the process after a command or the server has ended.
    fn end(&self, death: Death, node: &ServerNode, fx: Fx<'_, '_>) {
        let has_failed_command = self.is_preparing() && !self.role.is_cancelled;
        if !has_failed_command && node.accept_end(&death, fx) {
            return;
        }

        // A full disk ends a program with SIGBUS if it stores to a mapped file.
        let is_of_full_disk = is_bus_error(&death) && self.machine.files.excuses_exit();
        if is_of_full_disk || self.machine.excuses(&death, fx) {
            return self.machine.stop_after_disk_error(&death, fx);
        }

        if let Some(doubt) = self.doubt(&death, fx) {
            let message = format!("{doubt}: {}{}", death.message, self.log.last_words());
            withhold_verdict(&Death { message, ..death.clone() }, fx);
        }
        die(death, fx)
    }

    /// Returns why a death may not be the fault of the server.
    fn doubt(&self, death: &Death, fx: Fx<'_, '_>) -> Option<String> {
        let Node { current, is_new_disk, recovery_end, new_refusal, .. } = &self.role;
        if self.is_preparing() {
            let again = if *is_new_disk { "" } else { ", perhaps because it has run on this disk already" };
            return Some(format!("`{current}` of `before` has failed{again}"));
        }
        if death.kind == DeathKind::Unsupported {
            return None;
        }

        if recovery_end.is_none() && !ServerNode::has_cluster_served(fx) {
            return Some("it ended before the cluster had served".into());
        }
        let (call, _) = new_refusal.as_ref().filter(|(_, until)| fx.now() <= *until)?;
        Some(format!("it ended just after Seaworthy had refused `{call}`"))
    }
}

fn exit(message: &str) -> Death {
    Death { kind: DeathKind::Exit, message: message.into(), stack: Vec::new() }
}
