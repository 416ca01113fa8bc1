//! Large data and slow links, and the limits on sizes.

use crate::support::{passes, scenario};
use seaworthy::Scenario;

/// Returns the error about a scenario with these fields.
#[track_caller]
fn refusal(fields: &str) -> String {
    Scenario::parse("x.json", &format!(r#"{{ "name": "x", {fields} }}"#))
        .expect_err("the scenario is refused")
        .render(false, 200)
}

#[test]
fn a_crashed_leader_does_not_send_its_queue() {
    let fields = r#""raft": { "preset": "production" }, "network": { "bandwidth": "100kB/s" }, "steps": [
        { "elect": 0 }, { "until": { "that": "synced" } },
        { "propose": { "command": "x", "bytes": 5000, "count": 100 } }, { "sleep": "10ms" }, { "crash": 0 },
        { "until": { "that": { "single_leader": { "not": 0 } }, "within": "2s" } }]"#;
    assert_eq!(passes(fields), passes(fields));
}

#[test]
#[ignore = "slow"]
fn a_snapshot_arrives_although_a_full_chunk_outlasts_an_election() {
    for raft in [r#""preset": "production""#, "", r#""check_quorum": true, "snapshot_chunk": 200000"#] {
        let fields = format!(
            r#""raft": {{ {raft} }}, "past": {{ "bytes": 500000, "behind": {{ "2": 1000 }} }},
            "network": {{ "bandwidth": "100kB/s" }}, "steps": [{{ "crash": 1 }},
            {{ "call": {{ "op": {{ "put": {{ "key": "k", "value": "v" }} }}, "expect": "ok", "within": "12s" }} }},
            {{ "assert": {{ "leaders_elected": {{ "at_most": 3 }} }} }}]"#
        );
        assert_eq!(passes(&fields), passes(&fields));

        // With some seeds, a chunk is repeated just before its answer arrives.
        let scenario = scenario(&fields);
        for seed in 0..30 {
            let outcome = seaworthy::Run::new(&scenario).seed(seed).run().unwrap();
            assert_eq!(outcome.violation(), None, "seed {seed} with {raft}");
        }
    }
}

#[test]
fn chunks_grow_again_on_a_link_that_has_become_fast() {
    passes(
        r#""raft": { "preset": "production" }, "past": { "bytes": 500000, "behind": { "2": 1000 } },
        "network": { "bandwidth": "20kB/s" }, "steps": [{ "elect": 0 }, { "sleep": "5s" }, { "mark": "fast" },
        { "set_link": { "from": 0, "to": 2, "bandwidth": "unlimited" } }, { "until": { "that": "synced" } },
        { "assert": { "messages": { "kind": "InstallSnapshot", "since": "fast", "at_most": 12 } } }]"#,
    );
}

#[test]
fn too_much_data_is_refused_unless_logs_are_compacted_or_disks_have_a_size() {
    let fields = |header: &str, times: u32, step: &str| {
        format!(
            r#""nodes": 3, {header} "steps": [{{ "repeat": {{ "times": {times}, "steps": [
            {{ "propose": {{ "command": "x", "count": 64, "bytes": 1048576 }} }}, {step}] }} }}]"#
        )
    };
    let wait = r#"{ "until": { "that": "synced" } }"#;
    let error = refusal(&fields("", 5, wait));
    assert!(error.contains("store 321 MiB: expected at most 128 MiB, because `nodes` is 3"), "{error}");
    assert!(error.contains("a run needs up to five times what its nodes store"), "{error}");
    assert!(refusal(r#""nodes": 255, "past": { "bytes": 16777216 }"#).contains("at most 4 MiB"));

    scenario(&fields("", 1, wait));
    scenario(&fields("", 5, r#"{ "snapshot": "all" }"#));
    scenario(&fields(r#""raft": { "snapshot_after": 10 },"#, 5, wait));
    scenario(&fields(r#""storage": { "capacity": 1000000000 },"#, 5, wait));
}

#[test]
fn a_bandwidth_is_read_in_each_spelling_that_has_one_meaning() {
    let fields = |text: &str| format!(r#""nodes": 3, "network": {{ "bandwidth": "{text}" }}"#);
    for (text, bytes) in [
        ("10 MB/s", 10_000_000),
        ("1.5MB/s", 1_500_000),
        ("100 KB/sec", 100_000),
        ("100 Mbps", 12_500_000),
        (".5 KiB / s", 512),
        ("1_000 bytes per second", 1_000),
        ("1gbit/s", 125_000_000),
        ("Unlimited", 0),
    ] {
        assert_eq!(scenario(&fields(text)).network.bandwidth.bytes(), bytes, "{text}");
    }
    for text in ["10mb/s", "10 MBPS", "10 MB", "0 MB/s", "1,000 B/s", "1.5 B/s", "MB/s", "1 éB/s"] {
        assert!(refusal(&fields(text)).contains("not a bandwidth"), "{text}");
    }
}

#[test]
fn a_limit_that_another_field_sets_names_that_field() {
    for (fields, expected) in [
        (r#""past": { "entries": 5000 }"#, "0 to 1000, the value of `past.index`"),
        (
            r#""past": { "sessions": 9 }, "raft": { "sessions_max": 8 }"#,
            "8, the value of `raft.sessions_max`",
        ),
        (r#""steps": [{ "pick": { "name": "p", "count": 4, "from": "all" } }]"#, "3, the value of `nodes`"),
    ] {
        let error = refusal(&format!(r#""nodes": 3, {fields}"#));
        assert!(error.contains(expected), "{error}");
    }
}

#[cfg(all(target_os = "linux", feature = "mutations"))]
#[test]
fn a_run_near_the_limit_needs_less_than_five_times_what_it_stores() {
    use crate::support::{directory_with, shell, text};

    if test_host::skips_until_night("a run that needs 1.3 GiB of memory") {
        return;
    }
    let scenario = r#"{ "name": "large", "nodes": 7, "steps": [{ "until": "single_leader" },
        { "propose": { "command": "x", "bytes": 1048576, "count": 52 } }, { "until": "synced" }] }"#;
    let directory = directory_with("near_the_limit", &[("large.json", scenario)]);
    let script = format!("ulimit -v {}; seaworthy run large.json", 5 * 7 * 52 * 1024);
    let output = shell(&script).current_dir(directory).output().expect("the shell starts");
    assert!(output.status.success(), "{}", text(&output.stderr));
}
