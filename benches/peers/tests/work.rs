//! Every program does the work of its workload: otherwise its speed would mean nothing.

use std::ops::Range;
use std::process::Command;

const PROGRAMS: [&str; 5] = [
    env!("CARGO_BIN_EXE_bare_loop"),
    env!("CARGO_BIN_EXE_on_anysystem"),
    env!("CARGO_BIN_EXE_on_madsim"),
    env!("CARGO_BIN_EXE_on_simcore"),
    env!("CARGO_BIN_EXE_on_turmoil"),
];

#[track_caller]
fn assert_all_report(arguments: &str, word: &str, expected: Range<f64>) {
    for program in PROGRAMS {
        let output = Command::new(program).args(arguments.split(' ')).output().expect("the program starts");
        let report = String::from_utf8_lossy(&output.stdout);
        let is_expected = peers::figure(&report, word).is_some_and(|figure| expected.contains(&figure));
        assert!(is_expected, "{program}: {report}{}", String::from_utf8_lossy(&output.stderr));
    }
}

/// Four followers get and answer 20 heartbeats a second, after an election of usually less than 300 ms.
#[test]
fn an_idle_cluster_exchanges_heartbeats() {
    assert_all_report("w1 --virtual-seconds 5", "delivered", 640.0..850.0);
}

#[test]
fn a_command_is_applied_every_millisecond() {
    assert_all_report("w2 --virtual-seconds 3", "applied", 2_000.0..2_900.0);
}

/// Ten seconds have about 1,600 messages without the partition, and 1,460 to 1,540 with it, depending on
/// which side leads.
#[test]
fn a_partition_loses_messages() {
    assert_all_report("w3 2", "delivered", 2.0 * 1_400.0..2.0 * 1_570.0);
}
