//! The evidence that an accepted finding demands of a run, and the evidence to propose for a new one.

mod collect;
mod conflicts;
mod event;
#[cfg(test)]
mod tests;

pub use collect::{ADMINISTER, CLOCK_JUMP, OPTIONS, collect, without_numbers};
pub use event::Event;

use crate::results::{Evidence, EvidenceKind};
use crate::toml::toml_line;
use seaworthy_record::record::Frame;
use sim_core::Span;
use sim_core::order::sort_by_key;

/// The most names of one kind in a proposed entry. More would hide fewer other bugs, but also match fewer
/// runs of the same bug.
const PROPOSED_MAX: usize = 2;

/// The frames of every exit of a Go program whose function table is too old to read.
const FRAMES_OF_ANY_EXIT: [&str; 3] = ["os", "runtime", "syscall"];

/// What a run must show, besides its signature.
#[derive(Clone, Debug, Default)]
pub struct Demands {
    /// The kind and the name of each piece of evidence.
    pub names: Vec<(EvidenceKind, String)>,
    /// The longest time from each of them to the violation.
    pub within: Option<Span>,
}

/// Returns the key of an entry for a kind of evidence.
pub const fn key(kind: EvidenceKind) -> &'static str {
    match kind {
        EvidenceKind::Stack => "stack",
        EvidenceKind::Blocked | EvidenceKind::Stuck => "blocked",
        EvidenceKind::Stall => "stall",
        EvidenceKind::Printed => "printed",
        EvidenceKind::After => "after",
        EvidenceKind::AfterAnywhere => "after_anywhere",
        EvidenceKind::Option | EvidenceKind::ChangedSetting => "option",
        EvidenceKind::Step => "step",
    }
}

/// Returns the time from the last occurrence of what an entry calls `name` to the violation.
fn age(evidence: &Evidence, kind: EvidenceKind, name: &str) -> Option<Span> {
    use EvidenceKind::*;
    let is_meant = |found: &String| match kind {
        Stack | Blocked | Stuck | Stall => {
            Frame { function: found.clone(), file: String::new(), line: 0 }.is(name)
        }
        Printed => found.contains(name),
        After | AfterAnywhere | Option | ChangedSetting | Step => found == name,
    };
    let ages = evidence.get(&kind)?.iter().filter(|(found, _)| is_meant(found));
    ages.map(|(_, millis)| Span::from_nanos(millis.saturating_mul(1_000_000))).min()
}

/// What keeps a run from meeting the demands.
pub(super) enum Mismatch<'a> {
    Lacks(EvidenceKind, &'a str),
    /// A thread hangs in this function, and the entry names no such thread.
    Stuck(&'a str),
}

impl Demands {
    /// Returns whether nearly every run meets the demands.
    pub(super) fn are_trivial(&self) -> bool {
        self.names.iter().all(|(kind, name)| match kind {
            EvidenceKind::After | EvidenceKind::AfterAnywhere => {
                self.within.is_none()
                    && [Event::Elected, Event::Campaign].iter().any(|event| event.name() == name)
            }
            EvidenceKind::Step => ["sleep", "if", "propose"].contains(&name.as_str()),
            _ => false,
        })
    }

    /// Returns `None` if a run with this evidence meets the demands.
    pub(super) fn mismatch<'a>(&'a self, evidence: &'a Evidence) -> Option<Mismatch<'a>> {
        // A thread that hangs blocks others, and so produces the evidence of unrelated causes.
        let names_stuck = |(kind, name): &(EvidenceKind, String)| {
            *kind == EvidenceKind::Blocked && age(evidence, EvidenceKind::Stuck, name).is_some()
        };
        if let Some(function) = evidence.get(&EvidenceKind::Stuck).and_then(|all| all.keys().next())
            && !self.names.iter().any(names_stuck)
        {
            return Some(Mismatch::Stuck(function));
        }

        let is_recent = |age: Span| self.within.is_none_or(|within| age <= within);
        let lacking =
            self.names.iter().find(|(kind, name)| !age(evidence, *kind, name).is_some_and(is_recent));
        lacking.map(|(kind, name)| Mismatch::Lacks(*kind, name))
    }

    /// Chooses from the evidence of a run. What its minimal reproduction lacks is no part of the cause.
    pub(super) fn proposed(run: &Evidence, minimal: Option<&Evidence>) -> Self {
        use EvidenceKind::*;
        let all = |kind| run.get(&kind).into_iter().flatten().map(|(name, _)| name.as_str());
        let is_needed =
            |kind, name: &str| [run, minimal.unwrap_or(run)].iter().all(|it| age(it, kind, name).is_some());
        let needed = |kind| all(kind).filter(move |name| is_needed(kind, name)).take(PROPOSED_MAX);

        let mut names = Vec::new();
        let frames = all(Stack).filter(|name| !FRAMES_OF_ANY_EXIT.contains(name) && is_needed(Stack, name));
        names.extend(frames.take(PROPOSED_MAX).map(|name| (Stack, name)));
        names.extend(needed(Stuck).chain(all(Stuck)).take(1).map(|name| (Blocked, name)));
        // Most stalls, events and options of a long run have nothing to do with its failure.
        if minimal.is_some() {
            names.extend(needed(Stall).map(|name| (Stall, name)));
            let events = Event::ALL.iter().filter(|event| !event.is_in_every_run()).filter_map(|event| {
                let kind = [After, AfterAnywhere].into_iter().find(|kind| is_needed(*kind, event.name()))?;
                Some((kind, event.name()))
            });
            names.extend(events.take(PROPOSED_MAX));

            let options = all(Option).filter(|name| OPTIONS.contains(name) && is_needed(Option, name));
            let settings = all(ChangedSetting).filter(|name| is_needed(ChangedSetting, name));
            names.extend(options.take(PROPOSED_MAX).chain(settings).map(|name| (Option, name)));

            let is_telling = |name: &str| name.starts_with(ADMINISTER) || name == CLOCK_JUMP;
            let steps = all(Step).filter(|name| is_telling(name) && is_needed(Step, name));
            names.extend(steps.take(PROPOSED_MAX).map(|name| (Step, name)));
        }

        sort_by_key(&mut names, |(kind, _)| *kind);
        Self { names: names.into_iter().map(|(kind, name)| (kind, name.to_string())).collect(), within: None }
    }

    /// Returns the names as lines of an entry.
    pub(super) fn lines(&self) -> impl Iterator<Item = String> {
        let kinds = self.names.chunk_by(|one, next| one.0 == next.0);
        kinds.filter_map(|all| toml_line(key(all[0].0), all.iter().map(|(_, name)| name.as_str())))
    }
}
