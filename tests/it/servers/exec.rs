//! `seaworthy exec` runs one command on a simulated machine.

use super::Project;
use crate::support::{program, text};
use std::process::{Output, Stdio};
use test_host::{assert_omits, needs, skips_until_night};

/// Runs a script of the shell.
fn script(project: &Project, options: &str, script: &str) -> Output {
    let mut command = program();
    command.current_dir(project.path()).args(["exec", "-q"]).args(options.split_whitespace());
    command.args(["--", "sh", "-c", script]).output().expect("the program starts")
}

#[test]
fn both_streams_and_the_status_are_passed_on_without_a_project_file() {
    needs!(native_engine);
    let project = Project::new("exec-streams", "");
    project.write("seaworthy.toml", "this is never read");

    let output = script(&project, "", r"printf 'a\r\n\0\377\033[1m'; printf 'no end' >&2; cat; exit 7");
    assert_eq!(output.stdout, b"a\r\n\0\xff\x1b[1m");
    assert_eq!(output.stderr, b"no end");
    assert_eq!(output.status.code(), Some(7));

    let numbers = String::from_iter((1..=50_000).map(|number| format!("{number}\n")));
    assert_eq!(text(&script(&project, "", "seq 50000").stdout), numbers);
    for (signal, status) in [("KILL", 137), ("SEGV", 139), ("TERM", 143)] {
        assert_eq!(script(&project, "", &format!("kill -{signal} $$")).status.code(), Some(status));
    }
}

#[test]
#[ignore = "slow"]
fn the_seed_decides_the_run() {
    needs!(native_engine);
    let project = Project::new("exec-seeds", "");
    let random = |options: &str| project.ends(&format!("exec {options} -- od -N16 /dev/urandom"), 0, &[]);
    assert_eq!(random("-v --seed 1"), random("-v --seed 1 --strace calls"));
    assert_ne!(random("--seed 1"), random("--seed 2"));
}

#[test]
fn a_command_gets_folders_variables_and_a_directory() {
    needs!(native_engine);
    let project = Project::new("exec-options", "");
    project.write("data/a", "real\n");
    let options = "--folder /app/data=data --folder /all=. --directory /app --env A=b=c";
    let output = script(&project, options, "echo $A > new; echo no > data/a; cat data/a new /all/data/a");
    assert_eq!(text(&output.stdout), "real\nb=c\nreal\n");
    assert!(!project.path().join("new").exists());
}

#[test]
fn a_node_has_the_files_and_the_environment_of_its_configuration() {
    needs!(native_engine);
    let keys = "folders = ['data']\nfiles = { '/etc/own' = '{{ host }} of {{ count }}' }\nsizes = [3]\n\
                environment = { A = '{{ ip }}', B = 'table' }\nclient = './missing'";
    let project = Project::new("exec-node", keys);
    project.write("data/a", "");
    let output = script(&project, "--node store --env B=option", "echo $A $B /opt/*; cat /etc/own");
    assert_eq!(text(&output.stdout), "10.0.0.1 option /opt/data /opt/store\nnode0 of 3");

    project.set("folders = ['missing']");
    project.ends("exec --node store -- true", 3, &["seaworthy.toml:2:12"]);
}

#[test]
#[ignore = "slow"]
fn a_command_that_does_not_end_is_stopped_and_its_unsupported_calls_are_listed() {
    needs!(native_engine);
    let project = Project::new("exec-ends", "");
    let source = "#include <unistd.h>\nint main(void) { syscall(425, 1, 0); pause(); }";
    project.compile(source, "-g -o waits");
    let texts =
        ["unsupported system calls: io_uring_setup", "waits for ever", "waits in `pause` at source.c:2"];
    project.ends("exec -- ./waits", 3, &texts);

    project.ends("exec -- sleep 700", 3, &["still runs after", "--time-limit"]);
    project.ends("exec --time-limit 12min -- sleep 700", 0, &[]);
}

#[test]
fn each_print_is_passed_on_before_the_next_so_that_a_closed_pipe_ends_the_command() {
    needs!(native_engine);
    let project = Project::new("exec-pipe", "");
    let source = "#include <unistd.h>\nchar b[1 << 20]; int main(void) { while (write(1, b, sizeof b)) {} }";
    project.compile(source, "-o endless");

    let mut command = program();
    command.current_dir(project.path()).args(["exec", "-v", "--strace", "calls", "--", "./endless"]);
    let mut endless = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    drop(endless.stdout.take());
    let output = endless.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(141));
    assert_omits(&text(&output.stderr), &["digest"]);

    let calls = std::fs::read_to_string(project.path().join("calls")).unwrap();
    assert_eq!(calls.matches(" write(").count(), 1);
}

#[test]
#[ignore = "slow"]
fn a_wrong_command_line_is_refused_with_its_remedy() {
    needs!(native_engine);
    let project = Project::new("exec-errors", "");
    for (arguments, code, message) in [
        ("--", 2, "<COMMAND>"),
        ("--env A -- true", 2, "a name and a value"),
        ("--folder a=b -- true", 2, "an absolute path on the machine"),
        ("--node stor -- true", 2, "`--node store`"),
        ("--strace store -- ./store", 2, "must not name an input"),
        ("-- store", 3, "in this directory, write \"./store\""),
        ("--folder missing -- true", 3, "cannot read missing"),
        ("--folder . -- true", 3, "--folder /opt/other="),
        ("--directory /missing -- true", 3, "cannot be the working directory"),
        ("--strace /dev/full -- true", 3, "No space left"),
    ] {
        project.ends(&format!("exec {arguments}"), code, &[message]);
    }
}

#[test]
fn a_busy_wait_ends_and_neither_its_output_nor_its_calls_show_twice() {
    needs!(native_engine);
    if skips_until_night("a busy wait in `exec`, which computes for 40 s") {
        return;
    }

    let source = r#"
        #include <stdio.h>
        #include <unistd.h>
        #include <signal.h>
        static volatile long flag, attempts;
        static void set(int number) { flag = 1; }
        int main(void) {
            puts("before"), fflush(stdout);
            signal(SIGALRM, set), ualarm(1000, 0);
            while (!flag) attempts++;
            printf("%ld attempts\n", attempts);
        }"#;
    let project = Project::new("exec-busy", "");
    project.compile(source, "-O1 -o busy");

    let output = project.ends("exec -v --strace calls -- ./busy", 0, &["attempts"]);
    assert_eq!(project.ends("exec -v -- ./busy", 0, &[]), output);
    let calls = std::fs::read_to_string(project.path().join("calls")).unwrap();
    assert_eq!([output.matches("before").count(), calls.matches("before").count()], [1, 1]);
}
