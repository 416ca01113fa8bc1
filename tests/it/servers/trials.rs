//! The trials in which `fuzz` targets a server's injection points.

use super::Project;
use crate::support::root;
use seaworthy_campaign::results::CampaignResults;
use seaworthy_fuzz::trials::InjectionPoints;
use test_host::{bulk, needs};

/// Makes the store hold a lock file for a moment of each start, and assert that none is left. That comes
/// after more file operations than a random crash counts, and after the instant of the start.
const LOCK_FILE: &str = r#"
__attribute__((constructor)) static void lock(int count, char **arguments) {
    if (strcmp(arguments[1], "serve") != 0) return;
    int scratch = open("/data/scratch", O_CREAT | O_WRONLY, 0600);
    for (int i = 0; i < 100; i++) pwrite(scratch, "x", 1, 0);
    usleep(1000);

    assert(access("/data/lock", F_OK) != 0);
    fsync(open("/data/lock", O_CREAT | O_WRONLY, 0600));
    unlink("/data/lock");
    fsync(open("/data", O_RDONLY));
}
"#;

/// Makes the store assert at each start that `/data/current` has at most one line of `REWRITE`.
const ONE_LINE: &str = r#"
__attribute__((constructor)) static void check(void) {
    assert(lseek(open("/data/current", O_RDONLY), 0, SEEK_END) <= 2);
}
"#;

/// An operation that appends to its temporary file, which is wrong if an earlier attempt has left one.
const REWRITE: &str =
    "operator.administer.rewrite = ['sh', '-c', 'echo x >> /data/new; mv /data/new /data/current']";

/// Makes the store assert at each start that `PACK` has found nothing wrong.
const NOT_OUTDATED: &str = r#"
__attribute__((constructor)) static void check(void) {
    assert(access("/data/outdated", F_OK) != 0);
}
"#;

/// An operation that goes wrong if the log grows by more than a few writes before it renames its file.
const PACK: &str = "operator.administer.pack = ['sh', '-c', 'wc -c < /data/log > /data/new && \
                    mv /data/new /data/size && growth=$(($(wc -c < /data/log) - $(cat /data/size))) && \
                    if [ $growth -gt 100 ]; then touch /data/outdated; fi']";

/// Makes the store print one message with a random word at each start.
const RANDOM_WORD: &str = r#"
__attribute__((constructor)) static void greet(void) {
    unsigned char word[9] = {0};
    getentropy(word, 8);
    for (int i = 0; i < 8; i++) word[i] = 'a' + word[i] % 26;
    fprintf(stderr, "  INFO {} [\"session %s begins\"]\n", word);
    usleep(100);
}
"#;

/// Returns a project whose store has some further C code, and whose configuration has some further keys.
fn extended(name: &str, code: &str, keys: &str) -> Project {
    let project = Project::new(name, &format!("program = './extended'\nfolders = ['store']\n{keys}"));
    let store = root().join("tests/it/servers/store.c");
    project.compile(&format!("#include \"{}\"\n{code}", store.display()), "-g -w -o extended");
    project
}

pub(super) fn with_lock_file(name: &str) -> Project {
    extended(name, LOCK_FILE, "")
}

pub(super) fn results(project: &Project, file: &str) -> CampaignResults {
    let text = std::fs::read_to_string(project.path().join(file)).expect("the campaign has written it");
    CampaignResults::parse(&text).expect("it is valid")
}

#[test]
#[ignore = "slow"]
fn a_trial_finds_what_the_random_runs_miss_and_its_line_replays_it() {
    needs!(native_engine);
    let project = with_lock_file("aimed");
    let search = "fuzz --seed 3 --runs 4 --max-fail 1";
    project.ends(&format!("{search} --no-trials"), 0, &["PASS 4 runs on"]);

    let output = project.ends(
        search,
        1,
        &["first failure in a trial after run", "/data/lock", "minimal reproduction"],
    );
    let line =
        output.lines().find_map(|line| line.strip_prefix("replay: ")?.split_once(" replay ")).unwrap().1;
    assert!(line.contains(" --trial "), "{line}");
    let name = Vec::from_iter(line.split(' ').take(3)).join(" ");
    let headline = output.lines().find(|line| line.starts_with("FAIL ")).unwrap();
    assert!(headline.contains(&format!("seed {name} ")) && name.contains("+limit:"), "{headline}");
    assert!(output.contains(&format!("the run with seed {name} violates")), "{output}");
    assert!(output.lines().any(|line| line.starts_with("  trial: ") && line.contains("/data")), "{output}");

    project.ends(&format!("replay {line} --output trial.json"), 1, &["reproduced: the digest is the same"]);
    project.ends(&format!("explain {line} --whole"), 0, &["/data/lock"]);
    project.ends(&format!("shrink {line}"), 0, &["/data/lock"]);
    let (code, session) = project.debug(line, "continue\nquit\n");
    assert!(code == 0 && session.contains("/data/lock"), "{session}");

    assert!(std::fs::read_to_string(project.path().join("trial.json")).unwrap().contains("\"site\""));
    project.ends("run trial.json", 1, &["/data/lock"]);
}

#[test]
#[ignore = "slow"]
fn a_further_trial_of_a_failure_has_its_whole_replay_command() {
    needs!(native_engine);
    let project = with_lock_file("further");
    let output = project.ends("fuzz --seed 2 --runs 8 --no-shrink --check-anyway", 1, &[]);
    let line = output.split_once("another trial: ").unwrap().1.lines().nth(1).unwrap();
    let (_, arguments) = line.rsplit_once(" replay ").unwrap();
    assert!(arguments.contains(" --trial ") && arguments.contains(" --check-anyway"), "{line}");
    project.ends(&format!("replay {arguments}"), 1, &["reproduced: the digest is the same"]);
}

#[test]
#[ignore = "slow"]
fn a_trial_ends_at_its_event_limit_without_a_verdict() {
    needs!(native_engine);
    let project = Project::new("limited-trial", "");
    let whole = project.json("replay 0x1 --trial restart")["runs"][0].take();
    let events = whole["events"].as_u64().unwrap();
    let replay = |limit: u64| format!("replay 0x1 --trial restart+limit:{limit}");
    assert_eq!(project.json(&replay(events + 1))["runs"][0]["digest"], whole["digest"]);

    let cut = replay(events / 2);
    let reason = format!("the trial was still running after {} events", events / 2);
    let output = project.ends(&cut, 3, &["NO VERDICT", &reason, &cut]);
    assert_eq!(project.ends(&cut, 3, &[]), output);
}

#[test]
#[ignore = "slow"]
fn the_replay_of_a_trial_says_if_its_fault_never_fired() {
    needs!(native_engine);
    let project = with_lock_file("unfired");
    // The second kill waits for a write of the restart that follows the first.
    let replay = |path: &str| format!("replay 0x1 --trial restart+kill,0,1,0,0+kill,0,2,0,0,1,write,{path},");
    assert!(!project.ends(&replay("/data/scratch"), 0, &[]).contains("never fired"));

    project.ends(
        &replay("/data/other"),
        0,
        &["missed its injection point: `kill_at` never fired (steps[2])"],
    );
    assert_eq!(project.json(&replay("/data/other"))["unfired_faults"][0]["step"], "steps[2]");
}

#[test]
#[ignore = "slow"]
fn a_trial_that_is_damaged_or_does_not_fit_is_refused() {
    needs!(native_engine);
    let project = Project::new("wrong-trial", "");
    project.ends("replay 0x1 --trial restart+crash,0", 2, &["this is not a trial"]);
    for trial in
        ["election", "restart+crash,0,999,0,0", "restart+crash,0,1,0,7", "restart+administer:x,0,1,0,0"]
    {
        project.ends(&format!("replay 0x1 --trial {trial}"), 2, &["does not fit this seed and node"]);
    }
}

#[test]
#[ignore = "slow"]
fn neither_jobs_nor_resuming_change_the_trials() {
    needs!(native_engine);
    let project = with_lock_file("same-trials");
    let search = "fuzz --seed 3 --max-fail 999 --no-capsule --results";
    let output = project.ends(&format!("{search} one --runs 24 --jobs 1"), 1, &[]);
    let whole = results(&project, "one");
    assert!(whole.chunks().all(|chunk| chunk.trial_count() > 0));

    let runs = whole.failed_without_trials().count();
    let trials = whole.failed().count() - runs;
    let share = format!("\n{runs} of 24 runs and {trials} of {} trials failed", whole.trials());
    assert!(trials > 0 && output.contains(&share), "{share}\n{output}");

    // The first command ends within the runs of a chunk, and the second within its trials.
    project.ends(&format!("{search} many --runs 2"), 0, &[]);
    project.ends("fuzz --seed 3 --max-fail 1 --no-capsule --results many --runs 24", 1, &[]);
    let begun = results(&project, "many");
    let last = begun.chunks().next_back().unwrap();
    assert!(last.trial_count() > 0 && !begun.has(last.number));

    project.ends(&format!("{search} many --runs 24 --jobs 3"), 1, &["resuming after"]);
    assert!(results(&project, "many") == whole);
}

#[test]
#[ignore = "slow"]
fn a_trial_kills_a_node_before_an_operation_completes_and_repeats_the_operation() {
    needs!(native_engine);
    let project = extended("repeated", ONE_LINE, REWRITE);
    project.ends(
        "fuzz --seed 1 --runs 12 --max-fail 999 --no-capsule --results results",
        1,
        &["/data/current"],
    );

    let results = results(&project, "results");
    let point = Some("the last rename of `rewrite`");
    let found = results.failed().find(|it| it.injection_point.as_deref() == point).expect("that trial fails");
    project.ends(&format!("replay {}", found.full_seed()), 1, &["/data/current"]);
}

#[test]
#[ignore = "slow"]
fn an_overlap_holds_an_operation_at_its_rename_while_the_clients_write() {
    needs!(native_engine);
    let project = extended("overlap", NOT_OUTDATED, PACK);
    let search = "fuzz --seed 1 --runs 12 --max-fail 1 --no-shrink";
    project.ends(&format!("{search} --no-trials"), 0, &["PASS 12 runs on"]);

    let words =
        ["a thread of node 0 is held during writes (rename of /data/", "within `pack`)", "/data/outdated"];
    let output = project.ends(search, 1, &words);
    let line =
        output.lines().find_map(|line| line.strip_prefix("replay: ")?.split_once(" replay ")).unwrap().1;
    assert!(line.contains("+overlap:thread:writes,0,"), "{line}");

    project.ends(&format!("replay {line} --output trial.json"), 1, &["reproduced: the digest is the same"]);
    project.ends("run trial.json", 1, &["/data/outdated"]);
}

#[test]
#[ignore = "slow"]
fn neither_jobs_nor_resuming_change_what_is_learned_about_a_line() {
    needs!(native_engine);
    let project = extended("same-lines", RANDOM_WORD, "");
    let search = "fuzz --seed 1 --results";
    project.ends(&format!("{search} one --runs 12 --jobs 1"), 0, &[]);
    project.ends(&format!("{search} many --runs 6"), 0, &[]);
    project.ends(&format!("{search} many --runs 12 --jobs 3"), 0, &["resuming after"]);
    assert!(results(&project, "many") == results(&project, "one"));

    let mut points = InjectionPoints::default();
    for chunk in results(&project, "one").chunks() {
        points.merge(chunk.trials.as_ref().unwrap().aiming.learned());
    }
    let points = serde_json::json!(points);
    let sessions = points["all"].as_object().unwrap().keys().filter(|name| name.contains("session"));
    assert_eq!(Vec::from_iter(sessions), [r#"the line `INFO {} ["session * begins"]`"#]);
}

#[test]
#[ignore = "slow"]
fn shards_merge_with_their_trials_and_a_baseline_compares_only_random_runs() {
    needs!(native_engine);
    let project = Project::new("sharded-trials", "");
    let search = "fuzz --seed 1 --runs 8";
    project.ends(&format!("{search} --no-trials --results before"), 0, &[]);
    for index in 0..2 {
        project.ends(&format!("{search} --shard-count 2 --shard-index {index} --results {index}"), 0, &[]);
    }

    let trials = results(&project, "0").trials() + results(&project, "1").trials();
    let merged = project.json("merge 0 1 --baseline before");
    assert!(trials > 2);
    assert_eq!(merged["trials_done"], trials);
    assert_eq!(merged["baseline"]["measured_runs"], 8);
    assert_eq!(merged["baseline"]["differences"], 0);

    // The shard now looks as if a signal had ended its trials.
    project
        .write("1", &results(&project, "1").text().replace("\"is_finished\":true", "\"is_finished\":false"));
    project.ends("merge 0 1", 6, &["missing trials, the first ones after run 8"]);
}

#[test]
#[ignore = "slow"]
fn a_correct_cluster_passes_its_trials_and_the_report_says_what_was_not_tried() {
    needs!(native_engine);
    let project = Project::raft_store("trials", "", "members");
    let search = format!("fuzz --seed 1 --runs {} --html page.html", bulk(4, 200));
    project.ends(
        &search,
        0,
        &[" trials on store", "file sites: ", "pairs of work tried", "new injection point"],
    );
    assert!(
        std::fs::read_to_string(project.path().join("page.html")).unwrap().contains("What was not tried")
    );

    let untried = ["no crash and no error: create of /data/log", "too short to say"];
    Project::new("untried", "").ends("fuzz --seed 1 --runs 1", 0, &untried);
}
