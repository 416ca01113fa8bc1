//! Steps that crash nodes and set clocks.

use crate::clocks::SetClock;
use crate::form::{read_forms, schema};
use crate::shorthand::shorthand;
use crate::steps::Checker;
use crate::steps::on_nodes;
use crate::steps::sites::FileSite;
use crate::storage::{Journal, Keep};
use crate::target::Target;
use serde::de::Error;
use serde::{Deserialize, Serialize, Serializer};

/// Crashes nodes: they lose their memory and, by default, writes that are not durable. Takes a target, or an
/// object with `nodes`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Crash", transform = crate::transforms::or_target))]
pub struct Crash {
    /// The nodes.
    pub nodes: Target,
    /// Which writes that are not durable survive this crash: `lose`, `prefix` or `any`. Default: as in
    /// `storage` or the last `set_crash_mode`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep: Option<Keep>,
    /// Whether the last surviving write may be torn. Default: as in `storage` or the last `set_crash_mode`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub torn: Option<bool>,
    /// The journal under the files of a Go program or a server: `none` or `ordered`. Default: as in `storage`
    /// or the last `set_crash_mode`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub journal: Option<Journal>,
}

shorthand!(
    Crash,
    "a target, or an object with `nodes`, `keep`, `torn` and `journal`",
    Target,
    |nodes| Crash::of(nodes),
    |full| (full.keep.is_none() && full.torn.is_none() && full.journal.is_none()).then_some(&full.nodes)
);

impl Crash {
    /// Returns a crash with the usual crash mode of the disks.
    #[must_use]
    pub const fn of(nodes: Target) -> Self {
        Self { nodes, keep: None, torn: None, journal: None }
    }
}

/// A file operation of a node, by its number: counted from 1 over all restarts, or from now on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OperationRef {
    /// The operation with this number, from 1. Written as a number.
    Number(u64),
    /// The k-th from now on. Written `"+3"`; `"next"` is `"+1"`.
    Coming(u64),
}

const OPERATION: &str = "the number of an operation, \"next\", or one of those to come, such as \"+3\"";

impl Serialize for OperationRef {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Number(number) => serializer.serialize_u64(*number),
            Self::Coming(1) => serializer.serialize_str("next"),
            Self::Coming(count) => serializer.collect_str(&format_args!("+{count}")),
        }
    }
}

read_forms!(
    OperationRef,
    OPERATION,
    number = |number| Ok(OperationRef::Number(number)),
    text = |text| {
        if text == "next" {
            return Ok(OperationRef::Coming(1));
        }
        let digits = text.strip_prefix('+').filter(|digits| digits.bytes().all(|b| b.is_ascii_digit()));
        let count = digits.and_then(|digits| digits.parse().ok());
        count
            .map(OperationRef::Coming)
            .ok_or_else(|| Error::custom(format!("`{text}` is no operation: expected {OPERATION}")))
    },
);

schema!(OperationRef, {
    "description": "A file operation: its number from 1, \"next\", or the k-th from now, \
                    such as \"+3\".",
    "anyOf": [{ "type": "integer", "minimum": 1 }, { "type": "string", "pattern": "^(next|\\+[0-9]+)$" }],
});

/// When a node crashes, relative to an operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum CrashPoint {
    /// Before the operation.
    Before,
    /// In the middle: a random prefix of it is done.
    Torn,
    /// After the operation.
    #[default]
    After,
}

impl CrashPoint {
    fn is_after(&self) -> bool {
        *self == Self::After
    }
}

/// Crashes a node at one of its file operations: an append, a replacement, or the start or end of an fsync.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(extend("examples" = [
    { "nodes": 1, "operation": "+2", "site": { "action": "sync", "path": "*.wal", "at": "wal.go:582" } },
])))]
pub struct CrashAt {
    /// The node. Must be one node.
    #[serde(rename = "nodes", alias = "node")]
    #[cfg_attr(test, schemars(extend("also" = "node")))]
    pub node: Target,
    /// The operation.
    pub operation: OperationRef,
    /// When: `before`, `torn` or `after` the operation (default).
    #[serde(default, skip_serializing_if = "CrashPoint::is_after")]
    pub when: CrashPoint,
    /// Exactly which appends and replacements survive although they are not durable, counted from 1, the
    /// oldest first: `[1, 3]`. Not with `torn`. Absent: as in `storage` or the last `set_crash_mode`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(inner(range(min = 1, max = 64)), extend("examples" = [[1, 3]])))]
    pub keep: Option<Vec<u8>>,
    /// Counts only the operations at this site, from now on and over all restarts. `operation` must then be
    /// `"next"` or a count such as `"+3"`. Default: all operations count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<Box<FileSite>>,
}

/// Kills a node at one of its file operations. It replaces a pending `crash_at`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct KillAt {
    /// The node. Must be one node.
    #[serde(rename = "nodes", alias = "node")]
    #[cfg_attr(test, schemars(extend("also" = "node")))]
    pub node: Target,
    /// The operation.
    pub operation: OperationRef,
    /// When: `before`, `torn` or `after` the operation (default).
    #[serde(default, skip_serializing_if = "CrashPoint::is_after")]
    pub when: CrashPoint,
    /// Counts only the operations at this site, from now on and over all restarts. `operation` must then be
    /// `"next"` or a count such as `"+3"`. Default: all operations count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<Box<FileSite>>,
}

/// Changes which writes that are not durable survive crashes from now on.
/// At least one of `keep`, `torn` and `journal` is required.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SetCrashMode {
    /// The nodes.
    pub nodes: Target,
    /// Which writes survive: `lose`, `prefix` or `any`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep: Option<Keep>,
    /// Whether the last surviving write may be torn.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub torn: Option<bool>,
    /// The journal under the files of a Go program or a server: `none` or `ordered`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub journal: Option<Journal>,
}

on_nodes!(Crash, nodes);
on_nodes!(SetClock, nodes, |set, c| c.clock_change(set));
on_nodes!(SetCrashMode, nodes, |set, c| {
    let is_empty = set.keep.is_none() && set.torn.is_none() && set.journal.is_none();
    c.wrong_if(is_empty, || "this changes nothing: expected `keep`, `torn` or `journal`".to_owned());
});
on_nodes!(CrashAt, node, |crash, c| {
    check_operation(&crash.node, crash.operation, crash.site.as_deref(), c);
    c.under("keep", |c| {
        let Some(keep) = &crash.keep else { return };
        c.each(keep, |c, position| c.between((*position).into(), 1, 64));
        c.wrong_if(crash.when == CrashPoint::Torn, || {
            "a torn operation decides itself what survives: expected `before` or `after` with `keep`"
                .to_owned()
        });
    });
});
on_nodes!(KillAt, node, |kill, c| check_operation(&kill.node, kill.operation, kill.site.as_deref(), c));

fn check_operation(node: &Target, operation: OperationRef, site: Option<&FileSite>, c: &mut Checker) {
    let many = node.literal().filter(|nodes| nodes.len() > 1);
    c.under("nodes", |c| {
        c.wrong_if(many.is_some(), || "operations are counted for each node: expected one node".to_owned());
    });
    let (OperationRef::Number(number) | OperationRef::Coming(number)) = operation;
    c.under("operation", |c| c.between(number, 1, 1 << 53));

    let Some(site) = site else { return };
    c.under("site", |c| site.check(c));
    c.under("operation", |c| {
        c.wrong_if(matches!(operation, OperationRef::Number(_)), || {
            "a `site` counts operations from now on: expected \"next\" or a count such as \"+3\"".to_owned()
        });
    });
}
