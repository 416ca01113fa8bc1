//! Finds the stages of the work that a discovery run causes: its start, its first syncs, and its end.
//!
//! A server may store everything from one line. Its sites then cannot tell a vote from an entry, but the
//! order of its syncs can. Their files tell two ways of doing the same work apart, such as a catch-up from
//! the log and one from a snapshot.

use super::shapes::masked;
use super::{BEFORE_PATH, Survey, Visit};
use crate::trials::discovery::{Discovery, Phase};
use crate::trials::overlaps::Work;
use crate::trials::points::Kind;
use core::ops::Range;
use seaworthy_record::record::{ClientNote, FileAction, ProgramNote, Record, Request};
use seaworthy_scenario::SiteAction;
use sim_core::Fault;
use sim_core::order::sort_by_key;

/// How many syncs are stages if one node does the work, and how many of each node if several do. Higher
/// limits would reach deeper into the work, but each stage needs its own trials. An election involves several
/// nodes and few writes, so its limit is lower.
const SYNCS_OF_ONE: usize = 6;
const SYNCS_OF_EACH: usize = 3;

/// What a node has done in a phase, as indexes of records.
#[derive(Default)]
pub(super) struct Part {
    node: u16,
    /// Its file operations and its lines.
    pub(super) all: Vec<usize>,
    /// Its syncs, each with the shape of its path.
    pub(super) syncs: Vec<(usize, String)>,
}

impl Survey<'_> {
    pub(super) fn find_stages(&mut self, phases: &[Phase]) {
        // The calls of several clients have no stages.
        for phase in phases.iter().filter(|phase| phase.work != Work::Writes) {
            let records = self.records_of(phase);
            if let Some(node) = phase.node {
                let part = self.part(node, records.clone());
                self.add_part(phase, &phase.name, &part);
                if self.trial.discovery == Some(Discovery::Operations) {
                    self.find_completion(phase, &part);
                }
                self.find_call(phase, node, records);
                continue;
            }

            let connected = self.connected_voters().into_iter();
            let mut parts = Vec::from_iter(connected.map(|node| self.part(node, records.clone())));
            sort_by_key(&mut parts, |part| part.syncs.first().map_or(usize::MAX, |(index, _)| *index));
            for (part, order) in parts.iter().zip(["first", "second", "third"]) {
                self.add_part(phase, &format!("{} on the {order} node", phase.name), part);
            }
        }
    }

    /// Returns the indexes of the records of a phase.
    pub(super) fn records_of(&self, phase: &Phase) -> Range<usize> {
        self.index_of_step(phase.steps.start)..self.index_of_step(phase.steps.end)
    }

    /// Returns the voters that the discovery run did not isolate. Only those take part in an election.
    pub(super) fn connected_voters(&self) -> Vec<u16> {
        self.victims.voters.iter().copied().filter(|node| !self.is_isolated(*node)).collect()
    }

    fn is_isolated(&self, node: u16) -> bool {
        self.run.records.iter().any(|(_, record)| {
            matches!(record, Record::Injected { fault: Fault::Isolate { process, .. } } if process.0 == node)
        })
    }

    pub(super) fn part(&self, node: u16, records: Range<usize>) -> Part {
        let mut part = Part { node, ..Part::default() };
        for index in records {
            let record = &self.run.records[index].1;
            let Some((_, note)) = ProgramNote::of(record).filter(|(of, _)| of.0 == node) else { continue };
            if matches!(note, ProgramNote::File(_) | ProgramNote::Printed(_)) {
                part.all.push(index);
            }
            if let ProgramNote::File(operation) = note
                && operation.action == FileAction::Sync
            {
                part.syncs.push((index, masked(&operation.path)));
            }
        }
        part
    }

    fn add_part(&mut self, phase: &Phase, work: &str, Part { node, all, syncs }: &Part) {
        for (stage, index) in [("start", all.first()), ("end", all.last())] {
            if let Some(index) = index {
                let visit = Visit { index: *index, node: *node, is_at_file: false };
                self.add(format!("the {stage} of {work}"), Kind::Stage, visit);
            }
        }

        let kind = if phase.has_promises { Kind::Promise } else { Kind::Stage };
        let count = if phase.node.is_some() { SYNCS_OF_ONE } else { SYNCS_OF_EACH };
        for (number, (index, path)) in (1..=count).zip(syncs) {
            self.add(
                format!("sync {number} of {work}{BEFORE_PATH}{path}"),
                kind,
                Visit { index: *index, node: *node, is_at_file: true },
            );
        }
    }

    /// Finds the file operations that may complete an operation, however many come before them.
    fn find_completion(&mut self, phase: &Phase, part: &Part) {
        let actions =
            [(SiteAction::Sync, "sync"), (SiteAction::Rename, "rename"), (SiteAction::Remove, "removal")];
        for (action, noun) in actions {
            if let Some(index) = self.last_of(action, part) {
                let visit = Visit { index, node: part.node, is_at_file: true };
                self.add(format!("the last {noun} of {}", phase.name), Kind::Completion, visit);
            }
        }
    }

    /// Returns the index of a node's last file operation with this action.
    pub(super) fn last_of(&self, action: SiteAction, part: &Part) -> Option<usize> {
        part.all.iter().copied().rfind(|index| match ProgramNote::of(&self.run.records[*index].1) {
            Some((_, ProgramNote::File(operation))) => SiteAction::of(&operation.action) == action,
            _ => false,
        })
    }

    /// Returns the index of the first request for an operation in a phase.
    pub(super) fn request_in(&self, phase: &Phase) -> Option<usize> {
        self.records_of(phase).find(|index| {
            let note = ClientNote::of(&self.run.records[*index].1);
            matches!(note, Some((_, ClientNote::Request(Request::Administer(_)))))
        })
    }

    /// Finds the request for an operation and its answer. Those exist even if the node shows nothing.
    fn find_call(&mut self, phase: &Phase, node: u16, records: Range<usize>) {
        let mut admin_client = None;
        for index in records {
            let Some((client, note)) = ClientNote::of(&self.run.records[index].1) else { continue };
            let visit = Visit { index, node, is_at_file: false };
            match note {
                ClientNote::Request(Request::Administer(_)) => {
                    admin_client = Some(client);
                    self.add(format!("the request for {}", phase.name), Kind::Stage, visit);
                }
                ClientNote::Answer(_) if admin_client == Some(client) => {
                    admin_client = None;
                    self.add(format!("the answer to {}", phase.name), Kind::Stage, visit);
                }
                _ => {}
            }
        }
    }
}
