//! The calls that open, name, connect and end a socket of any protocol.

use super::address::Address;
use super::{Phase, Protocol, Socket};
use crate::Current;
use crate::call::{Result, fail_if};
use crate::calls::{names, system_calls};
use crate::descriptors::{ANY, DescriptionId, READABLE};
use syscalls::Errno;

/// The longest backlog: `net.core.somaxconn`.
const BACKLOG_MAX: u32 = 4_096;

/// The flags that a call for a new socket can have.
const FLAGS: i32 = libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC;

/// The bits of the type of a socket that are no flags.
const KIND_BITS: i32 = 0xf;

system_calls! {
    |this|
    socket(family: Int, kind: Flags, protocol: Int) => this.create_socket(family, kind, protocol);
    socketpair(family: Int, kind: Flags, protocol: Int, ends: Out<Pair>) =>
        this.create_pair(family, kind, protocol, ends);
    bind(descriptor: Descriptor, address: SocketAddress, length: Int) =>
        this.bind(descriptor, address, length);
    listen(descriptor: Descriptor, backlog: Int) => this.listen(descriptor, backlog);
    accept(descriptor: Descriptor, address: Address, length_at: Address) =>
        this.accept(descriptor, address, length_at, 0);
    accept4(descriptor: Descriptor, address: Address, length_at: Address, flags: Flags) =>
        this.accept(descriptor, address, length_at, flags);
    connect(descriptor: Descriptor, address: SocketAddress, length: Int) =>
        this.connect(descriptor, address, length);
    shutdown(descriptor: Descriptor, how: Int) => this.shut_down(descriptor, how);
    getsockname(descriptor: Descriptor, address: Address, length_at: Address) =>
        this.get_local_address(descriptor, address, length_at);
    getpeername(descriptor: Descriptor, address: Address, length_at: Address) =>
        this.get_remote_address(descriptor, address, length_at);
}

impl Current<'_> {
    /// Returns the socket that a program asks for. `kind` can include flags.
    fn describe_socket(&mut self, family: i32, kind: i32, protocol: i32) -> Result<Socket> {
        use libc::{
            AF_INET, AF_INET6, AF_NETLINK, AF_UNIX, SOCK_DGRAM, SOCK_RAW, SOCK_SEQPACKET, SOCK_STREAM,
        };
        fail_if(kind & !(KIND_BITS | FLAGS) != 0, Errno::EINVAL)?;
        let kind = kind & KIND_BITS;

        let protocol = match (family, kind, protocol) {
            (AF_INET | AF_INET6, SOCK_STREAM, 0 | libc::IPPROTO_TCP) => Protocol::Tcp,
            (AF_INET | AF_INET6, SOCK_DGRAM, 0 | libc::IPPROTO_UDP) => Protocol::Udp,
            (AF_UNIX, SOCK_STREAM | SOCK_DGRAM | SOCK_SEQPACKET, 0 | AF_UNIX) => Protocol::Unix,
            (AF_NETLINK, SOCK_RAW | SOCK_DGRAM, libc::NETLINK_ROUTE) => Protocol::Route,

            (AF_INET | AF_INET6, SOCK_STREAM, libc::IPPROTO_MPTCP) => {
                return Err(self.refuse("socket(IPPROTO_MPTCP)", Errno::EPROTONOSUPPORT));
            }
            (AF_INET | AF_INET6, SOCK_RAW, _) | (libc::AF_PACKET, ..) => {
                return Err(self.refuse("socket(SOCK_RAW)", Errno::EPERM));
            }
            (AF_INET | AF_INET6 | AF_UNIX | AF_NETLINK, ..) => {
                let protocol = match family {
                    AF_UNIX => protocol.to_string(),
                    AF_NETLINK => names::NETLINK_PROTOCOLS.of(protocol),
                    _ => names::IP_PROTOCOLS.of(protocol),
                };
                let kind = names::SOCKET_KINDS.of(kind);
                let what = format!("socket({}, {kind}, {protocol})", names::FAMILIES.of(family));
                return Err(self.refuse(&what, Errno::EPROTONOSUPPORT));
            }
            _ => {
                let what = format!("socket({})", names::FAMILIES.of(family));
                return Err(self.refuse(&what, Errno::EAFNOSUPPORT));
            }
        };
        Ok(Socket::new(protocol, family, kind))
    }

    fn create_socket(&mut self, family: i32, kind: i32, protocol: i32) -> Result {
        let socket = self.describe_socket(family, kind, protocol)?;
        let id = self.kernel.descriptors.open_socket(socket, kind);
        self.install(id, kind)
    }

    fn create_pair(&mut self, family: i32, kind: i32, protocol: i32, address: u64) -> Result {
        let socket = self.describe_socket(family, kind, protocol)?;
        fail_if(socket.protocol != Protocol::Unix, Errno::EOPNOTSUPP)?;

        let ends = [socket.clone(), socket].map(|end| self.kernel.descriptors.open_socket(end, kind));
        self.attach(ends[0], ends[1], self.process);
        self.attach(ends[1], ends[0], self.process);
        self.install_pair(ends, kind, address)
    }

    fn bind(&mut self, descriptor: i32, address: u64, length: i32) -> Result {
        let id = self.find_socket(descriptor)?;
        let address = self.read_address(address, length)?;
        match self.socket(id).protocol {
            Protocol::Tcp | Protocol::Udp => self.bind_port(id, &address)?,
            Protocol::Unix => self.bind_name(id, &address)?,
            Protocol::Route => self.bind_route(id, &address)?,
        }
        Ok(0)
    }

    fn listen(&mut self, descriptor: i32, backlog: i32) -> Result {
        let id = self.find_socket(descriptor)?;
        let socket = self.socket(id);
        fail_if(!socket.needs_connection(), Errno::EOPNOTSUPP)?;
        fail_if(!matches!(socket.phase, Phase::Unconnected | Phase::Listening), Errno::EINVAL)?;
        fail_if(socket.local.is_unnamed(), Errno::EINVAL)?;

        // Linux takes one more than it is asked to.
        socket.backlog_max = backlog.cast_unsigned().min(BACKLOG_MAX) as usize + 1;
        if socket.protocol == Protocol::Tcp {
            self.listen_on_port(id)?;
            self.kernel.files.has_server_started = true;
            return Ok(0);
        }
        socket.phase = Phase::Listening;
        self.socket(id).peer_process = Some((self.process, self.process().account));
        self.kernel.note_change();
        Ok(0)
    }

    fn accept(&mut self, descriptor: i32, address: u64, length_at: u64, flags: i32) -> Result {
        let listener = self.find_socket(descriptor)?;

        fail_if(flags & !FLAGS != 0, Errno::EINVAL)?;
        self.free_descriptor()?;
        let next = self.next_connection(listener);
        let id = self.or_wait(next, listener, READABLE)?;

        self.description(id).flags |= flags & libc::SOCK_NONBLOCK;
        if self.socket(id).protocol == Protocol::Tcp {
            self.accept_tcp(id);
        } else {
            // A client may wait for room in the backlog.
            self.kernel.note_change();
        }

        let socket = self.socket(id);
        let remote = socket.remote.as_ref().map(|remote| socket.for_program(remote));
        self.offer_address(remote.as_ref(), address, length_at).inspect_err(|_| self.release(id))?;
        self.install(id, flags)
    }

    fn next_connection(&mut self, listener: DescriptionId) -> Result<DescriptionId> {
        let socket = self.socket(listener);
        fail_if(!socket.needs_connection(), Errno::EOPNOTSUPP)?;
        fail_if(socket.phase != Phase::Listening, Errno::EINVAL)?;
        let error = if socket.is_read_shut { Errno::EINVAL } else { Errno::EAGAIN };
        Ok(socket.backlog.pop_front().ok_or(error)?)
    }

    fn connect(&mut self, descriptor: i32, address: u64, length: i32) -> Result {
        let id = self.find_socket(descriptor)?;
        let address = self.read_address(address, length)?;
        match self.socket(id).protocol {
            Protocol::Tcp => self.connect_tcp(id, &address)?,
            Protocol::Udp => self.connect_udp(id, &address)?,
            Protocol::Unix => self.connect_unix(id, &address)?,
            Protocol::Route => self.name_route(id),
        }
        Ok(0)
    }

    fn shut_down(&mut self, descriptor: i32, how: i32) -> Result {
        let id = self.find_socket(descriptor)?;
        fail_if(!(libc::SHUT_RD..=libc::SHUT_RDWR).contains(&how), Errno::EINVAL)?;
        let ends_input = how != libc::SHUT_WR;
        let ends_output = how != libc::SHUT_RD;

        let socket = self.socket(id);
        let is_unconnected = socket.protocol == Protocol::Udp && socket.remote.is_none();
        match (socket.protocol, socket.phase) {
            (Protocol::Route, _) => return Err(Errno::EOPNOTSUPP.into()),
            (Protocol::Tcp, Phase::Listening) if ends_input => self.stop_listening(id),
            (Protocol::Tcp, Phase::Listening) => {}
            (Protocol::Tcp, _) => self.shut_down_tcp(id, ends_input, ends_output)?,
            (Protocol::Udp, _) => socket.shut_down(ends_input, ends_output),
            (Protocol::Unix, _) => self.shut_down_unix(id, ends_input, ends_output),
        }
        self.kernel.wake(id, ANY);
        // Linux does both, and programs use that to wake a reader.
        fail_if(is_unconnected, Errno::ENOTCONN)?;
        Ok(0)
    }

    fn get_local_address(&mut self, descriptor: i32, address: u64, length_at: u64) -> Result {
        let id = self.find_socket(descriptor)?;
        let socket = self.socket(id);
        let local = socket.for_program(&socket.local);
        self.return_address(&local, address, length_at)
    }

    fn get_remote_address(&mut self, descriptor: i32, address: u64, length_at: u64) -> Result {
        let id = self.find_socket(descriptor)?;
        let socket = self.socket(id);
        fail_if(socket.protocol == Protocol::Tcp && !socket.can_carry_bytes(), Errno::ENOTCONN)?;
        let remote = socket.for_program(socket.remote.as_ref().ok_or(Errno::ENOTCONN)?);
        self.return_address(&remote, address, length_at)
    }

    fn return_address(&mut self, value: &Address, address: u64, length_at: u64) -> Result {
        fail_if(address == 0, Errno::EFAULT)?;
        self.offer_address(Some(value), address, length_at)?;
        Ok(0)
    }
}
