//! Passes each record of a node to the rules that it concerns.

use super::{Arrival, ArrivalKind, NodeStep};
use seaworthy_record::record::{MessageFacts, Note, ProgramNote, Role};
use seaworthy_record::violation::{Facts, LogEnd, Property};
use sim_core::tcp::SegmentKind;
use sim_core::{MessageId, ProcessId};

impl NodeStep<'_> {
    #[inline(always)]
    pub(crate) fn receive(&mut self, id: &MessageId, facts: &MessageFacts) {
        if matches!(facts, MessageFacts::Tcp(kind) if *kind != SegmentKind::Data) {
            return;
        }
        self.confirm_suspicion();
        self.shared.links.deliver(id);

        let from = id.from;
        let term = facts.term();
        let kind = if let MessageFacts::AppendEntries { .. } = facts {
            self.receive_from_leader(from, term);
            self.receive_entries(from, facts);
            ArrivalKind::OfLeader
        } else if let MessageFacts::AppendEntriesAccepted { match_index, .. } = *facts {
            self.receive_response(id, term);
            self.receive_acknowledgement(id, term, match_index);
            ArrivalKind::Other
        } else {
            self.receive_rare(id, facts)
        };

        let now = self.now;
        let real_term = if kind == ArrivalKind::Hypothetical { self.term_of(from).min(term) } else { term };
        let peer = self.peer(from);
        peer.heard = now;
        peer.term = peer.term.max(real_term);
        self.own.heard_term = self.own.heard_term.max(real_term);
        self.hear(from, term, kind);
        self.own.arrival = Some(Arrival { from, at: self.stamp.at, term, kind });
    }

    #[inline(never)]
    fn receive_rare(&mut self, id: &MessageId, facts: &MessageFacts) -> ArrivalKind {
        let from = id.from;
        match *facts {
            MessageFacts::RequestVote { .. } => self.receive_vote_request(from, facts),
            MessageFacts::PreVote { .. } => {
                self.receive_vote_request(from, facts);
                return ArrivalKind::Hypothetical;
            }
            MessageFacts::RequestVoteResponse { term, granted } => {
                self.receive_response(id, term);
                if granted {
                    self.receive_vote(id, term);
                }
            }
            MessageFacts::PreVoteResponse { granted: true, .. } => {
                self.peer(from).has_pre_voted = true;
                return ArrivalKind::Hypothetical;
            }

            MessageFacts::AppendEntriesRefused { term, .. } => self.receive_response(id, term),
            MessageFacts::InstallSnapshot { term, .. } => {
                self.receive_from_leader(from, term);
                self.receive_snapshot(from, facts);
                return ArrivalKind::OfLeader;
            }
            MessageFacts::InstallSnapshotResponse { term, index, installed, .. } => {
                self.receive_response(id, term);
                if installed {
                    self.receive_acknowledgement(id, term, index);
                }
            }
            MessageFacts::TimeoutNow { term } => self.receive_timeout_now(term),
            MessageFacts::Other { .. } | MessageFacts::Tcp(_) => self.receive_undescribed(from),

            MessageFacts::AppendEntries { .. }
            | MessageFacts::AppendEntriesAccepted { .. }
            | MessageFacts::PreVoteResponse { granted: false, .. }
            | MessageFacts::ReadIndex { .. }
            | MessageFacts::ReadIndexResponse { .. }
            | MessageFacts::Forward { .. }
            | MessageFacts::ClientRequest { .. }
            | MessageFacts::ClientReply { .. } => {}
        }
        ArrivalKind::Other
    }

    /// Treats an undescribed message as any message that would allow a step.
    fn receive_undescribed(&mut self, from: ProcessId) {
        let term = self.node.term;
        let peer = self.peer(from);
        peer.granted = term;
        peer.has_pre_voted = true;
        peer.as_follower.acknowledge_all(term);
        peer.as_leader.add_unknown();
        peer.vote_requests.add_unknown();

        self.own.heard_term = self.own.heard_term.max(self.term_of(from));
        self.own.leader_term = self.own.leader_term.max(self.term_of(from));
        self.own.prompt(self.now);
        self.meet_leader();
    }

    #[inline(always)]
    pub(crate) fn send(&mut self, id: &MessageId, facts: &MessageFacts) {
        let to = id.to;
        let now = self.now;
        self.shared.links.send(self.stamp, id);
        self.peer(to).as_follower.send(now);

        if let MessageFacts::AppendEntries { .. } = facts {
            self.send_entries(to, facts);
        } else if let MessageFacts::AppendEntriesAccepted { term, match_index } = *facts {
            self.shared.has_acknowledgements = true;
            self.shared.shows_match_index |= match_index > 0;
            self.restart_timer_for_leader(to, term);
            self.answer_leader(to, term, true);
        } else if !self.send_rare(to, facts) {
            return;
        }

        self.violations.count_check(Property::Conformance);
        if !matches!(facts, MessageFacts::PreVote { .. } | MessageFacts::PreVoteResponse { .. }) {
            self.own.sent_term = self.own.sent_term.max(facts.term());
        }
    }

    /// Returns whether the message is described.
    #[inline(never)]
    fn send_rare(&mut self, to: ProcessId, facts: &MessageFacts) -> bool {
        match *facts {
            MessageFacts::RequestVote { term, last_index, last_term, .. } => {
                self.ask_for_vote(to, term, LogEnd { term: last_term, index: last_index });
            }
            MessageFacts::PreVote { last_index, last_term, .. } => {
                self.ask_for_pre_vote(to, LogEnd { term: last_term, index: last_index });
            }
            MessageFacts::RequestVoteResponse { term, granted } => self.answer_vote(to, term, granted, false),
            MessageFacts::PreVoteResponse { term, granted } => self.answer_vote(to, term, granted, true),

            MessageFacts::AppendEntriesRefused { term, .. } => self.answer_leader(to, term, false),
            MessageFacts::InstallSnapshotResponse { term, .. } => self.answer_leader(to, term, true),
            MessageFacts::TimeoutNow { term } => self.send_timeout_now(to, term),
            MessageFacts::Other { .. } => {
                self.send_undescribed(to);
                // A program that declares elections describes its requests for votes.
                if !self.own.protocol.starts_elections {
                    self.own.timers.break_silence(self.now);
                }
                return false;
            }
            MessageFacts::Tcp(SegmentKind::Connect | SegmentKind::Data) => {
                self.send_undescribed(to);
                self.own.timers.break_silence(self.now);
                return false;
            }
            MessageFacts::Tcp(_) => return false,

            MessageFacts::AppendEntries { .. }
            | MessageFacts::AppendEntriesAccepted { .. }
            | MessageFacts::InstallSnapshot { .. }
            | MessageFacts::ReadIndex { .. }
            | MessageFacts::ReadIndexResponse { .. }
            | MessageFacts::Forward { .. }
            | MessageFacts::ClientRequest { .. }
            | MessageFacts::ClientReply { .. } => {}
        }
        true
    }

    /// Treats an undescribed message as any response that the node owes.
    fn send_undescribed(&mut self, to: ProcessId) {
        self.shared.has_undescribed_messages = true;
        self.peer(to).as_leader.answer.discharge();
        self.own.ballot.forgive();
    }

    #[inline(always)]
    pub(crate) fn note(&mut self, note: &Note) {
        match *note {
            Note::Commit { index } => self.commit(index),
            Note::Append { index, command, .. } if index > self.node.log.last_index() => {
                self.append_command(index, command);
            }
            _ => self.note_rare(note),
        }
    }

    #[inline(never)]
    fn note_rare(&mut self, note: &Note) {
        self.confirm_suspicion();
        self.own.suspicion.take_if(|suspicion| explains(note, &suspicion.facts));

        match *note {
            Note::Role { role, term } => self.take_role(role, term),
            Note::Term { term } => self.take_term(term),
            Note::Vote { candidate, .. } => self.vote(candidate),
            Note::Append { .. } | Note::Truncate { .. } | Note::Installed(_) => self.replace_entries(),
            Note::Members { .. } => {
                self.shared.reconfigured_in = self.stamp.number;
                // A node reports its stored configuration when it starts, and that is no change.
                if self.stamp.at > self.own.started {
                    self.own.prompt(self.now);
                }
                self.begin_anew();
            }

            Note::ReadAsked { read, kind } => self.begin_read(read, kind),
            Note::ReadReady { read, .. } => self.serve_read(read),
            Note::ReadRefused { read } => _ = self.own.reads.take(read),
            Note::Program(ref note) => match **note {
                ProgramNote::Stalled(_) => self.own.clock.stop(self.stamp.at),
                ProgramNote::Continued(_) => self.own.clock.resume(self.stamp.at),
                _ => {}
            },
            _ => {}
        }
    }

    fn take_role(&mut self, role: Role, term: u64) {
        if self.node.role == Role::Leader {
            self.meet_leader();
        }
        match role {
            Role::Follower => self.step_down(term),
            Role::PreCandidate => self.begin_campaign(),
            Role::Candidate => {
                self.check_pre_votes(term);
                self.check_transfer(term);
                self.begin_campaign();
            }
            Role::Leader => self.win(term),
        }
        self.begin_anew();
    }

    /// Starts the deadlines again, after a change of the role or the configuration.
    fn begin_anew(&mut self) {
        self.own.changed = self.now;
        self.own.arrival = None;
        self.own.candidacy.end();
        self.own.leadership.end();
        self.own.uncommitted.clear();
    }

    /// Checks the duties that no message reminds the node of.
    pub(crate) fn audit(&mut self) {
        self.confirm_suspicion();
        if self.may_be_blocked() {
            self.own.changed = self.now;
        }

        if self.node.leads() {
            self.check_quorum();
            self.check_heartbeats();
            self.look_for_due_commit();
        } else {
            self.check_silence();
        }
    }
}

/// Returns whether a report of the same instant makes a step legal.
fn explains(note: &Note, facts: &Facts) -> bool {
    match facts {
        Facts::TermFromPreVote { .. } => matches!(note, Note::Role { role: Role::Candidate, .. }),
        Facts::CandidateStays { .. } => matches!(note, Note::Role { .. } | Note::Term { .. }),
        Facts::NeedlessStepDown { .. } => matches!(note, Note::Members { .. } | Note::Term { .. }),
        _ => matches!(note, Note::Members { .. }),
    }
}
