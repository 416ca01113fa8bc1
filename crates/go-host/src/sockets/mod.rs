//! The connections of a program, and the calls that it reports on them. [`sim_core::tcp`] moves the bytes.
//!
//! A reported request or reply is a [`Packet`] without bytes. It travels as the tag of the next write.

mod frames;

pub(crate) use frames::{SocketCall, SocketEvent};

use crate::packet::Packet;
use seaworthy_runner::adapter::Message;
use seaworthy_runner::adapter::program::Fx;
use sim_core::tcp::SocketId;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// A connection that the program has not closed. It may have failed.
#[derive(Clone, Debug)]
pub(crate) struct Connection {
    pub(crate) id: SocketId,
    /// The requests and replies whose bytes are not written yet.
    pub(crate) reported: VecDeque<Arc<Packet>>,
    /// The requests that have arrived and have no reply, oldest first.
    pub(crate) unanswered: VecDeque<Arc<Packet>>,
}

impl Connection {
    /// Writes bytes for which the window has room.
    pub(crate) fn send(&mut self, mut bytes: &[u8], fx: Fx<'_, '_>) {
        while !bytes.is_empty() {
            let tag = self.reported.pop_front().map(|packet| Message::Program(packet));
            // Each call in a write needs a message, and where it begins is unknown.
            let (part, rest) = bytes.split_at(if self.reported.is_empty() { bytes.len() } else { 1 });
            fx.write(self.id, part, tag);
            bytes = rest;
        }
    }

    /// Removes and returns the oldest request with this ID.
    pub(crate) fn answer(&mut self, id: u64) -> Option<Arc<Packet>> {
        let index = self.unanswered.iter().position(|request| request.call.1 == id)?;
        self.unanswered.remove(index)
    }
}

/// The connections of a program, by its numbers for them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sockets {
    connections: BTreeMap<u64, Connection>,
    numbers: BTreeMap<SocketId, u64>,
    incoming: u64,
}

impl Sockets {
    pub(crate) fn add(&mut self, number: u64, id: SocketId) {
        self.remove(number);
        self.numbers.insert(id, number);
        self.connections
            .insert(number, Connection { id, reported: VecDeque::new(), unanswered: VecDeque::new() });
    }

    /// Gives a socket an even number. The program chooses the odd ones.
    pub(crate) fn add_incoming(&mut self, id: SocketId) {
        self.incoming += 1;
        self.add(2 * self.incoming, id);
    }

    pub(crate) fn remove(&mut self, number: u64) {
        if let Some(connection) = self.connections.remove(&number) {
            self.numbers.remove(&connection.id);
        }
    }

    pub(crate) fn get(&mut self, number: u64) -> Option<&mut Connection> {
        self.connections.get_mut(&number)
    }

    pub(crate) fn number_of(&self, id: SocketId) -> Option<u64> {
        self.numbers.get(&id).copied()
    }

    pub(crate) fn unanswered(&self) -> impl Iterator<Item = &Arc<Packet>> {
        self.connections.values().flat_map(|connection| &connection.unanswered)
    }
}
