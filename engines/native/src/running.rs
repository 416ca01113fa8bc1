//! A kernel in a process of the simulation: what a node, a client and a trial have in common.

use crate::assertions::Assertions;
use crate::audit::Unrecorded;
use crate::log::Log;
use crate::udp;
use crate::unsupported_calls::UnsupportedCalls;
use crate::world::{ProcessWorld, Seen};
use core::fmt::Debug;
use seaworthy_kernel::{Boot, Kernel, Setup, Step};
use seaworthy_linux::{FileResult, SocketEvent};
use seaworthy_record::record::Observation;
use seaworthy_runner::adapter::Message;
use seaworthy_runner::adapter::program::{Footprint, Fx, page};
use seaworthy_server::{Machine, Program};
use sim_core::ProcessId;
use sim_core::program::tracing::{self, Traceable};
use sim_core::program::{Death, Thread};
use sim_core::small_map::SmallMap;
use std::sync::Arc;

/// The run state extension that holds the last boot of each machine.
#[derive(Clone, Debug, Default)]
struct Boots(SmallMap<ProcessId, Boot>);

/// A machine with the kernel of its current command, and what its role `R` adds.
#[derive(Clone, Debug)]
pub(crate) struct RunningKernel<R> {
    pub(crate) machine: Machine,
    pub(crate) log: Log,
    pub(crate) assertions: Assertions,
    pub(crate) role: R,
    /// The command that starts in the next step.
    next: Option<Arc<Setup>>,
    /// There is none before a command has started, and after it has ended.
    pub(crate) kernel: Option<Kernel>,
    /// Whether the command reads its standard input, and answers on its standard output.
    has_answers: bool,
    /// Whether the command is a server. gdb sees no other, and only a server's assertions count.
    pub(crate) is_server: bool,
    unrecorded: Unrecorded,
    pub(crate) unsupported_calls: UnsupportedCalls,
}

/// What a step has led to.
#[derive(Debug)]
pub(crate) enum State {
    /// The machine waits for an event, or at most until this time.
    Waits(Option<u64>),
    /// Its command has ended, perhaps with the status 0. It has no status if the simulator has ended it.
    Ended { death: Death, has_succeeded: bool, shell_status: Option<u8> },
}

impl<R> RunningKernel<R> {
    /// Returns a machine that has no command yet.
    pub(crate) fn new(machine: Machine, role: R) -> Self {
        Self {
            machine,
            log: Log::default(),
            assertions: Assertions::default(),
            role,
            next: None,
            kernel: None,
            has_answers: false,
            is_server: false,
            unrecorded: Unrecorded::default(),
            unsupported_calls: UnsupportedCalls::default(),
        }
    }

    /// Lets the next step start a command on a new kernel.
    pub(crate) fn begin(&mut self, setup: Arc<Setup>) {
        self.has_answers = setup.has_input;
        self.unsupported_calls = UnsupportedCalls::default();
        self.next = Some(setup);
    }

    /// Returns whether no command runs, or is about to.
    pub(crate) const fn is_idle(&self) -> bool {
        self.next.is_none() && self.kernel.is_none()
    }

    /// Adds bytes to the standard input of the command, and runs it until it waits.
    pub(crate) fn step(&mut self, input: &[u8], fx: Fx<'_, '_>) -> (State, Seen) {
        let result = self.step_without_record(input, fx);
        self.record_calls(Vec::new(), fx);
        result
    }

    /// Records the system calls of the last step, unless that was a hidden wake-up.
    pub(crate) fn record_calls(&mut self, observed: Vec<Observation>, fx: Fx<'_, '_>) {
        if !self.machine.end_hidden_wake_up() {
            self.unrecorded.record(observed, fx);
        }
    }

    /// Does the same as [`Self::step`], but [`Self::record_calls`] must follow before any other record.
    pub(crate) fn step_without_record(&mut self, input: &[u8], fx: Fx<'_, '_>) -> (State, Seen) {
        let id = fx.id();
        let last_boot = page::<Boots>(fx).0.get(&id).cloned();
        let random = self.machine.draw_step(fx);
        let step = Step { now: self.machine.now(), wall_offset: self.machine.wall_offset(), random };
        let mut world = ProcessWorld::new(
            &mut self.machine,
            &mut self.log,
            &mut self.unsupported_calls,
            self.is_server.then_some(&mut self.assertions),
            self.has_answers,
            fx,
        );

        let _unseen = (!self.is_server).then(tracing::suspend);
        let run = || {
            if let Some(setup) = self.next.take() {
                self.kernel = Some(Kernel::boot(setup, last_boot, step, &mut world)?);
            }
            let Some(kernel) = &mut self.kernel else { return Ok(None) };
            if !input.is_empty() {
                kernel.add_input(input);
            }
            kernel.run(step, &mut world)
        };
        let result = run();
        let seen = world.finish(result.is_err(), &mut self.unrecorded);
        if let Some(kernel) = &self.kernel {
            page::<Boots>(fx).0.insert(id, kernel.current_boot());
        }

        let state = match result {
            Ok(timer) => State::Waits(timer),
            // No program has started, so neither a status nor the log explains this death.
            Err(death) if self.kernel.is_none() => {
                State::Ended { death, has_succeeded: false, shell_status: None }
            }
            Err(death) => {
                let shell_status = self.kernel.as_ref().and_then(Kernel::shell_status);
                let status = self.kernel.take().and_then(|kernel| kernel.exit_status());
                let death = self.log.last_panic.word(death, status, step.now);
                State::Ended { death, has_succeeded: status == Some(0), shell_status }
            }
        };
        (state, seen)
    }
}

impl<R: Clone + Debug + Send + Sync + 'static> Program for RunningKernel<R> {
    type SocketData = ();

    fn machine(&self) -> &Machine {
        &self.machine
    }

    fn machine_mut(&mut self) -> &mut Machine {
        &mut self.machine
    }

    fn footprint(&self) -> Option<Footprint> {
        let (bytes, processes) = self.kernel.as_ref().map_or(Some((0, 0)), Kernel::real_size)?;
        Some(Footprint { bytes, processes })
    }

    fn threads(&self) -> Vec<Thread> {
        self.kernel.as_ref().map(Kernel::threads).unwrap_or_default()
    }

    fn traceable(&self) -> Option<&dyn Traceable> {
        if self.is_server { Some(self.kernel.as_ref()?) } else { None }
    }

    fn add_socket_event(&mut self, number: u64, event: SocketEvent<'_>) {
        self.machine.note_activity();
        if let Some(kernel) = &mut self.kernel {
            kernel.on_socket(number, event);
        }
    }

    fn add_message(&mut self, message: &Message) -> bool {
        let (Some(kernel), Some(datagram)) = (&mut self.kernel, udp::datagram(message)) else { return false };
        kernel.on_datagram(datagram);
        self.machine.note_activity();
        true
    }

    fn add_file_result(&mut self, waiter: u64, result: FileResult) {
        if let Some(kernel) = &mut self.kernel {
            kernel.on_sync(waiter, result);
        }
    }

    fn end_wake_up(&self, fx: Fx<'_, '_>) {
        self.machine.discount_idle_wake_up(fx);
    }
}
