//! Tells the scenario files of a user from those that Seaworthy has written.
//!
//! A file does not say who wrote it, and a name alone proves nothing. So each kind of file is recognised by
//! its name together with its content.

use seaworthy_fuzz::Strategy;
use seaworthy_record::violation::Property;
use seaworthy_runner::{adapt_written, build};
use seaworthy_scenario::{RaftOptions, Scenario, Seed};
use std::path::Path;

/// The name and the text of each example scenario.
pub type Examples<'a> = &'a [(&'a str, &'a str)];

/// The number of hexadecimal digits after the name of the test in the file of a minimal reproduction.
pub const MINIMAL_DIGITS: usize = 8;

/// Returns whether a user has chosen the steps of a scenario. That is not so in a random scenario, a minimal
/// reproduction or an example, also if it is read from a copy of its file.
#[must_use]
pub fn is_by_user(scenario: &Scenario, examples: Examples<'_>) -> bool {
    scenario.origin.is_written()
        && !is_saved_draw(scenario)
        && !is_saved_reproduction(scenario)
        && !is_example(scenario, examples)
}

/// Returns whether `replay --output` has written the scenario of a seed.
fn is_saved_draw(scenario: &Scenario) -> bool {
    let strategy = scenario.name.strip_prefix("fuzz_");
    let has_drawn_values = scenario.seed != Seed::default() || scenario.raft != RaftOptions::default();
    strategy.is_some_and(|name| name.parse::<Strategy>().is_ok()) && has_drawn_values
}

/// Returns whether `shrink` or a failed Rust test has written the scenario.
fn is_saved_reproduction(scenario: &Scenario) -> bool {
    let property = scenario.name.strip_prefix("shrunk_");
    let is_of_command = property.is_some_and(|name| name.parse::<Property>().is_ok());

    let stem = scenario.file_path().and_then(|path| Path::new(path).file_stem()?.to_str());
    let digits = stem.and_then(|stem| stem.strip_prefix(&scenario.name)?.strip_prefix('-'));
    let is_of_test =
        digits.is_some_and(|it| it.len() == MINIMAL_DIGITS && it.bytes().all(|it| it.is_ascii_hexdigit()));

    // The shrinker describes the failure there.
    (is_of_command || is_of_test) && !scenario.shows.is_empty()
}

/// Returns whether a scenario has the name and the steps of an example.
fn is_example(scenario: &Scenario, examples: Examples<'_>) -> bool {
    let quoted = format!("\"{}\"", scenario.name);
    let candidates = examples.iter().filter(|(_, text)| text.contains(&quoted));
    let mut parsed = candidates.filter_map(|(name, text)| Scenario::parse(name, text).ok());
    let Some(mut example) = parsed.find(|example| example.name == scenario.name) else { return false };
    if example.steps == scenario.steps_in_file().unwrap_or(&scenario.steps) {
        return true;
    }

    // The results of a campaign have the steps only as they were fitted to its node.
    let Some(node) = build::node_of(scenario) else { return false };
    adapt_written(&mut example, node.declaration());
    example.steps == scenario.steps
}
