//! The rules that turn one piece of evidence into reports. They keep no state.

use sim_core::ProcessId;

/// The reports to infer for a node. By default, none that a source could give itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Rules {
    /// Whether to infer a new term from its first use.
    pub terms: bool,
    /// Whether to infer a candidate's own vote. Set it only if all other votes are known: they are counted.
    pub own_votes: bool,
    /// Where log changes come from.
    pub log: LogSource,
    /// Whether to infer the commit index from applied entries.
    pub commits: bool,
    /// Whether snapshots go unreported, so that one may cover everything that is committed.
    pub snapshots: bool,
}

/// Where the changes of a node's log come from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LogSource {
    /// The node reports them.
    #[default]
    Reports,
    /// They are inferred from [`Evidence::Stored`].
    Store,
    /// They are inferred from [`Evidence::Applied`]. Such a log lacks the entries that are not applied yet.
    Applied,
}

/// The state of a node after all reports so far, inferred ones included.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Known {
    /// The term.
    pub term: u64,
    /// The vote in that term.
    pub vote: Option<ProcessId>,
    /// The last index that was compacted away.
    pub base: u64,
    /// The last index of the log.
    pub last_index: u64,
    /// The commit index.
    pub commit: u64,
    /// The last index that the latest snapshot covers.
    pub snapshot: Option<u64>,
}

/// Something that a source saw a node do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Evidence {
    /// The node uses this term, for example in a role or a new entry.
    Term(u64),
    /// The node is in exactly this term. It is lower than the known one if the node has lost that.
    CurrentTerm(u64),
    /// The node has voted. The vote may show only after the node has left its term.
    Voted {
        /// The term of the election.
        term: u64,
        /// The node that got the vote.
        candidate: ProcessId,
    },
    /// The node stores or reports a term and its vote in it.
    HardState {
        /// The term.
        term: u64,
        /// The vote.
        vote: Option<ProcessId>,
    },
    /// The node is a candidate.
    Candidate {
        /// The node itself.
        node: ProcessId,
        /// The term of the election.
        term: u64,
    },
    /// The node replaces the end of its stored log.
    Stored {
        /// The first index that changes. Entries that are only written again do not count.
        from: u64,
        /// The number of entries from there on.
        count: u64,
    },
    /// The node applies an entry.
    Applied {
        /// The index of the entry.
        index: u64,
        /// The last index that the node applies before its log changes again; `index` if that is unknown.
        batch_end: u64,
    },
    /// The node deletes a range at either end of its log. Some Rafts compact and truncate with one call.
    Deleted {
        /// The first index deleted.
        from: u64,
        /// The last index deleted.
        to: u64,
    },
}

/// A report that follows from evidence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Inferred {
    /// The node changed to this term, which clears its vote.
    Term(u64),
    /// The node voted.
    Vote {
        /// The term.
        term: u64,
        /// The candidate.
        candidate: ProcessId,
    },
    /// The node removed the end of its log.
    Truncate {
        /// The first index removed.
        from: u64,
    },
    /// The node appended the entries of the evidence.
    Append {
        /// The index of the first new entry.
        from: u64,
    },
    /// The node advanced its commit index.
    Commit {
        /// The new commit index.
        index: u64,
    },
    /// The node dropped the beginning of its log.
    Compact {
        /// The last index dropped.
        base: u64,
    },
}

impl Rules {
    /// Returns the reports that follow from `evidence` and are not `known` yet, oldest first.
    #[inline]
    pub fn infer(self, known: Known, evidence: Evidence) -> impl Iterator<Item = Inferred> {
        let (first, second) = match evidence {
            Evidence::Term(term) => ((self.terms && term > known.term).then_some(Inferred::Term(term)), None),
            Evidence::CurrentTerm(term) => ((term != known.term).then_some(Inferred::Term(term)), None),
            Evidence::Voted { term, candidate } => {
                let is_known = term == known.term && known.vote == Some(candidate);
                ((!is_known).then_some(Inferred::Vote { term, candidate }), None)
            }
            Evidence::HardState { term, vote } => {
                let is_new = term > known.term || (term == known.term && vote != known.vote);
                let vote =
                    if is_new { vote.map(|candidate| Inferred::Vote { term, candidate }) } else { None };
                ((term > known.term).then_some(Inferred::Term(term)), vote)
            }
            Evidence::Candidate { node, term } => {
                let has_no_vote = term > known.term || (term == known.term && known.vote.is_none());
                ((self.own_votes && has_no_vote).then_some(Inferred::Vote { term, candidate: node }), None)
            }
            Evidence::Stored { from, count } if self.log == LogSource::Store => (
                (from <= known.last_index).then_some(Inferred::Truncate { from }),
                (count > 0).then_some(Inferred::Append { from }),
            ),
            Evidence::Stored { .. } => (None, None),
            Evidence::Applied { index, batch_end } => {
                let appends = self.log == LogSource::Applied && index > known.last_index;
                // A leader commits entries of earlier terms together with one of its own, not one by one.
                let commit = Inferred::Commit { index: batch_end.max(index) };
                (
                    appends.then_some(Inferred::Append { from: index }),
                    (self.commits && index > known.commit).then_some(commit),
                )
            }
            Evidence::Deleted { from, to } => {
                let covered = known.snapshot.unwrap_or(if self.snapshots { known.commit } else { 0 });
                // Deleting the whole log is a compaction only if a snapshot covers it.
                let compacts = to < known.last_index || (from <= known.base + 1 && to <= covered);
                (
                    Some(if compacts { Inferred::Compact { base: to } } else { Inferred::Truncate { from } }),
                    None,
                )
            }
        };

        first.into_iter().chain(second)
    }
}
