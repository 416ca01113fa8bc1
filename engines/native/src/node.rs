//! The machine of a node: the commands that prepare its disk, and then its server.
//!
//! # Commands
//!
//! Each command of `before` runs on a kernel of its own, and the disk is synced after it. The disk is
//! prepared once the last sync has ended. If the node stops earlier, its next start gets an empty disk and
//! runs all commands again, because a command such as `format` cannot run twice.
//!
//! Nothing runs while one of the node's templates waits for a hook's output.
//!
//! # Ends
//!
//! This module reports how each server process ended, and which unsupported system calls it made.
//! `seaworthy-server` decides what that means. Hooks do not count as server processes.

use crate::assertions;
use crate::commands::Commands;
use crate::deaths::is_crash;
use crate::installation::{Installation, Position, command_of};
use crate::running::{RunningKernel, State};
use crate::unsupported_calls::Change;
use crate::world::{EPOCH, Seen};
use core::mem::take;
use seaworthy_kernel::{Kernel, Setup};
use seaworthy_linux::coverage::FunctionCoverage;
use seaworthy_linux::{FileCall, Files, Handle, SyncCall};
use seaworthy_record::record::ProgramNote;
use seaworthy_runner::adapter::program::{Fx, page};
use seaworthy_server::{
    Duties, Launch, Machine, MachineHost, NodeProcessKind, NodeProgram, ProcessEnd, ServerNode,
};
use sim_core::program::Death;
use sim_core::record::CommandKind;
use sim_core::small_map::SmallSet;
use sim_core::{DeathKind, ProcessId};
use std::collections::VecDeque;
use std::sync::Arc;

/// The waiter of the sync after a command. No kernel gets its result.
const NO_THREAD: u64 = 0;

/// What the nodes of one role run. The paths are those on their machines.
#[derive(Debug)]
pub(crate) struct NativeServer {
    pub(crate) installation: Installation,
    pub(crate) program: String,
    /// The program of each command of `before`.
    pub(crate) before: Vec<String>,
    /// The program of each hook.
    pub(crate) hooks: Vec<String>,
    /// Whether a dead thread only gives a warning.
    pub(crate) catches_panics: bool,
    pub(crate) coverage: Option<Arc<FunctionCoverage>>,
}

/// What outlasts the crashes of the nodes in a run.
#[derive(Clone, Debug, Default)]
struct History {
    /// The nodes on whose disks the commands have not succeeded yet.
    unprepared: SmallSet<ProcessId>,
}

/// The role of a node.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    server: Arc<NativeServer>,
    /// Whether its templates miss an output. Nothing is `waiting` until they have it.
    awaits_output: bool,
    commands: Commands,
    /// The commands that have not begun. The last one is the server.
    waiting: VecDeque<Arc<Setup>>,
    /// The program of the last one that has begun.
    current: String,
    /// Whether it has got SIGTERM before its server has begun.
    is_cancelled: bool,
}

impl NativeServer {
    pub(crate) fn start(
        self: &Arc<Self>,
        node: &ServerNode,
        life: u32,
        fx: Fx<'_, '_>,
    ) -> RunningKernel<Node> {
        let id = fx.id();
        if page::<History>(fx).unprepared.contains(&id) {
            fx.discard_tree();
        }

        let (mut machine, is_new_disk) = Machine::start(false, life, fx);
        machine.hide_idle_wake_ups();
        Files::<MachineHost>::track_losses(fx);

        let launch = node.launch(is_new_disk, fx);
        if is_new_disk {
            page::<History>(fx).unprepared.insert(id);
        }

        let mut role = Node {
            server: self.clone(),
            awaits_output: false,
            commands: Commands::new(self.hooks.clone()),
            waiting: VecDeque::new(),
            current: String::new(),
            is_cancelled: false,
        };
        role.plan(&launch, node, fx);
        RunningKernel::new(machine, role)
    }
}

impl Node {
    /// Lists the commands of `before` and the server, unless an output is missing.
    fn plan(&mut self, launch: &Launch, node: &ServerNode, fx: Fx<'_, '_>) {
        self.awaits_output = launch.awaited.is_some();
        if self.awaits_output {
            return;
        }

        let native = &self.server;
        let at = Position { machine: fx.id().0, cluster: Some(node.layout()) };
        let setup = |program: &str, arguments: &[String]| Setup {
            poll_interval: node.choices().poll_interval.unwrap_or_default(),
            has_one_core: node.choices().one_core,
            coverage: native.coverage.clone(),
            ..native.installation.setup(program, arguments, launch, at)
        };

        for (program, arguments) in native.before.iter().zip(&launch.before) {
            self.waiting.push_back(Arc::new(setup(program, arguments)));
        }
        let mut server = setup(&native.program, &launch.arguments);
        assertions::set_output(&mut server, fx);
        self.waiting.push_back(Arc::new(server));
    }
}

impl NodeProgram for RunningKernel<Node> {
    fn run_node(&mut self, node: &ServerNode, fx: Fx<'_, '_>) {
        if self.role.is_cancelled {
            let what =
                if self.role.awaits_output { "the wait for an output" } else { "the commands of `before`" };
            return self.end(exit(&format!("SIGTERM has ended {what}")), None, node, fx);
        }
        if self.role.awaits_output {
            self.machine.show_wake_up(fx);
            let launch = node.fill_launch(fx);
            self.role.plan(&launch, node, fx);
            if self.role.awaits_output {
                let next = self.machine.now().saturating_add(ServerNode::OUTPUT_POLL.nanos());
                return self.machine.set_wake(Some(next), fx);
            }
        }
        if self.is_idle() {
            if self.machine.files.is_syncing() {
                return;
            }
            if self.machine.files.has_failed() {
                return self.end(exit("the commands of `before` cannot prepare the disk"), None, node, fx);
            }
            self.begin_next(node, fx);
        }

        let (state, seen) = self.step_with_commands(node, fx);
        let panic = self.log.last_panic.unreported.take();
        let dead_threads = self.log.dead_threads.take(self.machine.now());
        if !self.is_preparing() {
            for change in seen.unsupported_calls {
                match change {
                    Change::Unsupported(call) => ServerNode::note_refusal(call, fx),
                    Change::WorkedAround(call) => ServerNode::note_workaround(&call, fx),
                }
            }
            self.assertions.end_step(fx);

            // A start script passes the crash of its server on, which is then reported only once.
            let is_passed_on = matches!(&state, State::Ended { death, .. } if is_crash(death));
            let has_crashed_child = !seen.crashes.is_empty();
            if !is_passed_on && !fx.has_stopped() {
                for (death, status) in seen.crashes {
                    self.report_end(NodeProcessKind::Child, death, Some(status), node, fx);
                }
            }

            // A panic that ends a process is reported as that end.
            let survived = if is_passed_on || has_crashed_child { None } else { panic };
            for death in survived.into_iter().chain(dead_threads) {
                node.on_survived_panic(&death, self.role.server.catches_panics, &self.machine, fx);
            }
        }

        match state {
            // It has crashed at a write, or a stall has killed it.
            _ if fx.has_stopped() => {}
            State::Waits(timer) => {
                let next = timer.into_iter().chain(self.role.commands.duties.deadline()).min();
                self.machine.set_wake(next, fx);
            }
            State::Ended { has_succeeded: true, .. } if self.is_preparing() => self.sync_disk(fx),
            State::Ended { death, shell_status, .. } => self.end(death, shell_status, node, fx),
        }
    }

    fn terminate(&mut self) {
        self.role.is_cancelled = self.is_preparing();
        self.role.commands.duties.close();
        if let Some(kernel) = &mut self.kernel {
            kernel.terminate();
        }
    }

    fn end_stalls(&mut self) -> bool {
        self.kernel.as_mut().is_some_and(Kernel::end_stalls)
    }

    fn duties(&mut self) -> Option<&mut Duties> {
        Some(&mut self.role.commands.duties)
    }
}

impl RunningKernel<Node> {
    fn is_preparing(&self) -> bool {
        self.role.awaits_output || !self.role.waiting.is_empty()
    }

    fn step_with_commands(&mut self, node: &ServerNode, fx: Fx<'_, '_>) -> (State, Seen) {
        if let Some(kernel) = &mut self.kernel {
            self.role.commands.before_step(kernel, &mut self.machine, node, fx);
        }

        let (state, mut seen) = self.step_without_record(&[], fx);
        for (number, call) in take(&mut seen.unsupported_hook_calls) {
            self.role.commands.note_unsupported_call(number, call);
        }
        if !fx.has_stopped()
            && let Some(kernel) = &mut self.kernel
        {
            self.role.commands.after_step(kernel, &mut self.machine, node, fx);
        }

        let claims = take(&mut self.role.commands.duties.claims);
        self.record_calls(claims, fx);
        for line in take(&mut self.role.commands.duties.lines) {
            fx.note(ProgramNote::Printed(line.into()).into());
        }
        (state, seen)
    }

    fn begin_next(&mut self, node: &ServerNode, fx: Fx<'_, '_>) {
        let setup = self.role.waiting.pop_front().expect("the process ends with its server");
        self.role.current.clone_from(&setup.command[0]);
        let kind = if self.is_preparing() { CommandKind::Preparation } else { CommandKind::Main };
        node.capture_command(command_of(&setup, kind), fx);
        self.begin(setup);

        if !self.is_preparing() {
            self.is_server = true;
            let id = fx.id();
            page::<History>(fx).unprepared.remove(&id);
            self.role.commands.duties.begin(node, self.machine.now(), fx);
        }
    }

    fn sync_disk(&mut self, fx: Fx<'_, '_>) {
        self.machine.set_wake(None, fx);
        self.machine.files.at = None;
        let sync = FileCall::Sync(SyncCall::FileSystem);
        let result = self.machine.files.call(NO_THREAD, Handle::ROOT, sync, EPOCH, fx);
        assert!(result.is_none(), "a sync of the root waits for the disk");
    }

    /// Reports the end of a command of `before`, or of the server.
    fn end(&self, death: Death, shell_status: Option<u8>, node: &ServerNode, fx: Fx<'_, '_>) {
        let process = if self.is_preparing() && !self.role.is_cancelled {
            let program = self.role.current.clone();
            NodeProcessKind::Preparation {
                program,
                has_unsupported_call: self.unsupported_calls.is_any_open(),
            }
        } else {
            NodeProcessKind::Server
        };
        self.report_end(process, death, shell_status, node, fx);
    }

    fn report_end(
        &self,
        process: NodeProcessKind,
        death: Death,
        shell_status: Option<u8>,
        node: &ServerNode,
        fx: Fx<'_, '_>,
    ) {
        let end = ProcessEnd { process, death, shell_status, last_words: self.log.last_words() };
        node.on_end(end, &self.machine, fx);
    }
}

fn exit(message: &str) -> Death {
    Death { kind: DeathKind::Exit, message: message.into(), stack: Vec::new() }
}
