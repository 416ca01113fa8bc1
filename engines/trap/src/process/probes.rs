//! Sets and removes the [probes](crate::breakpoints) of a process.

use super::{PAGE, Process, Stop};
use crate::context::Registers;
use crate::error::HostError;
use crate::shortcuts::change_code;
use core::ops::Range;

impl Process {
    /// Puts a probe at each address. It is like a [breakpoint](Self::set_breakpoints), and gives way to one.
    ///
    /// # Errors
    ///
    /// If this machine refuses the memory.
    ///
    /// # Panics
    ///
    /// Unless the addresses are in ascending order.
    pub fn add_probes(&mut self, mut addresses: Vec<u64>) -> Result<(), HostError> {
        assert!(addresses.is_sorted(), "the addresses are in ascending order");
        addresses.retain(|address| !self.breakpoints.has(*address));
        if let Some((first, last)) = addresses.first().zip(addresses.last()) {
            self.shortcuts.clear(&mut self.child, &(*first..last + 1))?;
        }
        self.probes.add(&mut self.child, &addresses)
    }

    /// Removes the probes in a range, except at the addresses in `kept`, which are in ascending order.
    ///
    /// # Errors
    ///
    /// If this machine refuses the memory.
    pub fn retain_probes(&mut self, range: Range<u64>, kept: &[u64]) -> Result<(), HostError> {
        self.probes.retain(&mut self.child, range, &|address| kept.binary_search(&address).is_ok())
    }

    /// Returns whether a probe has caused a stop. If so, removes it and puts the thread back at its address.
    ///
    /// # Errors
    ///
    /// If this machine refuses the memory.
    pub fn take_probe(&mut self, stop: Stop, registers: &mut Registers) -> Result<bool, HostError> {
        let address = registers.rip.wrapping_sub(1);
        let is_int3 = matches!(stop, Stop::Signal { number: libc::SIGTRAP, code: libc::SI_KERNEL, .. });
        if !is_int3 || !self.probes.has(address) {
            return Ok(false);
        }

        self.probes.clear(&mut self.child, address..address + 1)?;
        registers.rip = address;
        Ok(true)
    }

    /// Writes to private pages that are only readable and executable. Unlike a change of their protection,
    /// this leaves the probes at their other addresses.
    ///
    /// # Errors
    ///
    /// If this machine refuses the memory.
    pub fn write_among_probes(&mut self, address: u64, bytes: &[u8]) -> Result<(), HostError> {
        let range = address..address + bytes.len() as u64;
        self.shortcuts
            .clear(&mut self.child, &(address - address % PAGE..range.end.next_multiple_of(PAGE)))?;
        self.breakpoints.clear(&mut self.child, range.clone())?;
        self.probes.clear(&mut self.child, range)?;
        change_code(&mut self.child, address, bytes)
    }
}
