//! Numbers the messages on an ordered transport, and notices broken connections.
//!
//! The network drops a message unless its number is above all that its link has delivered. So the receiver sees a loss as a gap
//! in the numbers, and the sender learns of it with the next message in the other direction.

use crate::{Envelope, NodeId};

/// The connections of a node, by the id of the other end.
#[derive(Clone, Debug)]
pub(super) struct Connections(Vec<Connection>);

#[derive(Clone, Copy, Debug)]
struct Connection {
    /// The position of the last message sent: this node's life, and a count in the lower half.
    sent: u64,
    /// The position of the last message received, and the gaps that its sender had seen.
    received: Option<(u64, u32)>,
    gaps: u32,
}

impl Connections {
    pub(super) fn new(nodes: u16, life: u32) -> Self {
        Self(vec![Connection { sent: u64::from(life) << 32, received: None, gaps: 0 }; nodes.into()])
    }

    pub(super) fn send(&mut self, to: NodeId, message: &mut Envelope) {
        // The contract refuses a message to a node that does not exist.
        if let Some(connection) = self.0.get_mut(usize::from(to.0)) {
            connection.sent += 1;
            (message.position, message.gaps) = (connection.sent, connection.gaps);
        }
    }

    /// Returns whether a message shows that the connection broke.
    pub(super) fn receive(&mut self, from: NodeId, message: &Envelope) -> bool {
        let connection = &mut self.0[usize::from(from.0)];
        let life_begins = message.position >> 32 << 32;
        let (last, gaps) = connection.received.unwrap_or((life_begins, 0));
        connection.received = Some((message.position, message.gaps));
        let has_gap = message.position != last + 1;
        connection.gaps += u32::from(has_gap);
        has_gap || message.gaps != gaps
    }
}
