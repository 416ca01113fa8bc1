//! How disks behave.

use crate::node_key::NodeKey;
use serde::{Deserialize, Serialize};
use sim_core::{Bandwidth, Latency, Span};
use std::collections::BTreeMap;

/// Which writes that are not durable survive a crash. Durable writes always do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum Keep {
    /// Nothing.
    #[default]
    Lose,
    /// The oldest writes, up to a random point.
    Prefix,
    /// A random subset: a later write may survive although an earlier one is lost.
    Any,
}

/// The order in which changes to the files of a Go program or a server survive a crash. Other nodes have no
/// directories.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum Journal {
    /// No order, as POSIX allows: a removed file can return although a later change of another file was
    /// synced.
    #[default]
    None,
    /// The order of ext4 and XFS: creations, renames, removals and truncations survive in order, the sync of
    /// a changed file stores the earlier ones, and a write tears only between sectors.
    Ordered,
}

impl Journal {
    /// Returns whether the file system keeps no order.
    #[must_use]
    pub fn is_none(&self) -> bool {
        *self == Self::None
    }
}

/// How disks treat writes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct StorageOptions {
    /// How long a write takes to become durable. Default 100us to 1ms.
    pub write: Latency,
    /// The delay until the node learns that a write is durable. With several writes, the notices may arrive
    /// in another order. Default 0ns: at once.
    pub notice: Latency,
    /// Which writes that are not durable survive a crash: `lose`, `prefix` or `any`. Default lose.
    pub crash: Keep,
    /// Whether the last surviving write may be torn: only a random prefix of it survives. Default false.
    pub torn: bool,
    /// The journal under the files of a program: `none`, or `ordered` as on ext4 and XFS. Default none.
    #[serde(skip_serializing_if = "Journal::is_none")]
    pub journal: Journal,
    /// The capacity of a disk in bytes, at least 1; writes that do not fit fail. Absent: no limit.
    #[cfg_attr(test, schemars(range(min = 1)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub capacity: Option<u64>,
    /// How fast a disk writes. The time for the bytes of a write is added to `write`. Default unlimited.
    #[serde(skip_serializing_if = "Bandwidth::is_unlimited")]
    #[cfg_attr(test, schemars(extend("examples" = ["100MB/s"])))]
    pub bandwidth: Bandwidth,
    /// Disks that differ, by node number: `{"3": {"write": {"constant": "20ms"}}}`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub nodes: BTreeMap<NodeKey, DiskOptions>,
}

impl Default for StorageOptions {
    fn default() -> Self {
        Self {
            write: Latency::Uniform(Span::from_micros(100), Span::from_millis(1)),
            notice: Latency::Constant(Span::ZERO),
            crash: Keep::Lose,
            torn: false,
            journal: Journal::None,
            capacity: None,
            bandwidth: Bandwidth::UNLIMITED,
            nodes: BTreeMap::new(),
        }
    }
}

impl StorageOptions {
    /// Returns the options of one node's disk, complete except for `capacity`, which may be absent.
    #[must_use]
    #[inline]
    pub fn of(&self, node: u16) -> DiskOptions {
        let own = self.nodes.get(&NodeKey(node)).copied().unwrap_or_default();
        DiskOptions {
            write: own.write.or(Some(self.write)),
            notice: own.notice.or(Some(self.notice)),
            crash: own.crash.or(Some(self.crash)),
            torn: own.torn.or(Some(self.torn)),
            journal: own.journal.or(Some(self.journal)),
            capacity: own.capacity.or(self.capacity),
            bandwidth: own.bandwidth.or(Some(self.bandwidth)),
        }
    }
}

/// The disk of one node. Absent options are as in `storage`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct DiskOptions {
    /// How long a write takes to become durable.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write: Option<Latency>,
    /// The delay until the node learns that a write is durable.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub notice: Option<Latency>,
    /// Which writes that are not durable survive a crash.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crash: Option<Keep>,
    /// Whether the last surviving write may be torn.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub torn: Option<bool>,
    /// The journal under the files of a Go program.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub journal: Option<Journal>,
    /// Its capacity in bytes, at least 1.
    #[cfg_attr(test, schemars(range(min = 1)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub capacity: Option<u64>,
    /// How fast it writes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bandwidth: Option<Bandwidth>,
}

impl DiskOptions {
    /// Returns whether no option is given.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}
