//! What the operating system says about the threads of this process. Only Linux says anything.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

pub(super) use system::{exit, held, install, mark, measure_stack};

/// The unit of the times in `/proc`.
const CLOCK_TICK: Duration = Duration::from_millis(10);

/// A thread of this process.
pub struct Thread(Option<PathBuf>);

/// What a thread has used so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Usage {
    pub(super) processor_time: Duration,
    /// The pages that it was the first to touch.
    pub(super) page_faults: u64,
    /// Whether it waits for something else than a processor, a disk or a debugger.
    pub(super) is_asleep: bool,
}

impl Thread {
    /// Returns the current one.
    #[must_use]
    pub fn current() -> Self {
        Self(fs::read_link("/proc/thread-self").ok().map(|path| Path::new("/proc").join(path)))
    }

    fn read(&self, file: &str) -> Option<String> {
        fs::read_to_string(self.0.as_ref()?.join(file)).ok()
    }

    pub(super) fn usage(&self) -> Option<Usage> {
        parse_usage(&self.read("stat")?)
    }

    /// Returns whether it is known to compute, or to be kept from that by the machine or a debugger.
    #[must_use]
    pub fn is_busy(&self) -> bool {
        self.usage().is_some_and(|usage| !usage.is_asleep)
    }

    /// Returns whether a debugger is attached.
    pub(super) fn is_traced(&self) -> bool {
        self.read("status").and_then(|status| number_after("TracerPid:", &status)).is_some_and(|id| id != 0)
    }
}

fn parse_usage(stat: &str) -> Option<Usage> {
    // The name of the thread comes first, and may contain anything.
    let fields = Vec::from_iter(stat.rsplit_once(')')?.1.split_whitespace());
    let number = |index: usize| fields.get(index)?.parse::<u64>().ok();
    let ticks = u32::try_from(number(11)? + number(12)?).ok()?;
    Some(Usage { processor_time: CLOCK_TICK * ticks, page_faults: number(7)?, is_asleep: fields[0] == "S" })
}

fn number_after(label: &str, status: &str) -> Option<u64> {
    status.lines().find_map(|line| line.strip_prefix(label))?.split_whitespace().next()?.parse().ok()
}

/// The memory of the whole process.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Memory {
    pub(super) resident_bytes: u64,
    pub(super) page_faults: u64,
}

pub(super) fn memory() -> Option<Memory> {
    let resident_bytes = number_after("VmRSS:", &fs::read_to_string("/proc/self/status").ok()?)? << 10;
    let page_faults = parse_usage(&fs::read_to_string("/proc/self/stat").ok()?)?.page_faults;
    Some(Memory { resident_bytes, page_faults })
}

/// Returns whether a thread waits in a write, as it does if a pager reads no more of the output.
pub(super) fn is_output_blocked() -> bool {
    let mut threads = fs::read_dir("/proc/self/task").into_iter().flatten().flatten();
    threads.any(|thread| {
        let call = fs::read_to_string(thread.path().join("syscall")).unwrap_or_default();
        call.split(' ').next().and_then(|number| number.parse().ok()).is_some_and(system::is_write)
    })
}

#[cfg(target_os = "linux")]
mod system {
    use seaworthy_record::record::DeathKind;
    use seaworthy_trap::fatal::{self, Cause};

    pub(crate) use fatal::{exit, install, mark, measure_stack};

    /// Returns the mark of a thread that is about to end the process, and the words for that.
    pub(crate) fn held() -> Option<(u32, DeathKind, &'static str)> {
        let (mark, cause) = fatal::held()?;
        let message = match cause {
            Cause::Abort => "fatal error: it aborted the process",
            Cause::StackOverflow => "fatal error: stack overflow",
            Cause::Fault => "fatal error: invalid memory access or instruction",
            Cause::Exit => "fatal error: it called `exit`",
        };
        Some((mark, DeathKind::Fatal, message))
    }

    pub(super) const fn is_write(call: libc::c_long) -> bool {
        matches!(call, libc::SYS_write | libc::SYS_writev)
    }
}

#[cfg(not(target_os = "linux"))]
mod system {
    use seaworthy_record::record::DeathKind;

    pub(crate) const fn install() {}

    pub(crate) const fn mark(_: u32) {}

    pub(crate) const fn measure_stack() {}

    pub(crate) const fn held() -> Option<(u32, DeathKind, &'static str)> {
        None
    }

    pub(crate) fn exit(code: u8) -> ! {
        std::process::exit(code.into())
    }

    pub(super) const fn is_write(_: i64) -> bool {
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_usage_of_a_thread_is_read_whatever_its_name() {
        let usage = parse_usage("7 (a) R (b) S 1 7 7 0 -1 4194304 90 0 2 0 120 30 0 0 20 0 1").unwrap();
        let processor_time = Duration::from_millis(1_500);
        assert_eq!(usage, Usage { processor_time, page_faults: 90, is_asleep: true });
    }
}
