//! Starts and ends the unchanged main package in `tests/launch`.

use super::*;

const SIGTERM: u8 = 15;

fn build(server: &str) -> Result<crate::guest::Guest, seaworthy_cli::go_build::BuildError> {
    let directory = folder().with_file_name("launch");
    crate::guest::server_build::server(&directory, server, false, &cache(), "launch.wasm", &mut || ())
}

static SERVER: LazyLock<Arc<dyn Module>> = LazyLock::new(|| {
    let guest = build(".").expect("it builds");
    load_program(&guest.wasm, &guest.own, &[])
});

// Frames with small numbers and lengths are ASCII.
fn number(value: u8) -> String {
    format!("\x01{}", char::from(2 * value))
}

fn text(value: &str) -> String {
    format!("\x02{}{value}", char::from(value.len() as u8))
}

fn list(items: &[String]) -> String {
    format!("\x03{}{}", char::from(items.len() as u8), items.concat())
}

/// Answers a call for a disk on which every path is the empty directory `/etc`.
fn answer(call: &[u8]) -> String {
    const PATH: u8 = 7;
    const OPEN: u8 = 9;

    let data = match call[7] / 2 {
        PATH => "/etc".into(),
        OPEN => "\x01".repeat(16),
        _ => String::new(),
    };
    list(&[number(4), number(call[5] / 2), text(&list(&[number(0), number(1), text(&data)]))])
}

/// Runs the server. It gets SIGTERM when it rests for more than a second.
/// Returns its lines, and then how it has ended.
fn run(mode: &str, random: u64) -> Vec<String> {
    let mut node = Node { random, ..Node::of(&SERVER) };
    let arguments = list(&[text("server"), text(mode)]);
    let files = list(&[list(&[text("etc/a.conf"), text("port")])]);
    let mut frames = list(&[number(12), number(1), number(3), arguments, list(&[text("COLOUR=red")]), files]);

    let mut lines = Vec::new();
    for _ in 0..100 {
        let result = node.step(&std::mem::take(&mut frames));
        for output in &node.outputs {
            match output {
                Output::Line(line) => lines.push(line.clone()),
                Output::Frame(call) => frames += &answer(call),
                _ => {}
            }
        }

        if let Err(death) = result {
            lines.push(death.message);
            break;
        }
        match node.timer.filter(|timer| *timer < SECOND) {
            _ if !frames.is_empty() => {}
            Some(timer) => node.now = timer,
            None => frames = list(&[number(13), number(SIGTERM)]),
        }
    }
    lines
}

#[test]
fn init_functions_see_the_arguments_the_environment_and_the_files() {
    assert_eq!(run("return", 0), ["[return] red port <nil>", "exit with status 0"]);
}

#[test]
fn a_configuration_file_cannot_be_changed() {
    let errors = [
        "open /etc/a.conf: read-only file system",
        "remove etc/a.conf: device or resource busy",
        "rename new etc/a.conf: device or resource busy",
    ];
    assert_eq!(run("write", 0)[1..4], errors);
}

#[test]
fn the_seed_decides_what_init_functions_draw() {
    assert_eq!(run("draw", 1), run("draw", 1));
    assert_ne!(run("draw", 1), run("draw", 2));
}

#[test]
fn sigterm_reaches_a_handler_or_ends_the_process() {
    assert_eq!(run("wait", 0)[1..], ["terminated", "exit with status 0"]);
    assert_eq!(run("sleep", 0)[1..], ["exit with status 143"]);
}

#[cfg(target_os = "linux")]
#[test]
fn a_server_starts_and_ends_as_on_linux() {
    use std::os::unix::process::ExitStatusExt;

    let home = tempfile::tempdir().unwrap();
    let program = home.path().join("server");
    std::fs::create_dir(home.path().join("etc")).unwrap();
    std::fs::write(home.path().join("etc/a.conf"), "port").unwrap();
    let mut go = Command::new("go");
    go.args(["build", "-buildvcs=false", "-o"]).arg(&program).current_dir(folder().with_file_name("launch"));
    assert!(go.status().unwrap().success());

    for mode in ["return", "exit", "seek", "list", "handle", "ignore"] {
        let native =
            Command::new(&program).arg(mode).env("COLOUR", "red").current_dir(&home).output().unwrap();
        let status = native.status.code().unwrap_or_else(|| 128 + native.status.signal().unwrap());
        let expected = format!("{}exit with status {status}", String::from_utf8_lossy(&native.stdout));
        assert_eq!(run(mode, 0).join("\n"), expected);
    }
}

#[test]
fn a_server_must_be_one_main_package() {
    for (server, expected) in [
        ("./missing", "expected the directory of a main package"),
        ("cmd/server", "write ./cmd/server"),
        ("errors", "is the package `errors`, expected `main`"),
        ("./...", "has a pattern or a version"),
    ] {
        let error = build(server).map(drop).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}
