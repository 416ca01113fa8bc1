//! Exchanges the packets of gdb's remote protocol. Between two calls, gdb waits for a stop or has left.

use super::target::Process;
use gdbstub::stub::state_machine::GdbStubStateMachine;
use gdbstub::stub::{DisconnectReason, GdbStub, GdbStubError, MultiThreadStopReason};
use sim_core::Stamp;
use sim_core::program::tracing::StoppedProgram;
use std::convert::Infallible;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::net::UnixStream;
use std::sync::Arc;

pub(super) type StopReason = MultiThreadStopReason<u64>;

type Protocol = GdbStubStateMachine<'static, Process, Socket>;

/// What gdb sends for Ctrl-C.
const INTERRUPT: u8 = 3;

/// One direction of the connection. `gdbstub` writes single bytes, so this collects each packet.
struct Socket {
    stream: Arc<UnixStream>,
    packet: Vec<u8>,
}

impl gdbstub::conn::Connection for Socket {
    type Error = io::Error;

    fn write(&mut self, byte: u8) -> io::Result<()> {
        self.packet.push(byte);
        Ok(())
    }

    fn flush(&mut self) -> io::Result<()> {
        (&*self.stream).write_all(&core::mem::take(&mut self.packet))
    }
}

/// The other direction.
struct Input(Arc<UnixStream>);

impl Read for Input {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        (&*self.0).read(bytes)
    }
}

/// The connection to gdb.
pub(super) struct Link {
    pub(super) target: Process,
    /// The state of the protocol, unless gdb has left.
    protocol: Option<Protocol>,
    input: BufReader<Input>,
    /// Whether Ctrl-C has come during a stop.
    has_interrupt: bool,
    error: Option<String>,
}

impl Link {
    /// Answers gdb until it first lets the process go on.
    pub(super) fn open(
        stream: UnixStream,
        stopped: StoppedProgram,
        introduction: String,
        last: Stamp,
    ) -> Self {
        let stream = Arc::new(stream);
        let input = BufReader::new(Input(stream.clone()));
        let target = Process::new(stopped, introduction, last);
        let mut link = Self { target, protocol: None, input, has_interrupt: false, error: None };

        let first = GdbStub::new(Socket { stream, packet: Vec::new() }).run_state_machine(&mut link.target);
        link.serve(first);
        link
    }

    pub(super) const fn is_open(&self) -> bool {
        self.protocol.is_some()
    }

    /// Ends the connection. Returns the error of the protocol, if there was one.
    pub(super) fn close(self) -> Option<String> {
        self.error
    }

    /// Reports a stop, and answers gdb until it lets the process go on.
    pub(super) fn stop(&mut self, stopped: StoppedProgram, reason: StopReason) {
        self.target.stopped = stopped;
        self.report(reason);
    }

    /// Reports the end of the process.
    pub(super) fn end(&mut self, why: &str, reason: StopReason) {
        self.say(why);
        self.report(reason);
    }

    /// Lets gdb print a line. `gdbstub` sends such a packet only in answer to a command.
    pub(super) fn say(&self, line: &str) {
        let digits: String = format!("{line}\n").bytes().map(|byte| format!("{byte:02x}")).collect();
        self.send(&format!("O{digits}"));
    }

    fn send(&self, packet: &str) {
        let checksum = packet.bytes().fold(0, u8::wrapping_add);
        // If gdb has left, the next read notices that.
        let _ = self.stream().write_all(format!("${packet}#{checksum:02x}").as_bytes());
    }

    /// Returns whether the user has pressed Ctrl-C since the last stop.
    pub(super) fn is_interrupted(&mut self) -> bool {
        if core::mem::take(&mut self.has_interrupt) {
            return true;
        }
        if self.stream().set_nonblocking(true).is_err() {
            return false;
        }
        let bytes = self.input.fill_buf().map(<[u8]>::to_vec).unwrap_or_default();
        self.input.consume(bytes.len());
        self.stream().set_nonblocking(false).is_ok() && bytes.contains(&INTERRUPT)
    }

    fn stream(&self) -> &UnixStream {
        &self.input.get_ref().0
    }

    fn report(&mut self, reason: StopReason) {
        if let Some(Protocol::Running(running)) = self.protocol.take() {
            let next = running.report_stop(&mut self.target, reason);
            self.serve(next);
        }
    }

    fn serve(&mut self, mut next: Result<Protocol, GdbStubError<Infallible, io::Error>>) {
        loop {
            next = match next {
                Ok(Protocol::Idle(idle)) => {
                    let Some(Ok(byte)) = self.input.by_ref().bytes().next() else { break };
                    idle.incoming_data(&mut self.target, byte)
                }
                // gdb goes on by itself after many stops, so Ctrl-C must wait for that.
                Ok(Protocol::CtrlCInterrupt(interrupt)) => {
                    self.has_interrupt = true;
                    interrupt.interrupt_handled(&mut self.target, None::<StopReason>)
                }
                Ok(running @ Protocol::Running(_)) => {
                    self.protocol = Some(running);
                    return;
                }
                Ok(Protocol::Disconnected(end)) => {
                    // gdb waits for this answer, which `gdbstub` omits.
                    if end.get_reason() == DisconnectReason::Kill {
                        self.send("OK");
                    }
                    break;
                }
                Err(error) => {
                    self.error = Some(error.to_string());
                    break;
                }
            };
        }

        // gdb must not wait for an answer while the run goes on.
        let _ = self.stream().shutdown(std::net::Shutdown::Write);
    }
}
