//! The structures of System V's shared memory and semaphores.

use super::structures;

structures! {
    /// An `ipc64_perm`.
    struct Ownership: 48 bytes {
        key: i32,
        user: i32,
        group: i32,
        creating_user: i32,
        creating_group: i32,
        mode: i32,
        _unused: [u64; 3],
    }

    /// A `shmid64_ds`. Its times are seconds.
    struct SegmentStatus: 112 bytes {
        ownership: Ownership,
        size: u64,
        /// The time of the last attachment.
        used: u64,
        detached: u64,
        changed: u64,
        creator: i32,
        last_process: i32,
        attachments: u64,
        _unused: [u64; 2],
    }

    /// A `semid64_ds`. Its times are seconds.
    struct SemaphoresStatus: 104 bytes {
        ownership: Ownership,
        used: u64,
        _after_used: u64,
        changed: u64,
        _after_changed: u64,
        count: u64,
        _unused: [u64; 2],
    }

    /// A `sembuf`.
    struct SemaphoreOperation: 6 bytes {
        index: u16,
        /// A number with a sign.
        change: u16,
        flags: u16,
    }
}
