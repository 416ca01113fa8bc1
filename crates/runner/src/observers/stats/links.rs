//! Counts messages by link and content, for the predicates that ask for `to` or `with_entries`.

use seaworthy_record::record::MessageFacts;
use seaworthy_scenario::{Always, Assert, If, MessageBytes, Messages, Predicate, Step, Until};
use sim_core::small_map::SmallMap;
use sim_core::{MessageId, ProcessId, Traffic};

/// The key by which messages are counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MessageGroup {
    pub(crate) from: ProcessId,
    pub(crate) to: ProcessId,
    pub(crate) kind: u8,
    pub(crate) has_entries: bool,
}

/// The traffic of each group of messages.
#[derive(Clone, Debug, Default)]
pub(crate) struct LinkTraffic(SmallMap<MessageGroup, Traffic>);

impl LinkTraffic {
    /// Whether a predicate of these steps needs the counts.
    pub(crate) fn is_needed_by(steps: &[Step]) -> bool {
        // Not `Step::blocks`, which allocates: every run pays for this search.
        steps.iter().any(|step| match step {
            Step::Until(Until { that, .. })
            | Step::TryUntil(Until { that, .. })
            | Step::Assert(Assert { that, .. })
            | Step::Always(Always { that, .. }) => asks_for_links(that),
            Step::If(If { that, then, otherwise }) => {
                asks_for_links(that) || Self::is_needed_by(then) || Self::is_needed_by(otherwise)
            }
            Step::Repeat(repeat) => Self::is_needed_by(&repeat.steps),
            Step::Choose(branches) => branches.iter().any(|branch| Self::is_needed_by(&branch.steps)),
            _ => false,
        })
    }

    #[cold]
    pub(super) fn count(&mut self, id: &MessageId, facts: &MessageFacts, bytes: u32) {
        let has_entries = matches!(facts, MessageFacts::AppendEntries { entries: 1.., .. });
        let group = MessageGroup { from: id.from, to: id.to, kind: id.kind, has_entries };
        let traffic = self.0.get_or_default(group);
        traffic.messages += 1;
        traffic.bytes += u64::from(bytes);
    }

    /// Returns the traffic of the groups that match.
    pub(crate) fn sum(&self, matches: impl Fn(&MessageGroup) -> bool) -> Traffic {
        self.0.iter().filter(|(group, _)| matches(group)).fold(Traffic::default(), |sum, (_, one)| Traffic {
            messages: sum.messages + one.messages,
            bytes: sum.bytes + one.bytes,
        })
    }
}

fn asks_for_links(predicate: &Predicate) -> bool {
    match predicate {
        Predicate::Messages(Messages { to, with_entries, .. })
        | Predicate::MessageBytes(MessageBytes { to, with_entries, .. }) => {
            to.is_some() || with_entries.is_some()
        }
        _ => predicate.parts().iter().any(asks_for_links),
    }
}
