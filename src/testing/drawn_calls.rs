//! Simplifies the values in the calls of a failure, with the strategies that have drawn them.
//!
//! A strategy cannot leave its thread, but a scenario can. So the running test remembers how it has drawn the
//! calls of its last scenario.

use super::RunningTest;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, Reason, TestRng, TestRunner};
use seaworthy_scenario::Operation;

/// The most candidates for one call. A number of 64 bits needs up to 64.
const CANDIDATES_MAX: usize = 512;

/// A call, and what draws it again.
struct DrawnCall {
    operation: Operation,
    strategy: BoxedStrategy<Operation>,
    rng: TestRng,
}

/// The calls of one scenario.
#[derive(Default)]
pub(crate) struct DrawnCalls(Vec<DrawnCall>);

impl DrawnCalls {
    pub(crate) fn draw(
        &mut self,
        strategy: &BoxedStrategy<Operation>,
        runner: &mut TestRunner,
    ) -> Result<Operation, Reason> {
        let rng = runner.rng().clone();
        let operation = strategy.new_tree(runner)?.current();
        self.0.push(DrawnCall { operation: operation.clone(), strategy: strategy.clone(), rng });
        Ok(operation)
    }

    /// Lets [`simplify`] find these calls, until the test draws the next ones.
    pub(crate) fn remember(self) {
        RunningTest::with(|test| test.drawn_calls.set(self));
    }
}

/// Proposes simpler values for a call, if it is among the last that the test has drawn.
pub(crate) fn simplify(operation: &Operation, fails: &mut dyn FnMut(Operation) -> bool) {
    let calls = RunningTest::with(|test| test.drawn_calls.take());
    if let Some(call) = calls.0.iter().find(|call| call.operation == *operation) {
        call.simplify(fails);
    }
    calls.remember();
}

impl DrawnCall {
    /// Searches for the simplest value that fails, in the order in which proptest does.
    fn simplify(&self, fails: &mut dyn FnMut(Operation) -> bool) {
        let mut runner = TestRunner::new_with_rng(Config::with_cases(1), self.rng.clone());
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
