//! `explain` says only what the records say, lists the decisive events, and fits a screen.

mod claims;
#[cfg(feature = "mutations")]
mod json;

use crate::support::{example_scenarios, program, text};
use claims::{Truth, event, unquoted};
use seaworthy_failure::shrink::shrink;
use seaworthy_fuzz::{LIMITS, draw, run_seed};
use seaworthy_record::record::{Note, Record, Role};
use seaworthy_record::violation::Violation;
use seaworthy_runner::Run;
use seaworthy_runner::build::disks::beginnings;
use seaworthy_scenario::{Scenario, Seed};
use seaworthy_view::{ExplainOptions, Keeper, Kept};
use std::path::Path;
use test_host::bulk;

/// A run that has failed.
struct Failure {
    scenario: Scenario,
    kept: Kept,
    violation: Violation,
}

impl Failure {
    fn of(scenario: Scenario) -> Option<Self> {
        let run = || Run::new(&scenario).limits(LIMITS);
        run().run().expect("the build has the bug").violation()?;
        let mut keeper = Keeper::new(scenario.nodes, &beginnings(&scenario).collect::<Vec<_>>(), usize::MAX);
        let violation = run().observer(&mut keeper).run().ok()?.violation()?.clone();
        Some(Self { scenario, kept: keeper.finish(), violation })
    }

    fn shrunk(&self) -> Option<Self> {
        Self::of(
            shrink(&self.scenario, self.scenario.seed.0, LIMITS).expect("the build has the bug")?.scenario,
        )
    }

    fn explained(&self, is_verbose: bool) -> String {
        let options = ExplainOptions { is_verbose, ..ExplainOptions::default() };
        let explanation = self.kept.records().explanation(Some(&self.violation), options);
        explanation.events + &explanation.finding
    }

    fn truth(&self) -> Truth<'_> {
        let count = self.kept.lines.partition_point(|(stamp, _)| stamp.number <= self.violation.record);
        Truth { nodes: self.scenario.nodes, lines: &self.kept.lines[..count] }
    }

    #[track_caller]
    fn assert_true(&self) {
        for text in [self.explained(false), self.explained(true)] {
            let Scenario { name, mutation, seed, .. } = &self.scenario;
            assert_eq!(self.truth().wrong(&text), [""; 0], "{name} with {mutation:?}, seed {seed}");
        }
    }
}

/// Returns the failures of the example scenarios that have an injected bug.
fn examples() -> impl Iterator<Item = Failure> {
    let with_bugs = example_scenarios().into_iter().filter(|(_, example)| example.mutation.is_some());
    with_bugs.filter_map(|(_, example)| Failure::of(example))
}

/// Returns failures of random scenarios, with bugs in elections, logs, snapshots, reads, clients and
/// recovery.
fn drawn() -> impl Iterator<Item = Failure> {
    let bugs = [
        "stale_term_votes_counted",
        "prior_term_commit_by_counting",
        "truncate_on_any_append",
        "read_before_applied",
    ];
    let more =
        ["retry_applied", "recovery_drops_last_entry", "change_before_own_commit", "members_not_installed"];
    bugs.into_iter().chain(more).flat_map(|bug| {
        let seeds = (0..bulk(200, 3_000)).map(|index| run_seed(12, index));
        let with_bug =
            move |seed| Scenario { mutation: Some(bug.to_string()), seed: Seed(seed), ..draw(seed) };
        seeds.map(with_bug).filter_map(Failure::of).take(bulk(1, 12))
    })
}

#[test]
#[ignore = "slow"]
fn every_sentence_about_a_failure_is_true_of_the_records() {
    let mut count = 0;
    for (number, failure) in examples().chain(drawn()).enumerate() {
        failure.assert_true();
        if number.is_multiple_of(bulk(12, 1)) {
            failure.shrunk().iter().for_each(Failure::assert_true);
        }
        count += 1;
    }
    assert!(count > 60, "only {count} failures");
}

/// The control for the test above.
#[test]
fn a_sentence_with_another_number_or_receiver_is_found_to_be_wrong() {
    let failure = drawn().nth(bulk(1, 12)).expect("the bug is found");
    let text = failure.explained(false);
    let truth = failure.truth();
    let mut numbers = 0;
    let mut receivers = 0;
    for line in text.lines().filter(|line| line.starts_with("As ") || event(line).is_some()) {
        let is_refused =
            |wrong: String| assert_eq!(truth.wrong(&wrong).len(), 1, "{wrong}\nin place of\n{line}");
        let after_number = line.find(". ").unwrap_or(0);
        let is_claim =
            |at: &usize| line[..*at].matches('"').count() % 2 == 0 && !line[..*at].contains(" because ");
        for at in
            (after_number..line.len()).filter(|at| line.as_bytes()[*at].is_ascii_digit()).filter(is_claim)
        {
            // "and 3 more" commands are not followed.
            if !line[at..].trim_start_matches(char::is_numeric).starts_with(" more") {
                is_refused(format!("{}9{}", &line[..at], &line[at..]));
                numbers += 1;
            }
        }
        if let Some((before, after)) = line.rsplit_once(") to node ") {
            is_refused(format!("{before}) to nodes {} and {after}", &after[..1]));
            receivers += 1;
        }
    }
    assert!(numbers > 100 && receivers > 2, "{numbers} numbers and {receivers} receivers in\n{text}");
}

#[test]
#[ignore = "slow"]
fn a_long_run_keeps_the_events_that_its_violation_is_about() {
    let mut cut = 0;
    for failure in examples().chain(drawn()) {
        let text = failure.explained(false);
        cut += usize::from(text.contains("the numbers skip"));

        let facts = serde_json::to_value(&failure.violation.facts).unwrap();
        let mut has_entry = false;
        for (stamp, record) in failure.truth().lines {
            let words = match record {
                Record::Noted { note: Note::Role { role: Role::Leader, term }, .. }
                    if facts["term"] == *term =>
                {
                    "becomes leader"
                }
                Record::Noted { note: Note::Append { index, .. }, .. }
                    if facts["index"] == *index && !has_entry =>
                {
                    has_entry = true;
                    "appends"
                }
                Record::Noted { note: Note::InvalidSnapshot { .. }, .. } => "invalid snapshot",
                _ if failure.violation.conflicting_calls().contains(&stamp.number) => "starts call",
                _ => continue,
            };
            let is_it = |(_, at, sentence): (usize, u64, &str)| {
                at == stamp.at.nanos() / 1_000 && sentence.contains(words)
            };
            assert!(
                text.lines().filter_map(event).any(is_it),
                "{record:?} at {} is not in\n{text}",
                stamp.at
            );
        }

        let plain = unquoted(&text);
        assert!(
            !["as expected", "1-minimal", "more events", "probe", "drill"]
                .iter()
                .any(|it| plain.contains(it)),
            "{text}"
        );
    }

    assert!(cut > 10, "only {cut} explanations leave events out");
}

fn call(folder: &Path, line: &str) -> (i32, String, String) {
    let output = program().current_dir(folder).args(line.split(' ')).output().expect("the program starts");
    (output.status.code().expect("no signal ends it"), text(&output.stdout), text(&output.stderr))
}

/// Returns the arguments of the command in the line that starts with `label`.
fn arguments<'a>(printed: &'a str, label: &str) -> &'a str {
    let line = printed.lines().find_map(|line| line.strip_prefix(label));
    line.and_then(|line| line.split_once(' ')).unwrap_or_else(|| panic!("no `{label}` in {printed}")).1
}

#[test]
#[ignore = "slow"]
fn the_newest_capsule_and_its_seed_are_explained_alike_on_one_screen_with_the_finding_last() {
    let folder = tempfile::tempdir().unwrap();
    let call = |line: &str| call(folder.path(), line);
    let (code, _, error) = call("explain");
    assert!(code == 3 && error.contains(".seaworthy: there is no capsule"), "{error}");
    call("fuzz --seed 3 --jobs 1 --mutation vote_not_persisted");
    let (_, found, _) = call("fuzz --seed 1 --jobs 1 --mutation prior_term_commit_by_counting");
    std::fs::write(folder.path().join(".seaworthy/notes.json"), "{}").unwrap();

    let (code, printed, errors) = call("explain --width 80");
    let lines: Vec<&str> = printed.lines().collect();
    assert_eq!(errors, "this is the recorded run: it has the digest of the capsule\n");
    assert!(code == 0 && lines.len() <= 60, "{printed}");
    assert!(lines[0].starts_with("capsule: .seaworthy/commit_legality-"), "{printed}");
    let (next, rest) = lines.split_last().unwrap();
    assert!(rest.iter().all(|line| line.chars().count() <= 80) && next.starts_with("next: "), "{printed}");
    let (before, finding) = printed.split_once("committed an entry from an older term.\n").unwrap();
    assert!(
        finding.contains("had received") && finding.lines().count() <= 9 && !before.contains("Likelihood"),
        "{printed}"
    );
    assert_eq!(call(arguments(&printed, "next: ")).0, 0);
    assert_eq!(call("explain .seaworthy --width 80").1, printed);

    let seed = arguments(&found, "replay: ").replace("replay ", "explain ");
    let events = |printed: &str| {
        printed.lines().filter(|line| event(line).is_some()).map(String::from).collect::<Vec<_>>()
    };
    let (_, of_seed, errors) = call(&seed);
    assert_eq!(events(&of_seed), events(&call("explain").1));
    assert_eq!(errors.matches("shrinking").count(), 1, "{errors}");
    assert_eq!(call(arguments(&of_seed, "next: ")).0, 0);
    let (_, whole, errors) = call(&format!("{seed} --whole"));
    assert!(whole.starts_with("The run of ") && !errors.contains("shrinking"), "{whole}{errors}");
    assert_eq!(events(&whole), events(&call("explain --whole").1));

    // The chart is about the run that is listed.
    let verbose = call("explain -v").1;
    let last = verbose.lines().filter_map(event).map(|(_, at, _)| at).max();
    let charted =
        verbose.lines().filter(|line| line.contains(" of 24")).map(|line| line.split_whitespace().next());
    let charted: Vec<_> = charted.map(|at| at.and_then(claims::micros)).collect();
    assert!(charted.len() > 2 && charted.iter().all(|at| at.is_some() && *at <= last), "{verbose}");
    let (before, _) = verbose.split_once("Violation at ").unwrap();
    assert!(before.contains("Likelihood"), "{verbose}");
}

#[test]
#[ignore = "slow"]
fn a_capsule_of_another_version_that_no_longer_fails_names_both_versions() {
    let folder = tempfile::tempdir().unwrap();
    call(folder.path(), "fuzz --seed 3 --jobs 1 --mutation vote_not_persisted --capsules found");
    let files = std::fs::read_dir(folder.path().join("found")).unwrap().map(|entry| entry.unwrap().path());
    let path = files.into_iter().find(|path| path.extension().is_some_and(|it| it == "json")).unwrap();
    let mut capsule: serde_json::Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
    capsule["sim_version"] = 2.into();
    capsule["story"]["scenario"]["steps"] = serde_json::json!([]);
    std::fs::write(&path, capsule.to_string()).unwrap();
    let (code, printed, error) = call(folder.path(), "explain found");
    let versions = format!("the capsule has sim_version 2, this program has {}", seaworthy::SIM_VERSION);
    assert!(code == 5 && printed.is_empty() && error.contains(&versions), "{printed}{error}");
}
