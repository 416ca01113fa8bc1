//! Prints the speed of each simulator, relative to the bare loop.
//!
//! After `cargo bench --bench compare --`, `--rounds N` sets the number of rounds (default 5), and
//! `--percent N` shortens the workloads. In each round, the bare loop runs just before the program, so that
//! both meet the same load of the machine.

use std::path::Path;
use std::process::{Command, ExitCode, Stdio};

const PEERS: [(&str, &str); 4] = [
    ("simcore", env!("CARGO_BIN_EXE_on_simcore")),
    ("madsim", env!("CARGO_BIN_EXE_on_madsim")),
    ("anysystem", env!("CARGO_BIN_EXE_on_anysystem")),
    ("turmoil", env!("CARGO_BIN_EXE_on_turmoil")),
];

/// Returns the command for Seaworthy's own benchmark. Cargo builds it when it first runs.
fn seaworthy() -> Command {
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["bench", "--quiet", "--bench", "workloads", "--"]);
    cargo.current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../.."));
    cargo
}

/// Returns the wall time that a program reports for a workload.
fn seconds(mut program: Command, workload: &str) -> f64 {
    let output =
        program.args(workload.split(' ')).stderr(Stdio::inherit()).output().expect("the program starts");
    assert!(output.status.success(), "{program:?} failed");
    peers::figure(&String::from_utf8_lossy(&output.stdout), "wall")
        .expect("the program reports its wall time")
}

fn print_row(name: &str, program: impl Fn() -> Command, workloads: &[String], rounds: usize) {
    let median = |workload: &String| {
        let baseline = || seconds(Command::new(env!("CARGO_BIN_EXE_bare_loop")), workload);
        let mut ratios: Vec<f64> = (0..rounds).map(|_| baseline() / seconds(program(), workload)).collect();
        ratios.sort_by(f64::total_cmp);
        format!("{:.3}", ratios[rounds / 2])
    };
    println!("| {name} | {} |", workloads.iter().map(median).collect::<Vec<_>>().join(" | "));
}

fn main() -> ExitCode {
    let mut rounds = 5;
    let mut percent = 100;
    // `cargo bench` adds `--bench`.
    let mut arguments = std::env::args().skip(1).filter(|argument| argument != "--bench");
    while let Some(option) = arguments.next() {
        match (option.as_str(), arguments.next().and_then(|number| number.parse::<usize>().ok())) {
            ("--rounds", Some(number @ 1..)) => rounds = number,
            ("--percent", Some(number @ 1..)) => percent = number,
            _ => {
                eprintln!("expected `--rounds N` or `--percent N`, with N above 0");
                return ExitCode::from(2);
            }
        }
    }

    let part = |whole: usize| (whole * percent).div_ceil(100);
    let workloads = [
        format!("w1 --virtual-seconds {}", part(600)),
        format!("w2 --virtual-seconds {}", part(60)),
        format!("w3 {}", part(300)),
    ];

    println!("| | W1 | W2 | W3 |\n|---|---|---|---|");
    print_row("Seaworthy", seaworthy, &workloads, rounds);
    for (name, program) in PEERS {
        print_row(name, || Command::new(program), &workloads, rounds);
    }
    ExitCode::SUCCESS
}
