//! The breakpoints of a debugger, which the rest of the owner's code must not see.
//!
//! As with [shortcuts](crate::shortcuts), reads show the original bytes, and a breakpoint is removed before
//! its page changes.

use crate::child::Child;
use crate::error::HostError;
use crate::shortcuts::change_code;

const INT3: u8 = 0xcc;

#[derive(Clone, Copy, Debug)]
struct Breakpoint {
    address: u64,
    original: u8,
}

/// The breakpoints of one process.
#[derive(Clone, Debug, Default)]
pub(crate) struct Breakpoints(Vec<Breakpoint>);

impl Breakpoints {
    pub(crate) fn has(&self, address: u64) -> bool {
        self.0.iter().any(|breakpoint| breakpoint.address == address)
    }

    pub(crate) fn add(&mut self, child: &mut Child, address: u64, original: u8) -> Result<(), HostError> {
        self.0.push(Breakpoint { address, original });
        change_code(child, address, &[INT3])
    }

    /// Removes those whose address `is_due` selects.
    pub(crate) fn remove(
        &mut self,
        child: &mut Child,
        is_due: &dyn Fn(u64) -> bool,
    ) -> Result<(), HostError> {
        while let Some(index) = self.0.iter().position(|breakpoint| is_due(breakpoint.address)) {
            let Breakpoint { address, original } = self.0.remove(index);
            change_code(child, address, &[original])?;
        }
        Ok(())
    }

    /// Puts the original instructions into bytes that were read at an address.
    pub(crate) fn hide(&self, address: u64, bytes: &mut [u8]) {
        for breakpoint in &self.0 {
            if let Some(byte) = bytes.get_mut(breakpoint.address.wrapping_sub(address) as usize) {
                *byte = breakpoint.original;
            }
        }
    }
}
