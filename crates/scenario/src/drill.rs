//! The drills that check service after the liveness check.

use core::fmt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

macro_rules! drills {
    ($($(#[$doc:meta])+ $drill:ident $name:literal;)+) => {
        /// Something that happens to a healthy cluster every day. The leader must stay unless the drill replaces it, and all
        /// members must catch up afterwards.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(rename_all = "snake_case")]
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
    /// A follower's state machine hangs. Writes must be served, and its log must stop growing. Needs `unapplied_entries` of
    /// at most 100.
    SlowStateMachine "slow_state_machine";
    /// Every node takes a snapshot. Then its log and its sessions must be within their limits, and no read may wait.
    Idle "idle";
    /// The leader hands over to another voter, which must serve all requests.
    Transfer "transfer";
    /// The leader hands over to a node that has just crashed. After an election timeout it must serve all requests again.
    FailedTransfer "failed_transfer";
    /// Each node in turn is shut down and restarted, with a write in between. Needs `transfer_on_shutdown`.
    RollingRestart "rolling_restart";
    /// The leader is removed from the configuration and stopped for good. Its successor must serve all requests.
    RemoveLeader "remove_leader";
}

impl Drill {
    /// Returns the drills that this one stands for: itself, unless it is [`Drill::All`].
    #[must_use]
    pub fn expanded(&self) -> &[Self] {
        if *self == Self::All { Self::EACH } else { core::slice::from_ref(self) }
    }
}
