//! Hooks, which are the commands under the key `operator`: when each one runs, and what a run learned from
//! them.
//!
//! Hooks belong to a server configuration, and their outputs belong to the cluster. The cluster gives a node
//! an [`Order`] directly, and the reply comes back through the [`CommandLog`], so no fault of the network
//! hits either.

use crate::task::{Job, Reply};
use core::fmt;
use seaworthy_outcome::{RunWarning, WarningKind};
use seaworthy_record::text::escaped;
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{ProcessId, Span, VirtualTime};
use std::collections::BTreeMap;

/// Texts by their names: the outputs of commands, or the values of settings.
pub type NamedTexts = BTreeMap<String, String>;

/// When a command runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Occasion {
    /// Once for a new cluster, on the first initial member of the role.
    Setup,
    /// After each start of each node.
    AfterStart,
    /// When a step needs to know whether a node leads.
    Leader,
    /// For the administrative operation with this name, which may be `join` or `remove`.
    Administer(String),
}

impl fmt::Display for Occasion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Setup => "setup",
            Self::AfterStart => "after_start",
            Self::Leader => "leader",
            Self::Administer(name) => name.as_str(),
        })
    }
}

/// When a command runs, and what its end means.
#[derive(Clone, Debug)]
pub struct CommandRule {
    /// When it runs.
    pub occasion: Occasion,
    /// The name under which its standard output is kept after a success.
    pub output: Option<String>,
    /// It has had no effect if it exits with an error, and has printed one of these texts.
    pub no_effect: Vec<String>,
    /// The time limit of an attempt of `setup` or `after_start`. Other commands have that of their task.
    pub timeout: Span,
}

/// Asks a node to run the command for a task.
#[derive(Clone, Debug)]
pub(crate) struct Order {
    pub(crate) occasion: Occasion,
    pub(crate) subject: Option<ProcessId>,
    pub(crate) deadline: VirtualTime,
    /// The value of [`CommandLog::orders`] when it was given.
    pub(crate) number: u64,
}

/// Why a node, its `setup` or its `after_start` does not get on.
#[derive(Clone, Debug, Default)]
pub(crate) struct Obstacle {
    /// The words for it.
    pub(crate) text: String,
    pub(crate) first_error: Option<String>,
    /// Whether the server configuration or the simulator may be the cause, rather than the server.
    pub(crate) is_inconclusive: bool,
    /// Whether the hook made an unsupported system call, or a signal ended it.
    pub(crate) may_be_limit: bool,
    /// Whether it ends as soon as an output exists.
    pub(crate) awaits_output: bool,
}

impl Obstacle {
    pub(crate) fn new(text: &str) -> Self {
        Self { text: text.into(), ..Self::default() }
    }

    /// Returns the obstacle of a server or a command that waits for an output.
    pub(crate) fn missing_output(text: &str) -> Self {
        Self { is_inconclusive: true, awaits_output: true, ..Self::new(text) }
    }

    /// Describes the obstacle, and names its node.
    pub(crate) fn describe(&self, node: ProcessId) -> String {
        format!("on node {node}, {}", self.text)
    }

    pub(crate) fn warning(&self, node: ProcessId) -> RunWarning {
        let warning =
            RunWarning::of_server(WarningKind::UnfinishedCommand, node, escaped(&self.describe(node)));
        // Its errors differ between runs.
        warning.with_subject(String::new())
    }
}

/// The `setup` of one role, until its last command has succeeded.
#[derive(Clone, Debug)]
pub(crate) struct OpenSetup {
    /// The number of its commands that have succeeded.
    pub(crate) count: usize,
    pub(crate) obstacle: Obstacle,
}

/// What the commands of a run have done.
#[derive(Clone, Debug, Default)]
pub(crate) struct CommandLog {
    pub(crate) outputs: NamedTexts,
    /// The occasions for which the cluster has hooks.
    pub(crate) offered: Vec<Occasion>,

    /// The nodes that have not finished the `setup` of their roles.
    pub(crate) open_setups: SmallMap<ProcessId, OpenSetup>,
    /// The names of the commands of `setup` and `after_start` that have ever succeeded.
    pub(crate) succeeded: SmallSet<String>,
    /// The unsupported system calls made by hooks that still succeeded.
    pub(crate) harmless_calls: SmallSet<String>,

    /// The number of orders for administrative operations, and the reply to the last one.
    pub(crate) orders: u64,
    pub(crate) reply: Option<Reply>,
    /// The unsupported system call that may have made a hook fail in the current step.
    pub(crate) unsupported_call: Option<String>,
}

impl CommandLog {
    /// Returns the occasion of the command that does a job, unless the client does it.
    pub(crate) fn occasion_of(&self, job: &Job) -> Option<Occasion> {
        let occasion = match job {
            Job::Leader => Occasion::Leader,
            Job::Administer { name, .. } => Occasion::Administer(name.clone()),
            _ => return None,
        };
        self.offered.contains(&occasion).then_some(occasion)
    }

    /// Returns the last of these unsupported system calls that is not known to be harmless.
    pub(crate) fn last_suspect_call(&self, calls: &[String]) -> Option<String> {
        calls.iter().rfind(|call| !self.harmless_calls.contains(call.as_str())).cloned()
    }
}

/// Words the errors of something that was repeated. The first often explains the later ones.
pub(crate) fn first_and_last(first: &str, last: &str) -> String {
    if first == last { last.into() } else { format!("{last}; its first error: {first}") }
}
