//! Finds a flood of messages between two processes of a server's run.
//!
//! Each pair has two [buckets](Bucket), so the size of the cluster does not matter. One counts all messages,
//! and finds a high rate. The other finds an endless exchange at any rate: it counts the messages of a long
//! *chain*, in which each is sent at the instant at which the previous one arrives. Time does not drain it.
//! A chain may pass through any processes, as a request does that the nodes forward in a circle.

use crate::adapter::program::{Allowance, Bucket, Flood, Progress};
use seaworthy_record::record::{ClientNote, Note, ProgramNote, Record};
use seaworthy_record::violation::Hindrance;
use sim_core::small_map::SmallMap;
use sim_core::{Interest, MessageId, ProcessId, RecordKind, VirtualTime};
use std::collections::BTreeMap;

/// The length from which a chain counts. A timer that fires just when a message arrives makes short ones.
const CHAIN_MIN: u64 = 1_000;

/// The traffic between two processes.
#[derive(Clone, Debug, Default)]
struct Pair {
    all: Bucket,
    chained: Bucket,
}

/// Counts the messages of a run.
#[derive(Clone, Debug)]
pub(crate) struct MessageMeter {
    /// The number of nodes. The other processes are clients.
    nodes: u16,
    allowance: Allowance,
    calls: u64,
    pairs: SmallMap<[ProcessId; 2], Pair>,
    /// For each process: when the last message arrived, and the length of its chain.
    arrivals: SmallMap<ProcessId, (VirtualTime, u64)>,
    /// The length of the chain of each answer that is on its way.
    chains: BTreeMap<MessageId, u64>,
    pub(crate) flood: Option<Flood>,
}

/// Returns the two processes of a message, the lower one first.
fn ends(id: MessageId) -> [ProcessId; 2] {
    [id.from.min(id.to), id.from.max(id.to)]
}

impl MessageMeter {
    pub(super) const INTEREST: Interest =
        Interest::of(&[RecordKind::Sent, RecordKind::Delivered, RecordKind::Dropped, RecordKind::Noted]);

    pub(crate) const fn new(nodes: u16, allowance: Allowance) -> Self {
        Self {
            nodes,
            allowance,
            calls: 0,
            pairs: SmallMap::new(),
            arrivals: SmallMap::new(),
            chains: BTreeMap::new(),
            flood: None,
        }
    }

    #[inline(never)]
    pub(super) fn observe(&mut self, now: VirtualTime, record: &Record) {
        match record {
            Record::Sent { id, .. } => self.send(now, *id),
            Record::Delivered { id, .. } => self.deliver(now, *id),
            Record::Dropped { id, .. } => {
                self.chains.remove(id);
            }
            Record::Noted { note: Note::Call(_), .. } => self.calls += 1,
            Record::Noted { note: Note::Program(note), .. } => {
                self.calls += u64::from(matches!(**note, ProgramNote::Client(ClientNote::Request(_))));
            }
            _ => {}
        }
    }

    fn deliver(&mut self, now: VirtualTime, id: MessageId) {
        let chain = self.chains.remove(&id).unwrap_or(1);
        self.arrivals.insert(id.to, (now, chain));
    }

    fn send(&mut self, now: VirtualTime, id: MessageId) {
        if self.flood.is_some() {
            return;
        }

        let progress = Progress { now, calls: self.calls };
        let pair = self.pairs.get_or_default(ends(id));
        let chain = match self.arrivals.get(&id.from) {
            Some((arrived, chain)) if *arrived == now => chain + 1,
            _ => 1,
        };
        if chain > 1 {
            self.chains.insert(id, chain);
        }

        let amount = if pair.all.add(1, self.allowance, progress) {
            pair.all.describe("messages", progress)
        } else if chain >= CHAIN_MIN && pair.chained.add(1, self.allowance.for_ping_pong(), progress) {
            pair.chained.describe("immediate replies", progress)
        } else {
            return;
        };

        let [first, second] = ends(id);
        let other = if first == second { "itself".to_string() } else { self.name(second) };
        let what = format!("{} and {other} exchanged {amount}", self.name(first));
        let node = (first.0 < self.nodes).then_some(first);
        self.flood = Some(Flood { hindrance: Hindrance::MessageFlood, node, what });
    }

    fn name(&self, process: ProcessId) -> String {
        if process.0 < self.nodes { format!("node {process}") } else { "a client".to_string() }
    }
}

#[cfg(test)]
mod tests;
