//! Says why a node refused a vote, from its state when the request arrived.
//!
//! Nodes do not report their reasons. This names the rule of Raft that forbids the vote, or says that none
//! does.

use crate::records::Records;
use crate::text::milliseconds;
use seaworthy_checker::cluster_state::ClusterState;
use seaworthy_record::record::{BEGINNINGS, MessageFacts, Note, Record};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{MessageId, ProcessId, Stamp, VirtualTime};
use std::collections::VecDeque;

/// How many unanswered requests of a candidate are remembered. A voter may ignore requests.
const WAITING_MAX: usize = 16;

/// Voter, candidate, and whether it is a pre-vote.
type Poll = (ProcessId, ProcessId, bool);

/// A request that has arrived.
struct Request {
    /// The term that a refusal has.
    term: u64,
    reason: Option<Reason>,
}

/// What to say about a refusal.
#[derive(PartialEq, Eq)]
struct Reason {
    clause: String,
    /// Whether a rule of Raft forbids the vote.
    is_by_rule: bool,
}

/// Follows the requests for votes in a run.
pub(super) struct Votes {
    pub(super) state: ClusterState,
    waiting: SmallMap<Poll, VecDeque<Request>>,
    /// The request that started the current event.
    current: Option<Poll>,
    /// When each node last heard from a leader, and the term of that leader.
    heard: SmallMap<ProcessId, (VirtualTime, u64)>,
    /// The nodes that started with a log that the records do not show.
    pub(super) unknown_logs: SmallSet<ProcessId>,
    /// The last record that sends a refusal which no rule of Raft asks for.
    pub(super) unexplained: Option<u64>,
    /// Whether records are inferred. A node may then handle a request long after it has arrived.
    has_inferred_records: bool,
    shows_disks: bool,
}

impl Votes {
    pub(super) fn new(run: Records<'_>) -> Self {
        let has_inferred_records = run.has_inferred_records();
        let shows_disks = run.shows_disks();
        Self {
            state: run.state_before(&[]),
            waiting: SmallMap::new(),
            current: None,
            heard: SmallMap::new(),
            unknown_logs: SmallSet::new(),
            unexplained: None,
            has_inferred_records,
            shows_disks,
        }
    }

    /// Reads the next record. If it sends a refusal, returns a clause that starts with "because", "although"
    /// or "while".
    pub(super) fn observe(&mut self, stamp: Stamp, record: &Record) -> Option<String> {
        self.state.apply(stamp, record);
        if BEGINNINGS.contains(&record.kind()) {
            self.current = None;
        }

        match record {
            Record::Delivered { id, facts } => self.delivered(stamp.at, *id, facts),
            Record::Sent {
                id,
                facts:
                    facts @ (MessageFacts::RequestVoteResponse { term, granted }
                    | MessageFacts::PreVoteResponse { term, granted }),
                ..
            } => {
                let is_pre_vote = matches!(facts, MessageFacts::PreVoteResponse { .. });
                let reason = self.answered((id.from, id.to, is_pre_vote), *term)?;
                if *granted {
                    return None;
                }
                if !reason.is_by_rule {
                    self.unexplained = Some(stamp.number);
                }
                return Some(reason.clause);
            }
            Record::Noted { process, note: Note::Recovered { last_index, .. } } => {
                self.waiting.retain(|(voter, ..), _| voter != process);
                self.heard.remove(process);
                let log = &self.state.node(*process)?.log;
                if log.last_index() != *last_index || (*last_index > 0 && log.last_term() == 0) {
                    self.unknown_logs.insert(*process);
                }
            }
            _ => {}
        }
        None
    }

    fn delivered(&mut self, at: VirtualTime, id: MessageId, facts: &MessageFacts) {
        let Some(own_term) = self.state.node(id.to).map(|voter| voter.term) else { return };
        let (is_pre_vote, term, last) = match *facts {
            MessageFacts::RequestVote { term, last_index, last_term, .. } => {
                (false, term, (last_term, last_index))
            }
            MessageFacts::PreVote { term, last_index, last_term } => (true, term, (last_term, last_index)),
            MessageFacts::AppendEntries { term, .. } if term >= own_term => {
                self.heard.insert(id.to, (at, term));
                return;
            }
            _ => return,
        };

        let reason = self.reason(at, id, term, last);
        let poll = (id.to, id.from, is_pre_vote);
        let waiting = self.waiting.get_or_default(poll);
        if waiting.len() == WAITING_MAX {
            waiting.pop_front();
        }
        waiting.push_back(Request { term: if is_pre_vote { own_term } else { term.max(own_term) }, reason });
        self.current = Some(poll);
    }

    /// Returns what to say if this request is refused. `last` is the term and index of the candidate's last
    /// entry.
    fn reason(&self, at: VirtualTime, id: MessageId, term: u64, last: (u64, u64)) -> Option<Reason> {
        let voter = self.state.node(id.to)?;
        let own = (voter.log.last_term(), voter.log.last_index());

        // A program may have had another reason, and may print it.
        let because = if self.has_inferred_records { "while" } else { "because" };
        let clause = match voter.vote.filter(|vote| voter.term == term && *vote != id.from) {
            _ if voter.term > term => format!("{because} it is already in term {}", voter.term),
            Some(vote) if vote == id.to => format!("{because} it has voted for itself in this term"),
            Some(vote) => format!("{because} it has voted for node {vote} in this term"),
            None if self.unknown_logs.contains(&id.to) || !self.shows_disks => return None,
            None if own.0 > last.0 && last.1 > 0 => {
                format!("{because} its log ends in term {}, and the candidate's in term {}", own.0, last.0)
            }
            None if own > last => {
                format!("{because} its log ends at index {}, and the candidate's at index {}", own.1, last.1)
            }
            None if self.has_inferred_records => return None,
            None => {
                // Leases, priorities and bugs all look like this, so only state what may matter.
                let circumstance = match self.heard.get(&id.to).filter(|(_, term)| *term == voter.term) {
                    _ if voter.leads() => " (it was the leader)".to_string(),
                    _ if !voter.members.is_voter(id.to) => {
                        " (it is not a voter in its own configuration)".to_string()
                    }
                    Some((then, _)) => {
                        format!(" (it heard from a leader {} before)", milliseconds(at.since(*then)))
                    }
                    None => String::new(),
                };
                let clause = format!("although its term, its vote and its log allow it{circumstance}");
                return Some(Reason { clause, is_by_rule: false });
            }
        };
        Some(Reason { clause, is_by_rule: true })
    }

    /// Removes the request that a response answers, and returns its reason unless other requests fit too.
    fn answered(&mut self, poll: Poll, term: u64) -> Option<Reason> {
        let waiting = self.waiting.get_mut(&poll)?;
        if self.current.take_if(|current| *current == poll).is_some() {
            return waiting.pop_back()?.reason;
        }
        let request = waiting.remove(waiting.iter().position(|request| request.term == term)?)?;
        let is_clear = waiting.iter().all(|other| other.term != term || other.reason == request.reason);
        if is_clear { request.reason } else { None }
    }
}
