//! Drives a cluster from `proptest-state-machine`: a register keeps its value while a majority of five nodes
//! is up.

use proptest_state_machine::{ReferenceStateMachine, StateMachineTest, prop_state_machine};
use seaworthy::prelude::*;
use std::collections::BTreeSet;

#[derive(Clone, Debug)]
enum Transition {
    Put(String),
    Get,
    Crash(u16),
    Restart(u16),
}

#[derive(Clone, Debug, Default)]
struct Register {
    seed: u64,
    value: Option<String>,
    down: BTreeSet<u16>,
}

impl ReferenceStateMachine for Register {
    type State = Self;
    type Transition = Transition;

    /// The transitions are drawn after the seed, so `SEAWORTHY_SEED` replays them too.
    fn init_state() -> BoxedStrategy<Self> {
        seeds().prop_map(|seed| Self { seed, ..Self::default() }).boxed()
    }

    fn transitions(_: &Self) -> BoxedStrategy<Transition> {
        prop_oneof![
            "[a-z]{3}".prop_map(Transition::Put),
            Just(Transition::Get),
            (0..5_u16).prop_map(Transition::Crash),
            (0..5_u16).prop_map(Transition::Restart),
        ]
        .boxed()
    }

    fn preconditions(state: &Self, transition: &Transition) -> bool {
        !matches!(transition, Transition::Crash(_)) || state.down.len() < 2
    }

    fn apply(mut state: Self, transition: &Transition) -> Self {
        match transition {
            Transition::Put(value) => state.value = Some(value.clone()),
            Transition::Get => {}
            Transition::Crash(node) => state.down.extend([node]),
            Transition::Restart(node) => state.down.retain(|other| other != node),
        }
        state
    }
}

impl StateMachineTest for Register {
    type SystemUnderTest = Cluster;
    type Reference = Self;

    fn init_test(state: &Self) -> Cluster {
        let mut cluster = Cluster::builder().nodes(5).seed(state.seed).start();
        cluster.set_timeout(secs(60));
        cluster
    }

    fn apply(mut cluster: Cluster, state: &Self, transition: Transition) -> Cluster {
        match transition {
            Transition::Put(value) => cluster.put("x", &value).unwrap(),
            Transition::Get => assert_eq!(cluster.get("x").unwrap(), state.value),
            Transition::Crash(node) => cluster.crash(node),
            Transition::Restart(node) => cluster.restart(node),
        }
        cluster
    }
}

prop_state_machine! {
    #[test]
    #[ignore = "slow"]
    fn the_register_keeps_its_value(sequential 1..30 => Register);
}
