//! How the command line chooses, names and describes a Go package.

use crate::support::{self, CommandOutput, Package};
use std::path::Path;
use std::process::{Command, Stdio};
use test_host::skips_until_night;

/// A Raft that does nothing, unless its bug is switched on.
const IDLE: &str = r#"//go:build seaworthy

package idle

import "seaworthy/sim"

func init() {
	sim.Register(sim.Program{
		Name: "idle", Version: "3",
		Start: func(node sim.Node) {
			if node.Bug == "dies" {
				panic("as requested")
			}
		},
		Methods:  []sim.Method{sim.Handle("Ping", func(_, _ *struct{ N int }) error { return nil })},
		Propose:  func(string) error { return sim.ErrNotLeader },
		Status:   func() sim.Status { return sim.Status{} },
		Settings: []sim.Setting{{Name: "colour", Values: []string{"red", "green"}}},
		Bugs:     []sim.Bug{{Name: "dies", Description: "It panics \x1b[2J at once."}},
	})
}
"#;

const SCENARIO: &str = r#"{ "name": "short", "nodes": 1, "steps": [{ "sleep": "10ms" }] }"#;

/// The build tag of a user, which one test needs. Go writes the tags into a program, so all tests of
/// [`IDLE`] set it.
const TAGS: &str = "-tags=mine";

/// Does the same as [`support::program`], with that tag.
fn program(directory: impl AsRef<Path>, arguments: &str) -> Command {
    let mut command = support::program(directory, arguments);
    command.env("GOFLAGS", TAGS);
    command
}

/// Does the same as [`support::go`], with that tag.
fn go(directory: impl AsRef<Path>, arguments: &str) -> CommandOutput {
    CommandOutput::of(&mut program(directory, arguments))
}

/// Returns a directory for one test that is no Go module, with the module of that Raft in `my raft`.
fn idle(test: &str) -> Package {
    let files = [
        ("my raft/go.mod", "module example.com/idle\n\ngo 1.24\n"),
        ("my raft/seaworthy.go", IDLE),
        ("my raft/docs/notes.txt", ""),
        ("short.json", SCENARIO),
    ];
    Package::named(&format!("idle {test}"), &files)
}

/// Runs the line of an output that begins with `label` in a shell, as a user would.
#[cfg(unix)]
fn follow(package: &Package, ran: &CommandOutput, label: &str) -> CommandOutput {
    let line = ran.stdout.lines().find_map(|line| line.strip_prefix(label)).expect("the line is printed");
    let mut shell = Command::new("sh");
    shell.envs(program("", "").get_envs().filter_map(|(name, value)| Some((name, value?))));
    CommandOutput::of(shell.args(["-c", line]).current_dir(package.path()))
}

#[test]
fn nodes_and_mutations_describe_a_program() {
    let package = idle("nodes");
    let module = package.path().join("my raft");
    let rows = [
        "idle@3\n",
        "setting     colour: red (default), green\n",
        "bugs        dies\n",
        "  recognised  ",
        "  unchecked   ",
    ];
    go(&module, "nodes").ends(0, &rows).ends(0, &["seaworthy-go manual go\n"]);
    let bugs = go(&module, "mutations")
        .ends(0, &["In idle@3 (1):\n  dies ", "It panics \\u{1b}[2J at once.\n1 bug for"]);
    assert!(!bugs.stdout.contains("tamper_"), "{bugs:?}");
    go(&module, "fuzz --mutation diess").ends(3, &["no injected bug `diess`\n", "did you mean `dies`?"]);
    package
        .write("color.json", r#"{ "name": "c", "nodes": 1, "program": { "settings": { "color": "red" } } }"#);
    go(&module, "run ../color.json").ends(3, &["no setting `color`\n", "did you mean `colour`?"]);
    go(&module, "fuzz --node builtin --mutation dies").ends(3, &["`dies`"]);
    go(&module, "check-node").ends(4, &["idle@3 is a Go program", "seaworthy-go nodes --go .\n"]);
}

#[test]
fn the_built_in_node_is_never_the_default_without_notice() {
    let package = idle("default");
    let module = package.path().join("my raft");
    for command in ["run short.json", "fuzz --runs 1"] {
        go(package.path(), command).ends(2, &["cannot tell which Raft", "my raft'\n", "--node builtin"]);
    }
    go(&module, "run ../short.json --mutation dies").ends(1, &["on idle@3", " --go . "]);
    go(&module, "score --seeds 0..1 --jobs 1").ends(1, &["skipped: idle lacks snapshots"]);
    go(module.join("docs"), "fuzz").ends(3, &["--go .: there are no Go files"]);
    let ran = CommandOutput::of(program(&module, "run ../short.json --node builtin").env("PATH", ""))
        .ends(0, &["PASS"]);
    assert_eq!(ran.stderr, "");
    go(&module, "run ../short.json --go . --node other").ends(2, &["--go starts the node idle"]);
    go(&module, "run ../short.json --go . --node-command true").ends(2, &["cannot be used with"]);
}

#[test]
fn the_only_package_of_a_project_is_the_default() {
    let package = idle("project");
    package.write("seaworthy.toml", "[node.idle]\ngo = \"my raft\"\n");
    go(package.path(), "fuzz --seed 1 --runs 1 --no-capsule").ends(1, &["on idle@3"]);
    go(package.path(), "fuzz --seed 1 --runs 1 --node builtin").ends(0, &["PASS"]);
}

#[cfg(unix)]
#[test]
fn printed_commands_build_the_package_again_and_a_file_never_chooses_one() {
    let package = idle("commands");
    let mut fuzz = program(package.path(), "fuzz --mutation dies --seed 1 --runs 5 --jobs 1 --go");
    let found = CommandOutput::of(fuzz.arg("my raft")).ends(1, &["as requested", " --go './my raft'"]);
    follow(&package, &found, "replay: ").ends(1, &["as requested"]);
    follow(&package, &found, "explain: ").ends(0, &["as requested"]);

    let without_go = |arguments| CommandOutput::of(program(package.path(), arguments).env("PATH", ""));
    without_go("explain").ends(3, &["has no node `idle@3`", "--go"]);
    package.write("conf/seaworthy.toml", "[node.idle]\ngo = \"../my raft\"\n");
    without_go("nodes --project conf/seaworthy.toml")
        .ends(0, &["idle  (default, in conf/seaworthy.toml)\n  go        ../my raft\n"]);
    go(package.path(), "explain --project conf/seaworthy.toml").ends(0, &["as requested"]);

    package.write("conf/seaworthy.toml", "[node.idle]\ngo = \"../my raft\"\n[node.other]\ngo = \".\"\n");
    without_go("explain --project conf/seaworthy.toml").ends(3, &["add `--node idle` to build its package"]);
    let named =
        go(package.path(), "run short.json --mutation dies --node idle --project conf/seaworthy.toml");
    follow(&package, &named.ends(1, &["--node idle@3 --project conf/seaworthy.toml"]), "replay: ")
        .ends(1, &["as requested"]);
}

#[test]
fn concurrent_first_starts_compile_once_and_a_damaged_cache_is_repaired() {
    let package = idle("concurrent");
    let start = || {
        let mut command = program(package.path().join("my raft"), "run ../short.json --mutation dies");
        command
            .env("SEAWORTHY_CACHE", package.path().join("cache"))
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        command
    };
    let children = [(); 3].map(|()| start().spawn().unwrap());
    let outputs = children.map(|child| child.wait_with_output().unwrap());
    // One of them may build the package, and another compile the result.
    assert!(outputs.iter().any(|output| output.stderr.is_empty()), "{outputs:?}");
    let again = CommandOutput::of(&mut start()).ends(1, &["--digest"]);
    assert_eq!(again.stderr, "");
    assert!(outputs.iter().all(|output| output.stdout == again.stdout.as_bytes()), "{outputs:?}");

    let mut files: Vec<_> =
        package.path().join("cache/go").read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
    files.retain(|path| path.extension().is_none_or(|ending| ending != "lock"));
    assert_eq!(files.len(), 3, "{files:?}");
    if skips_until_night("a damaged file of the cache is compiled again") {
        return;
    }
    let code = files.iter().find(|path| path.extension().unwrap() == "code").unwrap();
    std::fs::File::options().write(true).open(code).unwrap().set_len(5000).unwrap();
    let repaired = CommandOutput::of(&mut start());
    assert!(
        repaired.stderr.starts_with("compiling ") && repaired.stderr.lines().count() == 1,
        "{repaired:?}"
    );
    assert_eq!(repaired.stdout, again.stdout);
}

#[cfg(unix)]
#[test]
fn a_go_in_the_module_cache_and_flags_that_would_change_go_mod_do_no_harm() {
    let package = idle("flags");
    let installed = CommandOutput::of(Command::new("go").args(["env", "GOROOT"])).stdout;
    let modules = Package::new(&[]);
    let downloaded = modules.path().join("toolchain@v0.0.1");
    std::os::unix::fs::symlink(installed.trim_end(), &downloaded).unwrap();
    package.write("my raft/go.mod", "module example.com/idle\ngo   1.24");
    package.write("my raft/broken.go", "//go:build !mine\n\npackage idle\n\nvar _ int = nil\n");
    let before = package.files();
    let mut command = program(package.path().join("my raft"), "nodes");
    command.env("GOROOT", downloaded).env("GOMODCACHE", modules.path());
    command.env("GOFLAGS", format!("-mod=mod {TAGS}"));
    CommandOutput::of(&mut command).ends(0, &["idle@3"]);
    assert!(package.files() == before);
}

#[test]
fn a_module_that_uses_hashicorp_raft_needs_no_adapter_and_says_so() {
    support::go("examples/hashicorp", "nodes")
        .ends(0, &["hashicorp-raft@1.7.3\n", "has no adapter, so hashicorp/raft runs with"]);
}

#[test]
fn init_writes_an_adapter_that_builds_and_says_what_to_fill_in() {
    let source = "package kv\n\ntype Core struct{}\ntype Args struct{ Term, PrevLogIndex int }\n\
                  type Reply struct{ Term int }\n\n\
        func (c *Core) AppendEntries(args Args, reply *Reply) error { return nil }\n";
    let manifest = "module example.com/kv\n\ngo 1.18\n";
    let files = [("go.mod", manifest), ("kv.go", source), ("short.json", SCENARIO)];
    let package = Package::named("first adapter", &files);
    go(package.path(), "init").ends(0, &["wrote ./seaworthy.go\n", "seaworthy-go nodes --go .\n"]);
    go(package.path(), "run short.json").ends(1, &["on my-raft", "seaworthy.go: create your Raft here"]);
    go(package.path(), "init --adapter go").ends(3, &["has an adapter already"]);
    go(package.path(), "init scenarios").ends(0, &["wrote scenarios/first.jsonc"]);
}

#[test]
fn init_writes_the_module_for_an_editor() {
    let package = idle("editor");
    let module = package.path().join("my raft");
    go(&module, "init --go-module docs").ends(3, &["this directory has other files"]);
    for _ in 0..2 {
        go(&module, "init --go-module").ends(0, &["next: go work init . .seaworthy-go\n"]);
    }
    assert!(!package.files().keys().any(|path| path.to_string_lossy().ends_with("_test.go")));
    for arguments in ["work init . .seaworthy-go", "vet -tags=seaworthy ."] {
        CommandOutput::of(Command::new("go").args(arguments.split(' ')).current_dir(&module)).ends(0, &[]);
    }
}

#[test]
fn the_help_names_this_program() {
    for arguments in ["--help", "fuzz --help", "init --help", "score --help"] {
        let help = go("", arguments).ends(0, &["\n  seaworthy-go "]).stdout;
        assert!(!help.contains("`seaworthy ") && !help.contains("  seaworthy "), "{help}");
        assert!(help.lines().all(|line| line.chars().count() <= 80), "{help}");
    }
    go("", "--version").ends(0, &["seaworthy-go 0."]);
    go("", "completions bash").ends(0, &["default seaworthy-go\n"]);
}
