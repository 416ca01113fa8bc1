//! The files about the cores, the memory and the disk. All counters of their use stay 0.

use super::{Directories, line, lines};
use crate::call::PAGE;
use crate::files::node::Source;
use crate::identity::{FREE_MEMORY, MEMORY};
use crate::processor::CORES;

/// The names for the features that `cpuid` shows.
const FEATURES: &str = "fpu tsc cx8 cmov clflush mmx fxsr sse sse2 syscall lm pni pclmulqdq ssse3 fma cx16 \
    sse4_1 sse4_2 movbe popcnt aes xsave avx f16c lahf_lm abm bmi1 avx2 bmi2 erms";

/// The lines of `meminfo`, in the order of Linux.
const AMOUNTS: &str = "MemTotal MemFree MemAvailable Buffers Cached SwapCached Active Inactive Active(anon) \
    Inactive(anon) Active(file) Inactive(file) Unevictable Mlocked SwapTotal SwapFree Dirty Writeback \
    AnonPages Mapped Shmem KReclaimable Slab SReclaimable SUnreclaim KernelStack PageTables CommitLimit \
    Committed_AS VmallocTotal VmallocUsed VmallocChunk";

/// The lines of `vmstat` after the first.
const PAGE_COUNTERS: &str = "nr_inactive_anon nr_active_anon nr_inactive_file nr_active_file nr_anon_pages \
    nr_mapped nr_file_pages nr_dirty nr_writeback nr_shmem pgpgin pgpgout pswpin pswpout pgfree pgfault \
    pgmajfault oom_kill";

/// The size that the device of the disk claims to have. Only `statfs` shows the true space.
const DISK_SIZE: u64 = 64 << 30;

/// The number of counters of a disk.
const DISK_COUNTERS: usize = 17;

pub(super) fn add(directories: &mut Directories) {
    add_cores(directories);
    add_memory(directories);
    add_disk(directories);
}

fn add_cores(directories: &mut Directories) {
    let processor = |core| {
        format!(
            "processor\t: {core}\nvendor_id\t: GenuineIntel\ncpu family\t: 6\nmodel\t\t: 60\n\
             model name\t: Simulated processor\nstepping\t: 3\ncpu MHz\t\t: 2000.000\n\
             cache size\t: 8192 KB\nphysical id\t: 0\nsiblings\t: {CORES}\ncore id\t\t: {core}\n\
             cpu cores\t: {CORES}\nflags\t\t: {FEATURES}\nbogomips\t: 4000.00\n\n"
        )
    };
    directories.add("/proc", vec![("cpuinfo", Source::text((0..CORES).map(processor).collect::<String>()))]);

    let all = &format!("0-{}", CORES - 1);
    let last = &(CORES - 1).to_string();
    let sets = lines(&[("online possible present", all), ("offline isolated", ""), ("kernel_max", last)]);
    directories.add("/sys/devices/system/cpu", sets);
    for core in 0..CORES {
        let path = format!("/sys/devices/system/cpu/cpu{core}");
        let topology = lines(&[
            ("core_id thread_siblings_list core_cpus_list", &core.to_string()),
            ("thread_siblings core_cpus", &format!("{:x}", 1 << core)),
            ("core_siblings_list package_cpus_list", all),
            ("core_siblings package_cpus", &format!("{:x}", (1 << CORES) - 1)),
            ("physical_package_id", "0"),
        ]);
        directories.add(&path, lines(&[("online", "1")]));
        directories.add(&format!("{path}/topology"), topology);
    }

    // With `tsc`, libraries would prefer `rdtsc`, which is much slower here than the vDSO.
    let clocks = lines(&[("current_clocksource available_clocksource", "kvm-clock")]);
    directories.add("/sys/devices/system/clocksource/clocksource0", clocks);
}

fn add_memory(directories: &mut Directories) {
    let mut amounts = String::new();
    for name in AMOUNTS.split(' ') {
        let bytes = match name {
            "MemTotal" => MEMORY,
            "MemFree" | "MemAvailable" => FREE_MEMORY,
            "CommitLimit" => MEMORY / 2,
            _ => 0,
        };
        amounts += &format!("{:16}{:8} kB\n", format!("{name}:"), bytes >> 10);
    }
    let pages = format!("nr_free_pages {}\n{} 0", FREE_MEMORY / PAGE, PAGE_COUNTERS.replace(' ', " 0\n"));
    let swaps = line("Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority");
    directories
        .add("/proc", vec![("meminfo", Source::text(amounts)), ("vmstat", line(pages)), ("swaps", swaps)]);

    let huge_pages = lines(&[
        ("enabled", "always madvise [never]"),
        ("defrag", "always defer defer+madvise madvise [never]"),
    ]);
    directories.add("/sys/kernel/mm/transparent_hugepage", huge_pages);
}

fn add_disk(directories: &mut Directories) {
    let tables = lines(&[
        ("diskstats", &format!(" 254       0 vda{}", " 0".repeat(DISK_COUNTERS))),
        ("partitions", &format!("major minor  #blocks  name\n\n 254        0 {:10} vda", DISK_SIZE >> 10)),
        ("filesystems", "nodev\tsysfs\nnodev\ttmpfs\nnodev\tproc\n\text4"),
    ]);
    let device = lines(&[
        ("dev", "254:0"),
        ("size", &(DISK_SIZE / 512).to_string()),
        ("stat", &["       0"; DISK_COUNTERS].join(" ")),
        ("removable ro", "0"),
    ]);
    let queue = lines(&[
        ("logical_block_size physical_block_size hw_sector_size minimum_io_size", "512"),
        ("rotational optimal_io_size nomerges", "0"),
        ("read_ahead_kb nr_requests", "128"),
        ("scheduler", "[none]"),
        ("write_cache", "write back"),
    ]);

    directories.add("/proc", tables);
    directories.add("/sys/block/vda", device);
    directories.add("/sys/block/vda/queue", queue);
    directories.add("/sys/class/block", vec![("vda", Source::link("../../block/vda"))]);
    directories.add("/sys/dev/block", vec![("254:0", Source::link("../../block/vda"))]);
}
