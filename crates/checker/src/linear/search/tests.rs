//! Tests of histories that only the search can decide, of its budget, and of its explanations.

use crate::linear::testing::{Script, script};
use crate::linear::{Verdict, check, check_by_search};
use seaworthy_record::history::{Action, History, Model, Outcome};
use sim_core::VirtualTime;

#[test]
fn repeated_values_are_decided() {
    script().puts(1, "a").puts(1, "b").puts(1, "a").reads(2, "a").holds_after_search();
    let calls = script().puts(1, "a").puts(1, "b").puts(1, "a").reads(2, "b").breaks_by_search();
    assert_eq!(calls, [3, 5, 7]);
}

#[test]
fn an_explanation_leaves_out_what_does_not_matter() {
    let busy = |mut script: Script, times: u32| {
        for _ in 0..times {
            script = script.puts(1, "a").reads(2, "a").puts(1, "b").reads(2, "b");
        }
        script
    };
    let script = busy(busy(script(), 20).puts(1, "c").puts(1, "a").reads(3, "c"), 20);
    let calls = script.breaks_by_search();
    // The get of c, the put of c, and the put between them.
    assert_eq!(calls, [161, 163, 165]);
    let Verdict::Violation(explanation) = check(&script.history, &script.model, 100_000).verdict else {
        panic!("there is no order");
    };
    let shown = explanation.render(&script.history);
    assert_eq!(
        shown,
        "  process 1  put \"c\"  called #161  returned #162  ok\n  \
           process 1  put \"a\"  called #163  returned #164  ok\n  \
           process 3  get      called #165  returned #166  read \"c\"\n  \
           get #165 returned \"c\" after the other calls had completed, \
           but no order of them leaves that value\n  \
           get #165 fits nowhere: the history is linearizable until it returns \"c\" at #166"
    );
}

#[test]
fn unobserved_lost_writes_cost_nothing() {
    // Sixty lost puts would double the work sixty times.
    let mut script = script().puts(1, "a").puts(1, "b").puts(1, "a");
    for process in 100..160 {
        script = script.put(process, "lost").cas(process + 100, "lost", "too");
    }
    script = script.reads(2, "a").reads(2, "b");
    assert_eq!(script.breaks_by_search().len(), 3);
}

/// Adds a key with more overlapping operations than any search can finish, and that has no linearization.
fn hard(history: &mut History, key: &str, processes: u64) {
    let at = VirtualTime::ZERO;
    for process in processes..processes + 24 {
        // Every subset has other letters, so hardly any two configurations are the same.
        let text = format!("{}", char::from(b'a' + u8::try_from(process - processes).unwrap()));
        history.call(process, key.into(), Action::Append(text.as_str().into()), at).unwrap();
    }
    let asks = processes + 30;
    let last = processes + 24;
    for process in processes..last {
        history.end(process, Outcome::Done, at).unwrap();
    }
    history.call(asks, key.into(), Action::Get, at).unwrap();
    history.end(asks, Outcome::Read(Some("nothing like it".into())), at).unwrap();
}

#[test]
fn a_search_that_runs_out_of_steps_says_so_and_names_the_keys() {
    let mut history = History::default();
    hard(&mut history, "x", 0);
    hard(&mut history, "y", 100);
    let checked = check_by_search(&history, &Model::kv(), 50_000);
    let Verdict::Undecided { steps, keys } = checked.verdict else { panic!("{:?}", checked.verdict) };
    assert_eq!(keys, ["x".into(), "y".into()]);
    assert!((50_000..60_000).contains(&steps), "{steps}");
    assert_eq!(checked.parts, 2);
    assert_eq!(checked.searched, 2);
    assert_eq!(checked.steps, steps);
    // The zones decide this easily.
    assert!(matches!(check(&history, &Model::kv(), 50_000).verdict, Verdict::Violation(_)));
}

#[test]
fn a_hard_key_does_not_hide_a_violation_on_an_easy_one() {
    let mut history = History::default();
    let at = VirtualTime::ZERO;
    // Zones do not apply if one appended value begins with another.
    history.call(199, "a".into(), Action::Append("aa".into()), at).unwrap();
    hard(&mut history, "a", 0);
    history.call(200, "z".into(), Action::Get, at).unwrap();
    history.end(200, Outcome::Read(Some("never".into())), at).unwrap();
    let checked = check_by_search(&history, &Model::kv(), 50_000);
    let Verdict::Violation(explanation) = checked.verdict else { panic!("{:?}", checked.verdict) };
    assert_eq!(explanation.key, Some("z".into()));
    assert!(checked.steps < 10_000, "{}", checked.steps);
    // The hard key failed earlier, but the search cannot know.
    assert!(
        !explanation.is_first && explanation.blame(&history).ends_with("an earlier call may be wrong too")
    );
}

/// Sequential appends, each of which makes the value longer: the size of all states is quadratic.
#[test]
fn the_budget_also_limits_the_memory_for_long_values() {
    let appends = |bytes: usize| {
        let mut script = script();
        for _ in 0..1_000 {
            script = script.append(1, &"x".repeat(bytes)).ok(1);
        }
        check_by_search(&script.reads(2, "nothing like it").history, &Model::kv(), 50_000)
    };
    assert!(matches!(appends(1).verdict, Verdict::Violation(_)));
    // All states together would take 500 MB.
    let checked = appends(1_000);
    let Verdict::Undecided { steps, .. } = checked.verdict else { panic!("{:?}", checked.verdict) };
    assert!((50_000..60_000).contains(&steps), "{steps}");
}

#[test]
fn the_same_history_takes_the_same_steps() {
    let mut history = History::default();
    hard(&mut history, "a", 0);
    let steps = |budget| check_by_search(&history, &Model::kv(), budget);
    assert_eq!(steps(12_345), steps(12_345));
    assert_ne!(steps(12_345).steps, steps(54_321).steps);
}

#[test]
fn a_register_is_one_cell_whatever_the_keys_say() {
    let mut history = History::default();
    let at = VirtualTime::ZERO;
    history.call(1, "x".into(), Action::Put("a".into()), at).unwrap();
    history.end(1, Outcome::Done, at).unwrap();
    history.call(1, "y".into(), Action::Get, at).unwrap();
    history.end(1, Outcome::Read(Some("a".into())), at).unwrap();
    assert_eq!(check(&history, &Model::register(), 100).verdict, Verdict::Linearizable);
    assert!(matches!(check(&history, &Model::kv(), 100).verdict, Verdict::Violation(_)));
    assert_eq!(check(&History::default(), &Model::register(), 100).verdict, Verdict::Linearizable);
}

#[test]
fn many_writes_that_time_out_leave_no_history_undecided() {
    let mut history = History::default();
    let mut process = 0;
    let mut call = |action, outcome| {
        process += 1;
        history.call(process, "x".into(), action, VirtualTime::ZERO).unwrap();
        history.end(process, outcome, VirtualTime::ZERO).unwrap();
        history.clone()
    };

    for _ in 0..60 {
        call(Action::Delete, Outcome::Unknown);
    }
    for round in 0..=60 {
        call(Action::Put(round.to_string().as_str().into()), Outcome::Done);
        let history = call(Action::Get, Outcome::Read(None));
        let verdict = check_by_search(&history, &Model::kv(), 50_000).verdict;
        assert_eq!(verdict == Verdict::Linearizable, round < 60, "{round}");
        assert_eq!(matches!(verdict, Verdict::Violation(_)), round == 60, "{round}");
    }
}
