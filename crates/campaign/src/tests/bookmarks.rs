//! Tests of runs that begin at a [`Bookmark`].

use super::engine::Fake;
use super::{RESTART, run, scenario};
use seaworthy_runner::{Bookmark, Run};
use seaworthy_scenario::{Scenario, Seed};

/// Makes the `parent` with a bookmark after some steps, and then the `child`. Both must have the outcome, and
/// so the digest, that they have without it. Returns whether the child has begun at the bookmark.
fn resumes(parent: &Scenario, steps: usize, child: &Scenario) -> bool {
    let mut bookmark = Bookmark::default();
    bookmark.moves_to = steps;

    let skips_records = [parent, child].map(|scenario| {
        let mut records = Vec::new();
        let outcome = Run::new(scenario)
            .bookmark(&mut bookmark)
            .observer(&mut records)
            .run()
            .expect("the node can run the scenario");
        assert_eq!(outcome, run(scenario, scenario.seed.0), "after {steps} steps");
        outcome.records > records.len() as u64
    });
    skips_records == [false, true]
}

#[test]
fn a_bookmark_changes_no_digest_and_serves_only_a_run_with_the_same_past() {
    Fake::register("bookmarks");
    let parent = scenario("bookmarks", RESTART);
    assert!(resumes(&parent, 2, &parent));

    let longer = scenario("bookmarks", r#"{ "sleep": "150ms" }, { "kill": 1 }"#);
    assert!(resumes(&parent, 1, &longer));
    assert!(!resumes(&longer, 1, &parent));
    assert!(!resumes(&parent, 2, &longer));
    assert!(!resumes(&parent, 2, &parent.clone().seeded(Seed(7))));
}

#[test]
#[ignore = "slow"]
fn a_drawn_run_has_the_same_digest_from_a_bookmark() {
    let mut resumed = 0;
    for seed in 0..12 {
        let drawn = seaworthy_fuzz::within_model(seaworthy_fuzz::draw(seed)).seeded(Seed(seed));
        for quarters in 1..4 {
            resumed += u32::from(resumes(&drawn, drawn.steps.len() * quarters / 4, &drawn));
        }
    }
    assert!(resumed >= 24, "{resumed} of 36");
}
