//! Connects a Raft library to Seaworthy. Replace the module `raft` by your library, and change the calls here
//! to match.
//!
//! Run `cargo run --release -- check-node` after each change. See `seaworthy manual your-raft`.

use super::raft::{self, Body, Config, Message, Options, Output, Raft};
use seaworthy::node::{
    Convention, Declaration, Difference, Entry, EntryKind, Event, Feature, HardState, Host, Implementation,
    LogIndex, LogWrite, MessageFacts, Node, NodeId, Payload, Refusal, Report, Role, Start, Term, Write,
};

/// Returns the node, with what it declares about itself.
pub(crate) fn implementation(name: &str, version: &str, options: Options) -> Implementation {
    let declaration = Declaration::new(name, version)
        // `check-node` prints the differences of your library.
        .with_differences(Vec::<Difference>::new())
        // Add one feature at a time, such as `PreVote` or `Snapshots`.
        .with_features([Feature::SetTerm])
        // The library takes a write to be durable when it goes on, and counts ticks instead of setting
        // timers. The other conventions are `IdsFromOne`, `FoundingEntry`, `OrderedTransport` and
        // `LateAnswers`.
        .with_conventions([Convention::BlockingStorage, Convention::Ticks]);
    Implementation::new::<Adapter>(declaration, options)
}

/// One node, from its start to its crash.
struct Adapter(Raft);

impl Node for Adapter {
    type Message = Message;
    type Settings = Options;

    fn start(options: &Options, start: &Start, _: &mut impl Host<Message>) -> Self {
        // If your library draws random numbers, seed it with `start.seed`.
        let config = Config {
            id: start.id.0,
            voters: start.configuration.voters().iter().map(|voter| voter.0).collect(),
            election_ticks: start.ticks().election,
            heartbeat_ticks: start.ticks().heartbeat,
            options: *options,
        };
        let HardState { term, vote } = start.durable.hard;
        let log = start.durable.log.iter().map(decode).collect();
        Self(Raft::new(config, term.0, vote.map(|vote| vote.0), log))
    }

    fn handle(&mut self, event: Event<Message>, host: &mut impl Host<Message>) {
        match event {
            Event::Tick => self.0.tick(),
            Event::Message { from, message } => self.0.receive(from.0, message),
            Event::Propose(command) => match self.0.propose(command.as_slice().to_vec()) {
                Some((index, term)) => host.accept(LogIndex(index as u64), Term(term)),
                None => host.refuse(Refusal::NotLeader { leader: self.leader() }),
            },
            _ => {}
        }
        for output in self.0.take_outputs() {
            perform(output, host);
        }
    }

    fn leader(&self) -> Option<NodeId> {
        self.0.leader().map(NodeId)
    }

    fn describe(&Message { term, ref body }: &Message) -> MessageFacts {
        match *body {
            Body::RequestVote { last_term, last_index } => {
                MessageFacts::RequestVote { term, last_index: last_index as u64, last_term, transfer: false }
            }
            Body::Vote { granted } => MessageFacts::RequestVoteResponse { term, granted },
            Body::Append { prev_index, prev_term, ref entries, commit } => MessageFacts::AppendEntries {
                term,
                prev_index: prev_index as u64,
                prev_term,
                entries: entries.len().try_into().unwrap_or(u32::MAX),
                commit: commit as u64,
            },
            Body::Accepted { match_index } => {
                MessageFacts::AppendEntriesAccepted { term, match_index: match_index as u64 }
            }
            Body::Refused { prev_index, retry_after } => MessageFacts::AppendEntriesRefused {
                term,
                prev_index: prev_index as u64,
                conflict_index: retry_after as u64 + 1,
                conflict_term: None,
            },
        }
    }

    fn set_term(message: &mut Message, term: Term) {
        message.term = term.0;
    }
}

/// Does what the library asks of its server.
fn perform(output: Output, host: &mut impl Host<Message>) {
    match output {
        Output::Send { to, message } => host.send(NodeId(to), message),
        Output::SaveVote { term, vote } => {
            let hard = HardState { term: Term(term), vote: vote.map(NodeId) };
            host.persist(&Write { hard: Some(hard), ..Write::default() });
        }
        Output::SaveLog { first, entries } => {
            let entries: Vec<Entry> = entries.iter().map(encode).collect();
            let log = LogWrite { first: LogIndex(first as u64), entries: entries.into() };
            host.persist(&Write { log: Some(log), ..Write::default() });
        }

        Output::Role { role, term } => {
            let role = match role {
                raft::Role::Follower => Role::Follower,
                raft::Role::Candidate => Role::Candidate,
                raft::Role::Leader => Role::Leader,
            };
            host.report(&Report::Role { role, term: Term(term) });
        }
        Output::Apply { index, entry } => host.apply(LogIndex(index as u64), &encode(&entry)),
    }
}

fn encode(entry: &raft::Entry) -> Entry {
    let kind =
        entry.command.as_ref().map_or(EntryKind::Noop, |bytes| EntryKind::Command(Payload::new(bytes)));
    Entry { term: Term(entry.term), kind }
}

fn decode(entry: &Entry) -> raft::Entry {
    let command = matches!(entry.kind, EntryKind::Command(_)).then(|| entry.payload().to_vec());
    raft::Entry { term: entry.term.0, command }
}
