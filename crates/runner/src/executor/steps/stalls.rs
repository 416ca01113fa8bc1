//! Steps that stall threads of programs.

use super::marks::mark_kind;
use crate::adapter::program::Notebook;
use crate::driver::run_state::point;
use crate::driver::{Driver, Halt};
use crate::executor::Executor;
use crate::executor::steps::Lazy;
use crate::observers::idle::{Impairment, Trigger};
use seaworthy_scenario::{Nodes, StallRandomly, StallThread, Step, Target};
use sim_core::program::{PlannedStall, RandomStalls};
use sim_core::{ProcessId, RandomStream, Ratio, Span};

/// The longest drag, unless the step sets it.
const DRAG_MAX: Span = Span::from_millis(30);

fn sites_in_words(StallRandomly { sites, at, .. }: &StallRandomly) -> String {
    let frames = at.0.join(", called from ");
    if frames.is_empty() {
        format!("{sites} of the sites")
    } else if *sites == Ratio::from_percent(100) {
        frames
    } else {
        format!("{sites} of the sites in {frames}")
    }
}

impl Executor<'_> {
    pub(super) fn stall(&mut self, step: &Step, stall: &StallThread) -> Result<(), Halt> {
        let nodes = self.nodes_with_threads(step, &stall.nodes)?;
        let call = stall.before.as_ref().or(stall.after.as_ref());
        let site = stall.site.as_deref();
        let planned = PlannedStall {
            file_site: site.map(|it| self.driver.sim.notebook_mut::<Notebook>().number_stall_site(it)),
            call: call.cloned(),
            is_after: call.map(|_| stall.after.is_some()),
            frames: stall.at.0.clone(),
            nth: stall.nth,
            span: stall.span,
            kills: stall.kill,
        };

        let list = self.listed(&nodes);
        let point = Lazy(|| point(&planned, site));
        let span =
            Lazy(|| if stall.is_open_ended() { String::new() } else { format!(" for {}", stall.span) });
        let nth =
            Lazy(|| if stall.nth > 1 { format!(" (match {} from now)", stall.nth) } else { String::new() });
        let end = if stall.kill { ", then kill the node" } else { "" };
        self.driver
            .annotate(mark_kind(step), format_args!("stall a thread of {list}{span}{point}{nth}{end}"));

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
        let usual = if stall.drag { DRAG_MAX } else { self.driver.scenario.raft.election_timeout.1.times(2) };
        let longest = stall.longest.unwrap_or(usual);

        let caption = Lazy(|| match sites {
            Ratio::ZERO => format!("end the random stalls of {list}"),
            _ => {
                let verb = if stall.drag { "drag" } else { "stall" };
                let kills = stall.kills.map(|share| format!("; {share} end in a kill")).unwrap_or_default();
                format!("{verb} threads of {list} at {}, for up to {longest}{kills}", sites_in_words(stall))
            }
        });
        self.driver.annotate(mark_kind(step), caption);

        // The step draws the same if its nodes are named in another way, and drags also if each of their
        // sites gets a step of its own.
        let mut draws = if stall.drag {
            RandomStream::new(self.driver.seed, "drags", 0)
        } else {
            self.driver.draws_for(&step.verb())
        };
        let sites_seed = draws.below(u64::MAX);
        let first = draws.below(u64::MAX);
        let kills = stall.kills.unwrap_or(Ratio::ZERO);

        for node in nodes {
            let seed = first ^ u64::from(node.0);
            let random = RandomStalls { sites_seed, seed, sites, longest, kills };
            self.driver.track_impairment(Impairment::Threads(node), sites != Ratio::ZERO);
            let stalls = self.driver.stalls(node);
            if sites == Ratio::ZERO {
                stalls.set_random(None);
                stalls.end_drags();
            } else if stall.drag {
                stalls.add_drags(random, stall.at.0.clone());
            } else {
                stalls.set_random_at(random, stall.at.0.clone());
            }
        }
        Ok(())
    }

    pub(super) fn release_threads(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        self.nodes_with_threads(step, &nodes.nodes)?;
        self.for_each_node(step, nodes, Driver::release_threads)
    }

    /// Returns the nodes of a step. Fails unless all of them have threads that can stall in this way.
    fn nodes_with_threads(&mut self, step: &Step, target: &Target) -> Result<Vec<ProcessId>, Halt> {
        let nodes = self.nodes(step, target)?;
        for node in nodes.iter().copied() {
            let kind = &self.driver.kinds[node];
            let refusal = if kind.abilities().can_stall {
                seaworthy_scenario::adapt::refusal(step, kind.declaration())
            } else {
                Some(format!("node {node} is not a Go program or a server, and has no threads to stall"))
            };
            if let Some(why) = refusal {
                return Err(self.driver.impossible(why));
            }
        }
        Ok(nodes)
    }
}
