//! Holds a program to what it declares about its recovery: few elections, and an end to every request.

use super::Liveness;
use super::core::Core;
use crate::driver::{Driver, Halt};
use crate::kind::running;
use crate::observers::Cluster;
use seaworthy_record::record::Directive;
use seaworthy_record::violation::{Facts, Property};
use seaworthy_scenario::Connectivity;
use sim_core::record::MarkKind;
use sim_core::{ProcessId, Span};

/// The elections of a recovery besides two for each node, which may return with a higher term or with a
/// request to take over.
const SPARE_ELECTIONS: u64 = 5;

/// A request may last this many longest election timeouts, and wait for this many calls that get no reply.
const REQUEST_TIMEOUTS: u64 = 40;
const REQUEST_CALLS: u64 = 4;

impl Driver<'_> {
    /// Returns how long a request to a program may take.
    pub(crate) fn request_limit(&self, node: ProcessId) -> Span {
        let (_, longest) = self.options_of(node.0).election_timeout;
        longest.times(REQUEST_TIMEOUTS).plus(self.call_timeout(node).times(REQUEST_CALLS))
    }

    /// Returns the time after which a call of a program fails.
    pub(crate) fn call_timeout(&self, node: ProcessId) -> Span {
        self.scenario.program.call_timeout.unwrap_or_else(|| self.options_of(node.0).election_timeout.0)
    }
}

impl Liveness<'_, '_> {
    /// Checks that programs with PreVote have elected few leaders since there were `before`.
    pub(super) fn check_elections(&mut self, core: &Core, before: u64) -> Result<(), Halt> {
        let is_held_to_it = |node: &ProcessId| {
            self.driver.kinds[*node].abilities().has_inferred_records
                && self.driver.options_of(node.0).pre_vote
        };
        let is_linked = matches!(core.connectivity, Connectivity::Full | Connectivity::Any);
        if !is_linked || !self.heartbeats_suffice() || !core.nodes.iter().all(is_held_to_it) {
            return Ok(());
        }

        self.driver.direct(Directive::Checked(Property::LeaderStability));
        let count = self.driver.sim.observer().stats.elections() - before;
        let max = SPARE_ELECTIONS + 2 * core.nodes.len() as u64;
        if count > max {
            Err(self.driver.failed(None, Facts::TooManyElections { count, max }))
        } else {
            Ok(())
        }
    }

    /// Waits until the requests that are open in the recovered cluster have ended.
    pub(super) fn await_requests(&mut self, core: &Core) -> Result<(), Halt> {
        let now = self.driver.sim.now();
        let open = |sim: &Cluster<'_>| {
            core.nodes.iter().find_map(|node| {
                let (request, began) = running(sim, *node)?.running_request()?;
                (began <= now).then(|| (*node, request.to_string()))
            })
        };
        let Some((node, _)) = open(&self.driver.sim) else { return Ok(()) };

        let within = self.driver.request_limit(node);
        self.driver.annotate(MarkKind::Liveness, "end: wait for the open requests");
        self.driver.run_to(now.after(within), |sim| open(sim).is_none())?;

        self.driver.direct(Directive::Checked(Property::Availability));
        match open(&self.driver.sim) {
            Some((node, request)) => {
                Err(self.driver.failed(Some(node), Facts::RequestNeverEnds { request, within }))
            }
            None => Ok(()),
        }
    }
}
