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

fn no_verdict(hindrance: &Value, what: &str) -> Signature {
    signature(json!({ "rule": "no_verdict", "hindrance": hindrance, "what": what }))
}

fn limit(what: &str) -> Signature {
    no_verdict(&json!("node"), what)
}

#[test]
fn an_entry_with_the_old_words_of_a_message_covers_its_failure() {
    let outage = |error: &str| signature(json!({ "rule": "no_service", "within": "60s", "error": error }));
    let impossible = |reason: &str| signature(json!({ "rule": "step_impossible", "reason": reason }));
    let failures = [
        no_verdict(&json!("table"), "the hook `setup` has not succeeded"),
        limit("the program needs more than 64 MiB; raise `memory` in the server configuration"),
        limit(
            "the program has more data on its disk than the simulator holds; raise `disk` in the server \
             configuration",
        ),
        limit(
            "the program changes `/etc/a`, but `files` and `folders` of the server configuration are \
             read-only; set `writable = true` for the file in `files`, or put it into the image",
        ),
        limit(
            "a goroutine computes beyond the simulator's work limit, and may be in an endless loop; see \
             `seaworthy-go manual library-reference`",
        ),
        no_verdict(
            &json!({ "client": 4 }),
            "it has given no result in 30s, not even an error after `timeout_ms`; see `seaworthy manual \
             clients`",
        ),
        outage("the hook `after_start` has not succeeded"),
        outage("the server configuration of the node's role or version has no such command"),
        impossible("there is no `role a`: see the `roles` of the server configuration"),
        impossible("store is a server, which has its own timers"),
        impossible("builtin is not a server"),
        impossible("only the lines of Go programs and servers are recorded"),
        death("exit with status 1: I0101 bye, after it logged: F0101 no index", "db.go:60"),
    ];
    assert_covered("projects/old_words/seaworthy.toml", &failures);
}

/// A capsule has the message itself, and gets its signature from that.
#[test]
fn the_stored_facts_of_a_message_have_the_signature_of_its_current_words() {
    let stored = limit("raise `disk` in its table; see `seaworthy-go manual go-system`");
    assert_eq!(stored.as_str(), "no_verdict: node: raise `disk` in the server configuration");
}
