//! The step that injects faults in reaction to the protocol.

use crate::Name;
use crate::steps::Checker;
use crate::steps::StepValue;
use serde::{Deserialize, Serialize};
use sim_core::Span;

/// Runs a chain of random faults that are aimed at dangerous moments. Each link of the chain brings about a
/// trigger, such as an election, waits a little, and then acts on the nodes and messages involved, for
/// example with a crash. Meanwhile new leaders get commands, and nodes that may be outdated get reads. At the
/// end, the step undoes its faults, but configuration changes stay, and delayed messages may stay held. It
/// can also undo the faults of earlier steps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Provoke {
    /// The number of triggers, 1 to 100. Default 3.
    #[cfg_attr(test, schemars(range(min = 1, max = 100)))]
    pub length: u32,
    /// The triggers to draw from. Default: all but `comeback`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub on: Vec<Trigger>,
    /// The actions to draw from.
    /// A trigger causes the faults that it needs, even if they are not listed. Default: all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub with: Vec<Reaction>,
    /// The node's own operations that the chain may call before and after its actions. Default: none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub administer: Vec<Name>,
    /// Breaks the chain off after this time, and leaves its faults in place. Default: it runs to its end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stop_after: Option<Span>,
}

impl Default for Provoke {
    fn default() -> Self {
        Self { length: 3, on: Vec::new(), with: Vec::new(), administer: Vec::new(), stop_after: None }
    }
}

impl StepValue for Provoke {
    fn check(&self, c: &mut Checker) {
        c.under("length", |c| c.between(u64::from(self.length), 1, 100));
        c.under("stop_after", |c| c.some_time(self.stop_after));
    }
}

macro_rules! choices {
    ($(#[$about:meta])+ $type:ident { $($(#[$doc:meta])+ $name:ident,)+ }) => {
        $(#[$about])+
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(rename_all = "snake_case")]
        #[cfg_attr(test, derive(schemars::JsonSchema))]
        pub enum $type {
            $($(#[$doc])+ $name,)+
        }

        impl $type {
            /// All of them.
            pub const ALL: &[Self] = &[$(Self::$name,)+];
        }
    };
}

choices! {
    /// A state of the protocol that `provoke` brings about and reacts to.
    Trigger {
        /// A node asks for votes.
        Election,
        /// A node has just become leader.
        NewLeader,
        /// A node is elected while the old leader is cut off.
        TwoLeaders,
        /// Commands are being replicated.
        Write,
        /// A read is being confirmed.
        Read,
        /// A leadership transfer is in progress.
        Transfer,
        /// A follower that was cut off gets a snapshot.
        Snapshot,
        /// A configuration change is in progress.
        Change,
        /// A node has just restarted.
        Restart,
        /// A message is still on its way after the term, the configuration or its receiver has changed.
        OldMessage,
        /// A node leads again after other leaders, and messages of its earlier term arrive only now. Needs
        /// links without `fifo`.
        Comeback,
    }
}

impl Trigger {
    /// The triggers of a chain that lists none. A comeback takes as long as a whole chain of the others.
    pub const USUAL: &[Self] = Self::ALL.split_at(Self::Comeback as usize).0;
}

choices! {
    /// What `provoke` does to the nodes and messages that are involved in a trigger.
    Reaction {
        /// Cuts or holds the links between a group of nodes and the others, in one direction or both.
        Split,
        /// Holds back the messages in flight to or from a node. Not if a link is `fifo`.
        Delay,
        /// Delivers the messages in flight to or from a node, and holds back copies. Not if a link is `fifo`.
        Duplicate,
        /// Drops the messages in flight to or from a node.
        Drop,
        /// Delivers messages that were held back. Not if a link is `fifo`.
        Deliver,
        /// Crashes nodes, now or at one of their next writes, and restarts them at once or later.
        Crash,
        /// Pauses a node.
        Pause,
        /// Holds the disk writes of nodes.
        HoldWrites,
        /// Holds the state machine of a node.
        HoldApplies,
        /// Makes nodes take a snapshot and compact their logs.
        Compact,
        /// Makes nodes forget their leader, or start an election.
        Suspect,
        /// With `lease_reads`: makes one clock slow and the others fast, within `clock_drift_max`; afterwards
        /// none drifts. Or sets a clock back by an hour, if its `offset` allows that.
        Clock,
        /// Undoes earlier faults of the chain.
        Heal,
    }
}
