//! Reports violations: those of the streams at once, and those that need the whole history at its end.

use super::Outside;
use super::store::Context;
use crate::oracles::{Check, Violations};
use seaworthy_record::record::{Bytes, Pair, Stream};
use seaworthy_record::violation::{Anomaly, Facts, Property, Violation};
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Stamp};

impl Outside {
    /// Reports the result of a check of a stream. A loss is reported with the first answer that has shown it.
    pub(super) fn report(&mut self, stream: Stream, check: Check, stamp: Stamp, violations: &mut Violations) {
        let check = check.map_err(|facts| {
            let crashes = self.last_crashes.clone();
            let state = self.state_of(stream);
            state.is_broken = true;
            let sign = state.lags.first_sign(&facts, &crashes);
            sign.map_or(facts, |lag| Box::new(lag.facts(stream, Anomaly::LostWrite)))
        });
        report_as(Property::StreamConsistency, check, stamp, violations);
    }

    /// Compares the states of quiet replicas. A loss is reported with the first answer that has shown it.
    pub(in crate::oracles) fn compare_replicas(
        &mut self,
        nodes: &[ProcessId],
        stamp: Stamp,
        violations: &mut Violations,
    ) {
        let Some((node, facts)) = self.replicas.compare(nodes, violations) else { return };
        let is_waived =
            [Property::StreamConsistency, Property::ReplicaConsistency].map(|it| violations.is_waived(it));

        for (stream, state) in [(Stream::Keys, &mut self.keys), (Stream::Log, &mut self.log)] {
            if !is_waived.contains(&true)
                && let Some(lag) = state.lags.first_sign_at(node, &self.last_crashes)
            {
                state.is_broken = true;
                let loss = || lag.facts(stream, Anomaly::LostWrite);
                return violations.add(Property::StreamConsistency, lag.stamp, node, loss);
            }
        }
        violations.add(Property::ReplicaConsistency, stamp, node, || facts);
    }

    /// Notes whether the reads from now on can prove that a write is lost.
    pub(in crate::oracles) const fn set_settled(&mut self, has_settled: bool, stamp: Stamp) {
        self.store.settled_at = if has_settled { stamp.number } else { u64::MAX };
        self.log.is_unsettled = !has_settled;
        self.appends.is_unsettled = !has_settled;
    }

    pub(in crate::oracles) fn is_replaced(&self, state: &Pair) -> bool {
        self.store.is_replaced(state)
    }

    pub(in crate::oracles) fn is_beyond_doubt(&self, state: &Pair) -> bool {
        self.store.is_beyond_doubt(state)
    }

    pub(in crate::oracles) fn lacks_published(&self, values: &[Option<Bytes>]) -> bool {
        self.appends.is_any_missing(values)
    }

    /// Reports the messages that a drained queue has lost.
    pub(in crate::oracles) fn check_drained(&self, stamp: Stamp, violations: &mut Violations) {
        let check = self.queue.loss().map(Box::new).map_or(Ok(()), Err);
        report_as(Property::StreamConsistency, check, stamp, violations);
    }

    /// Returns whether a violation of this property may still wait for [`Self::conclude`].
    pub(in crate::oracles) const fn may_hold_back(&self, property: Property) -> bool {
        match property {
            Property::StreamConsistency => true,
            Property::LeaseConsistency => !self.leases.seen_by_reads.is_empty(),
            _ => false,
        }
    }

    /// Checks the history so far, and reports each anomaly in it.
    pub(in crate::oracles) fn conclude(&mut self, stamp: Stamp, violations: &mut Violations) {
        let mut found = Vec::from_iter(self.check_store(violations).into_iter().map(|facts| (stamp, facts)));
        for (stream, state) in [(Stream::Keys, &self.keys), (Stream::Log, &self.log)] {
            let mut lags = SmallMap::new();
            for (lag, anomaly) in state.lags.named(&self.crashes) {
                lags.get_or_insert_with(anomaly, || (lag.stamp, lag.facts(stream, anomaly)));
            }

            // The revisions and the values show the same loss, which must need only one `[[accept]]` entry.
            let has_lost_keys = stream == Stream::Keys && lags.contains_key(&Anomaly::LostWrite);
            if has_lost_keys && !violations.is_waived(Property::StreamConsistency) {
                found.retain(|(_, facts)| {
                    !matches!(facts.anomaly(), Some(Anomaly::LostWrite | Anomaly::MissingWrite))
                });
            }
            found.extend(lags.into_values());
        }
        found.extend(self.queue.disorder().map(|facts| (stamp, facts)));
        // The rules without anomalies come first, and then the anomalies from the gravest on.
        sort_by_key(&mut found, |(stamp, facts)| (facts.anomaly(), *stamp));

        // If the run fails for its stale reads, those say nothing about the end of a lease.
        let is_stale = |facts: &Facts| {
            facts.anomaly() == Some(Anomaly::StaleRead) && !violations.is_waived(facts.rule_id().property())
        };
        if !found.iter().any(|(_, facts)| is_stale(facts)) {
            found.extend(self.leases.seen_by_reads.iter().map(|held| (held.stamp, held.facts.clone())));
        }

        // A verdict is in the order of the records. So only the first violation can keep an earlier one.
        for (seen, facts) in found {
            let stamp = if violations.violations().is_empty() { seen } else { stamp };
            let node = blamed(&facts);
            violations.push_another(Violation::of(facts, stamp, node));
        }
    }

    fn check_store(&mut self, violations: &Violations) -> Vec<Facts> {
        let is_open = |property| !violations.is_closed(property) && !violations.is_waived(property);
        let lags = self.keys.lags.named(&self.crashes);
        let mut findings = self.store.check(&Context {
            has_stale_reads: self.has_stale_reads,
            has_leases: is_open(Property::LeaseConsistency) && !self.leases.is_broken,
            has_revisions: !self.keys.is_broken,
            crashes: &self.crashes,
            behind: lags.map(|(lag, anomaly)| (lag.read.record, anomaly)).collect(),
        });
        self.is_undecided |= findings.is_undecided && is_open(Property::Linearizability);

        let mut absences = findings.absences.into_iter();
        let early = absences.find_map(|(key, range)| self.leases.check_absence(&key, range).err());
        findings.violations.extend(early.map(|facts| *facts));
        findings.violations.extend(self.store.misplaced_value());
        findings.violations
    }

    /// Returns whether [`Self::conclude`] decides the linearizability of each key.
    pub(in crate::oracles) fn checks_each_key(&self) -> bool {
        self.store.is_complete()
    }

    /// Describes the answers that are suspicious, but that a correct server can give too.
    pub(in crate::oracles) fn warnings(&self) -> Vec<String> {
        let mut warnings = self.store.warnings();
        warnings.extend(self.leases.warnings());
        warnings.extend([&self.keys, &self.log].into_iter().filter_map(|state| state.replays.warning()));
        warnings
    }
}

/// Returns the node that has given the wrong answer.
fn blamed(facts: &Facts) -> Option<ProcessId> {
    facts.sightings().last().and_then(|sighting| sighting.node)
}

pub(super) fn report_as(property: Property, check: Check, stamp: Stamp, violations: &mut Violations) {
    violations.count_check(property);
    if let Err(facts) = check {
        violations.add(facts.rule_id().property(), stamp, blamed(&facts), || *facts);
    }
}
