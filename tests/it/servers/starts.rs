//! Runs begin with a copy of a cluster that has formed, and with the compiled modules of their clients.

use super::Project;
use crate::support::{program, text};
use serde_json::Value;
use std::process::Command;
use test_host::{needs, succeeds};

/// A client that keeps the values itself, and prints each module that Python compiles.
const PYTHON_CLIENT: &str = r#"
import json, sys
from importlib.machinery import SourceFileLoader

def source_to_code(self, data, path, **options):
    print("compiles", path, file=sys.stderr)
    return compile(data, path, "exec")

SourceFileLoader.source_to_code = source_to_code
import early

sys.stdin.readline()
print(json.dumps({"protocol": 1, "operations": ["put", "get"]}), flush=True)
for task in map(json.loads, sys.stdin):
    from package import late

    print("imported", early.NAME, late.NAME, file=sys.stderr)
    answer = {"task": task["task"], "result": "ok"}
    if task["operation"] == "put":
        late.values[task["key"]] = task["value"]
    else:
        answer["value"] = late.values.get(task["key"])
    print(json.dumps(answer), flush=True)
"#;

/// Returns the digest and the strict hash of all runs of the project's scenario, which one process makes.
pub(super) fn digest(project: &Project, options: &str) -> [u64; 2] {
    let mut command = program();
    command.current_dir(project.path()).args(["run", "story.json", "--format", "json"]);
    let output = command.args(options.split(' ')).output().expect("the program starts");
    assert!(output.status.success(), "{}{}", text(&output.stdout), text(&output.stderr));

    let report: Value = serde_json::from_slice(&output.stdout).expect("it prints JSON");
    let texts = ["digest", "strict_hash"].map(|key| report["runs"][0][key].as_str().expect("it has both"));
    texts.map(|text| u64::from_str_radix(text, 16).expect("a hash is a number"))
}

/// Checks that runs from a cluster checkpoint make the same records and calls as runs that start themselves.
pub(super) fn assert_copies_agree(project: &Project, seeds: core::ops::Range<u64>, jobs: u32) {
    let mut all_records = sim_core::Digest::new();
    let mut all_calls = 0;
    for seed in seeds.clone() {
        let [records, calls] = digest(project, &format!("--seed {seed}"));
        all_records.word(records);
        all_calls ^= calls;
    }
    assert_eq!(
        digest(project, &format!("--seeds {seeds:?} --jobs {jobs}")),
        [all_records.value(), all_calls]
    );
}

#[test]
#[ignore = "slow"]
fn a_run_from_a_copy_repeats_in_a_new_process() {
    needs!(native_engine);
    let project = Project::raft_store("copies", "", "");
    for program in ["{}", r#"{ "while_forming": true }"#] {
        let scenario = format!(
            r#"{{ "name": "story", "nodes": 3, "program": {program}, "workload": {{ "clients": 2, "operations": 9 }},
                "steps": [{{ "start_clients": {{}} }}, {{ "sleep": "50ms" }}, {{ "crash": 0 }}, {{ "restart": 0 }}] }}"#
        );
        project.write("story.json", &scenario);
        project.allow_idle(&["start_clients"]);

        assert_copies_agree(&project, 2..7, 2);
    }
}

#[test]
#[ignore = "slow"]
fn no_client_of_a_run_compiles_its_modules_or_sees_a_real_cache() {
    needs!(native_engine, system_python);
    let keys = "client = ['python3', '-S', 'client.py']\nclient_folders = ['early.py', 'package']";
    let project = Project::new("compiled", keys);
    project.write("client.py", PYTHON_CLIENT);
    project.write("early.py", "NAME = 'early'\n");
    project.write("package/__init__.py", "");
    project.write("package/late.py", "NAME = 'late'\nvalues = {}\n");
    project.write("package/invalid.py", "not Python at all\n");
    project.write_scenario(r#""steps": [{ "sleep": "10ms" }]"#);

    let output = project.ends("run story.json --seed 1 --view full", 0, &["imported early late"]);
    assert!(!output.contains("compiles"), "{output}");
    let first = digest(&project, "--seed 1");

    let mut python = Command::new("/usr/bin/python3");
    python.args(["-E", "-c", "import early, package.late"]).current_dir(project.path());
    assert!(succeeds(&mut python) && project.path().join("package/__pycache__").exists());
    assert_eq!(digest(&project, "--seed 1"), first);

    project.write("package/late.py", "NAME = 'edit'\nvalues = {}\n");
    project.ends("run story.json --seed 1 --view full", 0, &["imported early edit"]);
}

#[test]
#[ignore = "slow"]
fn a_capsule_knows_the_source_of_a_compiled_module() {
    needs!(native_engine, system_python);
    let keys = "client = ['python3', '-S', 'client.py']\nclient_folders = ['early.py', 'package']";
    let project = Project::new("compiled-capsule", keys);
    project.write("client.py", PYTHON_CLIENT);
    project.write("early.py", "NAME = 'early'\n");
    project.write("package/late.py", "NAME = 'late'\nvalues = {}\n");

    // The admin client cannot see a value that another client stores.
    project.write_scenario(r#""steps": [{ "call": { "put": { "key": "a", "value": "1" } } }]"#);
    project.ends(
        "fuzz story.json --seeds 1..2 --no-shrink --no-harm --capsules found",
        1,
        &["linearizability"],
    );
    let mut files =
        std::fs::read_dir(project.path().join("found")).unwrap().flatten().map(|file| file.path());
    let capsule = files.find(|path| path.extension().is_some_and(|it| it == "json")).unwrap();
    let capsule = std::fs::read_to_string(capsule).unwrap();
    assert!(capsule.contains("/opt/early.py"), "{capsule}");
}
