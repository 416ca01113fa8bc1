//! Simplifies the values in the calls of a failure, with the strategies that have drawn them.
//!
//! A strategy cannot leave its thread, but a scenario can. So the thread remembers how it has drawn the calls
//! of its last scenario.

use crate::scenario::Operation;
use core::cell::Cell;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Reason, TestRng, TestRunner};

/// The most candidates for one call. A number of 64 bits needs up to 64.
const CANDIDATES_MAX: usize = 512;

/// A call, and what draws it again.
struct DrawnCall {
    operation: Operation,
    strategy: BoxedStrategy<Operation>,
    rng: TestRng,
}

thread_local! {
    static LAST: Cell<DrawnCalls> = Cell::default();
}

/// The calls of one scenario.
#[derive(Default)]
pub(super) struct DrawnCalls(Vec<DrawnCall>);

impl DrawnCalls {
    pub(super) fn draw(
        &mut self,
        strategy: &BoxedStrategy<Operation>,
        runner: &mut TestRunner,
    ) -> Result<Operation, Reason> {
        let rng = runner.rng().clone();
        let operation = strategy.new_tree(runner)?.current();
        self.0.push(DrawnCall { operation: operation.clone(), strategy: strategy.clone(), rng });
        Ok(operation)
    }

    /// Lets [`simplify`] find these calls, until the thread draws the next ones.
    pub(super) fn remember(self) {
        LAST.set(self);
    }
}

/// Proposes simpler values for a call, if it is among the last that the thread has drawn.
pub(super) fn simplify(operation: &Operation, fails: &mut dyn FnMut(Operation) -> bool) {
    let calls = LAST.take();
    if let Some(call) = calls.0.iter().find(|call| call.operation == *operation) {
        call.simplify(fails);
    }
    LAST.set(calls);
}

impl DrawnCall {
    /// Searches for the simplest value that fails, in the order in which proptest does.
    fn simplify(&self, fails: &mut dyn FnMut(Operation) -> bool) {
        let mut runner = TestRunner::new_with_rng(super::cases(1), self.rng.clone());
        let Ok(mut tree) = self.strategy.new_tree(&mut runner) else { return };

        let mut has_failed = true;
        for _ in 0..CANDIDATES_MAX {
            // A strategy may panic for a simpler value, or give one without a JSON form.
            let next = sim_core::catch_panic(|| {
                let has_moved = if has_failed { tree.simplify() } else { tree.complicate() };
                has_moved.then(|| tree.current())
            });
            let Ok(Some(candidate)) = next else { return };
            has_failed = fails(candidate);
        }
    }
}
