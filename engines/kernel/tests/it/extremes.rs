//! No sequence of calls makes the kernel panic, hang or allocate without bound.
//!
//! `extremes.c` draws the calls from the kernel's own table, and runs only on simulated machines. The number
//! of a sequence decides all of it. `SEAWORTHY_SEQUENCES=7..8 SEAWORTHY_CALLS=1` repeats one with its log.

use crate::machine::{Log, Machine, Request};
use crate::programs::{FIRST, Program};
use seaworthy_kernel::{Setup, Signature};
use sim_core::{Record, Settings, Simulation, Span, Stamp};
use std::collections::BTreeSet;
use std::ops::Range;
use std::process::Command;
use std::sync::Arc;
use test_host::{bulk, needs};

type Recorded = Simulation<Machine, Vec<(Stamp, Record<u64, ()>)>>;

const SEQUENCES: &str = "SEAWORTHY_SEQUENCES";

/// The rounds with `SEAWORTHY_FULL_TESTS`. In one round, each call begins one sequence.
const FULL_ROUNDS: usize = 40;

/// The limits of a round: 2 GiB of memory, and 120 s of processor time. It needs a few seconds.
const LIMITS: &str = "ulimit -c 0; ulimit -d 2097152; ulimit -t 120";

/// How often a signal interrupts a sequence, so that a call that waits does not end it.
const INTERRUPTIONS: usize = 100;

/// Returns a line for each call: its number, its name, and the name and the type of each argument.
fn table(calls: &[Signature]) -> String {
    let mut text = String::new();
    for Signature { number, name, parameters } in calls {
        text += &format!("{number} {name} {}", parameters.len());
        text.extend(parameters.iter().map(|(name, kind)| format!(" {name} {kind}")));
        text.push('\n');
    }
    text
}

/// Returns a machine that has opened its descriptors, and waits for the number of its sequence.
fn prepare(program: &Program, calls: &[Signature]) -> Recorded {
    let files = vec![("/simulated-calls".into(), table(calls))];
    let setup = Setup { files, has_input: true, ..program.setup(&[]) };
    let mut sim = Recorded::new(&Settings::default(), vec![Arc::new(setup)], 0, Vec::new());
    sim.boot_all();
    let is_ready = |sim: &Recorded| sim.process(FIRST).is_none_or(|it| !it.log().lines.is_empty());
    sim.run(sim.now().after(Span::from_secs(1)), is_ready);
    assert_eq!(sim.process(FIRST).expect("the machine is up").log().lines, ["ready"]);
    sim
}

/// Runs a sequence on a copy of that machine. Returns the place and the message if the kernel panics.
fn run_sequence(prepared: &Recorded, number: usize) -> Result<Log, String> {
    let mut sim = prepared.clone();
    // The log reads the arguments too.
    if std::env::var_os("SEAWORTHY_CALLS").is_none() {
        sim.request(FIRST, Request::LogCalls);
    }
    sim.request(FIRST, Request::Input(format!("{number}\n").into()));

    let has_ended = |sim: &Recorded| sim.process(FIRST).is_none_or(|it| it.log().death.is_some());
    for _ in 0..INTERRUPTIONS {
        if has_ended(&sim) || sim.run(sim.now().after(Span::from_millis(20)), has_ended) {
            break;
        }
        sim.request(FIRST, Request::Terminate);
    }

    for (_, record) in sim.observer() {
        if let Record::Panicked { report, .. } = record {
            return Err(format!("sequence {number} panics at {}: {}", report.place, report.message));
        }
    }
    Ok(sim.process(FIRST).expect("the machine is up").log().clone())
}

#[expect(clippy::print_stderr, reason = "the last line names the sequence if a limit ends the process")]
fn run_sequences(numbers: Range<usize>) {
    let calls = Signature::all();
    let program = Program::compile("extremes", &["-static"]);
    let prepared = prepare(&program, &calls);
    let mut panics = Vec::new();
    let mut lines = Vec::new();

    for number in numbers.clone() {
        eprintln!("sequence {number}");
        match run_sequence(&prepared, number) {
            Ok(log) => {
                eprintln!("  {} calls: {}", log.call_lines.len(), log.end());
                if number.is_multiple_of(16) {
                    assert_eq!(run_sequence(&prepared, number).map(|again| again.digest), Ok(log.digest));
                }
                lines.extend(log.call_lines);
            }
            Err(panic) => panics.push(panic),
        }
    }
    assert!(panics.is_empty(), "{panics:#?}");
    if numbers.len() >= calls.len() {
        check_reach(&calls, &lines);
    }
}

/// Checks that a round has made every call, and that many calls have got past the checks of their arguments.
fn check_reach(calls: &[Signature], lines: &[String]) {
    let made = BTreeSet::from_iter(lines.iter().filter_map(|line| line.split([' ', '(']).nth(1)));
    let missing = Vec::from_iter(calls.iter().map(|call| call.name).filter(|name| !made.contains(name)));
    assert!(missing.is_empty(), "never made: {missing:?}");

    let successes = lines.iter().filter(|line| !line.contains(") = -1 ")).count();
    assert!(successes > 20 * calls.len(), "only {successes} of {} calls have succeeded", lines.len());
}

#[test]
#[ignore = "slow"]
fn no_call_makes_the_kernel_panic_hang_or_exhaust_its_memory() {
    needs!(native_engine);
    if let Some(range) = std::env::var_os(SEQUENCES) {
        let (start, end) = range.to_str().unwrap().split_once("..").expect("it is a range such as 7..8");
        return run_sequences(start.parse().unwrap()..end.parse().unwrap());
    }

    // Limits hold for a whole process, so each round gets its own.
    let count = Signature::all().len();
    let rounds = bulk(1, FULL_ROUNDS);
    for round in 0..rounds {
        let mut shell = Command::new("sh");
        shell.arg("-c").arg(format!(r#"{LIMITS}; exec "$0" --nocapture --include-ignored extremes::"#));
        shell.arg(std::env::current_exe().unwrap()).env_remove("SEAWORTHY_CALLS");
        let range = format!("{}..{}", round * count, (round + 1) * count);
        let output = shell.env(SEQUENCES, range).output().unwrap();

        let printed = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{printed}\n{}", output.status);
        assert_eq!(printed.lines().filter(|line| line.starts_with("sequence ")).count(), count);
    }
}
