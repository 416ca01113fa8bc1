//! The structures of transfers, polling and sockets.

use super::structures;

/// The two descriptors that `pipe` and `socketpair` return.
pub(crate) type Pair = [i32; 2];

structures! {
    /// An `iovec`.
    struct IoVector: 16 bytes {
        address: u64,
        length: u64,
    }

    /// A `pollfd`.
    #[derive(PartialEq)]
    struct PollRequest: 8 bytes {
        descriptor: i32,
        wanted: u16,
        found: u16,
    }

    /// An `epoll_event`.
    struct EpollEvent: 12 bytes {
        events: i32,
        data: u64,
    }

    /// A `msghdr`.
    struct MessageHeader: 56 bytes {
        name: u64,
        name_length: i32,
        _padding: i32,
        vectors: u64,
        vector_count: u64,
        control: u64,
        control_length: u64,
        flags: i32,
        _last_padding: i32,
    }

    /// A `cmsghdr`.
    struct ControlHeader: 16 bytes {
        length: u64,
        level: i32,
        kind: i32,
    }

    /// A `linger`.
    struct Linger: 8 bytes {
        is_on: i32,
        seconds: i32,
    }

    /// A `ucred`.
    struct Credentials: 12 bytes {
        process: i32,
        user: i32,
        group: i32,
    }

    /// An `ifconf`.
    struct InterfaceList: 16 bytes {
        capacity: i32,
        _padding: i32,
        buffer: u64,
    }
}
