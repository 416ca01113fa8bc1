//! Notes which functions of a program run, with a [probe](Process::add_probes) at each of their entries.
//!
//! Other runs decide which probes a process has, so nothing else may notice them. They lie below the
//! breakpoints of stalls and busy waits, and [`AddressSpace::run`] hides their stops. A change of a page
//! removes its probes, so whatever maps, protects or moves code must set them again.

use super::AddressSpace;
use crate::call::Result;
use crate::image::Image;
use crate::memory::{Contents, Region};
use core::ops::Range;
use seaworthy_linux::coverage::FunctionCoverage;
use seaworthy_trap::{Process, Registers, Stop};
use std::sync::Arc;

/// The program of an address space, if its functions are counted.
#[derive(Clone, Debug)]
pub(super) struct CountedProgram {
    image: Arc<Image>,
    coverage: Arc<FunctionCoverage>,
}

impl CountedProgram {
    /// Returns the position in the file at which a region begins, if it has code of this program.
    fn offset_of(&self, region: &Region) -> Option<u64> {
        let Contents::File { image, offset, .. } = &region.contents else { return None };
        (region.is_fixed_code() && Arc::ptr_eq(image, &self.image)).then_some(*offset)
    }

    /// Returns the addresses in such a region that need a probe, in ascending order.
    fn unreached(&self, region: &Region) -> Option<Vec<u64>> {
        let Range { start, end } = region.range;
        let first = self.offset_of(region)?;
        let offsets = self.coverage.unreached(first..first.saturating_add(end - start));
        Some(offsets.map(|offset| start + (offset - first)).collect())
    }
}

impl AddressSpace {
    /// Counts the functions of the program that is about to be mapped, if it is that of `coverage`.
    pub(in crate::memory) fn count_functions(
        &mut self,
        image: &Arc<Image>,
        coverage: &Arc<FunctionCoverage>,
    ) {
        let path = image.real_path.as_ref().and_then(|path| path.canonicalize().ok());
        if path.as_deref() == Some(coverage.program()) {
            self.counted = Some(CountedProgram { image: image.clone(), coverage: coverage.clone() });
        }
    }

    /// Returns whether a range lies within code that can have probes.
    pub(super) fn can_have_probes(&self, range: &Range<u64>) -> bool {
        let Some(counted) = &self.counted else { return false };
        let region = self.regions.at(range.start);
        region.is_some_and(|region| range.end <= region.range.end && counted.offset_of(region).is_some())
    }

    /// Sets the probes in a range, for the functions that no process has entered yet.
    pub(in crate::memory) fn set_probes(&mut self, range: &Range<u64>) -> Result<()> {
        let Some(counted) = &self.counted else { return Ok(()) };
        let parts = self.regions.parts(range);
        for addresses in Vec::from_iter(parts.iter().filter_map(|part| counted.unreached(part))) {
            self.real()?.add_probes(addresses)?;
        }
        Ok(())
    }

    /// Removes the probes of the functions that have run since. Otherwise each copy would stop at them.
    pub(super) fn remove_needless_probes(&self, real: &mut Process) -> Result<()> {
        let Some(counted) = &self.counted else { return Ok(()) };
        for region in self.regions.iter() {
            if let Some(needed) = counted.unreached(region) {
                real.retain_probes(region.range.clone(), &needed)?;
            }
        }
        Ok(())
    }

    /// Returns whether a probe has caused a stop. If so, notes its functions, and the thread can run on.
    pub(in crate::memory) fn pass_probe(&mut self, stop: Stop, registers: &mut Registers) -> Result<bool> {
        if self.counted.is_none() || !self.real()?.take_probe(stop, registers)? {
            return Ok(false);
        }

        if let Some((counted, region)) = self.counted.as_ref().zip(self.regions.at(registers.rip))
            && let Some(first) = counted.offset_of(region)
        {
            counted.coverage.reach(first + (registers.rip - region.range.start));
        }
        Ok(true)
    }
}
