//! How a node of a server starts. `ends.rs` has what happens when one of its processes ends.

mod ends;
mod events;

pub use ends::{NodeProcessKind, ProcessEnd};
pub(crate) use events::{has_any_event, has_silent_node};
pub use events::{note_dropped_lines, take_event};

use crate::commands::{CommandRule, Obstacle};
use crate::layout::{Identity, Layout};
use crate::machine::MachineHost;
use crate::server::{ConnectedServer, Launch, Placement, tree};
use crate::state::{own_state, state};
use core::fmt;
use seaworthy_linux::Files;
use seaworthy_runner::adapter::program::{Fx, Notebook, beyond_limit};
use seaworthy_runner::internals::Choices;
use sim_core::disk::tree::Tree;
use sim_core::{ProcessId, Span};
use std::sync::Arc;

/// One process of a server, apart from its program.
#[derive(Clone)]
pub struct ServerNode {
    server: Arc<ConnectedServer>,
    choices: Arc<Choices>,
    layout: Layout,
    id: ProcessId,
    initial_members: Vec<ProcessId>,
    /// Whether it has got SIGTERM.
    is_terminating: bool,
}

impl fmt::Debug for ServerNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a node of {}", self.name())
    }
}

impl ServerNode {
    /// The age by which Linux has stored a change, by default. Pages become due after 30 s, the flusher wakes
    /// every 5 s, and ext4 commits its journal every 5 s.
    const WRITE_BACK: Span = Span::from_secs(40);

    /// How often a node or a command looks for an output that it waits for.
    pub const OUTPUT_POLL: Span = Span::from_millis(100);

    /// Returns the process of a node. `listed` contains the scenario's initial members.
    pub(crate) fn new(
        server: Arc<ConnectedServer>,
        choices: Arc<Choices>,
        id: ProcessId,
        listed: &[ProcessId],
    ) -> Self {
        let layout = server.layout(choices.nodes, &choices.roles);
        Self {
            server,
            choices,
            initial_members: layout.initial_members(listed),
            layout,
            id,
            is_terminating: false,
        }
    }

    /// Returns all nodes, according to the server configuration of this node's version.
    #[must_use]
    pub const fn layout(&self) -> &Layout {
        &self.layout
    }

    /// Returns what this node is.
    #[must_use]
    pub fn identity(&self) -> &Identity {
        &self.layout[self.id]
    }

    /// Returns the name of the server.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.server.server.name
    }

    /// Returns the number of nodes, members or not.
    #[must_use]
    pub fn node_count(&self) -> u16 {
        self.choices.nodes
    }

    /// Returns what the scenario has chosen for the server.
    #[must_use]
    pub fn choices(&self) -> &Choices {
        &self.choices
    }

    /// Prepares the disk of a machine that has started, and returns what the program starts with. If the
    /// launcher fails, the run ends without a verdict.
    pub fn launch(&self, is_new_disk: bool, fx: Fx<'_, '_>) -> Launch {
        own_state(fx).is_new_disk = is_new_disk;
        own_state(fx).excused_assertion = None;
        let launch = self.fill_launch(fx);

        fx.set_tree_limit(launch.disk.unwrap_or(Tree::DEFAULT_LIMIT));
        fx.write_back_after(Self::WRITE_BACK);
        Files::<MachineHost>::report_crash(fx);
        let voters = self.layout.voters(&self.initial_members);
        events::begin(self.server.server.events.as_ref(), self.node_count(), voters, fx);
        if !is_new_disk {
            own_state(fx).restarted_at = Some(fx.now());
        }
        launch
    }

    /// Returns what the program starts with. Call it again while an output is [awaited](Launch::awaited).
    pub fn fill_launch(&self, fx: Fx<'_, '_>) -> Launch {
        let launch = (self.server.server.launch)(&self.placement(fx));
        let mut launch = launch.unwrap_or_else(|error| blame_config(&error.to_string(), fx));

        let own = own_state(fx);
        if !own.is_new_disk {
            launch.before.clear();
        }
        own.ready_since = None;
        own.obstacle = launch.awaited.as_ref().map(|output| {
            Obstacle::missing_output(&format!("the server waits for the output `{output}` before it starts"))
        });
        launch
    }

    pub(crate) fn rules(&self) -> &[CommandRule] {
        self.server.server.rules_of(self.identity().role_index)
    }

    /// Returns the arguments of the command with an index.
    pub(crate) fn fill_command(&self, index: usize, subject: Option<ProcessId>, fx: Fx<'_, '_>) -> Launch {
        let placement = Placement { subject: subject.map(|it| it.0), ..self.placement(fx) };
        let operator =
            self.server.server.operator.as_ref().expect("the server configuration has this command");
        let launch = (operator.launch)(index, &placement);
        launch.unwrap_or_else(|error| blame_config(&error.to_string(), fx))
    }

    fn placement(&self, fx: Fx<'_, '_>) -> Placement {
        let node = fx.id();
        let cluster = state(fx);
        let is_joining = cluster.node(node).has_joined;
        let mut members = if is_joining { cluster.members() } else { self.initial_members.clone() };
        if let Err(index) = members.binary_search(&node) {
            members.insert(index, node);
        }

        let names = self.choices.declaration.settings().iter().map(|setting| setting.name.clone());
        Placement {
            node: node.0,
            layout: self.layout.clone(),
            members: self.layout.voters(&members).iter().map(|member| member.0).collect(),
            settings: tree(names.zip(self.choices.settings.iter().cloned())),
            bug: self.choices.bug.clone().filter(|bug| !bug.is_empty()),
            is_joining,
            is_restart: !cluster.node(node).is_new_disk,
            outputs: cluster.commands.outputs.clone(),
            subject: None,
        }
    }

    /// Notes that a server or a client made an unsupported system call. If the cluster has not shown that it
    /// can do without that call, a later failure has no verdict.
    pub fn note_refusal(call: String, fx: Fx<'_, '_>) {
        let process = fx.id();
        let cluster = state(fx);
        cluster.unsupported_calls.add(process, call, cluster.phase);
    }

    /// Notes that the program worked around an unsupported system call.
    pub fn note_workaround(call: &str, fx: Fx<'_, '_>) {
        let process = fx.id();
        state(fx).unsupported_calls.remove(process, call);
    }

    /// Notes that the program gets SIGTERM.
    pub(crate) const fn note_sigterm(&mut self) {
        self.is_terminating = true;
    }
}

/// Ends the run without a verdict, because of a mistake in the server configuration.
pub(crate) fn blame_config(what: &str, fx: Fx<'_, '_>) -> ! {
    let node = fx.id();
    fx.notebook::<Notebook>().blame_config(node, what.into());
    beyond_limit(what, fx)
}
