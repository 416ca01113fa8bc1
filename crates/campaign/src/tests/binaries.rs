//! Tests of capsules whose binaries have changed.

use super::engine::Fake;
use super::{RESTART, run, scenario};
use seaworthy_failure::capsule::{Answer, Capsule, Standing};
use seaworthy_failure::recordings::Recordings;
use seaworthy_runner::Limits;

#[test]
fn another_build_is_named_and_counts_as_a_fix_only_after_further_seeds() {
    let fake = Fake::register("rebuilt");
    fake.switches().forgets = true;
    let scenario = scenario("rebuilt", RESTART);
    let capsule = Capsule::of(&scenario, &run(&scenario, 1), Limits::of(&scenario)).unwrap().unwrap();
    let capsule = Capsule::parse(&capsule.to_json()).unwrap();
    assert_eq!(Vec::from_iter(capsule.files.files().map(|file| &*file.name)), ["libc.so.6", "server"]);

    let regress = || capsule.regress_with(&Recordings::default(), || capsule.search_nearby(8)).unwrap();
    let same = regress();
    assert_eq!(same.replayed.answer, Answer::Reproduced);
    assert!(same.search.is_none() && !same.reason.contains("build"), "{}", same.reason);

    fake.switches().build = 1;
    let edited = regress();
    assert_eq!(edited.standing, Standing::Unexpected);
    assert_eq!(edited.reason, "still there, in nearby run 1 (the capsule has another build of server)");

    fake.switches().forgets = false;
    let fixed = regress();
    assert_eq!(fixed.standing, Standing::AsExpected);
    assert_eq!(fixed.reason, "not found in 8 nearby runs (the capsule has another build of server)");
}
