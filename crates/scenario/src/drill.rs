//! The drills that check service after the liveness check.

use core::fmt;
use serde::{Deserialize, Serialize};

macro_rules! drills {
    ($($(#[$doc:meta])+ $drill:ident $name:literal;)+) => {
        /// Something that happens to a healthy cluster every day. The leader must stay unless the drill
        /// replaces it, and all members must catch up afterwards.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(rename_all = "snake_case")]
        #[cfg_attr(test, derive(schemars::JsonSchema))]
        pub enum Drill {
            /// All of the following, in this order.
            All,
            $($(#[$doc])+ $drill,)+
        }

        impl Drill {
            /// The drills that [`Drill::All`] stands for.
            pub const EACH: &[Self] = &[$(Self::$drill,)+];
        }

        impl fmt::Display for Drill {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(match self {
                    Self::All => "all",
                    $(Self::$drill => $name,)+
                })
            }
        }
    };
}

drills! {
    /// A write and a read of each kind must be served in time.
    Requests "requests";
    /// The disks of all followers hang for two election timeouts. Reads must still be served.
    SlowDisks "slow_disks";
    /// A follower is cut off for two election timeouts and returns. Needs `pre_vote` and `check_quorum`.
    Rejoin "rejoin";
    /// A follower restarts after the leader has compacted its log. It must catch up while writes continue.
    CatchUp "catch_up";
    /// A follower's state machine hangs. Writes must be served, and its log must stop growing. Needs
    /// `unapplied_entries` of at most 100.
    SlowStateMachine "slow_state_machine";
    /// Every node takes a snapshot.
    /// Then its log and its sessions must be within their limits, and no read may wait.
    Idle "idle";
    /// The same work is repeated, with large commands and snapshots. Files and logs must not grow from round
    /// to round, and neither must the memory of the built-in node. Needs the feature `operations`.
    Growth "growth";
    /// A follower is down while the others write. They must take snapshots and shorten their logs without
    /// waiting for it. The follower then catches up over a link that loses every fourth snapshot chunk, and
    /// finally its disk hangs. Needs the feature `operations`.
    Outage "outage";
    /// The followers restart again and again, between large writes. They must still take their snapshots.
    /// Needs the feature `operations`.
    Restarts "restarts";
    /// Writes and reads arrive faster than they are served. The first ones must be served in time. Needs the
    /// feature `operations`.
    SteadyLoad "steady_load";
    /// The disks of all followers hang while commands arrive, forwarded ones too. The leader must refuse
    /// those beyond its limit, and take commands again afterwards. Needs `uncommitted_bytes` of at most
    /// 1048576, and the feature `operations`.
    Overload "overload";
    /// A follower comes back with a wiped disk, or with a backup.
    /// It must get the log again. Needs the feature `refill`.
    Refill "refill";
    /// A follower becomes a learner and a voter again, through joint configurations.
    /// Needs the feature `operations`.
    ChangeMembers "change_members";
    /// A follower is removed and wiped, and joins again. Needs the feature `operations`.
    ReplaceNode "replace_node";
    /// The leader hands over to another voter, which must serve all requests.
    Transfer "transfer";
    /// The leader hands over to a node that has just crashed. After an election timeout, the leader must
    /// serve all requests again.
    FailedTransfer "failed_transfer";
    /// Each node in turn is shut down and restarted, with a write in between. Needs `transfer_on_shutdown`.
    RollingRestart "rolling_restart";
    /// Each node in turn restarts with other limits and the version of `--previous`, if any. Then each node
    /// restarts with its original limits and the current version. Needs `transfer_on_shutdown` and the
    /// feature `operations`.
    RollingUpgrade "rolling_upgrade";
    /// The disk or the state machine of a follower hangs, and the leader is shut down. Its successor must
    /// serve. Needs `transfer_on_shutdown` and the feature `hand_over`.
    StuckFollower "stuck_follower";
    /// Every message takes the same short time. Writes, reads, transfers and membership changes, each in all
    /// its forms, may take only the messages that they need. Needs the feature `round_trips`, and no
    /// `apply_delay`.
    RoundTrips "round_trips";
    /// The leader is removed from the configuration and stopped for good.
    /// Its successor must serve all requests.
    RemoveLeader "remove_leader";
}

impl Drill {
    /// Returns the drills that this one stands for: itself, unless it is [`Drill::All`].
    #[must_use]
    pub fn expanded(&self) -> &[Self] {
        if *self == Self::All { Self::EACH } else { core::slice::from_ref(self) }
    }
}
