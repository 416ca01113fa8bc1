//! Steps that stall threads of programs.

use super::marks::mark_kind;
use crate::idle::Trigger;
use crate::notebook::point;
use crate::steps::Lazy;
use crate::{Executor, Halt};
use seaworthy_program::{PlannedStall, RandomStalls};
use seaworthy_scenario::{StallRandomly, StallThread, Step, Target};
use sim_core::{ProcessId, Ratio};

impl Executor<'_> {
    pub(super) fn stall(&mut self, step: &Step, stall: &StallThread) -> Result<(), Halt> {
        let nodes = self.nodes_with_threads(step, &stall.nodes)?;
        let call = stall.before.as_ref().or(stall.after.as_ref());
        let planned = PlannedStall {
            call: call.cloned(),
            is_after: call.map(|_| stall.after.is_some()),
            frames: stall.at.0.clone(),
            nth: stall.nth,
            span: stall.span,
        };

        let list = self.listed(&nodes);
        let point = Lazy(|| point(&planned));
        let nth =
            Lazy(|| if stall.nth > 1 { format!(" (match {} from now)", stall.nth) } else { String::new() });
        self.driver.annotate(
            mark_kind(step),
            format_args!("stall a thread of {list} for {}{point}{nth}", stall.span),
        );

        for node in nodes {
            self.driver.stalls(node).plan(planned.clone());
            self.driver.idle().wait_for(Trigger::Stall(node, planned.clone()));
        }
        Ok(())
    }

    pub(super) fn stall_randomly(&mut self, step: &Step, stall: &StallRandomly) -> Result<(), Halt> {
        let nodes = self.nodes_with_threads(step, &stall.nodes)?;
        let list = self.listed(&nodes);
        let sites = stall.sites;
        let longest = stall.longest.unwrap_or_else(|| self.driver.scenario.raft.election_timeout.1.times(2));

        match sites {
            Ratio::ZERO => {
                self.driver.annotate(mark_kind(step), format_args!("end the random stalls of {list}"))
            }
            _ => self.driver.annotate(
                mark_kind(step),
                format_args!("stall threads of {list} at {sites} of the sites, for up to {longest}"),
            ),
        }

        // Keyed by the verb, so that the step draws the same if its nodes are named in another way.
        let mut draws = self.driver.draws(&step.verb());
        let sites_seed = draws.below(u64::MAX);
        let first = draws.below(u64::MAX);
        for node in nodes {
            let random = RandomStalls { sites_seed, seed: first ^ u64::from(node.0), sites, longest };
            self.driver.stalls(node).set_random((sites != Ratio::ZERO).then_some(random));
        }
        Ok(())
    }

    /// Returns the nodes of a step. Fails unless all of them have threads.
    fn nodes_with_threads(&mut self, step: &Step, target: &Target) -> Result<Vec<ProcessId>, Halt> {
        let nodes = self.nodes(step, target)?;
        match nodes.iter().find(|node| !self.driver.kinds[**node].abilities().can_stall) {
            Some(node) => Err(self
                .driver
                .impossible(format!("node {node} is not a whole program, and has no threads to stall"))),
            None => Ok(nodes),
        }
    }
}
