//! Waits for the calls of clients, and compares their results with the expected ones.
//!
//! A `call` with `"wait": false` stays open while later steps run. Its `expect` is checked when it returns.
//! At the end, the run waits for each open call that expects a result.

use crate::driver::step_path::without_rounds;
use crate::driver::{Driver, Halt};
use crate::observers::requests::CallResult;
use seaworthy_record::record::{Bytes, Outcome};
use seaworthy_record::text::literal;
use seaworthy_record::violation::Facts;
use seaworthy_scenario::{CallAnswer, CallOutcome};
use sim_core::{ProcessId, Span};
use std::collections::BTreeMap;

/// The calls that no step waited for, in the order of their steps.
#[derive(Clone, Debug, Default)]
pub struct OpenCalls {
    calls: BTreeMap<u64, OpenCall>,
    /// The key of each call in `calls`, by client and number.
    keys: BTreeMap<(ProcessId, u64), u64>,
    /// The number of calls so far.
    count: u64,
}

impl OpenCalls {
    pub(crate) fn push(&mut self, open: OpenCall) {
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
    pub fn longest(&self, client: ProcessId) -> Span {
        self.of(client).fold(Span::ZERO, |sum, open| sum.plus(open.within))
    }

    /// Returns whether an open call of a client has an expected result.
    pub(crate) fn expects_result(&self, client: ProcessId) -> bool {
        self.of(client).any(|open| open.expect.is_some())
    }

    fn of(&self, client: ProcessId) -> impl Iterator<Item = &OpenCall> {
        let keys = self.keys.range((client, 0)..=(client, u64::MAX));
        keys.filter_map(|(_, key)| self.calls.get(key))
    }
}

/// A call that its step does not wait for.
#[derive(Clone, Debug)]
pub(crate) struct OpenCall {
    pub(crate) client: ProcessId,
    pub(crate) number: u64,
    pub(crate) within: Span,
    pub(crate) expect: Option<CallAnswer>,
    /// Whether the call goes to one node only.
    pub(crate) to_one: bool,
    /// The path of the step in the scenario.
    pub(crate) path: String,
}

impl Driver<'_> {
    /// Waits for the result of a call. Every call returns within its time limit.
    pub(crate) fn wait_for(&mut self, open: &OpenCall, longest: Span) -> Result<(), Halt> {
        let client = open.client;
        let number = open.number;
        let deadline = self.sim.now().after(longest);
        if self.sim.observer().requests.call_result(client, number).is_none() {
            self.run_to(deadline, |sim| sim.observer().requests.call_result(client, number).is_some())?;
        }
        Ok(())
    }

    /// Returns the result of a call. Fails if it is not the expected one.
    pub(crate) fn checked_result(&mut self, open: &OpenCall) -> Result<CallResult, Halt> {
        self.track_call(open);

        let failed = |facts| self.failed_at(&open.path, None, facts);
        let Some(result) = self.sim.observer().requests.call_result(open.client, open.number) else {
            return Err(failed(Facts::CallNotReturned {}));
        };

        let may_mean_not_leader = self.kinds.cluster.may_mean_not_leader(&self.sim, open.client, open.number);
        match &open.expect {
            Some(CallAnswer::NotLeader) if may_mean_not_leader && result.outcome == Outcome::Refused => {
                Ok(result.clone())
            }
            Some(expected) if !is_met(expected, result, open.to_one) => {
                let expected = serde_json::to_string(expected).unwrap_or_default();
                Err(failed(Facts::UnexpectedCallResult { returned: words(result), expected }))
            }
            _ => Ok(result.clone()),
        }
    }

    /// Counts the step of a call as idle if it expects no result and has not been served.
    fn track_call(&mut self, open: &OpenCall) {
        let result = self.sim.observer().requests.call_result(open.client, open.number);
        let is_served = result.is_some_and(|it| !matches!(it.outcome, Outcome::Unknown | Outcome::Refused));
        if open.expect.is_none() && !is_served {
            self.idle().add_unserved_call(without_rounds(&open.path));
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
        let calls = core::mem::take(&mut self.open_calls.calls).into_iter();
        let (expected, others): (BTreeMap<_, _>, _) = calls.partition(|(_, open)| open.expect.is_some());
        self.open_calls.calls = expected;

        let open = self.open_calls.calls.values();
        let longest = open.fold(Span::ZERO, |sum, open| sum.plus(open.within));
        while let Some(open) = self.open_calls.calls.values().next().cloned() {
            self.wait_for(&open, longest)?;
            self.check_open_calls()?;
            if self.sim.observer().requests.call_result(open.client, open.number).is_none() {
                self.checked_result(&open)?;
            }
        }

        for open in others.values() {
            self.track_call(open);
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
        CallAnswer::Value(text) => match &result.outcome {
            Outcome::Read(Some(found)) | Outcome::Mismatch(Some(found)) => *found.0 == *text.as_bytes(),
            Outcome::Answer { answer, .. } => **answer == **text,
            _ => false,
        },
    }
}

/// Describes the result of a call.
fn words(result: &CallResult) -> String {
    let value = |found: &Option<Bytes>| match found {
        Some(found) => found.quoted(),
        None => "nothing".to_string(),
    };
    match &result.outcome {
        Outcome::Read(Some(found)) => value(&Some(found.clone())),
        Outcome::Read(None) => "not_found".to_string(),
        Outcome::Answer { answer, .. } => literal(answer),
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
