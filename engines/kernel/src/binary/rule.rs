//! How to get from a function to its caller.

/// The registers from which the frames of compiled code are found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cursor {
    /// The address of the next instruction.
    pub rip: u64,
    /// The top of the stack.
    pub rsp: u64,
    /// The frame pointer, in code that has one.
    pub rbp: u64,
    /// Whether the thread is within the instruction before `rip`: a call of a function, or a system call.
    pub is_in_call: bool,
}

impl Cursor {
    /// Returns an address within the current instruction.
    #[must_use]
    pub fn address(&self) -> u64 {
        self.rip.wrapping_sub(self.is_in_call.into())
    }
}

/// Where the caller's registers are at one instruction. The *frame address* is the caller's `rsp`, and the
/// return address is the word below it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// The function has no caller, or none that we can find.
    Outermost,
    /// The function has an ordinary frame.
    Frame {
        /// Whether the frame address counts from `rbp`, and not from `rsp`.
        from_rbp: bool,
        /// What it adds to that register.
        size: i64,
        /// The distance from the frame address to the caller's `rbp`, unless that is still in its register.
        saved_rbp: Option<i64>,
    },
    /// A handler returns here, and the stack has the `ucontext_t` of the code that the signal interrupted.
    Signal,
}

impl Rule {
    /// The guess for code that we cannot read: `rbp` points to the caller's, next to the return address.
    pub const FRAME_POINTER: Self = Self::Frame { from_rbp: true, size: 16, saved_rbp: Some(-16) };

    /// Returns the caller. `word` reads the memory of the program.
    pub fn caller(self, cursor: Cursor, mut word: impl FnMut(u64) -> Option<u64>) -> Option<Cursor> {
        match self {
            Self::Outermost => None,
            Self::Frame { from_rbp, size, saved_rbp } => {
                let rsp = if from_rbp { cursor.rbp } else { cursor.rsp }.checked_add_signed(size)?;
                let rbp = match saved_rbp {
                    Some(distance) => word(rsp.checked_add_signed(distance)?)?,
                    None => cursor.rbp,
                };
                Some(Cursor { rip: word(rsp.checked_sub(8)?)?, rsp, rbp, is_in_call: true })
            }
            Self::Signal => {
                const RBP: u64 = 120;
                const RSP: u64 = 160;
                const RIP: u64 = 168;
                let mut saved = |position| word(cursor.rsp.checked_add(position)?);
                Some(Cursor { rbp: saved(RBP)?, rsp: saved(RSP)?, rip: saved(RIP)?, is_in_call: false })
            }
        }
    }
}
