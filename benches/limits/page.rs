//! The rows of the two sections, and their text.

use crate::inputs::Inputs;
use crate::limits::rows;
use crate::measure::{self, Cost, ONE};
use seaworthy_failure::words::grouped;
use std::io;
use std::process::ExitCode;

const LIMITS: &str = "\
## Limits

A command refuses input beyond its limits, and names the limit.

| command | limit |
|---|---|";

const COSTS: &str = "
## Time and memory of each command

Each command with input of a usual size, and with 10 and 100 times as much: wall time and peak memory on a \
2-core AMD EPYC. This
command prints this section and the one above:

    cargo bench --profile release --bench limits

| command | usual size | 1 × | 10 × | 100 × |
|---|---|---|---|---|";

/// How a command is measured.
struct Row {
    /// The command, as the page shows it.
    command: &'static str,
    /// What its size counts.
    unit: &'static str,
    /// The usual size.
    usual: u64,
    /// Returns the arguments for an input of a size.
    arguments: fn(&Inputs, u64) -> io::Result<Vec<String>>,
    /// What the user types.
    typed: &'static str,
}

fn words(some: &[&str], file: String) -> Vec<String> {
    some.iter().map(ToString::to_string).chain([file]).collect()
}

const ROWS: &[Row] = &[
    Row {
        command: "run",
        unit: "client calls",
        usual: 1_000,
        arguments: |inputs, size| Ok(words(&["run", "--view", "none"], inputs.calls(size)?)),
        typed: "",
    },
    Row {
        command: "run",
        unit: "clients with ten calls each",
        usual: 10,
        arguments: |inputs, size| Ok(words(&["run", "--view", "none"], inputs.clients(size)?)),
        typed: "",
    },
    Row {
        command: "run",
        unit: "commands, each awaited with `until committed`",
        usual: 10,
        arguments: |inputs, size| Ok(words(&["run", "--view", "none"], inputs.commands(size)?)),
        typed: "",
    },
    Row {
        command: "run --html",
        unit: "client calls",
        usual: 100,
        arguments: |inputs, size| {
            let page = inputs.directory.join("page.html").display().to_string();
            Ok(words(&["run", "--view", "none", "--html", &page], inputs.calls(size)?))
        },
        typed: "",
    },
    Row {
        command: "fuzz",
        unit: "runs",
        usual: 1_000,
        arguments: |_, size| Ok(words(&["fuzz", "--seed", "1", "--runs"], size.to_string())),
        typed: "",
    },
    Row {
        command: "merge",
        unit: "runs in the results file",
        usual: 1_000,
        arguments: |inputs, size| Ok(words(&["merge"], inputs.results(size)?)),
        typed: "",
    },
    Row {
        command: "regress DIR",
        unit: "capsules",
        usual: 10,
        arguments: |inputs, size| Ok(words(&["regress"], inputs.capsules(size)?)),
        typed: "",
    },
    Row {
        command: "debug",
        unit: "client calls, up to the end of the run",
        usual: 100,
        arguments: |inputs, size| Ok(words(&["debug"], inputs.calls(size)?)),
        typed: "goto end\nquit\n",
    },
    Row {
        command: "show",
        unit: "records",
        usual: 10_000,
        arguments: |inputs, size| Ok(words(&["show"], inputs.trace(size)?)),
        typed: "",
    },
    Row {
        command: "show --format html",
        unit: "records",
        usual: 10_000,
        arguments: |inputs, size| Ok(words(&["show", "--format", "html"], inputs.trace(size)?)),
        typed: "",
    },
    Row {
        command: "show --format json",
        unit: "records",
        usual: 10_000,
        arguments: |inputs, size| Ok(words(&["show", "--format", "json"], inputs.trace(size)?)),
        typed: "",
    },
    Row {
        command: "show --format chrome",
        unit: "records",
        usual: 10_000,
        arguments: |inputs, size| Ok(words(&["show", "--format", "chrome"], inputs.trace(size)?)),
        typed: "",
    },
    Row {
        command: "diff",
        unit: "records in each trace",
        usual: 10_000,
        arguments: |inputs, size| {
            let trace = inputs.trace(size)?;
            Ok(vec!["diff".into(), trace.clone(), trace])
        },
        typed: "",
    },
    Row {
        command: "check-events",
        unit: "events",
        usual: 10_000,
        arguments: |inputs, size| Ok(words(&["check-events"], inputs.events(size)?)),
        typed: "",
    },
    Row {
        command: "check-history",
        unit: "operations",
        usual: 1_000,
        arguments: |inputs, size| Ok(words(&["check-history"], inputs.history(size)?)),
        typed: "",
    },
];

pub(crate) fn main() -> ExitCode {
    let mut arguments = std::env::args().skip(1).filter(|argument| argument != "--bench").peekable();
    if arguments.next_if(|first| first == ONE).is_some() {
        return measure::one(arguments);
    }
    let only = arguments.next();
    match page(only.as_deref()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

fn page(only: Option<&str>) -> io::Result<()> {
    let directory = std::env::temp_dir().join(format!("seaworthy-limits-{}", std::process::id()));
    std::fs::create_dir_all(&directory)?;
    let inputs = Inputs { directory: directory.clone(), program: env!("CARGO_BIN_EXE_seaworthy").to_owned() };
    println!("{LIMITS}");
    for (command, limit) in rows() {
        println!("| {command} | {limit} |");
    }
    println!("{COSTS}");
    let is_chosen = |row: &&Row| only.is_none_or(|word| row.command.contains(word));
    let measured = ROWS.iter().filter(is_chosen).try_for_each(|row| line(row, &inputs));
    std::fs::remove_dir_all(directory)?;
    measured
}

fn line(row: &Row, inputs: &Inputs) -> io::Result<()> {
    let mut cells = String::new();
    for factor in [1, 10, 100] {
        let arguments = (row.arguments)(inputs, row.usual * factor)?;
        let cost = measure::run(&inputs.program, &arguments, row.typed)?;
        cells.push_str(&format!(" {} |", shown(cost)));
    }
    println!("| `{}` | {} {} |{cells}", row.command, grouped(row.usual), row.unit);
    Ok(())
}

fn shown(Cost { time, kibibytes, code }: Cost) -> String {
    if code != 0 {
        return format!("refused (exit code {code})");
    }
    let tenths = time.as_millis().div_ceil(100);
    format!("{}.{} s, {} MiB", tenths / 10, tenths % 10, kibibytes.div_ceil(1024))
}
