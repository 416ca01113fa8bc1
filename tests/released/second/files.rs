//! Opens the capsules, results and traces that the second version wrote.

use super::read;
use crate::program::matches;
use seaworthy::campaign_results::Ledger;
use seaworthy::capsule::Capsule;
use seaworthy::oracles::Judge;
use seaworthy::record::{MessageFacts, Note};
use seaworthy::violation::Violation;
use serde_json::Value;
use sim_core::Observer;
use sim_core::trace::Trace;

/// All but the last have an injected bug. The last fails an assertion after a wiped disk has waived most properties.
const CAPSULES: [&str; 7] = [
    "capsules/convergence.json",
    "capsules/durable_vote.json",
    "capsules/election_safety.json",
    "capsules/linearizability.json",
    "capsules/message_sanity.json",
    "capsules/no_panic.json",
    "wiped_capsule.json",
];

fn capsule(name: &str) -> Capsule {
    Capsule::parse(&read(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

#[test]
fn capsules_keep_their_run_when_they_are_written_again() {
    for name in CAPSULES {
        let old: Value = serde_json::from_str(&read(name)).expect("a capsule is JSON");
        let new: Value = serde_json::from_str(&capsule(name).to_json()).expect("a capsule is JSON");
        for field in ["sim_version", "seed", "events_max", "violation", "digest", "size", "schedule"] {
            assert_eq!(matches(&old[field], &new[field], &Value::Null, field), Ok(()), "{name}");
        }
        assert_eq!(Capsule::parse(&new.to_string()), Ok(capsule(name)), "{name}");
    }
}

#[cfg(feature = "mutations")]
#[test]
fn old_violations_are_grouped_and_named_like_new_ones() {
    use seaworthy::capsule::Answer;
    for name in CAPSULES {
        let capsule = capsule(name);
        let replayed = capsule.replay().expect("its injected bug is known");
        let answer = &replayed.answer;
        assert!(matches!(answer, Answer::Reproduced | Answer::StillFails), "{name}: {answer:?}");
        let (old, new) = (&capsule.violation, replayed.outcome.violation().expect("it fails"));
        assert_eq!(capsule.signature, new.signature(), "{name}");
        assert_eq!((old.signature(), old.rule()), (new.signature(), new.rule()), "{name}");
        // The headline of a panic ends with its position in the source, which moves.
        let headlines = [old, new].map(|one| one.headline().split(" (raft-node/").next().map(String::from));
        assert_eq!(headlines[0], headlines[1], "{name}");
    }
}

#[test]
fn results_keep_their_failures() {
    let failed = |name: &str| Ledger::parse(&read(name)).expect("they are results").failed().count();
    assert_eq!(failed("results/failures.ndjson"), 7);
    assert_eq!(failed("results/failures_part0.ndjson") + failed("results/failures_part1.ndjson"), 7);
    assert_eq!(failed("results/to_resume.ndjson"), 0);
}

/// `traces/waived.ndjson` is left to `commands.txt`: its waivers are not among its records.
#[test]
fn the_oracles_find_in_a_trace_what_its_footer_says() {
    for (name, count) in [("traces/passed.ndjson", 0), ("traces/failed.ndjson", 1)] {
        let text = read(name);
        let trace = Trace::<MessageFacts, Note>::parse(&text).expect("it is a trace");
        let mut judge = Judge::new(trace.header.processes);
        trace.lines.iter().for_each(|(stamp, record)| judge.observe(*stamp, record));

        let footer = text.lines().last().expect("it has a footer");
        let footer: Value = serde_json::from_str(footer).expect("a line is JSON");
        let written: Vec<Violation> = serde_json::from_value(footer["end"]["about"]["violations"].clone())
            .expect("they are violations");
        let summary = |violations: &[Violation]| -> Vec<_> {
            violations.iter().map(|one| (one.record, one.node, one.signature(), one.headline())).collect()
        };
        assert_eq!(written.len(), count, "{name}");
        assert_eq!(summary(judge.violations()), summary(&written), "{name}");
    }
}
