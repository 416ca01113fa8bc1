//! Describes the further seeds that were tried after a replay line has lost its run.

use crate::context::Context;
use crate::failures::seeds::FurtherSeedsResult;
use crate::terminal::output::{Output, print_result};
use seaworthy_failure::fingerprint::FURTHER_SEEDS;
use seaworthy_failure::replay::Subject;
use seaworthy_failure::report::{self, Tool};
use seaworthy_failure::words::shown;
use seaworthy_scenario::Seed;
use serde_json::{Value, json};

pub(crate) fn print(
    further: &FurtherSeedsResult,
    subject: &Subject,
    context: &Context,
    output: &mut Output,
) -> std::io::Result<()> {
    let Some(outcome) = &further.first else {
        return output.line(&format!("the scenario also passes with {FURTHER_SEEDS} further seeds"));
    };

    let mut lines = report::verdict_lines(&subject.scenario.clone().derived(), outcome);
    let result = if outcome.verdict.is_failure() { "still fails" } else { "does not pass" };
    let article = if subject.scenario.origin.is_drawn() { "a" } else { "this" };
    lines.push(format!("  the scenario {result}, with {article} further seed"));
    lines.extend(further.capsule.as_deref().map(|path| format!("capsule: {}", shown(path))));
    print_result(&lines.join("\n"), true, output)?;

    let Some(path) = &further.capsule else { return Ok(()) };
    let replay = context.replay_of(path);
    output.offer(&replay.inspection_lines(Tool::all_for(outcome), None))?;
    if outcome.lacks_verdict() { Ok(()) } else { output.next(&replay.command("shrink", None)) }
}

pub(crate) fn json(further: &FurtherSeedsResult) -> Value {
    json!({
        "runs": further.runs,
        "failed_seed": further.first.as_ref().map(|outcome| Seed(outcome.seed)),
        "capsule": further.capsule.as_ref().map(|path| path.to_string_lossy()),
    })
}
