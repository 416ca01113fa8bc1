//! Connects a Raft library on tokio to Seaworthy. Replace the module `raft` by your library, and change the
//! calls here to match.
//!
//! Run `cargo run --release -- check-node` after each change. See `seaworthy manual your-raft`.

use super::raft::{self, Config, Id, Options, Raft, Reply, Request};
use seaworthy::node::{
    Declaration, Difference, Entry, EntryKind, Feature, Implementation, LogIndex, MessageFacts, NodeId,
    Payload, Refusal, Role, Term,
};
use seaworthy_tokio::{Adapter, Server, Status, reply_facts};

/// Returns the node, with what it declares about itself.
pub(crate) fn implementation(name: &str, version: &str, options: Options) -> Implementation {
    let declaration = Declaration::new(name, version)
        // Add one feature at a time, such as `PreVote` or `Snapshots`.
        .with_features([Feature::SetTerm])
        // `check-node` prints the differences of your library.
        .with_differences([Difference::AlwaysNoop]);
    seaworthy_tokio::implementation::<MyRaft>(declaration, options)
}

/// One node, from its start to its crash.
struct MyRaft(Raft);

impl Adapter for MyRaft {
    type Request = Request;
    type Reply = Reply;
    type Settings = Options;

    async fn start(options: &Options, server: Server<Self>) -> Self {
        let config = Config {
            id: server.id().0,
            voters: server.configuration().voters().iter().map(|voter| voter.0).collect(),
            heartbeat: server.heartbeat(),
            election_timeout: server.election_timeout(),
            random: seaworthy_tokio::random,
            options: *options,
        };
        Self(Raft::spawn(config, Simulated(server)))
    }

    async fn serve(&self, from: NodeId, request: Request) -> Option<Reply> {
        self.0.receive(from.0, request).await
    }

    async fn propose(&self, command: Payload) -> Result<(), Refusal> {
        match self.0.write(command.as_slice().to_vec()).await {
            Err(raft::WriteError::NotLeader(leader)) => {
                Err(Refusal::NotLeader { leader: leader.map(NodeId) })
            }
            // The next leader may still commit the command, so this is no refusal.
            Err(raft::WriteError::Deposed) | Ok(()) => Ok(()),
        }
    }

    fn status(&self) -> Option<Status> {
        let raft::Metrics { role, term, leader } = self.0.metrics();
        let role = match role {
            raft::Role::Follower => Role::Follower,
            raft::Role::Candidate => Role::Candidate,
            raft::Role::Leader => Role::Leader,
        };
        Some(Status { role, term: Term(term), leader: leader.map(NodeId), applied: None })
    }

    fn describe(request: &Request) -> MessageFacts {
        match *request {
            Request::Vote { term, last_index, last_term } => {
                MessageFacts::RequestVote { term, last_index, last_term, transfer: false }
            }
            Request::Append { term, prev_index, prev_term, ref entries, commit } => {
                let entries = entries.len().try_into().unwrap_or(u32::MAX);
                MessageFacts::AppendEntries { term, prev_index, prev_term, entries, commit }
            }
        }
    }

    fn describe_reply(request: MessageFacts, reply: &Reply) -> MessageFacts {
        reply_facts(request, reply.term, reply.is_success)
    }

    fn set_term(request: &mut Request, new: Term) {
        let (Request::Vote { term, .. } | Request::Append { term, .. }) = request;
        *term = new.0;
    }

    fn set_reply_term(reply: &mut Reply, term: Term) {
        reply.term = term.0;
    }
}

/// The library's transport, storage and state machine.
struct Simulated(Server<MyRaft>);

impl raft::Transport for Simulated {
    async fn call(&self, to: Id, request: Request) -> Option<Reply> {
        self.0.call(NodeId(to), request).await.ok()
    }
}

impl raft::Storage for Simulated {
    async fn load(&self) -> (u64, Option<Id>, Vec<raft::Entry>) {
        let hard = self.0.hard_state();
        let log = self.0.entries(..).iter().map(|(_, entry)| decode(entry)).collect();
        (hard.term.0, hard.vote.map(|vote| vote.0), log)
    }

    async fn save_vote(&self, term: u64, vote: Option<Id>) {
        self.0.save_vote(Term(term), vote.map(NodeId)).await;
    }

    async fn replace_log(&self, first: u64, entries: &[raft::Entry]) {
        self.0.replace_log(LogIndex(first), entries.iter().map(encode)).await;
    }
}

impl raft::StateMachine for Simulated {
    fn apply(&self, index: u64, entry: &raft::Entry) {
        self.0.apply(LogIndex(index), encode(entry));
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
