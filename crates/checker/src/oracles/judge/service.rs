//! The part of the judge that concerns [`Property::SERVICE`].

use super::Judge;
use seaworthy_record::raft::SendLimits;
use seaworthy_record::violation::Property;
use sim_core::ProcessId;

impl Judge {
    /// Checks [`Property::ResendLimit`] and [`Property::InFlightLimit`] too, with limits indexed by node.
    pub fn check_flow_control(&mut self, limits: Vec<SendLimits>) {
        self.flow_control.set_limits(limits.into_iter().map(Some).collect());
    }

    /// Allows the leader to repeat data to a follower once more, because its host asks for that.
    pub fn allow_repeat(&mut self, follower: ProcessId) {
        self.flow_control.allow_repeat(follower);
    }

    /// Counts a check that the caller has made.
    pub fn count_check(&mut self, property: Property) {
        self.violations.count_check(property);
    }

    /// Returns how often each property of [`Property::SERVICE`] was checked.
    #[must_use]
    pub fn service_counts(&self) -> [u64; Property::SERVICE.len()] {
        Property::SERVICE.map(|property| self.violations.count(property))
    }
}
