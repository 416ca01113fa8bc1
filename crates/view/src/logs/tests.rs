//! The moments, cells and bounds of the picture of logs.

use super::panels::{Cell, Panel};
use super::{PANELS_MAX, moments, panels};
use crate::tests::trace::Trace;
use crate::{About, Past, Records};
use seaworthy_record::record::{Hash64, Note, Role};

fn about(captions: &[&str]) -> About {
    About { captions: captions.iter().map(ToString::to_string).collect(), ..About::default() }
}

fn started(nodes: u16) -> Trace {
    let mut trace = Trace::new(nodes);
    trace.boot_all();
    trace
}

fn append(trace: &mut Trace, node: u16, first: u64, terms: &[u64]) {
    for (index, term) in (first..).zip(terms) {
        trace.note(node, Note::Append { index, term: *term, command: Hash64(index) });
    }
}

fn panels_of<'a>(trace: &Trace, about: &'a About) -> Vec<Panel<'a>> {
    let run = Records::whole(trace.nodes, &trace.lines);
    let moments = moments::select(run.lines, run.nodes, about);
    panels::replay(run, about, &panels::nodes_to_draw(run, &moments), 0, moments)
}

fn captions(trace: &Trace, about: &About) -> Vec<String> {
    panels_of(trace, about).into_iter().map(|panel| panel.moment.caption).collect()
}

const fn entry(term: u64, is_committed: bool, overwrote: Option<u64>) -> Cell {
    Cell::Entry { term, is_committed, overwrote }
}

#[test]
fn a_chapter_ends_at_the_next_note_the_liveness_check_or_the_end_of_the_window() {
    let mut trace = Trace::new(1);
    trace.mark("Round 1").mark("step").mark("Round 2").mark("Round x").mark("end: heal").mark("live");
    let about = about(&["Round {round}"]);
    assert_eq!(panels_of(&trace, &about).iter().map(|panel| panel.stamp.number).collect::<Vec<_>>(), [2, 4]);
    let within = |window| captions(&trace, &About { window: Some(window), ..about.clone() });
    assert_eq!(within(2..=3), ["Round 1", "In progress: Round 2"]);
    assert_eq!(within(3..=9), ["Round 2"]);
    assert_eq!(within(5..=9), ["After record 6."]);
    assert!(within(7..=9).is_empty());
}

#[test]
fn a_run_without_notes_has_a_panel_for_each_leader_and_the_end() {
    let mut trace = started(2);
    trace.role(1, Role::Leader, 4).role(7, Role::Leader, 5).mark("step");
    assert_eq!(captions(&trace, &about(&[])), ["Node 1 becomes leader of term 4.", "The trace ends."]);
}

#[test]
fn panels_get_letters_unless_the_captions_have_their_own() {
    let mut trace = started(1);
    trace.mark("first").mark("(a) second");
    let letters = |captions| Records::whole(1, &trace.lines).logs(&about(captions)).matches("(a)").count();
    assert_eq!([letters(&["first"]), letters(&["first", "(a) second"])], [1, 1]);
}

#[test]
fn overwritten_and_removed_entries_are_marked_in_one_panel() {
    let mut trace = started(1);
    append(trace.mark("a"), 0, 1, &[1, 2, 2]);
    append(trace.note(0, Note::Truncate { from: 1 }), 0, 1, &[1, 3]);
    trace.mark("a");
    let about = about(&["a"]);
    let panels = panels_of(&trace, &about);
    assert_eq!(
        panels[0].rows[0].1,
        [entry(1, false, None), entry(3, false, Some(2)), Cell::Removed { term: 2 }]
    );
    assert_eq!(panels[1].rows[0].1, [entry(1, false, None), entry(3, false, None)]);
}

#[test]
fn an_entry_stays_committed_after_a_crash_and_a_crashed_node_shows_its_disk() {
    let mut trace = started(2);
    append(&mut trace, 0, 1, &[1, 3, 3]);
    append(&mut trace, 1, 1, &[1, 2]);
    trace.write(0, None, Some((1, 2))).durable(0).note(0, Note::Commit { index: 2 }).crash(0, 0);
    let rows = panels_of(&trace, &about(&[])).remove(0).rows;
    assert_eq!(rows[0].1, [entry(1, true, None), entry(3, true, None)]);
    assert_eq!(rows[1].1, [entry(1, true, None), entry(2, false, None)]);
}

#[test]
fn long_logs_show_their_ends_and_their_snapshots() {
    let mut trace = started(2);
    append(&mut trace, 0, 1, &[1; 900]);
    append(&mut trace, 1, 1, &[1; 40]);
    trace.note(0, Note::Compacted { base: 500 });
    let Panel { columns, rows, .. } = panels_of(&trace, &about(&[])).remove(0);
    assert_eq!(columns.len(), 12);
    let cell =
        |node: usize, index| rows[node].1[columns.iter().position(|column| *column == Some(index)).unwrap()];
    let plain = entry(1, false, None);
    assert_eq!([cell(0, 500), cell(0, 501), cell(0, 900)], [Cell::Compacted, plain, plain]);
    assert_eq!([rows[1].1[0], cell(1, 40), cell(1, 41)], [Cell::Gap, plain, Cell::Empty]);
}

#[test]
fn a_large_run_shows_its_last_leaders_and_says_what_is_left_out() {
    let mut trace = started(40);
    for term in 1..100 {
        append(trace.role(39, Role::Leader, u64::MAX - 100 + term), 39, term, &[u64::MAX]);
    }
    let drawn = Records::whole(40, &trace.lines).logs(&about(&[]));
    assert_eq!(drawn.matches("class=\"panel\"").count(), PANELS_MAX);
    for part in ["Earlier moments are left out", "15 of 40 nodes", ">node 39<", ">…615<"] {
        assert!(drawn.contains(part), "{part} is not in {drawn}");
    }
    assert!(Records::whole(0, &[]).logs(&about(&[])).contains("no records"));
}

#[test]
fn dropped_records_do_not_change_a_window() {
    let mut trace = started(1);
    append(&mut trace, 0, 1, &[1, 1]);
    append(trace.note(0, Note::Commit { index: 1 }), 0, 2, &[2]);
    let (dropped, kept) = trace.lines.split_at(trace.lines.len() - 1);
    let mut past = Past::new(1, &[]);
    for (stamp, record) in dropped {
        past.take(*stamp, record);
    }
    let about = About { window: Some(kept[0].0.number..=u64::MAX), ..About::default() };
    assert_eq!(Records::since(&past, kept).logs(&about), Records::whole(1, &trace.lines).logs(&about));
}

#[test]
fn hostile_texts_are_inert_and_short_and_drawn_the_same_twice() {
    let text = "</text><script>\"&\u{1b}[2J\u{202e}\0\u{ffff}日本".repeat(500);
    let mut trace = started(1);
    trace.mark(&text);
    let about = About { name: text.clone(), shows: text.clone(), ..about(&[&text]) };
    let drawn = Records::whole(1, &trace.lines).logs(&about);
    assert_eq!(drawn, Records::whole(1, &trace.lines).logs(&about));
    assert!(
        !drawn.contains("<script") && !drawn.contains(['\u{1b}', '\u{202e}', '\0', '\u{ffff}']),
        "{drawn}"
    );
    assert!(drawn.contains("…</text>") && drawn.len() < 15_000, "{drawn}");
}
