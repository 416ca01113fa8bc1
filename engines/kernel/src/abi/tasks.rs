//! The structures that describe threads, processes and the machine.

use super::structures;

structures! {
    /// The first version of a `clone_args`.
    struct CloneArguments: 64 bytes {
        flags: u64,
        descriptor: u64,
        child_id: u64,
        parent_id: u64,
        exit_signal: u64,
        stack: u64,
        stack_size: u64,
        storage: u64,
    }

    /// A `robust_list_head`.
    struct RobustList: 24 bytes {
        first: u64,
        futex_offset: u64,
        in_progress: u64,
    }

    /// An `rlimit`.
    struct Limit: 16 bytes {
        soft: u64,
        hard: u64,
    }

    /// A `sysinfo`. The number of tasks includes its padding.
    struct SystemInfo: 112 bytes {
        uptime: u64,
        _loads: [u64; 3],
        total_memory: u64,
        free_memory: u64,
        _shared_buffers_and_swap: [u64; 4],
        tasks: u64,
        _high_memory: [u64; 2],
        memory_unit: i32,
        _padding: i32,
    }

    /// A `utsname`.
    struct SystemNames: 390 bytes {
        system: [u8; 65],
        host: [u8; 65],
        release: [u8; 65],
        version: [u8; 65],
        machine: [u8; 65],
        domain: [u8; 65],
    }
}
