//! The Rust test that has written a capsule.
//!
//! A file must not choose a command, also not one for the user to paste. So only names, and the options that
//! select a test, are ever printed.

use seaworthy_scenario::Seed;
use serde::{Deserialize, Serialize};

/// The options of Cargo and of the test harness that choose a test and its build.
const OPTIONS: &str = "-p --lib --test --bin --example --bench --features --no-default-features --release \
    --profile --target -- --exact --include-ignored --test-threads=1";

/// What selects the test that has the code for a capsule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RustTest {
    arguments: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    seed: Option<Seed>,
}

impl RustTest {
    /// Describes a test by the arguments of `cargo test` in its package, and by the seed that it needs.
    #[must_use]
    pub const fn new(arguments: Vec<String>, seed: Option<Seed>) -> Self {
        Self { arguments, seed }
    }

    /// Returns the arguments of `cargo test`, unless one could do more than select a test.
    #[must_use]
    pub fn arguments(&self) -> Option<&[String]> {
        let is_option = |word: &str| OPTIONS.split(' ').any(|option| option == word);
        let is_name = |word: &str| {
            !word.starts_with(['-', '/']) && word.chars().all(|c| c.is_alphanumeric() || "_-:#,/".contains(c))
        };
        self.arguments.iter().all(|word| is_option(word) || is_name(word)).then_some(&self.arguments)
    }

    /// Returns the value for `SEAWORTHY_SEED`, if the test needs one in addition to the capsule.
    #[must_use]
    pub const fn seed(&self) -> Option<Seed> {
        self.seed
    }
}
