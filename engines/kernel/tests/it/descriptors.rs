//! Descriptors and sockets act as on Linux, and machines talk to each other under faults.

use crate::linux::compare;
use crate::machine::{Log, Machine, Request};
use crate::programs::{FIRST, Program, finish, run, start};
use seaworthy_kernel::Setup;
use sim_core::{Fault, InFlight, LinkQuality, ProcessId, Ratio, Simulation, Span};
use std::collections::BTreeSet;
use std::sync::LazyLock;
use test_host::needs;

static PROGRAM: LazyLock<Program> = LazyLock::new(|| Program::compile("network", &[]));

const SERVER: ProcessId = ProcessId(1);

const ISOLATE: Fault = Fault::Isolate { process: SERVER, in_flight: InFlight::Drop };
const KILL: Fault = Fault::Kill { process: SERVER };
const CRASH: Fault = Fault::Crash { process: SERVER };
const RESTART: Fault = Fault::Restart { process: SERVER };

fn wait(sim: &mut Simulation<Machine>, millis: u64) {
    sim.run_until(sim.now().after(Span::from_millis(millis)));
}

/// Runs a client against an echo server twice, with a fault after 450 ms and another `millis` later.
/// Returns the lines of the client, without repetitions.
fn talk(client: &str, fault: &Fault, millis: u64, repair: &Fault) -> Vec<String> {
    let logs: [Log; 2] = core::array::from_fn(|_| {
        let mut sim = start(vec![PROGRAM.setup(&[client]), PROGRAM.setup(&["echo"])], 1);
        wait(&mut sim, 450);
        sim.inject(fault).expect("the fault is valid");
        wait(&mut sim, millis);
        sim.inject(repair).expect("the repair is valid");
        finish(&mut sim)
    });
    assert_eq!(logs[0].digest, logs[1].digest);

    let mut lines = logs[0].output().to_vec();
    lines.dedup();
    lines
}

#[test]
fn descriptors_act_as_on_linux() {
    needs!(native_engine);
    compare("descriptors", 140);
}

#[test]
fn sockets_act_as_on_linux() {
    needs!(native_engine);
    compare("sockets", 190);
}

#[test]
fn the_options_ports_and_queues_of_connections_act_as_on_linux() {
    needs!(native_engine);
    compare("connections", 30);
}

#[test]
fn few_retries_limit_the_time_to_connect_but_not_the_connection() {
    needs!(native_engine);
    let log = run(Program::compile("connections", &[]).setup(&["few_retries"]), 1);
    assert_eq!(log.output(), ["second: Connection timed out", "seconds = 7", "error of the first = 0"]);
}

#[test]
fn a_connection_outlasts_a_short_partition_and_times_out_in_a_long_one() {
    needs!(native_engine);
    assert_eq!(talk("ask_tcp", &ISOLATE, 1_000, &Fault::Heal), ["answered"]);
    assert_eq!(
        talk("ask_tcp", &ISOLATE, 3_000, &Fault::Heal),
        ["answered", "Connection timed out", "answered"]
    );
}

#[test]
fn the_machine_of_a_killed_server_ends_and_refuses_connections() {
    needs!(native_engine);
    assert_eq!(
        talk("ask_tcp", &KILL, 500, &RESTART),
        ["answered", "ended", "Connection refused", "answered"]
    );
}

#[test]
fn a_crashed_machine_is_silent_and_resets_a_connection_after_its_restart() {
    needs!(native_engine);
    assert_eq!(talk("ask_tcp", &CRASH, 500, &RESTART), ["answered", "Connection reset by peer", "answered"]);
}

#[test]
fn datagrams_are_lost_in_a_partition_and_while_a_server_is_down() {
    needs!(native_engine);
    for (fault, repair) in [(ISOLATE, Fault::Heal), (KILL, RESTART), (CRASH, RESTART)] {
        assert_eq!(talk("ask_udp", &fault, 500, &repair), ["1", "0", "1"], "{fault:?}");
    }
}

#[test]
fn a_poor_link_loses_and_repeats_datagrams() {
    needs!(native_engine);
    let quality = LinkQuality {
        loss: Ratio::from_percent(30),
        duplicate: Ratio::from_percent(50),
        ..LinkQuality::default()
    };
    let fault = Fault::SetQuality { from: FIRST, to: SERVER, quality };
    let answers = BTreeSet::from_iter(talk("ask_udp", &fault, 2_000, &Fault::Heal));
    assert_eq!(Vec::from_iter(answers), ["0", "1", "2"]);
}

#[test]
fn a_machine_has_two_interfaces_and_reaches_no_address_outside_the_simulation() {
    needs!(native_engine);
    let log = run(PROGRAM.setup(&["look_around"]), 1);
    let expected = [
        "lo 127.0.0.1/255.0.0.0",
        "eth0 10.0.0.1/255.255.0.0",
        "config.ifc_len / sizeof *requests = 2",
        "requests[1].ifr_mtu = 1500",
        "if_nametoindex(\"eth0\") = 2",
        "inet_ntoa(own.sin_addr) = \"10.0.0.1\"",
        "UDP: No route to host",
        "TCP: No route to host",
        "bind: Cannot assign requested address",
    ];
    assert_eq!(log.output(), expected);
    assert!(log.unsupported.is_empty(), "{:?}", log.unsupported);
}

#[test]
fn a_multicast_is_unsupported() {
    needs!(native_engine);
    let log = run(PROGRAM.setup(&["multicast"]), 1);
    assert_eq!(log.output(), ["write: Network is unreachable"]);
    assert_eq!(Vec::from_iter(log.unsupported), ["sending a broadcast or a multicast"]);
}

#[test]
fn input_wakes_a_program_and_its_output_comes_in_lines_of_at_most_four_mebibytes() {
    needs!(native_engine);
    const MEBIBYTE: usize = 1 << 20;
    let mut sim = start(vec![Setup { has_input: true, ..PROGRAM.setup(&["copy"]) }], 1);
    for input in ["ab", "c\n\n", &"x".repeat(MEBIBYTE), "\n", &"y".repeat(5 * MEBIBYTE), "\nlast!"] {
        wait(&mut sim, 10);
        sim.request(FIRST, Request::Input(input.into()));
    }

    let lengths: Vec<usize> = finish(&mut sim).output().iter().map(String::len).collect();
    assert_eq!(lengths, [3, 0, MEBIBYTE, 4 * MEBIBYTE, MEBIBYTE, 5]);
}

#[test]
fn a_read_that_waits_keeps_its_pipe_when_the_descriptor_gets_another() {
    needs!(native_engine);
    assert_eq!(run(PROGRAM.setup(&["reuse"]), 1).output(), ["join(reader) = 3"]);
}

#[test]
fn a_write_that_waits_for_its_sync_is_not_repeated_when_the_descriptor_gets_another_file() {
    needs!(native_engine);
    assert_eq!(run(PROGRAM.setup(&["reuse_file"]), 1).output(), ["join(writer) = 4", "unread(ends[0]) = 0"]);
}

#[test]
fn a_timer_that_is_set_again_or_closed_does_not_wake_the_machine_at_its_old_time() {
    needs!(native_engine);
    let mut sim = start(vec![PROGRAM.setup(&["postpone"])], 1);
    wait(&mut sim, 500);
    let before = sim.stats().events;
    wait(&mut sim, 49_000);
    assert_eq!(sim.stats().events, before);
    assert!(finish(&mut sim).output().is_empty());
}

#[test]
#[ignore = "slow"]
fn random_calls_with_wrong_arguments_break_nothing_and_repeat() {
    needs!(native_engine);
    let logs = [0, 0, 1, 2, 3].map(|seed| run(PROGRAM.setup(&["garbage"]), seed));
    for log in &logs {
        assert!(log.output().is_empty());
    }
    assert_eq!(logs[0].digest, logs[1].digest);
}
