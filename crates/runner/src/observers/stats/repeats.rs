//! Finds out since when some nodes have sent only messages that they had sent before.
//!
//! Terms and votes do not count, so that one split vote equals the next. But an election is news unless all
//! nodes have one fixed timeout: otherwise the next timeout may be a lucky one.

use seaworthy_record::record::MessageFacts;
use sim_core::small_map::SmallMap;
use sim_core::{Digest, Encode, MessageId, ProcessId, Span, VirtualTime};
use std::collections::BTreeSet;

/// Two intervals that differ by less are the same. Clocks round to nanoseconds.
const ROUNDING: Span = Span::from_nanos(10);

/// The messages of some nodes since the last new one.
#[derive(Clone, Debug)]
pub(crate) struct Repeats {
    nodes: Vec<ProcessId>,
    /// Whether the scenario gives the nodes a range of timeouts. If not, a fixed one is no fault of theirs.
    has_timeout_range: bool,
    seen: BTreeSet<u64>,
    /// When each node has last begun to campaign.
    campaigns: SmallMap<ProcessId, VirtualTime>,
    /// When each node has last voted for another one, which may have restarted its timer.
    votes: SmallMap<ProcessId, VirtualTime>,
    /// The timeout that the last campaigns have shown.
    interval: Option<Span>,
    /// The time of the last news.
    pub(crate) since: VirtualTime,
    /// The number of messages since then.
    pub(crate) messages: u64,
}

impl Repeats {
    pub(crate) const fn new(nodes: Vec<ProcessId>, has_timeout_range: bool, now: VirtualTime) -> Self {
        let seen = BTreeSet::new();
        Self {
            nodes,
            has_timeout_range,
            seen,
            campaigns: SmallMap::new(),
            votes: SmallMap::new(),
            interval: None,
            since: now,
            messages: 0,
        }
    }

    /// Returns the fixed interval at which the nodes have campaigned since the last news, if they have.
    pub(crate) fn campaign_interval(&self) -> Option<Span> {
        if self.campaigns.values().any(|at| *at > self.since) { self.interval } else { None }
    }

    const fn note_news(&mut self, at: VirtualTime) {
        self.since = at;
        self.messages = 0;
    }

    /// Notes that a node has voted for another one.
    pub(super) fn note_vote(&mut self, at: VirtualTime, node: ProcessId) {
        self.votes.insert(node, at);
    }

    /// Notes that a node has become a candidate, or is one again.
    pub(super) fn note_campaign(&mut self, at: VirtualTime, node: ProcessId) {
        if !self.nodes.contains(&node) {
            return;
        }
        let starts = [self.campaigns.insert(node, at), self.votes.remove(&node)];
        let waits = starts.into_iter().flatten().map(|start| at.since(start));
        let is_known = |wait: Span| {
            self.interval.is_some_and(|known| known.nanos().abs_diff(wait.nanos()) < ROUNDING.nanos())
        };
        if !self.has_timeout_range || !waits.clone().any(is_known) {
            self.interval = waits.min();
            self.note_news(at);
        }
    }

    pub(super) fn note_message(&mut self, at: VirtualTime, id: &MessageId, facts: &MessageFacts) {
        if !self.nodes.contains(&id.from) {
            return;
        }
        self.messages += 1;

        let is_unexplained = match facts {
            MessageFacts::RequestVote { .. } => {
                let campaign = self.campaigns.get(&id.from).zip(self.interval);
                campaign.is_none_or(|(began, interval)| at.since(*began) >= interval)
            }
            // No record shows when a pre-vote has begun, or what the other messages contain.
            MessageFacts::PreVote { .. } | MessageFacts::Other { .. } | MessageFacts::Tcp(_) => true,
            _ => false,
        };
        if self.seen.insert(digest_of(id, *facts)) || is_unexplained {
            self.note_news(at);
        }
    }
}

fn digest_of(id: &MessageId, mut facts: MessageFacts) -> u64 {
    match &mut facts {
        MessageFacts::RequestVote { term, .. } => *term = 0,
        MessageFacts::RequestVoteResponse { .. } => {
            facts = MessageFacts::RequestVoteResponse { term: 0, granted: false };
        }
        _ => {}
    }

    let mut digest = Digest::new();
    digest.pair(id.from.0.into(), id.to.0.into());
    facts.encode(&mut digest);
    digest.value()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(millis: u64) -> VirtualTime {
        VirtualTime::ZERO.after(Span::from_millis(millis))
    }

    /// Returns the time of the last news, after two nodes have campaigned 20 times at these intervals.
    fn last_news(has_timeout_range: bool, interval: impl Fn(u16, u64) -> u64) -> VirtualTime {
        let mut campaigns = Vec::new();
        for node in 0..2 {
            let mut millis = 0;
            for round in 0..20 {
                millis += interval(node, round);
                campaigns.push((at(millis), ProcessId(node)));
            }
        }
        campaigns.sort();

        let mut repeats = Repeats::new(vec![ProcessId(0), ProcessId(1)], has_timeout_range, at(0));
        campaigns.into_iter().for_each(|(at, node)| repeats.note_campaign(at, node));
        repeats.since
    }

    #[test]
    fn elections_repeat_only_if_no_timeout_can_be_lucky() {
        assert_eq!(last_news(true, |_, _| 100), at(200));
        assert!(last_news(true, |_, round| 100 + round % 2) > at(1_900));
        assert!(last_news(true, |node, _| 100 + u64::from(node)) > at(1_900));
        assert!(last_news(false, |_, _| 100) > at(1_900));
    }
}
