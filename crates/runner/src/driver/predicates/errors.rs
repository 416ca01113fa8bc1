//! Finds the errors of a predicate that its evaluation would skip, because another part decides first.

use super::{Evaluator, Unmet};
use seaworthy_scenario::{Assert, Predicate, PredicateError, Step, Target};

impl Evaluator<'_> {
    /// Finds the errors that do not depend on the state of the nodes. A step checks once, before it waits.
    pub(crate) fn check(&self, predicate: &Predicate) -> Result<(), PredicateError> {
        let is_builtin = self.is_builtin();
        self.check_references(predicate, is_builtin)?;
        if is_builtin {
            return Ok(());
        }

        let step = Step::Assert(Assert { that: predicate.clone(), bind: None });
        match self.kinds.declarations().find_map(|node| seaworthy_scenario::adapt::refusal(&step, node)) {
            Some(why) => Err(PredicateError::NotShown(why)),
            None => Ok(()),
        }
    }

    fn check_references(&self, predicate: &Predicate, is_builtin: bool) -> Result<(), PredicateError> {
        if matches!(predicate, Predicate::BuiltinOnly(_)) && !is_builtin {
            return Ok(());
        }
        if matches!(predicate, Predicate::Printed(_))
            && !self.kinds.declarations().all(|node| node.abilities().can_stall)
        {
            return Err(PredicateError::NoLines);
        }

        for target in predicate.targets() {
            if target.is_random() {
                return Err(PredicateError::RandomTarget(target.clone()));
            }
            self.check_names(target)?;
        }
        for name in predicate.marks() {
            self.mark(Some(name))?;
        }
        for name in predicate.term_names() {
            self.remembered_term(name)?;
        }
        predicate.parts().iter().try_for_each(|part| self.check_references(part, is_builtin))
    }

    fn check_names(&self, target: &Target) -> Result<(), PredicateError> {
        match target {
            Target::List(items) => items.iter().try_for_each(|item| self.check_names(item)),
            Target::AllBut(other) => self.check_names(other),
            Target::Named(_) | Target::Client(_) => match self.nodes_of(target) {
                Err(Unmet::Error(error)) => Err(error),
                Err(Unmet::False(_)) | Ok(_) => Ok(()),
            },
            _ => Ok(()),
        }
    }

    /// Finds the errors in the parts of an `all` or `any` that come after the deciding one.
    pub(super) fn check_skipped(&self, parts: &[Predicate]) -> Result<(), PredicateError> {
        for part in parts {
            match part {
                // Only these can fail after `check`: they may ask for an entry or a line that is forgotten.
                Predicate::Entries(_) | Predicate::CommittedAt(_) | Predicate::Printed(_) => {
                    self.truth(part)?;
                }
                Predicate::BuiltinOnly(_) if !self.is_builtin() => {}
                _ => self.check_skipped(part.parts())?,
            }
        }
        Ok(())
    }
}
