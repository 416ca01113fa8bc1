//! The message pins that are in force.

use super::{Fate, MessagePin};
use crate::{MessageId, ProcessId};

/// Pins that share a count.
#[derive(Clone, Debug)]
struct Group {
    pins: Vec<MessagePin>,
    /// The number of messages that they still apply to, if that is limited.
    left: Option<u32>,
}

impl Group {
    fn fate(&self, id: &MessageId, carries_data: bool) -> Option<Fate> {
        let applies = |pin: &&MessagePin| pin.matches(id) && (carries_data || !pin.only_data);
        self.pins.iter().rev().find(applies).map(|pin| pin.fate)
    }
}

/// All pins, the oldest first. A group that is used up stays, because its messages may be in flight.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pins(Vec<Group>);

impl Pins {
    pub(crate) fn add(&mut self, pins: Vec<MessagePin>, count: Option<u32>) {
        self.0.push(Group { pins, left: count });
    }

    #[inline(always)]
    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the fate of a new message if it is pinned, and counts it. The newest matching pin applies.
    pub(crate) fn apply(&mut self, id: &MessageId, carries_data: bool) -> Option<Fate> {
        self.0.iter_mut().rev().filter(|group| group.left != Some(0)).find_map(|group| {
            let fate = group.fate(id, carries_data)?;
            group.left = group.left.map(|left| left - 1);
            Some(fate)
        })
    }

    /// Returns whether a pin may have applied to a message in flight.
    pub(crate) fn may_cover(&self, id: &MessageId) -> bool {
        self.0.iter().any(|group| group.fate(id, true).is_some())
    }

    pub(crate) fn has_sender(&self, process: ProcessId) -> bool {
        self.0.iter().flat_map(|group| &group.pins).any(|pin| pin.from == process)
    }

    pub(crate) fn remove_sender(&mut self, process: ProcessId) {
        self.0.retain_mut(|group| {
            group.pins.retain(|pin| pin.from != process);
            !group.pins.is_empty()
        });
    }

    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }
}
