//! Numbers, paths and runs as messages write them.

use core::fmt::Display;
use seaworthy_fuzz::trials::Trial;
use seaworthy_scenario::{Origin, Scenario, Seed};
use std::path::Path;

/// Returns a path that is safe to print: control characters and those that change the direction of text are
/// escaped.
pub fn shown(path: &Path) -> String {
    let turns =
        |c: char| matches!(c, '\u{200e}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let escaped =
        |c: char| if c.is_control() || turns(c) { c.escape_default().to_string() } else { c.to_string() };
    path.to_string_lossy().chars().map(escaped).collect()
}

/// Returns "1 run" or "2 runs".
pub fn counted<N: Display + PartialEq + From<u8>>(count: N, what: &str) -> String {
    let plural = if count == N::from(1) { "" } else { "s" };
    format!("{count} {what}{plural}")
}

/// Returns "4 runs and 1 trial", or the part of it that is not zero.
#[must_use]
pub fn runs_and_trials(runs: u64, trials: u64) -> String {
    match (runs, trials) {
        (_, 0) => counted(runs, "run"),
        (0, _) => counted(trials, "trial"),
        _ => format!("{} and {}", counted(runs, "run"), counted(trials, "trial")),
    }
}

/// Returns the seed of a run as `replay` takes it. Without `--trial`, the seed of a trial gives another run.
#[must_use]
pub fn full_seed(seed: Seed, trial: Option<&Trial>) -> String {
    trial.map_or_else(|| seed.to_string(), |trial| format!("{seed} --trial {trial}"))
}

/// Returns the same for a run of a scenario, or says that the seed alone does not replay it.
#[must_use]
pub fn full_seed_of(scenario: &Scenario, seed: u64) -> String {
    if let Origin::Derived { .. } = *scenario.origin {
        return format!("{} (does not replay without its scenario)", Seed(seed));
    }
    full_seed(Seed(seed), Trial::of_scenario(scenario).as_ref())
}

/// Writes a number with commas between its thousands.
#[must_use]
pub fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}
