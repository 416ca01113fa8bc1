//! The wall clocks of nodes, and the limits of the machine.

use crate::linux::PROGRAM;
use crate::support::{CommandOutput, Package, program, root};
use std::collections::BTreeSet;

/// Nine nodes read their clocks. At the same instant, one of them restarts and does so again.
const READINGS: &str = r#"{ "name": "s", "nodes": 9, "end": { "stop": "done" }, "steps": [
    { "propose": { "to": "all", "command": "clocks" } }, { "reboot": 0 },
    { "propose": { "to": 0, "command": "clocks" } }, { "sleep": "1ms" }], "may_do_nothing": ["propose"] }"#;

/// Returns the wall clock of each process, and what its initialisers have read.
fn readings(seed: u64) -> (Vec<u64>, BTreeSet<u64>) {
    let package = Package::new(&[("s.json", READINGS)]);
    let mut run = program(package.path(), &format!("run s.json --seed {seed} --trace t.jsonl --go"));
    CommandOutput::of(run.arg(root().join(PROGRAM))).ends(0, &[]);

    let trace = std::fs::read_to_string(package.path().join("t.jsonl")).expect("the trace is written");
    let pair = |text: &str| {
        let mut numbers = text.split(' ').map_while(|word| word.parse::<u64>().ok());
        numbers.next().zip(numbers.next())
    };
    trace.split("<clocks ").filter_map(pair).unzip()
}

#[test]
fn nodes_restarts_and_seeds_have_their_own_wall_clocks() {
    let (clocks, initialised) = readings(1);
    let milliseconds: BTreeSet<_> = clocks[..9].iter().map(|clock| clock / 1_000_000).collect();
    assert_eq!(milliseconds.len(), 9, "one for each node");
    assert_eq!(initialised.len(), 10, "one for each start");
    assert!(clocks.iter().all(|clock| clock.abs_diff(clocks[0]) < 50_000_000), "{clocks:?}");
    assert!(clocks[9] > clocks[0]);

    assert_eq!(readings(1).0, clocks);
    assert!(readings(2).0[0].abs_diff(clocks[0]) > 1_000_000_000);
}

#[test]
#[cfg(target_os = "linux")]
fn little_address_space_gives_the_same_run_or_an_error_of_the_tool() {
    if test_host::skips_until_night("compiling a package for little address space") {
        return;
    }

    let package = Package::new(&[("s.json", READINGS)]);
    let run = |kibibytes: &str| {
        let plain = program(package.path(), "run s.json --format json --jobs 1 --go");
        let mut shell = std::process::Command::new("sh");
        shell.args(["-c", r#"ulimit -v "$0" && exec "$@""#, kibibytes]).current_dir(package.path());
        shell.envs(plain.get_envs().filter_map(|(name, value)| Some((name, value?))));
        CommandOutput::of(shell.arg(plain.get_program()).args(plain.get_args()).arg(root().join(PROGRAM)))
    };
    let digest = |kibibytes| {
        let report: serde_json::Value = serde_json::from_str(&run(kibibytes).ends(0, &[]).stdout).unwrap();
        report["runs"][0]["digest"].as_str().unwrap().to_string()
    };
    assert_eq!(digest("16777216"), digest("unlimited"));

    let refused = run("2300000");
    assert!(refused.code > 1 && format!("{refused:?}").contains("use fewer `--jobs`"), "{refused:?}");
}
