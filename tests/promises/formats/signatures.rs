//! Matches the signatures of stored `[[accept]]` entries with today's failures.

use crate::program::read;
use seaworthy_record::violation::{Signature, Violation};
use serde_json::{Value, json};
use sim_core::{ProcessId, Stamp, VirtualTime};

/// Returns the signatures of the entries in a project file. Each is a string in double quotes.
fn accepted(project: &str) -> Vec<Signature> {
    let text = read(project);
    let strings = text.lines().filter_map(|line| line.strip_prefix("signature = "));
    strings.map(|string| serde_json::from_str(string).expect("it is a string")).collect()
}

fn signature(facts: Value) -> Signature {
    let facts = serde_json::from_value(facts).expect("they are facts");
    Violation::of(facts, Stamp { number: 1, at: VirtualTime::ZERO }, Some(ProcessId(0))).signature()
}

fn death(message: &str, location: &str) -> Signature {
    signature(json!({ "rule": "panicked", "message": message, "location": location }))
}

/// Checks that each entry covers the failure at its position, and not that of the entry before it.
fn assert_covered(project: &str, failures: &[Signature]) {
    let entries = accepted(project);
    assert_eq!(entries.len(), failures.len());
    for (entry, failure) in entries.iter().zip(failures) {
        assert!(entry.covers(failure), "`{entry}` does not cover `{failure}`");
    }
    for (entry, other) in entries.iter().skip(1).zip(failures) {
        assert!(!entry.covers(other), "`{entry}` covers `{other}`");
    }
}

#[test]
fn an_entry_with_an_old_form_of_a_signature_covers_its_failure() {
    let error = r#"503 {"error":"no leader","code":14}"#;
    let anomaly = |name: &str| Signature::from(format!("linearizability: not_linearizable {name}"));
    let failures = [
        signature(json!({ "rule": "vote_not_durable", "term": 3, "candidate": 0, "disk": "no_vote" })),
        death("bad chunk 7; -- stack trace:; | \t/tan/db.go:12", "db.go:60"),
        death("no file .tmpA1cdef", "db.go:60"),
        signature(json!({ "rule": "no_service", "within": "60s", "error": error })),
        death("exit with status 1: Error: 'no log'", "db.go:60"),
        death("exit with status 1: INFO bye, after it logged: no log", "db.go:60"),
        death("no vote, with the fatal line: FATAL no disk", "db.go:60"),
        death("bad index", "store+0x1a2b"),
        death("bad term", "libraft.so.2+0x1a2b, called from main.c:7"),
        death("the program was ended by SIGSEGV", "replication.c:7"),
        anomaly("lost_write"),
        anomaly("stale_read"),
    ];
    assert_covered("projects/old_signatures/seaworthy.toml", &failures);
}
