//! Reproduces each finding with the crate alone: its own `MemStorage`, real ticks, and no code of the adapter
//! or of Seaworthy.
//!
//! A test has the name of its scenario in `findings/`, and passes while the crate behaves in that way. Ids
//! count from 1.
#![expect(clippy::unwrap_used, reason = "all of this is test code")]

use prost::Message as _;
use raft::prelude::*;
use raft::storage::MemStorage;
use raft::{ReadOnlyOption, StateRole};
use std::collections::VecDeque;

type Node = RawNode<MemStorage>;

fn logger() -> slog::Logger {
    slog::Logger::root(slog::Discard, slog::o!())
}

/// Starts a node whose election timeout is 10 ticks plus its id.
fn start(id: u64, voters: &[u64], learners: &[u64], configure: fn(&mut Config)) -> Node {
    let ticks = 10 + id as usize;
    let mut config = Config {
        election_tick: 10,
        min_election_tick: ticks,
        max_election_tick: ticks + 1,
        ..Config::new(id)
    };
    configure(&mut config);
    let store = MemStorage::new_with_conf_state((voters.to_vec(), learners.to_vec()));
    RawNode::new(&config, store, &logger()).unwrap()
}

/// Begins the write of the next `Ready`. Returns the messages that may be sent before it is durable.
fn begin_write(node: &mut Node) -> Vec<Message> {
    let mut ready = node.ready();
    if !ready.snapshot().is_empty() {
        node.store().wl().apply_snapshot(ready.snapshot().clone()).unwrap();
    }
    node.store().wl().append(ready.entries()).unwrap();
    let messages = ready.take_messages();
    node.advance_append_async(ready);
    messages
}

#[derive(Default)]
struct Cluster {
    nodes: Vec<Node>,
    /// The node that receives nothing, or 0.
    deaf: u64,
    /// The node that neither sends nor receives, or 0.
    isolated: u64,
    delivered: Vec<Message>,
    /// The index of each read that was served.
    reads: Vec<u64>,
}

impl Cluster {
    /// Starts the nodes 1 to 3, and lets 1 campaign.
    fn new(voters: &[u64], learners: &[u64], configure: fn(&mut Config)) -> Self {
        let nodes = (1..=3).map(|id| start(id, voters, learners, configure)).collect();
        let mut cluster = Self { nodes, ..Self::default() };
        cluster.campaign(1);
        cluster
    }

    fn node(&mut self, id: u64) -> &mut Node {
        &mut self.nodes[id as usize - 1]
    }

    fn campaign(&mut self, id: u64) {
        self.node(id).campaign().unwrap();
        self.settle();
    }

    fn propose(&mut self, id: u64, command: &str) {
        self.node(id).propose(Vec::new(), command.into()).unwrap();
    }

    fn tick(&mut self, count: u32) {
        for _ in 0..count {
            for node in &mut self.nodes {
                node.tick();
            }
            self.settle();
        }
    }

    /// Handles every `Ready` with synchronous writes, and delivers messages until none is left.
    fn settle(&mut self) {
        let mut network = VecDeque::new();
        loop {
            while let Some(node) = self.nodes.iter_mut().find(|node| node.has_ready()) {
                let mut ready = node.ready();
                if !ready.snapshot().is_empty() {
                    node.store().wl().apply_snapshot(ready.snapshot().clone()).unwrap();
                }
                node.store().wl().append(ready.entries()).unwrap();
                self.reads.extend(ready.read_states().iter().map(|read| read.index));
                network.extend(ready.take_messages().into_iter().chain(ready.take_persisted_messages()));
                let committed = ready.take_committed_entries();
                let mut light = node.advance_append(ready);
                network.extend(light.take_messages());
                for entry in committed.iter().chain(light.committed_entries()) {
                    if entry.entry_type() == EntryType::EntryConfChange {
                        node.apply_conf_change(&ConfChange::decode(entry.data.as_slice()).unwrap()).unwrap();
                    }
                }
                node.advance_apply();
                node.store().wl().set_hardstate(node.raft.hard_state());
            }
            let Some(message) = network.pop_front() else { return };
            if message.to != self.deaf && ![message.from, message.to].contains(&self.isolated) {
                self.delivered.push(message.clone());
                _ = self.node(message.to).step(message);
            }
        }
    }

    /// Handles the next `Ready` of a node, and returns its messages instead of delivering them.
    fn take_messages(&mut self, id: u64) -> Vec<Message> {
        let node = self.node(id);
        let mut ready = node.ready();
        node.store().wl().append(ready.entries()).unwrap();
        let messages = [ready.take_messages(), ready.take_persisted_messages()].concat();
        [messages, node.advance(ready).take_messages()].concat()
    }

    /// Delivers the messages of the next `Ready` of a node.
    fn deliver_from(&mut self, id: u64) {
        for message in self.take_messages(id) {
            self.node(message.to).step(message).unwrap();
        }
    }

    /// Reads at node 1 after node 2 has committed index 2, delivers `late`, and asserts that it gets index 1.
    fn assert_stale_read(&mut self, late: &[Message]) {
        assert_eq!(self.node(2).raft.raft_log.committed, 2);
        self.reads.clear();
        self.node(1).read_index("new".into());
        for message in late {
            self.node(1).step(message.clone()).unwrap();
        }
        self.settle();
        assert_eq!(self.reads, [1]);
    }
}

fn leases(config: &mut Config) {
    config.check_quorum = true;
    config.read_only_option = ReadOnlyOption::LeaseBased;
}

fn removal(node_id: u64) -> ConfChange {
    ConfChange { change_type: ConfChangeType::RemoveNode.into(), node_id, ..ConfChange::default() }
}

#[test]
fn lease_read_after_transfer() {
    let mut cluster = Cluster { deaf: 1, ..Cluster::new(&[1, 2, 3], &[], leases) };
    cluster.node(1).transfer_leader(2);
    cluster.settle();
    cluster.assert_stale_read(&[]);
}

#[test]
fn lease_read_after_partition() {
    let mut cluster = Cluster { isolated: 1, ..Cluster::new(&[1, 2, 3], &[], leases) };
    cluster.tick(12);
    cluster.assert_stale_read(&[]);
}

#[test]
fn duplicated_read_request() {
    let mut cluster = Cluster { delivered: Vec::new(), ..Cluster::new(&[1, 2, 3], &[], |_| {}) };
    cluster.node(2).read_index("old".into());
    cluster.settle();
    let copies: Vec<Message> = cluster.delivered.drain(..).filter(|message| message.to == 1).collect();
    cluster.isolated = 1;
    cluster.campaign(2);
    cluster.assert_stale_read(&copies);
}

#[test]
#[should_panic(expected = "unexpected error getting unapplied entries")]
fn campaign_during_snapshot_write() {
    let mut node = start(2, &[1, 2], &[], |_| {});
    let mut message = Message { from: 1, to: 2, term: 1, ..Message::default() };
    message.set_msg_type(MessageType::MsgSnapshot);
    message.mut_snapshot().set_metadata(SnapshotMetadata {
        conf_state: Some(([1, 2], []).into()),
        index: 5,
        term: 1,
    });
    node.step(message).unwrap();
    begin_write(&mut node);
    for _ in 0..12 {
        node.tick();
    }
}

#[test]
#[should_panic(expected = "`Option::unwrap()` on a `None` value")]
fn campaign_outside_configuration() {
    Cluster::new(&[2, 3], &[], |_| {});
}

#[test]
#[should_panic(expected = "`Option::unwrap()` on a `None` value")]
fn removed_leader_commits() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[], |_| {});
    cluster.node(1).propose_conf_change(Vec::new(), removal(1)).unwrap();
    cluster.propose(1, "x");
    cluster.settle();
}

#[test]
fn removed_leader_reads() {
    let mut cluster = Cluster::new(&[1, 2], &[], |_| {});
    cluster.node(1).propose_conf_change(Vec::new(), removal(1)).unwrap();
    cluster.settle();
    cluster.campaign(2);
    assert_eq!(cluster.node(2).raft.raft_log.committed, 3);
    cluster.node(1).read_index("new".into());
    cluster.settle();
    assert_eq!(cluster.reads, [2]);
}

#[test]
fn sole_voter_sends_before_write() {
    let voter = || start(1, &[1], &[2], |config| config.max_size_per_msg = raft::NO_LIMIT);
    let mut first_life = voter();
    let mut learner = start(2, &[1], &[2], |_| {});
    first_life.campaign().unwrap();
    first_life.propose(Vec::new(), "lost".into()).unwrap();
    for _ in 0..2 {
        for message in begin_write(&mut first_life) {
            learner.step(message).unwrap();
        }
        let mut ready = learner.ready();
        learner.store().wl().append(ready.entries()).unwrap();
        for message in ready.take_persisted_messages() {
            first_life.step(message).unwrap();
        }
        learner.advance(ready);
    }
    // The voter crashes before any of its writes is durable.
    let mut cluster = Cluster { nodes: vec![voter(), learner], ..Cluster::default() };
    cluster.campaign(1);
    cluster.propose(1, "kept");
    cluster.settle();
    for (id, command) in [(1, "kept"), (2, "lost")] {
        let log = &cluster.node(id).raft.raft_log;
        assert_eq!((log.applied, log.all_entries()[1].data.as_slice()), (2, command.as_bytes()));
    }
}

#[test]
#[should_panic(expected = "left: 3\n right: 2")]
fn sole_voter_campaigns_during_write() {
    let mut node = start(2, &[1, 2], &[], |_| {});
    let append = |index, log_term, entries| {
        let msg_type = MessageType::MsgAppend.into();
        Message {
            msg_type,
            from: 1,
            to: 2,
            term: 1,
            index,
            log_term,
            commit: 2,
            entries,
            ..Message::default()
        }
    };
    let entry = |index| Entry { index, term: 1, ..Entry::default() };
    let change =
        Entry { entry_type: EntryType::EntryConfChange.into(), data: removal(1).encode_to_vec(), ..entry(2) };
    node.step(append(0, 0, vec![entry(1), change])).unwrap();
    let mut cluster = Cluster { nodes: vec![node], isolated: 1, ..Cluster::default() };
    cluster.settle();
    let node = &mut cluster.nodes[0];
    node.step(append(2, 1, vec![entry(3)])).unwrap();
    begin_write(node);
    for _ in 0..12 {
        node.tick();
    }
}

#[test]
#[should_panic(expected = "term should be set when sending MsgRequestPreVoteResponse")]
fn priority_in_term_zero() {
    Cluster::new(&[1, 2, 3], &[], |config| {
        config.pre_vote = true;
        config.priority = (config.id == 2).into();
    });
}

#[test]
fn priority_blocks_election() {
    for priority in [0, 1] {
        let mut cluster = Cluster { isolated: 1, ..Cluster::new(&[1, 2, 3], &[], |_| {}) };
        cluster.node(1).set_priority(priority);
        cluster.propose(1, "x");
        cluster.campaign(3);
        cluster.isolated = 3;
        let is_led = [2, 1].repeat(20).into_iter().any(|id| {
            cluster.campaign(id);
            cluster.node(id).raft.state == StateRole::Leader
        });
        assert_eq!(is_led, priority == 0);
    }
}

#[test]
fn mixed_check_quorum() {
    let mut cluster = Cluster {
        isolated: 3,
        ..Cluster::new(&[1, 2, 3], &[], |config| config.check_quorum = config.id != 3)
    };
    cluster.tick(20);
    cluster.isolated = 0;
    cluster.tick(1_000);
    assert_eq!((cluster.node(1).raft.term, cluster.node(3).raft.state), (1, StateRole::Candidate));
}

#[test]
#[should_panic(expected = "to_commit 2 is out of range [last_index 1]")]
fn snapshot_request_takes_old_snapshot() {
    let mut cluster = Cluster::new(&[1, 2], &[], |_| {});
    cluster.node(2).request_snapshot().unwrap();
    cluster.deliver_from(2);
    let late = cluster.take_messages(1).remove(0);
    assert_eq!(late.msg_type(), MessageType::MsgSnapshot);

    // Node 2 restarts while the snapshot is on its way, and the transport reports a timeout.
    let old = cluster.node(2);
    *old = RawNode::new(&Config::new(2), old.store().clone(), &logger()).unwrap();
    cluster.node(1).report_snapshot(2, SnapshotStatus::Failure);
    cluster.tick(2);

    // Node 2 acknowledges index 2, and does not learn that it is committed.
    cluster.propose(1, "x");
    cluster.deliver_from(1);
    cluster.deliver_from(2);
    cluster.take_messages(1);
    assert_eq!(cluster.node(1).raft.raft_log.committed, 2);

    cluster.node(2).request_snapshot().unwrap();
    cluster.take_messages(2);
    cluster.node(2).step(late).unwrap();
    cluster.tick(2);
}

#[test]
fn snapshot_request_blocks_commit() {
    for requests in [false, true] {
        let mut cluster =
            Cluster { deaf: 1, ..Cluster::new(&[1, 2], &[], |config| config.check_quorum = true) };
        cluster.propose(1, "x");
        cluster.settle();
        cluster.deaf = 0;
        if requests {
            cluster.node(2).request_snapshot().unwrap();
        }
        for _ in 0..1_000 {
            cluster.node(1).tick();
            cluster.node(2).tick();
            cluster.deliver_from(1);
            for message in cluster.take_messages(2) {
                // No snapshot can cover an uncommitted entry. `MemStorage` would relabel an older one.
                cluster.node(1).store().wl().trigger_snap_unavailable();
                cluster.node(1).step(message).unwrap();
            }
        }
        let leader = &cluster.node(1).raft;
        assert_eq!(
            (leader.state, leader.raft_log.committed),
            (StateRole::Leader, if requests { 1 } else { 2 })
        );
    }
}

#[test]
fn batch_joins_empty_append() {
    for batches in [false, true] {
        let mut cluster = Cluster::new(&[1, 2, 3], &[], |config| config.max_size_per_msg = raft::NO_LIMIT);
        cluster.node(1).set_batch_append(batches);
        cluster.propose(1, "x");
        cluster.deliver_from(1);
        cluster.take_messages(3);

        // The commit queues an empty append after index 2. The entries 2 and 3 then join it.
        cluster.deliver_from(2);
        cluster.node(1).report_unreachable(3);
        cluster.propose(1, "y");
        cluster.deliver_from(1);

        // Index 4 reaches no follower.
        cluster.propose(1, "z");
        cluster.take_messages(1);
        cluster.deliver_from(3);
        assert!([2, 3].into_iter().all(|id| cluster.node(id).raft.raft_log.last_index() < 4));
        assert_eq!(cluster.node(1).raft.raft_log.committed, if batches { 4 } else { 2 });
    }
}

#[test]
fn joint_sole_voter_reads() {
    for (transition, reads) in [(ConfChangeTransition::Auto, 1), (ConfChangeTransition::Explicit, 0)] {
        let mut cluster = Cluster::new(&[1], &[2], |_| {});
        let changes = vec![ConfChangeSingle { change_type: ConfChangeType::RemoveNode.into(), node_id: 2 }];
        let change = ConfChangeV2 { transition: transition.into(), changes, context: Vec::new() };
        cluster.node(1).propose_conf_change(Vec::new(), change.clone()).unwrap();
        cluster.settle();
        cluster.node(1).apply_conf_change(&change).unwrap();
        cluster.node(1).read_index("new".into());
        cluster.propose(1, "x");
        cluster.tick(1_000);
        assert_eq!((cluster.node(1).raft.raft_log.committed, cluster.reads.len()), (3, reads));
    }
}
