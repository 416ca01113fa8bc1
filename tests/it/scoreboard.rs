//! Recomputes some rows of `docs/contributing/scoreboard.md`.

#[path = "../../benches/scoreboard/search.rs"]
mod search;

use search::{Field, row};
use seaworthy::adapter::Mutation;
use seaworthy::fuzz::Strategy;
use std::fs;
use std::path::Path;

/// The number of campaigns for each row.
const CAMPAIGNS: u64 = 5;

/// Returns the rows of the table of the known bugs.
fn table() -> Vec<(Mutation, String)> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/contributing/scoreboard.md");
    let text = fs::read_to_string(path).expect("the file is readable");
    let section = text.split("## Known bugs\n").nth(1).expect("the table exists");
    let section = section.split("\n## ").next().unwrap_or(section);
    let rows = section.lines().filter_map(|line| {
        let (name, rest) = line.strip_prefix("| ")?.split_once(" | ")?;
        Some((name.parse().ok()?, rest.to_string()))
    });
    rows.collect()
}

/// Returns the rows of the bugs that every campaign finds quickly.
fn quick_rows(rows: &[(Mutation, String)]) -> Vec<&(Mutation, String)> {
    let longest = |row: &str| row.split(" | ").nth(3).and_then(|runs| runs.parse::<u64>().ok());
    rows.iter().filter(|(_, row)| longest(row).is_some_and(|runs| runs <= 25)).collect()
}

#[test]
#[ignore = "slow"]
fn the_scoreboard_is_current() {
    let rows = table();
    assert_eq!(rows.len(), Mutation::ALL.len(), "a row for each bug");
    let quick_rows = quick_rows(&rows);
    assert!(quick_rows.len() >= 20, "many bugs are found quickly");

    let field = Field { runs: 1_000, nodes: None, strategy: Strategy::Portfolio, is_guided: false };
    let mut outdated = Vec::new();
    for (bug, written) in quick_rows {
        let search = |number| field.search(*bug, number).map(|found| found.run);
        let found = row(&(0..CAMPAIGNS).map(search).collect::<Vec<_>>());
        if !written.starts_with(&format!("{found} |")) {
            outdated.push(format!("{bug:?}: found {found}, not {written}"));
        }
    }
    assert!(outdated.is_empty(), "{outdated:#?}");
}

#[test]
#[ignore = "slow"]
fn guided_searches_are_reproducible_and_differ_from_unguided_ones() {
    let field = |is_guided| Field { runs: 2_000, nodes: Some(3), strategy: Strategy::Portfolio, is_guided };
    let bug: Mutation = "stale_term_votes_counted".parse().expect("the bug exists");
    let search = |is_guided| {
        (0..4)
            .map(|number| field(is_guided).search(bug, number).map(|found| (found.run, found.scenario)))
            .collect::<Vec<_>>()
    };
    let guided = search(true);
    assert_eq!(search(true), guided);
    assert_ne!(search(false), guided);
    assert!(guided.iter().all(|found| found.as_ref().is_some_and(|(_, scenario)| scenario.nodes == 3)));
}
