//! Measures the tables and the chart of docs/campaigns.md and examples/SCORECARD.md again.

use crate::builds;
use crate::job::{Job, read, write};
use crate::program::Program;
use anyhow::{Result, ensure};

const PAGES: [&str; 2] = ["docs/campaigns.md", "examples/SCORECARD.md"];

pub(crate) fn run(job: &Job) -> Result<()> {
    // Exit code 1 is a result: the table shows the failure.
    let score =
        |program: &Program, options: &str| program.run(&format!("score {options}")).map(|ran| ran.stdout);
    for node in ["raft-rs", "openraft"] {
        let example = Program::new(job, &builds::example(job, &format!("seaworthy-{node}"))?);
        write(format!("docs/scorecard/{node}.json"), score(&example, "--format json")?)?;
    }
    let program = Program::new(job, &builds::seaworthy(job)?);
    write(job.temporary("own.json"), score(&program, "--format json")?)?;
    let situations = ["leader_crash", "flapping_link"]
        .map(|name| format!("crates/score/src/situations/{name}.json"))
        .join(" ");
    let cards = "--load $TMP/own.json --load docs/scorecard/raft-rs.json --load docs/scorecard/openraft.json";
    let tables = [
        score(&program, &format!("{situations} --with pre_vote=false"))?,
        score(&program, &format!("--no-run {cards} --svg docs/scorecard/chart.svg"))?,
    ];
    for (page, table) in PAGES.into_iter().zip(tables) {
        write(page, with_tables(&read(page)?, &[table])?)?;
    }
    Ok(())
}

/// Replaces the contents of the page's `text` blocks, in order.
fn with_tables(page: &str, tables: &[String]) -> Result<String> {
    let mut parts: Vec<String> = page.split("```text\n").map(String::from).collect();
    ensure!(parts.len() == tables.len() + 1, "expected {} text blocks", tables.len());
    for (part, table) in parts[1..].iter_mut().zip(tables) {
        part.replace_range(..part.find("```").unwrap_or(part.len()), table);
    }
    Ok(parts.join("```text\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_text_blocks_are_replaced() {
        let page = "```sh\na\n```\n```text\nold\n```\nend\n";
        assert_eq!(with_tables(page, &["new\n".into()]).unwrap(), page.replace("old", "new"));
        assert!(with_tables(page, &[]).is_err());
    }
}
