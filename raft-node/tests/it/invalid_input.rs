//! Arbitrary inputs: no message and no request makes a node panic.

use crate::host::{Host, Rng, accepted, append, rejected, request_vote, sends, vote};
use raft_node::{
    Change, ChangeRequest, Configuration, Entry, EntryKind, Input, LogIndex, Message, NodeId, Options,
    Payload, PersistId, ReadId, ReadMode, SnapshotMeta, Term, Timer, Transition,
};
use std::sync::Arc;

/// Draws mostly small numbers, and some at the end of the range.
fn number(rng: &mut Rng) -> u64 {
    match rng.below(12) {
        0 => u64::MAX,
        1 => u64::MAX - rng.below(3),
        2 => rng.bits(),
        3 => u64::from(u32::MAX) + rng.below(3),
        _ => rng.below(8),
    }
}

fn terms(rng: &mut Rng) -> Vec<u64> {
    (0..rng.below(5)).map(|_| number(rng)).collect()
}

fn node(rng: &mut Rng) -> NodeId {
    NodeId(u16::try_from(rng.below(6)).expect("below six"))
}

pub(crate) fn membership(rng: &mut Rng) -> Configuration {
    let nodes = |rng: &mut Rng, end: u64| {
        (0..rng.below(end)).map(|_| node(rng)).collect::<std::collections::BTreeSet<_>>()
    };
    let voters: Vec<NodeId> = nodes(rng, 5).into_iter().collect();
    let outgoing: Vec<NodeId> = nodes(rng, 3).into_iter().collect();
    let learners: Vec<NodeId> = nodes(rng, 3).into_iter().collect();
    Configuration::new(&voters, &outgoing, &learners, &[], rng.one_in(2)).unwrap_or_default()
}

fn entries(rng: &mut Rng) -> Vec<Entry> {
    let mut entries = crate::host::entries(&terms(rng));
    for entry in &mut entries {
        if rng.one_in(4) {
            entry.kind = EntryKind::Change(Arc::new(membership(rng)));
        }
    }
    entries
}

/// Draws a message other than those for elections and replication.
fn extension(rng: &mut Rng, term: u64) -> Message {
    let term = Term(term);
    let round = if rng.one_in(4) { number(rng) } else { rng.below(4) };
    let index = LogIndex(number(rng));
    let id = ReadId(rng.below(4));

    match rng.below(9) {
        0 => Message::PreVote {
            term,
            last_log_index: index,
            last_log_term: Term(number(rng)),
            priority: i64::from(rng.one_in(2)),
        },
        1 => Message::PreVoteResponse { term: term.next(), granted: true },
        2 => Message::PreVoteResponse { term, granted: false },
        3 => {
            let meta = SnapshotMeta { index, term: Term(number(rng)), membership: Arc::new(membership(rng)) };
            let chunk = Payload::new(&[7; 9][..rng.index(9)]);
            let offset = number(rng);
            let total = number(rng);
            Message::InstallSnapshot { term, round, meta: Arc::new(meta), offset, total, chunk }
        }
        4 => {
            let received = number(rng);
            let done = rng.one_in(2);
            Message::InstallSnapshotResponse { term, round, index, received, done }
        }
        5 => Message::TimeoutNow { term },
        6 => Message::ReadIndex { term, id },
        7 => Message::ReadIndexResponse { term, id, index: rng.one_in(2).then_some(index) },
        _ => Message::Forward { term, payload: Payload::from("x=1") },
    }
}

/// Draws a request other than a proposal or an election.
fn request(rng: &mut Rng) -> Input {
    match rng.below(10) {
        0 => {
            let change = |rng: &mut Rng| {
                let id = node(rng);
                [Change::AddVoter(id), Change::AddLearner(id), Change::Remove(id)][rng.index(3)]
            };
            let changes = (0..rng.below(4)).map(|_| change(rng)).collect();
            let transition = [Transition::Auto, Transition::Implicit, Transition::Explicit][rng.index(3)];
            Input::Change(ChangeRequest { changes, transition })
        }
        1 => Input::Transfer { to: node(rng) },
        2 => Input::ForgetLeader,
        3 => Input::Read { id: ReadId(rng.below(4)), mode: ReadMode::Index },
        4 => Input::Read { id: ReadId(rng.below(4)), mode: ReadMode::Lease },
        5 => Input::Snapshot { index: LogIndex(number(rng)), data: Arc::from(&[7; 9][..rng.index(9)]) },
        6 => Input::Applied(LogIndex(number(rng))),
        7 => Input::Unreachable(node(rng)),
        8 => Input::Compact { keep: number(rng) },
        _ => Input::SendSnapshot { to: node(rng) },
    }
}

fn message(rng: &mut Rng, term: u64) -> Message {
    if rng.one_in(4) {
        return extension(rng, term);
    }
    match rng.below(8) {
        0 => request_vote(term, number(rng), number(rng)),
        1 => vote(term, true),
        2 => vote(term, rng.one_in(2)),
        3 | 4 => {
            let mut message = append(term, number(rng), number(rng), &[], number(rng));
            if let Message::AppendEntries { entries: content, .. } = &mut message {
                *content = entries(rng).into();
            }
            message
        }
        5 => accepted(term, number(rng)),
        6 => rejected(term, number(rng), None, number(rng)),
        _ => rejected(term, number(rng), Some(number(rng)), number(rng)),
    }
}

/// Draws any input. Most messages have a term near the node's own, because the node would drop others.
pub(crate) fn input(rng: &mut Rng, host: &Host) -> Input {
    match rng.below(12) {
        0 => Input::Propose(Payload::from("x=1")),
        10 => request(rng),
        11 => Input::TimerFired(Timer::Batch),
        1 => Input::TimerFired(Timer::Heartbeat),
        2 if rng.one_in(3) => Input::Campaign,
        2 => Input::TimerFired(Timer::Election),
        3 => Input::Persisted(PersistId(number(rng))),
        _ => {
            let from = NodeId(u16::try_from(rng.below(6)).expect("below six"));
            // A term at the end of the range ends all elections, so it is rare.
            let term = match rng.below(400) {
                0 => number(rng),
                1..20 => host.term().saturating_add(rng.below(3)),
                20..80 => rng.below(40),
                _ => host.term(),
            };
            Input::Message { from, message: message(rng, term) }
        }
    }
}

/// Draws a message that a real cluster could send to this node.
pub(crate) fn plausible(rng: &mut Rng, host: &Host) -> Message {
    let term = (host.term() + rng.below(3)).saturating_sub(u64::from(rng.one_in(4))).max(1);
    let log = host.log();
    let last = u64::try_from(log.len()).expect("a length fits");
    match rng.below(4) {
        0 => request_vote(term, last + rng.below(2), log.last().copied().unwrap_or(0)),
        1 => vote(term, rng.one_in(2)),
        _ => {
            // The leader of the current term can repeat entries, but it never replaces them.
            let fresh = term > host.term() || rng.one_in(2);
            let position = if term > host.term() { rng.index(log.len() + 1) } else { log.len() };
            let position = if fresh { position } else { rng.index(log.len() + 1) };
            let count = rng.index(3);
            let repeated = &log[position..log.len().min(position + count)];
            let new = if fresh { vec![term; count] } else { repeated.to_vec() };
            let prev_term = if position == 0 { 0 } else { log[position - 1] };
            let prev = u64::try_from(position).expect("a length fits");
            append(term, prev, prev_term, &new, rng.below(prev + 1))
        }
    }
}

/// Checks what holds after any input.
fn check_invariants(host: &Host) {
    let view = host.view();
    let len = u64::try_from(view.log.len()).expect("a length fits");
    assert_eq!(view.last_log_index.0, view.base.0.0.saturating_add(len));
    assert!(view.applied_index <= view.commit_index && view.base.0 <= view.applied_index);
    if host.config.options.apply_window == 0 {
        assert_eq!(view.commit_index, view.applied_index);
    }
    if host.writes.is_empty() {
        assert_eq!(host.disk.log, view.log, "the disk matches the memory");
        assert_eq!(host.disk.base, view.base);
        assert_eq!(host.disk.snapshot.as_ref(), view.snapshot);
    }
    for peer in view.peers() {
        assert!(peer.match_index < peer.next_index, "{peer:?}");
        assert!(peer.gets_snapshot || peer.next_index <= view.last_log_index.next(), "{peer:?}");
    }
}

/// Draws options, with mostly small limits.
pub(crate) fn options(rng: &mut Rng) -> Options {
    let flag = |rng: &mut Rng| rng.one_in(2);
    let check_quorum = flag(rng);
    let limit = |rng: &mut Rng, values: &[u64]| values[rng.index(values.len())];
    let small = |rng: &mut Rng, values: &[u32]| values[rng.index(values.len())];
    Options {
        noop_on_election: flag(rng),
        entries_per_append_max: small(rng, &[1, 2, 64]),
        bytes_per_append_max: limit(rng, &[0, 0, 30, 100]),
        in_flight_messages_max: small(rng, &[0, 0, 1, 3]),
        in_flight_bytes_max: limit(rng, &[0, 0, 40]),
        uncommitted_bytes_max: limit(rng, &[0, 0, 64]),
        batch_delay_ns: limit(rng, &[0, 0, 1_000_000]),
        snapshot_keep: limit(rng, &[0, 1, 3]),
        snapshot_chunk_bytes: small(rng, &[1, 5, 1 << 16]),
        pre_vote: flag(rng),
        check_quorum,
        lease_reads: check_quorum && flag(rng),
        clock_drift_max_ppm: small(rng, &[0, 1_000]),
        forward_proposals: flag(rng),
        step_down_on_removal: !rng.one_in(4),
        priority: i64::from(rng.one_in(4)),
        apply_window: small(rng, &[0, 0, 2]),
        catch_up_keep: limit(rng, &[0, 2, 10_000]),
        unapplied_entries_max: limit(rng, &[0, 0, 0, 1, 8]),
        ..Options::default()
    }
}

#[test]
#[ignore = "slow"]
fn no_input_makes_a_node_panic() {
    let mut roles = [0; 4];
    for seed in 0..400 {
        let mut rng = Rng::new(seed);
        let options = options(&mut rng);
        let mut host = Host::with(0, 5, 1, None, &[1, 1, 1], options);
        for _ in 0..300 {
            let before = (host.term(), host.commit());
            let input = input(&mut rng, &host);
            // The clock sometimes goes backwards.
            host.now.0 = (host.now.0 + rng.below(40_000_000)).saturating_sub(u64::from(rng.one_in(50)) << 28);
            host.step(input);
            if rng.one_in(2) {
                host.sync();
            }
            assert!((host.term(), host.commit()) >= (before.0, 0) && host.commit() >= before.1);
            check_invariants(&host);
            roles[host.view().role as usize] += 1;
            if rng.one_in(100) {
                host.restart();
            }
        }
    }
    assert!(roles.iter().all(|count| *count > 500), "steps in each role: {roles:?}");
}

#[test]
fn a_node_starts_from_an_invalid_disk() {
    for seed in 0..100 {
        let mut rng = Rng::new(seed);
        let log = terms(&mut rng);
        let mut host = Host::with(0, 3, number(&mut rng), Some(9), &log, Options::default());
        for _ in 0..50 {
            let input = input(&mut rng, &host);
            host.step(input);
            host.sync();
            check_invariants(&host);
        }
    }
}

#[test]
fn a_node_ignores_messages_from_itself() {
    let mut host = Host::follower(1, &[1]);
    let before = host.node.clone();
    for message in [append(9, 0, 0, &[9], 9), request_vote(9, 9, 9), vote(9, true), accepted(9, 1)] {
        assert_eq!(host.receive(0, message), []);
    }
    assert_eq!(host.node, before);
}

/// A member may not know all other members yet.
#[test]
fn unknown_senders_are_answered_and_never_counted() {
    let mut host = Host::follower(1, &[1]);
    assert_eq!(sends(&host.receive(7, request_vote(2, 1, 1))), ["7: RequestVoteResponse t2 granted"]);
    assert_eq!(sends(&host.receive(7, append(2, 1, 1, &[2], 0))), ["7: AppendEntriesResponse t2 match 2"]);
    host.run(Input::Campaign);
    host.receive(7, vote(3, true));
    host.receive(u16::MAX, vote(3, true));
    assert_eq!(host.letter(), 'C');
    let mut leader = Host::leader(3, 2, &[1]);
    leader.propose("x=1");
    leader.receive(7, accepted(2, 2));
    assert_eq!(leader.commit(), 0);
}

#[test]
#[should_panic = "the election timeout range 2..=1 ns is empty"]
fn an_empty_range_of_election_timeouts_panics() {
    let mut config = Host::new(0, 3).config;
    config.options.election_timeout_ns = (2, 1);
    start(config);
}

#[test]
#[should_panic = "heartbeat_ns must be at least 1"]
fn a_heartbeat_interval_of_zero_panics() {
    let mut config = Host::new(0, 3).config;
    config.options.heartbeat_ns = 0;
    start(config);
}

#[test]
#[should_panic = "entries_per_append_max must be at least 1"]
fn a_limit_of_zero_entries_per_message_panics() {
    let mut config = Host::new(0, 3).config;
    config.options.entries_per_append_max = 0;
    start(config);
}

fn start(config: raft_node::Config) {
    drop(raft_node::RaftNode::start(
        config,
        &raft_node::Durable::default(),
        raft_node::LocalTime(0),
        &mut Vec::new(),
    ));
}
