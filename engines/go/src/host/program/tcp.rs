//! Makes the calls of a program for its sockets, and passes on their events.
//!
//! A library can report the request or reply that its next write begins. The report is a [`Packet`] without
//! bytes, and travels as the tag of that write.

use super::RunningProgram;
use crate::host::packet::Packet;
use seaworthy_linux::{Errno, SocketCall, SocketEvent};
use seaworthy_runner::adapter::Message;
use seaworthy_runner::adapter::program::Fx;
use seaworthy_server::Program;
use sim_core::ProcessId;
use std::collections::VecDeque;
use std::sync::Arc;

/// The calls that a library has reported on one connection.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReportedCalls {
    /// The requests and replies whose bytes are not written yet.
    pub(crate) unsent: VecDeque<Arc<Packet>>,
    /// The requests that have arrived and have no reply, oldest first.
    pub(crate) unanswered: VecDeque<Arc<Packet>>,
}

impl ReportedCalls {
    /// Removes and returns the oldest request with this ID.
    pub(crate) fn answer(&mut self, id: u64) -> Option<Arc<Packet>> {
        let index = self.unanswered.iter().position(|request| request.call.1 == id)?;
        self.unanswered.remove(index)
    }
}

impl RunningProgram {
    /// Makes a call for the socket with this number.
    pub(crate) fn call_socket(&mut self, number: u64, call: SocketCall<'_>, fx: Fx<'_, '_>) {
        let result = match call {
            SocketCall::Send(bytes) => self.send(number, bytes, fx),
            call => self.machine.sockets.call(number, call, fx).map(drop),
        };

        // The program waits for no answer. It may still name a socket that it has failed to connect.
        if result == Err(Errno::HostUnreachable) {
            self.add_socket_event(number, SocketEvent::Failed(Errno::HostUnreachable));
        }
    }

    /// Writes bytes for which the window has room, with the reports that wait for them.
    fn send(&mut self, number: u64, mut bytes: &[u8], fx: Fx<'_, '_>) -> Result<(), Errno> {
        // Each call in a write needs a message, and where it begins is unknown. So all but the last get one
        // byte.
        while !bytes.is_empty()
            && let Some(calls) = self.machine.sockets.data_mut(number)
            && let Some(packet) = calls.unsent.pop_front()
        {
            let (part, rest) = bytes.split_at(if calls.unsent.is_empty() { bytes.len() } else { 1 });
            self.machine.sockets.send(number, part, Some(Message::Program(packet)), fx)?;
            bytes = rest;
        }
        self.machine.sockets.call(number, SocketCall::Send(bytes), fx).map(drop)
    }

    /// Returns the process at the other end of a socket, unless that is the program's own.
    pub(crate) fn remote_peer(&self, number: u64, fx: Fx<'_, '_>) -> Option<ProcessId> {
        self.machine.sockets.peer(number).filter(|peer| *peer != fx.id())
    }
}
