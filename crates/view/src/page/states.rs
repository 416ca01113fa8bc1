//! The changes of each node's state, record by record.

use super::values::{Texts, index_or_none, number, process};
use crate::cluster::{Cluster, Reach, Standing};
use crate::program::observed_in;
use crate::records::Records;
use crate::words::Words;
use crate::words::notes::configuration;
use seaworthy_checker::cluster_state::{ClusterState, DiskState, LogState, NodeState};
use seaworthy_record::record::{Hash64, Members, Record, Role, SnapshotFacts};
use sim_core::{ProcessId, Stamp};
use std::sync::Arc;

/// The fields of a node. `nodes.js` names them in this order.
const FIELDS: usize = 17;
/// The field with the role.
const ROLE: usize = 2;
/// The field with the text of the configuration.
const MEMBERS: usize = 9;

/// The role of a follower that has no vote, after those of [`Role`].
const LEARNER: i64 = 4;

/// The logs of a change: numbers after those of the fields.
const MEMORY: i64 = 17;
const DISK: i64 = MEMORY + 1;

/// The last written state of a node.
struct WrittenNode {
    fields: [i64; FIELDS],
    /// The configuration of the text in the fields.
    members: Option<Arc<Members>>,
    memory: WrittenLog,
    disk: WrittenLog,
}

/// The last written state of a log: its base, and the hash of the log up to each entry.
#[derive(Default)]
struct WrittenLog {
    base: u64,
    prefixes: Vec<Hash64>,
}

/// The changes so far: record, node, field, value; or for a log: record, node, which, base, the number of
/// written entries that stay, the number of new ones, and the term and text of each of those.
pub(super) struct States {
    current: ClusterState,
    cluster: Cluster,
    written: Vec<WrittenNode>,
    pub(super) changes: Vec<i64>,
}

impl States {
    pub(super) fn new(
        run: Records<'_>,
        disks: &[(ProcessId, DiskState)],
        words: &Words,
        texts: &mut Texts,
    ) -> Self {
        let nodes = run.nodes;
        let none = || WrittenNode {
            fields: [-1; FIELDS],
            members: None,
            memory: WrittenLog::default(),
            disk: WrittenLog::default(),
        };
        let written = (0..nodes).map(|_| none()).collect();

        let current = run.state_before(disks);
        let cluster = run.cluster();
        let mut states = Self { current, cluster, written, changes: Vec::new() };
        for node in ProcessId::all(nodes) {
            states.write_changes(0, node, words, texts);
        }
        states
    }

    pub(super) fn take(
        &mut self,
        at: usize,
        stamp: Stamp,
        record: &Record,
        words: &Words,
        texts: &mut Texts,
    ) {
        let version = self.current.version();
        if ClusterState::INTEREST.has(record.kind()) {
            self.current.apply(stamp, record);
        }
        self.cluster.apply(record);

        if matches!(record, Record::Injected { .. }) || !observed_in(record).is_empty() {
            let nodes = u16::try_from(self.written.len()).unwrap_or(u16::MAX);
            for node in ProcessId::all(nodes) {
                self.write_changes(at, node, words, texts);
            }
        } else if self.current.version() != version
            && let Some(node) = record.process().filter(|node| node.index() < self.written.len())
        {
            self.write_changes(at, node, words, texts);
        }
    }

    /// Writes the changes of a node since its last written state.
    fn write_changes(&mut self, at: usize, node: ProcessId, words: &Words, texts: &mut Texts) {
        let state = &self.current.nodes[node.index()];
        let written = &mut self.written[node.index()];
        let members = if written.members.as_ref() == Some(&state.members) {
            written.fields[MEMBERS]
        } else {
            written.members = Some(state.members.clone());
            texts.index_of(configuration(&state.members))
        };

        let mark = self.cluster.mark(node);
        let mut fields = fields(node, state, mark.reach, members);
        if self.current.is_opaque() && mark.standing == Standing::Leader {
            fields[ROLE] = Role::Leader as i64;
        }

        for (field, (value, before)) in fields.iter().zip(&mut written.fields).enumerate() {
            if value != before {
                self.changes.extend([
                    index_or_none(Some(at)),
                    process(node),
                    index_or_none(Some(field)),
                    *value,
                ]);
                *before = *value;
            }
        }

        for (which, log, written) in
            [(MEMORY, &state.log, &mut written.memory), (DISK, &state.durable.log, &mut written.disk)]
        {
            if let Some(change) = written.change(log, words, texts) {
                self.changes.extend([index_or_none(Some(at)), process(node), which]);
                self.changes.extend(change);
            }
        }
    }
}

fn fields(id: ProcessId, node: &NodeState, reach: Reach, members: i64) -> [i64; FIELDS] {
    let vote = |vote: Option<ProcessId>| vote.map_or(-1, process);
    let snapshot = |facts: Option<&SnapshotFacts>| {
        facts.map_or([0, 0], |facts| [number(facts.index), number(facts.term)])
    };
    let standing = match node {
        NodeState { life: 0, .. } => 0,
        NodeState { up: false, .. } => 2,
        NodeState { paused: true, .. } => 3,
        NodeState { .. } => 1,
    };
    let reach = match reach {
        Reach::Everybody => 0,
        Reach::Partly => 1,
        Reach::Isolated => 2,
        Reach::Side(side) => 3 + i64::from(side),
    };
    let [snapshot_index, snapshot_term] = snapshot(node.snapshot.as_deref());
    let [disk_snapshot_index, disk_snapshot_term] = snapshot(node.durable.snapshot.as_deref());

    [
        standing,
        i64::from(node.life),
        if node.role == Role::Follower && node.members.learners.contains(&id) {
            LEARNER
        } else {
            node.role as i64
        },
        number(node.term),
        vote(node.vote),
        number(node.commit),
        number(node.applied),
        snapshot_index,
        snapshot_term,
        members,
        number(node.members_index),
        reach,
        number(node.durable.term),
        vote(node.durable.vote),
        disk_snapshot_index,
        disk_snapshot_term,
        number(node.log.term_at(node.log.base()).unwrap_or_default()),
    ]
}

impl WrittenLog {
    /// Returns the difference between a log and its last written state, if any. Logs with equal hashes are
    /// equal, so the search starts at the end, where logs differ.
    fn change(&mut self, log: &LogState, words: &Words, texts: &mut Texts) -> Option<Vec<i64>> {
        let written_last = self.base + self.prefixes.len() as u64;
        let same = |index: u64| {
            let written = index
                .checked_sub(self.base + 1)
                .and_then(|position| self.prefixes.get(usize::try_from(position).ok()?));
            written.is_some() && written.copied() == log.prefix_at(index)
        };
        let mut kept = written_last.min(log.last_index());
        while kept > self.base.max(log.base()) && !same(kept) {
            kept -= 1;
        }
        if (kept, log.base()) == (written_last, self.base) && kept == log.last_index() {
            return None;
        }

        let drop = usize::try_from(log.base().saturating_sub(self.base)).unwrap_or(usize::MAX);
        let keep = usize::try_from(kept.saturating_sub(self.base)).unwrap_or(usize::MAX);
        let is_continued = log.base() >= self.base && kept >= log.base();
        if is_continued {
            self.prefixes.truncate(keep);
            self.prefixes.drain(..drop.min(self.prefixes.len()));
        } else {
            self.prefixes.clear();
        }
        self.base = log.base();

        let staying = self.prefixes.len();
        let mut change = vec![number(log.base()), index_or_none(Some(staying)), 0];
        for cell in log.run(self.base + staying as u64 + 1, u64::MAX) {
            self.prefixes.push(cell.prefix);
            change.extend([number(cell.term), texts.index_of(words.command(cell.command))]);
        }
        change[2] = index_or_none(Some(self.prefixes.len() - staying));
        Some(change)
    }
}
