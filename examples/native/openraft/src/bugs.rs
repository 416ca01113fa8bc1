//! Bugs that `--bug` switches on, to show what a test finds. Leave them out of a copy of this server.

/// A mistake that real stores have made. A comment at its `if` says what is wrong.
#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
#[value(rename_all = "snake_case")]
pub(crate) enum Bug {
    /// The applied index is stored in another transaction than the data
    AppliedIndexApart,
    /// The vote is stored without a sync
    VoteWithoutSync,
    /// A purge also removes the first entry that must stay
    LogPurgedTooFar,
    /// A snapshot is installed in two transactions
    InstallNotAtomic,
    /// A node that believes that it leads serves reads without asking a quorum
    ReadWithoutBarrier,
}
