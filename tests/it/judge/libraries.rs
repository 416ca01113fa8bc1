//! Event files of etcd-io/raft, hashicorp/raft and openraft, and the differences that a header declares.

use crate::facts::Document;
use crate::support::{program, root, text};
use seaworthy_node::Difference;
use seaworthy_record::readers::events::EventReader;
use serde_json::{Value, json};
use std::io::Write;
use std::process::Stdio;

const STILL_FAILS: &str = "fails even then";

/// All differences that a file may declare, except `configuration_on_apply`, which replaces rules.
fn exceptions() -> Vec<&'static str> {
    let left_out = [Difference::PanicsAfterDataLoss, Difference::ConfigurationOnApply];
    Difference::ALL.iter().filter(|one| !left_out.contains(one)).map(|one| one.name()).collect()
}

/// The lines of an event file.
#[derive(Clone)]
struct File(Vec<Value>);

impl File {
    fn named(name: &str) -> Self {
        let text = std::fs::read_to_string(root().join(format!("tests/it/judge/files/{name}.ndjson")))
            .expect("the file exists");
        Self(text.lines().map(|line| serde_json::from_str(line).expect("each line is JSON")).collect())
    }

    /// Returns a file without events, for the nodes `a` to `c`.
    fn telling(kinds: &str) -> Self {
        let kinds: Vec<&str> = kinds.split(' ').collect();
        Self(vec![
            json!({ "format": "seaworthy-events", "version": 1, "nodes": ["a", "b", "c"], "tells": kinds }),
        ])
    }

    /// Sets a field of a line, from 1.
    fn set(mut self, line: usize, field: &str, value: Value) -> Self {
        self.0[line - 1][field] = value;
        self
    }

    fn declaring(self, differences: &[&str]) -> Self {
        self.set(1, "differences", json!(differences))
    }

    /// Adds an event of each of these nodes.
    fn then(mut self, nodes: &str, event: &str, fields: &Value) -> Self {
        for node in nodes.chars() {
            let mut line = fields.clone();
            line["at"] = json!(self.0.len() + 100);
            line["node"] = json!(node);
            line["event"] = json!(event);
            self.0.push(line);
        }
        self
    }

    fn lead(self, node: &str, term: u64) -> Self {
        self.then(node, "role", &json!({ "role": "leader", "term": term }))
    }

    fn append(self, nodes: &str, index: u64, term: u64, command: &str) -> Self {
        self.then(nodes, "append", &json!({ "index": index, "term": term, "command": command }))
    }

    fn apply(self, nodes: &str, index: u64, term: u64, command: &str) -> Self {
        self.then(nodes, "apply", &json!({ "index": index, "term": term, "command": command }))
    }

    fn commit(self, nodes: &str, index: u64) -> Self {
        self.then(nodes, "commit", &json!({ "index": index }))
    }

    fn config(self, nodes: &str, index: u64, voters: &str) -> Self {
        self.then(nodes, "config", &json!({ "index": index, "voters": voters.chars().collect::<Vec<_>>() }))
    }

    fn text(&self) -> String {
        self.0.iter().map(Value::to_string).collect::<Vec<_>>().join("\n")
    }

    /// Checks the file through a pipe, expects this exit code, and returns all output.
    #[track_caller]
    fn checked(&self, options: &[&str], code: i32) -> String {
        let mut command = program();
        command.args(["check-events", "-"]).args(options);
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("the program starts");
        child
            .stdin
            .take()
            .expect("it has a pipe")
            .write_all(self.text().as_bytes())
            .expect("it reads its input");

        let output = child.wait_with_output().expect("the program ends");
        let printed = text(&output.stdout) + &text(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{printed}\n{}", self.text());
        printed
    }

    #[track_caller]
    fn passes(&self) {
        let document = Document::parse(&self.checked(&["--format", "json"], 0));
        assert_eq!(document.at::<Value>("/notes"), json!([]));
    }

    /// Expects a violation that no difference explains.
    #[track_caller]
    fn fails(&self, with: &str) {
        let printed = self.checked(&[], 1);
        assert!(printed.contains(with) && !printed.contains("\"differences\""), "{printed}");
    }

    #[track_caller]
    fn always_fails(&self, with: &str) {
        self.clone().declaring(&exceptions()).fails(with);
        self.clone().declaring(&[exceptions(), vec!["configuration_on_apply"]].concat()).fails(with);
    }

    #[track_caller]
    fn is_refused(&self, with: &str) {
        let printed = self.checked(&[], 3);
        assert!(printed.contains(with), "{printed}");
    }

    /// Expects this exit code with a message that names exactly these differences, and a pass with them.
    #[track_caller]
    fn needs(&self, differences: &[&str], code: i32) -> String {
        let printed = self.checked(&[], code);
        assert!(
            printed.contains(&format!("put \"differences\":{} into the header", json!(differences))),
            "{printed}"
        );
        assert!(!printed.contains(STILL_FAILS), "{printed}");
        self.clone().declaring(differences).passes();
        printed
    }
}

/// Three nodes bootstrap as in etcd, and `a` leads term 2.
fn bootstrapped() -> File {
    let mut file = File::telling("boot crash role term vote append commit config");
    for node in ["a", "b", "c"] {
        file = file.then(node, "boot", &json!({})).then(node, "term", &json!({ "term": 1 }));
        file = file.append(node, 1, 1, "add a").append(node, 2, 1, "add b").append(node, 3, 1, "add c");
        file = file.commit(node, 3).config(node, 1, "abc").config(node, 2, "abc").config(node, 3, "abc");
    }
    file.then("abc", "vote", &json!({ "term": 2, "for": "a" })).lead("a", 2)
}

#[test]
fn the_first_membership_change_is_checked_against_the_default_voters() {
    let file = File::named("three_voters_to_one");
    let violation = "config_safety is violated at line 7";
    file.fails(violation);
    file.clone().set(1, "voters", json!(["a", "b", "c"])).fails(violation);
    file.clone().set(7, "index", json!(0)).fails(violation);
    file.clone().set(1, "voters", json!(["b", "c"])).fails(violation);
    file.clone().set(7, "voters", json!(["a", "b"])).set(8, "index", json!(1)).passes();

    let on_apply = File::named("etcd_configuration_on_apply").declaring(&["configuration_on_apply"]);
    on_apply.set(1, "voters", Value::Null).set(6, "voters", json!(["a"])).fails("need not overlap");
}

#[test]
fn a_voter_cannot_claim_later_that_it_began_alone() {
    let file = File::telling("boot role append commit config").then("abc", "boot", &json!({})).lead("a", 1);
    let restarted = file.append("ab", 1, 1, "").commit("a", 1).then("a", "boot", &json!({}));
    let alone = restarted.clone().config("a", 0, "a");
    let violation = "uses its initial configuration, but its log implies another";
    alone.always_fails(violation);
    alone.set(1, "voters", json!(["a", "b", "c"])).always_fails(violation);
    restarted.config("a", 0, "abc").passes();
}

#[test]
fn a_node_that_never_reports_a_configuration_uses_the_default_voters() {
    let changed =
        File::telling("role append commit config").lead("a", 1).append("abc", 1, 1, "").commit("a", 1);
    let changed = changed.append("ab", 2, 1, "remove c").config("a", 2, "ab");
    changed.clone().lead("b", 2).checked(&[], 1);
    changed.config("b", 2, "ab").lead("b", 2).passes();
}

#[test]
fn a_compaction_without_a_snapshot_brings_back_no_default_voters() {
    let file = File::telling("role append commit config compact").lead("a", 1).append("ab", 1, 1, "");
    let file = file.commit("a", 1).append("ab", 2, 1, "remove c").config("ab", 2, "ab");
    let file = file.append("ab", 3, 1, "x").commit("a", 3).then("a", "compact", &json!({ "index": 3 }));
    file.append("ab", 4, 1, "y").commit("a", 4).passes();
}

#[test]
fn a_reported_first_configuration_replaces_the_default_voters() {
    let alone = File::telling("role append commit config").config("a", 0, "a").lead("a", 1);
    alone.append("a", 1, 1, "").commit("a", 1).append("a", 2, 1, "add b").config("a", 2, "ab").passes();
}

#[test]
fn the_bootstrap_of_etcd_passes_once_it_is_declared() {
    let printed = File::named("etcd_bootstrap").needs(&["bootstraps"], 1);
    assert!(printed.contains("line 4 is correct"), "{printed}");

    // After a restart, etcd adds the initial members one by one.
    let replayed = bootstrapped().then("b", "boot", &json!({})).commit("b", 3);
    let replayed = replayed.config("b", 1, "a").config("b", 2, "ab");
    replayed.clone().config("b", 3, "abc").needs(&["configuration_on_apply", "bootstraps"], 1);
    replayed.config("b", 3, "ab").declaring(&["configuration_on_apply", "bootstraps"]).fails("config_safety");
}

#[test]
fn a_node_that_acts_with_too_few_of_the_initial_members_fails() {
    let file = bootstrapped().declaring(&["configuration_on_apply", "bootstraps"]);
    let violation = "but its log implies another";
    file.clone().append("a", 4, 2, "x").config("a", 2, "a").commit("a", 4).fails(violation);

    let restarted = file.then("b", "boot", &json!({})).commit("b", 3);
    let candidate = json!({ "role": "candidate", "term": 3 });
    restarted.clone().config("b", 1, "b").then("b", "role", &candidate).fails(violation);
    restarted.config("b", 2, "ab").then("b", "role", &candidate).passes();
}

#[test]
#[ignore = "slow"]
fn a_follower_that_commits_by_itself_fails_with_every_declaration() {
    let violation = "commit_legality is violated";
    let begun = || File::telling("role append commit");
    File::named("etcd_bootstrap").append("b", 3, 2, "x").commit("b", 3).always_fails(violation);
    begun()
        .lead("a", 1)
        .append("ab", 1, 1, "x")
        .append("a", 2, 1, "y")
        .commit("b", 2)
        .always_fails(violation);
    begun().lead("a", 1).append("b", 1, 1, "x").commit("b", 1).always_fails(violation);
    begun().lead("a", 2).append("b", 1, 1, "x").commit("b", 1).always_fails(violation);
    begun().append("b", 1, 2, "x").commit("b", 1).always_fails(violation);

    // A bootstrap happens once, and has at most one entry for each node.
    let founded = begun().append("a", 1, 1, "members").commit("a", 1);
    founded.append("a", 2, 1, "x").commit("a", 2).always_fails(violation);
    let long = (1..=4).fold(begun(), |file, index| file.append("a", index, 1, "x"));
    long.commit("a", 4).always_fails(violation);
}

#[test]
fn a_configuration_on_apply_passes_once_it_is_declared() {
    File::named("etcd_configuration_on_apply").needs(&["configuration_on_apply"], 1);
}

#[test]
fn a_commit_before_its_entries_fails_with_the_right_order() {
    let mut file = File::named("etcd_commit_before_entries");
    file.always_fails("report `append` before `commit`");
    file.0.swap(5, 6);
    file.set(6, "at", json!(5)).passes();
}

#[test]
fn the_gaps_of_hashicorps_fsm_pass_once_they_are_declared() {
    let printed = File::named("hashicorp_first_command").needs(&["bootstraps", "applies_only_commands"], 3);
    assert!(!printed.contains("snapshot_index"), "{printed}");
    File::named("hashicorp_skipped_noop").needs(&["applies_only_commands"], 1);

    let changed = File::telling("role append apply config").lead("a", 1).append("a", 1, 1, "remove c");
    changed
        .config("a", 1, "ab")
        .append("a", 2, 1, "x")
        .apply("a", 2, 1, "x")
        .needs(&["applies_only_commands"], 3);
}

#[test]
fn a_skipped_command_fails_with_every_declaration() {
    let later = File::named("hashicorp_skipped_noop").set(6, "command", json!("z"));
    later.fails("If entry 2 is no command, append it as \"\" or report its `config`, and add");
    later.always_fails("state_machine_safety is violated at line 8");
    let first = File::named("hashicorp_first_command").set(4, "command", json!("z"));
    first.always_fails("state_machine_safety is violated at line 6");

    // Term 1 has a leader here, so its entries are no founding entries.
    let led = File::telling("role append apply").lead("a", 1).append("a", 1, 1, "x").append("a", 2, 1, "y");
    led.apply("a", 2, 1, "y").always_fails("state_machine_safety");

    // Without roles, an applied command shows that.
    let log = File::telling("append apply").append("ab", 1, 1, "x").append("ab", 2, 1, "y");
    let begun = log.append("ab", 3, 1, "z").apply("a", 1, 1, "x");
    begun.clone().apply("a", 3, 1, "z").always_fails("state_machine_safety");
    begun.apply("b", 2, 1, "y").always_fails("state_machine_safety");
}

#[test]
fn a_snapshot_may_end_at_an_unseen_entry_but_hides_no_command() {
    let with = |second: &str| {
        let file = File::telling("role append apply snapshot compact").lead("a", 1);
        let file = file.append("a", 1, 1, "x").append("a", 2, 1, second).append("a", 3, 1, "y");
        let file = file.apply("a", 1, 1, "x").then("a", "snapshot", &json!({ "index": 2, "term": 1 }));
        file.then("a", "compact", &json!({ "index": 2 })).apply("a", 3, 1, "y")
    };
    with("").needs(&["applies_only_commands"], 1);
    with("z").always_fails("state_machine_safety");
}

#[test]
fn an_entry_that_is_applied_late_needs_no_quorum_of_a_later_configuration() {
    let file = File::telling("boot crash role term vote append apply config").then("abc", "boot", &json!({}));
    let file = file.then("abc", "vote", &json!({ "term": 1, "for": "a" })).lead("a", 1);
    let with = |holders: &str| {
        let file = file.clone().append(holders, 1, 1, "x").append("a", 2, 1, "remove b").config("a", 2, "ac");
        file.apply("a", 1, 1, "x").then("c", "crash", &json!({}))
    };
    with("ab").passes();
    with("a").fails("durability is violated");
}

#[test]
fn a_vote_that_is_sent_late_counts_for_its_term() {
    let granted = json!({ "to": "a", "message": "RequestVoteResponse", "term": 1, "granted": true });
    let file =
        File::telling("role term vote send").then("a", "role", &json!({ "role": "candidate", "term": 1 }));
    let file = file.then("b", "term", &json!({ "term": 2 }));
    file.clone().then("b", "send", &granted).lead("a", 1).needs(&["late_sends"], 1);
    file.lead("a", 1).declaring(&["late_sends"]).fails("election_safety");
}

#[test]
fn a_late_message_shows_a_leader_that_stepped_down_within_one_batch() {
    let entries = json!({
        "to": "b", "message": "AppendEntries", "term": 1, "prev_index": 0, "prev_term": 0, "commit": 0
    });
    let steps_down = |file: File| {
        let file = file.then("a", "term", &json!({ "term": 2 }));
        file.then("a", "role", &json!({ "role": "follower", "term": 2 })).then("a", "send", &entries)
    };
    let begun = File::telling("role term vote append commit send");
    let campaigns = begun.clone().then("a", "role", &json!({ "role": "candidate", "term": 1 }));

    steps_down(campaigns.clone().then("b", "vote", &json!({ "term": 1, "for": "a" })))
        .needs(&["late_sends"], 1);
    steps_down(campaigns).always_fails("election_safety");
    steps_down(begun).always_fails("message_sanity");
}

#[test]
fn a_commit_may_be_reported_after_the_configuration_that_was_applied_later() {
    let file = File::telling("role append commit config").declaring(&["configuration_on_apply"]).lead("a", 1);
    let file = file.append("ab", 1, 1, "remove b").commit("a", 1).append("a", 2, 1, "x");
    file.clone().append("b", 2, 1, "x").config("a", 1, "ac").commit("a", 2).passes();
    file.config("a", 1, "ac").append("b", 2, 1, "x").commit("a", 2).fails("commit_legality");
}

#[test]
fn the_indexes_of_openraft_are_refused_with_the_shift_that_passes() {
    let file = File::named("openraft_index_zero");
    file.is_refused("if the log counts from 0, as in openraft, add 1 to every index");
    file.set(2, "index", json!(1)).set(4, "index", json!(2)).passes();
}

#[test]
fn a_second_vote_of_openraft_fails_and_the_manual_names_the_setting() {
    File::named("openraft_second_vote").fails("durable_vote is violated at line 5");
    let manual = std::fs::read_to_string(root().join("docs/formats.md")).unwrap();
    assert!(manual.contains("`leader_id_std`"));
}

#[test]
#[ignore = "slow"]
fn every_difference_is_read_and_written_or_refused_with_its_reason() {
    let file = File::telling("role append apply").lead("a", 1);
    for difference in Difference::ALL.iter().copied() {
        let file = file.clone().declaring(&[difference.name()]);
        if difference == Difference::PanicsAfterDataLoss {
            file.is_refused("`differences`: `panics_after_data_loss` cannot apply here: it excuses a panic");
            continue;
        }
        file.passes();
        let header = EventReader::new(file.text().as_bytes()).unwrap().header().clone();
        assert!(header.differs(difference));
        assert_eq!(header.to_json()["differences"], json!([difference.name()]));
    }

    let misspelled = "bootstrap".parse::<Difference>().unwrap_err();
    file.declaring(&["bootstrap"]).is_refused(&misspelled);
    let without_log = File::telling("apply").apply("a", 3, 1, "x");
    without_log.is_refused("add `applies_only_commands` to `differences` in the header, and report `append`");
    without_log.declaring(&["applies_only_commands"]).is_refused("`tells` lacks `append`");
}

#[test]
fn the_advice_keeps_declared_differences_and_names_a_failure_that_remains() {
    let file = File::named("etcd_bootstrap").declaring(&["always_noop"]).lead("b", 2);
    let printed = file.checked(&[], 1);
    assert!(printed.contains(r#""differences":["always_noop","bootstraps"]"#), "{printed}");
    assert!(printed.contains(&format!("Line 9 {STILL_FAILS}.")), "{printed}");

    let report: Value = serde_json::from_str(&file.checked(&["--format", "json"], 1)).unwrap();
    assert_eq!(report["undeclared_differences"], json!(["bootstraps"]));
}

#[test]
fn a_note_that_is_strictly_checked_names_its_difference() {
    let file = File::telling("role append commit").lead("a", 1).append("abc", 1, 1, "x").commit("a", 1);
    let file = file.lead("b", 2).commit("b", 1);
    assert!(file.checked(&["--strict"], 1).contains(r#""differences":["inherited_commit_index"]"#));
    file.declaring(&["inherited_commit_index"]).checked(&["--strict"], 0);
}

#[test]
fn a_file_gets_the_same_advice_as_a_pipe_every_time() {
    let path = "tests/it/judge/files/etcd_bootstrap.ndjson";
    let of_file = || text(&program().args(["check-events", path]).output().unwrap().stdout);
    assert_eq!(of_file(), of_file());
    assert_eq!(of_file().replace(path, "standard input"), File::named("etcd_bootstrap").checked(&[], 1));
}

#[test]
fn a_leader_of_term_1_needs_what_was_committed_as_a_founding_entry() {
    let file = File::telling("role append commit").append("a", 1, 1, "x").commit("a", 1).lead("b", 1);
    file.declaring(&["bootstraps"]).fails("leader_completeness");
}
