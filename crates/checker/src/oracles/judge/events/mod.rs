//! The part of the judge that concerns the Raft events of a server. Event files share its converter.
//!
//! A second judge sees those events, and this one takes over its violations. That check ends, with a waiver,
//! once the events no longer show the state of each node. For example, a node with a wiped disk may break any
//! promise, and the others cannot tell. A node that was removed and joins with an empty disk is a new node,
//! which has promised nothing, so the check goes on.

mod converter;
mod printed;

pub(crate) use converter::Converter;

use super::Judge;
use core::hash::{Hash, Hasher};
use printed::{Obstacle, PrintedEvents};
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::{
    Cause, ClientNote, Damage, DeclaredEvents, Directive, Note, ProgramNote, Request,
};
use seaworthy_record::violation::{Facts, Hindrance, Property, Violation};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Stamp};

/// The most characters of a line that a finding quotes.
const QUOTED_MAX: usize = 2_000;

/// How far the events of a server are checked.
#[derive(Clone, Debug)]
pub(super) struct ServerEvents {
    declared: DeclaredEvents,
    /// They begin when the first node names the initial members.
    checks: Option<PrintedEvents>,
    /// The number of their violations that were taken over.
    reported: usize,
    has_ended: bool,
    /// The nodes that are down, and whose disks have changed since their last event. `true` means wiped.
    changed_disks: SmallMap<ProcessId, bool>,
    /// The last line of any log, with the number of its record. A malformed event follows its whole line.
    last_line: Option<(u64, Box<str>)>,
}

impl ServerEvents {
    fn new(declared: DeclaredEvents) -> Self {
        Self {
            declared,
            checks: None,
            reported: 0,
            has_ended: false,
            changed_disks: SmallMap::new(),
            last_line: None,
        }
    }

    /// Returns the line of the event at `stamp`, as far as the records have it.
    fn line_of<'a>(&'a self, stamp: Stamp, event: &'a str) -> &'a str {
        match &self.last_line {
            Some((record, line)) if record + 1 == stamp.number && line.ends_with(event) => line,
            _ => event,
        }
    }
}

/// Hashes nothing: only `explore` compares judges, and it takes no server.
impl Hash for ServerEvents {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Judge {
    /// Returns the judge that checks a property.
    pub(super) fn judge_of(&self, property: Property) -> &Self {
        let events = self.server_events.as_deref().filter(|events| events.declared.show(property));
        events.and_then(|events| events.checks.as_ref()).map_or(self, PrintedEvents::judge)
    }

    /// Takes a note of a server that prints events. Returns whether the oracles must not see it: its roles
    /// and terms are only for steps and views.
    pub(super) fn note_of_server(&mut self, stamp: Stamp, process: ProcessId, note: &Note) -> bool {
        let nodes = u16::try_from(self.cluster.nodes.len()).expect("a judge is created with such a number");
        let Some(events) = self.server_events.as_deref_mut() else { return false };

        match note {
            Note::Role { .. } | Note::Term { .. } => {}
            Note::Members { members, .. } => {
                events.checks.get_or_insert_with(|| PrintedEvents::new(&events.declared, nodes, members));
            }
            Note::Program(note) => {
                match &**note {
                    ProgramNote::Event(text) => self.check_event(stamp, process, text),
                    ProgramNote::Printed(line) => events.last_line = Some((stamp.number, line.clone())),
                    ProgramNote::Client(ClientNote::Request(Request::Administer(name)))
                        if matches!(&**name, "join" | "remove")
                            && !events.declared.has(EventKind::Config) =>
                    {
                        self.end_server_events("the members change, and the servers print no `config`");
                    }
                    _ => {}
                }
                return false;
            }
            _ => return false,
        }
        self.cluster.noted(process, note);
        true
    }

    fn running_checks(&mut self) -> Option<&mut PrintedEvents> {
        self.server_events.as_deref_mut().filter(|events| !events.has_ended)?.checks.as_mut()
    }

    fn check_event(&mut self, stamp: Stamp, node: ProcessId, text: &str) {
        // A trace may name any process.
        if self.cluster.node(node).is_none() {
            return;
        }
        let Some(checks) = self.running_checks() else { return };
        match checks.take(stamp.at, node, text) {
            Ok(()) => self.take_over_violations(stamp),
            Err(Obstacle::Unknown(because)) => self.end_server_events(&because),
            // After a violation, a node may well print what no correct one would.
            Err(Obstacle::Mistake(_)) if !self.violations().is_empty() => {}
            Err(Obstacle::Mistake(why)) => {
                let line = self.server_events.as_ref().map_or(text, |events| events.line_of(stamp, text));
                let what = match line.char_indices().nth(QUOTED_MAX) {
                    Some((end, _)) => format!("{why}; its last line: {}…", &line[..end]),
                    None => format!("{why}; its last line: {line}"),
                };
                let facts = Facts::NoVerdict { hindrance: Hindrance::Events, what };
                self.violations.push_despite_waiver(Violation::of(facts, stamp, Some(node)));
                self.server_events.iter_mut().for_each(|events| events.has_ended = true);
            }
        }
    }

    /// Takes the start of a process.
    pub(super) fn boot_of_server(&mut self, process: ProcessId) {
        if self.server_events.as_ref().is_some_and(|events| events.changed_disks.contains_key(&process)) {
            self.end_for_changed_disk(process);
        }
    }

    /// Takes a change of a disk that no event shows. It is harmless while its node stays down.
    fn change_disk_of_server(&mut self, node: ProcessId, is_wiped: bool) {
        if self.cluster.node(node).is_some_and(|state| state.up) {
            self.end_for_changed_disk(node);
        } else if let Some(events) = &mut self.server_events {
            events.changed_disks.insert(node, is_wiped);
        }
    }

    fn end_for_changed_disk(&mut self, node: ProcessId) {
        self.end_server_events(&format!(
            "the disk of node {node} no longer holds what its events have reported"
        ));
    }

    /// Takes a node for a new one, unless its disk has kept a part of what the old one had stored.
    fn replace_server(&mut self, stamp: Stamp, node: ProcessId) {
        let Some(events) = &mut self.server_events else { return };
        if events.changed_disks.get(&node) == Some(&false) {
            return;
        }

        events.changed_disks.remove(&node);
        if let Some(checks) = self.running_checks() {
            checks.replace(stamp.at, node);
        }
    }

    /// Takes the end of a process.
    pub(super) fn crash_of_server(&mut self, stamp: Stamp, process: ProcessId) {
        if let Some(checks) = self.running_checks() {
            checks.crash(stamp.at, process);
            self.take_over_violations(stamp);
        }
    }

    /// Reports the new violations of the events at the record that has caused them.
    fn take_over_violations(&mut self, stamp: Stamp) {
        let Some(ServerEvents { checks: Some(checks), reported, .. }) = self.server_events.as_deref_mut()
        else {
            return;
        };
        let all = checks.judge().violations();
        for found in &all[core::mem::replace(reported, all.len())..] {
            if !self.violations.is_closed(found.property) {
                self.violations.push(found.property, Violation { record: stamp.number, ..found.clone() });
            }
        }
    }

    pub(super) fn follow_server_events(&mut self, stamp: Stamp, directive: &Directive) {
        let because = match directive {
            Directive::Rules(nodes) => {
                let all = Vec::from_iter(nodes.iter().map(|rules| rules.program.as_ref()?.events.as_ref()));
                let Some(declared) = all.iter().copied().flatten().next() else {
                    return self.end_server_events(OTHER_EVENTS);
                };
                let events =
                    self.server_events.get_or_insert_with(|| Box::new(ServerEvents::new(declared.clone())));
                if all.iter().all(|other| *other == Some(&events.declared)) {
                    return;
                }
                OTHER_EVENTS
            }
            Directive::Damage { damage: Damage::None, .. } => return,
            Directive::Damage { node, .. } => return self.change_disk_of_server(*node, false),
            Directive::DataLoss { node, is_wiped } => return self.change_disk_of_server(*node, *is_wiped),
            Directive::Replaced { node } => return self.replace_server(stamp, *node),
            Directive::DataRestored { .. } | Directive::Restored | Directive::NewCluster { .. } => {
                "a disk was restored, which no event shows"
            }
            _ => return,
        };
        self.end_server_events(because);
    }

    fn end_server_events(&mut self, because: &str) {
        if let Some(events) = self.server_events.as_deref_mut().filter(|events| !events.has_ended) {
            events.has_ended = true;
            let checked = Vec::from_iter(Self::SAFETY.into_iter().filter(|it| events.declared.show(*it)));
            self.waive(&checked, Cause::MissingReports, because);
        }
    }
}

const OTHER_EVENTS: &str = "the versions of the server print different events";

#[cfg(test)]
mod tests;
