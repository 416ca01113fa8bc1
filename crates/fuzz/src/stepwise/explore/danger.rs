//! Recognizes the records of a run near which the order of events matters most.

use seaworthy_record::record::{MessageFacts, Note, Record, Role};
use sim_core::small_map::SmallMap;
use sim_core::{Interest, Observer, ProcessId, RecordKind, Stamp};

/// The most records of one kind that are remembered. The limit bounds memory, and gives up the later moments
/// of a very long run.
const SIGHTINGS_MAX: usize = 4_096;

/// Why a moment is dangerous.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Danger {
    Election,
    NewLeader,
    Change,
    Snapshot,
    Transfer,
    Truncation,
    Restart,
    Read,
}

impl Danger {
    /// Describes the moment.
    pub(super) fn describe(self, node: ProcessId) -> String {
        match self {
            Self::Election => format!("before node {node} starts an election"),
            Self::NewLeader => format!("node {node} has become leader"),
            Self::Change => format!("node {node} has changed its configuration"),
            Self::Snapshot => format!("node {node} has sent a snapshot"),
            Self::Transfer => format!("node {node} hands over its leadership"),
            Self::Truncation => format!("node {node} has truncated its log"),
            Self::Restart => format!("node {node} has restarted"),
            Self::Read => format!("node {node} has received a read"),
        }
    }
}

/// The dangerous records of a run by kind, each with its node.
#[derive(Default)]
pub(super) struct Dangers(pub(super) SmallMap<Danger, Vec<(Stamp, ProcessId)>>);

impl Observer<MessageFacts, Note> for Dangers {
    fn interest(&self) -> Interest {
        Interest::of(&[RecordKind::Noted, RecordKind::Sent, RecordKind::Booted])
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        let (danger, node) = match record {
            Record::Noted { process, note } => match note {
                Note::Role { role: Role::Candidate, .. } => (Danger::Election, *process),
                Note::Role { role: Role::Leader, .. } => (Danger::NewLeader, *process),
                Note::Members { index: 1.., .. } => (Danger::Change, *process),
                Note::Truncate { .. } => (Danger::Truncation, *process),
                Note::ReadAsked { .. } => (Danger::Read, *process),
                _ => return,
            },
            Record::Sent { id, facts: MessageFacts::InstallSnapshot { .. }, .. } => {
                (Danger::Snapshot, id.from)
            }
            Record::Sent { id, facts: MessageFacts::TimeoutNow { .. }, .. } => (Danger::Transfer, id.from),
            Record::Booted { process, life: 2.. } => (Danger::Restart, *process),
            _ => return,
        };

        let sightings = self.0.get_or_default(danger);
        if sightings.len() < SIGHTINGS_MAX {
            sightings.push((stamp, node));
        }
    }
}
