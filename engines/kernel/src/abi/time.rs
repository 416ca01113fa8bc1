//! The structures of clocks and timers.

use super::structures;

structures! {
    /// A `timespec`, whose fraction counts nanoseconds, or a `timeval`, whose fraction counts microseconds.
    struct Time: 16 bytes {
        seconds: i64,
        fraction: i64,
    }

    /// An `itimerspec` or an `itimerval`.
    struct TimerSetting: 32 bytes {
        period: Time,
        expiry: Time,
    }

    /// A `timezone`.
    struct TimeZone: 8 bytes {
        minutes_west: i32,
        daylight_saving: i32,
    }

    /// A `tms`, which counts ticks.
    struct ProcessTimes: 32 bytes {
        user: u64,
        system: u64,
        user_of_children: u64,
        system_of_children: u64,
    }

    /// An `rusage`.
    struct Usage: 144 bytes {
        user_time: Time,
        system_time: Time,
        _counters: [u64; 14],
    }
}
