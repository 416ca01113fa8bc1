//! TCP. The world moves the bytes, also within this machine, and [says](Kernel::on_socket) what has arrived.

use super::address::{Address, family_of};
use super::inbox::Packet;
use super::stand_ins::{from_world, to_world};
use super::{Phase, Protocol, Socket};
use crate::call::{Incomplete, Result, fail_if, int};
use crate::descriptors::buffers::Source;
use crate::descriptors::{ANY, DescriptionId, READABLE, WRITABLE};
use crate::{Current, Kernel, World};
use core::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use seaworthy_linux::{SocketAnswer, SocketCall, SocketEvent};
use sim_core::tcp::{Undelivered, WINDOW};
use syscalls::Errno;

impl Socket {
    /// Returns whether bytes can still travel in one direction of its connection.
    pub(super) fn can_carry_bytes(&self) -> bool {
        self.phase == Phase::Connected && !(self.has_peer_ended && self.is_write_shut)
    }

    /// Returns the addresses of IPv4 and of IPv6 at which the world must listen for it.
    fn listening_ips(&self) -> [Option<IpAddr>; 2] {
        let bound = self.local.internet().ip();
        let ipv4 = if bound.is_ipv4() { bound } else { Ipv4Addr::UNSPECIFIED.into() };
        [ipv4, Ipv6Addr::LOCALHOST.into()].map(|ip| self.covers(bound, ip).then_some(ip))
    }

    fn break_connection(&mut self, error: seaworthy_linux::Errno) {
        let error = Errno::new(int(error.number()));
        self.phase = Phase::Broken;
        self.error =
            Some(if self.has_peer_ended && error == Errno::ECONNRESET { Errno::EPIPE } else { error });
    }
}

impl Kernel {
    /// Takes an event of the socket with this number.
    pub fn on_socket(&mut self, number: u64, event: SocketEvent<'_>) {
        if let SocketEvent::Incoming { local, remote } = event {
            return self.admit(number, from_world(local), from_world(remote));
        }
        let sockets = &mut self.descriptors.sockets;
        let Some(id) = sockets.connections.get(&number).copied() else { return };
        let socket = sockets.get(id);

        let events = match event {
            SocketEvent::Incoming { .. } => unreachable!("it is handled above"),
            SocketEvent::Connected => {
                socket.phase = Phase::Connected;
                socket.send_window = WINDOW;
                let time_limit = socket.options.time_limit();
                if time_limit != socket.options.connect_time_limit() {
                    sockets.deferred.push((number, SocketCall::Patience(time_limit)));
                }
                WRITABLE
            }
            SocketEvent::Data(_) if socket.is_read_shut && socket.is_write_shut => {
                socket.break_connection(seaworthy_linux::Errno::ConnectionReset);
                socket.connection = None;
                sockets.connections.remove(&number);
                sockets.deferred.push((number, SocketCall::Disconnect { is_abort: true }));
                ANY
            }
            SocketEvent::Data(bytes) => {
                socket.inbox.push(Packet { bytes: bytes.to_vec(), ..Packet::default() });
                READABLE
            }
            SocketEvent::WindowUpdate(bytes) => {
                let was_full = socket.send_window == 0;
                socket.send_window += bytes;
                if !was_full {
                    return;
                }
                WRITABLE
            }
            SocketEvent::Ended => {
                socket.has_peer_ended = true;
                ANY
            }
            SocketEvent::Failed(error) => {
                socket.break_connection(error);
                ANY
            }
        };
        self.wake(id, events);
    }

    /// Makes the calls with which [`Self::on_socket`] has answered events.
    pub(crate) fn make_deferred_socket_calls(&mut self, world: &mut dyn World) {
        for (number, call) in self.descriptors.sockets.deferred.drain(..) {
            world.socket(number, call).expect("the world knows a connection that has had an event");
        }
    }

    /// Puts a new connection into the backlog of its listener.
    fn admit(&mut self, number: u64, local: SocketAddr, remote: SocketAddr) {
        // The world has reset the connection if its listener is gone.
        let Some(listener) = self.descriptors.sockets.receiver(Protocol::Tcp, remote, local) else { return };
        let family = self.descriptors.sockets.get(listener).family;
        let socket = Socket {
            phase: Phase::Connected,
            local: Address::Internet(local),
            remote: Some(Address::Internet(remote)),
            options: self.descriptors.sockets.get(listener).options.clone(),
            connection: Some(number),
            send_window: WINDOW,
            ..Socket::new(Protocol::Tcp, family, libc::SOCK_STREAM)
        };

        let id = self.descriptors.open_socket(socket, 0);
        self.descriptors.sockets.connections.insert(number, id);
        self.descriptors.sockets.inherit_port(id, local.port());
        self.descriptors.sockets.get(listener).backlog.push_back(id);
        self.wake(listener, READABLE);
    }
}

impl Current<'_> {
    /// Makes a call for the connection of a socket, if it has one.
    pub(super) fn tell_connection(&mut self, id: DescriptionId, call: SocketCall<'_>) {
        if let Some(number) = self.socket(id).connection {
            // The world knows no connection to an address without a machine, and fails in no other way.
            self.world.socket(number, call).ok();
        }
    }

    /// Returns the bytes of a socket that its peer has not received.
    pub(super) fn undelivered(&mut self, id: DescriptionId) -> Undelivered {
        let connection = self.socket(id).connection;
        match connection.map(|number| self.world.socket(number, SocketCall::Undelivered)) {
            Some(Ok(SocketAnswer::Undelivered(bytes))) => bytes,
            _ => Undelivered::default(),
        }
    }

    /// Passes on the options that the world must know.
    pub(super) fn tell_options(&mut self, id: DescriptionId) {
        let Socket { options, phase, .. } = self.socket(id);
        let time_limit =
            if *phase == Phase::Connecting { options.connect_time_limit() } else { options.time_limit() };
        for call in [SocketCall::KeepAlive(options.keep_alive()), SocketCall::Patience(time_limit)] {
            self.tell_connection(id, call);
        }
    }

    pub(super) fn listen_on_port(&mut self, id: DescriptionId) -> Result<()> {
        let local = self.ensure_port(id)?;
        if self.socket(id).phase != Phase::Listening {
            self.sockets().check_address(id, local)?;
        }
        self.socket(id).phase = Phase::Listening;
        self.tell_listeners(id);
        Ok(())
    }

    /// Tells the world what listens at the addresses of a socket. With `SO_REUSEPORT`, several sockets are
    /// one listener there, and a socket for both IPv4 and IPv6 is two.
    fn tell_listeners(&mut self, id: DescriptionId) {
        let port = self.socket(id).local.internet().port();
        for ip in self.socket(id).listening_ips().into_iter().flatten() {
            let sockets = self.sockets().at_port(Protocol::Tcp, port).map(|(_, socket)| socket);
            let listeners =
                sockets.filter(|it| it.phase == Phase::Listening && it.listening_ips().contains(&Some(ip)));
            let address = to_world(SocketAddr::new(ip, port));
            let call = match listeners.map(|listener| listener.backlog_max).sum() {
                0 => SocketCall::StopListening(address),
                backlog => SocketCall::Listen { address, backlog },
            };
            self.world.socket(0, call).expect("a call for a listener cannot fail");
        }
    }

    /// Ends a listener, and resets the connections that wait for it.
    pub(super) fn stop_listening(&mut self, id: DescriptionId) {
        for queued in core::mem::take(&mut self.socket(id).backlog) {
            self.disconnect(queued, true);
            self.release(queued);
        }

        self.socket(id).phase = Phase::Unconnected;
        self.tell_listeners(id);
    }

    pub(super) fn accept_tcp(&mut self, id: DescriptionId) {
        self.tell_connection(id, SocketCall::Accept);
        self.tell_options(id);
    }

    /// Begins a connection, or returns the result of the one that an earlier call or attempt has begun.
    pub(super) fn connect_tcp(&mut self, id: DescriptionId, address: &[u8]) -> Result<()> {
        if family_of(address)? == libc::AF_UNSPEC {
            self.reset_tcp(id);
            return Ok(());
        }

        let is_blocking = self.description(id).is_blocking();
        let is_repeated = self.thread().attempt.is_repeated;
        let mut unfinished = if is_repeated { Errno::EINPROGRESS } else { Errno::EALREADY };
        if !self.socket(id).is_connect_pending {
            let server = self.socket(id).parse_destination(address)?;
            self.begin_connection(id, server)?;
            fail_if(!is_blocking, Errno::EINPROGRESS)?;
            unfinished = Errno::EINPROGRESS;
        }

        match self.socket(id).phase {
            Phase::Connecting => match self.or_wait(Err(Errno::EAGAIN.into()), id, WRITABLE) {
                Err(Incomplete::Failed(_)) => Err(unfinished.into()),
                wait => wait,
            },
            Phase::Broken => {
                let error = self.socket(id).error.unwrap_or(Errno::ECONNABORTED);
                self.reset_tcp(id);
                Err(error.into())
            }
            Phase::Connected | Phase::Unconnected | Phase::Listening => {
                self.socket(id).is_connect_pending = false;
                Ok(())
            }
        }
    }

    fn begin_connection(&mut self, id: DescriptionId, server: SocketAddr) -> Result<()> {
        fail_if(self.socket(id).phase != Phase::Unconnected, Errno::EISCONN)?;
        let client = self.source_address(id, server)?;
        let remote = Some(Address::Internet(server));

        // With `SO_REUSEADDR`, two sockets can have one port, but not to the same server.
        let is_taken = self.sockets().at_port(Protocol::Tcp, client.port()).any(|(_, other)| {
            other.local.internet() == client && other.remote == remote && other.phase != Phase::Broken
        });
        fail_if(is_taken, Errno::EADDRNOTAVAIL)?;
        self.kernel.files.has_server_started |= !self.kernel.is_own_ip(server.ip());

        let sockets = self.sockets();
        let number = 2 * sockets.opened + 1;
        sockets.opened += 1;
        sockets.connections.insert(number, id);
        sockets.set_local(id, client);

        let socket = sockets.get(id);
        socket.phase = Phase::Connecting;
        socket.remote = remote;
        socket.connection = Some(number);
        socket.is_connect_pending = true;

        let call = SocketCall::Connect { client: to_world(client), server: to_world(server) };
        match self.world.socket(number, call) {
            Ok(_) => self.tell_options(id),
            Err(error) => self.kernel.on_socket(number, SocketEvent::Failed(error)),
        }
        Ok(())
    }

    /// Returns a socket to its unconnected state.
    fn reset_tcp(&mut self, id: DescriptionId) {
        if self.socket(id).phase == Phase::Listening {
            self.stop_listening(id);
        }
        self.disconnect(id, true);
        self.forget_remote(id);

        let socket = self.socket(id);
        let Socket { local, options, bound, family, .. } = socket.clone();
        *socket = Socket { local, options, bound, ..Socket::new(Protocol::Tcp, family, libc::SOCK_STREAM) };
        self.kernel.wake(id, ANY);
    }

    /// Sends as many bytes as the window has room for.
    pub(super) fn send_tcp(&mut self, id: DescriptionId, source: Source<'_>) -> Result {
        let socket = self.socket(id);
        socket.take_error()?;
        fail_if(socket.connection.is_none() || socket.has_output_ended(), Errno::EPIPE)?;
        fail_if(socket.send_window == 0 && source.length() > 0, Errno::EAGAIN)?;

        let send_window = socket.send_window;
        let bytes = self.fetch(source, send_window)?;
        self.socket(id).send_window -= bytes.len();
        if !bytes.is_empty() {
            self.tell_connection(id, SocketCall::Send(&bytes));
        }
        Ok(bytes.len() as u64)
    }

    pub(super) fn shut_down_tcp(
        &mut self,
        id: DescriptionId,
        ends_input: bool,
        ends_output: bool,
    ) -> Result<()> {
        let socket = self.socket(id);
        if socket.phase == Phase::Connecting {
            // That cancels a `connect` of another thread.
            socket.break_connection(seaworthy_linux::Errno::ConnectionReset);
            self.disconnect(id, true);
            return Ok(());
        }

        fail_if(!socket.can_carry_bytes(), Errno::ENOTCONN)?;
        socket.shut_down(ends_input, ends_output);
        if ends_output {
            self.tell_connection(id, SocketCall::ShutDown);
        }
        Ok(())
    }

    pub(super) fn close_tcp(&mut self, id: DescriptionId) {
        if self.socket(id).phase == Phase::Listening {
            self.stop_listening(id);
        }
        let is_abort = self.socket(id).options.linger == Some(0);
        self.disconnect(id, is_abort);
    }

    fn disconnect(&mut self, id: DescriptionId, is_abort: bool) {
        self.tell_connection(id, SocketCall::Disconnect { is_abort });
        if let Some(number) = self.socket(id).connection.take() {
            self.sockets().connections.remove(&number);
        }
    }
}
