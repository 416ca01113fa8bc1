//! The calls of noraft, with what its documentation says must hold after each.

use noraft::Message::{self, *};
use noraft::{Action, Actions, LogIndex, LogPosition, Node, NodeMetrics, Role, Term};
use seaworthy::node::ensure;

pub fn handle_message(raft: &mut Node, message: &Message) {
    let term = raft.current_term();
    let before = raft.metrics().clone();
    let matched = raft.follower_match_index(message.from());
    let last = raft.log().last_position();

    raft.handle_message(message).expect("the leader's log agrees with the snapshot");

    let counts = |counter: fn(&NodeMetrics) -> u64, is_due: bool| {
        counter(raft.metrics()) == counter(&before) + u64::from(is_due)
    };
    let is_old = message.term() < term;
    let counts_all = counts(|it| it.term_advances_from_messages, message.term() > term)
        && match message {
            RequestVoteCall { .. } => counts(|it| it.request_vote_calls_rejected_by_old_term, is_old),
            AppendEntriesCall { .. } => counts(|it| it.append_entries_calls_rejected_by_old_term, is_old),
            AppendEntriesReply { .. } => {
                counts(|it| it.append_entries_replies_ignored_from_old_terms, is_old)
            }
            RequestVoteReply { .. } => true,
        };
    ensure("handle_message", "count a message of another term", counts_all);

    // A new configuration may drop the follower.
    if let AppendEntriesReply { from, last_position, .. } = message
        && let Some((before, after)) = matched.zip(raft.follower_match_index(*from))
        && raft.log().last_position() == last
    {
        let is_accepted = !is_old && raft.log().entries().contains(*last_position);
        let expected = if is_accepted { before.max(last_position.index) } else { before };
        ensure("follower_match_index", "be the highest index that was accepted", after == expected);
    }
}

pub fn handle_election_timeout(raft: &mut Node) {
    let elections = raft.metrics().elections_started;
    let term = raft.current_term();
    raft.handle_election_timeout();

    let has_campaigned = raft.current_term() > term;
    let is_counted = raft.metrics().elections_started == elections + u64::from(has_campaigned);
    ensure("handle_election_timeout", "count an election", is_counted);
}

pub fn heartbeat(raft: &mut Node) {
    let leads = raft.role().is_leader();
    ensure("heartbeat", "say whether the node leads", raft.heartbeat() == leads);
}

/// Returns the position of a new command, unless the node does not lead.
pub fn propose_command(raft: &mut Node) -> Option<LogPosition> {
    let leads = raft.role().is_leader();
    let next = LogPosition::new(raft.current_term(), raft.log().last_position().index.next());
    let position = raft.propose_command();

    let expected = if leads { next } else { LogPosition::INVALID };
    ensure("propose_command", "append only at a leader, and return the position", position == expected);
    (!position.is_invalid()).then_some(position)
}

/// Takes the pending actions.
pub fn take_actions(raft: &mut Node) -> Actions {
    let actions = raft.actions().clone();
    let taken = Vec::from_iter(raft.actions_mut());
    ensure("is_empty", "say whether an action is pending", actions.is_empty() == taken.is_empty());

    let is_message =
        |action: &Action| matches!(action, Action::BroadcastMessage(_) | Action::SendMessage(..));
    let is_write = |action: &Action| {
        matches!(action, Action::SaveCurrentTerm | Action::SaveVotedFor | Action::AppendLogEntries(_))
    };
    let is_ordered = !taken.iter().skip_while(|action| !is_message(action)).any(is_write);
    ensure("next", "yield the writes before the messages", is_ordered);

    let single = [
        actions.set_election_timeout,
        actions.save_current_term,
        actions.save_voted_for,
        actions.append_log_entries.is_some(),
        actions.broadcast_message.is_some(),
    ];
    let count = single.into_iter().filter(|is_set| *is_set).count()
        + actions.send_messages.len()
        + actions.install_snapshots.len();
    ensure("next", "yield each action once", taken.len() == count && raft.actions().is_empty());
    actions
}

/// Checks what the node says about its state.
pub fn check_queries(raft: &Node) {
    let leads = raft.role() == Role::Leader;
    let tracks_peers = raft.peers().all(|peer| raft.follower_match_index(peer).is_some() == leads);
    let tracks_itself = raft.follower_match_index(raft.id()).is_some();
    ensure("follower_match_index", "know exactly the peers of a leader", tracks_peers && !tracks_itself);

    let log = raft.log().entries();
    let length = log.last_position().index.get() - log.prev_position().index.get();
    ensure("len", "count the entries", log.len() as u64 == length && log.is_empty() == (length == 0));
    check_commit_status(raft);
}

fn check_commit_status(raft: &Node) {
    let log = raft.log().entries();
    let commit = raft.commit_index();
    let term = log.get_term(commit).expect("the commit index is in the log, or just before it");
    let status = |term: Term, index: LogIndex| raft.get_commit_status(LogPosition::new(term, index));

    let is_compacted = |index: LogIndex| status(term, index).is_unknown();
    let is_right = status(term, commit).is_committed()
        && status(Term::new(term.get() + 1), commit).is_rejected()
        && status(term, commit.next()).is_in_progress()
        && (term == Term::ZERO || status(Term::ZERO, commit.next()).is_rejected())
        && log.prev_position().index.checked_sub(LogIndex::new(1)).is_none_or(is_compacted);
    ensure("get_commit_status", "agree with the log and the commit index", is_right);
}
