//! Decides which hooks run on one node, and what their results mean.
//!
//! `setup` and `after_start` are two series that run side by side, because each may need the other. A command
//! of a series is repeated until it succeeds. One for an [`Order`] runs once. SIGTERM ends them all, so that
//! none holds up the server's exit. Each node runs its own `after_start`. The first initial member of a role
//! runs that role's `setup`.
//!
//! Times are nanoseconds on the clock of the node.

use crate::commands::{CommandRule, Obstacle, Occasion, OpenSetup, Order, first_and_last};
use crate::node::{ServerNode, blame_config};
use crate::state::{command_log, own_state, state};
use crate::task::{Reply, Served, bytes, line};
use core::mem::take;
use seaworthy_record::record::Observation;
use seaworthy_runner::adapter::program::Fx;

/// The first and the longest pause before an attempt.
const PAUSE_MIN: u64 = 100_000_000;
const PAUSE_MAX: u64 = 2_000_000_000;

/// The most commands of a node at one time.
const DUTIES_MAX: usize = 16;

/// The most characters that an error quotes, from the end of what a command has printed.
const QUOTE_MAX: usize = 200;

/// A command that the engine must start.
#[derive(Clone, Debug)]
pub struct CommandStart {
    /// The number of this attempt.
    pub number: u64,
    /// The index of the hook in the server configuration.
    pub index: usize,
    /// Its arguments.
    pub arguments: Vec<String>,
}

/// How an attempt has ended. It has neither a status nor a signal if it was [overdue](Duties::overdue).
#[derive(Clone, Debug)]
pub struct CommandEnd {
    /// The status of its exit.
    pub status: Option<u8>,
    /// The name of the signal that has ended it.
    pub signal: Option<String>,
    /// Its standard output, of which one byte more than [`Self::OUTPUT_MAX`] is enough.
    pub output: Vec<u8>,
    /// The end of its standard error.
    pub errors: Vec<u8>,
    /// The unsupported system calls that it made.
    pub refusals: Vec<String>,
}

impl CommandEnd {
    /// The most bytes of an output.
    pub const OUTPUT_MAX: usize = 64 << 10;

    fn has_printed(&self, text: &str) -> bool {
        [&self.output, &self.errors]
            .into_iter()
            .any(|printed| String::from_utf8_lossy(printed).contains(text))
    }

    fn error(&self, is_shutdown: bool) -> String {
        let how = match (self.status, &self.signal) {
            (Some(status), _) => format!("exit with status {status}"),
            (None, Some(signal)) => format!("ended by {signal}"),
            (None, None) if is_shutdown => "killed at the shutdown of its node".to_string(),
            (None, None) => "killed at its time limit".to_string(),
        };

        let printed = if self.errors.trim_ascii().is_empty() { &self.output } else { &self.errors };
        let words = Vec::from_iter(String::from_utf8_lossy(printed).split_whitespace()).join(" ");
        let start = words.char_indices().nth_back(QUOTE_MAX - 1).map_or(0, |(index, _)| index);
        if words.is_empty() { how } else { line(&format!("{how}: {}", &words[start..])) }
    }
}

/// A command that runs, or is going to.
#[derive(Clone, Debug)]
struct Duty {
    index: usize,
    order: Option<Order>,
    /// The number of the attempt that runs.
    attempt: Option<u64>,
    /// When that attempt is killed, or else when the next one begins.
    due: u64,
    pause: u64,
}

impl Duty {
    const fn new(index: usize, order: Option<Order>, due: u64) -> Self {
        Self { index, order, attempt: None, due, pause: PAUSE_MIN }
    }
}

/// The commands of one process of a node. They write no records: the engine takes those after its step.
#[derive(Clone, Debug, Default)]
pub struct Duties {
    all: Vec<Duty>,
    attempts: u64,
    /// Whether the server runs, and has not got SIGTERM.
    is_open: bool,
    /// What the commands have said about the node's leadership, for the record of the step.
    pub claims: Vec<Observation>,
    /// The lines for the node's log.
    pub lines: Vec<String>,
}

impl Duties {
    /// Notes that the server starts.
    pub fn begin(&mut self, node: &ServerNode, now: u64, fx: Fx<'_, '_>) {
        self.is_open = true;
        let due = now.saturating_add(PAUSE_MIN);
        let id = fx.id();
        if command_log(fx).open_setups.contains_key(&id) {
            self.continue_setup(node, due, fx);
        }
        // The cluster may wait for hooks that only another version of the server defines.
        if !self.plan(&Occasion::AfterStart, 0, node, due) {
            note_ready(fx);
        }
    }

    /// Notes that the server gets SIGTERM.
    pub fn close(&mut self) {
        self.is_open = false;
        self.all.retain(|duty| duty.attempt.is_some());
        for duty in &mut self.all {
            duty.due = 0;
        }
    }

    /// Returns when a command must next be started or killed.
    #[must_use]
    pub fn deadline(&self) -> Option<u64> {
        self.all.iter().map(|duty| duty.due).min()
    }

    /// Returns the numbers of the attempts that the engine must kill, and then [end](Self::on_end).
    #[must_use]
    pub fn overdue(&self, now: u64) -> Vec<u64> {
        self.all.iter().filter(|duty| duty.due <= now).filter_map(|duty| duty.attempt).collect()
    }

    pub(crate) fn add(&mut self, order: Order, node: &ServerNode, fx: Fx<'_, '_>) {
        let why = match node.rules().iter().position(|rule| rule.occasion == order.occasion) {
            // A node that was paused gets its orders late.
            _ if order.deadline <= fx.now() => "the command could not start in time",
            _ if !self.is_open => "the server has not started, or is shutting down",
            _ if self.all.len() >= DUTIES_MAX => "too many commands run on the node",
            None => "the server configuration of the node's role or version has no such command",
            Some(index) => return self.all.push(Duty::new(index, Some(order), 0)),
        };
        self.reply(&order, Reply::NoEffect(why.into()), fx);
    }

    /// Returns the commands that start now. If a template fails, the run ends without a verdict.
    pub fn take_starts(&mut self, node: &ServerNode, now: u64, fx: Fx<'_, '_>) -> Vec<CommandStart> {
        let mut starts = Vec::new();
        for duty in take(&mut self.all) {
            if duty.attempt.is_some() || duty.due > now {
                self.all.push(duty);
                continue;
            }

            let index = duty.index;
            let launch = node.fill_command(index, duty.order.as_ref().and_then(|order| order.subject), fx);
            if let Some(output) = &launch.awaited {
                self.await_output(duty, output, node, now, fx);
                continue;
            }

            let rule = &node.rules()[index];
            if has_awaited_output(rule, fx) {
                clear_obstacle(rule, fx);
            }

            let limit = match &duty.order {
                Some(order) => order.deadline.since(fx.now()),
                None => rule.timeout,
            };
            self.attempts += 1;
            self.all.push(Duty {
                attempt: Some(self.attempts),
                due: now.saturating_add(limit.nanos()),
                ..duty
            });
            starts.push(CommandStart { number: self.attempts, index, arguments: launch.arguments });
        }
        starts
    }

    fn await_output(&mut self, duty: Duty, output: &str, node: &ServerNode, now: u64, fx: Fx<'_, '_>) {
        if let Some(order) = &duty.order {
            return self.reply(
                order,
                Reply::NoEffect(format!("the output `{output}` does not exist yet")),
                fx,
            );
        }

        let text = format!("{} waits for the output `{output}`", name_of(duty.index, node));
        *obstacle_of(&node.rules()[duty.index], fx) = Obstacle::missing_output(&text);
        self.all.push(Duty { due: now.saturating_add(ServerNode::OUTPUT_POLL.nanos()), ..duty });
    }

    /// Takes the end of an attempt. If its output cannot be kept, the run ends without a verdict.
    pub fn on_end(&mut self, number: u64, end: &CommandEnd, node: &ServerNode, now: u64, fx: Fx<'_, '_>) {
        let found = self.all.iter().position(|duty| duty.attempt == Some(number));
        let duty = self.all.remove(found.expect("an attempt ends once"));
        let rule = &node.rules()[duty.index];
        let has_succeeded = end.status == Some(0);
        if has_succeeded && let Some(name) = &rule.output {
            keep_output(name, &end.output, fx);
        }
        let log = command_log(fx);
        if has_succeeded {
            log.harmless_calls.extend(end.refusals.iter().cloned());
        }

        if let Some(order) = &duty.order {
            if rule.occasion != Occasion::Leader && order.number == log.orders {
                log.unsupported_call = log.last_suspect_call(&end.refusals);
            }
            // No record has the error of a poll, and a broken command would look like a follower.
            if rule.occasion == Occasion::Leader
                && !has_succeeded
                && (end.status.is_none() || !end.errors.is_empty())
            {
                self.lines.push(format!("(`leader` has failed: {})", end.error(!self.is_open)));
            }
            let reply = self.reply_for(rule, end);
            self.reply(order, reply, fx);
        } else if has_succeeded {
            self.continue_series(duty.index, node, now, fx);
        } else {
            self.note_failure(duty.index, end, node, fx);
            if self.is_open {
                let pause = (duty.pause * 2).min(PAUSE_MAX);
                self.all.push(Duty { attempt: None, due: now.saturating_add(pause), pause, ..duty });
            }
        }
    }

    fn reply_for(&self, rule: &CommandRule, end: &CommandEnd) -> Reply {
        let error = end.error(!self.is_open);
        match end.status {
            Some(status) if rule.occasion == Occasion::Leader => {
                let leads = bytes(if status == 0 { "true" } else { "false" });
                Reply::Served(Served { values: vec![Some(leads)], ..Served::default() })
            }
            Some(0) => Reply::Served(Served::default()),
            Some(_) if rule.no_effect.iter().any(|text| end.has_printed(text)) => Reply::NoEffect(error),
            _ => Reply::Unknown(error),
        }
    }

    /// Passes a reply on, unless the cluster has stopped waiting for it.
    fn reply(&mut self, order: &Order, reply: Reply, fx: Fx<'_, '_>) {
        match order.occasion {
            Occasion::Leader if fx.now() > order.deadline => {}
            Occasion::Leader => {
                let node = fx.id();
                let leads = matches!(&reply, Reply::Served(served) if served.is_true());
                self.claims.push(Observation::Claim { node, leads });
                state(fx).leaders.replies.insert(node, reply);
            }
            _ if command_log(fx).orders == order.number => command_log(fx).reply = Some(reply),
            _ => {}
        }
    }

    /// Goes on after the success of a command.
    fn continue_series(&mut self, index: usize, node: &ServerNode, now: u64, fx: Fx<'_, '_>) {
        let name = name_of(index, node);
        self.lines.push(format!("({name} has succeeded)"));
        command_log(fx).succeeded.insert(name);

        let rule = &node.rules()[index];
        clear_obstacle(rule, fx);
        if rule.occasion == Occasion::Setup {
            open_setup(fx).count += 1;
            self.continue_setup(node, now, fx);
        } else if !self.plan(&rule.occasion, ordinal(index, node), node, now) {
            note_ready(fx);
        }
    }

    fn continue_setup(&mut self, node: &ServerNode, due: u64, fx: Fx<'_, '_>) {
        let id = fx.id();
        if !self.plan(&Occasion::Setup, open_setup(fx).count, node, due) {
            command_log(fx).open_setups.remove(&id);
        }
    }

    /// Plans the command of a series that follows the first `count`. Returns whether there is one.
    fn plan(&mut self, occasion: &Occasion, count: usize, node: &ServerNode, due: u64) -> bool {
        let mut series = node.rules().iter().enumerate().filter(|(_, rule)| rule.occasion == *occasion);
        let Some((index, _)) = series.nth(count) else { return false };
        self.all.push(Duty::new(index, None, due));
        true
    }

    fn note_failure(&mut self, index: usize, end: &CommandEnd, node: &ServerNode, fx: Fx<'_, '_>) {
        let name = name_of(index, node);
        let error = end.error(!self.is_open);
        self.lines.push(format!("({name} has failed: {error})"));

        let log = command_log(fx);
        let unsupported = log.last_suspect_call(&end.refusals);
        let may_be_limit = unsupported.is_some() || end.signal.is_some();
        let is_inconclusive = may_be_limit || !log.succeeded.contains(&name);
        let hint = unsupported.map(|call| format!("; Seaworthy has refused it `{call}`")).unwrap_or_default();

        let obstacle = obstacle_of(&node.rules()[index], fx);
        let errors = first_and_last(obstacle.first_error.get_or_insert_with(|| error.clone()), &error);
        obstacle.text = format!("{name} fails: {errors}{hint}");
        obstacle.is_inconclusive = is_inconclusive;
        obstacle.may_be_limit = may_be_limit;
    }
}

fn note_ready(fx: Fx<'_, '_>) {
    own_state(fx).ready_since = Some(fx.now());
    own_state(fx).was_ready = true;
}

fn has_awaited_output(rule: &CommandRule, fx: Fx<'_, '_>) -> bool {
    match rule.occasion {
        Occasion::Setup => open_setup(fx).obstacle.awaits_output,
        Occasion::AfterStart => own_state(fx).obstacle.as_ref().is_some_and(|it| it.awaits_output),
        _ => false,
    }
}

fn clear_obstacle(rule: &CommandRule, fx: Fx<'_, '_>) {
    if rule.occasion == Occasion::Setup {
        open_setup(fx).obstacle = Obstacle::new("`setup` has not ended");
    } else {
        own_state(fx).obstacle = None;
    }
}

fn obstacle_of<'a>(rule: &CommandRule, fx: Fx<'a, '_>) -> &'a mut Obstacle {
    if rule.occasion == Occasion::Setup {
        &mut open_setup(fx).obstacle
    } else {
        own_state(fx).obstacle.get_or_insert_default()
    }
}

fn open_setup<'a>(fx: Fx<'a, '_>) -> &'a mut OpenSetup {
    let id = fx.id();
    command_log(fx).open_setups.get_mut(&id).expect("only an open setup runs")
}

/// Returns the number of a command within its series, from 1.
fn ordinal(index: usize, node: &ServerNode) -> usize {
    let rules = node.rules();
    rules[..=index].iter().filter(|rule| rule.occasion == rules[index].occasion).count()
}

fn name_of(index: usize, node: &ServerNode) -> String {
    let name = format!("command {} of `{}`", ordinal(index, node), node.rules()[index].occasion);
    match node.identity().role.name.as_str() {
        "" => name,
        role => format!("{name} of the role {role}"),
    }
}

fn keep_output(name: &str, output: &[u8], fx: Fx<'_, '_>) {
    if output.len() > CommandEnd::OUTPUT_MAX {
        blame_config(&format!("the output `{name}` has more than {} bytes", CommandEnd::OUTPUT_MAX), fx);
    }
    let Ok(text) = String::from_utf8(output.to_vec()) else {
        blame_config(&format!("the output `{name}` is not UTF-8: let its command encode it"), fx)
    };
    command_log(fx).outputs.insert(name.into(), text.trim_end_matches(['\r', '\n']).into());
}
