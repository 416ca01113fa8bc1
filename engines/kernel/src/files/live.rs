//! The files of `/proc` whose text changes. Each read from the start makes it again, because libraries for
//! metrics keep such a file open. This file also has those that describe the whole machine.

use super::node::{Fixed, Node, Source, Writer};
use crate::call::size;
use crate::descriptors::FileId;
use crate::processor::CORES;
use crate::time::{SECOND, TICK};
use crate::{Current, TaskId};

/// The files about the machine, by their paths.
pub(super) const MACHINE: [(&str, Writer); 10] = [
    ("/proc/uptime", uptime),
    ("/proc/stat", activity),
    ("/proc/loadavg", load),
    ("/proc/net/tcp", |this, _| this.kernel.list_tcp_sockets(libc::AF_INET).into()),
    ("/proc/net/udp", |this, _| this.kernel.list_udp_sockets(libc::AF_INET).into()),
    ("/proc/net/tcp6", |this, _| this.kernel.list_tcp_sockets(libc::AF_INET6).into()),
    ("/proc/net/udp6", |this, _| this.kernel.list_udp_sockets(libc::AF_INET6).into()),
    ("/proc/net/unix", |this, _| this.kernel.list_unix_sockets().into()),
    ("/proc/sys/kernel/random/boot_id", |this, _| uuid(this.kernel.boot.id)),
    ("/proc/sys/kernel/random/uuid", |this, _| uuid([this.kernel.random.bits(), this.kernel.random.bits()])),
];

impl Current<'_> {
    /// Reads from an open file, if it is one whose text changes.
    pub(super) fn read_live(&mut self, file: FileId, offset: u64, count: u64) -> Option<Vec<u8>> {
        let Node::Fixed(Fixed { source: Source::Live(task, write), .. }) = self.open_file(file).node else {
            return None;
        };
        if offset == 0 || self.open_file(file).text.is_empty() {
            self.open_file(file).text = write(self, task);
        }
        let rest = self.open_file(file).text.get(size(offset)..).unwrap_or_default();
        Some(rest[..rest.len().min(size(count))].to_vec())
    }

    /// Returns the ticks for which each core has worked, and has been idle. They agree with the clocks of
    /// processor time, by which the first core always works for the program.
    fn ticks_of_core(&self, core: u64) -> [u64; 2] {
        let ticks = self.kernel.now / TICK;
        let idle = if core == 0 { self.kernel.started_at / TICK } else { ticks };
        [ticks - idle, idle]
    }

    fn ticks_of_all_cores(&self) -> [u64; 2] {
        [0, 1].map(|kind| (0..CORES).map(|core| self.ticks_of_core(core)[kind]).sum())
    }
}

fn uptime(this: &mut Current<'_>, _: TaskId) -> Vec<u8> {
    let seconds = |ticks: u64| format!("{}.{:02}", ticks / 100, ticks % 100);
    let [_, idle] = this.ticks_of_all_cores();
    format!("{} {}\n", seconds(this.kernel.now / TICK), seconds(idle)).into()
}

fn activity(this: &mut Current<'_>, _: TaskId) -> Vec<u8> {
    let line = |name: &str, [user, idle]: [u64; 2]| format!("cpu{name} {user} 0 0 {idle} 0 0 0 0 0 0\n");
    let mut text = line(" ", this.ticks_of_all_cores());
    for core in 0..CORES {
        text += &line(&core.to_string(), this.ticks_of_core(core));
    }
    text += &format!(
        "intr 0\nctxt 0\nbtime {}\nprocesses {}\nprocs_running 1\nprocs_blocked 0\nsoftirq{}\n",
        this.kernel.wall_offset / SECOND,
        this.kernel.boot.last_task.0,
        " 0".repeat(11),
    );
    text.into()
}

fn load(this: &mut Current<'_>, _: TaskId) -> Vec<u8> {
    format!("0.00 0.00 0.00 1/{} {}\n", this.kernel.threads.len(), this.kernel.boot.last_task.0).into()
}

/// Returns a line with a UUID of version 4.
fn uuid([high, low]: [u64; 2]) -> Vec<u8> {
    let mut text = format!("{:016x}{:016x}\n", high & !0xf000 | 0x4000, low >> 2 | 1 << 63);
    for position in [8, 13, 18, 23] {
        text.insert(position, '-');
    }
    text.into()
}
