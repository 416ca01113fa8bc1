//! Records the lines of a program that cause its messages, writes and applied entries.

use super::LibraryProcess;
use crate::host::frames::{FromProgram, SocketFrame};
use core::mem::take;
use seaworthy_linux::SocketCall;
use seaworthy_record::record::{Frame, ProgramNote};
use seaworthy_runner::adapter::program::Fx;
use sim_core::VirtualTime;

/// The origins that a program has named.
#[derive(Clone, Debug, Default)]
pub(super) struct Origins {
    /// That of its next action.
    pub(super) next: Vec<Frame>,
    /// That of the last message which it has reported on a socket, until it writes it.
    reported: Option<(u64, Vec<Frame>)>,
    /// The instant of the last one that was recorded, unless that was empty.
    open_at: Option<VirtualTime>,
}

impl Origins {
    /// Returns the origin of what a frame does at once.
    pub(super) fn of(&mut self, frame: &FromProgram<'_>) -> Vec<Frame> {
        match frame {
            // A status comes between an origin and its frame. A write has its records when it ends.
            FromProgram::Status(_) | FromProgram::Write { .. } => Vec::new(),
            FromProgram::Socket(socket, SocketFrame::Request { .. } | SocketFrame::Reply { .. }) => {
                self.reported = Some((*socket, self.next.clone()));
                take(&mut self.next)
            }
            FromProgram::Socket(socket, SocketFrame::Call(SocketCall::Send(_))) => {
                self.reported.take_if(|(its, _)| its == socket).unwrap_or_default().1
            }
            _ => take(&mut self.next),
        }
    }
}

impl LibraryProcess {
    /// Records the origin of the records that follow. An empty one only ends another of the same instant.
    pub(super) fn note_origin(&mut self, frames: Vec<Frame>, fx: Fx<'_, '_>) {
        let now = Some(fx.now());
        if frames.is_empty() && self.origins.open_at != now {
            return;
        }

        self.origins.open_at = if frames.is_empty() { None } else { now };
        fx.note(ProgramNote::Origin(frames).into());
    }
}
