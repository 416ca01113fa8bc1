//! Each way in which a program can die.

use super::{Node, line, lines, load};
use crate::engine::death::{BAD_ADDRESS, ENDLESS_LOOP};
use sim_core::DeathKind;
use sim_core::program::Output;

/// Checks the message and the stack of each command's death, on a new machine and on a used one.
fn check(deaths: &[(&str, &str, &[&str])]) {
    let module = load();
    for (command, message, names) in deaths {
        let death = Node::rested(&module).finish(command).expect_err(command);
        let stack: Vec<String> = names.iter().map(|name| line(name)).collect();
        assert_eq!(death.message, *message, "{command}");
        assert_eq!(lines(&death.stack), stack, "{command}");
        assert_eq!(Node::rested(&module).finish(command), Err(death));
    }
}

#[test]
fn panics_and_exits_have_their_message_and_their_stack() {
    check(&[
        ("index", "panic: runtime error: index out of range [-1]", &["indexes", "calls last"]),
        ("nil", "panic: runtime error: invalid memory address or nil pointer dereference", &["dereferences"]),
        ("error", "panic: two; lines", &["panics"]),
        ("pointer", "panic: (*int) 0x…", &["panics with pointer"]),
        ("unlock", "fatal error: sync: unlock of unlocked mutex", &["unlocks twice"]),
        ("exit", "exit with status 3", &["exits"]),
        ("fatal", "exit with status 1: term 3 is gone", &["is fatal"]),
        ("block", "the simulator's own goroutine is blocked", &["blocks", "is idle"]),
    ]);
}

#[test]
fn each_death_has_its_kind() {
    let module = load();
    for (command, kind) in [
        ("error", DeathKind::Panic),
        ("index", DeathKind::RuntimeError),
        ("unlock", DeathKind::Fatal),
        ("exit", DeathKind::Exit),
        ("spin", DeathKind::Hang),
        ("huge", DeathKind::OutOfMemory),
    ] {
        assert_eq!(Node::rested(&module).finish(command).expect_err(command).kind, kind, "{command}");
    }
}

#[test]
fn a_death_keeps_earlier_outputs_and_prints_no_dump() {
    let module = load();
    for (command, outputs) in
        [("index", vec![Output::Frame(b"before".into())]), ("descend", vec![]), ("huge", vec![])]
    {
        let mut node = Node::of(&module);
        node.step(command).unwrap_err();
        assert_eq!(node.outputs, outputs);
    }
}

#[test]
fn bad_addresses_are_deaths() {
    check(&[
        ("emit", BAD_ADDRESS, &["emits"]),
        ("write", BAD_ADDRESS, &["writes outside"]),
        ("wild", BAD_ADDRESS, &["is wild"]),
    ]);
}

#[test]
fn an_endless_loop_is_named_by_its_first_line() {
    check(&[
        ("spin", ENDLESS_LOOP, &["spins"]),
        ("poll", ENDLESS_LOOP, &["polls"]),
        ("yield", ENDLESS_LOOP, &["yields"]),
        ("search", ENDLESS_LOOP, &["searches"]),
        ("chatter", ENDLESS_LOOP, &["chatters"]),
    ]);
    let module = load();
    // Other work in the same step does not move it.
    assert_eq!(lines(&Node::of(&module).finish("map print poll").unwrap_err().stack), [line("polls")]);
}

#[test]
fn a_request_for_all_memory_of_the_simulated_machine_is_a_death() {
    check(&[("huge", "out of memory: the program needs more than 256 MiB", &["allocates"])]);
}

#[test]
fn what_may_be_a_runaway_is_an_error_of_the_tool_with_its_line() {
    let module = load();
    for (command, suspicion, name) in [
        ("long", "in an endless loop", "sums"),
        ("shout", "in an endless loop", "shouts"),
        ("descend", "in an endless recursion", "descends"),
        ("frameless", "in an endless recursion", "frameless"),
        ("hoard", "allocating without end", "hoards"),
    ] {
        let death = Node::rested(&module).finish(command).expect_err(command);
        assert_eq!(death.kind, DeathKind::Unsupported, "{command}");
        assert_eq!(death.stack[0].to_string(), line(name));
        assert!(death.message.contains(&format!("may be {suspicion}")), "{death:?}");
        assert_eq!(Node::rested(&module).finish(command), Err(death));
    }

    let death = Node::of(&module).step("fibonacci").unwrap_err();
    assert_eq!(death.kind, DeathKind::Unsupported);
    assert_eq!(death.stack[0].function, "fibonacci");
}

#[test]
fn the_error_of_a_stub_for_cgo_is_an_error_of_the_tool_that_names_the_package() {
    let module = load();
    for command in ["stub-panic", "stub-fatal", "stub-exit"] {
        let death = Node::of(&module).step(command).expect_err(command);
        assert_eq!(death.kind, DeathKind::Unsupported, "{command}");
        assert!(death.message.starts_with("example.com/sqlite needs cgo"), "{death:?}");
        assert!(death.message.ends_with("This is a stub") && !death.stack.is_empty(), "{death:?}");
    }
    assert_eq!(Node::of(&module).step("stub-ignored").unwrap_err().kind, DeathKind::Panic);
}

#[test]
fn a_limit_of_the_simulator_is_not_the_fault_of_the_program() {
    let module = load();
    for (mut node, command, limit) in [
        (Node::of(&module), "huge", "256 MiB"),
        (Node::rested(&module), "large", "256 MiB"),
        (Node::rested(&module), "grow", "256 MiB"),
        (Node::rested(&module), "wide", "4 MiB"),
    ] {
        let death = node.finish(command).expect_err(command);
        assert_eq!(death.kind, DeathKind::Unsupported, "{command}");
        assert!(death.message.contains(limit) && !death.stack.is_empty(), "{death:?}");
    }
}

#[test]
fn a_program_can_die_in_an_initialiser() {
    let module = load();
    for (variant, message, name) in [
        (6, "panic: no start", "init panics"),
        (7, "the init functions wait for longer than the simulator's 10 s", "init sleeps"),
        (8, "an init function waits for ever", "init blocks"),
    ] {
        let death = module.start(variant).err().unwrap();
        assert_eq!(death.message, message);
        assert_eq!(lines(&death.stack), [line(name)]);
        assert_eq!(death.kind == DeathKind::Unsupported, variant == 7);
    }
}
