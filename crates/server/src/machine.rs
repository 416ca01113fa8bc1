//! Puts the machine of `seaworthy-linux` into a process of the runner, for any engine.

use seaworthy_checker::record::ProgramNote;
use seaworthy_linux::{FileRecord, Host, Notebook};
use seaworthy_runner::adapter::AnyProcess;
use seaworthy_runner::adapter::program::{Fx, page};

/// The [`Host`] of every program in a run. It turns what a machine reports into the records of its process.
#[derive(Clone, Debug)]
pub struct MachineHost;

impl Host for MachineHost {
    type Process = AnyProcess;

    fn record(record: FileRecord, fx: Fx<'_, '_>) {
        let note = match record {
            FileRecord::Began(operation) => ProgramNote::File(operation),
            FileRecord::Failed(operation) => ProgramNote::FileFailed(operation),
            FileRecord::Unsynced(operations) => ProgramNote::Unsynced(operations),
        };
        fx.note(note.into());
    }

    fn notebook<'a>(fx: Fx<'a, '_>) -> &'a mut Notebook {
        page(fx)
    }
}
