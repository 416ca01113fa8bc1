//! Appends steps to a scenario. Its times are shares of the shortest election timeout.

use crate::servers::steps::{administer, election_time, with_peers};
use crate::servers::victims::Victims;
use crate::shares::Percent;
use crate::{one, stream_for};
use seaworthy_node::ServerOffer;
use seaworthy_scenario::{
    AwaitService, Call, ClientSet, Crash, Cut, Links, Name, Nodes, Scenario, Sleep, Step, Target,
};
use sim_core::{InFlight, RandomStream, Span};

/// Each client of a test makes one call in this time, but only a few in a row, so that some are left.
const CALL_INTERVAL: Percent = Percent(20);
const CALLS_IN_A_ROW_MAX: u64 = 4;

/// How long the clients work while a node is away for long. That gives a workload a few dozen writes.
pub(super) const LONG_ABSENCE: Percent = Percent(200);

/// The calls that the clients of a test make in that time. A server then has to send a snapshot, if it drops
/// its log after a few dozen entries.
pub(super) const LONG_ABSENCE_CALLS: usize = 40;

/// A scenario whose steps are being written.
pub(super) struct Script<'a> {
    pub(super) scenario: Scenario,
    pub(super) server: &'a ServerOffer,
    pub(super) victims: Victims,
    /// The random numbers of a discovery run.
    pub(super) stream: RandomStream,
    /// The name of the injection whose steps are being written.
    pub(super) injection: String,
    /// The calls that a test has drawn in place of a workload, by client, in the order of their processes.
    /// They have no keys. None is made twice, because a command may hold an identifier.
    calls: Vec<(Name, Vec<Call>)>,
}

impl<'a> Script<'a> {
    pub(super) fn new(scenario: Scenario, server: &'a ServerOffer) -> Self {
        let with_calls = |name: Name| {
            // A trial may lack the step that names the node of a call.
            let to_any_node = |call: &Call| Call { to: None, ..call.clone() };
            let calls = Vec::from_iter(calls_of(&name, &scenario).map(to_any_node));
            (name, calls)
        };
        // Beside a workload, the calls are those of a chain.
        let callers = if scenario.workload.is_none() { scenario.callers() } else { Vec::new() };
        let calls = callers.into_iter().map(with_calls).collect();
        let victims = Victims::of(&scenario, server);
        let stream = stream_for(scenario.seed.0, "tour");
        Self { scenario, server, victims, stream, injection: String::new(), calls }
    }

    /// Returns the random stream for one decision of the current injection. No other decision changes it.
    pub(super) fn stream_of(&self, decision: &str) -> RandomStream {
        stream_for(self.scenario.seed.0, &format!("{decision} of {}", self.injection))
    }

    pub(super) const fn span(&self, share: Percent) -> Span {
        share.of_timeout(&self.scenario)
    }

    pub(super) fn add(&mut self, step: Step) {
        self.scenario.steps.push(step);
    }

    pub(super) fn sleep(&mut self, span: Span) {
        self.add(Step::Sleep(Sleep::For(span)));
    }

    pub(super) fn wait(&mut self, share: Percent) {
        self.sleep(self.span(share));
    }

    pub(super) fn await_election(&mut self) {
        self.sleep(election_time(&self.scenario));
    }

    pub(super) fn stop_clients(&mut self) {
        if self.calls.is_empty() {
            self.add(Step::StopClients(ClientSet::default()));
        }
    }

    /// Lets the clients work for a time. Their calls cost far more than an idle cluster does.
    pub(super) fn work(&mut self, share: Percent) {
        if !self.calls.is_empty() {
            return self.make_calls(share);
        }

        self.add(Step::StartClients(ClientSet::default()));
        self.wait(share);
        self.stop_clients();
    }

    /// Lets each client make the next of its calls, if it has any left.
    fn make_calls(&mut self, share: Percent) {
        let rounds = if share == LONG_ABSENCE {
            self.rounds_for(LONG_ABSENCE_CALLS)
        } else {
            share.0.div_ceil(CALL_INTERVAL.0).min(CALLS_IN_A_ROW_MAX)
        };
        for _ in 0..rounds {
            for (name, calls) in &self.calls {
                let made = calls_of(name, &self.scenario).count();
                self.scenario.steps.extend(calls.get(made).cloned().map(Step::Call));
            }
            self.wait(Percent(share.0 / rounds));
        }
    }

    /// Returns the number of rounds in which the clients make this many calls, or all that they have left.
    fn rounds_for(&self, wanted: usize) -> u64 {
        let left_of = |(name, calls): &(Name, Vec<Call>)| {
            calls.len().saturating_sub(calls_of(name, &self.scenario).count())
        };
        let left = Vec::from_iter(self.calls.iter().map(left_of));
        let wanted = wanted.min(left.iter().sum());

        let mut rounds = 1;
        while left.iter().map(|left| rounds.min(*left)).sum::<usize>() < wanted {
            rounds += 1;
        }
        rounds as u64
    }

    /// Brings back the clients whose calls were all cut off. Without their processes, the run would differ
    /// from that of its parent from the start.
    pub(super) fn keep_clients(&mut self) {
        if self.scenario.callers().len() < self.calls.len() {
            self.make_calls(CALL_INTERVAL);
        }
    }

    pub(super) fn has_isolated_node(&self) -> bool {
        has_isolated_node(&self.scenario.steps)
    }

    pub(super) fn restart_crashed(&mut self) {
        self.add(Step::Restart(Nodes { nodes: Target::Crashed }));
    }

    pub(super) fn kill(&mut self, node: u16) {
        self.add(Step::Kill(one(node)));
    }

    pub(super) fn crash(&mut self, node: u16) {
        self.add(Step::Crash(Crash::of(Target::node(node))));
    }

    /// Restarts a node after its recovery. A power loss shows what it left unsynced. A kill keeps the damage
    /// that a power loss would undo.
    pub(super) fn last_restart(&mut self, node: u16, kills: bool) {
        // The restart would hide that the node is stuck.
        self.add(Step::AwaitService(AwaitService { nodes: Target::node(node) }));
        if kills {
            self.kill(node);
        } else {
            self.crash(node);
        }
        self.restart_crashed();
        self.wait(Percent(30));
    }

    /// Cuts the links between a node and its peers. Clients still reach it.
    pub(super) fn cut_off(&mut self, node: u16) {
        self.add(Step::Cut(Cut { ends: with_peers(Target::node(node)), in_flight: InFlight::Drop }));
    }

    pub(super) fn reconnect(&mut self, node: u16) {
        self.add(Step::Join(Links { ends: with_peers(Target::node(node)) }));
    }

    pub(super) fn administer(&mut self, name: &str, node: u16) {
        self.add(administer(name, Target::node(node), &self.scenario));
    }

    pub(super) fn administer_and_wait(&mut self, name: &str, node: u16) {
        self.administer(name, node);
        if let Some(Step::Administer(step)) = self.scenario.steps.last_mut() {
            step.wait = true;
        }
    }
}

fn has_isolated_node(steps: &[Step]) -> bool {
    let mut since_repair =
        steps.iter().rev().take_while(|step| !matches!(step, Step::Reconnect(_) | Step::Heal));
    since_repair.any(|step| match step {
        Step::If(condition) => has_isolated_node(&condition.then),
        step => matches!(step, Step::Isolate(_)),
    })
}

fn calls_of<'a>(client: &Name, scenario: &'a Scenario) -> impl Iterator<Item = &'a Call> {
    scenario.steps.iter().filter_map(move |step| match step {
        Step::Call(call) if call.client == *client => Some(call),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::servers::tests::offering_everything;
    use crate::{Strategy, draw_for};

    #[test]
    fn a_draw_depends_on_its_injection_and_its_decision_but_not_on_earlier_draws() {
        let node = offering_everything();
        let mut script = Script::new(draw_for(Strategy::Portfolio, 1, &node), node.server().unwrap());
        let first = script.stream_of("restart").bits();

        assert_ne!(script.stream.bits(), first);
        assert_ne!(script.stream_of("repetition").bits(), first);
        assert_eq!(script.stream_of("restart").bits(), first);

        script.injection = "kill,0,0,0,0".into();
        assert_ne!(script.stream_of("restart").bits(), first);
    }
}
