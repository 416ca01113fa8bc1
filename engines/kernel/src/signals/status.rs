//! The lines about signals in `/proc/PID/status`.

use super::pending::{PENDING_MAX, Pending};
use super::{ProcessSignals, ThreadSignals};
use crate::abi::Action;

fn set_of(pending: &Pending) -> u64 {
    pending.signals().fold(0, |set, signal| set | signal.bit())
}

impl ProcessSignals {
    /// Returns those lines for one of its threads. A process that has ended has no thread.
    pub(crate) fn status_lines(&self, thread: Option<&ThreadSignals>) -> String {
        let mut ignored = 0;
        let mut caught = 0;
        for (signal, action) in self.actions.iter() {
            match action.handler {
                Action::DEFAULT => {}
                Action::IGNORE => ignored |= signal.bit(),
                _ => caught |= signal.bit(),
            }
        }

        let own = thread.map_or(0, |thread| set_of(&thread.pending));
        let shared = set_of(&self.pending);
        format!(
            "SigQ:\t{}/{PENDING_MAX}\nSigPnd:\t{own:016x}\nShdPnd:\t{shared:016x}\nSigBlk:\t{:016x}\n\
             SigIgn:\t{ignored:016x}\nSigCgt:\t{caught:016x}\n",
            own.count_ones() + shared.count_ones(),
            thread.map_or(0, |thread| thread.mask),
        )
    }
}
