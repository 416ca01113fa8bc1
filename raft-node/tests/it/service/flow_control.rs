//! When a leader sends entries again.

use super::{assert_rule, sends_to, settled};
use crate::host::{Host, accepted, in_round, rejected, sends};
use raft_node::{Input, NodeId, Options};

/// Returns a leader that has sent each follower a probe with one entry.
fn probing(options: Options) -> Host {
    Host::leader_with(3, 1, &[], Options { noop_on_election: true, ..options })
}

#[test]
fn heartbeats_do_not_repeat_an_unanswered_probe() {
    let repeats = |options| {
        let mut host = probing(options);
        (0..5).flat_map(|_| sends_to(1, &host.heartbeat())).filter(|line| line.contains("+1")).count()
    };
    assert_rule(repeats, 0, "probe_with_every_heartbeat", 5);
}

#[test]
fn a_transfer_does_not_repeat_an_unanswered_probe() {
    assert_eq!(probing(Options::default()).run(Input::Transfer { to: NodeId(1) }), []);
}

#[test]
fn a_lost_probe_is_repeated_once_for_all_heartbeats_that_reveal_the_loss() {
    let mut host = probing(Options::default());
    let reject = |host: &mut Host, round| sends(&host.receive(1, in_round(round, rejected(1, 1, None, 1))));
    let probe = ["1: AppendEntries t1 prev 0/0 +1 commit 0"];
    host.heartbeat();
    host.heartbeat();
    assert_eq!(reject(&mut host, 2), probe);
    assert_eq!(reject(&mut host, 3), [""; 0]);
    host.heartbeat();
    assert_eq!(reject(&mut host, 5), probe, "the second probe was lost too");
}

#[test]
fn a_probe_counts_as_a_message_in_flight() {
    let sent = |options| {
        let mut host = probing(Options { in_flight_messages_max: 2, ..options });
        host.receive(1, accepted(1, 0));
        (0..5).flat_map(|_| sends_to(1, &host.propose("x=1"))).count()
    };
    assert_rule(sent, 1, "in_flight_not_counted", 5);
}

#[test]
fn an_entry_that_overtook_its_predecessor_is_sent_again_at_once() {
    let mut host = settled(Options::default());
    host.propose("x=2");
    host.propose("x=3");
    host.receive(1, accepted(1, 2));
    assert_eq!(
        sends(&host.receive(1, rejected(1, 2, None, 2))),
        ["1: AppendEntries t1 prev 2/1 +1 commit 2"]
    );
}
