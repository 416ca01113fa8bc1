//! Every report of a failing history shows and names the call that fits nowhere.

use super::brute_force;
use super::cli::{reports, run};
use super::random::{DrawnHistory, Shape, draw};
use crate::support::root;
use seaworthy_checker::linear::{Verdict, check, check_by_search, check_by_zones};
use seaworthy_record::history::Model;
use sim_core::RandomStream;
use test_host::bulk;

#[test]
#[ignore = "slow"]
fn the_first_wrong_return_is_named_whichever_key_it_has() {
    let mut violations = 0;
    let count = bulk(3_000, 100_000);
    for index in 0..count {
        let stream = &mut RandomStream::new(9, "fits nowhere", index);
        let keys = stream.between(1, 4);
        let shape = Shape {
            clients: stream.index(5) + 1,
            operations: stream.index(10) + 4,
            keys,
            unique: stream.coin(),
            weights: *stream.pick(&[[3, 2, 2, 0, 0], [3, 1, 1, 2, 1]]),
            lost: 100,
            failed: 100,
            lies: 400,
            initial: None,
        };
        let DrawnHistory { history, model, .. } = draw(&shape, stream);
        let model = if keys == 1 { Model::register() } else { model };

        let first = brute_force::fits_nowhere(&history, None);
        let checked = check(&history, &model, 1_000_000);
        assert_eq!(checked, check(&history, &model, 1_000_000), "history {index}");
        let by_search = check_by_search(&history, &model, 1_000_000).verdict;
        for verdict in [checked.verdict, by_search].into_iter().chain(check_by_zones(&history, &model)) {
            let named = match verdict {
                Verdict::Violation(explanation) => Some(explanation.fits_nowhere),
                Verdict::Linearizable | Verdict::Undecided { .. } => None,
            };
            assert_eq!(named, first, "history {index}: {history:#?}");
        }
        violations += u64::from(first.is_some());
    }
    assert!(violations > count / 3, "{violations}");
}

/// Expects that text, JSON and page show the read on line `call`, which returned 1 on line `end`.
#[track_caller]
fn is_shown(history: &str, call: usize, end: usize) -> String {
    let (out, document) = reports(&[], history.as_bytes(), 1);
    let blame =
        format!("get #{call} fits nowhere: the history is linearizable until it returns 1 at #{end}\n");
    let is_row = |line: &str| line.contains(&format!("called #{call} ")) && line.ends_with("read 1");
    assert!(out.contains(&blame) && out.lines().any(is_row) && out.lines().count() < 40, "{out}");

    let violation = &document["violation"];
    assert!(
        violation["fits_nowhere"]["call"]["event"] == call && violation["is_first"] == true,
        "{violation}"
    );
    assert!(violation["operations"].as_array().expect("a list").contains(&violation["fits_nowhere"]));

    let path = format!("{}/fits_nowhere_{call}_{end}.html", env!("CARGO_TARGET_TMPDIR"));
    run(&["-", "--html", &path], history.as_bytes(), 1);
    let page = std::fs::read_to_string(path).expect("the page is written");
    assert!(page.contains(&format!("class=\"misfit\" data-call=\"{call}\"")), "no bar for #{call}");
    assert!(
        page.contains(&format!("The get #{call} of process")) && page.contains(&blame[..blame.len() - 1])
    );
    out
}

fn put(process: usize, value: usize) -> String {
    format!("{process} :invoke :write {value}\n{process} :ok :write {value}\n")
}

#[test]
fn a_stale_read_after_many_calls_is_shown_with_the_last_writes() {
    let path = root().join("tests/histories/hidden_stale_read.txt");
    let history = std::fs::read_to_string(path).expect("the file exists");
    let last = history.lines().count();
    let out = is_shown(&history, last - 1, last);
    for part in ["earlier calls)", &format!("called #{} ", last - 3), &format!("called #{} ", last - 5)] {
        assert!(out.contains(part), "{part} is not in {out}");
    }

    let history = put(0, 1).repeat(60) + &put(0, 2) + "1 :invoke :read nil\n1 :ok :read 1\n";
    is_shown(&(history + &put(0, 3).repeat(50)), 123, 124);
}

#[test]
fn a_stale_read_that_overlaps_many_calls_is_shown() {
    // Each of these could have written 1, if it had found what it expected.
    let overlapping: String = (10..50).map(|process| format!("{process} :invoke :cas [9 1]\n")).collect();
    let history = put(0, 1) + &put(0, 2) + "1 :invoke :read nil\n" + &overlapping + "1 :ok :read 1\n";
    let out = is_shown(&history, 5, 46);
    assert!(out.contains("put 2") && out.contains("more calls)") && out.contains("called #45 "), "{out}");

    // A picture has at most 1,000 calls.
    let others: String = (10..1_300).map(|value| put(0, value)).collect();
    is_shown(&(put(0, 1) + &put(0, 2) + "1 :invoke :read nil\n" + &others + "1 :ok :read 1\n"), 5, 2_586);
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn the_violation_of_a_run_names_the_call_in_its_first_line() {
    let scenario = "scenarios/mutations/read_before_applied.json";
    let path = format!("{}/fits_nowhere_run.html", env!("CARGO_TARGET_TMPDIR"));
    let report = |options: &[&str]| {
        let output =
            crate::support::program().current_dir(root()).args(["run", scenario]).args(options).output();
        crate::support::text(&output.expect("the program runs").stdout)
    };

    // A later read is correct, but also conflicts with the stale one.
    let out = report(&["--html", &path]);
    let blame = out.lines().find(|line| line.contains("fits nowhere")).expect("a call is named").trim();
    let (call, rest) = blame.split_once(" fits nowhere: ").expect("it is in the line");
    assert!(rest.starts_with("the history is linearizable until it returns 1 at"), "{out}");
    assert!(out.contains(&format!("not linearizable:\n  {blame}\n")), "{out}");
    let lists_read = |value: u8| out.contains(&format!("  read {value}"));
    assert!(lists_read(1) && !lists_read(2), "{out}");

    let page = std::fs::read_to_string(&path).expect("the page is written");
    assert!(page.contains(blame) && page.contains(&format!("The {call} of client")));
    assert!(report(&["--format", "json"]).contains(blame));
}
