//! Finds the calls in a program's own code that have caused a record.

use crate::records::Records;
use crate::words::Words;
use seaworthy_record::record::{Frame, MessageFacts, Note, ProgramNote, Record, Role};
use sim_core::{ProcessId, Stamp};

/// A message, a write or an applied entry, with the calls that have caused it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Action<'a> {
    pub(crate) node: ProcessId,
    /// The record with its origin, which comes before all others of it.
    pub(crate) begin: u64,
    /// Innermost first; at least one.
    pub(crate) frames: &'a [Frame],
    /// The record that says most about it.
    shown: &'a (Stamp, Record),
}

/// Returns how well a record describes an action, or `None` if it may have another cause.
fn rank(record: &Record, nodes: u16) -> Option<u8> {
    match record {
        Record::Sent { facts: MessageFacts::Tcp(_), .. } => None,
        Record::Sent { id, .. } => (id.to.0 < nodes).then_some(3),
        Record::Noted { note, .. } => match note {
            Note::Apply { .. } | Note::Installed(_) => Some(2),
            Note::Program(note) => matches!(**note, ProgramNote::Rewound { .. }).then_some(2),
            Note::Vote { .. } | Note::Truncate { .. } | Note::Role { role: Role::Leader, .. } => Some(1),
            Note::Append { .. } | Note::Commit { .. } | Note::Term { .. } | Note::Snapshot(_) => Some(0),
            _ => None,
        },
        _ => None,
    }
}

/// Returns the origin that a record begins for a node. It is empty if the record only ends one.
fn origin_in(record: &Record, node: ProcessId) -> Option<&[Frame]> {
    match (record, ProgramNote::of(record)) {
        (_, Some((its, ProgramNote::Origin(frames)))) if its == node => Some(frames),
        (Record::Booted { process, .. }, _) if *process == node => Some(&[]),
        _ => None,
    }
}

impl<'a> Action<'a> {
    /// Returns the action that a record belongs to, if its origin is known.
    pub(crate) fn of(run: Records<'a>, number: u64) -> Option<Self> {
        let before = run.up_to(number);
        let (stamp, record) = before.last().filter(|(stamp, _)| stamp.number == number)?;
        let node = record.process()?;
        let is_breach =
            matches!(ProgramNote::of(record), Some((_, ProgramNote::Broke(_) | ProgramNote::Kept)));
        if rank(record, run.nodes).is_none() && !is_breach {
            return None;
        }

        let mut instant = before.iter().enumerate().rev().take_while(|(_, (other, _))| other.at == stamp.at);
        let (index, frames) = instant.find_map(|(index, (_, it))| Some((index, origin_in(it, node)?)))?;
        let lasts = |(other, it): &&(Stamp, Record)| other.at == stamp.at && origin_in(it, node).is_none();
        let own =
            run.lines[index + 1..].iter().take_while(lasts).filter(|(_, it)| it.process() == Some(node));
        let (_, shown) =
            own.filter_map(|line| Some((rank(&line.1, run.nodes)?, line))).max_by_key(|it| it.0)?;

        (!frames.is_empty()).then_some(Self { node, begin: before[index].0.number, frames, shown })
    }

    /// Returns `node 2 sends a vote (term 1) to node 0`.
    pub(crate) fn sentence(&self, words: &Words) -> String {
        let does = match self.shown {
            (_, Record::Sent { id, facts, .. }) => {
                format!("sends {} to {}", words.object(facts), words.name(id.to))
            }
            (stamp, record) => words.phrase(*stamp, record).spell(words),
        };
        format!("{} {does}", words.name(self.node))
    }
}
