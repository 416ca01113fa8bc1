//! Turns the messages that a bad network has lost or delayed into events, so that the result names the few
//! that matter.

use super::times;
use crate::shrink::plan::{Plan, TimedStep, delivery_of};
use crate::shrink::reducer::Reducer;
use seaworthy_record::record::{MessageFacts, Note, Record};
use seaworthy_runner::build::clients::Clients;
use seaworthy_scenario::{DeliverOne, Fate, MessagePin, NetworkOptions, Pin, Step};
use sim_core::order::sort_by_key;
use sim_core::{DropReason, Interest, Latency, MessageId, Observer, Ratio, RecordKind, Span, Stamp};
use std::collections::BTreeMap;

/// When each message was sent, and when and how it ended.
#[derive(Default)]
struct Journeys(BTreeMap<MessageId, (Stamp, Option<JourneyEnd>)>);

/// When a message was delivered, or when and why it was dropped.
type JourneyEnd = (Stamp, Option<DropReason>);

impl Observer<MessageFacts, Note> for Journeys {
    fn interest(&self) -> Interest {
        Interest::of(&[RecordKind::Sent, RecordKind::Delivered, RecordKind::Dropped])
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        let (id, reason) = match record {
            Record::Sent { id, .. } => {
                self.0.insert(*id, (stamp, None));
                return;
            }
            Record::Delivered { id, .. } => (id, None),
            Record::Dropped { id, reason } => (id, Some(*reason)),
            _ => return,
        };
        if let Some((_, end)) = self.0.get_mut(id) {
            *end = Some((stamp, reason));
        }
    }
}

/// Returns the plan on a network that loses nothing and is never slow, with a pin for each message that it
/// was bad to. All other messages keep their latency. Returns `None` if the network is that good already, or
/// if the failure does not remain.
pub(crate) fn with_pins(reducer: &mut Reducer, plan: &Plan) -> Option<Plan> {
    let mut network = NetworkOptions { loss: Ratio::ZERO, ..plan.header.network.clone() };
    let mut usual = network.latency.longest();
    if let Latency::Bimodal { fast, slow_share, .. } = &mut network.latency {
        usual = fast.1;
        *slow_share = Ratio::ZERO;
    }
    if network == plan.header.network || reducer.budget.is_spent() {
        return None;
    }

    let mut journeys = Journeys::default();
    let (outcome, _) = reducer.run_observed(plan, reducer.limits, &mut journeys)?;
    // The liveness check repairs the network.
    let last = outcome.ending.map_or(u64::MAX, |ending| ending.number);
    let mut journeys: Vec<_> = journeys.0.into_iter().filter(|(_, (sent, _))| sent.number < last).collect();
    sort_by_key(&mut journeys, |(_, (sent, _))| sent.number);

    let clients = Clients::of(&plan.header);
    let pins = journeys.into_iter().filter_map(|(id, (sent, end))| {
        let took = end.map_or(outcome.at, |(stamp, _)| stamp.at).since(sent.at);
        let fate = match end {
            Some((_, Some(DropReason::Loss))) => Fate::Drop,
            _ if took <= usual => return None,
            Some((_, None)) => Fate::Latency(took),
            _ => Fate::Drop,
        };
        let DeliverOne { from, to, kind, term, nth, .. } = delivery_of(&clients, &id);
        Some(TimedStep {
            at: Span::ZERO,
            step: pinned(MessagePin { term, nth, ..MessagePin::new(from, to, kind?, fate) }),
        })
    });

    let mut candidate = Plan { events: pins.chain(plan.events.iter().cloned()).collect(), ..plan.clone() };
    candidate.header.network = network;
    reducer.fails(&candidate)
}

const fn pinned(pin: MessagePin) -> Step {
    Step::Pin(Pin::Message(pin))
}

/// Replaces all pins of one kind of message on one link by the first of them, which then means every such
/// message of its term.
pub(crate) fn fewer_pins(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let before = plan.events.len();
    let mut index = 0;
    while let Some(event) = plan.events.get(index) {
        if let Step::Pin(Pin::Message(pin)) = &event.step {
            let all = MessagePin { nth: None, ..pin.clone() };
            let is_like_it = |event: &TimedStep| {
                matches!(&event.step, Step::Pin(Pin::Message(other))
                    if MessagePin { nth: None, fate: all.fate, ..other.clone() } == all)
            };

            let mut candidate = plan.clone();
            candidate.events.retain(|event| !is_like_it(event));
            if plan.events.iter().position(is_like_it) == Some(index)
                && candidate.events.len() + 1 < plan.events.len()
            {
                candidate.events.insert(index, TimedStep { at: event.at, step: pinned(all) });
                if let Some(done) = reducer.fails(&candidate) {
                    *plan = done;
                }
            }
        }
        index += 1;
    }
    plan.events.len() < before
}

/// Drops a message instead of delaying it, or else rounds its delay.
pub(crate) fn simpler_pins(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let mut changed = false;
    for index in 0..plan.events.len() {
        let Some(Step::Pin(Pin::Message(pin))) = plan.events.get(index).map(|event| event.step.clone())
        else {
            continue;
        };
        let Fate::Latency(latency) = pin.fate else { continue };

        let simpler = [Fate::Drop].into_iter().chain(times::rounder(latency).into_iter().map(Fate::Latency));
        for fate in simpler {
            let mut candidate = plan.clone();
            candidate.events[index].step = pinned(MessagePin { fate, ..pin.clone() });
            if let Some(done) = reducer.fails(&candidate) {
                *plan = done;
                changed = true;
                break;
            }
        }
    }
    changed
}
