//! The end of a process whose machine runs on.

use crate::disk::{Crash, Losses};
use crate::record::Capture;
use crate::simulation::Simulation;
use crate::simulation::world::Halt;
use crate::{Fault, Observer, Process, ProcessId, Record};

impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Returns whether a process is down while its machine runs, as after a [`Fault::Kill`].
    pub fn is_killed(&self, process: ProcessId) -> bool {
        self.world.disks[process.index()].is_owner_killed
    }

    /// Applies a kill to the disk of a process. `torn` is the operation that it interrupts.
    pub(crate) fn kill_on_disk(&mut self, process: ProcessId, torn: Option<u64>) -> Losses {
        let world = &mut self.world;
        let life = world.status[process.index()].life;
        let kill = Crash { chance: &world.chance, process, life, torn, kept: None };

        world.capture_files(&mut self.observer, process, Capture::BeforeCrash);
        let losses = world.disks[process.index()].kill(&kill);
        world.capture_files(&mut self.observer, process, Capture::AfterCrash);
        losses
    }

    /// Kills a process that is up, at a storage operation or not.
    pub(crate) fn kill_process(&mut self, process: ProcessId, Halt { operation, is_torn }: Halt) {
        let world = &mut self.world;
        if operation.is_some() {
            world.emit(&mut self.observer, Record::Injected { fault: Fault::Kill { process } });
        }

        let torn = if is_torn { operation } else { None };
        let synced_lost = self.kill_on_disk(process, torn).synced;
        self.stop(process);
        self.world
            .emit(&mut self.observer, Record::Crashed { process, writes_lost: 0, synced_lost, operation });
        self.world.end_sockets(&mut self.observer, process, true);
    }
}
