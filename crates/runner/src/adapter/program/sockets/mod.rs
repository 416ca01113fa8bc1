//! The connections of a program, and the calls that it reports on them. [`sim_core::tcp`] moves the bytes.
//!
//! A reported request or reply is a [`Packet`] without bytes. It travels as the tag of the next write.

mod frames;

pub(super) use frames::{SocketCall, SocketEvent};

use super::calls::Packet;
use super::process::Fx;
use crate::adapter::Message;
use seaworthy_checker::record::MessageFacts;
use sim_core::Label;
use sim_core::tcp::{Header, SocketId};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// What the records show of a segment of TCP.
#[derive(Debug)]
pub struct Segment {
    pub(in crate::adapter) facts: MessageFacts,
    pub(in crate::adapter) label: Label,
}

impl Segment {
    pub(in crate::adapter) fn new(header: Header, tag: Option<&Message>) -> Self {
        let (facts, epoch) = match tag {
            Some(Message::Program(packet)) => (packet.facts(), packet.facts().term()),
            _ => (MessageFacts::Tcp(header.kind), header.epoch),
        };
        Self { facts, label: Label { kind: facts.kind(), epoch, bytes: header.bytes } }
    }
}

/// A connection that the program has not closed. It may have failed.
#[derive(Clone, Debug)]
pub(super) struct Connection {
    pub(super) id: SocketId,
    /// The requests and replies whose bytes are not written yet.
    pub(super) reported: VecDeque<Arc<Packet>>,
    /// The requests that have arrived and have no reply, oldest first.
    pub(super) unanswered: VecDeque<Arc<Packet>>,
}

impl Connection {
    /// Writes bytes for which the window has room.
    pub(super) fn send(&mut self, mut bytes: &[u8], fx: Fx<'_, '_>) {
        while !bytes.is_empty() {
            let tag = self.reported.pop_front().map(Message::Program);
            // Each call in a write needs a message, and where it begins is unknown.
            let (part, rest) = bytes.split_at(if self.reported.is_empty() { bytes.len() } else { 1 });
            fx.write(self.id, part, tag);
            bytes = rest;
        }
    }

    /// Removes and returns the oldest request with this ID.
    pub(super) fn answer(&mut self, id: u64) -> Option<Arc<Packet>> {
        let index = self.unanswered.iter().position(|request| request.call.1 == id)?;
        self.unanswered.remove(index)
    }
}

/// The connections of a program, by its numbers for them.
#[derive(Clone, Debug, Default)]
pub(super) struct Sockets {
    connections: BTreeMap<u64, Connection>,
    numbers: BTreeMap<SocketId, u64>,
    incoming: u64,
}

impl Sockets {
    pub(super) fn add(&mut self, number: u64, id: SocketId) {
        self.remove(number);
        self.numbers.insert(id, number);
        self.connections
            .insert(number, Connection { id, reported: VecDeque::new(), unanswered: VecDeque::new() });
    }

    /// Gives a socket an even number. The program chooses the odd ones.
    pub(super) fn add_incoming(&mut self, id: SocketId) {
        self.incoming += 1;
        self.add(2 * self.incoming, id);
    }

    pub(super) fn remove(&mut self, number: u64) {
        if let Some(connection) = self.connections.remove(&number) {
            self.numbers.remove(&connection.id);
        }
    }

    pub(super) fn get(&mut self, number: u64) -> Option<&mut Connection> {
        self.connections.get_mut(&number)
    }

    pub(super) fn number_of(&self, id: SocketId) -> Option<u64> {
        self.numbers.get(&id).copied()
    }

    pub(super) fn unanswered(&self) -> impl Iterator<Item = &Arc<Packet>> {
        self.connections.values().flat_map(|connection| &connection.unanswered)
    }
}
