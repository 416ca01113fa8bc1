//! What a machine says about itself and its user, its randomness, and the calls that it accepts without any
//! effect. Every answer is the same on all real machines.

use crate::abi::{Limit, Plain, SystemInfo, SystemNames};
use crate::call::{PAGE, Result, TRANSFER_MAX, fail_if, int, size, word};
use crate::calls::system_calls;
use crate::{Current, TaskId};
use sim_core::RandomStream;
use syscalls::Errno;

/// The id of the usual user, and of its group.
pub(crate) const USER: u64 = 1_000;

/// The user and the group of a process. Their real, effective and saved ids are the same.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Account {
    pub(crate) user: u64,
    pub(crate) group: u64,
    /// Whether the process may take other ids.
    pub(crate) may_switch: bool,
}

impl Account {
    pub(crate) const ROOT: Self = Self { user: 0, group: 0, may_switch: true };
}

/// The memory that a machine claims to have.
pub(crate) const MEMORY: u64 = 8 << 30;

/// The part of it that it claims to be free. The rest is what an idle Linux uses.
pub(crate) const FREE_MEMORY: u64 = MEMORY - (256 << 20);

/// The version of Linux that it claims to be.
pub(crate) const RELEASE: &str = "6.1.0";

/// The size of the first thread's stack.
pub(crate) const STACK_SIZE: u64 = 8 << 20;

/// The most descriptors of a process.
pub(crate) const DESCRIPTORS_MAX: u64 = 65_536;

const UNLIMITED: u64 = u64::MAX;
const RESOURCES: usize = 16;

/// The name and the unit of each resource.
const RESOURCE_NAMES: [(&str, &str); RESOURCES] = [
    ("cpu time", "seconds"),
    ("file size", "bytes"),
    ("data size", "bytes"),
    ("stack size", "bytes"),
    ("core file size", "bytes"),
    ("resident set", "bytes"),
    ("processes", "processes"),
    ("open files", "files"),
    ("locked memory", "bytes"),
    ("address space", "bytes"),
    ("file locks", "locks"),
    ("pending signals", "signals"),
    ("msgqueue size", "bytes"),
    ("nice priority", ""),
    ("realtime priority", ""),
    ("realtime timeout", "us"),
];

/// The highest number of a capability.
pub(crate) const LAST_CAPABILITY: u64 = 40;

/// The soft and the hard limit of each resource of a process. Only that for descriptors is enforced.
#[derive(Clone, Debug)]
pub(crate) struct Limits([Limit; RESOURCES]);

impl Default for Limits {
    fn default() -> Self {
        let mut limits = [Limit { soft: UNLIMITED, hard: UNLIMITED }; RESOURCES];
        limits[libc::RLIMIT_STACK as usize].soft = STACK_SIZE;
        limits[libc::RLIMIT_CORE as usize].soft = 0;
        limits[libc::RLIMIT_NOFILE as usize] = Limit { soft: DESCRIPTORS_MAX, hard: DESCRIPTORS_MAX };
        Self(limits)
    }
}

impl Limits {
    /// Returns the text of `/proc/PID/limits`.
    pub(crate) fn table(&self) -> String {
        let row = |name: &str, soft: &str, hard: &str, unit: &str| {
            format!("{name:25} {soft:20} {hard:20} {unit:10}\n")
        };
        let shown = |limit: u64| if limit == UNLIMITED { "unlimited".into() } else { limit.to_string() };

        let mut text = row("Limit", "Soft Limit", "Hard Limit", "Units");
        for (limit, (name, unit)) in self.0.iter().zip(RESOURCE_NAMES) {
            text += &row(&format!("Max {name}"), &shown(limit.soft), &shown(limit.hard), unit);
        }
        text
    }

    /// Returns the number that all new descriptors must stay below.
    pub(crate) const fn descriptors(&self) -> i32 {
        int(self.0[libc::RLIMIT_NOFILE as usize].soft)
    }

    /// Returns whether the program has allowed its first thread a larger stack than it gets.
    pub(crate) const fn has_raised_stack(&self) -> bool {
        self.0[libc::RLIMIT_STACK as usize].soft > STACK_SIZE
    }
}

system_calls! {
    |this|
    getrandom(buffer: OutBytes, length: Size, flags: Flags) => this.get_random(buffer, length, flags);
    uname(names: Address) => this.name_machine(names);
    sysinfo(info: Out<SystemInfo>) => this.describe_machine(info);
    getrlimit(resource: Int, limit: Out<Limit>) => this.limit(0, resource, 0, limit);
    setrlimit(resource: Int, limit: In<Limit>) => this.limit(0, resource, limit, 0);
    prlimit64(process: Int, resource: Int, new: In<Limit>, old: Out<Limit>) =>
        this.limit(process, resource, new, old);

    getuid() => Ok(this.process().account.user);
    geteuid() => Ok(this.process().account.user);
    getgid() => Ok(this.process().account.group);
    getegid() => Ok(this.process().account.group);
    getresuid(real: Address, effective: Address, saved: Address) =>
        this.write_id([real, effective, saved], |account| account.user);
    getresgid(real: Address, effective: Address, saved: Address) =>
        this.write_id([real, effective, saved], |account| account.group);
    getgroups(capacity: Int, groups: Address) => Ok(0);
    setuid(id: Int) => this.switch_user(&[id]);
    setgid(id: Int) => this.switch_group(&[id]);
    setreuid(real: Int, effective: Int) => this.switch_user(&[real, effective]);
    setregid(real: Int, effective: Int) => this.switch_group(&[real, effective]);
    setresuid(real: Int, effective: Int, saved: Int) => this.switch_user(&[real, effective, saved]);
    setresgid(real: Int, effective: Int, saved: Int) => this.switch_group(&[real, effective, saved]);
    setgroups(count: Int, groups: Address) =>
        if this.process().account.may_switch { Ok(0) } else { this.refuse_call(Errno::EPERM) };

    // Not even `root` has these privileges.
    capget(header: Address, data: Address) => this.get_capabilities(header, data);
    capset(header: Address, data: Address) => this.refuse_call(Errno::EPERM);
    chroot(path: Text) => this.refuse_call(Errno::EPERM);
    mount(source: Text, path: Text, kind: Text, flags: Flags, data: Address) =>
        this.refuse_call(Errno::EPERM);
    umount2(path: Text, flags: Flags) => this.refuse_call(Errno::EPERM);
    unshare(flags: Flags) => this.refuse_call(Errno::EPERM);
    setns(descriptor: Descriptor, kind: Flags) => this.refuse_call(Errno::EPERM);
    sethostname(name: InBytes, length: Size) => this.refuse_call(Errno::EPERM);
    settimeofday(time: In<Time>, zone: In<TimeZone>) => this.refuse_call(Errno::EPERM);
    clock_settime(clock: Int, time: In<Time>) => this.refuse_call(Errno::EPERM);

    ioprio_set(kind: Int, id: Int, priority: Int) => Ok(0);
    ioprio_get(kind: Int, id: Int) => Ok(0);
    personality(flags: Flags) => Ok(0);

    // Programs have another way, because Linux can be built without these, or a container forbids them.
    io_uring_setup(entries: Unsigned, parameters: Address) => this.refuse_call(Errno::ENOSYS);
    perf_event_open(attributes: Address, process: Int, core: Int, group: Descriptor, flags: Flags) =>
        this.refuse_call(Errno::ENOSYS);
    bpf(command: Int, attributes: Address, size: Unsigned) => this.refuse_call(Errno::ENOSYS);
    userfaultfd(flags: Flags) => this.refuse_call(Errno::ENOSYS);
    seccomp(operation: Int, flags: Flags, parameters: Address) => this.refuse_call(Errno::ENOSYS);
    landlock_create_ruleset(attributes: Address, size: Size, flags: Flags) => this.refuse_call(Errno::ENOSYS);
    get_mempolicy(policy: Address, nodes: Address, count: Size, address: Address, flags: Flags) =>
        this.refuse_call(Errno::ENOSYS);
    set_mempolicy(policy: Int, nodes: Address, count: Size) => this.refuse_call(Errno::ENOSYS);
    mbind(address: Address, length: Size, policy: Int, nodes: Address, count: Size, flags: Flags) =>
        this.refuse_call(Errno::ENOSYS);
    pkey_alloc(flags: Flags, rights: Flags) => this.refuse_call(Errno::ENOSYS);
    keyctl(operation: Int, argument: Word) => this.refuse_call(Errno::ENOSYS);
    sched_getattr(thread: Int, attributes: Address, size: Unsigned, flags: Flags) =>
        this.refuse_call(Errno::ENOSYS);
    sched_setattr(thread: Int, attributes: Address, flags: Flags) => this.refuse_call(Errno::ENOSYS);
    futex_waitv(waiters: Address, count: Unsigned, flags: Flags, timeout: In<Time>, clock: Int) =>
        this.refuse_call(Errno::ENOSYS);
    map_shadow_stack(address: Address, size: Size, flags: Flags) => this.refuse_call(Errno::ENOSYS);
    process_madvise(descriptor: Descriptor, vectors: Address, count: Size, advice: Int, flags: Flags) =>
        this.refuse_call(Errno::ENOSYS);
}

fn bytes_from(random: &mut RandomStream, count: u64) -> Vec<u8> {
    let words = core::iter::repeat_with(|| random.bits());
    words.flat_map(u64::to_le_bytes).take(size(count.min(TRANSFER_MAX))).collect()
}

impl Current<'_> {
    /// Returns bytes that the seed decides.
    pub(crate) fn random_bytes(&mut self, count: u64) -> Vec<u8> {
        bytes_from(&mut self.kernel.random, count)
    }

    fn get_random(&mut self, address: u64, count: u64, flags: i32) -> Result {
        let mut own = self.thread().startup.as_mut().map(|startup| startup.random_for(count, flags));

        // The length may be far beyond the end of the buffer, so the bytes are drawn page by page.
        let count = count.min(TRANSFER_MAX);
        for done in (0..count).step_by(size(PAGE)) {
            let bytes = bytes_from(own.as_mut().unwrap_or(&mut self.kernel.random), PAGE.min(count - done));
            match self.write_bytes(address + done, &bytes) {
                Err(_) if done > 0 => return Ok(done),
                other => other?,
            }
        }
        Ok(count)
    }

    /// Returns the name of the machine.
    pub(crate) fn host_name(&self) -> String {
        self.kernel.setup.names_of(self.kernel.setup.machine).swap_remove(0)
    }

    fn write_id(&mut self, addresses: [u64; 3], id_of: fn(Account) -> u64) -> Result {
        let id = id_of(self.process().account);
        for address in addresses {
            self.write::<i32>(address, int(id))?;
        }
        Ok(0)
    }

    /// Returns the effective id that a call sets in place of `old`. In `ids`, -1 means no change.
    fn new_id(&mut self, old: u64, ids: &[i32]) -> Result {
        let new = |id: i32| if id == -1 { old } else { id.cast_unsigned().into() };
        fail_if(ids.iter().any(|id| new(*id) != old) && !self.process().account.may_switch, Errno::EPERM)?;
        Ok(new(if ids.len() == 1 { ids[0] } else { ids[1] }))
    }

    fn switch_user(&mut self, ids: &[i32]) -> Result {
        let old = self.process().account;
        let user = self.new_id(old.user, ids)?;
        // A process that keeps one of its ids, or has that of `root` among them, can return.
        let may_switch = old.may_switch && ids.iter().any(|id| matches!(id, -1 | 0));
        self.process().account = Account { user, may_switch, ..old };
        Ok(0)
    }

    fn switch_group(&mut self, ids: &[i32]) -> Result {
        let old = self.process().account.group;
        self.process().account.group = self.new_id(old, ids)?;
        Ok(0)
    }

    /// Writes three empty sets. Their size depends on the version in the header.
    fn get_capabilities(&mut self, header: u64, data: u64) -> Result {
        const VERSIONS: [i32; 3] = [0x1998_0330, 0x2007_1026, 0x2008_0522];
        let [version, thread] = self.read::<[i32; 2]>(header)?;
        if !VERSIONS.contains(&version) {
            // That is how a program asks for the latest version.
            self.write::<i32>(header, VERSIONS[2])?;
            fail_if(data != 0, Errno::EINVAL)?;
        }
        if data == 0 {
            return Ok(0);
        }

        fail_if(thread < 0, Errno::EINVAL)?;
        fail_if(thread != 0 && !self.kernel.threads.contains_key(&TaskId(thread)), Errno::ESRCH)?;
        let words = if version == VERSIONS[0] { 3 } else { 6 };
        self.write_array::<i32>(data, &[0; 6][..words])?;
        Ok(0)
    }

    fn name_machine(&mut self, address: u64) -> Result {
        let padded =
            |text: &str| core::array::from_fn(|index| text.as_bytes().get(index).copied().unwrap_or(0));
        let names = SystemNames {
            system: padded("Linux"),
            host: padded(&self.host_name()),
            release: padded(RELEASE),
            version: padded("#1 SMP"),
            machine: padded("x86_64"),
            domain: padded("(none)"),
        };
        self.write(address, names)?;
        Ok(0)
    }

    fn describe_machine(&mut self, address: u64) -> Result {
        let info = SystemInfo {
            uptime: self.uptime_seconds(),
            total_memory: MEMORY,
            free_memory: FREE_MEMORY,
            tasks: self.kernel.threads.len() as u64,
            memory_unit: 1,
            ..SystemInfo::ZERO
        };
        self.write(address, info)?;
        Ok(0)
    }

    fn limit(&mut self, process: i32, resource: i32, new: u64, old: u64) -> Result {
        let index = size(word(resource));
        let before = *self.process_or_own(process)?.limits.0.get(index).ok_or(Errno::EINVAL)?;
        if new != 0 {
            let Limit { soft, hard } = self.read(new)?;
            fail_if(soft > hard, Errno::EINVAL)?;
            fail_if(hard > before.hard, Errno::EPERM)?;
            self.process_or_own(process)?.limits.0[index] = Limit { soft, hard };
        }
        self.offer(old, before)?;
        Ok(0)
    }
}
