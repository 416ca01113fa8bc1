//! The properties that are checked, and the violations that are reported.
//!
//! A [`Violation`] holds [`Facts`], and its sentence, headline and signature are made from them. The
//! exception is the message of a death, which is plain text. Signatures split it at the markers in
//! `quotes.rs`.
//!
//! To add a rule to an existing property:
//!
//! 1. Add its row to `facts.rs`, with a [`Necessity`].
//! 2. Add its words to `headline.rs` and `sentence.rs`.
//! 3. Add an example to `tests/rules.ndjson`, with `facts`, `node` and `signature`.
//! 4. Report it in the property's oracle in `crates/checker/src/oracles/`, with a test. Add the same
//!    condition to the oracle's twin in `oracles/reference/`.
//! 5. If a correct Raft may break it, give the reason in `necessity.rs`, and add a history that breaks only
//!    this rule to `oracles/judge/notes.rs`. Other Rafts then get a note, unless the check is strict.
//! 6. Bless `docs/checks.md`, and run `fuzz`, because the built-in node must keep every rule.
//!
//! Most rules need no other file of this module:
//!
//! | file | decides | may change |
//! |---|---|---|
//! | `facts.rs`, `parts.rs` | ids, properties and fields | no: files store them |
//! | `conformance_rules.rs` | the same for the rules of a step | no: files store them |
//! | `property.rs`, `no_verdict.rs` | the properties; the finding that a run has no verdict | no: files store them |
//! | `table.rs`, `fields.rs`, `as_value.rs`, `rule_names.rs` | how facts become types and JSON | yes, if the JSON stays |
//! | `conformance.rs` | the words for those | yes |
//! | `necessity.rs` | the cases in which a correct Raft may break a rule | yes |
//! | `needs.rs` | what nodes must report for a property to be checked | yes |
//! | `explanations.rs` | which facts a replay ignores | yes |
//! | `kind.rs`, `anomaly.rs`, `quotes.rs`, `signature.rs` | which facts separate failures | no: files store signatures |
//! | `file_names.rs`, `offsets.rs` | file names and code offsets in signatures | no: files store signatures |
//! | `headline.rs` | the headline and the rule in words | yes |
//! | `sentence.rs`, `cause.rs`, `outside.rs`, `promises.rs`, `phrases.rs` | [`Violation::what`] and [`Violation::cause`] | yes |
//! | `remarks.rs` | what the nodes add to that sentence | yes |
//! | `death.rs`, `details.rs` | the words for a death; the sentence as reports show it | yes |
//! | `migrate/` | what the violations and signatures of earlier versions mean | no: it describes existing files |
//!
//! A digest must therefore take the signature of a violation, not its sentence.

mod anomaly;
mod as_value;
mod cause;
mod conformance;
mod conformance_rules;
pub(crate) mod death;
mod details;
mod explanations;
mod facts;
mod fields;
mod file_names;
mod headline;
mod kind;
mod migrate;
mod necessity;
pub(crate) mod needs;
mod no_verdict;
mod offsets;
mod outside;
mod parts;
mod phrases;
mod promises;
mod property;
mod quotes;
mod remarks;
mod rule_names;
mod sentence;
mod signature;
mod table;
#[cfg(test)]
mod tests;

pub use as_value::BrokenRule;
pub use facts::{Facts, RuleId};
pub use necessity::Necessity;
pub use offsets::{CALLED_FROM, UNKNOWN_LOCATION};
pub use parts::Hindrance;
pub use parts::{
    Anomaly, Data, Detail, DiskVote, EntryFacts, Goal, Kept, Limit, LogChange, LogEnd, Mark, Mismatch,
    NodeAction, Quorum, RefusedWrite, Response, SecondLeader, Sighting, SnapshotSource,
};
pub use phrases::{configuration, duration, node_list};
pub use property::Property;
pub use quotes::{EARLIER_ERROR, FATAL_LINE, FIRST_ERROR, FURTHER_LINES, NOT_AGAIN, ROOT_CAUSE};
pub use remarks::Remarks;
pub use signature::Signature;

use kind::Kind;
use serde::{Deserialize, Serialize};
use sim_core::{DeathKind, ProcessId, Stamp, VirtualTime};

/// A violation of a property.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Violation {
    /// The property.
    pub property: Property,
    /// The number of the record that broke it.
    pub record: u64,
    /// The time of that record, in nanoseconds.
    pub at: VirtualTime,
    /// The node that broke it, if it was a single node.
    pub node: Option<ProcessId>,
    /// What is wrong, in a sentence: "term 7 has two leaders: node 1 (since 3990.000ms) and node 3".
    pub what: String,
    /// The cause, in a sentence, if the checker knows it: "node 3 voted twice in term 7".
    pub cause: Option<String>,
    /// The path of the scenario's step that found it: `steps[3].then[0]`, `end` or `drill idle`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<Box<str>>,
    /// The rule and what broke it.
    /// `None` if only the text is known: in older files, and after [`Violation::new`].
    #[serde(default, skip_serializing_if = "Option::is_none", serialize_with = "as_value::serialize")]
    pub facts: Option<Box<Facts>>,
}

impl Violation {
    /// Creates a violation at `stamp`. `node` is the node that the facts are about, if there is one.
    #[cold]
    #[must_use]
    pub fn of(facts: Facts, stamp: Stamp, node: Option<ProcessId>) -> Self {
        let text = Self::new(facts.rule_id().property(), stamp, node, facts.sentence(node));
        Self { cause: facts.cause(), facts: Some(Box::new(facts)), ..text }
    }

    /// Creates a violation that has only a text, for checks of your own.
    /// Prefer [`Violation::of`] if a rule fits.
    #[must_use]
    pub fn new(property: Property, stamp: Stamp, node: Option<ProcessId>, what: String) -> Self {
        let record = stamp.number;
        let at = stamp.at;
        Self { property, record, at, node, what, cause: None, step: None, facts: None }
    }

    /// Sets the step that found the violation, and starts the sentence with it.
    /// An empty path changes nothing.
    #[must_use]
    pub fn in_step(self, path: &str) -> Self {
        if path.is_empty() {
            return self;
        }
        Self { what: format!("{path}: {}", self.what_without_step()), step: Some(path.into()), ..self }
    }

    /// Returns [`Self::what`] without the path of the step.
    #[must_use]
    pub fn what_without_step(&self) -> &str {
        let rest = self.step_path().and_then(|path| self.what.strip_prefix(path)?.strip_prefix(": "));
        rest.unwrap_or(&self.what)
    }

    /// Returns the rule that was broken, or `None` if there is only a text that no check of this crate wrote.
    #[must_use]
    pub fn rule_id(&self) -> Option<RuleId> {
        self.kind().map(|kind| kind.rule)
    }

    /// Returns the violation without the details that differ between runs.
    #[must_use]
    pub fn signature(&self) -> Signature {
        if let Some(Facts::NoVerdict { hindrance, what }) = self.own_facts() {
            return hindrance.signature(what);
        }
        let Some(kind) = self.kind() else { return Signature::new(migrate::signature_of_text(self)) };
        self.fatal_line().map_or_else(|| kind.signature(), |line| kind.signature().with_fatal_line(line))
    }

    fn fatal_line(&self) -> Option<&str> {
        let Facts::Panicked { message, .. } = self.own_facts()? else { return None };
        message.split_once(FATAL_LINE).map(|(_, line)| line)
    }

    /// Returns how the node died, if the violation is its death.
    #[must_use]
    pub fn death_kind(&self) -> Option<DeathKind> {
        let Facts::Panicked { message, death, .. } = self.facts.as_deref()? else { return None };
        Some(death.unwrap_or_else(|| migrate::death_kind(message)))
    }

    /// Returns whether it is the death of a child process that the node's events alone do not cause.
    #[doc(hidden)]
    #[must_use]
    pub fn is_unrepeated_death(&self) -> bool {
        matches!(self.facts.as_deref(), Some(Facts::Panicked { message, .. }) if message.ends_with(NOT_AGAIN))
    }

    /// Returns whether a step did not get what it expects.
    /// Such a failure depends on the steps as they are written.
    #[must_use]
    pub fn is_failed_step(&self) -> bool {
        self.property == Property::Expectation
            && !matches!(
                self.own_facts(),
                Some(Facts::InvariantBroken { .. } | Facts::ClientAssertion { .. })
            )
    }

    /// Returns whether the commands that a test's state machine got can be the whole cause.
    #[must_use]
    pub fn may_come_from_test_machine(&self) -> bool {
        use RuleId::*;
        matches!(
            self.rule_id(),
            Some(
                ReplicasDiffer
                    | AnswersDiffer
                    | WrongAnswer
                    | RetryAnswerDiffers
                    | RestoredOtherState
                    | RestoreFailed
                    | InvariantBroken
                    | Panicked
            )
        )
    }

    /// Returns whether both are panics at the same place in the code, whatever their messages.
    #[must_use]
    pub fn is_panic_at_same_place(&self, other: &Self) -> bool {
        match (self.own_facts(), other.own_facts()) {
            (Some(Facts::Panicked { location, .. }), Some(Facts::Panicked { location: other, .. })) => {
                !location.is_empty() && location == other
            }
            _ => false,
        }
    }

    /// Returns whether the same step found both: one at the same path, or one that asks for the same.
    #[must_use]
    pub fn has_same_step(&self, other: &Self) -> bool {
        let demand = |violation: &Self| {
            let (rule, words, subject) = Kind::demand(violation.kind()?);
            Some((rule, words, migrate::with_current_keys(rule, &subject).unwrap_or(subject)))
        };
        self.step_path() == other.step_path() || demand(self).is_some_and(|own| Some(own) == demand(other))
    }

    /// Returns whether two violations are equal except for their wording.
    #[must_use]
    pub fn has_same_facts(&self, other: &Self) -> bool {
        let origin = |it: &Self| (it.property, it.record, it.at, it.node);
        let facts = self.facts.as_ref().zip(other.facts.as_ref());
        let [signature, other_signature] = [self, other].map(Self::signature);
        origin(self) == origin(other)
            && self.step_path() == other.step_path()
            && (signature == other_signature
                || migrate::refines(signature.as_str(), other_signature.as_str()))
            && facts.is_none_or(|(own, other)| own.without_prose() == other.without_prose())
    }

    /// Returns the records of the calls whose results contradict each other, if that is the violation.
    #[must_use]
    pub fn conflicting_calls(&self) -> Vec<u64> {
        match self.own_facts() {
            Some(Facts::NotLinearizable { calls, .. } | Facts::QuietReplicasDiffer { calls, .. }) => {
                calls.clone()
            }
            Some(
                Facts::EntryInvented { entry: read, refused: Some(write), .. }
                | Facts::MessageInvented { delivery: read, refused: Some(write) }
                | Facts::ValueInvented { read, refused: Some(write) },
            ) => vec![write.record, read.record],
            Some(facts) => facts.sightings().iter().map(|sighting| sighting.record).collect(),
            None if self.property == Property::Linearizability => migrate::calls(&self.what),
            None => Vec::new(),
        }
    }

    /// Returns the first line of the text, without control characters.
    #[must_use]
    pub fn first_line(&self) -> String {
        first_line(&self.what)
    }

    /// Returns the facts, unless a caller has changed the property since.
    fn own_facts(&self) -> Option<&Facts> {
        self.facts.as_deref().filter(|facts| facts.rule_id().property() == self.property)
    }

    fn step_path(&self) -> Option<&str> {
        match self.own_facts() {
            Some(_) => self.step.as_deref(),
            None => migrate::split_step(self.property, &self.what).0,
        }
    }

    fn kind(&self) -> Option<Kind> {
        match self.own_facts() {
            Some(facts) => Some(Kind::of(facts, self.step.as_deref())),
            None => migrate::kind_of_violation(self),
        }
    }
}

impl core::fmt::Display for Violation {
    /// Writes the property, the time and what is wrong.
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        let lines: Vec<String> = self.what.lines().map(crate::text::escaped).collect();
        write!(f, "{} at {}: {}", self.label(), crate::text::time(self.at.nanos()), lines.join("\n"))
    }
}

impl core::error::Error for Violation {}

fn first_line(text: &str) -> String {
    let line = text.lines().next().unwrap_or_default();
    line.chars().map(|c| if c.is_control() { ' ' } else { c }).collect()
}
