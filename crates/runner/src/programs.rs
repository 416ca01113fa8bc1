//! What the runner does only to nodes that are whole programs.

use crate::adapter::Request;
use crate::adapter::program::Notebook;
use crate::{Runner, all_nodes};
use seaworthy_program::Stalls;
use sim_core::ProcessId;

impl Runner<'_> {
    pub(crate) fn is_program(&self, node: ProcessId) -> bool {
        self.kinds[node].declaration().program().is_some()
    }

    /// Returns the stalls that are still to come on a node.
    pub(crate) fn stalls(&mut self, node: ProcessId) -> &mut Stalls {
        self.sim.notebook_mut::<Notebook>().stalls(node)
    }

    /// Ends the stalls of a node: those to come, and those in progress.
    pub(crate) fn end_stalls(&mut self, node: ProcessId) {
        if self.is_program(node) {
            *self.stalls(node) = Stalls::default();
            self.sim.request(node, Request::EndStalls);
        }
    }

    /// Records what the threads of each running program do, to show why the run is stuck.
    pub(crate) fn show_threads(&mut self) {
        for node in all_nodes(&self.sim) {
            if self.is_program(node) && !self.sim.is_paused(node) {
                self.sim.request(node, Request::ShowThreads);
            }
        }
    }
}
