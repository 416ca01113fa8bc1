//! What a run has learnt about the loops in which its threads wait. All its machines share this.
//!
//! `scheduler/waits.rs` says how such a loop is found, and how a thread leaves it.

use crate::{Snapshot, TaskId};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

/// How often threads may pass the head of a known loop without waiting there. Each pass costs several
/// handovers.
const IDLE_PASSES_MAX: u32 = 2_000;

/// A *stretch*: the code that one thread runs from one stop to the next. Two runs of a seed have the same
/// ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stretch {
    pub(crate) machine: u16,
    pub(crate) thread: TaskId,
    /// The monotonic time at its start.
    pub(crate) time: u64,
    /// Its number among the stretches of its kernel.
    pub(crate) number: u64,
}

/// The place where the repetition of a run leaves a snapshot for the original.
#[derive(Clone, Debug, Default)]
pub(crate) struct Handover(Arc<Mutex<Option<Snapshot>>>);

impl Handover {
    pub(crate) fn put(&self, snapshot: Snapshot) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(snapshot);
    }

    pub(crate) fn take(&self) -> Option<Snapshot> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).take()
    }
}

/// What is known of a stretch before it runs.
pub(crate) enum Plan {
    /// The run repeats another one, which needs the state at this point.
    HandOver(Handover),
    /// It never ends by itself, because it leads into a loop with instructions at these addresses.
    Endless(Vec<u64>),
}

/// An instruction in a real file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CodePosition {
    pub(crate) file: PathBuf,
    pub(crate) offset: u64,
}

/// A loop in which a thread has waited.
#[derive(Clone, Debug)]
struct KnownLoop {
    head: CodePosition,
    /// How often threads have passed that instruction since one has last waited there.
    idle_passes: u32,
}

/// What a run has learnt about busy waits. A new run begins with the default.
#[derive(Clone, Debug, Default)]
pub struct BusyWaits {
    /// The stretches that were found to be endless, each with the addresses of its loop.
    endless: Vec<(Stretch, Vec<u64>)>,
    /// How many of those loops look like computations.
    pub(crate) doubtful: usize,
    known: Vec<KnownLoop>,
    /// In a repetition, the stretch at which it ends.
    wanted: Option<(Stretch, Handover)>,
}

impl BusyWaits {
    pub(crate) fn plan(&self, stretch: Stretch) -> Option<Plan> {
        if let Some((_, handover)) = self.wanted.as_ref().filter(|(wanted, _)| *wanted == stretch) {
            return Some(Plan::HandOver(handover.clone()));
        }
        let (_, code) = self.endless.iter().find(|(endless, _)| *endless == stretch)?;
        Some(Plan::Endless(code.clone()))
    }

    /// Returns how often the run has been repeated.
    pub(crate) const fn repetitions(&self) -> usize {
        self.endless.len()
    }

    /// Notes that a stretch is endless. Returns what a repetition needs to leave its start in `handover`,
    /// unless this run is a repetition itself.
    pub(crate) fn add_endless(&mut self, stretch: Stretch, code: &[u64], handover: Handover) -> Option<Self> {
        if self.wanted.is_some() {
            return None;
        }
        self.endless.push((stretch, code.to_vec()));
        Some(Self { endless: self.endless.clone(), wanted: Some((stretch, handover)), ..Self::default() })
    }

    /// Returns the first instruction of each known loop.
    pub(crate) fn heads(&self) -> Vec<CodePosition> {
        self.known.iter().map(|known| known.head.clone()).collect()
    }

    /// Notes that a thread waits in the loop with this head.
    pub(crate) fn remember(&mut self, head: CodePosition) {
        match self.known.iter_mut().find(|known| known.head == head) {
            Some(known) => known.idle_passes = 0,
            None => self.known.push(KnownLoop { head, idle_passes: 0 }),
        }
    }

    pub(crate) fn forget(&mut self, head: &CodePosition) {
        self.known.retain(|known| known.head != *head);
    }

    /// Notes that a thread passes the head of a loop. Returns whether that loop is still worth watching.
    pub(crate) fn count_pass(&mut self, head: &CodePosition) -> bool {
        self.known.iter_mut().find(|known| known.head == *head).is_some_and(|known| {
            known.idle_passes += 1;
            known.idle_passes <= IDLE_PASSES_MAX
        })
    }
}
