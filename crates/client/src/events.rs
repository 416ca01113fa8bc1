//! Waits for lines and deadlines on two threads, so that a client needs no particular runtime.

use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::task::Waker;
use std::time::Instant;
use std::{io, mem, thread};

const UNPOISONED: &str = "no code panics under this lock";

/// What has arrived on standard input.
#[derive(Default)]
pub(crate) struct Input {
    pub(crate) lines: Vec<String>,
    pub(crate) has_ended: bool,
}

#[derive(Default)]
struct State {
    input: Input,
    alarm: Option<Instant>,
    /// Wakes the client. It is none if the client has been woken already.
    waker: Option<Waker>,
}

#[derive(Default)]
pub(crate) struct Events {
    state: Mutex<State>,
    alarm_changed: Condvar,
}

impl Events {
    /// Starts the threads, which end with the process.
    pub(crate) fn start() -> Arc<Self> {
        let events = Arc::new(Self::default());
        for work in [Self::read_lines, Self::ring_alarms] {
            let events = Arc::clone(&events);
            thread::spawn(move || work(&events));
        }
        events
    }

    /// Returns the new input, and asks to be woken at the next line or alarm.
    pub(crate) fn take_input(&self, waker: &Waker) -> Input {
        let mut state = self.lock();
        state.waker = Some(waker.clone());
        mem::take(&mut state.input)
    }

    /// Wakes the client at a deadline or earlier.
    ///
    /// The alarm of a finished task stays set. So most tasks find an earlier one, and need no system call.
    pub(crate) fn wake_by(&self, deadline: Instant) {
        let mut state = self.lock();
        if state.alarm.is_none_or(|alarm| deadline < alarm) {
            state.alarm = Some(deadline);
            drop(state);
            self.alarm_changed.notify_one();
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect(UNPOISONED)
    }

    fn read_lines(&self) {
        for line in io::stdin().lines().map_while(Result::ok) {
            let mut state = self.lock();
            state.input.lines.push(line);
            wake(state);
        }

        let mut state = self.lock();
        state.input.has_ended = true;
        wake(state);
    }

    fn ring_alarms(&self) {
        let mut state = self.lock();
        loop {
            let left = state.alarm.map(|alarm| alarm.saturating_duration_since(Instant::now()));
            state = match left {
                None => self.alarm_changed.wait(state).expect(UNPOISONED),
                Some(left) if left.is_zero() => {
                    state.alarm = None;
                    wake(state);
                    self.lock()
                }
                Some(left) => self.alarm_changed.wait_timeout(state, left).expect(UNPOISONED).0,
            };
        }
    }
}

/// Wakes the client after releasing the lock, which it needs first.
fn wake(mut state: MutexGuard<'_, State>) {
    let waker = state.waker.take();
    drop(state);
    if let Some(waker) = waker {
        waker.wake();
    }
}
