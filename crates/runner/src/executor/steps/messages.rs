//! Steps about messages in flight and future messages.

use super::marks::mark_kind;
use crate::driver::Halt;
use crate::driver::predicates::listed;
use crate::executor::Executor;
use crate::executor::steps::ProcessNames;
use crate::setup::set_pin;
use core::fmt;
use seaworthy_record::record::MESSAGE_KINDS;
use seaworthy_scenario::{
    Deliver, DeliverOne, DropAfter, HowMany, MessageKind, Pending, Pin, Step, Target, Unpin,
};
use sim_core::{Fault, MessageId, ProcessId};

/// The maximum number of held messages that one step delivers.
const DELIVERIES_MAX: usize = 100_000;

/// A filter for messages by sender, receiver and kind. `None` matches any.
struct MessageFilter {
    from: Vec<Option<ProcessId>>,
    to: Vec<Option<ProcessId>>,
    kind: Option<u8>,
    /// The number of nodes.
    count: u16,
}

impl MessageFilter {
    fn has(&self, id: &MessageId) -> bool {
        let among = |ends: &[Option<ProcessId>], end| ends.iter().any(|one| one.is_none_or(|one| one == end));
        among(&self.from, id.from) && among(&self.to, id.to) && self.kind.is_none_or(|kind| kind == id.kind)
    }

    /// Returns the filter as the facts of a violation have it. It is a part of their signature.
    fn links(&self) -> String {
        let [from, to] = [&self.from, &self.to].map(|ends| {
            ends.iter()
                .copied()
                .collect::<Option<Vec<_>>>()
                .map_or_else(|| "*".to_string(), |ends| listed(&ends))
        });
        let kind = self.kind.map(|kind| format!("{} ", MESSAGE_KINDS[usize::from(kind)]));
        format!("{}{from}→{to}", kind.unwrap_or_default())
    }

    fn ends(&self) -> impl Iterator<Item = (Option<ProcessId>, Option<ProcessId>)> + use<> {
        let to = self.to.clone();
        self.from.clone().into_iter().flat_map(move |from| to.clone().into_iter().map(move |to| (from, to)))
    }
}

/// A filter for the term and the number of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
struct TermFilter {
    term: Option<u64>,
    nth: Option<u32>,
}

impl TermFilter {
    fn has(&self, id: &MessageId) -> bool {
        self.term.is_none_or(|term| term == id.epoch) && self.nth.is_none_or(|nth| nth == id.ordinal)
    }
}

impl fmt::Display for TermFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(term) = self.term {
            write!(f, " of term {term}")?;
        }
        self.nth.iter().try_for_each(|nth| write!(f, " number {nth}"))
    }
}

impl fmt::Display for MessageFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(kind) = self.kind {
            write!(f, "{} ", MESSAGE_KINDS[usize::from(kind)])?;
        }
        f.write_str("messages")?;
        for (word, ends) in [("from", &self.from), ("to", &self.to)] {
            if let Some(processes) = &ends.iter().copied().collect::<Option<Vec<ProcessId>>>() {
                write!(f, " {word} {}", ProcessNames { processes, count: self.count })?;
            }
        }
        Ok(())
    }
}

impl Executor<'_> {
    pub(super) fn drop_after(&mut self, step: &Step, drop: &DropAfter) -> Result<(), Halt> {
        let count = drop.count;
        let rest = format!(" after the next {count}");
        self.each(step, &drop.from, &rest, |process| Fault::DropAfter { process, count })
    }

    pub(super) fn pin(&mut self, step: &Step, pin: &Pin) -> Result<(), Halt> {
        self.driver.annotate(
            mark_kind(step),
            super::Lazy(|| format!("pin {}", serde_json::to_string(pin).unwrap_or_default())),
        );
        let links = match pin {
            Pin::Message(message) => self.links(step, &message.from, &message.to)?.pairs(),
            Pin::ElectionTimeout(_) => Vec::new(),
        };
        set_pin(&mut self.driver.sim, pin, &links);
        Ok(())
    }

    pub(super) fn unpin(&mut self, step: &Step, unpin: &Unpin) -> Result<(), Halt> {
        if let Some(target) = &unpin.of {
            for node in self.annotate_step(step, target, "")? {
                self.driver.result.add_effect(self.driver.sim.has_pins(node));
                self.driver.idle().unpin(Some(node));
                self.driver.sim.unpin(node);
            }
        } else {
            self.driver.annotate(mark_kind(step), "unpin");
            let mut processes = ProcessId::all(self.driver.sim.count());
            self.driver.result.add_effect(processes.any(|process| self.driver.sim.has_pins(process)));
            self.driver.idle().unpin(None);
            self.driver.sim.unpin_all();
        }
        Ok(())
    }

    fn matching(
        &mut self,
        step: &Step,
        from: Option<&Target>,
        to: Option<&Target>,
        kind: Option<MessageKind>,
    ) -> Result<MessageFilter, Halt> {
        let mut ends = |target: Option<&Target>| match target {
            Some(target) => self.nodes(step, target).map(|nodes| nodes.into_iter().map(Some).collect()),
            None => Ok(vec![None]),
        };
        Ok(MessageFilter {
            from: ends(from)?,
            to: ends(to)?,
            kind: kind.map(|kind| kind.index()),
            count: self.driver.scenario.nodes,
        })
    }

    pub(super) fn pending(
        &mut self,
        step: &Step,
        which: &Pending,
        fault: impl Fn(Option<ProcessId>, Option<ProcessId>, Option<u8>) -> Fault,
    ) -> Result<(), Halt> {
        let matching = self.matching(step, which.from.as_ref(), which.to.as_ref(), which.kind)?;
        self.driver.annotate(mark_kind(step), format_args!("{} {matching}", super::verb(step)));
        matching.ends().try_for_each(|(from, to)| self.driver.inject(&fault(from, to, matching.kind)))
    }

    pub(super) fn deliver_one(&mut self, step: &Step, one: &DeliverOne) -> Result<(), Halt> {
        let from = self.one(step, &one.from)?;
        let to = self.one(step, &one.to)?;
        let kind = one.kind.map(|kind| kind.index());

        let what = kind.map_or("message", |kind| MESSAGE_KINDS[usize::from(kind)]);
        let which = TermFilter { term: one.term, nth: one.nth };
        let copy = if one.copy { "a copy of " } else { "" };
        let ends = [[from], [to]];
        let [sender, receiver] = ends.each_ref().map(|end| self.listed(end));
        self.driver.annotate(
            mark_kind(step),
            format_args!("deliver {copy}one {what}{which} from {sender} to {receiver}"),
        );

        let is_like_it = |id: &MessageId| kind.is_none_or(|kind| kind == id.kind);
        let Some(id) = self.message_to_deliver(from, to, |id| is_like_it(id) && which.has(id), is_like_it)
        else {
            let what = format!("no such message is held on {from}→{to}: {what}{which}");
            return Err(self.driver.impossible(format!("{what}; `hold` that link first")));
        };

        if which == TermFilter::default() && !one.copy {
            self.driver.inject(&Fault::DeliverOne { from, to, kind })?;
        } else {
            self.driver.inject(&Fault::DeliverThis { id, copy: one.copy })?;
        }
        self.catch_up()
    }

    /// Delivers held messages one by one, and after each one executes the events that are due at once.
    pub(super) fn deliver(&mut self, step: &Step, deliver: &Deliver) -> Result<(), Halt> {
        let matching = self.matching(step, deliver.from.as_ref(), deliver.to.as_ref(), deliver.kind)?;
        let held: usize =
            matching.ends().map(|(from, to)| self.driver.sim.held_messages(from, to, matching.kind)).sum();

        let (count, how) = match deliver.count {
            HowMany::All => (held, "all".to_string()),
            HowMany::UntilQuiet => (DELIVERIES_MAX, "until quiet all".to_string()),
            HowMany::Count(count) => {
                let count = usize::try_from(count).unwrap_or(usize::MAX);
                if count > held {
                    let what = format!(
                        "{held} messages are held on {}, not enough to deliver {count}",
                        matching.links()
                    );
                    return Err(self.driver.impossible(format!("{what}: `hold` those links first")));
                }
                (count, count.to_string())
            }
        };

        self.driver.annotate(mark_kind(step), format_args!("deliver {how} {matching}"));
        self.driver.result.add_effect(count.min(held) > 0);
        for _ in 0..count {
            let Some(id) = self.driver.sim.oldest_held(|id| matching.has(id)) else { return Ok(()) };
            let MessageId { from, to, kind, .. } = id;
            self.driver.inject(&Fault::DeliverOne { from, to, kind: Some(kind) })?;
            self.catch_up()?;
        }

        let is_quiet = self.driver.sim.oldest_held(|id| matching.has(id)).is_none();
        if deliver.count == HowMany::UntilQuiet && !is_quiet {
            let reason = format!("more messages are still held after {DELIVERIES_MAX} deliveries");
            return Err(self.driver.impossible(reason));
        }
        Ok(())
    }
}
