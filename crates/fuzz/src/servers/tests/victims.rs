//! Tests of which nodes the faults of a server may hit.

use crate::servers::victims::Victims;
use seaworthy_node::{FaultTolerance, NodeRole, ServerOffer};
use seaworthy_scenario::{Scenario, Target};

/// Returns the victims among nodes with these roles. Only a `proxy` can be drained.
fn victims(roles: &str, fault_tolerance: FaultTolerance) -> Victims {
    let role = |name: &str, votes, suffers_faults| NodeRole {
        name: name.into(),
        votes,
        suffers_faults,
        ..NodeRole::default()
    };
    let server = ServerOffer {
        roles: vec![
            role("voter", true, true),
            role("witness", true, false),
            NodeRole { administration: vec!["drain".into()], ..role("proxy", false, true) },
            role("database", false, false),
        ],
        fault_tolerance,
        ..ServerOffer::default()
    };

    let mut scenario = Scenario::new("roles", roles.split(' ').count().try_into().unwrap());
    scenario.roles = roles.split(' ').map(|name| name.parse().unwrap()).collect();
    Victims::of(&scenario, &server)
}

#[test]
fn voters_are_targeted_as_such_only_if_none_of_them_is_spared() {
    for (roles, all, voters, has_minority) in [
        ("voter voter voter", &[0, 1, 2][..], &[0, 1, 2][..], true),
        ("voter voter proxy", &[0, 1, 2], &[0, 1], false),
        ("voter voter voter database proxy", &[0, 1, 2, 4], &[0, 1, 2], true),
        ("voter voter voter witness proxy", &[0, 1, 2, 4], &[], false),
    ] {
        let victims = victims(roles, FaultTolerance::Minority);
        assert_eq!((&victims.all[..], &victims.voters[..]), (all, voters), "{roles}");
        assert_eq!([victims.has_minority(), victims.may_lose_voter], [has_minority; 2], "{roles}");
        assert_eq!([victims.of_operation("remove"), victims.of_operation("join")], [voters; 2], "{roles}");
    }
    assert!(!victims("voter voter voter", FaultTolerance::Voters(0)).may_lose_voter);
}

#[test]
fn targets_leave_out_spared_nodes_and_a_side_gets_the_nodes_that_do_not_vote() {
    let plain = victims("voter voter", FaultTolerance::Minority);
    assert_eq!(plain.target(), Target::All);
    assert_eq!(plain.with_other_roles(Target::Leader), Target::Leader);

    let mixed = victims("voter witness proxy database", FaultTolerance::Minority);
    assert_eq!(mixed.target(), Target::nodes([0, 2]));
    assert_eq!(
        mixed.with_other_roles(Target::Leader),
        Target::List(vec![Target::Leader, Target::nodes([2, 3])])
    );
    assert_eq!(mixed.of_operation("drain"), [2]);
}
