//! The processor that programs see: the same on every real machine and core.
//!
//! It is an x86-64-v3 with AES, and runs at 2 GHz. It lacks what would reveal randomness or a trait of the
//! real machine: `rdrand`, `rdseed`, `rdpid`, transactions and AVX-512. `rdtsc` always faults. `cpuid` faults
//! if the real processor can do that, and otherwise because the loader has patched it.

use crate::{Current, unsupported};
use sim_core::program::Death;

/// The number of cores.
pub(crate) const CORES: u64 = 2;

/// The cycles of a nanosecond.
const GIGAHERTZ: u64 = 2;

/// The instruction `hlt`, which takes the place of the first byte of a patched `cpuid`.
pub(crate) const HALT: u8 = 0xf4;

/// The space that `xsave` needs for all registers up to AVX-512. The real processor may have those, and the
/// dynamic loader saves them.
const XSAVE_SIZE: u32 = 2_752;

/// Checks that the real processor has all that we claim.
pub(crate) fn check() -> Result<(), Death> {
    use std::arch::is_x86_feature_detected as has;
    if has!("avx2") && has!("bmi2") && has!("fma") && has!("aes") && has!("movbe") {
        Ok(())
    } else {
        Err(unsupported(
            "this machine cannot run programs: its processor lacks AVX2, BMI2, FMA, MOVBE or AES\n\
             use a newer processor; in a virtual machine, pass its features on, as QEMU does with `-cpu host`"
                .into(),
        ))
    }
}

/// Returns what `cpuid` puts into `eax`, `ebx`, `ecx` and `edx`.
fn cpuid(leaf: u32, part: u32) -> [u32; 4] {
    const DATA: u32 = 1;
    const CODE: u32 = 2;
    const BOTH: u32 = 3;
    let text = u32::from_le_bytes;
    // Each cache has 8 ways and lines of 64 bytes.
    let cache = |kind, level: u32, sets: u32| [kind | level << 5 | 1 << 8, 7 << 22 | 63, sets - 1, 0];

    match (leaf, part) {
        // The last leaf, and the maker.
        (0, _) => [13, text(*b"Genu"), text(*b"ntel"), text(*b"ineI")],
        // A Haswell, and its features up to AVX.
        (1, _) => [0x0003_06c3, 0x0001_0800, 0x3ed8_3203, 0x078b_fbff],
        // Leaf 4 describes the caches.
        (2, _) => [0xff01, 0, 0, 0],
        (4, 0) => cache(DATA, 1, 64),
        (4, 1) => cache(CODE, 1, 64),
        (4, 2) => cache(BOTH, 2, 512),
        (4, 3) => cache(BOTH, 3, 16_384),
        // BMI1, AVX2, BMI2, and fast `rep movsb`.
        (7, 0) => [0, 0x328, 0, 0],
        // What `xsave` stores, and where it puts the upper halves of AVX.
        (13, 0) => [7, XSAVE_SIZE, XSAVE_SIZE, 0],
        (13, 2) => [256, 576, 0, 0],
        // The last extended leaf; `lahf`, `lzcnt`, `syscall` and 64 bits; the bits of an address.
        (0x8000_0000, _) => [0x8000_0008, 0, 0, 0],
        (0x8000_0001, _) => [0, 0, 0x21, 0x2010_0800],
        (0x8000_0008, _) => [0x302e, 0, 0, 0],
        _ => [0; 4],
    }
}

impl Current<'_> {
    /// Executes the instruction at which the thread has faulted, if it is `cpuid`, `rdtsc` or `rdtscp`.
    pub(crate) fn emulate_instruction(&mut self) -> bool {
        let mut code = [0; 3];
        let mut registers = self.thread().context.registers;
        self.space().read(registers.rip, &mut code);
        // A line with a breakpoint may begin with it.
        code[0] = self.replaced_byte(registers.rip).unwrap_or(code[0]);

        let lower = |word: u64| crate::call::int(word).cast_unsigned();
        let cycles = self.kernel.now.wrapping_mul(GIGAHERTZ);
        match code {
            [0x0f | HALT, 0xa2, _] => {
                let answer = cpuid(lower(registers.rax), lower(registers.rcx));
                [registers.rax, registers.rbx, registers.rcx, registers.rdx] = answer.map(u64::from);
                registers.rip += 2;
            }
            [0x0f, 0x31, _] => {
                [registers.rax, registers.rdx] = [lower(cycles).into(), cycles >> 32];
                registers.rip += 2;
            }
            [0x0f, 0x01, 0xf9] => {
                [registers.rax, registers.rdx, registers.rcx] = [lower(cycles).into(), cycles >> 32, 0];
                registers.rip += 3;
            }
            _ => return false,
        }

        self.thread().context.registers = registers;
        true
    }
}
