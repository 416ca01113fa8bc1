//! What a verdict says about initial values, against brute force with every value that a random history could
//! begin with.

use super::brute_force::is_linearizable;
use super::formats::{Format, written};
use super::random::{Shape, draw};
use seaworthy_checker::linear::{BUDGET_DEFAULT, Verdict, check, other_initial};
use seaworthy_record::history::{Action, History, Model, Outcome, Value};
use seaworthy_record::readers::history::parse;
use sim_core::RandomStream;
use std::collections::BTreeSet;
use test_host::bulk;

/// Returns every beginning of every value in a history, and a value that is not in it.
fn every_initial(history: &History) -> BTreeSet<Value> {
    let mut values = BTreeSet::from(["unseen".into()]);
    for operation in history.operations() {
        let (asked, answer) = match (&operation.action, &operation.outcome) {
            (Action::Cas { expected, .. } | Action::DeleteIf { expected }, Outcome::Mismatch(seen)) => {
                (expected, seen)
            }
            (Action::Cas { expected: value, .. } | Action::DeleteIf { expected: value }, _)
            | (_, Outcome::Read(value)) => (value, &None),
            _ => continue,
        };
        for bytes in asked.iter().chain(answer).map(Value::bytes) {
            values.extend((0..=bytes.len()).map(|end| Value::from(&bytes[..end])));
        }
    }
    values
}

#[test]
#[ignore = "slow"]
fn a_verdict_names_the_initial_value_if_and_only_if_it_depends_on_it() {
    let mut guessed = 0;
    let mut proposed = 0;
    let mut independent = 0;
    let count = bulk(4_000, 200_000);
    for index in 0..count {
        let stream = &mut RandomStream::new(7, "initial", index);
        let shape = Shape {
            clients: stream.index(3) + 1,
            operations: stream.index(8) + 1,
            keys: stream.between(1, 2),
            unique: stream.coin(),
            weights: *stream.pick(&[[3, 2, 2, 0, 0], [3, 1, 1, 3, 1]]),
            lost: 150,
            failed: 50,
            lies: *stream.pick(&[0, 300]),
            initial: stream.pick(&[None, Some("a"), Some("2;"), Some("z"), Some("")]).map(Value::from),
        };
        let text = written(&draw(&shape, stream).history, Format::Edn);
        let model = Model::kv();
        let mut history = parse("history", text.as_bytes(), &model).unwrap();

        let passes = |initial: Option<&Value>| is_linearizable(&history, initial);
        let if_absent = passes(None);
        let if_any = every_initial(&history).iter().any(|value| passes(Some(value)));
        let checked = check(&history, &model, BUDGET_DEFAULT);
        let guess = checked.assumed.initial.as_ref();
        let other = other_initial(&history, &model, &checked, BUDGET_DEFAULT);
        assert_eq!(checked.verdict == Verdict::Linearizable, passes(guess), "{index}:\n{text}");
        if let Some(guess) = guess {
            let writes = |action: &Action| match action {
                Action::Put(new) | Action::Cas { new, .. } => new == guess,
                _ => false,
            };
            assert!(
                !history.operations().iter().any(|operation| writes(&operation.action)),
                "{index}:\n{text}"
            );
            // The guess is needed, and no other value does better.
            assert!(!if_absent && passes(Some(guess)) == if_any, "{index}:\n{text}");
            guessed += 1;
        } else if !if_absent {
            assert_eq!(other.as_ref().is_some_and(|other| other.passes), if_any, "{index}:\n{text}");
            assert!(other.is_none_or(|other| other.passes == passes(Some(&other.value))), "{index}:\n{text}");
            *(if if_any { &mut proposed } else { &mut independent }) += 1;
        }

        history.take_keys_as_absent_at_first();
        let checked = check(&history, &model, BUDGET_DEFAULT);
        assert_eq!(checked.verdict == Verdict::Linearizable, if_absent, "{index}:\n{text}");
        assert_eq!(other_initial(&history, &model, &checked, BUDGET_DEFAULT), None);
    }

    assert!(guessed.min(proposed).min(independent) > count / 50, "{guessed} {proposed} {independent}");
}
