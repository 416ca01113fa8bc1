//! Long campaigns on the correct node, and their results.

use crate::builds;
use crate::job::{Job, read};
use crate::program::{Program, number, same};
use anyhow::{Context, Result, ensure};
use serde_json::Value;
use std::fs::File;
use std::io::{BufWriter, Write};

pub(crate) fn correct_node(job: &Job) -> Result<()> {
    let runs = job.options.runs.unwrap_or(job.size.pick([2_000, 100_000, 10_000_000]));
    let seed = job.size.pick([1, 1, 3]);
    let program = Program::new(job, builds::sized(job)?);
    let fuzz = |options: String| program.passes(&format!("--quiet fuzz --format json {options}"))?.json();

    // Another seed, because most scenarios are the same with and without the further faults.
    let calm = fuzz(format!("--seed {} --runs {}", seed + 1, runs.div_ceil(10)))?;
    let warnings = &calm["warnings"];
    ensure!(warnings.as_array().is_some_and(Vec::is_empty), "warnings within the fault model: {warnings}");

    let report = fuzz(format!("--seed {seed} --runs {runs} --beyond-model"))?;
    job.say(format!("{:#}", report["tally"]));
    let gaps = gaps(&report["tally"], runs)?;
    ensure!(gaps.is_empty(), "{}", gaps.join("; "));
    Ok(())
}

/// Returns what a campaign has not covered. It proves nothing about a fault that never happened or a property
/// that was never checked.
fn gaps(tally: &Value, runs: u64) -> Result<Vec<String>> {
    let mut gaps = Vec::new();
    let done = number(tally, "runs")?;
    if done != runs {
        gaps.push(format!("{done} runs were done, not {runs}"));
    }
    if number(tally, "committed")? * 10 < done * 9 {
        gaps.push("fewer than nine runs in ten committed something".into());
    }
    if number(tally, "excused")? * 100 > done {
        gaps.push("more than one run in a hundred skipped the liveness check".into());
    }

    for (key, count_min, problem) in
        [("judged", 28, "was never checked"), ("disk_faults", 11, "never happened")]
    {
        let counts = tally[key].as_object().with_context(|| format!("the tally has no `{key}`"))?;
        if counts.len() < count_min {
            gaps.push(format!("`{key}` has fewer than {count_min} counts"));
        }
        gaps.extend(
            counts.iter().filter(|(_, count)| **count == 0).map(|(name, _)| format!("{name} {problem}")),
        );
    }

    Ok(gaps)
}

/// Repeats one chunk of a results file up to 1.1 GB, which must not change the report.
pub(crate) fn large_results(job: &Job) -> Result<()> {
    let program = Program::new(job, builds::sized(job)?);
    program.passes("--quiet fuzz --seed 5 --runs 256 --results $TMP/small")?;
    let small = read(job.temporary("small"))?;
    let lines: Vec<&str> = small.split_inclusive('\n').collect();
    let chunk = lines.get(2).context("the results have no chunk")?;
    let bytes = job.size.pick([1_000_000, 1_100_000_000, 1_100_000_000]);
    let mut large = BufWriter::new(File::create(job.temporary("large"))?);
    for line in lines[..2].iter().chain(std::iter::repeat_n(chunk, bytes / chunk.len())) {
        large.write_all(line.as_bytes())?;
    }
    // A killed campaign leaves part of a line.
    large.write_all(&chunk.as_bytes()[..chunk.len() / 2])?;
    large.flush()?;

    let merged = |file: &str| program.passes(&format!("--quiet merge $TMP/{file} --format json"));
    let expected = merged("small")?.json()?;
    let mut found = merged("large")?.json()?;

    let warnings = std::mem::replace(&mut found["warnings"], expected["warnings"].clone());
    ensure!(warnings.to_string().contains("is cut off"), "no warning names the cut line: {warnings}");
    same(&format!("{expected:#}"), &format!("{found:#}"))?;
    job.say(format!("results of {bytes} bytes give the same report"));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn complete() -> Value {
        let counts = |count| (0..count).map(|index| (format!("n{index}"), 20)).collect::<Value>();
        json!({
            "runs": 1000, "committed": 900, "excused": 10, "judged": counts(28), "disk_faults": counts(11)
        })
    }

    #[test]
    fn campaigns_that_miss_a_fault_or_a_property_fail() {
        assert_eq!(gaps(&complete(), 1000).unwrap(), [""; 0]);
        for (pointer, value, why) in [
            ("/runs", json!(999), "999 runs were done"),
            ("/committed", json!(899), "fewer than nine runs in ten"),
            ("/excused", json!(11), "more than one run in a hundred"),
            ("/judged/n3", json!(0), "n3 was never checked"),
            ("/disk_faults/n4", json!(0), "n4 never happened"),
            ("/judged", json!({ "n0": 1 }), "`judged` has fewer than 28"),
        ] {
            let mut tally = complete();
            *tally.pointer_mut(pointer).unwrap() = value;
            let gaps = gaps(&tally, 1000).unwrap();
            assert!(gaps.iter().any(|gap| gap.contains(why)), "{why}: {gaps:?}");
        }
        assert!(gaps(&json!({}), 1000).is_err());
    }
}
