//! Replays the records, and keeps the part of each log that a panel shows.

use super::moments::{PanelPosition, new_leader, window_start};
use crate::About;
use crate::cluster::{Cluster, Mark};
use crate::records::Records;
use seaworthy_checker::cluster_state::{ClusterState, LogCell, LogState, NodeState};
use seaworthy_record::record::{Hash64, Note, Record};
use sim_core::small_map::SmallSet;
use sim_core::{ProcessId, Stamp};
use std::collections::{BTreeMap, BTreeSet};

/// The most rows of a panel, and the most columns, including those for gaps.
const NODES_MAX: usize = 15;
const COLUMNS_MAX: usize = 12;

/// The logs at one moment.
pub(super) struct Panel<'a> {
    pub(super) moment: PanelPosition<'a>,
    pub(super) stamp: Stamp,
    /// The log index of each column; `None` for indexes that are left out.
    pub(super) columns: Vec<Option<u64>>,
    pub(super) rows: Vec<(Mark, Vec<Cell>)>,
}

/// What a log holds in one column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cell {
    Empty,
    /// Entries that are left out.
    Gap,
    /// An entry that only a snapshot holds.
    Compacted,
    /// An entry, and the term of the one that it has overwritten since the previous panel.
    Entry {
        term: u64,
        is_committed: bool,
        overwrote: Option<u64>,
    },
    /// An entry that the node has removed since the previous panel.
    Removed {
        term: u64,
    },
}

/// Returns the nodes that get a row. Of too many: the one with the violation and the latest leaders.
pub(super) fn nodes_to_draw(run: Records<'_>, moments: &[PanelPosition<'_>]) -> Vec<ProcessId> {
    let end = moments.last().map_or(0, |moment| moment.end);
    let failing = moments.last().and_then(|moment| moment.violation?.node);
    let leaders = run.lines[..end].iter().rev().filter_map(|(_, record)| Some(new_leader(record)?.0));
    let mut nodes = SmallSet::new();
    for node in failing.into_iter().chain(leaders).chain(ProcessId::all(run.nodes)) {
        if node.0 < run.nodes && nodes.len() < NODES_MAX {
            nodes.insert(node);
        }
    }
    nodes.into_iter().collect()
}

/// Returns a panel for each moment. The first marks the entries that were overwritten from the place `since`
/// on.
pub(super) fn replay<'a>(
    run: Records<'_>,
    about: &About,
    nodes: &[ProcessId],
    since: usize,
    moments: Vec<PanelPosition<'a>>,
) -> Vec<Panel<'a>> {
    let mut logs = Logs {
        state: run.state_before(&about.disks),
        cluster: run.cluster(),
        committed: BTreeSet::new(),
        removed: BTreeMap::new(),
    };
    for node in ProcessId::all(run.nodes) {
        logs.learn_commit(node);
    }
    let mut read = since.max(window_start(run.lines, about));
    for (stamp, record) in &run.lines[..read] {
        logs.apply(*stamp, record);
    }

    let mut panels = Vec::new();
    for moment in moments {
        logs.removed.clear();
        for (stamp, record) in &run.lines[read..moment.end] {
            logs.apply(*stamp, record);
        }
        read = moment.end;
        let columns = logs.columns(nodes);
        let rows = nodes.iter().map(|node| (logs.cluster.mark(*node), logs.cells(*node, &columns))).collect();
        panels.push(Panel { moment, stamp: run.lines[read - 1].0, columns, rows });
    }
    panels
}

struct Logs {
    state: ClusterState,
    cluster: Cluster,
    /// The index and prefix hash of each entry that any node has committed. Commit indexes would not do: a
    /// crash resets them.
    committed: BTreeSet<(u64, Hash64)>,
    /// The first entry that each node has removed at an index since the previous panel.
    removed: BTreeMap<(ProcessId, u64), LogCell>,
}

/// Returns the log in memory, or on the disk of a node that is down.
const fn log_of(node: &NodeState) -> &LogState {
    if node.up { &node.log } else { &node.durable.log }
}

/// Returns the columns for some indexes, with a gap wherever indexes are left out.
fn with_gaps(indexes: &SmallSet<u64>) -> Vec<Option<u64>> {
    let mut columns = Vec::new();
    let mut previous = 0;
    for index in indexes {
        match index - previous {
            0 | 1 => {}
            // A gap is as wide as one entry.
            2 => columns.push(Some(index - 1)),
            _ => columns.push(None),
        }
        columns.push(Some(*index));
        previous = *index;
    }
    columns
}

impl Logs {
    fn apply(&mut self, stamp: Stamp, record: &Record) {
        if let Record::Noted { process, note: Note::Truncate { from } | Note::Append { index: from, .. } } =
            record
            && let Some(NodeState { log, .. }) = self.state.node(*process)
        {
            for index in log.base().max(*from)..=log.last_index() {
                if let Some(cell) = log.get(index) {
                    self.removed.entry((*process, index)).or_insert(*cell);
                }
            }
        }
        self.state.apply(stamp, record);
        self.cluster.apply(record);
        if let Record::Noted { process, note: Note::Commit { .. } } = record {
            self.learn_commit(*process);
        }
    }

    fn learn_commit(&mut self, node: ProcessId) {
        let Some(node) = self.state.node(node) else { return };
        for index in (1..=node.commit.min(node.log.last_index())).rev() {
            if !node.log.get(index).is_some_and(|cell| self.committed.insert((index, cell.prefix))) {
                break;
            }
        }
    }

    /// Selects the indexes where logs end, where entries were overwritten and where the committed ones end,
    /// then their neighbours.
    fn columns(&self, nodes: &[ProcessId]) -> Vec<Option<u64>> {
        let logs = || nodes.iter().map(|node| log_of(&self.state.nodes[node.index()]));
        let removed =
            |node: &ProcessId| self.removed.range((*node, 0)..=(*node, u64::MAX)).map(|(key, _)| key.1);
        let ends = || logs().map(LogState::last_index);
        let last = ends().chain(nodes.iter().filter_map(|node| removed(node).next_back())).max().unwrap_or(0);

        let mut wanted = vec![last];
        wanted.extend(self.committed.last().map(|(index, _)| *index));
        wanted.extend(nodes.iter().filter_map(|node| removed(node).next()));
        wanted.extend(ends().chain(logs().map(LogState::base)).filter(|index| *index > 0));

        let mut indexes = SmallSet::new();
        for distance in (0..).take(COLUMNS_MAX) {
            for index in wanted
                .iter()
                .flat_map(|index| [index.saturating_add(distance), index.saturating_sub(distance)])
            {
                if (1..=last).contains(&index)
                    && indexes.insert(index)
                    && with_gaps(&indexes).len() > COLUMNS_MAX
                {
                    indexes.remove(&index);
                }
            }
        }
        with_gaps(&indexes)
    }

    fn cells(&self, node: ProcessId, columns: &[Option<u64>]) -> Vec<Cell> {
        let log = log_of(&self.state.nodes[node.index()]);
        let mut previous = 0;
        let cell = |column: &Option<u64>| {
            let Some(index) = *column else {
                return if log.last_index() > previous { Cell::Gap } else { Cell::Empty };
            };
            previous = index;
            match (log.get(index), self.removed.get(&(node, index))) {
                (Some(entry), old) => Cell::Entry {
                    term: entry.term,
                    is_committed: self.committed.contains(&(index, entry.prefix)),
                    overwrote: old.filter(|old| *old != entry).map(|old| old.term),
                },
                (None, _) if index <= log.base() => Cell::Compacted,
                (None, Some(old)) => Cell::Removed { term: old.term },
                (None, None) => Cell::Empty,
            }
        };

        columns.iter().map(cell).collect()
    }
}
