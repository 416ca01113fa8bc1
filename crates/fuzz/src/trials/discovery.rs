//! Discovery runs: short runs that cause one kind of work each.
//!
//! The clients rest during that work. So all that the nodes do then belongs to it, and its stages can be
//! counted without knowing the server.

use super::TrialError;
use super::script::Script;
use crate::one;
use crate::servers::steps::plain_operations;
use crate::servers::victims::one_of;
use crate::shares::Percent;
use core::ops::Range;
use seaworthy_node::ServerOffer;
use seaworthy_scenario::{If, Isolate, Nodes, Predicate, Step, Target};
use sim_core::{InFlight, Span};

/// How long the work of a node belongs to an operation that leaves the members as they are.
pub(super) const OPERATION_LENGTH: Percent = Percent(100);

/// A kind of discovery run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Discovery {
    Election,
    CatchUp,
    Operations,
    Restart,
    Replacement,
    Bootstrap,
}

/// The part of a discovery run in which its work happens.
pub(super) struct Phase {
    /// The work, such as "an election".
    pub(super) name: String,
    pub(super) steps: Range<usize>,
    /// The node that does it, if that is known.
    pub(super) node: Option<u16>,
    /// Whether other nodes rely on what its syncs store.
    pub(super) has_promises: bool,
}

impl Discovery {
    pub(super) const ALL: [Self; 6] =
        [Self::Election, Self::CatchUp, Self::Operations, Self::Restart, Self::Replacement, Self::Bootstrap];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Election => "election",
            Self::CatchUp => "catch_up",
            Self::Operations => "operations",
            Self::Restart => "restart",
            Self::Replacement => "replacement",
            Self::Bootstrap => "forming",
        }
    }

    fn suits(self, script: &Script<'_>) -> bool {
        let victims = &script.victims;
        match self {
            Self::Election | Self::CatchUp => victims.has_minority(),
            Self::Operations => !plain_operations(script.server).is_empty(),
            Self::Restart => true,
            Self::Replacement => victims.has_minority() && script.server.administers(ServerOffer::REMOVE),
            Self::Bootstrap => victims.voters.len() > 1 && !script.server.restarts_differently,
        }
    }

    /// Replaces the steps of a scenario by those of the discovery run, and returns its phases.
    pub(super) fn write(self, script: &mut Script<'_>) -> Result<Vec<Phase>, TrialError> {
        if !self.suits(script) {
            return Err(TrialError::DoesNotFit);
        }

        script.scenario.steps.clear();
        script.scenario.program.while_forming = self == Self::Bootstrap;
        set_pace(script);
        if self == Self::Bootstrap {
            script.await_election();
        }
        script.work(Percent(30));
        script.wait(Percent(60));

        let needs_voter = matches!(self, Self::Election | Self::CatchUp | Self::Replacement);
        let nodes = if needs_voter { &script.victims.voters } else { &script.victims.all };
        let node = one_of(nodes, &mut script.stream);
        Ok(match self {
            Self::Election => vec![election(script, node)],
            Self::CatchUp => vec![catch_up(script, node)],
            Self::Operations => operations(script),
            Self::Restart => vec![restart(script, node)],
            Self::Replacement => replacement(script, node),
            Self::Bootstrap => Vec::new(),
        })
    }
}

/// Lets the clients make many calls in a short time, and wait little for a node that is away.
fn set_pace(script: &mut Script<'_>) {
    let think = script.span(Percent(10));
    let give_up = script.span(Percent(50));
    if let Some(workload) = &mut script.scenario.workload {
        workload.operations = 10_000;
        workload.think = (Span::ZERO, think);
        workload.timeout = give_up;
        workload.give_up = give_up;
    }
}

fn phase(script: &mut Script<'_>, name: &str, node: Option<u16>, write: &dyn Fn(&mut Script<'_>)) -> Phase {
    let first = script.scenario.steps.len();
    write(script);
    Phase { name: name.to_string(), steps: first..script.scenario.steps.len(), node, has_promises: true }
}

fn election(script: &mut Script<'_>, node: u16) -> Phase {
    let isolate = |nodes| Step::Isolate(Isolate { nodes, in_flight: InFlight::Drop });
    let mut step = isolate(Target::node(node));
    if script.server.names_leader() {
        let that = Predicate::single_leader();
        step = Step::If(If { that, then: vec![isolate(Target::Leader)], otherwise: vec![step] });
    }
    script.add(step);

    let phase = phase(script, "an election", None, &|script| {
        script.await_election();
        script.await_election();
    });
    script.work(Percent(20));
    script.add(Step::Reconnect(Nodes { nodes: Target::Isolated }));
    script.wait(Percent(200));
    phase
}

fn catch_up(script: &mut Script<'_>, node: u16) -> Phase {
    script.kill(node);
    script.await_election();
    script.work(Percent(200));
    script.wait(Percent(60));

    // The node starts alone, so that its recovery is over when it begins to catch up.
    script.cut_off(node);
    script.restart_crashed();
    script.wait(Percent(60));
    script.reconnect(node);
    phase(script, "a catch-up", Some(node), &|script| script.wait(Percent(600)))
}

fn operation(script: &mut Script<'_>, name: &str, node: u16, length: Percent) -> Phase {
    let phase = phase(script, &format!("`{name}`"), Some(node), &|script| {
        script.administer(name, node);
        script.wait(length);
    });
    Phase { has_promises: false, ..phase }
}

fn operations(script: &mut Script<'_>) -> Vec<Phase> {
    let mut names = plain_operations(script.server);
    script.stream.shuffle(&mut names);

    let mut phases = Vec::new();
    for name in names {
        let node = one_of(&script.victims.of_operation(name), &mut script.stream);
        phases.push(operation(script, name, node, OPERATION_LENGTH));
        script.work(Percent(10));
        script.wait(Percent(20));
    }
    phases
}

fn restart(script: &mut Script<'_>, node: u16) -> Phase {
    script.add(Step::Shutdown(one(node)));
    script.restart_crashed();
    script.await_election();

    script.work(Percent(30));
    script.crash(node);
    script.wait(Percent(20));
    let phase = phase(script, "a restart", Some(node), &|script| {
        script.restart_crashed();
        script.wait(Percent(200));
    });
    Phase { has_promises: false, ..phase }
}

fn replacement(script: &mut Script<'_>, node: u16) -> Vec<Phase> {
    let mut phases = Vec::new();
    for name in ServerOffer::MEMBERSHIP {
        if script.server.administers(name) {
            // A server may refuse the change until its cluster has been stable for a while.
            script.await_election();
            script.work(Percent(30));
            script.wait(Percent(60));
            phases.push(operation(script, name, node, Percent(200)));
        }
    }
    phases
}
