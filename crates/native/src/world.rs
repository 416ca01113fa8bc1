//! Gives a kernel the disk and the network of its process, and turns its reports into records.

use crate::audit::Audit;
use crate::log::Log;
use crate::udp;
use seaworthy_checker::record::ProgramNote;
use seaworthy_kernel::{Report, Stream, World};
use seaworthy_linux::{Datagram, Errno, FileCall, FileResult, Handle, SocketAnswer, SocketCall};
use seaworthy_program::{Frame, Stalls};
use seaworthy_runner::adapter::program::Fx;
use seaworthy_server::{Machine, MachineHost, stalls};

/// The epoch of every sync. No record shows the term of a server.
pub(crate) const EPOCH: u64 = 0;

/// What a step leaves to the role of the machine.
#[derive(Debug, Default)]
pub(crate) struct Seen {
    /// The standard output, unless that is part of the log.
    pub(crate) output: Vec<u8>,
    /// The calls that the kernel has refused.
    pub(crate) refused: Vec<String>,
}

/// The world of a kernel during one step.
pub(crate) struct ProcessWorld<'a, 'w> {
    machine: &'a mut Machine,
    log: &'a mut Log,
    /// Whether the standard output has the answers of a client.
    has_answers: bool,
    seen: Seen,
    audit: Audit,
    fx: Fx<'a, 'w>,
}

impl<'a, 'w> ProcessWorld<'a, 'w> {
    pub(crate) fn new(machine: &'a mut Machine, log: &'a mut Log, has_answers: bool, fx: Fx<'a, 'w>) -> Self {
        Self { machine, log, has_answers, seen: Seen::default(), audit: Audit::default(), fx }
    }

    /// Ends the step.
    pub(crate) fn finish(self) -> Seen {
        self.log.end_step(self.fx);
        self.audit.finish(self.fx);
        self.seen
    }
}

impl World for ProcessWorld<'_, '_> {
    fn file(&mut self, waiter: u64, handle: Handle, call: FileCall<'_>) -> Option<FileResult> {
        if let FileCall::Sync(_) = call {
            self.machine.note_activity();
        }
        self.audit.on_file(&call);
        self.machine.files.call(waiter, handle, call, EPOCH, self.fx)
    }

    fn set_place(&mut self, at: Option<Frame>) {
        self.machine.files.at = at;
    }

    fn socket(&mut self, number: u64, call: SocketCall<'_>) -> Result<SocketAnswer, Errno> {
        self.machine.note_activity();
        self.audit.on_socket(&call);
        self.machine.sockets.call(number, call, self.fx)
    }

    fn send_datagram(&mut self, datagram: Datagram) -> Result<(), Errno> {
        self.machine.note_activity();
        self.audit.on_bytes(&datagram.bytes);
        datagram.send::<MachineHost>(udp::message, self.fx)
    }

    fn stalls(&mut self) -> &mut Stalls {
        stalls(self.fx)
    }

    fn report(&mut self, report: Report<'_>) {
        self.audit.on_report(&report);
        match report {
            Report::Printed(Stream::Output, line) if self.has_answers => {
                self.seen.output.extend_from_slice(line);
                self.seen.output.push(b'\n');
            }
            Report::Printed(_, line) => {
                self.machine.note_activity();
                self.log.add(line, self.machine.now(), self.fx);
            }
            Report::Refused(call) => self.seen.refused.push(call.into()),
            Report::Stalled(stall) => self.fx.note(ProgramNote::Stalled(stall).into()),
            Report::Continued(site) => self.fx.note(ProgramNote::Continued(site).into()),
            Report::Killed => {
                self.fx.keep_machine_running();
                self.fx.stop();
            }
            Report::Called(_) | Report::Loaded(_) => {}
        }
    }

    fn has_stopped(&self) -> bool {
        self.fx.has_stopped()
    }
}
