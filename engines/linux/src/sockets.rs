//! The TCP sockets of a program. [`sim_core::tcp`] moves the bytes.
//!
//! No call blocks. A client calls `Connect`, and later gets `Connected` or `Failed`. A server calls `Listen`,
//! gets `Incoming` for each connection, and calls `Accept`. Each end may have sent
//! [`WINDOW`](sim_core::tcp::WINDOW) bytes that the other has not consumed; `WindowUpdate` allows more.
//!
//! Each connection has a number. The engine chooses an odd one when it connects, and incoming connections get
//! the even ones, so neither side has to ask the other.

use crate::errno::Errno;
use crate::host::{Fx, Host};
use core::marker::PhantomData;
use core::net::SocketAddrV4;
use sim_core::small_map::SmallMap;
use sim_core::tcp::{Event, KeepAlive, SocketId, Undelivered};
use sim_core::{Process, ProcessId, Span};

/// A call for a socket.
#[derive(Clone, Copy, Debug)]
pub enum SocketCall<'a> {
    /// Takes connections. It ignores the number of the socket.
    Listen {
        /// An address of this machine, or 0.0.0.0 for any of them.
        address: SocketAddrV4,
        /// The most connections that wait for [`Self::Accept`].
        backlog: usize,
    },
    /// Removes a listener, and resets the connections that wait for it. It ignores the number of the socket.
    StopListening(SocketAddrV4),
    /// Takes an incoming connection out of the backlog.
    Accept,
    /// Begins a connection, which gets the number of the call.
    Connect {
        /// The address of this end. The engine chooses the port.
        client: SocketAddrV4,
        /// The address of the other end.
        server: SocketAddrV4,
    },
    /// Sends as many of these bytes as the window has room for.
    Send(&'a [u8]),
    /// Says that the program has read this many more bytes, which makes room in the window.
    Consume(usize),
    /// Asks how many of the bytes that were sent have not arrived.
    Undelivered,
    /// Ends the bytes of this end. It can still receive.
    ShutDown,
    /// Closes the socket, and frees its number.
    Disconnect {
        /// Whether it resets the connection, as with an `SO_LINGER` of 0.
        is_abort: bool,
    },
    /// Switches keep-alive on or off.
    KeepAlive(Option<KeepAlive>),
    /// Sets or clears `TCP_USER_TIMEOUT`.
    Patience(Option<Span>),
}

/// What a [`SocketCall`] returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SocketAnswer {
    /// The call returns nothing.
    Done,
    /// This many bytes have fitted into the window.
    Sent(usize),
    /// These bytes have not arrived.
    Undelivered(Undelivered),
}

/// What a program learns about a socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SocketEvent<'a> {
    /// A listener has this new connection in its backlog.
    Incoming {
        /// The address that the client has connected to.
        local: SocketAddrV4,
        /// The address of the client.
        remote: SocketAddrV4,
    },
    /// The server has answered, so the socket can send.
    Connected,
    /// Bytes have arrived. They fill the window until the program has consumed them.
    Data(&'a [u8]),
    /// The window has room for this many more bytes.
    WindowUpdate(usize),
    /// The other end sends no more.
    Ended,
    /// The connection is broken.
    Failed(Errno),
}

/// A connection that the program has not closed. It may have failed.
#[derive(Clone, Debug)]
struct Connection<T> {
    id: SocketId,
    data: T,
}

/// The connections of a running program, by their numbers. The engine can keep a `T` with each.
#[derive(Clone, Debug)]
pub struct Sockets<H, T = ()> {
    connections: SmallMap<u64, Connection<T>>,
    numbers: SmallMap<SocketId, u64>,
    /// The number of connections that have come in.
    incoming: u64,
    host: PhantomData<H>,
}

impl<H, T> Default for Sockets<H, T> {
    fn default() -> Self {
        Self { connections: SmallMap::new(), numbers: SmallMap::new(), incoming: 0, host: PhantomData }
    }
}

impl<H: Host, T: Default> Sockets<H, T> {
    /// Makes a call for the socket `number`.
    ///
    /// # Errors
    ///
    /// [`Errno::HostUnreachable`] if no machine has the address of a server, and [`Errno::BadDescriptor`] if
    /// no connection has the number. A broken connection gives no error here, but [`SocketEvent::Failed`].
    pub fn call(
        &mut self,
        number: u64,
        call: SocketCall<'_>,
        fx: Fx<'_, '_, H>,
    ) -> Result<SocketAnswer, Errno> {
        match call {
            SocketCall::Listen { address, backlog } => fx.listen(address, backlog),
            SocketCall::StopListening(address) => fx.stop_listening(address),
            SocketCall::Accept => fx.accept(self.id(number)?),
            SocketCall::Connect { client, server } => {
                let id = fx.connect(client, server).ok_or(Errno::HostUnreachable)?;
                self.add(number, id);
            }

            SocketCall::Send(bytes) => return self.send(number, bytes, None, fx).map(SocketAnswer::Sent),
            SocketCall::Consume(count) => fx.consume(self.id(number)?, count),
            SocketCall::Undelivered => {
                return Ok(SocketAnswer::Undelivered(fx.undelivered(self.id(number)?)));
            }
            SocketCall::KeepAlive(keep_alive) => fx.set_keep_alive(self.id(number)?, keep_alive),
            SocketCall::Patience(patience) => fx.set_patience(self.id(number)?, patience),

            SocketCall::ShutDown => fx.shut_down(self.id(number)?),
            SocketCall::Disconnect { is_abort } => {
                let id = self.id(number)?;
                if is_abort {
                    fx.abort(id);
                } else {
                    fx.close(id);
                }
                self.remove(number);
            }
        }
        Ok(SocketAnswer::Done)
    }

    /// Closes all connections, as the end of the program does.
    pub fn close_all(&mut self, fx: Fx<'_, '_, H>) {
        for connection in core::mem::take(self).connections.into_values() {
            fx.close(connection.id);
        }
    }

    /// Sends as [`SocketCall::Send`] does, with a [tag](sim_core::Effects::write) that says what the bytes
    /// mean. Returns how many have fitted.
    ///
    /// # Errors
    ///
    /// [`Errno::BadDescriptor`] if no connection has the number.
    pub fn send(
        &self,
        number: u64,
        bytes: &[u8],
        tag: Option<<H::Process as Process>::Message>,
        fx: Fx<'_, '_, H>,
    ) -> Result<usize, Errno> {
        let id = self.id(number)?;
        let sender = fx.id();
        H::notebook(fx).note_message(sender);
        if bytes.is_empty() {
            return Ok(0);
        }
        Ok(fx.write(id, bytes, tag))
    }

    /// Returns what the program learns from an event, with the number of the socket. Returns `None` if the
    /// program has closed that socket.
    pub fn on_event<'a, M>(&mut self, id: SocketId, event: &'a Event<M>) -> Option<(u64, SocketEvent<'a>)> {
        let event = match *event {
            Event::Incoming { local, remote } => {
                self.incoming += 1;
                self.add(2 * self.incoming, id);
                SocketEvent::Incoming { local, remote }
            }
            Event::Connected => SocketEvent::Connected,
            Event::Data { ref bytes, .. } => SocketEvent::Data(bytes),
            Event::Room(bytes) => SocketEvent::WindowUpdate(bytes),
            Event::Ended => SocketEvent::Ended,
            Event::Failed(failure) => SocketEvent::Failed(failure.into()),
        };
        Some((*self.numbers.get(&id)?, event))
    }

    /// Returns the process at the other end of a connection.
    #[must_use]
    pub fn peer(&self, number: u64) -> Option<ProcessId> {
        Some(self.connections.get(&number)?.id.peer())
    }

    /// Returns what the engine keeps with a connection.
    pub fn data_mut(&mut self, number: u64) -> Option<&mut T> {
        Some(&mut self.connections.get_mut(&number)?.data)
    }

    /// Returns what the engine keeps with each connection, in the order of their numbers.
    pub fn all_data(&self) -> impl Iterator<Item = &T> {
        self.connections.values().map(|connection| &connection.data)
    }

    fn id(&self, number: u64) -> Result<SocketId, Errno> {
        self.connections.get(&number).map(|connection| connection.id).ok_or(Errno::BadDescriptor)
    }

    fn add(&mut self, number: u64, id: SocketId) {
        self.remove(number);
        self.numbers.insert(id, number);
        self.connections.insert(number, Connection { id, data: T::default() });
    }

    fn remove(&mut self, number: u64) {
        if let Some(connection) = self.connections.remove(&number) {
            self.numbers.remove(&connection.id);
        }
    }
}
