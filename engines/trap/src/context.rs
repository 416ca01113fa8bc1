//! The registers of a thread, and the frames in which the stub saves and restores them.

use crate::control::{self, ControlArea, offset};

/// The positions in a `ucontext_t`.
pub(crate) const GENERAL: usize = 40;
pub(crate) const VECTOR_POINTER: usize = 224;

/// The positions among the general registers.
pub(crate) const RAX: usize = 13 * 8;
pub(crate) const RSP: usize = 15 * 8;
pub(crate) const RIP: usize = 16 * 8;

/// The positions of the first four arguments of a call among them.
pub(crate) const ARGUMENTS: [u8; 4] = [8 * 8, 9 * 8, 12 * 8, 2 * 8];

/// The code segment and the stack segment of a 64-bit program.
const CODE_SEGMENT: u64 = 0x33;
const STACK_SEGMENT: u64 = 0x2b;

/// The flags that a thread keeps when it resumes.
const KEPT_FLAGS: u64 = 0x25_0dd5;

/// The parts of the vector registers that a thread keeps, as `xsave` numbers them: those up to AVX, and those
/// of AVX-512.
const SHORT_PARTS: u64 = 0x07;
pub(crate) const VECTOR_PARTS: u64 = SHORT_PARTS | 0xe0;

/// The most bytes that `xsave` needs for these two sets of parts.
const SHORT_SIZE: usize = 832;
const FULL_SIZE: usize = 2_688;

/// The positions of `mxcsr` and of the parts that are in use, and the end of the header with those.
const CONTROL: usize = 24;
const USED_PARTS: usize = 512;
const HEADER_END: usize = 576;

/// The value of `mxcsr` at the start of a program.
const FIRST_CONTROL: u64 = 0x1f80;

/// The `stack_t` of the stub's signal handler.
pub(crate) const HANDLER_STACK: [u64; 3] =
    [control::ADDRESS + offset::STACK as u64, 0, (control::SIZE - offset::STACK) as u64];

/// The general registers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[expect(missing_docs, reason = "each field has the name of its register")]
pub struct Registers {
    pub r8: u64,
    pub r9: u64,
    pub r10: u64,
    pub r11: u64,
    pub r12: u64,
    pub r13: u64,
    pub r14: u64,
    pub r15: u64,
    pub rdi: u64,
    pub rsi: u64,
    pub rbp: u64,
    pub rbx: u64,
    pub rdx: u64,
    pub rax: u64,
    pub rcx: u64,
    pub rsp: u64,
    pub rip: u64,
    pub flags: u64,
}

impl Registers {
    /// The number of registers.
    pub const COUNT: usize = 18;

    /// The flag with which the processor stops after each instruction.
    pub const SINGLE_STEP: u64 = 0x100;

    /// Returns them in the order of a signal frame.
    #[must_use]
    pub const fn to_words(self) -> [u64; Self::COUNT] {
        let Self { r8, r9, r10, r11, r12, r13, r14, r15, .. } = self;
        let Self { rdi, rsi, rbp, rbx, rdx, rax, rcx, rsp, rip, flags, .. } = self;
        [r8, r9, r10, r11, r12, r13, r14, r15, rdi, rsi, rbp, rbx, rdx, rax, rcx, rsp, rip, flags]
    }

    /// Takes them in that order.
    #[must_use]
    pub const fn from_words(words: [u64; Self::COUNT]) -> Self {
        let [r8, r9, r10, r11, r12, r13, r14, r15, rdi, rsi, rbp, rbx, rdx, rax, rcx, rsp, rip, flags] =
            words;
        Self { r8, r9, r10, r11, r12, r13, r14, r15, rdi, rsi, rbp, rbx, rdx, rax, rcx, rsp, rip, flags }
    }
}

/// The floating-point and vector registers. The default is their state at the start of a program.
///
/// Their layout depends on the processor, and has bytes without a meaning. So a guest must not see them.
#[derive(Clone, Debug, Default)]
pub struct Vectors(Vec<u8>);

impl Vectors {
    /// Returns `xmm0` to `xmm15`, unless the thread has never stopped.
    #[must_use]
    pub fn xmm(&self) -> &[u8] {
        self.0.get(160..416).unwrap_or_default()
    }

    /// Returns the upper halves of `ymm0` to `ymm15` in the same way.
    #[must_use]
    pub fn ymm_upper(&self) -> &[u8] {
        self.0.get(576..832).unwrap_or_default()
    }

    /// Returns the eight registers of the x87 in the same way.
    #[must_use]
    pub fn x87(&self) -> &[u8] {
        self.0.get(32..160).unwrap_or_default()
    }
}

/// All that the processor holds of a thread.
#[derive(Clone, Debug, Default)]
pub struct Context {
    /// Its general registers.
    pub registers: Registers,
    /// The address of its thread-local storage.
    pub fs_base: u64,
    /// Its other registers.
    pub vectors: Vectors,
}

impl Context {
    /// Writes the frame from which the stub resumes this thread. It ends with the operands of `iretq`.
    pub(crate) fn write_frame(&self, area: &mut ControlArea) {
        let [others @ .., rsp, rip, flags] = self.registers.to_words();
        area.set_word(offset::FS_BASE, self.fs_base);
        area.set_words(offset::FRAME, &others);
        area.set_words(offset::FRAME + RSP, &[rip, CODE_SEGMENT, flags & KEPT_FLAGS, rsp, STACK_SEGMENT]);

        if self.vectors.0.is_empty() {
            // No part is in use, so the processor resets all of them.
            area.write(offset::VECTORS, &[0; HEADER_END]);
            area.set_word(offset::VECTORS + CONTROL, FIRST_CONTROL);
        } else {
            area.write(offset::VECTORS, &self.vectors.0);
        }
    }

    /// Reads the frame of the last stop. Returns `None` if the guest has overwritten it.
    pub(crate) fn read_frame(&mut self, area: &ControlArea) -> Option<()> {
        let frame = in_area(area.word(offset::SAVED_REGISTERS), 8 * Registers::COUNT)?;
        self.registers = Registers::from_words(core::array::from_fn(|index| area.word(frame + 8 * index)));
        self.fs_base = area.word(offset::FS_BASE);

        let vectors = in_area(area.word(offset::SAVED_VECTORS), SHORT_SIZE)?;
        let is_short = area.word(vectors + USED_PARTS) & VECTOR_PARTS & !SHORT_PARTS == 0;
        // Some processors need less, and a signal frame then ends sooner.
        let size = if is_short { SHORT_SIZE } else { FULL_SIZE.min(control::SIZE - vectors) };
        self.vectors.0.resize(size, 0);
        area.read(vectors, &mut self.vectors.0);
        Some(())
    }
}

/// Returns the position in the control area of `length` bytes that the stub or Linux has saved there.
pub(crate) fn in_area(address: u64, length: usize) -> Option<usize> {
    let position = usize::try_from(address.checked_sub(control::ADDRESS)?).ok()?;
    (position >= offset::VECTORS && position.checked_add(length)? <= control::SIZE).then_some(position)
}
