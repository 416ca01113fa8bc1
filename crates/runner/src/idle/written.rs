//! Finds the steps that do not do what they say, whatever happens in the run.

use super::{IdleReason, IdleStep};
use crate::fit::predicate_of;
use seaworthy_scenario::{Call, Key, Predicate, ReadKind, Scenario, Step, Target};
use std::collections::BTreeSet;

/// Returns the idle steps that the text of a scenario shows.
pub(super) fn idle_steps(scenario: &Scenario) -> Vec<IdleStep> {
    let mut finder = Finder::default();
    finder.learn(&scenario.steps, 0);
    for entry in scenario.initial.values().flat_map(|state| &state.log) {
        finder.commands.extend(entry.command.clone(), 0);
    }
    finder.has_numbered_keys = scenario.workload.is_some() || scenario.past.is_some();

    finder.check(&scenario.steps, "steps");
    finder.found
}

/// Texts of steps, without a copy for each round.
#[derive(Default)]
struct Texts {
    exact: BTreeSet<String>,
    /// The texts with `{round}`, each with its number of rounds.
    numbered: Vec<(String, u32)>,
}

const ROUND: &str = "{round}";

impl Texts {
    /// Adds the texts of a step in a loop of this many rounds, or 0 outside of loops.
    fn extend(&mut self, texts: impl IntoIterator<Item = String>, rounds: u32) {
        for text in texts {
            if rounds > 0 && text.contains(ROUND) {
                self.numbered.push((text.clone(), rounds));
            }
            self.exact.insert(text);
        }
    }

    /// Returns whether a step has this text. If the text has `{round}`, the first round counts.
    fn contains(&self, text: &str) -> bool {
        let first = text.replace(ROUND, "1");
        self.exact.contains(text)
            || self.exact.contains(&first)
            || self.numbered.iter().any(|(pattern, rounds)| is_in_a_round(&first, pattern, *rounds))
    }
}

/// Returns whether a pattern gives this text in one of its rounds.
fn is_in_a_round(text: &str, pattern: &str, rounds: u32) -> bool {
    let rest = pattern.find(ROUND).and_then(|start| text.get(start..)).unwrap_or_default();
    let mut numbers = (1..=rest.len()).map_while(|end| rest.get(..end)?.parse::<u32>().ok());
    numbers.any(|round| (1..=rounds).contains(&round) && pattern.replace(ROUND, &round.to_string()) == text)
}

/// Returns whether every way through a step ends the run.
fn always_stops(step: &Step) -> bool {
    let blocks = step.blocks();
    matches!(step, Step::Stop(_))
        || !blocks.is_empty() && blocks.iter().all(|steps| steps.iter().any(always_stops))
}

#[derive(Default)]
struct Finder {
    commands: Texts,
    keys: Texts,
    /// Whether the store may have keys such as `k7` that no call uses.
    has_numbered_keys: bool,
    /// The names that steps give to nodes.
    names: BTreeSet<String>,
    found: Vec<IdleStep>,
}

impl Finder {
    fn learn(&mut self, steps: &[Step], rounds: u32) {
        for step in steps {
            match step {
                Step::Propose(propose) => self.commands.extend(propose.commands(), rounds),
                Step::Call(call) => self.keys.extend(call.op.key().map(ToString::to_string), rounds),
                Step::Repeat(repeat) => self.learn(&repeat.steps, repeat.times),
                _ => step.for_each_block(|steps| self.learn(steps, rounds)),
            }

            let name = match step {
                Step::Until(it) => it.bind.as_ref(),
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

    fn check(&mut self, steps: &[Step], list: &str) {
        for (index, step) in steps.iter().enumerate() {
            let follows_stop = steps[..index].last().is_some_and(always_stops);
            let reason = if follows_stop { Some(IdleReason::Unreachable) } else { self.reason(step) };
            if let Some(reason) = reason {
                self.found.push(IdleStep {
                    step: format!("{list}[{index}]"),
                    verb: step.verb().into(),
                    reason,
                });
            }

            for (block, steps) in step.blocks().into_iter().enumerate() {
                let inner = match step {
                    Step::If(_) => ["then", "else"][block].to_string(),
                    Step::Choose(_) => format!("choose[{block}].steps"),
                    _ => "repeat.steps".to_string(),
                };
                self.check(steps, &format!("{list}[{index}].{inner}"));
            }
        }
    }

    fn reason(&self, step: &Step) -> Option<IdleReason> {
        match step {
            Step::Call(Call { kind: Some(ReadKind::Local), expect: None, .. }) => {
                Some(IdleReason::UncheckedRead)
            }
            Step::Stop(stop) => self.means_nodes(&stop.why).then_some(IdleReason::StopsNoNode),
            _ => self.unknown_in(predicate_of(step)?),
        }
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

    /// Returns the first command or key of a predicate that no step has.
    fn unknown_in(&self, predicate: &Predicate) -> Option<IdleReason> {
        let commands = match predicate {
            Predicate::Committed(it) => core::slice::from_ref(&it.command),
            Predicate::NotCommitted(it) => core::slice::from_ref(&it.command),
            Predicate::CommittedAt(it) => it.command.as_slice(),
            Predicate::Entries(it) => it.are.as_ref().unwrap_or(&it.end_with),
            Predicate::Value(it) if !self.has_key(&it.key) => {
                return Some(IdleReason::UnknownKey(it.key.to_string()));
            }
            _ => return predicate.parts().iter().find_map(|part| self.unknown_in(part)),
        };
        commands
            .iter()
            .find(|command| !self.commands.contains(command))
            .cloned()
            .map(IdleReason::UnknownCommand)
    }
}

/// Adds the commands of which steps say that they are not committed.
pub(super) fn denied_commands(steps: &[Step], commands: &mut BTreeSet<String>) {
    for step in steps {
        if let Some(Predicate::NotCommitted(it)) = predicate_of(step) {
            commands.insert(it.command.clone());
        }
        step.for_each_block(|steps| denied_commands(steps, commands));
    }
}
