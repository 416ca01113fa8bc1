//! Tests the benchmark on a tiny library, and on a script that stands for the search.

use super::schema::Schema;
use super::*;
use crate::job::output;
use crate::options::{Options, Size};
use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt;

const LIBRARY: &str = r#"
fn commit(stored: Option<u64>, known: u64) -> u64 {
    let mut index = 0;
    if let Some(stored) = stored && stored > 2 {
        index = std::cmp::min(stored, known) + 1;
    }
    index
}

fn grants(term: u64, is_free: bool) -> bool {
    term == 7 && is_free
}

#[cfg(test)]
fn is_even(number: u64) -> bool {
    number % 2 == 0
}
"#;

const MAIN: &str = r#"
fn main() {
    print!("{} {} {} {}", commit(Some(2), 9), commit(Some(5), 3), grants(7, false), grants(8, true));
}
"#;

fn schema_of(text: &str) -> Schema {
    let mut schema = Schema::default();
    mutate::add_file(&mut schema, "lib.rs", text).unwrap();
    schema
}

#[test]
fn one_program_holds_every_mutant_and_is_unchanged_without_one() {
    let options = Options::default();
    let job = Job::new(&options, Size::Gate, false, false).unwrap();
    let schema = schema_of(LIBRARY);
    let text = schema.rewrite("lib.rs", LIBRARY, &BTreeSet::new());
    assert_eq!(text.lines().count(), LIBRARY.lines().count());

    write(job.temporary("main.rs"), text + MAIN + &schema.declarations()).unwrap();
    write(job.temporary("mutant.rs"), build::SWITCH).unwrap();
    output(&mut job.command("rustc", "--edition 2024 $TMP/main.rs -o $TMP/program")).unwrap();
    let program = || job.command(job.temporary("program"), "");
    assert_eq!(output(program().env("MUTANT_LOG", job.temporary("log"))).unwrap(), "0 4 false false");

    let expected = [
        ("clause_true", "3 4 false false"),
        ("boundary", "3 4 false false"),
        ("delete_assignment", "0 0 false false"),
        ("min_max", "0 6 false false"),
        ("one_to_0", "0 3 false false"),
        ("one_to_2", "0 5 false false"),
        ("condition_true", "0 4 true true"),
        ("condition_false", "0 4 false false"),
        ("and_to_or", "0 4 true true"),
        ("clause_true", "0 4 false true"),
        ("clause_true", "0 4 true false"),
    ];
    assert_eq!(schema.mutants.len(), expected.len());
    let log = read(job.temporary("log")).unwrap();
    for (number, (kind, printed)) in expected.into_iter().enumerate() {
        assert_eq!(schema.mutants[number].kind, kind);
        assert_eq!(output(program().env("MUTANT", number.to_string())).unwrap(), printed, "{number}");
        let differs = log.lines().any(|line| line == format!("{number} differs"));
        assert_eq!(differs, kind != "condition_false", "{number}");
    }
    assert!(output(program().env("MUTANT", "11")).is_err());
}

#[test]
fn a_compiler_error_drops_the_nearest_deletion_and_the_others_keep_their_numbers() {
    let text = "fn f(x: Option<u8>) {\nlet Some(y) = x else {\nreturn;\n};\ng(y);\n}";
    let schema = schema_of(text);
    assert_eq!(schema.blame("lib.rs", 4, &BTreeSet::new()), Some(0));
    assert_eq!(schema.blame("lib.rs", 2, &BTreeSet::new()), None);
    assert_eq!(schema.blame("other.rs", 4, &BTreeSet::new()), None);

    let dropped = BTreeSet::from([0]);
    assert_eq!(schema.blame("lib.rs", 4, &dropped), None);
    assert_eq!(schema.blame("lib.rs", 5, &dropped), Some(1));
    let rewritten = text.replace("g(y);", "{ if !crate::mutant::on(1) { g(y);; } }");
    assert_eq!(schema.rewrite("lib.rs", text, &dropped), rewritten);
}

#[test]
fn a_new_sample_shares_no_mutant_with_an_earlier_one() {
    let all = Vec::from_iter(0..1_659);
    let tuned = sample::draw(&all, TUNING_SEED, TUNING_SIZE);
    assert_eq!(tuned[..6], [27, 29, 30, 35, 38, 39]);

    let later = [2, 3].into_iter().flat_map(|seed| sample::draw(&all, seed, 120));
    assert_eq!(BTreeSet::from_iter(later.chain(tuned)).len(), TUNING_SIZE + 240);
    assert!(sample::draw(&all, u64::MAX, 120).is_empty());
}

#[test]
fn each_result_of_a_campaign_has_its_stage_and_counts_in_its_class() {
    let options = Options::default();
    let job = Job::new(&options, Size::Gate, false, false).unwrap();
    let script = r#"#!/bin/sh
        case "$MUTANT" in
            "") printf '1 reached\n2 differs\n3 differs\n4 differs\n5 differs\n6 differs\n' > "$MUTANT_LOG"
                echo '7 differs' >> "$MUTANT_LOG";;
            3) echo '{"tally": {"digest": "b"}}'; exit;;
            4) echo '{"runs_done": 9, "failures": [{"signature": "lost"}]}'; exit 1;;
            5) kill -KILL $$;;
            6) exit 2;;
            7) echo '{"runaway": {"message": "endless loop"}}'; exit 1;;
        esac
        echo '{"tally": {"digest": "a"}}'"#;
    let program = job.temporary("search");
    write(job.temporary("script"), script).unwrap();
    // A file that this process has written may still be open in the child of another test.
    output(&mut job.command("cp", "$TMP/script $TMP/search")).unwrap();
    std::fs::set_permissions(&program, PermissionsExt::from_mode(0o755)).unwrap();

    let campaign = Campaign::new(&job, &program, Path::new("project"), 10).unwrap();
    let stages = try_all(&campaign, &[0, 1, 2, 3, 4, 5, 7]).unwrap();
    let missed = [&Stage::NotReached, &Stage::NeverDiffers, &Stage::SameRuns, &Stage::OtherRuns];
    assert_eq!(Vec::from_iter(stages.values().take(4)), missed);
    assert_eq!(stages[&4], Stage::Detected("run 9: lost".into()));
    assert!(matches!(stages[&5], Stage::Killed(_)));
    assert_eq!(stages[&7], Stage::Detected("endless loop".into()));
    assert!(campaign.try_mutant(6).is_err());

    let classes = Classes::parse("# A comment\n0\tharmless\tNo effect.\n").unwrap();
    assert_eq!(shares(&stages, &classes), "2 of 6 harmful (33 %), 0 of 0 slow, 0 of 1 harmless (0 %)");
}

#[test]
fn the_classes_of_the_examples_are_valid_and_wrong_ones_are_refused() {
    assert_eq!(LIBRARIES[0].classes().unwrap().of(72), Class::Slow);
    assert!(LIBRARIES.iter().all(|library| library.classes().is_ok()));
    for wrong in ["1\tslow", "x\tslow\tWhy.", "1\tfine\tWhy."] {
        assert!(Classes::parse(wrong).is_err(), "{wrong}");
    }
}
