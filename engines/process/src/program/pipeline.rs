//! Several runs that share one process, so that it handles their events in batches.
//!
//! A switch between two processes costs about as much as an event. Here each run has a thread. The last one
//! to ask sends the events of all, and reads their answers. Each node gets the same events as alone, so the
//! order within a batch decides nothing.
//!
//! If the process fails, the pipeline ends, and the caller repeats the unfinished runs one by one. An exit
//! then counts for the node whose answer was due, also if it does not happen again.

use crate::affinity;
use crate::child::{Child, Fault};
use crate::console::details;
use crate::program::{Program, Worker, lock};
use crate::wire::{self, Answer};
use std::cell::Cell;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Condvar, Mutex, PoisonError};

thread_local! {
    /// The pipeline for the nodes that this thread starts.
    static CURRENT: Cell<Option<Arc<Pipeline>>> = const { Cell::new(None) };
}

/// A process that serves several runs at once. Dropping it returns the process to its thread.
pub struct Pipeline {
    program: Arc<Program>,
    pub(crate) worker: Arc<Mutex<Worker>>,
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    /// `None` once it has failed.
    child: Option<Child>,
    /// The runs in progress.
    runs: usize,
    /// The lines of the next batch, and for each the digest of its node's events.
    lines: Vec<u8>,
    histories: Vec<u64>,
    /// The number of answered batches.
    batches: u64,
    /// The answers to the last one, each with its standard error, until its run takes it.
    answers: Vec<Option<(Answer, Vec<u8>)>>,
}

/// Counts a run while it is in progress, even if it unwinds.
struct Member<'a>(&'a Pipeline);

impl Drop for Member<'_> {
    fn drop(&mut self) {
        CURRENT.set(None);
        lock(&self.0.state).runs -= 1;
        // The next batch may have waited only for this run.
        self.0.changed.notify_one();
    }
}

impl Pipeline {
    /// The number of runs at once. More save almost nothing.
    pub const RUNS: usize = 8;

    pub(crate) fn new(program: Arc<Program>, worker: Arc<Mutex<Worker>>, child: Child) -> Self {
        let state = Mutex::new(State { child: Some(child), ..State::default() });
        Self { program, worker, state, changed: Condvar::new() }
    }

    /// Calls `run`, whose nodes use this pipeline. Returns `None` if the process has failed by its end.
    ///
    /// Call it on a thread that exists only for this: it changes how the thread is scheduled. `run` must not
    /// wait for other runs.
    pub fn run<T>(self: &Arc<Self>, run: impl FnOnce() -> T) -> Option<T> {
        // Otherwise each answer would interrupt the process, and each woken run the one that woke it.
        affinity::wake_without_preempting();
        CURRENT.set(Some(Arc::clone(self)));
        lock(&self.state).runs += 1;
        let _member = Member(self);
        let result = run();
        self.is_in_step().then_some(result)
    }

    /// Checks that each answer so far went to its event. After a surplus line, `hello` gets the answer to an
    /// earlier event.
    fn is_in_step(&self) -> bool {
        let mut state = lock(&self.state);
        let Some(child) = &mut state.child else { return false };
        let answer = child.exchange(&[wire::hello().as_bytes()], self.program.timeout);
        let fault = match answer.map(wire::greeting) {
            Ok(Ok(greeting)) if greeting == self.program.greeting => return true,
            Ok(_) => Fault::Invalid(
                "wrote two lines for an event, or did not answer `hello` again".into(),
                Vec::new(),
            ),
            Err(fault) => fault,
        };
        self.give_up(&mut state, &fault, None);
        false
    }

    /// Returns the pipeline of this thread, if it is in [`Self::run`] for this program.
    pub(crate) fn current(program: &Arc<Program>) -> Option<Arc<Self>> {
        let current = CURRENT.take();
        CURRENT.set(current.clone());
        current.filter(|pipeline| Arc::ptr_eq(&pipeline.program, program))
    }

    /// Returns the answer to the parts of a line, and the standard error of a panic. `None` if the process
    /// has failed. `history` is the digest of the node's events, with this one.
    pub(crate) fn ask(&self, line: &[&[u8]], history: u64) -> Option<(Answer, Vec<u8>)> {
        let mut state = lock(&self.state);
        affinity::bind_thread(state.child.as_ref()?.core());
        let batch = state.batches;
        let position = state.histories.len();
        for part in line {
            state.lines.extend_from_slice(part);
        }
        state.histories.push(history);
        while state.batches == batch && state.child.is_some() {
            if state.histories.len() == state.runs {
                self.exchange(&mut state);
                self.changed.notify_all();
            } else {
                state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
            }
        }
        state.answers.get_mut(position)?.take()
    }

    /// Sends the batch and reads its answers, or gives up the process.
    fn exchange(&self, state: &mut State) {
        let State { child, lines, histories, batches, answers, .. } = state;
        let child = child.as_mut().expect("no run joins a batch after a failure");

        answers.clear();
        let histories = core::mem::take(histories);
        let read = (0..histories.len()).try_for_each(|position| {
            let unsent = if position == 0 { &lines[..] } else { &[] };
            answers.push(Some((child.ask(&[unsent], self.program.timeout)?, Vec::new())));
            Ok(())
        });
        lines.clear();
        *batches += 1;

        if let Err(fault) = read {
            let due = histories[answers.len()];
            return self.give_up(state, &fault, Some(due));
        }

        let errors = child.take_errors();
        if !errors.is_empty() {
            match answers.iter_mut().flatten().find(|(answer, _)| answer.panic().is_some()) {
                Some((_, own)) => *own = errors,
                None => {
                    lock(&self.program.console).ordinary(self.program.greeting.declaration.name(), &errors)
                }
            }
        }
    }

    /// Ends the pipeline. `history` identifies the event whose answer was due, unless that was `hello`.
    fn give_up(&self, state: &mut State, fault: &Fault, history: Option<u64>) {
        let errors = state.child.take().map(|mut child| child.take_errors()).unwrap_or_default();
        state.answers.clear();
        self.changed.notify_all();
        if matches!(fault, Fault::Exit(_)) {
            lock(&self.program.pipeline_exits).insert(history, (fault.message(), details(&[], &errors)));
        }
        if matches!(fault, Fault::Abandoned) {
            self.program.count_loss(fault);
        } else if !self.program.cannot_pipeline.swap(true, Ordering::Relaxed) {
            let heading = format!("warning: continuing without `pipelining`: {}", fault.message());
            lock(&self.program.console).failure(&heading, &details(&[], &errors));
        }
    }
}

impl Drop for Pipeline {
    fn drop(&mut self) {
        let mut worker = lock(&self.worker);
        worker.child = lock(&self.state).child.take();
        if worker.child.is_none() {
            worker.lose();
        }
    }
}
