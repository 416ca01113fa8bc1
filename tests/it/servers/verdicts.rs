//! What makes the verdict on a native server reliable: replays, cluster checkpoints, and the hashes of real
//! files.

use super::Project;
use crate::support::{program, root};
use test_host::{assert_compiles, assert_omits, c_compiler, needs, skipped, skips_until_night, succeeds};

const POWER_LOSS: &str = r#""steps": [{ "call": { "put": { "key": "a", "value": "1" }, "expect": "ok" } },
    { "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }]"#;

const UNSUPPORTED: &str = "unsupported system calls: io_uring_setup";

/// Returns a project whose server is `start.c`, built with these options.
pub(super) fn project(name: &str, options: &str) -> Project {
    let before = "before = [['mkdir', '/data'], ['./store', 'format', '/data']]";
    let project = Project::new(name, &format!("program = './start'\narguments = []\n{before}"));
    project.write_scenario(POWER_LOSS);
    build(&project, options);
    project
}

fn build(project: &Project, options: &str) {
    let mut compiler = c_compiler();
    compiler.args(options.split(' ')).arg(root().join("tests/it/servers/start.c"));
    assert_compiles(compiler.arg("-o").arg(project.path().join("start")));
}

/// Returns the rest of the line of an output that begins with `label`.
fn line_after<'a>(output: &'a str, label: &str) -> &'a str {
    output
        .lines()
        .find_map(|line| line.strip_prefix(label))
        .unwrap_or_else(|| panic!("no {label} in {output}"))
}

#[test]
#[ignore = "slow"]
fn a_server_that_branches_on_rdrand_gets_no_verdict() {
    needs!(native_engine);
    if !is_x86_feature_detected!("rdrand") {
        return skipped("the processor has no `rdrand`");
    }
    let difference = [
        "gives two different runs of store",
        "is the first that differs in one run: node 0, thread ",
        "`getuid`",
        "`getgid`",
    ];

    let project = project("rdrand", r#"-DSYNC="off" -DDELAY=1 -DRANDOM"#);
    for command in ["run story.json --seed 1", "shrink story.json --seed 1"] {
        let output = project.ends(command, 3, &difference);
        assert_omits(&output, &["FAIL"]);
    }

    build(&project, r#"-DSYNC="on" -DDELAY=1 -DRANDOM"#);
    project.ends("fuzz story.json --seed 1 --runs 1", 3, &difference);
}

#[test]
#[ignore = "slow"]
fn runs_from_a_copy_have_the_digests_of_runs_that_start_themselves() {
    needs!(native_engine);
    let project = project("copies", r#"-DSYNC="on" -DDELAY=1"#);
    let mut digest = sim_core::Digest::new();
    for seed in 4..6 {
        let output = project.ends(&format!("run story.json --seed {seed}"), 0, &[UNSUPPORTED]);
        let own = line_after(&output, "replay: ").rsplit(' ').next().unwrap();
        digest.word(u64::from_str_radix(own, 16).unwrap());
    }

    let of_all = format!("digest of all runs: {:016x}", digest.value());
    project.ends("run story.json --seeds 4..6 -v", 0, &[&of_all, UNSUPPORTED]);
}

#[test]
#[ignore = "slow"]
fn a_new_build_does_not_look_like_a_fix() {
    needs!(native_engine);
    let project = project("rebuilt", r#"-DSYNC="off" -DDELAY=1"#);
    let output = project.ends("fuzz story.json --seed 1 --runs 1 --no-shrink", 1, &[UNSUPPORTED]);
    let capsule = line_after(&output, "capsule: ");
    let replay = format!("replay {capsule}");
    project.ends(&replay, 1, &["reproduced: the digest is the same"]);

    let changed = "(the capsule has another build of /opt/start)";
    build(&project, r#"-DSYNC="off" -DDELAY=2000"#);
    let again = project.ends(&replay, 1, &["still there, in nearby run 1", changed]);
    crate::inspection_lines::assert_lines_work(project.path(), &again, 1, "linearizability");

    build(&project, r#"-DSYNC="on" -DDELAY=2000"#);
    project.ends(&format!("regress {capsule} --nearby 2"), 0, &["not found in 2 nearby runs", changed]);
}

#[test]
#[ignore = "slow"]
fn an_edited_script_and_a_new_file_in_a_listed_folder_are_named() {
    needs!(native_engine);
    let keys = "program = 'sh'\narguments = ['/opt/app/start']\nfolders = ['app', 'store']";
    let project = Project::new("edited", keys);
    project.write_scenario(POWER_LOSS);
    project.write("app/start", ": /opt/app/*; exec store serve /data off\n");
    let output = project.ends("fuzz story.json --seed 1 --runs 1 --no-shrink", 1, &[]);
    let regress = format!("regress {} --nearby 1", line_after(&output, "capsule: "));

    project.write("app/start", ": /opt/app/*; exec store serve /data on \n");
    project.ends(&regress, 0, &["another build of /opt/app/start)"]);
    project.write("app/plugin.jar", "");
    project.ends(&regress, 0, &["another build of /opt/app, /opt/app/start)"]);
}

#[test]
fn a_replay_line_that_passes_with_another_digest_tries_further_seeds() {
    needs!(native_engine);
    if skips_until_night("the further seeds of a replay line") {
        return;
    }

    let project = project("line", r#"-DSYNC="off" -DDELAY=1"#);
    // The crash loses the write with about every second seed.
    project.write_scenario(&POWER_LOSS.replace("lose", "any"));
    let replay = |seed: u32| format!("replay {seed} --scenario story.json --node store --view none");
    let passes = |seed: &u32| {
        let mut command = program();
        succeeds(command.current_dir(project.path()).args(replay(*seed).split(' ')))
    };
    let seed = (0..20).find(passes).expect("a seed keeps the write");

    let line = format!("{} --digest 0123456789abcdef", replay(seed));
    project.ends(&line, 1, &["does not show a fix", "with this further seed", "capsule: "]);
}
