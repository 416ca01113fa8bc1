//! `init --server` and `check-node`, with right and wrong server configurations.

use super::Project;
use crate::support::root;
use test_host::needs;

const WITH_SETTING: &str = "arguments = ['serve', '/data', '{{ settings.sync }}']\nsettings.sync =";

#[test]
#[ignore = "slow"]
fn a_right_configuration_passes_all_steps() {
    needs!(native_engine);
    let project = Project::new("passes", &format!("{WITH_SETTING} ['on', 'off']"));
    project.ends("check-node", 0, &["PASS settings", "store@local passed 5 steps; 1 skipped"]);
}

#[test]
#[ignore = "slow"]
fn a_wrong_configuration_fails_its_step_with_the_log_of_the_server() {
    needs!(native_engine);
    let project = Project::new("wrong", "arguments = ['--help']");
    project.ends("check-node", 1, &["FAIL start", "server_ends", "status 2", "| usage: store"]);
    project.set("before = [['store', 'format', '/missing']]");
    project.ends("check-node", 1, &["FAIL start", "of `before` has failed", "| cannot open the log"]);
}

#[test]
#[ignore = "slow"]
fn every_value_of_a_setting_is_tried() {
    needs!(native_engine);
    let project = Project::new("values", &format!("{WITH_SETTING} ['on', 'off', 'of/']"));
    let texts = ["FAIL settings", "with sync=of/:", "| unknown mode of/", "bad_setting"];
    let output = project.ends("check-node --skip start,write,clients,restart", 1, &texts);

    let (_, shown) = output.trim_end().rsplit_once(" run ").expect("a command shows the run");
    project.ends(&format!("run {}", shown.replace('\'', "")), 3, &["unknown mode of/"]);
}

/// Runs `init` for the store, and gives the server configuration its command line.
fn initialised(name: &str, options: &str, texts: &[&str]) -> Project {
    let project = Project::new(name, "");
    let file = project.path().join("seaworthy.toml");
    std::fs::remove_file(&file).expect("the file can be read and written");
    project.ends(&format!("init --server store{options}"), 0, texts);

    let config = std::fs::read_to_string(&file).expect("the file can be read");
    let (before, rest) = config.split_once("arguments = [").expect("the table has arguments");
    let (_, after) = rest.split_once("\n]").expect("they end");
    let own = "arguments = ['serve', '/', 'on']\nbefore = [['store', 'format', '/']]";
    project.write("seaworthy.toml", &format!("{before}{own}{}", after.replace("sizes = [3]", "sizes = [1]")));
    project
}

#[test]
#[ignore = "slow"]
fn the_python_client_of_init_leads_to_a_first_write() {
    needs!(native_engine);
    let project = initialised("python", "", &["seaworthy/client.py", "check-node"]);
    project.ends("init --server store", 3, &["exists already"]);
    project.ends("init other --server store", 0, &["--project other/seaworthy.toml"]);
    project.ends("nodes --project other/seaworthy.toml", 0, &["program ../store"]);

    needs!(system_python);
    project.ends("check-node --skip start,clients,restart", 0, &["PASS write"]);

    let methods = "'__init__': lambda *_: None, 'put': lambda *_: None, 'get': lambda *_: b'1'";
    let client = format!("from seaworthy_client import serve\nserve(type('Bytes', (), {{{methods}}}))");
    project.write("seaworthy/client.py", &client);
    project.write_scenario(r#""steps": [{ "call": { "get": "a" } }]"#);
    project.ends("run story.json --seed 1", 3, &["`get` has given a value of the type bytes: decode it"]);
}

/// The task `rust-client` builds the package, and runs it.
#[test]
fn the_rust_client_of_init_is_a_package_whose_program_the_configuration_names() {
    needs!(native_engine);
    let build = "cargo build --release --manifest-path seaworthy/Cargo.toml &&";
    let project = initialised("rust", " --client rust", &["seaworthy/src/main.rs", build]);
    project.ends("check-node", 3, &["seaworthy/target/release/client", "build it"]);

    let read = |name: &str| {
        std::fs::read_to_string(project.path().join("seaworthy").join(name)).expect("the file is written")
    };
    let manifest = read("Cargo.toml");
    let library = format!("seaworthy-client = {{ path = {:?} }}", root().join("crates/client"));
    for line in ["name = \"client\"", "[workspace]", &library] {
        assert!(manifest.lines().any(|own| own == line), "`{line}` is missing in:\n{manifest}");
    }
    assert_eq!(read(".gitignore"), "/target/\n");
}

/// The task `rust-client` lints the test with the printed lines.
#[test]
fn the_test_of_init_names_a_binary_of_the_package() {
    let project = Project::new("test", "");
    project.ends("init --server store --proptest", 3, &["Cargo.toml", "name the directory of the package"]);
    project.write("Cargo.toml", "[package]\nname = 'team'\n");
    project.ends("init --server ./store --proptest", 2, &["without a path"]);

    for file in ["src/main.rs", "src/bin/store.rs", "src/bin/my-tool/main.rs", "src/bin/notes.md"] {
        project.write(file, "");
    }
    project.ends("init --server stroe --proptest", 3, &["only `my-tool`, `store`, `team` did you mean"]);
    project.write("tests/simulation/main.rs", "");
    project.ends("init --server store --proptest", 3, &["main.rs: this file exists already"]);
    std::fs::remove_dir_all(project.path().join("tests")).expect("it has just been written");

    let texts = [r#"["servers", "strategy"]"#, ".gitignore", "--test simulation"];
    let output = project.ends("init --server store --proptest", 0, &texts);
    assert!(output.lines().count() <= 16, "{output}");

    let append = output.lines().find(|line| line.starts_with("cat ")).expect("a command adds the profile");
    std::process::Command::new("sh").args(["-c", append]).current_dir(project.path()).status().unwrap();
    let manifest = std::fs::read_to_string(project.path().join("Cargo.toml")).expect("it is still there");
    assert!(
        manifest.starts_with("[package]") && manifest.contains("sim-core = { opt-level = 2"),
        "{manifest}"
    );
    let (_, profile) = manifest.split_once("[profile.dev.package]\n").expect("it has a profile");
    for line in profile.lines() {
        let is_ours =
            ["#", "seaworthy", "sim-core ", "raft-node "].iter().any(|start| line.starts_with(start));
        assert!(is_ours, "this changes a crate of the user: {line}");
    }
    project.ends("init --server store --proptest", 3, &["exists already"]);

    let test = std::fs::read_to_string(project.path().join("tests/simulation.rs")).expect("it is written");
    assert!(test.contains(r#"env!("CARGO_BIN_EXE_store")"#) && test.contains("\nstruct Api {"), "{test}");

    // The manifest has a profile by now, and a second one would make it invalid.
    for folder in ["tests", ".seaworthy"] {
        std::fs::remove_dir_all(project.path().join(folder)).expect("`init` has written it");
    }
    let output = project.ends("init --server store --proptest", 0, &["profile.toml into your profiles"]);
    assert!(!output.contains(">>"), "{output}");
}
