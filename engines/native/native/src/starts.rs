//! The clusters that have formed, and that later runs of any native server in this process copy.

use seaworthy_runner::adapter::program::{Footprint, KeptStarts};
use std::fs::read_to_string;
use std::sync::LazyLock;

/// The most memory and processes of all of them.
const BYTES_MAX: u64 = 4 << 30;
const PROCESSES_MAX: u64 = 256;

/// They take at most one of this many parts of the real memory.
const MEMORY_PARTS: u64 = 4;

/// The files with the limit of a container, in both versions of control groups.
const CONTAINER_LIMITS: [&str; 2] =
    ["/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"];

pub(crate) static KEPT: LazyLock<KeptStarts> = LazyLock::new(|| {
    let read = |path: &str| read_to_string(path).unwrap_or_default();
    let bytes = bytes_max(&read("/proc/meminfo"), &CONTAINER_LIMITS.map(read));
    KeptStarts::new(Footprint { bytes, processes: PROCESSES_MAX })
});

/// Returns the limit of memory, from the texts of `/proc/meminfo` and of the limits of a container.
fn bytes_max(memory: &str, limits: &[String]) -> u64 {
    let total = memory.lines().find_map(|line| line.strip_prefix("MemTotal:")?.strip_suffix("kB"));
    let total = total.and_then(|kibibytes| kibibytes.trim().parse::<u64>().ok()?.checked_mul(1_024));
    let limits = limits.iter().filter_map(|limit| limit.trim().parse::<u64>().ok());
    limits.chain(total).map(|bytes| bytes / MEMORY_PARTS).fold(BYTES_MAX, u64::min)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn starts_take_a_quarter_of_the_machine_or_the_container() {
        let machine = |gibibytes: u64| format!("MemTotal:  {} kB\nMemFree:  1 kB\n", gibibytes << 20);
        assert_eq!(bytes_max(&machine(8), &["max\n".into()]), 2 << 30);
        assert_eq!(bytes_max(&machine(8), &["1073741824\n".into()]), 1 << 28);
        assert_eq!(bytes_max(&machine(64), &[]), BYTES_MAX);
        assert_eq!(bytes_max("", &[String::new()]), BYTES_MAX);
    }
}
