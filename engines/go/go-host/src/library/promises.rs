//! Holds a program to what it declares, also while faults last: a leader without a quorum steps down, a voter
//! without a leader campaigns, heartbeats end with their purpose, and a stop ends all threads.
//!
//! Every limit counts only the time in which the node is not paused, and waits for no stall and no write.

use super::{LibraryProcess, known};
use crate::frames::ToProgram;
use seaworthy_checker::record::{MessageFacts, ProgramNote, Role};
use seaworthy_checker::violation::{BrokenRule, Facts};
use seaworthy_runner::adapter::program::Fx;
use seaworthy_server::Program;
use sim_core::{ProcessId, Span};
use std::collections::{BTreeMap, BTreeSet};

/// The longest election timeouts that a node has to notice a change. A leader that checks its quorum once
/// in each shortest timeout needs up to two of those.
const NOTICE_TIMEOUTS: u64 = 3;

/// The shortest and the longest election timeouts for which a voter may be silent, together. One that looks
/// at its last contact once in each random timeout needs two of those.
const SILENT_SHORTEST: u64 = 3;
const SILENT_LONGEST: u64 = 2;

/// The heartbeats that may still leave after that time. Each may come from a thread that has slept.
const LATE_HEARTBEATS_MAX: u32 = 10;

/// The longest election timeouts that a stop may take.
const STOP_TIMEOUTS: u64 = 10;

/// The calls without a reply that a thread may wait for before it ends.
const LOST_CALLS: u64 = 4;

/// The nodes from which a leader has received a message since it last had a quorum.
#[derive(Clone, Debug)]
struct Contact {
    /// Its term, and the index of its configuration.
    leadership: (u64, u64),
    since: u64,
    senders: BTreeSet<ProcessId>,
}

/// The heartbeats of one term that go to one node without a purpose.
#[derive(Clone, Copy, Debug)]
struct Needless {
    since: u64,
    late: u32,
}

/// What these checks remember.
#[derive(Clone, Debug, Default)]
pub(super) struct Promises {
    /// The nanoseconds that have counted since the start. All other times are readings of it.
    clock: u64,
    contact: Option<Contact>,
    /// Since when a voter has followed without hearing anything, and its requests for votes until then.
    silence: Option<(u64, u64)>,
    /// By receiver and term.
    needless: BTreeMap<(ProcessId, u64), Needless>,
    stopping_since: Option<u64>,
}

impl Promises {
    pub(super) const fn pass(&mut self, nanoseconds: u64) {
        self.clock = self.clock.saturating_add(nanoseconds);
    }

    /// Returns whether a check needs a step of the program, even if that has no timer.
    pub(super) const fn is_waiting(&self) -> bool {
        self.stopping_since.is_some() || self.silence.is_some()
    }

    pub(super) fn hear(&mut self, from: ProcessId) {
        self.silence = None;
        if let Some(contact) = &mut self.contact {
            contact.senders.insert(from);
        }
    }
}

impl LibraryProcess {
    /// Returns whether the program was told to stop.
    pub(super) const fn is_stopping(&self) -> bool {
        self.promises.stopping_since.is_some()
    }

    fn report(&self, facts: Facts, fx: Fx<'_, '_>) {
        self.program.show_threads(fx);
        fx.note(ProgramNote::Broke(BrokenRule::of(facts)).into());
    }

    fn timeouts(&self, count: u64) -> u64 {
        self.config.election_timeout_max().saturating_mul(count)
    }

    fn lost_calls(&self) -> u64 {
        self.config.call_timeout().saturating_mul(LOST_CALLS)
    }

    /// Checks the promises after a step.
    pub(super) fn check_promises(&mut self, fx: Fx<'_, '_>) {
        if fx.has_stopped() {
            return;
        }
        if self.is_stopping() {
            return self.check_stop(fx);
        }

        if self.config.library.shows.status && self.config.checks_quorum() {
            self.check_quorum(fx);
        }
        if self.config.declared().starts_elections() {
            self.check_silence(fx);
        }
    }

    fn check_silence(&mut self, fx: Fx<'_, '_>) {
        let id = fx.id();
        let shortest = self.config.election_timeout_min();
        let limit = shortest.saturating_mul(SILENT_SHORTEST).saturating_add(self.timeouts(SILENT_LONGEST));
        let node = known(fx);
        let Promises { clock, silence, .. } = &mut self.promises;
        // Until a configuration is committed, a Raft may go by the one before it.
        if node.role != Role::Follower || !node.members.is_voter(id) || node.members_index > node.commit {
            *silence = None;
            return;
        }

        match *silence {
            Some((since, campaigns)) if campaigns == self.campaigns && *clock - since > limit => {
                *silence = None;
                self.report(Facts::VoterNeverCampaigns { within: Span::from_nanos(limit) }, fx);
            }
            Some((_, campaigns)) if campaigns == self.campaigns => {}
            _ => *silence = Some((*clock, self.campaigns)),
        }
    }

    fn check_quorum(&mut self, fx: Fx<'_, '_>) {
        let id = fx.id();
        let limit = self.timeouts(NOTICE_TIMEOUTS);
        let node = known(fx);
        let Promises { clock, contact, .. } = &mut self.promises;
        // Until a configuration is committed, a Raft may count the voters of the one before it.
        if !node.leads() || node.members_index > node.commit {
            *contact = None;
            return;
        }

        let leadership = (node.term, node.members_index);
        let lacks_quorum = |contact: &&Contact| {
            contact.leadership == leadership
                && !node.members.is_quorum(|voter| voter == id || contact.senders.contains(&voter))
        };
        let silent_for = contact.as_ref().filter(lacks_quorum).map(|contact| *clock - contact.since);
        if silent_for.is_some_and(|silent_for| silent_for <= limit) {
            return;
        }

        *contact = Some(Contact { leadership, since: *clock, senders: BTreeSet::new() });
        if silent_for.is_some() {
            self.report(
                Facts::LeadsWithoutQuorum { term: leadership.0, within: Span::from_nanos(limit) },
                fx,
            );
        }
    }

    /// Checks a request that the node is about to send.
    pub(super) fn check_heartbeat(&mut self, to: ProcessId, request: MessageFacts, fx: Fx<'_, '_>) {
        let MessageFacts::AppendEntries { term, entries, .. } = request else { return };
        if !self.config.declared().ends_heartbeats() {
            return;
        }

        let node = known(fx);
        let leads = node.leads() && node.term == term;
        // A leader may try for long to tell a node of its removal.
        if leads && entries > 0 {
            return;
        }

        let is_removed = leads && !node.members.contains(to) && node.members_index <= node.commit;
        let limit = self.timeouts(NOTICE_TIMEOUTS).saturating_add(self.lost_calls());
        let Promises { clock, needless, .. } = &mut self.promises;
        if leads && !is_removed {
            needless.remove(&(to, term));
            return;
        }

        let needless = needless.entry((to, term)).or_insert(Needless { since: *clock, late: 0 });
        needless.late += u32::from(*clock - needless.since > limit);
        if needless.late == LATE_HEARTBEATS_MAX + 1 {
            self.report(Facts::NeedlessHeartbeats { term, to, is_removed }, fx);
        }
    }

    /// Lets the program stop. It exits once it has no thread in its own code.
    pub(super) fn stop(&mut self, fx: Fx<'_, '_>) {
        if !self.is_stopping() {
            self.promises.stopping_since = Some(self.promises.clock);
            ToProgram::Stop.write(&mut self.program.frames, []);
            self.run(fx);
        }
    }

    fn check_stop(&mut self, fx: Fx<'_, '_>) {
        let Some(since) = self.promises.stopping_since else { return };
        if self.is_delayed() {
            return;
        }
        let limit = self.timeouts(STOP_TIMEOUTS).saturating_add(self.lost_calls());

        let threads = self.program.threads();
        if let Some(oldest) = threads.iter().find_map(|thread| thread.frames.first()) {
            if self.promises.clock - since <= limit {
                return;
            }
            let function = oldest.function.clone();
            self.report(Facts::ThreadOutlivesStop { function, within: Span::from_nanos(limit) }, fx);
        } else {
            fx.note(ProgramNote::Exited("all its goroutines have stopped".into()).into());
        }

        fx.keep_machine_running();
        fx.stop();
    }
}
