//! The package `os` on the simulated disk, the faults of that disk, and the user's stores for hashicorp/raft.

use crate::linux::{command, on_one_node, printed};
use crate::support::{CommandOutput, Package, go, program, root};
use test_host::{bulk, skips_until_night};

const STORES: &str = "examples/hashicorp/filestore";

#[test]
fn each_disk_fault_reaches_the_files() {
    let a = command("aaaa");
    let b = command("bbbb");
    for (before, after, found) in [
        (r#""heal""#, r#""heal""#, "aaaabbbb"),
        (r#"{ "hold_writes": 0 }"#, r#""heal""#, "aaaa"),
        (r#"{ "hold_writes": 0 }"#, r#"{ "complete_write": 0 }"#, "aaaabbbb"),
        (r#"{ "slow_disk": { "nodes": 0, "write": { "constant": "6s" } } }"#, r#""heal""#, "aaaa"),
        (r#"{ "crash_at": { "node": 0, "operation": "+2", "when": "before" } }"#, r#""heal""#, "aaaa"),
        (r#"{ "crash_at": { "node": 0, "operation": "+3", "when": "after" } }"#, r#""heal""#, "aaaabbbb"),
        (r#"{ "fail_write": { "nodes": 0, "what": "append" } }"#, r#""heal""#, "aaaa"),
        (r#"{ "fail_write": { "nodes": 0, "what": "fsync" } }"#, r#""heal""#, "aaaa"),
        (r#"{ "fill_disk": { "nodes": 0, "free": 3 } }"#, r#""heal""#, "aaaa"),
        (r#"{ "fill_disk": { "nodes": 0, "free": 4 } }"#, r#""heal""#, "aaaabbbb"),
        (r#"{ "lie_about_fsync": { "nodes": 0 } }"#, r#""heal""#, "aaaa"),
        (r#"{ "misdirect_write": { "nodes": 0, "file": "log", "at": 0 } }"#, r#""heal""#, "bbbb\0\0\0\0"),
        (r#""heal""#, r#"{ "rot": { "nodes": 0, "file": "log", "at": 5, "bits": 8 } }"#, "aaaab\u{fffd}bb"),
        (r#""heal""#, r#"{ "crash": 0 }, { "wipe": 0 }"#, ""),
    ] {
        let steps = format!(r#"{a}, {before}, {b}, {after}, {{ "crash": 0 }}, {{ "restart": 0 }}"#);
        let lines = printed(&steps);
        assert!(
            lines.last().unwrap().starts_with(&format!("found [{found}]")),
            "{before} {after}: {lines:?}"
        );
    }
}

#[test]
fn a_full_disk_takes_a_part_of_a_write_and_all_that_was_allocated() {
    let after = |words: &str| {
        printed(&format!(r#"{{ "fill_disk": {{ "nodes": 0, "free": 8192 }} }}, {}"#, command(words)))
    };
    assert_eq!(
        after("file 10000 write size")[1..],
        ["write [8192 write /data: no space left on device]", "size 8192"]
    );
    assert_eq!(
        after("file 8193 allocate 8192 allocate write")[1..],
        ["allocate no space left on device", "allocate <nil>", "write [8192 <nil>]"]
    );
}

#[test]
fn a_program_may_end_when_it_sees_that_its_disk_is_full() {
    let steps = format!(r#"{{ "fill_disk": {{ "nodes": 0, "free": 8192 }} }}, {}"#, command("file give-up"));
    on_one_node("run s.json --width 300", &steps).ends(0, &["2 blocks are free"]);
    on_one_node("run s.json", &command("file give-up")).ends(1, &["blocks are free"]);
}

#[test]
fn removed_files_do_not_count_towards_the_disk_limit() {
    on_one_node("run s.json", &command("file 3 discard")).ends(0, &[]);
}

#[test]
fn a_limit_of_the_simulator_is_an_error_of_the_tool() {
    for (words, text) in [
        ("file 1025 scatter", "more data on one disk than its limit"),
        ("file 4096 map-writable", "a shared writable mapping"),
        ("file 10000000000 map 30000000 allocate", "grows beyond 20 MiB"),
        ("file 200000000 allocate map", "more than 128 MiB of mapped memory"),
    ] {
        on_one_node("run s.json", &command(words)).ends(3, &["example.com/linux", text]);
    }
}

#[test]
fn an_explanation_shows_what_a_crash_kept_and_is_the_same_twice() {
    let crash = r#"{ "crash_at": { "node": 0, "operation": "+2", "when": "torn" } }"#;
    let steps = format!(
        r#"{crash}, {}, {{ "restart": 0 }}, {{ "assert": "single_leader" }}"#,
        command(&"x".repeat(200))
    );
    let explain = || {
        let texts = [
            "the crash of node 0 tore a write:",
            "writes 200 bytes to /data at offset 0  seaworthy.go:",
            "torn: ",
        ];
        on_one_node("explain s.json --quick", &steps).ends(0, &texts).stdout
    };
    assert_eq!(explain(), explain());
}

#[test]
fn a_failed_sync_is_named_and_excuses_only_an_end_on_purpose() {
    let fail = r#"{ "fail_write": { "nodes": 0, "what": "fsync" } }"#;
    on_one_node("run s.json", &format!("{fail}, {}", command("x"))).ends(0, &[]);
    let texts = ["index out of range", "node 0 syncs /data (seaworthy.go:", "and gets a disk error"];
    on_one_node("run s.json", &format!("{fail}, {}", command("careless"))).ends(1, &texts);
}

#[test]
fn a_failed_sync_excuses_no_runtime_error_whatever_its_text() {
    let fail = r#"{ "fail_write": { "nodes": 0, "what": "fsync" } }"#;
    for (ending, code, text) in [
        ("close", 1, "close of closed channel"),
        ("send", 1, "send on closed channel"),
        ("cast", 1, "interface conversion"),
        ("map", 1, "nil map"),
        ("wrapped", 1, "giving up"),
        ("own", 0, "the disk has failed"),
        ("exit", 0, "exit with status 1"),
    ] {
        let steps = format!("{fail}, {}", command(&format!("end {ending}")));
        on_one_node("run s.json --width 300", &steps).ends(code, &[text]);
    }
}

#[test]
fn a_loop_that_only_asks_for_files_may_be_endless() {
    on_one_node("run s.json", &(command("spin") + r#", { "sleep": "26s" }"#))
        .ends(3, &["work limit, and may be in an endless loop", "seaworthy.go:"]);
}

#[test]
fn hashicorp_raft_runs_on_its_file_snapshot_store_and_a_log_in_a_file() {
    go(STORES, &format!("run crashes.json --seeds 0..{}", bulk(5, 500))).ends(0, &["PASS"]);
}

/// Copies the example with the stores for one test.
fn stores(test: &str) -> Package {
    let package = Package::named(&format!("stores {test}"), &[]);
    for name in ["go.mod", "go.sum", "filestore/seaworthy.go", "filestore/store.go", "filestore/crashes.json"]
    {
        let text = std::fs::read_to_string(root().join("examples/hashicorp").join(name)).expect("it exists");
        package.write(name, &text);
    }
    package
}

/// The value of `entries_per_append` with which [`faulty_stores`] does not sync its entries. The search never
/// draws it.
const UNSYNCED_ENTRIES: u32 = 101;

/// Returns a copy whose files have another name for a key, and which can skip the sync of entries.
fn faulty_stores(test: &str) -> Package {
    let package = stores(test);
    let renamed = "Key []byte `json:\"Name,omitempty\"`\nValue []byte ";
    package.replace("filestore/store.go", "Key, Value  []byte ", renamed);

    let unsynced = "s.err == nil && (syncsEntries || one.Key != nil) {\ns.err = s.file.Sync";
    package.replace("filestore/store.go", "s.err == nil {\n\t\ts.err = s.file.Sync", unsynced);
    let switch = format!("syncsEntries = c.MaxAppendEntries != {UNSYNCED_ENTRIES}");
    let configure = format!("Configure: func(c *raft.Config) {{ {switch} }},\nOpenStores:");
    package.replace("filestore/seaworthy.go", "OpenStores:", &configure);
    package.write("filestore/switch.go", "package filestore\n\nvar syncsEntries = true\n");
    package
}

#[test]
fn an_upgrade_finds_a_store_that_cannot_read_its_old_files() {
    let older = stores("older");
    let mut get = std::process::Command::new("go");
    get.args(["get", "github.com/hashicorp/raft@v1.7.2"]).current_dir(older.path());
    // Another version must be compiled too.
    let previous = if skips_until_night("an upgrade from hashicorp/raft 1.7.2") {
        root().join(STORES)
    } else {
        CommandOutput::of(&mut get).ends(0, &[]);
        older.path().join("filestore")
    };
    let upgrade =
        |directory, command| CommandOutput::of(program(directory, command).arg("--previous").arg(&previous));
    let search = "fuzz --seed 1 --runs 4 --no-harm";
    upgrade(root().join(STORES), "fuzz --seed 1 --runs 4 --no-capsule").ends(0, &[]);
    let renamed = faulty_stores("upgrade");
    renamed.write("filestore/seaworthy.toml", include_str!("../../../../examples/hashicorp/seaworthy.toml"));
    let directory = renamed.path().join("filestore");
    go(&directory, search).ends(0, &[]);
    upgrade(directory.clone(), search).ends(1, &["the stable store has 0 as"]);
    upgrade(directory, "explain").ends(0, &["with the previous version"]);
}

#[test]
fn a_store_that_loses_what_it_has_promised_is_named() {
    let package = faulty_stores("unsynced");
    let options = format!(r#""raft": {{ "entries_per_append": {UNSYNCED_ENTRIES},"#);
    package.replace("filestore/crashes.json", r#""raft": {"#, &options);

    let texts =
        ["the log store has lost the entry at index", "/changes at offset", "sent messages without a sync"];
    go(package.path().join("filestore"), "run crashes.json").ends(1, &texts);
}

#[test]
fn a_store_must_sync_what_a_kill_has_left_before_the_library_acts_on_it() {
    // Node 1 is killed between the write of an entry and its sync, and loses power after its restart.
    let scenario = |name: &str, entries: u32, wait: &str| {
        format!(
            r#"{{ "name": "{name}", "nodes": 3, "raft": {{ "entries_per_append": {entries} }},
            "storage": {{ "crash": "lose", "write": {{ "constant": "5ms" }} }}, "steps": [
            {{ "sleep": "100ms" }}, {{ "elect": 0 }}, {{ "sleep": "300ms" }},
            {{ "kill_at": {{ "node": 1, "operation": "+2", "when": "before" }} }}, {{ "propose": "a" }},
            {{ "sleep": "50ms" }}, {{ "restart": 1 }}, {{ "sleep": "{wait}" }}, {{ "reboot": 1 }}] }}"#
        )
    };
    if skips_until_night("a store that does not sync when it opens") {
        return;
    }
    let package = stores("killed");
    package.replace("filestore/store.go", ", file.Sync())", ")");
    let setup = std::fs::read_to_string(root().join(STORES).join("seaworthy.go")).unwrap();
    let configure = "Configure: func(c *raft.Config) { isOnlyLog = c.MaxAppendEntries == 9 },\nOpenStores:";
    let only_log = "if isOnlyLog { return hashicorp.Stores{Log: store}, nil }\nsnapshots, err :=";
    let setup = setup.replace("OpenStores:", configure).replace("snapshots, err :=", only_log);
    package.write("filestore/seaworthy.go", &(setup + "var isOnlyLog bool\n"));

    // The library's first write, that of its term, syncs a log that shares the file.
    package.write("filestore/shared/early.json", &scenario("early", 8, "1ms"));
    package.write("filestore/shared/late.json", &scenario("late", 8, "200ms"));
    package.write("filestore/apart.json", &scenario("apart", 9, "200ms"));
    let directory = package.path().join("filestore");
    go(&directory, "run shared").ends(0, &["2 scenarios passed"]);
    go(&directory, "run apart.json --width 300").ends(1, &["must sync what a killed process has left"]);
}
