//! A report and its capsule name the right cause, setting and server configuration.

use super::Project;
use test_host::needs;

/// Returns a project with a second server configuration, `old`, which has the keys `of_old`.
pub(super) fn with_old(name: &str, keys: &str, of_old: &str) -> Project {
    let project = Project::new(name, keys);
    let config = std::fs::read_to_string(project.path().join("seaworthy.toml")).expect("it was written");
    project.write("seaworthy.toml", &format!("{config}[node.old]\nlike = 'store'\n{of_old}"));
    project
}

const WITH_SETTING: &str =
    "settings = { sync = ['on', 'off'] }\narguments = ['serve', '/data', '{{ settings.sync }}']";

#[test]
#[ignore = "slow"]
fn a_previous_version_that_lacks_a_chosen_value_uses_its_default() {
    needs!(native_engine);
    let project = with_old("lacking-value", WITH_SETTING, "settings = { sync = ['on'] }");
    project.write_scenario(
        r#""program": { "settings": { "sync": "off" } },
        "steps": [{ "sleep": "1ms" }, { "restart_with": { "nodes": 0, "version": "previous" } }]"#,
    );
    project.ends("run story.json --seed 1 --previous old", 0, &["PASS"]);
}

const POWER_LOSS: &str = r#""steps": [{ "call": { "put": { "key": "a", "value": "1" }, "expect": "ok" } },
    { "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }]"#;

const FUZZ: &str = "fuzz story.json --seeds 1..2 --capsules found";

/// Returns the path of the capsule that [`FUZZ`] has written, from the directory of the project.
pub(super) fn capsule(project: &Project) -> String {
    let files = std::fs::read_dir(project.path().join("found")).expect("there is a capsule").flatten();
    let mut capsules = files.filter(|file| file.path().extension().is_some_and(|it| it == "json"));
    format!("found/{}", capsules.next().expect("there is a capsule").file_name().display())
}

#[test]
#[ignore = "slow"]
fn the_capsule_of_another_configuration_does_not_run_on_the_main_one_unasked() {
    needs!(native_engine);
    for (name, version, commands) in
        [("named", "", ["replay", "regress"]), ("numbered", "version = '1.9'", ["replay", "explain"])]
    {
        let keys = format!("arguments = ['serve', '/data', 'off']\n{version}");
        let project = with_old(&format!("{name}-table"), "", &keys);
        project.write_scenario(POWER_LOSS);
        project.ends(&format!("{FUZZ} --node old --no-shrink"), 1, &[]);

        let capsule = capsule(&project);
        for command in commands {
            project.ends(&format!("{command} {capsule}"), 3, &["add `--node old`"]);
        }
        project.ends(&format!("replay {capsule} --node old"), 1, &["linearizability"]);
    }
}

/// Returns a project whose scenario loses a write because of a setting.
fn without_sync(name: &str) -> Project {
    let project = Project::new(name, WITH_SETTING);
    project.write_scenario(&format!(r#""program": {{ "settings": {{ "sync": "off" }} }}, {POWER_LOSS}"#));
    project
}

#[test]
#[ignore = "slow"]
fn a_search_that_does_not_shrink_keeps_the_shrunk_capsule_of_its_run() {
    needs!(native_engine);
    let project = without_sync("kept-capsule");
    let [shrunk, later] = ["-q", "--no-shrink"].map(|option| {
        project.ends(&format!("{FUZZ} {option}"), 1, &[]);
        std::fs::read_to_string(project.path().join(capsule(&project))).unwrap()
    });
    assert!(shrunk.contains("one_minimal"));
    assert_eq!(shrunk, later);
}

#[test]
#[ignore = "slow"]
fn a_proposed_entry_demands_the_setting_that_its_failure_needs() {
    needs!(native_engine);
    without_sync("needed-setting").ends(FUZZ, 1, &[r#"option = "sync=off""#]);
}

#[test]
#[ignore = "slow"]
fn an_unanswered_removal_names_the_node_that_was_asked() {
    needs!(native_engine);
    let project = Project::new("unanswered", "client = ['sh', 'client.sh']");
    let client = r#"read line; echo '{"protocol":1,"operations":["put","get","join","remove"]}'
        while read line; do
            task=${line#*'"task":'}
            case $line in
                *'"put"'*) value=${line#*'"value":"'}; result='"ok"';;
                *'"get"'*) result="\"ok\",\"value\":\"${value%%\"*}\"";;
                *) result='"unknown","error":"late"';;
            esac
            echo "{\"task\":${task%%[!0-9]*},\"result\":$result}"
        done"#;
    project.write("client.sh", client);

    let scenario = r#"{ "name": "story", "nodes": 3, "end": { "stop": "only the step counts" },
        "steps": [{ "administer": { "operation": "remove", "node": 2, "may_fail": true } }] }"#;
    project.write("story.json", scenario);
    project.ends("run story.json --seed 1", 0, &["got no answer from node 0"]);
}

#[test]
#[ignore = "slow"]
fn a_panic_of_several_lines_has_all_of_them_in_its_finding() {
    needs!(native_engine);
    let keys = "program = 'sh'\nfolders = ['store', 'start']\narguments = ['/opt/start', '{{ restart }}']";
    let project = Project::new("long-panic", keys);
    project.write_scenario(r#""steps": [{ "kill": 0 }, { "restart": 0 }]"#);

    for panic in [
        "thread 'main' panicked at a.rs:7:9:\nterms differ\n  left: 3\n right: 4\nnote: run with",
        "panic: terms differ\n\tleft: 3\n\tright: 4\n\ngoroutine 1 [running]:\n\tmain.go:7",
    ] {
        let script = format!("[ $1 = True ] || exec store serve /data on\necho \"{panic}\" >&2\nexit 2\n");
        project.write("start", &script);
        project.ends("run story.json --seed 1", 1, &["terms differ; further lines: left: 3; right: 4 ("]);
    }
}
