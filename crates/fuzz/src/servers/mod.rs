//! Draws scenarios for a server that only its clients see. Knows only what the server declares.
//!
//! A campaign has hundreds of such runs, not millions. Faults hide each other's bugs, because a cluster
//! without a leader writes nothing. So each run repeats one to three kinds of fault under load. Their
//! times are shares of the shortest election timeout. Every fault is within Raft's model.
//!
//! If the server shares starts, all that decides a start is drawn from the start seed: the size, the
//! settings, the version, the environment and the workload. Its runs differ only in their steps and seeds.

mod faults;
mod operations;
#[cfg(test)]
mod tests;
mod workload;

use crate::shares::Percent;
use crate::timeline::Timeline;
use crate::{random_node, stream_for};
use core::ops::RangeInclusive;
use faults::Fault;
use seaworthy_node::{Declaration, ServerOffer};
use seaworthy_scenario::{Keep, Scenario, Seed, Target};
use sim_core::{Latency, RandomStream, Span};

struct Drawing<'a> {
    server: &'a ServerOffer,
    stream: RandomStream,
    scenario: Scenario,
    timeline: Timeline,
    /// The kinds of fault of this run.
    faults: Vec<Fault>,
    /// When the last fault may begin.
    horizon: Span,
}

/// Draws the scenario of a seed.
pub(super) fn draw(seed: u64, nodes: Option<u16>, node: &Declaration, server: &ServerOffer) -> Scenario {
    let mut stream = stream_for(seed, "server");
    let start_seed = node.abilities().start_seed(seed);
    let mut of_start = node.abilities().shares_starts.then(|| stream_for(start_seed, "start"));

    let nodes = nodes.unwrap_or_else(|| size(of_start.as_mut().unwrap_or(&mut stream), server));
    let mut scenario = Scenario::new("fuzz_portfolio", nodes);
    scenario.seed = Seed(seed);
    scenario.origin = crate::Strategy::Portfolio.origin().into();
    // This sets the timeouts.
    seaworthy_runner::adapt(&mut scenario, node);

    for setting in node.settings() {
        let value = stream_for(start_seed, &format!("setting {}", setting.name)).pick(&setting.values);
        scenario.program.settings.insert(setting.name.clone(), value.clone());
    }

    let wants_upgrade = node.previous().is_some() && !stream_for(start_seed, "versions").one_in(4);

    let faults = Fault::draw_kinds(&mut stream, scenario.nodes);
    let horizon = scenario.raft.election_timeout.0.times(stream.between(6, 12));
    let mut drawing = Drawing { server, stream, scenario, timeline: Timeline::default(), faults, horizon };
    if wants_upgrade
        && let Some(current) = seaworthy_node::find(&node.label())
        && let Some(previous) = current.previous()
    {
        drawing.upgrade(previous.declaration());
    }

    let of_steps = of_start.map(|stream| core::mem::replace(&mut drawing.stream, stream));
    drawing.environment();
    drawing.workload();
    if let Some(stream) = of_steps {
        drawing.stream = stream;
    }

    drawing.stalls();
    drawing.administration();
    drawing.replacement();
    let back = drawing.absence(&mut stream_for(start_seed, "absence"));
    drawing.add_faults(back);

    let mut scenario = Scenario { steps: drawing.timeline.steps(horizon), ..drawing.scenario };
    seaworthy_runner::adapt(&mut scenario, node);
    scenario
}

/// Draws a number of nodes. The first that the server lists is twice as likely as each other one.
fn size(stream: &mut RandomStream, server: &ServerOffer) -> u16 {
    let index = stream.index(server.sizes.len() + 1).saturating_sub(1);
    server.sizes.get(index).copied().unwrap_or(3)
}

impl Drawing<'_> {
    /// Returns a share of the shortest election timeout. One percent is rounded up, so that time advances.
    const fn of_timeout(&self, share: Percent) -> Span {
        Span::from_nanos(self.scenario.raft.election_timeout.0.nanos().div_ceil(100) * share.0)
    }

    /// Draws one of these shares of the shortest election timeout.
    fn one_share_of_timeout(&mut self, shares: &[Percent]) -> Span {
        let share = *self.stream.pick(shares);
        self.of_timeout(share)
    }

    /// Draws a share of the shortest election timeout.
    fn share_of_timeout(&mut self, range: RangeInclusive<Percent>) -> Span {
        let share = Percent::draw(&mut self.stream, range);
        self.of_timeout(share)
    }

    fn any_node(&mut self) -> Target {
        Target::node(random_node(&mut self.stream, self.scenario.nodes))
    }

    /// Returns times up to the horizon, at most `gap_max` apart.
    fn moments(&mut self, gap_max: Percent) -> Vec<Span> {
        let mut moments = Vec::new();
        let mut at = self.share_of_timeout(Percent(10)..=gap_max);
        while at < self.horizon {
            moments.push(at);
            at = at.plus(self.share_of_timeout(Percent(10)..=gap_max));
        }
        moments
    }

    fn environment(&mut self) {
        let most = self.of_timeout(Percent(2));
        let least = Span::from_micros(100).min(most);
        let up_to = |millis: &u64| Latency::Uniform(least, Span::from_millis(*millis).min(most));

        let Scenario { network, storage, .. } = &mut self.scenario;
        network.latency = up_to(self.stream.pick(&[1, 2, 5]));
        storage.write = up_to(self.stream.pick(&[1, 5]));

        storage.crash = *self.stream.pick(&[Keep::Lose, Keep::Lose, Keep::Prefix, Keep::Any]);
        storage.torn = storage.crash != Keep::Lose && self.stream.coin();
    }
}
