//! JUnit reports: the file, the names and times of its tests, and the text of a failure. `docs/ci.md`
//! describes them.
//!
//! No name depends on a seed or a result, because build servers follow a test by its name from one build to
//! the next.

mod properties;
mod xml;

pub(crate) use properties::Properties;
pub(crate) use xml::{TestCase, TestSuite};

use crate::conclusion::{Conclusion, Warning};
use crate::context::Context;
use crate::reports::warnings::sentences;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use core::time::Duration;
use seaworthy_failure::capsule;
use seaworthy_failure::report::Sentences;
use seaworthy_record::text::time;
use seaworthy_record::violation::Violation;
use sim_core::order::set_of;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;
use std::path::Path;
use xml::Element;

/// The first part of the class names of a command. Jenkins shows it as a package.
#[derive(Clone, Copy)]
pub(crate) enum Package {
    Run,
    /// Also for `merge`: shards cannot be seen in a report.
    Fuzz,
    Regress,
}

impl Package {
    const fn name(self) -> &'static str {
        match self {
            Self::Run => "seaworthy.run",
            Self::Fuzz => "seaworthy.fuzz",
            Self::Regress => "seaworthy.regress",
        }
    }
}

/// Writes a report that stays if the program is killed. Otherwise an earlier report would be taken for that
/// of this command.
pub(crate) fn begin(path: &Path, package: Package) -> Result<(), Failure> {
    if path.metadata().is_ok_and(|there| !there.is_file()) {
        // A pipe or a device would get two reports.
        return Ok(());
    }
    let why = "the command did not end: it still runs, was killed, or could not begin";
    Report::new(package).unfinished(why, None).save(path)
}

/// Replaces the report of an earlier command if the command line cannot be parsed. Its inputs are unknown
/// then, so no other kind of file is replaced.
pub(crate) fn refuse(error: &clap::Error) {
    if !error.use_stderr() {
        return;
    }
    let words: Vec<_> = std::env::args_os().collect();
    let paths = words.windows(2).filter_map(|pair| {
        if pair[0] == "--junit" {
            Some(Path::new(&pair[1]))
        } else {
            pair[1].to_str()?.strip_prefix("--junit=").map(Path::new)
        }
    });
    for path in paths.filter(|path| path.is_file()) {
        if let Some(package) = package_of(path) {
            // The error in the command line is the one to report.
            let _ = Report::new(package).unfinished(&error.to_string(), None).save(path);
        }
    }
}

/// Returns the package of a report of this program, or `None` for any other file.
fn package_of(path: &Path) -> Option<Package> {
    let mut head = Vec::new();
    File::open(path).ok()?.take(512).read_to_end(&mut head).ok()?;
    let head = String::from_utf8_lossy(&head);
    let (_, name) = head.strip_prefix("<?xml")?.split_once("<testsuite name=\"")?;
    [Package::Run, Package::Fuzz, Package::Regress]
        .into_iter()
        .find(|package| name.starts_with(package.name()))
}

/// Writes the error that ended a campaign before it had a report.
pub(crate) fn abort(path: Option<&Path>, failure: &Failure, context: &Context, output: &mut Output) {
    if let Some(path) = path {
        Report::new(Package::Fuzz).write_error(path, failure, context, output);
    }
}

/// Writes the report of a command that a failed test ends at once, in place of the one from [`begin`].
pub(crate) fn cut_short(path: &Path, test: TestCase) -> Result<(), Failure> {
    let begun = if path.is_file() { package_of(path) } else { None };
    let mut report = Report::new(begun.unwrap_or(Package::Run));
    report.add("node", None, vec![test], Duration::ZERO);
    report.unfinished("a node has ended the process", None).save(path)
}

/// Runs a command that fills a report, and writes the report, also if the command ends with an error.
pub(crate) fn reporting(
    path: Option<&Path>,
    package: Package,
    context: &Context,
    output: &mut Output,
    command: impl FnOnce(&mut Report, &mut Output) -> Result<Conclusion, Failure>,
) -> Result<Exit, Failure> {
    let mut report = Report::new(package);
    let result = command(&mut report, output);
    match (path, &result) {
        (Some(path), Ok(conclusion)) => report.write(path, conclusion, output),
        (Some(path), Err(failure)) => report.write_error(path, failure, context, output),
        (None, _) => {}
    }
    result.map(|conclusion| conclusion.exit)
}

/// The report of one command.
pub(crate) struct Report {
    package: Package,
    suites: Vec<TestSuite>,
    classes: BTreeSet<String>,
    /// The warnings that the suites have.
    shown: BTreeSet<String>,
}

impl Report {
    pub(super) fn new(package: Package) -> Self {
        // No scenario may take the class of the command itself.
        let classes = set_of([format!("{}.command", package.name())]);
        Self { package, suites: Vec::new(), classes, shown: BTreeSet::new() }
    }

    /// Adds the tests of a scenario or a capsule, which took `time` together.
    pub(crate) fn add(
        &mut self,
        name: &str,
        file: Option<&Path>,
        tests: Vec<TestCase>,
        time: Duration,
    ) -> &mut TestSuite {
        let suite = TestSuite {
            class: self.new_class(name),
            file: file.map(|file| file.to_string_lossy().into_owned()),
            tests,
            millis: u64::try_from(time.as_micros().div_ceil(1_000)).unwrap_or(u64::MAX),
            properties: Vec::new(),
            output: None,
        };
        self.suites.push(suite);
        self.suites.last_mut().expect("a suite was just added")
    }

    /// Adds a test for each property of a scenario, and its warnings.
    pub(crate) fn add_properties(
        &mut self,
        name: &str,
        file: Option<&Path>,
        properties: Properties<'_>,
        warnings: &[Warning],
        time: Duration,
    ) -> &mut TestSuite {
        self.shown.extend(warnings.iter().map(ToString::to_string));
        let lines = Vec::from_iter(warnings.iter().filter_map(Warning::line));
        let suite = self.add(name, file, properties.tests(&lines), time);
        annotate(suite, &sentences(warnings));
        suite
    }

    /// Returns a class name that no other suite has: GitLab shows only one of two tests with the same names.
    fn new_class(&mut self, name: &str) -> String {
        // Jenkins splits a class name at its last dot.
        let name = name.replace(|c: char| !(c.is_alphanumeric() || c == '-'), "_");
        let first = format!("{}.{name}", self.package.name());
        let mut class = first.clone();
        let mut number = 1;
        while !self.classes.insert(class.clone()) {
            number += 1;
            class = format!("{first}_{number}");
        }
        class
    }

    /// Adds the suite of the command itself. `unfinished` says why it did not do all of its work.
    fn add_command(&mut self, unfinished: Option<&str>) -> &mut TestSuite {
        let test = unfinished.map_or_else(|| passed("finished", ""), |why| error("finished", why));
        self.classes.clear();
        self.add("command", None, vec![test], Duration::ZERO)
    }

    /// Adds the verdict of the command, and each of its warnings that no other suite has.
    pub(super) fn concluded(mut self, conclusion: &Conclusion) -> Self {
        let rest = sentences(conclusion.warnings.iter().filter(|it| !self.shown.contains(&it.to_string())));
        let suite = self.add_command(conclusion.reason.as_deref());
        suite.add_property("verdict", conclusion.verdict.word());
        annotate(suite, &rest);
        self
    }

    /// Adds the reason why the command has no verdict at all.
    fn unfinished(mut self, why: &str, warning: Option<String>) -> Self {
        let sentences = Sentences { serious: Vec::from_iter(warning), minor: Vec::new() };
        annotate(self.add_command(Some(why)), &sentences);
        self
    }

    /// Writes the report of a command that has come to a conclusion.
    pub(super) fn write(self, path: &Path, conclusion: &Conclusion, output: &mut Output) {
        if let Err(failure) = self.concluded(conclusion).save(path) {
            output.not_written(failure);
        }
    }

    /// Writes the report of a command that has ended with an error.
    fn write_error(self, path: &Path, error: &Failure, context: &Context, output: &mut Output) {
        if let Err(failure) = self.unfinished(&error.message, context.loss_warning()).save(path) {
            output.not_written(failure);
        }
    }

    pub(super) fn xml(self) -> std::io::Result<String> {
        xml::document(self.suites)
    }

    fn save(self, path: &Path) -> Result<(), Failure> {
        let text = self.xml().map_err(|error| Failure::file(path, error))?;
        capsule::replace(path, &text).map_err(|error| Failure::file(path, error))
    }
}

/// Adds warnings to a suite. Some build servers show only its properties, and others only its output.
pub(crate) fn annotate(suite: &mut TestSuite, sentences: &Sentences) {
    let mut output = Vec::new();
    for (name, lines) in sentences.lists() {
        if !lines.is_empty() {
            let text = lines.join("\n");
            suite.add_property(name, &text);
            output.push(text);
        }
    }
    if !output.is_empty() {
        suite.output = Some(output.join("\n"));
    }
}

/// Why a test failed. Some build servers show only the message and others only the body, so the body repeats
/// the message.
pub(crate) struct FailureText {
    message: String,
    lines: Vec<String>,
}

impl FailureText {
    pub(crate) fn new(message: String) -> Self {
        Self { lines: vec![message.clone()], message }
    }

    pub(crate) fn of(violation: &Violation) -> Self {
        let headline = violation.headline();
        let details = violation.details();
        let first = details.lines().next().unwrap_or_default().trim_end_matches(':');
        let failure = if headline.eq_ignore_ascii_case(first) {
            Self { message: headline.clone(), lines: vec![details.replacen(first, &headline, 1)] }
        } else {
            Self { message: format!("{headline}: {first}"), lines: vec![format!("{headline}: {details}")] }
        };
        let failure = violation.cause.iter().fold(failure, |failure, cause| failure.with("cause", cause));
        failure
            .with("rule", violation.rule())
            .with("at", format!("{}, record {}", time(violation.at.nanos()), violation.record))
    }

    /// Adds lines to the body as they are.
    pub(crate) fn with_lines(mut self, lines: Vec<String>) -> Self {
        self.lines.extend(lines);
        self
    }

    /// Adds a line to the body.
    pub(crate) fn with(mut self, label: &str, text: impl core::fmt::Display) -> Self {
        self.lines.push(format!("{label}: {text}"));
        self
    }
}

pub(crate) fn passed(name: &str, note: &str) -> TestCase {
    TestCase { name: name.into(), result: (!note.is_empty()).then(|| Element::of_text("system-out", note)) }
}

fn skipped(name: &str, why: &str) -> TestCase {
    TestCase { name: name.into(), result: Some(Element::of_text("skipped", why).with("message", why)) }
}

/// Returns a test with the message of the first finding and the bodies of all.
pub(crate) fn failed(name: &str, failures: &[FailureText]) -> TestCase {
    TestCase { name: name.into(), result: Some(element_of("failure", failures).with("type", name)) }
}

/// Returns the same for findings that are no verdict.
fn incomplete(name: &str, failures: &[FailureText]) -> TestCase {
    TestCase { name: name.into(), result: Some(element_of("error", failures).with("type", "incomplete")) }
}

fn element_of(tag: &'static str, failures: &[FailureText]) -> Element {
    let first = failures.first().expect("a failed test has a failure text");
    let bodies: Vec<String> = failures.iter().map(|failure| failure.lines.join("\n")).collect();
    Element::of_text(tag, &bodies.join("\n\n")).with("message", &one_line(&first.message))
}

/// Returns a test that has no verdict.
pub(crate) fn error(name: &str, why: &str) -> TestCase {
    // An error in a scenario file has the colours of the terminal.
    let why = anstream::adapter::strip_str(why).to_string();
    incomplete(name, &[FailureText::new(why)])
}

/// Returns the first two lines of a text as one. The first may be only the name of a file.
fn one_line(text: &str) -> String {
    text.lines().map(str::trim).filter(|line| !line.is_empty()).take(2).collect::<Vec<_>>().join(" ")
}
