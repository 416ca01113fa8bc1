//! Three tests of the Raft lab of MIT 6.5840. `scenarios/mit` has them as files.

use seaworthy::prelude::*;

#[test]
fn re_election_3a() {
    Cluster::builder().run_seeds(0..20, |cluster| {
        let first = cluster.wait_for_leader();
        cluster.isolate(first);
        let second = cluster.wait_for_leader();
        assert!(cluster.node(second).term() > cluster.node(first).term());

        // The old leader returns as a follower and does not disrupt the new one.
        cluster.reconnect(first);
        assert_eq!(cluster.wait_for_leader(), second);
        assert_eq!(cluster.node(first).role(), Role::Follower);

        // No quorum, no leader.
        let [other, last] = [1, 2].map(|step| (second + step) % 3);
        cluster.isolate([second, other]);
        cluster.assert_during(secs(2), |view| view.node(last).role() != Role::Leader);

        cluster.reconnect(other);
        cluster.advance(millis(400));
        let third = cluster.wait_for_leader();
        cluster.reconnect(second);
        assert_eq!(cluster.wait_for_leader(), third);
        assert_eq!(cluster.node(second).role(), Role::Follower);
    });
}

#[test]
fn rejoin_3b() {
    Cluster::builder().run_seeds(0..20, |cluster| {
        cluster.commit("101", 3);
        let old = cluster.wait_for_leader();
        cluster.isolate(old);
        for command in ["102", "103", "104"] {
            cluster.propose(old, command);
        }
        assert_eq!(cluster.node(old).commands(), ["101", "102", "103", "104"]);

        cluster.commit("103", 2);
        let new = cluster.wait_for_leader();
        cluster.isolate(new);
        cluster.reconnect(old);

        // The old leader's log is longer, but its last term is lower, so only the third node can win.
        assert!(![old, new].contains(&cluster.wait_for_leader()));
        cluster.commit("104", 2);
        cluster.reconnect(new);
        cluster.commit("105", 3);
        for node in cluster.view().nodes() {
            assert_eq!(node.commands(), ["101", "103", "104", "105"]);
        }
    });
}

#[test]
#[ignore = "slow"]
fn figure_8_3c() {
    Cluster::builder().nodes(5).run_seeds(0..3, |cluster| {
        cluster.commit("first", 1);
        for _ in 0..1_000 {
            let leader = cluster.leader();
            if let Some(leader) = leader {
                cluster.propose(leader, "x");
            }

            let longest = if cluster.random(0..10) == 0 { 500 } else { 13 };
            let pause = cluster.random(0..longest);
            cluster.advance(millis(pause));

            if let Some(leader) = leader {
                cluster.crash(leader);
            }
            if cluster.select("up").len() < 3 {
                cluster.restart("random");
            }
        }

        cluster.restart("all");
        cluster.advance(millis(400));
        cluster.commit("last", 5);
        for node in cluster.view().nodes() {
            assert_eq!(node.log(), cluster.node(0).log());
            assert_eq!(node.commands()[0], "first");
            assert!(node.term() >= 40 && node.last_index() >= 30, "{node:?}");
        }
    });
}
