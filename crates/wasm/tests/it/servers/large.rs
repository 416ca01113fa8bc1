//! etcd and NATS, which take minutes to compile.

use crate::support::{go, skips_until_night};

#[test]
fn etcd_passes_its_scenarios() {
    if skips_until_night("etcd as a whole server") {
        return;
    }

    go("examples/etcd-server", "check-node").ends(0, &["etcd@3.7.4 passed"]);
    go("examples/etcd-server", "run scenarios").ends(0, &["PASS faults", "PASS replace_member"]);
}

#[test]
fn nats_loses_messages_with_lazy_sync_in_the_same_way_each_time() {
    if skips_until_night("NATS as a whole server") {
        return;
    }

    let nats = |arguments| go("examples/nats-server", arguments);
    nats("run scenarios").ends(0, &["PASS faults", "PASS power_loss"]);

    let expected = ["FAIL stream_consistency", "--digest"];
    let lazy = || nats("run scenarios/power_loss.json --node nats-lazy").ends(1, &expected).stdout;
    assert_eq!(lazy(), lazy());
}
