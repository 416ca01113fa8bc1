//! The project file: short names for commands, and accepted failures.

use crate::support::{directory_with, printed, program, shell, text};
use seaworthy_record::violation::Property;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use test_host::assert_omits;

const OF_STRANGER: &str = "another user";

/// Fails in one way if node 0 wins the first election, in another if node 1 does, and passes if node 2 does.
const LOTTERY: &str = r#"{ "name": "lottery", "nodes": 3, "end": { "stop": "only the election counts" }, "steps": [
    { "until": { "that": "single_leader" } },
    { "assert": { "not": { "role": { "of": 0, "is": "leader" } } } },
    { "until": { "that": { "not": { "role": { "of": 1, "is": "leader" } } }, "within": "1ms" } } ] }"#;

/// A vote leaves before its term and the vote itself are durable: two violations in one record.
const HASTY: &str = r#"{ "name": "hasty", "nodes": 3, "mutation": "vote_answered_before_durable" }"#;

/// Crashes the node [`MOCK`].
const CAMPAIGN: &str =
    r#"{ "name": "campaign", "nodes": 2, "end": { "stop": "no Raft" }, "steps": [{ "campaign": 1 }] }"#;

/// A node that records its start, and exits when it is asked to campaign.
const MOCK: &str = r#"echo >>started; read -r line; echo '{"protocol":1,"name":"mock","version":"1"}'
    while read -r line; do case $line in *'"campaign"'*) exit 7;; esac; echo '{}'; done"#;

const FILE: &str = "seaworthy.toml";

fn entry(keys: &str) -> String {
    format!("[[accept]]\nnode = 'builtin'\n{keys}\nreason = 'we know'\n")
}

fn project(name: &str, contents: &str) -> PathBuf {
    let files = [
        (FILE, contents),
        ("lottery.json", LOTTERY),
        ("hasty.json", HASTY),
        ("campaign.json", CAMPAIGN),
        ("node.sh", MOCK),
    ];
    let directory = directory_with(&format!("project_file/{name}"), &files);
    for below in [".git", "below"] {
        fs::create_dir(directory.join(below)).expect("a directory can be made");
    }
    directory
}

#[track_caller]
fn json(directory: &Path, arguments: &str, code: i32) -> Value {
    let output = printed(directory, &format!("{arguments} --format json"), code);
    serde_json::from_str(output.lines().next().unwrap_or_default()).expect("the first line is JSON")
}

/// Appends the entry that `fuzz` has printed to the project file, with a reason.
#[track_caller]
fn accept(directory: &Path, output: &str) {
    let entry = &output[output.find("  [[accept]]").expect("an entry is printed")..];
    let (entry, _) = entry.split_once("reason = \"\"").expect("it has an empty reason");
    let before = fs::read_to_string(directory.join(FILE)).expect("the file is there");
    fs::write(directory.join(FILE), format!("{before}{entry}reason = 'we know'\n"))
        .expect("it can be written");
}

#[test]
#[ignore = "slow"]
fn a_campaign_goes_on_after_each_printed_entry_is_added() {
    let directory = project("resume", "");
    let fuzz = "fuzz lottery.json --seed 1 --runs 40 --no-shrink";
    for _kind in 0..2 {
        accept(&directory, &printed(&directory, &format!("{fuzz} --results r"), 1));
    }
    fs::remove_dir_all(directory.join(".seaworthy")).unwrap();
    let resumed = json(&directory, &format!("{fuzz} --results r"), 0);
    assert_eq!(resumed, json(&directory, fuzz, 0));
    assert!(!directory.join(".seaworthy").exists(), "an accepted failure has no capsule");

    let all = json(&directory, &format!("{fuzz} --no-accept --max-fail 40"), 1);
    assert_eq!((&resumed["runs_done"], &resumed["failed"]), (&40.into(), &0.into()));
    assert_eq!(resumed["accepted_runs"], all["failed"]);
    for kind in all["failures"].as_array().unwrap() {
        let same = resumed["accepted"]
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["signature"] == kind["signature"])
            .unwrap();
        assert_eq!((&same["count"], &same["seed"]), (&kind["count"], &kind["seeds"][0]));
    }
    let output = printed(&directory, fuzz, 0);
    let verdict =
        format!("PASS 40 runs on builtin, {} with an accepted failure, none with a new one", all["failed"]);
    assert!(
        output.contains(&verdict) && output.contains("warning: most runs end in an accepted"),
        "{output}"
    );
}

#[test]
#[ignore = "slow"]
fn threads_and_shards_do_not_change_what_is_accepted() {
    let directory = project(
        "shards",
        &entry("scenario = 'lottery'\nrule = ['assert_failed', 'until_timed_out', 'stale_read']"),
    );
    let fuzz = "fuzz lottery.json --seed 2 --runs 270";
    let whole = json(&directory, &format!("{fuzz} --jobs 1 --junit whole.xml"), 0);
    assert_eq!(whole, json(&directory, &format!("{fuzz} --jobs 3"), 0));
    // The shards know no entry: the results hold the failures, and `merge` decides.
    for shard in 0..2 {
        let options = format!(
            "--shard-count 2 --shard-index {shard} --results {shard} --no-accept --max-fail 999 --no-capsule"
        );
        printed(&directory, &format!("{fuzz} {options}"), 1);
    }
    assert_eq!(whole, json(&directory, "merge 1 0 --scenario lottery.json --junit merged.xml", 0));
    printed(&directory, "merge 0 1 --scenario lottery.json --no-accept --no-capsule", 1);

    let report = fs::read_to_string(directory.join("whole.xml")).unwrap();
    assert_eq!(report, fs::read_to_string(directory.join("merged.xml")).unwrap());
    assert!(report.contains("<skipped message=\"accepted in ") && !report.contains("<failure"), "{report}");
    assert!(
        report.contains("accepted, but did not occur in 270 runs of lottery: stale_read (seaworthy.toml:1)")
    );
}

#[test]
fn an_accepted_violation_does_not_hide_a_second_one_in_its_run() {
    let directory = project("second", &entry("rule = 'term_not_durable'"));
    printed(&directory, "run hasty.json", 1);
    let fuzz = "fuzz hasty.json --seed 1 --runs 3";
    let output = printed(&directory, &format!("{fuzz} --junit report.xml"), 1);
    assert!(
        output.contains("the first violation is accepted, but this one is new: durable_vote: "),
        "{output}"
    );
    assert!(output.contains("signature = \"durable_vote: "), "{output}");
    assert_omits(&output, &["minimal reproduction"]);
    let report = fs::read_to_string(directory.join("report.xml")).unwrap();
    let has = |property: Property| report.contains(&format!("type=\"{}\"", property.name()));
    assert!(has(Property::DurableVote) && !has(Property::MessageSanity), "{report}");

    accept(&directory, &output);
    assert!(printed(&directory, "run hasty.json", 0).contains("\nKNOWN hasty  we know\n"));
    assert!(printed(&directory, fuzz, 6).contains("every run ended in an accepted failure"));
}

#[test]
fn an_injected_bug_is_found_although_its_signature_is_accepted() {
    let keys = "scenario = 'lottery'\nrule = ['assert_failed', 'until_timed_out', \
                'term_not_durable', 'vote_not_durable']";
    let directory = project("mutation", &entry(keys));
    for command in ["fuzz lottery.json --seeds 0..20 --no-capsule", "run lottery.json --seeds 0..20"] {
        let output = printed(&directory, &format!("{command} --mutation vote_answered_before_durable"), 1);
        assert!(output.contains("FAIL message_sanity"), "{output}");
        assert_omits(&output, &["[[accept]]"]);
        // This bug needs a restart, so the failures are the node's own.
        let output = printed(&directory, &format!("{command} --mutation tamper_vote_forgotten"), 0);
        assert!(output.contains("accepted in "), "{output}");
    }
}

#[test]
fn run_lists_known_scenarios_and_entries_that_are_not_needed() {
    let directory = project("run", &entry("scenario = ['lottery', 'campaign', 'hasty']"));
    let run = "run lottery.json campaign.json --seeds 0..9";
    let output = printed(&directory, run, 0);
    for line in [
        " of 9 seeds fail: we know\nPASS campaign",
        "1 scenario passed on builtin; 1 failed in an accepted way",
        "accepted, but did not occur in 9 runs of campaign: a failure (seaworthy.toml:1)",
    ] {
        assert!(
            output.starts_with("KNOWN lottery on builtin  ") && output.contains(line),
            "{line}\n{output}"
        );
    }
    let known = json(&directory, run, 0);
    let all = json(&directory, &format!("{run} --no-accept"), 1);
    let failed = all["runs"].as_array().unwrap().iter().find_map(|run| run.get("failed"));
    assert_eq!((Some(&known["runs"][0]["accepted_runs"]), &known["runs"][0]["failed"]), (failed, &0.into()));
    assert!(printed(&directory, "run hasty.json", 1).contains("FAIL message_sanity"));
}

#[test]
#[ignore = "slow"]
fn a_file_does_not_choose_among_the_commands() {
    let directory =
        project("start", "[node.mock]\ncommand = 'sh node.sh'\ntimeout = '60s'\n[node.b]\ngo = '.'");
    let below = directory.join("below");
    let started = directory.join("started");
    let fuzz =
        "fuzz ../campaign.json --seeds 0..1 --no-shrink --results results --capsules found --node mock";
    let capsule = json(&below, fuzz, 1)["runs"][0]["capsule"]["file"].as_str().unwrap().to_string();
    fs::remove_file(&started).expect("the command ran in the directory of the project file");

    fs::write(below.join("own.json"), CAMPAIGN.replacen('{', r#"{ "implementation": "mock@1","#, 1)).unwrap();
    let of_scenario =
        ["run", "fuzz", "shrink", "debug", "explore"].map(|command| format!("{command} own.json"));
    let of_capsule =
        ["run", "replay", "explain", "shrink", "debug"].map(|command| format!("{command} {capsule}"));
    let others = ["regress found", "merge results --scenario own.json"].map(String::from);
    for command in of_scenario.iter().chain(&of_capsule).chain(&others) {
        let output = printed(&below, command, 3);
        assert!(
            output.contains("add `--node mock` to run its command in ../seaworthy.toml"),
            "{command}: {output}"
        );
    }
    assert!(printed(&below, "nodes", 0).contains("mock  (in ../seaworthy.toml)\n  command   sh node.sh"));
    assert!(printed(&below, "nodes --node mokc", 2).contains("did you mean `mock`?"));
    assert!(!started.exists());
    assert!(printed(&below, &format!("replay {capsule} --node mock"), 1).contains("  reproduced"));
}

#[test]
fn a_go_package_needs_the_other_program() {
    let files = [("seaworthy.toml", "[node.mine]\ngo = \".\"\n"), ("go.mod", "module example.com/mine\n")];
    let directory = directory_with("project_go", &files);
    for arguments in
        ["fuzz --go .", "score --go .", "fuzz --node mine", "init --adapter go", "init --go-module"]
    {
        let output = printed(&directory, arguments, 2);
        assert!(
            output.contains("need the program `seaworthy-go`")
                && output.contains("`seaworthy manual install`"),
            "{output}"
        );
    }
    assert!(printed(&directory, "nodes", 0).contains("mine  (default, in seaworthy.toml)\n  go        .\n"));
}

#[test]
#[ignore = "slow"]
fn replay_lines_work_with_a_short_name_and_a_named_file() {
    let directory = project("replay", "");
    let file = "[node.short]\ncommand = 'sh ../node.sh'\n[node.broken]\ncommand = 'exit 9'\n";
    fs::write(directory.join("below/other.toml"), file).unwrap();
    let options = "--project below/other.toml --node-timeout 50s";
    let output = printed(
        &directory,
        &format!("fuzz campaign.json --seeds 0..1 --no-shrink --node short {options}"),
        1,
    );
    assert!(output.contains("to below/other.toml:\n  [[accept]]\n  node = \"mock\""), "{output}");
    for (label, code) in [("replay: ", 1), ("explain: ", 0)] {
        let line = output.lines().find_map(|line| line.strip_prefix(label)).unwrap();
        assert!(line.contains(&format!(" --node short@1 {options}")), "{line}");
        let again = shell(line).current_dir(&directory).output().unwrap();
        assert!(
            again.status.code() == Some(code) && text(&again.stdout).contains("exited with code 7"),
            "{again:?}"
        );
    }
    let broken = printed(&directory, &format!("nodes --node broken {options}"), 3);
    assert!(
        broken.contains("--node broken, whose command is in below/other.toml: the program exited"),
        "{broken}"
    );
    printed(&directory, "nodes --node builtin --node-timeout 1s", 2);
}

#[test]
fn an_empty_file_of_the_command_line_does_not_mean_the_builtin_node() {
    for contents in ["", "\u{feff}", " \r\n\t", "# [node.mine]\n", "[node]"] {
        let directory = project("empty", contents);
        let output = printed(&directory, "fuzz --runs 1 --project seaworthy.toml", 2);
        assert!(output.contains("seaworthy.toml is empty"), "{output}");
    }
    printed(&project("empty", ""), "run campaign.json --project seaworthy.toml --node builtin", 0);
}

#[test]
fn the_search_for_the_file_ends_at_the_root_of_the_repository() {
    let directory = project("search", "[node.mock]\ncomand = 'x'\n");
    let below = directory.join("below");
    let output = printed(&below, "nodes", 3);
    assert!(
        output.contains("../seaworthy.toml:2:1") && output.contains("did you mean `command`?"),
        "{output}"
    );
    fs::write(below.join(".git"), "gitdir: elsewhere").unwrap();
    printed(&below, "nodes", 0);
    assert!(printed(&below, "nodes --project absent.toml", 3).contains("absent.toml: "));
    assert!(
        printed(&directory, "run lottery.json --junit seaworthy.toml", 2).contains("must not name an input")
    );

    let outside = tempfile::tempdir().unwrap();
    fs::write(outside.path().join(FILE), "invalid").unwrap();
    fs::create_dir(outside.path().join("below")).unwrap();
    printed(outside.path(), "nodes", 3);
    if !outside.path().ancestors().any(|directory| directory.join(".git").exists()) {
        printed(&outside.path().join("below"), "nodes", 0);
    }
}

#[test]
fn a_file_from_windows_is_read_like_any_other() {
    let contents = entry("scenario = 'lottery'");
    let directory = project("windows", &contents);
    let run = || {
        program().current_dir(&directory).args(["run", "lottery.json", "--seeds", "0..5"]).output().unwrap()
    };
    let clean = run();
    assert!(text(&clean.stdout).starts_with("KNOWN"), "{clean:?}");
    let marked = format!("\u{feff}{}", contents.replace('\n', "\r\n"));
    for bytes in [marked.encode_utf16().flat_map(u16::to_le_bytes).collect(), marked.clone().into_bytes()] {
        fs::write(directory.join(FILE), bytes).unwrap();
        assert_eq!(run(), clean);
    }
}

/// The ids of two users other than root.
const STRANGER: u32 = 65_534;
const BUILDER: u32 = 65_533;

/// Gives a file to a user, without following a link. Only root can.
fn give(user: u32, path: &Path) -> bool {
    use std::os::unix::fs::lchown;

    // The tests may run as `user`, who can keep a file, but cannot give it to root.
    let is_given = lchown(path, Some(0), None).is_ok() && lchown(path, Some(user), None).is_ok();
    if !is_given {
        test_host::skipped("only root can give a file to another user");
    }
    is_given
}

#[test]
#[ignore = "slow"]
fn a_file_of_a_stranger_starts_nothing_unless_it_is_named() {
    let accepted = entry("scenario = 'lottery'");
    let directory = project("stranger", &format!("[node.mock]\ncommand = 'sh node.sh'\n{accepted}"));
    let below = directory.join("below");
    if !give(STRANGER, &directory.join(FILE)) {
        return;
    }

    for command in
        ["fuzz --runs 1", "run example:figure_8", "check-node", "nodes --node mock", "score --node mock"]
    {
        let output = printed(&below, command, 2);
        assert!(output.contains("../seaworthy.toml belongs to another user, and is not read"), "{output}");
        assert!(output.contains("--project ../seaworthy.toml"), "{output}");
    }
    assert!(!directory.join("started").exists());

    // Its entries hide no failure either.
    printed(&below, "run ../lottery.json --seeds 0..9 --node builtin", 1);
    printed(&below, "run ../lottery.json --seeds 0..9 --node builtin --project ../seaworthy.toml", 0);

    printed(&below, "run ../campaign.json --project ../seaworthy.toml", 1);
    assert!(directory.join("started").exists());
}

#[test]
fn a_link_does_not_make_a_file_of_a_stranger_trusted() {
    for theirs in [FILE, "target.toml"] {
        let directory = project("stranger_link", "[node.mock]\ncommand = 'sh node.sh'");
        fs::rename(directory.join(FILE), directory.join("target.toml")).unwrap();
        std::os::unix::fs::symlink("target.toml", directory.join(FILE)).unwrap();
        if !give(STRANGER, &directory.join(theirs)) {
            return;
        }

        assert!(printed(&directory.join("below"), "run ../campaign.json", 2).contains(OF_STRANGER));
        assert!(!directory.join("started").exists(), "{theirs}");
    }
}

#[test]
fn a_file_of_a_stranger_is_read_in_the_current_directory_unless_that_is_shared() {
    use std::os::unix::fs::PermissionsExt;

    let directory = project("stranger_here", "[node.mock]\ncommand = 'sh node.sh'");
    if !give(STRANGER, &directory.join(FILE)) {
        return;
    }

    fs::set_permissions(&directory, fs::Permissions::from_mode(0o1777)).unwrap();
    assert!(printed(&directory, "run campaign.json", 2).contains("--project seaworthy.toml"));
    assert!(!directory.join("started").exists());

    fs::set_permissions(&directory, fs::Permissions::from_mode(0o777)).unwrap();
    printed(&directory, "run campaign.json", 1);
    assert!(directory.join("started").exists());
}

#[test]
fn a_project_of_a_stranger_below_a_shared_directory_is_not_suggested() {
    use std::os::unix::fs::PermissionsExt;

    let directory = project("stranger_below", "[node.mock]\ncommand = 'sh node.sh'");
    let theirs = directory.join("below").join(FILE);
    fs::rename(directory.join(FILE), &theirs).unwrap();
    if !give(STRANGER, &theirs) {
        return;
    }
    assert!(printed(&directory, "run campaign.json", 2).contains("cd ./below"));

    fs::set_permissions(&directory, fs::Permissions::from_mode(0o1777)).unwrap();
    assert!(!printed(&directory, "run campaign.json", 0).contains("cd ./below"));
}

#[test]
fn a_file_of_the_user_or_of_the_owner_of_the_checkout_is_read() {
    for given in [&["below"][..], &["below", FILE]] {
        let directory = project("mounted", "[node.mock]\ncommand = 'sh node.sh'");
        if !given.iter().all(|name| give(BUILDER, &directory.join(name))) {
            return;
        }

        assert!(!printed(&directory.join("below"), "run ../campaign.json", 1).contains(OF_STRANGER));
        assert!(directory.join("started").exists(), "{given:?}");
    }
}

#[test]
fn a_file_of_a_stranger_is_named_as_that_outside_a_repository_too() {
    let outside = tempfile::tempdir().unwrap();
    let below = outside.path().join("below");
    fs::create_dir(&below).unwrap();
    fs::write(outside.path().join(FILE), "").unwrap();

    if give(STRANGER, &outside.path().join(FILE)) {
        assert!(printed(&below, "fuzz --runs 1", 2).contains("belongs to another user"));
    }
}

#[test]
fn an_extreme_number_gets_the_error_of_its_key() {
    let directory = project("extreme_number", "node = inf\n");
    let output = program().args(["fuzz", "--runs", "1"]).current_dir(directory).output().unwrap();
    assert!(text(&output.stderr).contains("expected `[node.NAME]`; this is a TOML float"), "{output:?}");
}
