//! The registers of a thread, and the signal frame in which Linux saves and restores them.

use crate::control::{self, ControlArea, offset};

/// The positions in a `ucontext_t`.
const SIGNAL_STACK: usize = 16;
const GENERAL: usize = 40;
const SEGMENTS: usize = 184;
const VECTOR_POINTER: usize = 224;
const SIGNAL_MASK: usize = 296;

/// The code segment and the stack segment of a 64-bit program, as a frame has them.
const USER_SEGMENTS: u64 = 0x33 | 0x2b << 48;

/// The position at which the saved vector registers state their own size.
const VECTOR_SIZE: usize = 468;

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
    /// Writes the frame from which the stub resumes this thread.
    pub(crate) fn write_frame(&self, area: &mut ControlArea) {
        area.set_word(offset::FS_BASE, self.fs_base);
        area.set_words(offset::FRAME + SIGNAL_STACK, &HANDLER_STACK);
        area.set_words(offset::FRAME + GENERAL, &self.registers.to_words());
        area.set_word(offset::FRAME + SEGMENTS, USER_SEGMENTS);
        area.set_word(offset::FRAME + SIGNAL_MASK, 0);

        // For a null pointer, Linux resets the vector registers.
        let vectors = if self.vectors.0.is_empty() { 0 } else { control::ADDRESS + offset::VECTORS as u64 };
        area.set_word(offset::FRAME + VECTOR_POINTER, vectors);
        area.write(offset::VECTORS, &self.vectors.0);
    }

    /// Reads the frame of the last signal. Returns `None` if the guest has overwritten it.
    pub(crate) fn read_frame(&mut self, area: &ControlArea) -> Option<()> {
        let frame = on_stack(area.word(offset::SIGNAL_CONTEXT), SIGNAL_MASK)?;
        let words = core::array::from_fn(|index| area.word(frame + GENERAL + 8 * index));
        self.registers = Registers::from_words(words);
        self.fs_base = area.word(offset::FS_BASE);

        let address = area.word(frame + VECTOR_POINTER);
        let size = area.word(on_stack(address, VECTOR_SIZE + 8)? + VECTOR_SIZE) as u32 as usize;
        if size > offset::STACK - offset::VECTORS {
            return None;
        }
        self.vectors.0.resize(size, 0);
        area.read(on_stack(address, size)?, &mut self.vectors.0);
        Some(())
    }
}

/// Returns the position in the control area of `length` bytes on the handler's stack.
pub(crate) fn on_stack(address: u64, length: usize) -> Option<usize> {
    let position = usize::try_from(address.checked_sub(control::ADDRESS)?).ok()?;
    (position >= offset::STACK && position.checked_add(length)? <= control::SIZE).then_some(position)
}
