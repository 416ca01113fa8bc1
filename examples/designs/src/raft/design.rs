//! The switches of the Raft, and what a node with them declares.

use seaworthy::node::{Convention, Declaration, Difference, Feature};

/// How a node learns that time passes.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Timing {
    /// The host runs its election and heartbeat timers.
    #[default]
    HostTimers,
    /// It counts the host's ticks, and its shortest timeout is one tick longer than the host's.
    Ticks,
    /// It reads the clock, and sleeps until its next deadline, as on an async runtime.
    OwnTimers,
    /// It counts the ticks of a timer of its own, and never reads the clock.
    OwnTicks,
}

/// For how long a follower refuses votes after a message of its leader.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Loyalty {
    #[default]
    None,
    /// For the shortest election timeout. It ignores the requests.
    ShortestTimeout,
    /// Until it times out itself. It answers the requests, and refuses them as the leader too.
    OwnTimeout,
}

/// When a node asks for pre-votes.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum PreVotes {
    #[default]
    Never,
    Always,
    /// If the scenario says so. A follower refuses them for this long, even if it would vote (thesis §9.6).
    Optional(Loyalty),
}

/// What a new leader appends.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum FirstEntry {
    #[default]
    None,
    Empty,
    Configuration,
}

/// What a leader does when no quorum has answered it for the longest election timeout.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum WithoutQuorum {
    #[default]
    GoesOn,
    StepsDown,
    Pauses,
}

/// The choices of one Raft. The default is figure 2 of the paper.
#[derive(Clone, Copy, Default)]
pub(super) struct Design {
    pub(super) timing: Timing,
    pub(super) loyalty: Loyalty,
    pub(super) first_entry: FirstEntry,
    pub(super) without_quorum: WithoutQuorum,
    pub(super) pre_votes: PreVotes,
    pub(super) starts_slowly: bool,
    /// Whether a leader sends a new entry only with its next heartbeat.
    pub(super) waits_for_heartbeat: bool,
    /// Whether a request has at most one entry. The next entry follows the answer, or the next heartbeat.
    pub(super) sends_single_entries: bool,
    pub(super) lacks_empty_entries: bool,
    pub(super) blocks: bool,
    needs_order: bool,
    has_founding_entry: bool,
    /// A bug: a restart loses the vote.
    pub(super) forgets_vote: bool,
    /// A bug: a leader commits an entry that one node too few has stored.
    pub(super) commits_without_quorum: bool,
    /// Whether the node keeps its differences to itself, as a new adapter does.
    is_undeclared: bool,
}

impl Design {
    /// Reads switches that are joined by `+`. Of two that exclude each other, the later one counts.
    pub(super) fn parse(name: &str) -> Result<Self, String> {
        let mut design = Self::default();
        for switch in name.split('+') {
            match switch {
                "paper" => {}
                "ticks" => design.timing = Timing::Ticks,
                "own_timers" => design.timing = Timing::OwnTimers,
                "own_ticks" => design.timing = Timing::OwnTicks,
                "sticky" => design.loyalty = Loyalty::ShortestTimeout,
                "sticky_until_timeout" => design.loyalty = Loyalty::OwnTimeout,
                "noop" => design.first_entry = FirstEntry::Empty,
                "repeats_configuration" => design.first_entry = FirstEntry::Configuration,
                "checks_quorum" => design.without_quorum = WithoutQuorum::StepsDown,
                "pauses" => design.without_quorum = WithoutQuorum::Pauses,
                "pre_vote" => design.pre_votes = PreVotes::Always,
                "optional_pre_vote" => design.pre_votes = PreVotes::Optional(Loyalty::ShortestTimeout),
                "sticky_pre_vote" => design.pre_votes = PreVotes::Optional(Loyalty::OwnTimeout),
                "founding_entry" => design.has_founding_entry = true,
                "slow_start" => design.starts_slowly = true,
                "waits_for_heartbeat" => design.waits_for_heartbeat = true,
                "single_entries" => design.sends_single_entries = true,
                "no_empty_entries" => design.lacks_empty_entries = true,
                "blocking" => design.blocks = true,
                "ordered" => design.needs_order = true,
                "forgets_vote" => design.forgets_vote = true,
                "commits_without_quorum" => design.commits_without_quorum = true,
                "undeclared" => design.is_undeclared = true,
                _ => return Err(format!("there is no switch `{}`", switch.escape_debug())),
            }
        }
        Ok(design)
    }

    /// Adds the conventions and differences of the design.
    pub(super) fn declare(self, node: Declaration) -> Declaration {
        let conventions = [
            (Convention::Ticks, self.timing == Timing::Ticks),
            (Convention::BlockingStorage, self.blocks),
            (Convention::OrderedTransport, self.needs_order),
            (Convention::FoundingEntry, self.has_founding_entry),
        ];
        let sticks_in_pre_votes = self.pre_votes == PreVotes::Optional(Loyalty::OwnTimeout);
        let differences = [
            (Difference::OwnTimers, matches!(self.timing, Timing::OwnTimers | Timing::OwnTicks)),
            (Difference::StickyLeader, self.loyalty != Loyalty::None || sticks_in_pre_votes),
            (Difference::StickyUntilTimeout, self.loyalty == Loyalty::OwnTimeout || sticks_in_pre_votes),
            (Difference::AlwaysNoop, self.first_entry != FirstEntry::None),
            (Difference::AlwaysChecksQuorum, self.without_quorum == WithoutQuorum::StepsDown),
            (Difference::PausesWithoutQuorum, self.without_quorum == WithoutQuorum::Pauses),
            (Difference::AlwaysPreVotes, self.pre_votes == PreVotes::Always),
            (Difference::SlowStart, self.starts_slowly),
            (Difference::NoEmptyEntries, self.lacks_empty_entries),
        ];

        let features = [(Feature::PreVote, matches!(self.pre_votes, PreVotes::Optional(_)))];
        let node = node.with_conventions(chosen(conventions)).with_features(chosen(features));
        if self.is_undeclared { node } else { node.with_differences(chosen(differences)) }
    }
}

fn chosen<T>(choices: impl IntoIterator<Item = (T, bool)>) -> impl Iterator<Item = T> {
    choices.into_iter().filter(|(_, is_chosen)| *is_chosen).map(|(choice, _)| choice)
}
