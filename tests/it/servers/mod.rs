//! Servers that are Linux programs, through the program `seaworthy`. `store.c` is the server and its client.

mod analyses;
mod assertions;
mod causes;
mod commands;
mod conclusions;
mod configurations;
mod coverage;
mod crashes;
mod dropped_failures;
mod events;
mod exec;
mod export;
mod facts;
mod faults;
mod floods;
mod front_ends;
mod gdb;
#[cfg(feature = "mutations")]
mod guide;
mod habits;
mod holds;
mod hooks;
mod hosts;
mod idle_steps;
mod images;
mod libraries;
mod losses;
mod moments;
mod no_verdict;
mod other_hosts;
mod queues;
mod quorums;
mod raft_store;
mod refusals;
mod repetitions;
mod reports;
mod roles;
mod runs;
mod service;
mod settings;
mod setup;
mod starts;
mod store_model;
mod strace;
mod stripped;
mod summaries;
mod symptoms;
mod trials;
mod undecided;
mod verdicts;
#[cfg(feature = "mutations")]
mod wording;

use crate::support::{directory_with, printed, program, root};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::Duration;
use test_host::{assert_compiles, c_compiler};

/// The keys and values of a working server configuration.
const CONFIG: [(&str, &str); 5] = [
    ("program", "'./store'"),
    ("client", "['./store', 'client']"),
    ("before", "[['mkdir', '/data'], ['store', 'format', '/data']]"),
    ("arguments", "['serve', '/data', 'on']"),
    ("sizes", "[1]"),
];

/// The start of the keys and values that the admin client writes.
const PROBE: &str = "Probe";

static STORE: LazyLock<PathBuf> = LazyLock::new(|| {
    let program = directory_with("servers", &[]).join("store");
    let source = root().join("tests/it/servers/store.c");
    assert_compiles(c_compiler().args(["-O1", "-o"]).arg(&program).arg(source));
    program
});

/// A directory with the store and a project file.
struct Project(PathBuf);

impl Project {
    /// Returns a project whose server configuration begins with `keys` at line 2. The other keys come from
    /// [`CONFIG`].
    fn new(name: &str, keys: &str) -> Self {
        let project = Self(directory_with(&format!("servers-{name}"), &[]));
        // A copy could not be executed while another thread's child has it open for writing.
        std::fs::hard_link(&*STORE, project.0.join("store")).expect("a link can be made");
        project.set(keys);
        project
    }

    fn set(&self, keys: &str) {
        let has = |key: &str| keys.lines().any(|line| line.starts_with(&format!("{key} =")));
        let others =
            CONFIG.iter().filter(|(key, _)| !has(key)).map(|(key, value)| format!("{key} = {value}\n"));
        self.write("seaworthy.toml", &format!("[node.store]\n{keys}\n{}", String::from_iter(others)));
    }

    fn path(&self) -> &Path {
        &self.0
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.0.join(name);
        std::fs::create_dir_all(path.parent().expect("a file has a parent"))
            .expect("a directory can be made");
        std::fs::write(path, text).expect("a file can be written");
    }

    fn write_program(&self, name: &str, text: &str) {
        use std::os::unix::fs::PermissionsExt;

        self.write(name, text);
        let executable = std::fs::Permissions::from_mode(0o755);
        std::fs::set_permissions(self.0.join(name), executable).expect("the file is ours");
    }

    /// Compiles a text in C, with options that contain no spaces.
    fn compile(&self, source: &str, options: &str) {
        self.write("source.c", source);
        let mut compiler = c_compiler();
        assert_compiles(compiler.arg("source.c").args(options.split(' ')).current_dir(&self.0));
    }

    /// Writes `story.json`, with one node and these further fields.
    fn write_scenario(&self, fields: &str) {
        self.write("story.json", &format!(r#"{{ "name": "story", "nodes": 1, {fields} }}"#));
    }

    /// Lets the steps of `story.json` with these verbs do nothing.
    fn allow_idle(&self, verbs: &[&str]) {
        let text = std::fs::read_to_string(self.0.join("story.json")).expect("the project has a scenario");
        self.write("story.json", &text.replacen('{', &format!(r#"{{ "may_do_nothing": {verbs:?},"#), 1));
    }

    /// Pipes commands into the debugger, which must end within five minutes. Returns its exit code, and what
    /// it has printed.
    #[track_caller]
    #[expect(clippy::disallowed_methods, reason = "a session with gdb could hang in real time")]
    fn debug(&self, arguments: &str, commands: &str) -> (i32, String) {
        self.write("commands", commands);
        let input = File::open(self.0.join("commands")).expect("it was written");
        let output = File::create(self.0.join("session")).expect("a file can be written");
        let errors = output.try_clone().expect("the file is open");

        let mut command = program();
        command.current_dir(&self.0).arg("debug").args(arguments.split(' '));
        let mut child =
            command.stdin(input).stdout(output).stderr(errors).spawn().expect("the program starts");
        for _ in 0..15_000 {
            if child.try_wait().expect("it is our child").is_some() {
                break;
            }
            std::thread::sleep(Duration::from_millis(20));
        }

        // This does nothing if it has ended.
        let _ = child.kill();
        let status = child.wait().expect("it is our child");
        let session = std::fs::read_to_string(self.0.join("session")).expect("the output is UTF-8");
        let code =
            status.code().unwrap_or_else(|| panic!("the debugger hung or crashed ({status}):\n{session}"));
        (code, session)
    }

    /// Runs a command, which must end with `code` and print each of `texts`. Returns what it has printed.
    #[track_caller]
    fn ends(&self, arguments: &str, code: i32, texts: &[&str]) -> String {
        let output = printed(&self.0, arguments, code);
        let in_one_line = output.split_whitespace().collect::<Vec<_>>().join(" ");
        for text in texts {
            assert!(in_one_line.contains(text), "`{text}` is missing in:\n{output}");
        }
        output
    }
}
