//! Collects the commands and queries that clients send to a server.
//!
//! Only the model of a Rust test can check them. The runner does that with [`check_service`], and records
//! what it finds.
//!
//! [`check_service`]: crate::linear::check_service

use crate::linear::ServiceCall;
use seaworthy_record::record::{Action, Call, Outcome, Return};
use sim_core::small_map::SmallMap;

/// The calls that were not refused.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct ServiceCalls {
    /// By the record with which each began.
    all: SmallMap<u64, ServiceCall>,
    /// By client: the record with which its open call began.
    open: SmallMap<u64, u64>,
    /// Whether a recovery has undone an unknown part of them.
    pub(super) has_recovery: bool,
}

impl ServiceCalls {
    pub(super) fn call(&mut self, record: u64, call: &Call) {
        let (Action::Execute(request) | Action::Query(request)) = &call.action else { return };
        let is_query = matches!(call.action, Action::Query(_));

        self.open.insert(call.client, record);
        self.all
            .insert(record, ServiceCall { request: request.clone(), is_query, began: record, answer: None });
    }

    /// Ends a call. Returns whether it was a command or a query.
    pub(super) fn end(&mut self, record: u64, back: &Return) -> bool {
        let Some(began) = self.open.remove(&back.client) else { return false };
        match (&back.outcome, self.all.get_mut(&began)) {
            (Outcome::Answer { answer, .. }, Some(call)) => call.answer = Some((record, answer.clone())),
            (Outcome::Refused, _) => drop(self.all.remove(&began)),
            _ => {}
        }
        true
    }

    /// Returns the calls in the order of their beginnings.
    pub(super) fn all(&self) -> impl Iterator<Item = &ServiceCall> {
        self.all.values()
    }
}
