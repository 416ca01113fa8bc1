//! Tests of clients and the state machine together, over an unreliable network.

use super::channel::{Channel, Conditions, HistoryEvent, RELIABLE, SCRIPTED, UNRELIABLE};
use crate::Model;
use crate::{Asked, Effect, Key, Mix, Operation, ReadMix, Response, Returned, SessionId, Value, Workload};
use sim_core::Span;
use std::collections::{BTreeMap, BTreeSet};

/// Appends and gets. The values then show which appends took effect, how often and in which order.
fn appends() -> Workload {
    Workload {
        clients: 5,
        operations: 40,
        keys: 3,
        mix: Mix { get: 1, put: 0, cas: 0, append: 3, delete: 0, put_empty: 0 },
        timeout: Span::from_millis(250),
        give_up: Span::from_millis(1_500),
        ..Workload::default()
    }
}

/// All kinds of operations and reads.
fn everything() -> Workload {
    Workload {
        mix: Mix { get: 4, put: 2, cas: 4, append: 2, delete: 1, put_empty: 1 },
        reads: ReadMix { log: 1, read_index: 1, lease: 1, follower: 1, local: 1 },
        ..appends()
    }
}

/// Returns the appends in a value, as `client.operation`.
fn tokens(value: Option<&Value>) -> Vec<String> {
    let text = value.map_or(String::new(), ToString::to_string);
    text.split_terminator(';').map(ToOwned::to_owned).collect()
}

/// Checks that each acknowledged append is in its value once and each other one at most once, and that an
/// append which returned before another was called comes first. Returns what is wrong.
fn appended_once(run: &Channel) -> Result<(), String> {
    // The value, the key, and the positions of the call and of the return in the history.
    let mut appends: Vec<(String, Key, usize, Option<usize>)> = Vec::new();
    let mut called = BTreeMap::new();
    let mut refused = BTreeSet::new();
    for (position, event) in run.history.iter().enumerate() {
        match event {
            HistoryEvent::Call { process, asked: Asked::Write(Operation::Append { key, value }), .. } => {
                called.insert(*process, appends.len());
                appends.push((value.to_string().trim_end_matches(';').to_owned(), *key, position, None));
            }
            HistoryEvent::Return { process, .. } => {
                if let Some(append) = called.remove(process) {
                    appends[append].3 = Some(position);
                }
            }
            HistoryEvent::Refused { process, .. } => {
                if let Some(append) = called.remove(process) {
                    refused.insert(append);
                }
            }
            HistoryEvent::Call { .. } | HistoryEvent::Unknown { .. } | HistoryEvent::Stop => {}
        }
    }

    let mut positions = BTreeMap::new();
    for key in (0..3).map(Key) {
        for (position, token) in tokens(run.machine.read(key)).into_iter().enumerate() {
            if positions.insert((key, token.clone()), position).is_some() {
                return Err(format!("{token} is in {key} twice"));
            }
        }
    }

    for (token, key, _, returned) in &appends {
        if returned.is_some() && !positions.contains_key(&(*key, token.clone())) {
            return Err(format!("{token} was acknowledged and is not in {key}"));
        }
    }
    for (position, (token, key, ..)) in appends.iter().enumerate() {
        if refused.contains(&position) && positions.contains_key(&(*key, token.clone())) {
            return Err(format!("{token} was refused and is in {key}"));
        }
    }

    for (first, key, _, returned) in &appends {
        for (second, _, called, _) in appends.iter().filter(|(_, other, ..)| other == key) {
            let at = |token: &String| positions.get(&(*key, token.clone()));
            if returned.is_some_and(|returned| returned < *called)
                && at(second).is_some_and(|second| at(first) > Some(second))
            {
                return Err(format!(
                    "{first} came after {second} although it returned before {second} was called"
                ));
            }
        }
    }

    let asked: BTreeSet<_> = appends.into_iter().map(|(token, key, ..)| (key, token)).collect();
    match positions.keys().find(|position| !asked.contains(position)) {
        Some(position) => Err(format!("{position:?} was never appended")),
        None => Ok(()),
    }
}

/// Checks that a process has one operation at a time, that each call ends once, and that a process makes no
/// calls after giving up.
fn assert_well_formed(run: &Channel) {
    let mut pending = BTreeMap::new();
    let mut retired = BTreeSet::new();
    let mut calls = BTreeSet::new();
    for event in &run.history {
        match event {
            HistoryEvent::Call { process, number, .. } => {
                assert!(!retired.contains(process), "process {process} had given up");
                assert_eq!(pending.insert(*process, *number), None, "process {process} has two operations");
                let client = process % u32::try_from(run.clients.len()).expect("the number is small");
                assert!(calls.insert((client, *number)), "client {client} called {number} twice");
            }
            HistoryEvent::Return { process, number, .. } | HistoryEvent::Refused { process, number } => {
                assert_eq!(pending.remove(process), Some(*number));
            }
            HistoryEvent::Unknown { process, number } => {
                assert_eq!(pending.remove(process), Some(*number));
                retired.insert(*process);
            }
            HistoryEvent::Stop => {}
        }
    }
    assert_eq!(pending, BTreeMap::new(), "every call has ended");
    assert!(run.clients.iter().all(|client| client.is_done() && !client.is_pending()));
}

/// Checks every response and every value read against the model, which applies the same log.
fn assert_matches_model(run: &Channel, conditions: &Conditions) {
    let mut model = Model::like(&crate::Machine::new(crate::Config::new(conditions.sessions_max).unwrap()));
    let mut reads: BTreeMap<u64, Vec<Option<Value>>> = BTreeMap::new();
    let keys = |model: &Model| (0..3).map(|key| model.read(Key(key))).collect::<Vec<_>>();
    reads.insert(0, keys(&model));
    for ((index, bytes), applied) in (1..).zip(&run.log).zip(&run.applied) {
        assert_eq!(&model.apply(index, bytes), applied, "at {index}");
        reads.insert(index, keys(&model));
    }
    assert_eq!(run.machine.hash(), run.machine.hash_from_scratch());
    assert_eq!(model.compare(&run.machine), Ok(()));

    let mut executed: BTreeMap<(SessionId, u64), Response> = BTreeMap::new();
    for applied in &run.applied {
        if let Effect::Executed { session, number } = applied.effect {
            assert_eq!(
                executed.insert((session, number), applied.response.clone()),
                None,
                "it took effect twice"
            );
        }
    }

    let mut called = BTreeMap::new();
    for event in &run.history {
        match event {
            HistoryEvent::Call { process, number, asked, applied } => {
                called.insert((*process, *number), (asked.clone(), *applied));
            }
            HistoryEvent::Return {
                process,
                number,
                returned: Returned { response, served: Some(index) },
            } => {
                let (asked, applied) = &called[&(*process, *number)];
                let Asked::Read { key, .. } = asked else { panic!("{asked:?} went through the log") };
                assert!(index >= applied, "a read is at least as recent as its call");
                let position = usize::try_from(key.0).expect("the number is small");
                assert_eq!(*response, Response::Value(reads[index][position].clone()), "{key} at {index}");
            }
            HistoryEvent::Return { process, number, returned: Returned { response, served: None } } => {
                let sent = &run.sent[&(*process, *number)];
                assert!(sent.iter().any(|command| executed.get(command) == Some(response)), "{response}");
            }
            HistoryEvent::Refused { process, number } => {
                let (asked, _) = &called[&(*process, *number)];
                let mut sent = run.sent.get(&(*process, *number)).into_iter().flatten();
                // The second copy of a refused read may have been executed. Its answer is ignored.
                let is_read = matches!(asked, Asked::Read { .. });
                assert!(is_read || sent.all(|command| !executed.contains_key(command)), "{asked:?}");
            }
            HistoryEvent::Unknown { .. } | HistoryEvent::Stop => {}
        }
    }
}

fn count(runs: &[Channel], is: impl Fn(&Channel) -> usize) -> usize {
    runs.iter().map(is).sum()
}

fn unknown(run: &Channel) -> usize {
    run.history.iter().filter(|event| matches!(event, HistoryEvent::Unknown { .. })).count()
}

fn effects(run: &Channel, is: impl Fn(&Effect) -> bool) -> usize {
    run.applied.iter().filter(|applied| is(&applied.effect)).count()
}

#[test]
#[ignore = "slow"]
fn each_append_takes_effect_once_on_an_unreliable_network() {
    let workload = appends();
    let runs: Vec<_> = (0..40).map(|seed| Channel::run(&workload, &UNRELIABLE, seed)).collect();
    for (seed, run) in runs.iter().enumerate() {
        assert_eq!(appended_once(run), Ok(()), "seed {seed}");
        assert_well_formed(run);
        assert_matches_model(run, &UNRELIABLE);
    }
    // The faults had an effect.
    assert!(count(&runs, unknown) > 40);
    assert!(count(&runs, |run| effects(run, |effect| matches!(effect, Effect::Duplicate { .. }))) > 1_000);
    assert!(count(&runs, |run| effects(run, |effect| matches!(effect, Effect::Stale { .. }))) > 100);
}

#[test]
fn without_sessions_appends_take_effect_twice() {
    let without_sessions = Conditions { ignores_sessions: true, ..UNRELIABLE };
    let seen =
        (0..10).filter(|seed| appended_once(&Channel::run(&appends(), &without_sessions, *seed)).is_err());
    assert_eq!(seen.count(), 10);
}

#[test]
#[ignore = "slow"]
fn every_response_matches_the_model() {
    let workload = everything();
    let runs: Vec<_> = (0..40).map(|seed| Channel::run(&workload, &UNRELIABLE, seed)).collect();
    for run in &runs {
        assert_well_formed(run);
        assert_matches_model(run, &UNRELIABLE);
    }
    // Every kind of response occurred.
    let answered = |is: fn(&Returned) -> bool| {
        count(&runs, |run| {
            let events = run.history.iter();
            events
                .filter(|event| matches!(event, HistoryEvent::Return { returned, .. } if is(returned)))
                .count()
        })
    };
    assert!(answered(|returned| returned.response == Response::Swapped) > 100);
    assert!(answered(|returned| matches!(returned.response, Response::Unswapped(_))) > 100);
    assert!(answered(|returned| returned.response == Response::Deleted { existed: true }) > 100);
    assert!(answered(|returned| returned.served.is_some()) > 1_000);
    assert!(answered(|returned| returned.served.is_none()) > 1_000);
}

/// Counts the outcomes of scripts: returned, unknown, refused.
fn outcomes(run: &Channel) -> [usize; 3] {
    let clients = run.clients.len();
    let mut outcomes = [0; 3];
    for event in &run.history {
        let (process, outcome) = match event {
            HistoryEvent::Return { process, .. } => (*process, 0),
            HistoryEvent::Unknown { process, .. } => (*process, 1),
            HistoryEvent::Refused { process, .. } => (*process, 2),
            HistoryEvent::Call { .. } | HistoryEvent::Stop => continue,
        };
        let client = usize::try_from(process).expect("the number is small") % clients;
        outcomes[outcome] += usize::from(client + usize::from(SCRIPTED) >= clients);
    }
    outcomes
}

#[test]
#[ignore = "slow"]
fn appends_of_scripts_take_effect_once_too() {
    let duplicating = Conditions { scripts: 60, ..UNRELIABLE };
    let single = Conditions { duplicate: 0, expects_duplicates: false, ..duplicating };
    for conditions in [duplicating, single] {
        let runs: Vec<_> = (0..20).map(|seed| Channel::run(&appends(), &conditions, seed)).collect();
        for (seed, run) in runs.iter().enumerate() {
            assert_eq!(appended_once(run), Ok(()), "seed {seed}");
            assert_well_formed(run);
            assert_matches_model(run, &conditions);
            let [returned, unknown, refused] = outcomes(run);
            assert_eq!(returned + unknown + refused, 120, "every script has an outcome");
        }
        let total = |outcome| count(&runs, |run| outcomes(run)[outcome]);
        assert!([0, 1, 2].map(total).into_iter().all(|total| total > 100), "{:?}", [0, 1, 2].map(total));
    }
}

#[test]
#[ignore = "slow"]
fn refused_appends_can_take_effect_if_clients_ignore_duplicates() {
    // A second copy of a request takes effect if its server has become leader in the meantime.
    let trusting = Conditions { scripts: 60, expects_duplicates: false, leads_for: 150, ..UNRELIABLE };
    let errors = (0..40).filter_map(|seed| appended_once(&Channel::run(&appends(), &trusting, seed)).err());
    let errors: Vec<String> = errors.collect();
    assert!(
        errors.len() > 1 && errors.iter().all(|error| error.contains("was refused and is in")),
        "{errors:?}"
    );
}

#[test]
#[ignore = "slow"]
fn expired_sessions_lose_answers_but_repeat_no_command() {
    let few = Conditions { sessions_max: 4, ..UNRELIABLE };
    let workload = appends();
    let runs: Vec<_> = (0..40).map(|seed| Channel::run(&workload, &few, seed)).collect();
    for (seed, run) in runs.iter().enumerate() {
        assert_eq!(appended_once(run), Ok(()), "seed {seed}");
        assert_well_formed(run);
        assert_matches_model(run, &few);
        assert!(run.machine.sessions() <= 4);
    }
    assert!(count(&runs, |run| effects(run, |effect| matches!(effect, Effect::Expired { .. }))) > 100);
    assert!(count(&runs, unknown) > 100);
}

#[test]
fn on_a_reliable_network_every_operation_is_answered_without_a_retry() {
    let workload = everything();
    let run = Channel::run(&workload, &RELIABLE, 1);
    assert_well_formed(&run);
    assert_matches_model(&run, &RELIABLE);
    assert_eq!(run.history.len(), 2 * 5 * 40);
    assert_eq!(unknown(&run), 0);
    assert_eq!(effects(&run, |effect| matches!(effect, Effect::Duplicate { .. } | Effect::Stale { .. })), 0);
}

#[test]
fn the_same_seed_gives_the_same_run() {
    for seed in 0..5 {
        let [one, other] = [(); 2].map(|()| Channel::run(&everything(), &UNRELIABLE, seed));
        assert_eq!(one.history, other.history);
        assert_eq!(one.log, other.log);
        assert_eq!(one.clients, other.clients);
        assert_eq!(one.machine.hash(), other.machine.hash());
        assert_eq!(one.machine, other.machine);
        let next = Channel::run(&everything(), &UNRELIABLE, seed + 1);
        assert_ne!(one.history, next.history, "another seed gives another run");
    }
}

#[test]
fn restoring_snapshots_during_a_run_changes_nothing() {
    let often = Channel::run(&everything(), &Conditions { snapshot_every: 1, ..UNRELIABLE }, 3);
    let never = Channel::run(&everything(), &Conditions { snapshot_every: usize::MAX, ..UNRELIABLE }, 3);
    assert_eq!(often.history, never.history);
    assert_eq!(often.machine, never.machine);
}

#[test]
fn omitting_an_operation_does_not_change_the_others() {
    // Without compare-and-sets, whose expected values depend on earlier answers.
    let workload = appends();
    let asked = |conditions: &Conditions| {
        let run = Channel::run(&workload, conditions, 9);
        assert_well_formed(&run);
        let mut calls = BTreeMap::new();
        for event in run.history {
            if let HistoryEvent::Call { process, number, asked, .. } = event {
                calls.insert((process % u32::from(workload.clients), number), asked);
            }
        }
        calls
    };
    let mut whole = asked(&UNRELIABLE);
    let part = asked(&Conditions { omitted: &[1, 7, 8, 40], ..UNRELIABLE });
    whole.retain(|(_, number), _| ![1, 7, 8, 40].contains(number));
    assert_eq!(part.len(), 5 * 36);
    assert_eq!(part, whole);
}

#[test]
fn after_a_stop_pending_operations_end_and_no_others_are_called() {
    let mut returned = 0;
    let mut unknown = 0;
    for seed in 0..20 {
        let run = Channel::run(&appends(), &Conditions { stop_at: Some(5_000), ..UNRELIABLE }, seed);
        assert_well_formed(&run);
        let stop = run
            .history
            .iter()
            .position(|event| *event == HistoryEvent::Stop)
            .expect("the clients were stopped");
        for event in &run.history[stop..] {
            match event {
                HistoryEvent::Call { .. } => panic!("seed {seed}: {event:?}"),
                HistoryEvent::Return { .. } => returned += 1,
                HistoryEvent::Refused { .. } => panic!("a client with a workload reported a refusal"),
                HistoryEvent::Unknown { .. } => unknown += 1,
                HistoryEvent::Stop => {}
            }
        }
        assert!(run.history.len() < 5 * 40, "the stop came during the run");
    }
    assert!(returned > 20 && unknown > 5, "{returned} and {unknown}");
}
