//! The longest valid order of a history, against the definition.

use super::brute_force::is_linearizable;
use super::compare::draw_small;
use super::random::DrawnHistory;
use seaworthy_checker::linear::{Order, OrderEnd, check, orders};
use seaworthy_record::history::{History, Operation, Outcome};
use sim_core::RandomStream;
use test_host::bulk;

/// Returns what is known about the calls on a key once all that return up to event `last` have.
fn until(history: &History, order: &Order, last: u64) -> History {
    let has_key = |call: &&Operation| order.key.as_ref().is_none_or(|key| *key == call.key);
    let mut events = Vec::new();
    for (process, call) in (0..).zip(history.operations().iter().filter(has_key)) {
        // A call that returns later need not have taken effect yet, but one that fails never does.
        let is_pending = call.end.is_none_or(|end| end.number > last);
        if call.call.number <= last
            && !(is_pending && matches!(call.outcome, Outcome::Failed | Outcome::Mismatch(_)))
        {
            events.push((call.call.number, process, call, false));
            if !is_pending {
                events.extend(call.end.map(|end| (end.number, process, call, true)));
            }
        }
    }
    events.sort_by_key(|event| event.0);
    let mut known = History::default();
    for (_, process, call, ends) in events {
        if ends {
            known.end(process, call.outcome.clone(), call.call.at).expect("it has called");
        } else {
            known.call(process, call.key.clone(), call.action.clone(), call.call.at).expect("it is new");
        }
    }
    known
}

#[test]
#[ignore = "slow"]
fn an_order_is_valid_and_ends_at_the_first_return_that_no_order_gets_past() {
    let mut complete = 0;
    let mut blocked = 0;
    for index in 0..bulk(4_000, 100_000) {
        let DrawnHistory { history, model, initial, .. } =
            draw_small(&mut RandomStream::new(8, "orders", index));
        let checked = check(&history, &model, 1_000_000);
        let all = orders(&history, &model, &checked, 9, 1_000_000);
        assert_eq!(all, orders(&history, &model, &checked, 9, 1_000_000));

        for order in all {
            // This panics if a result does not fit.
            order.execute(&history, |_, _| ());
            let calls: Vec<&Operation> = order.calls.iter().map(|id| &history.operations()[id.0]).collect();
            for (position, call) in calls.iter().enumerate() {
                let is_after =
                    |earlier: &&Operation| call.end.is_none_or(|end| earlier.call.number < end.number);
                assert!(calls[..position].iter().all(is_after), "history {index}");
            }
            let last = match order.end {
                OrderEnd::Complete => {
                    complete += 1;
                    u64::MAX
                }
                OrderEnd::Blocked(id) => {
                    blocked += 1;
                    let end = history.operations()[id.0].end.expect("it has returned").number;
                    assert!(
                        !is_linearizable(&until(&history, &order, end), initial.as_ref()),
                        "history {index}"
                    );
                    end - 1
                }
                OrderEnd::Undecided => panic!("history {index}"),
            };
            let is_due = |call: &&Operation| {
                call.outcome != Outcome::Failed
                    && call.end.is_some_and(|end| end.number <= last)
                    && order.key.as_ref().is_none_or(|key| *key == call.key)
            };
            assert!(
                history.operations().iter().filter(is_due).all(|call| calls.contains(&call)),
                "history {index}"
            );
        }
    }

    assert!(complete > 1_000 && blocked > 400, "{complete} {blocked}");
}
