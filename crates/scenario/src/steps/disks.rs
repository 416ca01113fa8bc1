//! Steps that slow down, fill, damage and wipe disks.

use crate::defaults::{is_one, is_yes, one, yes};
use crate::form::{read_forms, schema};
use crate::shorthand::shorthand;
use crate::steps::on_nodes;
use crate::steps::sites::{FileSite, SiteAction};
use crate::target::Target;
use serde::de::{Error, Unexpected};
use serde::{Deserialize, Serialize, Serializer};
use sim_core::{Bandwidth, Latency};

/// A file of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum File {
    /// The write-ahead log. For a Go program or a server, all its files, from the oldest to the newest.
    Log,
    /// The second copy of the newest part of the log.
    Tail,
    /// The newest snapshot.
    Snapshot,
}

/// An operation that a disk can fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum DiskOperation {
    /// An append to a file, or the replacement of a file.
    Append,
    /// An fsync.
    Fsync,
    /// An fsync whose data a Go program can still read after a kill, although they are never stored.
    CachedFsync,
}

/// Makes one future disk operation fail.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct FailWrite {
    /// The nodes.
    pub nodes: Target,
    /// The operation that fails: `append`, `fsync` or `cached_fsync`.
    pub what: DiskOperation,
    /// How many operations of this kind succeed first, at most 1000000. Default 0: the next one fails.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(max = 1_000_000)))]
    pub after: u64,
    /// Only an operation at this site fails, and `after` counts only those. With `append`, its action may be
    /// any but `sync`. Default: all operations of this kind count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<Box<FileSite>>,
}

/// Makes one future disk read fail. A Go program or a server gets the error when it reads a file. Any other
/// node reads its three files (log, tail and snapshot) when it starts, and stops if one read fails.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "FailRead", transform = crate::transforms::or_target))]
pub struct FailRead {
    /// The nodes.
    pub nodes: Target,
    /// How many reads succeed first, at most 1000000. Default 0: the next one fails.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(max = 1_000_000)))]
    pub after: u64,
}

shorthand!(
    FailRead,
    "a target, or an object with `nodes` and `after`",
    Target,
    |nodes| FailRead { nodes, after: 0 },
    |full| (full.after == 0).then_some(&full.nodes)
);

/// Deletes one file of crashed nodes. A node must go on with another copy of the data, or refuse to start. On
/// a server, one random file is deleted or loses its end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LoseFile {
    /// The nodes.
    pub nodes: Target,
    /// The file: `log`, `tail` or `snapshot`.
    pub file: File,
}

const fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// Fills disks: writes that do not fit fail. Takes a target, or an object with `nodes`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "FillDisk", transform = crate::transforms::or_target))]
pub struct FillDisk {
    /// The nodes.
    pub nodes: Target,
    /// How many bytes stay free. Default 0.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub free: u64,
}

shorthand!(
    FillDisk,
    "a target, or an object with `nodes` and `free`",
    Target,
    |nodes| FillDisk { nodes, free: 0 },
    |full| (full.free == 0).then_some(&full.nodes)
);

/// Changes how long writes take from now on. It needs `write`, `notice` or `bandwidth`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SlowDisk {
    /// The nodes.
    pub nodes: Target,
    /// How long a write takes to become durable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub write: Option<Latency>,
    /// The delay until the node learns that a write is durable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notice: Option<Latency>,
    /// How fast the disk writes, such as `"1MB/s"` or `"unlimited"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bandwidth: Option<Bandwidth>,
}

/// A place in a file: an offset in bytes, or `"random"`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FilePlace {
    /// At this offset.
    Offset(u64),
    /// A random place.
    #[default]
    Random,
}

impl FilePlace {
    fn is_random(&self) -> bool {
        *self == Self::Random
    }
}

impl Serialize for FilePlace {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Offset(offset) => serializer.serialize_u64(*offset),
            Self::Random => serializer.serialize_str("random"),
        }
    }
}

const PLACE: &str = "an offset in bytes, or \"random\"";

read_forms!(
    FilePlace,
    PLACE,
    number = |offset| Ok(FilePlace::Offset(offset)),
    text = |word| match word {
        "random" => Ok(FilePlace::Random),
        other => Err(Error::invalid_value(Unexpected::Str(other), &PLACE)),
    },
);

schema!(FilePlace, {
    "description": "A place in a file: an offset in bytes, or a random one.",
    "anyOf": [{ "type": "integer", "minimum": 0 }, { "enum": ["random"] }],
});

/// Flips bits of durable data. The node notices when it reads the data at its next start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Rot {
    /// The nodes.
    pub nodes: Target,
    /// The file: `log`, `tail` or `snapshot`.
    pub file: File,
    /// Where the damage starts. Default random.
    #[serde(default, skip_serializing_if = "FilePlace::is_random")]
    pub at: FilePlace,
    /// How many random bits of that byte are flipped, 1 to 8. Default 1.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[cfg_attr(test, schemars(range(min = 1, max = 8)))]
    pub bits: u32,
}

/// Makes the next append to a file land on older bytes and leave zeros where it belongs. A node repairs the
/// log from the tail and the tail from the log, and does not start if both are damaged. Damage to the newest
/// writes in both copies looks like a torn write: the node loses them without being at fault, and properties
/// that rest on its disk are waived.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct MisdirectWrite {
    /// The nodes.
    pub nodes: Target,
    /// The file: `log`, `tail` or `snapshot`.
    pub file: File,
    /// Where the write lands. Default random.
    #[serde(default, skip_serializing_if = "FilePlace::is_random")]
    pub at: FilePlace,
}

/// Makes disks acknowledge an fsync without making the data durable. Takes a target, or an object with
/// `nodes`. A crash loses that data, unless a real fsync came later.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "LieAboutFsync", transform = crate::transforms::or_target))]
pub struct LieAboutFsync {
    /// The nodes.
    pub nodes: Target,
    /// Whether the disks lie from now on, or are honest again. Default true.
    #[serde(default = "yes", skip_serializing_if = "is_yes")]
    pub on: bool,
}

shorthand!(
    LieAboutFsync,
    "a target, or an object with `nodes` and `on`",
    Target,
    |nodes| LieAboutFsync { nodes, on: true },
    |full| full.on.then_some(&full.nodes)
);

on_nodes!(FailWrite, nodes, |fail, c| {
    c.under("after", |c| c.between(fail.after, 0, 1_000_000));
    if let Some(site) = &fail.site {
        c.under("site", |c| site.check(c));
    }
    if let Some(action) = fail.site.as_ref().and_then(|site| site.action) {
        let is_sync = action == SiteAction::Sync;
        let expected = if is_sync { "`fsync` or `cached_fsync`" } else { "`append`" };
        c.under("what", |c| {
            c.wrong_if(is_sync == (fail.what == DiskOperation::Append), || {
                format!("this never fails the `{}` of the site: expected {expected}", action.name())
            });
        });
    }
});
on_nodes!(FillDisk, nodes);
on_nodes!(SlowDisk, nodes, |slow, c| {
    c.wrong_if(slow.write.is_none() && slow.notice.is_none() && slow.bandwidth.is_none(), || {
        "this changes nothing: expected `write`, `notice` or `bandwidth`".to_owned()
    });
    c.some_latency("write", slow.write.as_ref());
    c.some_latency("notice", slow.notice.as_ref());
});
on_nodes!(Rot, nodes, |rot, c| c.under("bits", |c| c.between(u64::from(rot.bits), 1, 8)));
on_nodes!(MisdirectWrite, nodes);
on_nodes!(LieAboutFsync, nodes);
on_nodes!(FailRead, nodes, |fail, c| c.under("after", |c| c.between(fail.after, 0, 1_000_000)));
on_nodes!(LoseFile, nodes);
