//! Starting a node from its durable state.

use std::collections::VecDeque;
use std::sync::Arc;

use super::{ChunkSizes, Health, RaftNode, TimerChanges};
use crate::config::Config;
use crate::durability::Durability;
use crate::entry::EntryKind;
use crate::log::Log;
use crate::membership::{Configuration, ConfigurationHistory, MemberIndex};
use crate::role::{Follower, Role};
use crate::step::{Output, Outputs};
use crate::storage::Durable;
use crate::types::{LocalTime, LogIndex};

impl RaftNode {
    /// Starts a node from its durable state, as a follower that knows no leader. Its commit index is that of
    /// its snapshot.
    ///
    /// # Panics
    ///
    /// If the options are invalid: an election timeout range that is empty or contains zero, a heartbeat
    /// interval of zero, zero entries per message or bytes per snapshot chunk, `lease_reads` without
    /// `check_quorum`, or a clock drift of 1,000,000 ppm or more.
    #[must_use]
    pub fn start(config: Config, durable: &Durable, now: LocalTime, out: &mut Outputs) -> Self {
        Self::boot(config, durable, Durability::new, now, out)
    }

    /// Starts a node from state that the host is still making durable again after a crash.
    ///
    /// The state may exist in one copy where the host needs more, so the next crash could lose it. The node
    /// works, but it promises nothing that rests on this state until the host reports write 0 as
    /// [`Persisted`](crate::Input::Persisted).
    ///
    /// # Panics
    ///
    /// As [`RaftNode::start`].
    #[must_use]
    pub fn start_repairing(config: Config, durable: &Durable, now: LocalTime, out: &mut Outputs) -> Self {
        Self::boot(config, durable, Durability::repairing, now, out)
    }

    fn boot(
        config: Config,
        durable: &Durable,
        durability: impl FnOnce(LogIndex) -> Durability,
        now: LocalTime,
        out: &mut Outputs,
    ) -> Self {
        let Config { id, membership, options } = config;
        options.assert_valid();

        let mut log = Log::new(durable.base, durable.log.clone());
        let mut applied_index = log.base().0;
        let mut log_to_drop = None;
        if let Some(snapshot) = &durable.snapshot {
            if log.term_at(snapshot.index) != Some(snapshot.term) {
                log.reset(snapshot.index, snapshot.term);
                log_to_drop = Some(Arc::clone(snapshot));
            }
            applied_index = snapshot.index;
            out.push(Output::Install { snapshot: Arc::clone(snapshot) });
        }

        let configurations = configurations(durable, membership, &log);
        let members = MemberIndex::new(configurations.current());
        let mut node = Self {
            id,
            position: members.position(id),
            leader_heard_at: options.lease_reads.then_some(now),
            options,
            configurations,
            members,
            hard_state: durable.hard,
            durability: durability(log.last_index()),
            log,
            role: Role::Follower(Follower::default()),
            commit_index: applied_index,
            applied_index,
            host_applied_index: applied_index,
            snapshot: durable.snapshot.clone(),
            pending_compactions: VecDeque::new(),
            incoming_snapshot: None,
            chunk_sizes: ChunkSizes::default(),
            timers: TimerChanges { role_changed: true, ..TimerChanges::default() },
            health: Health::default(),
            now,
            forwarded_reads: Vec::new(),
        };

        if let Some(snapshot) = log_to_drop {
            // A host that writes atomically never leaves such a disk. Make it match the log in memory.
            node.durability.log_replaced(snapshot, LogIndex::ZERO);
        }
        node.finish_boot(out);
        node
    }

    fn finish_boot(&mut self, out: &mut Outputs) {
        bug_hook!(self.finish_boot());
        self.report_configuration(out);
        self.finish_step(out);
    }
}

/// Returns the configuration of the snapshot, or the initial one if there is no snapshot, and those of the
/// log after it.
fn configurations(durable: &Durable, initial: Configuration, log: &Log) -> ConfigurationHistory {
    let (from, oldest) = match &durable.snapshot {
        Some(snapshot) => (snapshot.index, Arc::clone(&snapshot.membership)),
        None => (LogIndex::ZERO, Arc::new(initial)),
    };
    let mut configurations = ConfigurationHistory::new(from, oldest);
    for (offset, entry) in log.entries().iter().enumerate() {
        let index = log.base().0.next().advanced_by(offset);
        if let EntryKind::Change(configuration) = &entry.kind
            && index > from
        {
            configurations.push(index, Arc::clone(configuration));
        }
    }
    configurations
}
