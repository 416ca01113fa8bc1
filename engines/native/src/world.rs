//! Gives a kernel the disk and the network of its process, and turns its reports into records.

use crate::assertions::Assertions;
use crate::audit::{Audit, Unrecorded};
use crate::deaths::announces_panic;
use crate::log::Log;
use crate::unsupported_calls::{Change, UnsupportedCalls};
use crate::{printing, udp};
use seaworthy_kernel::{BusyWaits, Report, Stream, World};
use seaworthy_linux::{Datagram, Errno, FileCall, FileResult, Handle, SocketAnswer, SocketCall, Update};
use seaworthy_record::record::ProgramNote;
use seaworthy_runner::adapter::program::{Fx, Notebook, page};
use seaworthy_server::{Machine, MachineHost, call_log, stalls};
use sim_core::Span;
use sim_core::program::tracing::{self, SharedTracer};
use sim_core::program::{Death, Frame, Stalls};

/// The epoch of every sync. No record shows the term of a server.
pub(crate) const EPOCH: u64 = 0;

/// What a step leaves to the role of the machine.
#[derive(Debug, Default)]
pub(crate) struct Seen {
    /// The standard output, unless that is part of the log.
    pub(crate) output: Vec<u8>,
    /// The unsupported system calls that the program made or worked around.
    pub(crate) unsupported_calls: Vec<Change>,
    /// The unsupported system calls of hooks, each with the number of its command.
    pub(crate) unsupported_hook_calls: Vec<(u64, String)>,
    /// The crashes of other processes than the first, each with the status that a shell would report.
    pub(crate) crashes: Vec<(Death, u8)>,
}

/// The run state extension that holds what the servers have written to `/dev/ledger`.
#[derive(Clone, Default)]
struct Ledger(Vec<u8>);

/// The world of a kernel during one step.
pub(crate) struct ProcessWorld<'a, 'w> {
    machine: &'a mut Machine,
    log: &'a mut Log,
    unsupported_calls: &'a mut UnsupportedCalls,
    assertions: Option<&'a mut Assertions>,
    /// Whether the standard output has the answers of a client.
    has_answers: bool,
    /// The hook that is running. What it does says nothing about the server.
    command: Option<u64>,
    seen: Seen,
    audit: Audit,
    fx: Fx<'a, 'w>,
}

impl<'a, 'w> ProcessWorld<'a, 'w> {
    pub(crate) fn new(
        machine: &'a mut Machine,
        log: &'a mut Log,
        unsupported_calls: &'a mut UnsupportedCalls,
        assertions: Option<&'a mut Assertions>,
        has_answers: bool,
        fx: Fx<'a, 'w>,
    ) -> Self {
        Self {
            machine,
            log,
            unsupported_calls,
            assertions,
            has_answers,
            command: None,
            seen: Seen::default(),
            audit: Audit::default(),
            fx,
        }
    }

    /// Ends the step, perhaps the last one of its command.
    pub(crate) fn finish(self, is_last: bool, unrecorded: &mut Unrecorded) -> Seen {
        if is_last {
            self.machine.show_wake_up(self.fx);
        }

        self.log.end_step(self.fx);
        self.audit.finish(unrecorded, self.fx);
        Seen { unsupported_calls: core::mem::take(&mut self.unsupported_calls.changes), ..self.seen }
    }

    /// Notes that the program does something that others can see.
    fn note_activity(&mut self) {
        self.machine.show_wake_up(self.fx);
        self.machine.note_activity();
    }
}

impl World for ProcessWorld<'_, '_> {
    fn file(&mut self, waiter: u64, handle: Handle, call: FileCall<'_>) -> Option<FileResult> {
        if let FileCall::Sync(_) = call {
            self.note_activity();
        }
        self.machine.show_wake_up(self.fx);
        self.audit.on_file(&call);
        let creates = matches!(call, FileCall::Update(Update::Open { flags, .. }, _) if flags.creates);
        if creates && self.command.is_none() {
            self.unsupported_calls.on_create();
        }
        self.machine.files.call(waiter, handle, call, EPOCH, self.fx)
    }

    fn set_place(&mut self, at: Option<Frame>) {
        self.machine.files.at = at;
    }

    fn socket(&mut self, number: u64, call: SocketCall<'_>) -> Result<SocketAnswer, Errno> {
        self.note_activity();
        self.audit.on_socket(&call);
        if self.command.is_none() && matches!(call, SocketCall::Send(_)) {
            self.unsupported_calls.on_send();
        }
        self.machine.sockets.call(number, call, self.fx)
    }

    fn send_datagram(&mut self, datagram: Datagram) -> Result<(), Errno> {
        self.note_activity();
        self.audit.on_bytes(&datagram.bytes);
        if self.command.is_none() {
            self.unsupported_calls.on_send();
        }
        datagram.send::<MachineHost>(udp::message, self.fx)
    }

    fn stalls(&mut self) -> &mut Stalls {
        stalls(self.fx)
    }

    fn busy_waits(&mut self) -> Option<&mut BusyWaits> {
        Some(page(self.fx))
    }

    fn repeat(&mut self, waits: BusyWaits) {
        if let Some(repeater) = self.fx.notebook::<Notebook>().repeater.clone() {
            let _unseen = tracing::suspend();
            call_log::suspend(|| repeater(&|notebook| *notebook.page_mut() = waits.clone()));
        }
    }

    fn ledger(&mut self) -> Option<&mut Vec<u8>> {
        let is_server = self.assertions.is_some() && self.command.is_none();
        if !is_server {
            return None;
        }
        self.note_activity();
        Some(&mut page::<Ledger>(self.fx).0)
    }

    fn report(&mut self, report: Report<'_>) {
        self.audit.on_report(&report, self.fx);
        if let Report::Stalled(_) | Report::Continued(_) | Report::Killed = report {
            self.note_activity();
        }

        match report {
            Report::Asserted { .. } | Report::Called(_) if self.command.is_some() => {}
            Report::Printed(Stream::Output, line) if self.has_answers => {
                self.seen.output.extend_from_slice(line);
                self.seen.output.push(b'\n');
            }
            Report::Printed(_, line) => {
                self.note_activity();
                self.log.add(line, self.machine.now(), self.fx);
            }
            Report::Asserted { process, bytes } => {
                self.note_activity();
                if let Some(assertions) = &mut self.assertions {
                    assertions.add(process, bytes, self.machine, self.fx);
                }
            }
            Report::Stack(frames) => self.log.last_panic.next_stack = frames,
            Report::Refused(call) => match self.command {
                Some(number) => self.seen.unsupported_hook_calls.push((number, call.into())),
                None => self.unsupported_calls.on_unsupported(call),
            },
            Report::Called(call) => self.unsupported_calls.on_call(&call),
            Report::ChildFailed { death, shell_status, has_exited } => {
                let now = self.machine.now();
                self.log.dead_threads.note_failed_child();
                if let Some(crash) = self.log.last_panic.crash_of_child(death, shell_status, has_exited, now)
                {
                    self.note_activity();
                    self.seen.crashes.push((crash, shell_status));
                }
            }
            Report::Stalled(stall) => self.fx.note(ProgramNote::Stalled(stall).into()),
            Report::Continued(site) => self.fx.note(ProgramNote::Continued(site).into()),
            Report::Killed => {
                self.fx.keep_machine_running();
                self.fx.stop();
            }
            Report::Used { .. } => {}
        }
    }

    fn set_command(&mut self, number: Option<u64>) {
        self.command = number;
    }

    fn take_output(&mut self, stream: Stream, bytes: &[u8]) {
        if !self.has_answers {
            printing::pass_on(stream, bytes, self.fx);
        }
    }

    fn logs_calls(&self) -> bool {
        !self.has_answers && call_log::is_open()
    }

    fn log_call(&mut self, time: u64, line: &str) {
        // The clock of a machine may drift or jump, so only its progress within this step counts.
        let lead = Span::from_nanos(time.saturating_sub(self.machine.now()));
        call_log::add(self.fx.now().after(lead), self.fx.id(), line);
    }

    fn needs_stack(&self, line: &[u8]) -> bool {
        announces_panic(line)
    }

    fn tracer(&self) -> Option<SharedTracer> {
        tracing::tracer_of(self.fx.id())
    }

    fn has_stopped(&self) -> bool {
        self.fx.has_stopped()
    }
}
