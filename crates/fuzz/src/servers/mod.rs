//! Draws scenarios for a server that only its clients see. Knows only what the server declares.
//!
//! A campaign has hundreds of such runs, not millions. Faults hide each other's bugs, because a cluster
//! without a leader writes nothing. So each run repeats one to three kinds of fault under load. Their
//! times are shares of the shortest election timeout. Only damaged files are beyond Raft's model. Some runs
//! are chains (`chain/`) instead, which have hardly any load.
//!
//! If the engine uses cluster checkpoints, the start seed decides everything that a checkpoint depends on:
//! the size, the settings, the version, the environment and the further kinds of call. The runs from one
//! checkpoint differ in their steps, their seeds, and the mix, pace and habits of their clients. The Go
//! engine uses no checkpoints, because bootstrap is a small part of its runs. The chains of a start have a
//! checkpoint of their own, because their client is a further process.

mod bootstrap;
mod callers;
mod chain;
pub(crate) mod dealer;
mod faults;
mod idle;
mod operations;
mod size;
pub(crate) mod steps;
mod stranded;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod victims;
mod workload;

pub use callers::{prepend_calls, replace_workload};
pub(crate) use chain::is_chain;
pub use stranded::prepend_stranded_calls;

use crate::shares::Percent;
use crate::stream_for;
use crate::timeline::Timeline;
use core::ops::RangeInclusive;
use dealer::Dealer;
use faults::Fault;
use seaworthy_node::{Declaration, ServerOffer};
use seaworthy_record::violation::Property;
use seaworthy_scenario::{AwaitService, Core, End, Keep, Live, Nodes, Quorum, Scenario, Seed, Step, Target};
use sim_core::{Latency, RandomStream, Span};
use victims::{Victims, one_of};

/// One of this many runs ends with a kill of all nodes, so that the last reads show what their files hold.
/// The other runs skip it, because a restart can hide a stuck node: `await_service` skips its check
/// under most faults.
const FINAL_KILL_ONE_IN: u64 = 5;

/// The shuffle that gives a replacement, bare quorums and the early chains to different runs of a group.
const EXCLUSIVE: &str = "replacement";

/// The cluster size of a server that declares none.
const USUAL_SIZE: u16 = 3;

struct Drawing<'a> {
    server: &'a ServerOffer,
    victims: Victims,
    dealer: Dealer,
    stream: RandomStream,
    scenario: Scenario,
    timeline: Timeline,
    /// The kinds of fault of this run.
    faults: Vec<Fault>,
    /// When the last fault may begin.
    horizon: Span,
    /// How many times further apart the faults are than in a usual run.
    stretch: u64,
    /// When the next faults end, if they have no choice.
    fixed_end: Option<Span>,
    /// The node that the next faults hit, if they have no choice.
    only: Option<Target>,
    /// When the last sequence of faults ends.
    sequence_end: Span,
    /// The nodes whose files are damaged, once they are drawn.
    damaged: Vec<u16>,
    /// Whether a chain begins with two elections for one term.
    elects_rivals: bool,
}

/// Draws the scenario of a seed. `nodes` counts only the voters.
pub(super) fn draw(seed: u64, nodes: Option<u16>, node: &Declaration, server: &ServerOffer) -> Scenario {
    let stream = stream_for(seed, "server");
    let start_seed = node.abilities().start_seed(seed);
    let of_start = node.abilities().shares_starts.then(|| stream_for(start_seed, "start"));

    let dealer = Dealer { seed, abilities: node.abilities() };
    let nodes = nodes.or_else(|| dealer.declared_size(&server.sizes)).unwrap_or(USUAL_SIZE);
    let mut scenario = Scenario::new("fuzz_portfolio", nodes);
    scenario.seed = Seed(seed);
    scenario.origin = crate::Strategy::Portfolio.origin().into();
    seaworthy_scenario::adapt::assign_roles(&mut scenario, node, &|role| dealer.count_of(role));
    // This sets the timeouts.
    seaworthy_runner::adapt(&mut scenario, node);

    for setting in node.settings() {
        scenario.program.settings.insert(setting.name.clone(), dealer.value_of(setting).clone());
    }

    let wants_upgrade = node.previous().is_some() && !stream_for(start_seed, "versions").one_in(4);
    scenario.program.while_forming = bootstrap::is_drawn(start_seed, nodes, server);

    let mut drawing = Drawing::new(server, dealer, stream, scenario);
    // Those elections cost time, and their harm shows best in nodes that compare what they apply.
    let hides_elections = !server.prints_events && !node.checks(Property::ElectionSafety);
    let compares_replicas = node.checks(Property::StateMachineSafety);
    drawing.elects_rivals = hides_elections && compares_replicas && server.names_leader();
    if wants_upgrade
        && let Some(current) = seaworthy_node::find(&node.label())
        && let Some(previous) = current.previous()
    {
        drawing.upgrade(previous.declaration(), nodes);
    }

    if node.abilities().shares_starts {
        drawing.idle_options();
    }

    let of_steps = of_start.map(|stream| core::mem::replace(&mut drawing.stream, stream));
    drawing.environment();
    if let Some(stream) = of_steps {
        drawing.stream = stream;
    }
    let work = drawing.server_work();
    drawing.workload(work);

    let steps = drawing.steps(start_seed);
    let is_brief = dealer.deal_to_run("brief end", [true, true, true, false]);
    let live = Live { sustained: drawing.has_sustained_end(), ..ending(drawing.has_quorum_end(), is_brief) };
    let mut scenario = Scenario { steps, end: End::Live(live), ..drawing.scenario };
    seaworthy_runner::adapt(&mut scenario, node);
    scenario
}

/// Returns the full or the brief liveness check. Either may begin with bare quorums.
pub(crate) fn ending(has_quorum_end: bool, is_brief: bool) -> Live {
    let core = if has_quorum_end { Core::Quorum(Quorum::default()) } else { Core::All };
    Live { core, brief: is_brief, ..Live::default() }
}

impl<'a> Drawing<'a> {
    /// Begins a run, and draws its kinds of fault.
    fn new(server: &'a ServerOffer, dealer: Dealer, stream: RandomStream, scenario: Scenario) -> Self {
        let mut drawing = Self {
            server,
            victims: Victims::of(&scenario, server),
            faults: Vec::new(),
            dealer,
            stream,
            scenario,
            timeline: Timeline::default(),
            horizon: Span::ZERO,
            stretch: 1,
            fixed_end: None,
            only: None,
            sequence_end: Span::ZERO,
            damaged: Vec::new(),
            elects_rivals: false,
        };
        drawing.faults = drawing.draw_kinds();
        drawing
    }

    /// Returns whether the run ends with bare quorums. One run of each group does. It is not the run that
    /// replaces a voter, because that one would leave the check out.
    fn has_quorum_end(&self) -> bool {
        self.victims.may_lose_voter && self.dealer.deal_to_run(EXCLUSIVE, [false, true, false, false])
    }

    /// Returns whether the first bare quorum must serve under load. That costs as much as a usual run, so
    /// only half of the later runs with bare quorums ask for it.
    fn has_sustained_end(&self) -> bool {
        self.has_quorum_end() && (self.dealer.is_early() || stream_for(self.dealer.seed, "late load").coin())
    }

    /// Draws the remaining steps of the run, and returns all steps.
    fn steps(&mut self, start_seed: u64) -> Vec<Step> {
        let is_chain = self.deals_chain();
        if !is_chain {
            let back = self.absence(&mut stream_for(start_seed, "absence"));
            self.faults_under_load(back);
        }

        let bootstrap = if self.scenario.program.while_forming { self.bootstrap() } else { Vec::new() };
        let mut steps = core::mem::take(&mut self.timeline).steps(self.horizon);
        // The version with which the nodes begin must stay the first step.
        let index = usize::from(matches!(steps.first(), Some(Step::RestartWith(_))));
        steps.splice(index..index, bootstrap);
        if is_chain {
            steps.extend(self.chain());
        }

        if !self.has_damage() && self.stream.one_in(FINAL_KILL_ONE_IN) {
            steps.push(Step::AwaitService(AwaitService { nodes: self.victims.target() }));
            steps.push(Step::Kill(Nodes { nodes: self.victims.target() }));
        }
        steps
    }

    /// Draws the length of the run, and puts its faults on the timeline. They begin after `back`, when a node
    /// returns from its absence.
    fn faults_under_load(&mut self, back: Span) {
        self.length();
        let outage_end = if back == Span::ZERO { self.outage() } else { Span::ZERO };
        let back = if back.max(outage_end) == Span::ZERO { self.opening() } else { back };
        self.horizon = self.horizon.max(back.plus(self.of_timeout(Percent(200))));
        self.habits();

        // A run in which no call is served has nothing to lose, so the clients get a head start.
        let first = self.share_of_timeout(Percent(40)..=Percent(80)).times(self.stretch).plus(outage_end);
        // Stalls would starve a busy run, and multiply the cost of a long one.
        if self.stretch == 1 {
            self.stalls(first);
        }
        self.administration(first);
        self.replacement(first);
        self.add_faults(first.max(back));
        self.lulls(first.max(back));
        self.rests(first.max(back));
        self.await_expiry();
    }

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
        self.only.clone().unwrap_or_else(|| Target::node(one_of(&self.victims.all, &mut self.stream)))
    }

    fn any_voter(&mut self) -> Target {
        self.only.clone().unwrap_or_else(|| Target::node(one_of(&self.victims.voters, &mut self.stream)))
    }

    /// Returns at least one time from `first` on, and more up to the horizon. In a usual run, they are at
    /// most `gap_max` apart.
    fn times(&mut self, first: Span, gap_max: Percent) -> Vec<Span> {
        let mut times = Vec::new();
        let mut at = first.plus(self.share_of_timeout(Percent(0)..=Percent(100)));
        while times.is_empty() || at < self.horizon {
            times.push(at);
            at = at.plus(self.share_of_timeout(Percent(10)..=gap_max).times(self.stretch));
        }
        times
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
