//! Decides whether a failed lookup in `/proc`, `/sys` or `/dev` counts as an unsupported system call.
//!
//! It does if an ordinary Linux has that path, because a correct program may then rely on it. It does not if
//! the name is that of a process or a device that does not exist, or of a feature for which programs probe
//! because many machines lack it. `/proc/sys` and `/sys` have too many names to list, so there any other name
//! counts. A report names the path up to its first missing part.

use super::node::join;
use crate::Current;
use crate::world::Report;

/// The names that Linux has in `/proc`, in the directory of a task and in `/proc/net`.
const OF_MACHINE: &str = "buddyinfo bus consoles crypto devices dma driver execdomains fs interrupts iomem \
    ioports irq kallsyms kcore key-users keys kmsg kpagecount kpageflags locks misc modules pagetypeinfo \
    schedstat slabinfo softirqs sysrq-trigger sysvipc timer_list tty vmallocinfo zoneinfo";
const OF_TASK: &str = "autogroup children clear_refs loginuid map_files mem mountstats ns pagemap \
    personality projid_map sched sessionid setgroups stack syscall timers timerslack_ns wchan";
const OF_NETWORK: &str = "arp dev_mcast fib_trie fib_triestat icmp igmp mcfilter netfilter netlink packet \
    protocols psched ptype raw rt_cache sockstat softnet_stat stat udplite";

/// The devices that a server may need. Disks and consoles are not among them, because containers lack those.
const DEVICES: &str = "fuse mqueue net ptmx pts";

/// The directories of `/sys` whose other names are devices or features that we do not have.
const COMPLETE: &str = "/sys/block /sys/class/block /sys/class/net /sys/dev/block /sys/fs \
    /sys/fs/cgroup /sys/kernel/mm /sys/kernel/mm/transparent_hugepage";

/// The names of such features elsewhere in `/sys` and `/proc/sys`, without a number at their end.
const PROBED: &str = "binfmt_misc cpu cpu_atom cpu_core debug dmi firmware hwmon hypervisor ipv mptcp \
    netfilter node nr_hugepages numa_balancing power_supply security thermal tracing yama";

fn has(list: &str, word: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}

/// Returns a path with `PID` for the id of a task, so that all runs and nodes report the same name.
fn without_ids(path: &[u8]) -> String {
    let path = path.escape_ascii().to_string();
    let Some(rest) = path.strip_prefix("/proc/") else { return path };
    let after_id = rest.trim_start_matches(char::is_numeric);
    if after_id == rest {
        return path;
    }
    let after_thread = after_id.strip_prefix("/task/").map(|it| it.trim_start_matches(char::is_numeric));
    format!("/proc/PID{}", after_thread.unwrap_or(after_id))
}

fn is_on_linux(directory: &str, name: &str) -> bool {
    match directory {
        "/proc" => has(OF_MACHINE, name),
        "/proc/PID" => has(OF_TASK, name),
        "/proc/net" => has(OF_NETWORK, name),
        "/dev" => has(DEVICES, name),
        // The further files there differ between processors.
        _ if directory.starts_with("/sys/devices/system/cpu") => false,
        _ if directory == "/sys" || directory.starts_with("/sys/") || directory.starts_with("/proc/sys/") => {
            !has(COMPLETE, directory) && !has(PROBED, name.trim_end_matches(char::is_numeric))
        }
        _ => false,
    }
}

impl Current<'_> {
    /// Reports the miss of a name in a directory, if it counts.
    pub(super) fn report_miss(&mut self, directory: &[u8], name: &[u8]) {
        // Before there is a program, we are making the mounts.
        let has_program = !self.process().program.is_empty();
        if has_program && is_on_linux(&without_ids(directory), &String::from_utf8_lossy(name)) {
            self.world.report(Report::Refused(&without_ids(&join(directory, name))));
        }
    }

    /// Reports that a program cannot open a file for writing, if Linux would let it.
    pub(super) fn report_read_only(&mut self, path: &[u8]) {
        let path = without_ids(path);
        let name = path.strip_prefix("/proc/PID/").unwrap_or_default();
        // Not `coredump_filter`: the JVM tries it at each start, and no process dumps core here.
        if has("mem oom_adj oom_score_adj", name) {
            self.world.report(Report::Refused(&format!("{path} for writing")));
        }
    }
}
