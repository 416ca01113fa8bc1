//! The summary of a server's failure leads to its cause.

use super::Project;
use crate::support::root;
use serde_json::Value;
use test_host::{assert_omits, needs};

/// Ends a server as some loggers do: the error is indented, and is not the last line.
const DIE: &str = "{ echo '  [ERROR] store: I do not know who I am'; echo '  [INFO] store: bye'; exit 1; }";

/// Returns a project whose server runs `first` at its first start, and `later` after a power loss. Each
/// start also writes files that nothing reads, more often than the record of a crash can hold.
fn after_power_loss(name: &str, first: &str, later: &str) -> Project {
    let keys = "program = 'sh'\nfolders = ['store', 'start']\narguments = ['/opt/start', '{{ restart }}']";
    let project = Project::new(name, keys);
    let lines = [
        "echo '==> Starting'".to_string(),
        format!("if [ $1 = True ]; then {later} || failed=1; fi"),
        "echo 1 > /pid\n".repeat(20),
        format!("[ $failed ] && {DIE}"),
        first.to_string(),
        "echo 1 >> /diary\nexec store serve /data on\n".to_string(),
    ];
    project.write("start", &lines.join("\n"));
    project.write_scenario(r#""steps": [{ "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }]"#);
    project
}

fn without_identity(name: &str) -> Project {
    after_power_loss(name, "echo a > /identity", "[ -e /identity ]")
}

/// Returns a project in which a leader serves a read after a partition has deposed it.
fn deposed_leader(name: &str) -> Project {
    let project = Project::raft_store(name, "old_leader_reads", "no_revisions");
    let scenario = root().join("examples/native/openraft/scenarios/read_without_barrier.json");
    project.write("story.json", &std::fs::read_to_string(scenario).expect("the example exists"));
    project
}

/// Returns what the debugger prints for some commands, in one line.
fn session(project: &Project, commands: &str) -> String {
    let (_, output) = project.debug("story.json --seed 1", commands);
    Vec::from_iter(output.split_whitespace()).join(" ")
}

impl Project {
    /// Returns the texts of the decisive events in the newest capsule.
    fn decisive_events(&self) -> String {
        let output = self.ends("explain --quick --format json", 0, &[]);
        // Standard error follows that line.
        let json = output.lines().next().unwrap_or_default();
        let explained: Value = serde_json::from_str(json).expect("it prints JSON");
        let events = explained["events"].as_array().expect("it has events");
        events.iter().filter(|it| it["is_decisive"] == true).map(|it| it["text"].to_string()).collect()
    }
}

#[test]
#[ignore = "slow"]
fn an_exit_has_its_fatal_line_and_the_entry_without_that_line_still_accepts_it() {
    needs!(native_engine);
    let project = without_identity("fatal-line");
    let texts =
        ["exited with status 1: [ERROR] store: I do not know who I am", "fatal line: [ERROR] store: I"];
    let output = project.ends("fuzz story.json --seed 1 --runs 1 --no-shrink", 1, &texts);

    let (_, signature) = output.split_once("signature = \"").unwrap();
    let (stored, _) = signature.split_once(", with the fatal line").unwrap();
    assert!(stored.starts_with("no_panic: panicked: exit with status #"), "{stored}");
    project.accept(stored);
    project.ends("fuzz story.json --seed 1 --runs 1", 6, &["accepted in 1 run", "none with a new one"]);
}

#[test]
#[ignore = "slow"]
fn a_capsule_without_the_fatal_line_replays_also_after_it_is_shrunk() {
    needs!(native_engine);
    let project = without_identity("old-capsule");
    project.ends("fuzz story.json --seed 1 --runs 1 --no-shrink --capsules found", 1, &[]);
    let capsule = std::fs::read_to_string(project.path().join(super::causes::capsule(&project))).unwrap();
    let old = capsule.replace(", with the fatal line: [ERROR] store: I do not know who I am", "");
    assert!(old != capsule && !old.contains("fatal line"));

    project.write("old.json", &old);
    project.ends("replay old.json", 1, &["reproduced"]);
    project.ends("shrink old.json", 0, &[]);
    project.ends("replay old.json", 1, &["reproduced", "minimal reproduction"]);
}

#[test]
#[ignore = "slow"]
fn the_same_death_with_another_fatal_line_is_still_the_failure_of_its_capsule() {
    needs!(native_engine);
    let project = without_identity("other-line");
    project.ends("fuzz story.json --seed 1 --runs 1 --no-shrink --capsules found", 1, &["fatal line"]);

    let script = std::fs::read_to_string(project.path().join("start")).unwrap();
    project.write("start", &script.replace("who I am", "my peers"));
    project.ends("regress found --nearby 3", 1, &["still there, in nearby run"]);
}

#[test]
#[ignore = "slow"]
fn a_summary_names_the_lost_file_that_the_next_start_wants_and_no_other() {
    needs!(native_engine);

    for (name, first, later, expected) in [
        ("missing", "echo a > /id", "[ -e /id ]", ["creates /id", "does not find that file"]),
        (
            "locked",
            "echo a > /id; : <> /data/LOCK",
            "{ [ -e /id ] || { : <> /data/LOCK; [ -e /pid ]; }; }",
            ["creates /id", "does not find that file"],
        ),
        (
            "empty",
            ": > /id; sync /id; echo a >> /id",
            "read a < /id",
            ["2 bytes to /id", "it reads that file"],
        ),
        (
            "renamed",
            "echo a > /data/a; mv /data/a /data/id; sync /data",
            "read a < /data/id",
            ["to /data/a", "it reads /data/id"],
        ),
        (
            "listed",
            "mkdir /a; sync /a; : > /a/id",
            "[ /a/* = /a/id ]",
            ["creates /a/id", "lists the directory"],
        ),
    ] {
        let project = after_power_loss(&format!("wanted-{name}"), first, later);
        for (command, code) in [("run story.json --view none", 1), ("explain story.json --quick", 0)] {
            let output = project.ends(command, code, &expected);
            assert!(!output.contains("/pid") && !output.contains("/diary"), "{output}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn two_runs_observe_the_same_and_a_trace_keeps_it() {
    needs!(native_engine);
    for (project, observed, clue) in [
        (without_identity("observed"), r#""wants""#, "does not find that file"),
        (deposed_leader("claims"), r#""claim""#, "it claimed to be the leader"),
    ] {
        let read = |name: &str| std::fs::read_to_string(project.path().join(name)).unwrap();
        let [first, second] = ["first", "second"].map(|name| {
            project.ends(&format!("run story.json --seed 1 --trace {name}.ndjson"), 1, &[]);
            read(&format!("{name}.ndjson"))
        });
        assert!(first == second && first.contains(observed));

        // An earlier version has recorded the same run without that field.
        project.write("old.ndjson", &first.replace(r#""observed":"#, r#""unknown":"#));
        project.ends("diff old.ndjson first.ndjson", 0, &[]);

        project.ends("show first.ndjson --format html", 0, &[clue]);
    }
}

#[test]
#[ignore = "slow"]
fn every_fault_of_a_minimal_reproduction_is_decisive_and_the_healing_is_not() {
    needs!(native_engine);
    // The second start does the harm, and the third one dies of it.
    let project = after_power_loss("decisive", ":", "[ ! -e /again ] && : > /again");
    project.write_scenario(r#""steps": [{ "kill": 0 }, { "restart": 0 }, { "sleep": "1s" }, { "kill": 0 }]"#);
    project.ends("fuzz story.json --seed 1 --runs 1", 1, &[]);

    let events = project.decisive_events();
    assert_eq!(events.matches("node 0 is killed").count(), 2, "{events}");
    assert_omits(&events, &["heal everything"]);
}

#[test]
#[ignore = "slow"]
fn why_explains_the_read_of_a_deposed_leader_and_its_lane_shows_its_claim() {
    needs!(native_engine);
    let project = deposed_leader("deposed");
    project.ends("run story.json --seed 1", 1, &["L leader"]);

    let output = session(&project, "continue\nwhy\n");
    let (verdict, why) = output.split_once("(debug) why").unwrap();
    let (_, blame) = verdict.split_once("until it returns").expect(&output);
    let end = blame.split(' ').find(|word| word.starts_with('#')).unwrap();
    assert!(why.contains(&format!("fits nowhere returns at {end}.")), "{output}");
    assert!(why.contains("has been cut off from nodes") && why.contains("it reads"), "{why}");
}

#[test]
#[ignore = "slow"]
fn threads_outside_the_code_of_the_server_are_counted() {
    needs!(native_engine);
    let project = Project::new("idle-threads", "program = './idle'\nfolders = ['store']\narguments = []");
    let source = r#"#include <pthread.h>
        #include <stdlib.h>
        #include <unistd.h>
        int main(void) {
            pthread_t thread;
            pthread_create(&thread, 0, (void *(*)(void *))pause, 0);
            pthread_create(&thread, 0, (void *(*)(void *))pause, 0);
            return system("exec store serve /data on");
        }"#;
    project.compile(source, "-g -pthread -o idle");
    project.write_scenario(r#""steps": [{ "sleep": "1ms" }]"#);

    let output = session(&project, "continue\nthreads 0\n");
    assert!(
        output.contains("has 4 threads") && output.contains("2 wait in `pause`, with no known"),
        "{output}"
    );
}

#[test]
#[ignore = "slow"]
fn an_explanation_names_the_first_crash_that_tore_the_same_file() {
    needs!(native_engine);
    let project = without_identity("torn-twice");
    let lines = [
        "if [ $1 = True ]; then read a < /id; [ $(wc -c < /id) -lt 40000 ] || exit 1; fi",
        ": >> /id; sync /id /; printf %4000s a >> /id",
        "exec store serve /data on\n",
    ];
    project.write("start", &lines.join("\n"));
    let crash = r#"{ "crash": { "nodes": 0, "keep": "prefix", "torn": true } }"#;
    let round = format!(r#"{crash}, {{ "restart": 0 }}, {{ "sleep": "2s" }}"#);
    project.write_scenario(&format!(r#""steps": [{{ "repeat": {{ "times": 40, "steps": [{round}] }} }}]"#));

    project.ends("explain story.json --quick", 0, &["The file is first torn before the restart at"]);
}

#[test]
#[ignore = "slow"]
fn every_report_names_the_node_that_answered_and_two_runs_agree() {
    needs!(native_engine);
    // The client goes to node 0, whichever node it is given.
    let keys = "client = ['sh', '-c', 'sed -u s/10.0.0.2/10.0.0.1/g | store client']\n\
                client_folders = ['store']\narguments = ['serve', '/data', 'off']\nsizes = [2]";
    let project = Project::new("redirected", keys);
    let put = r#"{ "call": { "put": { "key": "x", "value": "1" }, "to": 1 } }"#;
    let crash = r#"{ "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }"#;
    project.write("story.json", &format!(r#"{{ "name": "story", "nodes": 2, "steps": [{put}, {crash}] }}"#));

    let texts = ["was answered by node 0", "its client was given node 1"];
    let run = || project.ends("run story.json --view none", 1, &texts);
    assert_eq!(run(), run());
    project.ends("explain story.json --quick", 0, &["at node 1 (answered by node 0)", texts[0]]);
    project.ends("show story.json --format html", 0, &texts);
    assert!(session(&project, "continue\nwhy\n").contains(texts[1]));
}
