//! A store with every further operation, inside its clients. It executes a task at once, and may have a bug.
//!
//! Its log is the history of the key "". It executes every seventh task without giving the answer.

use super::fake_server::{Deed, Fake, emit, frames};
use crate::host::frames::ToProgram;
use crate::host::server_implementation;
use crate::host::value::Value;
use seaworthy_outcome::Outcome;
use seaworthy_runner::{Run, Unavailable};
use seaworthy_scenario::Scenario;
use sim_core::program::{Death, Input, Instance, Module, Output, Stalls, Thread};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

const SECOND: u64 = 1_000_000_000;

type Pairs = Vec<(String, String)>;

#[derive(Clone, Default)]
struct Answer {
    values: Vec<String>,
    position: Option<u64>,
    pairs: Pairs,
}

#[derive(Default)]
pub(super) struct Data {
    /// The changes of each revision. An empty value deletes its key.
    pub(super) history: Vec<Pairs>,
    /// The lifetime and the end of the lease of each key.
    leases: BTreeMap<String, (u64, u64)>,
    permitted: BTreeSet<String>,
    answers: BTreeMap<String, Answer>,
    /// The operation of each task.
    pub(super) asked: Vec<String>,
    pub(super) repeats: u64,
    pub(super) users: Vec<String>,
}

#[derive(Clone)]
pub(super) struct Store {
    fields: &'static str,
    bug: &'static str,
    pub(super) data: Arc<Mutex<Data>>,
    /// The next position of each watch, by its task.
    watches: BTreeMap<u64, u64>,
}

impl Store {
    pub(super) fn new(fields: &'static str, bug: &'static str) -> Self {
        Self { fields, bug, data: Arc::default(), watches: BTreeMap::new() }
    }

    /// Runs a workload with these further fields. Asserts that a second run is the same.
    pub(super) fn run(&self, work: &str, steps: &str) -> Outcome {
        let outcome = self.run_once(work, steps).unwrap();
        assert_eq!(outcome, self.run_once(work, steps).unwrap());
        outcome
    }

    pub(super) fn run_once(&self, work: &str, steps: &str) -> Result<Outcome, Unavailable> {
        let text = format!(
            r#"{{ "name": "store", "nodes": 3, "steps": [{steps} {{ "await_clients": {{ "within": "200s" }} }}],
                 "workload": {{ "clients": 3, "operations": 80, "think": ["0ms", "400ms"], "server": {{ {work} }},
                                "mix": {{ "get": 1, "put": 3, "cas": 1, "delete": 1 }} }} }}"#
        );
        let scenario = Scenario::parse("store.json", &text).unwrap();
        let nodes = Fake::new("", |_| Deed::Serve);
        let server =
            server_implementation(nodes.server("1"), Arc::new(nodes), Arc::new(self.clone())).unwrap();

        *self.data.lock().unwrap() = Data::default();
        (0..3).fold(Run::new(&scenario), |run, node| run.implementation(node, server.clone())).run()
    }

    fn answer(&mut self, task: &Value<'_>, now: u64, outputs: &mut Vec<Output>) {
        let number = task.at(&[1]).number();
        let mut data = self.data.lock().unwrap();
        data.asked.push(task.at(&[2]).text());
        let first_position = match task.at(&[2]).text().as_str() {
            "Watch" => Some(data.revision() + 1),
            "WatchFrom" if self.bug == "future_watch" => {
                Some(task.at(&[8, 0]).number().min(data.revision() + 1))
            }
            "WatchFrom" => Some(task.at(&[8, 0]).number()),
            _ => None,
        };
        if let Some(position) = first_position {
            self.watches.insert(number, position);
            return;
        }

        let id = task.at(&[12]).text();
        let first = if id.is_empty() { None } else { data.answers.get(&id).cloned() };
        data.repeats += u64::from(first.is_some());
        let answer = match first {
            Some(first) if self.bug != "forgets_ids" => first,
            _ => data.execute(task, self.bug, now),
        };
        data.answers.insert(id, answer.clone());

        let status = if data.asked.len().is_multiple_of(7) { 2 } else { 0 };
        let values = Value::list(answer.values.iter().map(String::as_str));
        let pairs = Value::list(answer.pairs.iter().flat_map(|(key, value)| [key.as_str(), value.as_str()]));
        let hides_revision = self.bug == "old_key_in_range";
        let position =
            if hides_revision { Value::Nil } else { answer.position.map_or(Value::Nil, Value::from) };
        emit([Value::Number(14), number.into(), Value::Number(status), values, position, pairs], outputs);
    }

    fn report(&mut self, outputs: &mut Vec<Output>) {
        let data = self.data.lock().unwrap();
        for (task, next) in &mut self.watches {
            let mut positions = Vec::from_iter(*next..=data.revision());
            *next = (*next).max(data.revision() + 1);
            if self.fields.contains("Redelivers") {
                positions.extend(positions.clone().into_iter().rev());
            }
            if self.bug == "skips_entry" {
                positions.retain(|position| *position != 20);
            }

            let progress = [Value::Number(17), (*task).into(), data.revision().into()];
            if self.bug == "early_progress" {
                emit(progress.clone(), outputs);
            }
            for position in positions {
                let changes = &data.history[usize::try_from(position).unwrap() - 1];
                for (key, value) in
                    &changes[usize::from(self.bug == "half_a_transaction" && changes.len() > 1)..]
                {
                    let [key, value] = [key, value].map(|text| text.as_str().into());
                    emit([Value::Number(15), (*task).into(), position.into(), key, value], outputs);
                }
            }
            emit(progress, outputs);
        }
    }
}

impl Data {
    fn revision(&self) -> u64 {
        self.history.len() as u64
    }

    fn state(&self, revision: u64) -> BTreeMap<String, String> {
        let changes = self.history.iter().take(usize::try_from(revision).unwrap());
        changes.flatten().cloned().collect()
    }

    fn get(&self, key: &str) -> String {
        self.state(self.revision()).remove(key).unwrap_or_default()
    }

    fn put(&mut self, key: &str, value: &str) {
        self.history.push(vec![(key.into(), value.into())]);
    }

    fn execute(&mut self, task: &Value<'_>, bug: &str, now: u64) -> Answer {
        let ended = Vec::from_iter(
            self.leases.iter().filter(|(_, (_, end))| *end <= now).map(|(key, _)| key.clone()),
        );
        if bug != "no_expiry" {
            for key in &ended {
                self.leases.remove(key);
                self.put(key, "");
            }
        }

        let [operation, key, expected, mut value] = [2, 5, 6, 7].map(|field| task.at(&[field]).text());
        let number = task.at(&[8, 0]).number();
        let mut answer = Answer { values: vec![self.get(&key)], ..Answer::default() };
        if bug == "cuts_values" {
            value.truncate(512);
        }

        match operation.as_str() {
            "Get" => {}
            "CompareAndSwap" if answer.values[0] != expected => {}
            "Put" | "CompareAndSwap" | "Delete" | "Append" => self.put(&key, &value),
            "Range" | "RangeAt" => answer.pairs = self.range(&key, number, bug),
            "Transact" => answer.pairs = self.transact(task, bug),
            "Read" => {
                let entry = |at: &Value<'_>| self.history.get(usize::try_from(at.number()).unwrap() - 1);
                let values = task.at(&[8]).items().iter().map(|at| entry(at).map(|it| it[0].1.clone()));
                return Answer { values: values.map(Option::unwrap_or_default).collect(), ..answer };
            }
            other => {
                return Answer {
                    values: vec![self.on_other(other, &key, &value, number, bug, now)],
                    ..answer
                };
            }
        }
        Answer { position: Some(self.revision()), ..answer }
    }

    /// Reads at a revision, or else at the current one.
    fn range(&self, prefix: &str, revision: u64, bug: &str) -> Pairs {
        let is_current = revision == 0 || bug == "ignores_revision";
        let mut state = self.state(if is_current { self.revision() } else { revision });
        if bug == "old_key_in_range" {
            state.extend(self.state(self.revision().saturating_sub(5)).remove_entry("k0"));
        }
        state.into_iter().filter(|(key, _)| key.starts_with(prefix)).collect()
    }

    fn transact(&mut self, task: &Value<'_>, bug: &str) -> Pairs {
        let pairs = |field: usize| {
            Pairs::from_iter(task.at(&[field]).items().chunks(2).map(|it| (it[0].text(), it[1].text())))
        };
        let found = task.at(&[9]).items().iter().map(|key| (key.text(), self.get(&key.text()))).collect();

        let mut writes = pairs(11);
        if bug == "writes_one_key" {
            writes.truncate(1);
        }
        if !writes.is_empty() && pairs(10).iter().all(|(key, expected)| self.get(key) == *expected) {
            self.history.push(writes);
        }
        found
    }

    /// Executes an operation that names no revision.
    fn on_other(
        &mut self,
        operation: &str,
        key: &str,
        value: &str,
        number: u64,
        bug: &str,
        now: u64,
    ) -> String {
        match operation {
            "Publish" if bug == "drops_append" && value.starts_with("1.2") => {}
            "Publish" => self.put("", value),
            "Lease" => {
                let lifetime = if bug == "short_leases" { number - 2 * SECOND } else { number };
                self.leases.insert(key.into(), (lifetime, now + lifetime));
                self.put(key, value);
                return key.into();
            }
            "Renew" => {
                let lease = self.leases.get_mut(value);
                return lease.map(|(lifetime, end)| *end = now + *lifetime).is_some().to_string();
            }
            "Revoke" if bug != "ignores_revoke" && self.leases.remove(value).is_some() => self.put(value, ""),

            "Permit" if number == 1 => drop(self.permitted.insert(key.into())),
            "Permit" if bug != "keeps_permission" => drop(self.permitted.remove(key)),
            "Access" => return self.permitted.contains(key).to_string(),
            _ => {}
        }
        String::new()
    }
}

impl Module for Store {
    fn start(&self, _: u8) -> Result<Box<dyn Instance>, Death> {
        Ok(self.copy())
    }
}

impl Instance for Store {
    fn step(
        &mut self,
        input: Input<'_>,
        _: &mut Stalls,
        outputs: &mut Vec<Output>,
    ) -> Result<Option<u64>, Death> {
        for frame in frames(input.frames) {
            let is = |kind: ToProgram| frame.at(&[0]).number() == kind as u64;
            if is(ToProgram::Describe) {
                let fields = Value::list(self.fields.split(' '));
                emit([Value::Number(0), fields, Value::Nil, Value::Number(2_000)], outputs);
            } else if is(ToProgram::InitialMembers) {
                self.data.lock().unwrap().users = frame.at(&[2]).items().iter().map(Value::text).collect();
            } else if is(ToProgram::Task) {
                self.answer(&frame, input.now, outputs);
            }
        }

        // The simulator ignores the watches that it has ended. The first one may still run.
        while self.watches.len() > 8 {
            let oldest = *self.watches.keys().nth(1).unwrap();
            self.watches.remove(&oldest);
        }
        self.report(outputs);
        Ok((!self.watches.is_empty()).then_some(input.now + SECOND / 2))
    }

    fn copy(&self) -> Box<dyn Instance> {
        Box::new(self.clone())
    }

    fn threads(&self) -> Vec<Thread> {
        Vec::new()
    }
}
