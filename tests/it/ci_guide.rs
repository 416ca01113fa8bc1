//! Sets up CI, a nightly campaign and shards with the commands of `docs/ci.md`. Only the lengths of campaigns
//! are changed. `cargo xtask install slurm` runs the commands that need Cargo or Slurm.

use crate::campaigns::OTHER_SEED;
use crate::support::{program, rest_after, root, text};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use test_host::needs;

/// Returns the first code block in a language after a heading of a page.
fn block(page: &str, heading: &str, language: &str) -> String {
    let page = fs::read_to_string(root().join("docs").join(page)).expect("the page exists");
    let (_, section) = page.split_once(&format!("\n## {heading}\n")).expect("the heading exists");
    let (_, block) = section.split_once(&format!("```{language}\n")).expect("the section has code");
    block.split("```").next().expect("the block has text").to_string()
}

/// Returns the scripts of the workflow's steps.
fn steps() -> [String; 5] {
    let workflow = block("ci.md", "GitHub Actions", "yaml");
    let scripts = workflow.split("\n      - ").filter_map(|step| step.split_once(" run: "));
    let scripts: Vec<String> =
        scripts.map(|(_, script)| script.trim_start_matches('|').to_string()).collect();
    scripts.try_into().expect("every step is tested")
}

fn changed(script: &str, from: &str, to: &str) -> String {
    assert!(script.contains(from), "`{from}` is not in {script}");
    script.replace(from, to)
}

/// The repository of a user, with the scenario that `init` writes.
struct Project(PathBuf);

impl Project {
    fn new(name: &str) -> Self {
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("ci_guide").join(name);
        let _ = fs::remove_dir_all(&directory);
        fs::create_dir_all(directory.join("scenarios")).expect("a directory can be made");
        let scenario = include_str!("../../templates/first.jsonc").to_string();
        fs::write(directory.join("scenarios/mine.json"), scenario).expect("it can be written");
        Self(directory)
    }

    /// Runs a script as GitHub does, and returns both outputs.
    #[track_caller]
    #[expect(clippy::disallowed_methods, reason = "the scripts need the tools of this machine")]
    fn run(&self, script: &str, code: i32) -> String {
        let program = program();
        let directory = Path::new(program.get_program()).parent().expect("a file has a parent");
        let mut shell = Command::new("bash");
        for (variable, _) in program.get_envs() {
            shell.env_remove(variable);
        }
        shell.env("PATH", format!("{}:{}", directory.display(), std::env::var("PATH").unwrap_or_default()));
        let output = shell.args(["-e", "-c", script]).current_dir(&self.0).output().expect("bash starts");
        let printed = text(&output.stdout) + &text(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{script}\n{printed}");
        printed
    }

    fn is_green(&self, report: &str) -> bool {
        let report = fs::read_to_string(self.0.join("seaworthy-out").join(report)).expect("it was written");
        !report.contains("<failure") && !report.contains("<error")
    }
}

#[test]
#[ignore = "slow"]
fn the_workflow_passes_in_a_new_project_and_tests_something_new_every_night() {
    needs!("bash");
    let project = Project::new("green");
    let [_, scenarios, regressions, _, campaign] = steps();
    let night = |build: u64| {
        project.run(&scenarios, 0);
        project.run(&regressions, 0);
        project.run(&format!("GITHUB_RUN_ID={build}{}", changed(&campaign, "--time 60min", "--runs 20")), 0);
        assert!(project.is_green("scenarios.xml") && project.is_green("campaign.xml"));
        project.run("grep tally seaworthy-out/campaign.ndjson", 0)
    };
    let first = night(20_000_000_001);
    project.run("seaworthy regress regressions/", 3);
    project.run("mkdir regressions; touch regressions/.gitkeep; seaworthy regress regressions/", 4);
    assert_ne!(night(20_000_000_002), first);
    assert_eq!(night(20_000_000_001), first, "a re-run repeats the search");
}

/// GitHub gives such a build no secrets, no repository variables and a read-only token.
#[test]
fn the_workflow_installs_the_program_for_a_pull_request_from_a_fork() {
    needs!("bash");
    let workflow = block("ci.md", "GitHub Actions", "yaml");
    assert!(
        workflow.contains("\n  pull_request:\n")
            && workflow.contains("\npermissions:\n  contents: read\njobs:")
    );
    for unavailable in ["vars.", "secrets.", "github.token", "GITHUB_TOKEN", ": write", "pull_request_target"]
    {
        assert!(!workflow.contains(unavailable), "{unavailable}");
    }
    let filled = changed(&changed(&workflow, "URL", "file:///seaworthy"), "HASH", "0123e45");
    let (_, variables) = filled.split_once("\n    env:\n").expect("the job has variables");
    let variables = variables.lines().map_while(|line| line.strip_prefix("      "));
    let variables: String = variables.map(|line| line.replacen(": ", "=", 1) + "\n").collect();
    let script = format!("set -u; cargo() {{ echo \"$@\"; }}\n{variables}{}", steps()[0]);
    let installed = Project::new("fork").run(&script, 0);
    assert_eq!(installed, "install --locked --git file:///seaworthy --rev 0123e45 seaworthy\n");
    assert!(
        workflow.contains("-${{ env.SEAWORTHY_REV }}\n"),
        "another commit must not find the cached program"
    );
}

#[test]
#[ignore = "slow"]
fn a_pull_request_is_compared_with_its_base_whose_bug_it_fixes() {
    needs!("bash", "git");
    let project = Project::new("compare");
    let commit =
        "git -c user.name=test -c user.email=test@example.com commit --allow-empty --no-gpg-sign -m change";
    project.run(&format!("mkdir seaworthy-out; git init; {commit}; {commit}"), 0);

    let compare = changed(&steps()[3], "--runs 2000", "--runs 9 --no-capsule --mutation vote_not_persisted");
    let output = project.run(&format!("RUNNER_TEMP=$PWD{compare}"), 0);
    assert!(output.contains("0 seeds only now") && output.contains("only before: durable_vote"), "{output}");
    assert!(project.is_green("compare.xml"));

    // The step goes on after the exit code 6 of the base, but not after an error.
    for (of_base, of_step) in [(6, 0), (3, 1)] {
        let step = changed(&compare, "--results results)", &format!("--results results || exit {of_base})"));
        project.run(&format!("RUNNER_TEMP=$PWD/{of_base}{step}"), of_step);
    }
}

#[test]
#[ignore = "slow"]
fn a_red_night_leaves_an_annotation_a_capsule_and_a_replay_line_that_works() {
    needs!("bash");
    let project = Project::new("red");
    let [_, scenarios, .., campaign] = steps();
    project.run(&scenarios, 0);
    let campaign = changed(&campaign, "60min", "1min --mutation vote_not_persisted");
    assert!(project.run(&format!("GITHUB_RUN_ID=1{campaign}"), 1).contains("::error title="));
    assert!(!project.is_green("campaign.xml"));
    project.run("ls seaworthy-out/found/*.json seaworthy-out/found/*.html", 0);
    let replay = project.run("sed -n 's/^replay: //p' seaworthy-out/campaign.xml", 0);
    assert!(project.run(&replay, 1).contains("durable_vote"));
}

#[test]
#[ignore = "slow"]
fn the_rehearsal_shows_the_real_output_and_fills_the_regression_folder() {
    needs!("bash");
    let project = Project::new("rehearsal");
    let [_, scenarios, regressions, ..] = steps();
    for example in block("ci.md", "A new campaign every night", "console").split("$ ").skip(1) {
        let (command, lines) = example.split_once('\n').expect("a line ends");
        let code = command.split_once("# exit ").map_or(0, |(_, code)| code.parse().expect("an exit code"));
        let printed = project.run(command, code);
        assert!(lines.lines().try_fold(printed.as_str(), rest_after).is_some(), "{example}\n{printed}");
    }
    project.run(&scenarios, 0);
    project.run(&regressions, 0);
    assert!(project.is_green("regressions.xml"));
    project.run("echo '{}' > regressions/damaged.json", 0);
    project.run(&regressions, 3);
    assert!(!project.is_green("regressions.xml"));
}

#[test]
#[ignore = "slow"]
fn the_shards_pass_only_together_and_a_finished_one_has_nothing_to_run() {
    needs!("bash");
    let project = Project::new("shards");
    let recipe = changed(&block("ci.md", "Many machines", "sh"), "100000", "260");
    project.run(&recipe, 0);
    project.run("seaworthy merge part0.ndjson", 6);
    project.run(recipe.lines().next().expect("the recipe has a command"), 4);
}

#[test]
fn the_workflows_use_no_option_that_copies_secrets_into_their_uploads() {
    let workflows = block("ci.md", "GitHub Actions", "yaml") + &block("ci.md", "Rust tests", "yaml");
    for option in ["--store-files", "SEAWORTHY_STORE_FILES", "--node-command", "--export"] {
        assert!(!workflows.contains(option), "{option}");
    }
}

#[test]
fn the_upload_of_the_failures_of_rust_tests_includes_their_hidden_folder() {
    let step = block("ci.md", "Rust tests", "yaml");
    assert!(step.contains(".seaworthy/") && step.contains("include-hidden-files: true"), "{step}");
}

/// Returns the command with which Slurm starts the task `index` of three.
fn slurm_task(index: u64, arguments: &str) -> String {
    let script = root().join("docs/campaign.sbatch");
    format!("SLURM_ARRAY_TASK_ID={index} SLURM_ARRAY_TASK_COUNT=3 sh '{}' 7 {arguments}", script.display())
}

#[test]
#[ignore = "slow"]
fn a_slurm_task_with_nothing_to_run_succeeds_unless_its_shard_has_failed() {
    needs!("bash");
    let project = Project::new("resubmitted");
    for index in [0, 0, 2] {
        assert!(!project.run(&slurm_task(index, "3"), 0).contains(OTHER_SEED));
    }
    project.run("seaworthy merge campaign-7/*.ndjson; rm -r campaign-7", 0);

    for _ in 0..2 {
        project.run(&slurm_task(0, "9 --mutation vote_not_persisted"), 1);
    }
}

#[test]
#[ignore = "slow"]
fn the_slurm_script_refuses_each_option_that_the_page_excepts() {
    needs!("bash");
    let project = Project::new("exceptions");
    let page = fs::read_to_string(root().join("docs/ci.md")).expect("the page exists");
    let (_, table) = page.split_once("| option | what to do instead |\n|---|---|\n").expect("it has a table");
    let cells = table.lines().map_while(|row| row.split('|').nth(1));
    let options = Vec::from_iter(cells.flat_map(|cell| cell.split('`').filter(|it| it.starts_with("--"))));
    assert!(["--max-fail", "--jobs", "--store-files"].iter().all(|it| options.contains(it)), "{options:?}");

    for option in options {
        let value = match option {
            "--store-files" | "--no-capsule" => "",
            "--seeds" => "0..2",
            "--time" => "1s",
            _ => "1",
        };
        let error = project.run(&slurm_task(0, &format!("3 {option} {value}")), 2);
        assert!(error.contains("cannot be used"), "{error}");
    }
}
