//! Understands the sentences of a log.
//!
//! A sentence says what a node does. Some also contain the node's state: its term and vote in brackets, its
//! log, or its commit index. If that state differs from the known one, the missing events are added at the
//! same line.

use crate::events::{Event, FoundOnDisk, Header, What};
use crate::readers::test_logs::Sentence;
use crate::readers::test_logs::entries::{Entry, count_after, entries_after, number_after};
use crate::readers::test_logs::sentences::{is_live, without_dots};
use crate::record::{Effect, MessageFacts, Role};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, VirtualTime};
use std::collections::VecDeque;

/// Converts sentences into events.
pub(super) struct Interpreter<'a> {
    header: &'a Header,
    nodes: Vec<LoggedNode>,
    /// 1 if the log counts entries from 0, otherwise 0.
    shift: u64,
    /// By link: the AppendEntries responses that were sent and not received. The leader's sentence about a
    /// response does not contain its fields.
    answers: SmallMap<(ProcessId, ProcessId), VecDeque<MessageFacts>>,
    events: Vec<Event>,
}

/// The known state of a node.
#[derive(Clone, Debug, Default)]
struct LoggedNode {
    up: bool,
    /// Whether the node was stopped. Threads that have not noticed this may still write sentences.
    dead: bool,
    /// Whether the node has run in this test. Before, threads of the test before may write sentences.
    has_run: bool,
    term: u64,
    vote: Option<ProcessId>,
    log: Vec<Entry>,
    commit: u64,
    /// The last node that asked for a vote.
    asked: Option<ProcessId>,
    /// The last AppendEntries: its sender, the index of its first entry, and its entries.
    sent: Option<(ProcessId, u64, Vec<Entry>)>,
}

/// The maximum number of responses on a link. Older ones are lost.
const ANSWERS_MAX: usize = 64;

/// The time, node and line of a sentence.
#[derive(Clone, Copy)]
struct Origin {
    at: VirtualTime,
    node: ProcessId,
    line: u64,
}

/// Returns whether a thread of the test before sends a message: its term is one that the node has not reached
/// in this test.
fn is_of_another_test(known: &LoggedNode, text: &str, lower: &str) -> bool {
    lower.starts_with("sending ") && count_after(text, "Term:").is_some_and(|term| term > known.term)
}

impl<'a> Interpreter<'a> {
    /// Creates a listener. `waits` says that each node begins with the sentence that it is listening.
    pub(super) fn new(header: &'a Header, counts_from_0: bool, waits: bool) -> Self {
        Self {
            header,
            nodes: vec![LoggedNode { has_run: !waits, ..LoggedNode::default() }; header.nodes.len()],
            shift: u64::from(counts_from_0),
            answers: SmallMap::new(),
            events: Vec::new(),
        }
    }

    pub(super) fn finish(self) -> Vec<Event> {
        self.events
    }

    fn emit(&mut self, Origin { at, node, line }: Origin, what: What) {
        if self.header.records(what.kind()) {
            self.events.push(Event { at, node, line: Some(line), what });
        }
    }

    fn known(&mut self, node: ProcessId) -> &mut LoggedNode {
        &mut self.nodes[node.index()]
    }

    /// Returns an index, counted from 1; 0 for none.
    fn index_after(&self, text: &str, name: &str) -> Option<u64> {
        let index = number_after(text, name)?;
        u64::try_from(index.checked_add_unsigned(self.shift)?).ok()
    }

    /// Returns the node with this number, if it exists.
    fn node_after(&self, text: &str, name: &str) -> Option<ProcessId> {
        self.header.node(&count_after(text, name)?.to_string())
    }

    /// Converts a sentence. Times are relative to `first`.
    pub(super) fn interpret(&mut self, sentence: &Sentence, first: u64) {
        let Some(node) = self.header.node(&sentence.node.to_string()) else { return };
        let here = Origin { at: VirtualTime::from_nanos(sentence.at - first), node, line: sentence.line };
        let text = without_dots(&sentence.text);
        let lower = text.to_ascii_lowercase();
        if sentence.is_test_action {
            self.test_action(here, &lower);
            return;
        }

        let listens = lower.starts_with("listening");
        let known = self.known(here.node);
        if listens || (!known.has_run && is_live(&lower)) {
            known.dead = false;
            known.has_run = true;
        }
        if known.dead || !known.has_run || is_of_another_test(known, text, &lower) {
            return;
        }

        if !known.up {
            // The log does not say what a node found when it restarted.
            *known = LoggedNode {
                up: true,
                has_run: true,
                term: known.term,
                vote: known.vote,
                log: known.log.clone(),
                ..LoggedNode::default()
            };
            self.emit(here, What::Boot(FoundOnDisk::default()));
        }

        // A new leader has its log already. A node that enters a term receives its entries in that term.
        if lower.starts_with("becomes leader") {
            self.state(here, text, &lower);
            self.role(here, &lower);
        } else {
            self.role(here, &lower);
            self.state(here, text, &lower);
        }
        self.votes(here, text, &lower);
        self.entries(here, text, &lower);
    }

    /// Converts what the test does to a node.
    fn test_action(&mut self, here: Origin, test_action: &str) {
        if test_action.starts_with("disconnect") {
            self.emit(here, What::Isolate);
        } else if test_action.starts_with("reconnect") {
            self.emit(here, What::Reconnect);
        }
    }

    fn term(&mut self, here: Origin, term: u64) {
        let known = self.known(here.node);
        if known.term != term {
            known.term = term;
            known.vote = None;
            self.emit(here, What::Term { term });
        }
    }

    fn vote(&mut self, here: Origin, candidate: ProcessId) {
        let known = self.known(here.node);
        if known.vote != Some(candidate) {
            known.vote = Some(candidate);
            let term = known.term;
            self.emit(here, What::Vote { term, candidate });
        }
    }

    /// Converts the state that a node reports.
    fn state(&mut self, here: Origin, text: &str, lower: &str) {
        if let Some(term) = count_after(text, "[currentTerm=") {
            self.term(here, term);
            if let Some(candidate) = self.node_after(text, "votedFor=") {
                self.vote(here, candidate);
            }
        }

        // Sentences about sent messages contain other logs.
        if !lower.contains("args=")
            && let Some(log) = entries_after(text, "log=").or_else(|| entries_after(text, "log is now: "))
        {
            self.holds(here, 1, &log);
            let length = log.len() as u64;
            if (self.known(here.node).log.len() as u64) > length {
                self.known(here.node).log.truncate(log.len());
                self.emit(here, What::Truncate { from: length + 1 });
            }
        }

        let commit = ["ommitIndex := ", "ommitIndex="].iter().find_map(|name| self.index_after(text, name));
        if let Some(index) = commit
            && self.known(here.node).commit != index
        {
            self.known(here.node).commit = index;
            self.emit(here, What::Commit { index });
        }
    }

    /// Makes the log of a node hold these entries from `first` on.
    fn holds(&mut self, here: Origin, first: u64, entries: &[Entry]) {
        for (index, entry) in (first..).zip(entries) {
            let Ok(offset) = usize::try_from(index - 1) else { return };
            let log = &mut self.known(here.node).log;
            if log.get(offset) == Some(entry) {
                continue;
            }

            if offset < log.len() {
                log.truncate(offset);
                self.emit(here, What::Truncate { from: index });
            }
            let log = &mut self.known(here.node).log;
            // Entries after a gap become events, so that they are checked, but are not kept.
            if offset == log.len() {
                log.push(entry.clone());
            }
            let Entry { command, term } = entry.clone();
            self.emit(here, What::Append { index, term, command });
        }
    }

    fn role(&mut self, here: Origin, lower: &str) {
        let new = |role: Role, name: &str| count_after(lower, name).map(|term| (role, term));
        let role = if lower.starts_with("becomes candidate") {
            new(Role::Candidate, "currentterm=")
        } else if lower.starts_with("becomes follower") {
            new(Role::Follower, "term=")
        } else if lower.starts_with("becomes leader") {
            new(Role::Leader, "term=")
        } else {
            if lower.starts_with("becomes dead") {
                let known = self.known(here.node);
                known.up = false;
                known.dead = true;
                known.commit = 0;
                self.emit(here, What::Crash);
            }
            None
        };

        let Some((role, term)) = role else { return };
        // A leader should have entered its term before. If it has not, the judge reports that.
        if role != Role::Leader {
            self.term(here, term);
        }
        if role == Role::Candidate {
            self.vote(here, here.node);
        }
        self.emit(here, What::Role { role, term });
    }

    fn votes(&mut self, here: Origin, text: &str, lower: &str) {
        let request = |interpreter: &Self| -> Option<MessageFacts> {
            Some(MessageFacts::RequestVote {
                term: count_after(text, "Term:")?,
                last_index: interpreter.index_after(text, "LastLogIndex:")?,
                last_term: count_after(text, "LastLogTerm:").unwrap_or(0),
                transfer: false,
            })
        };
        let response = || -> Option<MessageFacts> {
            let granted = text.contains("VoteGranted:true");
            Some(MessageFacts::RequestVoteResponse { term: count_after(text, "Term:")?, granted })
        };

        if lower.starts_with("sending requestvote to ") {
            if let (Some(to), Some(facts)) = (self.node_after(lower, "to "), request(self)) {
                self.send(here, to, facts);
            }
        } else if lower.starts_with("requestvote: ") {
            let from = self.node_after(text, "CandidateId:");
            self.known(here.node).asked = from;
            if let (Some(from), Some(facts)) = (from, request(self)) {
                self.receive(here, from, facts);
            }
        } else if lower.starts_with("requestvote reply: ") {
            if let (Some(to), Some(facts)) = (self.known(here.node).asked, response()) {
                if let MessageFacts::RequestVoteResponse { term, granted: true } = facts {
                    self.term(here, term);
                    self.vote(here, to);
                }
                self.send(here, to, facts);
            }
        } else if lower.starts_with("received requestvotereply ")
            && let Some(from) = self.node_after(lower, "from ")
            && let Some(facts) = response()
        {
            self.receive(here, from, facts);
        }
    }

    fn entries(&mut self, here: Origin, text: &str, lower: &str) {
        if lower.starts_with("sending appendentries to ") {
            let Some((facts, first, entries)) = self.append_entries(text) else { return };
            self.holds(here, first, &entries);
            if let Some(to) = self.node_after(lower, "to ") {
                self.send(here, to, facts);
            }
        } else if lower.starts_with("appendentries: ") {
            let Some((facts, first, entries)) = self.append_entries(text) else { return };
            let Some(from) = self.node_after(text, "LeaderId:") else { return };
            self.known(here.node).sent = Some((from, first, entries));
            self.receive(here, from, facts);
        } else if lower.starts_with("appendentries reply: ") {
            let Some((to, first, entries)) = self.known(here.node).sent.take() else { return };
            let Some(term) = count_after(text, "Term:") else { return };

            let facts = if text.contains("Success:true") {
                self.holds(here, first, &entries);
                MessageFacts::AppendEntriesAccepted { term, match_index: first - 1 + entries.len() as u64 }
            } else {
                MessageFacts::AppendEntriesRefused {
                    term,
                    prev_index: first - 1,
                    conflict_index: self.index_after(text, "ConflictIndex:").unwrap_or(0),
                    conflict_term: count_after(text, "ConflictTerm:").filter(|term| *term > 0),
                }
            };

            let answers = self.answers.get_or_default((here.node, to));
            if answers.len() == ANSWERS_MAX {
                answers.pop_front();
            }
            answers.push_back(facts);
            self.send(here, to, facts);
        } else if lower.starts_with("appendentries reply from ") {
            self.answered(here, lower);
        } else if lower.starts_with("commitchansender entries=") {
            self.applied(here, text);
        }
    }

    /// Returns an AppendEntries message, the index of its first entry, and its entries.
    fn append_entries(&self, text: &str) -> Option<(MessageFacts, u64, Vec<Entry>)> {
        let prev_index = self.index_after(text, "PrevLogIndex:")?;
        let entries = entries_after(text, "Entries:")?;
        let facts = MessageFacts::AppendEntries {
            term: count_after(text, "Term:")?,
            prev_index,
            prev_term: count_after(text, "PrevLogTerm:").unwrap_or(0),
            entries: u32::try_from(entries.len()).ok()?,
            commit: self.index_after(text, "LeaderCommit:").unwrap_or(0),
        };
        Some((facts, prev_index + 1, entries))
    }

    /// Converts a leader's sentence about a response: the oldest one of its term with the same result.
    fn answered(&mut self, here: Origin, lower: &str) {
        let Some(from) = self.node_after(lower, "from ") else { return };
        let term = self.known(here.node).term;
        let says_yes = !lower.contains("!success");
        let Some(answers) = self.answers.get_mut(&(from, here.node)) else { return };
        let is_it = |facts: &MessageFacts| {
            facts.term() == term && matches!(facts, MessageFacts::AppendEntriesAccepted { .. }) == says_yes
        };
        let Some(offset) = answers.iter().position(is_it) else { return };
        let facts = answers.drain(..=offset).next_back();
        if let Some(facts) = facts {
            self.receive(here, from, facts);
        }
    }

    fn applied(&mut self, here: Origin, text: &str) {
        let Some(entries) = entries_after(text, "entries=") else {
            return;
        };
        let Some(last) = self.index_after(text, "savedLastApplied=") else {
            return;
        };
        for (index, Entry { command, term }) in (last + 1..).zip(entries) {
            self.emit(here, What::Apply { index, term, command, state: None, effect: Effect::Carried });
        }
    }

    fn send(&mut self, here: Origin, to: ProcessId, facts: MessageFacts) {
        if to != here.node {
            self.emit(here, What::Send { to, id: None, facts });
        }
    }

    fn receive(&mut self, here: Origin, from: ProcessId, facts: MessageFacts) {
        if from != here.node {
            self.emit(here, What::Receive { from, id: None, facts });
        }
    }
}
