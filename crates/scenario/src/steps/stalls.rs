//! Steps that stall threads of a node that is a whole program.

use crate::form::{read_forms, schema};
use crate::steps::sites::FileSite;
use crate::steps::{Checker, on_nodes};
use crate::target::Target;
use serde::{Deserialize, Serialize, Serializer};
use sim_core::{Ratio, Span};

/// The most frames by which a site is known.
const FRAMES_MAX: usize = seaworthy_record::record::Site::FRAMES_MAX;

/// Stalls one thread of each node: the next thread that reaches a matching lock, call, write or file
/// operation. The other threads go on. The node may be down now. Only Go programs and servers have threads:
/// the scenario is skipped for other nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(extend("examples" = [
    { "nodes": "leader", "after": "StoreLogs", "for": "1s" },
    { "nodes": 1, "before": "Lock", "at": ["state.go:96", "runLeader"], "nth": 2, "for": "420ms" },
    { "nodes": 2, "before": "Rename", "for": "100ms", "kill": true },
    { "nodes": 1, "site": { "action": "rename", "path": "*/db.tmp*" } },
])))]
pub struct StallThread {
    /// The nodes.
    pub nodes: Target,
    /// The thread stalls before it calls this function, named without package and receiver.
    /// For a native server: a system call, or `line` for the line or function in `at`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<String>,
    /// The thread stalls after it has called this function.
    /// Default, without `before`: on either side of any function.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    /// Where the program makes that call. Default: anywhere.
    #[serde(default, skip_serializing_if = "Frames::is_empty")]
    pub at: Frames,
    /// The thread stalls before a file operation at this site, in place of `before`, `after` and `at`. The
    /// operations count as for `crash_at`. Only for a native server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<Box<FileSite>>,
    /// Stalls at the n-th match from now on. Default 1: the next match.
    #[serde(default = "first", skip_serializing_if = "is_first")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub nth: u32,
    /// How long. Default: until `release_threads`, the end of the process, or the liveness check.
    #[serde(rename = "for", default = "until_released", skip_serializing_if = "is_until_released")]
    pub span: Span,
    /// Whether the node is killed at the end of `for`. Default false: the thread goes on.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub kill: bool,
}

impl StallThread {
    /// The `span` of a stall without `for`, which lasts until it is released.
    pub const UNTIL_RELEASED: Span = seaworthy_record::record::Stall::UNTIL_RELEASED;

    /// Returns a stall before the `nth` operation at a site, which lasts until it is released.
    #[must_use]
    pub fn at_site(nodes: Target, site: FileSite, nth: u32) -> Self {
        Self {
            nodes,
            before: None,
            after: None,
            at: Frames::default(),
            site: Some(Box::new(site)),
            nth,
            span: Self::UNTIL_RELEASED,
            kill: false,
        }
    }

    /// Returns whether it lasts until it is released.
    #[must_use]
    pub fn is_open_ended(&self) -> bool {
        is_until_released(&self.span)
    }
}

/// Returns the schema of `release_threads`, which no example scenario of the built-in node can show.
#[cfg(test)]
pub(super) fn nodes_with_example(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
    let mut schema = generator.subschema_for::<super::Nodes>();
    schema.insert("examples".to_owned(), serde_json::json!(["all"]));
    schema
}

const fn until_released() -> Span {
    StallThread::UNTIL_RELEASED
}

fn is_until_released(span: &Span) -> bool {
    *span == StallThread::UNTIL_RELEASED
}

const fn first() -> u32 {
    1
}

const fn is_first(nth: &u32) -> bool {
    *nth == 1
}

/// Frames of a stack, innermost first: each is a file and a line, or a function.
/// One frame is written without a list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Frames(pub Vec<String>);

impl Frames {
    const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl Serialize for Frames {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0[..] {
            [one] => one.serialize(serializer),
            several => several.serialize(serializer),
        }
    }
}

read_forms!(
    Frames,
    "a line such as \"raft.go:312\", a function, or a list of them",
    text = |name| Ok(Frames(vec![name.to_owned()])),
    list = |names| Vec::deserialize(names).map(Frames),
);

schema!(Frames, {
    "description": "A line such as `\"raft.go:312\"`, a function such as `\"runLeader\"`, or a list of them, \
        innermost first. They must be among the four innermost frames of the program's own code, in this \
        order.",
    "anyOf": [{ "type": "string" }, { "type": "array", "items": { "type": "string" } }],
});

/// Stalls threads at random, until the next `stall_randomly` or the end. A site is a lock, call or write,
/// together with the calls that led there. The step chooses a share of all sites, and the same ones on each
/// node. The first visits of a site stall most often.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(extend("examples" = [
    { "nodes": "all", "sites": "5%", "longest": "1s" },
    { "nodes": "all", "sites": "5%", "kills": "10%" },
    { "nodes": 1, "sites": "100%", "at": "store.go:88", "longest": "30ms", "drag": true },
])))]
pub struct StallRandomly {
    /// The nodes.
    pub nodes: Target,
    /// The share of the sites. With `0%`, no further thread stalls at random or drags.
    pub sites: Ratio,
    /// Where the sites are. Default: anywhere.
    #[serde(default, skip_serializing_if = "Frames::is_empty")]
    pub at: Frames,
    /// The longest stall. Default: twice the longest election timeout, or 30ms for drags.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub longest: Option<Span>,
    /// Whether the stalls are drags: they come before the call at every visit, and most are far shorter than
    /// `longest`. Drags add to other stalls and drags, until a step with `0%` or the end. Default false.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub drag: bool,
    /// The share of the stalls at whose end the node is killed. Not with `drag`. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kills: Option<Ratio>,
}

impl StallRandomly {
    /// Returns plain stalls at a share of all sites.
    #[must_use]
    pub const fn of(nodes: Target, sites: Ratio, longest: Span) -> Self {
        Self { nodes, sites, at: Frames(Vec::new()), longest: Some(longest), drag: false, kills: None }
    }
}

on_nodes!(StallRandomly, nodes, |stall, c| {
    c.under("at", |c| check_frames(&stall.at, c));
    c.under("longest", |c| c.some_time(stall.longest));
    c.wrong_if(stall.drag && stall.kills.is_some(), || {
        "a drag never ends in a kill: expected `drag` or `kills`, not both".to_owned()
    });
});
on_nodes!(StallThread, nodes, |stall, c| check(stall, c));

fn check(stall: &StallThread, c: &mut Checker) {
    c.wrong_if(stall.before.is_some() && stall.after.is_some(), || {
        "a thread stalls at one point: expected `before` or `after`, not both".to_owned()
    });
    for (key, call) in [("before", &stall.before), ("after", &stall.after)] {
        let Some(call) = call else { continue };
        c.under(key, |c| {
            c.line(call, 200);
            c.wrong_if(call.is_empty() || call.contains([' ', '(', ':']), || {
                "not the name of a function: expected one such as \"Lock\"\na file and a line belong in `at`"
                    .to_owned()
            });
        });
    }

    c.under("at", |c| check_frames(&stall.at, c));
    c.under("nth", |c| c.between(stall.nth.into(), 1, u32::MAX.into()));
    let has_point = stall.before.is_some() || stall.after.is_some() || !stall.at.is_empty();
    if let Some(site) = &stall.site {
        c.wrong_if(has_point, || {
            "a thread stalls at one point: expected `site` without `before`, `after` and `at`\n\
             a line or a function belongs in the `at` of the site"
                .to_owned()
        });
        c.under("site", |c| site.check(c));
    }

    if stall.is_open_ended() {
        c.wrong_if(!has_point && stall.site.is_none(), || {
            "neither a place nor a length: expected `for`, `site`, `before`, `after` or `at`".to_owned()
        });
        c.wrong_if(stall.kill, || {
            "a stall without an end never kills: expected `for` with `kill`".to_owned()
        });
    } else {
        c.under("for", |c| c.time(stall.span));
    }
}

fn check_frames(frames: &Frames, c: &mut Checker) {
    let count = frames.0.len();
    c.wrong_if(count > FRAMES_MAX, || format!("{count} frames: expected at most the {FRAMES_MAX} innermost"));
    match &frames.0[..] {
        [one] => check_frame(one, c),
        several => c.each(several, |c, name| check_frame(name, c)),
    }
}

fn check_frame(name: &str, c: &mut Checker) {
    c.line(name, 300);
    let is_frame = match name.rsplit_once(':') {
        // A path such as `Store::apply`.
        Some((path, function)) if path.ends_with(':') => !function.is_empty(),
        Some((file, line)) => !file.is_empty() && !file.contains('/') && line.parse::<u32>().is_ok(),
        None => !name.is_empty() && !name.ends_with(".go"),
    };
    c.wrong_if(!is_frame, || {
        "not a frame: expected a function, or a file without its directory and a line, such as \
         \"raft.go:312\""
            .to_owned()
    });
}
