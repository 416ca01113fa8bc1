//! The structures of files, their locks and Linux AIO.

use super::{Time, structures};

structures! {
    /// A `stat`.
    struct Stat: 144 bytes {
        device: u64,
        inode: u64,
        links: u64,
        mode: i32,
        user: i32,
        group: i32,
        _padding: i32,
        special_device: u64,
        size: u64,
        block_size: u64,
        blocks: u64,
        accessed: Time,
        modified: Time,
        changed: Time,
        _reserved: [u64; 3],
    }

    /// A `statx`. The mode and the fractions of the times include their padding.
    struct Statx: 256 bytes {
        fields: i32,
        block_size: i32,
        _attributes: u64,
        links: i32,
        user: i32,
        group: i32,
        mode: i32,
        inode: u64,
        size: u64,
        blocks: u64,
        _known_attributes: u64,
        accessed: Time,
        _born: Time,
        changed: Time,
        modified: Time,
        special_major: i32,
        special_minor: i32,
        device_major: i32,
        device_minor: i32,
        _rest: [u64; 14],
    }

    /// A `statfs`.
    struct StatFs: 120 bytes {
        kind: u64,
        block_size: u64,
        blocks: u64,
        free_blocks: u64,
        available_blocks: u64,
        inodes: u64,
        free_inodes: u64,
        _id: u64,
        name_max: u64,
        fragment_size: u64,
        flags: u64,
        _reserved: [u64; 4],
    }

    /// A `flock`. The process includes its padding.
    struct FileLock: 32 bytes {
        kind: u16,
        whence: u16,
        _padding: i32,
        start: i64,
        length: i64,
        process: i64,
    }

    /// An `iocb`.
    struct AioControl: 64 bytes {
        data: u64,
        _key: i32,
        transfer_flags: i32,
        operation: u16,
        _priority: u16,
        descriptor: i32,
        buffer: u64,
        length: u64,
        offset: i64,
        reserved: u64,
        flags: i32,
        eventfd: i32,
    }

    /// An `io_event`.
    struct AioEvent: 32 bytes {
        data: u64,
        request: u64,
        result: u64,
        _second_result: u64,
    }
}
