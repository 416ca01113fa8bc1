//! Where two runs diverge, and how that is shown.

use super::{Difference, Past, Row, Side, diff, html, text};
use crate::tests::trace::Trace;
use seaworthy_record::record::{Directive, NodeRules, Record};
use sim_core::Stamp;

fn compared(one: &[(Stamp, Record)], other: &[(Stamp, Record)], shown: usize) -> Difference {
    let about = |verdict: &str| vec![("seed", "0x1".to_string()), ("verdict", verdict.to_string())];
    let pass = about("PASS");
    let fail = about("FAIL");
    let side = |name, lines, about| Side::whole(name, 3, about, lines);
    diff(&side("a.ndjson", one, &pass), &side("b.ndjson", other, &fail), shown)
}

fn marks(difference: &Difference) -> String {
    let mark = |row: &Row| match row {
        Row::Same(_) => '=',
        Row::Moved(..) => '~',
        Row::Changed(..) => '|',
        Row::Left(_) => '<',
        Row::Right(_) => '>',
    };
    difference.rows.iter().map(mark).collect()
}

#[test]
fn the_same_run_does_not_part_from_itself() {
    let trace = Trace::elected();
    let difference = compared(&trace.lines, &trace.lines, 40);
    assert!(difference.is_none() && difference.rows.is_empty());
    assert!(difference.sentence().starts_with("Every record is the same: "));
    assert_eq!(difference.about, [("verdict", "PASS".to_string(), "FAIL".to_string())]);
}

#[test]
fn runs_do_not_diverge_at_their_rules() {
    let with_rules = |nodes| {
        let mut lines = Trace::elected().lines;
        lines[0].1 = Record::Declared { note: Directive::Rules(vec![NodeRules::default(); nodes]).into() };
        lines
    };
    assert!(compared(&with_rules(3), &with_rules(2), 40).is_none());
    assert_eq!(compared(&with_rules(3), &Trace::elected().lines, 40).common, 0);
}

#[test]
fn what_happens_in_both_stands_beside_each_other() {
    let mut one = Trace::elected();
    let mut other = Trace::elected();
    let common = one.lines.len();
    one.at(400_000).mark("only here").mark("both").mark("late").crash(0, 0);
    other.at(400_000).mark("both").at(500_000).mark("late").mark("only there").crash(0, 0).mark("more");

    let difference = compared(&one.lines, &other.lines, 40);
    assert_eq!(difference.common, common);
    assert_eq!(difference.lengths, [common + 4, common + 5]);
    // Five that are the same come first. "both" has another number.
    assert_eq!(marks(&difference), "=====<~~>~>");

    let shown = text(&difference, 160, false);
    assert!(
        shown.starts_with(&format!(
            "They diverge at record {}, at 400.000ms, after {common} common records",
            common + 1
        )),
        "{shown}"
    );
    assert!(shown.lines().all(|line| line.chars().count() <= 160), "{shown}");
    assert!(
        shown.contains("verdict: PASS | FAIL")
            && shown.lines().any(|line| line.contains("only here") && line.ends_with('<'))
    );

    let page = html(&difference);
    assert!(page.contains("default-src 'none'") && !page.contains("<script") && !page.contains("{{"));
    assert_eq!(page.matches("<tr class=\"only\">").count(), 3);
    assert_eq!(shown, text(&difference, 160, false));
    assert_eq!(page, html(&difference));

    let narrow = text(&difference, 80, false);
    let rows: Vec<&str> = narrow.lines().skip_while(|line| !line.contains("only here")).take(4).collect();
    let expected = [
        "< 36 400.000ms  only here",
        "  36 400.000ms  both",
        "~ 37 500.000ms  late (was at 400.000ms)",
        "> 38 500.000ms  only there",
    ];
    assert_eq!(rows, expected);
}

#[test]
fn what_is_of_one_kind_and_another_stands_beside_it() {
    let mut one = Trace::elected();
    let mut other = Trace::elected();
    one.election_timer(0, 150).mark("both");
    other.election_timer(0, 170).crash(1, 0).mark("both");
    let difference = compared(&one.lines, &other.lines, 40);
    assert_eq!(marks(&difference), "=====|>~");
    let shown = text(&difference, 160, true);
    assert!(
        shown.lines().any(|line| line.contains("302.1") && line.contains(" | ") && line.contains("322.1")),
        "{shown}"
    );
}

#[test]
fn one_that_ends_early_parts_there_and_long_ones_are_cut() {
    let mut long = Trace::elected();
    let short = long.lines.clone();
    for step in 0..100 {
        long.mark(&format!("step {step}"));
    }
    let difference = compared(&short, &long.lines, 30);
    assert_eq!(difference.common, short.len());
    assert_eq!(difference.rest, [0, 70]);
    assert_eq!(marks(&difference), format!("====={}", ">".repeat(30)));
    assert!(
        text(&difference, 80, true).ends_with("0 and 70 more records follow (--records N shows more).\n")
    );
    let none = compared(&[], &short, 30);
    assert_eq!(none.common, 0);
    assert_eq!(marks(&none).len(), 30);
}

#[test]
fn no_text_of_a_run_gets_out_of_its_place() {
    let mut one = Trace::elected();
    let other = Trace::elected();
    one.mark("</td><script>alert(1)</script>\u{1b}[31m\n&\"");
    let difference = compared(&one.lines, &other.lines, 40);
    let page = html(&difference);
    assert!(page.contains("&lt;script&gt;alert(1)") && !page.contains("<script"));
    let shown = text(&difference, 80, true);
    assert!(!shown.contains('\u{1b}') && shown.is_ascii(), "{shown}");
}

#[test]
fn dropped_records_do_not_count_among_those_that_follow() {
    let mut one = Trace::elected();
    let mut other = Trace::elected();
    one.mark("here").mark("second").mark("third");
    other.mark("there").mark("second");

    let mut past = Past::new(3, &[]);
    for (stamp, record) in &one.lines[..2] {
        past.take(*stamp, record);
    }
    let [left, right] = [&one.lines, &other.lines].map(|lines| Side {
        past: Some(&past),
        length: Some(lines.len()),
        ..Side::whole("run", 3, &[], &lines[2..])
    });
    assert_eq!(diff(&left, &right, 1).rest, [2, 1]);
}
