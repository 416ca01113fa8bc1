//! Process ids, the boot id and the monotonic clock survive a kill, but not a power loss.

use crate::machine::Machine;
use crate::programs::{FIRST, command, start};
use sim_core::{Fault, ProcessId, Simulation, Span};
use test_host::needs;

const SCRIPT: &str = "read id < /proc/sys/kernel/random/boot_id; read time idle < /proc/uptime
    sleep 999 & echo $id; echo $$; echo $!; echo ${time%.*}; wait";

const KILL: Fault = Fault::Kill { process: FIRST };
const CRASH: Fault = Fault::Crash { process: FIRST };

#[derive(Debug, PartialEq)]
struct Seen {
    boot_id: String,
    process: u64,
    child: u64,
    uptime: u64,
}

fn two_machines() -> Simulation<Machine> {
    start(vec![command(&["/bin/sh", "-c", SCRIPT]); 2], 1)
}

/// Lets ten seconds pass, and returns what the program of a machine has seen at its start.
fn observe(sim: &mut Simulation<Machine>, machine: ProcessId) -> Seen {
    sim.run_until(sim.now().after(Span::from_secs(10)));
    let lines = &sim.process(machine).expect("the machine is up").log().lines;
    let number = |index: usize| lines[index].parse().expect("the line is a number");
    Seen { boot_id: lines[0].clone(), process: number(1), child: number(2), uptime: number(3) }
}

fn restart_after(sim: &mut Simulation<Machine>, faults: &[Fault]) -> Seen {
    for fault in faults.iter().chain([&Fault::Restart { process: FIRST }]) {
        sim.inject(fault).expect("the fault is valid");
    }
    observe(sim, FIRST)
}

fn assert_unrelated(one: &Seen, other: &Seen) {
    assert_ne!(one.boot_id, other.boot_id);
    assert!(one.process.abs_diff(other.process) > 10, "{one:?} {other:?}");
    assert!(one.uptime.abs_diff(other.uptime) > 60, "{one:?} {other:?}");
}

#[test]
fn each_machine_has_its_own_boot() {
    needs!(native_engine);
    let mut sim = two_machines();
    assert_unrelated(&observe(&mut sim, FIRST), &observe(&mut sim, ProcessId(1)));
}

#[test]
fn after_a_kill_the_ids_and_the_clock_go_on() {
    needs!(native_engine);
    let mut sim = two_machines();
    let mut before = observe(&mut sim, FIRST);
    for _ in 0..2 {
        let after = restart_after(&mut sim, &[KILL]);
        assert_eq!(after.boot_id, before.boot_id);
        assert_eq!(after.process, before.child + 1);
        assert!((9..=11).contains(&(after.uptime - before.uptime)), "{before:?} {after:?}");
        before = restart_after(&mut sim, &[CRASH]);
    }
}

#[test]
fn a_power_loss_begins_a_new_boot_which_is_the_same_in_a_copy() {
    needs!(native_engine);
    for faults in [&[CRASH][..], &[KILL, CRASH]] {
        let mut sim = two_machines();
        let before = observe(&mut sim, FIRST);
        let mut copy = sim.clone();
        let after = restart_after(&mut sim, faults);
        assert_unrelated(&before, &after);
        assert!(after.uptime <= 120, "{after:?}");
        assert_eq!(restart_after(&mut copy, faults), after);
    }
}
