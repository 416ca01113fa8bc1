//! The report of a campaign for build servers: JUnit, and GitHub annotations.

use crate::capsule;
use crate::cli::Failure;
use crate::cli::campaign::{Extent, Kind};
use crate::cli::output::shown;
use crate::ledger::Ledger;
use crate::violation::Property;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};
use std::path::Path;

/// The name of the test case of a campaign without failures.
const EVERY_RUN: &str = "every run";

const SUITE: &str = "seaworthy fuzz";

/// Writes a report that no campaign has ended. It stays if the program is killed or refuses a file. Otherwise the report of an
/// earlier campaign would be taken for that of this one.
pub(crate) fn begin(path: &Path) -> Result<(), Failure> {
    if path.metadata().is_ok_and(|there| !there.is_file()) {
        // A pipe or a device would get two reports.
        return Ok(());
    }
    let mut suite = TestSuite::new(SUITE);
    suite
        .add_test_case(unfinished("the campaign did not end: it still runs, was killed, or could not begin"));
    save(path, suite)
}

/// Returns the test case of a campaign that did not pass, although no run failed.
fn unfinished(reason: &str) -> TestCase {
    let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
    status.set_message(plain(reason)).set_type("incomplete");
    TestCase::new(EVERY_RUN, status)
}

fn save(path: &Path, suite: TestSuite) -> Result<(), Failure> {
    let mut report = Report::new("seaworthy");
    report.add_test_suite(suite);
    let text = report.to_string().map_err(|error| Failure::file(path, error))?;
    capsule::replace(path, &text).map_err(|error| Failure::file(path, error))
}

/// Writes a report with a test case for each kind of failure. Without a failure it has one, which passes if the campaign is
/// complete.
pub(crate) fn write(
    path: &Path,
    ledger: &Ledger,
    failures: &[Kind<'_>],
    extent: &Extent,
) -> Result<(), Failure> {
    let campaign = ledger.campaign();
    let mut suite = TestSuite::new(SUITE);
    suite.add_property(("runs", ledger.runs().to_string().as_str()));
    suite.add_property(("seed", campaign.seeds.as_str()));
    suite.add_property(("strategy", campaign.strategy.as_str()));
    if let Some(node) = &campaign.implementation {
        suite.add_property(("implementation", node.as_str()));
    }
    match extent.reason() {
        None if failures.is_empty() => {
            // A shard does not speak for the others.
            let part = if ledger.holes().is_empty() { "" } else { " of this part of the campaign" };
            suite.add_test_case(TestCase::new(format!("{EVERY_RUN}{part}"), TestCaseStatus::success()));
        }
        Some(reason) => {
            suite.add_test_case(unfinished(reason));
        }
        None => {}
    }
    suite.add_test_cases(failures.iter().map(case));
    save(path, suite)
}

fn case(one: &Kind<'_>) -> TestCase {
    let found = one.group.shortest;
    let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
    status.set_message(plain(&one.what())).set_type(found.property.map_or("expectation", Property::name));
    let saved = one.saved.as_ref();
    let path = saved.and_then(|saved| saved.path.as_deref());
    let story = saved.filter(|saved| saved.path.is_none()).and_then(|saved| saved.capsule.story.as_ref());
    let story = story.map(|story| format!("\nminimal reproduction:\n{}", plain(&story.scenario.to_text())));
    let saved = path.map(|path| format!("\ncapsule: {}", shown(path))).or(story).unwrap_or_default();
    status.set_description(format!(
        "failing runs of this kind: {}\nreplay: {}{saved}",
        one.group.all.len(),
        one.line
    ));
    let name = found.signature.as_ref().map_or("no violation", |signature| signature.as_str());
    TestCase::new(plain(name), status)
}

/// Replaces the characters that XML cannot hold or that control a terminal.
fn plain(text: &str) -> String {
    let is_plain = |c: char| c == '\n' || !(c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}'));
    text.chars().map(|c| if is_plain(c) { c } else { '\u{fffd}' }).collect()
}

/// Returns the line that makes GitHub annotate the commit.
pub(crate) fn annotation(one: &Kind<'_>) -> String {
    let escaped = |text: &str| plain(text).replace('%', "%25").replace('\n', "%0A");
    let property = one.group.shortest.property.map_or("no violation", Property::name);
    format!(
        "::error title=seaworthy: {property}::{}",
        escaped(&format!("{}\nreplay: {}", one.what(), one.line))
    )
}
