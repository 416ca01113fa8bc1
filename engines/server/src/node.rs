//! How a node of a server starts, and which of its ends are no failure.
//!
//! A member may exit only after SIGTERM. A node that joins, or that may be no member, can exit at any time,
//! for example because it reaches no member. If faults hit a cluster while it [forms](Forming), its founders
//! count as nodes that join. A role with `may_exit` may always exit.
//!
//! No node may crash. But until the first write, nothing shows that the simulator can run the server. So the
//! run goes on after such an early crash, and fails only if the cluster serves later.

use crate::commands::{CommandRule, Obstacle, command_log};
use crate::knowledge::{Standing, knowledge};
use crate::layout::{Identity, Layout};
use crate::machine::MachineHost;
use crate::server::{ConnectedServer, Launch, Placement, tree};
use core::fmt;
use seaworthy_checker::record::ProgramNote;
use seaworthy_checker::violation::Facts;
use seaworthy_linux::Files;
use seaworthy_program::{Death, DeathKind};
use seaworthy_runner::Caveat;
use seaworthy_runner::adapter::program::{Fx, Notebook, beyond_limit, page, panic_report};
use seaworthy_runner::internals::Choices;
use seaworthy_text::escaped;
use sim_core::disk::tree::Tree;
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Span};
use std::sync::Arc;

/// The most frames in the caveat about a panic.
const FRAMES_MAX: usize = 8;

/// The page of the run's notebook that says when the cluster forms.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Forming {
    #[default]
    BeforeSteps,
    /// The steps have begun, and none has waited for the first write.
    InSteps,
    /// One has waited, with success or not.
    Waited,
}

/// The page of the run's notebook that says whether the latest start of each node was on a new disk.
#[derive(Clone, Debug, Default)]
struct NewDisks(SmallMap<ProcessId, bool>);

/// One process of a server, apart from its program.
#[derive(Clone)]
pub struct ServerNode {
    server: Arc<ConnectedServer>,
    choices: Arc<Choices>,
    layout: Layout,
    id: ProcessId,
    founders: Vec<ProcessId>,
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

    /// Returns the process of a node. `listed` has the founders according to the scenario.
    pub(crate) fn new(
        server: Arc<ConnectedServer>,
        choices: Arc<Choices>,
        id: ProcessId,
        listed: &[ProcessId],
    ) -> Self {
        let layout = server.layout(choices.nodes, &choices.roles);
        Self { server, choices, founders: layout.founders(listed), layout, id, is_terminating: false }
    }

    /// Returns all nodes, as the table of this node's version describes them.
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
        let launch = self.fill_launch(is_new_disk, fx);

        fx.set_tree_limit(launch.disk.unwrap_or(Tree::DEFAULT_LIMIT));
        fx.write_back_after(Self::WRITE_BACK);
        Files::<MachineHost>::report_crash(fx);
        if !is_new_disk {
            let node = fx.id();
            let now = fx.now();
            knowledge(fx).restarted.insert(node, now);
        }
        launch
    }

    /// Returns what the program starts with. Call it again while an output is [awaited](Launch::awaited).
    pub fn fill_launch(&self, is_new_disk: bool, fx: Fx<'_, '_>) -> Launch {
        let placement = self.placement(is_new_disk, fx);
        let launch = (self.server.server.launch)(&placement);
        let launch = launch.unwrap_or_else(|error| beyond_limit(&error.to_string(), fx));

        let node = fx.id();
        page::<NewDisks>(fx).0.insert(node, is_new_disk);
        command_log(fx).ready.remove(&node);
        let obstacles = &mut command_log(fx).obstacles;
        obstacles.remove(&node);
        if let Some(output) = &launch.awaited {
            let text = format!("the server waits for the output `{output}` before it starts");
            obstacles.insert(node, Obstacle::missing_output(&text));
        }
        launch
    }

    pub(crate) fn rules(&self) -> &[CommandRule] {
        self.server.server.rules_of(self.identity().table)
    }

    /// Returns the arguments of the command with an index.
    pub(crate) fn fill_command(&self, index: usize, subject: Option<ProcessId>, fx: Fx<'_, '_>) -> Launch {
        let node = fx.id();
        let is_new_disk = page::<NewDisks>(fx).0.get(&node) == Some(&true);
        let placement = Placement { subject: subject.map(|it| it.0), ..self.placement(is_new_disk, fx) };
        let operator = self.server.server.operator.as_ref().expect("the table has this command");
        let launch = (operator.launch)(index, &placement);
        launch.unwrap_or_else(|error| beyond_limit(&error.to_string(), fx))
    }

    fn placement(&self, is_new_disk: bool, fx: Fx<'_, '_>) -> Placement {
        let node = fx.id();
        let is_joining = knowledge(fx).joined.contains(&node);
        let mut members =
            if is_joining { knowledge(fx).nodes(Standing::may_be_member) } else { self.founders.clone() };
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
            is_restart: !is_new_disk,
            outputs: command_log(fx).outputs.clone(),
            subject: None,
        }
    }

    /// Returns whether the cluster has served in this run, which shows that the server can run at all.
    pub fn has_cluster_served(fx: Fx<'_, '_>) -> bool {
        knowledge(fx).has_served
    }

    /// Notes that the simulator has refused a server or a client a system call. If the cluster has not shown
    /// that it can do without that call, a later outage has no verdict.
    pub fn note_refusal(call: String, fx: Fx<'_, '_>) {
        let node = fx.id();
        knowledge(fx).note_refusal(node, call);
    }

    /// Notes that the program has taken another way after the refusal of a system call.
    pub fn note_workaround(call: &str, fx: Fx<'_, '_>) {
        let node = fx.id();
        knowledge(fx).forget_refusal(node, call);
    }

    /// Returns the last call that the server was refused, unless it has shown that it can do without it.
    pub fn missed_call(fx: Fx<'_, '_>) -> Option<String> {
        let node = fx.id();
        let missed = knowledge(fx).missed_calls.iter().rfind(|(other, _)| *other == node);
        missed.map(|(_, call)| call.clone())
    }

    /// Adds a caveat about a panic that the process may survive.
    pub fn warn_of_panic(Death { message, stack, .. }: &Death, fx: Fx<'_, '_>) {
        let reason = message.strip_prefix("panic: ").unwrap_or(message);
        let mut warning = format!("a thread of node {}{}{reason}", fx.id(), Caveat::PANICKED);
        for (index, frame) in stack.iter().take(FRAMES_MAX).enumerate() {
            warning += &format!("{}{frame}", if index == 0 { Caveat::FIRST_FRAME } else { Caveat::CALLER });
        }
        fx.notebook::<Notebook>().warnings.insert(escaped(&warning));
    }

    /// Notes that the program gets SIGTERM.
    pub(crate) const fn note_sigterm(&mut self) {
        self.is_terminating = true;
    }

    /// Records the end of the program and stops the process, if it may end in this way. Returns whether so.
    pub fn accept_end(&self, death: &Death, fx: Fx<'_, '_>) -> bool {
        if !self.may_end(death.kind, fx) {
            return false;
        }

        let is_asked = self.is_terminating && death.kind == DeathKind::Exit;
        if self.identity().role.may_exit && death.kind == DeathKind::Exit && !is_asked {
            self.note_supervised_exit(death, fx);
        } else if Self::is_forming(fx) && !is_asked {
            Self::warn_of_early_end(death, fx);
        }
        Self::stop(death, fx);
        true
    }

    /// Lets the run go on after a crash of the program while the cluster forms, if the others may yet show
    /// that the server can run. Returns whether so.
    pub fn defer_crash(&self, death: &Death, fx: Fx<'_, '_>) -> bool {
        if Self::has_cluster_served(fx) {
            return false;
        }
        if !Self::is_forming(fx) {
            let node = fx.id();
            let known = knowledge(fx);
            known.crashed_founders.insert(node);

            let has_taken_write = !known.served.kinds().is_empty();
            let crashed = known.crashed_founders.iter().filter(|node| self.layout[**node].role.votes);
            if !has_taken_write && crashed.count() * 2 >= self.layout.voters(&self.founders).len() {
                return false;
            }
        }

        Self::note_early_crash(death, fx);
        Self::warn_of_early_end(death, fx);
        Self::stop(death, fx);
        true
    }

    /// Notes that a process has crashed before the cluster had served. The run fails if it serves later.
    /// The next record must describe that crash.
    pub fn note_early_crash(death: &Death, fx: Fx<'_, '_>) {
        let crash = (fx.id(), Facts::from(&panic_report(death)));
        let crashes = &mut knowledge(fx).early_crashes;
        if !crashes.contains(&crash) {
            crashes.push(crash);
        }
        fx.note(ProgramNote::Stack(death.stack.clone()).into());
    }

    /// Notes an exit after which a supervisor would start the program again.
    fn note_supervised_exit(&self, death: &Death, fx: Fx<'_, '_>) {
        let node = fx.id();
        knowledge(fx).supervised_exits.insert(node, death.message.clone());
        if !Self::has_cluster_served(fx) {
            return Self::note_false_start(death, fx);
        }
        if !knowledge(fx).serving().contains(&node) {
            return;
        }

        // The exit may have a good reason, but the node may also end again and again.
        let role = &self.identity().role.name;
        let why = escaped(&death.message);
        let warning = format!("a node of the role {role} ended by itself, as `may_exit` allows: {why}");
        fx.notebook::<Notebook>().warnings.insert(warning);
    }

    fn note_false_start(death: &Death, fx: Fx<'_, '_>) {
        let node = fx.id();
        if !knowledge(fx).restarted.contains_key(&node) {
            knowledge(fx).false_start.get_or_insert_with(|| (node, death.message.clone()));
        }
    }

    fn warn_of_early_end(death: &Death, fx: Fx<'_, '_>) {
        let node = fx.id();
        Self::note_false_start(death, fx);

        let warning = format!("node {node} ended while the cluster formed: {}", escaped(&death.message));
        fx.notebook::<Notebook>().warnings.insert(warning);
    }

    fn stop(death: &Death, fx: Fx<'_, '_>) {
        let node = fx.id();
        command_log(fx).ready.remove(&node);

        fx.note(ProgramNote::Exited(death.message.as_str().into()).into());
        fx.keep_machine_running();
        fx.stop();
    }

    /// Returns whether the steps have begun, and the cluster has not served yet.
    pub fn is_forming(fx: Fx<'_, '_>) -> bool {
        *page::<Forming>(fx) != Forming::BeforeSteps && !Self::has_cluster_served(fx)
    }

    fn may_end(&self, kind: DeathKind, fx: Fx<'_, '_>) -> bool {
        let node = fx.id().index();
        let standing = knowledge(fx).standings[node];
        match standing {
            Standing::Member => {
                (self.is_terminating || self.identity().role.may_exit) && kind == DeathKind::Exit
            }
            Standing::Joining if Self::is_forming(fx) => kind != DeathKind::Unsupported,
            Standing::Joining | Standing::Uncertain | Standing::Removed | Standing::Spare => {
                kind == DeathKind::Exit
            }
        }
    }
}
