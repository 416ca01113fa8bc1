//! The Raft events that a server prints.

use super::Project;
use seaworthy::RunWarningKind;
use test_host::{assert_omits, needs};

const ALL: &str = "tells = ['boot', 'role', 'term', 'vote', 'append', 'persist', 'commit', 'config']";

const TRUSTS: &str = "this trusts the events that the server prints";

impl Project {
    /// Returns the Raft store with these switches, whose key `events` has these fields.
    fn with_events(name: &str, switches: &str, fields: &str) -> Self {
        let project = Self::raft_store(&format!("events-{name}"), switches, "members");
        project.add_events(fields);
        project
    }

    fn add_events(&self, fields: &str) {
        let file = std::fs::read_to_string(self.0.join("seaworthy.toml")).expect("the project has its file");
        self.write("seaworthy.toml", &format!("{file}events = {{ prefix = 'EVENT ', {fields} }}\n"));
    }

    /// Returns the store with one node, which prints these lines before it starts.
    fn printing(name: &str, lines: &[&str], fields: &str) -> Self {
        let arguments = "arguments = ['-c', 'cat /lines; exec /opt/store serve /data on']";
        let keys = format!("program = '/bin/sh'\nfolders = ['store']\n{arguments}\nevents = {{ {fields} }}");
        let project = Self::new(&format!("events-{name}"), "");
        project.set(&format!("{keys}\nfiles.'/lines' = '''\n{}\n'''", lines.join("\n")));
        project.write_scenario(r#""steps": [{ "until": { "that": "single_leader", "within": "1s" } }]"#);
        project
    }
}

#[test]
#[ignore = "slow"]
fn a_vote_that_is_not_synced_fails_only_with_events_and_replays() {
    needs!(native_engine);
    let silent = Project::raft_store("events-silent", "vote_not_synced", "");
    silent.ends("run crash_in_election.json", 0, &["Raft's inner properties were not checked"]);

    let project = Project::with_events("vote", "prints_events vote_not_synced", ALL);
    let finding = "node 0 recovered term 1, but its disk held term 2";
    let texts = ["FAIL durability", finding, TRUSTS, "F2 L2", "node 1 becomes leader in term 2"];
    let first = project.ends("run crash_in_election.json --trace trace", 1, &texts);
    assert_eq!(project.ends("run crash_in_election.json --trace trace", 1, &[]), first);
    project.ends("show trace", 0, &["FAIL durability", "F2 L2"]);

    let texts = [r#"node 0 reports {"event":"persist"}"#, "node 2 becomes leader in term 1", "INFO leads"];
    let explanation = project.ends("explain crash_in_election.json", 0, &texts);
    assert!(!explanation.contains("EVENT"), "{explanation}");
}

#[test]
#[ignore = "slow"]
fn an_outage_without_a_leader_gives_the_number_of_elections() {
    needs!(native_engine);
    let project = Project::with_events("split", "prints_events grants_no_vote", ALL);
    project.ends("run plain.json", 1, &["no node leads (elections begun in this run: "]);
}

#[test]
#[ignore = "slow"]
fn a_correct_store_passes_with_all_events_and_with_three() {
    needs!(native_engine);
    let all = Project::with_events("all", "prints_events asks_before_sync", ALL);
    let three = Project::with_events("three", "prints_three_events", "");
    for project in [&all, &three] {
        for case in ["crash_in_election", "power"] {
            let output = project.ends(&format!("run {case}.json --seeds 0..3"), 0, &["they do not show"]);
            assert_omits(&output, &["waived"]);
        }
    }

    assert_eq!(
        all.document("run members.json --seeds 0..3", 0).warning_sums().runs(RunWarningKind::Waiver),
        0
    );
    three.ends("run members.json", 0, &["waived, because the members change"]);
    let reason = "waived in 2 runs, because the members change, and the servers print no `config`";
    three.ends("fuzz members.json --seeds 0..2 --jobs 1", 0, &[reason, "(such as seed 0x"]);

    let wipe =
        r#"{ "name": "wipe", "nodes": 3, "steps": [{ "crash": 1 }, { "wipe": 1 }, { "restart": 1 }] }"#;
    all.write("wipe.json", wipe);
    all.ends("run wipe.json", 0, &["waived, because the disk of node 1 no longer holds"]);
}

#[test]
#[ignore = "slow"]
fn the_events_show_a_bug_after_a_node_has_joined_again() {
    needs!(native_engine);
    let project = Project::with_events("rejoined", "prints_events rejoined_node_keeps_identity", ALL);
    project.ends("run rejoined_node_keeps_identity.json", 1, &["FAIL commit_legality"]);

    project.switch("prints_events", "members");
    project.add_events(ALL);
    project.document("run rejoined_node_keeps_identity.json", 0).assert_no_warning(RunWarningKind::Waiver);
}

#[test]
#[ignore = "slow"]
fn the_client_names_the_leader_of_a_previous_version_without_events() {
    needs!(native_engine);
    let project = Project::with_events("previous", "prints_three_events", "");
    let file = std::fs::read_to_string(project.path().join("seaworthy.toml")).unwrap();
    let old =
        file.replace("[node.store]", "[node.old]\nversion = 'old'").replace(", 'prints_three_events'", "");
    let (old, _) = old.split_once("events =").unwrap();
    project.write("seaworthy.toml", &format!("{file}{old}"));

    let steps =
        r#"{ "restart_with": { "nodes": "all", "version": "previous" } }, { "until": "single_leader" }"#;
    project.write("old.json", &format!(r#"{{ "name": "old", "nodes": 3, "steps": [{steps}] }}"#));
    project.ends("run old.json --node store --previous old", 0, &[" leads"]);
}

#[test]
#[ignore = "slow"]
fn check_node_names_the_events_that_never_appear() {
    needs!(native_engine);
    Project::with_events("checked", "prints_events", ALL).ends("check-node", 0, &["PASS events"]);

    let rare = Project::with_events(
        "rare",
        "prints_three_events",
        "tells = ['role', 'append', 'commit', 'install']",
    );
    rare.ends("check-node", 0, &["no node has printed `install`"]);
    let fields = "tells = ['role', 'append', 'commit', 'config']";
    Project::with_events("absent", "prints_three_events", fields).ends(
        "check-node",
        1,
        &["printed `config`"],
    );
    Project::with_events("none", "", "").ends("check-node", 1, &["a line with the prefix \"EVENT \""]);
}

const LEADS: &str = r#"12:00 INFO >> {"event":"role","role":"leader","term":1}"#;

#[test]
#[ignore = "slow"]
fn events_name_the_leader_for_a_client_that_cannot() {
    needs!(native_engine);
    let project = Project::printing("leader", &[LEADS], "prefix = '>>'");
    project.ends("run story.json", 0, &["waited until node 0 leads", "L1"]);
}

#[test]
#[ignore = "slow"]
fn a_malformed_or_missing_event_leaves_no_verdict() {
    needs!(native_engine);
    let cases = [
        (r#">> {"event":"append","index":1"#, "cannot check the events of node 0"),
        (r#">> {"event":"append","index":1,"term":1}"#, "`command`: missing"),
        (r#">> {"event":"append","index":2,"term":1,"command":""}"#, "found 2, where 1 is next"),
        (r#">> {"event":"commit","index":1}"#, "no node has printed `append`"),
        (
            "INFO got >> from a peer",
            "expected a JSON object after the prefix; its last line: INFO got >> from",
        ),
        (r#">> {"event":"persist"}"#, "does not list in `tells`"),
    ];
    for (line, message) in cases {
        let project = Project::printing("malformed", &[LEADS, line], "prefix = '>>'");
        project.ends("run story.json", 3, &["NO VERDICT", message]);
        project.ends("explain story.json", 0, &[message]);
    }
}

#[test]
#[ignore = "slow"]
fn a_prefix_inside_a_word_is_no_event_and_the_log_keeps_a_malformed_one() {
    needs!(native_engine);
    let leads = LEADS.replace(">>", "EVENT");
    let project = Project::printing("word", &[&leads, "could not PREVENT a retry"], "prefix = 'EVENT '");
    project.ends("run story.json", 0, &[]);

    let line = "WARN dropped an EVENT of a peer";
    let project = Project::printing("whole-line", &[&leads, line], "prefix = 'EVENT '");
    let output = project.ends("run story.json", 3, &[line]);
    let (_, logs) = output.split_once("logs: ").unwrap();
    let folder = project.path().join(logs.lines().next().unwrap());
    let log = std::fs::read_to_string(folder.join("node0.log")).unwrap();
    assert!(log.contains(line), "{log}");
}

#[test]
fn the_key_refuses_events_that_cannot_be_checked() {
    needs!(native_engine);
    let cases = [
        ("events = true", "expected a table such as"),
        ("events = {}", "has no `prefix`"),
        ("events.prefix = ' '", "only the lines with events"),
        ("events = { prefix = 'E', tells = [] }", "expected at least `role`"),
        ("events = { prefix = 'E', tells = ['rol'] }", "did you mean `role`"),
        ("events = { prefix = 'E', tells = ['append'] }", "it also needs `role`"),
        ("events = { prefix = 'E', tells = ['role', 'vote'] }", "both `boot` and `persist`"),
        ("events = { prefix = 'E', tells = ['role', 'crash'] }", "adds such events itself"),
        ("events = { prefix = 'E', differences = ['slow'] }", "there is no difference `slow`"),
    ];
    for (key, message) in cases {
        Project::new("events-key", key).ends("check-node", 3, &[message]);
    }
}
