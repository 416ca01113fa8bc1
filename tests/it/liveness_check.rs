//! The liveness check at the end of a run: which nodes take part, and when it is skipped.

use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_record::record::Record;
use seaworthy_runner::Run;
use seaworthy_scenario::Scenario;
use sim_core::{Fault, Stamp};

fn play(nodes: u16, members: &str, seed: u64) -> (Outcome, Vec<(Stamp, Record)>) {
    let text = format!("{{ \"name\": \"small\", \"nodes\": {nodes}, {members} }}");
    let scenario =
        Scenario::parse("small.json", &text).unwrap_or_else(|error| panic!("{}", error.render(false, 100)));
    let mut records = Vec::new();
    let outcome = Run::unchecked(&scenario).seed(seed).observer(&mut records).run().expect("no bug is named");
    assert_eq!(outcome.verdict, Verdict::Passed, "seed {seed}: {:?}", outcome.violations);
    (outcome, records)
}

/// Returns the nodes that take part in the liveness check (the core), and the records since it began.
fn liveness_check(records: &[(Stamp, Record)]) -> (Vec<u16>, &[(Stamp, Record)]) {
    let begins = |record: &Record| match record {
        Record::Captioned { text, .. } => text.strip_prefix("end: heal ").map(ToString::to_string),
        _ => None,
    };
    let (place, text) = records
        .iter()
        .enumerate()
        .find_map(|(place, (_, record))| begins(record).map(|text| (place, text)))
        .expect("the beginning of the liveness check is recorded");
    let (names, _) = text.split_once(" over ").expect("it names the links");
    (names.split([',', ' ']).filter_map(|name| name.parse::<u16>().ok()).collect(), &records[place..])
}

/// Returns the links between nodes that delivered messages.
fn used_links(records: &[(Stamp, Record)], nodes: u16) -> Vec<(u16, u16)> {
    let mut links: Vec<(u16, u16)> = records
        .iter()
        .filter_map(|(_, record)| match record {
            Record::Delivered { id, .. } if id.from.0.max(id.to.0) < nodes => Some((id.from.0, id.to.0)),
            _ => None,
        })
        .collect();
    links.sort_unstable();
    links.dedup();
    links
}

fn last_mark(records: &[(Stamp, Record)]) -> &str {
    let last = records.iter().rev().find_map(|(_, record)| match record {
        Record::Captioned { text, .. } => Some(text.as_str()),
        _ => None,
    });
    last.expect("the result of the liveness check is recorded")
}

const GUARDED: &str = r#""raft": { "pre_vote": true, "check_quorum": true }"#;
const WORK: &str =
    r#""steps": [ { "until": { "that": "single_leader" } }, { "propose": "a" }, { "sleep": "100ms" } ]"#;

#[test]
fn random_cores_make_progress_without_the_other_nodes() {
    let mut cores = Vec::new();
    for seed in 0..20 {
        let (outcome, records) =
            play(5, &format!(r#"{WORK}, "end": {{ "live": {{ "core": "quorum" }} }}"#), seed);
        let (core, after) = liveness_check(&records);
        assert!((3..5).contains(&core.len()), "{core:?}");
        assert!(used_links(after, 5).iter().all(|(from, to)| core.contains(from) && core.contains(to)));
        assert!(last_mark(&records).starts_with("live: "), "{}", last_mark(&records));
        assert_eq!(outcome.excused(), None);
        cores.push(core);
    }
    cores.sort();
    cores.dedup();
    assert!(cores.len() > 5, "the core depends on the seed: {cores:?}");
}

/// Returns the number of links from this node to the rest of the core that the liveness check leaves open.
fn open_links(after: &[(Stamp, Record)], core: &[u16], from: u16) -> usize {
    let is_cut = |to: u16| {
        let cut = |record: &Record| {
            matches!(record, Record::Injected { fault: Fault::Cut { from: one, to: other, .. } }
                if (one.0, other.0) == (from, to))
        };
        after.iter().any(|(_, record)| cut(record))
    };
    core.iter().filter(|to| **to != from && !is_cut(**to)).count()
}

#[test]
fn in_a_chain_or_bridge_nodes_receive_only_from_their_neighbours() {
    for shape in ["chain", "bridge"] {
        let mut sizes = Vec::new();
        for seed in 0..20 {
            let end = format!(
                r#""end": {{ "live": {{ "core": {{ "quorum": {{ "connectivity": "{shape}" }} }} }} }}"#
            );
            let (_, records) = play(5, &format!("{GUARDED}, {WORK}, {end}"), seed);
            let (core, after) = liveness_check(&records);
            let (_, begin) = &after[0];
            let phrase = format!(" over a {shape}, then");
            let is_recorded = matches!(begin, Record::Captioned { text, .. } if text.contains(&phrase));
            assert!(is_recorded, "{shape} seed {seed}: {begin:?}");
            let mut degrees: Vec<usize> = core.iter().map(|node| open_links(after, &core, *node)).collect();
            degrees.sort_unstable();
            let mut expected = vec![1; core.len()];
            match shape {
                "chain" => expected[2..].fill(2),
                // The middle node of a bridge has links to all others.
                _ => expected[core.len() - 1] = core.len() - 1,
            }
            assert_eq!(degrees, expected, "{shape} seed {seed}");
            let links = used_links(after, 5);
            for node in &core {
                let used = links.iter().filter(|(from, _)| from == node).count();
                assert!(used <= open_links(after, &core, *node), "{shape} seed {seed}: {links:?}");
            }
            assert!(last_mark(&records).starts_with("live: "));
            sizes.push(core.len());
        }

        assert!(sizes.contains(&3) && sizes.contains(&4), "{sizes:?}");
    }
}

#[test]
fn without_pre_vote_every_link_is_open_and_the_reason_is_recorded() {
    let end = r#""end": { "live": { "core": { "quorum": { "connectivity": "chain" } } } }"#;
    let (_, records) = play(5, &format!("{WORK}, {end}"), 1);
    let is_recorded = records.iter().any(|(_, record)| {
        let phrase = "every link (not all nodes have pre_vote";
        matches!(record, Record::Captioned { text, .. } if text.contains(phrase))
    });
    assert!(is_recorded, "the reason is recorded");
}

/// Returns steps that damage the first byte of the logs of these nodes, so that they refuse to start.
fn damaged(nodes: &str) -> String {
    format!(
        r#""steps": [ {{ "until": {{ "that": "single_leader" }} }}, {{ "propose": "a" }}, {{ "sleep": "300ms" }},
            {{ "crash": {nodes} }}, {{ "rot": {{ "nodes": {nodes}, "file": "log", "at": 0 }} }} ]"#
    )
}

#[test]
fn the_cluster_must_make_progress_without_a_node_that_cannot_start() {
    let (outcome, records) = play(3, &damaged("1"), 1);
    assert_eq!(outcome.excused(), None);
    assert!(last_mark(&records).starts_with("live: "), "{}", last_mark(&records));
}

#[test]
fn the_liveness_check_is_skipped_if_no_quorum_can_start() {
    let (outcome, records) = play(3, &damaged("[0, 1]"), 1);
    let why = outcome.excused().expect("no node can be elected");
    assert!(why.contains("nodes 0 and 1 cannot start"), "{why}");
    assert!(last_mark(&records).contains(why));
}

#[test]
fn a_pending_change_on_a_paused_leader_counts_towards_the_quorum() {
    let steps = |changed: u16| {
        format!(
            r#""steps": [ {{ "campaign": 1 }}, {{ "until": {{ "that": {{ "leader_is": 1 }} }} }}, {{ "propose": "a" }},
            {{ "sleep": "300ms" }}, {{ "crash": 0 }}, {{ "rot": {{ "nodes": 0, "file": "log", "at": 0 }} }}, {{ "pause": 1 }},
            {{ "change": {{ "to": 1, "changes": "learner +{changed}", "expect": "any" }} }} ]"#
        )
    };
    // Node 0 cannot start, so the voters 0 and 1 have no quorum.
    let (outcome, _) = play(3, &steps(2), 1);
    let why = outcome.excused().expect("0 and 1 have no quorum without 0");
    assert!(why.contains("leaves no quorum of nodes 0 and 1"), "{why}");
    assert_eq!(play(3, &steps(0), 1).0.excused(), None);
}

#[test]
fn nodes_with_unnoticed_disk_errors_stop_before_the_core_is_chosen() {
    // The sync has failed when the liveness check begins, but the nodes learn it 40 ms later, or their disks
    // stall until then.
    for (storage, stall) in
        [(r#""storage": { "notice": { "constant": "40ms" } }, "#, ""), ("", r#"{ "hold_writes": [1, 2] },"#)]
    {
        let steps = format!(
            r#"{storage}"steps": [ {{ "campaign": 0 }}, {{ "until": {{ "that": {{ "leader_is": 0 }} }} }}, {{ "sleep": "200ms" }},
            {stall} {{ "fail_write": {{ "nodes": [1, 2], "what": "fsync" }} }},
            {{ "propose": {{ "to": 0, "command": "a" }} }}, {{ "sleep": "10ms" }}, {{ "assert": {{ "up": 3 }} }} ],
            "end": {{ "live": {{ "core": "quorum" }} }}"#
        );

        for seed in 0..10 {
            let (_, records) = play(3, &steps, seed);
            let (core, after) = liveness_check(&records);
            // Nodes outside the core may crash after it is chosen. These two must stop before that.
            let before = &records[..records.len() - after.len()];
            let mut stopped: Vec<u16> = before
                .iter()
                .filter_map(|(_, record)| match record {
                    Record::Crashed { process, .. } => Some(process.0),
                    _ => None,
                })
                .collect();
            stopped.sort_unstable();
            assert_eq!(stopped, [1, 2], "seed {seed}");
            assert!(core.iter().any(|node| *node > 0), "one of them is in the core: {core:?}");
            assert!(last_mark(&records).starts_with("live: "), "{}", last_mark(&records));
        }
    }
}

#[test]
fn removed_nodes_are_ignored_and_implicit_joint_configurations_end() {
    let steps = r#""steps": [ { "until": { "that": "single_leader" } }, { "propose": "a" }, { "sleep": "300ms" },
        { "change": { "changes": ["-0", "-1"], "transition": "implicit" } } ]"#;
    for seed in 0..10 {
        let (outcome, records) = play(5, steps, seed);
        let last = records.iter().rev().find_map(|(_, record)| match record {
            Record::Noted { note: seaworthy_record::record::Note::Members { members, .. }, .. } => {
                Some(members)
            }
            _ => None,
        });
        let members = last.expect("a configuration is recorded");
        assert_eq!((members.voters.len(), members.is_joint()), (3, false), "seed {seed}");
        assert!(
            outcome.run_stats.changes >= 2,
            "seed {seed}: the change enters and leaves the joint configuration"
        );
    }
}

#[test]
fn pending_calls_are_answered_during_the_liveness_check() {
    let workload = r#""workload": { "clients": 3, "operations": 50, "think": ["0ms", "2ms"] }"#;
    let steps = r#""steps": [ { "until": { "that": "single_leader" } }, { "sleep": "50ms" },
        { "isolate": "leader" }, { "sleep": "20ms" } ]"#;
    let (outcome, _) = play(3, &format!("{workload}, {steps}"), 3);
    assert!(outcome.run_stats.calls > 3);
    assert_eq!(outcome.run_stats.calls, outcome.run_stats.answers, "every call has an answer");
}

#[test]
#[ignore = "slow"]
fn the_time_limit_allows_for_snapshots_that_queue_up_on_a_slow_disk() {
    let cluster = r#""raft": { "snapshot_after": 1 },
        "storage": { "write": { "constant": "15ms" }, "notice": { "constant": "15ms" } }"#;
    let work = r#"{ "sleep": "2s" }, { "propose": { "command": "x", "count": 4000 } }"#;

    // The snapshots are pending when the check begins.
    play(1, &format!(r#"{cluster}, "steps": [{work}, {{ "sleep": "200ms" }}]"#), 0);
    // They follow later, and the requests wait behind them.
    play(1, &format!(r#"{cluster}, "steps": [{work}], "end": {{ "live": {{ "each_request": true }} }}"#), 0);
}
