//! Checks of nested steps: which names are bound after them, and the total number of steps.

use crate::Target;
use crate::name::Name;
use crate::steps::checker::{Binding, Checker};
use crate::steps::predicate::Predicate;
use crate::steps::round::{InRounds, ROUNDS_MAX};
use crate::steps::{Branch, If, Repeat, Step};
use sim_core::order::set_of;
use std::collections::BTreeSet;

/// The most steps of a run, with every repetition counted.
pub const STEPS_MAX: u64 = 100_000;

impl Checker {
    pub(crate) fn asked(&mut self, that: &Predicate, bind: Option<&Name>) {
        self.under("that", |c| c.predicate(that));
        if let Some(name) = bind {
            self.under("bind", |c| {
                c.wrong_if(that.subject().is_none(), || {
                    format!(
                        "`{}` is about no single node: expected `single_leader`, `leader_is` or `printed` \
                         with `bind`",
                        that.name()
                    )
                });
            });
            self.give_nodes(name);
        }
    }

    pub(crate) fn all_steps(&mut self, steps: &[Step]) {
        self.steps(steps);
        self.count_steps(steps);
    }

    /// Adds steps to those that were counted, and checks the total.
    pub(crate) fn count_steps(&mut self, steps: &[Step]) {
        self.step_count = self.step_count.saturating_add(expanded(steps));
        let total = self.step_count;
        self.wrong_if(total > STEPS_MAX, || {
            format!("{total} steps with every repetition: expected at most {STEPS_MAX}")
        });
        self.count_commands(steps);
    }

    /// Checks that a target does not list several nodes.
    pub(crate) fn only_one(&mut self, target: &Target) {
        let is_many = target.literal().is_some_and(|nodes| nodes.len() > 1);
        self.wrong_if(is_many, || "several nodes: expected one".to_owned());
    }

    fn steps(&mut self, steps: &[Step]) {
        self.each(steps, Self::step);
    }

    pub(crate) fn step(&mut self, step: &Step) {
        step.check(self);
        if let Step::ForceNewCluster(survivor) = step {
            self.under("force_new_cluster", |c| c.only_one(&survivor.nodes));
        }
    }

    pub(crate) fn repeat(&mut self, repeat: &Repeat) {
        self.under("times", |c| c.between(u64::from(repeat.times), 1, u64::from(ROUNDS_MAX)));
        self.under("steps", |c| {
            c.wrong_if(repeat.steps.is_empty(), || {
                "nothing to repeat: expected at least one step".to_owned()
            });

            // `{round}` in a name that was bound outside stood for another number.
            let outer: Vec<Binding> =
                c.known.iter().filter(|known| known.name().has_round()).cloned().collect();
            for known in &outer {
                c.known.remove(known);
            }
            let times = c.times.replace(repeat.times.max(1));
            let given = c.undone(|c| c.steps(&repeat.steps));
            c.times = times;
            c.known.extend(outer);

            // The steps run at least once, so their names are bound afterwards.
            for known in given.iter().flat_map(|known| known.in_rounds(repeat.times.max(1))) {
                c.give(known);
            }
        });
    }

    pub(crate) fn choose(&mut self, branches: &[Branch]) {
        self.wrong_if(branches.is_empty(), || {
            "nothing to choose from: expected at least one branch".to_owned()
        });
        let mut after: Option<BTreeSet<Binding>> = None;
        self.each(branches, |c, branch| {
            c.under("weight", |c| c.between(u64::from(branch.weight), 1, 1_000_000));
            let given = c.undone(|c| c.under("steps", |c| c.steps(&branch.steps)));
            after = Some(match after.take() {
                None => given,
                Some(earlier) => set_of(earlier.into_iter().filter(|known| given.contains(known))),
            });
        });
        for known in after.unwrap_or_default() {
            self.give(known);
        }
    }

    pub(crate) fn condition(&mut self, condition: &If) {
        self.under("that", |c| c.predicate(&condition.that));
        let nothing = condition.then.is_empty() && condition.otherwise.is_empty();
        self.wrong_if(nothing, || "nothing to do either way: expected at least one step".to_owned());
        let then = self.undone(|c| c.under("then", |c| c.steps(&condition.then)));
        let otherwise = self.undone(|c| c.under("else", |c| c.steps(&condition.otherwise)));
        for known in then.into_iter().filter(|known| otherwise.contains(known)) {
            self.give(known);
        }
    }

    /// Checks a branch, forgets the names it bound, and returns them.
    fn undone(&mut self, branch: impl FnOnce(&mut Self)) -> BTreeSet<Binding> {
        let before = self.given.len();
        branch(self);
        let given = set_of(self.given.drain(before..));
        for known in &given {
            self.known.remove(known);
        }
        given
    }
}

/// Returns the largest number of steps, with every repetition counted.
fn expanded(steps: &[Step]) -> u64 {
    let counts = steps.iter().map(|step| match step {
        Step::Repeat(repeat) => u64::from(repeat.times).saturating_mul(expanded(&repeat.steps)),
        Step::Choose(branches) => branches.iter().map(|branch| expanded(&branch.steps)).max().unwrap_or(0),
        Step::If(condition) => expanded(&condition.then).max(expanded(&condition.otherwise)),
        _ => 0,
    });
    counts.fold(steps.len() as u64, u64::saturating_add)
}
