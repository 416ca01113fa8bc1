//! Breakpoints that the rest of the owner's code must not see: those of a debugger, and probes.
//!
//! As with [shortcuts](crate::shortcuts), reads show the original bytes, and a breakpoint is removed before
//! its page changes. A *probe* stops only the first thread that comes to it. A process can have a hundred
//! thousand, so those on adjacent pages change with one write.

use crate::child::Child;
use crate::error::HostError;
use crate::shortcuts::change_code;
use core::ops::Range;
use std::collections::BTreeMap;

const INT3: u8 = 0xcc;
const PAGE: u64 = 4_096;

/// Some breakpoints of one process: the byte that each has replaced, by its address.
#[derive(Clone, Debug, Default)]
pub(crate) struct Breakpoints(BTreeMap<u64, u8>);

impl Breakpoints {
    pub(crate) fn has(&self, address: u64) -> bool {
        self.0.contains_key(&address)
    }

    /// Adds one at each address that has none. The addresses are in ascending order.
    pub(crate) fn add(&mut self, child: &mut Child, addresses: &[u64]) -> Result<(), HostError> {
        change_bytes(child, addresses, &mut |address, byte| {
            self.0.entry(address).or_insert(byte);
            INT3
        })
    }

    /// Removes those in a range, except at the addresses that `is_kept` selects.
    pub(crate) fn retain(
        &mut self,
        child: &mut Child,
        range: Range<u64>,
        is_kept: &dyn Fn(u64) -> bool,
    ) -> Result<(), HostError> {
        if self.0.is_empty() {
            return Ok(());
        }
        let due = Vec::from_iter(self.0.range(range).map(|(address, _)| *address).filter(|it| !is_kept(*it)));
        change_bytes(child, &due, &mut |address, byte| self.0.remove(&address).unwrap_or(byte))
    }

    /// Removes all in a range.
    pub(crate) fn clear(&mut self, child: &mut Child, range: Range<u64>) -> Result<(), HostError> {
        self.retain(child, range, &|_| false)
    }

    /// Puts the original instructions into bytes that were read at an address.
    pub(crate) fn hide(&self, address: u64, bytes: &mut [u8]) {
        for (breakpoint, original) in self.0.range(address..address + bytes.len() as u64) {
            bytes[(breakpoint - address) as usize] = *original;
        }
    }
}

/// Replaces the byte of code at each address. It writes to no other page, so those stay shared with the file.
fn change_bytes(
    child: &mut Child,
    addresses: &[u64],
    change: &mut dyn FnMut(u64, u8) -> u8,
) -> Result<(), HostError> {
    const PURPOSE: &str = "read the code of a guest";
    for group in addresses.chunk_by(|one, next| next / PAGE <= one / PAGE + 1) {
        let start = group[0];
        let mut code = vec![0; (group[group.len() - 1] - start) as usize + 1];
        if child.read(start, &mut code).map_err(|error| HostError::new(PURPOSE, &error))? < code.len() {
            return Err(HostError(format!("this machine cannot {PURPOSE}; its file may have changed")));
        }

        for address in group {
            let byte = &mut code[(address - start) as usize];
            *byte = change(*address, *byte);
        }
        change_code(child, start, &code)?;
    }
    Ok(())
}
