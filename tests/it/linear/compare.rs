//! Compares every method with the definition, on random histories.

use super::brute_force;
use super::history_file::read_back;
use super::random::{DrawnHistory, Shape, draw};
use seaworthy_checker::linear::{Verdict, certify, check, check_by_search, check_by_zones};
use seaworthy_record::history::{Action, History, OperationId, Outcome};
use sim_core::RandomStream;

/// How many histories of each kind were compared.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tally {
    pub(crate) linearizable: u64,
    pub(crate) not: u64,
    /// Those that the zones decided: violations and linearizable ones.
    pub(crate) by_zones: [u64; 2],
    /// Those whose real order was accepted.
    pub(crate) certified: u64,
    pub(crate) unknown: u64,
    pub(crate) mismatches: u64,
    pub(crate) deletes: u64,
    pub(crate) appends: u64,
}

/// Draws a small history of a random shape.
pub(super) fn draw_small(stream: &mut RandomStream) -> DrawnHistory {
    let weights = match stream.below(5) {
        0 => [4, 4, 0, 0, 0],
        1 => [3, 2, 4, 0, 0],
        2 => [4, 1, 1, 4, 0],
        3 => [3, 2, 2, 0, 1],
        _ => [4, 2, 2, 2, 1],
    };
    let initial = (stream.below(4) == 0).then(|| "0;".into());
    let shape = Shape {
        clients: stream.index(4) + 2,
        operations: stream.index(10) + 2,
        keys: 1 + u64::from(stream.below(10) == 0),
        unique: stream.below(3) > 0,
        weights,
        lost: *stream.pick(&[0, 0, 200, 500]),
        failed: *stream.pick(&[0, 100]),
        lies: *stream.pick(&[0, 100, 300]),
        initial,
    };
    draw(&shape, stream)
}

/// How the checks receive a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// As drawn.
    Memory,
    /// Written as a file, and read like the program does.
    File,
}

/// Draws history number `index` and compares the verdict of each method with the definition.
pub(crate) fn compare(index: u64, source: Source, tally: &mut Tally) {
    let mut stream = RandomStream::new(7, "linear", index);
    let DrawnHistory { history, positions, model, initial, honest } = draw_small(&mut stream);
    let history = match source {
        Source::Memory => history,
        Source::File => read_back(&history, &model),
    };

    let truth = brute_force::is_linearizable(&history, initial.as_ref());
    let verify = |verdict: &Verdict, method: &str| match verdict {
        Verdict::Linearizable => assert!(truth, "history {index}, {method}: missed\n{history:#?}"),
        Verdict::Violation(explanation) => {
            assert!(!truth, "history {index}, {method}: {}\n{history:#?}", explanation.render(&history));
            let first = brute_force::fits_nowhere(&history, initial.as_ref());
            assert!(
                explanation.is_first
                    && Some(explanation.fits_nowhere) == first
                    && explanation.operations.contains(&explanation.fits_nowhere),
                "history {index}, {method}: expected {first:?}: {}",
                explanation.render(&history)
            );
            let few = only(&history, &explanation.operations);
            let is_enough = !brute_force::is_linearizable(&few, initial.as_ref());
            assert!(
                is_enough,
                "history {index}, {method}: explains nothing: {}",
                explanation.render(&history)
            );
        }
        Verdict::Undecided { .. } => panic!("history {index}, {method}: undecided"),
    };

    if let Some(verdict) = check_by_zones(&history, &model) {
        verify(&verdict, "zones");
        tally.by_zones[usize::from(truth)] += 1;
    }
    verify(&check_by_search(&history, &model, 1_000_000).verdict, "search");
    verify(&check(&history, &model, 1_000_000).verdict, "check");
    match certify(&history, &model, &positions) {
        Ok(()) => {
            assert!(truth, "history {index}: certified\n{history:#?}");
            tally.certified += 1;
        }
        Err(wrong) => assert!(!honest, "history {index}: {}", wrong.render(&history, &positions)),
    }

    let count = |wanted: fn(&Action, &Outcome) -> bool| {
        u64::from(history.operations().iter().any(|operation| wanted(&operation.action, &operation.outcome)))
    };
    tally.linearizable += u64::from(truth);
    tally.not += u64::from(!truth);
    tally.unknown += count(|_, outcome| *outcome == Outcome::Unknown);
    tally.mismatches += count(|_, outcome| matches!(outcome, Outcome::Mismatch(_)));
    tally.deletes += count(|action, _| *action == Action::Delete);
    tally.appends += count(|action, _| matches!(action, Action::Append(_)));
}

/// Returns the history with only these operations.
pub(crate) fn only(history: &History, wanted: &[OperationId]) -> History {
    let mut events = Vec::new();
    for OperationId(place) in wanted {
        let operation = &history.operations()[*place];
        events.push((operation.call.number, operation, false));
        events.extend(operation.end.map(|end| (end.number, operation, true)));
    }
    events.sort_by_key(|(number, _, _)| *number);
    let mut few = History::default();
    for (number, operation, ends) in events {
        few.number_next(number);
        if ends {
            let outcome = operation.outcome.clone();
            few.end(operation.process, outcome, operation.call.at).expect("it has called");
        } else {
            let key = operation.key.clone();
            let action = operation.action.clone();
            few.call(operation.process, key, action, operation.call.at).expect("it is idle");
        }
    }
    few
}

/// Draws history number `index`, too long for the definition, and compares the methods with each other.
/// Returns whether the zones applied and whether the history is linearizable, or `None` if the search would
/// take long.
pub(crate) fn compare_long(index: u64) -> Option<(bool, bool)> {
    let mut stream = RandomStream::new(7, "long", index);
    let unique = stream.below(4) > 0;
    let weights = *stream.pick(&[[4, 2, 2, 0, 0], [4, 0, 0, 3, 0], [5, 1, 1, 2, 0], [4, 2, 2, 0, 1]]);
    let shape = Shape {
        clients: stream.index(5) + 2,
        operations: stream.index(80) + 20,
        keys: stream.between(1, 3),
        unique,
        weights,
        lost: *stream.pick(&[0, 0, 50]),
        failed: 20,
        lies: *stream.pick(&[0, 10, 30]),
        initial: None,
    };
    let DrawnHistory { history, positions, model, honest, .. } = draw(&shape, &mut stream);

    let is_linearizable = |history: &History| match check_by_search(history, &model, 100_000).verdict {
        Verdict::Linearizable => Some((true, None)),
        Verdict::Violation(explanation) => Some((false, Some(explanation))),
        Verdict::Undecided { .. } => None,
    };
    let (truth, explanation) = is_linearizable(&history)?;
    if let Some(explanation) = explanation {
        let Verdict::Violation(other) = check(&history, &model, 1_000_000).verdict else { panic!("{index}") };
        let is_exact = explanation.is_first && other.is_first;
        assert!(!is_exact || other.fits_nowhere == explanation.fits_nowhere, "long history {index}");
        let few = is_linearizable(&only(&history, &explanation.operations));
        assert!(few.is_some_and(|(truth, _)| !truth), "long history {index}: explains nothing");
    }

    let by_zones = check_by_zones(&history, &model).map(|verdict| verdict == Verdict::Linearizable);
    assert!(by_zones.is_none_or(|verdict| verdict == truth), "long history {index}: zones say {by_zones:?}");
    let certified = certify(&history, &model, &positions).is_ok();
    assert!(truth || !certified, "long history {index}: certified");
    assert!(certified || !honest, "long history {index}: the real order is refused");
    Some((by_zones.is_some(), truth))
}
