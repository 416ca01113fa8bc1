//! Speed and correctness of linearizability checks.
//!
//! `cargo bench --bench linear` prints a table of speeds. `-- --check` measures the two guaranteed ones, and
//! fails if one is too slow. `-- compare 10000000` writes that number of random histories as files, reads
//! them like the program, and compares the verdict of every method with the definition; it also compares a
//! thousandth as many long ones with each other. With `drawn` after the number, histories are compared
//! without files.
#![expect(
    clippy::print_stdout,
    clippy::print_stderr,
    clippy::disallowed_types,
    reason = "a benchmark measures wall time and prints it; nothing here decides a verdict"
)]

#[path = "../tests/it/linear/brute_force.rs"]
mod brute_force;
#[path = "../tests/it/linear/compare.rs"]
mod compare;
#[path = "../tests/it/linear/history_file.rs"]
mod history_file;
#[path = "../tests/it/linear/random.rs"]
mod random;

use compare::{Source, Tally, compare, compare_long};
use random::{DrawnHistory, Shape, draw};
use seaworthy_checker::linear::{BUDGET_DEFAULT, Verdict, certify, check, check_by_search};
use sim_core::RandomStream;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Returns the median duration of five runs.
fn median(mut run: impl FnMut()) -> Duration {
    let mut times: Vec<Duration> = (0..5)
        .map(|_| {
            let begin = Instant::now();
            run();
            begin.elapsed()
        })
        .collect();
    times.sort();
    times[2]
}

fn word(verdict: &Verdict) -> &'static str {
    match verdict {
        Verdict::Linearizable => "yes",
        Verdict::Violation(_) => "no",
        Verdict::Undecided { .. } => "undecided",
    }
}

fn row(name: &str, shape: &Shape, method: &str) {
    let DrawnHistory { history, positions, model, .. } = draw(shape, &mut RandomStream::new(1, "bench", 0));
    let mut verdict = "";
    let time = median(|| {
        verdict = match method {
            "check" => word(&check(&history, &model, BUDGET_DEFAULT).verdict),
            "search" => word(&check_by_search(&history, &model, BUDGET_DEFAULT).verdict),
            _ => certify(&history, &model, &positions).map_or("refused", |()| "yes"),
        };
    });
    let count = u128::try_from(history.operations().len()).expect("a length fits in 128 bits");
    println!(
        "{name:<46} {method:<12} {verdict:<10} {count:>7} operations {:>10} us {:>6} ns each",
        time.as_micros(),
        time.as_nanos() / count
    );
}

/// 100,000 operations of ten clients on twenty keys.
fn many_keys() -> Shape {
    Shape {
        clients: 10,
        operations: 100_000,
        keys: 20,
        unique: true,
        weights: [4, 3, 3, 0, 0],
        lost: 0,
        failed: 5,
        lies: 0,
        initial: None,
    }
}

/// 20,000 operations of twenty clients on one key.
fn one_key() -> Shape {
    Shape { clients: 20, operations: 20_000, keys: 1, ..many_keys() }
}

/// Returns whether a history of this shape is checked within its time limit.
fn is_fast(name: &str, shape: &Shape, limit: Duration) -> bool {
    let DrawnHistory { history, model, .. } = draw(shape, &mut RandomStream::new(1, "bench", 0));
    let mut decided = true;
    let time = median(|| decided &= check(&history, &model, BUDGET_DEFAULT).verdict == Verdict::Linearizable);
    let fast = decided && time <= limit;
    let word = if fast { "ok" } else { "TOO SLOW" };
    println!(
        "{name:<40} {:>7} operations {:>7} us, at most {:>7} us: {word}",
        history.operations().len(),
        time.as_micros(),
        limit.as_micros()
    );
    fast
}

fn check_limits() -> ExitCode {
    let fast = [
        is_fast("10 clients, 20 keys", &many_keys(), Duration::from_millis(100)),
        is_fast("20 clients, 1 key", &one_key(), Duration::from_millis(50)),
    ];
    if fast == [true, true] { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn speeds() {
    let base = many_keys();
    let one_key = one_key();
    let appends = Shape { weights: [1, 1, 0, 4, 0], operations: 5_000, keys: 20, ..base.clone() };
    let few_values = Shape { unique: false, weights: [4, 3, 3, 0, 1], ..base.clone() };
    row("10 clients, 20 keys", &base, "certificate");
    row("10 clients, 20 keys", &base, "check");
    row("10 clients, 20 keys, 1 % unknown", &Shape { lost: 10, ..base.clone() }, "check");
    row("10 clients, 20 keys, 0.1 % wrong answers", &Shape { lies: 1, ..base.clone() }, "check");
    row("10 clients, 20 keys", &base, "search");
    row("20 clients, 1 key", &one_key, "certificate");
    row("20 clients, 1 key", &one_key, "check");
    row("20 clients, 1 key, 1 % unknown", &Shape { lost: 10, ..one_key }, "check");
    row("10 clients, 20 keys, appends", &appends, "check");
    row("10 clients, 20 keys, five values", &few_values, "check");
    row("10 clients, 20 keys, five values, 0.1 % wrong", &Shape { lies: 1, ..few_values }, "check");
}

fn comparisons(count: u64, source: Source) {
    let begin = Instant::now();
    let mut tally = Tally::default();
    for index in 0..count {
        compare(index, source, &mut tally);
        if index % 1_000_000 == 999_999 {
            println!("{} histories in {} s", index + 1, begin.elapsed().as_secs());
        }
    }
    println!("{count} histories ({source:?}) against the definition, no disagreement: {tally:?}");

    let long = count / 1_000;
    let mut decided = 0u64;
    let mut zones = 0u64;
    let mut linearizable = 0u64;
    for (applied, truth) in (0..long).filter_map(compare_long) {
        decided += 1;
        zones += u64::from(applied);
        linearizable += u64::from(truth);
    }

    println!(
        "{long} long histories, methods against each other, no disagreement: {decided} decided by search, \
         {zones} of them by zones, {linearizable} linearizable"
    );
    println!("{} s", begin.elapsed().as_secs());
}

/// The task of this run.
enum Task {
    Speeds,
    Limits,
    Compare(u64, Source),
}

impl Task {
    /// Parses the arguments.
    fn of(words: &[&str]) -> Option<Self> {
        let count = |count: &str| count.parse().ok();
        match words {
            [] => Some(Self::Speeds),
            ["--check"] => Some(Self::Limits),
            ["compare"] => Some(Self::Compare(1_000_000, Source::File)),
            ["compare", number] => Some(Self::Compare(count(number)?, Source::File)),
            ["compare", number, "drawn"] => Some(Self::Compare(count(number)?, Source::Memory)),
            _ => None,
        }
    }
}

fn main() -> ExitCode {
    // `cargo bench` adds `--bench`.
    let arguments: Vec<String> = std::env::args().skip(1).filter(|argument| argument != "--bench").collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();

    match Task::of(&words) {
        Some(Task::Speeds) => {
            speeds();
            ExitCode::SUCCESS
        }
        Some(Task::Limits) => check_limits(),
        Some(Task::Compare(count, source)) => {
            comparisons(count, source);
            ExitCode::SUCCESS
        }
        None => {
            let words = words.join(" ");
            eprintln!("unknown arguments `{words}`: expected none, `--check`, or `compare [COUNT [drawn]]`");
            ExitCode::from(2)
        }
    }
}
