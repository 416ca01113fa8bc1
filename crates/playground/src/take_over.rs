//! Lets the user take over a run: keeps its steps up to a moment, adds the step of a click, and lets the
//! cluster go on.
//!
//! The result is an ordinary scenario, so it can be edited, shared, and run on the command line.

use crate::play::Question;
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{MessageFacts, Note, Record};
use seaworthy_runner::Run;
use seaworthy_scenario::{End, Expect, Scenario, Seed, Step};
use serde_json::{Value, json};
use sim_core::{Observer, RecordKind, Span, Stamp, VirtualTime};

/// How long the cluster goes on: this many of its longest election timeouts, and at least this time.
const TIMEOUTS: u64 = 4;
const FREE_MIN: Span = Span::from_secs(5);

/// The steps that hold something back, each with the step that releases it. No later step would.
const HOLDS: [(&[&str], &str); 4] = [
    (&["hold", "hold_pending"], "release"),
    (&["hold_timers"], "release_timers"),
    (&["hold_writes"], "release_writes"),
    (&["hold_applies"], "release_applies"),
];

/// What the nodes and the network do up to a record, without the marks of steps.
struct Actions {
    last: u64,
    most: usize,
    all: Vec<(VirtualTime, Record)>,
}

impl Observer<MessageFacts, Note> for Actions {
    fn observe(&mut self, stamp: Stamp, record: &Record) {
        let is_action = !matches!(record.kind(), RecordKind::Marked | RecordKind::Declared);
        if is_action && stamp.number <= self.last && self.all.len() < self.most {
            self.all.push((stamp.at, record.clone()));
        }
    }
}

/// Answers a question of [`crate::play::play`] that also has a `step`, and a moment as `record` and `nanos`.
/// Returns the new `text`, the `record` at which the step is done, and a `remark` unless that is the moment;
/// or `null`.
pub(crate) fn take_over(question: &str) -> String {
    let asked: Value = serde_json::from_str(question).unwrap_or_default();
    let answer = || {
        let (scenario, seed) = Question::read(question).scenario().ok()?;
        let step = serde_json::from_value(asked["step"].clone()).ok()?;
        let scenario = Scenario { seed: Seed(seed), ..scenario };
        with_step(
            &scenario,
            asked["record"].as_u64()?,
            VirtualTime::from_nanos(asked["nanos"].as_u64()?),
            step,
        )
    };
    answer().unwrap_or_default().to_string()
}

fn step(value: Value) -> Step {
    serde_json::from_value(value).expect("the step is valid")
}

fn sleep(nanos: u64) -> Step {
    step(json!({ "sleep": Span::from_nanos(nanos) }))
}

fn with_step(scenario: &Scenario, record: u64, at: VirtualTime, click: Step) -> Option<Value> {
    let with = |steps: &[Step]| Scenario {
        steps: steps.to_vec(),
        end: End::Stop("the user has taken over".to_string()),
        expect: Expect::Pass,
        ..scenario.clone()
    };
    let run = |steps: &[Step]| Run::unchecked(&with(steps)).run().ok();

    // The last record of a run is its end.
    let is_done = |outcome: Outcome| outcome.records <= record + 1 && outcome.at <= at;
    let lengths: Vec<usize> = (1..=scenario.steps.len()).collect();
    let done = lengths.partition_point(|length| run(&scenario.steps[..*length]).is_some_and(is_done));
    let mut steps = scenario.steps[..done].to_vec();
    let left = at.nanos().saturating_sub(run(&steps)?.at.nanos());
    steps.extend((left > 0).then(|| sleep(left)));

    let mut before = Actions { last: record, most: usize::MAX, all: Vec::new() };
    Run::unchecked(scenario).observer(&mut before).run().ok()?;
    let mut after = Actions { last: u64::MAX, most: before.all.len(), all: Vec::new() };
    Run::unchecked(&with(&steps)).observer(&mut after).run().ok()?;
    let is_exact = before.all == after.all;
    let is_late = !is_exact && done < scenario.steps.len();
    if is_late {
        // The moment is within a step that does more than wait.
        steps = scenario.steps[..=done].to_vec();
    }

    steps.push(Step::Note(caption(&click)));
    steps.push(click);
    // This checks the step, which may name any node.
    Scenario::parse("scenario", &with(&steps).to_text()).ok()?;
    let outcome = run(&steps)?;
    if outcome.violation().is_some() {
        return Some(json!({ "remark": "The run has failed by this moment. Step back, and click again." }));
    }

    let record = outcome.records.saturating_sub(1);
    steps.extend(releases(&steps));
    let timeouts = (0..scenario.nodes).map(|node| scenario.options_of(node).election_timeout.1.nanos());
    steps.push(sleep(timeouts.max()?.saturating_mul(TIMEOUTS).max(FREE_MIN.nanos())));

    let remark = match (is_exact, is_late) {
        (true, _) => "",
        (false, true) => "Your click takes effect after the current step ends.",
        (false, false) => "The liveness check is left out, so the run differs before your click.",
    };
    Some(json!({ "text": with(&steps).to_text(), "record": record, "remark": remark }))
}

/// Returns the caption of a click.
fn caption(click: &Step) -> String {
    let verb = click.verb();
    let argument = &json!(click)[verb];
    let action = match verb {
        "crash" | "restart" | "resume" => format!("{verb} node {argument}"),
        "cut" | "join" => {
            format!("{verb} the link between nodes {} and {}", argument["between"], argument["and"])
        }
        "propose" => format!("propose the command {} to node {}", argument["command"], argument["to"]),
        "heal" => "heal the network".to_string(),
        _ => format!("add a step `{verb}`"),
    };
    format!("You {action}. Press Play to see what follows.")
}

/// Returns the steps that release what is still held after these.
fn releases(steps: &[Step]) -> Vec<Step> {
    let release = |(holds, verb): &(&[&str], &str)| {
        let release = step(json!({ *verb: "all" }));
        let since = steps.iter().rposition(|step| *step == release).unwrap_or(0);
        // Steps may be nested.
        let text = json!(steps[since..]).to_string();
        holds.iter().any(|hold| text.contains(&format!("\"{hold}\":"))).then_some(release)
    };
    HOLDS.iter().filter_map(release).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_caption_of_each_click_is_a_sentence() {
        for (click, action) in [
            (json!({ "crash": 1 }), "crash node 1"),
            (json!({ "restart": 0 }), "restart node 0"),
            (json!({ "resume": 2 }), "resume node 2"),
            (json!({ "cut": { "between": 0, "and": 2 } }), "cut the link between nodes 0 and 2"),
            (json!({ "join": { "between": 0, "and": 2 } }), "join the link between nodes 0 and 2"),
            (json!({ "propose": { "to": 1, "command": "c7" } }), "propose the command \"c7\" to node 1"),
            (json!("heal"), "heal the network"),
        ] {
            assert_eq!(caption(&step(click)), format!("You {action}. Press Play to see what follows."));
        }
    }
}
