//! What outlasts the crashes of the programs in a run, besides their disks.
//!
//! The fields are what the runner reads or sets. Other crates keep their own data in *extensions*: one value
//! of each type, created on first use and copied with the run.

use super::Fx;
use core::any::Any;
use seaworthy_outcome::{CallLog, LoadedFiles, RunWarning, ServerWarning};
use seaworthy_scenario::FileSite;
use sim_core::program::{FileOperation, PlannedStall, Stalls};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{ProcessId, VirtualTime};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Makes a run a second time, and shows it to no observer. It first lets the caller prepare the run state.
///
/// An engine on the real processor cannot undo what a program has computed. With this, it can get an earlier
/// state of that program in the middle of a run.
pub type Repeater = Arc<dyn Fn(&dyn Fn(&mut Notebook)) + Send + Sync>;

/// The maximum number of paths that get their own warning because a limit made their changes durable.
const WRITTEN_BACK_MAX: usize = 8;

/// The most warnings of one kind in a run.
const WARNINGS_MAX: usize = 32;

/// The [run state](sim_core::Simulation::notebook) if the nodes are programs.
#[derive(Clone, Default)]
pub struct Notebook {
    /// Why the run has no verdict.
    pub(crate) no_verdict: Option<NoVerdictReason>,
    /// Whether the program may encode its commands, so that its calls say nothing about its logs.
    pub has_opaque_entries: bool,
    /// What was excused or left out. The first sentence about each warning stays.
    pub(crate) warnings: SmallMap<ServerWarning, RunWarning>,
    /// The system calls that have failed as on a Linux that lacks them.
    pub unsupported_calls: BTreeSet<String>,
    /// The files and directories whose unsynced changes a limit has made durable.
    pub(crate) written_back: SmallSet<String>,
    /// The system calls of native programs.
    pub system_calls: CallLog,
    /// Their binaries.
    pub files: LoadedFiles,
    /// The nanoseconds by which the time of day on each server is off.
    pub wall_clock_errors: SmallMap<ProcessId, i64>,
    /// Repeats this run, if its programs run on the real processor.
    pub repeater: Option<Repeater>,
    /// The messages with which programs have died. Any other panic in their processes is a bug of ours.
    pub(crate) deaths: BTreeSet<String>,
    /// The processes that have printed more than their records hold.
    pub(crate) cut_logs: SmallSet<ProcessId>,
    stalls: Vec<Stalls>,
    /// The file sites of planned stalls, by their numbers.
    pub(crate) stall_sites: Vec<FileSite>,
    installs: SmallMap<ProcessId, Installs>,
    extensions: Vec<Box<dyn Extension>>,
}

/// The first reason for which a run has no verdict.
#[derive(Clone, Debug)]
pub(crate) struct NoVerdictReason {
    pub(crate) process: ProcessId,
    pub(crate) what: String,
    /// Whether the server configuration is the cause, and not the simulator or the client.
    pub(crate) is_misconfigured: bool,
}

/// The snapshots that a node has restored since it last appended an entry.
#[derive(Clone, Copy, Debug, Default)]
pub struct Installs {
    /// The index of the last one.
    pub(crate) index: u64,
    /// How often it has restored that one.
    pub(crate) count: u32,
    /// Whether its log had another entry at the index of one of them.
    pub(crate) had_conflict: bool,
}

trait Extension: Any + Send + Sync {
    fn copy(&self) -> Box<dyn Extension>;
}

impl<T: Any + Clone + Send + Sync> Extension for T {
    fn copy(&self) -> Box<dyn Extension> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn Extension> {
    fn clone(&self) -> Self {
        // The box is an extension too, whose copy would call this function again.
        (**self).copy()
    }
}

/// Returns the extension of type `T` in the run state.
pub fn page<'a, T: Any + Clone + Default + Send + Sync>(fx: Fx<'a, '_>) -> &'a mut T {
    fx.notebook::<Notebook>().page_mut()
}

/// Notes that the engine has shortened or dropped a line that this process has printed.
pub fn note_cut_log(fx: Fx<'_, '_>) {
    let process = fx.id();
    fx.notebook::<Notebook>().cut_logs.insert(process);
}

impl Notebook {
    /// Returns the extension of type `T`, if it exists.
    #[must_use]
    pub fn page<T: Any>(&self) -> Option<&T> {
        self.extensions.iter().find_map(|it| (&**it as &dyn Any).downcast_ref())
    }

    /// Returns the extension of type `T` to change it. The first call creates it.
    pub fn page_mut<T: Any + Clone + Default + Send + Sync>(&mut self) -> &mut T {
        let found = self.extensions.iter().position(|it| (&**it as &dyn Any).is::<T>());
        let index = found.unwrap_or(self.extensions.len());
        if found.is_none() {
            self.extensions.push(Box::new(T::default()));
        }
        (&mut *self.extensions[index] as &mut dyn Any).downcast_mut().expect("the extension has this type")
    }

    /// Adds a warning from [`RunWarning::of_server`].
    pub fn warn(&mut self, warning: RunWarning) {
        let key = warning.server.clone().expect("each warning about a program has a type");
        if self.warnings.keys().filter(|other| other.kind == key.kind).count() < WARNINGS_MAX {
            self.warnings.get_or_insert(key, warning);
        }
    }

    /// Leaves the run without a verdict, because the simulator or the client may be at fault.
    pub fn leave_without_verdict(&mut self, process: ProcessId, what: String) {
        self.no_verdict.get_or_insert(NoVerdictReason { process, what, is_misconfigured: false });
    }

    /// Leaves the run without a verdict, because of a mistake in the server configuration.
    pub fn blame_config(&mut self, node: ProcessId, what: String) {
        self.no_verdict.get_or_insert(NoVerdictReason { process: node, what, is_misconfigured: true });
    }

    /// Notes that a limit has made unsynced changes of a file or directory durable.
    pub fn note_write_back(&mut self, path: String) {
        let fits = self.written_back.len() < WRITTEN_BACK_MAX || self.written_back.contains(&path);
        self.written_back.insert(if fits { path } else { "further files".into() });
    }

    /// Notes that a node has restored the snapshot at `index`.
    pub fn count_install(&mut self, node: ProcessId, index: u64, has_conflict: bool) {
        let last = self.installs.get_or_default(node);
        let count = if last.index == index { last.count + 1 } else { 1 };
        *last = Installs { index, count, had_conflict: last.had_conflict || has_conflict };
    }

    /// Notes that a node has appended an entry, which ends its series of snapshots.
    pub fn end_installs(&mut self, node: ProcessId) {
        self.installs.remove(&node);
    }

    /// Counts the snapshots of every node from 0 again.
    pub(crate) fn forget_installs(&mut self) {
        for installs in self.installs.values_mut() {
            installs.count = 0;
        }
    }

    pub(crate) fn installs(&self) -> impl Iterator<Item = (ProcessId, Installs)> {
        self.installs.iter().map(|(node, installs)| (*node, *installs))
    }

    /// Returns the stalls that are still to come on a node.
    pub fn stalls(&mut self, node: ProcessId) -> &mut Stalls {
        if self.stalls.len() <= node.index() {
            self.stalls.resize_with(node.index() + 1, Stalls::default);
        }
        &mut self.stalls[node.index()]
    }

    /// Returns whether a thread of a node is stalled at this time.
    #[must_use]
    pub fn has_stalled_thread(&self, node: ProcessId, now: VirtualTime) -> bool {
        self.stalls.get(node.index()).is_some_and(|stalls| stalls.has_stalled_thread(now.nanos()))
    }

    /// Returns the number by which planned stalls know a file site.
    pub(crate) fn number_stall_site(&mut self, site: &FileSite) -> usize {
        self.stall_sites.iter().position(|other| other == site).unwrap_or_else(|| {
            self.stall_sites.push(site.clone());
            self.stall_sites.len() - 1
        })
    }

    /// Returns whether a stall waits for a file site on a node.
    #[must_use]
    pub fn awaits_stall_site(&self, node: ProcessId) -> bool {
        self.stalls.get(node.index()).is_some_and(Stalls::awaits_file_site)
    }

    /// Returns whether a thread of a node must stall before a call that makes these operations.
    pub fn stalls_before(&mut self, node: ProcessId, operations: &[FileOperation]) -> bool {
        let matches = |site: usize| operations.iter().filter(|it| self.stall_sites[site].matches(it)).count();
        self.stalls.get_mut(node.index()).is_some_and(|stalls| stalls.is_due_at_file(matches))
    }

    /// Counts an operation that begins, for the stalls at file sites.
    pub(super) fn count_for_stalls(&mut self, node: ProcessId, operation: &FileOperation) {
        if let Some(stalls) = self.stalls.get_mut(node.index()) {
            stalls.count_file_operation(|site| self.stall_sites[site].matches(operation));
        }
    }

    /// Returns the planned stalls that no thread has reached, each with the number of its node.
    pub(crate) fn missed_stalls(&self) -> impl Iterator<Item = (usize, &PlannedStall)> {
        let nodes = self.stalls.iter().enumerate();
        nodes.flat_map(|(node, stalls)| stalls.missed().map(move |stall| (node, stall)))
    }
}

#[cfg(test)]
mod tests {
    use super::Notebook;

    #[test]
    fn a_clone_keeps_its_own_page_of_each_type() {
        let mut original = Notebook::default();
        assert_eq!(original.page::<u8>(), None);
        *original.page_mut::<u8>() = 1;
        *original.page_mut::<u16>() = 7;

        let mut clone = original.clone();
        *clone.page_mut::<u8>() += 1;

        assert_eq!(original.page::<u8>(), Some(&1));
        assert_eq!(clone.page::<u8>(), Some(&2));
        assert_eq!(clone.page::<u16>(), Some(&7));
    }
}
