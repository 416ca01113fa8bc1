//! Programs find their files, the disk keeps what Linux would, and the real machine stays hidden.

use crate::linux::compare;
use crate::machine::Machine;
use crate::programs::{FIRST, Program, command, finish, run, start};
use seaworthy_kernel::{Mount, Setup};
use sim_core::{CrashKeeps, CrashMode, CrashPoint, DeathKind, Fault, Simulation, Span, Unsynced};
use std::fs;
use std::os::unix::fs::symlink;
use std::sync::LazyLock;
use tempfile::TempDir;
use test_host::needs;

static MAPPINGS: LazyLock<Program> = LazyLock::new(|| Program::compile("mappings", &[]));

fn shell(script: &str) -> Setup {
    command(&["/bin/sh", "-c", script])
}

/// Returns a shell that sees a real folder at `/opt/app`.
fn shell_with(folder: &TempDir, script: &str) -> Setup {
    Setup { mounts: vec![Mount { path: "/opt/app".into(), real: folder.path().into() }], ..shell(script) }
}

pub(crate) fn settle(sim: &mut Simulation<Machine>) {
    sim.run_until(sim.now().after(Span::from_secs(1)));
}

/// Starts the machine again, and returns what its mapped file has.
pub(crate) fn restart(sim: &mut Simulation<Machine>) -> String {
    sim.inject(&Fault::Restart { process: FIRST }).expect("the machine is down");
    settle(sim);
    sim.process(FIRST).expect("the machine is up").log().lines.concat()
}

/// Returns a machine that has stored 1 to three pages, and synced the first.
fn with_stores() -> Simulation<Machine> {
    let mut sim = start_storing("store");
    settle(&mut sim);
    sim
}

/// Starts a machine that stores to three pages, and syncs in some way. A crash keeps only what is durable.
fn start_storing(way: &str) -> Simulation<Machine> {
    let mut sim = start(vec![MAPPINGS.setup(&[way])], 1);
    let mode = CrashMode { kept: CrashKeeps::Nothing, ..CrashMode::default() };
    sim.inject(&Fault::SetCrashMode { process: FIRST, mode }).expect("the machine exists");
    sim
}

/// Cuts the power when the program waits, and returns what its mapped file has then.
fn durable_stores(mut sim: Simulation<Machine>) -> String {
    settle(&mut sim);
    sim.inject(&Fault::Crash { process: FIRST }).expect("the machine is up");
    restart(&mut sim)
}

#[test]
fn calls_for_files_return_what_they_do_on_linux() {
    needs!(native_engine);
    compare("files", 130);
}

#[test]
fn mappings_of_files_behave_as_on_linux() {
    needs!(native_engine);
    compare("mappings", 40);
}

#[test]
fn a_seed_gives_the_same_run_with_mappings_twice() {
    needs!(native_engine);
    let logs = [4, 4].map(|seed| run(MAPPINGS.setup(&[]), seed));
    assert_eq!(logs[0].output(), logs[1].output());
    assert_eq!(logs[0].digest, logs[1].digest);
}

#[test]
fn a_failed_sync_and_an_unaligned_direct_write_are_errors_of_their_calls() {
    needs!(native_engine);
    let program = Program::compile("failed_writes", &[]);
    let mut sim = start(vec![program.setup(&[])], 1);
    sim.inject(&Fault::FailSync { process: FIRST, nth: 1, unsynced: Unsynced::Gone }).unwrap();
    let expected = [
        "fsync(file): Input/output error",
        "fsync(file) = 0",
        "write(direct, block, 100): Invalid argument",
        "write(direct, block, 512) = 512",
    ];
    assert_eq!(finish(&mut sim).output(), expected);
}

#[test]
fn a_crash_keeps_the_stores_that_were_synced_and_a_kill_keeps_all() {
    needs!(native_engine);
    let mut crashed = with_stores();
    let mut killed = crashed.clone();

    crashed.inject(&Fault::Crash { process: FIRST }).unwrap();
    assert_eq!(restart(&mut crashed), "1 0 0");
    killed.inject(&Fault::Kill { process: FIRST }).unwrap();
    assert_eq!(restart(&mut killed), "1 1 1");
}

#[test]
fn a_sync_of_a_file_covers_its_stores_without_msync() {
    needs!(native_engine);
    for way in ["fsync", "fdatasync"] {
        assert_eq!(durable_stores(start_storing(way)), "1 1 1", "{way}");
    }
}

#[test]
fn after_a_failed_sync_only_a_page_that_is_stored_again_becomes_durable() {
    needs!(native_engine);
    let mut sim = start_storing("retry");
    sim.inject(&Fault::FailSync { process: FIRST, nth: 2, unsynced: Unsynced::Gone }).unwrap();
    assert_eq!(durable_stores(sim), "1 0 0");
}

#[test]
fn a_store_of_the_bytes_that_a_failed_sync_has_left_in_the_cache_becomes_durable_after_a_restart() {
    needs!(native_engine);
    let mut sim = start_storing("same");
    sim.inject(&Fault::FailSync { process: FIRST, nth: 2, unsynced: Unsynced::Cached }).unwrap();
    settle(&mut sim);
    sim.inject(&Fault::Kill { process: FIRST }).unwrap();
    assert_eq!(restart(&mut sim), "1 1 1");
    assert_eq!(durable_stores(sim), "1 0 0");
}

#[test]
fn shared_memory_outlasts_a_kill_but_no_crash() {
    needs!(native_engine);
    let script = "echo /dev/shm/* /tmp/*; : > /dev/shm/a; : > /tmp/b; sync; sleep 99";
    let mut sim = start(vec![shell(script)], 1);
    settle(&mut sim);

    sim.inject(&Fault::Kill { process: FIRST }).unwrap();
    assert_eq!(restart(&mut sim), "/dev/shm/a /tmp/b");
    sim.inject(&Fault::Crash { process: FIRST }).unwrap();
    assert_eq!(restart(&mut sim), "/dev/shm/* /tmp/b");
}

#[test]
#[ignore = "slow"]
fn a_mapping_promises_no_more_than_the_disk_does_and_keeps_its_file_until_it_is_replaced() {
    needs!(native_engine);
    let expected =
        ["MAP_SYNC: Operation not supported", "MADV_REMOVE: Operation not supported", "written = 33"];
    assert_eq!(run(MAPPINGS.setup(&["disk"]), 1).output(), expected);
}

#[test]
fn a_kill_at_a_storage_operation_never_divides_stores() {
    needs!(native_engine);
    for coming in 1..=4 {
        let mut sim = with_stores();
        sim.inject(&Fault::Kill { process: FIRST }).unwrap();
        sim.inject(&Fault::Restart { process: FIRST }).unwrap();
        sim.inject(&Fault::CrashAtComing { process: FIRST, coming, when: CrashPoint::Before }).unwrap();
        sim.inject(&Fault::KillInstead { process: FIRST }).unwrap();
        settle(&mut sim);

        assert!(sim.is_killed(FIRST), "operation {coming}");
        assert_eq!(restart(&mut sim), "2 2 2", "operation {coming}");
    }
}

#[test]
fn a_store_for_which_the_disk_has_no_room_is_a_sigbus() {
    needs!(native_engine);
    let mut sim = start(vec![MAPPINGS.setup(&["store"])], 1);
    sim.inject(&Fault::LimitDisk { process: FIRST, bytes: Some(100) }).unwrap();
    let death = finish(&mut sim).death.unwrap();
    assert_eq!(death.kind, DeathKind::Fatal);
    assert!(death.message.contains("SIGBUS"), "{death:?}");
}

#[test]
fn no_store_after_the_one_without_room_reaches_the_file() {
    needs!(native_engine);
    for (offset, bytes, count) in [("5000", 100, "0"), ("13000", 100, "0"), ("13000", 99_000, "1")] {
        let mut sim = start(vec![MAPPINGS.setup(&["entry", offset])], 1);
        sim.inject(&Fault::LimitDisk { process: FIRST, bytes: Some(bytes) }).unwrap();
        settle(&mut sim);

        sim.inject(&Fault::Kill { process: FIRST }).unwrap();
        assert_eq!(restart(&mut sim), count, "{offset}");
    }
}

#[test]
fn a_store_to_a_page_that_has_data_needs_no_room() {
    needs!(native_engine);
    let mut sim = start(vec![MAPPINGS.setup(&["entry", "3000"])], 1);
    sim.inject(&Fault::LimitDisk { process: FIRST, bytes: Some(100) }).unwrap();
    settle(&mut sim);

    sim.inject(&Fault::Kill { process: FIRST }).unwrap();
    assert_eq!(restart(&mut sim), "1");
}

#[test]
#[ignore = "slow"]
fn more_data_than_the_simulator_holds_is_no_verdict() {
    needs!(native_engine);
    let death = run(shell("exec dd if=/dev/zero of=large bs=8M count=9"), 1).death.unwrap();
    assert_eq!(death.kind, DeathKind::Unsupported);
    assert!(death.message.contains("raise `disk`"), "{death:?}");
}

#[test]
fn a_shell_runs_pipes_redirections_and_programs_on_the_disk() {
    needs!(native_engine);
    let script = "mkdir -p data/logs && cd data
        printf 'b\\na\\n' | sort > logs/sorted; echo c >> logs/sorted
        while read -r line; do echo \"<$line>\"; done < logs/sorted 2> /dev/null
        cp /bin/sh . && ./sh -c 'echo $(pwd) logs/*' > /dev/stderr
        cat /etc/hosts";
    let expected = ["<a>", "<b>", "<c>", "/data logs/sorted", "127.0.0.1 localhost", "10.0.0.1 node0"];
    assert_eq!(run(shell(script), 1).output(), expected);
}

#[test]
fn the_generated_settings_know_the_usual_services_and_take_changes() {
    needs!(native_engine);
    let script = "echo '10.9.9.9 peer' >> /etc/hosts && tail -n 1 /etc/hosts; grep ^ssh /etc/services";
    assert_eq!(run(shell(script), 1).output(), ["10.9.9.9 peer", "ssh 22/tcp"]);
}

#[test]
fn a_file_of_the_setup_can_run_but_not_change_and_its_directory_is_on_the_disk() {
    needs!(native_engine);
    let script = "#!/bin/sh
        exec 2> /dev/null
        echo x > /data/start || rm /data/start || mv /data /moved || echo refused
        echo y > /data/own && echo /data/*";
    let setup = Setup { files: vec![("data/start".into(), script.into())], ..command(&["/data/start"]) };
    assert_eq!(run(setup, 1).output(), ["refused", "/data/own /data/start"]);
}

#[test]
fn a_program_cannot_write_to_a_mount_or_leave_it_by_a_link() {
    needs!(native_engine);
    let outside = TempDir::new().unwrap();
    let secret = outside.path().join("secret");
    fs::write(&secret, "outside\n").unwrap();
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("file"), "inside\n").unwrap();
    symlink(&secret, folder.path().join("absolute")).unwrap();
    let relative = format!("../{}/secret", outside.path().file_name().unwrap().display());
    symlink(relative, folder.path().join("relative")).unwrap();

    let script = "exec 2> /dev/null; cd /opt/app
        cat absolute || cat relative || echo hidden
        echo x > file || echo x > new || mkdir new || rm file || chmod 600 file || cat file";
    assert_eq!(run(shell_with(&folder, script), 1).output(), ["hidden", "inside"]);
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 3);
    assert_eq!(fs::read_to_string(folder.path().join("file")).unwrap(), "inside\n");
}

#[test]
fn a_run_is_the_same_from_another_real_folder() {
    needs!(native_engine);
    let logs = [["a", "b", "c"], ["c", "__pycache__", "b"]].map(|names| {
        let folder = TempDir::new().unwrap();
        for name in names.into_iter().chain(["a"]) {
            fs::write(folder.path().join(name), name).unwrap();
        }
        symlink(folder.path().canonicalize().unwrap().join("a"), folder.path().join("link")).unwrap();
        run(shell_with(&folder, "ls -fil /opt/app; stat /opt/app/b; cat /opt/app/link /proc/self/maps"), 1)
    });
    assert_eq!(logs[0].output(), logs[1].output());
    assert_eq!(logs[0].digest, logs[1].digest);
    assert!(logs[0].lines.iter().any(|line| line.ends_with("link -> /opt/app/a")), "{:#?}", logs[0].lines);
}

#[test]
fn a_real_file_that_is_missing_or_changes_is_no_verdict() {
    needs!(native_engine);
    let folder = TempDir::new().unwrap();
    let setup = shell_with(&folder, "read line < /opt/app/file");
    fs::write(folder.path().join("file"), "old\n").unwrap();
    assert!(run(setup.clone(), 1).output().is_empty());

    fs::write(folder.path().join("file"), "newer\n").unwrap();
    let changed = run(setup.clone(), 1).death.unwrap();
    drop(folder);
    let missing = run(setup, 1).death.unwrap();
    for (death, cause) in [(changed, "it has changed"), (missing, "No such file")] {
        assert_eq!(death.kind, DeathKind::Unsupported);
        assert!(death.message.contains(cause), "{death:?}");
    }
}
