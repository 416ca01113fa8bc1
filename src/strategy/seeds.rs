//! Draws the seed that replays a case.

use crate::testing::cluster::report::OpenCase;
use crate::testing::warnings::HeldWarnings;
use crate::testing::{environment, used_seeds};
use proptest::prelude::*;
use proptest::strategy::{NewTree, ValueTree};
use proptest::test_runner::{RngAlgorithm, TestRng, TestRunner};

/// Draws a seed, or takes `SEAWORTHY_SEED`. It is not shrunk.
///
/// Whatever proptest draws after it in the same case follows from that seed. So make it the first argument of
/// a test, and the seed replays all arguments. It cannot replay a test with a second `seeds()` or a search:
/// use `any::<u64>()` for more seeds.
///
/// If a cluster of the test fails, proptest shrinks the other arguments, and only the minimal input gets a
/// report.
///
/// ```
/// # use seaworthy::prelude::*;
/// proptest!(cases(5), |(seed in seeds(), value in "[a-z]{1,8}")| {
///     let mut cluster = Cluster::builder().seed(seed).start();
///     cluster.put("x", &value).unwrap();
///     assert_eq!(cluster.get("x"), Ok(Some(value)));
/// });
/// ```
pub fn seeds() -> impl Strategy<Value = u64> + Clone {
    Seeds(HeldWarnings::default())
}

#[derive(Clone, Debug)]
struct Seeds(HeldWarnings);

impl Strategy for Seeds {
    type Tree = SeedTree;
    type Value = u64;

    fn new_tree(&self, runner: &mut TestRunner) -> NewTree<Self> {
        self.0.hold();
        Ok(SeedTree { seed: draw_seed(runner, |drawn, _| drawn), case: OpenCase::new() })
    }
}

/// The seed of a case. proptest keeps it until it has shrunk that case.
struct SeedTree {
    seed: u64,
    case: Option<OpenCase>,
}

impl ValueTree for SeedTree {
    type Value = u64;

    fn current(&self) -> u64 {
        if let Some(case) = &self.case {
            case.begin_run();
        }
        self.seed
    }

    fn simplify(&mut self) -> bool {
        false
    }

    fn complicate(&mut self) -> bool {
        false
    }
}

/// Draws a seed, and restarts the generator of proptest from it. `choose` makes the seed of a random number.
pub(super) fn draw_seed(runner: &mut TestRunner, choose: impl FnOnce(u64, &TestRunner) -> u64) -> u64 {
    let seed = environment::seed().unwrap_or_else(|| choose(runner.rng().next_u64(), runner));
    used_seeds::note_drawn(seed);
    *runner.rng() = rng_of(seed);
    seed
}

/// Returns the generator for all that proptest draws after a seed.
pub(super) fn rng_of(seed: u64) -> TestRng {
    TestRng::from_seed(RngAlgorithm::ChaCha, &seed.to_le_bytes().repeat(4))
}
