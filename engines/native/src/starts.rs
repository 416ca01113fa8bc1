//! The cluster checkpoints of all native servers in this process, which later runs copy.

use seaworthy_runner::adapter::program::{Footprint, KeptStarts};
use std::fs::read_to_string;
use std::path::Path;
use std::sync::LazyLock;

/// The most memory and processes of all of them.
const BYTES_MAX: u64 = 4 << 30;
const PROCESSES_MAX: u64 = 256;

/// They take at most one of this many parts of the real memory.
const MEMORY_PARTS: u64 = 4;

/// The controller, the root and the file of each limit of memory, in both versions of control groups.
const LIMITS: [(&str, &str, &str); 3] = [
    ("", "/sys/fs/cgroup", "memory.max"),
    ("", "/sys/fs/cgroup", "memory.high"),
    ("memory", "/sys/fs/cgroup/memory", "memory.limit_in_bytes"),
];

pub(crate) static KEPT: LazyLock<KeptStarts> = LazyLock::new(|| {
    let read = |path: &str| read_to_string(path).unwrap_or_default();
    let limits = Vec::from_iter(limit_files(&read("/proc/self/cgroup")).iter().map(|path| read(path)));
    let bytes = bytes_max(&read("/proc/meminfo"), &limits);
    KeptStarts::new(Footprint { bytes, processes: PROCESSES_MAX })
});

/// Returns the files with the limits of the groups in `/proc/self/cgroup`, and of all groups above them.
fn limit_files(groups: &str) -> Vec<String> {
    let mut files = Vec::new();
    for (controller, root, file) in LIMITS {
        let own = groups.lines().find_map(|line| {
            let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
            controllers.split(',').any(|one| one == controller).then_some(path)
        });
        for group in Path::new(own.unwrap_or("/")).ancestors() {
            files.push(format!("{root}{}", group.join(file).display()));
        }
    }
    files
}

/// Returns the limit of memory, from the texts of `/proc/meminfo` and of the limits of control groups.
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

    #[test]
    fn each_group_above_the_process_may_have_the_lowest_limit() {
        let files = limit_files("5:cpu:/other\n4:cpuset,memory:/slurm/job_7\n0::/system.slice/job:7/step\n");
        for file in [
            "system.slice/job:7/step/memory.max",
            "system.slice/job:7/memory.max",
            "memory.max",
            "memory/slurm/job_7/memory.limit_in_bytes",
            "memory/memory.limit_in_bytes",
        ] {
            assert!(files.contains(&format!("/sys/fs/cgroup/{file}")), "{file}: {files:?}");
        }
        assert_eq!(limit_files("").len(), LIMITS.len());
    }
}
