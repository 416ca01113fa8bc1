//! Snapshots in chunks, with lost, duplicated and reordered messages and crashes of either side (Raft §7).

use crate::host::{Host, Rng, accepted, append, sends, vote, voters};
use raft_node::{Input, LogIndex, Message, NodeId, Options, Output, Outputs};

/// The data of the leader's snapshot of index 4. With three bytes per chunk it has five chunks.
const DATA: &[u8] = b"a state of 14.";
const CHUNKS: usize = 5;

fn options() -> Options {
    Options { snapshot_chunk_bytes: 3, ..Options::default() }
}

/// Node 0, which leads term 2 with entries 5 and 6 after the snapshot, and node 2, which has no entries.
struct Pair {
    leader: Host,
    follower: Host,
    network: Vec<(NodeId, Message)>,
    /// The offset of each chunk that was sent.
    offsets: Vec<u64>,
}

impl Pair {
    fn new() -> Self {
        let mut leader = Host::leader_with(3, 2, &[1, 1, 1, 1, 1], options());
        leader.propose("x=1");
        leader.receive(1, accepted(2, 6));
        leader.run(Input::Snapshot { index: LogIndex(4), data: DATA.into() });
        assert_eq!(leader.view().base.0, LogIndex(4));
        let follower = Host::with(2, 3, 1, None, &[], options());
        Self { leader, follower, network: Vec::new(), offsets: Vec::new() }
    }

    /// Puts the messages between the two on the network.
    fn post(&mut self, out: Outputs) {
        for output in out {
            if let Output::Send { to, message } = output
                && to != NodeId(1)
            {
                if let Message::InstallSnapshot { offset, .. } = &message {
                    self.offsets.push(*offset);
                }
                self.network.push((to, message));
            }
        }
    }

    fn heartbeat(&mut self) {
        let out = self.leader.heartbeat();
        self.post(out);
    }

    /// Delivers the message at this position.
    fn deliver(&mut self, at: usize) {
        let (to, message) = self.network.remove(at);
        let out =
            if to == NodeId(0) { self.leader.receive(2, message) } else { self.follower.receive(0, message) };
        self.post(out);
    }

    /// Delivers all messages in order, including responses.
    fn settle(&mut self) {
        for _ in 0..100 {
            if self.network.is_empty() {
                return;
            }
            self.deliver(0);
        }
        panic!("the messages never stop");
    }

    /// Delivers messages until `count` chunks have arrived. The response to the last one is on the network.
    fn deliver_chunks(&mut self, count: usize) {
        self.heartbeat();
        let mut arrived = 0;
        while arrived < count {
            let (to, message) = &self.network[0];
            arrived += usize::from(*to == NodeId(2) && matches!(message, Message::InstallSnapshot { .. }));
            self.deliver(0);
        }
    }

    #[track_caller]
    fn assert_caught_up(&self) {
        let snapshot = self.follower.disk.snapshot.as_deref().expect("the snapshot is on the disk");
        assert_eq!(snapshot.index, LogIndex(4));
        assert_eq!(&*snapshot.data, DATA);
        assert_eq!(snapshot.membership, *self.leader.view().membership);
        assert_eq!(self.follower.view().base, self.leader.view().base);
        assert_eq!(self.follower.view().log, self.leader.view().log);
        assert_eq!(self.leader.peer(2), (7, 6));
    }
}

#[test]
fn without_losses_each_chunk_is_sent_once_and_in_order() {
    let mut pair = Pair::new();
    pair.heartbeat();
    pair.settle();
    assert_eq!(pair.offsets, [0, 3, 6, 9, 12]);
    pair.assert_caught_up();
}

/// Each run loses a different message. The next heartbeat detects it, and the one after it repairs it.
#[test]
fn after_a_lost_message_the_transfer_continues_where_it_was() {
    let mut lost_chunks = 0;
    for lost in 0.. {
        let mut pair = Pair::new();
        pair.heartbeat();
        let mut count = 0;
        let mut was_chunk = None;
        while !pair.network.is_empty() {
            if count == lost {
                let (_, message) = pair.network.remove(0);
                was_chunk = Some(matches!(message, Message::InstallSnapshot { .. }));
            } else {
                pair.deliver(0);
            }
            count += 1;
        }
        for _ in 0..2 {
            pair.heartbeat();
            pair.settle();
        }
        pair.assert_caught_up();
        let Some(was_chunk) = was_chunk else { break };
        lost_chunks += usize::from(was_chunk);
        assert!(pair.offsets.len() <= CHUNKS + 1, "{lost}: {:?}", pair.offsets);
        assert!(pair.offsets.is_sorted(), "{lost}: no delivered chunk is sent again: {:?}", pair.offsets);
    }
    assert_eq!(lost_chunks, CHUNKS);
}

#[test]
fn a_transfer_survives_loss_duplication_and_reordering() {
    for seed in 0..300 {
        let mut rng = Rng::new(seed);
        let mut pair = Pair::new();
        for _ in 0..2000 {
            if pair.network.is_empty() || rng.one_in(12) {
                pair.heartbeat();
            }
            let at = rng.index(pair.network.len());
            match rng.below(6) {
                0 => {
                    pair.network.remove(at);
                }
                1 => {
                    let duplicate = pair.network[at].clone();
                    pair.network.push(duplicate);
                }
                _ => pair.deliver(at),
            }
            if pair.network.len() > 40 {
                pair.network.remove(0);
            }
            if pair.leader.peer(2) == (7, 6) {
                break;
            }
        }
        pair.assert_caught_up();
    }
}

/// Its chunks were only in memory.
#[test]
fn a_follower_that_crashes_during_a_transfer_gets_all_chunks_again() {
    for count in 1..CHUNKS {
        let mut pair = Pair::new();
        pair.deliver_chunks(count);
        pair.follower.restart();
        pair.settle();
        pair.heartbeat();
        pair.settle();
        pair.heartbeat();
        pair.settle();
        pair.assert_caught_up();
        let again = pair.offsets.iter().filter(|offset| **offset == 0).count();
        assert_eq!(again, 2, "after {count} chunks: {:?}", pair.offsets);
    }
}

/// It has all chunks, but the snapshot is not durable yet.
#[test]
fn a_follower_acknowledges_a_snapshot_only_when_it_is_durable() {
    let mut pair = Pair::new();
    pair.deliver_chunks(CHUNKS - 1);
    pair.deliver(0);
    let (to, message) = pair.network.remove(0);
    assert_eq!(to, NodeId(2));
    let out = pair.follower.receive_only(0, message);
    assert_eq!(sends(&out), [""; 0]);
    pair.follower.restart();
    assert_eq!(pair.follower.view().base.0.0, 0);
    assert_eq!(pair.follower.commit(), 0);
    for _ in 0..3 {
        pair.heartbeat();
        pair.settle();
    }
    pair.assert_caught_up();
    // If only the response is lost, the follower has the snapshot, and says so.
    let mut pair = Pair::new();
    pair.deliver_chunks(CHUNKS);
    pair.network.clear();
    pair.follower.restart();
    assert_eq!(pair.follower.view().base.0.0, 4);
    pair.heartbeat();
    pair.settle();
    pair.assert_caught_up();
    assert_eq!(pair.offsets, [0, 3, 6, 9, 12]);
}

/// It leads a later term, so the old chunks are not mixed with the new ones.
#[test]
fn a_leader_that_crashes_during_a_transfer_starts_again_in_its_next_term() {
    for count in 1..CHUNKS {
        let mut pair = Pair::new();
        pair.deliver_chunks(count);
        pair.leader.restart();
        pair.network.clear();
        pair.offsets.clear();
        pair.leader.run(Input::Campaign);
        let out = pair.leader.receive(1, vote(3, true));
        pair.post(out);
        pair.settle();
        assert_eq!(pair.offsets, [0, 3, 6, 9, 12], "after {count} chunks");
        pair.assert_caught_up();
    }
}

/// Another leader's snapshot of the same index may have other bytes.
#[test]
fn chunks_of_an_earlier_leader_are_not_mixed_with_those_of_another() {
    for count in 1..CHUNKS {
        let mut pair = Pair::new();
        pair.deliver_chunks(count);
        let late: Vec<(NodeId, Message)> = pair.network.drain(..).collect();

        let mut other = Host::with(1, 3, 2, None, &[1, 1, 1, 1, 1], options());
        other.receive(0, append(2, 5, 1, &[2], 6));
        other.run(Input::Snapshot { index: LogIndex(4), data: b"another state.".as_slice().into() });
        other.run(Input::Campaign);
        let mut out = other.receive(0, vote(3, true));

        for _ in 0..40 {
            let to_follower =
                out.extract_if(.., |output| matches!(output, Output::Send { to: NodeId(2), .. }));
            let messages: Vec<Output> = to_follower.collect();
            out.clear();
            for output in messages {
                let Output::Send { message, .. } = output else { continue };
                // The old leader's chunks arrive between those of the new one.
                for (to, message) in &late {
                    if *to == NodeId(2) {
                        pair.follower.receive(0, message.clone());
                    }
                }
                for response in pair.follower.receive(1, message) {
                    if let Output::Send { to: NodeId(1), message } = response {
                        out.append(&mut other.receive(2, message));
                    }
                }
            }
        }

        let snapshot = pair.follower.disk.snapshot.as_deref().expect("the snapshot is on the disk");
        assert_eq!(&*snapshot.data, b"another state.", "after {count} chunks");
        assert_eq!(pair.follower.view().log, other.view().log);
    }
}

/// It replaces the configuration with which the follower started.
#[test]
fn the_configuration_of_an_installed_snapshot_is_in_force() {
    let mut pair = Pair::new();
    pair.follower = Host::boot(2, voters(&[2, 8, 9]), raft_node::Durable::default(), options());
    pair.heartbeat();
    pair.settle();
    pair.assert_caught_up();
    assert_eq!(*pair.follower.view().membership, *pair.leader.view().membership);
    pair.follower.restart();
    assert_eq!(*pair.follower.view().membership, *pair.leader.view().membership);
}
