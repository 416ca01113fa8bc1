//! Observes the calls that a library reports on its own connections.

use super::LibraryProcess;
use crate::frames::REPLY_TO_NO_REQUEST;
use crate::packet::{Packet, PacketKind};
use crate::sockets::{SocketCall, SocketEvent};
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
    pub(super) fn call_socket(&mut self, number: u64, call: SocketCall<'_>, fx: Fx<'_, '_>) {
        // A call of a node to itself shows nothing.
        let remote = self.program.sockets.get(number).filter(|socket| socket.id.peer() != fx.id());
        match (&call, remote) {
            // A request for votes may wait for this connection.
            (SocketCall::Connect { server, .. }, _) => {
                self.campaigns += u64::from(!server.ip().is_loopback())
            }
            // Bytes without a report may be a request for votes.
            (SocketCall::Send(_), Some(socket)) => self.campaigns += u64::from(socket.reported.is_empty()),
            (&SocketCall::Request { id, method, arguments }, Some(socket)) => {
                let to = socket.id.peer();
                let kind = self.observe_request(to, method, 0, arguments, fx);
                self.tag_next_write(number, id, kind, fx);
            }
            (&SocketCall::Reply { id, reply }, Some(socket)) => {
                let caller = socket.id.peer();
                let Some(request) = socket.answer(id) else { invalid(REPLY_TO_NO_REQUEST, fx) };
                let kind = self.observe_reply(caller, &request, !reply.is_empty(), reply, fx);
                self.tag_next_write(number, id, kind, fx);
            }
            _ => {}
        }
        self.program.call_socket(number, call, fx);
    }

    fn tag_next_write(&mut self, number: u64, id: u64, kind: PacketKind, fx: Fx<'_, '_>) {
        let packet = Packet { call: (self.life, id), kind, bytes: Vec::new() };
        if let Some(socket) = self.program.sockets.get(number) {
            enqueue(&mut socket.reported, Arc::new(packet), fx);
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
        self.promises.hear(peer);

        let Some(Message::Program(packet)) = tag else { return };
        let packet = Packet::of(packet.clone());
        self.receive(peer, &packet);
        if let PacketKind::Request { method, .. } = packet.kind
            && let Some(socket) = self.program.sockets.get(number)
        {
            enqueue(&mut socket.unanswered, packet.clone(), fx);
            SocketEvent::Request { id: packet.call.1, method }.write(number, &mut self.program.frames);
        }
    }
}
