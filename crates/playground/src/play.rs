//! Runs a scenario for the playground: returns the verdict as JSON, followed by the HTML report.

use crate::locked;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::report::{Likelihood, Replay, about_scenario};
use seaworthy_record::record::{MessageFacts, Note, Record};
use seaworthy_record::text::diagnostics::FileError;
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::{Limits, Run, Unavailable, unknown_name};
use seaworthy_scenario::{Expect, Scenario, Seed};
use seaworthy_view::{About, page};
use serde_json::{Value, json};
use sim_core::{Observer, Stamp};
use std::io::Write;
use std::path::Path;
use std::sync::Mutex;

/// The maximum number of records in the report. More would take too much memory in a browser.
const DRAWN_MAX: usize = 300_000;

/// The maximum size of the report in bytes. If it would be larger, it shows fewer records.
const PAGE_MAX: usize = 100 << 20;

/// The records so far. They are global so that they survive a panic.
static RECORDS: Mutex<Vec<(Stamp, Record)>> = Mutex::new(Vec::new());

struct KeepRecords;

impl Observer<MessageFacts, Note> for KeepRecords {
    fn observe(&mut self, stamp: Stamp, record: &Record) {
        let mut kept = locked(&RECORDS);
        if kept.len() < DRAWN_MAX {
            kept.push((stamp, record.clone()));
        }
    }
}

/// A question:
/// `{"text": the scenario, "file": its file name, "seed": a seed, or empty for the scenario's own}`.
pub(crate) struct Question {
    text: String,
    file: String,
    seed: String,
}

impl Question {
    pub(crate) fn read(question: &str) -> Self {
        let question: Value = serde_json::from_str(question).unwrap_or_default();
        let word = |name: &str| question[name].as_str().unwrap_or_default().to_string();
        Self { text: word("text"), file: word("file"), seed: word("seed") }
    }

    /// Returns the scenario and the seed, or the errors in them as JSON.
    pub(crate) fn scenario(&self) -> Result<(Scenario, u64), Value> {
        let file = Path::new(&self.file);
        let scenario = Scenario::of_bytes(file, self.text.as_bytes(), unknown_name);
        let scenario = scenario.map_err(|error| problems(&error))?;
        match self.seed.trim() {
            "" => Ok((scenario.clone(), scenario.seed.0)),
            seed => {
                seed.parse().map(|Seed(seed)| (scenario, seed)).map_err(|why: String| json!({ "seed": why }))
            }
        }
    }
}

/// Runs the scenario of a question. The answer is one line of JSON, followed by the HTML report if there was
/// a run. Errors are in one of the fields `problems` (errors in the text, each with its position), `seed` and
/// `bug`.
pub(crate) fn play(question: &str) -> String {
    let input = Question::read(question);
    let (scenario, seed) = match input.scenario() {
        Ok(found) => found,
        Err(wrong) => return wrong.to_string(),
    };
    run_and_answer(&input, &scenario, seed)
        .unwrap_or_else(|unknown| json!({ "bug": unknown.to_string() }).to_string())
}

fn run_and_answer(input: &Question, scenario: &Scenario, seed: u64) -> Result<String, Unavailable> {
    let limits = Limits::of(scenario);
    let outcome = Run::unchecked(scenario).seed(seed).observer(KeepRecords).run()?;
    let kept = locked(&RECORDS);
    let likelihood = Likelihood::of_steps(scenario, &outcome, limits, &|| false)?;
    let replay = Replay {
        program: "seaworthy".to_string(),
        scenario: Some(input.file.clone().into()),
        ..Replay::default()
    };
    let about = likelihood.about(scenario, &outcome, replay.line(seed, &Fingerprint::of(&outcome)));
    Ok(answer(scenario, &about, outcome.records, &kept))
}

/// Returns the answer for a run that was ended by a panic in a node, up to that panic. Outside a browser the
/// run would continue and report the panic as a violation. If there was no panic, the run has run out of
/// memory, which is not a violation.
pub(crate) fn after_panic(question: &str, message: &str) -> String {
    let input = Question::read(question);
    let found = if message.is_empty() { None } else { input.scenario().ok() };
    let Some((scenario, seed)) = found else { return json!({ "panic": message }).to_string() };
    let kept = locked(&RECORDS);
    let Some((last, record)) = kept.last() else { return json!({ "panic": message }).to_string() };
    let node = record.process().filter(|process| process.0 < scenario.nodes);
    let expected = scenario.expect == Expect::Violation(Property::NoPanic);
    let message = message.split_whitespace().collect::<Vec<_>>().join(" ");
    let about = About {
        verdict: seaworthy_failure::report::verdict(
            if expected { "PASS" } else { "FAIL" },
            Some(Property::NoPanic),
        ),
        failed: !expected,
        seed: Seed(seed).to_string(),
        replay: format!("seaworthy run {} --seed {}", input.file, Seed(seed)),
        violations: vec![Violation::new(Property::NoPanic, *last, node, message)],
        ..about_scenario(&scenario)
    };
    answer(&scenario, &about, last.number, &kept)
}

/// Returns the errors that [`play`] would report before a run, or an empty text if the scenario can run.
pub(crate) fn wrong(question: &str) -> String {
    Question::read(question).scenario().map_or_else(|wrong| wrong.to_string(), |_| String::new())
}

/// Returns whether a run has a violation, even one that its scenario demands. False if the text is not a
/// scenario: see [`wrong`].
pub(crate) fn fails(question: &str, seed: u64) -> bool {
    let Ok((scenario, _)) = Question::read(question).scenario() else { return false };
    Run::unchecked(&scenario).seed(seed).run().is_ok_and(|outcome| outcome.violation().is_some())
}

/// A buffer that refuses to grow beyond [`PAGE_MAX`].
struct Page(Vec<u8>);

impl Write for Page {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        if self.0.len() + bytes.len() > PAGE_MAX {
            return Err(std::io::ErrorKind::FileTooLarge.into());
        }
        self.0.write(bytes)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

fn answer(scenario: &Scenario, about: &About, records: u64, kept: &[(Stamp, Record)]) -> String {
    let head = json!({
        "name": about.name,
        "verdict": about.verdict,
        "failed": about.failed,
        "has_violation": !about.violations.is_empty(),
        "seed": about.seed,
        "seed_in_text": scenario.seed.to_string(),
        "digest": about.digest,
        "replay": about.replay,
        "bug": scenario.mutation,
        "records": records,
        "drawn": kept.len(),
    });

    let mut text = Page(format!("{head}\n").into_bytes());
    match page(scenario.nodes, kept, about, &mut text) {
        Ok(()) => String::from_utf8(text.0).expect("a page is text"),
        Err(_) => {
            drop(text);
            answer(scenario, about, records, &kept[..kept.len() / 2])
        }
    }
}

fn problems(error: &FileError) -> Value {
    let problem = |problem: &seaworthy_record::text::diagnostics::Problem| {
        json!({
            "line": problem.line(),
            "column": problem.column(),
            "message": problem.message(),
            "advice": problem.advice(),
        })
    };
    json!({ "problems": error.problems().iter().map(problem).collect::<Vec<_>>() })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fails_with(expect: &Value, up: u16) -> bool {
        let steps = json!([{ "assert": { "up": up } }]);
        let end = json!({ "stop": "only the step counts" });
        let scenario = json!({ "name": "x", "nodes": 3, "expect": expect, "steps": steps, "end": end });
        let question = json!({ "text": scenario.to_string(), "file": "x.json" }).to_string();
        assert_eq!(wrong(&question), "");
        fails(&question, 1)
    }

    #[test]
    fn a_seed_fails_if_it_has_a_violation_whatever_the_scenario_expects() {
        for expect in [json!("pass"), json!({ "violation": "expectation" })] {
            assert!(fails_with(&expect, 2), "{expect}");
            assert!(!fails_with(&expect, 3), "{expect}");
        }
    }
}
