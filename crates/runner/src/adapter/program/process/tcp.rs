//! Makes the calls of a program for its sockets, and passes on their events.

use super::network::note_message;
use super::{Fx, ProgramProcess, beyond_limit, invalid};
use crate::adapter::Message;
use crate::adapter::program::calls::{Packet, PacketKind};
use crate::adapter::program::sockets::{SocketCall, SocketEvent};
use sim_core::tcp::{Event, SocketId};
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

impl ProgramProcess {
    pub(super) fn call_socket(&mut self, number: u64, call: SocketCall<'_>, fx: Fx<'_, '_>) {
        match (call, self.sockets.get(number)) {
            (SocketCall::Listen { address, backlog }, _) => fx.listen(address, backlog),
            (SocketCall::StopListening(address), _) => fx.stop_listening(address),
            (SocketCall::Connect { client, server }, _) => {
                // A request for votes may wait for this connection.
                self.campaigns += u64::from(!server.ip().is_loopback());
                match fx.connect(client, server) {
                    Some(id) => self.sockets.add(number, id),
                    None => SocketEvent::Unreachable.write(number, &mut self.frames),
                }
            }
            (_, None) => {}

            (SocketCall::Accept, Some(socket)) => fx.accept(socket.id),
            (SocketCall::Send(bytes), Some(socket)) => {
                // Bytes without a report may be a request for votes.
                self.campaigns += u64::from(socket.reported.is_empty() && socket.id.peer() != fx.id());
                note_message(fx);
                socket.send(bytes, fx);
            }
            (SocketCall::Consume(count), Some(socket)) => fx.consume(socket.id, count),
            (SocketCall::ShutDown, Some(socket)) => fx.shut_down(socket.id),
            (SocketCall::Disconnect { is_abort }, Some(socket)) => {
                if is_abort {
                    fx.abort(socket.id);
                } else {
                    fx.close(socket.id);
                }
                self.sockets.remove(number);
            }
            (SocketCall::KeepAlive(keep_alive), Some(socket)) => fx.set_keep_alive(socket.id, keep_alive),
            (SocketCall::Patience(patience), Some(socket)) => fx.set_patience(socket.id, patience),

            // A call of a node to itself shows nothing.
            (SocketCall::Request { .. } | SocketCall::Reply { .. }, Some(socket))
                if socket.id.peer() == fx.id() => {}
            (SocketCall::Request { id, method, arguments }, Some(socket)) => {
                let to = socket.id.peer();
                let kind = self.observe_request(to, (method, 0), arguments, fx);
                self.tag_next_write(number, id, kind, fx);
            }
            (SocketCall::Reply { id, reply }, Some(socket)) => {
                let caller = socket.id.peer();
                let Some(request) = socket.answer(id) else {
                    invalid("`sim.ReportReply` finds no reported request with its id on the connection", fx)
                };
                let kind = self.observe_reply(caller, &request, !reply.is_empty(), reply, fx);
                self.tag_next_write(number, id, kind, fx);
            }
        }
    }

    fn tag_next_write(&mut self, number: u64, id: u64, kind: PacketKind, fx: Fx<'_, '_>) {
        let packet = Packet { call: (self.life, id), kind, bytes: Vec::new() };
        if let Some(socket) = self.sockets.get(number) {
            enqueue(&mut socket.reported, Arc::new(packet), fx);
        }
    }

    pub(in crate::adapter) fn on_socket(&mut self, id: SocketId, event: &Event<Message>, fx: Fx<'_, '_>) {
        if let Event::Incoming { .. } = event {
            self.sockets.add_incoming(id);
        }
        let Some(number) = self.sockets.number_of(id) else { return };

        if let Event::Data { .. } = event {
            self.promises.hear(id.peer());
        }
        if let Event::Data { tag: Some(Message::Program(packet)), .. } = event {
            self.receive(id.peer(), packet);
            if let PacketKind::Request { method, .. } = packet.kind
                && let Some(socket) = self.sockets.get(number)
            {
                enqueue(&mut socket.unanswered, packet.clone(), fx);
                SocketEvent::Request { id: packet.call.1, method }.write(number, &mut self.frames);
            }
        }

        let event = match event {
            Event::Incoming { local, remote } => SocketEvent::Incoming { local: *local, remote: *remote },
            Event::Connected => SocketEvent::Connected,
            Event::Data { bytes, .. } => SocketEvent::Data(bytes),
            Event::Room(bytes) => SocketEvent::Room(*bytes),
            Event::Ended => SocketEvent::Ended,
            Event::Failed(failure) => SocketEvent::Failed(*failure),
        };
        event.write(number, &mut self.frames);
        self.run(fx);
    }
}
