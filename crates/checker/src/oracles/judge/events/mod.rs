//! The part of the judge that concerns the Raft events of a server. Event files share its converter.
//!
//! A second judge sees those events, and this one takes over its violations. That check ends, with a waiver,
//! once the events no longer show the state of each node. For example, a node with a wiped disk may break any
//! promise, and the others cannot tell.

mod converter;
mod printed;

pub(crate) use converter::Converter;

use super::Judge;
use crate::record::{Cause, ClientNote, Damage, DeclaredEvents, Directive, Note, ProgramNote, Request};
use crate::violation::{Facts, Hindrance, Property, Violation};
use core::hash::{Hash, Hasher};
use printed::{Obstacle, PrintedEvents};
use seaworthy_record::raft::EventKind;
use seaworthy_text::short;
use sim_core::{ProcessId, Stamp};

/// How far the events of a server are checked.
#[derive(Clone, Debug)]
pub(super) struct ServerEvents {
    declared: DeclaredEvents,
    /// They begin when the first node names the initial members.
    checks: Option<PrintedEvents>,
    /// The number of their violations that were taken over.
    reported: usize,
    has_ended: bool,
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
                let what = format!("{why}; its last line: {}", short(text));
                let facts = Facts::NoVerdict { hindrance: Hindrance::Events, what };
                self.violations.push_despite_waiver(Violation::of(facts, stamp, Some(node)));
                self.server_events.iter_mut().for_each(|events| events.has_ended = true);
            }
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

    pub(super) fn follow_server_events(&mut self, directive: &Directive) {
        let because = match directive {
            Directive::Rules(nodes) => {
                let all = Vec::from_iter(nodes.iter().map(|rules| rules.program.as_ref()?.events.as_ref()));
                let Some(declared) = all.iter().copied().flatten().next() else {
                    return self.end_server_events(OTHER_EVENTS);
                };
                let events = self.server_events.get_or_insert_with(|| {
                    let declared = declared.clone();
                    Box::new(ServerEvents { declared, checks: None, reported: 0, has_ended: false })
                });
                if all.iter().all(|other| *other == Some(&events.declared)) {
                    return;
                }
                OTHER_EVENTS.to_string()
            }
            Directive::Damage { damage: Damage::None, .. } => return,
            Directive::Damage { node, .. } | Directive::DataLoss { node, .. } => {
                format!("the disk of node {node} no longer holds what its events have reported")
            }
            Directive::Replaced { node } => format!("node {node} joins again, without its earlier promises"),
            Directive::DataRestored { .. } | Directive::Restored | Directive::NewCluster { .. } => {
                "a disk was restored, which no event shows".to_string()
            }
            _ => return,
        };
        self.end_server_events(&because);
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
