//! A violation for a first reader: a headline without numbers, and the one rule that the node broke.
//!
//! A property has several rules, some for leaders and some for followers. Stored violations have only their text, so a phrase of
//! the text selects the rule. Without a case, the text is the headline, and [`Property::rule`] the rule.

use crate::violation::{Property, Violation};

/// One way to break a property: a phrase of the violation's text (empty: any text), what the node did, and the rule (empty: that
/// of the property). A headline that starts with a capital letter names no node.
type Case = (&'static str, &'static str, &'static str);

const ONE_VOTE: &str = "A node votes for at most one candidate in a term, also after a restart (Raft §5.2).";
const LATEST_CONFIGURATION: &str = "A node uses the latest configuration in its log (Raft §6).";
const RECOVERY: &str = "A node restarts with everything that was durable on its disk (Raft Figure 2).";

/// Returns the cases of a property. The first that matches counts.
#[rustfmt::skip]
const fn cases(property: Property) -> &'static [Case] {
    match property {
        Property::ElectionSafety => &[
            ("two leaders", "became the second leader of a term", "Each term has at most one leader (Raft §5.2)."),
            ("with the votes of", "became leader with too few votes",
                "A candidate becomes leader only with the votes of a quorum in its term (Raft §5.2)."),
        ],
        Property::DurableVote => &[
            ("before it was durable", "acted on a vote that was not on its disk",
                "A node makes its vote durable before it grants it or asks for votes (Raft Figure 2)."),
            ("voted", "voted twice in one term", ONE_VOTE),
            ("gave two votes", "voted twice in one term", ONE_VOTE),
        ],
        Property::LeaderAppendOnly => &[("", "dropped entries of its own log while it was leader", "")],
        Property::LogMatching => &[
            ("which a snapshot", "appended an entry that its snapshot covers", "A log continues after its snapshot (Raft §7)."),
            ("leaving a gap", "left a gap in its log", "A node appends an entry only if it has the one before (Raft §5.3)."),
            ("behind one of term", "appended an entry after one from a newer term",
                "The terms in a log never decrease (Raft §5.3)."),
            ("but is in term", "appended an entry from a term that it has not reached",
                "A node adopts the leader's term before it appends the leader's entries (Raft §5.1)."),
            ("that no leader", "has an entry that no leader created",
                "Only the leader of a term creates entries of that term (Raft §5.3)."),
            ("an entry of term", "appended an entry to a log that does not match", ""),
        ],
        Property::LeaderCompleteness => &[("", "became leader without a committed entry", "")],
        Property::StateMachineSafety => &[
            ("was next", "applied entries out of order", "A node applies each entry once, in the order of the log (Raft §5.3)."),
            ("but knows only", "applied an entry beyond its commit index",
                "A node applies an entry only when it knows that it is committed (Raft §5.3)."),
            ("the state of", "reached a different state with the same commands",
                "State machines are deterministic: the same commands lead to the same state (Raft §2)."),
            ("is committed", "applied a command that differs from the committed one", ""),
        ],
        Property::CommitLegality => &[
            ("its log ends", "committed beyond the end of its log",
                "A node commits only entries that it has in its log (Raft Figure 2)."),
            ("is not the one committed", "committed an entry that differs from the committed log",
                "A node commits only as far as its log matches the log of the leader that committed (Raft §5.3, Figure 2)."),
            ("by counting replicas", "committed an entry from an older term",
                "A leader commits by counting replicas only entries of its own term (Raft §5.4.2, Figure 8)."),
            ("durable on", "committed an entry that no quorum has stored",
                "A leader commits an entry only when it is durable on a quorum (Raft §5.3)."),
            ("not leading", "committed an entry that no leader has committed",
                "A follower commits only up to the commit index of a leader (Raft Figure 2)."),
        ],
        Property::MonotonicDurableTerm => &[
            ("went back", "wrote an older term to its disk", "The term on a node's disk never decreases (Raft §5.1)."),
            ("changed from", "changed the vote on its disk within a term", ONE_VOTE),
        ],
        Property::CommitMonotonic => &[("", "lowered its commit index", "")],
        Property::NoTruncationBelowCommit => &[
            ("installed a snapshot", "replaced committed entries with an older snapshot", ""),
            ("removed its log", "removed a committed entry", ""),
        ],
        Property::MessageSanity => &[
            ("its disk knows only", "announced a term that was not on its disk",
                "A node makes its term durable before it sends a message in that term (Raft Figure 2)."),
            ("is committed, but", "announced a commit index above its own",
                "A node calls an entry committed only if it has committed it (Raft §5.3)."),
            ("does not lead", "acted as leader of a term that it does not lead",
                "Only the leader of a term sends a leader's messages in that term (Raft §5.2)."),
            ("vouched", "acknowledged entries that were not on its disk",
                "A follower makes entries durable before it acknowledges them (Raft Figure 2)."),
            ("has applied only", "answered a client too early",
                "A node answers a client only after it has applied the entries that the answer rests on (Raft §5.3, §8)."),
            ("claimed", "misreported its log in an election",
                "A candidate asks for votes with the last entry of its log (Raft §5.4.1)."),
        ],
        Property::ConfigSafety => &[
            ("is not committed", "started a configuration change during another one",
                "A leader appends a configuration only when the one before is committed (thesis §4.1)."),
            ("before it committed", "changed the configuration too early in its term",
                "A leader commits an entry of its term before it changes the configuration (thesis §4.1, errata)."),
            ("need not overlap", "changed too many voters at once",
                "Every quorum of a configuration overlaps every quorum of the next one (Raft §6)."),
            ("has committed only", "uses a configuration that it has not committed",
                "This Raft uses a configuration only after it has committed and applied it."),
            ("applied it first", "applied a configuration differently from another node",
                "All nodes derive the same configuration from the same entry."),
            ("later ones", "acted with an outdated configuration",
                "A node must not act while its log has two or more configurations that it has not applied."),
            ("its log", "uses a configuration that differs from its log", LATEST_CONFIGURATION),
        ],
        Property::SnapshotConsistency => &[
            ("though only", "has a snapshot of entries that are not committed",
                "A snapshot covers only committed entries (Raft §7)."),
            ("another configuration", "has a snapshot with the wrong configuration",
                "A snapshot holds the configuration that is in force at its index (Raft §7)."),
            ("no state machine wrote", "received an invalid snapshot",
                "A follower assembles the chunks of a snapshot exactly as the leader sent them (Raft Figure 13)."),
            ("a snapshot", "has a snapshot that differs from the committed log", ""),
        ],
        Property::StateOrder => &[
            ("compacted", "compacted entries that no snapshot covers",
                "A node discards entries only when a durable snapshot covers them (Raft §7)."),
            ("above", "has indexes that contradict each other", ""),
        ],
        Property::ExactlyOnce => &[
            ("already", "executed a command twice", ""),
            ("before", "treated a command differently than when it was first applied", ""),
        ],
        Property::ReadSafety => &[("", "served a stale read", "")],
        Property::Durability => &[
            ("is on the disks of", "Committed entries are no longer on a quorum of disks",
                "Committed entries stay on the disks of a quorum (Raft §5.3)."),
            ("does not start", "cannot restart from an undamaged disk", RECOVERY),
            ("found", "did not recover what was on its disk", RECOVERY),
        ],
        Property::Linearizability => &[
            ("undecided after", "The check for linearizability gave up", ""),
            ("", "Clients got answers that no order of their calls explains", ""),
        ],
        Property::Convergence => &[
            ("did not elect", "The cluster cannot agree on a leader", ""),
            ("did not commit", "The cluster does not finish its work", ""),
            ("did not take a command", "The leader accepts no command", ""),
            ("did not come to rest", "The cluster does not come to rest", ""),
        ],
        Property::Expectation => &[
            ("did not hold within", "The scenario waited for something that did not happen", ""),
            ("steps[", "A step of the scenario failed", ""),
        ],
        Property::CandidateIsVoter => &[("", "started an election although it is not a voter", "")],
        Property::ResendLimit => &[("", "sent the same data again without a reason", "")],
        Property::InFlightLimit => &[("", "sent more than its flow control allows", "")],
        _ => &[],
    }
}

impl Violation {
    fn case(&self) -> Option<&'static Case> {
        cases(self.property).iter().find(|(phrase, ..)| self.what.contains(phrase))
    }

    /// Returns the finding as one sentence without a full stop: "Node 1 committed an entry from an older term".
    #[must_use]
    pub fn headline(&self) -> String {
        match (self.case(), self.node) {
            (Some((_, text, _)), _) if text.starts_with(char::is_uppercase) => (*text).to_string(),
            (Some((_, action, _)), Some(node)) => format!("Node {node} {action}"),
            (Some((_, action, _)), None) => format!("A node {action}"),
            (None, _) => {
                let line = self.with_subject(&self.first_line());
                let mut letters = line.trim_end_matches(':').chars();
                letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
            }
        }
    }

    /// Returns the rule that was broken, with its source. Of the rules of the property, it is the one for this node's role.
    #[must_use]
    pub fn rule(&self) -> &'static str {
        self.case()
            .map(|(.., rule)| *rule)
            .filter(|rule| !rule.is_empty())
            .unwrap_or_else(|| self.property.rule())
    }

    /// Returns [`Self::what`] for people: with the word "node" if it starts with the number of the node, and without the
    /// processes of a history, whose numbers are not those of clients.
    #[must_use]
    pub fn details(&self) -> String {
        self.details_with_clients(|_| None)
    }

    /// Does the same, but names the client that `client_of` returns for a process of the history.
    #[must_use]
    pub fn details_with_clients(&self, client_of: impl Fn(u64) -> Option<u16>) -> String {
        if self.property != Property::Linearizability {
            return self.with_subject(&self.what);
        }
        let named = |line: &str| {
            let (process, rest) = line.strip_prefix("  process ")?.split_once(' ')?;
            let client = client_of(process.parse().ok()?).map(|client| format!("client {client}  "));
            Some(format!("  {}{}", client.unwrap_or_default(), rest.trim_start()))
        };
        self.what
            .lines()
            .map(|line| named(line).unwrap_or_else(|| line.to_string()))
            .collect::<Vec<_>>()
            .join("\n")
    }

    fn with_subject(&self, text: &str) -> String {
        let first = text.split([' ', ',']).next();
        let starts_with_node = self.node.is_some_and(|node| first == Some(&node.to_string()));
        if starts_with_node { format!("node {text}") } else { text.to_string() }
    }

    /// Returns whether the property has cases and none of them matches: an oracle has changed its text.
    #[cfg(test)]
    pub(crate) fn lacks_case(&self) -> bool {
        self.case().is_none() && !cases(self.property).is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::{ProcessId, VirtualTime};

    fn violation(property: Property, node: Option<u16>, what: &str) -> Violation {
        let node = node.map(ProcessId);
        Violation { property, record: 1, at: VirtualTime::ZERO, node, what: what.to_string(), cause: None }
    }

    #[test]
    fn a_follower_and_a_leader_are_told_different_rules() {
        let what = "1, leader of term 4, committed up to 2, an entry of term 2, by counting replicas";
        let leader = violation(Property::CommitLegality, Some(1), what);
        assert_eq!(leader.headline(), "Node 1 committed an entry from an older term");
        assert!(leader.rule().starts_with("A leader"));
        assert!(leader.details().starts_with("node 1, leader"));
        let what = "2, not leading, committed up to 3, where no leader has committed beyond 2";
        assert!(violation(Property::CommitLegality, Some(2), what).rule().starts_with("A follower"));
    }

    #[test]
    fn the_process_of_a_history_is_replaced_by_its_client_or_left_out() {
        let found = violation(Property::Linearizability, None, "  process 7   get\n  process 12  put\n  why");
        assert_eq!(found.details(), "  get\n  put\n  why");
        assert_eq!(
            found.details_with_clients(|process| (process == 7).then_some(1)),
            "  client 1  get\n  put\n  why"
        );
    }

    #[test]
    fn an_unknown_text_is_its_own_headline() {
        let unknown = violation(Property::CommitLegality, Some(1), "1 did \u{1b}something\nelse");
        assert_eq!(unknown.headline(), "Node 1 did  something");
        assert_eq!(unknown.rule(), Property::CommitLegality.rule());
        assert_eq!(violation(Property::Expectation, Some(1), "12 entries").headline(), "12 entries");
        assert_eq!(violation(Property::Expectation, None, "").headline(), "");
    }
}
