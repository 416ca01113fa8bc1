//! Reports state only what happened to a server's files, and blame a loss only on good evidence.

use super::Project;
use super::analyses::INVENTED_VALUE;
use test_host::needs;

/// The start of the sentence in which a summary blames a loss.
const BLAME: &str = ", and later crashes";

const POWER_LOSS: &str =
    r#""steps": [{ "call": { "put": { "key": "k", "value": "v" } } }, { "crash": 0 }, { "restart": 0 }]"#;

#[test]
#[ignore = "slow"]
fn every_view_shows_a_write_that_a_kill_or_a_power_loss_has_prevented() {
    needs!(native_engine);
    let project = Project::raft_store("prevented", "", "");
    for step in ["kill_at", "crash_at"] {
        let site = r#""site": { "action": "write", "path": "/log" }"#;
        project.write_scenario(&format!(
            r#""steps": [{{ "{step}": {{ "nodes": 0, "operation": "next", "when": "before", {site} }} }},
            {{ "call": {{ "put": {{ "key": "k", "value": "v" }}, "within": "200ms" }} }}, {{ "restart": "crashed" }}]"#
        ));

        let prevented = ["was about to write"];
        for view in ["--view table --width 400", "--view full --width 400", "--format html"] {
            let show = || project.ends(&format!("show story.json --seed 1 {view}"), 0, &prevented);
            assert_eq!(show(), show());
        }
        let (_, session) = project.debug("story.json --seed 1", "next fault\nnext fault\nlist 200\n");
        assert!(session.contains("was about to write"), "{session}");

        project.ends("run story.json --seed 1 --strace calls", 0, &[]);
        let calls = std::fs::read_to_string(project.path().join("calls")).unwrap();
        assert!(calls.lines().any(|line| line.contains(" pwrite64(") && line.ends_with(" = ?")), "{calls}");

        project.ends(&format!("show story.json --seed 1 --export {step}"), 0, &[]);
        let report = std::fs::read_to_string(project.path().join(step).join("report.md")).unwrap();
        let (_, section) = report.split_once("The last file operations").unwrap();
        let last = section
            .lines()
            .take_while(|line| !line.contains("is killed") && !line.contains("crashes"))
            .last();
        assert!(last.unwrap().contains("was about to write"), "{section}");
    }
}

#[test]
#[ignore = "slow"]
fn a_lost_rename_in_a_listed_folder_is_blamed_and_not_the_end_of_a_cache() {
    needs!(native_engine);
    let project = Project::raft_store("rename-lost", "snapshot_rename_lost", "");
    project.write_scenario(POWER_LOSS);

    let run = || project.ends("run story.json --seed 1 --view none", 1, &[]);
    let output = run();
    let blamed = output.lines().find(|line| line.contains(BLAME)).unwrap();
    assert!(blamed.contains("renames /snapshots/temp to /snapshots/done"), "{output}");
    assert_eq!(output, run());
    project.ends(
        "explain story.json --seed 1 --quick",
        0,
        &["Before its crash, node 0 renames /snapshots/temp"],
    );
}

/// Returns a project whose server runs `first` at its first start, and exits after a power loss with an
/// ordered journal unless `later` succeeds.
fn after_power_loss(name: &str, first: &str, later: &str) -> Project {
    let keys = "program = 'sh'\nfolders = ['store', 'start']\narguments = ['/opt/start', '{{ restart }}']";
    let project = Project::new(name, keys);
    let start =
        format!("if [ $1 = True ]; then {later} || exit 1; else {first}; fi\nexec store serve /data on\n");
    project.write("start", &start);
    project
        .write_scenario(&format!(r#""storage": {{ "crash": "lose", "journal": "ordered" }}, {POWER_LOSS}"#));
    project
}

#[test]
#[ignore = "slow"]
fn a_loss_that_auto_da_alloc_prevents_is_not_said_to_be_like_ext4() {
    needs!(native_engine);
    for (name, first, disk, harshness) in [
        (
            "replaced",
            "echo a > /id; sync /id; echo b > /new; mv /new /id",
            "`noauto_da_alloc`",
            "may be needed",
        ),
        ("truncated", "echo a > /id; sync /id; echo b > /id", "make that rare", "may be needed"),
        ("created", "echo b > /new; mv /new /id", "as on ext4 and XFS", "not needed"),
    ] {
        let project = after_power_loss(&format!("ext4-{name}"), first, "read a < /id");
        let overview = format!("harsh disk: {harshness}");
        let output = project.ends("fuzz story.json --seed 1 --runs 1 --no-shrink", 1, &[disk, &overview]);
        assert_eq!(output.contains("as on ext4"), name == "created", "{output}");
    }
}

#[test]
#[ignore = "slow"]
fn a_transaction_that_ignores_its_condition_is_no_write_of_no_client() {
    needs!(native_engine);
    let project = Project::raft_store("condition-ignored", "", "");
    let workload = r#""workload": { "clients": 3, "operations": 30, "server": { "transaction": 50 } }"#;
    project.write(
        "story.json",
        &format!(r#"{{ "name": "story", "nodes": 3, {workload}, "steps": [{{ "sleep": "1s" }}] }}"#),
    );

    for options in ["", "no_revisions"] {
        project.switch("condition_ignored", options);
        let headline = "A write that the client reported as without effect has had one";
        let output = project.ends("run story.json --seed 1", 1, &[headline]);
        assert!(!output.contains(INVENTED_VALUE), "{output}");
    }
}
