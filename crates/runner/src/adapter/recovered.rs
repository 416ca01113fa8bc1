//! Reads the state of a node that is down from its files.
//!
//! Owns the way from files to the state that the node would recover. Must not depend on the simulator's
//! disks.

use super::{LOG, SNAPSHOT, TAIL, notes, service};
use raft_node::wal::{Recovered, Wal};
use raft_node::{Configuration, Durable, EntryKind};
use seaworthy_record::record::{InitialDisk, Members};
use sim_core::FileId;

/// The state that a node recovers from its disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecoveredState {
    /// The configuration in force. `None` if it is still the initial one of the cluster.
    pub members: Option<Members>,
    /// The index of the entry or of the snapshot that holds this configuration; 0 if there is none.
    pub members_index: u64,
    /// The term and index of the last log entry.
    pub last: (u64, u64),
}

/// Reads the state that a node would recover from these files.
///
/// # Errors
///
/// If the node would refuse to start from them, with the reason.
pub fn recover_state(log: &[u8], tail: &[u8], snapshot: &[u8]) -> Result<RecoveredState, String> {
    let Recovered { durable, .. } =
        Wal::recover(log, tail, snapshot, 0).map_err(|corrupt| corrupt.to_string())?;
    let snapshot = durable.snapshot.as_deref();
    snapshot.map(service::facts).transpose()?;

    let covered = snapshot.map(|snapshot| (snapshot.index.0, snapshot.term.0, &*snapshot.membership));
    let (covered_index, covered_term) = covered.map_or((0, 0), |(index, term, _)| (index, term));
    let in_force = changes(&durable, covered_index)
        .last()
        .or_else(|| covered.map(|(index, _, membership)| (index, membership)));

    let last_index = durable.last_index().0;
    let last = match durable.log.last() {
        Some(entry) if last_index >= covered_index => (entry.term.0, last_index),
        Some(_) | None => (covered_term, covered_index),
    };
    Ok(RecoveredState {
        members: in_force.map(|(_, membership)| notes::members(membership)),
        members_index: in_force.map_or(0, |(index, _)| index),
        last,
    })
}

/// Reads the log in the files of a node. Returns `None` if it is corrupt.
pub(crate) fn recover_log<'a>(files: &dyn Fn(FileId) -> &'a [u8]) -> Option<Recovered> {
    Wal::recover(files(LOG), files(TAIL), files(SNAPSHOT), 0).ok()
}

/// Reads the configuration of the snapshot, or else takes `initial`, and then all later ones in the log, each
/// with its index.
pub(crate) fn recover_configurations(
    log: &[u8],
    tail: &[u8],
    snapshot: &[u8],
    initial: Members,
) -> Vec<(u64, Members)> {
    let durable = Wal::recover(log, tail, snapshot, 0).map(|found| found.durable).unwrap_or_default();
    let snapshot = durable.snapshot.as_ref();
    let first =
        snapshot.map_or((0, initial), |snapshot| (snapshot.index.0, notes::members(&snapshot.membership)));
    let later = changes(&durable, first.0).map(|(index, membership)| (index, notes::members(membership)));
    [first].into_iter().chain(later).collect()
}

/// Converts the contents of a disk to the type of the checks. Returns `None` if its snapshot is invalid.
pub(crate) fn contents(disk: &Durable) -> Option<InitialDisk> {
    let snapshot = disk.snapshot.as_deref().map(service::facts).transpose().ok()?;
    let covered = snapshot.as_ref().map_or(0, |facts| facts.index);
    let entries = (disk.base.0.0 + 1..).zip(&disk.log).filter(|(index, _)| *index > covered);
    let log = entries.map(|(_, entry)| (entry.term.0, notes::command_hash(entry))).collect();
    Some(InitialDisk { term: disk.hard.term.0, vote: disk.hard.vote.map(notes::process), snapshot, log })
}

/// Returns the configurations in the log after an index.
fn changes(durable: &Durable, after: u64) -> impl Iterator<Item = (u64, &Configuration)> {
    (durable.base.0.0 + 1..).zip(&durable.log).filter_map(move |(index, entry)| match &entry.kind {
        EntryKind::Change(membership) if index > after => Some((index, &**membership)),
        EntryKind::Change(_) | EntryKind::Noop | EntryKind::Command(_) => None,
    })
}

#[cfg(test)]
mod tests {
    use super::super::{Configuration, Durable, Entry, HardState, LogIndex, NodeId, Payload, Snapshot, Term};
    use super::*;
    use crate::adapter::{files, snapshot_bytes};
    use seaworthy_kv::Machine;
    use seaworthy_record::record::Hash64;
    use sim_core::ProcessId;
    use std::sync::Arc;

    fn voters(ids: &[u16]) -> Arc<Configuration> {
        Arc::new(Configuration::of_voters(&ids.iter().copied().map(NodeId).collect::<Vec<_>>()).unwrap())
    }

    fn read(durable: &Durable) -> RecoveredState {
        let files = files(durable, 1);
        let of =
            |name: FileId| files.iter().find(|(file, _)| *file == name).map_or(&[][..], |(_, bytes)| bytes);
        recover_state(of(LOG), of(TAIL), of(SNAPSHOT)).unwrap()
    }

    fn entry(term: u64, kind: EntryKind) -> Entry {
        Entry { term: Term(term), kind }
    }

    #[test]
    fn an_empty_disk_is_the_disk_of_a_new_node() {
        assert_eq!(
            recover_state(&[], &[], &[]),
            Ok(RecoveredState { members: None, members_index: 0, last: (0, 0) })
        );
    }

    #[test]
    fn the_last_configuration_in_the_log_overrides_the_snapshot() {
        let snapshot = Snapshot {
            index: LogIndex(2),
            term: Term(1),
            membership: voters(&[0, 1]),
            data: snapshot_bytes(Hash64::default(), &Machine::default()),
        };
        let hard = HardState { term: Term(3), vote: None };
        let mut durable = Durable {
            hard,
            snapshot: Some(Arc::new(snapshot)),
            base: (LogIndex(2), Term(1)),
            log: vec![entry(2, EntryKind::Command(Payload::from("x")))],
        };

        let members = |ids: &[u16]| ids.iter().copied().map(ProcessId).collect::<Vec<_>>();
        let before = read(&durable);
        assert_eq!(before.members_index, 2);
        assert_eq!(before.last, (2, 3));
        assert_eq!(before.members.unwrap().voters, members(&[0, 1]));

        durable.log.push(entry(3, EntryKind::Change(voters(&[0, 1, 4]))));
        let after = read(&durable);
        assert_eq!(after.members_index, 4);
        assert_eq!(after.last, (3, 4));
        assert_eq!(after.members.unwrap().voters, members(&[0, 1, 4]));

        durable.log.clear();
        assert_eq!(read(&durable).last, (1, 2));
    }

    #[test]
    fn a_corrupt_disk_is_refused() {
        let error = recover_state(b"rubbish that is no log at all", &[], &[]).unwrap_err();
        assert!(error.contains("corrupt"), "{error}");
    }
}
