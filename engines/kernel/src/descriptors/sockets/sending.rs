//! The calls that send. On a stream that blocks, they return when all bytes are sent.

use super::headers::{Control, Header};
use super::{Envelope, Protocol};
use crate::Current;
use crate::call::{Incomplete, Result, fail_if};
use crate::calls::{names, system_calls};
use crate::descriptors::buffers::{Buffers, Source};
use crate::descriptors::{DescriptionId, WRITABLE, field};
use crate::signals::Signal;
use core::net::IpAddr;
use syscalls::Errno;

/// The most bytes of control messages, and the most descriptors in them.
const CONTROL_MAX: u64 = 20_480;
const RIGHTS_MAX: usize = 253;

system_calls! {
    |this|
    sendto(
        descriptor: Descriptor,
        buffer: InBytes,
        length: Size,
        flags: Flags,
        address: SocketAddress,
        address_length: Int,
    ) => this.send_to(descriptor, &Buffers::one(buffer, length), flags, address, address_length);
    sendmsg(descriptor: Descriptor, message: InMessage, flags: Flags) =>
        this.send_message(descriptor, message, flags);
    sendmmsg(descriptor: Descriptor, messages: Address, count: Int, flags: Flags) =>
        this.send_messages(descriptor, messages, count, flags);
}

impl Current<'_> {
    pub(in crate::descriptors) fn write_socket(&mut self, id: DescriptionId, buffers: &Buffers) -> Result {
        self.send_all(id, buffers, Envelope::default())
    }

    /// Sends what fits, without any flag or address. It does not wait.
    pub(in crate::descriptors) fn send_plain(&mut self, id: DescriptionId, source: Source<'_>) -> Result {
        self.send_now(id, source, &Envelope::default())
    }

    fn send_to(
        &mut self,
        descriptor: i32,
        buffers: &Buffers,
        flags: i32,
        address: u64,
        length: i32,
    ) -> Result {
        let id = self.find_socket(descriptor)?;
        let to = if address == 0 { Vec::new() } else { self.read_address(address, length)? };
        let envelope = Envelope { flags, to, ..Envelope::default() };
        self.send_all(id, buffers, envelope)
    }

    fn send_message(&mut self, descriptor: i32, message: u64, flags: i32) -> Result {
        let id = self.find_socket(descriptor)?;
        let header = self.read_header(message)?;
        let envelope = self.read_envelope(&header, flags)?;
        self.send_all(id, &header.buffers, envelope)
    }

    fn send_messages(&mut self, descriptor: i32, messages: u64, count: i32, flags: i32) -> Result {
        let id = self.find_socket(descriptor)?;
        let mut is_cut = false;
        self.for_each_header(messages, count, |this, address, _| {
            // No bytes may follow a message of which only a part has fitted.
            fail_if(is_cut, Errno::EAGAIN)?;
            let header = this.read_header(address)?;
            let envelope = this.read_envelope(&header, flags)?;

            let count = this.send_some(id, Source::Program(&header.buffers), &envelope)?;
            is_cut = count < header.buffers.length();
            Ok(count)
        })
    }

    fn read_envelope(&mut self, header: &Header, flags: i32) -> Result<Envelope> {
        fail_if(header.control_length > CONTROL_MAX, Errno::ENOBUFS)?;
        let to = self.read_address(header.name, header.name_length)?;
        let controls = self.read_bytes(header.control, header.control_length)?;

        let mut envelope = Envelope { flags, to, ..Envelope::default() };
        for Control { level, kind, data } in Control::parse_all(&controls)? {
            match (level, kind) {
                (libc::SOL_SOCKET, libc::SCM_RIGHTS) => {
                    for descriptor in data.as_chunks().0 {
                        envelope.rights.push(self.find_description(i32::from_le_bytes(*descriptor))?);
                    }
                }
                (libc::IPPROTO_IP, libc::IP_PKTINFO) => {
                    envelope.from = Some(IpAddr::from(field::<4>(data, 4))).filter(|ip| !ip.is_unspecified());
                }
                (libc::IPPROTO_IPV6, libc::IPV6_PKTINFO) => {
                    let ip = IpAddr::from(field::<16>(data, 0)).to_canonical();
                    envelope.from = Some(ip).filter(|ip| !ip.is_unspecified());
                }
                // No receiver can ask for these.
                (libc::SOL_SOCKET, libc::SCM_CREDENTIALS)
                | (libc::IPPROTO_IP, libc::IP_TOS | libc::IP_TTL)
                | (libc::IPPROTO_IPV6, libc::IPV6_TCLASS | libc::IPV6_HOPLIMIT) => {}
                _ => {
                    let what = format!("sendmsg({})", names::socket_option(level, kind));
                    return Err(self.refuse(&what, Errno::EINVAL));
                }
            }
        }
        fail_if(envelope.rights.len() > RIGHTS_MAX, Errno::EINVAL)?;
        Ok(envelope)
    }

    fn send_all(&mut self, id: DescriptionId, buffers: &Buffers, mut envelope: Envelope) -> Result {
        self.write_all(buffers, |this, rest| {
            if this.thread().attempt.progress > 0 {
                // The call returns what it has sent, and leaves the error and the signal to the next one.
                fail_if(this.socket(id).has_output_ended(), Errno::EPIPE)?;
                envelope.rights.clear();
            }
            this.send_some(id, rest, &envelope)
        })
    }

    /// Sends what fits, and waits if nothing does.
    fn send_some(&mut self, id: DescriptionId, source: Source<'_>, envelope: &Envelope) -> Result {
        let sent = self.send_now(id, source, envelope);
        self.or_wait_with(sent, id, WRITABLE, envelope.flags)
    }

    fn send_now(&mut self, id: DescriptionId, source: Source<'_>, envelope: &Envelope) -> Result {
        if envelope.flags & libc::MSG_OOB != 0 {
            return Err(self.refuse("MSG_OOB", Errno::EOPNOTSUPP));
        }
        if envelope.flags & libc::MSG_FASTOPEN != 0 {
            return Err(self.refuse("MSG_FASTOPEN", Errno::EOPNOTSUPP));
        }

        let sent = match self.socket(id).protocol {
            Protocol::Tcp => self.send_tcp(id, source),
            Protocol::Udp => self.send_udp(id, source, envelope),
            Protocol::Unix => self.send_unix(id, source, envelope),
            Protocol::Route => self.send_route_request(id, source),
        };
        let may_signal = self.socket(id).is_stream() && envelope.flags & libc::MSG_NOSIGNAL == 0;
        if may_signal && matches!(sent, Err(Incomplete::Failed(Errno::EPIPE))) {
            self.raise(Signal::PIPE);
        }
        sent
    }
}
