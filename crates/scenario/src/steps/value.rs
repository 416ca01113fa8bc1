//! What the value of every step implements, and the checks of the simplest values.

use crate::name::Name;
use crate::network::LinkRule;
use crate::steps::{Checker, Nodes};
use crate::target::Target;

/// The value of a step.
pub(crate) trait StepValue {
    /// Checks what its type cannot say.
    fn check(&self, checker: &mut Checker);

    /// Returns every target that the step itself names: not those of steps inside it, nor those of its
    /// predicate.
    fn targets_mut(&mut self) -> Vec<&mut Target> {
        Vec::new()
    }
}

/// Implements [`StepValue`] for a step whose only target has the key `nodes`, with any further checks.
macro_rules! on_nodes {
    ($type:ty, $field:ident $(, |$value:ident, $checker:ident| $check:expr)?) => {
        impl crate::steps::StepValue for $type {
            fn check(&self, checker: &mut crate::steps::Checker) {
                checker.target_at("nodes", &self.$field);
                $(
                    let $value = self;
                    let $checker = checker;
                    $check;
                )?
            }

            fn targets_mut(&mut self) -> Vec<&mut crate::target::Target> {
                vec![&mut self.$field]
            }
        }
    };
}

pub(crate) use on_nodes;

impl StepValue for Nodes {
    fn check(&self, checker: &mut Checker) {
        if ["stop_dropping", "pause", "resume"].iter().any(|verb| checker.is_under(verb)) {
            // Clients are processes too.
            checker.link_target_at("nodes", &self.nodes);
        } else {
            checker.target_at("nodes", &self.nodes);
        }
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.nodes]
    }
}

/// The nodes of `elect` and `campaign`.
impl StepValue for Target {
    fn check(&self, checker: &mut Checker) {
        checker.target(self);
        let is_many = checker.is_under("elect") && self.literal().is_some_and(|nodes| nodes.len() > 1);
        checker.wrong_if(is_many, || "a term has one leader: expected one node".to_owned());
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![self]
    }
}

/// The name that `mark` gives to a moment.
impl StepValue for Name {
    fn check(&self, checker: &mut Checker) {
        checker.give_moment(self);
    }
}

/// The caption of `note`.
impl StepValue for String {
    fn check(&self, checker: &mut Checker) {
        checker
            .wrong_if(self.trim().is_empty(), || "an empty caption: expected something to read".to_owned());
        checker.line(self, 200);
    }
}

impl StepValue for LinkRule {
    fn check(&self, checker: &mut Checker) {
        checker.link_rule(self);
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.from, &mut self.to]
    }
}
