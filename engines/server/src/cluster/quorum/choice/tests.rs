//! Tests which voters are down in each kind of cluster.

use super::*;
use FaultTolerance::{Minority, Undeclared, Voters};
use std::collections::BTreeSet;

/// Returns a cluster with one letter for each node.
fn survey(nodes: &str, tolerance: FaultTolerance) -> Survey {
    let voter = NodeFacts {
        standing: Standing::Member,
        has_joined: false,
        is_established: true,
        votes: true,
        serves_clients: true,
        suffers_faults: true,
        is_up: true,
        is_damaged: false,
    };
    let facts = |letter| match letter {
        'v' => voter,
        'k' => NodeFacts { is_up: false, ..voter },
        'd' => NodeFacts { is_up: false, is_damaged: true, ..voter },
        'j' => NodeFacts { has_joined: true, ..voter },
        'l' => NodeFacts { is_established: false, ..voter },
        'n' => NodeFacts { standing: Standing::Joining, ..voter },
        'u' => NodeFacts { standing: Standing::Uncertain, ..voter },
        'r' => NodeFacts { standing: Standing::Removed, ..voter },
        's' => NodeFacts { standing: Standing::Spare, is_up: false, ..voter },
        'm' => NodeFacts { serves_clients: false, ..voter },
        'i' => NodeFacts { suffers_faults: false, ..voter },
        'p' => NodeFacts { votes: false, ..voter },
        'P' => NodeFacts { votes: false, is_damaged: true, ..voter },
        _ => unreachable!("no node is written as {letter}"),
    };
    Survey { nodes: nodes.chars().map(facts).collect(), tolerance }
}

fn ids(nodes: &[u16]) -> Vec<ProcessId> {
    nodes.iter().copied().map(ProcessId).collect()
}

/// Returns each set that 64 seeds draw, as its digits.
fn drawn(survey: &Survey, leader: Option<u16>, spared: &[u16]) -> Result<String, LeftOut> {
    let mut all = BTreeSet::new();
    for seed in 0..64 {
        let draw =
            || survey.draw(leader.map(ProcessId), &ids(spared), &mut RandomStream::new(seed, "test", 0));
        let down = draw()?;
        assert_eq!(draw()?, down);
        all.insert(String::from_iter(down.iter().map(ToString::to_string)));
    }
    Ok(Vec::from_iter(all).join(" "))
}

#[test]
fn the_promise_decides_how_many_voters_are_down() {
    for (tolerance, counts) in [
        (Undeclared, [0, 0, 1, 1, 2, 2, 3]),
        (Voters(1), [0, 0, 1, 1, 1, 1, 1]),
        (Voters(0), [0, 0, 0, 0, 0, 0, 0]),
        (Voters(2), [0, 0, 1, 1, 2, 2, 2]),
        (Minority, [0, 0, 1, 1, 2, 2, 3]),
    ] {
        for (voters, count) in (1..).zip(counts) {
            let survey = survey(&"v".repeat(voters), tolerance);
            let down = survey.draw(None, &[], &mut RandomStream::new(1, "test", 0));
            let expected = if count == 0 { Err(LeftOut::NoTolerance) } else { Ok(count) };
            assert_eq!(down.map(|down| down.len()), expected, "{voters} voters, {tolerance:?}");
        }
    }
}

#[test]
fn the_state_of_each_node_decides_which_voters_are_down() {
    for (nodes, expected) in [
        ("vvv", Ok("0 1 2")),
        ("vvvss", Ok("0 1 2")),
        // Voters that are down stay down.
        ("vkv", Ok("1")),
        ("kkv", Ok("0 1")),
        ("vvvkv", Ok("03 13 23 34")),
        // Only voters are taken, and clients keep a node to call.
        ("mmmp", Ok("0 1 2")),
        ("vmm", Ok("1 2")),
        ("ivi", Ok("1")),
        ("iii", Err(LeftOut::NoVictim)),
        ("vvpp", Err(LeftOut::NoTolerance)),
        // A damaged node is never part of the quorum.
        ("vvvvd", Ok("04 14 24 34")),
        ("vvd", Err(LeftOut::Damage)),
        ("vvvvvP", Err(LeftOut::Damage)),
        // A removed voter counts as one that is down.
        ("vvvvr", Ok("0 1 2 3")),
        ("vvvrr", Err(LeftOut::NoTolerance)),
        ("vvvr", Err(LeftOut::NoTolerance)),
        // A late starter may not vote yet.
        ("vvl", Ok("2")),
        ("kvl", Ok("2")),
        ("vll", Err(LeftOut::UncertainMembers)),
        ("vvvvj", Err(LeftOut::UncertainMembers)),
        ("vvvvn", Err(LeftOut::UncertainMembers)),
        ("vvvvu", Err(LeftOut::UncertainMembers)),
    ] {
        assert_eq!(drawn(&survey(nodes, Minority), None, &[]), expected.map(String::from), "{nodes}");
    }
}

#[test]
fn the_leader_comes_after_the_voters_that_are_down() {
    assert_eq!(drawn(&survey("vvv", Minority), Some(2), &[]).unwrap(), "2");
    assert_eq!(drawn(&survey("kvv", Minority), Some(2), &[]).unwrap(), "0");
    assert_eq!(drawn(&survey("kvvvv", Minority), Some(2), &[]).unwrap(), "02");
}

#[test]
fn a_second_round_takes_none_of_the_spared_nodes() {
    assert_eq!(drawn(&survey("kvv", Minority), None, &[0]).unwrap(), "1 2");
    assert_eq!(drawn(&survey("kvv", Minority), Some(1), &[0, 1]).unwrap(), "2");
    assert_eq!(drawn(&survey("kvv", Minority), None, &[0, 1, 2]), Err(LeftOut::NoVictim));
    assert_eq!(drawn(&survey("vvl", Minority), None, &[2]), Err(LeftOut::NoVictim));
    assert_eq!(drawn(&survey("kvvvd", Minority), None, &[0, 1, 4]).unwrap(), "24 34");
}

#[test]
fn a_cluster_tolerates_only_the_loss_that_it_promises() {
    for (nodes, tolerance, away, expected) in [
        ("vvvvv", Minority, &[0, 1][..], true),
        ("vvvvv", Undeclared, &[0, 1], true),
        ("vvvvv", Voters(1), &[0, 1], false),
        ("vvv", Voters(0), &[0], false),
        ("vvvp", Minority, &[3], false),
        ("vvd", Minority, &[2], true),
        ("vvd", Minority, &[1], false),
        ("vvj", Minority, &[2], false),
    ] {
        assert_eq!(survey(nodes, tolerance).tolerates(&ids(away)), expected, "{nodes} without {away:?}");
    }
}
