//! Recomputes some rows of `docs/contributing/scoreboard.md`.

#[path = "../../benches/scoreboard/search.rs"]
mod search;

use search::{Field, row};
use seaworthy::adapter::Mutation;
use seaworthy::fuzz::Strategy;
use std::fs;
use std::path::Path;

/// The number of campaigns for each row.
const CAMPAIGNS: u64 = 30;

/// Returns the rows of the table for clusters of this size.
fn table(nodes: u16) -> Vec<(Mutation, String)> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/contributing/scoreboard.md");
    let text = fs::read_to_string(path).expect("the file is readable");
    let begin = format!("## Clusters of {nodes}\n");
    let section = text.split(&begin).nth(1).expect("there is a table for this size");
    let section = section.split("\n## ").next().unwrap_or(section);
    let rows = section.lines().filter_map(|line| {
        let (name, rest) = line.strip_prefix("| ")?.split_once(" | ")?;
        Some((name.parse().ok()?, rest.to_string()))
    });
    rows.collect()
}

/// Returns some rows of bugs that are found quickly. The last column is the longest search.
fn quick_rows(rows: &[(Mutation, String)]) -> Vec<&(Mutation, String)> {
    let longest = |row: &str| row.split(" | ").nth(3).and_then(|runs| runs.parse::<u64>().ok());
    rows.iter().filter(|(_, row)| longest(row).is_some_and(|runs| runs <= 25)).take(6).collect()
}

#[test]
fn the_scoreboard_is_current() {
    let mut outdated = Vec::new();
    for nodes in [3, 5] {
        let rows = table(nodes);
        assert_eq!(rows.len(), Mutation::ALL.len(), "a row for each bug");
        let quick_rows = quick_rows(&rows);
        assert_eq!(quick_rows.len(), 6, "some bugs are found quickly");
        for (bug, written) in quick_rows {
            let field =
                Field { runs: 1_000, nodes: Some(nodes), strategy: Strategy::Portfolio, is_guided: false };
            let search = |number| {
                let found = field.search(*bug, number)?;
                assert_eq!(found.scenario.nodes, nodes);
                Some(found.run)
            };
            let found = row(&(0..CAMPAIGNS).map(search).collect::<Vec<_>>());
            if !written.starts_with(&format!("{found} |")) {
                outdated.push(format!("{bug:?} in clusters of {nodes}: found {found}, not {written}"));
            }
        }
    }
    assert!(outdated.is_empty(), "{outdated:#?}");
}

#[test]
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
    assert!(guided.iter().all(Option::is_some));
}
