//! The end of a process whose machine runs on.

use crate::disk::Crash;
use crate::simulation::Simulation;
use crate::world::Halt;
use crate::{Fault, Observer, Process, ProcessId, Record};

impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Returns whether a process is down after a [`Fault::Kill`], and its machine has not crashed since.
    pub fn is_killed(&self, process: ProcessId) -> bool {
        self.world.disks[process.index()].is_owner_killed
    }

    /// Kills a process that is up, at a storage operation or not.
    pub(crate) fn kill_process(&mut self, process: ProcessId, Halt { operation, is_torn }: Halt) {
        let world = &mut self.world;
        if operation.is_some() {
            world.emit(&mut self.observer, Record::Injected { fault: Fault::Kill { process } });
        }

        let life = world.status[process.index()].life;
        let torn = operation.filter(|_| is_torn);
        let kill = Crash { chance: &world.chance, process, life, torn, kept: None };
        let synced_lost = world.disks[process.index()].kill(&kill).synced;

        self.stop(process);
        self.world
            .emit(&mut self.observer, Record::Crashed { process, writes_lost: 0, synced_lost, operation });
        self.world.end_sockets(&mut self.observer, process, true);
    }
}
