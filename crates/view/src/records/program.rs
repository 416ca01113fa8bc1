//! What the records of a whole program show, and the short report of its failure.

use super::Records;
use super::goroutines::Goroutines;
use crate::program::crashes::Losses;
use crate::program::{files, recognition_in, stack, stalls};
use seaworthy_record::record::{Frame, ProgramNote, Recognition};
use seaworthy_record::text::time;
use seaworthy_record::violation::{Property, Violation};
use sim_core::{ProcessId, VirtualTime};

/// The most stalls, frames of a stack, and nodes with blocked goroutines in a short report.
const GIST_MAX: usize = 3;

impl<'a> Records<'a> {
    /// Returns what was recognised in the nodes, if they are whole programs.
    #[must_use]
    pub fn recognition(self) -> Option<&'a Recognition> {
        let of_past = self.past().and_then(|past| past.recognition.as_ref());
        of_past.or_else(|| recognition_in(&self.lines.first()?.1))
    }

    /// Returns each line that a node or a client has printed, with its time and its process.
    pub fn printed(self) -> impl Iterator<Item = (VirtualTime, ProcessId, &'a str)> {
        self.lines.iter().filter_map(|(stamp, record)| match ProgramNote::of(record)? {
            (process, ProgramNote::Printed(line)) => Some((stamp.at, process, &**line)),
            _ => None,
        })
    }

    /// Returns whether the nodes are servers, so that no record has a log or a message of Raft.
    #[must_use]
    pub fn is_opaque(self) -> bool {
        self.recognition().is_some_and(Recognition::is_opaque)
    }

    /// Returns whether the nodes report nothing, so that their records are inferred and may be late.
    pub(crate) fn has_inferred_records(self) -> bool {
        self.recognition().is_some()
    }

    /// Returns whether the records show what the nodes store. Those of a program do only if it says what its
    /// writes mean.
    #[must_use]
    pub fn shows_disks(self) -> bool {
        self.checks(Property::MonotonicDurableTerm)
    }

    /// Returns whether the records show the logs. If the entries in the calls of a program are not
    /// recognised, its records have only what it applies, with guessed terms.
    pub(crate) fn shows_logs(self) -> bool {
        self.checks(Property::LogMatching)
    }

    fn checks(self, property: Property) -> bool {
        let mut unchecked = self.recognition().into_iter().flat_map(|it| &it.unchecked);
        // The events of a server are checked, but only their roles and terms become records.
        !self.is_opaque() && !unchecked.any(|(properties, _)| properties.contains(&property))
    }

    /// Returns the stack of the goroutine that ended its program, if that is the violation.
    pub(crate) fn stack_of(self, violation: &Violation) -> Option<&'a [Frame]> {
        let before = self.up_to(violation.record.checked_sub(1)?).last();
        match ProgramNote::of(&before.filter(|(stamp, _)| stamp.number + 1 == violation.record)?.1)? {
            (_, ProgramNote::Stack(frames)) => Some(frames),
            _ => None,
        }
    }

    /// Returns a few lines about the failure of a program: the stack with which it ended, the goroutines that
    /// are blocked, what crashes did to files, and the stalls, of which the run had `stalls`. Needs only the
    /// records of those.
    #[must_use]
    pub fn gist(self, violation: &Violation, stalls: u64) -> Vec<String> {
        let mut lines = stack(self.stack_of(violation).unwrap_or_default(), GIST_MAX, 2);
        let blocked = Goroutines::at_failure(self, violation).into_iter().map(|node| node.blocked());
        lines.extend(blocked.filter(|lines| !lines.is_empty()).take(GIST_MAX).flatten());
        lines.extend(files::failures(violation, self.up_to(violation.record)));
        lines.extend(Losses::before(violation, self.lines).gist());
        lines.extend(self.last_stalls(violation, stalls));
        lines
    }

    /// Returns a line for each of the `stalls` stalls of a run. Of more than a few, it names those that end
    /// at the violation.
    #[must_use]
    pub fn last_stalls(self, violation: &Violation, stalls: u64) -> Vec<String> {
        let mut shown = stalls::all(self.up_to(violation.record));
        if stalls > GIST_MAX as u64 {
            shown.retain(|stall| stall.leads_to(violation));
            shown.truncate(GIST_MAX);
        }
        let line = |stall: &stalls::Stalled| {
            format!("{}, from {} on", stall.sentence(), time(stall.begin.at.nanos()))
        };
        let mut lines: Vec<String> = shown.iter().map(line).collect();
        if stalls > GIST_MAX as u64 {
            lines.push(format!("the run has {stalls} stalls; shrinking looks for those that matter"));
        }
        lines
    }
}
