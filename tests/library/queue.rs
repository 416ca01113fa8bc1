//! A queue of jobs to replicate, with a choice of bugs.

use seaworthy::prelude::*;
use serde::{Deserialize, Serialize};
use std::cell::Cell;
use std::collections::VecDeque;

pub(crate) const CORRECT: u8 = 0;
/// A snapshot holds only eight jobs.
pub(crate) const SHORT_SNAPSHOT: u8 = 1;
/// With three jobs, the newest one comes first.
pub(crate) const WRONG_END: u8 = 2;
/// The third job causes a panic.
pub(crate) const PANICS: u8 = 3;
/// Jobs depend on a counter outside the machine.
pub(crate) const GLOBAL_STATE: u8 = 4;
/// The cached length is 0 after a snapshot was restored.
pub(crate) const COLD_CACHE: u8 = 5;
/// A snapshot with a job cannot be restored.
pub(crate) const UNREADABLE: u8 = 6;
/// The length is never more than 2.
pub(crate) const WRONG_LENGTH: u8 = 7;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Command {
    Push(usize),
    Pop,
}

/// `Push` and the query return the length, and `Pop` the oldest job.
#[derive(Clone, Debug, Default)]
pub(crate) struct Queue<const BUG: u8> {
    pub(crate) jobs: VecDeque<usize>,
    length: usize,
}

impl<const BUG: u8> PartialEq for Queue<BUG> {
    fn eq(&self, other: &Self) -> bool {
        self.jobs == other.jobs
    }
}

thread_local! {
    static COUNTER: Cell<usize> = const { Cell::new(0) };
}

impl<const BUG: u8> Machine for Queue<BUG> {
    type Command = Command;
    type Query = ();
    type Answer = Option<usize>;

    fn apply(&mut self, command: &Command) -> Option<usize> {
        let Command::Push(job) = command else {
            self.length = self.length.saturating_sub(1);
            return if BUG == WRONG_END && self.jobs.len() == 3 {
                self.jobs.pop_back()
            } else {
                self.jobs.pop_front()
            };
        };

        assert!(BUG != PANICS || self.jobs.len() < 2, "the queue is full");
        self.jobs.push_back(if BUG == GLOBAL_STATE { COUNTER.replace(COUNTER.get() + 1) } else { *job });
        self.length += 1;
        Some(self.length)
    }

    fn query(&self, (): &()) -> Option<usize> {
        Some(if BUG == WRONG_LENGTH { self.length.min(2) } else { self.length })
    }

    fn snapshot(&self) -> Vec<u8> {
        let count = if BUG == SHORT_SNAPSHOT { 8 } else { usize::MAX };
        serde_json::to_vec(&self.jobs.iter().take(count).collect::<Vec<_>>()).unwrap()
    }

    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn std::error::Error>> {
        let jobs: VecDeque<usize> = serde_json::from_slice(snapshot)?;
        if BUG == UNREADABLE && !jobs.is_empty() {
            return Err("unknown format".into());
        }
        Ok(Self { length: if BUG == COLD_CACHE { 0 } else { jobs.len() }, jobs })
    }
}

#[derive(Clone, Default)]
pub(crate) struct List(Vec<usize>);

impl<const BUG: u8> Model<Queue<BUG>> for List {
    fn apply(&mut self, command: &Command) -> Option<usize> {
        let Command::Push(job) = command else { return (!self.0.is_empty()).then(|| self.0.remove(0)) };
        self.0.push(*job);
        Some(self.0.len())
    }

    fn query(&self, (): &()) -> Option<usize> {
        Some(self.0.len())
    }
}

/// Returns a builder with the queue and its model.
pub(crate) fn queue<const BUG: u8>() -> Builder<Queue<BUG>> {
    Cluster::builder().machine().model::<List>()
}

pub(crate) fn search_of<const BUG: u8>(builder: Builder<Queue<BUG>>) -> Search<Queue<BUG>> {
    let commands = prop_oneof![3 => (0..100_usize).prop_map(Command::Push), 2 => Just(Command::Pop)];
    builder.search().commands(commands).queries(Just(()))
}
