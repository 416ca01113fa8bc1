//! What `/proc` says about processes and threads. Only the current process shows `fd` and `mem`.

use super::node::{Fixed, Source, TaskPart, Writer};
use crate::call::{PAGE, Result, fail_if, size, word};
use crate::identity::{DESCRIPTORS_MAX, STACK_SIZE};
use crate::memory::{Contents, Region, SpaceId};
use crate::tasks::{NAME_SIZE, Priorities};
use crate::time::TICK;
use crate::world::Report;
use crate::{Current, Process, State, TaskId, Thread};
use sim_core::small_map::SmallMap;
use std::sync::LazyLock;
use syscalls::Errno;

/// The memory that every process claims to use, because the real machine decides the true amount.
const RESIDENT: u64 = 32 << 20;

const MOUNTS: &str = "/dev/root / ext4 rw,relatime 0 0\nproc /proc proc ro 0 0\nsysfs /sys sysfs ro 0 0\n\
    tmpfs /dev/shm tmpfs rw 0 0\n";
const MOUNT_DETAILS: &str = "1 1 0:1 / / rw,relatime - ext4 /dev/root rw\n2 1 0:2 / /proc ro - proc proc ro\n\
    3 1 0:2 / /sys ro - sysfs sysfs ro\n4 1 0:4 / /dev/shm rw - tmpfs tmpfs rw\n";
const TRANSFERS: &str = "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\n\
    cancelled_write_bytes: 0\n";
const ALL_IDS: &str = "         0          0 4294967295\n";

/// The files that are the same for all tasks.
const CONSTANT: [(&str, &str); 12] = [
    ("mounts", MOUNTS),
    ("mountinfo", MOUNT_DETAILS),
    ("io", TRANSFERS),
    ("cgroup", "0::/\n"),
    ("cpuset", "/\n"),
    ("oom_adj", "0\n"),
    ("oom_score", "0\n"),
    ("oom_score_adj", "0\n"),
    ("coredump_filter", "00000033\n"),
    ("schedstat", "0 0 0\n"),
    ("uid_map", ALL_IDS),
    ("gid_map", ALL_IDS),
];

const LIVE: [(&str, Writer); 11] = [
    ("cmdline", |this, id| this.task_text(id, |task| with_zeros(&task.process.arguments))),
    ("environ", |this, id| this.task_text(id, |task| with_zeros(&task.process.environment))),
    ("auxv", |this, id| this.task_text(id, |task| task.process.auxiliary.clone())),
    ("comm", |this, id| this.task_text(id, |task| format!("{}\n", task.name()).into())),
    ("limits", |this, id| this.task_text(id, |task| task.process.limits.table().into())),
    ("maps", |this, id| this.task_text(id, |task| task.regions.iter().copied().flat_map(map_line).collect())),
    ("smaps", |this, id| this.task_text(id, detailed_maps)),
    ("smaps_rollup", |this, id| this.task_text(id, sum_of_maps)),
    ("stat", |this, id| this.task_text(id, numbers)),
    ("statm", |this, id| this.task_text(id, pages)),
    ("status", |this, id| this.task_text(id, status)),
];

/// What `/proc/1` shows. That process never runs, so the kernel has no state for it.
static INIT: LazyLock<Process> = LazyLock::new(|| Process {
    parent: TaskId(0),
    program: b"/sbin/init".into(),
    arguments: vec![b"/sbin/init".into()],
    ..Process::first(TaskId::INIT, 0)
});

/// All that the files about a task show.
struct Task<'a> {
    id: TaskId,
    thread: Option<&'a Thread>,
    process_id: TaskId,
    process: &'a Process,
    regions: Vec<&'a Region>,
    threads: u64,
    processor_time: u64,
}

impl Task<'_> {
    fn name(&self) -> String {
        let of_program = self.process.program.rsplit(|byte| *byte == b'/').next().unwrap_or_default();
        String::from_utf8_lossy(self.thread.map_or(of_program, |thread| &thread.name)).into()
    }

    fn state(&self) -> &'static str {
        match self.thread.map(|thread| thread.state) {
            None if self.id != TaskId::INIT => "Z (zombie)",
            None | Some(State::Waits(_)) => "S (sleeping)",
            Some(State::Computes | State::Calls) => "R (running)",
        }
    }

    fn size(&self) -> u64 {
        self.regions.iter().map(|region| region.range.end - region.range.start).sum()
    }

    fn priorities(&self) -> Priorities {
        self.thread.map(|thread| thread.priorities).unwrap_or_default()
    }

    fn resident(&self) -> u64 {
        self.size().min(RESIDENT)
    }
}

impl Fixed {
    /// Returns the thread whose `comm` this file is.
    pub(super) fn named_thread(&self) -> Option<TaskId> {
        let Source::Live(thread, _) = self.source else { return None };
        self.path.ends_with(b"/comm").then_some(thread)
    }
}

impl Current<'_> {
    /// Serves a write to `comm`, with which the C library names another thread.
    pub(super) fn rename_thread(&mut self, id: TaskId, name: &[u8]) -> Result<()> {
        let thread = self.kernel.threads.get_mut(&id).ok_or(Errno::ESRCH)?;
        fail_if(thread.process != self.process, Errno::EINVAL)?;
        thread.name = name.iter().copied().take(NAME_SIZE - 1).take_while(|byte| *byte != 0).collect();
        Ok(())
    }

    /// Serves a read of `mem`. glog needs it to print the stack of a crash, and an unsupported read would
    /// leave that crash without a verdict.
    pub(super) fn read_memory_file(&mut self, space: SpaceId, address: u64, count: u64) -> Result<Vec<u8>> {
        if count == 0 {
            return Ok(Vec::new());
        }
        let Some(space) = self.kernel.spaces.get(space) else { return Ok(Vec::new()) };
        fail_if(space.regions.at(address).is_none(), Errno::EIO)?;

        let mut bytes = vec![0; size(count)];
        let length = space.read(address, &mut bytes);
        if length == 0 {
            return Err(self.refuse("/proc/PID/mem at a protected page", Errno::EIO));
        }
        bytes.truncate(length);
        Ok(bytes)
    }

    /// Returns what has a name in a directory of `/proc`, besides mounts. Any other directory has nothing.
    pub(super) fn process_source(&mut self, directory: &Source, name: &[u8]) -> Option<Source> {
        let number = str::from_utf8(name).ok().and_then(|name| name.parse::<i32>().ok());
        match (directory, number.filter(|number| number.to_string().as_bytes() == name)) {
            // Every thread is there, although a listing has only the processes.
            (Source::Processes, Some(id)) => {
                self.process_of(TaskId(id)).map(|_| Source::Task(TaskId(id), TaskPart::Directory))
            }
            (&Source::Task(id, part @ (TaskPart::Descriptors | TaskPart::Positions)), Some(number))
                if id == self.process =>
            {
                self.descriptor_source(part, number).ok()
            }
            _ => self.process_sources(directory).remove(name),
        }
    }

    /// Returns the listing of such a directory, by name.
    pub(super) fn process_sources(&mut self, directory: &Source) -> SmallMap<Vec<u8>, Source> {
        let of_task = |id: TaskId| (id.0.to_string(), Source::Task(id, TaskPart::Directory));
        let sources: Vec<(String, Source)> = match *directory {
            Source::Processes => {
                let own_thread = format!("{}/task/{}", self.process.0, self.thread.0);
                let others = [
                    ("self".into(), Source::link(&self.process.0.to_string())),
                    ("thread-self".into(), Source::link(&own_thread)),
                    of_task(TaskId::INIT),
                ];
                self.kernel.processes.keys().copied().map(of_task).chain(others).collect()
            }
            Source::Task(id, TaskPart::Threads) => {
                self.threads_of(id).map(|id| (id.0.to_string(), Source::Task(id, TaskPart::Thread))).collect()
            }
            Source::Task(id, part @ (TaskPart::Directory | TaskPart::Thread)) => {
                let mut sources = self.task_sources(id);
                if part == TaskPart::Thread {
                    sources.retain(|(name, _)| *name != "task");
                }
                sources.into_iter().map(|(name, source)| (name.into(), source)).collect()
            }

            Source::Task(id, part) if id == self.process => {
                let numbers = self.descriptor_numbers().into_iter();
                numbers
                    .filter_map(|it| Some((it.to_string(), self.descriptor_source(part, it).ok()?)))
                    .collect()
            }
            Source::Task(id, _) if id != TaskId::INIT => {
                self.world.report(Report::Refused("/proc/PID/fd of another process"));
                Vec::new()
            }
            _ => Vec::new(),
        };
        sources.into_iter().map(|(name, source)| (name.into_bytes(), source)).collect()
    }

    /// Returns the entry of a descriptor in `fd` or `fdinfo`.
    fn descriptor_source(&mut self, part: TaskPart, number: i32) -> Result<Source> {
        let entry = self.entry(number)?;
        if part == TaskPart::Descriptors {
            return Ok(Source::Descriptor(number));
        }

        let position = entry.file.map_or(Ok(0), |file| self.position(file))?;
        let flags = entry.flags | if self.closes_on_exec(number)? { libc::O_CLOEXEC } else { 0 };
        let inode = self.node_of(number)?.identity().inode.0;
        let process = self.named_process(number).map(|id| format!("Pid:\t{}\n", id.0)).unwrap_or_default();
        Ok(Source::text(format!(
            "pos:\t{position}\nflags:\t0{flags:o}\nmnt_id:\t1\nino:\t{inode}\n{process}"
        )))
    }

    /// Returns the threads of a process. The first one counts until the process is gone.
    fn threads_of(&self, process: TaskId) -> impl Iterator<Item = TaskId> {
        let others =
            self.kernel.threads.iter().filter(move |(id, it)| it.process == process && **id != process);
        others.map(|(id, _)| *id).chain([process])
    }

    /// Returns the process of a thread, or the process that has the id.
    fn process_of(&self, task: TaskId) -> Option<(TaskId, &Process)> {
        let id = self.kernel.threads.get(&task).map_or(task, |thread| thread.process);
        Some((id, if id == TaskId::INIT { &INIT } else { self.kernel.processes.get(&id)? }))
    }

    fn task_sources(&mut self, task: TaskId) -> Vec<(&'static str, Source)> {
        let Some((id, process)) = self.process_of(task) else { return Vec::new() };
        let mut sources = vec![
            ("exe", Source::Link(process.program.clone())),
            ("root", Source::link("/")),
            ("net", Source::link("/proc/net")),
            ("task", Source::Task(id, TaskPart::Threads)),
            ("fd", Source::Task(id, TaskPart::Descriptors)),
            ("fdinfo", Source::Task(id, TaskPart::Positions)),
        ];
        sources.extend(CONSTANT.map(|(name, text)| (name, Source::text(text))));
        sources.extend(LIVE.map(|(name, write)| (name, Source::Live(task, write))));
        sources.extend((id == self.process).then_some(("mem", Source::Memory(process.space))));

        let directory = self.kernel.files.processes.get(&id).map(|files| files.directory.clone());
        let path = directory.and_then(|directory| self.shown_path(&directory).ok());
        sources.extend(path.map(|path| ("cwd", Source::Link(path))));
        sources
    }

    /// Returns the text that a file about a task has now. It is empty if the task is gone.
    fn task_text(&self, id: TaskId, write: fn(&Task<'_>) -> Vec<u8>) -> Vec<u8> {
        let Some((process_id, process)) = self.process_of(id) else { return Vec::new() };
        let space = self.kernel.spaces.get(process.space);
        write(&Task {
            id,
            thread: self.kernel.threads.get(&id),
            process_id,
            process,
            regions: space.into_iter().flat_map(|space| space.regions.iter()).collect(),
            threads: self.threads_of(process_id).count() as u64,
            processor_time: if id == TaskId::INIT { 0 } else { self.kernel.now - self.kernel.started_at },
        })
    }
}

fn with_zeros(strings: &[Vec<u8>]) -> Vec<u8> {
    strings.iter().flat_map(|it| [it, &[0][..]].concat()).collect()
}

fn pages(task: &Task<'_>) -> Vec<u8> {
    format!("{} {resident} 0 0 0 {resident} 0\n", task.size() / PAGE, resident = task.resident() / PAGE)
        .into()
}

fn status(task: &Task<'_>) -> Vec<u8> {
    let users = format!("\t{}", task.process.account.user).repeat(4);
    let groups = format!("\t{}", task.process.account.group).repeat(4);
    let mut text = format!(
        "Name:\t{}\nState:\t{}\nTgid:\t{}\nNgid:\t0\nPid:\t{}\nPPid:\t{}\nTracerPid:\t0\nUid:{users}\n\
         Gid:{groups}\nFDSize:\t{DESCRIPTORS_MAX}\nGroups:\t \n",
        task.name(),
        task.state(),
        task.process_id.0,
        task.id.0,
        task.process.parent.0,
    );

    let amounts = [
        ("VmPeak VmSize", task.size()),
        ("VmLck VmPin", 0),
        ("VmHWM VmRSS RssAnon", task.resident()),
        ("RssFile RssShmem", 0),
        ("VmData", task.resident()),
        ("VmStk", task.size().min(STACK_SIZE)),
        ("VmExe VmLib VmPTE VmSwap", 0),
    ];
    for (names, bytes) in amounts {
        text.extend(names.split(' ').map(|name| format!("{name}:\t{:8} kB\n", bytes >> 10)));
    }

    text += &format!("Threads:\t{}\n", task.threads);
    text += &task.process.signals.status_lines(task.thread.map(|thread| &thread.signals));
    text.extend(["Inh", "Prm", "Eff", "Bnd", "Amb"].map(|set| format!("Cap{set}:\t0000000000000000\n")));
    text += &format!(
        "NoNewPrivs:\t{}\nSeccomp:\t0\nCpus_allowed:\t{:x}\nCpus_allowed_list:\t{}\n\
         Mems_allowed:\t00000001\nMems_allowed_list:\t0\nvoluntary_ctxt_switches:\t0\n\
         nonvoluntary_ctxt_switches:\t0\n",
        u8::from(task.process.controls.forbids_privileges),
        task.priorities().cores,
        task.priorities().core_list(),
    );
    text.into()
}

fn numbers(task: &Task<'_>) -> Vec<u8> {
    let stack = task.regions.iter().rfind(|region| matches!(region.contents, Contents::Stack));
    // The numbers of the fields are those of proc_pid_stat(5).
    let field = |number| match number {
        4 => task.process.parent.word(),
        5 => task.process.group.word(),
        6 => task.process.session.word(),
        14 => task.processor_time / TICK,
        18 => word(20 + task.priorities().niceness),
        19 => word(task.priorities().niceness),
        20 => task.threads,
        22 => task.process.started_at / TICK,
        23 => task.size(),
        24 => task.resident() / PAGE,
        25 => u64::MAX,
        28 => stack.map_or(0, |stack| stack.range.end - PAGE),
        39 => word(task.priorities().core()),
        _ => 0,
    };
    let fields: String = (4..=52).map(|number| format!(" {}", field(number))).collect();
    format!("{} ({}) {}{fields}\n", task.id.0, task.name(), &task.state()[..1]).into()
}

/// Returns the lines of `smaps` for some amounts, each with its names.
fn amount_lines(amounts: &[(&str, u64)]) -> Vec<u8> {
    let mut text = String::new();
    for (names, bytes) in amounts {
        text.extend(names.split(' ').map(|name| format!("{:16}{:8} kB\n", format!("{name}:"), bytes >> 10)));
    }
    text.into()
}

fn usage_lines(resident: u64) -> Vec<u8> {
    amount_lines(&[
        ("Rss Pss", resident),
        ("Shared_Clean Shared_Dirty Private_Clean", 0),
        ("Private_Dirty Referenced Anonymous", resident),
        ("LazyFree AnonHugePages Swap SwapPss Locked", 0),
    ])
}

/// Returns `smaps`, in which the first regions have all the resident memory.
fn detailed_maps(task: &Task<'_>) -> Vec<u8> {
    let mut text = Vec::new();
    let mut left = task.resident();
    for region in &task.regions {
        let size = region.range.end - region.range.start;
        text.extend(map_line(region));
        text.extend(amount_lines(&[("Size", size), ("KernelPageSize MMUPageSize", PAGE)]));
        text.extend(usage_lines(size.min(left)));
        left = left.saturating_sub(size);

        let rights = [(libc::PROT_READ, "rd "), (libc::PROT_WRITE, "wr "), (libc::PROT_EXEC, "ex ")];
        let flags = rights.map(|(bit, flag)| if region.protection & bit == 0 { "" } else { flag });
        text.extend(format!("VmFlags: {}mr \n", flags.concat()).bytes());
    }
    text
}

fn sum_of_maps(task: &Task<'_>) -> Vec<u8> {
    let [first, .., last] = task.regions[..] else { return Vec::new() };
    let header = format!("{:08x}-{:08x} ---p 00000000 00:00 0 [rollup]\n", first.range.start, last.range.end);
    [header.into(), usage_lines(task.resident())].concat()
}

/// Returns the line of `maps` for a region.
fn map_line(region: &Region) -> Vec<u8> {
    let (name, offset, is_shared): (&[u8], _, _) = match &region.contents {
        Contents::Private => (b"", 0, false),
        Contents::Shared { .. } => (b"", 0, true),
        Contents::Heap => (b"[heap]", 0, false),
        Contents::Stack => (b"[stack]", 0, false),
        Contents::File { path, offset, .. } => (path, *offset, false),
        Contents::Disk(file) => (&file.path, file.offset, file.is_shared()),
    };

    let rights = [(libc::PROT_READ, 'r'), (libc::PROT_WRITE, 'w'), (libc::PROT_EXEC, 'x')];
    let mut letters =
        String::from_iter(rights.map(|(bit, it)| if region.protection & bit == 0 { '-' } else { it }));
    letters.push(if is_shared { 's' } else { 'p' });

    let start =
        format!("{:08x}-{:08x} {letters} {offset:08x} 00:00 0 ", region.range.start, region.range.end);
    [start.as_bytes(), name, b"\n"].concat()
}
