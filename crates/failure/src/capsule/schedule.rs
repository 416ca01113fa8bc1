//! The events of a run as a list. Deliveries and timers have a short text form, other steps are JSON as in a
//! scenario.

use super::basis::Basis;
use crate::recordings::Recordings;
use crate::shrink::{ByHand, Size, by_hand};
use core::fmt::{self, Write};
use core::str::FromStr;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::Violation;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::{DeliverOne, MessageKind, Scenario, Step, Target, Tick, TimerKind, document};
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_core::Span;

/// All events of a run up to the violation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Schedule(Vec<Entry>);

/// The most events in a schedule: a scenario with a sleep before each event is then still valid. Longer runs,
/// such as endless ones, have no schedule. Nor have those of an opaque node, whose messages have no names.
const EVENTS_MAX: usize = 40_000;

/// An event and its time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    at: Span,
    step: Step,
}

/// A run with what a capsule needs from it.
pub(super) struct Rerun {
    pub(super) outcome: Outcome,
    pub(super) schedule: Schedule,
    pub(super) size: Size,
}

impl Rerun {
    pub(super) fn of(
        scenario: &Scenario,
        seed: u64,
        limits: Limits,
        recordings: &Recordings,
    ) -> Result<Self, Unavailable> {
        let (ByHand { events, .. }, size, outcome) = by_hand(scenario, seed, limits, recordings)?;
        let is_kept = events.len() <= EVENTS_MAX && Basis::of(scenario) == Basis::Schedule;
        let events = if is_kept { events } else { Vec::new() };
        let schedule = Schedule(events.into_iter().map(|(at, step)| Entry { at, step }).collect());
        Ok(Self { outcome, schedule, size })
    }
}

impl Schedule {
    /// Runs `scenario` and returns its events up to the first violation or the end, and their number.
    ///
    /// # Errors
    ///
    /// When the scenario names a node or an injected bug that this build does not have.
    pub fn of(scenario: &Scenario, seed: u64, limits: Limits) -> Result<(Self, Size), Unavailable> {
        let Rerun { schedule, size, .. } = Rerun::of(scenario, seed, limits, &Recordings::default())?;
        Ok((schedule, size))
    }

    /// Returns the number of events.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns whether there are no events.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns a scenario with exactly these events. It keeps the settings and the seed of `scenario`.
    /// For an opaque node, that scenario stands in for the schedule.
    #[must_use]
    pub(super) fn scenario(&self, scenario: &Scenario, violation: &Violation) -> Scenario {
        if Basis::of(scenario) == Basis::Scenario {
            return scenario.clone();
        }

        let events = self.0.iter().map(|entry| (entry.at, entry.step.clone())).collect();
        let over = match violation.property {
            // The liveness check begins after the last event.
            property if property.needs_live_end() => self.0.last().map_or(Span::ZERO, |entry| entry.at),
            // Allow some more time: the violation may come later in this build.
            _ => Span::from_nanos(violation.at.nanos()).plus(Span::from_secs(1)),
        };
        ByHand { events, over }.scenario(scenario, violation.property)
    }

    /// Returns the first difference between two schedules: its number, from 1, and both events.
    #[must_use]
    pub fn first_difference(&self, other: &Self) -> Option<(usize, String, String)> {
        let length = self.0.len().max(other.0.len());
        let index = (0..length).find(|index| self.0.get(*index) != other.0.get(*index))?;
        let text =
            |entry: Option<&Entry>| entry.map_or_else(|| "no further event".to_string(), Entry::to_string);
        Some((index + 1, text(self.0.get(index)), text(other.0.get(index))))
    }

    /// Returns the event with this number, from 1.
    #[must_use]
    pub fn event(&self, number: usize) -> Option<String> {
        self.0.get(number.checked_sub(1)?).map(Entry::to_string)
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}ns ", self.at.nanos())?;
        match &self.step {
            Step::DeliverOne(DeliverOne {
                from,
                to,
                kind: Some(kind),
                term: Some(term),
                nth: Some(nth),
                copy,
            }) => {
                let copy = if *copy { " copy" } else { "" };
                write!(f, "deliver {from}>{to} {} term {term} number {nth}{copy}", kind.name())
            }
            Step::Tick(Tick { nodes, timer: TimerKind::Election }) => write!(f, "tick {nodes} election"),
            Step::Tick(Tick { nodes, timer: TimerKind::Heartbeat }) => write!(f, "tick {nodes} heartbeat"),
            step => f.write_str(&serde_json::to_string(step).map_err(|_| fmt::Error)?),
        }
    }
}

const EXPECTED: &str = "expected `1500ns deliver 0>1 AppendEntries term 2 number 0`, \
                        `1500ns tick 0 election` or a time and a step";

impl FromStr for Entry {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || format!("`{text}` is not an event: {EXPECTED}");
        let (at, rest) = text.split_once("ns ").ok_or_else(wrong)?;
        let at = at.parse().map(Span::from_nanos).map_err(|_| wrong())?;
        let step = if let Some(rest) = rest.strip_prefix("deliver ") {
            Step::DeliverOne(delivery(rest).ok_or_else(wrong)?)
        } else if let Some(rest) = rest.strip_prefix("tick ") {
            let (nodes, timer) = rest.rsplit_once(' ').ok_or_else(wrong)?;
            let timer = match timer {
                "election" => TimerKind::Election,
                "heartbeat" => TimerKind::Heartbeat,
                _ => return Err(wrong()),
            };
            Step::Tick(Tick { nodes: nodes.parse().map_err(|_| wrong())?, timer })
        } else {
            document(rest).map_err(|error| format!("`{text}` is not an event: {error}"))?
        };
        Ok(Self { at, step })
    }
}

/// Parses `0>client 1 ClientResponse term 2 number 0 copy`.
fn delivery(text: &str) -> Option<DeliverOne> {
    let (text, copy) = text.strip_suffix(" copy").map_or((text, false), |text| (text, true));
    let (text, nth) = text.rsplit_once(" number ")?;
    let (text, term) = text.rsplit_once(" term ")?;
    let (ends, kind) = text.rsplit_once(' ')?;
    let (from, to) = ends.split_once('>')?;
    let end = |text: &str| text.parse::<Target>().ok();
    Some(DeliverOne {
        term: Some(term.parse().ok()?),
        nth: Some(nth.parse().ok()?),
        copy,
        ..DeliverOne::of(end(from)?, end(to)?, Some(kind.parse::<MessageKind>().ok()?))
    })
}

impl Serialize for Entry {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut text = String::new();
        write!(text, "{self}").map_err(serde::ser::Error::custom)?;
        serializer.serialize_str(&text)
    }
}

impl<'de> Deserialize<'de> for Entry {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(D::Error::custom)
    }
}
