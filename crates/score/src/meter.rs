//! Measures one run from its records. Captions of the scenario (`note`) say when.
//!
//! The meter counts from `score: start` to `score: end`, or else from the beginning to the end of the run. At
//! `score: catch up` it notes the commit index. A running node has caught up when it applies a later entry,
//! and the slowest node gives the figure.

use seaworthy_outcome::ServiceFigures;
use seaworthy_record::record::{Members, MessageFacts, Note, ProgramNote, Record, Role};
use seaworthy_runner::CallMeter;
use seaworthy_scenario::Step;
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{Interest, Observer, ProcessId, RecordKind, Span, Stamp, VirtualTime};

const START: &str = "score: start";
const CATCH_UP: &str = "score: catch up";
const END: &str = "score: end";
/// The size of every message of a node that does not report sizes (`Node::size`).
const SIZE_UNKNOWN: u32 = 64;

/// Checks that the captions for the meter are known, and that none follows the end.
pub(super) fn check_captions(steps: &[Step]) -> Result<(), String> {
    let mut has_ended = false;
    for step in steps {
        step.blocks().into_iter().try_for_each(check_captions)?;
        let Step::Note(text) = step else { continue };
        let is_known = [START, CATCH_UP, END].contains(&text.as_str());
        if !is_known && text.to_lowercase().starts_with("score:") {
            return Err(format!("unknown note {text:?}: expected {START:?}, {CATCH_UP:?} or {END:?}"));
        }
        if is_known && has_ended {
            return Err(format!("{text:?} comes after {END:?}: expected it before"));
        }
        has_ended |= text == END;
    }
    Ok(())
}

/// The measurements of a run, or their sum over several runs.
#[derive(Clone, Debug, Default)]
pub struct Sample {
    pub(super) runs: u64,
    pub(super) duration: Span,
    pub(super) service: ServiceFigures,
    pub(super) elections: u64,
    pub(super) commits: u64,
    pub(super) messages: u64,
    pub(super) bytes: u64,
    pub(super) has_sizes: bool,
    /// The longest catch-up of each run, and the number of runs that had one.
    pub(super) catch_up: Span,
    pub(super) catch_ups: u64,
    /// The number of runs that ended while a running node had not caught up.
    pub(super) behind: u64,
}

impl Sample {
    /// Adds the measurements of other runs.
    pub fn add(&mut self, other: &Self) {
        self.runs += other.runs;
        self.duration = self.duration.plus(other.duration);
        self.service.longest_gap = self.service.longest_gap.max(other.service.longest_gap);
        self.service.outages = self.service.outages.plus(other.service.outages);
        self.service.latencies.merge(&other.service.latencies);
        self.elections += other.elections;
        self.commits += other.commits;
        self.messages += other.messages;
        self.bytes += other.bytes;
        self.has_sizes |= other.has_sizes;
        self.catch_up = self.catch_up.plus(other.catch_up);
        self.catch_ups += other.catch_ups;
        self.behind += other.behind;
    }
}

#[derive(Default)]
pub(super) struct Meter {
    nodes: u16,
    sample: Sample,
    calls: CallMeter,
    start: VirtualTime,
    end: Option<VirtualTime>,
    committed: u64,
    up: SmallSet<ProcessId>,
    leader: Option<ProcessId>,
    members: SmallMap<ProcessId, Members>,
    applied: SmallMap<ProcessId, u64>,
    /// The nodes that must catch up: since when, and the commit index at that time.
    behind: SmallMap<ProcessId, (VirtualTime, u64)>,
}

impl Meter {
    pub(super) fn new(nodes: u16) -> Self {
        Self { nodes, ..Self::default() }
    }

    /// Returns the sample of a run that ended at `now`.
    pub(super) fn finish(mut self, now: VirtualTime) -> Sample {
        let end = self.end.unwrap_or(now);
        let behind = u64::from(self.behind.keys().any(|node| self.lags(*node)));
        Sample {
            runs: 1,
            duration: end.since(self.start),
            service: self.calls.take(end),
            behind,
            ..self.sample
        }
    }

    /// Whether a running member has not applied all committed entries.
    fn lags(&self, node: ProcessId) -> bool {
        let members = self.leader.and_then(|leader| self.members.get(&leader));
        self.up.contains(&node)
            && members.is_none_or(|members| members.contains(node))
            && self.applied.get(&node).copied().unwrap_or(0) < self.committed
    }

    fn caption(&mut self, now: VirtualTime, text: &str) {
        match text {
            START => {
                self.calls.take(now);
                self.start = now;
                self.sample = Sample::default();
            }
            CATCH_UP => {
                for node in &self.up {
                    self.behind.get_or_insert(*node, (now, self.committed));
                }
            }
            END => self.end = Some(now),
            _ => {}
        }
    }

    fn note(&mut self, now: VirtualTime, process: ProcessId, note: &Note) {
        match note {
            Note::Role { role: Role::Leader, .. } => {
                self.sample.elections += 1;
                self.leader = Some(process);
            }
            Note::Members { members, .. } => {
                self.members.insert(process, Members::clone(members));
            }

            Note::Installed(snapshot) => {
                self.applied.insert(process, snapshot.index);
            }
            Note::Program(note) => {
                if let ProgramNote::Rewound { index, .. } = **note {
                    self.applied.insert(process, index);
                }
            }
            Note::Commit { index } if *index > self.committed => {
                self.sample.commits += index - self.committed;
                self.committed = *index;
            }
            // A snapshot does not count: a node that gets one after another is still behind.
            Note::Apply { index, .. } => {
                self.applied.insert(process, *index);
                if let Some(&(since, committed)) = self.behind.get(&process)
                    && *index > committed
                {
                    self.behind.remove(&process);
                    self.sample.catch_up = self.sample.catch_up.max(now.since(since));
                    self.sample.catch_ups = 1;
                }
            }
            _ => self.calls.note(now, process, note),
        }
    }
}

impl Observer<MessageFacts, Note> for Meter {
    fn interest(&self) -> Interest {
        use RecordKind::{Booted, Crashed, Marked, Noted, Sent};
        const { Interest::of(&[Booted, Crashed, Marked, Noted, Sent]) }
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        if self.end.is_some() {
            return;
        }

        match record {
            Record::Noted { process, note } => self.note(stamp.at, *process, note),
            Record::Sent { id, bytes, .. } if id.from.0 < self.nodes && id.to.0 < self.nodes => {
                self.sample.messages += 1;
                self.sample.bytes += u64::from(*bytes);
                self.sample.has_sizes |= *bytes != SIZE_UNKNOWN;
            }
            Record::Marked { text } => self.caption(stamp.at, text),
            Record::Booted { process, .. } if process.0 < self.nodes => {
                self.up.insert(*process);
            }
            Record::Crashed { process, .. } => {
                self.up.remove(process);
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Figures;
    use seaworthy_runner::Run;
    use seaworthy_scenario::Scenario;

    fn scenario(fields: &str) -> Scenario {
        Scenario::parse("x", &format!(r#"{{ "name": "x", "nodes": 4, {fields} }}"#)).unwrap()
    }

    #[test]
    fn only_a_member_that_lacks_entries_is_behind() {
        for (voters, proposes, behind) in
            [("0, 1, 2, 3", true, 1), ("0, 1, 2", true, 0), ("0, 1, 2, 3", false, 0)]
        {
            let verb = if proposes { "propose" } else { "note" };
            let scenario = scenario(&format!(
                r#""members": {{ "voters": [{voters}] }}, "steps": [{{ "isolate": 3 }}, {{ "sleep": "2s" }},
                {{ "note": "{CATCH_UP}" }}, {{ "{verb}": "x" }}, {{ "sleep": "1s" }}, {{ "note": "{END}" }}]"#
            ));
            let mut meter = Meter::new(4);
            let outcome = Run::new(&scenario).observer(&mut meter).run().unwrap();
            assert_eq!(meter.finish(outcome.at).behind, behind, "{voters} {verb}");
        }
    }

    #[test]
    fn misspelt_and_misplaced_captions_are_refused() {
        let check = |texts: [&str; 2]| check_captions(&texts.map(|text| Step::Note(text.into())));
        assert_eq!(check([START, END]), Ok(()));
        assert!(check([END, START]).unwrap_err().contains("comes after"));
        assert!(check([START, "score: catchup"]).unwrap_err().contains("unknown note"));
    }

    #[test]
    fn a_node_that_reports_no_sizes_has_no_bytes_per_commit() {
        let mut records = Vec::new();
        let outcome = Run::new(&Scenario::new("idle", 3)).observer(&mut records).run().unwrap();
        let bytes_per_commit = |size: u32| {
            let mut meter = Meter::new(3);
            for (stamp, mut record) in records.clone() {
                if let Record::Sent { bytes, .. } = &mut record {
                    *bytes = size;
                }
                meter.observe(stamp, &record);
            }
            Figures::of(&meter.finish(outcome.at)).bytes_per_commit
        };
        assert!(bytes_per_commit(63) >= Some(4 * 63));
        assert_eq!(bytes_per_commit(64), None);
    }
}
