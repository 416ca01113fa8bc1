//! `/dev/ledger`, a device that all servers of a run share, and that no fault touches.
//!
//! A write appends its bytes in one piece. Each open file reads from the beginning, and gets no bytes at the
//! end. Only `open` knows the device, so a program that does not ask for it sees a usual `/dev`.

use super::node::{Device, Fixed, Source};
use crate::Current;
use crate::call::{Incomplete, Result};
use syscalls::Errno;

const PATH: &[u8] = b"/dev/ledger";

/// The most that the servers of a run may write. Each copy of the run holds all of it.
const MEBIBYTES_MAX: usize = 64;

impl Fixed {
    /// Returns the device, if this is its path.
    pub(super) fn ledger_at(path: &[u8]) -> Option<Self> {
        (path == PATH).then(|| Self { path: PATH.into(), source: Source::Device(Device::Ledger) })
    }

    /// Returns whether a read advances the position.
    pub(super) fn has_position(&self) -> bool {
        matches!(self.source, Source::Device(Device::Ledger))
            || self.source.kind() == seaworthy_linux::FileKind::Regular
    }
}

impl Current<'_> {
    pub(super) fn read_ledger(&mut self, offset: usize, count: usize) -> Result<Vec<u8>> {
        let ledger = self.world.ledger().ok_or(Errno::ENODEV)?;
        let rest = ledger.get(offset..).unwrap_or_default();
        Ok(rest[..count.min(rest.len())].to_vec())
    }

    pub(super) fn write_ledger(&mut self, bytes: &[u8]) -> Result<()> {
        let ledger = self.world.ledger().ok_or(Errno::ENODEV)?;
        if ledger.len() + bytes.len() > MEBIBYTES_MAX << 20 {
            let why = format!("the servers write more than {MEBIBYTES_MAX} MiB to /dev/ledger");
            return Err(Incomplete::Unsupported(why));
        }
        ledger.extend_from_slice(bytes);
        Ok(())
    }
}
