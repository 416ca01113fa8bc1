//! Makes the calls of a program for its sockets, and passes on their events.

use super::RunningProgram;
use crate::files::Files;
use crate::sockets::{SocketCall, SocketEvent};
use seaworthy_runner::adapter::Message;
use seaworthy_runner::adapter::program::Fx;
use sim_core::tcp::{Event, SocketId};

impl RunningProgram {
    /// Makes a call for the socket with this number. Reported requests and replies are left to the role.
    pub(crate) fn call_socket(&mut self, number: u64, call: SocketCall<'_>, fx: Fx<'_, '_>) {
        match (call, self.sockets.get(number)) {
            (SocketCall::Listen { address, backlog }, _) => fx.listen(address, backlog),
            (SocketCall::StopListening(address), _) => fx.stop_listening(address),
            (SocketCall::Connect { client, server }, _) => match fx.connect(client, server) {
                Some(id) => self.sockets.add(number, id),
                None => SocketEvent::Unreachable.write(number, &mut self.frames),
            },
            (SocketCall::Request { .. } | SocketCall::Reply { .. }, _) | (_, None) => {}

            (SocketCall::Accept, Some(socket)) => fx.accept(socket.id),
            (SocketCall::Send(bytes), Some(socket)) => {
                Files::note_message(fx);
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
        }
    }

    /// Returns the program's number for the socket of an event, unless it has closed that socket.
    pub(crate) fn socket_number(&mut self, id: SocketId, event: &Event<Message>) -> Option<u64> {
        if let Event::Incoming { .. } = event {
            self.sockets.add_incoming(id);
        }
        self.sockets.number_of(id)
    }

    /// Passes on an event of the socket with this number in the next step.
    pub(crate) fn add_socket_event(&mut self, number: u64, event: &Event<Message>) {
        let event = match event {
            Event::Incoming { local, remote } => SocketEvent::Incoming { local: *local, remote: *remote },
            Event::Connected => SocketEvent::Connected,
            Event::Data { bytes, .. } => SocketEvent::Data(bytes),
            Event::Room(bytes) => SocketEvent::Room(*bytes),
            Event::Ended => SocketEvent::Ended,
            Event::Failed(failure) => SocketEvent::Failed(*failure),
        };
        event.write(number, &mut self.frames);
    }
}
