//! The violations that were found, the first of each property, and the notes, the first of each rule.
//!
//! A report about a property goes to one of four places:
//!
//! - Nowhere, if the property is disabled or has a violation already. Later ones are usually consequences.
//!   The exception is the history of a server, which gets a violation for each of its anomalies.
//! - To the notes, if the breach is harmless and its node is lenient. The property stays open. While it is
//!   waived, notes are dropped.
//! - To the tolerated violations, if the property is waived. These fail no run.
//! - To the violations, otherwise.
//!
//! The broken rules of steps are kept apart: see [`Violations::defer`].

use core::hash::{Hash, Hasher};
use seaworthy_record::violation::{Facts, Necessity, Property, RuleId, Violation};
use sim_core::{ProcessId, Stamp};

/// The result of one check. The facts are boxed, so that a check that passes returns one word.
pub(super) type Check = Result<(), Box<Facts>>;

/// Collects what the oracles report.
#[derive(Clone, Debug)]
pub struct Violations {
    violations: Vec<Violation>,
    /// The first breach of each rule of a step.
    deferred: Vec<Violation>,
    /// The first violation of each property after its waiver.
    tolerated: Vec<Violation>,
    /// The first harmless breach of each rule by a lenient node.
    notes: Vec<Violation>,
    /// The nodes that must keep only the rules that Raft needs, in ascending order.
    lenient: Vec<ProcessId>,
    /// Whether notes are kept.
    takes_notes: bool,
    /// The properties, as bits, that accept no more reports: violated before, or disabled.
    closed: u64,
    /// The properties, as bits, whose violations are tolerated.
    waived: u64,
    /// The properties, as bits, that are ignored for good.
    disabled: u64,
    /// By property: how often it was checked.
    checks: [u64; Property::ALL.len()],
    /// The number of checks of each waived or disabled property until then. Later checks cannot fail a run.
    final_counts: Vec<(Property, u64)>,
}

impl Default for Violations {
    fn default() -> Self {
        let (violations, tolerated, notes, lenient, final_counts) = Default::default();
        let checks = [0; Property::ALL.len()];
        Self {
            violations,
            deferred: Vec::new(),
            tolerated,
            notes,
            lenient,
            takes_notes: true,
            closed: 0,
            waived: 0,
            disabled: 0,
            checks,
            final_counts,
        }
    }
}

/// Hashes which properties can still be violated. The rest is constant, or no verdict depends on it.
impl Hash for Violations {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Self {
            violations: _,
            deferred: _,
            tolerated: _,
            notes: _,
            lenient: _,
            takes_notes: _,
            closed,
            waived,
            disabled: _,
            checks: _,
            final_counts: _,
        } = self;
        (closed | waived).hash(state);
    }
}

impl Violations {
    /// Returns the violations, in the order of the records that caused them.
    #[must_use]
    pub fn violations(&self) -> &[Violation] {
        &self.violations
    }

    /// Returns the notes, in the order of the records that caused them.
    pub(super) fn notes(&self) -> &[Violation] {
        &self.notes
    }

    /// Holds these nodes, which are in ascending order, only to the rules that Raft needs.
    pub(super) fn set_lenient(&mut self, nodes: Vec<ProcessId>) {
        self.lenient = nodes;
    }

    /// Keeps no notes, because the reports of a node are too inexact for them.
    pub(super) const fn take_no_notes(&mut self) {
        self.takes_notes = false;
    }

    /// Returns whether a node must keep only the rules that Raft needs.
    pub(super) fn is_lenient(&self, node: ProcessId) -> bool {
        self.lenient.binary_search(&node).is_ok()
    }

    /// Adds a cause to the violation that was just reported for this record, unless that one was dropped.
    pub(super) fn set_cause(&mut self, stamp: Stamp, cause: String) {
        if let Some(violation) = self.violations.last_mut().filter(|it| it.record == stamp.number) {
            violation.cause = Some(cause);
        }
    }

    /// Counts a check of `property`.
    #[inline]
    pub(super) fn count_check(&mut self, property: Property) {
        self.checks[property as usize] += 1;
    }

    /// Returns how often `property` was checked while it was not waived.
    /// A count of 0 means that the run says nothing about it.
    #[must_use]
    pub const fn count(&self, property: Property) -> u64 {
        let mut rest = self.final_counts.as_slice();
        while let [(waived, count), others @ ..] = rest {
            if *waived as usize == property as usize {
                return *count;
            }
            rest = others;
        }
        self.checks[property as usize]
    }

    /// Ignores `property` from now on. A violation that was found before stays.
    pub fn disable(&mut self, property: Property) {
        self.suspend(property);
        self.disabled |= Self::bit(property);
    }

    /// Checks a waived or suspended property again. The checks in between do not count.
    pub(super) fn resume(&mut self, property: Property) {
        if self.disabled & Self::bit(property) != 0 {
            return;
        }
        self.checks[property as usize] = self.count(property);
        self.final_counts.retain(|(waived, _)| *waived != property);
        self.waived &= !Self::bit(property);
        if self.violations.iter().all(|found| found.property != property) {
            self.closed &= !Self::bit(property);
        }
    }

    /// Ignores `property` until it is [resumed](Self::resume).
    pub(super) fn suspend(&mut self, property: Property) {
        self.waive(property);
        self.closed |= Self::bit(property);
    }

    /// Tolerates a violation of `property` from now on: it goes to [`Self::tolerated`] and fails no run.
    pub(super) fn waive(&mut self, property: Property) {
        if !self.is_waived(property) {
            self.waived |= Self::bit(property);
            self.final_counts.push((property, self.checks[property as usize]));
        }
    }

    /// Returns whether `property` is waived or disabled.
    pub(super) const fn is_waived(&self, property: Property) -> bool {
        self.waived & Self::bit(property) != 0
    }

    /// Returns the first violation of each property after its waiver, in the order of the records.
    pub(super) fn tolerated(&self) -> &[Violation] {
        &self.tolerated
    }

    /// Counts a check of `property`, and reports a violation if it failed.
    #[inline]
    pub(super) fn record_check(&mut self, property: Property, stamp: Stamp, node: ProcessId, check: Check) {
        self.count_check(property);
        if let Err(facts) = check {
            self.add(property, stamp, node, || *facts);
        }
    }

    /// Returns whether reports about `property` are ignored.
    pub(super) const fn is_closed(&self, property: Property) -> bool {
        self.closed & Self::bit(property) != 0
    }

    /// Reports that the record at `stamp` violates `property`.
    ///
    /// Only the first report of each property counts, because later ones are usually consequences. For a
    /// lenient node, a rule that is only a [custom](Necessity::Custom) gives a note instead.
    ///
    /// # Panics
    ///
    /// If the facts are those of another property.
    #[cold]
    #[inline(never)]
    pub fn add(
        &mut self,
        property: Property,
        stamp: Stamp,
        node: impl Into<Option<ProcessId>>,
        facts: impl FnOnce() -> Facts,
    ) {
        if !self.is_closed(property) {
            let facts = facts();
            let is_harmless = matches!(facts.rule_id().necessity(), Necessity::Custom { .. });
            self.route(property, stamp, node.into(), facts, is_harmless);
        }
    }

    /// Reports the breach of a rule that Raft needs only [partly](Necessity::Partly). `is_harmless` says
    /// whether this is the rule's exception. A note closes no property, so the caller must go on to check the
    /// other rules.
    #[cold]
    #[inline(never)]
    pub(super) fn add_case(&mut self, stamp: Stamp, node: ProcessId, facts: Facts, is_harmless: bool) {
        let rule = facts.rule_id();
        assert!(
            matches!(rule.necessity(), Necessity::Partly { .. }),
            "the table of rules names the exception of {rule}"
        );
        if !self.is_closed(rule.property()) {
            self.route(rule.property(), stamp, Some(node), facts, is_harmless);
        }
    }

    fn route(
        &mut self,
        property: Property,
        stamp: Stamp,
        node: Option<ProcessId>,
        facts: Facts,
        is_harmless: bool,
    ) {
        if !is_harmless || !node.is_some_and(|node| self.is_lenient(node)) {
            self.push(property, Violation::of(facts, stamp, node));
        } else if self.wants_note(facts.rule_id()) {
            self.notes.push(Violation::of(facts, stamp, node));
        }
    }

    /// Reports that a node has broken a rule of its step. That fails the run, but does not end it: harm that
    /// follows tells more, and a stored failure must keep its signature. After a waiver, the breach may come
    /// from the fault, and is dropped.
    #[cold]
    #[inline(never)]
    pub(super) fn defer(&mut self, stamp: Stamp, node: ProcessId, facts: Facts) {
        let rule = facts.rule_id();
        let is_new = self.deferred.iter().all(|earlier| earlier.rule_id() != Some(rule));
        if is_new && !self.is_waived(rule.property()) {
            self.deferred.push(Violation::of(facts, stamp, Some(node)));
        }
    }

    /// Returns the first breach of each rule of a step.
    pub(super) fn deferred(&self) -> &[Violation] {
        &self.deferred
    }

    /// Keeps a note that the runner has made.
    pub(super) fn push_note(&mut self, note: &Violation) {
        if note.rule_id().is_some_and(|rule| self.wants_note(rule)) {
            self.notes.push(note.clone());
        }
    }

    /// After a waiver, a breach may come from the fault, and says nothing about the node.
    fn wants_note(&self, rule: RuleId) -> bool {
        let is_same = |note: &Violation| note.facts.as_ref().is_some_and(|facts| facts.rule_id() == rule);
        self.takes_notes && !self.is_waived(rule.property()) && !self.notes.iter().any(is_same)
    }

    /// Reports a violation that has only a text, as [`Violations::add`] does. For checks of your own.
    #[cold]
    pub fn report(
        &mut self,
        property: Property,
        stamp: Stamp,
        node: impl Into<Option<ProcessId>>,
        what: impl FnOnce() -> String,
    ) {
        self.report_with_cause(property, stamp, node, || (what(), None));
    }

    /// Reports a violation that has only a text, with its cause, if the cause is known.
    #[cold]
    pub fn report_with_cause(
        &mut self,
        property: Property,
        stamp: Stamp,
        node: impl Into<Option<ProcessId>>,
        describe: impl FnOnce() -> (String, Option<String>),
    ) {
        if !self.is_closed(property) {
            let (what, cause) = describe();
            self.push(property, Violation { cause, ..Violation::new(property, stamp, node.into(), what) });
        }
    }

    pub(super) fn push(&mut self, property: Property, violation: Violation) {
        assert_eq!(violation.property, property, "an oracle reports the rules of its own property");
        self.closed |= Self::bit(property);
        if self.is_waived(property) { &mut self.tolerated } else { &mut self.violations }.push(violation);
    }

    /// Reports a violation even if its property has failed the run already, unless with the same signature.
    pub(super) fn push_another(&mut self, violation: Violation) {
        let property = violation.property;
        let is_ignored = self.is_waived(property) && self.is_closed(property);
        if !is_ignored && self.violations.iter().all(|other| other.signature() != violation.signature()) {
            self.push(property, violation);
        }
    }

    /// Reports a violation that no waiver covers, unless its property has failed the run already.
    pub(super) fn push_despite_waiver(&mut self, violation: Violation) {
        if self.violations.iter().all(|earlier| earlier.property != violation.property) {
            self.closed |= Self::bit(violation.property);
            self.violations.push(violation);
        }
    }

    const fn bit(property: Property) -> u64 {
        const { assert!(Property::ALL.len() <= 64, "a bit for each property") };
        1 << property as u32
    }
}
