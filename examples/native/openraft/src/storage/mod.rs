//! What a node keeps on its disk: one database for Raft's log, and one for the state machine. They are
//! separate so that appending need not wait for applying.

mod database;
mod events;
mod log;
mod state_machine;
mod tables;

pub(crate) use events::Events;
pub(crate) use state_machine::StateMachine;

use crate::bugs::Bug;
use anyhow::Result;
use log::Log;
use std::fs;
use std::path::Path;

/// Opens the databases in a directory, and creates what is missing.
pub(crate) fn open(directory: &Path, events: Events, bug: Option<Bug>) -> Result<(Log, StateMachine)> {
    if !directory.exists() {
        fs::create_dir(directory)?;
    }
    database::sync_name(directory)?;

    let log = Log::open(&directory.join("log.redb"), events, bug)?;
    let state_machine = StateMachine::open(&directory.join("state.redb"), bug)?;
    Ok((log, state_machine))
}
