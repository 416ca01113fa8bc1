//! Calls between programs, over a network that loses, repeats and reorders messages.
//!
//! As over a connection, a request is handled at most once, and a call ends once: with its reply, or when its
//! time is up.

use crate::host::packet::{Packet, PacketKind};
use sim_core::ProcessId;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// The number of requests that a node remembers per caller. It ignores older ones, whose calls have long
/// failed.
const REMEMBERED_MAX: usize = 1_024;

#[derive(Clone, Debug)]
enum RequestState {
    /// The request waits for an earlier one.
    Waiting(Arc<Packet>),
    Serving,
    Answered,
}

/// The calls that one node makes and serves.
#[derive(Clone, Debug, Default)]
pub(super) struct Calls {
    /// Its open calls, oldest first: when each fails, and its number.
    open: VecDeque<(u64, u64)>,
    /// The requests that have arrived, by caller and call.
    arrived: BTreeMap<ProcessId, BTreeMap<(u32, u64), RequestState>>,
    /// The requests that the program handles, by the number of their reply.
    serving: BTreeMap<u64, (ProcessId, Arc<Packet>)>,
    served: u64,
}

impl Calls {
    pub(super) fn begin(&mut self, number: u64, deadline: u64) {
        self.open.push_back((deadline, number));
    }

    /// Ends a call. Returns whether it was open.
    pub(super) fn end(&mut self, number: u64) -> bool {
        let Some(index) = self.open.iter().position(|(_, open)| *open == number) else { return false };
        self.open.remove(index);
        true
    }

    pub(super) fn deadline(&self) -> Option<u64> {
        self.open.front().map(|(deadline, _)| *deadline)
    }

    /// Ends a call whose time is up, and returns its number.
    pub(super) fn expire(&mut self, now: u64) -> Option<u64> {
        self.deadline().filter(|deadline| *deadline <= now)?;
        self.open.pop_front().map(|(_, number)| number)
    }

    /// Takes a request. Returns the number of its reply if the program must handle it now.
    pub(super) fn arrive(&mut self, from: ProcessId, request: &Arc<Packet>, after: u64) -> Option<u64> {
        let arrived = self.arrived.entry(from).or_default();
        if arrived.contains_key(&request.call) {
            return None;
        }

        let before = (request.call.0, after);
        // A stream can be idle for longer than its last call is remembered.
        let is_forgotten = arrived.len() == REMEMBERED_MAX
            && arrived.first_key_value().is_some_and(|(oldest, _)| before < *oldest);
        let waits =
            after != 0 && !is_forgotten && !matches!(arrived.get(&before), Some(RequestState::Answered));
        let progress = if waits { RequestState::Waiting(request.clone()) } else { RequestState::Serving };
        arrived.insert(request.call, progress);

        if arrived.len() > REMEMBERED_MAX {
            let (oldest, _) = arrived.pop_first()?;
            if oldest == request.call {
                return None;
            }
        }
        if waits { None } else { Some(self.serve(from, request.clone())) }
    }

    fn serve(&mut self, from: ProcessId, request: Arc<Packet>) -> u64 {
        self.served += 1;
        self.serving.insert(self.served, (from, request));
        self.served
    }

    /// Returns the caller and the request that a reply answers.
    pub(super) fn answer(&mut self, number: u64) -> Option<(ProcessId, Arc<Packet>)> {
        let (from, request) = self.serving.remove(&number)?;
        if let Some(progress) = self.arrived.get_mut(&from).and_then(|arrived| arrived.get_mut(&request.call))
        {
            *progress = RequestState::Answered;
        }
        Some((from, request))
    }

    /// Returns the request that has waited for the answer to `call`, with the number of its reply.
    pub(super) fn next_after(&mut self, from: ProcessId, call: (u32, u64)) -> Option<(u64, Arc<Packet>)> {
        let mut later = self.arrived.get_mut(&from)?.range_mut(call..=(call.0, u64::MAX));
        let (request, progress) = later.find_map(|(_, progress)| {
            let RequestState::Waiting(request) = progress else { return None };
            let is_next = matches!(request.kind, PacketKind::Request { after, .. } if after == call.1);
            is_next.then_some((request.clone(), progress))
        })?;
        *progress = RequestState::Serving;
        Some((self.serve(from, request.clone()), request))
    }

    /// Returns the requests that the program handles.
    pub(super) fn unanswered(&self) -> impl Iterator<Item = &Arc<Packet>> {
        self.serving.values().map(|(_, request)| request)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::inference::ObservedCall;
    use seaworthy_record::record::MessageFacts;

    const CALLER: ProcessId = ProcessId(1);

    fn arrive(calls: &mut Calls, call: (u32, u64), after: u64) -> Option<u64> {
        let observed = ObservedCall {
            facts: MessageFacts::other("Ping", 0),
            has_position: false,
            entries: Vec::new(),
            has_text: false,
        };
        let kind = PacketKind::Request { method: 0, after, shown: observed.facts, observed };
        let request = Packet { call, kind, bytes: Vec::new() };
        calls.arrive(CALLER, &Arc::new(request), after)
    }

    #[test]
    fn a_request_is_handled_once_even_when_it_is_forgotten() {
        let mut calls = Calls::default();
        for number in 1..=2_000 {
            assert!(arrive(&mut calls, (1, number), 0).is_some());
        }
        assert_eq!([1, 2_000].map(|number| arrive(&mut calls, (1, number), 0)), [None, None]);
        assert!(arrive(&mut calls, (2, 1), 0).is_some(), "the caller has restarted");
    }

    #[test]
    fn a_request_that_overtakes_the_one_before_it_waits_for_its_answer() {
        let mut calls = Calls::default();
        assert_eq!(arrive(&mut calls, (1, 7), 5), None);
        let first = arrive(&mut calls, (1, 5), 0).unwrap();
        assert_eq!(arrive(&mut calls, (1, 8), 7), None);
        assert_eq!(calls.answer(first).unwrap().1.call, (1, 5));
        assert_eq!(calls.next_after(CALLER, (1, 5)).unwrap().1.call, (1, 7));
        assert!(calls.next_after(CALLER, (1, 5)).is_none());
    }

    #[test]
    fn a_stream_goes_on_after_its_last_call_is_forgotten() {
        let mut calls = Calls::default();
        for number in 1..=2_000 {
            let reply = arrive(&mut calls, (1, number), 0).unwrap();
            calls.answer(reply);
        }
        assert!(arrive(&mut calls, (1, 2_001), 1).is_some());
        assert_eq!(arrive(&mut calls, (1, 2_003), 2_002), None);
    }

    #[test]
    fn a_call_ends_once() {
        let mut calls = Calls::default();
        calls.begin(1, 10);
        calls.begin(2, 20);
        assert_eq!([calls.expire(9), calls.expire(10), calls.expire(10)], [None, Some(1), None]);
        assert_eq!([calls.end(1), calls.end(2), calls.end(2)], [false, true, false]);
    }
}
