//! Observes the calls that a library reports on its own connections.

use super::LibraryProcess;
use crate::host::frames::{REPLY_TO_NO_REQUEST, SocketFrame, write_reported_request};
use crate::host::packet::{Packet, PacketKind};
use seaworthy_linux::SocketCall;
use seaworthy_runner::adapter::Message;
use seaworthy_runner::adapter::program::{Fx, beyond_limit, invalid};
use sim_core::ProcessId;
use sim_core::tcp::Event;
use std::collections::VecDeque;
use std::sync::Arc;

/// The most reported calls on one connection that wait for their bytes, or for their replies.
const WAITING_MAX: usize = 16_384;

fn enqueue(queue: &mut VecDeque<Arc<Packet>>, packet: Arc<Packet>, fx: Fx<'_, '_>) {
    if queue.len() == WAITING_MAX {
        let message =
            format!("a connection has more than {WAITING_MAX} reported calls without a write or a reply");
        beyond_limit(&message, fx);
    }
    queue.push_back(packet);
}

impl LibraryProcess {
    pub(super) fn call_socket(&mut self, number: u64, frame: SocketFrame<'_>, fx: Fx<'_, '_>) {
        match (frame, self.program.remote_peer(number, fx)) {
            (SocketFrame::Call(call), peer) => {
                self.campaigns += u64::from(self.may_ask_for_votes(number, call, peer));
                self.program.call_socket(number, call, fx);
            }
            // A call of a node to itself shows nothing.
            (_, None) => {}
            (SocketFrame::Request { id, method, arguments }, Some(to)) => {
                let kind = self.observe_request(to, method, 0, arguments, fx);
                self.tag_next_write(number, id, kind, fx);
            }
            (SocketFrame::Reply { id, reply }, Some(caller)) => {
                let request =
                    self.program.machine.sockets.data_mut(number).and_then(|calls| calls.answer(id));
                let Some(request) = request else { invalid(REPLY_TO_NO_REQUEST, fx) };
                let kind = self.observe_reply(caller, &request, !reply.is_empty(), reply, fx);
                self.tag_next_write(number, id, kind, fx);
            }
        }
    }

    /// Returns whether a call may be a part of a request for votes that no report shows.
    fn may_ask_for_votes(&mut self, number: u64, call: SocketCall<'_>, peer: Option<ProcessId>) -> bool {
        match call {
            // The request may wait for this connection.
            SocketCall::Connect { server, .. } => !server.ip().is_loopback(),
            SocketCall::Send(_) if peer.is_some() => {
                self.program.machine.sockets.data_mut(number).is_some_and(|calls| calls.unsent.is_empty())
            }
            _ => false,
        }
    }

    fn tag_next_write(&mut self, number: u64, id: u64, kind: PacketKind, fx: Fx<'_, '_>) {
        let packet = Packet { call: (self.life, id), kind, bytes: Vec::new() };
        if let Some(calls) = self.program.machine.sockets.data_mut(number) {
            enqueue(&mut calls.unsent, Arc::new(packet), fx);
        }
    }

    /// Notes the data that arrives from `peer` on the socket with this number, and the call that it begins.
    pub(super) fn observe_socket(
        &mut self,
        number: u64,
        peer: ProcessId,
        event: &Event<Message>,
        fx: Fx<'_, '_>,
    ) {
        let Event::Data { tag, .. } = event else { return };
        let Some(Message::Program(packet)) = tag else { return };
        let packet = Packet::of(packet.clone());
        self.receive(peer, &packet);
        if let PacketKind::Request { method, .. } = packet.kind
            && let Some(calls) = self.program.machine.sockets.data_mut(number)
        {
            enqueue(&mut calls.unanswered, packet.clone(), fx);
            write_reported_request(number, packet.call.1, method, &mut self.program.frames);
        }
    }
}
