//! The rows of [`Mutation::SECOND_HELD_OUT`](super::Mutation::SECOND_HELD_OUT), which continue the catalogue.
//!
//! Do not read them while you tune the search.

/// Appends this set to the sets before it.
macro_rules! with_second_held_out {
    ($($earlier:tt)*) => { catalogue! { $($earlier)* SECOND_HELD_OUT {
        /// A crash between the two writes keeps the node from starting.
        OrphanSnapshotRefused "orphan_snapshot_refused" breaks "durability":
            "recovery refuses a snapshot file that no frame of the log refers to yet",
            "etcd #11888; compare canonical/raft #199";
        /// The disk fills up although the log is compacted.
        TailNeverTrimmed "tail_never_trimmed" breaks "expectation":
            "the second copy of the log keeps the frames that no longer need one",
            "compare moby/swarmkit #1327; apache/ratis #170";
        /// A node whose snapshot is beyond index 2^32 cannot start.
        SnapshotIndex32Bits "snapshot_index_32_bits" breaks "durability":
            "the index of a snapshot is cut to 32 bits when the snapshot is stored",
            "compare rethinkdb #7037; jgroups-raft #126";
        /// The result has the start of one snapshot and the end of another.
        ChunksOfTwoSnapshotsMixed "chunks_of_two_snapshots_mixed" breaks "snapshot_consistency":
            "a follower continues an unfinished snapshot with the chunks of another one",
            "smg-project/smg #837; compare camunda #4346";
        /// The rest of a burst is applied only when more entries are committed.
        ApplyWindowNotRefilled "apply_window_not_refilled" breaks "expectation":
            "a node hands out no waiting entries when the state machine reports progress",
            "cockroachdb #31330";
        /// A follower that is stuck gets more entries without a bound.
        HeartbeatFreesWindow "heartbeat_frees_window" breaks "in_flight_limit":
            "with each heartbeat a leader forgets one message of a full window, and sends another",
            "etcd #14633; scylladb #31402";
        /// After enough lost messages, the follower gets no more entries.
        InFlightBytesLeak "in_flight_bytes_leak" breaks "expectation":
            "a rejection clears the messages in flight, but not the count of their bytes",
            "etcd-io/raft #54";
        /// A follower that was wiped or restored stays behind until a client writes.
        IdleLeaderNeverRefills "idle_leader_never_refills" breaks "expectation":
            "a leader ignores the rejections of a follower that has acknowledged its whole log",
            "braft #292, #340";
        /// A node that has taken over the address of a voter can elect a second leader.
        StrangerVoteCounted "stranger_vote_counted" breaks "election_safety":
            "a candidate counts the vote of a node that is no member",
            "jgroups-raft #24; compare scylladb #12179";
        /// That voter may be down or stuck, and the cluster then waits for an election timeout.
        HandOverByNextIndex "hand_over_by_next_index" breaks "expectation":
            "a leader hands over to the voter to which it has sent the most, whether or not it answers",
            "compare braft #529; redpanda #2592";
    } } };
}
