//! Tests of reading and merging results.

use super::{CHUNK, Campaign, CampaignResults, Chunk, FailedRun, Reader};
use proptest::collection::vec;
use proptest::prelude::*;
use seaworthy_failure::SIM_VERSION;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_fuzz::Tally;
use seaworthy_record::violation::Property;
use seaworthy_scenario::Seed;

fn campaign(seed: &str) -> Campaign {
    Campaign::new(seed.to_string(), "portfolio".to_string(), None, None)
}

/// Returns a chunk with `runs` runs. Every third chunk has a failure.
fn chunk(number: u64, runs: u64) -> Chunk {
    let begin = number * CHUNK;
    let digest: Fingerprint = format!("{:016x}", number + 7).parse().expect("it is a digest");
    let fails = number % 3 == 2;
    let found = FailedRun {
        trial: None,
        injection_point: None,
        message: None,
        run: begin,
        seed: Seed(number),
        property: Some(Property::LogMatching),
        signature: None,
        other_signatures: Vec::new(),
        fails_without_bug: false,
        idle_steps: Vec::new(),
        fails_check_steps: false,
        features: [].into(),
        evidence: super::Evidence::new(),
        record: 1_000 - number,
        digest,
    };
    let tally = Tally { runs: runs - u64::from(fails), events: number, digest: number, ..Tally::default() };
    Chunk { number, runs, tally, failed: if fails { vec![found] } else { Vec::new() }, ..Chunk::default() }
}

fn results(chunks: impl IntoIterator<Item = (u64, u64)>) -> CampaignResults {
    let mut results = CampaignResults::new(campaign("0x1"), Some(10 * CHUNK));
    for (number, runs) in chunks {
        results.add(chunk(number, runs)).expect("they agree");
    }
    results
}

fn merged(one: &CampaignResults, other: &CampaignResults) -> CampaignResults {
    let mut both = one.clone();
    both.merge(other.clone()).expect("they are of one campaign");
    both
}

fn many_results() -> impl Strategy<Value = CampaignResults> {
    let chunks = vec((0..10u64, prop_oneof![Just(CHUNK), Just(9)]), 0..8);
    let build = prop_oneof![Just(None), Just(Some("a")), Just(Some("b"))];
    (chunks, build).prop_map(|(chunks, build)| {
        let mut results = results(chunks);
        results.campaign.build = build.map(ToString::to_string);
        results
    })
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn merging_is_commutative_associative_and_idempotent(
        a in many_results(),
        b in many_results(),
        c in many_results()
    ) {
        prop_assert_eq!(merged(&a, &b), merged(&b, &a));
        prop_assert_eq!(merged(&merged(&a, &b), &c), merged(&a, &merged(&b, &c)));
        prop_assert_eq!(merged(&a, &a), a.clone());
        prop_assert_eq!(CampaignResults::parse(&a.text()), Ok(a));
    }
}

#[test]
fn missing_runs_are_listed() {
    assert_eq!(results((0..10).map(|number| (number, CHUNK))).holes(), []);
    assert_eq!(results([]).holes(), [(0, 10 * CHUNK - 1)]);
    let some = results([(1, CHUNK), (2, 9), (5, CHUNK)]);
    assert_eq!(some.holes(), [(0, 255), (521, 1_279), (1_536, 2_559)]);
    let mut open = CampaignResults::new(campaign("0x1"), None);
    open.add(chunk(1, CHUNK)).expect("there is no other version");
    assert_eq!(open.holes(), [(0, 255)], "the number of runs is open");
    let mut extended = some.clone();
    extended.merge(open).expect("they are of one campaign");
    assert_eq!(extended.bound(), None, "there is no limit");
    assert!(some.has(1) && !some.has(2) && !some.has(3));
}

#[test]
fn equal_failures_are_grouped_and_sorted_by_length() {
    let all = results((0..10).map(|number| (number, CHUNK)));
    let groups = all.groups();
    assert_eq!(groups.len(), 1);
    assert_eq!(groups[0].all.len(), 3);
    assert_eq!(groups[0].shortest.seed, Seed(8));
    assert_eq!(all.runs(), 10 * CHUNK);
    assert_eq!(all.tally().runs, 10 * CHUNK - 3);
}

#[test]
fn a_signature_of_an_earlier_version_agrees_and_groups_with_a_new_one() {
    let with = |chunks: &[(u64, u64)], signature: &str| {
        let text = results(chunks.iter().copied()).text();
        let text = text.replace(r#""signature":null"#, &format!(r#""signature":"{signature}""#));
        CampaignResults::parse(&text).expect("it is valid")
    };
    let old = with(
        &[(2, CHUNK), (5, 9)],
        "log_matching: # have an entry of term # at #, but different logs up to it",
    );
    let both = merged(&old, &with(&[(5, CHUNK), (8, CHUNK)], "log_matching: logs_differ"));
    let all = merged(&both, &with(&[(11, CHUNK)], "log_matching: gap_in_log"));
    assert_eq!(all.groups().iter().map(|group| group.all.len()).collect::<Vec<_>>(), [1, 3]);
}

#[test]
fn contradictory_results_are_rejected() {
    let mut one = results([(1, CHUNK)]);
    let other = Chunk { tally: Tally { runs: CHUNK, ..Tally::default() }, ..chunk(1, CHUNK) };
    let error = one.add(other).expect_err("the results differ").to_string();
    assert!(error.contains("runs 256 to 511 have two different results"), "{error}");
    // This chunk ended early, at a failure that the complete one does not have.
    let mut cut = chunk(1, 9);
    cut.failed = vec![FailedRun { run: CHUNK + 3, ..chunk(2, CHUNK).failed[0].clone() }];
    assert!(one.add(cut.clone()).is_err(), "the longer one says that this run did not fail");
    let mut other = results([]);
    other.add(cut).expect("there is no other version");
    assert!(other.merge(one.clone()).is_err(), "in any order");
    let error =
        one.merge(CampaignResults::new(campaign("0x2"), None)).expect_err("the results differ").to_string();
    assert!(error.contains("seed 0x2 there, 0x1 here"), "{error}");
}

#[test]
fn an_incomplete_last_line_is_ignored_and_other_invalid_lines_are_errors() {
    let all = results([(0, CHUNK), (1, CHUNK), (2, CHUNK)]);
    let text = all.text();
    let cut = &text[..text.len() - 5];
    assert_eq!(CampaignResults::parse(cut), Ok(results([(0, CHUNK), (1, CHUNK)])));

    let lines: Vec<&str> = text.lines().collect();
    // A campaign that was killed after its first line gets the planned number of runs later.
    let without_bound = format!("{}\n{}\n", lines[0], lines[2]);
    let mut begun = CampaignResults::parse(&without_bound).expect("it is the beginning of one");
    begun.extend(Some(10 * CHUNK));
    assert_eq!(begun, results([(0, CHUNK)]));

    for (bad, expected) in [
        (String::new(), "the file is empty"),
        (lines[0][..20].to_string(), "its first line is incomplete"),
        ("{}\n".to_string(), "line 1"),
        (format!("{}\n", lines[2]), "line 1: expected the campaign"),
        (format!("{text}{}\n", lines[0].replace("0x1", "0x2")), "line 6: a second campaign begins"),
        (format!("{text}{{\"chunk\":\n"), "line 6: a key without a value"),
        (text.replace("\"runs\":256", "\"runs\":255"), "line 5: the numbers of chunk 2 are inconsistent"),
        (
            text.replace("\"number\":1,", "\"number\":99999999999999,"),
            "line 4: the numbers of chunk 99999999999999",
        ),
        (
            text.replace("\"seed\":\"0x2\"", "\"sead\":\"0x2\""),
            "line 5: chunk.failed[0]: unknown field `sead`",
        ),
    ] {
        let error = CampaignResults::parse(&bad).expect_err("it is invalid").to_string();
        assert!(error.contains(expected), "{expected}: {error}");
    }
}

/// Several processes did this with one file, before they locked it. `cat` does it with the files of shards.
#[test]
fn the_same_campaign_may_begin_several_times() {
    let [one, other] = [(0, CHUNK), (1, CHUNK)].map(|chunk| results([chunk]));
    let mut reader = Reader::default();
    for line in (one.text() + &other.text()).lines() {
        reader.line(line).expect("the runs agree");
    }
    assert_eq!(reader.restart(), Some(4));
    assert_eq!(reader.finish(), Ok(merged(&one, &other)));
}

#[test]
fn another_build_is_recognized_if_both_are_known() {
    let of = |build: Option<&str>| Campaign { build: build.map(ToString::to_string), ..campaign("0x1") };
    assert!(of(Some("a")).is_of_another_build(&of(Some("b"))));
    assert!(!of(Some("a")).is_of_another_build(&of(Some("a"))));
    assert!(!of(Some("a")).is_of_another_build(&of(None)), "results of the first release can be resumed");
    assert!(of(None).is_of_another_build(&Campaign { sim_version: SIM_VERSION - 1, ..of(None) }));
    assert_eq!(of(Some("a")).differences(&of(Some("b"))), [""; 0]);
}

/// Results outlive the version that wrote them: they can be read and merged with others of the same version.
#[test]
fn results_of_an_older_version_can_be_read_and_merged_with_each_other_only() {
    let own = text_of(SIM_VERSION, [(0, CHUNK), (1, CHUNK)]);
    let one = text_of(SIM_VERSION - 1, [(0, CHUNK)]);
    let other = text_of(SIM_VERSION - 1, [(1, CHUNK)]);
    let read = |text: &str| CampaignResults::parse(text).expect("older versions are accepted");
    let mut merged = read(&one);
    merged.merge(read(&other)).expect("they have the same version");
    assert_eq!(merged.chunks().count(), 2);
    let error = merged.merge(read(&own)).expect_err("the versions differ").to_string();
    assert!(error.contains(&format!("sim_version {SIM_VERSION} there, {} here", SIM_VERSION - 1)), "{error}");
}

fn text_of(version: u32, chunks: impl IntoIterator<Item = (u64, u64)>) -> String {
    let text = results(chunks).text();
    text.replace(&format!("\"sim_version\":{SIM_VERSION}"), &format!("\"sim_version\":{version}"))
}

#[test]
fn only_random_runs_show_what_failures_have_in_common() {
    let mut passes = chunk(0, 30);
    passes.tally.activity.runs = 30;
    let mut results = results([]);
    results.add(passes).unwrap();

    let run = FailedRun { features: ["a slow disk".to_string()].into(), ..chunk(2, 1).failed.remove(0) };
    let trial = FailedRun { trial: "random+kill,0,1,0,0".parse().ok(), ..run.clone() };
    let other = FailedRun { features: [].into(), ..trial.clone() };
    for (all, counts) in [
        (vec![&run, &run, &trial], vec![2]),
        (vec![&trial, &trial], vec![]),
        (vec![&run, &run, &other], vec![]),
    ] {
        let features = super::Group { shortest: all[0], all }.common_features(&results);
        assert_eq!(Vec::from_iter(features.iter().map(|it| it.failures)), counts);
    }
}
