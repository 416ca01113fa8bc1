//! Measures the results of the examples again, and writes them between the markers of each `RESULTS.md`.

use super::{etcd, noraft, openraft, pysyncobj, raft_rs};
use crate::job::{Job, read, write};
use crate::program::{Program, array, number};
use anyhow::{Context, Result, ensure};
use serde_json::Value;

/// The line that ends a block. `<!-- figures: NAME -->` begins it.
const END: &str = "<!-- end of figures -->";

/// A share is rounded to a multiple of this percentage.
const PERCENT_STEP: usize = 5;

/// A node that has a block of figures.
struct Node {
    name: &'static str,
    program: for<'a> fn(&'a Job<'a>) -> Result<Program<'a>>,
    /// The number of seeds for each example scenario; 0 leaves the scenarios out.
    seeds: u64,
    runs: u64,
}

/// With release builds, all together take about eleven minutes of processor time.
const NODES: &[Node] = &[
    Node { name: "raft-rs", program: raft_rs::program, seeds: 5, runs: 20_000 },
    Node { name: "raft-rs-unguarded", program: raft_rs::unguarded, seeds: 0, runs: 10_000 },
    Node { name: "openraft", program: openraft::program, seeds: 5, runs: 10_000 },
    Node { name: "etcd", program: etcd::program, seeds: 1, runs: 2_000 },
    Node { name: "noraft", program: noraft::program, seeds: 5, runs: 100_000 },
    Node { name: "pysyncobj", program: pysyncobj::program, seeds: 1, runs: 5_000 },
];

pub(crate) fn run(job: &Job) -> Result<()> {
    for name in &job.options.only {
        ensure!(NODES.iter().any(|node| node.name == name), "--only {name}: this node has no figures");
    }
    for node in NODES.iter().filter(|node| job.options.selects(node.name)) {
        let page = page_of(node.name);
        let block = measure(job, node).with_context(|| format!("cannot measure {}", node.name))?;
        write(&page, with_block(&read(&page)?, node.name, &block)?)?;
        job.say(format!("wrote the figures of {} to {}", node.name, page));
    }
    Ok(())
}

fn marker(name: &str) -> String {
    format!("<!-- figures: {name} -->\n")
}

fn page_of(name: &str) -> String {
    format!("examples/{}/RESULTS.md", name.trim_end_matches("-unguarded"))
}

/// Returns the block of a node. Fails for a failure that the project file does not accept.
fn measure(job: &Job, node: &Node) -> Result<String> {
    let program = (node.program)(job)?;
    let seeds = node.seeds.min(job.options.seeds.unwrap_or(u64::MAX));
    let report = program.campaign(job.options.runs.unwrap_or(node.runs))?;
    let label = report["implementation"].as_str().context("the report names no node")?;
    let mut block = format!("Measured on `{label}` by `cargo xtask figures`:\n\n");
    if seeds > 0 {
        let [passed, known, skipped] = program.scenarios("scenarios", seeds, 1)?;
        block += &format!("- `run scenarios --seeds 0..{seeds}`: {}\n", scenarios(passed, known, skipped));
    }
    Ok(block + &campaign(&report)?)
}

/// Describes the results of the example scenarios. The share is rounded, so that it stays true when a
/// scenario is added.
fn scenarios(passed: usize, known: usize, skipped: usize) -> String {
    let total = (passed + known + skipped).max(1);
    let percent = (skipped * 100 + total * PERCENT_STEP / 2) / (total * PERCENT_STEP) * PERCENT_STEP;
    let others = match known {
        0 => "The others pass.".to_string(),
        1 => "One fails in a known way, and the others pass.".to_string(),
        _ => format!("{known} fail in a known way, and the others pass."),
    };
    format!("about {percent}% of the example scenarios are skipped. {others}")
}

/// Describes a campaign, with a row for each accepted signature.
fn campaign(report: &Value) -> Result<String> {
    let runs = number(report, "runs_done")?;
    let failed = number(report, "accepted_runs")?;
    let result = if failed == 0 {
        "no run fails".to_string()
    } else {
        format!("{} runs fail, all in a known way", grouped(failed))
    };
    let mut text = format!("- `fuzz --seed 1 --runs {runs}`: {result}.\n");

    let accepted = array(report, "accepted")?;
    if !accepted.is_empty() {
        text += "\n| runs | signature | finding |\n|---|---|---|\n";
    }
    for kind in accepted {
        let name =
            kind["signature"].as_str().or(kind["rule"].as_str()).context("an entry has no signature")?;
        let reason = kind["reason"].as_str().context("an entry has no reason")?;
        let name = cell(name);
        let name = if name.contains('`') { format!("`` {name} ``") } else { format!("`{name}`") };
        text += &format!("| {} | {name} | {} |\n", grouped(number(kind, "count")?), cell(reason));
    }

    Ok(text)
}

/// Returns a text as it can stand in a table.
fn cell(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ").replace('|', "\\|")
}

/// Returns a number with commas: 12,345.
fn grouped(number: u64) -> String {
    if number < 1_000 {
        number.to_string()
    } else {
        format!("{},{:03}", grouped(number / 1_000), number % 1_000)
    }
}

/// Replaces the block of a node in a page.
fn with_block(page: &str, name: &str, block: &str) -> Result<String> {
    let marker = marker(name);
    let (before, rest) = page.split_once(&marker).context("the block is gone")?;
    let end = rest.split_once(END).filter(|(old, _)| !old.contains("<!-- figures:"));
    let (_, after) = end.with_context(|| format!("the block of {name} does not end with {END}"))?;
    Ok(format!("{before}{marker}{block}\n{END}{after}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_the_named_block_is_replaced() {
        let page = format!("a\n<!-- figures: x-y -->\nother\n{END}\n<!-- figures: x -->\nold\n\n{END}\nz\n");
        assert_eq!(with_block(&page, "x", "new\n").unwrap(), page.replace("old", "new"));
        assert!(with_block(&page.replacen(END, "", 1), "x-y", "").is_err());
    }

    #[test]
    fn one_more_scenario_leaves_the_figures_true() {
        let text =
            "about 25% of the example scenarios are skipped. 2 fail in a known way, and the others pass.";
        assert_eq!(scenarios(258, 2, 79), text);
        assert_eq!(scenarios(259, 2, 79), text);
        assert_eq!(scenarios(258, 2, 80), text);
    }

    #[test]
    fn a_row_holds_any_signature() {
        let accepted = json!([
            { "signature": "no_panic: `a|b`\n  c", "reason": "one", "count": 1_002 },
            { "rule": "stale_read", "reason": "two", "count": 0 },
        ]);
        let text =
            campaign(&json!({ "runs_done": 5_000, "accepted_runs": 1_002, "accepted": accepted })).unwrap();
        assert!(
            text.ends_with("| 1,002 | `` no_panic: `a\\|b` c `` | one |\n| 0 | `stale_read` | two |\n"),
            "{text}"
        );
    }

    #[test]
    fn every_node_has_figures() {
        for Node { name, .. } in NODES {
            let page = read(page_of(name)).unwrap();
            let block = page.split_once(&marker(name)).unwrap().1.split_once(END).unwrap().0;
            assert!(block.starts_with("Measured on "), "run `cargo xtask figures --only {name}`");
        }
    }
}
