//! Stall points and threads.

use super::{Node, line, lines, load};
use sim_core::program::{Output, PlannedStall, Site};

/// Returns a stall at the `nth` point, whatever its site. The engine does not look at its length.
fn anywhere(nth: u32) -> PlannedStall {
    PlannedStall {
        file_site: None,
        call: None,
        is_after: None,
        frames: Vec::new(),
        nth,
        span: Default::default(),
        kills: false,
    }
}

/// Stalls a command at each of its points, and returns their sites.
fn sites(node: &mut Node, command: &str) -> Vec<Site> {
    let mut sites = Vec::new();
    let mut command = command.to_string();
    loop {
        node.stalls = Default::default();
        node.stalls.plan(anywhere(1));
        node.ask(&command);
        let [Output::Stalled { id, stall }] = &node.outputs[..] else { return sites };
        sites.push(stall.site.clone());
        command = id.to_string();
    }
}

#[test]
fn locks_and_calls_are_points_of_the_own_frames() {
    let mut node = Node::of(&load());
    let first = sites(&mut node, "points");
    assert_eq!(node.outputs, [Output::Frame(b"done".into())]);

    let site = |call: &str, is_after, names: &[&str]| {
        (call.to_string(), is_after, names.iter().map(|name| line(name)).collect())
    };
    let describe = |site: &Site| (site.call.clone(), site.is_after, lines(&site.frames));
    let expected = [
        site("Lock", false, &["locks"]),
        site("Unlock", true, &["unlocks"]),
        site("Lock", false, &["write locks", "writes"]),
        site("Unlock", true, &["write returns", "writes"]),
        site("RLock", false, &["read locks", "reads"]),
        site("RUnlock", true, &["read unlocks", "reads"]),
        site("Print", false, &["logs"]),
        site("Point", false, &["point"]),
        site("PointAfter", true, &["point after"]),
    ];
    assert_eq!(first.iter().map(describe).collect::<Vec<_>>(), expected);
    assert_eq!(first[2].frames[0].function, "(*store).write");
    assert_eq!(sites(&mut node, "points").iter().map(describe).collect::<Vec<_>>(), expected);

    let nested = [
        site("Point", false, &["innermost", "nests", "nested"]),
        site("Point", false, &["innermost", "nests", "nests", "nests"]),
    ];
    for _ in 0..2 {
        assert_eq!(sites(&mut node, "nested").iter().map(describe).collect::<Vec<_>>(), nested);
    }
}

#[test]
fn the_adapter_is_hidden_where_other_own_code_calls_it() {
    let mut node = Node::of(&load());
    for (command, call, name) in [("save", "Save", "saves"), ("flush", "Point", "flushes")] {
        node.stalls.plan(anywhere(1));
        node.ask(command);
        let [Output::Stalled { stall, .. }] = &node.outputs[..] else { panic!("{:?}", node.outputs) };
        assert_eq!(stall.site.call, call);
        assert_eq!(lines(&stall.site.frames), [line(name)]);

        let thread = node.instance.threads().pop().unwrap();
        assert_eq!(thread.waits_in, call);
        assert_eq!(thread.frames, stall.site.frames);
    }
}

#[test]
fn there_is_no_point_without_an_own_frame_or_in_the_engines_goroutine() {
    let mut node = Node::of(&load());
    node.ask("idle");
    assert_eq!(sites(&mut node, "foreign"), []);
    assert_eq!(node.outputs, [Output::Frame(b"idle".into())]);
}

#[test]
fn a_stalled_goroutine_waits_for_its_own_id_also_in_a_copy() {
    let mut node = Node::of(&load());
    for expected in [1, 2] {
        node.stalls.plan(anywhere(1));
        node.ask("points");
        assert!(matches!(node.outputs[..], [Output::Stalled { id, .. }] if id == expected));
    }
    let mut copy = node.copy();
    assert!(copy.ask("7").is_empty());
    assert_eq!(copy.ask("1"), ["done"]);
    assert!(copy.ask("1").is_empty());
    assert_eq!(copy.instance.threads().len(), 1);

    copy.stalls.plan(anywhere(1));
    copy.ask("2");
    assert!(matches!(copy.outputs[..], [Output::Stalled { id: 3, .. }]));
}

#[test]
fn visiting_points_changes_nothing() {
    let module = load();
    let run = |is_watched| {
        let mut node = Node::of(&module);
        if is_watched {
            node.stalls.plan(anywhere(u32::MAX));
        }
        (node.ask("churn points nested select map rand"), node.wait(100), node.step("poll"))
    };
    assert_eq!(run(true), run(false));
}

#[test]
fn threads_say_what_they_wait_in_oldest_first() {
    let mut node = Node::of(&load());
    assert_eq!(node.instance.threads(), []);
    node.ask("hold nested nested");
    for command in ["lock", "receive", "send", "choose", "nap"] {
        node.ask(command);
    }
    node.stalls.plan(anywhere(1));
    node.ask("nested");
    let seen: Vec<_> =
        node.instance.threads().into_iter().map(|thread| (thread.waits_in, lines(&thread.frames))).collect();
    let thread =
        |call: &str, names: &[&str]| (call.to_string(), names.iter().map(|name| line(name)).collect());
    let expected = [
        thread("Lock", &["waits for lock"]),
        thread("receive", &["waits to receive"]),
        thread("send", &["waits to send"]),
        thread("select", &["selects"]),
        thread("Sleep", &["naps"]),
        thread("Point", &["innermost", "nests", "nested"]),
    ];
    assert_eq!(seen, expected);
}
