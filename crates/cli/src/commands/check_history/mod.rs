//! `seaworthy check-history`: checks whether client histories are linearizable.

mod assumptions;
mod page;

use crate::args::{CheckHistory, Format, ModelName};
use crate::input::text_file::open_lines;
use crate::terminal::output::{Output, source_name};
use crate::{Exit, Failure};
use assumptions::Assumptions;
use seaworthy_checker::linear::{Checked, Explanation, Verdict, check};
use seaworthy_failure::words::counted;
use seaworthy_record::history::{Action, History, Model, Moment, Operation, OperationId, Outcome, Value};
use seaworthy_record::readers::history::{SIZE_MAX, parse, value_named};
use serde_json::{Value as Json, json};
use std::io::Read;
use std::path::Path;

pub(crate) fn check_history(args: &CheckHistory, output: &mut Output) -> Result<Exit, Failure> {
    if args.html.is_some() && args.files.len() > 1 {
        return Err(Failure::new(Exit::Usage, "--html draws one history: give one file"));
    }

    let model = match args.model {
        ModelName::Register => Model::register(),
        ModelName::Kv => Model::kv(),
    };

    // Read all files first, so that an error in the last one is reported at once.
    let mut histories = Vec::new();
    for path in &args.files {
        let mut history = read(path, &model, output)?;
        if args.null_is_absent {
            history.take_null_as_absent();
        }
        if args.null_is_unknown {
            history.take_null_as_unknown();
        }
        if args.initially_absent {
            history.take_keys_as_absent_at_first();
        }
        histories.push((source_name(path), history));
    }

    for (name, history) in &histories {
        let says_little =
            |operation: &&Operation| operation.outcome == Outcome::Failed && operation.action.is_cas();
        match history.operations().iter().filter(says_little).count() {
            0 => {}
            count => output.info(&format!(
                "{name}: {count} failed cas without `seen`: treated as if they had no effect"
            )),
        }
    }

    let mut violated = false;
    let mut undecided = false;
    let mut documents = Vec::new();
    for (name, history) in &histories {
        let model = match &args.initial {
            Some(initial) => model.clone().starting_with(value_named(history, initial)),
            None => model.clone(),
        };
        let checked = check(history, &model, args.budget);
        let assumptions = Assumptions::of(history, &model, &checked, args.budget);
        match &checked.verdict {
            Verdict::Linearizable => undecided |= idle(history, &checked).is_some(),
            Verdict::Violation(_) => violated = true,
            Verdict::Undecided { .. } => undecided = true,
        }

        if let Some(path) = &args.html
            && let Err(error) =
                std::fs::write(path, page::page(name, history, &model, &checked, &assumptions))
        {
            output.not_written(Failure::file(path, error));
        }
        if args.format == Format::Json {
            documents.push(document(name, history, &checked, &assumptions));
        } else if !output.quiet || !is_pass(history, &checked) || assumptions.any() {
            output.line(&text(name, history, &checked, &assumptions))?;
        }
    }

    if args.format == Format::Json {
        let document = json!({
            "schema_version": 1,
            "tool_version": env!("CARGO_PKG_VERSION"),
            "histories": documents,
        });
        output.json(&document)?;
    }

    Ok(match (violated, undecided) {
        (true, _) => Exit::Violation,
        (false, true) => Exit::Undecided,
        (false, false) => Exit::Clean,
    })
}

/// Returns why a linearizable history shows nothing, if that is so. It is undecided then.
fn idle(history: &History, checked: &Checked) -> Option<&'static str> {
    if checked.verdict == Verdict::Linearizable { history.nothing_to_check(&checked.assumed) } else { None }
}

fn is_pass(history: &History, checked: &Checked) -> bool {
    checked.verdict == Verdict::Linearizable && idle(history, checked).is_none()
}

fn read(path: &Path, model: &Model, output: &Output) -> Result<History, Failure> {
    let name = source_name(path);
    let mut bytes = Vec::new();
    // One more byte than allowed, to notice a file that is too large.
    let limit = u64::try_from(SIZE_MAX).unwrap_or(u64::MAX).saturating_add(1);
    let taken = open_lines(path).and_then(|lines| lines.take(limit).read_to_end(&mut bytes));
    taken.map_err(|error| Failure::new(Exit::BadInput, format!("{name}: {error}")).about(path))?;
    parse(&name, &bytes, model).map_err(|error| {
        let rendered = error.render(output.error_color, output.width);
        Failure::new(Exit::BadInput, format!("{name}\n{}", rendered.trim_end())).about(path)
    })
}

fn text(name: &str, history: &History, checked: &Checked, assumptions: &Assumptions<'_>) -> String {
    let size = counted(history.operations().len(), "operation");
    let verdict = match &checked.verdict {
        Verdict::Linearizable => match idle(history, checked) {
            Some(why) => format!("UNDECIDED {name}  nothing to check: {why}  {size}"),
            None => format!("PASS {name}  linearizable  {size} on {}", counted(checked.parts, "key")),
        },
        Verdict::Violation(explanation) => {
            // Jepsen's registers have no name.
            let key = explanation.key.as_ref().filter(|key| **key != Value::default());
            let key = key.map(|key| format!(" on key {key}")).unwrap_or_default();
            let mut text = format!(
                "FAIL {name}  not linearizable{key}  {} of {size}:\n{}",
                explanation.operations.len(),
                explanation.render(history)
            );
            if !explanation.is_first {
                text.push_str("\n  a larger --budget searches longer for the first call that fits nowhere");
            } else if !explanation.reduced {
                text.push_str("\n  fewer operations may be enough; a larger --budget searches longer");
            }
            text
        }
        Verdict::Undecided { .. } if checked.depends_on_null => {
            let reads = counted(checked.assumed.nulls, "read");
            format!("UNDECIDED {name}  linearizable only without its {reads} of null  {size}")
        }
        Verdict::Undecided { steps, keys } => {
            let keys = match keys.as_slice() {
                [] => String::new(),
                [key] if *key == Value::default() => String::new(),
                keys => format!(" on {}: {}", counted(keys.len(), "key"), list(keys)),
            };
            format!(
                "UNDECIDED {name}  no verdict in {steps} steps{keys}: neither a pass nor a violation  \
                 a larger --budget may find one  {size}"
            )
        }
    };

    [verdict].into_iter().chain(assumptions.notes()).collect::<Vec<_>>().join("\n  ")
}

/// Lists at most eight keys.
fn list(keys: &[Value]) -> String {
    let mut words: Vec<String> = keys.iter().take(8).map(ToString::to_string).collect();
    if keys.len() > 8 {
        words.push("…".to_string());
    }
    words.join(", ")
}

fn document(name: &str, history: &History, checked: &Checked, assumptions: &Assumptions<'_>) -> Json {
    let mut document = json!({
        "file": name,
        "operations": history.operations().len(),
        "parts": checked.parts,
        "searched": checked.searched,
        "steps": checked.steps,
    });
    assumptions.add_to(&mut document);

    match &checked.verdict {
        Verdict::Linearizable => {
            let why = idle(history, checked);
            document["verdict"] = if why.is_some() { "undecided" } else { "linearizable" }.into();
            document["nothing_to_check"] = why.into();
            if why.is_some() {
                document["undecided_keys"] = json!([]);
            }
        }
        Verdict::Violation(explanation) => {
            document["verdict"] = "violation".into();
            document["violation"] = violation(history, explanation);
        }
        Verdict::Undecided { keys, .. } => {
            document["verdict"] = "undecided".into();
            document["undecided_keys"] = keys.iter().map(|key| value(Some(key))).collect();
        }
    }
    document
}

fn violation(history: &History, explanation: &Explanation) -> Json {
    let operation = |id: &OperationId| operation(history, &history.operations()[id.0]);
    json!({
        "key": explanation.key.as_ref().map(|key| value(Some(key))),
        "why": explanation.why,
        "reduced": explanation.reduced,
        "operations": explanation.operations.iter().map(operation).collect::<Vec<_>>(),
        "fits_nowhere": operation(&explanation.fits_nowhere),
        "is_first": explanation.is_first,
    })
}

fn operation(history: &History, operation: &Operation) -> Json {
    let mut document = values(operation, value);
    document["process"] = operation.process.into();
    document["op"] = operation.action.name().into();
    document["call"] = moment(operation.call);
    document["return"] = operation.end.map(moment).into();
    document["outcome"] = Json::from(match operation.outcome {
        Outcome::Unknown => "unknown",
        Outcome::Read(_) => "read",
        Outcome::Done => "ok",
        Outcome::Mismatch(_) => "mismatch",
        Outcome::Failed => "failed",
    });

    if history.has_types() {
        document["edn"] = values(operation, |value| value.and_then(Value::edn).into());
    }
    document
}

/// Returns the key of an operation, what it asked and what it saw, each written by `value`.
fn values(operation: &Operation, value: fn(Option<&Value>) -> Json) -> Json {
    let asked = match &operation.action {
        Action::Get | Action::Delete => Json::Null,
        Action::Put(written) | Action::Append(written) => value(Some(written)),
        Action::Cas { expected, new } => json!([value(expected.as_ref()), value(Some(new))]),
        Action::DeleteIf { expected } => json!([value(expected.as_ref()), null]),
    };
    let answer = match &operation.outcome {
        Outcome::Read(seen) | Outcome::Mismatch(seen) => value(seen.as_ref()),
        Outcome::Unknown | Outcome::Done | Outcome::Failed => Json::Null,
    };
    json!({ "key": value(Some(&operation.key)), "asked": asked, "answer": answer })
}

fn moment(moment: Moment) -> Json {
    json!({ "event": moment.number, "time_ns": moment.at })
}

/// Returns a value as text, or null if it is absent. Values from a history file are always text.
fn value(value: Option<&Value>) -> Json {
    value.map(|value| String::from_utf8_lossy(value.bytes()).into_owned()).into()
}
