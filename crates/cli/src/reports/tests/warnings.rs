//! Every format shows every kind of [`Warning`], and the verdict of its conclusion.

use crate::conclusion::campaign::{CampaignConclusion, Measured};
use crate::conclusion::suite::Counts;
use crate::conclusion::{Conclusion, Verdict, Warning};
use crate::failures::provisional::DroppedFailure;
use crate::input::results::{Flaw, FlawKind};
use crate::reports::campaign::{github, json, junit, page, text};
use crate::reports::junit::{Package, Report};
use crate::reports::{suite, warnings};
use seaworthy_campaign::results::{Campaign, CampaignResults};
use seaworthy_campaign::{Accepted, AcceptedRuns};
use seaworthy_failure::report::Replay;
use seaworthy_outcome::{RunWarningKind, Severity, WarningLine, WarningSum};
use std::collections::BTreeSet;
use std::path::Path;

fn of_runs(kind: RunWarningKind, sentence: &str) -> Warning {
    let sentence = sentence.to_string();
    let share = " (1 of 2 runs)".to_string();
    Warning::OfRuns(WarningLine { kind, warning: None, properties: Vec::new(), sentence, runs: 1, share })
}

/// Returns a warning of each kind, and words that every format must show for it.
fn examples() -> Vec<(Warning, &'static str)> {
    let flaw = |kind| Warning::OfResults(Flaw { path: "0.ndjson".into(), kind });
    let of_files = |severity| Warning::OfFiles { line: "idle (2 files)".into(), severity };
    let abandoned = |runs| Warning::Abandoned { runs, seconds: 12, command: "seaworthy replay 0x7".into() };
    let needs_no_bug = |lacks_verdict| Warning::NeedsNoBug { seed: "0x7".into(), lacks_verdict };

    vec![
        (of_runs(RunWarningKind::Waiver, "waived"), "waived (1 of 2 runs)"),
        (of_runs(RunWarningKind::Undecided, "gave up"), "gave up (1 of 2 runs)"),
        (of_runs(RunWarningKind::ServerProblem, "no Put"), "no Put (1 of 2 runs)"),
        (of_files(Severity::Serious), "idle (2 files)"),
        (of_files(Severity::Minor), "idle (2 files)"),
        (Warning::NeverChecked("read_safety".into()), "no run had anything to check for read_safety"),
        (Warning::FaultsLeftOut(vec!["crashes", "disks"]), "were left out: crashes, disks"),
        (Warning::FewAnswers("only a few were answered".into()), "only a few were answered"),
        (Warning::MissedSizes("no run had 5 nodes".into()), "no run had 5 nodes"),
        (Warning::UntestedOperation("no call of Join".into()), "no call of Join"),
        (Warning::Unrepeated(DroppedFailure { seed: "0x7".into(), fate: "differs".into() }), "0x7 differs"),
        (Warning::Accepted("accepted in 3 runs".into()), "accepted in 3 runs"),
        (Warning::MostlyAccepted, "most runs end in an accepted failure"),
        (Warning::UnusedEntry("did not occur".into()), "did not occur"),
        (Warning::WeakEntry("an entry without evidence".into()), "an entry without evidence"),
        (
            abandoned(1),
            "a run had not ended after 12 s, and was abandoned; to check it: seaworthy replay 0x7",
        ),
        (abandoned(3), "the longest of 3 unfinished runs had not ended after 12 s"),
        (Warning::MissingRuns(vec![(4, 8), (11, 11)]), "missing runs: 5 to 9, 12"),
        (Warning::CannotStart, "the search ended early"),
        (Warning::LostProcess("lost 2 times".into()), "lost 2 times"),
        (flaw(FlawKind::Empty), "0.ndjson has no results"),
        (flaw(FlawKind::CutOff), "0.ndjson is cut off"),
        (flaw(FlawKind::Restart(5)), "begins again in line 5"),
        (flaw(FlawKind::OtherBuild), "another build"),
        (flaw(FlawKind::PartialBaseline { runs: 1, planned: 9 }), "only 1 of its 9 planned runs"),
        (Warning::Dropped(DroppedFailure { seed: "0x7".into(), fate: "is gone".into() }), "seed 0x7 is gone"),
        (needs_no_bug(false), "0x7 fails in the same way without the injected bug"),
        (needs_no_bug(true), "0x7 has no verdict without the injected bug"),
        (Warning::OtherVersion(7), "these results have sim_version 7"),
        (Warning::NearestMatch(2), "2 recorded by another version"),
    ]
}

/// Returns the name and the text of each format that shows a conclusion. `run` uses the last three.
fn formats(conclusion: &Conclusion) -> Vec<(&'static str, String)> {
    let results = CampaignResults::new(Campaign::new("0x1".into(), "portfolio".into(), None, None), Some(0));
    let accepted = Accepted::default();
    let campaign = CampaignConclusion {
        idle: None,
        conclusion: conclusion.clone(),
        kinds: Vec::new(),
        results: &results,
        tally: results.tally(),
        warnings: WarningSum::default(),
        known: AcceptedRuns::new(&accepted),
        why_undecided: None,
        is_undecided: false,
        compared: None,
        recognition: None,
        measured: Measured::default(),
        written: None,
        replay: Replay::default(),
    };

    vec![
        ("campaign terminal", text::warning_lines(&campaign, false).join("\n")),
        ("campaign JSON", json::document(&campaign).to_string()),
        ("campaign JUnit", junit::report(&campaign).concluded(conclusion).xml().unwrap()),
        ("campaign HTML", page::text(&campaign, Path::new("campaign.html"))),
        ("campaign annotations", github::annotations(&campaign).join("\n")),
        ("suite terminal", suite::summary(conclusion, Counts::default())),
        ("suite JSON", suite::document(conclusion, Counts::default(), &[]).to_string()),
        ("terminal", warnings::lines(&conclusion.warnings).join("\n")),
        ("JSON", warnings::with_conclusion(serde_json::json!({}), conclusion).to_string()),
        ("JUnit", Report::new(Package::Run).concluded(conclusion).xml().unwrap()),
    ]
}

/// Returns the name at the start of a variant's declaration, or of its debug output.
fn name(text: &str) -> String {
    text.chars().take_while(char::is_ascii_alphanumeric).collect()
}

#[test]
fn every_kind_of_warning_has_an_example() {
    let (_, body) = include_str!("../../conclusion/warning.rs").split_once("enum Warning {").unwrap();
    let lines = body.lines().take_while(|line| *line != "}").filter_map(|line| line.strip_prefix("    "));
    let kinds = BTreeSet::from_iter(lines.filter(|line| line.starts_with(char::is_uppercase)).map(name));

    assert_eq!(BTreeSet::from_iter(examples().iter().map(|(it, _)| name(&format!("{it:?}")))), kinds);
}

#[test]
fn a_note_is_a_minor_warning_and_a_waiver_a_serious_one() {
    let all = [of_runs(RunWarningKind::Note, "legal"), of_runs(RunWarningKind::Waiver, "waived")];
    let document =
        warnings::with_conclusion(serde_json::json!({}), &Conclusion::new(Verdict::Pass, all.into()));

    assert_eq!(document["warnings"], serde_json::json!(["waived (1 of 2 runs)"]));
    assert_eq!(document["caveats"], serde_json::json!(["legal (1 of 2 runs)"]));
}

#[test]
fn every_format_shows_every_kind_of_warning_once() {
    for (warning, words) in examples() {
        for (format, text) in formats(&Conclusion::new(Verdict::Pass, vec![warning])) {
            // JUnit has it in a property, and in the output of the same suite.
            let expected = if format.ends_with("JUnit") { 2 } else { 1 };
            assert_eq!(text.matches(words).count(), expected, "{format}: `{words}` in\n{text}");
        }
    }
}

#[test]
fn every_file_and_annotation_has_the_verdict_and_its_reason() {
    for verdict in [Verdict::Incomplete, Verdict::Undecided, Verdict::Interrupted, Verdict::NothingRun] {
        let reason = Some("the sky fell".to_string());
        let conclusion = Conclusion { reason, ..Conclusion::new(verdict, Vec::new()) };

        for (format, text) in formats(&conclusion).iter().filter(|(format, _)| !format.ends_with("terminal"))
        {
            assert!(text.contains(verdict.word()) && text.contains("the sky fell"), "{format}: {text}");
            assert!(!format.ends_with("JUnit") || text.contains("<error"), "{format}: {text}");
        }
    }
}

#[test]
fn the_text_of_a_user_cannot_forge_a_line_or_an_element() {
    let warning = of_runs(RunWarningKind::ServerProblem, "a\n::error::<forged>\u{1b}[2J");
    for (format, text) in formats(&Conclusion::new(Verdict::Pass, vec![warning])) {
        let is_markup = format.ends_with("JUnit") || format.ends_with("HTML");
        let is_forged = if is_markup { text.contains("<forged>") } else { text.contains("\n::error::") };
        assert!(!is_forged && !text.contains('\u{1b}'), "{format}: {text}");
    }
}
