//! The structures of signals and their handlers.

use super::structures;

structures! {
    /// A `sigaction`, which says what a process does at a signal.
    #[derive(Default)]
    struct Action: 32 bytes {
        handler: u64,
        flags: u64,
        restorer: u64,
        mask: u64,
    }

    /// The part of a `siginfo_t` that we use. A timer has its id in `process` and its overruns in `user`. A
    /// fault has the halves of its address in those two. A child has its status in `value`.
    struct SignalHead: 32 bytes {
        signal: i32,
        _error: i32,
        code: i32,
        _padding: i32,
        process: i32,
        user: i32,
        value: u64,
    }

    /// A `siginfo_t`.
    struct SignalInfo: 128 bytes {
        head: SignalHead,
        _rest: [u64; 12],
    }

    /// A `signalfd_siginfo`.
    struct SignalRecord: 128 bytes {
        signal: i32,
        _error: i32,
        code: i32,
        process: i32,
        user: i32,
        _descriptor: i32,
        timer: i32,
        _band: i32,
        overruns: i32,
        _trap: i32,
        status: i32,
        value: i32,
        pointer: u64,
        _rest: [u64; 9],
    }

    /// The part of a `sigevent` that we use.
    struct SignalEvent: 24 bytes {
        value: u64,
        signal: i32,
        kind: i32,
        thread: i32,
        _padding: i32,
    }

    /// A `stack_t`.
    struct StackSetting: 24 bytes {
        start: u64,
        flags: i32,
        _padding: i32,
        size: u64,
    }

    /// The return address of a handler, and the `ucontext_t` that follows it.
    struct SavedContext: 312 bytes {
        return_address: u64,
        _flags: u64,
        _link: u64,
        stack: StackSetting,
        registers: [u64; 18],
        _segments: u64,
        _error: u64,
        _trap: u64,
        _old_mask: u64,
        fault_address: u64,
        vector_pointer: u64,
        _reserved: [u64; 8],
        mask: u64,
    }

    /// An `rt_sigframe`, and the space for the vector registers.
    struct SignalFrame: 952 bytes {
        context: SavedContext,
        info: SignalInfo,
        _vectors: [u64; 64],
    }
}
