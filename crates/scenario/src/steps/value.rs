//! What the value of every step implements.

use crate::steps::Checker;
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

/// Implements [`StepValue`] for a step on the nodes of one field, with further checks if it has any.
macro_rules! on_nodes {
    ($type:ty, $field:ident $(, |$value:ident, $checker:ident| $check:expr)?) => {
        impl crate::steps::StepValue for $type {
            fn check(&self, checker: &mut crate::steps::Checker) {
                checker.target_at(stringify!($field), &self.$field);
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
