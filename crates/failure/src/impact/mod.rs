//! Searches for the client-visible impact of a broken rule: wrong answers to clients, or nodes that apply
//! different commands.
//!
//! A run ends at its first violation, usually before any data is lost. The runs of this search set
//! `check_only`, so they continue. A run counts if it first breaks the rule of the failure, stays within the
//! fault model, and then shows an impact. The result is an ordinary capsule.
//!
//! `search` orders the runs and keeps their budget, `candidates` draws their scenarios, and `rounds` draws
//! the steps that look for an impact. None of them may know about a particular bug or the command line.

mod candidates;
mod rounds;
mod search;

use crate::capsule::Capsule;
use crate::cost::Meter;
use crate::recordings::Recordings;
use crate::shrink::IsStopped;
use search::Search;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::{Necessity, Property, RuleId, Violation};
use seaworthy_runner::Unavailable;
use std::sync::Arc;

/// The budget of the search, in events as `cost.rs` counts them. Shrinking its result may take as much again.
/// A larger budget would miss fewer impacts, but the user may wait for all of it when there is none.
pub const EVENTS_MAX: u64 = 750_000;

/// Costly nodes and nodes in a child process get this part of the budget: all of it would last many seconds.
const SLOW_NODE_DIVISOR: u64 = 2;

/// What users of the cluster would suffer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ImpactKind {
    /// The cluster replaced an acknowledged write, and the answers to clients are not linearizable.
    LostWrite,
    /// The answers to clients are not linearizable for another reason, such as a stale read.
    WrongAnswer,
    /// Different commands were applied at one index, or led to different states: on two nodes, or on one that
    /// has restarted.
    TwoStates,
}

impl ImpactKind {
    /// Returns the impact that a violation of a run shows, if any.
    #[must_use]
    pub fn of(violation: &Violation, outcome: &Outcome) -> Option<Self> {
        match violation.rule_id()? {
            RuleId::NotLinearizable if outcome.lost_entry().is_some_and(|lost| lost.was_acknowledged) => {
                Some(Self::LostWrite)
            }
            RuleId::NotLinearizable => Some(Self::WrongAnswer),
            RuleId::AppliedOtherCommand | RuleId::StatesDiffer => Some(Self::TwoStates),
            _ => None,
        }
    }

    /// Returns the name in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::LostWrite => "lost_write",
            Self::WrongAnswer => "wrong_answer",
            Self::TwoStates => "two_states",
        }
    }

    /// Returns the impact in words.
    #[must_use]
    pub const fn phrase(self) -> &'static str {
        match self {
            Self::LostWrite => "an acknowledged write was lost",
            Self::WrongAnswer => "clients got answers that are not linearizable",
            Self::TwoStates => "state machines diverged at one log index",
        }
    }
}

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Searched {
    /// The number of runs, without those that shrank the result.
    pub runs: u32,
    /// The impact, and the capsule of the run that shows it.
    pub found: Option<(ImpactKind, Capsule)>,
}

/// Returns whether a search could add to a failure. It can if the failure concerns safety and shows no impact
/// yet.
#[must_use]
pub fn is_worth_a_search(capsule: &Capsule) -> bool {
    let Violation { property, .. } = capsule.violation;
    let is_impact = property == Property::Linearizability
        || matches!(
            capsule.violation.rule_id(),
            Some(
                RuleId::AppliedOtherCommand
                    | RuleId::ReplicasDisagree
                    | RuleId::StatesDiffer
                    | RuleId::StaleRead
                    | RuleId::ExecutedTwice
            )
        );
    let costs_only_service = property == Property::Conformance
        && capsule.violation.rule_id().is_some_and(|rule| rule.necessity() != Necessity::Safety);
    is_about_safety(property) && !costs_only_service && !is_impact && capsule.scenario.check_only.is_empty()
}

fn is_about_safety(property: Property) -> bool {
    !matches!(property, Property::NoPanic | Property::Convergence | Property::Expectation)
        && !Property::SERVICE.contains(&property)
        && !Property::OUTSIDE.contains(&property)
}

/// Searches for the impact of the rule that a capsule breaks, within a budget such as [`EVENTS_MAX`], and
/// shrinks the run that it finds. Equal capsules give equal results, unless a node in a child process is so
/// slow that time runs out.
///
/// # Errors
///
/// When the scenario names a node or an injected bug that this build does not have.
pub fn search(capsule: &Capsule, events: u64) -> Result<Searched, Unavailable> {
    search_until(Arc::new(|| false), capsule, events)
}

/// Searches as [`search`] does, and keeps the best result so far once `stop` holds.
///
/// # Errors
///
/// When the scenario names a node or an injected bug that this build does not have.
pub fn search_until(stop: IsStopped, capsule: &Capsule, events: u64) -> Result<Searched, Unavailable> {
    let meter = Meter::of(&capsule.scenario);
    let events = if matches!(meter, Meter::Cheap) { events } else { events / SLOW_NODE_DIVISOR };
    let (runs, found) = Search::new(capsule, meter, events, &*stop).run()?;
    let Some(mut found) = found else { return Ok(Searched { runs, found: None }) };
    found.shrink_until(move || stop(), events, &Recordings::default(), |_| {})?;
    Ok(Searched { runs, found: shown_by(&found)?.map(|impact| (impact, found)) })
}

/// Returns the impact in the minimal reproduction of a capsule, or in its run if it has none.
///
/// # Errors
///
/// When the scenario names a node or an injected bug that this build does not have.
pub fn shown_by(capsule: &Capsule) -> Result<Option<ImpactKind>, Unavailable> {
    let scenario =
        capsule.reproduction.as_ref().map_or(&capsule.scenario, |reproduction| &reproduction.scenario);
    let outcome = seaworthy_runner::Run::unchecked(scenario).limits(capsule.limits()).run()?;
    Ok(outcome.violation().and_then(|violation| ImpactKind::of(violation, &outcome)))
}
