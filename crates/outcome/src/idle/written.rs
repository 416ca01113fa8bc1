//! Finds the steps that do not do what they say, whatever happens in the run.

use super::constants::why_constant;
use super::no_time::lasts_no_time;
use super::{IdleReason, IdleStep};
use seaworthy_scenario::{
    Call, End, Key, NullField, Predicate, PredicateError, ReadKind, Scenario, Step, Target, Texts,
};
use std::collections::{BTreeMap, BTreeSet};

impl IdleStep {
    /// Returns the idle steps that the text of a scenario shows, once for each reason.
    #[must_use]
    pub fn written(scenario: &Scenario) -> Vec<Self> {
        let mut finder = Finder { nodes: scenario.nodes, ..Finder::default() };
        for null in scenario.null_fields() {
            finder.nulls.entry(&null.step).or_default().push(null);
        }

        finder.learn(&scenario.steps, 0);
        for entry in scenario.initial.values().flat_map(|state| &state.log) {
            finder.commands.extend(entry.command.clone(), 0);
        }
        finder.has_numbered_keys = scenario.workload.is_some() || scenario.past.is_some();

        finder.check(&scenario.steps, "steps", matches!(scenario.end, End::Live(_)));
        finder.found.retain(|step| !step.is_allowed(scenario));
        finder.found
    }

    /// Returns whether `may_do_nothing` hides its warning. It hides no error and no misspelling.
    #[must_use]
    pub fn is_allowed(&self, scenario: &Scenario) -> bool {
        let is_misspelt = matches!(self.reason, IdleReason::UnknownCommand(_) | IdleReason::UnknownKey(_));
        self.is_listed(scenario) && !is_misspelt && !self.reason.is_error()
    }

    /// Returns whether `may_do_nothing` has the verb of the step.
    pub(crate) fn is_listed(&self, scenario: &Scenario) -> bool {
        scenario.may_do_nothing.iter().any(|verb| verb.as_str() == self.verb)
    }
}

/// Returns whether every way through a step ends the run.
fn always_stops(step: &Step) -> bool {
    let blocks = step.blocks();
    matches!(step, Step::Stop(_))
        || !blocks.is_empty() && blocks.iter().all(|steps| steps.iter().any(always_stops))
}

#[derive(Default)]
struct Finder<'s> {
    nodes: u16,
    /// By the paths of their steps.
    nulls: BTreeMap<&'s str, Vec<&'s NullField>>,
    commands: Texts,
    keys: Texts,
    /// Whether the store may have keys such as `k7` that no call uses.
    has_numbered_keys: bool,
    /// The names that steps give to nodes.
    names: BTreeSet<String>,
    found: Vec<IdleStep>,
}

impl Finder<'_> {
    fn learn(&mut self, steps: &[Step], rounds: u32) {
        for step in steps {
            match step {
                Step::Propose(propose) => self.commands.extend(propose.commands(), rounds),
                Step::Call(call) => self.keys.extend(call.op.key().map(ToString::to_string), rounds),
                Step::Repeat(repeat) => self.learn(&repeat.steps, repeat.times),
                _ => step.for_each_block(|steps| self.learn(steps, rounds)),
            }

            let name = match step {
                Step::Until(it) | Step::TryUntil(it) => it.bind.as_ref(),
                Step::Assert(it) => it.bind.as_ref(),
                Step::Propose(it) => it.bind.as_ref(),
                Step::Read(it) => it.bind.as_ref(),
                Step::Call(it) => it.bind.as_ref(),
                Step::Bind(it) => Some(&it.name),
                Step::Pick(it) => Some(&it.name),
                _ => None,
            };
            self.names.extend(name.map(ToString::to_string));
        }
    }

    /// Checks a list of steps. `is_healed` says that the liveness check follows it.
    fn check(&mut self, steps: &[Step], list: &str, is_healed: bool) {
        for (index, step) in steps.iter().enumerate() {
            let path = format!("{list}[{index}]");
            let mut reasons = self.errors(step, &path);
            if steps[..index].last().is_some_and(always_stops) {
                reasons.push(IdleReason::Unreachable);
            } else if lasts_no_time(&steps[index..], is_healed) {
                reasons.push(IdleReason::NoTime);
            } else {
                self.add_reasons(step, &mut reasons);
            }

            let mut seen = BTreeSet::new();
            for reason in reasons {
                let idle = IdleStep { step: path.clone(), verb: step.verb().into(), reason };
                if seen.insert(idle.to_string()) {
                    self.found.push(idle);
                }
            }

            for (block, steps) in step.blocks().into_iter().enumerate() {
                let inner = match step {
                    Step::If(_) => ["then", "else"][block].to_string(),
                    Step::Choose(_) => format!("choose[{block}].steps"),
                    _ => "repeat.steps".to_string(),
                };
                self.check(steps, &format!("{path}.{inner}"), false);
            }
        }
    }

    fn errors(&self, step: &Step, path: &str) -> Vec<IdleReason> {
        let mut errors = Vec::new();
        if let Some(predicate) = step.predicate() {
            predicate.for_each(&mut |part| {
                for target in part.targets().filter(|target| target.is_random()) {
                    let error = PredicateError::RandomTarget(target.clone());
                    errors.push(IdleReason::NotEvaluated(error.to_string()));
                }
            });
        }

        for null in self.nulls.get(path).into_iter().flatten() {
            errors.push(IdleReason::Null { field: null.field.into(), advice: null.advice.into() });
        }
        errors
    }

    fn add_reasons(&self, step: &Step, reasons: &mut Vec<IdleReason>) {
        match step {
            Step::Call(Call { kind: Some(ReadKind::Local), expect: None, .. }) => {
                reasons.push(IdleReason::UncheckedRead);
            }
            Step::Stop(stop) if self.means_nodes(&stop.why) => reasons.push(IdleReason::StopsNoNode),
            _ => {}
        }

        let Some(predicate) = step.predicate() else { return };
        predicate.for_each(&mut |part| {
            let unknown = part.commands().iter().filter(|command| !self.commands.contains(command));
            reasons.extend(unknown.cloned().map(IdleReason::UnknownCommand));
            if let Predicate::Value(asked) = part
                && !self.has_key(&asked.key)
            {
                reasons.push(IdleReason::UnknownKey(asked.key.to_string()));
            }
            reasons.extend(why_constant(part, self.nodes).map(IdleReason::Constant));
        });
    }

    fn has_key(&self, key: &Key) -> bool {
        let is_numbered = key.number().is_some() || key.as_str() == "k{round}";
        self.keys.contains(key.as_str()) || self.has_numbered_keys && is_numbered
    }

    fn means_nodes(&self, text: &str) -> bool {
        let text = text.trim().to_lowercase();
        match text.parse() {
            Ok(Target::Named(name)) => self.names.contains(name.as_str()),
            Ok(_) => true,
            Err(_) => text.trim_start_matches("node ").parse::<u16>().is_ok(),
        }
    }
}
