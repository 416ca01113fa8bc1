//! The part of the judge that concerns [`Property::OUTSIDE`].

use super::Judge;
use crate::cluster_state::ClusterKind;
use crate::oracles::outside::Outside;
use seaworthy_record::record::{Bytes, Directive, Pair, Recognition};
use seaworthy_record::violation::Property;
use sim_core::{ProcessId, Stamp};

impl Judge {
    /// Returns whether all these nodes have answered the last request for their state, and with the same.
    #[must_use]
    pub fn replicas_agree(&self, nodes: &[ProcessId]) -> bool {
        self.outside.as_deref().is_some_and(|outside| outside.replicas.agree(nodes))
    }

    /// Returns whether an acknowledged write has certainly replaced this value of a server's key.
    #[must_use]
    pub fn is_replaced(&self, state: &Pair) -> bool {
        self.outside.as_deref().is_some_and(|outside| outside.is_replaced(state))
    }

    /// Returns whether a read of a server's key that finds this value now would tell the oracles nothing new.
    #[must_use]
    pub fn is_beyond_doubt(&self, state: &Pair) -> bool {
        self.outside.as_deref().is_some_and(|outside| outside.is_beyond_doubt(state))
    }

    /// Returns whether these values of a server's log lack one that was acknowledged without a position.
    #[must_use]
    pub fn lacks_published(&self, values: &[Option<Bytes>]) -> bool {
        self.outside.as_deref().is_some_and(|outside| outside.lacks_published(values))
    }

    /// Returns the number of confirmed messages that a server's queue has yet to deliver, and how many
    /// messages dequeues with an unknown outcome may have removed.
    #[must_use]
    pub fn missing_messages(&self) -> (u64, u64) {
        self.outside.as_deref().map_or((0, 0), |outside| outside.queue.missing())
    }

    /// Returns whether a cumulative acknowledgement of this message would hide the loss of an earlier one.
    #[must_use]
    pub fn would_cover_missing(&self, message: &Bytes) -> bool {
        self.outside.as_deref().is_some_and(|outside| outside.queue.would_cover_missing(message))
    }

    /// Returns whether the search for an order of the calls to a server's keys has given up.
    #[must_use]
    pub fn has_unchecked_transactions(&self) -> bool {
        self.outside.as_deref().is_some_and(|outside| outside.is_undecided)
    }

    /// Returns how often each property of [`Property::OUTSIDE`] was checked.
    #[must_use]
    pub fn outside_counts(&self) -> [u64; Property::OUTSIDE.len()] {
        Property::OUTSIDE.map(|property| self.violations.count(property))
    }

    /// Describes the answers of a server that are suspicious, but that no sound check can fail.
    #[must_use]
    pub fn suspicious_answers(&self) -> Vec<String> {
        self.outside.as_deref().map(Outside::warnings).unwrap_or_default()
    }

    /// Checks what clients have seen so far.
    pub(super) fn check_history(&mut self, stamp: Stamp) {
        if let Some(outside) = self.outside.as_deref_mut() {
            self.linearizability.check_form(stamp, &mut self.violations);
            outside.conclude(stamp, &mut self.violations);
            if outside.checks_each_key() {
                return;
            }
        }
        self.linearizability.conclude(stamp, &mut self.violations);
    }

    pub(super) fn follow_outside(&mut self, stamp: Stamp, directive: &Directive) {
        match (directive, self.outside.as_deref_mut()) {
            (Directive::Rules(nodes), None) if ClusterKind::of(directive) == ClusterKind::Outside => {
                self.cluster.learn_rules(directive);
                let mut programs = nodes.iter().filter_map(|rules| rules.program.as_ref());
                let mut outside = Outside::new(programs.clone().any(Recognition::has_stale_reads));
                if let Some(client) = programs.next() {
                    outside.queue.declare(client);
                    let is_unchecked =
                        |(properties, _): &(Vec<_>, _)| properties.contains(&Property::StateMachineSafety);
                    outside.compares_replicas = !client.unchecked.iter().any(is_unchecked);
                }
                self.outside = Some(Box::new(outside));
            }
            (Directive::CompareReplicas(nodes), Some(outside)) => {
                outside.compare_replicas(nodes, stamp, &mut self.violations);
            }
            (Directive::Settled(has_settled), Some(outside)) => outside.set_settled(*has_settled, stamp),
            (Directive::QueueDrained, Some(outside)) => outside.check_drained(stamp, &mut self.violations),
            (Directive::Restored | Directive::NewHistory { .. }, Some(outside)) => outside.forget_positions(),
            _ => {}
        }
    }
}
