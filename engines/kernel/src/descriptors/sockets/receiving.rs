//! The calls that receive.

use super::address::Address;
use super::headers::{Control, Header};
use super::inbox::Packet;
use super::interfaces::{ipv6_packet_info, packet_info};
use super::options::{IPV6_PACKET_INFO, PACKET_INFO};
use super::udp::closed_port_error;
use super::{Phase, Protocol};
use crate::Current;
use crate::abi::{ControlHeader, Plain};
use crate::call::{Incomplete, Result, fail_if, int, size};
use crate::calls::system_calls;
use crate::descriptors::buffers::Buffers;
use crate::descriptors::{DescriptionId, READABLE};
use core::net::IpAddr;
use seaworthy_linux::SocketCall;
use syscalls::Errno;

/// What a call has received, besides the bytes in its buffers.
#[derive(Debug, Default)]
struct Received {
    /// What the call returns.
    count: u64,
    /// The flags for its `msghdr`.
    flags: i32,
    from: Option<Address>,
    to: Option<IpAddr>,
    /// The address that has returned the datagram with an error.
    reporter: Option<IpAddr>,
    /// The caller has a reference to each.
    rights: Vec<DescriptionId>,
}

system_calls! {
    |this|
    recvfrom(
        descriptor: Descriptor,
        buffer: OutBytes,
        length: Size,
        flags: Flags,
        address: Address,
        length_at: Address,
    ) => this.receive_from(descriptor, &Buffers::one(buffer, length), flags, address, length_at);
    recvmsg(descriptor: Descriptor, message: OutMessage, flags: Flags) =>
        this.receive_message(descriptor, message, flags);
    recvmmsg(descriptor: Descriptor, messages: Address, count: Int, flags: Flags, timeout: In<Time>) =>
        this.receive_messages(descriptor, messages, count, flags, timeout);
}

impl Current<'_> {
    pub(in crate::descriptors) fn read_socket(&mut self, id: DescriptionId, buffers: &Buffers) -> Result {
        if buffers.length() == 0 {
            return Ok(0);
        }
        Ok(self.receive_without_rights(id, buffers, 0)?.count)
    }

    fn receive_from(
        &mut self,
        descriptor: i32,
        buffers: &Buffers,
        flags: i32,
        address: u64,
        length_at: u64,
    ) -> Result {
        let id = self.find_socket(descriptor)?;
        let received = self.receive_without_rights(id, buffers, flags)?;
        self.offer_address(received.from.as_ref(), address, length_at)?;
        Ok(received.count)
    }

    fn receive_without_rights(
        &mut self,
        id: DescriptionId,
        buffers: &Buffers,
        flags: i32,
    ) -> Result<Received> {
        let mut received = self.receive(id, buffers, flags)?;
        for right in received.rights.drain(..) {
            self.release(right);
        }
        Ok(received)
    }

    fn receive_message(&mut self, descriptor: i32, message: u64, flags: i32) -> Result {
        let id = self.find_socket(descriptor)?;
        self.receive_into_header(id, message, flags)
    }

    /// Receives a batch. With a timeout, it waits only for the first message.
    fn receive_messages(
        &mut self,
        descriptor: i32,
        messages: u64,
        count: i32,
        flags: i32,
        timeout: u64,
    ) -> Result {
        let id = self.find_socket(descriptor)?;
        let flags = flags & !libc::MSG_WAITALL;
        let waits_once = flags & libc::MSG_WAITFORONE != 0 || timeout != 0;

        self.for_each_header(messages, count, |this, address, index| {
            // An error stays for the next call.
            fail_if(index > 0 && this.socket(id).error.is_some(), Errno::EAGAIN)?;
            let added = if index > 0 && waits_once { libc::MSG_DONTWAIT } else { 0 };
            this.receive_into_header(id, address, flags | added)
        })
    }

    fn receive_into_header(&mut self, id: DescriptionId, address: u64, flags: i32) -> Result {
        let header = self.read_header(address)?;
        let mut received = self.receive(id, &header.buffers, flags)?;
        let controls = self.controls(id, &mut received, size(header.control_length), flags);
        self.write_bytes(header.control, &controls)?;

        if header.name != 0 {
            let length = self.write_address(received.from.as_ref(), header.name, header.name_length)?;
            self.write::<i32>(address + Header::NAME_LENGTH, length)?;
        }
        let result_flags = received.flags | flags & libc::MSG_CMSG_CLOEXEC;
        let end = [&controls.len().to_le_bytes()[..], &result_flags.to_le_bytes()].concat();
        self.write_bytes(address + Header::CONTROL_LENGTH, &end)?;
        Ok(received.count)
    }

    /// Returns the control messages that fit into `capacity` bytes. Turns the rights into descriptors, or
    /// drops them.
    fn controls(
        &mut self,
        id: DescriptionId,
        received: &mut Received,
        capacity: usize,
        flags: i32,
    ) -> Vec<u8> {
        let data_capacity = capacity.saturating_sub(ControlHeader::SIZE);
        let open_flags = if flags & libc::MSG_CMSG_CLOEXEC == 0 { 0 } else { libc::O_CLOEXEC };
        let mut data = Vec::new();
        for right in received.rights.drain(..) {
            if data.len() + 4 > data_capacity {
                self.release(right);
            } else if let Ok(descriptor) = self.install(right, open_flags) {
                data.extend(int(descriptor).to_le_bytes());
                continue;
            }
            received.flags |= libc::MSG_CTRUNC;
        }

        let mut bytes = Vec::new();
        let mut add = |level, kind, data: &[u8]| {
            if bytes.len() + data.len() > data_capacity {
                received.flags |= libc::MSG_CTRUNC;
            } else if !data.is_empty() {
                bytes.extend(Control { level, kind, data }.to_bytes());
            }
        };
        add(libc::SOL_SOCKET, libc::SCM_RIGHTS, &data);
        let options = &self.socket(id).options;
        if let Some(to) = received.to
            && options.is_on(IPV6_PACKET_INFO)
        {
            add(libc::IPPROTO_IPV6, libc::IPV6_PKTINFO, &ipv6_packet_info(to));
        }
        if let Some(IpAddr::V4(to)) = received.to
            && options.is_on(PACKET_INFO)
        {
            add(libc::IPPROTO_IP, libc::IP_PKTINFO, &packet_info(to));
        }
        if let Some(reporter) = received.reporter {
            let socket = self.socket(id);
            let error = closed_port_error(socket, reporter);
            if socket.is_ipv6() {
                add(libc::IPPROTO_IPV6, libc::IPV6_RECVERR, &error);
            } else {
                add(libc::IPPROTO_IP, libc::IP_RECVERR, &error);
            }
        }
        bytes.truncate(capacity);
        bytes
    }

    fn receive(&mut self, id: DescriptionId, buffers: &Buffers, flags: i32) -> Result<Received> {
        fail_if(flags & libc::MSG_OOB != 0, Errno::EINVAL)?;
        let socket = self.socket(id);
        if flags & libc::MSG_ERRQUEUE != 0 {
            return self.receive_returned(id, buffers);
        }

        if flags & libc::MSG_WAITALL == 0 || !socket.is_stream() {
            return self.receive_some(id, buffers, flags);
        }
        if flags & libc::MSG_PEEK == 0 {
            return self.receive_all(id, buffers, flags);
        }

        let can_grow = socket.phase == Phase::Connected && !socket.has_input_ended();
        let enough = fail_if(can_grow && socket.inbox.length() < size(buffers.length()), Errno::EAGAIN);
        match self.or_wait_with(enough, id, READABLE, flags) {
            Err(wait @ Incomplete::Waits(_)) => Err(wait),
            _ => self.receive_some(id, buffers, flags | libc::MSG_DONTWAIT),
        }
    }

    /// Receives a datagram that has met a closed port. It never waits.
    fn receive_returned(&mut self, id: DescriptionId, buffers: &Buffers) -> Result<Received> {
        let socket = self.socket(id);
        let packet = socket.returned.next_datagram().cloned().ok_or(Errno::EAGAIN)?;
        socket.returned.remove_datagram();
        socket.error = (!socket.returned.is_empty()).then_some(Errno::ECONNREFUSED);

        let count = self.scatter(buffers, &packet.bytes)?;
        let cut = if size(count) < packet.bytes.len() { libc::MSG_TRUNC } else { 0 };
        let flags = libc::MSG_ERRQUEUE | cut;
        Ok(Received { count, flags, from: packet.from, reporter: packet.to, ..Received::default() })
    }

    /// Receives from a stream until the buffers are full. Its end, an error or rights end the call earlier.
    fn receive_all(&mut self, id: DescriptionId, buffers: &Buffers, flags: i32) -> Result<Received> {
        loop {
            let before = self.thread().attempt.progress;
            let so_far = Received { count: before, ..Received::default() };
            let socket = self.socket(id);
            if before > 0 && socket.inbox.is_empty() && socket.has_input_ended() {
                return Ok(so_far);
            }

            let received = match self.receive_some(id, &buffers.after(before), flags) {
                Err(Incomplete::Failed(_)) if before > 0 => return Ok(so_far),
                other => other?,
            };
            let count = before + received.count;
            if received.count == 0 || count >= buffers.length() || !received.rights.is_empty() {
                return Ok(Received { count, ..received });
            }
            self.thread().attempt.progress = count;
        }
    }

    /// Receives what is there, and waits if nothing is.
    fn receive_some(&mut self, id: DescriptionId, buffers: &Buffers, flags: i32) -> Result<Received> {
        let socket = self.socket(id);
        let has_blocked_senders = socket.protocol == Protocol::Unix && socket.is_full();
        let received = if socket.is_stream() {
            self.receive_bytes(id, buffers, flags)
        } else {
            self.receive_datagram(id, buffers, flags)
        };

        if has_blocked_senders && !self.socket(id).is_full() {
            self.wake_senders(id);
        }
        self.or_wait_with(received, id, READABLE, flags)
    }

    /// Returns the next bytes of a stream without removing them. At its end, there are none.
    fn next_in_stream(&mut self, id: DescriptionId, count_max: usize) -> Result<Packet> {
        let socket = self.socket(id);
        let is_tcp = socket.protocol == Protocol::Tcp;
        let is_unconnected = matches!(socket.phase, Phase::Unconnected | Phase::Listening);
        fail_if(is_unconnected, if is_tcp { Errno::ENOTCONN } else { Errno::EINVAL })?;

        if socket.inbox.is_empty() {
            if !socket.has_peer_ended {
                socket.take_error()?;
            }
            fail_if(!socket.has_input_ended() && count_max > 0, Errno::EAGAIN)?;
        }
        Ok(socket.inbox.next_bytes(count_max))
    }

    fn receive_bytes(&mut self, id: DescriptionId, buffers: &Buffers, flags: i32) -> Result<Received> {
        let packet = self.next_in_stream(id, size(buffers.length()))?;
        if self.socket(id).inbox.is_empty() {
            return Ok(Received::default());
        }

        let count = packet.bytes.len();
        // TCP discards the bytes with that flag.
        if self.socket(id).protocol != Protocol::Tcp || flags & libc::MSG_TRUNC == 0 {
            self.scatter(buffers, &packet.bytes)?;
        }
        if flags & libc::MSG_PEEK == 0 {
            self.remove_from_stream(id, count);
        }
        Ok(self.hand_over(packet, count as u64, flags))
    }

    fn remove_from_stream(&mut self, id: DescriptionId, count: usize) {
        self.socket(id).inbox.remove_bytes(count);
        self.tell_connection(id, SocketCall::Consume(count));
    }

    pub(in crate::descriptors) fn is_stream_socket(&mut self, id: DescriptionId) -> bool {
        self.socket(id).is_stream()
    }

    /// Returns the next bytes of a stream for `splice`, which then [consumes](Self::consume_socket) them.
    pub(in crate::descriptors) fn look_at_socket(
        &mut self,
        id: DescriptionId,
        count_max: usize,
    ) -> Result<Vec<u8>> {
        Ok(self.next_in_stream(id, count_max)?.bytes)
    }

    /// Removes the next bytes of a stream, and drops the rights that come with them.
    pub(in crate::descriptors) fn consume_socket(&mut self, id: DescriptionId, count: usize) {
        let socket = self.socket(id);
        let is_unix = socket.protocol == Protocol::Unix;
        let has_blocked_senders = is_unix && socket.is_full();
        let rights = if is_unix { socket.inbox.next_bytes(count).rights } else { Vec::new() };

        self.remove_from_stream(id, count);
        if has_blocked_senders {
            self.wake_senders(id);
        }
        for right in rights {
            self.release(right);
        }
    }

    fn receive_datagram(&mut self, id: DescriptionId, buffers: &Buffers, flags: i32) -> Result<Received> {
        let is_blocking = self.description(id).is_blocking() && flags & libc::MSG_DONTWAIT == 0;
        let socket = self.socket(id);
        fail_if(socket.needs_connection() && socket.phase != Phase::Connected, Errno::ENOTCONN)?;
        socket.take_error()?;
        let Some(packet) = socket.inbox.next_datagram().cloned() else {
            let has_ended = socket.is_read_shut && (is_blocking || socket.needs_connection());
            fail_if(!has_ended, Errno::EAGAIN)?;
            return Ok(Received::default());
        };

        let length = packet.bytes.len() as u64;
        let copied = self.scatter(buffers, &packet.bytes)?;
        if flags & libc::MSG_PEEK == 0 {
            self.socket(id).inbox.remove_datagram();
        }

        let count = if flags & libc::MSG_TRUNC == 0 { copied } else { length };
        let result_flags = if copied < length { libc::MSG_TRUNC } else { 0 };
        Ok(Received { flags: result_flags, ..self.hand_over(packet, count, flags) })
    }

    /// Returns what comes with a packet. After a peek, the inbox keeps its own references.
    fn hand_over(&mut self, packet: Packet, count: u64, flags: i32) -> Received {
        if flags & libc::MSG_PEEK != 0 {
            for right in &packet.rights {
                self.kernel.descriptors.share(*right);
            }
        }
        Received { count, flags: 0, from: packet.from, to: packet.to, reporter: None, rights: packet.rights }
    }
}
