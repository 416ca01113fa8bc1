//! What a process can do with sockets.

use super::state::{Body, Phase, Socket};
use crate::tcp::{FIRST_ADDRESS, KeepAlive, SocketId, Undelivered};
use crate::{Effects, Process, ProcessId, Span};
use core::net::SocketAddrV4;

/// # Sockets
///
/// See [`tcp`](crate::tcp). The process chooses its own ports. A call for a socket that has failed or is
/// closed does nothing.
impl<P: Process> Effects<'_, P> {
    /// Takes connections to an address of this machine, or with 0.0.0.0 to any of them. While `backlog`
    /// connections wait for [`Self::accept`], further clients get no answer.
    pub fn listen(&mut self, address: SocketAddrV4, backlog: usize) {
        self.world.tcp.machine(self.process).listeners.insert(address, backlog);
    }

    /// Removes a listener, and resets the connections in its backlog.
    pub fn stop_listening(&mut self, address: SocketAddrV4) {
        let machine = self.world.tcp.machine(self.process);
        machine.listeners.remove(&address);
        for id in Vec::from_iter(machine.backlog(address)) {
            self.abort(id);
        }
    }

    /// Takes an [incoming](crate::tcp::Event::Incoming) socket out of the backlog.
    pub fn accept(&mut self, id: SocketId) {
        if let Some(socket) = self.socket(id)
            && let Phase::Queued(listener) = socket.phase
        {
            socket.phase = Phase::Open;
            self.world.tcp.machine(self.process).queued.remove(&(listener, id));
        }
    }

    /// Begins to connect. Returns `None` if no machine has the server's address, or this process has stopped.
    pub fn connect(&mut self, client: SocketAddrV4, server: SocketAddrV4) -> Option<SocketId> {
        let peer = if server.ip().is_loopback() {
            self.process
        } else {
            ProcessId(server.ip().to_bits().wrapping_sub(FIRST_ADDRESS).try_into().ok()?)
        };
        if peer.0 >= self.world.count || self.has_stopped() {
            return None;
        }

        let machine = self.world.tcp.machine(self.process);
        let opened = machine.opened.get_or_default(peer);
        let id = SocketId { owner: self.process, peer, number: *opened, is_client: true };
        *opened += 1;
        machine.add(id, Socket::new(Phase::Connecting, client, server, self.world.now));

        self.world.send_next(self.observer, id, Body::Connect { client, server });
        self.world.watch_socket(id);
        Some(id)
    }

    /// Sends or queues as many bytes as the window has room for, and returns their number. `tag` says what
    /// they mean: it goes to [`Process::segment`], and to the receiver with the first of them.
    pub fn write(&mut self, id: SocketId, bytes: &[u8], tag: Option<P::Message>) -> usize {
        let is_writable = |socket: &&mut Socket<_>| socket.phase == Phase::Open && !socket.is_shut_down;
        let Some(socket) = self.socket(id).filter(is_writable) else { return 0 };

        let count = bytes.len().min(socket.window());
        if count > 0 {
            socket.queue.push_back((bytes[..count].to_vec(), tag));
            socket.undelivered.queued += count;
            self.world.send_queued(self.observer, id);
        }
        count
    }

    /// Returns how many of the bytes that the process has written to a socket have not arrived.
    #[must_use]
    pub fn undelivered(&self, id: SocketId) -> Undelivered {
        self.world.tcp.socket(id).map(|socket| socket.undelivered).unwrap_or_default()
    }

    /// Notes that the process has read `count` more of the bytes that have arrived.
    pub fn consume(&mut self, id: SocketId, count: usize) {
        let Some(socket) = self.socket(id) else { return };
        let count = count.min(socket.unread);
        socket.unread -= count;
        socket.freed += count;

        if socket.has_freed_window() && !socket.has_received_close {
            let freed = core::mem::take(&mut socket.freed);
            self.world.send_next(self.observer, id, Body::Window(freed));
        }
    }

    /// Ends the bytes of this end. It can still receive.
    pub fn shut_down(&mut self, id: SocketId) {
        if self.socket(id).is_some_and(|socket| socket.phase == Phase::Open) {
            self.world.send_close(self.observer, id);
        }
    }

    /// Closes a socket. Its bytes still arrive, unless it has unread ones or gets more: that is an abort.
    pub fn close(&mut self, id: SocketId) {
        self.forget_events(id);
        if self.socket(id).is_some() {
            self.world.close_socket(self.observer, id);
        }
    }

    /// Closes a socket, and resets its connection. That can [cut off](crate::tcp) the end of its bytes.
    pub fn abort(&mut self, id: SocketId) {
        self.forget_events(id);
        if self.socket(id).is_some() {
            self.world.abort_socket(self.observer, id);
        }
    }

    /// Switches keep-alive on or off. It is off at first.
    pub fn set_keep_alive(&mut self, id: SocketId, keep_alive: Option<KeepAlive>) {
        if let Some(socket) = self.socket(id) {
            socket.keep_alive = keep_alive;
            self.world.watch_socket(id);
        }
    }

    /// Sets how long a socket sends, probes or waits for room before it fails, as `TCP_USER_TIMEOUT` does.
    pub fn set_patience(&mut self, id: SocketId, user_timeout: Option<Span>) {
        if let Some(socket) = self.socket(id) {
            socket.user_timeout = user_timeout;
            self.world.watch_socket(id);
        }
    }

    fn forget_events(&mut self, id: SocketId) {
        self.world.tcp.machine(self.process).events.retain(|(other, _)| *other != id);
    }

    /// Returns a socket that this process can use.
    fn socket(&mut self, id: SocketId) -> Option<&mut Socket<P::Message>> {
        let may_act = id.owner == self.process && !self.has_stopped();
        self.world.tcp.socket_mut(id).filter(|socket| may_act && socket.phase != Phase::Closed)
    }
}
