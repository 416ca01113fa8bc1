//! The baseline: the tightest loop that we could write around the `raft` crate.

use peers::{LATENCY, Message, NODES, Node, PROPOSAL_INTERVAL, Run, TICK, Workload, index};
use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::process::ExitCode;
use std::time::Duration;

#[expect(clippy::large_enum_variant, reason = "a box would cost an allocation for each message")]
enum QueuedEvent {
    Message(Message),
    Tick(usize),
    Propose,
}

/// Pending events. The heap holds only their slots, because messages are too large to move often.
#[derive(Default)]
struct Queue {
    /// The time in microseconds, the order of insertion, and the slot.
    heap: BinaryHeap<Reverse<(u64, u64, usize)>>,
    slots: Vec<Option<QueuedEvent>>,
    free: Vec<usize>,
    pushed: u64,
}

impl Queue {
    fn push(&mut self, at: u64, event: QueuedEvent) {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(None);
            self.slots.len() - 1
        });
        self.slots[slot] = Some(event);
        self.heap.push(Reverse((at, self.pushed, slot)));
        self.pushed += 1;
    }

    fn pop(&mut self) -> Option<(u64, QueuedEvent)> {
        let Reverse((at, _, slot)) = self.heap.pop()?;
        self.free.push(slot);
        Some((at, self.slots[slot].take()?))
    }
}

const fn micros(duration: Duration) -> u64 {
    duration.as_micros() as u64
}

fn simulate(run: Run) {
    let mut rng = ChaCha8Rng::seed_from_u64(run.seed);
    let mut nodes: Vec<Node> = NODES.map(Node::new).collect();
    let mut queue = Queue::default();
    for id in NODES {
        queue.push(micros(TICK), QueuedEvent::Tick(index(id)));
    }
    if run.workload == Workload::Commands {
        queue.push(micros(PROPOSAL_INTERVAL), QueuedEvent::Propose);
    }

    let end = micros(run.length);
    while let Some((now, event)) = queue.pop()
        && now <= end
    {
        let node = match event {
            QueuedEvent::Message(message) => {
                let node = &mut nodes[index(message.to)];
                node.receive(message);
                node
            }
            QueuedEvent::Tick(node) => {
                queue.push(now + micros(TICK), QueuedEvent::Tick(node));
                nodes[node].tick();
                &mut nodes[node]
            }
            QueuedEvent::Propose => {
                queue.push(now + micros(PROPOSAL_INTERVAL), QueuedEvent::Propose);
                let Some(leader) = nodes.iter_mut().find(|node| node.leads()) else { continue };
                leader.propose();
                leader
            }
        };

        node.flush(|message| {
            if !run.loses(&message, Duration::from_micros(now)) {
                let latency = rng.random_range(micros(LATENCY.start)..=micros(LATENCY.end));
                queue.push(now + latency, QueuedEvent::Message(message));
            }
        });
    }
}

fn main() -> ExitCode {
    peers::measure(simulate)
}
