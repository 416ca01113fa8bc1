//! The constants of Linux to which glibc and musl give different types or values. A guest must see the same
//! kernel, whichever of the two Seaworthy was built with.

/// The bits of the flags of `open` that allow reading and writing.
pub(crate) const O_ACCMODE: i32 = 3;

// The requests of `ioctl`.
pub(crate) const TIOCOUTQ: u64 = 0x5411;
pub(crate) const TCGETS: u64 = 0x5401;
pub(crate) const TIOCGWINSZ: u64 = 0x5413;
pub(crate) const FIONREAD: u64 = 0x541b;
pub(crate) const FIONBIO: u64 = 0x5421;
pub(crate) const FIONCLEX: u64 = 0x5450;
pub(crate) const FIOCLEX: u64 = 0x5451;
pub(crate) const FIOASYNC: u64 = 0x5452;
pub(crate) const FICLONE: u64 = 0x4004_9409;
pub(crate) const FICLONERANGE: u64 = 0x4020_940d;

// What the ID of `getpriority` and `setpriority` stands for.
pub(crate) const PRIO_PROCESS: i32 = 0;
pub(crate) const PRIO_PGRP: i32 = 1;
pub(crate) const PRIO_USER: i32 = 2;
