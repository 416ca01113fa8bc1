//! Many open descriptors change no result. `benches/descriptors` measures that they slow no call down.

use crate::files::settle;
use crate::linux::compare;
use crate::programs::{FIRST, Program, run, start};
use sim_core::Fault;
use test_host::needs;

#[test]
fn an_epoll_reports_many_counters_and_signal_readers_as_on_linux() {
    needs!(native_engine);
    compare("crowds", 15);
}

#[test]
fn a_file_in_memory_is_freed_with_its_last_name_and_descriptor_or_by_a_kill() {
    needs!(native_engine);
    let program = Program::compile("crowds", &[]);
    let mut sim = start(vec![program.setup(&["memory"])], 1);
    for _ in 0..2 {
        settle(&mut sim);
        let lines = &sim.process(FIRST).unwrap().log().lines;
        let used = Vec::from_iter(lines.iter().filter_map(|line| line.rsplit(" = ").next()));
        assert_eq!(used, ["0", "2", "1", "0", "1", "1", "0", "0", "1"], "{lines:#?}");

        sim.inject(&Fault::Kill { process: FIRST }).unwrap();
        sim.inject(&Fault::Restart { process: FIRST }).unwrap();
    }
}

#[test]
#[ignore = "slow"]
fn removed_files_do_not_count_towards_the_disk_limit() {
    needs!(native_engine);
    let log = run(Program::compile("crowds", &[]).setup(&["disk"]), 1);
    assert_eq!(log.output(), ["pread(kept, buffer, 9, 0) = 4"]);
}
