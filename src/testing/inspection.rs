//! `explain` and `debug` within a test program, which alone has the code that its failures need.
//!
//! A variable names a file, which the test opens in place of its first run, or asks for its first failure.
//! The tool prints past the harness and then ends the program: the test cannot go on without its run, and
//! proptest would open the tool again for each further case.
//!
//! The file runs with the code of the test's first run, unless the printed command names a later run. After a
//! failed `assert!`, the run ends at the assertion.

use super::case::TestCase;
use super::command::{TestCommand, is_only_test};
use super::explanation::ExplainedRun;
use super::{environment, files, replay, used_seeds};
use core::error::Error;
use seaworthy_debug::session::{self, Console, Ending};
use seaworthy_debug::{Debugger, Renderer};
use seaworthy_failure::capsule::Capsule;
use seaworthy_failure::point_of_no_return::point_of_no_return_by_hand;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::{self, Conditions, Tool, page};
use seaworthy_failure::stored::{Fitted, Stored};
use seaworthy_failure::words::{counted, shown};
use seaworthy_outcome::Outcome;
use seaworthy_record::text::escaped;
use seaworthy_runner::Limits;
use seaworthy_scenario::{End, Scenario, Seed};
use seaworthy_view::{ExplainOptions, Kept};
use std::io::{self, Write};
use std::path::Path;
use std::sync::Mutex;

/// The exit code of a test program that has failed.
const FAILED: i32 = 101;

/// The width of the debugger without a terminal, and its least width.
const WIDTH_DEFAULT: usize = 120;
const WIDTH_MIN: usize = 40;

/// The most commands of a state machine in an explanation.
const COMMANDS_MAX: usize = 100;

/// Keeps other tests from opening a tool at the same time.
static TERMINAL: Mutex<()> = Mutex::new(());

type ToolResult = Result<(), Box<dyn Error>>;

/// Opens the file that a variable names, if any, with the code of a test. That ends the program.
pub(crate) fn open_file(test: &Scenario, case: &TestCase) {
    if let Some((tool, Some(path))) = environment::tool()
        && !replay::is_named_run_later()
    {
        end_with(|| InspectedRun::of_file(&path, test, case)?.open(tool, &Recordings::default()));
    }
}

/// Opens a failed run, if a variable asks for the first failure. That ends the program.
pub(super) fn open_failure(scenario: &Scenario, case: &TestCase, limits: Limits, recordings: &Recordings) {
    if let Some((tool, None)) = environment::tool() {
        end_with(|| InspectedRun::new(scenario.clone(), case, limits).open(tool, recordings));
    }
}

/// Does the same for a run that only the test has found wrong, so that its scenario alone would pass.
pub(super) fn open_failed_assertion(
    scenario: &Scenario,
    case: &TestCase,
    limits: Limits,
    outcome: &Outcome,
    kept: &Kept,
) {
    let Some((tool, None)) = environment::tool() else { return };
    let mut run = InspectedRun::new(scenario.clone(), case, limits);
    if tool == Tool::Explain {
        end_with(|| run.explain(outcome, kept, &[]));
    }

    // A test that fails in the middle of its run never gets to the final checks.
    if outcome.violation().is_some_and(|violation| violation.node.is_none()) {
        run.scenario.end = End::Stop("the test has failed here".to_string());
    }
    end_with(|| {
        print_lines(&outcome.violation().map(report::finding).unwrap_or_default())?;
        print("Only the test checks this, so the debugger marks no violation. Begin with `goto end`.\n")?;
        run.debug()
    })
}

/// Runs a tool, and ends the program.
fn end_with(tool: impl FnOnce() -> ToolResult) -> ! {
    let _terminal = TERMINAL.lock();
    // The harness may have begun a line.
    drop(print("\n"));

    match tool() {
        Ok(()) if is_only_test() => std::process::exit(0),
        // A variable that is left set must not make a whole suite pass.
        Ok(()) => environment::print("the tests end here, so they have not passed"),
        Err(error) => format!("error: {error}").lines().for_each(environment::print),
    }
    std::process::exit(FAILED)
}

/// The run that a tool shows.
struct InspectedRun<'a> {
    scenario: Scenario,
    case: &'a TestCase,
    limits: Limits,
    file: Option<&'a Path>,
    /// Its capsule. If that has a minimal reproduction, this is its run.
    capsule: Option<Box<Capsule>>,
}

impl<'a> InspectedRun<'a> {
    const fn new(scenario: Scenario, case: &'a TestCase, limits: Limits) -> Self {
        Self { scenario, case, limits, file: None, capsule: None }
    }

    fn of_file(path: &'a Path, test: &Scenario, case: &'a TestCase) -> Result<Self, Box<dyn Error>> {
        if !path.exists() {
            let advice = "if the test has failed elsewhere, its `replay:` line writes the file here";
            return Err(format!("{}: the package has no such file\n  {advice}", shown(path)).into());
        }

        let file = Some(path);
        match files::load(path, test, case)? {
            Stored::Capsule(mut capsule) => {
                files::attach(&mut capsule, test, case);
                if environment::shrinks() == Some(false) {
                    capsule.reproduction = None;
                }
                let scenario = page::shown_run(&capsule);
                Ok(Self { scenario, case, limits: capsule.limits(), file, capsule: Some(capsule) })
            }
            Stored::Scenario(mut scenario) => {
                let seed = used_seeds::replacement().map_or(scenario.seed, Seed);
                if let Fitted::Skipped(reason) = files::prepare(&mut scenario, test, case)? {
                    return Err(format!("{} cannot run: {reason}", shown(path)).into());
                }
                let limits = Limits::of(&scenario);
                Ok(Self { scenario: scenario.seeded(seed), case, limits, file, capsule: None })
            }
        }
    }

    fn open(&self, tool: Tool, recordings: &Recordings) -> ToolResult {
        if tool == Tool::Debug {
            return self.debug();
        }

        let mut run = ExplainedRun::of(&self.scenario, self.limits, recordings)?;
        self.check_failure(&run.outcome)?;
        // What there is to explain may be that the run does not repeat.
        if self.capsule.is_none() {
            recordings.confirm_verdict(&self.scenario, self.limits, &mut run.outcome)?;
        }
        self.explain(&run.outcome, &run.kept, &run.machine_lines(COMMANDS_MAX))
    }

    /// Says whether a run is the one that its capsule has recorded, and checks that it still has its failure.
    fn check_failure(&self, outcome: &Outcome) -> Result<(), &'static str> {
        let Some(capsule) = &self.capsule else { return Ok(()) };
        files::say_which_run(capsule, self.file, outcome);
        if outcome.violation().is_some_and(|found| capsule.is_same_failure(found)) {
            return Ok(());
        }
        Err("on this build, the run no longer has the failure of its capsule\n  that does not show a fix: \
             the test's `replay:` line and `check_folder` look for it in similar runs")
    }

    fn is_minimal(&self) -> bool {
        self.capsule.as_ref().is_some_and(|capsule| capsule.reproduction.is_some())
    }

    fn heading(&self) -> String {
        let nodes = counted(self.scenario.nodes, "node");
        if self.is_minimal() {
            let variable = environment::SHRINK;
            return format!("The minimal reproduction, on {nodes} ({variable}=0 shows the original run):\n");
        }
        let title = escaped(&report::title(&self.scenario));
        format!("The run of {title} with seed {}, on {nodes}:\n", self.scenario.seed)
    }

    /// Prints the events and the finding, and then the lines about the test's state `machine`.
    fn explain(&self, outcome: &Outcome, kept: &Kept, machine: &[String]) -> ToolResult {
        let scenario = &self.scenario;
        let Some(violation) = outcome.violation() else {
            return Err(format!(
                "nothing to explain: {}",
                report::verdict_lines(scenario, outcome).join("\n")
            )
            .into());
        };

        let is_minimal = self.is_minimal();
        let point = if is_minimal { point_of_no_return_by_hand(scenario, self.limits)? } else { None };
        let options = ExplainOptions { is_minimal, is_verbose: false, point: point.as_ref() };
        let explanation = kept.records().explanation(Some(violation), options);
        print(&format!("{}{}\n{}", self.heading(), explanation.events, explanation.finding))?;

        let mut remarks = machine.to_vec();
        remarks.extend(Conditions::of(scenario, outcome).iter().flat_map(Conditions::lines_without_steps));
        remarks.extend(self.capsule.as_ref().and_then(|it| it.milder_disk()).map(report::milder_disk));
        remarks.extend(report::remarks(scenario, outcome, violation));
        if outcome.run_stats.server.is_some() {
            remarks.push(
                "For a report to send, the logs, the files and the traffic, use `export` in the debugger."
                    .into(),
            );
        }
        Ok(print_lines(&remarks)?)
    }

    fn debug(&self) -> ToolResult {
        let terminal = session::terminal_width();
        let width = terminal.filter(|width| *width >= WIDTH_MIN).unwrap_or(WIDTH_DEFAULT);
        let is_plain = environment::variable("NO_COLOR").is_some()
            || environment::variable("TERM").is_some_and(|name| name == "dumb");
        let renderer = Renderer { width, color: terminal.is_some() && !is_plain, ascii: false };

        let debugger = Debugger::new(self.scenario.clone(), self.scenario.seed.0, self.limits, renderer)?;
        let (recording, _) = debugger.place();
        if let Err(warning) = self.check_failure(&recording.outcome) {
            print(&format!("warning: {warning}\n"))?;
        }
        print(&self.heading())?;

        let mut console = TestConsole { file: self.file, command: &self.case.command };
        match session::run(debugger, &mut console)? {
            Ending::Clean => Ok(()),
            Ending::Refused => Err("the debugger has refused a command".into()),
        }
    }
}

struct TestConsole<'a> {
    file: Option<&'a Path>,
    command: &'a TestCommand,
}

impl Console for TestConsole<'_> {
    fn print(&mut self, text: &str) -> io::Result<()> {
        print(text)
    }

    fn is_open(&self, path: &Path) -> bool {
        let open = self.file.and_then(|file| file.canonicalize().ok());
        open.is_some() && open == path.canonicalize().ok()
    }

    fn command_for(&self, scenario: &Path) -> String {
        self.command.opening(Tool::Debug, Some(scenario))
    }
}

fn print_lines(lines: &[String]) -> io::Result<()> {
    lines.iter().try_for_each(|line| print(&format!("{line}\n")))
}

/// Prints to standard output, past the harness. A reader such as `head` may have closed it.
fn print(text: &str) -> io::Result<()> {
    match io::stdout().write_all(text.as_bytes()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        result => result,
    }
}
