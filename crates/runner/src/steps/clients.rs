//! Steps about clients: single calls, and the clients of the workload.

use crate::adapter::{Request, scripted_call};
use crate::request_tracker::CallResult;
use crate::{Halt, Runner};
use seaworthy_checker::record::{Bytes, Outcome};
use seaworthy_checker::violation::Facts;
use seaworthy_kv as kv;
use seaworthy_kv::{Asked, Script, Value};
use seaworthy_scenario::{
    AwaitClients, Call, CallAnswer, CallOutcome, ClientSet, ClientsDone, CompareAndSwap, KeyValue, Keyed,
    Operation, Predicate, ReadKind, Step, Target,
};
use sim_core::{ProcessId, Span};
use std::collections::BTreeMap;

/// The calls that no step waited for, in the order of their steps.
#[derive(Clone, Debug, Default)]
pub(crate) struct OpenCalls {
    calls: BTreeMap<u64, OpenCall>,
    /// The key of each call in `calls`, by client and number.
    keys: BTreeMap<(ProcessId, u64), u64>,
    /// The number of calls so far.
    count: u64,
}

impl OpenCalls {
    fn push(&mut self, open: OpenCall) {
        self.keys.insert((open.client, open.number), self.count);
        self.calls.insert(self.count, open);
        self.count += 1;
    }

    /// Removes the calls that have returned, and returns them in the order of their steps.
    fn take(&mut self, returned: Vec<(ProcessId, u64)>) -> Vec<OpenCall> {
        let mut keys: Vec<u64> = returned.iter().filter_map(|call| self.keys.remove(call)).collect();
        keys.sort_unstable();
        keys.iter().filter_map(|key| self.calls.remove(key)).collect()
    }

    /// Returns how long the open calls of a client can take.
    fn longest(&self, client: ProcessId) -> Span {
        let keys = self.keys.range((client, 0)..=(client, u64::MAX));
        keys.filter_map(|(_, key)| self.calls.get(key)).fold(Span::ZERO, |sum, open| sum.plus(open.within))
    }
}

/// A call that its step does not wait for.
#[derive(Clone, Debug)]
pub(crate) struct OpenCall {
    client: ProcessId,
    number: u64,
    within: Span,
    expect: Option<CallAnswer>,
    /// Whether the call goes to one node only.
    to_one: bool,
    /// The path of the step in the scenario.
    path: String,
}

impl Runner<'_> {
    pub(super) fn request_clients(
        &mut self,
        step: &Step,
        set: &ClientSet,
        request: impl Fn() -> Request,
    ) -> Result<(), Halt> {
        // Only clients of the workload can start and stop.
        let mut processes: Vec<ProcessId> = self.memory.clients.workers().collect();
        if let Some(target) = &set.clients {
            let asked = self.nodes(step, target)?;
            processes.retain(|process| asked.contains(process));
        }
        let named = set.clients.as_ref().map_or_else(|| "all".to_string(), Target::to_string);
        self.annotate(format_args!("{} ({named})", super::verb(step)));
        for process in processes {
            self.sim.request(process, request());
        }
        Ok(())
    }

    pub(super) fn await_clients(&mut self, awaited: &AwaitClients) -> Result<(), Halt> {
        let done = Predicate::ClientsDone(ClientsDone { clients: awaited.clients.clone() });
        let deadline = self.sim.now().after(awaited.within);
        if self.advance_until(&done, deadline)? {
            self.annotate("waited until the clients are done");
            return Ok(());
        }
        let reason = self.evaluator().explain(&done).err().unwrap_or_default().text;
        Err(self.failed(None, Facts::ClientsNotDone { within: awaited.within, reason }))
    }

    pub(super) fn call(&mut self, step: &Step, call: &Call) -> Result<(), Halt> {
        let to = call.to.as_ref().map(|target| self.one(step, target)).transpose()?;
        let client = self.memory.clients.caller(&call.client).expect("every client of a `call` step exists");
        let calls_made = self.calls_made.entry(client).or_default();
        *calls_made += 1;
        let open = OpenCall {
            client,
            number: *calls_made,
            within: call.within,
            expect: call.expect.clone(),
            to_one: to.is_some(),
            path: self.path.text(),
        };
        self.sim.observer_mut().requests.expect_call(client, open.number, call.within);
        let (Operation::Get(Keyed { key })
        | Operation::Delete(Keyed { key })
        | Operation::Put(KeyValue { key, .. })
        | Operation::Append(KeyValue { key, .. })
        | Operation::Cas(CompareAndSwap { key, .. })) = &call.op;
        let key_name = Some(key.as_str().into());
        let script = Script { asked: self.asked(call), to: to.map(|to| to.0), within: call.within, key_name };
        // Views know a client only by its number.
        let number = client.0 - self.scenario.nodes;
        self.annotate(super::Lazy(|| {
            let whom = to.map(|to| format!(" on node {to}")).unwrap_or_default();
            // The name that a client has by default says nothing.
            let name =
                if call.client.as_str() == "caller" { String::new() } else { format!(" ({})", call.client) };
            format!("client {number}{name} calls {}{whom}", scripted_call(&script).describe(false))
        }));
        self.sim.request(client, Request::Call(Box::new(script)));
        if !call.wait {
            self.open_calls.push(open);
            return Ok(());
        }
        // The client makes its earlier calls first.
        let longest = call.within.plus(self.open_calls.longest(client));
        self.wait_for(&open, longest)?;
        let result = self.checked_result(&open)?;
        self.sim.observer_mut().requests.forget_call(open.client, open.number);
        self.bind_result(call.bind.as_ref(), result.by.into_iter().collect(), "no node answered the call")
    }

    fn asked(&self, call: &Call) -> Asked {
        let number = |key| *self.memory.keys.get(key).expect("every key of the scenario has a number");
        let value = |text: &String| Value::new(text.as_bytes());
        Asked::Write(match &call.op {
            Operation::Get(keyed) => {
                let by = call.kind.map_or(kv::ReadKind::Log, |kind| match kind {
                    ReadKind::ReadIndex => kv::ReadKind::ReadIndex,
                    ReadKind::Lease => kv::ReadKind::Lease,
                    ReadKind::Follower => kv::ReadKind::Follower,
                    ReadKind::Local => kv::ReadKind::Local,
                });
                return Asked::Read { key: number(&keyed.key), by };
            }
            Operation::Put(put) => kv::Operation::Put { key: number(&put.key), value: value(&put.value) },
            Operation::Cas(cas) => kv::Operation::Cas {
                key: number(&cas.key),
                expected: cas.expected.as_ref().map(value),
                value: value(&cas.value),
            },
            Operation::Append(more) => {
                kv::Operation::Append { key: number(&more.key), value: value(&more.value) }
            }
            Operation::Delete(keyed) => kv::Operation::Delete { key: number(&keyed.key) },
        })
    }

    /// Waits for the result of a call. Every call returns within its time limit.
    fn wait_for(&mut self, open: &OpenCall, longest: Span) -> Result<(), Halt> {
        let (client, number) = (open.client, open.number);
        let deadline = self.sim.now().after(longest);
        if self.sim.observer().requests.call_result(client, number).is_none() {
            self.run_to(deadline, |sim| sim.observer().requests.call_result(client, number).is_some())?;
        }
        Ok(())
    }

    /// Returns the result of a call. Fails if it is not the expected one.
    fn checked_result(&self, open: &OpenCall) -> Result<CallResult, Halt> {
        let failed = |facts| self.failed_at(&open.path, None, facts);
        let Some(result) = self.sim.observer().requests.call_result(open.client, open.number) else {
            return Err(failed(Facts::CallNotReturned {}));
        };
        match &open.expect {
            Some(expected) if !is_met(expected, result, open.to_one) => {
                let expected = serde_json::to_string(expected).unwrap_or_default();
                Err(failed(Facts::UnexpectedCallResult { returned: words(result), expected }))
            }
            _ => Ok(result.clone()),
        }
    }

    /// Checks the results of returned calls that no step waited for.
    pub(crate) fn check_open_calls(&mut self) -> Result<(), Halt> {
        let returned = self.sim.observer_mut().requests.take_returned();
        if returned.is_empty() {
            return Ok(());
        }
        let result = self.open_calls.take(returned);
        result.iter().try_for_each(|open| self.checked_result(open).map(|_| ()))
    }

    /// Waits for the open calls with an expected result, at the end of the run.
    pub(crate) fn finish_calls(&mut self) -> Result<(), Halt> {
        self.open_calls.calls.retain(|_, open| open.expect.is_some());
        let open = self.open_calls.calls.values();
        let longest = open.fold(Span::ZERO, |sum, open| sum.plus(open.within));
        while let Some(open) = self.open_calls.calls.values().next().cloned() {
            self.wait_for(&open, longest)?;
            self.check_open_calls()?;
            if self.sim.observer().requests.call_result(open.client, open.number).is_none() {
                self.checked_result(&open)?;
            }
        }
        Ok(())
    }
}

/// Whether the result of a call is the expected one.
fn is_met(expected: &CallAnswer, result: &CallResult, to_one: bool) -> bool {
    let is_open = matches!(result.outcome, Outcome::Unknown | Outcome::Refused);
    match expected {
        CallAnswer::Timeout => is_open && result.is_late,
        CallAnswer::NotLeader => is_open && !result.is_late && to_one,
        CallAnswer::Ok => result.counts_as() == Some(CallOutcome::Ok),
        CallAnswer::Mismatch => result.counts_as() == Some(CallOutcome::Mismatch),
        CallAnswer::NotFound => result.counts_as() == Some(CallOutcome::NotFound),
        CallAnswer::Value(text) => matches!(
            &result.outcome,
            Outcome::Read(Some(found)) | Outcome::Mismatch(Some(found)) if *found.0 == *text.as_bytes()
        ),
    }
}

/// Describes the result of a call.
fn words(result: &CallResult) -> String {
    let value = |found: &Option<Bytes>| match found {
        Some(found) => format!("{:?}", found.to_string()),
        None => "nothing".to_string(),
    };
    match &result.outcome {
        Outcome::Read(Some(found)) => value(&Some(found.clone())),
        Outcome::Read(None) => "not_found".to_string(),
        Outcome::Done => "ok".to_string(),
        Outcome::Length(length) => format!("ok, {length} bytes"),
        Outcome::Deleted(true) => "ok, deleted".to_string(),
        Outcome::Deleted(false) => "not_found".to_string(),
        Outcome::Mismatch(found) => format!("mismatch, the value is {}", value(found)),
        Outcome::Refused | Outcome::Unknown if result.is_late => "timeout".to_string(),
        Outcome::Refused => "not_leader".to_string(),
        Outcome::Unknown => "no answer that shows whether it took effect".to_string(),
    }
}
