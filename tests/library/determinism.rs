//! Code that is not deterministic, and a node whose copies share state, are named although all checks pass.
#![expect(clippy::disallowed_types, reason = "users have hash sets")]

use crate::support::{assert_has, failure, runner};
use seaworthy::node::{
    Declaration, Event, Host, Implementation, MessageFacts, Node, NodeId, Start, TimeoutRange, Timer,
};
use seaworthy::prelude::*;
use seaworthy::scenario::{End, Step};
use seaworthy_scenario::Sleep;
use std::cell::Cell;
use std::collections::HashSet;
use std::sync::{Arc, Mutex};

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    None,
    HashOrder,
    SharedCopies,
    LatePanic,
}

thread_local! {
    static STARTS: Cell<u32> = const { Cell::new(0) };
}

/// Greets the other nodes in three rounds. It breaks no rule of Raft, and makes no progress.
struct Greeter {
    flaw: Flaw,
    peers: Vec<NodeId>,
    rounds: Arc<Mutex<u8>>,
    delay: TimeoutRange,
}

impl Node for Greeter {
    type Message = ();
    type Settings = Flaw;

    fn start(flaw: &Flaw, start: &Start, host: &mut impl Host<()>) -> Self {
        STARTS.set(STARTS.get() + 1);
        assert!(*flaw != Flaw::LatePanic || STARTS.get() != 6, "the sixth start");
        let mut peers = start.configuration.voters().to_vec();
        peers.retain(|peer| *peer != start.id);
        if *flaw == Flaw::HashOrder {
            peers = HashSet::<NodeId>::from_iter(peers).into_iter().collect();
        }

        let delay = start.election_timeout();
        host.set_timer(Timer::Heartbeat, delay);
        Self { flaw: *flaw, peers, rounds: Arc::default(), delay }
    }

    fn handle(&mut self, event: Event<()>, host: &mut impl Host<()>) {
        let mut rounds = self.rounds.lock().unwrap();
        if matches!(event, Event::Timer(_)) && *rounds < 3 {
            *rounds += 1;
            for peer in &self.peers {
                host.send(*peer, ());
            }
            host.set_timer(Timer::Heartbeat, self.delay);
        }
    }

    fn leader(&self) -> Option<NodeId> {
        None
    }

    fn describe((): &()) -> MessageFacts {
        MessageFacts::other("Hello", 0)
    }

    fn duplicate(&self) -> Option<Self> {
        let rounds = match self.flaw {
            Flaw::SharedCopies => Arc::clone(&self.rounds),
            Flaw::None | Flaw::HashOrder | Flaw::LatePanic => {
                Arc::new(Mutex::new(*self.rounds.lock().unwrap()))
            }
        };
        Some(Self { rounds, peers: self.peers.clone(), ..*self })
    }
}

fn greeters(flaw: Flaw) -> Builder {
    let node = Implementation::new::<Greeter>(Declaration::new("greeter", "1"), flaw);
    Cluster::builder().nodes(5).raft(node).configure(|scenario| scenario.end = End::Stop("no Raft".into()))
}

const HASH_ORDER: &[&str] =
    &["your `Node` is not deterministic", "one run, at ", "another run, at ", "Hello"];

#[test]
fn a_node_that_sends_in_hash_order_fails_its_first_cluster() {
    let message = failure(|| greeters(Flaw::HashOrder).start().advance(secs(2)));
    assert_has(&message, HASH_ORDER);
    assert_has(&message, &["replay: SEAWORTHY_SEED=0x0 "]);
}

#[test]
fn a_node_that_sends_in_hash_order_fails_the_first_case_of_a_search() {
    let wait = |scenario: &mut Scenario| scenario.steps = vec![Step::Sleep(Sleep::For(secs(10)))];
    let search = greeters(Flaw::HashOrder).configure(wait).search().faults([]);
    let error = runner(1).run(&search, |scenario| check(&scenario)).unwrap_err();
    assert_has(&error.to_string(), HASH_ORDER);
}

#[test]
fn a_node_that_sends_in_hash_order_fails_a_folder() {
    let folder = crate::support::folder("greeters");
    let file =
        json!({ "name": "wait", "nodes": 5, "steps": [{ "sleep": "2s" }], "end": { "stop": "no Raft" } });
    std::fs::write(folder.join("wait.json"), file.to_string()).unwrap();
    assert_has(&failure(|| greeters(Flaw::HashOrder).check_folder(&folder)), HASH_ORDER);
}

#[test]
#[ignore = "slow"]
fn a_failure_of_only_the_second_run_is_printed_with_its_place() {
    let message = failure(|| greeters(Flaw::LatePanic).start().advance(secs(2)));
    assert_has(&message, &["not deterministic", "the sixth start", "determinism.rs:", "seed 0x0"]);
}

#[test]
fn a_node_whose_copies_share_state_is_named() {
    let message = failure(|| greeters(Flaw::SharedCopies).start().advance(secs(2)));
    assert_has(&message, &["`Node::duplicate` returns a copy that shares state", "with copies, at "]);
}

#[test]
#[ignore = "slow"]
fn a_deterministic_node_passes_and_few_of_its_cases_run_again() {
    greeters(Flaw::None).run_seeds(0..100, |cluster| cluster.advance(secs(2)));
    // Nine cases run a second time, and a third time with copies.
    assert_eq!(STARTS.get(), 5 * (100 + 2 * 9));
}

#[test]
fn a_machine_that_is_not_deterministic_is_named_without_a_second_replica() {
    #[derive(Clone, Debug, Default, PartialEq)]
    struct Dice;
    impl Machine for Dice {
        type Command = ();
        type Query = ();
        type Answer = Vec<u8>;

        fn apply(&mut self, (): &()) -> Vec<u8> {
            HashSet::<u8>::from_iter(0..20).into_iter().collect()
        }
        fn query(&self, (): &()) -> Vec<u8> {
            Vec::new()
        }
        fn snapshot(&self) -> Vec<u8> {
            Vec::new()
        }
        fn restore(_: &[u8]) -> Result<Self, Box<dyn std::error::Error>> {
            Ok(Self)
        }
    }

    let message = failure(|| drop(Cluster::builder().nodes(1).machine::<Dice>().start().call(())));
    assert_has(&message, &["your state machine is not deterministic", "one run, at "]);
}
