//! Time, randomness, output, copies, and what a program cannot reach.

use super::{Node, SECOND, load};
use crate::engine::console::{LINE_MAX, LINES_MAX};
use sim_core::program::Output;
use std::collections::BTreeSet;

#[test]
fn the_clock_and_the_timers_follow_the_input() {
    let mut node = Node::of(&load());
    assert_eq!(node.ask("clock signal"), ["2024-01-01T00:00:00.000000004Z true"]);
    assert_eq!(node.timer, None);

    node.now = 5 * SECOND + 7;
    assert_eq!(node.ask("clock sleep cancel"), ["2024-01-01T00:00:05.000000015Z true"]);
    assert_eq!(node.timer, Some(6 * SECOND + 7));

    node.now += SECOND - 1;
    assert!(node.ask("").is_empty());
    assert_eq!(node.wait(1), ["awake"]);
    assert_eq!(node.timer, Some(65 * SECOND + 7));
    assert_eq!(node.ask("idle order").last().unwrap(), "idle");

    node.now = u64::MAX;
    assert_eq!(node.ask("sleep"), ["idle"]);
    assert_eq!(node.timer, None);
}

#[test]
fn a_variant_decides_what_the_initialisers_see() {
    let seen = || {
        let module = load();
        [0, 1, 2, 0].map(|variant| Node::new(module.start(variant).unwrap()).ask("variant").remove(0))
    };
    let first = seen();
    assert_eq!(first.iter().flat_map(|text| text.split(' ')).collect::<BTreeSet<_>>().len(), 6);
    assert_eq!(first[0], first[3]);
    assert_eq!(first, seen());

    let mut sleeper = Node::new(load().start(5).unwrap()).copy();
    sleeper.ask("");
    assert_eq!(sleeper.outputs, [Output::Line("slept for 3.000000001s".into())]);
}

#[test]
fn the_randomness_of_a_step_comes_from_its_input_alone() {
    let module = load();
    let mut used = Node::of(&module);
    used.finish("heavy rand seeded rand2 crypto map select order").unwrap();
    for command in ["rand", "seeded", "rand2", "crypto", "map", "select", "order"] {
        let mut answers = BTreeSet::new();
        for random in 0..24 {
            let mut fresh = Node { random, ..Node::of(&module) };
            used.random = random;
            let answer = fresh.ask(command);
            assert_eq!(answer, used.ask(command), "{command}");
            answers.insert(answer);
        }
        // Most steps keep the order of goroutines.
        assert!(
            if command == "order" { (3..12).contains(&answers.len()) } else { answers.len() == 24 },
            "{answers:?}"
        );
    }
}

#[test]
fn only_a_constant_seed_of_an_initialiser_gives_all_runs_the_same_numbers() {
    let module = load();
    let draw = |variant, random| Node { random, ..Node::new(module.start(variant).unwrap()) }.ask("rand");
    assert_eq!([10, 11, 12].map(|variant| draw(variant, 1) == draw(variant, 2)), [true, false, false]);
}

#[test]
fn a_run_repeats_on_any_machine_and_thread_and_collects_late() {
    let module = load();
    let run = || {
        let mut node = Node::of(&module);
        [node.ask("churn scribble"), node.wait(200)].concat()
    };
    let first = run();
    assert_eq!(first[0], "constant");
    assert!(first[40].ends_with(" 0") && !first[200].ends_with(" 0"), "{first:?}");
    Node::of(&module).step("forest heavy").unwrap();
    Node::of(&module).step("scribble descend").unwrap_err();
    assert_eq!(run(), first);
    std::thread::scope(|scope| {
        for thread in [scope.spawn(run), scope.spawn(run)] {
            assert_eq!(thread.join().unwrap(), first);
        }
    });
}

#[test]
fn a_copy_continues_like_its_original() {
    let module = load();
    let mut node = Node::of(&module);
    node.ask("churn");
    for commands in ["", "scribble", "forest"] {
        node.ask(commands);
        let mut copy = node.copy();
        let mut second = copy.copy();
        assert_eq!(copy.instance.threads(), node.instance.threads());
        let next = |node: &mut Node| [node.wait(100), node.ask("count scribble")].concat();
        let expected = next(&mut node);
        assert_eq!(next(&mut copy), expected);
        drop(copy);
        assert_eq!(next(&mut second), expected);
    }
}

#[test]
fn collections_do_not_change_the_order_of_goroutines() {
    let module = load();
    let mut tidy = Node::of(&module);
    let mut untidy = Node::of(&module);
    untidy.ask("more");
    for random in 0..8 {
        tidy.random = random;
        untidy.random = random;
        assert_eq!(tidy.ask("litter"), untidy.ask("litter"));
    }
}

#[test]
fn garbage_does_not_fill_the_memory() {
    let mut node = Node::of(&load());
    node.ask("churn");
    // This allocates twice the limit.
    assert_eq!(node.wait(5_000).len(), 5_000);
}

#[test]
fn heavy_steps_and_recovered_panics_are_no_deaths() {
    let mut node = Node::of(&load());
    assert_eq!(
        node.ask("recover"),
        ["runtime error: invalid memory address or nil pointer dereference", "twice", "-1"]
    );
    node.ask("forest");
    assert_eq!(node.finish("heavy").unwrap(), ["299999 33554432 1250025000 1250025000"]);
    assert_eq!(node.ask("count"), ["1048575"]);
}

#[test]
fn printed_text_becomes_a_limited_number_of_lines() {
    let line = |text: &str| Output::Line(text.into());
    let mut node = Node::of(&load());
    node.ask("print");
    let frame = Output::Frame(b"frame".into());
    assert_eq!(
        node.outputs,
        [line("error"), line("one line"), frame, line("builtin 1"), line("\u{fffd}unfinished")]
    );
    node.ask("flood");
    assert_eq!(node.outputs[..2], [line(&("é".repeat(LINE_MAX / 2) + "…")), Output::LogCut]);
    assert_eq!(
        node.outputs[LINES_MAX..],
        [line("198"), Output::LogCut, line("(only the first 200 of 1001 lines are shown)")]
    );
}

#[test]
fn a_program_has_no_files_no_environment_and_no_input() {
    assert_eq!(Node::of(&load()).ask("escape"), ["true true true true", "[] [node] []"]);
}

#[test]
fn each_start_has_another_process_id() {
    let module = load();
    let id = |random| Node { random, ..Node::of(&module) }.ask("start").remove(0);
    assert_eq!(id(1), id(1));
    assert_ne!(id(1), id(2));
}

#[test]
fn initialisers_see_their_own_node_and_a_process_id_that_lasts_until_a_restart() {
    let module = load();
    let start = |node, variant| Node::new(module.start_on(node, variant).unwrap()).ask("start");
    let said = start(2, 13);
    assert_eq!(said[1], "node2 node2\n");
    assert_eq!(said[..2], said[2..]);

    assert_ne!(start(1, 13)[0], said[0]);
    assert_ne!(start(2, 14)[0], said[0]);
    assert_eq!(start(2, 13), said);
}
