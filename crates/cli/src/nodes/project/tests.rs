//! Tests of reading a project file, and of what it accepts.

use super::{Project, read};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use seaworthy_campaign::results::{Evidence, EvidenceKind, FailedRun};
use seaworthy_campaign::{Accepted, AcceptedRuns};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::Signature;
use seaworthy_scenario::Seed;
use std::path::Path;

const STALE: &str = "read_safety: stale_read";
const NO_LEADER: &str = "convergence: no_progress elect in end";
const NO_COMMIT: &str = "convergence: no_progress commit in end";
const ASSERTION: &str = "expectation: assert_failed in steps[#]: no_leader: # leads term #";

fn parse(text: &str) -> Result<Project, String> {
    read::project(Path::new("p.toml"), text)
        .map_err(|error| format!("{error} {}", error.problems()[0].advice().unwrap_or_default()))
}

fn entry(keys: &str) -> String {
    format!("[[accept]]\nnode = 'a'\n{keys}\nreason = 'known'\n")
}

fn accepted(keys: &str, scenario: Option<&str>, has_bug: bool) -> Accepted {
    parse(&entry(keys)).expect("the entry is valid").accepted(&["a"], scenario, has_bug)
}

fn failure(signatures: &[&str]) -> FailedRun {
    let mut signatures = signatures.iter().map(|text| Signature::from((*text).to_string()));
    FailedRun {
        trial: None,
        injection_point: None,
        message: None,
        run: 0,
        seed: Seed(7),
        property: None,
        signature: signatures.next(),
        other_signatures: signatures.collect(),
        fails_without_bug: false,
        idle_steps: Vec::new(),
        fails_check_steps: false,
        features: [].into(),
        evidence: Evidence::from([(EvidenceKind::After, [].into())]),
        record: 1,
        digest: "0123456789abcdef".parse().expect("it is a digest"),
    }
}

#[test]
fn an_entry_for_a_harm_accepts_its_wrong_steps_but_one_for_a_step_accepts_no_other() {
    let harm = "read_safety: stale_read";
    let step = "conformance: read_without_round";
    let accepts = |own: &str, signatures: &[&str]| {
        accepted(&format!("signature = '{own}'"), None, false).accepts(&failure(signatures))
    };
    assert!(accepts(harm, &[harm, step]));
    assert!(!accepts(harm, &[step]));
    assert!(!accepts(step, &[harm, step]));
    assert!(!accepts(step, &[step, "conformance: vote_for_older_log"]));
}

#[test]
fn an_error_has_its_line_its_column_and_advice() {
    let many = format!("scenario = [{0}]\nrule = [{0}]", "'stale_read',".repeat(101));

    for (text, position, message) in [
        ("[node.a]\ncommand = 'x".to_string(), "2:13", "invalid TOML"),
        ("[nodes.a]".to_string(), "1:2", "did you mean `node`?"),
        ("[node.a]\ntimeout = '1s'".to_string(), "1:7", "has no `command`"),
        ("[node.a]\ncommand = ['x']".to_string(), "2:11", "expected a string; this is a TOML array"),
        ("[node.a]\ncommand = ' '".to_string(), "2:11", "expected a command"),
        ("[node.a]\ncommand = 'x'\ntimeout = '0s'".to_string(), "3:11", "at least 1ms"),
        ("[node.a]\ngo = '.'\ncommand = 'x'".to_string(), "3:11", "a Go package has no `command`"),
        ("[node.a]\ngo = '.'\ntimeout = '1s'".to_string(), "3:11", "and no `timeout`"),
        ("[node.a]\ngo = ''".to_string(), "2:6", "expected a directory"),
        ("[node.builtin]\ncommand = 'x'".to_string(), "1:7", "Seaworthy's own node"),
        ("[accept]\nnode = 'a'".to_string(), "1:1", "with two brackets"),
        ("\n[[accept]]\nnode = 'a'\nrule = 'stale_read'".to_string(), "2:1", "has no `reason`"),
        ("[[accept]]\nrule = 'stale_read'".to_string(), "1:1", "has no `node`"),
        ("[[accept]]\nnode = 'a@1'".to_string(), "2:8", "without its version"),
        (entry("rule = 'stale_read'").replace("known", " "), "4:10", "the reason is empty"),
        (entry(""), "1:1", "has no `signature`, `rule` or `scenario`"),
        (entry("rule = 'stale_read'\nscenario = []"), "4:12", "at least one"),
        (entry("rule = ['stale_read', 'voted_twise']"), "3:23", "did you mean `voted_twice`?"),
        (entry("rule = 'read_safety'"), "3:8", "its rules are: stale_read"),
        (entry("rule = 'panicked'"), "3:8", "too wide"),
        (entry("rule = 'assert_failed'"), "3:8", "too wide"),
        (entry("rule = 'undecided'"), "3:8", "signature = \"linearizability\""),
        (entry("signature = 'stale_read'"), "3:13", "expected a signature"),
        (entry("signature = 'read_safety: stale_raed'"), "3:13", "did you mean `stale_read`?"),
        (entry("signature = 'durability: stale_read'"), "3:13", "begins with `read_safety: `"),
        (entry(&many), "1:1", "at most 10000"),
    ] {
        let error = parse(&text).unwrap_err();
        assert!(
            error.starts_with(&format!("p.toml:{position}: ")) && error.contains(message),
            "{text}\n{error}"
        );
    }
}

#[test]
fn a_signature_accepts_only_itself_and_a_rule_all_its_signatures() {
    let one = format!("signature = '{NO_LEADER}'");
    let rule = "rule = 'no_progress'";
    let accepts = |keys: &str| {
        [NO_LEADER, NO_COMMIT, STALE].map(|it| accepted(keys, None, false).accepts(&failure(&[it])))
    };
    assert_eq!(accepts(&one), [true, false, false]);
    assert_eq!(accepts(rule), [true, true, false]);
    assert_eq!(accepts("signature = 'convergence: no_progress'"), [false; 3]);
    let other_node = parse(&entry(rule)).unwrap().accepted(&["b"], None, false);
    assert!(!other_node.accepts(&failure(&[NO_LEADER])));
}

#[test]
fn a_scenario_alone_accepts_no_violation_of_safety_or_liveness() {
    let accepts = |scenario, signatures: &[&str]| {
        accepted("scenario = 's'", scenario, false).accepts(&failure(signatures))
    };
    for mild in [&[ASSERTION][..], &["leader_stability: leader_deposed in drill idle"], &[]] {
        assert!(accepts(Some("s"), mild) && !accepts(Some("t"), mild) && !accepts(None, mild), "{mild:?}");
    }
    for grave in [STALE, NO_LEADER, "linearizability", "no_panic: panicked: oh (a.rs:#)"] {
        assert!(!accepts(Some("s"), &[grave]) && !accepts(Some("s"), &[ASSERTION, grave]), "{grave}");
    }
}

#[test]
fn a_run_with_a_second_violation_is_new_and_its_first_is_not_called_absent() {
    let accepted = accepted("rule = ['stale_read', 'no_progress']", None, false);
    let mut known = AcceptedRuns::new(&accepted);
    let run = failure(&[STALE, "linearizability"]);
    assert!(!known.add(&run) && known.runs == 0);
    assert!(accepted.entry_for(&run, None, None).unwrap().contains("\nsignature = \"linearizability\"\n"));
    assert_eq!(known.not_occurred(9), ["accepted, but did not occur in 9 runs: no_progress (p.toml:1)"]);
}

#[test]
fn the_printed_entry_points_to_one_for_another_node() {
    let project = parse(&entry("rule = 'stale_read'")).unwrap();
    let printed = |signature| {
        project.accepted(&["A"], None, false).entry_for(&failure(&[signature]), None, None).unwrap()
    };
    assert!(
        printed("read_safety: stale_read").ends_with("\n# The entry in line 1 accepts this only for \"a\".")
    );
    assert!(!printed("linearizability").contains('#'));
}

#[test]
fn a_rule_reports_each_signature_that_it_accepts() {
    let accepted = accepted("rule = 'no_progress'", None, false);
    let mut known = AcceptedRuns::new(&accepted);
    assert!([NO_COMMIT, NO_LEADER, NO_LEADER].iter().all(|it| known.add(&failure(&[it]))));
    let lines: Vec<String> = known.occurred().into_iter().map(|(_, line)| line).collect();
    let line = |runs, signature| {
        format!("accepted in {runs}, such as seed {}: {signature} (known); may hide another bug", Seed(7))
    };
    assert_eq!(lines, [line("2 runs", NO_LEADER), line("1 run", NO_COMMIT)]);
}

#[test]
fn an_accepted_trial_is_the_example_until_a_random_run_fails_in_its_way() {
    let accepted = accepted("rule = 'no_progress'", None, false);
    let mut known = AcceptedRuns::new(&accepted);
    let trial = FailedRun { seed: Seed(1), trial: "restart".parse().ok(), ..failure(&[NO_LEADER]) };
    assert!(known.add(&trial));
    assert!(known.occurred()[0].1.starts_with("accepted in 1 trial (such as seed 0x1 --trial restart): "));
    assert_eq!(known.json()[0]["trial"], "restart");

    assert!(known.add(&failure(&[NO_LEADER])) && known.add(&trial));
    assert!(known.occurred()[0].1.starts_with("accepted in 1 run and 2 trials, such as seed 0x7: "));
}

#[test]
fn a_failure_that_needs_the_injected_bug_is_never_accepted() {
    let accepted = accepted("rule = 'stale_read'", None, true);
    let run = failure(&[STALE]);
    assert!(!accepted.accepts(&run) && accepted.entry_for(&run, None, None).is_none());
    assert!(accepted.accepts(&FailedRun { fails_without_bug: true, ..run }));
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn the_printed_entry_accepts_its_run(text in prop::collection::vec(any::<char>(), 0..30)) {
        let text: String = text.into_iter().collect();
        let run = failure(&[&format!("no_panic: panicked: {text}"), STALE]);
        let accepted = parse("").unwrap().accepted(&["a"], Some(&text), false);
        let entry = accepted.entry_for(&run, None, None).unwrap();
        prop_assert!(parse(&entry).unwrap_err().contains("the reason is empty"));
        let project = parse(&entry.replace("\nreason = \"\"", "\nreason = 'known'")).unwrap();
        prop_assert!(project.accepted(&["a"], Some(&text), false).accepts(&run));
        for line in entry.lines() {
            prop_assert_eq!(escaped(line), line);
        }
    }

    #[test]
    fn a_damaged_file_is_read_or_refused_with_a_position(
        at in 0..120usize,
        cut in 0..9usize,
        new in any::<char>()
    ) {
        let entry = entry("scenario = ['s', 't']\nrule = 'stale_read'");
        let mut text = format!("[node.a]\ncommand = 'x'\ntimeout = '2s'\n{entry}");
        text.replace_range(at.min(text.len())..(at + cut).min(text.len()), &new.to_string());
        if let Err(error) = read::project(Path::new("p.toml"), &text) {
            prop_assert!(error.render(false, 80).contains("p.toml:"));
        }
    }
}
