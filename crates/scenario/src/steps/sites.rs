//! File sites, which limit a crash, a disk error or a stall to certain file operations of a program.

use crate::steps::{Checker, Step};
use crate::wildcard::matches_whole;
use core::fmt;
use seaworthy_record::record::{FileAction, FileOperation};
use seaworthy_record::text::escaped;
use serde::{Deserialize, Serialize};

/// Selects file operations of a server, or of a Go program that uses files. An operation must match each
/// field that is given, and at least one is required. The scenario is skipped for other nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct FileSite {
    /// What the operation does. Default: anything.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub action: Option<SiteAction>,
    /// The whole path of its file, in at most 4096 bytes. `*` stands for any characters, also for slashes.
    /// The leading slash is optional. Default: any file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// Where the program's own code asks for it: a line such as `"wal.go:582"`, or the function that has
    /// this line. Default: anywhere.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
}

impl FileSite {
    /// Returns whether an operation is at this site.
    #[must_use]
    pub fn matches(&self, operation: &FileOperation) -> bool {
        let FileOperation { action, path, at, .. } = operation;
        let is_path = |pattern: &str| {
            matches_whole(pattern, path)
                || matches_whole(pattern.trim_start_matches('/'), path.trim_start_matches('/'))
        };
        self.action.is_none_or(|wanted| wanted == SiteAction::of(action))
            && self.at.as_deref().is_none_or(|name| at.as_ref().is_some_and(|frame| frame.is(name)))
            && self.path.as_deref().is_none_or(is_path)
    }

    pub(super) fn check(&self, c: &mut Checker) {
        c.wrong_if(*self == Self::default(), || {
            "an empty site: expected `action`, `path` or `at`".to_owned()
        });
        if let Some(path) = &self.path {
            c.under("path", |c| c.pattern(path));
        }
        if let Some(name) = &self.at {
            c.under("at", |c| {
                c.line(name, 300);
                c.wrong_if(name.is_empty(), || {
                    "an empty name: expected a function, or a line such as \"wal.go:582\"".to_owned()
                });
            });
        }
    }
}

impl fmt::Display for FileSite {
    /// Writes a text that is safe to print, such as `sync of /data/log at wal.go:582`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.action.map_or("operation", SiteAction::name))?;
        if let Some(path) = &self.path {
            write!(f, " {} {}", if self.action.is_some() { "of" } else { "on" }, escaped(path))?;
        }
        if let Some(name) = &self.at {
            write!(f, " at {}", escaped(name))?;
        }
        Ok(())
    }
}

/// What a file operation does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum SiteAction {
    /// Creates a file.
    Create,
    /// Creates a directory.
    MakeDirectory,
    /// Writes to a file.
    Write,
    /// Sets the size of a file.
    Resize,
    /// Moves a file or a directory. The `path` is the old one.
    Rename,
    /// Gives a file a further name. The `path` is the old one.
    Link,
    /// Removes a file or a directory.
    Remove,
    /// Starts a sync of a file or a directory.
    Sync,
    /// Reserves space for a file.
    Allocate,
}

impl SiteAction {
    /// All actions, in the order of the variants.
    pub const ALL: [Self; 9] = [
        Self::Create,
        Self::MakeDirectory,
        Self::Write,
        Self::Resize,
        Self::Rename,
        Self::Link,
        Self::Remove,
        Self::Sync,
        Self::Allocate,
    ];

    /// Returns the action of a recorded operation, without its details.
    #[must_use]
    pub const fn of(action: &FileAction) -> Self {
        match action {
            FileAction::Create => Self::Create,
            FileAction::MakeDirectory => Self::MakeDirectory,
            FileAction::Write { .. } => Self::Write,
            FileAction::Resize(_) => Self::Resize,
            FileAction::Rename(_) => Self::Rename,
            FileAction::Link(_) => Self::Link,
            FileAction::Remove => Self::Remove,
            FileAction::Sync => Self::Sync,
            FileAction::Allocate(_) => Self::Allocate,
        }
    }

    /// Returns its name in scenario files.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::MakeDirectory => "make_directory",
            Self::Write => "write",
            Self::Resize => "resize",
            Self::Rename => "rename",
            Self::Link => "link",
            Self::Remove => "remove",
            Self::Sync => "sync",
            Self::Allocate => "allocate",
        }
    }
}

#[doc(hidden)]
impl Step {
    /// Returns the site at which the step itself injects its fault.
    #[must_use]
    pub fn site(&self) -> Option<&FileSite> {
        match self {
            Self::CrashAt(crash) => crash.site.as_deref(),
            Self::KillAt(kill) => kill.site.as_deref(),
            Self::FailWrite(fail) => fail.site.as_deref(),
            Self::Stall(stall) => stall.site.as_deref(),
            _ => None,
        }
    }

    /// Returns its own site, or those of the steps inside it.
    pub fn sites_mut(&mut self) -> Vec<&mut FileSite> {
        match self {
            Self::CrashAt(crash) => Vec::from_iter(crash.site.as_deref_mut()),
            Self::KillAt(kill) => Vec::from_iter(kill.site.as_deref_mut()),
            Self::FailWrite(fail) => Vec::from_iter(fail.site.as_deref_mut()),
            Self::Stall(stall) => Vec::from_iter(stall.site.as_deref_mut()),
            Self::Repeat(repeat) => repeat.steps.iter_mut().flat_map(Self::sites_mut).collect(),
            Self::Choose(branches) => {
                branches.iter_mut().flat_map(|branch| &mut branch.steps).flat_map(Self::sites_mut).collect()
            }
            Self::If(condition) => {
                condition.then.iter_mut().chain(&mut condition.otherwise).flat_map(Self::sites_mut).collect()
            }
            _ => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{FileSite, SiteAction};
    use crate::Scenario;
    use seaworthy_record::record::{FileAction, FileOperation, Frame};
    use serde_json::{from_value, json};

    #[test]
    fn an_operation_must_match_each_field_of_a_site() {
        let at = Some(Frame { function: "(*WAL).cut".into(), file: "wal.go".into(), line: 582 });
        let sync = FileOperation { at, ..FileOperation::new(1, FileAction::Sync, "/data/wal/7.wal") };
        let whole = json!({ "action": "sync", "path": "/data/wal/*.wal", "at": "wal.go:582" });
        let site: FileSite = from_value(whole.clone()).unwrap();
        assert_eq!(site.to_string(), "sync of /data/wal/*.wal at wal.go:582");
        assert!(site.matches(&sync) && !site.matches(&FileOperation { at: None, ..sync.clone() }));

        for (key, value, expected) in [
            ("action", "write", false),
            ("path", "data/*", true),
            ("path", "7.wal", false),
            ("at", "cut", true),
            ("at", "wal.go:58", false),
        ] {
            let mut changed = whole.clone();
            changed[key] = json!(value);
            assert_eq!(from_value::<FileSite>(changed).unwrap().matches(&sync), expected, "{value}");
        }
        for action in SiteAction::ALL {
            assert_eq!(json!(action), json!(action.name()));
        }
    }

    #[test]
    fn a_site_that_cannot_work_is_an_error() {
        let sync = json!({ "action": "sync" });
        let write = json!({ "action": "write" });
        let long = json!({ "path": "a".repeat(4_097) });
        for (step, expected) in [
            (json!({ "crash_at": { "nodes": 0, "operation": 3, "site": sync } }), "from now on"),
            (json!({ "kill_at": { "nodes": 0, "operation": "next", "site": {} } }), "an empty site"),
            (json!({ "fail_write": { "nodes": 0, "what": "append", "site": sync } }), "never fails"),
            (json!({ "fail_write": { "nodes": 0, "what": "fsync", "site": write } }), "never fails"),
            (json!({ "fail_write": { "nodes": 0, "what": "fsync", "site": long } }), "4097 bytes"),
            (json!({ "stall": { "nodes": 0, "site": {} } }), "an empty site"),
            (json!({ "stall": { "nodes": 0, "site": sync, "before": "fsync" } }), "at one point"),
            (json!({ "stall": { "nodes": 0, "site": sync, "at": "cut" } }), "at one point"),
            (json!({ "stall": { "nodes": 0, "site": sync, "kill": true } }), "never kills"),
            (json!({ "stall": { "nodes": 0 } }), "neither a place nor a length"),
        ] {
            let text = json!({ "name": "x", "nodes": 1, "steps": [step] }).to_string();
            let error = Scenario::parse("x.json", &text).unwrap_err().render(false, 200);
            assert!(error.contains(expected), "{error}");
        }
    }
}
