//! The roles that the server reports, and the entries that it applies.

use super::{MS, Probe, Rig, append, command, millis, noop, setup, start};
use crate::adapter::server::{Body, Packet};
use crate::{Status, lock};
use seaworthy_node::{Action, Event, LogIndex, MessageFacts, Node, NodeId, Report, Role, Term};
use tokio::task::yield_now;
use tokio::time::sleep;

/// Starts a node whose writes complete at once.
fn rig<F: Future<Output = ()> + Send + 'static>(script: impl Fn(Probe) -> F + Send + Sync + 'static) -> Rig {
    Rig::with(&start(0), setup(script), true)
}

/// Returns the actions in a few words each.
fn words(rig: &mut Rig) -> String {
    let word = |action: &Action<_>| match action {
        Action::Report(Report::Role { role, term }) => format!("{role:?} {}", term.0),
        Action::Persist(write) => (if write.hard.is_some() { "vote" } else { "log" }).into(),
        Action::Apply(index, _) => format!("apply {}", index.0),
        Action::Send(..) => "send".into(),
        other => format!("{other:?}"),
    };
    Vec::from_iter(rig.take_actions().iter().map(word)).join(", ")
}

fn publish(probe: &Probe, role: Role, term: u64) {
    *lock(&probe.status) = Some(Status { role, term: Term(term), leader: None, applied: None });
}

async fn campaign(probe: &Probe, term: u64) {
    probe.server.save_vote(Term(term), Some(NodeId(0))).await;
    let request = MessageFacts::RequestVote { term, last_index: 0, last_term: 0, transfer: false };
    probe.server.send(NodeId(1), request);
}

#[test]
fn without_a_status_each_role_precedes_its_first_action() {
    let mut rig = rig(|probe| async move {
        campaign(&probe, 1).await;
        campaign(&probe, 2).await;
        probe.server.replace_log(LogIndex(1), [noop(2)]).await;
        probe.server.save_vote(Term(3), None).await;
        campaign(&probe, 4).await;
        probe.server.send(NodeId(1), append(2, 0));
        probe.server.send(NodeId(1), append(4, 0));
    });
    assert_eq!(
        words(&mut rig),
        "vote, Candidate 1, send, vote, Candidate 2, send, Leader 2, log, Follower 3, vote, vote, \
         Candidate 4, send, send, Leader 4, send"
    );
    assert_eq!(rig.node.leader(), Some(NodeId(0)));
}

#[test]
fn a_candidate_that_follows_the_leader_of_its_term_is_not_taken_for_a_leader() {
    let mut rig = rig(|probe| async move {
        campaign(&probe, 1).await;
        sleep(millis(10)).await;
        probe.server.replace_log(LogIndex(1), [noop(1)]).await;
        // A bug, which the checks must see.
        probe.server.send(NodeId(1), append(1, 0));
    });
    rig.request(2, append(1, 0));
    rig.run_to(20 * MS);
    assert_eq!(words(&mut rig), "vote, Candidate 1, send, Follower 1, send, log, send");
    assert_eq!(rig.node.leader(), Some(NodeId(2)));
}

#[test]
fn the_request_of_a_later_leader_does_not_hide_the_leader_of_a_candidates_term() {
    let mut rig = rig(|probe| async move {
        campaign(&probe, 1).await;
        sleep(millis(10)).await;
        probe.server.replace_log(LogIndex(1), [noop(1)]).await;
    });
    // These get no reply, as if they waited for the Raft.
    for (from, term) in [(2, 1), (1, 2)] {
        let message = Packet::new(Body::Request { call: None, request: append(term, 0) });
        rig.handle(Event::Message { from: NodeId(from), message });
    }
    rig.run_to(20 * MS);
    assert_eq!(words(&mut rig), "vote, Candidate 1, send, Follower 1, log");
}

#[test]
fn a_status_shows_the_roles_that_no_action_shows() {
    let mut rig = rig(|probe| async move {
        probe.server.save_vote(Term(1), Some(NodeId(0))).await;
        publish(&probe, Role::Leader, 1);
        yield_now().await;
        probe.server.send(NodeId(1), append(1, 0));
        publish(&probe, Role::Follower, 1);
    });
    assert_eq!(words(&mut rig), "vote, Candidate 1, Leader 1, send, Follower 1");
}

#[test]
fn a_status_that_lags_or_is_half_changed_reports_nothing() {
    let mut rig = rig(|probe| async move {
        campaign(&probe, 1).await;
        probe.server.send(NodeId(1), append(1, 0));
        yield_now().await;
        publish(&probe, Role::Candidate, 1);
        yield_now().await;
        publish(&probe, Role::Leader, 1);
        yield_now().await;
        probe.server.save_vote(Term(2), None).await;
        publish(&probe, Role::Leader, 2);
    });
    assert_eq!(words(&mut rig), "vote, Candidate 1, send, Leader 1, send, Follower 2, vote");
}

#[test]
fn hidden_entries_are_applied_but_a_skipped_command_is_not() {
    let mut rig = rig(|probe| async move {
        let log =
            [noop(1), command(1, "a"), noop(1), command(1, "skipped"), command(1, "c"), noop(1), noop(1)];
        probe.server.replace_log(LogIndex(1), log).await;
        probe.server.apply_command(probe.server.next_command(), b"a");
        probe.server.apply_command(LogIndex(5), b"c");
        let applied = Some(LogIndex(6));
        *lock(&probe.status) = Some(Status { role: Role::Follower, term: Term(0), leader: None, applied });
    });
    assert_eq!(words(&mut rig), "log, apply 1, apply 2, apply 3, apply 5, apply 6");
}

#[test]
fn a_command_that_the_log_lacks_is_said_to_be_removed_or_never_written() {
    let never = "which it has never written";
    for (index, why) in [(0, never), (2, "has removed that entry from its log"), (3, never)] {
        let applies = move |probe: Probe| async move {
            probe.server.replace_log(LogIndex(1), [noop(1), command(1, "a")]).await;
            probe.server.replace_log(LogIndex(2), []).await;
            probe.server.apply_command(LogIndex(index), b"a");
        };
        let report = sim_core::catch_panic(|| drop(rig(applies))).unwrap_err();
        assert!(report.message.ends_with(why), "{report:?}");
    }
}
