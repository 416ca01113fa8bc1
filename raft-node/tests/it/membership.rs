//! Configuration changes (Raft §6, thesis §4; etcd-io/raft `rafttest`).

use crate::host::{
    Host, accepted, accepted_in, append, entries, events, ids, request_vote, sends, vote, voters,
};
use raft_node::{
    BadChange, Change, ChangeRequest, Configuration, Durable, Entries, Entry, EntryKind, Input, Message,
    NodeId, Options, Output, Outputs, Refusal, Term, Timer, Transition,
};
use std::sync::Arc;

fn add(id: u16) -> Change {
    Change::AddVoter(NodeId(id))
}

fn remove(id: u16) -> Change {
    Change::Remove(NodeId(id))
}

fn change(host: &mut Host, changes: &[Change]) -> Outputs {
    host.run(Input::Change(ChangeRequest::auto(changes)))
}

fn refusal(out: &[Output]) -> Option<Refusal> {
    out.iter().find_map(|output| if let Output::Refused { reason } = output { Some(*reason) } else { None })
}

/// Returns a leader of three in term 2 that has committed its first entry. Its log is 1/1, 2/2.
fn settled() -> Host {
    settled_with(Options::default())
}

fn settled_with(options: Options) -> Host {
    let mut host = Host::leader_with(3, 2, &[1], options);
    host.propose("x=1");
    host.receive(1, accepted(2, 2));
    host.receive(2, accepted(2, 2));
    assert_eq!(host.commit(), 2);
    host
}

fn members(host: &Host) -> String {
    host.view().membership.to_string()
}

/// Returns an AppendEntries with one entry, a new configuration.
fn append_change(term: u64, prev: u64, prev_term: u64, configuration: Configuration, commit: u64) -> Message {
    let mut message = append(term, prev, prev_term, &[], commit);
    if let Message::AppendEntries { entries, .. } = &mut message {
        let kind = EntryKind::Change(Arc::new(configuration));
        *entries = Entries::One(Entry { term: Term(term), kind });
    }
    message
}

/// etcd `confchange_v1_add_single.txt`.
#[test]
fn a_configuration_is_in_force_when_it_is_appended() {
    let mut host = settled();
    let out = change(&mut host, &[add(3)]);
    assert_eq!(events(&out), ["append 3 +1", "membership 3 voters=(0 1 2 3)"]);
    assert_eq!(
        sends(&out),
        [
            "1: AppendEntries t2 prev 2/2 +1 commit 2",
            "2: AppendEntries t2 prev 2/2 +1 commit 2",
            "3: AppendEntries t2 prev 3/2 +0 commit 2"
        ]
    );
    host.receive(1, accepted(2, 3));
    assert_eq!(host.commit(), 2, "two of four are not a majority");
    host.receive(2, accepted(2, 3));
    assert_eq!(host.commit(), 3);
}

#[test]
fn an_unsafe_or_invalid_change_is_refused() {
    let mut follower = Host::follower(1, &[]);
    assert_eq!(refusal(&change(&mut follower, &[add(3)])), Some(Refusal::NotLeader { leader: None }));
    // This leader has committed no entry of its term (raft-dev, 2015).
    let mut fresh = Host::leader(3, 2, &[1]);
    assert_eq!(refusal(&change(&mut fresh, &[add(3)])), Some(Refusal::NoCommitInTerm));
    let mut host = settled();
    assert_eq!(refusal(&change(&mut host, &[])), Some(Refusal::BadChange(BadChange::NotJoint)));
    assert_eq!(
        refusal(&change(&mut host, &[remove(0), remove(1), remove(2)])),
        Some(Refusal::BadChange(BadChange::NoVoters))
    );
    assert_eq!(refusal(&change(&mut host, &[add(3)])), None);
    assert_eq!(refusal(&change(&mut host, &[add(4)])), Some(Refusal::ChangePending));
    assert_eq!(host.log().len(), 3, "a refused change is not appended");
}

/// etcd `confchange_v2_add_double_auto.txt`.
#[test]
fn the_leader_leaves_a_joint_configuration_that_both_majorities_have() {
    let mut host = settled();
    change(&mut host, &[add(3), add(4)]);
    assert_eq!(members(&host), "voters=(0 1 2 3 4)&&(0 1 2) autoleave");
    host.receive(3, accepted_in(2, 2, 3, false));
    host.receive(4, accepted_in(2, 2, 3, false));
    assert_eq!(host.commit(), 2, "only one of the old voters has it");
    let out = host.receive(1, accepted(2, 3));
    assert_eq!(host.commit(), 3);
    assert_eq!(
        events(&out),
        ["commit 3", "apply 3", "append 4 +1", "membership 4 voters=(0 1 2 3 4)"],
        "the leader leaves the joint configuration"
    );
}

/// etcd `confchange_v2_add_single_explicit.txt`.
#[test]
fn an_explicit_joint_configuration_is_left_only_on_request() {
    let mut host = settled();
    let request = ChangeRequest { changes: vec![add(3)], transition: Transition::Explicit };
    host.run(Input::Change(request));
    host.receive(1, accepted(2, 3));
    host.receive(3, accepted_in(2, 2, 3, false));
    assert_eq!(host.commit(), 3);
    assert_eq!(members(&host), "voters=(0 1 2 3)&&(0 1 2)");
    assert_eq!(refusal(&change(&mut host, &[add(4)])), Some(Refusal::BadChange(BadChange::Joint)));
    assert_eq!(refusal(&change(&mut host, &[])), None);
    assert_eq!(members(&host), "voters=(0 1 2 3)");
}

#[test]
fn a_new_leader_leaves_a_joint_configuration_of_an_earlier_one() {
    let joint = Configuration::new(&ids(&[0, 1, 3]), &ids(&[0, 1, 2]), &[], &[], true).unwrap();
    let led = |commit: u64| {
        let mut host =
            Host::with(0, 3, 1, None, &[1], Options { noop_on_election: true, ..Options::default() });
        host.receive(1, append_change(1, 1, 1, joint.clone(), commit));
        host.run(Input::Campaign);
        host.receive(1, vote(2, true));
        assert_eq!(host.letter(), 'L', "0 and 1 are a majority of both halves");
        host
    };
    let mut host = led(1);
    assert_eq!(members(&host), "voters=(0 1 3)&&(0 1 2) autoleave", "the change is not committed");
    host.receive(1, accepted(2, 3));
    assert_eq!(host.commit(), 3);
    assert_eq!(members(&host), "voters=(0 1 3)");
    // A committed joint configuration need not be committed again in this term. No node without it can be
    // elected, and every leader leaves it in the same way (Raft §6).
    let mut host = led(2);
    assert_eq!(host.commit(), 2);
    assert_eq!(members(&host), "voters=(0 1 3)");
    host.receive(2, accepted(2, 4));
    assert_eq!(host.commit(), 2, "the removed voter does not count");
    host.receive(3, accepted_in(2, 2, 4, false));
    assert_eq!(host.commit(), 4);
}

/// etcd `confchange_v1_remove_leader.txt` and `_stepdown.txt`.
#[test]
fn a_removed_leader_does_not_count_itself_and_steps_down_after_the_commit() {
    for step_down_on_removal in [true, false] {
        let mut host = settled();
        host.config.options.step_down_on_removal = step_down_on_removal;
        let mut host = if step_down_on_removal { host } else { stays() };
        change(&mut host, &[remove(0)]);
        host.receive(1, accepted(2, 3));
        assert_eq!(host.commit(), 2, "only one of the two voters has it");
        assert_eq!(host.letter(), 'L', "only one of the two voters has it");
        let out = host.receive(2, accepted(2, 3));
        assert_eq!(host.commit(), 3);
        assert_eq!(host.letter(), if step_down_on_removal { 'F' } else { 'L' });
        assert_eq!(sends(&out).iter().any(|line| line.ends_with("commit 3")), step_down_on_removal);
        if step_down_on_removal {
            assert_eq!(host.run(Input::Campaign), [], "a removed node does not campaign");
            assert_eq!(host.run(Input::TimerFired(Timer::Election)), []);
        }
    }
}

/// As `settled`, but the leader stays after its removal.
fn stays() -> Host {
    settled_with(Options { step_down_on_removal: false, ..Options::default() })
}

#[test]
fn a_removed_member_is_notified_once() {
    let mut host = settled();
    change(&mut host, &[remove(2)]);
    let out = host.receive(1, accepted(2, 3));
    assert_eq!(
        sends(&out),
        ["2: AppendEntries t2 prev 2/2 +1 commit 3"],
        "the committed entry that removes it"
    );
    assert_eq!(sends(&host.heartbeat()), ["1: AppendEntries t2 prev 3/2 +0 commit 3"]);
}

#[test]
fn a_truncation_rolls_back_several_configurations() {
    let mut host = Host::follower(1, &[1]);
    host.receive(1, append_change(1, 1, 1, voters(&[0, 1, 2, 3]), 0));
    host.receive(1, append_change(1, 2, 1, voters(&[0, 1, 2, 3, 4]), 0));
    assert_eq!(host.view().membership_index.0, 3);
    let out = host.receive(2, append(2, 1, 1, &[2, 2], 0));
    assert_eq!(
        events(&out),
        ["t2", "truncate 2", "membership 0 voters=(0 1 2)", "append 2 +2"],
        "the first configuration is in force again"
    );
    host.restart();
    assert_eq!(members(&host), "voters=(0 1 2)");
}

#[test]
fn a_configuration_in_the_log_overrides_the_initial_one() {
    let mut host = Host::follower(1, &[1]);
    host.receive(1, append_change(1, 1, 1, voters(&[0, 5]), 0));
    let out = host.restart();
    assert_eq!(events(&out), ["membership 2 voters=(0 5)"]);
}

#[test]
fn a_joining_node_waits_for_a_leader() {
    let mut host = Host::boot(9, Configuration::default(), Durable::default(), Options::default());
    assert_eq!(host.run(Input::TimerFired(Timer::Election)), []);
    let mut message = append(3, 0, 0, &[], 2);
    if let Message::AppendEntries { entries: content, .. } = &mut message {
        let kind = EntryKind::Change(Arc::new(voters(&[1, 9])));
        let change = Entry { term: Term(3), kind };
        *content = [entries(&[3]), vec![change]].concat().into();
    }
    let out = host.receive(1, message);
    assert_eq!(sends(&out), ["1: AppendEntriesResponse t3 match 2"]);
    assert_eq!(members(&host), "voters=(1 9)");
    assert_eq!(sends(&host.run(Input::Campaign)), ["1: RequestVote t4 last 2/3"]);
}

/// etcd `campaign_learner_must_vote.txt` (#10998): it may be a voter without knowing it yet.
#[test]
fn a_learner_votes_and_does_not_campaign() {
    let membership = Configuration::new(&ids(&[1, 2]), &[], &ids(&[0]), &[], false).unwrap();
    let mut host = Host::boot(0, membership, Durable::default(), Options::default());
    assert_eq!(host.run(Input::Campaign), []);
    assert_eq!(sends(&host.receive(2, request_vote(1, 0, 0))), ["2: RequestVoteResponse t1 granted"]);
}

/// Such a node must not campaign just because the latest configuration is uncommitted.
#[test]
fn a_node_without_a_vote_in_any_known_configuration_does_not_campaign() {
    let learns = |voters: &[u16]| Configuration::new(&ids(voters), &[], &ids(&[7]), &[], false).unwrap();
    for (before, after) in [(learns(&[1, 2]), learns(&[1, 2, 3])), (voters(&[1, 2]), voters(&[1, 2, 3]))] {
        let mut host = Host::boot(7, before, Durable::default(), Options::default());
        host.receive(1, append_change(1, 0, 0, after, 0));
        assert_eq!(host.view().membership_index.0, 1);
        assert_eq!(host.commit(), 0);
        assert_eq!(host.run(Input::TimerFired(Timer::Election)), []);
    }
}

/// Thesis §4.2.2: the removal may never be committed, and its log may be the only one that can win.
#[test]
fn a_voter_whose_removal_is_uncommitted_can_still_be_elected() {
    let mut host = Host::follower(1, &[1]);
    host.receive(1, append_change(1, 1, 1, voters(&[1, 2]), 0));
    let out = host.run(Input::TimerFired(Timer::Election));
    assert_eq!(sends(&out), [1, 2].map(|to| format!("{to}: PreVote t2 last 2/1")));
    let granted = Message::PreVoteResponse { term: Term(2), granted: true };
    host.receive(1, granted.clone());
    host.receive(2, granted);
    assert_eq!(host.letter(), 'C');
    host.receive(1, vote(2, true));
    assert_eq!(host.letter(), 'C', "its own vote does not count");
    host.receive(2, vote(2, true));
    assert_eq!(host.letter(), 'L');
}

#[test]
fn a_transfer_survives_a_change_unless_the_successor_loses_its_vote() {
    for (to, continues) in [(3, true), (1, false), (2, false)] {
        let mut host = settled();
        change(&mut host, &[add(3), add(4), Change::AddLearner(NodeId(1)), remove(2)]);
        host.run(Input::Transfer { to: NodeId(to) });
        host.receive(3, accepted_in(2, 2, 3, false));
        assert_eq!(members(&host), "voters=(0 3 4)&&(0 1 2) learners_next=(1) autoleave");
        assert_eq!(host.view().transferring_to, Some(NodeId(to)));
        host.receive(1, accepted(2, 3));
        assert_eq!(members(&host), "voters=(0 3 4) learners=(1)");
        assert_eq!(host.view().transferring_to, continues.then_some(NodeId(to)), "to {to}");
    }
}

/// drmingdrmer/raft-rejoin-bug: the old response is about a log that no longer exists.
#[test]
fn an_old_response_does_not_count_for_a_member_that_joined_again() {
    let mut host = settled();
    change(&mut host, &[remove(2)]);
    host.receive(1, accepted(2, 3));
    change(&mut host, &[add(2)]);
    assert_eq!(host.peer(2), (5, 0));
    host.receive(2, accepted(2, 3));
    assert_eq!(host.peer(2), (5, 0), "a response to an earlier round");
    host.receive(2, accepted_in(3, 2, 4, false));
    assert_eq!(host.peer(2), (5, 4));
}
