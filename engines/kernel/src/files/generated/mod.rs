//! The files of `/etc`, `/dev`, `/proc` and `/sys` that every machine has from its start.
//!
//! There is no `/etc/localtime`, so the time zone is UTC. Only `/etc/hosts` knows any names.

mod hardware;
mod network;

use super::live;
use super::node::{Device, Source};
use crate::TaskId;
use crate::descriptors::{EVENTS_MAX, INSTANCES_MAX, WATCHES_MAX};
use crate::identity::{Account, DESCRIPTORS_MAX, LAST_CAPABILITY, RELEASE};
use crate::setup::Setup;
use sim_core::tcp::address_of;
use sim_core::{ProcessId, RandomStream};

const SERVICES: &str = "ftp 21/tcp\nssh 22/tcp\ntelnet 23/tcp\nsmtp 25/tcp\ndomain 53/tcp\ndomain 53/udp\n\
    http 80/tcp www\nntp 123/udp\nhttps 443/tcp\nhttps 443/udp\nsyslog 514/udp";

/// The names and contents of the files in a directory.
type Sources = Vec<(&'static str, Source)>;

/// Directories with files to add to them. A directory comes after the mount that contains it.
#[derive(Default)]
struct Directories(Vec<(String, Sources)>);

impl Directories {
    fn add(&mut self, path: &str, sources: Sources) {
        self.0.push((path.into(), sources));
    }
}

/// Returns each directory with its files, in the order in which to mount them.
pub(super) fn mounts(setup: &Setup, host: &str) -> Vec<(String, Sources)> {
    let mut directories = Directories::default();
    directories.add("/", vec![("proc", Source::Processes), ("sys", Source::Directory)]);
    directories.add("/etc", settings(setup, host));
    directories.add("/dev", devices());
    directories.add("/var", vec![("run", Source::link("/run"))]);
    for empty in ["/run", "/var/tmp", "/sys/fs/cgroup", "/sys/devices/virtual"] {
        directories.add(empty, Vec::new());
    }

    add_kernel(&mut directories, host);
    hardware::add(&mut directories);
    network::add(&mut directories, address_of(ProcessId(setup.machine)));
    for (path, write) in live::MACHINE {
        let (directory, name) = path.rsplit_once('/').expect("the path is absolute");
        directories.add(directory, vec![(name, Source::Live(TaskId::INIT, write))]);
    }
    directories.0
}

/// Returns files that end with a newline. A row has names, separated by spaces, and the text of them all.
fn lines(rows: &[(&'static str, &str)]) -> Sources {
    let mut sources = Vec::new();
    for (names, text) in rows {
        sources.extend(names.split(' ').map(|name| (name, line(text))));
    }
    sources
}

fn line(value: impl core::fmt::Display) -> Source {
    Source::text(format!("{value}\n"))
}

/// Returns the file `passwd` or `group` with the text of an image. Adds `root` and `own` if that lacks them.
pub(super) fn accounts(file: &str, of_image: &[u8], own: Account) -> Source {
    let mut lines = Vec::from_iter(String::from_utf8_lossy(of_image).lines().map(String::from));
    for (name, Account { user, group, .. }) in [("root", Account::ROOT), ("user", own)] {
        let (id, rest) =
            if file == "passwd" { (user, format!("{group}::/:/bin/sh")) } else { (group, String::new()) };
        if !lines.iter().any(|line| line.split(':').nth(2) == Some(&id.to_string())) {
            lines.push(format!("{name}:x:{id}:{rest}"));
        }
    }
    line(lines.join("\n"))
}

fn settings(setup: &Setup, host: &str) -> Sources {
    // A client has a number above those of the nodes.
    let last = setup.nodes.saturating_sub(1).max(setup.machine);
    let host_line = |node| format!("{} {}\n", address_of(ProcessId(node)), setup.names_of(node).join(" "));
    let nodes: String = (0..=last).map(host_line).collect();
    let mut id = RandomStream::new(0, "machine", setup.machine.into());

    vec![
        ("hosts", Source::text(format!("127.0.0.1 localhost\n{nodes}"))),
        ("hostname", line(host)),
        // The C library stops after the file. Go goes on, and so uses a resolver that a program has set up.
        ("nsswitch.conf", line("passwd: files\ngroup: files\nhosts: files [NOTFOUND=return] dns")),
        // Any other resolver asks this server over TCP, and is refused.
        ("resolv.conf", line("nameserver 127.0.0.1\noptions use-vc attempts:1")),
        ("passwd", accounts("passwd", b"", setup.account())),
        ("group", accounts("group", b"", setup.account())),
        ("protocols", line("ip 0 IP\ntcp 6 TCP\nudp 17 UDP")),
        ("services", line(SERVICES)),
        ("machine-id", line(format!("{:016x}{:016x}", id.bits(), id.bits()))),
        ("os-release", line("NAME=\"Linux\"\nPRETTY_NAME=\"Simulated Linux\"\nID=linux\nVERSION_ID=\"1\"")),
        ("timezone", line("Etc/UTC")),
        ("mtab", Source::link("/proc/mounts")),
    ]
}

fn devices() -> Sources {
    vec![
        ("null", Source::Device(Device::Null)),
        ("zero", Source::Device(Device::Zero)),
        ("full", Source::Device(Device::Full)),
        ("random", Source::Device(Device::Random)),
        ("urandom", Source::Device(Device::UnlimitedRandom)),
        ("assertions", Source::Device(Device::Assertions)),
        ("fd", Source::link("/proc/self/fd")),
        ("stdin", Source::link("/proc/self/fd/0")),
        ("stdout", Source::link("/proc/self/fd/1")),
        ("stderr", Source::link("/proc/self/fd/2")),
    ]
}

/// Adds the version and the settings of Linux.
fn add_kernel(directories: &mut Directories, host: &str) {
    let general = vec![
        ("version", line(format!("Linux version {RELEASE} (user@localhost) (gcc) #1 SMP"))),
        ("cmdline", line("root=/dev/vda rw")),
        ("mounts", Source::link("self/mounts")),
    ];
    let kernel = lines(&[
        ("hostname", host),
        ("domainname", "(none)"),
        ("ostype", "Linux"),
        ("osrelease", RELEASE),
        ("version", "#1 SMP"),
        ("pid_max", &TaskId::END.0.to_string()),
        ("cap_last_cap", &LAST_CAPABILITY.to_string()),
        ("threads-max ngroups_max", "65536"),
        ("overflowuid overflowgid", "65534"),
        ("core_pattern", "core"),
        ("core_uses_pid randomize_va_space", "0"),
        ("perf_event_paranoid", "3"),
    ]);
    let files = lines(&[
        ("file-max nr_open", &DESCRIPTORS_MAX.to_string()),
        ("file-nr", &format!("0\t0\t{DESCRIPTORS_MAX}")),
        ("aio-max-nr", "65536"),
        ("aio-nr", "0"),
        ("pipe-max-size", "1048576"),
    ]);
    let watches = vec![
        ("max_queued_events", line(EVENTS_MAX)),
        ("max_user_instances", line(INSTANCES_MAX)),
        ("max_user_watches", line(WATCHES_MAX)),
    ];
    let memory = lines(&[
        ("overcommit_memory zone_reclaim_mode", "0"),
        ("overcommit_ratio", "50"),
        ("max_map_count", "65530"),
        ("mmap_min_addr min_free_kbytes", "65536"),
        ("swappiness", "60"),
        ("dirty_ratio", "20"),
        ("dirty_background_ratio", "10"),
    ]);

    directories.add("/proc", general);
    directories.add("/proc/sys/kernel", kernel);
    directories.add("/proc/sys/kernel/random", lines(&[("entropy_avail poolsize", "256")]));
    directories.add("/proc/sys/fs", files);
    directories.add("/proc/sys/fs/inotify", watches);
    directories.add("/proc/sys/vm", memory);
}
