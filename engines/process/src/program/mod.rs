//! A command and its processes: one for each thread that runs nodes.

mod node;
mod pipeline;

pub use pipeline::Pipeline;

use crate::child::{Child, Fault};
use crate::code;
use crate::console::{Console, details};
use crate::loss::Death;
use crate::wire::{self, Greeting};
use node::ProcessNode;
use seaworthy_node::Implementation;
use sim_core::small_map::SmallMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::thread::ThreadId;
use std::time::Duration;

/// The answer to `hello` may take this many time limits: an interpreter or a compiler must start first.
const HELLO_FACTOR: u32 = 10;

/// How long a process may take to end after its input is closed.
const GRACE: Duration = Duration::from_secs(1);

/// A program that speaks the protocol.
pub struct Program {
    command: String,
    directory: Option<PathBuf>,
    pub(crate) greeting: Greeting,
    /// Set once a pipeline has failed. No other is made.
    pub(crate) cannot_pipeline: AtomicBool,
    pub(crate) timeout: Duration,
    workers: Mutex<Vec<(ThreadId, Arc<Mutex<Worker>>)>>,
    pub(crate) console: Mutex<Console>,
    /// The findings that cost a process, by the digest of the node's events. A report repeats a run several
    /// times, and need not wait for the same hang again.
    pub(crate) losses: Mutex<SmallMap<u64, Death>>,
    /// The exits of pipelines that no run has reported yet, by the same digest. One at `hello` has none.
    pub(crate) pipeline_exits: Mutex<SmallMap<Option<u64>, Problem>>,
    /// The first death that a new process did not repeat.
    pub(crate) unrepeated_death: OnceLock<String>,
    /// The number of lost processes, by cause.
    lost: Mutex<SmallMap<String, u64>>,
    /// Why no further process can be started.
    outage: Arc<OnceLock<String>>,
}

/// A process, its replacements, and the slots of the nodes in them.
#[derive(Default)]
pub(crate) struct Worker {
    pub(crate) child: Option<Child>,
    /// How many processes were lost.
    pub(crate) generation: u64,
    /// Whether each slot holds a node.
    pub(crate) slots: Vec<bool>,
    /// Whether the last answer was a panic, after which a process may exit.
    pub(crate) has_panicked: bool,
}

/// Locks a mutex. A finding unwinds, but leaves nothing half done.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[expect(
    clippy::disallowed_methods,
    reason = "the thread decides which process runs a node, not what the node does"
)]
fn this_thread() -> ThreadId {
    std::thread::current().id()
}

impl Program {
    /// Starts a shell command, and reads its declaration. `timeout` limits each answer; `print` shows a
    /// diagnostic to the user.
    ///
    /// # Errors
    ///
    /// If the command does not start, or gives no valid answer to `hello`. The message is safe to print.
    pub fn connect(command: &str, timeout: Duration, print: fn(&str)) -> Result<Arc<Self>, String> {
        Self::connect_in(None, command, timeout, print)
    }

    /// Does the same in another directory than the current one, if `directory` is set.
    ///
    /// # Errors
    ///
    /// As [`Self::connect`].
    pub fn connect_in(
        directory: Option<&Path>,
        command: &str,
        timeout: Duration,
        print: fn(&str),
    ) -> Result<Arc<Self>, String> {
        let (mut child, greeting) =
            greet(command, directory, timeout).map_err(|(what, details)| what + &details)?;
        let mut console = Console::new(print);
        console.ordinary(greeting.declaration.name(), &child.take_errors());

        let worker = Worker { child: Some(child), ..Worker::default() };
        Ok(Arc::new(Self {
            command: command.to_string(),
            directory: directory.map(Path::to_path_buf),
            greeting,
            cannot_pipeline: AtomicBool::new(false),
            timeout,
            workers: Mutex::new(vec![(this_thread(), Arc::new(Mutex::new(worker)))]),
            console: Mutex::new(console),
            losses: Mutex::default(),
            pipeline_exits: Mutex::default(),
            unrepeated_death: OnceLock::new(),
            lost: Mutex::default(),
            outage: Arc::default(),
        }))
    }

    /// Stops or resumes printing diagnostics. Muted ones still count against the limits.
    pub fn set_muted(&self, is_muted: bool) {
        lock(&self.console).is_muted = is_muted;
    }

    /// Returns the implementation whose nodes run in this program.
    #[must_use]
    pub fn implementation(self: &Arc<Self>) -> Implementation {
        Implementation::new::<ProcessNode>(self.greeting.declaration.clone(), Arc::clone(self))
            .in_child_process(Arc::clone(&self.outage))
    }

    /// Lends this thread's process to several runs at once. Returns `None` unless the program declares
    /// `pipelining` and has never failed. Only on Linux do the runs share a core, and so save time.
    #[must_use]
    pub fn pipeline(self: &Arc<Self>) -> Option<Arc<Pipeline>> {
        let has_failed = self.cannot_pipeline.load(Ordering::Relaxed) || !lock(&self.lost).is_empty();
        if !self.greeting.pipelining || has_failed || !cfg!(target_os = "linux") {
            return None;
        }
        let worker = self.worker();
        let running = lock(&worker).child.take();
        let child = running.or_else(|| self.spawn().ok())?;
        Some(Arc::new(Pipeline::new(Arc::clone(self), worker, child)))
    }

    /// Returns how many processes were lost so far, by cause, such as "the program exited with code 1". This
    /// includes the hangs that did not recur in a new process, and so are in no violation.
    #[must_use]
    pub fn lost_processes(&self) -> SmallMap<String, u64> {
        lock(&self.lost).clone()
    }

    /// Describes the first death that a new process did not repeat, if there was one.
    #[must_use]
    pub fn unrepeated_death(&self) -> Option<&str> {
        self.unrepeated_death.get().map(String::as_str)
    }

    /// Returns the cause of an exit that no run has reported, because its pipeline's runs were not repeated
    /// or no event was due.
    #[must_use]
    pub fn unreported_exit(&self) -> Option<String> {
        lock(&self.pipeline_exits).values().next().map(|(what, _)| what.clone())
    }

    /// Returns a hash of the command and of the code that it runs. Call it before the first run: a process
    /// loads more later.
    #[must_use]
    pub fn code_digest(&self) -> String {
        let shell = lock(&self.worker()).child.as_ref().map(Child::shell_id);
        let directory = self.directory.as_deref().unwrap_or_else(|| Path::new("."));
        format!("{:016x}", code::digest(&self.command, directory, shell))
    }

    /// Records that a fault cost a process. After one was abandoned, no other is started.
    pub(crate) fn count_loss(&self, fault: &Fault) {
        let cause = match fault {
            Fault::Abandoned => {
                self.outage.get_or_init(|| format!("--node-command: {}", fault.message()));
                return;
            }
            // Their texts have no bound.
            Fault::Invalid(..) => "the program broke the protocol".to_string(),
            Fault::Hang | Fault::Exit(_) => fault.message(),
        };
        *lock(&self.lost).get_or_default(cause) += 1;
    }

    /// Returns whether all further runs end with an error.
    #[must_use]
    pub fn is_out(&self) -> bool {
        self.outage.get().is_some()
    }

    /// Ends all processes. Each gets a second to end by itself, for example to write a coverage report.
    pub fn close(&self) {
        let workers = core::mem::take(&mut *lock(&self.workers));
        let mut children: Vec<Child> = workers.iter().filter_map(|(_, worker)| lock(worker).lose()).collect();
        for child in &mut children {
            child.finish(Duration::ZERO);
        }
        for mut child in children {
            child.finish(GRACE);
            lock(&self.console).ordinary(self.greeting.declaration.name(), &child.take_errors());
        }
    }

    /// Returns the worker of this thread, or else one without nodes, or else a new one.
    pub(crate) fn worker(&self) -> Arc<Mutex<Worker>> {
        let mut workers = lock(&self.workers);
        let thread = this_thread();
        let own = workers.iter().position(|(user, _)| *user == thread);
        let idle = || workers.iter().position(|(_, worker)| Arc::strong_count(worker) == 1);
        let index = own.or_else(idle).unwrap_or(workers.len());
        if index == workers.len() {
            workers.push((thread, Arc::default()));
        }
        workers[index].0 = thread;
        Arc::clone(&workers[index].1)
    }

    /// Starts one more process, in at most two attempts. After a failure it starts none any more.
    pub(crate) fn spawn(&self) -> Result<Child, Problem> {
        const FAILED: &str = "the program could not be started again";
        if !self.is_out() {
            let start = || greet(&self.command, self.directory.as_deref(), self.timeout);
            let why = match start().or_else(|_| start()) {
                Ok((mut child, greeting)) if greeting == self.greeting => {
                    // The first process has shown the same.
                    child.take_errors();
                    return Ok(child);
                }
                Ok(_) => "its answer to `hello` has changed".into(),
                Err((what, details)) => what + &details,
            };
            self.outage.get_or_init(|| format!("--node-command: {FAILED}: {why}"));
        }
        Err((FAILED.into(), String::new()))
    }
}

impl Worker {
    /// Gives up the process. Its nodes are rebuilt in the next one when they are needed.
    pub(crate) fn lose(&mut self) -> Option<Child> {
        self.generation += 1;
        self.child.take()
    }
}

/// A message, and the [`details`] that follow it.
pub(crate) type Problem = (String, String);

/// Starts a process, and exchanges the first lines.
fn greet(command: &str, directory: Option<&Path>, timeout: Duration) -> Result<(Child, Greeting), Problem> {
    let mut child = Child::spawn(command, directory)
        .map_err(|error| (format!("cannot start a shell: {error}"), String::new()))?;

    let limit = timeout.saturating_mul(HELLO_FACTOR);
    let answer = child.exchange(&[wire::hello().as_bytes()], limit);
    let greeting =
        answer.and_then(|line| wire::greeting(line).map_err(|what| Fault::Invalid(what, line.to_vec())));
    let fault = match greeting {
        Ok(greeting) => return Ok((child, greeting)),
        Err(fault) => fault,
    };

    let what = match &fault {
        Fault::Exit(status) if status.code() == Some(127) => "the command was not found".into(),
        Fault::Exit(status) if status.code() == Some(126) => "the command cannot be executed".into(),
        Fault::Abandoned => fault.message(),
        Fault::Exit(_) => format!("{} before it answered `hello`", fault.message()),
        Fault::Invalid(_, line) => {
            return Err((
                format!("{} (event `hello`)", fault.message()),
                details(line, &child.take_errors()),
            ));
        }
        Fault::Hang if !child.unread().is_empty() => {
            "the program did not end its answer to `hello` with a newline".into()
        }
        Fault::Hang => {
            // A program flushes its output when it ends.
            child.finish(GRACE);
            let late = format!(
                "the program did not answer `hello` within {limit:?}, which is {HELLO_FACTOR} times \
                 --node-timeout"
            );
            if child.unread().is_empty() {
                late
            } else {
                // A slow start looks the same as an answer that has waited for the end of the input.
                format!(
                    "{late}, but only later: if it starts slowly, raise --node-timeout; otherwise read one \
                     line at a time, and flush standard output after each answer"
                )
            }
        }
    };

    let errors = child.take_errors();
    Err((what, details(child.unread(), &errors)))
}
