//! Seaworthy's command line with the `noraft` crate in every node.
//!
//! noraft asks its user to finish each write before the messages that follow it, so the node declares
//! blocking storage.

mod calls;

use noraft::{ClusterConfig, Log, LogEntries, LogEntry, LogPosition, Message::*};
use seaworthy::node::{Convention::*, Difference::*, EntryKind::*, Feature::*, *};
use std::{collections::BTreeMap, sync::Arc};

fn main() -> std::process::ExitCode {
    let declaration = Declaration::new("noraft", "0.7.1")
        .with_features([Snapshots, ConfigurationChanges, JointConsensus, Learners, SetTerm])
        .with_differences([AlwaysNoop, AlwaysJoint, PanicsAfterDataLoss])
        .with_conventions([BlockingStorage, LateAnswers]);
    seaworthy::main([Implementation::new::<Adapter>(declaration, ())])
}

/// noraft leaves commands and snapshots to its user, so they travel next to its messages.
#[derive(Clone, Debug)]
struct Message(noraft::Message, Vec<(LogPosition, EntryKind)>, Option<Arc<Snapshot>>);

struct Adapter {
    start: Start,
    raft: noraft::Node,
    commands: BTreeMap<LogPosition, EntryKind>,
    snapshot: Option<Arc<Snapshot>>,
}

impl Node for Adapter {
    type Message = Message;
    type Settings = ();

    fn start((): &(), start: &Start, host: &mut impl Host<Message>) -> Self {
        let Durable { hard: HardState { term, vote }, snapshot, base, log } = start.durable.clone();
        let covered = snapshot.as_deref().map_or(LogPosition::ZERO, end);
        let mut entries = LogEntries::new(covered);
        let mut commands = BTreeMap::new();
        for Entry { term, kind } in log.into_iter().skip((covered.index.get() - base.0.0) as usize) {
            // In noraft, an entry of its own kind begins each term.
            entries.push(match &kind {
                EntryKind::Change(config) => LogEntry::ClusterConfig(to_config(config)),
                _ if term.0 > entries.last_position().term.get() => LogEntry::Term(term.0.into()),
                _ => LogEntry::Command,
            });
            commands.insert(entries.last_position(), kind);
        }

        let config = to_config(snapshot.as_ref().map_or(&start.configuration, |it| &it.membership));
        let raft =
            noraft::Node::restart(to_id(start.id), term.0.into(), vote.map(to_id), Log::new(config, entries));
        host.set_timer(Timer::Election, start.election_timeout());
        Self { start: start.clone(), raft, commands, snapshot }
    }

    fn handle(&mut self, event: Event<Message>, host: &mut impl Host<Message>) {
        let leader = self.leader();
        let raft = &mut self.raft;
        let mut new = None;
        let leads = raft.role().is_leader();
        let applied = raft.commit_index().get();

        match event {
            Event::Message { message: Message(message, commands, snapshot), .. } => {
                calls::handle_message(raft, &message);
                self.commands.extend(commands);
                let is_current = message.term() == raft.current_term();
                new = snapshot.filter(|new| is_current && new.index.0 > raft.commit_index().get());
            }
            Event::Timer(Timer::Heartbeat) => calls::heartbeat(raft),
            Event::Timer(Timer::Election) | Event::Campaign if !leads => calls::handle_election_timeout(raft),
            Event::Propose(command) => match calls::propose_command(raft) {
                Some(position) => _ = self.commands.insert(position, Command(command)),
                None => host.refuse(Refusal::NotLeader { leader }),
            },
            Event::Change(_) if !leads => host.refuse(Refusal::NotLeader { leader }),
            Event::Change(request) => change(raft, &request).unwrap_or_else(|reason| host.refuse(reason)),
            Event::SnapshotTaken { index, data } => {
                let (last, config) = raft.log().get_position_and_config(index.0.into()).expect("applied");
                let term = Term(last.term.get());
                let membership = from_config(config);
                new = Some(Arc::new(Snapshot { index, term, membership, data }));
            }
            _ => {}
        }

        new = new.filter(|new| raft.handle_snapshot_installed(end(new), to_config(&new.membership)));
        self.snapshot = new.clone().or(self.snapshot.take());
        self.act(applied, new, host);
        calls::check_queries(&self.raft);
    }

    /// noraft stores the leader as its vote, and has no other hint.
    fn leader(&self) -> Option<NodeId> {
        if self.raft.role().is_candidate() { None } else { self.raft.voted_for().map(from_id) }
    }

    fn describe(Message(message, _, snapshot): &Message) -> MessageFacts {
        use MessageFacts::*;
        let term = message.term().get();
        let parts = |at: &LogPosition| (at.index.get(), at.term.get());
        if let Some(Snapshot { index, data, .. }) = snapshot.as_deref() {
            return InstallSnapshot { term, index: index.0, offset: 0, bytes: data.len() as u32, done: true };
        }

        match message {
            RequestVoteCall { last_position: at, .. } => {
                RequestVote { term, last_index: at.index.get(), last_term: at.term.get(), transfer: false }
            }
            RequestVoteReply { vote_granted, .. } => RequestVoteResponse { term, granted: *vote_granted },
            AppendEntriesCall { commit_index, entries, .. } => {
                let (prev_index, prev_term) = parts(&entries.prev_position());
                let commit = commit_index.get();
                AppendEntries { term, prev_index, prev_term, entries: entries.len() as u32, commit }
            }
            // A reply has no verdict. It promises that the sender has stored its log up to there.
            AppendEntriesReply { last_position: at, .. } => {
                AppendEntriesAccepted { term, match_index: parts(at).0 }
            }
        }
    }

    fn set_term(Message(message, ..): &mut Message, new: Term) {
        if let RequestVoteReply { term, .. } | AppendEntriesCall { term, .. } = message {
            *term = new.0.into();
        }
    }
}

impl Adapter {
    /// Carries out noraft's actions, stores a new snapshot, and applies what is committed after `applied`.
    fn act(&mut self, applied: u64, snapshot: Option<Arc<Snapshot>>, host: &mut impl Host<Message>) {
        let actions = calls::take_actions(&mut self.raft);
        let raft = &self.raft;

        let (role, timer, timeout) = match raft.role() {
            noraft::Role::Follower => (Role::Follower, Timer::Election, self.start.election_timeout()),
            noraft::Role::Candidate => (Role::Candidate, Timer::Election, self.start.election_timeout()),
            noraft::Role::Leader => (Role::Leader, Timer::Heartbeat, self.start.heartbeat()),
        };
        let term = Term(raft.current_term().get());
        let vote = raft.voted_for().map(from_id);
        host.report(&Report::Role { role, term });
        if actions.set_election_timeout {
            host.set_timer(timer, timeout);
        }

        if let Some(new) = snapshot.as_ref().filter(|new| new.index.0 > applied) {
            host.install(new);
        }
        let compact = snapshot.as_ref().map_or(LogIndex(0), |new| new.index);
        let hard = (actions.save_current_term || actions.save_voted_for).then_some(HardState { term, vote });
        let log = actions.append_log_entries.map(|new| {
            let first = new.prev_position().index.get() + 1;
            let last = new.last_position().index.get();
            let entries = Entries::from_slice(&Vec::from_iter((first..=last).map(|at| self.entry(at))));
            LogWrite { first: LogIndex(first), entries }
        });
        if hard.is_some() || snapshot.is_some() || log.is_some() {
            host.persist(&Write { hard, snapshot, log, compact });
        }

        for index in applied.max(compact.0) + 1..=raft.commit_index().get() {
            host.apply(LogIndex(index), &self.entry(index));
        }

        let broadcast = raft.peers().filter_map(|to| Some((to, actions.broadcast_message.clone()?)));
        for (to, message) in broadcast.chain(actions.send_messages) {
            let entries = if let AppendEntriesCall { entries, .. } = &message { Some(entries) } else { None };
            let positions = entries.into_iter().flat_map(LogEntries::iter_with_positions);
            let commands = positions.map(|(at, _)| (at, self.entry(at.index.get()).kind)).collect();
            host.send(from_id(to), Message(message, commands, None));
        }

        // A snapshot comes with a heartbeat, so that the follower is in the leader's term first.
        for to in actions.install_snapshots {
            let from = raft.id();
            let term = raft.current_term();
            let at = raft.log().snapshot_position();
            let call = AppendEntriesCall { from, term, commit_index: at.index, entries: LogEntries::new(at) };
            host.send(from_id(to), Message(call, Vec::new(), self.snapshot.clone()));
        }
    }

    fn entry(&self, index: u64) -> Entry {
        let log = self.raft.log().entries();
        let index = index.into();
        let term = log.get_term(index).expect("the entry is in the log");
        let kind = match log.get_entry(index) {
            Some(LogEntry::ClusterConfig(config)) => EntryKind::Change(from_config(&config)),
            _ => self.commands.get(&LogPosition { term, index }).cloned().unwrap_or(Noop),
        };
        Entry { term: Term(term.get()), kind }
    }
}

/// Proposes a change. In noraft, every change of the voters goes through a joint configuration.
fn change(raft: &mut noraft::Node, request: &ChangeRequest) -> Result<(), Refusal> {
    let mut new = to_config(&from_config(raft.config()).changed(request).map_err(Refusal::BadChange)?.left());
    if new.voters != raft.config().voters {
        new.new_voters = std::mem::replace(&mut new.voters, raft.config().voters.clone());
    }
    if raft.propose_config(new).is_invalid() { Err(Refusal::Busy) } else { Ok(()) }
}

/// In a joint configuration, noraft's `voters` are the old ones.
fn to_config(config: &Configuration) -> ClusterConfig {
    let sets = [config.outgoing(), config.voters(), config.learners()];
    let [old, new, non_voters] = sets.map(|ids| ids.iter().copied().map(to_id).collect());
    let (voters, new_voters) = if config.is_joint() { (old, new) } else { (new, old) };
    ClusterConfig { voters, new_voters, non_voters }
}

fn from_config(config: &ClusterConfig) -> Arc<Configuration> {
    let sets = [&config.voters, &config.new_voters, &config.non_voters];
    let [old, new, learners] = sets.map(|ids| Vec::from_iter(ids.iter().copied().map(from_id)));
    let (voters, outgoing) = if config.is_joint_consensus() { (new, old) } else { (old, new) };
    Arc::new(Configuration::new(&voters, &outgoing, &learners, &[], !outgoing.is_empty()).expect("valid"))
}

fn to_id(id: NodeId) -> noraft::NodeId {
    u64::from(id.0).into()
}

fn from_id(id: noraft::NodeId) -> NodeId {
    NodeId(id.get() as u16)
}

fn end(snapshot: &Snapshot) -> LogPosition {
    LogPosition::new(snapshot.term.0.into(), snapshot.index.0.into())
}
