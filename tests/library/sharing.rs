//! A `Clone` or a `Default` that shares state is named as that, and harmless sharing is not accused.

use crate::support::{CAPSULE, assert_has, failure, found, runner};
use seaworthy::prelude::*;
use std::error::Error;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use test_host::assert_omits;

/// Every value has its own state, which is copied when it is written.
const COPY_ON_WRITE: u8 = 0;
const SHARED_CLONE: u8 = 1;
const SHARED_DEFAULT: u8 = 2;

thread_local! {
    static GLOBAL: Arc<Mutex<u64>> = Arc::default();
    static METRIC: Arc<AtomicU64> = Arc::default();
}

/// A register whose commands have no answer.
#[derive(Clone, Debug)]
struct Register<const SHARING: u8> {
    value: Arc<Mutex<u64>>,
    /// Counts the calls of all values, and is no replicated state.
    calls: Arc<AtomicU64>,
}

impl<const SHARING: u8> Register<SHARING> {
    fn get(&self) -> u64 {
        *self.value.lock().unwrap()
    }

    fn set(&mut self, value: u64) {
        self.calls.fetch_add(1, Ordering::Relaxed);
        if SHARING == COPY_ON_WRITE {
            self.value = Arc::default();
        }
        *self.value.lock().unwrap() = value;
    }
}

impl<const SHARING: u8> Default for Register<SHARING> {
    fn default() -> Self {
        let value = if SHARING == SHARED_DEFAULT { GLOBAL.with(Arc::clone) } else { Arc::default() };
        Self { value, calls: METRIC.with(Arc::clone) }
    }
}

impl<const SHARING: u8> PartialEq for Register<SHARING> {
    fn eq(&self, other: &Self) -> bool {
        // A user's `lock` would wait forever.
        *self.value.try_lock().unwrap() == *other.value.try_lock().unwrap()
    }
}

impl<const SHARING: u8> Machine for Register<SHARING> {
    type Command = u64;
    type Query = ();
    type Answer = Option<u64>;

    fn apply(&mut self, value: &u64) -> Option<u64> {
        self.set(*value);
        None
    }

    fn query(&self, (): &()) -> Option<u64> {
        Some(self.get())
    }

    /// Ends with a part that changes as a time would, and that `restore` does not read.
    fn snapshot(&self) -> Vec<u8> {
        [self.get(), self.calls.load(Ordering::Relaxed)].map(u64::to_le_bytes).concat()
    }

    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn Error>> {
        let restored = Self::default();
        if SHARING == COPY_ON_WRITE {
            restored.calls.fetch_add(1, Ordering::Relaxed);
        }
        *restored.value.lock().unwrap() = u64::from_le_bytes(snapshot[..8].try_into()?);
        Ok(restored)
    }
}

type Correct = Register<COPY_ON_WRITE>;

impl<const SHARING: u8> Model<Correct> for Register<SHARING> {
    fn apply(&mut self, value: &u64) -> Option<u64> {
        self.set(*value);
        None
    }

    fn query(&self, (): &()) -> Option<u64> {
        Some(self.get())
    }
}

fn search<const SHARING: u8>(builder: Builder<Register<SHARING>>) -> Search<Register<SHARING>> {
    builder.search().commands(1..9_u64).queries(Just(())).calls(20..=40)
}

#[track_caller]
fn assert_named(message: &str, parts: &[&str]) {
    assert_has(message, parts);
    assert_has(message, &["replay: SEAWORTHY_SEED="]);
    assert_omits(message, &["FAIL"]);
    assert!(!message.contains(CAPSULE), "{message}");
}

#[test]
fn a_machine_whose_clone_shares_is_named_at_its_second_command() {
    let builder = || Cluster::builder().machine::<Register<SHARED_CLONE>>();
    assert_named(&found(search(builder())), &["the `Clone` of your state machine shares its state"]);

    let message = failure(|| {
        let mut cluster = builder().nodes(1).start();
        cluster.call(1).unwrap();
        cluster.call(2).unwrap();
    });
    assert_named(&message, &["got the command 2, and its clone changed", "data: 1", "must copy deeply"]);
}

#[test]
fn a_machine_whose_default_shares_is_named_at_its_first_command() {
    let message = failure(|| {
        assert_eq!(Cluster::builder().machine::<Register<SHARED_DEFAULT>>().start().call(1), Ok(None))
    });
    assert_named(&message, &["the `Default` of your state machine shares its state", "the command 1"]);
}

const SHARED_MODEL: &str = "your model shares state through its `Clone` or its `Default`";

#[test]
fn a_model_that_shares_is_named_before_it_gives_a_wrong_answer() {
    let builder = || Cluster::builder().machine::<Correct>();
    for builder in
        [builder().model::<Register<SHARED_CLONE>>(), builder().model::<Register<SHARED_DEFAULT>>()]
    {
        let message = failure(|| {
            let mut cluster = builder.nodes(1).start();
            cluster.query(()).unwrap();
            cluster.call(1).unwrap();
        });
        assert_named(
            &message,
            &[SHARED_MODEL, "two answers to the query ()", "first: Some(0)", "then: Some(1)"],
        );
    }
}

#[test]
fn a_model_that_shares_is_named_when_a_replica_lags() {
    let message = failure(|| {
        let mut cluster = Cluster::builder().machine::<Correct>().model::<Register<SHARED_CLONE>>().start();
        cluster.wait_for_leader();
        let slow = cluster.select("follower 0")[0];
        cluster.step(json!({ "hold_applies": slow }));
        cluster.call(1).unwrap();
        cluster.step(json!({ "call": { "to": slow, "op": { "query": "null" }, "kind": "local" } }));
    });
    assert_named(&message, &[SHARED_MODEL]);
}

#[test]
fn a_model_that_shares_is_named_at_a_first_command_whose_answer_shows_it() {
    #[derive(Clone, Default)]
    struct Swap(Arc<Mutex<Option<u64>>>);
    impl Model<Correct> for Swap {
        fn apply(&mut self, value: &u64) -> Option<u64> {
            self.0.lock().unwrap().replace(*value)
        }
        fn query(&self, (): &()) -> Option<u64> {
            None
        }
    }

    let message = failure(|| {
        assert_eq!(Cluster::builder().machine::<Correct>().model::<Swap>().start().call(1), Ok(None))
    });
    assert_named(&message, &[SHARED_MODEL, "two answers to 1"]);
}

#[test]
#[ignore = "slow"]
fn shared_metrics_and_copy_on_write_are_not_accused() {
    let search = search(Cluster::builder().machine::<Correct>().model::<Correct>());
    runner(10).run(&search, |scenario| check(&scenario)).unwrap();
}
