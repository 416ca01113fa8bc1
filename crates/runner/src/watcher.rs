//! Lets a caller see how far the slow runs of its thread have come, and abandon them.
//!
//! The run of a server, or of a node in a child process, can take minutes. Its watcher is called after each
//! event, and may read the wall clock, because it decides nothing within the run: an abandoned run has no
//! outcome, only an error.

use core::cell::Cell;
use sim_core::VirtualTime;
use std::sync::Arc;

/// How far a run has come.
#[derive(Clone, Copy, Debug)]
pub struct Position {
    /// The seed of the run.
    pub seed: u64,
    /// Its virtual time.
    pub now: VirtualTime,
}

/// Watches the runs of opaque nodes. It can also abandon those of nodes in a child process.
#[derive(Clone, Default)]
pub struct Watcher {
    show: Option<Arc<dyn Fn(Option<Position>) + Send + Sync>>,
    abandons: Option<Arc<dyn Fn() -> bool + Send + Sync>>,
}

/// Gives the thread its earlier watcher back when it is dropped.
#[must_use = "the watcher ends with this value"]
pub struct Watching(Watcher);

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Unwatched,
    Watched,
    /// It can be abandoned, but its position is not shown.
    Hidden,
    Abandoned,
}

thread_local! {
    static WATCHER: Cell<Watcher> = const { Cell::new(Watcher { show: None, abandons: None }) };
    /// The state of the run that the thread makes. Its repetitions share it.
    static STATE: Cell<State> = const { Cell::new(State::Unwatched) };
}

impl Watcher {
    /// Returns the watcher of this thread, so that another thread can [install](Self::install) it.
    #[must_use]
    pub fn current() -> Self {
        with_watcher(Self::clone)
    }

    /// Makes this the watcher of the thread.
    pub fn install(self) -> Watching {
        Watching(WATCHER.replace(self))
    }

    /// Passes the position after each event to `show`, and `None` at the end of a run.
    pub fn show_with(show: impl Fn(Option<Position>) + Send + Sync + 'static) -> Watching {
        Self { show: Some(Arc::new(show)), ..Self::current() }.install()
    }

    /// Abandons each run after the first event at which `is_due` returns true.
    pub fn abandon_when(is_due: impl Fn() -> bool + Send + Sync + 'static) -> Watching {
        Self { abandons: Some(Arc::new(is_due)), ..Self::current() }.install()
    }
}

impl Drop for Watching {
    fn drop(&mut self) {
        WATCHER.set(core::mem::take(&mut self.0));
    }
}

fn with_watcher<T>(call: impl FnOnce(&Watcher) -> T) -> T {
    let taken = Watching(WATCHER.take());
    call(&taken.0)
}

/// The time during which the thread makes a run that is watched.
pub(crate) struct WatchedRun {
    outer: State,
    is_shown: bool,
}

impl WatchedRun {
    pub(crate) fn begin(is_shown: bool) -> Self {
        Self { outer: STATE.replace(if is_shown { State::Watched } else { State::Hidden }), is_shown }
    }
}

impl Drop for WatchedRun {
    fn drop(&mut self) {
        STATE.set(self.outer);
        if self.is_shown {
            with_watcher(|watcher| watcher.show.as_ref().map(|show| show(None)));
        }
    }
}

pub(crate) fn is_watched() -> bool {
    STATE.get() != State::Unwatched
}

pub(crate) fn is_abandoned() -> bool {
    STATE.get() == State::Abandoned
}

/// Shows the position of a watched run, and returns whether the run is abandoned.
#[inline(never)]
pub(crate) fn report(position: Position) -> bool {
    with_watcher(|Watcher { show, abandons }| {
        if let Some(show) = show
            && STATE.get() != State::Hidden
        {
            show(Some(position));
        }
        if abandons.as_ref().is_some_and(|is_due| is_due()) {
            STATE.set(State::Abandoned);
        }
    });
    is_abandoned()
}
