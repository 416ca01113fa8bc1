//! Settings of a disk, and the ways in which it can fail.

use crate::{Bandwidth, Digest, Encode, Latency, Span};
use core::fmt;

/// The latencies of a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(default, deny_unknown_fields)
)]
pub struct DiskQuality {
    /// How long the data of a sync take to reach the disk.
    pub write: Latency,
    /// How long the disk then takes to make them durable. A sync takes the sum of both.
    pub sync: Latency,
    /// The delay between the completion of a sync and the notification of the process. Syncs complete in the
    /// order in which they were issued. If this delay varies, the notifications can arrive in another order.
    pub notice: Latency,
    /// How fast it writes. A sync also takes the time for the bytes since the sync before it.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "Bandwidth::is_unlimited"))]
    pub bandwidth: Bandwidth,
}

impl Default for DiskQuality {
    /// A sync takes 100 µs to 1 ms and is reported at once.
    fn default() -> Self {
        let none = Latency::Constant(Span::ZERO);
        let write = Latency::Uniform(Span::from_micros(100), Span::from_millis(1));
        Self { write, sync: none, notice: none, bandwidth: Bandwidth::UNLIMITED }
    }
}

impl Encode for DiskQuality {
    fn encode(&self, digest: &mut Digest) {
        self.write.encode(digest);
        self.sync.encode(digest);
        self.notice.encode(digest);
        if !self.bandwidth.is_unlimited() {
            digest.word(self.bandwidth.bytes());
        }
    }
}

/// Which operations survive a crash although they are not durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum CrashKeeps {
    /// None.
    #[default]
    Nothing,
    /// The oldest ones, a random number of them.
    Prefix,
    /// Each one with a probability of one half, as if the disk wrote them in any order. If an append is lost
    /// and a later one survives, zeros fill the gap. If a replacement is lost, so is everything that was
    /// appended to it.
    Any,
}

/// The order that a file system keeps between the changes of different files in a [tree](super::tree).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Journal {
    /// None, as POSIX allows.
    #[default]
    None,
    /// That of ext4 and XFS: new names, removals and truncations survive in order, and the sync of a changed
    /// file also stores the earlier ones of other files.
    Ordered,
}

impl Journal {
    /// Returns whether the file system keeps no order.
    #[must_use]
    pub fn is_none(&self) -> bool {
        *self == Self::None
    }
}

/// What survives a crash of data that is not durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Hash)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(default, deny_unknown_fields)
)]
pub struct CrashMode {
    /// Which operations survive.
    pub kept: CrashKeeps,
    /// Whether the last survivor can be torn: if it is an append, only a random part of its bytes survives in
    /// half of the cases. A replacement is never torn.
    pub torn: bool,
    /// The order that the survivors keep in a tree.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "Journal::is_none"))]
    pub journal: Journal,
}

/// The moment within a storage operation at which a process crashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum CrashPoint {
    /// Before the operation.
    Before,
    /// During the operation, whatever the disk's [`CrashMode`] is:
    ///
    /// - An append: all earlier operations reach the disk, and a random proper prefix of the appended bytes.
    /// - A replacement: all earlier operations reach the disk, but not the replacement.
    /// - The issue or completion of a sync: the oldest operations reach the disk, a random number of them.
    ///   The last of these is torn in half of the cases.
    Torn,
    /// After the operation, but before the process learns of it.
    After,
}

/// What happens to data whose sync failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Unsynced {
    /// It can be read until the next crash and is lost then, even if later syncs succeed. Linux behaved like
    /// this for years ("fsyncgate", PostgreSQL, 2018).
    #[default]
    Gone,
    /// A later sync makes it durable.
    Kept,
    /// Like `Gone`, but the files of a program keep it readable after a kill too.
    Cached,
}

/// Whether a sync really makes data durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum FsyncMode {
    /// It does.
    #[default]
    Honest,
    /// Syncs take their normal time, but do nothing.
    LiesWhenDue,
    /// Syncs complete immediately and do nothing.
    LiesAtOnce,
}

/// Why a disk operation failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum DiskError {
    /// The disk is full.
    NoSpace,
    /// The device failed.
    Device,
}

impl fmt::Display for DiskError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoSpace => "no space left on the disk",
            Self::Device => "the disk failed",
        })
    }
}

impl core::error::Error for DiskError {}
