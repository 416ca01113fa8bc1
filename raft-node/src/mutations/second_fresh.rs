//! The rows of [`Mutation::SECOND_FRESH`](super::Mutation::SECOND_FRESH), which continue the catalogue.

/// Appends this set to the sets before it.
macro_rules! with_second_fresh {
    ($($earlier:tt)*) => { with_second_held_out! { $($earlier)* SECOND_FRESH {
        /// Once the tail no longer has the later frames, the node cannot start.
        TornEndNotCut "torn_end_not_cut" breaks "durability":
            "recovery skips a torn frame at the end of the log, and later frames are appended after it",
            "pmcfadin/cqlite #1390; amelielabs/amelie #17";
        /// The writer has no such limit, so a large command or a long rewritten log keeps the node from starting.
        LargeRecordUnreadable "large_record_unreadable" breaks "durability":
            "recovery refuses a frame of more than 1 MiB",
            "etcd #14025 (10 MB there); hyperledger/fabric #4339";
        /// Entries that a leader had replaced return after a restart.
        OverwrittenEntriesReplayed "overwritten_entries_replayed" breaks "durability":
            "recovery skips the entries that the snapshot covers, and with them the truncation that they caused",
            "etcd #22442; formancehq/ledger #2076";
        /// On a link that loses messages, a snapshot of many chunks never arrives.
        SnapshotRestartsOnTimeout "snapshot_restarts_on_timeout" breaks "expectation":
            "a snapshot transfer starts again at the first chunk when one chunk is not answered in time",
            "camunda #11496, #14671";
        /// While one member is down, the leader's log grows without a bound.
        DeadFollowerBlocksCompaction "dead_follower_blocks_compaction" breaks "expectation":
            "a leader keeps every entry that some member lacks, even if that member does not answer",
            "apache/iotdb #6724; compare cockroachdb #34269";
        /// A leader that cannot commit grows its log without a bound.
        ForwardedCommandsNotLimited "forwarded_commands_not_limited" breaks "expectation":
            "the limit for uncommitted bytes does not apply to commands that followers forward",
            "compare etcd #10167; cockroachdb #31408";
        /// After enough commands in one term, the leader refuses all further ones.
        UncommittedBytesLeak "uncommitted_bytes_leak" breaks "expectation":
            "a leader releases fewer uncommitted bytes for a command than it has counted",
            "cockroachdb #31689";
        /// Nothing after that entry is ever committed.
        LargeEntryNeverSent "large_entry_never_sent" breaks "expectation":
            "a leader sends no entries if the next one alone exceeds the size limit of a message",
            "atomix/copycat #181";
        /// It has forgotten its vote and its entries, although its other files show that it ran before.
        LostLogStartsEmpty "lost_log_starts_empty" breaks "durability":
            "a node whose log file is missing starts as a new node",
            "compare etcd #19601; ROCm/spur #414";
    } } };
}
