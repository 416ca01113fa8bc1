//! The protocol: its messages and notes, the coordinator and the participants.

use sim_core::{
    Digest, DiskView, Effects, Encode, FileId, Label, Process, ProcessId, Span, TimerId, WriteId,
};
use std::collections::{BTreeMap, BTreeSet};

pub(crate) const COORDINATOR: ProcessId = ProcessId(0);
pub(crate) const PARTICIPANTS: u16 = 3;
pub(crate) const TRANSACTIONS: u64 = 30;

/// The only timer of a process: repeats unanswered messages.
pub(crate) const RETRY: TimerId = TimerId(0);
/// The only file of a process: a log of records with [`RECORD`] bytes each. The last record of a transaction
/// is the valid one.
pub(crate) const LOG: FileId = FileId(0);
/// The size of a record: eight bytes for the transaction, little-endian, and one for its state.
pub(crate) const RECORD: usize = 9;
/// How often the coordinator asks for votes before it aborts.
pub(crate) const ATTEMPTS_MAX: u32 = 6;
/// The purpose of a random draw: a participant refuses one transaction in 16.
pub(crate) const REFUSAL: u32 = 0;
pub(crate) const REFUSAL_ONE_IN: u64 = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Transaction(pub(crate) u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Commit,
    Abort,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Message {
    pub(crate) transaction: Transaction,
    pub(crate) body: Body,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Body {
    Prepare,
    Vote { yes: bool },
    Decision(Outcome),
    Inquiry,
}

impl Body {
    /// Returns the index into [`Node::KINDS`].
    pub(crate) fn kind(self) -> u8 {
        match self {
            Self::Prepare => 0,
            Self::Vote { .. } => 1,
            Self::Decision(_) => 2,
            Self::Inquiry => 3,
        }
    }
}

impl Encode for Message {
    fn encode(&self, digest: &mut Digest) {
        let detail = match self.body {
            Body::Prepare | Body::Inquiry => 0,
            Body::Vote { yes } => u64::from(yes),
            Body::Decision(outcome) => outcome as u64,
        };
        digest.pair(u64::from(self.body.kind()) | detail << 8, self.transaction.0);
    }
}

/// The state of a transaction on a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    /// A participant has voted yes and will follow the coordinator's decision.
    Prepared,
    /// The process has decided or has followed the decision. This state is final.
    Ended(Outcome),
}

impl State {
    /// Never returns 0, because a file has zeros where a record is missing.
    fn to_byte(self) -> u8 {
        match self {
            Self::Prepared => 1,
            Self::Ended(Outcome::Commit) => 2,
            Self::Ended(Outcome::Abort) => 3,
        }
    }

    fn from_byte(byte: u8) -> Option<Self> {
        match byte {
            1 => Some(Self::Prepared),
            2 => Some(Self::Ended(Outcome::Commit)),
            3 => Some(Self::Ended(Outcome::Abort)),
            _ => None,
        }
    }
}

/// What a process reports to the oracle.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Note {
    pub(crate) transaction: Transaction,
    pub(crate) state: State,
}

impl Encode for Note {
    fn encode(&self, digest: &mut Digest) {
        let state = match self.state {
            State::Prepared => 0,
            State::Ended(outcome) => 1 + outcome as u64,
        };
        digest.pair(state, self.transaction.0);
    }
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Config {
    /// The bug: the coordinator announces a commit before it is durable.
    pub(crate) announces_early: bool,
}

/// A coordinator or a participant. The coordinator logs only commits, and participants have no ballots.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    pub(crate) config: Config,
    pub(crate) log: BTreeMap<Transaction, Entry>,
    /// Votes in progress. They are only in memory, so a crash aborts them.
    pub(crate) ballots: BTreeMap<Transaction, Ballot>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Entry {
    pub(crate) state: State,
    /// The write that makes the state durable, if it is not durable yet. Until then, no other process may
    /// learn of the state.
    pub(crate) pending: Option<WriteId>,
}

#[derive(Clone, Debug)]
pub(crate) struct Ballot {
    pub(crate) attempts: u32,
    pub(crate) yes: BTreeSet<ProcessId>,
}

/// # The coordinator
impl Node {
    pub(crate) fn on_vote(
        &mut self,
        from: ProcessId,
        transaction: Transaction,
        yes: bool,
        fx: &mut Effects<'_, Self>,
    ) {
        let Some(ballot) = self.ballots.get_mut(&transaction) else {
            // The vote is too late to count, but the participant needs an answer.
            return self.on_inquiry(from, transaction, fx);
        };
        if !yes {
            self.ballots.remove(&transaction);
            return Self::announce(transaction, Outcome::Abort, fx);
        }

        ballot.yes.insert(from);
        if ballot.yes.len() == usize::from(PARTICIPANTS) {
            self.ballots.remove(&transaction);
            self.write(transaction, State::Ended(Outcome::Commit), fx);
            if self.config.announces_early {
                Self::announce(transaction, Outcome::Commit, fx);
            }
        }
    }

    pub(crate) fn on_inquiry(&self, from: ProcessId, transaction: Transaction, fx: &mut Effects<'_, Self>) {
        let outcome = match self.log.get(&transaction) {
            Some(Entry { pending: Some(_), .. }) => return,
            Some(Entry { pending: None, .. }) => Outcome::Commit,
            None if self.ballots.contains_key(&transaction) => return,
            None => Outcome::Abort,
        };
        fx.send(from, Message { transaction, body: Body::Decision(outcome) });
    }

    pub(crate) fn announce(transaction: Transaction, outcome: Outcome, fx: &mut Effects<'_, Self>) {
        fx.note(Note { transaction, state: State::Ended(outcome) });
        fx.broadcast(&Message { transaction, body: Body::Decision(outcome) });
    }

    pub(crate) fn repeat_prepares(&mut self, fx: &mut Effects<'_, Self>) {
        for (transaction, mut ballot) in core::mem::take(&mut self.ballots) {
            if ballot.attempts == ATTEMPTS_MAX {
                Self::announce(transaction, Outcome::Abort, fx);
                continue;
            }
            ballot.attempts += 1;
            for process in (1..=PARTICIPANTS).map(ProcessId).filter(|process| !ballot.yes.contains(process)) {
                fx.send(process, Message { transaction, body: Body::Prepare });
            }
            self.ballots.insert(transaction, ballot);
        }
    }
}

/// # The participants
impl Node {
    pub(crate) fn on_prepare(&mut self, transaction: Transaction, fx: &mut Effects<'_, Self>) {
        match self.log.get(&transaction) {
            None => {
                let refuses = fx.draw(REFUSAL, transaction.0, REFUSAL_ONE_IN) == 0;
                let state = if refuses { State::Ended(Outcome::Abort) } else { State::Prepared };
                self.write(transaction, state, fx);
            }
            Some(Entry { pending: Some(_), .. }) => {} // It votes once the state is durable.
            Some(Entry { pending: None, state }) => Self::vote(transaction, *state, fx),
        }
    }

    pub(crate) fn on_decision(
        &mut self,
        transaction: Transaction,
        outcome: Outcome,
        fx: &mut Effects<'_, Self>,
    ) {
        match self.log.get(&transaction).map(|entry| entry.state) {
            Some(State::Ended(_)) => return,
            Some(State::Prepared) => {}
            None => assert!(outcome == Outcome::Abort, "a commit needs a vote"),
        }
        self.write(transaction, State::Ended(outcome), fx);
    }

    pub(crate) fn vote(transaction: Transaction, state: State, fx: &mut Effects<'_, Self>) {
        let yes = state != State::Ended(Outcome::Abort);
        fx.send(COORDINATOR, Message { transaction, body: Body::Vote { yes } });
    }

    pub(crate) fn inquire(&self, fx: &mut Effects<'_, Self>) {
        for (transaction, entry) in &self.log {
            if entry.state == State::Prepared && entry.pending.is_none() {
                fx.send(COORDINATOR, Message { transaction: *transaction, body: Body::Inquiry });
            }
        }
    }
}

/// # Both
impl Node {
    pub(crate) fn write(&mut self, transaction: Transaction, state: State, fx: &mut Effects<'_, Self>) {
        let mut record = [0; RECORD];
        record[..8].copy_from_slice(&transaction.0.to_le_bytes());
        record[8] = state.to_byte();
        if fx.append(LOG, &record).is_err() {
            return fx.stop(); // Without a log it can give no further guarantees.
        }
        let pending = Some(fx.sync(transaction.0));
        self.log.insert(transaction, Entry { state, pending });
    }

    /// Reads the log. An incomplete record at its end was never durable.
    pub(crate) fn recover(log: &[[u8; RECORD]]) -> BTreeMap<Transaction, Entry> {
        let entry = |[transaction @ .., state]: &[u8; RECORD]| {
            let state = State::from_byte(*state)?;
            Some((Transaction(u64::from_le_bytes(*transaction)), Entry { state, pending: None }))
        };
        log.iter().filter_map(entry).collect()
    }
}

impl Process for Node {
    type Config = Config;
    type Message = Message;
    type Facts = Message;
    type Note = Note;
    type Request = Transaction;
    const TIMERS: &'static [&'static str] = &["retry"];
    const FILES: &'static [&'static str] = &["log"];
    const KINDS: &'static [&'static str] = &["Prepare", "Vote", "Decision", "Inquiry"];

    fn label(message: &Message) -> Label {
        // Messages are numbered within their transaction, so other transactions do not affect their latency
        // and loss.
        Label { kind: message.body.kind(), epoch: message.transaction.0, bytes: 16 }
    }

    fn facts(message: &Message) -> Message {
        *message
    }

    fn boot(
        _: ProcessId,
        life: u32,
        config: &Config,
        disk: &DiskView<'_>,
        fx: &mut Effects<'_, Self>,
    ) -> Self {
        fx.set_random_timer(RETRY, Span::from_millis(40), Span::from_millis(60), u64::from(life));

        let (log, torn) = disk.read(LOG).as_chunks();
        // Remove an incomplete record, so that new records start at the right position.
        if !torn.is_empty() && fx.replace(LOG, log.as_flattened()).is_err() {
            fx.stop();
        }

        let log = Self::recover(log);
        // Records can survive a crash although they were not durable. Now they are, so they count.
        for (transaction, entry) in &log {
            fx.note(Note { transaction: *transaction, state: entry.state });
        }
        Self { config: *config, log, ballots: BTreeMap::new() }
    }

    fn on_message(&mut self, from: ProcessId, message: Message, fx: &mut Effects<'_, Self>) {
        let Message { transaction, body } = message;
        match body {
            Body::Prepare => self.on_prepare(transaction, fx),
            Body::Vote { yes } => self.on_vote(from, transaction, yes, fx),
            Body::Decision(outcome) => self.on_decision(transaction, outcome, fx),
            Body::Inquiry => self.on_inquiry(from, transaction, fx),
        }
    }

    fn on_timer(&mut self, _: TimerId, fx: &mut Effects<'_, Self>) {
        fx.rearm_timer(RETRY);
        self.repeat_prepares(fx);
        self.inquire(fx);
    }

    fn on_durable(&mut self, write: WriteId, fx: &mut Effects<'_, Self>) {
        let Some((transaction, entry)) = self.log.iter_mut().find(|(_, entry)| entry.pending == Some(write))
        else {
            return; // The decision has replaced the vote before it was durable.
        };
        entry.pending = None;
        let transaction = *transaction;
        let state = entry.state;
        if fx.id() != COORDINATOR {
            fx.note(Note { transaction, state });
            Self::vote(transaction, state, fx);
        } else if !self.config.announces_early {
            Self::announce(transaction, Outcome::Commit, fx);
        }
    }

    /// Starts a transaction.
    fn on_request(&mut self, transaction: Transaction, fx: &mut Effects<'_, Self>) {
        self.ballots.insert(transaction, Ballot { attempts: 1, yes: BTreeSet::new() });
        fx.broadcast(&Message { transaction, body: Body::Prepare });
    }
}
