//! Tests of the runs that pass the cluster from one quorum to the next.

use super::{RUNS, assert_valid, offering_everything, program, with_everything};
use crate::servers::is_chain;
use crate::{Strategy, draw_for};
use seaworthy_node::{ClientOperation, Declaration};
use seaworthy_outcome::Verdict;
use seaworthy_record::record::Record;
use seaworthy_record::violation::Property;
use seaworthy_runner::Run;
use seaworthy_scenario::{Operation, Scenario, Step};
use sim_core::Fault;
use std::collections::BTreeSet;

fn chains() -> Vec<Scenario> {
    with_everything().into_iter().filter(is_chain).collect()
}

fn is_write(step: &Step) -> bool {
    matches!(step, Step::Call(call) if matches!(call.op, Operation::Put(_)))
}

/// Counts the chains in which steps with these verbs follow each other.
fn count_with_sequence(chains: &[Scenario], sequence: &[&str]) -> usize {
    let is_meant = |steps: &[Step]| steps.iter().map(Step::verb).eq(sequence.iter().copied());
    chains.iter().filter(|scenario| scenario.steps.windows(sequence.len()).any(is_meant)).count()
}

#[test]
#[ignore = "slow"]
fn chains_have_three_to_seven_quorums_and_some_have_no_write_after_the_first() {
    let chains = chains();
    assert!((150..220).contains(&chains.len()), "{}", chains.len());
    assert!(chains.iter().all(|it| it.nodes >= 3));
    chains.iter().take(20).for_each(assert_valid);

    let count =
        |chain: &Scenario, is_meant: fn(&Step) -> bool| chain.steps.iter().filter(|it| is_meant(it)).count();
    let quorums = chains.iter().map(|it| count(it, |step| matches!(step, Step::TryUntil(_))));
    assert_eq!(BTreeSet::from_iter(quorums), BTreeSet::from_iter(3..=7));

    // These are rare, so their count needs more seeds.
    let node = offering_everything();
    let more = (0..4 * RUNS).map(|seed| draw_for(Strategy::Portfolio, seed, &node));
    let with_one_write = more.filter(|it| is_chain(it) && count(it, is_write) == 1).count();
    assert!(with_one_write > 16, "{with_one_write}");
}

#[test]
fn some_chains_strand_writes_on_a_leader_or_crash_a_node_while_it_writes_or_recovers() {
    let chains = chains();
    assert!(count_with_sequence(&chains, &["partition", "call"]) > 100);
    assert!(count_with_sequence(&chains, &["kill_at", "call", "disarm", "restart"]) > 10);
    assert!(count_with_sequence(&chains, &["crash_at", "restart", "sleep"]) > 30);
}

#[test]
#[ignore = "slow"]
fn each_quorum_is_a_majority_that_shares_as_few_nodes_as_possible_with_the_one_before() {
    let mut single_pivots = BTreeSet::new();
    for chain in chains().into_iter().take(60) {
        // The built-in node shows which nodes the names stand for.
        let mut scenario = Scenario::new("chain", chain.nodes);
        let verbs = ["bind", "pick", "partition", "try_until", "sleep"];
        let steps = chain.steps.into_iter().skip_while(|step| !is_write(step));
        scenario.steps = steps.filter(|step| verbs.contains(&step.verb())).collect();

        let mut records = Vec::new();
        let outcome = Run::new(&scenario).observer(&mut records).run().unwrap();
        assert_eq!(outcome.verdict, Verdict::Passed);

        let mut sides = Vec::from_iter(records.iter().filter_map(|(_, record)| match record {
            Record::Injected { fault: Fault::Partition { groups, .. } } => {
                Some(BTreeSet::from_iter(&groups[0]))
            }
            _ => None,
        }));
        // A side of one node is a leader that is cut off for its last writes.
        sides.retain(|side| side.len() > 1);
        let voters = usize::from(scenario.nodes);
        let smallest = voters / 2 + 1;
        assert!(sides.iter().all(|side| [smallest, voters].contains(&side.len())), "{sides:?}");
        for pair in sides.windows(2).filter(|pair| pair.iter().all(|side| side.len() == smallest)) {
            assert_eq!(pair[0].intersection(&pair[1]).count(), 1, "{sides:?}");
            single_pivots.insert(voters);
        }
    }
    assert_eq!(Vec::from_iter(single_pivots), [3, 5]);
}

#[test]
fn a_chain_elects_rivals_only_if_the_nodes_compare_their_replicas() {
    let count_rivals = |unchecked: &[Property]| {
        let mut server = program(&[ClientOperation::Put, ClientOperation::Leader], &[]);
        server.recognition.unchecked = vec![(unchecked.to_vec(), String::new())];
        let node = Declaration::new("server", "1").with_program(server);
        let chains = (0..100).map(|seed| draw_for(Strategy::Portfolio, seed, &node)).filter(is_chain);
        let chains = Vec::from_iter(chains);
        chains.iter().for_each(assert_valid);
        (count_with_sequence(&chains, &["set_link", "partition", "restart"]), chains.len())
    };

    let (rivals, chains) = count_rivals(&[Property::ElectionSafety]);
    assert!(rivals == chains && chains > 5, "{rivals} of {chains}");
    assert_eq!(count_rivals(&[Property::ElectionSafety, Property::StateMachineSafety]).0, 0);
}
