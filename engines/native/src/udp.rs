//! A datagram as a message of the simulation.

use core::any::Any;
use seaworthy_linux::Datagram;
use seaworthy_record::record::MessageFacts;
use seaworthy_runner::adapter::Message;
use seaworthy_runner::adapter::program::ForeignMessage;
use std::sync::Arc;

#[derive(Debug)]
struct UdpMessage(Datagram);

impl ForeignMessage for UdpMessage {
    fn facts(&self) -> MessageFacts {
        MessageFacts::other("UDP", 0)
    }

    fn size(&self) -> u32 {
        self.0.bytes.len().try_into().expect("a datagram fits into a packet")
    }
}

pub(crate) fn message(datagram: Datagram) -> Message {
    Message::Program(Arc::new(UdpMessage(datagram)))
}

/// Returns the datagram of a message, if it has one.
pub(crate) fn datagram(message: &Message) -> Option<&Datagram> {
    let Message::Program(message) = message else { return None };
    (&**message as &dyn Any).downcast_ref::<UdpMessage>().map(|message| &message.0)
}
