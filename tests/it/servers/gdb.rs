//! Drives the real gdb through the debugger's command `gdb`, on servers in C and in Rust.

use super::Project;
use super::images::with_image;
use crate::support::{interruptible_program, rest_after, root};
use std::process::Command;
use test_host::{needs, succeeds};

const SAME_RUN: &str = "gdb has ended, and the run had the same digest as before";

const C_SERVER: &str = "program = './server'\nbefore = [['mkdir', '/data'], ['server', 'format', '/data']]";

const PUT: &str = r#"{ "call": { "put": { "key": "colour", "value": "blue" } } }"#;
const RESTART: &str = r#"{ "kill": "all" }, { "sleep": "1s" }, { "restart": "all" }"#;

/// Returns a project whose server is `store.c` with its source lines, as `./server`.
fn in_c(name: &str, keys: &str, steps: &str) -> Project {
    let project = Project::new(&format!("gdb-{name}"), keys);
    project.compile(include_str!("store.c"), "-g -o server");
    project.write_scenario(&format!(r#""steps": [{steps}]"#));
    project
}

/// Returns a project whose server is the store of the guide, in which `edit` has replaced a text.
fn in_rust(name: &str, edit: [&str; 2]) -> Project {
    let keys = "program = './server'\nbefore = []\narguments = ['0.0.0.0', '/data']";
    let project = Project::new(&format!("gdb-{name}"), keys);
    let source = std::fs::read_to_string(root().join("examples/tiny-store/store.rs")).expect("it exists");
    project.write("server.rs", &source.replace(edit[0], edit[1]));

    let mut compiler = Command::new("rustc");
    assert!(succeeds(compiler.args(["-g", "--edition", "2024", "server.rs"]).current_dir(project.path())));
    project.write_scenario(&format!(r#""steps": [{PUT}]"#));
    project
}

/// Returns the line that attaches gdb, and gives it these commands.
fn gdb(process: &str, commands: &[&str]) -> String {
    let options = String::from_iter(commands.iter().flat_map(|command| [" -ex '", command, "'"]));
    format!("gdb {process} -nx{options}")
}

/// Pipes commands into the debugger, which must print these texts in their order. Returns its answers.
#[track_caller]
fn session(project: &Project, commands: &[&str], texts: &[&str]) -> String {
    let (_, printed) = project.debug("story.json", &commands.join("\n"));
    let answers: String = printed.split_inclusive('\n').filter(|line| !line.starts_with("(debug)")).collect();
    texts.iter().fold(answers.as_str(), |rest, text| {
        rest_after(rest, text).unwrap_or_else(|| panic!("`{text}` is missing in:\n{printed}"))
    });
    answers
}

#[test]
#[ignore = "slow"]
fn gdb_shows_the_stack_and_the_variables_of_a_server_in_c_and_shows_the_same_after_going_back() {
    needs!(native_engine, "gdb");
    let project = in_c("c", C_SERVER, PUT);
    let commands = [
        "break put if *key == 99",
        "continue",
        "bt",
        "next 3",
        "step",
        "finish",
        "next 2",
        "next",
        "p record->value",
    ];
    let line = gdb("0", &commands);
    let texts = [
        "(server) of node 0",
        r#"Breakpoint 1, put (log=3, key=… "colour", value=… "blue""#,
        "in answer (",
        "in main (argc=4",
        "checksum (record=",
        "Value returned",
        "fdatasync(log)",
        r#"= "blue""#,
        SAME_RUN,
    ];

    let answers = session(&project, &[&line, "goto start", &line], &[texts, texts].concat());

    let parts = Vec::from_iter(answers.split("This is process").skip(1));
    assert_eq!(parts[0].split(SAME_RUN).next(), parts[1].split(SAME_RUN).next());
    assert!(parts[1].contains("is durable"), "the debugger follows gdb past the sync: {answers}");
}

#[test]
#[ignore = "slow"]
fn gdb_shows_all_threads_of_a_server_in_rust_and_stops_at_its_panic() {
    needs!(native_engine, "gdb");
    let project = in_rust("rust", [r#"sync("new.tmp")?;"#, r#"assert_ne!(value, "blue");"#]);
    let commands = [
        "break server::put if key.length == 6",
        "continue",
        "print value",
        "info threads",
        "next",
        "continue",
        "bt",
    ];
    let put = "server::put (key=";

    let threads = ["server, waits in accept4", "(connection)"];
    let texts = [
        put,
        r#"= "blue""#,
        threads[0],
        threads[1],
        "assert_ne!",
        "The thread reports a panic.",
        put,
        SAME_RUN,
    ];
    session(&project, &[&gdb("0", &commands)], &texts);
}

#[test]
#[ignore = "slow"]
fn gdb_sees_a_node_go_down_and_attaches_to_its_next_start_and_cannot_change_it() {
    needs!(native_engine, "gdb");
    let project = in_c("restart", C_SERVER, &format!("{PUT}, {RESTART}"));
    let writes =
        ["set var count = 77", "set may-write-memory on", r#"eval "maint packet M%lx,1:4d", &count"#];
    let commands =
        [&["break listen", "continue", "up", "p records[count - 1].key"], &writes[..], &["c", "bt"]];

    session(
        &project,
        &[&gdb("0 server", &["continue"]), "step", &gdb("0", &commands.concat())],
        &[
            "The node has gone down.",
            SAME_RUN,
            "Breakpoint 1, ",
            r#"= "colour""#,
            "Writing to memory is not allowed",
            r#"received: "E"#,
            "The run ends here.",
            "in serve (",
            SAME_RUN,
        ],
    );
}

#[test]
#[ignore = "slow"]
fn at_a_reboot_gdb_attaches_to_the_new_process() {
    needs!(native_engine, "gdb");
    let project = in_c("reboot", C_SERVER, &format!(r#"{PUT}, {{ "reboot": 0 }}"#));

    let commands = [r#"next "blue""#, "next fault", &gdb("0", &["break open_log", "continue"])];
    session(&project, &commands, &["Breakpoint 1, open_log", SAME_RUN]);
}

#[test]
#[ignore = "slow"]
fn at_a_crash_gdb_chooses_the_server_behind_its_script_and_stops_at_the_signal() {
    needs!(native_engine, "gdb");
    let keys = "program = '/bin/sh'\nfolders = ['server']\n\
                before = [['mkdir', '/data'], ['touch', '/data/log']]\n\
                arguments = ['-c', '/opt/server serve /data abort; exit 3']";
    let project = in_c("crash", keys, &PUT.replace("colour", "bug"));

    session(
        &project,
        &["continue", &gdb("0", &["continue", "bt", "continue"]), "gdb 0 other", "gdb 0 --wrong", "gdb 0 '"],
        &[
            "(server) of node 0. When gdb attached, the node also ran",
            "received signal SIGABRT",
            "in answer (",
            "terminated with signal SIGABRT",
            SAME_RUN,
            "node 0 has no process `other` from this event on, only …`server`",
            "`gdb` has ended before it attached",
            "a closing quote",
        ],
    );
}

#[test]
#[ignore = "slow"]
fn a_cluster_with_stalls_keeps_its_digest_under_many_breakpoints_and_steps() {
    needs!(native_engine, "gdb");
    let project = Project::raft_store("gdb", "", "");
    let stall = r#"{ "stall": { "nodes": 1, "before": "line", "at": "machine_apply_next", "for": "50ms" } }"#;
    project.write("story.json", &format!(r#"{{ "name": "story", "nodes": 3, "steps": [{stall}, {PUT}] }}"#));
    session(&project, &["list 9999"], &["node 1: stalled for 50 ms"]);

    let steps = ["tbreak sendto", "continue", "stepi 300"];
    let breakpoints = ["break *machine_apply_next", "break poll", "ignore 2 9999", "ignore 3 9999"];
    let commands = [&steps[..], &breakpoints, &["continue", "info breakpoints"]].concat();
    let texts = ["of node 1", "The run ends here.", "already hit", "already hit", SAME_RUN];
    session(&project, &[&gdb("1", &commands)], &texts);
}

#[test]
#[ignore = "slow"]
fn at_a_terminal_gdb_takes_over_and_neither_ctrl_c_nor_its_death_ends_the_session() {
    needs!(native_engine, "gdb");
    let project = in_c("terminal", C_SERVER, &format!("{PUT}, {PUT}"));
    let mut command = interruptible_program();
    command.current_dir(project.path()).args(["debug", "story.json"]).env("TERM", "dumb");
    let mut terminal = rexpect::session::spawn_command(command, Some(120_000)).unwrap();
    let mut expect = |typed: &str, answers: &[&str]| {
        terminal.send(typed).and_then(|_| terminal.flush()).unwrap();
        for answer in answers {
            terminal.exp_string(answer).unwrap_or_else(|error| panic!("after {typed:?}: {error}"));
        }
    };

    expect("", &["(debug) "]);
    expect("gdb 0 server -nx -iex 'set debuginfod enabled off'\r", &["of node 0", "(gdb) "]);
    expect("break put\r", &["Breakpoint 1 at", "(gdb) "]);
    expect("continue\r", &["Breakpoint 1, put", "(gdb) "]);
    expect("\u{3}", &["Quit", "(gdb) "]);
    expect("continue\r", &["blue", "(gdb) "]);
    expect("detach\r", &["(gdb) "]);
    expect("quit\r", &[SAME_RUN, "(debug) "]);

    // In the mode that this gdb leaves behind, the Enter key would not end the last line.
    expect("gdb 0 server -nx -iex 'set debuginfod enabled off'\r", &["of node 0", "(gdb) "]);
    expect("shell stty -icrnl; kill -KILL $PPID\r", &[SAME_RUN, "(debug) "]);
    expect("quit\r", &[]);
    terminal.exp_eof().unwrap();
}

#[test]
#[ignore = "slow"]
fn ctrl_c_ends_the_steps_through_a_busy_wait_which_then_ends_as_without_gdb() {
    needs!(native_engine, "gdb");
    let wait = "static FLAG: std::sync::atomic::AtomicBool = std::sync::atomic::AtomicBool::new(false);
        let order = std::sync::atomic::Ordering::SeqCst;
        std::thread::spawn(move || {
            std::thread::sleep(std::time::Duration::from_millis(1));
            FLAG.store(true, order);
        });
        while !FLAG.load(order) {}";
    let project = in_rust("busy", [r#"sync("new.tmp")?;"#, wait]);

    let interrupt = "shell gdb=$PPID; (sleep 2; kill -INT $gdb) &";
    let commands =
        ["tbreak server.rs:33", "continue", interrupt, "next", "break server.rs:34", "continue", "kill"];
    session(&project, &[&gdb("0", &commands)], &["while !FLAG", "SIGINT", "fs::rename", "killed]", SAME_RUN]);
}

#[test]
fn a_node_that_is_no_native_server_is_refused() {
    let project = Project(crate::support::directory_with("servers-gdb-builtin", &[]));
    project.write_scenario(r#""steps": [{ "sleep": "1s" }]"#);
    session(&project, &["gdb 0"], &["expected a server on the native engine"]);
}

#[test]
#[ignore = "slow"]
fn gdb_takes_the_libraries_of_a_server_from_its_image() {
    needs!(native_engine, "gdb");
    let project = with_image("gdb-image", "");
    project.write_scenario(&format!(r#""steps": [{PUT}]"#));
    let line = gdb("0", &["break fdatasync", "continue", "info sharedlibrary"]);
    session(&project, &[&line], &["rootfs/shipped/libc.so"]);
}
