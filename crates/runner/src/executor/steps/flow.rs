//! Steps that wait, check, remember or contain other steps.

use crate::driver::idle::Accidents;
use crate::driver::predicates::{Reason, Unmet, index_of};
use crate::driver::{Halt, MarkedState};
use crate::executor::Executor;
use crate::executor::steps::Lazy;
use crate::observers::all_nodes;
use core::fmt::Display;
use seaworthy_outcome::IdleReason;
use seaworthy_record::record::MESSAGE_KINDS;
use seaworthy_record::violation::{Detail, Facts};
use seaworthy_scenario::{
    Always, Assert, BoundNodes, Branch, If, Name, Pick, Predicate, PredicateError, PredicateWords, Sleep,
    Step, Stop, Target, Until, Which,
};
use sim_core::ProcessId;
use sim_core::order::sort;
use sim_core::record::MarkKind;
use std::borrow::Cow;

/// The kinds of indexes, in the order in which marks store them.
const INDEXES: [Which; 5] = [Which::Commit, Which::Applied, Which::Last, Which::Base, Which::Snapshot];

/// The reason why a name cannot be bound to the subject of a predicate.
const NOT_ABOUT_ONE: &str = "the predicate is not about one node";

/// The key of the draw of a `pick`. Capsules of servers replay it, so it is independent of the file format.
#[derive(serde::Serialize)]
struct PickKey<'a> {
    name: &'a Name,
    count: u16,
    from: &'a Target,
}

impl Executor<'_> {
    pub(super) fn branch(&mut self, condition: &If) -> Result<(), Halt> {
        let evaluated = self.driver.evaluator().evaluate(&condition.that);
        let holds = evaluated.map_err(|error| self.not_evaluated("if", &condition.that, &error))?;
        self.driver.track_condition(&condition.that, holds);

        if holds { self.all(&condition.then, "then") } else { self.all(&condition.otherwise, "else") }
    }

    pub(super) fn stop(&mut self, stop: &Stop) -> Result<(), Halt> {
        let colon = if stop.why.is_empty() { "" } else { ": " };
        self.driver.annotate(MarkKind::Action, format_args!("stop{colon}{}", stop.why));
        self.stopped_at = Some(self.driver.path.in_file());
        Err(Halt::Stopped)
    }

    pub(super) fn sleep(&mut self, step: &Step, sleep: Sleep) -> Result<(), Halt> {
        match sleep {
            Sleep::For(span) => self.driver.advance(span),
            Sleep::Between(min, max) => {
                let span = self.driver.draws(step, &(min, max)).span(min, max);
                self.driver.advance(span)
            }
        }
    }

    /// Runs a step that waits, while each `printed` in its predicate follows the new lines.
    pub(super) fn watching_lines(
        &mut self,
        predicate: &Predicate,
        wait: impl FnOnce(&mut Self) -> Result<(), Halt>,
    ) -> Result<(), Halt> {
        predicate.for_each(&mut |part| {
            if let Predicate::Printed(asked) = part {
                let mark = asked.since.as_ref().and_then(|name| self.driver.memory.marks.get(name));
                let since = mark.map(|mark| mark.lines);
                self.driver.sim.observer_mut().stats.lines.watch(asked, since);
            }
        });

        let result = wait(self);
        self.driver.sim.observer_mut().stats.lines.end_watches();
        result
    }

    pub(super) fn until(&mut self, until: &Until) -> Result<(), Halt> {
        let Some(Reason { text: reason, detail }) = self.wait("until", until)? else { return Ok(()) };

        let predicate = text(&until.that);
        let within = until.within;
        let detail = self.with_clause(detail, &until.that);
        Err(self.driver.failed(None, Facts::UntilTimedOut { predicate, within, reason, detail }))
    }

    pub(super) fn try_until(&mut self, until: &Until) -> Result<(), Halt> {
        if self.wait("try_until", until)?.is_none() {
            return Ok(());
        }

        self.driver.track_step("try_until", None);
        let within = until.within;
        self.annotate_predicate(format_args!("gave up after {within} waiting until"), &until.that, None);
        if let Some(name) = until.bind.as_ref().filter(|name| !self.driver.memory.names.contains_key(name)) {
            self.bind(name, Vec::new());
        }
        Ok(())
    }

    /// Waits until a predicate holds, and binds its node. Returns why it does not hold, if the time is over.
    fn wait(&mut self, verb: &'static str, until: &Until) -> Result<Option<Reason>, Halt> {
        let deadline = self.driver.sim.now().after(until.within);
        let that = self.demanded(verb, &until.that)?;
        self.driver.advance_until(&that, deadline)?;

        let subject = match self.driver.evaluator().explain(&that) {
            Ok(subject) => subject,
            Err(Unmet::False(reason)) => return Ok(Some(reason)),
            Err(Unmet::Error(error)) => return Err(self.not_evaluated(verb, &until.that, &error)),
        };

        self.driver.track_predicate(verb, &that);
        self.annotate_predicate("waited until", &until.that, subject);
        self.bind_result(until.bind.as_ref(), subject.into_iter().collect(), NOT_ABOUT_ONE)?;
        Ok(None)
    }

    pub(super) fn assert(&mut self, assert: &Assert) -> Result<(), Halt> {
        let that = self.demanded("assert", &assert.that)?;
        match self.driver.evaluator().explain(&that) {
            Ok(subject) => {
                self.driver.track_predicate("assert", &that);
                self.annotate_predicate("checked that", &assert.that, subject);
                self.bind_result(assert.bind.as_ref(), subject.into_iter().collect(), NOT_ABOUT_ONE)
            }
            Err(Unmet::False(Reason { text: reason, detail })) => {
                let predicate = text(&assert.that);
                let detail = self.with_clause(detail, &assert.that);
                Err(self.driver.failed(None, Facts::AssertFailed { predicate, reason, detail }))
            }
            Err(Unmet::Error(error)) => Err(self.not_evaluated("assert", &assert.that, &error)),
        }
    }

    pub(super) fn always(&mut self, always: &Always) -> Result<(), Halt> {
        let that = self.demanded("always", &always.that)?;
        self.annotate_predicate(format_args!("check for {} that", always.during), &always.that, None);

        let deadline = self.driver.sim.now().after(always.during);
        let mut accidents = Accidents::default();
        self.driver.watch(&that, deadline, &mut |evaluator| {
            let holds = evaluator.truth(&that) == Ok(true);
            if holds {
                accidents.observe(evaluator, &that);
            }
            !holds
        })?;

        match self.driver.evaluator().explain(&that) {
            Ok(_) => {
                self.driver.track_step("always", accidents.reason());
                Ok(())
            }
            Err(Unmet::False(Reason { text: reason, detail })) => {
                let predicate = text(&always.that);
                let detail = self.with_clause(detail, &always.that);
                Err(self.driver.failed(None, Facts::AlwaysFailed { predicate, reason, detail }))
            }
            Err(Unmet::Error(error)) => Err(self.not_evaluated("always", &always.that, &error)),
        }
    }

    /// Adds a predicate in words to the detail of its failure.
    fn with_clause(&self, detail: Detail, predicate: &Predicate) -> Option<Detail> {
        let words = self.driver.evaluator().words();
        Some(match predicate {
            Predicate::Not(inner) => Detail { unwanted: Some(words.clause(inner)), ..detail },
            _ => Detail { expected: Some(words.clause(predicate)), ..detail },
        })
    }

    /// Returns what the predicate of a step demands of these nodes. Fails if that has an error already.
    fn demanded<'p>(
        &mut self,
        verb: &'static str,
        written: &'p Predicate,
    ) -> Result<Cow<'p, Predicate>, Halt> {
        let mut predicate = Cow::Borrowed(written);
        if !self.driver.evaluator().is_builtin() {
            predicate.to_mut().leave_out_builtin_only(true);
        }

        let checked = self.driver.evaluator().check(&predicate);
        checked.map_err(|error| self.not_evaluated(verb, written, &error))?;
        Ok(predicate)
    }

    /// Returns the failure of a step whose predicate has an error.
    fn not_evaluated(&mut self, verb: &'static str, predicate: &Predicate, error: &PredicateError) -> Halt {
        self.driver.track_step(verb, Some(IdleReason::NotEvaluated(error.to_string())));
        self.driver.impossible(format!("{verb} {}: cannot be evaluated: {error}", text(predicate)))
    }

    /// Marks a step about a predicate in the record. `leader` is the node that the predicate has found.
    fn annotate_predicate(&mut self, start: impl Display, predicate: &Predicate, leader: Option<ProcessId>) {
        let is_builtin = self.driver.evaluator().is_builtin();
        let words = PredicateWords {
            names: &self.driver.memory.names,
            count: self.driver.scenario.nodes,
            leader,
            is_builtin,
            shows_names: false,
        };
        self.driver.sim.caption_as(MarkKind::Check, Lazy(|| format!("{start} {}", words.clause(predicate))));
    }

    pub(super) fn bind(&mut self, name: &Name, nodes: Vec<ProcessId>) {
        let term =
            nodes.iter().map(|node| self.driver.evaluator().node(*node).term).max().unwrap_or_default();
        self.driver.memory.names.insert(name.clone(), BoundNodes { nodes, term });
    }

    /// Binds `name`, if there is one, to the nodes that were found. `reason` says why there may be none.
    pub(super) fn bind_result(
        &mut self,
        name: Option<&Name>,
        found: Vec<ProcessId>,
        reason: &str,
    ) -> Result<(), Halt> {
        match name {
            Some(name) if found.is_empty() => {
                Err(self.driver.impossible(format!("{reason}, so `{name}` cannot be bound")))
            }
            Some(name) => {
                self.bind(name, found);
                Ok(())
            }
            None => Ok(()),
        }
    }

    pub(super) fn pick(&mut self, step: &Step, pick: &Pick) -> Result<(), Halt> {
        let mut nodes = self.nodes(step, &pick.from)?;
        let count = usize::from(pick.count);
        if nodes.len() < count {
            let why = format!("{} nodes match `{}` now, not enough to pick {count}", nodes.len(), pick.from);
            return Err(self.driver.impossible(why));
        }
        self.driver
            .draws_for(&PickKey { name: &pick.name, count: pick.count, from: &pick.from })
            .shuffle(&mut nodes);
        nodes.truncate(count);
        sort(&mut nodes);
        self.driver
            .annotate(MarkKind::Action, format_args!("pick {} as `{}`", self.listed(&nodes), pick.name));
        self.bind(&pick.name, nodes);
        Ok(())
    }

    pub(super) fn mark(&mut self, name: &Name) -> Result<(), Halt> {
        let mut traffic = Vec::new();
        // Including the clients.
        for process in ProcessId::all(self.driver.sim.count()) {
            for (kind, _) in (0u8..).zip(MESSAGE_KINDS) {
                traffic.push(self.driver.sim.stats().traffic(Some(process), Some(kind)));
            }
        }
        let era = self.driver.sim.observer_mut().requests.mark();

        let asking = self.driver.evaluator();
        let nodes = || all_nodes(&self.driver.sim).map(|node| asking.node(node));
        let term = nodes().map(|node| node.term).max().unwrap_or_default();
        let indexes =
            INDEXES.map(|which| nodes().map(|node| index_of(which, node)).max().unwrap_or_default());

        let at = self.driver.sim.now();
        let stats = &mut self.driver.sim.observer_mut().stats;
        stats.calls.mark(name, at);
        let links = stats.links.clone().unwrap_or_default();
        let elections = stats.elections();
        let lines = stats.lines.mark();

        let mark = MarkedState { at, traffic, links, elections, term, indexes, era, lines };
        self.driver.memory.marks.insert(name.clone(), mark);
        Ok(())
    }

    pub(super) fn choose(&mut self, step: &Step, branches: &[Branch]) -> Result<(), Halt> {
        let weights: Vec<u32> = branches.iter().map(|branch| branch.weight).collect();
        if weights.iter().all(|weight| *weight == 0) {
            return Ok(());
        }

        let verbs = |branch: &Branch| Vec::from_iter(branch.steps.iter().map(Step::verb));
        let outline = Vec::from_iter(branches.iter().map(verbs));
        let chosen = self.driver.draws(step, &outline).weighted(&weights);
        self.all(&branches[chosen].steps, format!("choose[{chosen}].steps"))
    }
}

/// Returns a predicate as the facts of a violation quote it. It is a part of their signature.
fn text(predicate: &Predicate) -> String {
    let json = predicate.to_json().replace('"', "").replace(":{}", "");
    // Without the outermost braces, which add nothing.
    json.strip_prefix('{').and_then(|text| text.strip_suffix('}')).unwrap_or(&json).to_string()
}
