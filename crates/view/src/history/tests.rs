//! Tests of the pictures of histories.

use super::layout::{Layout, room};
use super::*;
use seaworthy_record::history::{Action, Outcome};
use sim_core::{RandomStream, VirtualTime};
use std::collections::BTreeMap;

/// Returns a history in which `clients` clients put and get, and whose last read is stale.
fn stale(clients: u64, calls: u64, text: &str) -> History {
    let mut history = History::default();
    let mut stream = RandomStream::new(1, "pictures", clients);
    let mut open = BTreeMap::new();
    let mut held = None;
    let at = VirtualTime::from_nanos(5);
    for number in 0..calls {
        let client = stream.below(clients);
        if let Some(outcome) = open.remove(&client) {
            history.end(client, outcome, at).unwrap();
        }
        let (action, outcome) = if number > 0 && stream.coin() {
            (Action::Get, Outcome::Read(held.clone()))
        } else {
            (Action::Put(held.insert(format!("{text}{number}").as_str().into()).clone()), Outcome::Done)
        };
        history.call(client, text.into(), action, at).unwrap();
        open.insert(client, outcome);
    }
    for (client, outcome) in open {
        history.end(client, outcome, at).unwrap();
    }
    history.call(0, text.into(), Action::Get, at).unwrap();
    history.end(0, Outcome::Read(None), at).unwrap();
    history
}

fn with<T>(history: &History, faults: &[(u64, String)], then: impl Fn(&CheckedHistory<'_>) -> T) -> T {
    let checked = check(history, &Model::kv(), BUDGET_DEFAULT);
    then(&CheckedHistory {
        history,
        checked: &checked,
        faults,
        name: &|process| format!("process {process}"),
    })
}

#[test]
fn a_picture_keeps_the_order_of_events_and_has_room_for_each_text() {
    for (clients, calls) in [(1, 3), (4, 60), (12, 150), (3, 5_000)] {
        let faults: Vec<_> = (1..20).map(|number| (number * 7, format!("fault {number}"))).collect();
        with(&stale(clients, calls, "v"), &faults, |drawn| {
            let order = &orders(drawn.history, &Model::kv(), drawn.checked, 1, BUDGET_DEFAULT)[0];
            let layout = Layout::of(drawn, order);
            assert!((calls.min(80)..1_100).contains(&(layout.bars.len() as u64)), "{}", layout.bars.len());
            for (position, bar) in layout.bars.iter().enumerate() {
                assert!(bar.left + room(&bar.label) <= bar.right && bar.right <= layout.width);
                for later in &layout.bars[position + 1..] {
                    let is_after = bar.call.end.unwrap().number < later.call.call.number;
                    assert_eq!(bar.right < later.left, is_after);
                    assert!(is_after || bar.row != later.row);
                }
            }
            assert!(
                layout
                    .points
                    .iter()
                    .all(|(x, bar)| (layout.bars[*bar].left..layout.bars[*bar].right).contains(x))
            );
            assert!(layout.points.is_sorted_by_key(|(x, _)| *x));
            assert!(layout.values.windows(2).all(|pair| pair[0].0 + room(&pair[0].1) <= pair[1].0));
            assert!(layout.faults.windows(2).all(|pair| pair[0].0 + room(&pair[0].1) <= pair[1].0));
        });
    }
}

#[test]
fn the_caption_names_the_call_and_what_the_key_held() {
    let figure = with(&stale(1, 1, "v"), &[], |drawn| drawn.figures(&Model::kv(), 1, 100));
    assert!(figure.contains(
        "The get #3 of process 0 returned nothing, but in this order the key held &quot;v0&quot; while"
    ));
    assert_eq!(figure.matches("class=\"misfit\"").count(), 1);
    let undecided = with(&stale(4, 60, "v"), &[], |drawn| drawn.figures(&Model::kv(), 1, 20));
    assert!(
        undecided.contains("The get #121 of process 0 fits nowhere. The search ran out of steps")
            && undecided.contains("class=\"misfit\" data-call=\"121\""),
        "{undecided}"
    );
}

#[test]
fn keys_values_and_faults_stay_text() {
    let text = "<b>\u{1b}\"><i>";
    let figure =
        with(&stale(2, 9, text), &[(2, text.to_string())], |drawn| drawn.figures(&Model::kv(), 1, 1_000));
    assert!(
        figure.contains("&lt;i&gt;") && !figure.contains("<i>") && !figure.contains('\u{1b}'),
        "{figure}"
    );
}

#[test]
fn long_values_that_differ_in_their_middle_look_different() {
    let [one, other] =
        ["1", "2"].map(|it| layout::value(Some(&format!("{0}{it}{0}", "a".repeat(200)).as_str().into())));
    assert!(one != other && one.len() < 40, "{one}");
}

#[test]
fn a_picture_has_the_later_calls_of_its_verdict_and_the_earlier_faults() {
    let mut history = History::default();
    let at = VirtualTime::ZERO;
    history.number_next(5);
    for (action, outcome) in
        [(Action::Get, Outcome::Read(Some("2".into()))), (Action::Put("2".into()), Outcome::Done)]
    {
        history.call(0, "x".into(), action, at).unwrap();
        history.end(0, outcome, at).unwrap();
    }
    let figure = with(&history, &[(1, "early".to_string())], |drawn| drawn.figures(&Model::kv(), 1, 100));
    assert!(figure.contains("#7 put 2") && figure.contains(">early</text>"), "{figure}");
}
