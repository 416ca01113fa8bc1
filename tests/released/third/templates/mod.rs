//! The Rust programs of `init --adapter rust` and `init --proptest`.

mod adapter;
#[expect(clippy::disallowed_methods, reason = "a user's test may read the environment")]
mod first_test;
mod raft;

use seaworthy::node::{Implementation, register};
use seaworthy::{Run, Scenario};

fn implementation() -> Implementation {
    adapter::implementation("my-raft", "0.1", raft::Options::default())
}

/// The `main` of the adapter's program.
const _: fn() -> std::process::ExitCode = || seaworthy::main([implementation()]);

#[test]
fn the_adapter_survives_the_crash_of_a_leader() {
    let text = crate::program::Version::Third.read("scenarios/first.jsonc");
    let mut scenario = Scenario::parse("first.jsonc", &text).expect("it is valid");
    seaworthy::adapt(&mut scenario, implementation().declaration());
    register(implementation());

    for seed in 0..5 {
        let outcome = Run::new(&scenario).seed(seed).run().expect("the node is registered");
        assert!(outcome.verdict.as_expected(), "seed {seed}: {:?}", outcome.violation());
    }
}
