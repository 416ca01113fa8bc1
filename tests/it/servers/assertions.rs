//! The assertions of a server count. A script writes them as an SDK does, and then starts the store.

use super::Project;
use super::repetitions::eventually;
use super::trials::results;
use crate::support::program;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::process::Stdio;
use test_host::{assert_omits, needs};

const KEYS: &str =
    "program = 'sh'\nfolders = ['store', 'start']\narguments = ['/opt/start', '{{ restart }}']";

/// Defines `say TYPE MUST_HIT HIT CONDITION MESSAGE`, which writes an assertion in two pieces.
const SAY: &str = r#"say() {
    printf '{"antithesis_assert":{"assert_type":"%s","must_hit":%s,"hit":%s,"condition":%s,' $1 $2 $3 $4
    printf '"message":"%s","location":{"file":"log.c","begin_line":7},"details":{"term":41}}}\n' "$5"
} >"$ANTITHESIS_SDK_LOCAL_OUTPUT""#;

const FAIL: &str = "say always true true false 'crc32 matches'";
const SIGNATURE: &str = "no_panic: server_assertion: crc32 matches";
const RUN: &str = "run story.json --seed 1";

fn asserting(name: &str, script: &str, steps: &str) -> Project {
    let project = Project::new(&format!("assertions-{name}"), KEYS);
    project.write("start", &format!("{SAY}\n{script}\nexec store serve /data ${{mode:-on}}\n"));
    project.write_scenario(&format!(r#""steps": [{steps}]"#));
    project
}

#[test]
#[ignore = "slow"]
fn a_false_always_fails_twice_and_is_shrunk_explained_and_accepted() {
    needs!(native_engine);
    let steps = r#"{ "pause": 0 }, { "resume": 0 }, { "kill": 0 }, { "restart": 0 }"#;
    let project = asserting("always", &format!("[ $1 = True ] && {FAIL}"), steps);
    let texts = ["failed the assertion `crc32 matches`", "log.c:7", r#"{"term":41}"#];
    let output = project.ends(RUN, 1, &texts);
    assert_eq!(output, project.ends(RUN, 1, &texts));
    assert!(!output.contains("antithesis_assert"), "{output}");
    let (report, _) = output.split_once("replay: ").unwrap();
    assert_eq!(report.matches("failed the assertion").count(), 1, "a headline repeats it: {output}");

    project.ends("fuzz story.json --seed 1 --runs 1", 1, &[SIGNATURE, "minimal reproduction:"]);
    let explained = project.ends("explain --quick", 0, &texts);
    assert!(explained.contains("fails the assertion"), "{explained}");
    assert_omits(&explained, &["pause"]);

    project.accept(&SIGNATURE.replace("32", "64"));
    project.ends(RUN, 1, &[]);
    project.accept(SIGNATURE);
    project.ends(RUN, 0, &["known"]);
}

#[test]
#[ignore = "slow"]
fn the_output_takes_the_calls_for_a_regular_file() {
    needs!(native_engine);
    let script = r#"out=$ANTITHESIS_SDK_LOCAL_OUTPUT
        truncate -s 0 $out && chmod 644 $out && sync $out && say reachability false true false 'no log'"#;
    asserting("file", script, "").ends(RUN, 1, &["failed the assertion `no log`"]);
}

#[test]
#[ignore = "slow"]
fn a_false_always_arrives_by_every_way_of_the_sdks() {
    needs!(native_engine);
    let project = asserting("ways", "", "");
    project.compile(include_str!("sdk.c"), "-o sdk -ldl");
    project.compile("void fuzz_json_data(void) {}", "-shared -o stub.so");
    let on_disk = include_str!("sdk.c").replace("/usr/lib/libvoidstar", "/data/libvoidstar");
    project.compile(&on_disk, "-o on_disk -ldl");

    let line = r#"'{"antithesis_assert":{"assert_type":"always","message":"one vote",'\
        '"hit":true,"must_hit":true,"condition":false}}'"#;
    let fallback = format!("echo {line} >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl");
    let touched = format!("touch /tmp/sdk.jsonl && chmod 666 /tmp/sdk.jsonl && {fallback}");
    let own_file = format!("{{ printf '{{\"antithesis_sdk\":'; echo '{{}}}}' {line}; }} >/data/own");
    for (script, library, variables) in [
        (touched.as_str(), "/opt/other", ""),
        (&own_file, "/opt/other", ""),
        ("cp /opt/other /data/libvoidstar.so; on_disk", "/opt/other", ""),
        ("ln -s /opt/other /data/libvoidstar.so; on_disk", "/opt/other", ""),
        ("sdk", "/opt/other", ""),
        ("sdk", "/usr/lib/libvoidstar.so", ""),
        ("env -i /opt/sdk", "/opt/other", ""),
        ("ANTITHESIS_SDK_LOCAL_OUTPUT=/tmp/own sdk", "/opt/other", ""),
        (&fallback, "/opt/other", ""),
        (&fallback, "/opt/other", "ANTITHESIS_OUTPUT_DIR = '/data'"),
    ] {
        project.set(&format!(
            "program = 'sh'\narguments = ['/opt/start']\nenvironment = {{ {variables} }}\n\
             folders = {{ '/opt/store' = 'store', '/opt/start' = 'start', '/opt/sdk' = 'sdk', \
             '/opt/on_disk' = 'on_disk', '{library}' = 'stub.so' }}"
        ));
        project.write("start", &format!("{script}\nexec store serve /data on"));
        project.ends(RUN, 1, &["failed the assertion `one vote`"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_hook_does_not_get_the_variables_of_the_sdks() {
    needs!(native_engine);
    let project = asserting("command", "", "");
    let setup = "operator.setup = [['sh', '-c', '! env | grep ANTITHESIS']]";
    project.set(&format!("{KEYS}\n{setup}"));
    project.ends(RUN, 0, &[]);
}

#[test]
#[ignore = "slow"]
fn repeats_of_a_result_do_not_count_towards_the_limit() {
    needs!(native_engine);
    let script = r#"yes '{"antithesis_assert":{"assert_type":"always","message":"same",' \
        '"hit":true,"must_hit":true,"condition":true}}' |
        head -n 20001 >/dev/assertions; say sometimes true true true late"#;
    let project = asserting("repeats", script, "");
    project.ends("fuzz story.json --seed 1 --runs 1", 0, &["true in a passed run: 2 of 2"]);
}

#[test]
#[ignore = "slow"]
fn a_configuration_that_names_another_output_switches_the_check_off() {
    needs!(native_engine);
    let project = asserting("own", "say always false true false optional", "");
    project.ends(RUN, 1, &["`optional`"]);
    for (path, warns) in [("/dev/null", false), ("/data/sdk", true)] {
        project.set(&format!("{KEYS}\nenvironment = {{ ANTITHESIS_SDK_LOCAL_OUTPUT = '{path}' }}"));
        assert_eq!(project.ends(RUN, 0, &[]).contains("ANTITHESIS_SDK_LOCAL_OUTPUT"), warns);
    }
}

#[test]
#[ignore = "slow"]
fn a_disk_error_excuses_a_false_always_only_if_the_node_serves_no_further_write() {
    needs!(native_engine);
    let script = format!("(sleep 5; echo a >>/data/other || {FAIL}) &");
    let steps = r#"{ "fail_write": { "nodes": 0, "what": "append" } }, { "sleep": "6s" }"#;
    let script = format!("echo a >/data/other\n{script}");
    asserting("disk", &script, steps).ends(RUN, 1, &["`crc32 matches`", "went on to serve a write"]);

    let project = asserting("disk", &script, &format!(r#"{steps}, {{ "kill": 0 }}"#));
    project.ends(RUN, 0, &["`crc32 matches` failed on node 0 after a disk fault"]);
}

#[test]
#[ignore = "slow"]
fn a_false_always_after_an_unsupported_call_has_no_verdict() {
    needs!(native_engine);
    let steps = r#"{ "call": { "get": "gap" } }, { "sleep": "6s" }"#;
    let project = asserting("refused", &format!("mode=abort; (sleep 5; {FAIL}) &"), steps);
    project.ends(RUN, 3, &["`crc32 matches` failed after Seaworthy had refused"]);
}

#[test]
#[ignore = "slow"]
fn a_campaign_lists_what_was_never_reached_or_never_true() {
    needs!(native_engine);
    let script = "say always true false false unseen; say reachability false false false forbidden\n\
        say sometimes true true false rare; say reachability true true true started\n\
        say sometimes true true true usual; say sometimes true true false usual";
    let project = asserting("campaign", script, "");
    let texts = ["true in a passed run: 2 of 4", "never reached: `unseen`", "never true: `rare`"];
    project.ends("fuzz story.json --seed 1 --runs 2 --results all.ndjson --html all.html", 0, &texts);
    project.ends("merge all.ndjson", 0, &texts);

    let page = std::fs::read_to_string(project.path().join("all.html")).unwrap();
    assert!(page.contains("assertions never reached") && page.contains("unseen"));
    let json: Value = project.ends("merge all.ndjson --format json", 0, &[]).parse().unwrap();
    assert_eq!(json["tally"]["activity"]["assertions"]["rare"], json!({ "reached": 2, "held": 0 }));
}

#[test]
#[ignore = "slow"]
fn an_assertion_is_an_injection_point_for_trials() {
    needs!(native_engine);
    let project = asserting("moment", "(sleep 0.5; say sometimes true true true 'a late step') &", "");
    let tried_point = |runs: u64| {
        project.ends(&format!("fuzz --seed 1 --runs {runs} --results results"), 0, &[]);
        let learned =
            json!(results(&project, "results").chunks().next_back()?.trials.as_ref()?.aiming.learned());
        let point = &learned["all"]["the assertion `a late step`"];
        (point["tries"].is_object() && point["skips"].is_null()).then(|| point.clone())
    };
    let point = (4..=40).step_by(4).find_map(tried_point).expect("a trial aims at it");

    // A fault at the place that the search has noted hits the node in the instant of the assertion.
    let [seed, parent, place] =
        ["seed", "parent", "place"].map(|key| point["sightings"][0][key].as_str().unwrap());
    project.ends(&format!("replay {seed} --trial {parent}+kill,0,{place} --trace trace"), 0, &[]);
    let trace = std::fs::read_to_string(project.path().join("trace")).unwrap();
    let times = |text: &str| {
        let lines = trace.lines().filter(|line| line.contains(text));
        Vec::from_iter(lines.filter_map(|line| line.parse::<Value>().unwrap()["t"].as_u64()))
    };
    assert!(times("\"crashed\"").iter().any(|time| times("a late step").contains(time)));
}

#[test]
#[ignore = "slow"]
fn a_search_without_a_time_ends_at_five_kinds_of_failure() {
    needs!(native_engine);
    let word = "$(od -An -N4 -tx4 /dev/urandom | tr 0-9 g-p)";
    let script = format!("[ $1 = True ] && say always true true false \"kind{word}\"");
    let project = asserting("kinds", &script, "");
    let search = "fuzz --seed 1 --jobs 1 --no-trials --no-shrink --no-capsule --results results";
    project.ends(&format!("{search} --runs 1000"), 1, &["looking for up to 5 kinds"]);
    let kinds = || BTreeSet::from_iter(results(&project, "results").failed().map(|it| &it.signature)).len();
    assert!(kinds() >= 5 && results(&project, "results").runs() < 50);
    project.ends(&format!("{search} --time 1ms"), 1, &["until the time is up"]);

    // With more time, the same campaign goes on to further kinds.
    let found = kinds();
    let mut command = program();
    command.current_dir(project.path()).args(search.split(' ')).args(["--time", "10min"]);
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    eventually(|| (kinds() > found || child.try_wait().unwrap().is_some()).then_some(()));
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(kinds() > found);
}

#[test]
#[ignore = "slow"]
fn a_disk_error_does_not_excuse_a_strict_assertion() {
    needs!(native_engine);
    let strict = r#"echo '{"antithesis_assert":{"assert_type":"always","message":"kept","strict":true,' \
        '"hit":true,"must_hit":true,"condition":false}}' >/dev/assertions"#;
    let script = format!("echo a >/data/other\n(sleep 5; echo a >>/data/other || {strict}) &");
    let steps = r#"{ "fail_write": { "nodes": 0, "what": "append" } }, { "sleep": "6s" }"#;
    asserting("strict", &script, steps).ends(RUN, 1, &["failed the assertion `kept`"]);
}

#[test]
#[ignore = "slow"]
fn an_assertion_may_ask_for_a_warning_in_place_of_a_failure() {
    needs!(native_engine);
    let script = r#"echo '{"antithesis_assert":{"assert_type":"always","message":"sorted","warn":true,' \
        '"hit":true,"must_hit":true,"condition":false,"details":"2, 1"}}' >/dev/assertions"#;
    let project = asserting("warns", script, "");
    let texts = ["the assertion `sorted` warns on node 0", "2, 1"];
    assert_eq!(project.ends(RUN, 0, &texts), project.ends(RUN, 0, &[]));

    let output = asserting("holds", &script.replace("false", "true"), "").ends(RUN, 0, &[]);
    assert!(!output.contains(texts[0]), "{output}");
}

#[test]
#[ignore = "slow"]
fn the_ledger_keeps_what_a_server_wrote_before_a_power_loss() {
    needs!(native_engine);
    let script = r#"echo "$1," >>/dev/ledger
        [ $1 = True ] && say always true true false "$(tr -d '\n' </dev/ledger) $(ls /dev | grep -c ledger)""#;
    let project = asserting("ledger", script, r#"{ "crash": 0 }, { "restart": 0 }"#);
    let output = project.ends(RUN, 1, &["failed the assertion `False,True, 0`"]);
    assert_eq!(output, project.ends(RUN, 1, &[]));
}

#[test]
#[ignore = "slow"]
fn only_an_assertion_about_a_restart_gets_a_guess_and_never_about_the_commit_index() {
    needs!(native_engine);
    let first = r#": > /log; : > /hint; sync /log /hint
        echo 'EVENT {"event":"role","role":"leader","term":1}'
        echo 'EVENT {"event":"append","index":1,"term":1,"command":"a"}'; echo a >> /log
        echo 'EVENT {"event":"commit","index":1}'; echo 1 >> /hint"#;
    let steps = r#"{ "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }"#;

    for (message, is_blamed) in [("an entry survives a restart", true), ("a snapshot is current", false)] {
        let later = format!("read a < /log; read b < /hint; say always true true false '{message}'");
        let script = format!("if [ $1 = True ]; then {later}; else {first}; fi");
        let project = asserting(&format!("guess-{is_blamed}"), &script, steps);
        project.set(&format!("{KEYS}\nevents = {{ prefix = 'EVENT ' }}"));

        for (command, code) in [("run story.json --view none", 1), ("explain story.json --quick", 0)] {
            let output = project.ends(command, code, &[message]);
            let has_guess = output.contains("and later crashes") || output.contains("Before its crash");
            assert_eq!((has_guess, output.contains("bytes to /log")), (is_blamed, is_blamed), "{output}");
            assert!(!output.contains("/hint"), "{output}");
        }
    }
}
