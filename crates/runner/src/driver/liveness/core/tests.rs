//! Tests which cores can make progress.

use super::{Core, NodeFacts, Survey};
use seaworthy_record::record::Members;
use seaworthy_scenario::Connectivity;
use sim_core::{ProcessId, RandomStream};
use std::sync::Arc;

fn ids(ids: &[u16]) -> Vec<ProcessId> {
    ids.iter().copied().map(ProcessId).collect()
}

/// Returns nodes with these last entries, all with pre_vote and check_quorum, and all initial voters.
fn cluster(lasts: &[(u64, u64)]) -> Survey {
    let members = Members::voters(u16::try_from(lasts.len()).unwrap());
    let facts = |last: &(u64, u64)| NodeFacts {
        members: Arc::new(members.clone()),
        members_index: 0,
        unapplied: Vec::new(),
        last: *last,
        priority: 0,
        is_guarded: true,
        may_lead: false,
        is_blocked: false,
        has_bytes_in_flight: false,
        boots: true,
    };
    Survey { nodes: lasts.iter().map(facts).collect(), committed: 0, settled: vec![members.clone()] }
}

fn draws(cluster: &Survey, asked: Connectivity) -> Vec<Core> {
    (0..200).map(|seed| cluster.draw(asked, &mut RandomStream::new(seed, "test", 0))).collect()
}

#[test]
fn a_drawn_core_has_a_quorum_and_every_node_is_left_out_sometimes() {
    let cores = draws(&cluster(&[(1, 1); 5]), Connectivity::Full);
    assert!(cores.iter().all(|core| (3..5).contains(&core.nodes.len())));
    for node in ProcessId::all(5) {
        assert!(cores.iter().any(|core| !core.contains(node)), "node {node} is always in the core");
    }
}

#[test]
fn a_core_needs_an_electable_node_but_not_the_best_log() {
    let cores = draws(&cluster(&[(1, 1), (1, 1), (2, 3)]), Connectivity::Full);
    assert!(cores.iter().any(|core| !core.contains(ProcessId(2))));
    assert!(cores.iter().any(|core| core.contains(ProcessId(2))));
    // Node 2 has the best log but is no voter in any configuration, and the other voter of node 0 is missing.
    let mut odd = cluster(&[(1, 1), (1, 1), (2, 3)]);
    let others = Members { voters: ids(&[1]), learners: ids(&[2]), ..Members::default() };
    odd.nodes[2].members = Arc::new(others);
    assert!(!odd.can_progress(&ids(&[0, 2])));
    assert!(odd.can_progress(&ids(&[0, 1, 2])));
}

#[test]
fn a_joint_configuration_needs_both_majorities_in_the_core() {
    let mut joint = cluster(&[(1, 5); 6]);
    joint.settled =
        vec![Members { voters: ids(&[3, 4, 5]), outgoing: ids(&[0, 1, 2]), ..Members::default() }];
    for core in draws(&joint, Connectivity::Full) {
        assert!(joint.settled[0].is_quorum(|node| core.contains(node)), "{core:?}");
    }
}

#[test]
fn an_uncommitted_configuration_counts_if_a_node_of_the_core_has_it() {
    let mut grown = cluster(&[(1, 5), (1, 5), (1, 5), (0, 0), (0, 0)]);
    grown.settled = vec![Members::voters(3)];
    for node in &mut grown.nodes {
        node.members = Arc::new(Members::voters(3));
    }
    grown.nodes[0].members = Arc::new(Members::voters(5));
    grown.nodes[0].members_index = 6;
    grown.nodes[0].last = (1, 6);
    assert!(grown.can_progress(&ids(&[1, 2])));
    assert!(!grown.can_progress(&ids(&[0, 1])));
    assert!(grown.can_progress(&ids(&[0, 1, 3])));
}

#[test]
fn a_node_that_cannot_start_is_left_out_unless_no_quorum_is_left() {
    let mut rotten = cluster(&[(1, 1); 3]);
    rotten.nodes[1].boots = false;
    assert!(draws(&rotten, Connectivity::Full).iter().all(|core| core.nodes == ids(&[0, 2])));
    rotten.nodes[2].boots = false;
    let core = rotten.draw(Connectivity::Full, &mut RandomStream::new(1, "test", 0));
    assert_eq!(core.nodes.len(), 3);
    assert_eq!(core.instead, Some("every node is needed"));
}

#[test]
fn over_a_bridge_a_chain_or_a_ring_some_node_reaches_a_quorum() {
    let five = cluster(&[(1, 1); 5]);
    for (shape, links) in [(Connectivity::Bridge, 2), (Connectivity::Chain, 2), (Connectivity::Ring, 2)] {
        for core in draws(&five, shape) {
            assert_eq!(core.connectivity, shape);
            assert_eq!(core.instead, None);
            let reach = core.nodes.iter().map(|node| core.neighbours(*node).count()).max().unwrap();
            assert!(reach > links, "{core:?}");
        }
    }
}

#[test]
fn a_current_leader_is_linked_with_a_quorum_or_with_all() {
    let mut led = cluster(&[(1, 5); 5]);
    led.nodes[2].may_lead = true;
    for core in draws(&led, Connectivity::Chain).iter().filter(|core| core.contains(ProcessId(2))) {
        let reach = core.neighbours(ProcessId(2)).count();
        assert!(reach >= 3, "{core:?}");
    }
}

#[test]
fn a_leader_at_the_end_of_a_bridge_is_allowed_if_the_middle_can_win_without_it() {
    let mut led = cluster(&[(1, 5); 5]);
    led.nodes[2].may_lead = true;
    let at_an_end = |core: &&Core| core.contains(ProcessId(2)) && core.neighbours(ProcessId(2)).count() == 2;
    let cores = draws(&led, Connectivity::Bridge);
    assert!(cores.iter().filter(at_an_end).count() > 10);
    for core in cores.iter().filter(at_an_end) {
        assert_eq!(core.connectivity, Connectivity::Bridge, "{core:?}");
        assert_eq!(core.nodes.len(), 4, "{core:?}");
    }
    // Without the votes of two others, the middle needs the vote of node 2.
    led.nodes[4].last = (1, 6);
    for core in draws(&led, Connectivity::Bridge).iter().filter(at_an_end) {
        assert!(core.connectivity == Connectivity::Full || !core.contains(ProcessId(4)), "{core:?}");
    }
    // Node 2 has an entry that the middle lacks. It may be a configuration in which the middle needs other
    // nodes.
    led.nodes[2].last = (1, 7);
    assert!(!draws(&led, Connectivity::Bridge).iter().any(|core| at_an_end(&core)));
}

#[test]
fn a_node_with_lower_priority_than_a_neighbour_is_never_the_middle_of_a_bridge() {
    // Once node 0 has the entries of node 2, it no longer votes for it.
    let mut eager = cluster(&[(1, 1), (1, 1), (2, 3), (1, 1), (1, 1)]);
    eager.nodes[0].priority = 1;
    for core in draws(&eager, Connectivity::Bridge) {
        let reaches = |node: ProcessId| core.neighbours(node).count() >= 3;
        let bridges: Vec<ProcessId> = core.nodes.iter().copied().filter(|node| reaches(*node)).collect();
        let is_spared = bridges != ids(&[2]) || !core.contains(ProcessId(0));
        assert!(is_spared || core.connectivity == Connectivity::Full, "{core:?}");
    }
    assert!(
        draws(&eager, Connectivity::Bridge).iter().any(|core| core.neighbours(ProcessId(2)).count() >= 3)
    );
}

#[test]
fn an_outgoing_voter_is_never_the_middle_of_a_bridge() {
    let mut joint = cluster(&[(1, 5); 3]);
    let members = Members { voters: ids(&[0, 1]), outgoing: ids(&[0, 1, 2]), ..Members::default() };
    joint.settled = vec![members.clone()];
    for node in &mut joint.nodes {
        node.members = Arc::new(members.clone());
    }
    for core in draws(&joint, Connectivity::Bridge) {
        assert!(
            core.neighbours(ProcessId(2)).count() < 3 || core.connectivity == Connectivity::Full,
            "{core:?}"
        );
    }
}

/// Node 0 replicated an uncommitted configuration that removes it to nodes 2 and 4, and left. They are a
/// majority of that configuration, but have no link to each other.
#[test]
fn a_node_that_would_win_and_then_leave_cannot_win_over_the_links() {
    let mut led = cluster(&[(1, 2), (1, 1), (0, 0), (1, 1), (0, 0)]);
    let members = Members { voters: ids(&[1, 2, 4]), outgoing: ids(&[0, 1, 2, 3, 4]), ..Members::default() };
    led.nodes[0].members = Arc::new(members);
    led.nodes[0].members_index = 2;
    led.committed = 1;
    let is_sparse = |core: &&Core| core.connectivity == Connectivity::Ring && core.nodes.len() > 3;
    let cores = draws(&led, Connectivity::Ring);
    let wins = |core: &Core| led.can_win(ProcessId(0), &core.neighbours(ProcessId(0)).collect::<Vec<_>>());
    assert!(!cores.iter().filter(is_sparse).any(|core| core.contains(ProcessId(0)) && wins(core)));
    assert!(cores.iter().filter(is_sparse).count() > 10, "other cores are drawn");
    // If node 0 stays in the configuration, it may win.
    led.nodes[0].members = Arc::new(Members { voters: ids(&[0, 1, 2, 3, 4]), ..Members::default() });
    let cores = draws(&led, Connectivity::Ring);
    let wins = |core: &Core| led.can_win(ProcessId(0), &core.neighbours(ProcessId(0)).collect::<Vec<_>>());
    assert!(cores.iter().filter(is_sparse).any(|core| core.contains(ProcessId(0)) && wins(core)));
}

#[test]
fn nodes_that_could_disrupt_a_leader_they_do_not_hear_get_all_links() {
    let mut open = cluster(&[(1, 1); 5]);
    for node in &mut open.nodes {
        node.is_guarded = false;
    }
    for core in draws(&open, Connectivity::Chain) {
        assert_eq!(core.connectivity, Connectivity::Full);
        assert!(core.instead.is_some());
    }
    for core in draws(&open, Connectivity::OneWayExtras) {
        assert!(core.links.iter().all(|(from, _)| core.contains(*from)), "{core:?}");
    }
    let guarded = draws(&cluster(&[(1, 1); 5]), Connectivity::OneWayExtras);
    assert!(guarded.iter().any(|core| core.links.iter().any(|(from, _)| !core.contains(*from))));
}

#[test]
fn a_leader_outside_sends_the_core_no_configuration_without_a_quorum_in_it() {
    // Node 2 leads and has begun to remove node 1, which is not committed. The core of 0 and 1 is no majority
    // of 0 and 2.
    let mut led = cluster(&[(1, 2), (1, 1), (1, 2)]);
    led.committed = 1;
    led.nodes[2].members =
        Arc::new(Members { voters: ids(&[0, 2]), outgoing: ids(&[0, 1, 2]), ..Members::default() });
    led.nodes[2].members_index = 2;
    let links_from_outside = |cluster: &Survey| {
        let cores = draws(cluster, Connectivity::OneWayExtras);
        let hears =
            |core: &&Core| core.nodes == ids(&[0, 1]) && core.links.iter().any(|(from, _)| from.0 == 2);
        cores.iter().filter(hears).count()
    };
    // A node that does not lead only sends vote requests.
    assert!(links_from_outside(&led) > 10);
    led.nodes[2].may_lead = true;
    assert_eq!(links_from_outside(&led), 0);
    // A committed configuration does no harm, nor one of which the core has a quorum.
    led.nodes[2].members_index = 1;
    assert!(links_from_outside(&led) > 10);
    led.nodes[2].members_index = 2;
    led.nodes[2].members = Arc::new(Members { voters: ids(&[0, 1, 2]), ..Members::default() });
    assert!(links_from_outside(&led) > 10);
}

/// Returns four nodes whose logs end with the removal of node 3, which none of them has applied.
fn with_unapplied_removal() -> Survey {
    let mut survey = cluster(&[(1, 2); 4]);
    for node in &mut survey.nodes {
        node.unapplied = vec![(2, Members::voters(3))];
    }
    survey
}

#[test]
fn a_node_needs_the_quorum_of_its_old_configuration_until_it_applies_the_new_one() {
    let mut survey = Survey { committed: 2, settled: vec![Members::voters(3)], ..with_unapplied_removal() };
    assert!(!survey.can_progress(&ids(&[0, 1])));
    assert!(survey.can_progress(&ids(&[0, 1, 2])));
    let (index, members) = survey.nodes[0].unapplied.remove(0);
    survey.nodes[0].members_index = index;
    survey.nodes[0].members = Arc::new(members);
    assert!(survey.can_progress(&ids(&[0, 1])));
}

#[test]
fn a_core_needs_a_quorum_of_an_unapplied_configuration_in_any_of_its_logs() {
    let mut survey = cluster(&[(1, 2); 3]);
    survey.nodes[1].unapplied = vec![(2, Members { voters: ids(&[1, 2]), ..Members::default() })];
    assert!(!survey.can_progress(&ids(&[0, 1])));
    assert!(survey.can_progress(&ids(&[0, 2])) && survey.can_progress(&ids(&[1, 2])));
}

#[test]
fn a_core_with_an_unapplied_configuration_gets_every_link() {
    let cores = draws(&with_unapplied_removal(), Connectivity::Chain);
    assert!(cores.iter().all(|core| core.connectivity == Connectivity::Full && core.instead.is_some()));
}

#[test]
fn a_core_with_a_blocked_node_gets_every_link() {
    let mut survey = cluster(&[(1, 1); 5]);
    survey.nodes[2].is_blocked = true;
    for core in draws(&survey, Connectivity::Chain) {
        assert_eq!(core.connectivity == Connectivity::Full, core.contains(ProcessId(2)));
    }
}

#[test]
fn a_core_with_bytes_that_tcp_will_deliver_gets_every_link() {
    let mut survey = cluster(&[(1, 1); 5]);
    survey.nodes[2].has_bytes_in_flight = true;
    for core in draws(&survey, Connectivity::Chain) {
        assert_eq!(core.connectivity == Connectivity::Full, core.contains(ProcessId(2)));
    }
}
