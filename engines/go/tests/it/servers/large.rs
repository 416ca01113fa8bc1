//! etcd and NATS, which take minutes to compile.

use crate::support::go;
use test_host::skips_until_night;

const ETCD: &str = "examples/etcd-server";
const NATS: &str = "examples/nats-server";

/// The scenario of each published bug, the node that has the bug, what finds it, and the node without it.
const BUGS: [(&str, &str, &str, &str, &str); 6] = [
    (ETCD, "13766_index_before_data", "etcd-3.5.0", "stream_consistency", "etcd-3.5.5"),
    (ETCD, "14370_single_node_loses_write", "etcd-3.5.0", "stream_consistency", "etcd-3.5.5"),
    (ETCD, "14685_crash_in_defragmentation", "etcd-3.5.5", "stream_consistency", "etcd-3.5.8"),
    (ETCD, "15271_watch_goes_back", "etcd-3.5.5", "A watch went back", "etcd-3.5.8"),
    (NATS, "6888_stream_vanishes", "nats-2.10.22", "no response from stream", "nats-2.10.23"),
    (NATS, "7564_lazy_sync", "nats-lazy", "stream_consistency", "nats"),
];

#[test]
fn etcd_and_nats_pass_their_scenarios() {
    if skips_until_night("etcd and NATS as whole servers") {
        return;
    }

    go(ETCD, "check-node").ends(0, &["etcd@3.7.5 passed"]);
    go(ETCD, "run scenarios").ends(0, &["PASS faults", "PASS idle_watch", "PASS replace_member"]);
    go(NATS, "run scenarios").ends(0, &["PASS faults"]);
}

#[test]
fn each_published_bug_fails_in_the_same_way_each_time_and_is_absent_with_its_fix() {
    if skips_until_night("the published bugs of etcd and NATS") {
        return;
    }

    for (directory, bug, affected, finding, fixed) in BUGS {
        let run = |node| go(directory, &format!("run bugs/{bug}.json --check-steps --node {node}"));
        let fail = || run(affected).ends(1, &[finding, "--digest"]).stdout;
        assert_eq!(fail(), fail(), "{bug}");
        run(fixed).ends(0, &["PASS"]);
    }
}

#[test]
fn etcd_loses_data_with_the_rename_of_its_database() {
    if skips_until_night("a bug of the newest etcd") {
        return;
    }

    let facts = ["The revision of the store went back", "(backend.go:64)", "as on ext4 and XFS"];
    go(ETCD, "run bugs/database_rename_lost.json --view none").ends(1, &facts);
}
