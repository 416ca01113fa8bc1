//! The template's Raft behind adapters that show less of it, or that use tokio in other ways.

use crate::raft::{self, Config, Id, Options, Raft, Reply, Request};
use seaworthy::node::{
    Convention, Declaration, Difference, Entry, EntryKind, Implementation, LogIndex, MessageFacts, NodeId,
    Payload, Refusal, Role, Term,
};
use seaworthy_tokio::{Adapter, Server, Status, Written, reply_by_names, request_by_names};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;

/// How an adapter differs from the template's.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Trait {
    NoStatus,
    /// Its status has only the role.
    NoTerm,
    /// Its state machine sees only commands, and it shows no applied index.
    OnlyCommands,
    /// It sleeps for a millisecond before each write.
    GroupCommit,
    /// It writes in a closure of `spawn_blocking`.
    Closure,
    /// A bug: it does not wait for the closure that writes its vote.
    UnawaitedClosure,
    /// Its closure waits for a task, which the simulator cannot run.
    WaitingClosure,
    /// A bug: it unwraps the result of an aborted task in term 2.
    JoinError,
}

/// Returns a node for each shape.
pub(crate) fn implementations() -> Vec<Implementation> {
    use Trait::*;
    vec![
        node::<true>("by-names", &[]),
        node::<true>("no-status", &[NoStatus]),
        node::<true>("no-term", &[NoTerm]),
        node::<true>("only-commands", &[OnlyCommands]),
        node::<true>("no-status-only-commands", &[NoStatus, OnlyCommands]),
        node::<false>("undescribed", &[]),
        node::<false>("shows-nothing", &[NoStatus, OnlyCommands]),
        node::<true>("group-commit", &[GroupCommit]),
        node::<true>("closure", &[Closure]),
        node::<true>("unawaited-closure", &[Closure, UnawaitedClosure]),
        node::<true>("waiting-closure", &[Closure, WaitingClosure]),
        node::<true>("join-error", &[JoinError]),
    ]
}

fn node<const DESCRIBES: bool>(name: &str, traits: &'static [Trait]) -> Implementation {
    let blocking = traits.contains(&Trait::Closure).then_some(Convention::BlockingStorage);
    let declaration =
        Declaration::new(name, "1").with_differences([Difference::AlwaysNoop]).with_conventions(blocking);
    seaworthy_tokio::implementation::<Shaped<DESCRIBES>>(declaration, traits)
}

struct Shaped<const DESCRIBES: bool> {
    raft: Raft,
    traits: &'static [Trait],
}

impl<const DESCRIBES: bool> Adapter for Shaped<DESCRIBES> {
    type Request = Request;
    type Reply = Reply;
    type Settings = &'static [Trait];

    async fn start(traits: &&'static [Trait], server: Server<Self>) -> Self {
        let config = Config {
            id: server.id().0,
            voters: server.configuration().voters().iter().map(|voter| voter.0).collect(),
            heartbeat: server.heartbeat(),
            election_timeout: server.election_timeout(),
            random: seaworthy_tokio::random,
            options: Options::default(),
        };
        Self { raft: Raft::spawn(config, Simulated { server, traits }), traits }
    }

    async fn serve(&self, from: NodeId, request: Request) -> Option<Reply> {
        self.raft.receive(from.0, request).await
    }

    async fn propose(&self, command: Payload) -> Result<(), Refusal> {
        match self.raft.write(command.as_slice().to_vec()).await {
            Err(raft::WriteError::NotLeader(leader)) => {
                Err(Refusal::NotLeader { leader: leader.map(NodeId) })
            }
            _ => Ok(()),
        }
    }

    fn status(&self) -> Option<Status> {
        let metrics = self.raft.metrics();
        let role = match metrics.role {
            raft::Role::Follower => Role::Follower,
            raft::Role::Candidate => Role::Candidate,
            raft::Role::Leader => Role::Leader,
        };
        let only_role = Status { role, ..Status::UNKNOWN };
        match self.traits.first() {
            Some(Trait::NoStatus) => None,
            Some(Trait::NoTerm) => Some(only_role),
            _ => Some(Status { term: Term(metrics.term), leader: metrics.leader.map(NodeId), ..only_role }),
        }
    }

    fn describe(request: &Request) -> MessageFacts {
        if DESCRIBES { request_by_names(request) } else { MessageFacts::other("Request", 0) }
    }

    fn describe_reply(request: MessageFacts, reply: &Reply) -> MessageFacts {
        reply_by_names(request, reply)
    }
}

struct Simulated<const DESCRIBES: bool> {
    server: Server<Shaped<DESCRIBES>>,
    traits: &'static [Trait],
}

impl<const DESCRIBES: bool> Simulated<DESCRIBES> {
    /// Makes a write. `vote` is its term, if it writes a vote.
    async fn write(
        &self,
        vote: Option<u64>,
        begin: impl FnOnce(&Server<Shaped<DESCRIBES>>) -> Written + Send + 'static,
    ) {
        let server = self.server.clone();
        match (self.traits.last(), vote) {
            (Some(Trait::UnawaitedClosure), Some(_)) => drop(spawn_blocking(move || drop(begin(&server)))),
            (Some(Trait::Closure | Trait::UnawaitedClosure), _) => {
                spawn_blocking(move || drop(begin(&server))).await.expect("the write does not panic");
            }
            (Some(Trait::WaitingClosure), Some(2)) => {
                let (sender, mut progress) = mpsc::channel(1);
                spawn_blocking(move || (sender.blocking_send(()), sender.blocking_send(())));
                while progress.recv().await.is_some() {}
            }
            (Some(Trait::JoinError), Some(2)) => {
                let task = tokio::spawn(std::future::pending::<()>());
                task.abort();
                task.await.expect("the task ends");
            }
            (Some(Trait::GroupCommit), _) => {
                tokio::time::sleep(Duration::from_millis(1)).await;
                begin(&server).await;
            }
            _ => begin(&server).await,
        }
    }
}

impl<const DESCRIBES: bool> raft::Transport for Simulated<DESCRIBES> {
    async fn call(&self, to: Id, request: Request) -> Option<Reply> {
        self.server.call(NodeId(to), request).await.ok()
    }
}

impl<const DESCRIBES: bool> raft::Storage for Simulated<DESCRIBES> {
    async fn load(&self) -> (u64, Option<Id>, Vec<raft::Entry>) {
        let decode = |(_, entry): (LogIndex, Entry)| raft::Entry {
            term: entry.term.0,
            command: matches!(entry.kind, EntryKind::Command(_)).then(|| entry.payload().to_vec()),
        };
        let hard = self.server.hard_state();
        (hard.term.0, hard.vote.map(|vote| vote.0), self.server.entries(..).into_iter().map(decode).collect())
    }

    async fn save_vote(&self, term: u64, vote: Option<Id>) {
        self.write(Some(term), move |server| server.save_vote(Term(term), vote.map(NodeId))).await;
    }

    async fn replace_log(&self, first: u64, entries: &[raft::Entry]) {
        let entries = Vec::from_iter(entries.iter().map(encode));
        self.write(None, move |server| server.replace_log(LogIndex(first), entries)).await;
    }
}

impl<const DESCRIBES: bool> raft::StateMachine for Simulated<DESCRIBES> {
    fn apply(&self, index: u64, entry: &raft::Entry) {
        if !self.traits.contains(&Trait::OnlyCommands) {
            self.server.apply(LogIndex(index), encode(entry));
        } else if let Some(command) = &entry.command {
            self.server.apply_command(self.server.next_command(), command);
        }
    }
}

fn encode(entry: &raft::Entry) -> Entry {
    let kind =
        entry.command.as_ref().map_or(EntryKind::Noop, |bytes| EntryKind::Command(Payload::new(bytes)));
    Entry { term: Term(entry.term), kind }
}
