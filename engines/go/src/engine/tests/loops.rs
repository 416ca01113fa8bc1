//! The time that passes in loops.

use super::{MILLISECOND, Node, SECOND, line, lines, load};
use sim_core::DeathKind;

const POLLERS: [&str; 11] = [
    "variable", "atomic", "mutex", "relock", "gosched", "deep", "diving", "default", "syscall", "now",
    "since",
];

#[test]
fn a_goroutine_that_polls_needs_few_steps_and_sees_a_change_at_once() {
    let module = load();
    for poller in POLLERS {
        let mut node = Node::of(&module);
        node.ask(poller);
        assert!(node.timer < Some(MILLISECOND), "{poller} is taken for a computation");
        assert!(node.wait(150).is_empty() && node.now > 400 * MILLISECOND, "{poller}: {}", node.now);
        assert_eq!(node.ask("set"), ["ended"], "{poller}");
        assert_eq!(node.timer, None, "{poller}");
    }
}

#[test]
fn a_goroutine_that_has_polled_works_at_full_speed_and_then_polls_again() {
    let mut node = Node::of(&load());
    node.ask("worker");
    node.wait(150);
    assert_eq!(node.ask("backlog"), ["applied"]);
    assert!(node.timer > Some(node.now + 4 * MILLISECOND));
}

#[test]
fn timers_and_deadlines_come_while_goroutines_poll() {
    let module = load();
    let all = format!("later {}", POLLERS.join(" "));
    for (commands, count) in [("now", 1), ("since", 1), ("later counting", 1), (&all, POLLERS.len())] {
        let mut node = Node::of(&module);
        assert_eq!(node.finish(commands), Ok(vec!["ended".into(); count]), "{commands}");
        assert!(node.now.abs_diff(SECOND) <= 8 * MILLISECOND, "{commands}: {}", node.now);
    }
    assert!(module.start(9).is_ok());
}

#[test]
fn a_computation_keeps_its_values_and_takes_a_realistic_time_also_in_a_copy() {
    let module = load();
    for (commands, result) in
        [("circle collect", "60000000 15000000 1"), ("global", "100000000"), ("guarded", "done")]
    {
        let mut node = Node::of(&module);
        node.ask(commands);
        let mut copy = node.copy();
        assert_eq!(node.finish(""), Ok(vec![result.into()]));
        assert!((MILLISECOND..=200 * MILLISECOND).contains(&node.now), "{commands}: {}", node.now);
        assert_eq!(copy.finish(""), Ok(vec![result.into()]));
        assert_eq!(copy.now, node.now);
    }
}

#[test]
fn a_loop_may_poll_for_ever_in_a_program_that_goes_on_unless_it_keeps_a_lock() {
    let module = load();
    let mut node = Node::of(&module);
    assert_eq!(node.finish("cancel variable"), Ok(Vec::new()));
    let thread = node.instance.threads().remove(0);
    assert_eq!(thread.waits_in, "for");
    assert_eq!(lines(&thread.frames)[0], line("reads variable"));

    for commands in ["cancel handed", "cancel trying"] {
        assert_eq!(Node::of(&module).finish(commands), Ok(Vec::new()), "{commands}");
    }
    for (commands, kind) in [("cancel locked", DeathKind::Hang), ("cancel counting", DeathKind::Unsupported)]
    {
        let mut node = Node::of(&module);
        assert_eq!(node.finish(commands).unwrap_err().kind, kind);
        assert_eq!(node.now / SECOND, 5);
    }
}

#[test]
fn only_a_computation_beyond_the_work_limit_is_slowed() {
    let module = load();
    for (loop_name, steps, is_slowed) in
        [("counting", 5, false), ("counting", 300, true), ("variable", 300, false)]
    {
        let mut node = Node::of(&module);
        node.ask(loop_name);
        node.wait(steps);
        assert_eq!(
            [node.instance.is_slowed(), node.copy().instance.is_slowed()],
            [is_slowed; 2],
            "{loop_name}"
        );
    }
}

#[test]
fn a_jump_of_the_clock_makes_no_loop_endless() {
    let mut node = Node::of(&load());
    node.ask("locked");
    node.now = 100 * SECOND;
    node.ask("");
    assert!(node.wait(10).is_empty());
}

#[test]
fn readings_of_the_clock_do_not_move_a_timer() {
    let mut node = Node::of(&load());
    assert_eq!(node.finish("deadline"), Ok(vec!["true".into()]));
    assert_eq!(node.now, SECOND);
}
