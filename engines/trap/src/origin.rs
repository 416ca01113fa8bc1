//! The origin: a process that has nothing but the stub and its guards. All others are copies of it.
//!
//! It is started once, from a file in memory. So a guest needs no further program, and inherits neither the
//! memory nor the descriptors of its owner.

use crate::affinity;
use crate::child::{BUFFER, Child};
use crate::context::HANDLER_STACK;
use crate::control::{self, ControlArea, GUEST_END, memory_file, offset, pool_file};
use crate::error::HostError;
use crate::{filter, shared, stub};
use std::fs::File;
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::sync::{Mutex, OnceLock, PoisonError, mpsc};

/// The signals that stop a guest.
const SIGNALS: [i32; 7] =
    [libc::SIGSYS, libc::SIGSEGV, libc::SIGBUS, libc::SIGILL, libc::SIGFPE, libc::SIGTRAP, libc::SIGVTALRM];

const SA_RESTORER: u64 = 0x0400_0000;
const NO_SIGNALS: u64 = 0;
const SIGNAL_SET_SIZE: u64 = 8;

/// The bit of `AT_HWCAP2` which says that a program may set the address of its thread-local storage.
const HWCAP2_FSGSBASE: u64 = 2;

/// The end of the addresses that Linux gives a program.
const USER_END: u64 = (1 << 47) - 0x1000;

/// Returns a new process without any memory of a guest.
pub(crate) fn empty_process() -> Result<Child, HostError> {
    static ORIGIN: OnceLock<Result<Mutex<Child>, HostError>> = OnceLock::new();
    let origin = ORIGIN.get_or_init(|| start().map(Mutex::new)).as_ref().map_err(Clone::clone)?;
    origin.lock().unwrap_or_else(PoisonError::into_inner).fork()
}

fn start() -> Result<Child, HostError> {
    // SAFETY: the call has no pointers.
    if unsafe { libc::getauxval(libc::AT_HWCAP2) } & HWCAP2_FSGSBASE == 0 {
        let advice = "use Linux 5.11 or later without the boot option `nofsgsbase`, and not Valgrind, gVisor \
                      or WSL 1";
        return Err(
            HostError("this machine does not offer the instructions of FSGSBASE".into()).advise(advice)
        );
    }

    let pool = pool_file().map_err(|error| error.needs("memfd_create"))?;
    let area = ControlArea::new()?;
    assert_eq!(area.position(), 0, "the stub of the origin maps the first area");
    let id = spawn_for_good(memory_file(c"seaworthy-guest")?, pool, shared::file()?);
    let id = id.map_err(|error| {
        HostError::new("start a program from memory", &error).advise(
            "/proc must be mounted, the sysctl `vm.memfd_noexec` must be 0, and SELinux or AppArmor must \
             allow the execution of a file from `memfd_create`",
        )
    })?;

    let mut origin = Child::adopt(id.cast_signed(), area)?;
    clear(&mut origin)?;
    check_access(&mut origin)?;
    catch_signals(&mut origin)?;
    guard(&mut origin).map_err(|error| error.needs("seccomp"))?;
    affinity::release_thread();
    Ok(origin)
}

/// Starts the stub from a thread that never ends. Linux kills a child when the thread of its parent ends, not
/// the process, and every copy has the same parent.
fn spawn_for_good(mut executable: File, pool: &File, shared: &File) -> io::Result<u32> {
    executable.write_all(&stub::executable())?;
    let mut command = Command::new(format!("/proc/self/fd/{}", executable.as_raw_fd()));
    command.arg0("seaworthy-guest").env_clear().current_dir("/");
    command.stdin(pool.try_clone()?).stdout(shared.try_clone()?).stderr(Stdio::null());
    // In a group of their own, guests do not get the Ctrl-C with which a user ends a campaign.
    command.process_group(0);

    let (sender, receiver) = mpsc::channel();
    std::thread::Builder::new().name("parent of guests".into()).spawn(move || {
        let _ = sender.send(command.spawn().map(|child| child.id()));
        loop {
            std::thread::park();
        }
    })?;
    receiver.recv().map_err(io::Error::other)?
}

/// Removes what the process has inherited, and what Linux has mapped besides the stub.
fn clear(origin: &mut Child) -> Result<(), HostError> {
    let closed =
        origin.call("close descriptors", libc::SYS_close_range, &[shared::DESCRIPTOR + 1, u32::MAX.into()]);
    closed.map_err(|error| error.needs("close_range"))?;
    origin.call("clear a guest's memory", libc::SYS_munmap, &[0, GUEST_END])?;
    // Some kernels seal the vDSO. It can stay, because no guest learns its address.
    let above = control::ADDRESS + control::SIZE as u64;
    let _ = origin.call("unmap the vDSO", libc::SYS_munmap, &[above, USER_END - above]);

    origin.area.set_words(offset::BUFFER, &[0, 0]);
    origin.call("forbid core dumps", libc::SYS_setrlimit, &[libc::RLIMIT_CORE as u64, BUFFER])?;
    Ok(())
}

/// Checks that we may read and write the memory of the process. Later failures would look like bad pointers.
fn check_access(origin: &mut Child) -> Result<(), HostError> {
    origin.read(GUEST_END, &mut [0]).map_err(|error| {
        HostError::new("read the memory of a child process", &error).needs_tracing("process_vm_readv")
    })?;
    origin.write(BUFFER, &[0]).map_err(|error| {
        HostError::new("write the memory of a child process", &error).needs_tracing("process_vm_writev")
    })?;
    Ok(())
}

/// Leads every stop of a guest to the stub. Its handler never returns, so it must block no signal.
fn catch_signals(origin: &mut Child) -> Result<(), HostError> {
    const PURPOSE: &str = "catch the signals of a guest";

    origin.area.set_word(offset::BUFFER, NO_SIGNALS);
    origin.call(
        PURPOSE,
        libc::SYS_rt_sigprocmask,
        &[libc::SIG_SETMASK as u64, BUFFER, 0, SIGNAL_SET_SIZE],
    )?;
    origin.area.set_words(offset::BUFFER, &HANDLER_STACK);
    origin.call(PURPOSE, libc::SYS_sigaltstack, &[BUFFER, 0])?;

    // Linux demands an address to return to, although the handler does not use it.
    let flags =
        (libc::SA_SIGINFO | libc::SA_ONSTACK | libc::SA_NODEFER | libc::SA_RESTART) as u64 | SA_RESTORER;
    origin.area.set_words(offset::BUFFER, &[stub::HANDLER_ADDRESS, flags, stub::HANDLER_ADDRESS, NO_SIGNALS]);
    for signal in SIGNALS {
        origin.call(PURPOSE, libc::SYS_rt_sigaction, &[signal as u64, BUFFER, 0, SIGNAL_SET_SIZE])?;
    }

    origin
        .call("trap `rdtsc`", libc::SYS_prctl, &[libc::PR_SET_TSC as u64, libc::PR_TSC_SIGSEGV as u64])
        .map_err(|error| error.needs("prctl(PR_SET_TSC)"))?;
    Ok(())
}

/// Installs the seccomp filter, which every copy inherits.
fn guard(origin: &mut Child) -> Result<(), HostError> {
    const PURPOSE: &str = "install a seccomp filter";
    const PROGRAM_SIZE: usize = 16;

    let instructions = filter::instructions();
    origin.area.set_words(offset::BUFFER, &[instructions.len() as u64, BUFFER + PROGRAM_SIZE as u64]);
    origin.area.set_words(offset::BUFFER + PROGRAM_SIZE, &instructions);

    origin.call(PURPOSE, libc::SYS_prctl, &[libc::PR_SET_NO_NEW_PRIVS as u64, 1])?;
    // Without this flag, older kernels slow the process down against attacks by speculation.
    let flags = libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW;
    origin.call(PURPOSE, libc::SYS_seccomp, &[libc::SECCOMP_SET_MODE_FILTER.into(), flags, BUFFER])?;
    Ok(())
}
