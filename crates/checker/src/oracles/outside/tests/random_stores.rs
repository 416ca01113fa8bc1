//! Random histories with all operations on keys: a correct store must be decided and pass, and a small faulty
//! one must get the verdict of a check that tries every order.

use super::several_keys::range;
use super::*;
use seaworthy_record::record::{Found, Transaction};
use sim_core::RandomStream;
use std::collections::BTreeMap;

type State = BTreeMap<Bytes, Bytes>;

#[derive(Clone, Copy, Debug)]
struct Shape {
    clients: usize,
    keys: u64,
    steps: u64,
    has_revisions: bool,
    /// A client gives up in one of this many of its steps.
    unknown: u64,
    /// One of this many calls is executed on an older state.
    stale: u64,
}

#[derive(Clone)]
enum Job {
    Key(u64, Action),
    Range(&'static str),
    Transaction(Transaction),
}

/// A call with the steps in which it began and ended, and what it has found unless its outcome is unknown.
struct Exchange {
    job: Job,
    began: u64,
    answer: Option<(u64, Found)>,
}

fn key(number: u64) -> Bytes {
    bytes(&format!("k{number}"))
}

impl Job {
    fn random(rng: &mut RandomStream, shape: Shape, step: u64, state: &State) -> Self {
        let new = bytes(&step.to_string());
        let number = rng.below(shape.keys);
        match rng.below(10) {
            0 => Self::Key(number, Action::Get),
            1 | 2 => Self::Key(number, Action::Put(new)),
            3 => Self::Key(number, Action::Cas(state.get(&key(number)).cloned(), new)),
            4 => Self::Key(number, Action::Delete),
            5 => Self::Range("k"),
            6 => Self::Range("t"),
            _ => {
                let mut some = || ["t0", "t1", "t2", "t3"].map(|key| rng.one_in(2).then(|| bytes(key)));
                let reads = Vec::from_iter(some().into_iter().flatten());
                let writes = some().into_iter().flatten().map(|key| (key, new.clone())).collect();
                let compared = reads.iter().take(rng.index(3));
                let expected = compared.map(|key| (key.clone(), state.get(key).cloned())).collect();
                Self::Transaction(Transaction { reads, expected, writes })
            }
        }
    }

    fn execute(&self, state: &mut State) -> Found {
        let is_read = |own: &Bytes| match self {
            Self::Key(number, action) => {
                matches!(action, Action::Get | Action::Cas(..)) && *own == key(*number)
            }
            Self::Range(prefix) => own.0.starts_with(prefix.as_bytes()),
            Self::Transaction(transaction) => transaction.reads.contains(own),
        };
        let pairs = state.clone().into_iter().filter(|(key, _)| is_read(key)).collect();
        let found = Found { pairs, revision: None };

        match self.clone() {
            Self::Key(number, Action::Cas(old, _)) if old.as_ref() != state.get(&key(number)) => {}
            Self::Key(number, Action::Put(new) | Action::Cas(_, new)) => state.extend([(key(number), new)]),
            Self::Key(number, Action::Delete) => drop(state.remove(&key(number))),
            Self::Transaction(transaction) if transaction.commits(&found) => state.extend(transaction.writes),
            _ => {}
        }
        found
    }

    fn beginning(&self, client: u64) -> Note {
        match self.clone() {
            Self::Key(key, action) => Note::Call(Box::new(Call {
                client,
                number: 1,
                key,
                key_name: None,
                action,
                read: ReadKind::Log,
            })),
            Self::Range(prefix) => ClientNote::Request(range(prefix, None)).into(),
            Self::Transaction(own) => ClientNote::Request(Request::Transaction(Box::new(own))).into(),
        }
    }

    fn end(&self, client: u64, found: Option<Found>) -> Note {
        let Self::Key(number, action) = self else {
            return ClientNote::Answer(found.map_or(Answer::Unknown, Answer::Found)).into();
        };
        let outcome = match (action, found.as_ref().map(|found| found.value_of(&key(*number)).cloned())) {
            (_, None) => Outcome::Unknown,
            (Action::Get, Some(held)) => Outcome::Read(held),
            (Action::Cas(expected, _), Some(held)) if *expected != held => Outcome::Mismatch(held),
            _ => Outcome::Done,
        };

        // Some clients name no revision for a deletion.
        let is_named = *action != Action::Delete || client.is_multiple_of(2);
        let index = if is_named { found.and_then(|found| found.revision) } else { None };
        Note::Return(Box::new(Return { client, number: 1, outcome, index }))
    }
}

/// Executes a call on the store, whose `states` are those of its revisions.
fn serve(job: &Job, states: &mut Vec<State>, shape: Shape, rng: &mut RandomStream) -> Found {
    let base = if rng.one_in(shape.stale) { rng.index(states.len()) } else { states.len() - 1 };
    let mut state = states[base].clone();
    let found = job.execute(&mut state);
    if state != states[base] {
        states.push(state);
    }
    Found { revision: shape.has_revisions.then_some(states.len() as u64), ..found }
}

/// Reads old revisions, and perhaps watches all changes.
fn look_back(mut run: Run, states: &[State], rng: &mut RandomStream) -> Run {
    let is_watched = rng.one_in(2);
    run = run.watches(Stream::Keys, Some(1), true);
    for (position, pair) in (2..).zip(states.windows(2)) {
        let all = State::from_iter(pair.iter().flat_map(State::clone));
        for key in all.into_keys().filter(|key| is_watched && pair[0].get(key) != pair[1].get(key)) {
            run = run.sees(StreamEntry { position, value: pair[1].get(&key).cloned(), key });
        }
        if rng.one_in(4) {
            let found = Found { pairs: pair[1].clone().into_iter().collect(), revision: None };
            run = run.requests(0, range("", Some(position)), Answer::Found(found));
        }
    }
    run
}

fn history(seed: u64, shape: Shape) -> (Run, Vec<Exchange>) {
    let rng = &mut RandomStream::new(seed, "stores", 0);
    let mut run = servers();
    let mut states = vec![State::new()];
    let mut exchanges: Vec<Exchange> = Vec::new();
    let mut open: Vec<Option<(usize, Option<Found>)>> = vec![None; shape.clients];
    let mut late = Vec::new();

    for step in 0..shape.steps {
        if !late.is_empty() && rng.one_in(50) {
            serve(&late.swap_remove(rng.index(late.len())), &mut states, shape, rng);
        }

        let client = rng.index(shape.clients);
        let process = 10 + u16::try_from(client).unwrap();
        let Some((index, found)) = open[client].take() else {
            let job = Job::random(rng, shape, step, &states[states.len() - 1]);
            run = run.note(process, job.beginning(step));
            open[client] = Some((exchanges.len(), None));
            exchanges.push(Exchange { job, began: step, answer: None });
            continue;
        };

        let Exchange { job, began, answer } = &mut exchanges[index];
        if rng.one_in(shape.unknown) {
            late.extend(found.is_none().then(|| job.clone()));
            run = run.note(process, job.end(*began, None));
        } else if let Some(found) = found {
            run = run.note(process, job.end(*began, Some(found.clone())));
            *answer = Some((step, found));
        } else {
            open[client] = Some((index, Some(serve(job, &mut states, shape, rng))));
        }
    }
    (if shape.has_revisions { look_back(run, &states, rng) } else { run }, exchanges)
}

fn has_order(state: &State, left: &[&Exchange]) -> bool {
    let Some(first_end) = left.iter().filter_map(|it| Some(it.answer.as_ref()?.0)).min() else { return true };
    (0..left.len()).filter(|index| left[*index].began < first_end).any(|index| {
        let mut next = state.clone();
        let found = left[index].job.execute(&mut next);
        left[index].answer.as_ref().map_or_else(|| next != *state, |(_, own)| *own == found)
            && has_order(&next, &[&left[..index], &left[index + 1..]].concat())
    })
}

#[test]
#[ignore = "slow"]
fn the_model_agrees_with_a_check_that_tries_every_order() {
    let mut violations = 0;
    for seed in 0..3_000 {
        let shape = Shape { clients: 4, keys: 2, steps: 36, has_revisions: false, unknown: 12, stale: 3 };
        let (run, exchanges) = history(seed, shape);
        let is_right = has_order(&State::new(), &Vec::from_iter(&exchanges));
        let property = run.verdict().map(|found| found.property);
        assert_eq!(property, (!is_right).then_some(Property::Linearizability), "{seed}");
        violations += u32::from(!is_right);
    }
    assert!((300..2_700).contains(&violations), "{violations}");
}

/// Returns the shapes of long histories, with few and many clients, keys and unknown outcomes.
fn long_shapes(stale: u64) -> Vec<Shape> {
    let mut shapes = Vec::new();
    for (clients, keys) in [(3, 3), (12, 1), (32, 1), (32, 3), (32, 20)] {
        for (has_revisions, unknown) in [(true, u64::MAX), (true, 6), (false, u64::MAX), (false, 6)] {
            shapes.push(Shape { clients, keys, steps: 3_000, has_revisions, unknown, stale });
        }
    }
    shapes
}

#[test]
#[ignore = "slow"]
fn a_correct_store_with_many_clients_is_decided_and_passes() {
    for shape in long_shapes(u64::MAX) {
        for seed in 0..2 {
            let judge = history(seed, shape).0.directed(Directive::end(None)).judge();
            assert_eq!(judge.verdict(), [], "{seed} {shape:?}");
            assert!(!judge.has_unchecked_transactions(), "{seed} {shape:?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_faulty_store_with_many_clients_fails() {
    for shape in long_shapes(50) {
        assert!(history(0, shape).0.verdict().is_some(), "{shape:?}");
    }
}
