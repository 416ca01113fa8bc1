//! Tests that no node can trigger an assertion. The crate's `src/tests/` tests the verdicts.

use super::{
    ClusterInference, NodeInference, ObservedApply, ObservedCall, ObservedWrite, Status, Visibility,
};
use seaworthy_record::record::{Effect, Hash64, Members, MessageFacts};
use sim_core::{ProcessId, RandomStream};

const NODES: [ProcessId; 3] = [ProcessId(0), ProcessId(1), ProcessId(2)];

fn draw_node(stream: &mut RandomStream) -> ProcessId {
    NODES[usize::try_from(stream.below(3)).unwrap()]
}

/// Makes one observation. Its numbers are small, so that it often agrees or conflicts with earlier ones.
fn observe_anything(node: &mut NodeInference<'_>, number: u32, stream: &mut RandomStream) {
    let peer = draw_node(stream);
    let term = stream.below(4);
    let entry_term = stream.below(3);
    let index = stream.below(6);
    let command = if stream.one_in(3) { Hash64::NOOP } else { Hash64(stream.below(2) + 7) };
    let state = Hash64(stream.below(2));
    let flag = stream.one_in(2);

    let call = |facts, entries| ObservedCall { facts, has_position: true, entries, has_text: flag };
    let vote = MessageFacts::RequestVote { term, last_index: index, last_term: entry_term, transfer: false };
    let vote = call(vote, Vec::new());
    let append =
        MessageFacts::AppendEntries { term, prev_index: index, prev_term: entry_term, entries: 2, commit: 0 };
    let append = call(append, vec![(entry_term, command), (term, command)]);
    let write = match stream.below(8) {
        0 => ObservedWrite::Term(term),
        1 => ObservedWrite::Vote { term, candidate: peer },
        2 => ObservedWrite::Removed { first: index, last: stream.below(8) },
        3 => ObservedWrite::Snapshot { index },
        _ => ObservedWrite::Entry { index, term, command, members: flag.then(Members::default) },
    };

    match stream.below(16) {
        0 => node.boot(number + 1, flag, number.into()),
        1 => node.calls(&vote),
        2 => node.replies(peer, &vote, MessageFacts::RequestVoteResponse { term, granted: flag }),
        3..=5 => node.calls(&append),
        6 => {
            node.replies(peer, &append, MessageFacts::AppendEntriesAccepted { term, match_index: index + 2 })
        }
        7..=9 => {
            let effect = Effect::Carried;
            node.applies(ObservedApply { index, command, before: state, after: state, effect }, term);
        }
        10 => node.took_snapshot(index),
        11 => node.restores(index, state, term),
        12 => node.reports_status(Status { term, leads: flag, campaigns: !flag, commit: index }, state),
        _ => node.wrote(number.into(), &[write]),
    }
}

#[test]
fn arbitrary_observations_break_no_invariant() {
    for seed in 0..800 {
        let mut stream = RandomStream::new(seed, "observations", 0);
        let shows =
            Visibility { stores: seed & 1 != 0, status: seed & 2 != 0, votes: true, entries: seed & 4 != 0 };
        let mut cluster = ClusterInference::default();
        cluster.begin(3, || Members { voters: NODES.to_vec(), ..Members::default() });
        for id in NODES {
            let mut node = cluster.observe(id, shows);
            node.boot(1, false, 0);
            node.finish();
        }

        for number in 1..100 {
            let id = draw_node(&mut stream);
            let mut node = cluster.observe(id, shows);
            observe_anything(&mut node, number, &mut stream);
            node.finish();

            let state = cluster.node(id);
            assert_eq!(state.durable.log.last_prefix(), state.log.last_prefix(), "seed {seed}");
        }
    }
}

#[test]
fn a_received_snapshot_covers_the_log_even_if_the_node_applies_its_entries_first() {
    let mut cluster = ClusterInference::default();
    cluster.begin(3, || Members { voters: NODES.to_vec(), ..Members::default() });
    let mut node =
        cluster.observe(NODES[0], Visibility { stores: true, status: true, votes: true, entries: true });
    let entry = ObservedWrite::Entry { index: 1, term: 1, command: Hash64(7), members: None };

    node.boot(1, false, 0);
    node.stored(&[ObservedWrite::Term(1), entry, ObservedWrite::Snapshot { index: 1 }]);
    let effect = Effect::Carried;
    node.applies(
        ObservedApply { index: 1, command: Hash64(7), before: Hash64(0), after: Hash64(1), effect },
        1,
    );
    node.restores(1, Hash64(1), 1);
    node.stored(&[ObservedWrite::Removed { first: 1, last: 1 }]);
    node.finish();

    let log = &cluster.node(NODES[0]).log;
    assert_eq!(log.base(), 1);
    assert_eq!(log.last_index(), 1);
}
