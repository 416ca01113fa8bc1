//! A failure on another machine: after an update of a library, and with the files that were stored for it.

use super::Project;
use std::fs;
use std::path::{Path, PathBuf};
use test_host::needs;

/// Ends the line in which `-v` counts the runs.
const RUNS_MADE: &str = "of the server in all";

const KEYS: &str =
    "program = './server'\narguments = ['serve', '/data', 'off']\nfolders = ['./lib', './store']";

const POWER_LOSS: &str = r#""steps": [{ "call": { "put": { "key": "a", "value": "1" }, "expect": "ok" } },
    { "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }]"#;

/// A library that prints what an update could change: addresses, random bytes and the time.
const LIBRARY: &str = r#"
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#ifdef UPDATED
char padding[100000] = {1};
#endif
#ifdef SYNCS
ssize_t pwrite(int file, const void *bytes, size_t size, off_t offset) {
    long result = syscall(SYS_pwrite64, file, bytes, size, offset);
    return fsync(file), result;
}
#endif
__attribute__((constructor)) void begin(void) {
    unsigned long bits;
#ifdef UPDATED
    close(open("/etc/ld.so.cache", O_RDONLY));
    if (getuid() == 0 || getrandom(&bits, 8, GRND_NONBLOCK) != 8) abort();
#endif
    struct timespec now;
    if (getrandom(&bits, 8, 0) != 8 || clock_gettime(CLOCK_MONOTONIC, &now)) abort();
    fprintf(stderr, "%p %lu %lu %ld\n", (void *)abort, (unsigned long)malloc(1 << 20), bits, now.tv_nsec);
}"#;

const RECORDED: &str = "this is the recorded run";
const CHANGED: &str = "another build of /opt/lib/libhost.so";

/// A failure that a campaign has found.
struct Found {
    project: Project,
    /// The arguments of its replay line.
    replay: String,
    capsule: String,
}

impl Found {
    fn new(name: &str, options: &str) -> Self {
        let project = Project::new(&format!("hosts-{name}"), KEYS);
        project.write("lib/unread", "a secret that no run reads");
        build_library(&project, "ORIGINAL");
        project.compile(include_str!("store.c"), "-g -o server -Wl,--no-as-needed -Llib -lhost");
        project.write_scenario(POWER_LOSS);

        let output =
            project.ends(&format!("fuzz story.json --seed 1 --runs 1 --capsules found {options}"), 1, &[]);
        let after = |label| {
            output.lines().find_map(|line| line.strip_prefix(label)).expect("the report has that line")
        };
        let replay = after("replay: ").split_once(' ').expect("it has arguments").1.into();
        Self { replay, capsule: after("capsule: ").into(), project }
    }

    /// Returns a failure with stored files, whose project has lost its programs and its project file.
    fn stored(name: &str) -> Self {
        let found = Self::new(name, "--store-files --no-shrink");
        fs::remove_dir_all(found.project.path().join("lib")).expect("it exists");
        for file in ["server", "store", "seaworthy.toml"] {
            fs::remove_file(found.project.path().join(file)).expect("it exists");
        }
        found
    }

    fn list(&self) -> String {
        self.capsule.replace(".json", ".files")
    }

    /// Returns the arguments that open the capsule with its stored files.
    fn with_files(&self) -> String {
        format!("{} --use-files {}", self.capsule, self.list())
    }

    fn copies(&self) -> Vec<PathBuf> {
        let entries = self.project.path().join("found/files").read_dir().expect("it exists");
        let mut paths = Vec::from_iter(entries.map(|entry| entry.expect("it can be read").path()));
        paths.sort();
        paths
    }
}

fn build_library(project: &Project, variant: &str) {
    project.compile(LIBRARY, &format!("-g -shared -fPIC -D{variant} -o lib/libhost.so"));
}

#[test]
#[ignore = "slow"]
fn a_library_that_moves_addresses_and_makes_more_calls_at_the_start_keeps_the_digest() {
    needs!(native_engine);
    let Found { project, replay, capsule } = Found::new("update", "--no-shrink");
    assert!(!project.path().join("found/files").exists());

    build_library(&project, "UPDATED");
    project.ends(&replay, 1, &["reproduced: the digest is the same"]);
    project.ends(
        &format!("explain {capsule} -v --quick"),
        0,
        &[RECORDED, CHANGED, &format!("made 1 run {RUNS_MADE}")],
    );
}

#[test]
#[ignore = "slow"]
fn a_capsule_whose_violation_was_edited_is_refused() {
    needs!(native_engine);
    let Found { project, capsule, .. } = Found::new("edited", "--no-shrink");
    let text = fs::read_to_string(project.path().join(&capsule)).unwrap();
    project.write(&capsule, &text.replace(r#""record": "#, r#""record": 1"#));
    project.ends(&format!("explain {capsule}"), 5, &["the capsule was edited"]);
}

#[test]
#[ignore = "slow"]
fn other_bytes_on_the_disk_change_the_digest() {
    needs!(native_engine);
    let Found { project, replay, .. } = Found::new("bytes", "--no-shrink");
    let source = include_str!("store.c").replace("unsigned long sum = 1;", "unsigned long sum = 2;");
    project.compile(&source, "-g -o server -Wl,--no-as-needed -Llib -lhost");
    project.ends(&replay, 5, &["not reproduced", "the host's libraries"]);
}

#[test]
#[ignore = "slow"]
fn each_command_warns_of_another_run_and_names_the_changed_file() {
    needs!(native_engine);
    let found = Found::new("other", "--store-files --no-shrink");
    let Found { project, capsule, .. } = &found;
    build_library(project, "SYNCS");

    let option = format!("--use-files {}", found.list());
    let texts = ["warning: this is not the recorded run, and it does not fail", CHANGED, &option];
    for (command, code) in
        [("explain", 5), ("shrink", 5), ("run", 0), ("show", 0), ("show --export out", 0), ("debug", 0)]
    {
        project.ends(&format!("{command} {capsule} -q"), code, &texts);
    }

    project.ends(&format!("shrink {capsule} --store-files"), 5, &["must belong to the recorded run"]);
    project.ends(&format!("regress {capsule} --nearby 2"), 0, &[CHANGED]);
    project.ends(&format!("regress {}", found.with_files()), 2, &["tests today's build"]);
    project.ends(&format!("replay {}", found.with_files()), 1, &["reproduced: the digest is the same"]);
}

#[test]
#[ignore = "slow"]
fn stored_files_replay_a_failure_without_its_project_but_only_on_request() {
    needs!(native_engine);
    let found = Found::stored("replay");
    let Found { project, capsule, replay } = &found;
    let option = format!("--use-files {}", found.list());
    assert!(found.copies().iter().all(|copy| !fs::read(copy).unwrap().starts_with(b"a secret")));

    let refusal = project.ends(&format!("replay {capsule} -v"), 3, &[&option]);
    assert!(!refusal.contains(RUNS_MADE), "{refusal}");

    let line =
        || project.ends(&format!("{replay} {option}"), 1, &["reproduced: the digest is the same", &option]);
    assert_eq!(line(), line());
    project.ends(&format!("shrink {}", found.with_files()), 0, &[RECORDED]);
    project.ends(&format!("explain {}", found.with_files()), 0, &[RECORDED, "minimal reproduction", &option]);
}

#[test]
#[ignore = "slow"]
fn a_second_failure_shares_the_copies_and_repairs_a_damaged_one() {
    needs!(native_engine);
    let found = Found::new("shared", "--store-files --no-shrink");
    let copies = found.copies();
    fs::write(&copies[0], "damaged").unwrap();

    let second = "fuzz story.json --seed 2 --runs 1 --capsules found --store-files --no-shrink";
    found.project.ends(second, 1, &["--use-files found/", "may hold secrets"]);
    assert_eq!(found.copies(), copies);
    found.project.ends(&format!("replay {}", found.with_files()), 1, &["reproduced"]);
}

#[test]
#[ignore = "slow"]
fn a_stored_server_brings_its_injected_bugs() {
    needs!(native_engine);
    let keys =
        "arguments = ['serve', '/data', '{{ \"off\" if bugs.lazy else \"on\" }}']\nbugs.lazy = 'no sync'";
    let project = Project::new("hosts-bugs", keys);
    project.write_scenario(POWER_LOSS);
    let output = project.ends("fuzz story.json --mutation lazy --no-shrink --store-files", 1, &[]);
    let option = output.lines().find_map(|line| line.split_once("on another machine, add ")).unwrap().1;

    fs::remove_file(project.path().join("seaworthy.toml")).unwrap();
    project.ends(&format!("run story.json --mutation lazy {option}"), 1, &["FAIL linearizability"]);
}

#[test]
#[ignore = "slow"]
fn both_versions_of_an_upgrade_are_stored() {
    needs!(native_engine);
    let project = Project::new("hosts-upgrade", "");
    project.compile(include_str!("store.c"), "-o old");
    let file = project.path().join("seaworthy.toml");
    let text = fs::read_to_string(&file).unwrap()
        + "[node.old]\nlike = 'store'\nprogram = './old'\nfolders = ['store']\n";
    fs::write(&file, text).unwrap();
    project.write_scenario(
        r#""steps": [{ "sleep": "1ms" }, { "restart_with": { "nodes": 0, "version": "previous" } },
        { "call": { "get": { "key": "a" }, "expect": { "value": "1" } } }]"#,
    );
    let search = "fuzz story.json --seed 1 --runs 1 --no-shrink --node store --previous old --store-files";
    let output = project.ends(search, 1, &[]);
    let capsule = output.lines().find_map(|line| line.strip_prefix("capsule: ")).unwrap();

    for name in ["seaworthy.toml", "store", "old"] {
        fs::remove_file(project.path().join(name)).unwrap();
    }
    let replay = format!("replay {capsule} --use-files {}", capsule.replace(".json", ".files"));
    project.ends(&replay, 1, &["this is the recorded run"]);
}

#[test]
#[ignore = "slow"]
fn gdb_finds_the_stored_program_and_its_libraries() {
    needs!(native_engine, "gdb");
    let found = Found::stored("gdb");
    let commands = "gdb 0 -nx -ex 'break put' -ex continue -ex 'info line begin' -ex 'info sharedlibrary'";
    let (_, session) = found.project.debug(&found.with_files(), commands);
    for text in ["Breakpoint 1, put (log=3", "<begin>", "the same digest as before"] {
        assert!(session.contains(text), "`{text}` is missing in:\n{session}");
    }
    assert!(!session.contains("/libc.so.6"), "gdb has taken the library of this machine:\n{session}");
}

#[test]
#[ignore = "slow"]
fn a_missing_or_damaged_copy_is_named() {
    needs!(native_engine);
    let found = Found::stored("copies");
    let copy = &found.copies()[0];
    let name = copy.file_name().unwrap().to_str().unwrap();
    let fails_with = |text| found.project.ends(&format!("replay {}", found.with_files()), 3, &[name, text]);

    let outside = found.project.path().join("outside");
    fs::rename(copy, &outside).unwrap();
    fails_with("is missing");

    std::os::unix::fs::symlink(&outside, copy).unwrap();
    fails_with("it is not a regular file");

    let mut bytes = fs::read(&outside).unwrap();
    bytes[0] ^= 1;
    fs::remove_file(copy).unwrap();
    fs::write(copy, bytes).unwrap();
    fails_with("its contents have changed");
}

#[test]
#[ignore = "slow"]
fn a_wrong_list_gets_a_clear_error_and_cannot_name_a_file_of_this_machine() {
    needs!(native_engine);
    let found = Found::stored("lists");
    let path = found.project.path().join(found.list());
    let original = fs::read_to_string(&path).unwrap();
    let ends = |list: &str, code, text| {
        fs::write(&path, list).unwrap();
        found.project.ends(&format!("replay {}", found.with_files()), code, &[text])
    };
    let with_libc = |pointer: &str, value: serde_json::Value| {
        let mut list: serde_json::Value = serde_json::from_str(&original).unwrap();
        let mut entries = list["paths"].as_array_mut().unwrap().iter_mut();
        let libc = entries.find(|it| {
            it["hash"].is_string() && Path::new(it["path"].as_str().unwrap()).ends_with("libc.so.6")
        });
        *libc.unwrap().pointer_mut(pointer).unwrap() = value;
        format!("{list:#}")
    };

    ends(&format!("\u{feff}{}", original.replace('\n', "\r\n")), 1, "reproduced");
    ends(&original[..original.len() / 2], 3, "expected the intact `.files` file");
    ends(&original.replace(r#""files_version":1"#, r#""files_version":2"#), 3, "version 2, expected 1");
    ends(&original.replacen(r#""before":["#, r#""before":["more","#, 1), 3, "do not fit");
    ends(&with_libc("/status/size", u64::MAX.into()), 3, "too large: expected at most 1 GiB");
    ends(&with_libc("/hash", "../../story.json".into()), 3, "expected the intact `.files` file");
    // This machine has that library at the same path.
    ends(&with_libc("/hash", serde_json::Value::Null), 3, "not among the stored files");
}
