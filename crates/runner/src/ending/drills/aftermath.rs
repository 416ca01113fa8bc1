//! The time before the first drill, in which old faults may still cost a correct program its leader.

use super::Abort;
use super::healthy::HealthyCluster;
use crate::observers::stats::Disruptions;
use sim_core::{Due, EventKind, Fault, VirtualTime};

impl HealthyCluster<'_, '_> {
    /// Waits until lost and late messages can do no more harm. Skips the drills if the leader changes
    /// meanwhile.
    pub(super) fn await_end_of_disruptions(&mut self) -> Result<(), Abort> {
        // A late message could arrive during a drill, and start an election.
        if self.has_late_message() {
            self.executor.driver.inject(&Fault::DropPending { from: None, to: None, kind: None })?;
        }

        let Some(end) = self.end_of_disruptions().filter(|end| *end > self.sim().now()) else {
            return Ok(());
        };
        self.executor.driver.run_to(end, |_| false)?;

        let state = self.state(self.leader);
        if state.leads() && state.term == self.term {
            return Ok(());
        }
        let why = "the leader changed soon after a crash, or a lost or late message; raise `stable_for`";
        Err(Abort::Skip(why.into()))
    }

    fn disruptions(&self) -> Option<&Disruptions> {
        self.sim().observer().stats.disruptions.as_ref()
    }

    /// Returns whether a member will get a message that takes longer than a healthy round trip.
    fn has_late_message(&self) -> bool {
        let Some(disruptions) = self.disruptions() else { return false };
        self.sim().pending_events().iter().any(|event| match (&event.what, event.when) {
            (EventKind::Message { id, .. }, Due::At(arrival)) if self.members.contains(&id.to) => {
                disruptions.will_be_late(id, arrival, self.times.round_trip)
            }
            _ => false,
        })
    }

    /// Returns the time by which lost calls have failed, and late messages have had their effect.
    fn end_of_disruptions(&self) -> Option<VirtualTime> {
        let disruptions = self.disruptions()?;
        let calls = disruptions.last_loss(&self.members).map(|lost| lost.after(self.call_recovery()));

        let arrivals = self.members.iter().flat_map(|node| {
            [
                disruptions.last_late_arrival(*node, self.times.round_trip),
                self.sim().last_retransmission_to(*node),
            ]
        });
        let effects = arrivals.flatten().max().map(|arrival| arrival.after(self.times.election_min));
        calls.max(effects)
    }
}
