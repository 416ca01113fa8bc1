//! A run that begins at a bookmark has all the state that the steps before it left.

use crate::support::scenario;
use seaworthy_runner::{Bookmark, Run};

const PUT: &str = r#"{ "call": { "put": { "key": "k", "value": "1" } } }"#;

#[test]
fn a_run_has_the_same_outcome_and_log_from_a_bookmark() {
    for (before, after) in [
        (PUT, PUT),
        (r#"{ "call": { "put": { "key": "k", "value": "1" }, "wait": false } }"#, PUT),
        (r#"{ "bind": { "name": "f", "to": 1 } }"#, r#"{ "crash": "f" }"#),
        (r#"{ "hold_applies": 1 }"#, r#"{ "propose": "x" }"#),
        (r#"{ "restart": 1 }"#, r#"{ "propose": "x" }"#),
        (r#"{ "crash": 1 }, { "wipe": 1 }"#, r#"{ "restart": 1 }"#),
        (r#"{ "crash": 1 }, { "backup": 1 }"#, r#"{ "restore": 1 }, { "restart": 1 }"#),
        (r#"{ "reboot": "random" }"#, r#"{ "reboot": "random" }, { "reboot": "random" }"#),
    ] {
        let steps = |last: &str| scenario(&format!(r#""steps": [{{ "elect": 0 }}, {before}{last}]"#));
        let whole = steps(&format!(", {after}"));
        let mut bookmark = Bookmark::default();
        bookmark.moves_to = steps("").steps.len();

        let mut run = || {
            let mut log = Vec::new();
            let mut records = Vec::new();
            let outcome = Run::new(&whole).bookmark(&mut bookmark).log(&mut log).observer(&mut records).run();
            (outcome.unwrap(), log, records.len())
        };
        let (first, first_log, all_records) = run();
        let (second, second_log, later_records) = run();
        assert_eq!(first, second, "{before}");
        assert_eq!(first_log, second_log, "{before}");
        assert!(later_records < all_records, "the run did not begin at the bookmark: {before}");
    }
}
