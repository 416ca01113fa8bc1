//! Runs openraft's test suite for runtimes. A program of its own, so the node is not compiled again.

#[path = "../src/binding/mod.rs"]
mod binding;

#[test]
fn the_binding_passes_the_runtime_suite_of_openraft() {
    openraft::rt::testing::Suite::<binding::Deterministic>::test_all();
}
