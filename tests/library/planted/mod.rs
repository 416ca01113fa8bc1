//! Three state machines with ten bugs, which a model wrote after public reports and without reading the
//! search. `docs/performance.md` has the figures that these tests print.

mod bugs;
mod locks;
mod queue;
mod store;

use crate::support::{fixed, runner};
use bugs::{Bug, Subject};
use seaworthy::prelude::*;
use std::cell::Cell;

/// The default of proptest.
const CASES: u32 = 256;

/// Returns the search that the guide shows, for the machine in a module.
macro_rules! search_of {
    ($machine:ident) => {
        $machine::cluster().shrink(false).search().commands($machine::commands()).queries($machine::queries())
    };
}

/// Returns the number of the first case that fails.
fn first_failure(search: impl Strategy<Value = Scenario>) -> Option<u32> {
    let begun = Cell::new(0);
    let failed = Cell::new(None);
    let _ = runner(CASES).run(&search, |scenario| {
        begun.set(begun.get() + 1);
        check(&scenario).inspect_err(|_| failed.set(failed.get().or_else(|| Some(begun.get()))))
    });
    failed.get()
}

#[test]
#[ignore = "slow"]
#[expect(clippy::print_stdout, reason = "`--nocapture` shows the figures of the manual")]
fn the_default_search_finds_each_bug() {
    let missed = Bug::ALL.into_iter().filter(|bug| {
        bugs::choose(Some(*bug));
        let case = match bug.subject() {
            Subject::Store => first_failure(search_of!(store)),
            Subject::Queue => first_failure(search_of!(queue)),
            Subject::Locks => first_failure(search_of!(locks)),
        };
        println!("{bug:?}: first failed case {case:?}");
        case.is_none()
    });
    assert_eq!(Vec::from_iter(missed), []);
}

proptest! {
    #![proptest_config(fixed(32))]

    #[test]
    #[ignore = "slow"]
    fn the_correct_store_passes(scenario in search_of!(store)) {
        check(&scenario)?;
    }

    #[test]
    #[ignore = "slow"]
    fn the_correct_queue_passes(scenario in search_of!(queue)) {
        check(&scenario)?;
    }

    #[test]
    #[ignore = "slow"]
    fn the_correct_locks_pass(scenario in search_of!(locks)) {
        check(&scenario)?;
    }
}
