//! The built-in node behind an adapter with its own messages, and with one quirk in what it does or reports.

use super::on;
use core::cell::Cell;
use core::fmt;
use seaworthy::Scenario;
use seaworthy_node::{
    Action, Actions, Builtin, BuiltinSettings, Configuration, Declaration, EntryKind, Event, Feature, Host,
    Implementation, LogIndex, MessageFacts, Node, NodeId, Payload, ReadId, Report, Role, Start, Term,
    register,
};
use std::sync::Arc;

/// What each message of Raft ends with.
pub(super) const HOSTILE: &str = "</script><b>\u{1b}[2J\nFORGED";

thread_local! {
    /// How many messages this thread has formatted.
    pub(super) static FORMATTED: Cell<u64> = const { Cell::new(0) };
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Quirk {
    None,
    /// Reports no commit index.
    HidesCommits,
    /// Reports no configuration.
    HidesConfigurations,
    /// As a follower, reports a configuration only with the third message after it.
    ReportsLate,
    /// As a follower, reports no configuration that has the voters of the one before.
    IgnoresLearners,
    /// As a follower, reports no new configuration.
    IgnoresChanges,
    /// Never returns to an earlier configuration.
    KeepsTruncated,
    /// Node 2 takes an empty entry for an empty command.
    EmptyCommands,
    /// Confirms reads with its own probes, whose numbers begin again after a restart.
    Probes,
}

#[derive(Clone)]
pub(super) enum Message {
    Raft(<Builtin as Node>::Message),
    Probe { term: Term, sequence: u64 },
    ProbeReply { sequence: u64 },
}

impl fmt::Debug for Message {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        FORMATTED.set(FORMATTED.get() + 1);
        match self {
            Self::Raft(message) => write!(formatter, "Own({message:?}) {HOSTILE}"),
            Self::Probe { sequence, .. } => write!(formatter, "Probe {{ sequence: {sequence} }}"),
            Self::ProbeReply { sequence } => write!(formatter, "ProbeReply {{ sequence: {sequence} }}"),
        }
    }
}

struct Wrapped {
    inner: Builtin,
    quirk: Quirk,
    id: NodeId,
    term: Term,
    is_follower: bool,
    commit: LogIndex,
    /// The configuration that it has reported last, and the one that it uses.
    reported: Option<(LogIndex, Arc<Configuration>)>,
    used: Option<(LogIndex, Arc<Configuration>)>,
    /// The messages since it changed its configuration.
    age: u32,
    /// Its reads since it started. Each has its index, until it is served.
    reads: Vec<Option<(ReadId, LogIndex)>>,
}

impl Wrapped {
    fn perform(&mut self, actions: Actions<<Builtin as Node>::Message>, host: &mut impl Host<Message>) {
        for mut action in actions.list {
            match &mut action {
                Action::Report(Report::Term(term)) => self.term = *term,
                Action::Report(Report::Role { role, .. }) => {
                    self.is_follower = *role == Role::Follower;
                    self.report_configuration(host);
                }
                Action::Report(Report::Committed(index)) => {
                    self.commit = *index;
                    if self.quirk == Quirk::HidesCommits {
                        continue;
                    }
                }

                Action::Report(Report::Membership { index, membership }) => {
                    self.used = Some((*index, Arc::clone(membership)));
                    self.age = 0;
                    self.report_configuration(host);
                    continue;
                }
                Action::Report(Report::Appended { entries, .. })
                    if self.quirk == Quirk::EmptyCommands && self.id == NodeId(2) =>
                {
                    let mut changed = entries.as_slice().to_vec();
                    for entry in changed.iter_mut().filter(|entry| entry.kind == EntryKind::Noop) {
                        entry.kind = EntryKind::Command(Payload::new(&[]));
                    }
                    *entries = changed.into();
                }
                _ => {}
            }
            forward(action, host);
        }
    }

    fn report_configuration(&mut self, host: &mut impl Host<Message>) {
        let Some((index, membership)) = self.used.clone() else { return };
        let is_hidden = match (self.quirk, &self.reported) {
            (Quirk::HidesConfigurations, _) => true,
            (Quirk::KeepsTruncated, Some((reported, _))) => index < *reported,
            (_, None) => false,
            _ if !self.is_follower => false,
            (Quirk::ReportsLate, _) => self.age < 3,
            (Quirk::IgnoresLearners, Some((_, reported))) => reported.voters() == membership.voters(),
            (quirk, _) => quirk == Quirk::IgnoresChanges,
        };
        if !is_hidden && self.reported != self.used {
            self.reported.clone_from(&self.used);
            host.report(&Report::Membership { index, membership });
        }
    }
}

/// Performs an action of the built-in node.
fn forward(action: Action<<Builtin as Node>::Message>, host: &mut impl Host<Message>) {
    match action {
        Action::Send(to, message) => host.send(to, Message::Raft(message)),
        Action::Persist(write) => Action::<Message>::Persist(write).perform(host),
        Action::SetMetadata(bytes) => host.set_metadata(bytes.as_slice()),
        Action::SetEntryFields(index, bytes) => host.set_entry_fields(index, bytes.as_slice()),
        Action::SetTimer(timer, range) => host.set_timer(timer, range),
        Action::RearmTimer(timer) => host.rearm_timer(timer),
        Action::CancelTimer(timer) => host.cancel_timer(timer),
        Action::Apply(index, entry) => host.apply(index, &entry),
        Action::Install(snapshot) => host.install(&snapshot),
        Action::RequestSnapshot => host.request_snapshot(),
        Action::Accept(index, term) => host.accept(index, term),
        Action::Refuse(reason) => host.refuse(reason),
        Action::RefuseProposal(command, reason) => host.refuse_proposal(&command, reason),
        Action::Forward(to) => host.forward(to),
        Action::ServeRead(id, index) => host.serve_read(id, index),
        Action::RefuseRead(id) => host.refuse_read(id),
        Action::Report(report) => host.report(&report),
    }
}

impl Node for Wrapped {
    type Message = Message;
    type Settings = (Quirk, &'static str);

    fn start(settings: &Self::Settings, start: &Start, host: &mut impl Host<Message>) -> Self {
        let (quirk, bug) = *settings;
        let mut start = start.clone();
        start.options.mutation = bug.parse().ok();
        let mut actions = Actions::default();
        actions.now = host.now();

        let mut node = Self {
            inner: Builtin::start(&BuiltinSettings::default(), &start, &mut actions),
            quirk,
            id: start.id,
            term: start.durable.hard.term,
            is_follower: true,
            commit: LogIndex::ZERO,
            reported: None,
            used: None,
            age: 0,
            reads: Vec::new(),
        };
        node.perform(actions, host);
        node
    }

    fn handle(&mut self, event: Event<Message>, host: &mut impl Host<Message>) {
        match event {
            Event::Read { id, .. } if self.quirk == Quirk::Probes => {
                let probe = Message::Probe { term: self.term, sequence: self.reads.len() as u64 };
                self.reads.push(Some((id, self.commit)));
                for to in (0..3).map(NodeId).filter(|to| *to != self.id) {
                    host.send(to, probe.clone());
                }
            }
            Event::Message { from, message: Message::Probe { term, sequence } } => {
                if term == self.term {
                    host.send(from, Message::ProbeReply { sequence });
                }
            }
            Event::Message { message: Message::ProbeReply { sequence }, .. } => {
                let read = self.reads.get_mut(usize::try_from(sequence).expect("there are few reads"));
                if let Some((id, index)) = read.and_then(Option::take) {
                    host.serve_read(id, index);
                }
            }

            event => {
                self.age += u32::from(matches!(event, Event::Message { .. }));
                let unwrap = |message| match message {
                    Message::Raft(message) => message,
                    Message::Probe { .. } | Message::ProbeReply { .. } => unreachable!("it is handled above"),
                };
                let mut actions = Actions::default();
                actions.now = host.now();
                self.inner.handle(event.map(unwrap), &mut actions);
                self.perform(actions, host);
                self.report_configuration(host);
            }
        }
    }

    fn leader(&self) -> Option<NodeId> {
        self.inner.leader()
    }

    fn describe(message: &Message) -> MessageFacts {
        match message {
            Message::Raft(message) => Builtin::describe(message),
            Message::Probe { term, .. } => MessageFacts::other("Probe", term.0),
            Message::ProbeReply { .. } => MessageFacts::other("ProbeReply", 0),
        }
    }
}

/// Fits a scenario to a node with a quirk, and with the injected bug of this name if there is one.
pub(super) fn with(quirk: Quirk, bug: &'static str, scenario: Scenario) -> Scenario {
    use Feature::*;
    let name = format!("wrapped-{quirk:?}-{bug}");
    let features = [OptionalNoop, ConfigurationChanges, Learners, Snapshots, Reads];
    register(Implementation::new::<Wrapped>(
        Declaration::new(&name, "1").with_features(features),
        (quirk, bug),
    ));
    on(&name, scenario)
}
