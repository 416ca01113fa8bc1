//! A `RawNode` behind Seaworthy's trait: its state, its start, and which call each event becomes.

mod calls;
mod deferred;
mod groups;
mod guards;
mod operations;
mod reads;
mod ready;
mod requests;
mod transport;
mod writes;

pub use operations::OPERATIONS;

use crate::choices::{Applied, Choices};
use crate::convert::{optional_node_id, raft_id};
use crate::messages;
use crate::store::Store;
use crate::timers::{self, Timers};
use guards::Guards;
use operations::Operations;
use prost::Message as _;
use raft::eraftpb::Message;
use raft::{Config, RawNode, ReadOnlyOption, StateRole};
use reads::Reads;
use seaworthy::node::{
    Deadlines, Event, HardState, Host, MessageFacts, Node, NodeId, Options, Start, Term, Timer, Write,
};
use std::collections::VecDeque;
use transport::Transport;
use writes::Unsynced;

/// The messages in flight to one follower if the scenario sets no limit. The crate needs one.
const IN_FLIGHT_MAX: usize = 4_096;

pub struct Settings {
    /// Whether the node avoids the known findings; see `guards.rs`.
    pub is_guarded: bool,
    /// Whether each write blocks the node until it is durable.
    pub blocks: bool,
}

pub struct RaftRs {
    pub raw: RawNode<Store>,
    pub options: Options,
    pub choices: Choices,
    pub operations: Operations,
    pub deadlines: Deadlines<RawNode<Store>>,
    pub transport: Transport,
    pub timers: Timers,
    pub reads: Reads,
    pub guards: Option<Guards>,
    /// The writes that are not durable yet, oldest first.
    pub unsynced: VecDeque<Unsynced>,
    /// The term and vote of the last write.
    pub hard: HardState,
    /// The role and term that the host knows.
    pub role: (StateRole, u64),
    /// The commit index that the host knows.
    pub commit: u64,
    /// The index that the state machine has reached.
    pub applied: u64,
    /// The last index that the crate has handed out to be applied.
    pub handed_out: u64,
    /// See [`Settings::blocks`].
    pub blocks: bool,
    /// Whether the application has `batch_append` on now.
    pub batches_appends: bool,
    /// The `max_committed_size_per_ready` that the application has set.
    pub committed_bytes_max: u64,
    /// Whether `Timer::Batch` is running.
    pub has_batch_timer: bool,
}

fn config(settings: &Settings, choices: &Choices, Start { id, options, .. }: &Start, applied: u64) -> Config {
    let limit = |bytes| if bytes == 0 { raft::NO_LIMIT } else { bytes };
    // The crate allows no message above its limit on uncommitted bytes.
    let bytes_max = limit(options.bytes_per_append_max).min(limit(options.uncommitted_bytes_max));
    let trusts_lease = options.lease_reads && !settings.is_guarded;
    Config {
        id: raft_id(*id),
        applied,
        pre_vote: options.pre_vote,
        check_quorum: options.check_quorum,
        priority: options.priority,
        read_only_option: if trusts_lease { ReadOnlyOption::LeaseBased } else { ReadOnlyOption::Safe },
        max_size_per_msg: if choices.sends_single_entries { 0 } else { bytes_max },
        max_uncommitted_size: limit(options.uncommitted_bytes_max),
        max_inflight_msgs: match options.in_flight_messages_max {
            0 => IN_FLIGHT_MAX,
            count => count as usize,
        },
        batch_append: choices.batch_append,
        skip_bcast_commit: choices.skip_bcast_commit,
        max_committed_size_per_ready: choices.max_committed_size_per_ready,
        ..timers::config(options, choices.counts_ticks)
    }
}

impl RaftRs {
    pub fn leads(&self) -> bool {
        self.raw.raft.state == StateRole::Leader
    }

    fn dispatch(&mut self, event: Event<Message>, host: &mut impl Host<Message>) {
        match event {
            Event::Message { message, .. } => self.receive(message, host),
            Event::Timer(Timer::Election) => {
                self.timers.expire(&mut self.raw);
                if self.leads() || self.may_time_out(host.now()) {
                    self.time_out();
                }
            }
            Event::Timer(Timer::Heartbeat) => {
                host.rearm_timer(Timer::Heartbeat);
                self.report_late_snapshots();
                if !self.renew_lease(host.now()) || self.choices.counts_ticks {
                    self.timers.tick_until_heartbeat(&mut self.raw);
                }
            }
            Event::Timer(Timer::Batch) => self.on_batch_timer(),

            Event::Administer(operation) => self.administer(&operation, host.now()),
            Event::Campaign if self.may_campaign(host.now()) => _ = self.raw.campaign(),
            Event::Durable(write) => self.on_durable(write, host),
            Event::Applied(index) => self.on_applied(index.0, host),
            Event::Propose(command) => self.propose(&command, host),
            Event::Change(request) => self.change(&request, host),
            Event::Transfer { to } => self.transfer(to, host),
            Event::Read { id, mode } => self.read(id, mode, host),
            Event::Unreachable(node) => self.report_unreachable(raft_id(node)),

            // A deferred `Ready` may just have installed a later snapshot.
            Event::SnapshotTaken { index, data } if index.0 > self.raw.store().snapshot_index() => {
                let store = self.raw.mut_store();
                let snapshot = Some(store.add_snapshot(index, data));
                let compact = store.compact(self.options.snapshot_keep).unwrap_or_default();
                host.persist(&Write { snapshot, compact, ..Write::default() });
            }
            Event::Compact { keep } => {
                if let Some(compact) = self.raw.mut_store().compact(keep) {
                    host.persist(&Write { compact, ..Write::default() });
                }
            }
            _ => {}
        }
    }

    fn receive(&mut self, mut message: Message, host: &impl Host<Message>) {
        if self.admit(&mut message, host.now()) {
            self.step(message);
        }
    }
}

impl Node for RaftRs {
    type Message = Message;
    type Settings = Settings;

    fn start(settings: &Settings, start: &Start, host: &mut impl Host<Message>) -> Self {
        let choices = Choices::of(start);
        let store = Store::recover(start, &choices);
        let applied = store.initially_applied;
        let handed_out = if choices.applied == Applied::Unset { 0 } else { applied };

        let mut node = Self {
            raw: calls::new_node(&config(settings, &choices, start, handed_out), store),
            options: start.options.clone(),
            timers: Timers::start(start, choices.counts_ticks, host),
            reads: Reads::default(),
            guards: settings.is_guarded.then(|| Guards::new(host.now())),
            unsynced: VecDeque::new(),
            hard: start.durable.hard,
            role: (StateRole::Follower, start.durable.hard.term.0),
            commit: 0,
            applied,
            handed_out,
            blocks: settings.blocks,
            batches_appends: choices.batch_append,
            committed_bytes_max: choices.max_committed_size_per_ready,
            has_batch_timer: false,
            choices,
            operations: Operations::new(start.seed),
            deadlines: Deadlines::default(),
            transport: Transport::default(),
        };
        node.report_recovery(host);
        node.process_ready(host);
        node.advance_applied();
        node
    }

    fn handle(&mut self, event: Event<Message>, host: &mut impl Host<Message>) {
        self.timers.before_event(&mut self.raw, host.now());
        let shares_ready = self.may_share_ready(&event);
        if self.has_batch_timer && !shares_ready {
            self.process_ready(host);
        }

        self.guard_batching(&event);
        self.undo_operations(&event, host.now());
        self.dispatch(event, host);

        self.update_reads(host);
        if !shares_ready {
            self.process_ready(host);
        }
        self.schedule_deferred(host);
        self.timers.after_event(&self.raw.raft, host);

        self.check_windows();
        self.check_log();
        self.deadlines.check(&self.raw, self.timers.leader_ticks);
    }

    fn leader(&self) -> Option<NodeId> {
        optional_node_id(self.raw.raft.leader_id)
    }

    fn describe(message: &Message) -> MessageFacts {
        messages::describe(message)
    }

    fn size(message: &Message) -> u32 {
        messages::saturated(message.encoded_len())
    }

    fn set_term(message: &mut Message, term: Term) {
        message.term = term.0;
    }
}
