//! Replays capsules as a regression suite: fixed bugs must stay fixed, and injected bugs must still fail.

use crate::args::{Format, NearbyOptions, NodeArgs};
use crate::context::Context;
use crate::input::files;
use crate::nodes::Nodes;
use crate::reports::capsules::{about, exit_of, word};
use crate::reports::junit::{self, FailureText, Package};
use crate::reports::nearby;
use crate::reports::overview::{self, WarningOverview};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use quick_junit::TestCase;
use seaworthy_failure::capsule::{Answer, Capsule, Regression, Replayed};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::{self, Replay, Sentences};
use seaworthy_failure::search::Watch;
use seaworthy_failure::words::{counted, shown};
use seaworthy_runner::{Caveats, Verdict};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The capsules of a regression suite, and how to report on them.
pub(crate) struct Suite<'a> {
    pub(crate) files: &'a [PathBuf],
    pub(crate) junit: Option<&'a Path>,
    pub(crate) format: Format,
    pub(crate) node: &'a NodeArgs,
    pub(crate) nearby: &'a NearbyOptions,
}

impl Suite<'_> {
    pub(crate) fn run(&self, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
        junit::reporting(self.junit, Package::Regress, context, output, |junit, output| {
            check_all(self, junit, context, output)
        })
    }
}

fn check_all(
    args: &Suite<'_>,
    junit: &mut junit::Report,
    context: &Context,
    output: &mut Output,
) -> Result<Exit, Failure> {
    if args.node.use_files.is_some() {
        let message = "a regression suite tests today's build: for --use-files, give `replay` one capsule";
        return Err(Failure::new(Exit::Usage, message));
    }

    let paths = files::find_capsules(args.files)?;
    let nodes = Nodes::for_any_file(args.node, context, output)?;
    let mut of_other_versions = 0usize;
    let mut exits = Vec::new();
    let mut verdicts = Vec::new();
    let mut rows = Vec::new();
    let mut written = BTreeSet::new();
    let mut overview = WarningOverview::default();

    for path in &paths {
        let watch = Watch::start();
        let mut caveats = Caveats::default();
        let mut verdict = Verdict::Failed;
        let mut offers = Vec::new();
        // An invalid capsule does not stop the others.
        let (exit, what, row, test) = match check(path, &nodes, args, &mut written, context, output) {
            Ok(checked) => {
                of_other_versions += usize::from(checked.is_of_other_version);
                offers = checked.offers;
                caveats = checked.caveats;
                verdict = checked.verdict;
                let what = overview::row(format!("{}  {}", shown(path), checked.result), &caveats);
                (checked.exit, what, checked.row, checked.test)
            }
            Err(failure) => {
                let row = json!({ "capsule": { "file": path.to_string_lossy() }, "error": failure.message });
                let test = junit::error("capsule", &failure.message);
                (failure.exit, failure.message, row, test)
            }
        };

        let suite = junit.add(
            &path.file_stem().unwrap_or_default().to_string_lossy(),
            Some(path),
            vec![test],
            watch.elapsed(),
        );
        junit::annotate(suite, &Sentences::of_runs(&caveats.lines(None, 1)));
        overview.add(&shown(path), &caveats);
        exits.push(exit);
        verdicts.push(verdict);
        rows.push(row);

        let verdict = if exit == Exit::Clean { "ok  " } else { verdict.word() };
        if args.format == Format::Text && (exit != Exit::Clean || caveats.is_urgent() || !output.quiet) {
            output.line(&format!("{verdict} {what}"))?;
            output.offer(&offers)?;
        }
    }

    let failed = exits.iter().filter(|exit| **exit != Exit::Clean).count();
    let count = |verdict| verdicts.iter().filter(|it| **it == verdict).count();
    let undecided = count(Verdict::Undecided);
    let without_verdict = count(Verdict::Withheld);
    let broken = exits.iter().filter(|exit| **exit == Exit::BadInput).count() - without_verdict;
    if args.format == Format::Json {
        let document = json!({
            "schema_version": 1,
            "failed": failed,
            "broken": broken,
            "undecided": undecided,
            "without_verdict": without_verdict,
            "capsules": rows,
        });
        context.print_json(document, output)?;
    } else {
        let all = counted(paths.len(), "capsule");
        let result = if undecided + without_verdict == 0 { "failed" } else { "did not pass" };
        let mut lines =
            vec![if failed == 0 { format!("{all} passed") } else { format!("{failed} of {all} {result}") }];
        lines.extend((broken > 0).then(|| format!("  {broken} could not be read or run")));
        if of_other_versions > 0 {
            lines.push(format!(
                "  {of_other_versions} recorded by another version, and so replayed by nearest match"
            ));
        }
        lines.extend(context.loss_warning().map(|warning| format!("  {warning}")));
        lines.extend(overview.lines("capsule", false).iter().map(|line| format!("  {line}")));

        if failed > 0 || !output.quiet || !overview.lines("capsule", true).is_empty() {
            output.line(&lines.join("\n"))?;
        }
    }

    Ok(Exit::worst(&exits))
}

/// The result of one capsule in a regression suite.
struct CapsuleResult {
    exit: Exit,
    verdict: Verdict,
    result: String,
    row: Value,
    test: TestCase,
    is_of_other_version: bool,
    /// What the pass of a fixed bug does not show.
    caveats: Caveats,
    /// The lines that explain and debug its failure.
    offers: Vec<String>,
}

fn check(
    path: &Path,
    nodes: &Nodes<'_>,
    args: &Suite<'_>,
    written: &mut BTreeSet<PathBuf>,
    context: &Context,
    output: &mut Output,
) -> Result<CapsuleResult, Failure> {
    let capsule = files::read_capsule(path, nodes)?;
    let search = || nearby::search(&capsule, args.nearby, written, context, output);
    let regression = capsule.regress_with(&Recordings::default(), search);
    let Regression { standing, reason: result, replayed, search } =
        regression.map_err(|error| Failure::file(path, error))?;
    let exit = exit_of(standing);
    let verdict = standing.verdict();

    let node = nodes.arguments(capsule.scenario.implementation.as_deref());
    let newest = search.as_ref().and_then(|search| search.capsule.as_deref()).unwrap_or(path);
    let replay = Replay { node, ..context.replay_of(newest) };
    let mut row = json!({
        "capsule": about(Some(path), &capsule),
        "answer": word(&replayed.answer, standing),
        "verdict": verdict.word(),
        "as_it_should": exit == Exit::Clean,
    });
    nearby::add_json(&mut row, &capsule, &replayed.outcome, search.as_ref());
    let mut caveats = Caveats::default();
    if replayed.answer == Answer::Fixed && exit == Exit::Clean {
        caveats.add(&replayed.outcome);
        report::add_caveats(&mut row, None, &replayed.outcome);
    }

    let name = capsule.violation.label();
    let test = if exit == Exit::Clean {
        junit::passed(name, &result)
    } else if !verdict.is_failure() {
        junit::error(name, &format!("{result}\nreplay: {}", replay.command("replay", None)))
    } else {
        let text = failure_text(&capsule, &replayed, &result).with("replay", replay.command("replay", None));
        junit::failed(name, &[text.with("capsule", shown(path))])
    };

    let offers = if exit != Exit::Clean && args.format == Format::Text {
        nearby::inspection_lines(&capsule, &replayed, search.as_ref(), &replay, &args.nearby.capsules, output)
            .unwrap_or_else(nearby::without_lines)
    } else {
        Vec::new()
    };
    let is_of_other_version = capsule.version_note().is_some();
    Ok(CapsuleResult { exit, verdict, result, row, test, is_of_other_version, caveats, offers })
}

/// Describes an unexpected result for the JUnit report.
fn failure_text(capsule: &Capsule, replayed: &Replayed, result: &str) -> FailureText {
    let recorded = &capsule.violation;
    match &replayed.answer {
        Answer::Reproduced | Answer::StillFails => {
            let found = replayed.outcome.violations.iter().find(|found| found.property == recorded.property);
            FailureText::of(found.unwrap_or(recorded)).with("result", result)
        }
        Answer::FailsOtherwise { violation } => FailureText::of(violation).with("result", result),
        Answer::Fixed => FailureText::new("The injected bug is no longer found".to_string())
            .with("recorded", recorded.details()),
        Answer::Differs { .. }
        | Answer::StoryDiffers { .. }
        | Answer::OtherViolation
        | Answer::Edited { .. }
        | Answer::NotPossible { .. } => {
            FailureText::new(result.to_string()).with("recorded", recorded.details())
        }
    }
}
