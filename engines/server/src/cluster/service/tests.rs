//! Pins what single nodes must serve, and when a healed cluster has settled.

use super::each_node::must_serve;
use super::healed::{Settling, settling};
use crate::fixtures::{call, cluster, found, nodes, note_served, put, refused};
use crate::task::{Job, Reply};
use seaworthy_record::record::Action;
use sim_core::ProcessId;

#[test]
fn a_node_must_serve_what_followers_served_before_the_first_fault() {
    let write = Job::Key(call(0, put("a")));
    let command = Job::Key(call(0, Action::Execute("1".into())));
    // Node 3 is a proxy.
    for (job, before, later, node, expected) in [
        (&write, "01", "", 2, true),
        (&write, "0", "", 0, false),
        (&write, "0", "12", 2, false),
        (&write, "03", "", 0, false),
        (&write, "3", "", 3, true),
        (&write, "01", "3", 3, false),
        (&command, "012", "", 2, false),
    ] {
        let mut cluster = cluster("mmmp");
        note_served(&mut cluster, job, before);
        cluster.clients.served.note_calm();
        note_served(&mut cluster, job, later);
        assert_eq!(
            must_serve(&cluster, ProcessId(node), job.kind().unwrap()),
            expected,
            "{before}, node {node}"
        );
    }
}

#[test]
fn a_cluster_has_settled_if_one_voter_leads_and_all_answer() {
    let [yes, no] = ["true", "false"].map(found);
    let unconnected = Reply::Unconnected(String::new());
    let cases: [(&[&Reply], _); 7] = [
        (&[&yes, &no, &no], Settling::Done),
        (&[&yes, &no, &refused()], Settling::Done),
        (&[&yes, &no], Settling::Unknown),
        (&[&yes, &no, &Reply::timeout()], Settling::Unknown),
        (&[&yes, &no, &unconnected], Settling::Unknown),
        (&[&no, &no, &no], Settling::Unknown),
        (&[&yes, &yes], Settling::SeveralLeaders),
    ];
    for (replies, expected) in cases {
        let by_node = nodes("012").into_iter().zip(replies.iter().copied().cloned()).collect();
        assert_eq!(settling(&nodes("012"), &by_node), expected, "{replies:?}");
    }
}
