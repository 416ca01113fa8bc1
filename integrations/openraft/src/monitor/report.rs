//! Tells the simulator of a broken rule.

use super::contract::Breach;
use seaworthy_library::parts::report::{self, Weight};

/// Fails the run for a broken rule.
pub(super) fn report(result: Result<(), Breach>) {
    if let Err(Breach { rule, details }) = result {
        report::report(Weight::Failure, rule, &details);
    }
}

/// Gives the run a warning for a rule that a correct store may seem to break.
pub(super) fn warn(Breach { rule, details }: &Breach) {
    report::report(Weight::Warning, rule, details);
}
