//! Finds the frequent system calls of an address space, and gives them [shortcuts](Process::add_shortcut).
//!
//! Only speed depends on this. A shortcut needs five bytes before the `syscall` that are whole instructions,
//! and into which nothing jumps. Most sites load the number of the call there: `mov eax, 202; syscall`.

use super::AddressSpace;
use crate::call::{PAGE, Result, size};
use crate::memory::{Contents, MAPPINGS, PROGRAM_BASE};
use iced_x86::{Decoder, DecoderOptions, Instruction, Mnemonic, OpKind};
use seaworthy_trap::{Process, Registers};
use sim_core::small_map::SmallMap;
use syscalls::Sysno;

const SYSCALL: [u8; 2] = [0x0f, 0x05];

/// The calls at one site before it gets a shortcut, and between two later attempts.
const CALLS_BEFORE: u32 = 32;
const CALLS_BETWEEN: u32 = 1_024;

/// The most sites that are counted.
const SITES_MAX: usize = 512;

/// The bytes that we decode before a site, and the most bytes of one instruction.
const LEAD: usize = 48;
const INSTRUCTION_MAX: usize = 15;

/// The bytes of the jump that a shortcut needs.
const JUMP_LENGTH: usize = 5;

/// The four moves before the `syscall` in Go's `Syscall6`, through which its library makes all calls. Nothing
/// jumps between them, so a shortcut can replace the last two.
const GO_MOVES: [u8; 12] = [0x49, 0x89, 0xf2, 0x48, 0x89, 0xfa, 0x48, 0x89, 0xce, 0x48, 0x89, 0xdf];
const GO_REPLACED: usize = 6;

/// The pages for shortcuts, which few programs ever map: near a program at a fixed address, near any other
/// program, and near the libraries.
const PAGES: [u64; 3] = [0x7000_0000, PROGRAM_BASE - (1 << 28), MAPPINGS.end + (1 << 28)];

/// The frequent calls that read memory outside the stack, each with the argument that points to it.
const POINTERS: [(Sysno, usize); 5] =
    [(Sysno::futex, 0), (Sysno::write, 1), (Sysno::pwrite64, 1), (Sysno::sendto, 1), (Sysno::writev, 1)];

/// How many calls were made at each site.
#[derive(Clone, Debug, Default)]
pub(super) struct CallSites(SmallMap<u64, u32>);

impl CallSites {
    /// Counts a call. Returns whether its site should have a shortcut.
    fn count(&mut self, site: u64) -> bool {
        if let Some(count) = self.0.get_mut(&site) {
            *count = (*count + 1) % CALLS_BETWEEN;
            return *count == CALLS_BEFORE;
        }
        if self.0.len() < SITES_MAX {
            self.0.insert(site, 1);
        }
        false
    }
}

/// Tells a new process which arguments of its calls we usually read.
pub(super) fn expect_pointers(real: &mut Process) {
    for (call, argument) in POINTERS {
        real.expect_pointer(call as usize, argument);
    }
}

impl AddressSpace {
    /// Takes note of the call at which a thread has stopped.
    pub(in crate::memory) fn note_call(&mut self, registers: &Registers) -> Result<()> {
        // Unwinders recognize the frame of a signal by the bytes of this call.
        if registers.rax == Sysno::rt_sigreturn as u64 {
            return Ok(());
        }

        let site = registers.rip.wrapping_sub(SYSCALL.len() as u64);
        if !self.call_sites.count(site) || self.real()?.has_shortcut(site) {
            return Ok(());
        }

        let Some(original) = self.replaceable_code(site) else { return Ok(()) };
        let page = PAGES.into_iter().min_by_key(|page| page.abs_diff(site)).unwrap_or_default();
        if self.regions.is_free(&(page..page + PAGE)) {
            self.real()?.add_shortcut(site - original.len() as u64, &original, page)?;
        }
        Ok(())
    }

    /// Returns the instructions before a `syscall` that a shortcut can replace.
    fn replaceable_code(&self, site: u64) -> Option<Vec<u8>> {
        let region = self.regions.at(site)?;
        let Contents::File { image, offset, .. } = &region.contents else { return None };
        if region.protection != libc::PROT_READ | libc::PROT_EXEC || site < region.range.start + LEAD as u64 {
            return None;
        }

        let end = size(offset + (site - region.range.start));
        let in_file = image.bytes().get(end - LEAD..end + SYSCALL.len())?;
        let lead = in_file.strip_suffix(&SYSCALL)?;

        // The program or a breakpoint may have changed the code.
        let mut in_memory = [0; LEAD + SYSCALL.len()];
        self.read(site - LEAD as u64, &mut in_memory);
        if in_memory != in_file {
            return None;
        }
        Some(lead[LEAD - replaceable_length(lead)?..].to_vec())
    }
}

/// Returns how many of the last bytes of some code a shortcut can replace.
fn replaceable_length(code: &[u8]) -> Option<usize> {
    if code.ends_with(&GO_MOVES) {
        return Some(GO_REPLACED);
    }

    // An instruction begins at one of the first bytes, and we cannot tell at which. So all must agree.
    let mut candidates = (0..INSTRUCTION_MAX).filter_map(|start| last_instruction(&code[start..]));
    let last = candidates.next()?;
    let is_load = last.mnemonic() == Mnemonic::Mov && last.op0_kind() == OpKind::Register;
    let can_move = is_load && !last.is_ip_rel_memory_operand() && last.len() >= JUMP_LENGTH;
    (can_move && candidates.all(|other| other.len() == last.len())).then_some(last.len())
}

/// Returns the last instruction of some code, unless it reaches beyond the end.
fn last_instruction(code: &[u8]) -> Option<Instruction> {
    Decoder::new(64, code, DecoderOptions::NONE).into_iter().last().filter(|last| !last.is_invalid())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after_padding(code: &[u8]) -> Option<usize> {
        replaceable_length(&[&[0x90; LEAD][code.len()..], code].concat())
    }

    #[test]
    fn a_shortcut_replaces_only_whole_loads_that_work_at_any_address() {
        // mov eax, 202
        assert_eq!(after_padding(b"\xb8\xca\0\0\0"), Some(5));
        // mov r8d, 202
        assert_eq!(after_padding(b"\x41\xb8\xca\0\0\0"), Some(6));
        assert_eq!(after_padding(&GO_MOVES), Some(GO_REPLACED));

        // mov dword [rbp - 72], 202, which ends like the first
        assert_eq!(after_padding(b"\xc7\x45\xb8\xca\0\0\0"), None);
        // mov eax, [rip + 202]
        assert_eq!(after_padding(b"\x8b\x05\xca\0\0\0"), None);
        // xor eax, eax
        assert_eq!(after_padding(b"\x31\xc0"), None);
    }

    #[test]
    fn code_that_decodes_in_two_ways_gets_no_shortcut() {
        // Each `mov al, 0xb0` can begin at either of its bytes, so the last one may swallow the prefix.
        let code = [&[0xb0; LEAD - 6][..], b"\x41\xb8\xca\0\0\0"].concat();
        assert_eq!(replaceable_length(&code), None);
    }
}
