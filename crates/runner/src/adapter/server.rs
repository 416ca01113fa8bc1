//! What a server has besides its Raft node: files, a state machine and pending reads. It carries out what the
//! node asks for.

use super::hooks::bug_hook;
use super::notes::{self, command_hash, process};
use super::service::{self, Reader, Service, ServiceOptions, answer_to};
use super::store::{LOG, SNAPSHOT, Store, TAIL};
use super::{Acknowledgements, Answered, AnyProcess, BATCH, ELECTION, HEARTBEAT, Message, Occasion, model};
use seaworthy_kv::{Answer, Machine};
use seaworthy_node::{
    Action, Durable, Entry, Host, LocalTime, LogIndex, NodeId, Payload, PersistId, ReadId, Refusal, Report,
    Role, Snapshot, Term, TimeoutRange, Timer, Write,
};
use seaworthy_record::record::timers::WAKE;
use seaworthy_record::record::{Hash64, Note};
use sim_core::record::Capture;
use sim_core::{DeathKind, DiskView, Effects, Reply, Span, TimerId};
use std::sync::Arc;

/// A server without its Raft node.
#[derive(Clone, Debug, Hash)]
pub(super) struct Server {
    pub(super) store: Store,
    pub(super) service: Service,
    /// Reads whose index is not known yet.
    pub(super) reads: Vec<(ReadId, Reader)>,
    pub(super) last_read: u64,
    last_write: PersistId,
    /// The term that the node reported last.
    pub(super) term: u64,
    pub(super) leads: bool,
    /// Whether the node is of another implementation.
    pub(super) is_guest: bool,
    /// Whether a joint configuration is in force that the leader leaves by itself.
    pub(super) leaves_joint: bool,
    /// Whether the node's next snapshot comes from its own state machine.
    took_snapshot: bool,
    /// Whether the node has handed over entries or asked for a snapshot since it learned what is applied.
    pub(super) got_entries: bool,
    /// Whether the node has asked for a snapshot.
    pub(super) wants_snapshot: bool,
    /// What a node of another implementation has received.
    pub(super) acknowledgements: Acknowledgements,
    /// Why the node refused the current request.
    pub(super) refusal: Option<Refusal>,
}

impl Server {
    /// Starts a server from its disk. Returns `None` if the disk is corrupt or a read fails; the process has
    /// stopped then.
    ///
    /// `bug` is the injected bug of the node, which may belong to its write-ahead log.
    pub(super) fn boot(
        life: u32,
        options: ServiceOptions,
        bug: Option<raft_node::Mutation>,
        disk: &DiskView<'_>,
        fx: &mut Effects<'_, AnyProcess>,
    ) -> Option<(Self, Durable)> {
        // One read for each file. A file that cannot be read must not be taken for an empty one.
        let files = (0..3)
            .try_for_each(|_| fx.begin_read())
            .map(|()| [LOG, TAIL, SNAPSHOT].map(|file| disk.read(file)));
        bug_hook!(options.mutation => let files = read_files(files));
        let files = match files {
            Ok(files) => files,
            Err(error) => {
                notes::rare(fx, Note::StorageFailed { what: format!("a read failed: {error}").into() });
                fx.stop();
                return None;
            }
        };

        let (store, durable) = match Store::recover(files, bug, fx) {
            Ok(recovered) => recovered,
            Err(what) => return refuse(what, fx),
        };
        bug_hook!(options.mutation => return refuse_files(&store, fx));
        bug_hook!(options.mutation => let durable = recovered_state(durable));
        bug_hook!(options.mutation => let store = recovered_store(store));

        let (snapshot, contents) = match durable.snapshot.as_deref().map(service::read).transpose() {
            Ok(snapshot) => snapshot.unzip(),
            Err(what) => return refuse(what, fx),
        };
        let covered = snapshot.as_ref().map_or(0, |facts| facts.index);
        let covered_hash = snapshot.as_ref().map_or_else(Hash64::default, |facts| facts.log);
        let skip =
            usize::try_from(covered - durable.base.0.0).expect("a log in memory has a length in memory");
        let after = durable.log.iter().skip(skip);
        let last_hash = after.fold(covered_hash, |hash, entry| hash.then(entry.term.0, command_hash(entry)));

        if durable.base.0 > LogIndex::ZERO {
            notes::rare(fx, Note::RecoveredBase { base: durable.base.0.0 });
        }
        notes::rare(
            fx,
            Note::Recovered {
                term: durable.hard.term.0,
                vote: durable.hard.vote.map(process),
                last_index: durable.last_index().0.max(covered),
                last_hash,
                snapshot: snapshot.map(Box::new),
            },
        );

        let mut service = Service::new(options);
        model::with_replicas(0, fx, |replicas, at| replicas.start(at.node));
        if let Some(contents) = contents {
            service.install(contents, Occasion::Start, fx);
        }
        bug_hook!(options.mutation => on_recovered(&mut service, durable.last_index()));

        bug_hook!(options.mutation => let life = life_for_reads(life));
        let server = Self {
            store,
            service,
            reads: Vec::new(),
            // Read ids are never reused after a restart: answers to old reads may still be on their way.
            last_read: u64::from(life - 1) << 32,
            last_write: PersistId(0),
            term: durable.hard.term.0,
            leads: false,
            is_guest: false,
            leaves_joint: false,
            took_snapshot: false,
            got_entries: false,
            wants_snapshot: false,
            acknowledgements: Acknowledgements::default(),
            refusal: None,
        };
        Some((server, durable))
    }

    pub(super) const fn machine(&self) -> &Machine {
        self.service.machine()
    }

    fn take_reader(&mut self, id: ReadId) -> Option<Reader> {
        let index = self.reads.iter().position(|(read, _)| *read == id)?;
        Some(self.reads.swap_remove(index).1)
    }

    /// Remembers what the server needs of a rare report.
    #[cold]
    fn remember(&mut self, report: &Report) {
        match report {
            Report::Term(term) => self.term = term.0,
            Report::Role { role, .. } => self.leads = *role == Role::Leader,
            Report::Membership { membership, .. } => self.leaves_joint = membership.auto_leave(),
            Report::SnapshotTaken { .. } => self.took_snapshot = true,
            _ => {}
        }
    }
}

/// Stops the node because its disk is corrupt.
pub(super) fn refuse(what: String, fx: &mut Effects<'_, AnyProcess>) -> Option<(Server, Durable)> {
    notes::rare(fx, Note::StorageCorrupt { what: what.into() });
    fx.stop();
    None
}

/// Returns what a client is told about a refusal.
pub(super) fn refused(reason: Refusal) -> Answer {
    match reason {
        Refusal::NotLeader { leader } => Answer::NotLeader { hint: leader.map(|node| node.0) },
        _ => Answer::Unavailable,
    }
}

fn refusal_note(reason: Refusal) -> Note {
    let (leader, why) = notes::refusal(reason);
    Note::Refused { leader, why }
}

const fn timer_id(timer: Timer) -> TimerId {
    match timer {
        Timer::Election => ELECTION,
        Timer::Heartbeat => HEARTBEAT,
        Timer::Batch => BATCH,
    }
}

/// A server during one event.
pub(super) struct ServerHost<'a, 'w> {
    pub(super) server: &'a mut Server,
    pub(super) fx: &'a mut Effects<'w, AnyProcess>,
}

impl<M: Into<Message>> Host<M> for ServerHost<'_, '_> {
    #[inline(always)]
    fn now(&self) -> LocalTime {
        LocalTime(self.fx.clock().0)
    }

    #[inline(always)]
    fn send(&mut self, to: NodeId, message: M) {
        let message = message.into();
        if let Message::Guest(envelope) = &message {
            self.fx.capture(Capture::Message(envelope.message()));
        }
        self.fx.send(process(to), message);
    }

    fn persist(&mut self, write: &Write) -> PersistId {
        assert!(write.compact == LogIndex::ZERO, "compaction needs `persist_from`");
        Host::<M>::persist_from(self, write, Default::default())
    }

    #[inline(always)]
    fn persist_from(&mut self, write: &Write, log: ((LogIndex, Term), &[Entry])) -> PersistId {
        let Self { server, fx } = self;
        let took_snapshot = core::mem::take(&mut server.took_snapshot);
        if took_snapshot && let Some(snapshot) = &write.snapshot {
            let facts =
                service::facts(snapshot).expect("a node persists a snapshot as the state machine wrote it");
            notes::rare(fx, Note::Snapshot(Box::new(facts)));
        }

        server.last_write = server.last_write.next();
        server.store.persist(server.last_write, write, log, server.term, fx);
        server.last_write
    }

    fn set_metadata(&mut self, bytes: &[u8]) {
        self.server.store.set_metadata(bytes);
    }

    #[inline]
    fn set_timer(&mut self, timer: Timer, range: TimeoutRange) {
        let min = Span::from_nanos(range.min_ns);
        let max = Span::from_nanos(range.max_ns);
        self.fx.set_random_timer(timer_id(timer), min, max, self.server.term);
    }

    #[inline(always)]
    fn rearm_timer(&mut self, timer: Timer) {
        self.fx.rearm_timer(timer_id(timer));
    }

    #[inline]
    fn cancel_timer(&mut self, timer: Timer) {
        self.fx.cancel_timer(timer_id(timer));
    }

    fn set_wake_up(&mut self, delay_ns: u64) {
        self.fx.set_quiet_timer(WAKE, Span::from_nanos(delay_ns));
    }

    fn record_wake_up(&mut self) {
        self.fx.record_timer(WAKE);
    }

    fn discount_wake_up(&mut self) {
        self.fx.count_as_poll();
    }

    #[inline(always)]
    fn apply(&mut self, index: LogIndex, entry: &Entry) {
        self.server.service.take(index, entry, self.fx);
        self.server.got_entries = true;
    }

    fn install(&mut self, snapshot: &Arc<Snapshot>) {
        match service::read(snapshot) {
            Ok((facts, contents)) => {
                notes::rare(self.fx, Note::Installed(Box::new(facts)));
                self.server.service.install(contents, Occasion::Transfer, self.fx);
            }
            Err(what) if self.server.is_guest => DeathKind::InvalidAction.raise(format!(
                "invalid action: the node installs a snapshot that no state machine wrote: {what}"
            )),
            Err(what) => {
                notes::rare(self.fx, Note::InvalidSnapshot { what: what.into() });
                self.fx.stop();
            }
        }
    }

    fn request_snapshot(&mut self) {
        self.server.wants_snapshot = true;
        self.server.got_entries = true;
    }

    #[inline]
    fn accept(&mut self, index: LogIndex, term: Term) {
        bug_hook!(self.server.service.options.mutation => on_accepted(&mut self.server.service, index));
        notes::answer(self.fx, Note::Accepted { index: index.0, term: term.0 });
    }

    fn refuse(&mut self, reason: Refusal) {
        self.server.refusal = Some(reason);
        notes::answer(self.fx, refusal_note(reason));
    }

    fn refuse_proposal(&mut self, command: &Payload, reason: Refusal) {
        notes::answer(self.fx, refusal_note(reason));
        self.server.service.refuse(Hash64::of_command(command.as_slice()), &refused(reason), self.fx);
    }

    fn forward(&mut self, to: NodeId) {
        notes::answer(self.fx, Note::Forwarded { to: process(to) });
    }

    fn take_request(&mut self) -> Option<u64> {
        self.fx.take_request()
    }

    fn reply_to_step(&mut self, request: u64, answer: Option<&Action<M>>) {
        let note = answer.and_then(|answer| match *answer {
            Action::Accept(index, term) => Some(Note::Accepted { index: index.0, term: term.0 }),
            Action::Refuse(reason) | Action::RefuseProposal(_, reason) => Some(refusal_note(reason)),
            Action::Forward(to) => Some(Note::Forwarded { to: process(to) }),
            _ => None,
        });
        self.fx.reply(request, note.as_ref().map_or(Reply::Handled, Reply::Answer));
    }

    fn mark_step_ambiguous(&mut self, request: u64) {
        self.fx.reply(request, Reply::Ambiguous);
    }

    fn serve_read(&mut self, id: ReadId, index: LogIndex) {
        notes::rare(self.fx, Note::ReadReady { read: id.0, index: index.0 });
        if let Some(reader) = self.server.take_reader(id) {
            self.server.service.serve(index.0, reader, self.fx);
        }
    }

    fn refuse_read(&mut self, id: ReadId) {
        notes::rare(self.fx, Note::ReadRefused { read: id.0 });
        if let Some(Reader { client: Some((client, id)), .. }) = self.server.take_reader(id) {
            answer_to(client, Answered { id, answer: Answer::Unavailable, index: 0 }, self.fx);
        }
    }

    #[inline(always)]
    fn report(&mut self, report: &Report) {
        if !matches!(report, Report::Appended { .. } | Report::Committed(_)) {
            self.server.remember(report);
        }
        notes::event(report, self.fx);
    }
}
