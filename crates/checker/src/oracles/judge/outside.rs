//! The part of the judge that concerns [`Property::OUTSIDE`].

use super::Judge;
use crate::cluster_state::ClusterKind;
use crate::oracles::outside::Outside;
use crate::record::Directive;
use crate::violation::Property;
use sim_core::{ProcessId, Stamp};

impl Judge {
    /// Returns whether all these nodes have answered the last request for their state, and with the same.
    #[must_use]
    pub fn replicas_agree(&self, nodes: &[ProcessId]) -> bool {
        self.outside.as_ref().is_some_and(|outside| outside.replicas.agree(nodes))
    }

    /// Returns whether the search for an order of a server's ranges and transactions has given up.
    #[must_use]
    pub fn has_unchecked_transactions(&self) -> bool {
        self.outside.as_ref().is_some_and(|outside| outside.is_undecided)
    }

    /// Returns how often each property of [`Property::OUTSIDE`] was checked.
    #[must_use]
    pub fn outside_counts(&self) -> [u64; Property::OUTSIDE.len()] {
        Property::OUTSIDE.map(|property| self.violations.count(property))
    }

    pub(super) fn follow_outside(&mut self, stamp: Stamp, directive: &Directive) {
        match (directive, &mut self.outside) {
            (Directive::Rules(_), None) if ClusterKind::of(directive) == ClusterKind::Outside => {
                self.cluster.learn_rules(directive);
                self.outside = Some(Box::new(Outside::new()));
            }
            (Directive::CompareReplicas(nodes), Some(outside)) => {
                outside.replicas.compare(nodes, stamp, &mut self.violations);
            }
            (Directive::Restored | Directive::NewHistory { .. }, Some(outside)) => outside.forget_positions(),
            _ => {}
        }
    }
}
