//! One test for each kind of failure. They pass, unless `WITH_BUGS` is set: `replaying.rs` and
//! `cargo xtask package` do that.

use crate::queue::{CORRECT, PANICS, WRONG_END, queue, search_of};
use seaworthy::prelude::*;

fn with_bugs() -> bool {
    std::env::var_os("WITH_BUGS").is_some()
}

fn queues<const BUG: u8>() -> BoxedStrategy<Scenario> {
    if with_bugs() { search_of(queue::<BUG>()).boxed() } else { search_of(queue::<CORRECT>()).boxed() }
}

fn bounded_queues() -> impl Strategy<Value = Scenario> {
    let max = if with_bugs() { 2 } else { 300 };
    search_of(
        queue::<CORRECT>()
            .invariant("the queue is short", move |view| view.machines().all(|it| it.jobs.len() <= max)),
    )
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: if with_bugs() { 5_000 } else { 4 },
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn invariant(scenario in bounded_queues()) {
        check(&scenario)?;
    }

    #[test]
    fn panic(scenario in queues::<PANICS>()) {
        check(&scenario)?;
    }

    #[test]
    fn machine(scenario in queues::<WRONG_END>()) {
        check(&scenario)?;
    }

    #[test]
    fn raft(
        scenario in Cluster::builder().raft(crate::raft::implementation("mine", "1", with_bugs())).search()
    ) {
        check(&scenario)?;
    }
}

proptest! {
    #![proptest_config(cases(if with_bugs() { 5_000 } else { 1 }))]

    #[test]
    fn retried(scenario in bounded_queues()) {
        check(&scenario)?;
    }
}

#[test]
fn assertion() {
    Cluster::builder().nodes(5).run_seeds(0..20, |cluster| {
        let old = cluster.wait_for_leader();
        cluster.crash(old);
        let new = cluster.wait_for_leader();
        assert_ne!(new, if with_bugs() { 4 } else { old });
    });
}
