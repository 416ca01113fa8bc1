//! The advice for an adapter of `seaworthy-tokio`, where it differs from that for a `Node`.

use super::advice::Mistake;

/// Returns what to change, unless the advice for a `Node` fits.
pub(super) const fn advice(mistake: Mistake) -> Option<&'static str> {
    Some(match mistake {
        Mistake::HashOrder | Mistake::SharedState | Mistake::Randomness => {
            "The likely causes are in your library or a dependency. Seed `rand` from \
             `seaworthy_tokio::random()`. Use a `BTreeMap` or `BTreeSet` in place of a hash map that a loop \
             reads. Read `tokio::time::Instant` in place of the system clock (`std::time`, `chrono`). Start \
             no threads, use `tokio::select!` in place of `futures::select!`, and keep no state in statics."
        }
        Mistake::NoTimer
        | Mistake::NoElection
        | Mistake::Ticks
        | Mistake::OwnTimeouts
        | Mistake::CampaignIgnored
        | Mistake::NoHeartbeats => {
            "Spawn your Raft's tasks in `Adapter::start`, and then return. Give it the voters of \
             `server.configuration()`, and the timeouts of `server.election_timeout()` and \
             `server.heartbeat()`. Remove any fixed delay after its start. Its timers must read \
             `tokio::time::Instant`, because the system clock does not follow the simulation."
        }
        Mistake::EarlyPromise | Mistake::SentBeforePersist | Mistake::EarlyCommit => {
            "Await each write of the server before your storage returns. If your storage is synchronous, \
             declare `Convention::BlockingStorage`."
        }
        Mistake::NeverSent | Mistake::NoLeader | Mistake::NoFailover | Mistake::NotReplicated => {
            "Return your Raft's reply from `Adapter::serve`, pass each command from `Adapter::propose` to \
             it, and let its transport use `server.call` or `server.send`. It must keep sending after a \
             call has failed. `server.replace_log` removes all later entries, and `server.overwrite_log` \
             keeps them: use the one that your Raft expects."
        }
        Mistake::NotPersisted | Mistake::NotRestored => {
            "Write each change with `server.save_vote`, `server.replace_log` or `server.overwrite_log`, also \
             empty entries. At each start, give your Raft `server.hard_state()` and `server.entries(..)`."
        }
        Mistake::RoleNotReported | Mistake::LeaderNotNamed => {
            "Return your Raft's current role, term and leader from `Adapter::status`."
        }
        Mistake::FollowerAccepts => {
            "Return an error from `Adapter::propose` only if the command can never take effect."
        }
        Mistake::NotApplied | Mistake::EmptyNotApplied | Mistake::NotAppliedAgain => {
            "Pass each committed entry to `server.apply`, once and in order, and again after each start. If \
             your state machine sees only commands, use `server.apply_command`."
        }
        Mistake::Described => {
            "Correct `Adapter::describe` or `Adapter::describe_reply`. The previous index is the one before \
             the first entry of the request. If a follower accepts a heartbeat without a look at its log, \
             describe that heartbeat with the previous index 0."
        }
        Mistake::SetTerm => {
            "Make `Adapter::set_term` and `Adapter::set_reply_term` change the term that the receiver reads, \
             or do not declare `Feature::SetTerm`."
        }
        _ => return None,
    })
}
