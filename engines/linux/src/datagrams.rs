//! UDP between machines.
//!
//! A datagram is an ordinary message of the simulation. So a link can delay, lose, repeat or reorder it, a
//! paused machine gets it later, and a machine that is down never does. The sender learns nothing of that.
//!
//! The engine keeps the ports and their buffers, and delivers the datagrams that a machine sends to itself.

use crate::errno::Errno;
use crate::host::{Fx, Host};
use core::net::SocketAddrV4;
use sim_core::record::{Capture, Packet};
use sim_core::tcp::address_of;
use sim_core::{Process, ProcessId};

/// A datagram of UDP.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Datagram {
    /// The address of its sender.
    pub from: SocketAddrV4,
    /// The address of its receiver.
    pub to: SocketAddrV4,
    /// Its contents: at most [`Self::BYTES_MAX`].
    pub bytes: Vec<u8>,
}

impl Datagram {
    /// The most bytes that fit into a packet of IPv4.
    pub const BYTES_MAX: usize = 65_507;

    /// Sends it to another machine, in the message that `wrap` makes. That machine gets the message in
    /// [`Process::on_message`].
    ///
    /// # Errors
    ///
    /// [`Errno::HostUnreachable`] if no other machine has the address.
    pub fn send<H: Host>(
        self,
        wrap: impl FnOnce(Self) -> <H::Process as Process>::Message,
        fx: Fx<'_, '_, H>,
    ) -> Result<(), Errno> {
        let sender = fx.id();
        let mut others = (0..fx.process_count()).map(ProcessId).filter(|other| *other != sender);
        let receiver = others.find(|other| address_of(*other) == *self.to.ip());
        let receiver = receiver.ok_or(Errno::HostUnreachable)?;

        if fx.is_capturing() {
            let ports = Some([self.from.port(), self.to.port()]);
            let packet = Packet { from: sender, to: receiver, ports, tcp: None, bytes: self.bytes.clone() };
            fx.capture(Capture::Packet(&packet));
        }

        H::notebook(fx).note_message(sender);
        fx.send(receiver, wrap(self));
        Ok(())
    }
}
