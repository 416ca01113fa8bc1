//! Runs tasks side by side, goes on after a failure, and prints the summary.

use crate::builds;
use crate::job::{Job, NOTE, root};
use crate::options::{Options, Size};
use crate::passes::{Pass, Passes};
use crate::plan::{Plan, Priority, Task};
use crate::tools::{Missing, debian};
use anyhow::{Result, anyhow};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::time::Instant;

/// Each task uses several processors, but not all the time: it links, or waits for a build that another task
/// has started.
const WORKERS: usize = 3;

struct Outcome {
    name: &'static str,
    seconds: u64,
    result: Result<()>,
    /// The parts of the task that this machine cannot run.
    skipped: Vec<String>,
    /// What the task has measured.
    notes: Vec<String>,
    /// Whether this is the outcome of an earlier command.
    is_earlier: bool,
}

/// Runs the tasks, and returns whether they passed.
pub(crate) fn run(plan: &Plan, options: &Options) -> Result<bool> {
    let start = Instant::now();
    let passes = passes(plan, options)?;
    let (alone, together): (Vec<&Task>, Vec<&Task>) =
        plan.tasks.iter().partition(|task| task.priority == Priority::Alone);
    let queue = Mutex::new(together.into_iter());
    let next = || queue.lock().expect("no task runs under this lock").next();
    let run = |task| match &passes {
        Some(passes) => run_or_recall(task, plan, options, passes),
        None => run_one(task, plan, options),
    };

    let mut outcomes: Vec<Outcome> = std::thread::scope(|scope| {
        let work = || std::iter::from_fn(next).map(run).collect::<Vec<_>>();
        let workers: Vec<_> = (0..WORKERS).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("panics are caught")).collect()
    });
    outcomes.extend(alone.into_iter().map(run));
    outcomes.sort_by_key(|outcome| plan.tasks.iter().position(|task| task.name == outcome.name));

    let (text, has_passed) = summary(&outcomes, options.allow_missing);
    print!("\n== summary, after {} s\n{text}", start.elapsed().as_secs());
    Ok(has_passed)
}

/// Opens the record of passes, if these tasks are long, run whole, and check the programs of this tree.
fn passes(plan: &Plan, options: &Options) -> Result<Option<Passes>> {
    let is_partial = !options.only.is_empty() || options.seeds.is_some();
    if plan.size == Size::Gate || is_partial || options.built.is_some() || !root().join(".git").exists() {
        return Ok(None);
    }

    let Options { runs, online, output, .. } = options;
    let options = format!("{:?}, runs {runs:?}, online {online}, output {output:?}", plan.size);
    Passes::open(builds::side_target("passes.ndjson"), root(), options).map(Some)
}

/// Returns the earlier pass of a task if the plan resumes. Otherwise runs the task, and records its end.
fn run_or_recall(task: &Task, plan: &Plan, options: &Options, passes: &Passes) -> Outcome {
    if plan.resumes
        && let Some(Pass { seconds, skipped, notes }) = passes.find(task.name)
    {
        return Outcome { name: task.name, seconds, result: Ok(()), skipped, notes, is_earlier: true };
    }

    let outcome = run_one(task, plan, options);
    let pass =
        Pass { seconds: outcome.seconds, skipped: outcome.skipped.clone(), notes: outcome.notes.clone() };
    if let Err(error) = passes.record(task.name, outcome.result.is_ok().then_some(&pass)) {
        println!("warning: the end of {} is not recorded: {error:#}", task.name);
    }
    outcome
}

fn run_one(task: &Task, plan: &Plan, options: &Options) -> Outcome {
    let start = Instant::now();
    let is_live = plan.tasks.len() == 1;
    if !is_live {
        println!("-- {} starts", task.name);
    }

    let (result, log) =
        match Job::new(options, plan.size, task.priority == Priority::Low && !is_live, is_live) {
            Ok(job) => {
                if task.has_native_runs && plan.tasks.len() > 1 {
                    debian::install_all(&job);
                }
                let result = catch_unwind(AssertUnwindSafe(|| (task.run)(&job)));
                (result.unwrap_or_else(|_| Err(anyhow!("the task panicked"))), job.into_log())
            }
            Err(error) => (Err(error), Vec::new()),
        };
    let seconds = start.elapsed().as_secs();

    let error = result.as_ref().err().map(|error| format!("error: {error:#}\n")).unwrap_or_default();
    if is_live {
        print!("{error}");
    } else {
        print!("\n== {} ({seconds} s)\n{}\n{error}", task.name, log.join("\n"));
    }
    let notes = log.iter().filter_map(|line| line.strip_prefix(NOTE)).map(String::from).collect();
    Outcome { name: task.name, seconds, result, skipped: skipped(&log), notes, is_earlier: false }
}

/// Returns the reasons that follow `SKIPPED: ` in the output of a task or its tests.
fn skipped(log: &[String]) -> Vec<String> {
    log.iter().filter_map(|line| Some(line.split_once("SKIPPED: ")?.1.to_string())).collect()
}

/// Returns a line for each task and each skipped part, and whether the command passes.
fn summary(outcomes: &[Outcome], allow_missing: bool) -> (String, bool) {
    let mut text = String::new();
    let mut passed = 0;
    let mut failed = 0;
    let mut missing = 0;
    let mut parts = 0;

    for Outcome { name, seconds, result, skipped, notes, is_earlier } in outcomes {
        let (word, count) = match result {
            Ok(()) => ("ok", &mut passed),
            Err(error) if error.is::<Missing>() => ("SKIPPED", &mut missing),
            Err(_) => ("FAILED", &mut failed),
        };
        *count += 1;

        let why = match result {
            Err(error) => error.to_string(),
            Ok(()) if *is_earlier => "passed earlier on this tree".to_string(),
            Ok(()) => String::new(),
        };
        let line = format!("{word:<8}{name:<15}{seconds:>5} s  {}", why.lines().next().unwrap_or_default());
        text += &format!("{}\n", line.trim_end());
        for note in notes {
            text += &format!("          {note}\n");
        }
        for reason in skipped {
            text += &format!("SKIPPED   a part: {reason}\n");
            parts += 1;
        }
    }

    if missing > 0 && !allow_missing {
        text += "A missing tool fails this command. Install it, or add --install or --allow-missing.\n";
    }
    text += &format!("tasks: {passed} passed, {failed} failed, {} skipped\n", missing + parts);
    (text, failed == 0 && (missing == 0 || allow_missing))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outcome(result: Result<()>) -> Outcome {
        Outcome {
            name: "pages",
            seconds: 3,
            result,
            skipped: Vec::new(),
            notes: Vec::new(),
            is_earlier: false,
        }
    }

    #[test]
    fn one_failure_fails_the_command() {
        let (text, has_passed) = summary(&[outcome(Err(anyhow!("why\nmore"))), outcome(Ok(()))], true);
        assert!(!has_passed);
        assert!(text.starts_with("FAILED  pages              3 s  why\nok "), "{text}");
    }

    #[test]
    fn a_missing_tool_passes_only_if_that_is_allowed() {
        let outcomes = [outcome(Err(Missing("chromium".into()).into()))];
        assert!(!summary(&outcomes, false).1);
        let (text, has_passed) = summary(&outcomes, true);
        assert!(has_passed && text.starts_with("SKIPPED pages") && text.ends_with("1 skipped\n"), "{text}");
    }

    #[test]
    fn skipped_tests_are_listed() {
        let log = ["test a ... ok", "test b ... SKIPPED: b: no terminal"].map(String::from);
        let (text, has_passed) = summary(&[Outcome { skipped: skipped(&log), ..outcome(Ok(())) }], false);
        assert!(has_passed && text.contains("SKIPPED   a part: b: no terminal\n"), "{text}");
    }
}
