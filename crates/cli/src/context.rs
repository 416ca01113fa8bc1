//! What a command gets besides its arguments and its output: the edition, and the nodes that it has started.

use crate::CodeCoverage;
use crate::edition::{Counting, Edition, program};
use crate::terminal::output::Output;
use seaworthy_failure::report::{Replay, Shell, quoted};
use seaworthy_failure::words::counted;
use seaworthy_node::{Implementation, watchdog};
use seaworthy_process::Program;
use seaworthy_record::text::escaped;
use serde_json::{Value, json};
use sim_core::Span;
use sim_core::small_map::SmallMap;
use std::path::Path;
use std::sync::{Arc, OnceLock};

/// Tells the watchdog that this whole command, with these further words, replays the following runs.
pub(crate) fn replay_by_repeating(further: Vec<String>) -> watchdog::Scope {
    watchdog::Context::replay_with(move |_| {
        let words = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned());
        let words = Vec::from_iter(words.chain(further.clone()).map(|word| quoted(&word)));
        format!("{} {}", Shell::LOCAL.program(&program()), words.join(" "))
    })
}

/// Tells the watchdog that `replay` replays the following runs from their seeds.
pub(crate) fn replay_by_seed(replay: Replay) -> watchdog::Scope {
    let verb = if replay.scenario.is_some() { "run" } else { "replay" };
    watchdog::Context::replay_with(move |runaway| replay.command(verb, runaway.seed))
}

/// A node that this program has only because the command line asks for it.
pub(crate) struct Started {
    pub(crate) node: Implementation,
    /// The program of its command, if it has one.
    pub(crate) program: Option<Arc<Program>>,
    /// The hash of its Go package or its server, if it has one.
    pub(crate) package_digest: Option<String>,
}

/// A started node, and the arguments that start it again.
struct Connection {
    started: Started,
    arguments: Vec<String>,
}

/// The edition and the started nodes. The report of an error reads them after the command, to name lost
/// processes.
pub(crate) struct Context {
    pub(crate) edition: Edition,
    node: OnceLock<Connection>,
    /// The node of `--previous`.
    previous: OnceLock<Connection>,
    has_own_raft: OnceLock<bool>,
    code_coverage: OnceLock<Arc<CodeCoverage>>,
    passed_status: OnceLock<u8>,
    stores_files: OnceLock<()>,
    /// The value of `--node-timeout` for a Rust node.
    event_limit: OnceLock<Span>,
}

impl Context {
    pub(crate) const fn new(edition: Edition) -> Self {
        Self {
            edition,
            node: OnceLock::new(),
            previous: OnceLock::new(),
            has_own_raft: OnceLock::new(),
            code_coverage: OnceLock::new(),
            passed_status: OnceLock::new(),
            stores_files: OnceLock::new(),
            event_limit: OnceLock::new(),
        }
    }

    /// Makes the first program that is loaded report the code that runs, and returns where it does.
    pub(crate) fn count_code(&self) -> &CodeCoverage {
        self.code_coverage.get_or_init(Arc::default)
    }

    /// Returns where the next program reports it. A previous version does not.
    pub(crate) fn counting(&self) -> Counting<'_> {
        self.code_coverage.get().filter(|coverage| !coverage.is_declared())
    }

    /// Lets this program end with the status of a simulated command, unless it has an error of its own.
    #[cfg(feature = "servers")]
    pub(crate) fn pass_on_status(&self, status: u8) {
        self.passed_status.get_or_init(|| status);
    }

    pub(crate) fn passed_status(&self) -> Option<u8> {
        self.passed_status.get().copied()
    }

    pub(crate) fn set_has_own_raft(&self, has_own_raft: bool) {
        self.has_own_raft.get_or_init(|| has_own_raft);
    }

    /// Returns whether a command needs `--node builtin` here to run the built-in node.
    pub(crate) fn has_own_raft(&self) -> bool {
        self.has_own_raft.get() == Some(&true)
    }

    /// Lets the capsules of a server that is loaded later carry its real files.
    pub(crate) fn store_files(&self) {
        self.stores_files.get_or_init(|| ());
    }

    /// Returns whether the user has asked for that, although the node is no Linux server.
    pub(crate) fn cannot_store_files(&self) -> bool {
        let can_store = self.node.get().is_some_and(|it| it.started.node.storing_files().is_some());
        self.stores_files.get().is_some() && !can_store
    }

    /// Registers a node. `arguments` start it again.
    pub(crate) fn connect(
        &self,
        mut started: Started,
        mut arguments: Vec<String>,
        timeout: Option<Span>,
    ) -> Implementation {
        if let Some(timeout) = timeout {
            arguments.extend(["--node-timeout".to_string(), timeout.to_string()]);
        }

        if self.stores_files.get().is_some() {
            started.node = started.node.storing_files().unwrap_or(started.node);
        }

        let node = &self.node.get_or_init(|| Connection { started, arguments }).started.node;
        seaworthy_node::register(node.clone());
        node.clone()
    }

    /// Sets the processor time that a Rust node gets for one event.
    pub(crate) fn limit_events(&self, limit: Span) {
        self.event_limit.get_or_init(|| limit);
        watchdog::set_time_limit(std::time::Duration::from_nanos(limit.nanos()));
    }

    /// Keeps the previous version of the node. `value` is that of `--previous`.
    pub(crate) fn connect_previous(&self, started: Started, value: &str) {
        let arguments = vec!["--previous".to_string(), value.to_string()];
        self.previous.get_or_init(|| Connection { started, arguments });
    }

    fn connections(&self) -> impl Iterator<Item = &Connection> {
        [&self.node, &self.previous].into_iter().filter_map(OnceLock::get)
    }

    /// Returns the programs of the node's command and of its previous version.
    pub(crate) fn programs(&self) -> impl Iterator<Item = &Program> {
        self.connections().filter_map(|connection| connection.started.program.as_deref())
    }

    /// Returns the program of the node's command.
    pub(crate) fn node_program(&self) -> Option<&Arc<Program>> {
        self.node.get()?.started.program.as_ref()
    }

    /// Returns the same, unless the node has a previous version: a pipeline knows only one program.
    pub(crate) fn sole_program(&self) -> Option<&Arc<Program>> {
        if self.previous.get().is_some() { None } else { self.node_program() }
    }

    /// Returns the hash of the first Go package or server that was loaded.
    pub(crate) fn package_digest(&self) -> Option<&str> {
        self.connections().find_map(|connection| connection.started.package_digest.as_deref())
    }

    /// Returns the hashes of the code of the node and of its previous version, if it is not in this program.
    pub(crate) fn code_digests(&self) -> Vec<String> {
        let digest = |Started { program, package_digest, .. }: &Started| {
            program.as_ref().map(|program| program.code_digest()).or_else(|| package_digest.clone())
        };
        self.connections().filter_map(|connection| digest(&connection.started)).collect()
    }

    /// Returns the arguments that start the nodes again, for replay lines.
    pub(crate) fn node_arguments(&self) -> Vec<String> {
        let limit = self.event_limit.get().map(|limit| ["--node-timeout".to_string(), limit.to_string()]);
        let started = self.connections().flat_map(|connection| connection.arguments.clone());
        started.chain(limit.into_iter().flatten()).collect()
    }

    /// Returns what it takes to replay a capsule.
    pub(crate) fn replay_of(&self, capsule: &Path) -> Replay {
        Replay {
            program: program(),
            capsule: Some(capsule.to_path_buf()),
            node: self.node_arguments(),
            ..Replay::default()
        }
    }

    /// Returns how many processes of `--node-command` and `--previous` were lost so far, by cause.
    fn lost_processes(&self) -> SmallMap<String, u64> {
        let mut all = SmallMap::new();
        for (cause, count) in self.programs().flat_map(|program| program.lost_processes()) {
            *all.get_or_default(cause) += count;
        }
        all
    }

    /// Returns a warning if a process of `--node-command` was lost so far.
    pub(crate) fn loss_warning(&self) -> Option<String> {
        let lost = self.lost_processes();
        let causes: Vec<&str> = lost.keys().map(String::as_str).collect();
        let times = counted(lost.values().sum::<u64>(), "time");
        (!lost.is_empty())
            .then(|| escaped(&format!("warning: the node's process was lost {times}: {}", causes.join("; "))))
    }

    /// Prints a JSON document, with the processes of `--node-command` that were lost so far.
    pub(crate) fn print_json(&self, mut document: Value, output: &mut Output) -> std::io::Result<()> {
        if self.node_program().is_some() {
            document["lost_processes"] = json!(self.lost_processes());
        }
        output.json(&document)
    }

    /// Ends the processes of `--node-command`.
    pub(crate) fn disconnect(&self) {
        for program in self.programs() {
            program.close();
        }
    }
}
