//! Unix sockets. A write puts its bytes straight into the inbox of the receiver.
//!
//! A socket that is bound to a path is found by the file there, so `unlink` and `rename` act as on Linux.

use super::address::{Address, family_of, parse_unix};
use super::inbox::Packet;
use super::{Envelope, Phase, Protocol, Socket};
use crate::call::{Incomplete, Result, fail_if};
use crate::descriptors::buffers::Source;
use crate::descriptors::{ANY, DescriptionId, READABLE, WRITABLE};
use crate::{Current, TaskId};
use syscalls::Errno;

/// The name of a bound socket.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Name {
    File(u64),
    Abstract(Vec<u8>),
}

impl Current<'_> {
    pub(super) fn bind_name(&mut self, id: DescriptionId, address: &[u8]) -> Result<()> {
        let mut text = parse_unix(address)?.to_vec();
        fail_if(!self.socket(id).local.is_unnamed(), Errno::EINVAL)?;
        if text.is_empty() {
            text = format!("\0{:05x}", id.0).into_bytes();
        }

        let name = if text[0] == 0 {
            let name = Name::Abstract(text.clone());
            fail_if(self.sockets().names.contains_key(&name), Errno::EADDRINUSE)?;
            name
        } else {
            match self.create_socket_file(&text) {
                Err(Incomplete::Failed(Errno::EEXIST)) => return Err(Errno::EADDRINUSE.into()),
                file => Name::File(file?),
            }
        };
        self.sockets().names.insert(name.clone(), id);
        self.socket(id).name = Some(name);
        self.socket(id).local = Address::Unix(text);
        Ok(())
    }

    /// Returns the socket at an address, which must have the type of the socket `id`.
    fn find_named(&mut self, id: DescriptionId, address: &[u8]) -> Result<DescriptionId> {
        let text = parse_unix(address)?;
        let name = match text.first() {
            None => return Err(Errno::EINVAL.into()),
            Some(0) => Name::Abstract(text.to_vec()),
            Some(_) => Name::File(self.find_socket_file(text)?),
        };

        let found = *self.sockets().names.get(&name).ok_or(Errno::ECONNREFUSED)?;
        let other_kind = if text[0] == 0 { Errno::ECONNREFUSED } else { Errno::EPROTOTYPE };
        fail_if(self.socket(found).kind != self.socket(id).kind, other_kind)?;
        Ok(found)
    }

    fn set_peer(&mut self, id: DescriptionId, peer: Option<DescriptionId>) {
        if let Some(old) = core::mem::replace(&mut self.socket(id).peer, peer) {
            self.sockets().senders.remove(&(old, id));
        }
        self.sockets().senders.extend(peer.map(|peer| (peer, id)));
    }

    /// Sets the peer of a socket, and the process that `SO_PEERCRED` names.
    pub(super) fn attach(&mut self, id: DescriptionId, peer: DescriptionId, process: TaskId) {
        let remote = self.socket(peer).local.clone();
        self.set_peer(id, Some(peer));
        // A daemon may have left its listener to a child.
        let account =
            self.kernel.processes.get(&process).map_or_else(|| self.kernel.setup.account(), |it| it.account);
        let socket = self.socket(id);
        socket.peer_process = Some((process, account));
        socket.remote = Some(remote);
        if socket.needs_connection() {
            socket.phase = Phase::Connected;
        }
    }

    pub(super) fn connect_unix(&mut self, id: DescriptionId, address: &[u8]) -> Result<()> {
        if self.socket(id).needs_connection() {
            let listener = self.find_named(id, address)?;
            let joined = self.join_backlog(id, listener);
            return self.or_wait(joined, id, WRITABLE);
        }

        let peer =
            if family_of(address)? == libc::AF_UNSPEC { None } else { Some(self.find_named(id, address)?) };
        let remote = peer.map(|peer| self.socket(peer).local.clone());
        self.set_peer(id, peer);
        self.socket(id).remote = remote;
        Ok(())
    }

    fn join_backlog(&mut self, client: DescriptionId, listener: DescriptionId) -> Result<()> {
        let socket = self.socket(listener);
        fail_if(socket.phase != Phase::Listening || socket.is_read_shut, Errno::ECONNREFUSED)?;
        fail_if(socket.backlog.len() >= socket.backlog_max, Errno::EAGAIN)?;
        let (owner, _) = socket.peer_process.expect("a listener has its process");
        let server =
            Socket { local: socket.local.clone(), ..Socket::new(Protocol::Unix, socket.family, socket.kind) };

        let phase = self.socket(client).phase;
        fail_if(phase == Phase::Connected, Errno::EISCONN)?;
        fail_if(phase == Phase::Listening, Errno::EINVAL)?;

        let server = self.kernel.descriptors.open_socket(server, 0);
        self.attach(client, server, owner);
        self.attach(server, client, self.process);
        self.socket(listener).backlog.push_back(server);
        self.kernel.wake(listener, READABLE);
        Ok(())
    }

    /// Sends a whole datagram, or as many bytes of a stream as fit.
    pub(super) fn send_unix(&mut self, id: DescriptionId, source: Source<'_>, envelope: &Envelope) -> Result {
        let to = self.unix_destination(id, &envelope.to)?;
        let receiver = self.socket(to);
        fail_if(receiver.is_read_shut, Errno::EPIPE)?;
        if receiver.is_stream() && source.length() == 0 {
            return Ok(0);
        }
        fail_if(!receiver.is_stream() && source.length() > receiver.capacity(), Errno::EMSGSIZE)?;
        fail_if(receiver.is_full(), Errno::EAGAIN)?;

        let free_space =
            if receiver.is_stream() { receiver.capacity() - receiver.inbox.length() } else { usize::MAX };
        let bytes = self.fetch(source, free_space)?;
        let count = bytes.len() as u64;
        let from = Some(self.socket(id).local.clone()).filter(|local| !local.is_unnamed());
        for right in &envelope.rights {
            self.kernel.descriptors.share(*right);
        }
        self.socket(to).inbox.push(Packet { bytes, from, to: None, rights: envelope.rights.clone() });
        self.kernel.wake(to, READABLE);
        Ok(count)
    }

    /// Returns the socket that a call names, or else the peer.
    fn unix_destination(&mut self, id: DescriptionId, named: &[u8]) -> Result<DescriptionId> {
        let socket = self.socket(id);
        if !socket.is_stream() {
            socket.take_error()?;
        } else if !named.is_empty() {
            return Err(if socket.peer.is_some() { Errno::EISCONN } else { Errno::EOPNOTSUPP }.into());
        }
        fail_if(socket.is_write_shut, Errno::EPIPE)?;

        let is_named = !socket.needs_connection() && !named.is_empty();
        let to = if is_named {
            self.find_named(id, named)?
        } else {
            self.socket(id).peer.ok_or(Errno::ENOTCONN)?
        };
        let Some(receiver) = self.sockets().all.get(&to) else {
            // The peer of a socket for datagrams is closed.
            self.set_peer(id, None);
            self.socket(id).remote = None;
            return Err(Errno::ECONNREFUSED.into());
        };
        fail_if(receiver.peer.is_some_and(|peer| peer != id), Errno::EPERM)?;
        Ok(to)
    }

    /// Wakes all that may wait for room in the inbox or the backlog of a socket.
    pub(super) fn wake_senders(&mut self, id: DescriptionId) {
        let senders = self.sockets().senders.range((id, DescriptionId(0))..=(id, DescriptionId(u64::MAX)));
        for sender in Vec::from_iter(senders.map(|(_, sender)| *sender)) {
            self.kernel.wake(sender, WRITABLE);
        }
        // A call can also name the socket, without having it as its peer.
        self.kernel.note_change();
    }

    /// Returns the other end of a connection, if it is still open.
    fn other_end(&mut self, id: DescriptionId) -> Option<DescriptionId> {
        let socket = self.socket(id);
        let peer = if socket.needs_connection() { socket.peer? } else { return None };
        self.sockets().all.contains_key(&peer).then_some(peer)
    }

    pub(super) fn shut_down_unix(&mut self, id: DescriptionId, ends_input: bool, ends_output: bool) {
        self.socket(id).shut_down(ends_input, ends_output);
        if let Some(peer) = self.other_end(id) {
            self.socket(peer).shut_down(ends_output, ends_input);
            self.kernel.wake(peer, ANY);
        }
    }

    pub(super) fn close_unix(&mut self, id: DescriptionId) {
        if let Some(name) = self.socket(id).name.take() {
            self.sockets().names.remove(&name);
        }
        self.shut_down_unix(id, true, true);
        self.wake_senders(id);

        let mut ignored = Vec::from(self.socket(id).backlog.clone());
        if !self.socket(id).inbox.is_empty() {
            ignored.push(id);
        }
        for end in ignored {
            if let Some(peer) = self.other_end(end) {
                self.socket(peer).error = Some(Errno::ECONNRESET);
            }
        }
        self.set_peer(id, None);
    }
}
