//! The limits that a leader declares. `flow_control.rs` checks the size of its messages.
//!
//! - It sends a silent follower no more new entries than fit in its window.
//! - Its uncommitted commands stay within their limit.
//!
//! A command counts until a quorum has acknowledged it, so a commit that is reported late changes nothing.
//! Only the commands of steps have a known size, which makes the sum a lower bound.

use super::NodeStep;
use crate::oracles::specification::clock::Reading;
use seaworthy_record::record::Hash64;
use seaworthy_record::violation::{Facts, Limit};
use sim_core::ProcessId;
use std::collections::{BTreeMap, VecDeque};

/// The sizes of proposed commands, in bytes.
#[derive(Clone, Debug, Default)]
pub(crate) struct CommandSizes(BTreeMap<Hash64, u64>);

impl CommandSizes {
    /// The most commands that are remembered.
    const COUNT_MAX: usize = 4_096;

    pub(crate) fn add(&mut self, command: Hash64, bytes: u64) {
        if self.0.len() == Self::COUNT_MAX {
            self.0.pop_first();
        }
        self.0.insert(command, bytes);
    }

    #[inline]
    pub(crate) fn are_known(&self) -> bool {
        !self.0.is_empty()
    }
}

/// The commands that a leader has appended and cannot have committed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Uncommitted {
    /// Each index with its size.
    commands: VecDeque<(u64, u64)>,
    bytes: u64,
}

impl Uncommitted {
    pub(crate) fn clear(&mut self) {
        self.commands.clear();
        self.bytes = 0;
    }
}

/// Messages that continue each other's entries, to a follower that has been silent since before the first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Burst {
    began: Reading,
    messages: u32,
    last_index: u64,
}

impl NodeStep<'_> {
    /// Permission: a leader sends new entries only while its window has room. Any response may free a slot,
    /// and so may a timeout, a repetition or a report that the follower is unreachable.
    #[inline(never)]
    pub(crate) fn fill_window(&mut self, to: ProcessId, prev_index: u64, entries: u32, max: u32) {
        let now = self.now;
        let heartbeat = self.own.protocol.heartbeat;
        let quiet_from = self.own.peers[to.index()].heard.max(self.own.changed).after(heartbeat);
        let is_bound = self.node.leads() && self.is_exact() && !self.is_prompted();

        let burst = &mut self.peer(to).burst;
        let continues = prev_index == burst.last_index && now.since(burst.began) < heartbeat;
        if !is_bound || !continues || burst.began <= quiet_from {
            *burst = Burst { began: now, ..Burst::default() };
        }
        burst.messages += 1;
        burst.last_index = prev_index.saturating_add(entries.into());
        if max > 0 && burst.messages > max {
            self.report(Facts::TooMuchInFlight { to, limit: Limit::Messages, max: max.into() });
        }
    }

    /// Permission: a leader appends a command only within its limit, or if it is the only one.
    pub(crate) fn append_command(&mut self, index: u64, command: Hash64) {
        let Some(max) = self.own.protocol.uncommitted_bytes else { return };
        let Some(&size) = self.shared.commands.0.get(&command) else { return };
        if !self.node.leads() || !self.is_exact() || !self.is_settled() || self.own.is_administered {
            return;
        }

        let term = self.node.term;
        while let Some(&(oldest, size)) = self.own.uncommitted.commands.front()
            && (oldest <= self.node.commit
                || self.is_quorum(|peer| peer.as_follower.acknowledged(term) >= oldest))
        {
            self.own.uncommitted.commands.pop_front();
            self.own.uncommitted.bytes -= size;
        }

        let uncommitted = &mut self.own.uncommitted;
        let has_others = uncommitted.bytes > 0;
        uncommitted.commands.push_back((index, size));
        uncommitted.bytes += size;
        let bytes = uncommitted.bytes;
        if has_others && size > 0 && bytes > max {
            self.suspect(Facts::TooMuchUncommitted { bytes, max });
        }
    }
}
